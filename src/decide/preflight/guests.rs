//! Can every running guest leave at all? Devices, local CD images and containers that may not restart keep it here.

use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;

use super::question::{CheckResult, Question};

pub(super) fn check(q: &Question) -> Check {
    q.answer(CheckName::Guests, &q.view.seen.pve.first, find(q))
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let planned = q.planned()?;
    let plan = &planned.plan;
    let mut result = CheckResult::new(format!(
        "{} to move, {} that HA moves, {} to shut down, {} stay stopped",
        plan.moves.len() + planned.unplaced.len(),
        plan.ha.len(),
        plan.stops.len(),
        plan.stays.len()
    ));
    for stuck in &planned.stuck {
        if matches!(stuck, Wait::Unmovable { .. }) {
            result.block(stuck.clone());
        }
    }
    for warning in &planned.warnings {
        result.warn(warning.clone());
    }
    for warning in crate::recovery::old_cloudinit_warnings(plan, q.view) {
        result.warn(warning);
    }
    Ok(result)
}
