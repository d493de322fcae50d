//! Maps OSDs to CRUSH host buckets, and buckets to members of the cluster.
//!
//! A bucket is not always named after its member, so nothing is guessed from names. The OSDs report the host on which
//! they run, and a member is mapped only if exactly one bucket matches it.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::Osd;

use super::command::CephCommand;
use super::error::CephError;
use super::wire::{OsdTreeResponse, RawOsdMetadata, RawTreeNode};

/// Returns every OSD in the tree. Stray OSDs are in no bucket and hold no data by CRUSH's rules, so they are left out.
///
/// # Errors
/// The tree is inconsistent.
pub(crate) fn osds_from_tree(tree: &OsdTreeResponse) -> Result<BTreeMap<OsdId, Osd>, CephError> {
    let garbled = |why: String| CephError::BadResponse { command: CephCommand::OsdTree.command_line(), why };
    let parents: BTreeMap<i64, &RawTreeNode> = tree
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
        let host = HostName(find_host_bucket(parent, &parents).name.clone());
        osds.insert(
            OsdId(id),
            Osd {
                host,
                up: status == "up",
                r#in: weight > 0.0,
                version: None,
                class: node.device_class.clone(),
                up_from: None,
            },
        );
    }
    Ok(osds)
}

/// Returns the host bucket at or above `start`. If there is none, returns `start`, to which no member is mapped.
fn find_host_bucket<'a>(start: &'a RawTreeNode, parents: &BTreeMap<i64, &'a RawTreeNode>) -> &'a RawTreeNode {
    let mut bucket = start;
    // The loop is bounded by the tree's size, in case the tree has a cycle.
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

/// Whether a host bucket has exactly this name. Racks, roots, OSDs and device classes do not count.
pub(crate) fn is_host_bucket(tree: &OsdTreeResponse, name: &HostName) -> bool {
    tree.nodes.iter().any(|node| node.kind == "host" && node.name == name.0)
}

/// Returns the OSDs with a CRUSH weight of zero.
pub(crate) fn zero_weight_osds(tree: &OsdTreeResponse) -> BTreeSet<OsdId> {
    let nothing = tree.nodes.iter().filter(|node| node.kind == "osd" && node.crush_weight == Some(0.0));
    nothing.filter_map(|node| u32::try_from(node.id).ok().map(OsdId)).collect()
}

/// The host bucket of each member that has exactly one.
pub(crate) type BucketByMember = BTreeMap<NodeName, HostName>;
/// The buckets of each member that has several, such as `pve1` and `pve1-ssd` split by disk type.
pub(crate) type SplitBuckets = BTreeMap<NodeName, BTreeSet<HostName>>;

/// Maps each member to the CRUSH host buckets of its OSDs. A bucket whose OSDs run on two machines, for example after a
/// disk was moved, is ambiguous and appears in neither map.
pub(crate) fn map_members_to_buckets(
    osds: &BTreeMap<OsdId, Osd>,
    metadata: &[RawOsdMetadata],
    tree: &OsdTreeResponse,
) -> (BucketByMember, SplitBuckets) {
    let mut runs_on: BTreeMap<&HostName, BTreeSet<NodeName>> = BTreeMap::new();
    let mut stands_in: BTreeMap<NodeName, BTreeSet<&HostName>> = BTreeMap::new();
    for daemons in metadata {
        let Some(osd) = u32::try_from(daemons.id).ok().and_then(|id| osds.get(&OsdId(id))) else {
            continue;
        };
        let Some(name) = daemons.hostname.as_deref().map(short_host_name).filter(|name| !name.is_empty()) else {
            continue;
        };
        runs_on.entry(&osd.host).or_default().insert(name.into());
        stands_in.entry(name.into()).or_default().insert(&osd.host);
    }
    let mut members = BucketByMember::new();
    let mut split = SplitBuckets::new();
    for (member, buckets) in stands_in {
        if !buckets.iter().all(|bucket| runs_on[bucket].len() == 1 && is_host_bucket(tree, bucket)) {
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

/// A member's name is the first label of its host name, but some machines report the full name.
pub(crate) fn short_host_name(hostname: &str) -> &str {
    hostname.split('.').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a tree from buckets given as (name, type, OSDs). Every OSD is up and in.
    fn tree_with_buckets(names_types_and_osds: &[(&str, &str, &[i64])]) -> OsdTreeResponse {
        let bucket = |(n, &(name, kind, ids)): (usize, &(&str, &str, &[i64]))| RawTreeNode {
            id: -(n as i64) - 2,
            name: name.into(),
            kind: kind.into(),
            children: ids.to_vec(),
            status: None,
            reweight: None,
            crush_weight: None,
            device_class: None,
        };
        let osd = |&id: &i64| RawTreeNode {
            id,
            name: format!("osd.{id}"),
            kind: "osd".into(),
            children: Vec::new(),
            status: Some("up".into()),
            reweight: Some(1.0),
            crush_weight: Some(1.0),
            device_class: None,
        };
        let mut nodes: Vec<RawTreeNode> = names_types_and_osds.iter().enumerate().map(bucket).collect();
        nodes.extend(names_types_and_osds.iter().flat_map(|(_, _, ids)| ids.iter().map(osd)));
        OsdTreeResponse { nodes }
    }

    fn map_test_members_to_buckets(buckets: &[(&str, &str, &[i64])], daemons: &[(i64, &str)]) -> Vec<(String, String)> {
        let tree = tree_with_buckets(buckets);
        let osds = osds_from_tree(&tree).expect("a sound tree");
        let daemons: Vec<RawOsdMetadata> = daemons
            .iter()
            .map(|&(id, h)| RawOsdMetadata { id, hostname: Some(h.into()), ..RawOsdMetadata::default() })
            .collect();
        map_members_to_buckets(&osds, &daemons, &tree)
            .0
            .into_iter()
            .map(|(node, host)| (node.to_string(), host.0))
            .collect()
    }

    fn member_and_bucket(node: &str, host: &str) -> (String, String) {
        (node.into(), host.into())
    }

    #[test]
    fn a_bucket_is_known_by_its_osds_not_by_its_name() {
        let buckets: [(&str, &str, &[i64]); 2] = [("rack1-a", "host", &[0, 1]), ("pve1", "host", &[2])];
        let daemons = [(0, "pve1.example.net"), (1, "pve1"), (2, "pve2")];
        assert_eq!(
            map_test_members_to_buckets(&buckets, &daemons),
            [member_and_bucket("pve1", "rack1-a"), member_and_bucket("pve2", "pve1")]
        );
    }

    #[test]
    fn ambiguous_hosts_are_not_mapped() {
        let two_machines: [(&str, &str, &[i64]); 2] = [("a", "host", &[0, 1]), ("b", "host", &[2])];
        assert_eq!(map_test_members_to_buckets(&two_machines, &[(0, "pve1"), (1, "pve2"), (2, "pve2")]), []);
        let bare: [(&str, &str, &[i64]); 1] = [("default", "root", &[0])];
        assert_eq!(map_test_members_to_buckets(&bare, &[(0, "pve1")]), []);
    }

    #[test]
    fn stray_and_never_started_osds_do_not_prevent_the_mapping() {
        let mut tree = tree_with_buckets(&[("a", "host", &[0, 1])]);
        tree.nodes[0].children.pop();
        let osds = osds_from_tree(&tree).expect("a sound tree");
        assert_eq!(osds.keys().collect::<Vec<_>>(), [&OsdId(0)]);
        let daemons = [
            RawOsdMetadata { id: 0, hostname: Some("pve1".into()), ..RawOsdMetadata::default() },
            RawOsdMetadata { id: 1, hostname: None, ..RawOsdMetadata::default() },
        ];
        assert_eq!(map_members_to_buckets(&osds, &daemons, &tree).0.len(), 1);
    }

    #[test]
    fn a_member_whose_osds_stand_in_two_buckets_is_known_by_both() {
        let tree = tree_with_buckets(&[("pve1", "host", &[0]), ("pve1-ssd", "host", &[1]), ("pve2", "host", &[2])]);
        let daemons = [(0, "pve1"), (1, "pve1"), (2, "pve2")].map(|(id, host)| RawOsdMetadata {
            id,
            hostname: Some(host.into()),
            ..RawOsdMetadata::default()
        });
        let (members, split) = map_members_to_buckets(&osds_from_tree(&tree).expect("a sound tree"), &daemons, &tree);
        assert_eq!(members, [("pve2".into(), "pve2".into())].into());
        assert_eq!(split, [("pve1".into(), ["pve1".into(), "pve1-ssd".into()].into())].into());
    }
}
