//! Which nodes are out, for any reason: offline, fenced, in maintenance, flagged, with OSDs down, or held by a case.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::HaNodeState;
use pitlane_model::wait::Wait;

use super::cluster_needs::spare_nodes::is_off_on_purpose;
use super::view::{Mark, View};

/// Nodes that are out as far as can be seen, for any reason.
///
/// # Errors
/// It cannot be seen.
pub fn seen_out(view: &View) -> Result<BTreeSet<NodeName>, Wait> {
    let cluster = view.cluster()?;
    let members = &cluster.nodes;
    let offline = members.iter().filter(|(_, row)| !row.online);
    let mut out: BTreeSet<NodeName> = offline.map(|(name, _)| name.clone()).collect();
    let ha = view.ha()?;
    let away = |state: HaNodeState| !matches!(state, HaNodeState::Online | HaNodeState::Unknown);
    out.extend(
        ha.nodes
            .iter()
            // HA remembers nodes that were removed from the cluster.
            .filter(|(name, n)| members.contains_key(*name) && (n.maintenance_requested || away(n.state)))
            .map(|(name, _)| name.clone()),
    );
    out.retain(|node| !is_off_on_purpose(node, cluster, view));
    if view.has_ceph() {
        let ceph = view.ceph()?;
        for (name, host) in ceph.buckets() {
            let flagged = matches!(view.mark(name, host)?, Some(Mark::Ours | Mark::Theirs));
            // One that is down and out was given up by Ceph itself; what is missing since, the placement groups say.
            let down = ceph.osds_of(host).any(|(_, osd)| !osd.up && osd.r#in);
            if down || flagged {
                out.insert(name.clone());
            }
        }
    }
    Ok(out)
}

/// Other nodes that are offline, fenced, in maintenance, flagged noout, with OSDs down, or held by a case of ours.
pub fn others_out(node: &NodeName, view: &View) -> Result<BTreeSet<NodeName>, Wait> {
    let mut out = seen_out(view)?;
    out.extend(view.held_by_others(node).into_iter().cloned());
    out.remove(node);
    Ok(out)
}

/// A drain that has begun takes the next of what it wants: another node may have gone out since.
///
/// # Errors
/// So many are out, or it cannot be seen.
pub fn still_within(node: &NodeName, view: &View) -> Result<(), Wait> {
    let (out, max) = (others_out(node, view)?, view.rules.budgets.nodes_out_max);
    // A budget that was lowered meanwhile stops nothing that has begun.
    if out.is_empty() || u32::try_from(out.len()).unwrap_or(u32::MAX) < max {
        return Ok(());
    }
    Err(Wait::NodesOut { out: out.into_iter().collect(), max })
}

#[cfg(test)]
mod tests {
    use pitlane_model::state::State;

    use super::*;
    use crate::fixture::{off, rules, world};

    /// May a drain that has begun take the next of what it wants, while so many other nodes may be out?
    fn goes_on(out: &[&str], max: u32) -> bool {
        let (state, mut rules, mut seen) = (State::default(), rules(), world());
        rules.budgets.nodes_out_max = max;
        off(&mut seen, out);
        still_within(&"pve2".into(), &View::new(&state, &seen, &rules)).is_ok()
    }

    #[test]
    fn a_drain_goes_on_while_fewer_nodes_are_out_than_may_be() {
        let others = ["pve1", "pve3", "pve4"];
        assert_eq!([1, 2, 3].map(|out| goes_on(&others[..out], 2)), [true, false, false]);
        assert!(goes_on(&["pve2"], 1), "it does not count itself");
        assert!(goes_on(&[], 0), "a budget that was lowered meanwhile stops nothing that has begun");
    }
}
