//! With the node out, does the cluster survive the loss of any one more? A three-node cluster cannot; that is a warning.

use pitlane_model::rules::NPlusOne;
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;
use pitlane_model::words::count;

use super::question::{CheckResult, Question};

pub(super) fn check(q: &Question) -> Check {
    if q.view.rules.packing.n_plus_one == NPlusOne::Off {
        return q.not_applicable(CheckName::NPlusOne, "switched off in the configuration");
    }
    q.answer(CheckName::NPlusOne, &q.view.seen.pve.first, find(q))
}

/// The planner looked at it when it made the plan: only HA's guests count, because only HA starts guests by itself.
fn find(q: &Question) -> Result<CheckResult, Wait> {
    let planned = q.planned()?;
    let (open, _) = crate::live::rooms(q.node, q.view)?;
    let mut result =
        CheckResult::new(format!("the loss of each of {} looked at", count(open.len(), "other node")));
    for (lost, guests) in &planned.fragile {
        let no_spare = Wait::NoSpareFor { lost: lost.clone(), guests: guests.clone() };
        match q.view.rules.packing.n_plus_one {
            NPlusOne::Required => result.block(no_spare),
            _ => result.warn(no_spare),
        }
    }
    Ok(result)
}
