//! The results of a turn that the front ends show and that are never stored.

use std::collections::BTreeMap;

use pitlane_model::case::Phase;
use pitlane_model::state::TurnDecision;
use pitlane_model::wait::Wait;

use crate::turn::CaseContext;
use crate::view::DecisionView;
use crate::{phases, time_box};

pub(crate) fn fill_display_state(turns: &mut [CaseContext], view: &DecisionView, out: &mut TurnDecision) {
    out.display.faults = view.derived.faults.clone();
    out.display.repaired = view.derived.repaired.clone();
    out.display.unplaced = view.derived.unplaced.first.clone();
    out.display.unplaced_more = view.derived.unplaced.more.clone();
    out.display.alerts_unseen = view.alert_visibility_problems();
    let mut safe = BTreeMap::new();
    for turn in turns {
        let case = &turn.case;
        if let Some(time_box) = time_box::compute_time_box(case, view).filter(|_| case.is_open()) {
            out.display.time_boxes.insert(case.id, time_box);
        }
        if matches!(case.phase, Phase::HandedOver { .. }) {
            let busy = case.active_helper_work().filter(|work| !work.is_stuck());
            let judged = match busy {
                Some(work) => Err(Wait::HelperWorking { node: case.node.clone(), doing: work.describe_activity() }),
                None => phases::check_safe_to_power_off(case, view),
            };
            safe.insert(case.id, judged.map_err(|wait| wait.to_string()));
            if let Some(pull) = phases::check_safe_to_pull(case, view) {
                out.display.safe_to_pull.insert(case.id, pull.map_err(|wait| wait.to_string()));
            }
        }
        if matches!(case.phase, Phase::Proving { .. }) {
            out.display.proofs.insert(case.id, phases::proof_check_results(turn));
        }
        // A case has no verdict in this turn while pitlane is paused or the case is queued behind others.
        if matches!(case.phase, Phase::Preparing { .. })
            && let Some((verdict, plan)) = turn.verdict_with_plan.take()
        {
            out.display.verdicts.insert(case.node.clone(), verdict);
            out.display.plans.extend(plan.map(|plan| (case.node.clone(), plan)));
        }
    }
    out.display.safe_to_power_off = safe;
}
