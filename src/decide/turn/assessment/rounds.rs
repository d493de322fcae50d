//! The concerns about rolling updates that need a person.

use pitlane_model::api::rounds::RoundBlocker;
use pitlane_model::assessment::NextStep;
use pitlane_model::assessment::{Concern, ConcernKind};
use pitlane_model::case::Case;
use pitlane_model::console_page::ConsolePage;
use pitlane_model::message::Message;
use pitlane_model::rounds::Round;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::{Wait, WorkWait};

/// A round's concern takes the place of the one about its stuck case, because the round's page has the choices.
pub(super) fn add_round_concerns(turn: &TurnSnapshot, concerns: &mut Vec<Concern>) {
    let state = &turn.state;
    for round in state.unfinished_rounds() {
        let Some(mut concern) = assess_round(round, turn) else { continue };
        if let Some(case) = round.stuck_case(&state.cases) {
            let is_replaced = |other: &Concern| {
                other.case == Some(case.id) && matches!(other.kind, ConcernKind::Blocked | ConcernKind::Work)
            };
            if let Some(replaced) = concerns.iter().position(is_replaced).map(|at| concerns.remove(at)) {
                concern.node = replaced.node.filter(|_| replaced.kind == ConcernKind::Blocked);
                concern.guests_down = replaced.guests_down;
            }
            concern.case = Some(case.id);
            if is_node_down(case) {
                concern.kind = ConcernKind::DownDuringUpdate;
            }
        }
        concerns.push(concern);
    }
}

fn assess_round(round: &Round, turn: &TurnSnapshot) -> Option<Concern> {
    let cases = &turn.state.cases;
    let step = turn.next_step_of_round(round);
    let blocker = RoundBlocker::for_round(round, round.current_case(cases), cases);
    let cause = blocker.what.filter(|_| blocker.needs_a_person)?;
    let name = round.name();
    let headline = match round.halt_headline(cases) {
        _ if step == NextStep::SetDate => format!("Rolling update {name} needs a date"),
        Some(headline) => headline.capitalized().to_string(),
        None if round.plan.pending_offer().is_some() => format!("Rolling update {name} waits for an approval"),
        None => format!("Rolling update {name} needs an operator"),
    };
    let mut detail = Message::new();
    if !cause.eq_ignore_ascii_case(&headline) {
        detail.push(cause.capitalized() + ".");
    }
    let kind = if round.is_upcoming() { ConcernKind::UpcomingUpdate } else { ConcernKind::UpdateStuck };
    Some(Concern { step, ..Concern::new(kind, headline, detail) }.linked_to(ConsolePage::Round(name.to_owned())))
}

fn is_node_down(case: &Case) -> bool {
    matches!(case.wait, Some(Wait::Work(WorkWait::WentDownInWork { .. } | WorkWait::NotBackAfterReboot { .. })))
}
