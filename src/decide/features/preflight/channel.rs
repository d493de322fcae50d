//! Checks whether a notification channel runs on the node that is to leave. If it goes down, nobody would be told.

use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{ClusterWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::own_guest::channels_hosted_on_node;

/// `None` if no channel depends on this cluster.
pub(super) fn check_channels(context: &CheckContext) -> Option<VerdictCheck> {
    let homes = &context.view.rules.notify.channels_in_cluster;
    (!homes.is_empty())
        .then(|| context.finish_check(CheckName::Channels, &context.view.seen.pve.first, evaluate_channels(context)))
}

fn evaluate_channels(context: &CheckContext) -> Result<CheckResult, Wait> {
    let rules = &context.view.rules.notify;
    let lost = channels_hosted_on_node(context.node, context.view)?;
    if lost.is_empty() {
        return Ok(CheckResult::new(format!(
            "none of {} runs on it",
            format_count(rules.channels_in_cluster.len(), "channel")
        )));
    }
    let mut result = CheckResult::new(format!("{} on it", format_list(&lost)));
    let loses_all_pagers = !rules.page.is_empty() && rules.page.iter().all(|name| lost.contains(&name));
    for channel in lost {
        let wait = Wait::Cluster(ClusterWait::ChannelOnNode { channel: channel.clone(), node: context.node.clone() });
        if loses_all_pagers && rules.page.contains(channel) {
            result.add_blocker(wait)
        } else {
            result.add_warning(wait)
        }
    }
    Ok(result)
}
