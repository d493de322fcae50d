//! Which OSD stands in which host bucket, and which bucket is which member of the cluster.
//!
//! A bucket's name is often the member's name, and often not. We never guess: the OSDs themselves say on which host
//! they run, and a member is mapped only if everything fits together, one bucket to one member.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::Osd;

use super::command::Command;
use super::error::CephError;
use super::wire::{Metadata, Tree, TreeNode};

/// Every OSD in the tree. Stray ones hold no data by CRUSH's rules and are in no bucket: they are left out.
///
/// # Errors
/// A tree that contradicts itself.
pub fn osds(tree: &Tree) -> Result<BTreeMap<OsdId, Osd>, CephError> {
    let garbled = |why: String| CephError::Garbled { command: Command::OsdTree.text(), why };
    let parents: BTreeMap<i64, &TreeNode> = tree
        .nodes
        .iter()
        .filter(|node| node.id < 0)
        .flat_map(|node| node.children.iter().map(move |child| (*child, node)))
        .collect();
    let mut osds = BTreeMap::new();
    for node in tree.nodes.iter().filter(|node| node.kind == "osd") {
        let Some(parent) = parents.get(&node.id) else {
            continue;
        };
        let id = u32::try_from(node.id).map_err(|_| garbled(format!("OSD {} is below zero", node.id)))?;
        let status = node.status.as_deref().ok_or_else(|| garbled(format!("OSD {id} has no status")))?;
        let weight = node.reweight.ok_or_else(|| garbled(format!("OSD {id} has no reweight")))?;
        let host = HostName(host_above(parent, &parents).name.clone());
        osds.insert(
            OsdId(id),
            Osd {
                host,
                up: status == "up",
                r#in: weight > 0.0,
                version: None,
                class: node.device_class.clone(),
            },
        );
    }
    Ok(osds)
}

/// The host bucket that an OSD stands in; its own parent where there is none above it (no member is mapped to that).
fn host_above<'a>(start: &'a TreeNode, parents: &BTreeMap<i64, &'a TreeNode>) -> &'a TreeNode {
    let mut bucket = start;
    // Bounded by the tree's size: a tree that bites its own tail must not hold us.
    for _ in 0..=parents.len() {
        if bucket.kind == "host" {
            return bucket;
        }
        match parents.get(&bucket.id) {
            Some(above) => bucket = above,
            None => break,
        }
    }
    start
}

/// Is there a host bucket of this very name? A rack, a root, an OSD or a device class is none.
pub fn is_host(tree: &Tree, name: &HostName) -> bool {
    tree.nodes.iter().any(|node| node.kind == "host" && node.name == name.0)
}

/// OSDs to which CRUSH gives nothing.
pub fn weightless(tree: &Tree) -> BTreeSet<OsdId> {
    let nothing = tree.nodes.iter().filter(|node| node.kind == "osd" && node.crush_weight == Some(0.0));
    nothing.filter_map(|node| u32::try_from(node.id).ok().map(OsdId)).collect()
}

/// Member → bucket, as far as there is no doubt.
pub type Members = BTreeMap<NodeName, HostName>;
/// Member → its buckets, where an administrator has split them by disk type: `pve1` and `pve1-ssd`.
pub type Split = BTreeMap<NodeName, BTreeSet<HostName>>;

/// In doubt are buckets whose OSDs run on two machines, for example after a disk was carried over: they are in neither map.
pub fn members(osds: &BTreeMap<OsdId, Osd>, metadata: &[Metadata], tree: &Tree) -> (Members, Split) {
    let mut runs_on: BTreeMap<&HostName, BTreeSet<NodeName>> = BTreeMap::new();
    let mut stands_in: BTreeMap<NodeName, BTreeSet<&HostName>> = BTreeMap::new();
    for daemons in metadata {
        let Some(osd) = u32::try_from(daemons.id).ok().and_then(|id| osds.get(&OsdId(id))) else {
            continue;
        };
        let Some(name) = daemons.hostname.as_deref().map(short).filter(|name| !name.is_empty()) else {
            continue;
        };
        runs_on.entry(&osd.host).or_default().insert(name.into());
        stands_in.entry(name.into()).or_default().insert(&osd.host);
    }
    let (mut members, mut split) = (Members::new(), Split::new());
    for (member, buckets) in stands_in {
        if !buckets.iter().all(|bucket| runs_on[bucket].len() == 1 && is_host(tree, bucket)) {
            continue;
        }
        let mut buckets: Vec<HostName> = buckets.into_iter().cloned().collect();
        match (buckets.pop(), buckets.is_empty()) {
            (Some(one), true) => drop(members.insert(member, one)),
            (last, _) => drop(split.insert(member, buckets.into_iter().chain(last).collect())),
        }
    }
    (members, split)
}

/// A member's name is its host name's first label; some machines report the whole one.
pub fn short(hostname: &str) -> &str {
    hostname.split('.').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Buckets as (name, type, OSDs); every OSD is up and in.
    fn tree(buckets: &[(&str, &str, &[i64])]) -> Tree {
        let bucket = |(n, &(name, kind, ids)): (usize, &(&str, &str, &[i64]))| TreeNode {
            id: -(n as i64) - 2,
            name: name.into(),
            kind: kind.into(),
            children: ids.to_vec(),
            status: None,
            reweight: None,
            crush_weight: None,
            device_class: None,
        };
        let osd = |&id: &i64| TreeNode {
            id,
            name: format!("osd.{id}"),
            kind: "osd".into(),
            children: Vec::new(),
            status: Some("up".into()),
            reweight: Some(1.0),
            crush_weight: Some(1.0),
            device_class: None,
        };
        let mut nodes: Vec<TreeNode> = buckets.iter().enumerate().map(bucket).collect();
        nodes.extend(buckets.iter().flat_map(|(_, _, ids)| ids.iter().map(osd)));
        Tree { nodes }
    }

    fn mapped(buckets: &[(&str, &str, &[i64])], daemons: &[(i64, &str)]) -> Vec<(String, String)> {
        let tree = tree(buckets);
        let osds = osds(&tree).expect("a sound tree");
        let daemons: Vec<Metadata> = daemons
            .iter()
            .map(|&(id, h)| Metadata { id, hostname: Some(h.into()), ceph_version_short: None })
            .collect();
        members(&osds, &daemons, &tree).0.into_iter().map(|(node, host)| (node.0, host.0)).collect()
    }

    fn pair(node: &str, host: &str) -> (String, String) {
        (node.into(), host.into())
    }

    #[test]
    fn a_bucket_is_known_by_its_osds_not_by_its_name() {
        let buckets: [(&str, &str, &[i64]); 2] = [("rack1-a", "host", &[0, 1]), ("pve1", "host", &[2])];
        let daemons = [(0, "pve1.example.net"), (1, "pve1"), (2, "pve2")];
        assert_eq!(mapped(&buckets, &daemons), [pair("pve1", "rack1-a"), pair("pve2", "pve1")]);
    }

    #[test]
    fn ambiguous_hosts_are_not_mapped() {
        let two_machines: [(&str, &str, &[i64]); 2] = [("a", "host", &[0, 1]), ("b", "host", &[2])];
        assert_eq!(mapped(&two_machines, &[(0, "pve1"), (1, "pve2"), (2, "pve2")]), []);
        let bare: [(&str, &str, &[i64]); 1] = [("default", "root", &[0])];
        assert_eq!(mapped(&bare, &[(0, "pve1")]), []);
    }

    #[test]
    fn an_osd_that_never_started_raises_no_doubt_and_a_stray_one_is_nowhere() {
        let mut tree = tree(&[("a", "host", &[0, 1])]);
        tree.nodes[0].children.pop();
        let osds = osds(&tree).expect("a sound tree");
        assert_eq!(osds.keys().collect::<Vec<_>>(), [&OsdId(0)]);
        let daemons = [
            Metadata { id: 0, hostname: Some("pve1".into()), ceph_version_short: None },
            Metadata { id: 1, hostname: None, ceph_version_short: None },
        ];
        assert_eq!(members(&osds, &daemons, &tree).0.len(), 1);
    }

    #[test]
    fn a_member_whose_osds_stand_in_two_buckets_is_known_by_both() {
        let tree = tree(&[("pve1", "host", &[0]), ("pve1-ssd", "host", &[1]), ("pve2", "host", &[2])]);
        let daemons = [(0, "pve1"), (1, "pve1"), (2, "pve2")].map(|(id, host)| Metadata {
            id,
            hostname: Some(host.into()),
            ceph_version_short: None,
        });
        let (members, split) = members(&osds(&tree).expect("a sound tree"), &daemons, &tree);
        assert_eq!(members, [("pve2".into(), "pve2".into())].into());
        assert_eq!(split, [("pve1".into(), ["pve1".into(), "pve1-ssd".into()].into())].into());
    }
}
