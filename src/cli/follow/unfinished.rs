//! What a command says when it ends before its case has reached the goal.

use pitlane_model::api::views::CaseView;
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::message::{Message, message};
use pitlane_model::owed::GuestLocation;
use pitlane_model::text::words::{format_guest_ids, format_list};

use crate::case_runner::CaseRunner;
use crate::client::ServiceClient;
use crate::next_steps;

/// `view` is the case as it was last read.
pub(super) fn describe_unfinished_case(id: CaseId, view: Option<&CaseView>, client: &ServiceClient) -> Message {
    let Some(view) = view else {
        return message!("Case {id} could not be read. Your request still stands. Look again: [pitlane show {id}]");
    };
    let case = &view.case;
    let runner = client.find_case_runner(&case.node);
    let mut text = Message::new();
    if runner == CaseRunner::Nobody {
        text.push(describe_changes_in_force(case));
    }
    text.push(next_steps::describe_case_and_next_steps(view, runner));

    let is_cancelled = case.pending_cancellation().is_some()
        || matches!(case.phase, Phase::GivingBack { why: CaseEnding::Aborted { .. }, .. });
    if !is_cancelled
        && matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. })
    {
        text.push(message!("To take it back: [pitlane cancel {}]\n", case.node));
    }
    text
}

/// What stays set, and what goes on with nobody watching.
fn describe_changes_in_force(case: &Case) -> String {
    let mut text = String::new();
    let flags = next_steps::list_flags(case.owed.noout.is_some(), case.owed.maintenance.is_some());
    if !flags.is_empty() {
        text.push_str(&format!("Still set for {}: {}.\n", case.node, format_list(flags)));
    }
    let is_moving =
        |at: &GuestLocation| matches!(at, GuestLocation::Leaving { to: Some(_), .. } | GuestLocation::Returning { .. });
    let moving: Vec<GuestId> =
        case.owed.guests.iter().filter(|(_, debt)| is_moving(&debt.at)).map(|(id, _)| *id).collect();
    if !moving.is_empty() {
        text.push_str(&format!("Still moving: {}. Proxmox finishes that by itself.\n", format_guest_ids(&moving)));
    }
    text
}
