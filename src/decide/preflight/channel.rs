//! Does a channel live on the node that is to leave? Then no person gets the notice about what silenced it.

use pitlane_model::ids::NodeName;
use pitlane_model::notice::{ChannelHome, ChannelName};
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;
use pitlane_model::words::{count, list};

use super::question::{CheckResult, Question};
use crate::view::View;

/// `None`: no channel depends on this cluster, so there is nothing to ask.
pub(super) fn check(q: &Question) -> Option<Check> {
    let homes = &q.view.rules.notify.homes;
    (!homes.is_empty()).then(|| q.answer(CheckName::Channels, &q.view.seen.pve.first, find(q)))
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let rules = &q.view.rules.notify;
    let lost = channels_on(q.node, q.view)?;
    if lost.is_empty() {
        return Ok(CheckResult::new(format!("none of {} lives on it", count(rules.homes.len(), "channel"))));
    }
    let mut result = CheckResult::new(format!("{} on it", list(&lost)));
    let deaf = !rules.page.is_empty() && rules.page.iter().all(|name| lost.contains(&name));
    for channel in lost {
        let wait = Wait::ChannelOnNode { channel: channel.clone(), node: q.node.clone() };
        if deaf && rules.page.contains(channel) { result.block(wait) } else { result.warn(wait) }
    }
    Ok(result)
}

/// # Errors
/// The cluster cannot be seen.
pub fn channels_on<'a>(node: &NodeName, view: &View<'a>) -> Result<Vec<&'a ChannelName>, Wait> {
    let cluster = view.cluster()?;
    let here = |home: &ChannelHome| match home {
        ChannelHome::Node(home) => home == node,
        // A guest moves with the others, and is deaf on the way; when it stays, it goes down with the node.
        ChannelHome::Guest(guest) => cluster.guests.get(guest).is_some_and(|row| &row.node == node),
    };
    Ok(view.rules.notify.homes.iter().filter(|(_, home)| here(home)).map(|(name, _)| name).collect())
}
