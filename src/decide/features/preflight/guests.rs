//! Checks that every running guest can leave. Devices, local CD images and a ban on restarting containers can prevent
//! that.

use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{GuestWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::features::recovery::old_cloudinit_warnings;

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

    Ok(result)
}
