//! Forecasts the processor load of a plan's targets. It rules no node out, because a slow guest is better than a stopped
//! one.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::wait::{TargetWait, Wait};

/// One warning for all targets whose threads will not suffice for the present load of their guests.
pub(crate) fn overload_warning<'a>(
    moves: impl Iterator<Item = (GuestId, &'a NodeName)>,
    cluster: &ClusterSnapshot,
) -> Option<Wait> {
    let mut added_load = BTreeMap::<&NodeName, i64>::new();
    for (id, target) in moves {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        *added_load.entry(target).or_default() += i64::from(guest.cpu_used);
        *added_load.entry(&guest.node).or_default() -= i64::from(guest.cpu_used);
    }

    let overloaded = added_load.into_iter().filter(|(_, added)| *added > 0).filter_map(|(node, added)| {
        let capacity = cluster.nodes.get(node)?.capacity?;
        let percent = (i64::from(capacity.cpu_used) + added).checked_div(capacity.cores.into())?;
        (percent > 100).then(|| (node.clone(), percent as u32))
    });
    let percent_by_node: Vec<_> = overloaded.collect();
    (!percent_by_node.is_empty()).then(|| TargetWait::TargetsOverloaded { percent_by_node }.into())
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::Guest;

    use super::*;
    use crate::fixture::{observed_cluster, running_vm_on};

    #[test]
    fn only_a_target_that_gets_more_load_than_it_has_threads_is_named() {
        let mut cluster = observed_cluster().pve.first.last_value().expect("it is seen").clone();
        for (node, cores, cpu_used) in [("pve2", 4, 100), ("pve3", 24, 2000), ("pve4", 8, 900)] {
            let capacity = cluster.nodes.get_mut(node).and_then(|row| row.capacity.as_mut()).expect("a capacity");
            capacity.cores = cores;
            capacity.cpu_used = cpu_used;
        }
        for (id, node, cpu_used) in [(1, "pve1", 400), (2, "pve1", 0), (3, "pve2", 100)] {
            cluster.guests.insert(GuestId(id), Guest { cpu_used, ..running_vm_on(node) });
        }

        for (moves, overloaded) in [
            (&[(1, "pve2")][..], Some(("pve2", 125))),
            (&[(1, "pve3")], None),
            (&[(2, "pve4")], None),
            (&[(1, "pve2"), (3, "pve3")], None),
        ] {
            let moves: Vec<_> = moves.iter().map(|(id, node)| (GuestId(*id), NodeName::from(*node))).collect();
            let warning = overload_warning(moves.iter().map(|(id, node)| (*id, node)), &cluster);
            let expected = overloaded.map(|(node, percent)| vec![(NodeName::from(node), percent)]);
            assert_eq!(
                warning,
                expected.map(|percent_by_node| TargetWait::TargetsOverloaded { percent_by_node }.into())
            );
        }
    }
}
