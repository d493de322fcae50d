//! Does every guest find room elsewhere, at every instant of the way? Proxmox itself never asks.

use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;
use pitlane_model::words::count;

use super::question::{CheckResult, Question};

pub(super) fn check(q: &Question) -> Check {
    q.answer(CheckName::Capacity, &q.view.seen.pve.first, find(q))
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let planned = q.planned()?;
    let targets = planned.plan.targets().len();
    let mut result = CheckResult::new(format!(
        "{} of ours to place, on {}",
        count(planned.plan.moves.len() + planned.unplaced.len(), "guest"),
        count(targets, "node")
    ));
    for unplaced in &planned.unplaced {
        result.block(unplaced.clone());
    }
    Ok(result)
}
