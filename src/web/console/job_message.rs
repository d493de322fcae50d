//! Receives a technician's message with its photos, and shows those photos on the job sheet.

use std::time::Duration;

use axum::extract::multipart::{Field, MultipartError};
use axum::extract::{Multipart, State};
use axum::http::HeaderMap;
use axum::response::Response;
use pitlane_model::conversation::{ConversationAction, ProblemKind};
use pitlane_model::ids::CaseId;
use pitlane_model::text::words::format_count;

use super::job::{find_case_by_code, render_job_problem, render_job_unavailable};
use super::job_forms::{NextPage, respond_to_submission, submit_action_and_await_next_page};
use super::kept_form::TypedFields;
use super::login::require_same_site;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::{WebState, photos};

/// The most bytes of a text field. It is far more than the longest text that a request may have.
const FIELD_BYTES_MAX: usize = 64 << 10;
/// How long the form may take to arrive. The route's own time limit is later, because it would drop the message too.
const READ_TIMEOUT: Duration = photos::UPLOAD_TIMEOUT.saturating_sub(Duration::from_secs(30));

/// The fields of the form that have arrived, with the names of the photos that are stored.
#[derive(Default)]
struct MessageForm {
    key: String,
    text: String,
    report: Option<ProblemKind>,
    photos: Vec<String>,
}

/// Sends the message even if a photo is refused, so that a report of damage never depends on its photos.
pub(crate) async fn submit_job_message(
    State(web_state): State<WebState>,
    Path(code): Path<String>,
    headers: HeaderMap,
    multipart: Multipart,
) -> Response {
    let opened = async {
        require_same_site(&headers)?;
        find_case_by_code(&web_state, &code).await
    };
    let case = match opened.await {
        Ok(case_view) => case_view.case.id,
        Err(refusal) => return render_job_unavailable(&web_state, &refusal),
    };
    let (form, failure) = receive_message_form(&web_state, case, multipart, READ_TIMEOUT).await;
    let MessageForm { key, text, report, photos } = form;
    let report_name = report.map_or("", ProblemKind::name);
    let typed = [("key", key.as_str()), ("text", &text), ("report", report_name)];
    let typed = TypedFields(typed.map(|(name, value)| (name.to_owned(), value.to_owned())).into());
    let sent = match (text.is_empty() && report.is_none(), photos.len()) {
        (true, 0) => {
            let empty = || HttpRefusal::Malformed("the message is empty; write something, or add a photo".to_owned());
            return respond_to_submission(&web_state, &code, "message", typed, Err(failure.unwrap_or_else(empty)))
                .await;
        }
        (true, count) => format!("The operator has received {}.", format_count(count, "photo")),
        (false, count) => format!("Your message was sent, with {}.", format_count(count, "photo")),
    };
    let action = ConversationAction::Say { text, report, photos };
    match (submit_action_and_await_next_page(&web_state, case, action, &key).await, failure) {
        (Ok(NextPage::Sent), Some(failure)) => render_job_problem(&web_state, &code, &failure, &sent),
        (result, _) => respond_to_submission(&web_state, &code, "message", typed, result).await,
    }
}

/// Returns what has arrived within `timeout`, and why that is not the whole form.
async fn receive_message_form(
    web_state: &WebState,
    case: CaseId,
    multipart: Multipart,
    timeout: Duration,
) -> (MessageForm, Option<HttpRefusal>) {
    let mut form = MessageForm::default();
    let read = tokio::time::timeout(timeout, read_message_form(web_state, case, multipart, &mut form)).await;
    let failure = match read {
        Ok(result) => result.err(),
        Err(_) => Some(HttpRefusal::Malformed("the photos took too long to arrive; send fewer at once".to_owned())),
    };
    (form, failure)
}

async fn read_message_form(
    web_state: &WebState,
    case: CaseId,
    mut multipart: Multipart,
    form: &mut MessageForm,
) -> Result<(), HttpRefusal> {
    let mut refused_photo = None;
    while let Some(field) = multipart.next_field().await.map_err(upload_broke_off)? {
        let name = field.name().unwrap_or_default().to_owned();
        if !matches!(name.as_str(), "key" | "text" | "report") {
            let stored = match read_field(field, photos::SIZE_MAX).await? {
                // Browsers send an empty file if none was chosen.
                Some(bytes) if bytes.is_empty() => continue,
                Some(bytes) => photos::store_photo(web_state, case, bytes).await,
                None => Err(HttpRefusal::Malformed(format!("a photo is larger than {} MB", photos::SIZE_MAX >> 20))),
            };
            match stored {
                Ok(photo) if form.photos.contains(&photo) => {}
                Ok(photo) => form.photos.push(photo),
                Err(refusal) => refused_photo = refused_photo.or(Some(refusal)),
            }
            continue;
        }
        let bytes = read_field(field, FIELD_BYTES_MAX).await?.ok_or(HttpRefusal::TooLarge(FIELD_BYTES_MAX >> 10))?;
        let value = String::from_utf8_lossy(&bytes).trim().to_owned();
        match name.as_str() {
            "key" => form.key = value,
            "text" => form.text = value,
            _ => form.report = Some(value.parse().map_err(HttpRefusal::Malformed)?),
        }
    }
    refused_photo.map_or(Ok(()), Err)
}

/// Reads one field; `None` if it has more than `bytes_max` bytes.
async fn read_field(mut field: Field<'_>, bytes_max: usize) -> Result<Option<Vec<u8>>, HttpRefusal> {
    let mut bytes = Vec::new();
    while let Some(chunk) = field.chunk().await.map_err(upload_broke_off)? {
        bytes.extend_from_slice(&chunk);
        if bytes.len() > bytes_max {
            return Ok(None);
        }
    }
    Ok(Some(bytes))
}

fn upload_broke_off(_: MultipartError) -> HttpRefusal {
    let limit = photos::FORM_MAX >> 20;
    HttpRefusal::Malformed(format!("the photos did not arrive whole; send fewer at once, {limit} MB at most"))
}

pub(crate) async fn serve_job_photo(
    State(web_state): State<WebState>,
    Path((code, name)): Path<(String, String)>,
) -> Result<Response, HttpRefusal> {
    let case = find_case_by_code(&web_state, &code).await?.case.id;
    photos::respond_with_photo(&web_state, case, &name).await
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use axum::body::Body;
    use axum::extract::FromRequest as _;
    use axum::http::{Request, header};
    use futures::{StreamExt as _, stream};

    use super::*;
    use crate::tests_job::fixture_with_job_code;

    #[tokio::test]
    async fn a_report_outlasts_a_photo_that_never_arrives() {
        let (fixture, _) = fixture_with_job_code();
        let web_state = WebState { app: fixture.app.clone(), recent_verdicts: Arc::default(), demo: None };
        let part = |(name, value): (&str, &str)| {
            format!("--x\r\ncontent-disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n")
        };
        let arrived = [("report", "more-damage"), ("text", "smoke"), ("photo", "the first bytes")].map(part).concat();
        let body = Body::from_stream(stream::iter([Ok::<String, std::io::Error>(arrived)]).chain(stream::pending()));
        let request = Request::post("/").header(header::CONTENT_TYPE, "multipart/form-data; boundary=x");
        let request = request.body(body).expect("a valid request");
        let multipart = Multipart::from_request(request, &()).await.expect("a form");
        let (form, failure) = receive_message_form(&web_state, CaseId(7), multipart, Duration::from_millis(50)).await;
        assert_eq!((form.report, form.text.as_str()), (Some(ProblemKind::MoreDamage), "smoke"));
        assert!(failure.is_some());
    }
}
