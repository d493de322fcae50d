//! A node that comes back without a storage cannot run the guests that lie on it: a driver is missing for the new kernel, or a
//! cable was not put back. Every storage that was active before the work has to be active after it.

use pitlane_model::wait::Wait;

use crate::placement::storages::{active_on, is_reporting};
use crate::turn::Turn;

/// Called as the node begins to leave. A second beginning of the same case keeps what the first one found.
pub(super) fn record_active_storages(turn: &mut Turn) -> Result<(), Wait> {
    let row = turn.view.cluster()?.nodes.get(&turn.case.node);
    let active = row.into_iter().flat_map(active_on).filter(|name| !is_down_by_its_own_word(turn, name));
    let active: Vec<String> = active.map(str::to_owned).collect();
    turn.case.parts.storages.extend(active);
    Ok(())
}

/// Storages that were active on the node and are not. One that was removed or disabled is not missed, nor one that has failed on
/// all other nodes too: that is no fault of this node.
pub(super) fn lost_storages<'t>(turn: &'t Turn) -> Result<Vec<&'t String>, Wait> {
    let (cluster, node) = (turn.view.cluster()?, &turn.case.node);
    let Some(own) = cluster.nodes.get(node) else { return Ok(Vec::new()) };
    let has_failed_everywhere = |name: &String| {
        let others = cluster.nodes.iter().filter(|(other, row)| *other != node && is_reporting(row));
        let mut listed =
            others.filter_map(|(_, row)| row.storages.get(name)).filter(|one| one.shared).peekable();
        listed.peek().is_some() && listed.all(|one| one.inactive)
    };
    let is_inactive = |name: &String| {
        own.storages.get(name).is_some_and(|one| one.inactive || is_down_by_its_own_word(turn, name))
    };
    Ok(turn
        .case
        .parts
        .storages
        .iter()
        .filter(|name| is_inactive(name) && !has_failed_everywhere(name))
        .collect())
}

/// After a quick reboot the cluster's list still shows the report from before it.
fn is_down_by_its_own_word(turn: &Turn, storage: &str) -> bool {
    let inventory = turn.view.seen.inventory.get(&turn.case.node).and_then(|seen| seen.proxmox.any_age());
    inventory.is_some_and(|inventory| inventory.storages_down.contains(storage))
}
