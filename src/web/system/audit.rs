//! The page of `pitlane audit`: it verifies the journal's hash chain, and exports the journal.

use axum::body::Body;
use axum::extract::State;
use axum::response::Response;
use futures::{StreamExt as _, stream};
use maud::{Html, html};
use pitlane_model::ids::CaseId;
use pitlane_model::seen::PortError;
use serde::Deserialize;

use super::{AUDIT_PAGE, render_system_page};
use crate::WebState;
use crate::auth::Caller;
use crate::console::download::file_download;
use crate::console::login::{ConsoleUser, FormSender};
use crate::console::marks::StatusMark;
use crate::console::words;
use crate::error::HttpRefusal;
use crate::extract::Query;

/// The entries that an export reads at a time, so that its memory does not grow with the journal.
const EXPORT_PAGE_SIZE: usize = 1_000;

#[derive(Deserialize)]
pub(super) struct ExportQuery {
    /// Empty for the whole journal.
    #[serde(default)]
    case: String,
}

pub(super) async fn show_audit_page(State(web_state): State<WebState>, ConsoleUser(caller): ConsoleUser) -> Html {
    let text = "Each entry carries the hash of the one before it, so a changed or removed entry is found.";
    render_audit_page(&web_state, &caller, StatusMark::Idle, "Was the journal changed?", text)
}

pub(super) async fn submit_verify_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
) -> Result<Html, HttpRefusal> {
    let _permit = web_state.rate_limiter.acquire_query_permit()?;
    let sentence = |why: &str| format!("{}.", words::to_sentence(why, 600));
    let (mark, title, text) = match web_state.archive.verify_and_summarize_journal().await {
        Ok(summary) => (StatusMark::Good, "Nothing was changed", summary),
        Err(PortError::BadResponse(why)) => (StatusMark::Stop, "The journal is changed or damaged", sentence(&why)),
        Err(other) => (StatusMark::Unknown, "The journal could not be read", sentence(other.message())),
    };
    Ok(render_audit_page(&web_state, &caller, mark, title, &text))
}

fn render_audit_page(web_state: &WebState, caller: &Caller, mark: StatusMark, title: &str, text: &str) -> Html {
    let base = web_state.base_path();
    let main = html! {
        section class={ "call " (mark.css_class()) @if matches!(mark, StatusMark::Idle | StatusMark::Good) { " calm" } } {
            (mark.render_icon())
            div { h1 { (title) } p.whole { (text) } }
            form method="post" action={ (base) "/audit" } { button.btn.main { "Verify the journal" } }
        }
        section.card.narrow { h2 { "Export" }
            p { "A line of JSON for each entry, with the hashes of its chain." }
            form method="get" action={ (base) "/audit/export" } {
                label { "Case " small { "its number; empty for the whole journal" } input name="case" inputmode="numeric" pattern="[0-9]*" maxlength="19"; }
                button.btn { "Download the journal" }
            }
        }
    };
    render_system_page(web_state, caller, &AUDIT_PAGE, main)
}

/// Streams the journal. If the store fails on the way, the connection is broken off, so that a part of the journal is
/// never taken for all of it.
pub(super) async fn download_journal(
    State(web_state): State<WebState>,
    Query(query): Query<ExportQuery>,
) -> Result<Response, HttpRefusal> {
    let case = match query.case.trim() {
        "" => None,
        text => Some(CaseId(text.parse().map_err(|_| {
            HttpRefusal::Malformed(format!(
                "{text:?} is not a case number; write its number, such as 12, or leave it empty"
            ))
        })?)),
    };
    let archive = web_state.archive.clone();
    // The first page is read before the response begins, so that its failure gets an error page.
    let first = archive.export_numbered_journal_lines(case, 0, EXPORT_PAGE_SIZE).await?;
    if let Some(case) = case.filter(|_| first.is_empty()) {
        return Err(HttpRefusal::Missing(format!("journal entry of case {case}")));
    }
    let later = stream::try_unfold(next_page_start(&first), move |after| {
        let archive = archive.clone();
        async move {
            let Some(after) = after else { return Ok(None) };
            let page = archive.export_numbered_journal_lines(case, after, EXPORT_PAGE_SIZE).await;
            page.map(|page| Some((join_lines(&page), next_page_start(&page)))).map_err(HttpRefusal::from)
        }
    });
    let pages = stream::iter([Ok::<String, HttpRefusal>(join_lines(&first))]).chain(later);
    let file_name = case.map_or_else(|| "journal.jsonl".to_owned(), |case| format!("journal-case-{case}.jsonl"));
    Ok(file_download(&file_name, "application/x-ndjson", Body::from_stream(pages)))
}

/// The number after which the next page begins, or `None` if this page is the last.
fn next_page_start(page: &[(u64, String)]) -> Option<u64> {
    page.last().filter(|_| page.len() == EXPORT_PAGE_SIZE).map(|(number, _)| *number)
}

fn join_lines(page: &[(u64, String)]) -> String {
    page.iter().flat_map(|(_, line)| [line.as_str(), "\n"]).collect()
}
