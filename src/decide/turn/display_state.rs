//! The results of a turn that the front ends show and that are never stored.

use std::collections::BTreeMap;

use pitlane_model::case::Phase;
use pitlane_model::owed::GuestLocation;
use pitlane_model::state::TurnDecision;
use pitlane_model::time::Period;
use pitlane_model::wait::{Wait, WorkWait};

use crate::features::case_context::CaseContext;
use crate::features::cases::{confirm_safe_to_power_off_now, confirm_safe_to_pull_now, proof_check_results};
use crate::rules::migration_tasks::expected_migration_time;
use crate::rules::nodes_out::explain_nodes_out;
use crate::rules::part_places::find_part_place;
use crate::rules::time_box::compute_time_box;
use crate::view::DecisionView;

pub(crate) fn fill_display_state(contexts: &[CaseContext], view: &DecisionView, decision: &mut TurnDecision) {
    decision.display.faults = view.derived.faults.clone();
    decision.display.faults.extend(view.derived.firing_faults_of_closed_cases().cloned());
    // In reverse, so that the place which the oldest case has recorded is kept.
    let places: BTreeMap<_, _> = contexts.iter().rev().flat_map(|context| &context.case.parts.places).collect();
    for fault in &mut decision.display.faults {
        let recorded = places.get(&fault.key).copied();
        fault.place = recorded.cloned().unwrap_or_else(|| find_part_place(&fault.key, None, view.seen));
    }

    decision.display.repaired = view.derived.repaired.clone();
    decision.display.unplaced = view.derived.unplaced.first.clone();
    decision.display.unplaced_more = view.derived.unplaced.more.clone();
    decision.display.alerts_unseen = view.alert_visibility_problems();
    decision.display.out_causes = explain_nodes_out(view);

    let mut safe = BTreeMap::new();
    for context in contexts {
        let case = &context.case;
        if let Some(time_box) = compute_time_box(case, view).filter(|_| case.is_open()) {
            decision.display.time_boxes.insert(case.id, time_box);
        }

        for (id, debt) in &case.owed.guests {
            if matches!(debt.at, GuestLocation::Leaving { .. } | GuestLocation::Returning { .. })
                && let Some(time) = expected_migration_time(*id, &case.node, view.rules.packing.slots_out, view)
            {
                decision.display.migration_times.insert(*id, Period(time));
            }
        }

        if matches!(case.phase, Phase::HandedOver { .. }) {
            let busy = case.active_helper_work().filter(|work| !work.is_stuck());
            let judged = match busy {
                Some(work) => Err(Wait::Work(WorkWait::HelperWorking {
                    node: case.node.clone(),
                    doing: work.describe_activity(),
                })),
                None => confirm_safe_to_power_off_now(case, view),
            };
            safe.insert(case.id, judged.map_err(|wait| wait.to_string()));
            if let Some(pull) = confirm_safe_to_pull_now(case, view) {
                decision.display.safe_to_pull.insert(case.id, pull.map_err(|wait| wait.to_string()));
            }
        }

        if matches!(case.phase, Phase::Proving { .. }) {
            decision.display.proofs.insert(case.id, proof_check_results(context));
        }
        // A case has no verdict in this turn while pitlane is paused or the case is queued behind others.
        if matches!(case.phase, Phase::Preparing { .. })
            && let Some((verdict, plan)) = context.verdict_with_plan.clone()
        {
            decision.display.verdicts.insert(case.node.clone(), verdict);
            decision.display.plans.extend(plan.map(|plan| (case.node.clone(), plan)));
        }
    }

    decision.display.safe_to_power_off = safe;
}
