//! The API's routes for reading conversations, and for photos. Messages are sent as requests.

use axum::body::Bytes;
use axum::extract::State;
use axum::extract::rejection::BytesRejection;
use axum::http::StatusCode;
use pitlane_model::api::conversation::{ConversationView, StoredPhoto};
use pitlane_model::case::Case;
use pitlane_model::conversation::ConversationAction;
use pitlane_model::ids::CaseId;
use pitlane_model::roles::AccessRight::{Report, View};
use pitlane_ports::CaseFilter;

use super::{build_conversation, has_job_sheet};
use crate::access_table::RouteAccess::Api;
use crate::api::{LIST_MAX, load_case_view};
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::json::Json;
use crate::routes::Routes;
use crate::{WebState, photos};

pub(crate) fn conversation_api_routes() -> Routes<WebState> {
    Routes::new()
        .get("/api/v1/conversations", Api(View), get_open_conversations)
        .get("/api/v1/cases/{case}/conversation", Api(View), get_conversation)
        .get("/api/v1/cases/{case}/photos/{photo}", Api(View), photos::serve_photo)
        .post("/api/v1/cases/{case}/photos", Api(Report), post_photo)
        .with_limits(photos::SIZE_MAX, photos::UPLOAD_TIMEOUT)
}

async fn get_conversation(
    State(web_state): State<WebState>,
    Path(case): Path<u64>,
) -> Result<Json<ConversationView>, HttpRefusal> {
    let case_view = load_case_view(&web_state, CaseId(case)).await?;
    Ok(Json(build_conversation(&web_state, &case_view)))
}

/// Lists the conversations of the cases that have a job sheet.
async fn get_open_conversations(State(web_state): State<WebState>) -> Result<Json<Vec<ConversationView>>, HttpRefusal> {
    let mut cases = web_state.archive.list_matching_cases(CaseFilter::Open, LIST_MAX).await?;
    cases.retain(has_job_sheet);
    let mut conversations = Vec::new();
    for case in cases {
        let case_view = load_case_view(&web_state, case.id).await?;
        conversations.push(build_conversation(&web_state, &case_view));
    }
    Ok(Json(conversations))
}

async fn post_photo(
    State(web_state): State<WebState>,
    Path(id): Path<u64>,
    body: Result<Bytes, BytesRejection>,
) -> Result<(StatusCode, Json<StoredPhoto>), HttpRefusal> {
    let bytes = body.map_err(|rejection| match rejection.status() {
        StatusCode::PAYLOAD_TOO_LARGE => HttpRefusal::TooLarge(photos::SIZE_MAX >> 10),
        _ => HttpRefusal::from(rejection),
    })?;
    let case = web_state.archive.find_case(CaseId(id)).await?;
    let case = case.filter(has_job_sheet).ok_or_else(|| HttpRefusal::Missing(format!("job sheet of case {id}")))?;
    let photo = photos::store_photo(&web_state, case.id, bytes.into()).await?;
    Ok((StatusCode::CREATED, Json(StoredPhoto { photo })))
}

/// The link of the case's job sheet, for a caller who may do all that the link allows.
pub(crate) fn sheet_link_for_caller(web_state: &WebState, caller: &Caller, case: &Case) -> Option<String> {
    let path = || format!("{}/job/{}", web_state.base_path(), web_state.jobs.current_access_code(case));
    (has_job_sheet(case) && caller.role.has_right(Report)).then(|| web_state.jobs.sheet_url(case).unwrap_or_else(path))
}

/// Refuses a message that names a photo which the case does not have.
pub(crate) fn ensure_photos_exist(
    web_state: &WebState,
    case: CaseId,
    action: &ConversationAction,
) -> Result<(), HttpRefusal> {
    let ConversationAction::Say { photos: named, .. } = action else { return Ok(()) };
    let stored = photos::list_case_photos(web_state, case);
    if named.len() <= stored.len() && named.iter().all(|name| stored.contains(name)) {
        return Ok(());
    }
    Err(HttpRefusal::Malformed(format!(
        "photos: name each photo once, as POST /api/v1/cases/{case}/photos returned it; the case has {stored:?}"
    )))
}
