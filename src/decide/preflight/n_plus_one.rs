//! Checks that the cluster survives the loss of any one more node while this one is out. A three-node cluster cannot,
//! so by default this is only a warning.

use pitlane_model::rules::NPlusOne;
use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{DrainWait, Wait};

use super::context::{CheckContext, CheckResult};

pub(super) fn check_n_plus_one(context: &CheckContext) -> VerdictCheck {
    if context.view.rules.packing.n_plus_one == NPlusOne::Off {
        return context.not_applicable_check(CheckName::NPlusOne, "switched off in the configuration");
    }
    context.finish_check(CheckName::NPlusOne, &context.view.seen.pve.first, evaluate_n_plus_one(context))
}

/// Reports the planner's N+1 result. Only HA guests count, because only HA restarts guests automatically.
fn evaluate_n_plus_one(context: &CheckContext) -> Result<CheckResult, Wait> {
    let planned = context.plan_result()?;
    let (open, _) = crate::planner_input::free_capacity_of_targets(context.node, context.view)?;
    let mut result =
        CheckResult::new(format!("the loss of each of {} checked", format_count(open.len(), "other node")));
    for (lost, guests) in &planned.fragile {
        let no_spare = Wait::Drain(DrainWait::NoSpareCapacity { lost: lost.clone(), guests: guests.clone() });
        match context.view.rules.packing.n_plus_one {
            NPlusOne::Required => result.add_blocker(no_spare),
            _ => result.add_warning(no_spare),
        }
    }
    Ok(result)
}
