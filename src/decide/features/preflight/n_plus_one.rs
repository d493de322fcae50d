//! Checks that the cluster survives the loss of any one more node while this one is out. By default a lack of room
//! is only a warning.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::AffinityKind;
use pitlane_model::rules::NPlusOne;
use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{DrainWait, ReadingSource, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::cluster_needs::{VoteCount, is_off_on_purpose};
use crate::rules::planner_input::free_capacity_of_targets;

pub(super) fn check_n_plus_one(context: &CheckContext) -> VerdictCheck {
    if context.view.rules.packing.n_plus_one == NPlusOne::Off {
        return context.not_applicable_check(CheckName::NPlusOne, "switched off in the configuration");
    }
    context.finish_check(CheckName::NPlusOne, &context.view.seen.pve.first, evaluate_n_plus_one(context))
}

/// Reports the planner's N+1 result. Only HA guests count, because only HA restarts guests automatically.
fn evaluate_n_plus_one(context: &CheckContext) -> Result<CheckResult, Wait> {
    let planned = context.plan_result()?;
    let (open, _) = free_capacity_of_targets(context.node, context.view)?;
    let mut result =
        CheckResult::new(format!("the loss of each of {} checked", format_count(open.len(), "other node")));
    for (lost, guests) in &planned.nodes_without_spare {
        let no_spare = Wait::Drain(DrainWait::NoSpareCapacity { lost: lost.clone(), guests: guests.clone() });
        match context.view.rules.packing.n_plus_one {
            NPlusOne::Required => result.add_blocker(no_spare),
            _ if is_without_place_by_design(guests, lost, context)? => result.add_note(no_spare),
            _ => result.add_warning(no_spare),
        }
    }
    Ok(result)
}

/// Whether no amount of room would help these guests: the remaining nodes have no quorum, or HA's rules allow none.
fn is_without_place_by_design(guests: &[GuestId], lost: &NodeName, context: &CheckContext) -> Result<bool, Wait> {
    let cluster = context.view.cluster()?;
    let rules = context.view.ha_rules()?;
    let others = cluster.nodes.keys().filter(|node| *node != context.node && *node != lost);
    let remaining: Vec<_> = others.filter(|node| !is_off_on_purpose(node, cluster, context.view)).collect();
    let is_confined = |guest: &GuestId| {
        let mut strict = rules.nodes.iter().filter(|rule| rule.strict && rule.guests.contains(guest));
        strict.any(|rule| !remaining.iter().any(|node| rule.nodes.contains_key(*node)))
    };
    let is_kept_apart = |guest: &GuestId| {
        let mut apart = rules.guests.iter().filter(|rule| rule.kind == AffinityKind::Apart);
        apart.any(|rule| rule.guests.contains(guest) && rule.guests.len() > remaining.len())
    };
    let votes = context.view.fresh_value_or_wait(ReadingSource::Votes, &context.view.seen.pve.votes)?;
    let has_quorum = VoteCount::from_votes(votes, |node| remaining.contains(&node)).has_majority();
    Ok(!has_quorum || guests.iter().all(|guest| is_confined(guest) || is_kept_apart(guest)))
}
