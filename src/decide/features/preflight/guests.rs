//! Checks that every running guest can leave. Devices, local CD images and a ban on restarting containers can prevent
//! that.

use pitlane_model::case::Case;
use pitlane_model::ids::GuestId;
use pitlane_model::plan::Plan;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{GuestWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::features::recovery::old_cloudinit_warnings;
use crate::view::Reading;

pub(super) fn check_guests(context: &CheckContext) -> VerdictCheck {
    context.finish_check(CheckName::Guests, &context.view.seen.pve.first, evaluate_guest_migratability(context))
}

fn evaluate_guest_migratability(context: &CheckContext) -> Result<CheckResult, Wait> {
    let planned = context.plan_result()?;
    let plan = &planned.plan;
    let mut result = CheckResult::new(format!(
        "{} to move, {} that HA moves, {} to shut down, {} stay stopped",
        plan.moves.len() + planned.unplaced.len(),
        plan.ha.len(),
        plan.stops.len(),
        plan.stays.len()
    ));

    for stuck in &planned.stuck {
        if matches!(stuck, Wait::Guest(GuestWait::Unmovable { .. })) {
            result.add_blocker(stuck.clone());
        }
    }

    for warning in &planned.warnings {
        if warning.is_planned_downtime() {
            result.add_note(warning.clone());
        } else {
            result.add_warning(warning.clone());
        }
    }
    for warning in old_cloudinit_warnings(plan, context.view) {
        result.add_warning(warning);
    }
    if let Some(warning) = warn_of_start_at_boot(context, plan) {
        result.add_warning(warning);
    }

    Ok(result)
}

/// Names the stopped guests that stay on the node, and that its next boot would start.
fn warn_of_start_at_boot(context: &CheckContext, plan: &Plan) -> Option<GuestWait> {
    let view = context.view;
    let starts_at_boot = |id: &GuestId| {
        let is_left_to_boot = view.listed_guest(*id).is_known_and("it has just gone", |it| !it.ha && !it.template);
        is_left_to_boot && view.guest_detail(*id).is_known_and("the plan waits for an unread guest", |it| it.onboot)
    };
    let guests: Vec<GuestId> = plan.stays.keys().copied().filter(starts_at_boot).collect();

    let round = view.state.round.as_ref().filter(|_| context.case.is_some_and(Case::belongs_to_round));
    let entry = round.and_then(|round| round.nodes.iter().find(|entry| entry.node == plan.node));
    let is_rebooted = entry.and_then(|entry| entry.plan.as_ref()).is_some_and(|own| own.reboot.is_some());
    let may_boot = is_rebooted || round.is_none();
    (may_boot && !guests.is_empty()).then_some(GuestWait::StartsAtBoot { guests, is_rebooted })
}
