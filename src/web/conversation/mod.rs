//! The conversation between technician and operators: in the API, on the case page and on the job sheet.

pub(crate) mod api;
pub(crate) mod case_page;
pub(crate) mod forms;
mod messages;
pub(crate) mod sheet;
#[cfg(test)]
mod tests;

use pitlane_model::api::conversation::ConversationView;
use pitlane_model::api::views::CaseView;
use pitlane_model::case::{Case, Phase};

use crate::{WebState, photos};

/// Builds the conversation of a case that was loaded with its whole journal.
pub(crate) fn build_conversation(web_state: &WebState, case_view: &CaseView) -> ConversationView {
    ConversationView::new(&case_view.case, &case_view.story, photos::list_case_photos(web_state, case_view.case.id))
}

/// Whether the case has a job sheet. The sheet exists from the work order until the case is closed.
pub(crate) fn has_job_sheet(case: &Case) -> bool {
    case.is_open() && case.owed.work_order.is_some()
}

/// Whether stopping the work means that the machine stays switched off. It does not while guests run on it.
fn may_stay_off(case: &Case) -> bool {
    matches!(&case.phase, Phase::HandedOver { handover, .. } if !handover.is_node_in_service())
}
