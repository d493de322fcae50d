//! Checks that every guest has room on another node, at every instant of the drain. Proxmox itself never checks that.

use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::Wait;

use super::context::{CheckContext, CheckResult};

pub(super) fn check_capacity(context: &CheckContext) -> VerdictCheck {
    context.finish_check(CheckName::Capacity, &context.view.seen.pve.first, evaluate_capacity(context))
}

fn evaluate_capacity(context: &CheckContext) -> Result<CheckResult, Wait> {
    let planned = context.plan_result()?;
    let targets = planned.plan.target_nodes().len();
    let mut result = CheckResult::new(format!(
        "{} for pitlane to place, on {}",
        format_count(planned.plan.moves.len() + planned.unplaced.len(), "guest"),
        format_count(targets, "node")
    ));
    for unplaced in &planned.unplaced {
        result.add_blocker(unplaced.clone());
    }
    Ok(result)
}
