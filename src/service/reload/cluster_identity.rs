//! Detects that a reloaded configuration describes a different cluster. Such a reload is refused while a case is open,
//! for two reasons. The case's ticket is looked up by the old cluster's name. Its debts must be undone on members that
//! only the old configuration names.

use std::collections::BTreeSet;

use pitlane_config::ClusterConfig;
use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::text::words::format_list;

/// What identifies a cluster in its configuration, without contacting any member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClusterIdentity {
    /// The cluster's name, which its tickets carry. `None` if it has no name.
    name: Option<String>,
    /// The members that have a configured endpoint or a pinned certificate.
    members: BTreeSet<NodeName>,
}

impl ClusterIdentity {
    pub(crate) fn from_config(config: &ClusterConfig) -> Self {
        let proxmox = config.proxmox.iter();
        let members = proxmox.flat_map(|pve| {
            pve.endpoints.iter().map(|endpoint| &endpoint.node).chain(pve.fingerprints.keys()).cloned()
        });
        Self { name: config.cluster.clone(), members: members.collect() }
    }

    /// Describes why `new` is a different cluster; `None` if it appears to be the same one.
    pub(crate) fn describe_difference(&self, new: &Self) -> Option<String> {
        match (&self.name, &new.name) {
            (Some(old), Some(new)) if old != new => {
                return Some(format!("name: the running configuration is of cluster {old}, this one of {new}"));
            }
            (Some(old), None) => {
                return Some(format!("name: the running configuration is of cluster {old}, and here is no name"));
            }
            _ => {}
        }
        let disjoint = !new.members.is_empty() && self.members.is_disjoint(&new.members);
        (disjoint && !self.members.is_empty()).then(|| {
            let old = format_list(&self.members);
            let new = format_list(&new.members);
            format!(
                "proxmox.endpoints: the running configuration asks {old}, this one {new}, and they have no node \
                     in common"
            )
        })
    }
}

/// The error message for switching to a different cluster, or `None` if no case is open.
pub(crate) fn refusal_message_if_cases_open(difference: &str, open_cases: &[Case]) -> Option<String> {
    let first = open_cases.first()?;
    let more = match open_cases.len() {
        1 => String::new(),
        n => format!(" and {} more", n - 1),
    };
    Some(format!(
        "{difference}. Case {} of {}{more} is open: its ticket and its changes to undo belong to the old one. Close \
         it first (pitlane owed lists them), or put the old configuration back",
        first.id, first.node
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster_identity(name: Option<&str>, members: &[&str]) -> ClusterIdentity {
        let members = members.iter().map(|node| NodeName::from(*node)).collect();
        ClusterIdentity { name: name.map(str::to_owned), members }
    }

    #[test]
    fn another_name_or_no_common_member_is_another_cluster() {
        let lab = cluster_identity(Some("lab"), &["pve1", "pve2"]);
        let difference = |new: &ClusterIdentity| lab.describe_difference(new).unwrap_or_default();
        assert!(
            difference(&cluster_identity(Some("shop"), &["pve1", "pve2"])).contains("of cluster lab, this one of shop")
        );
        assert!(difference(&cluster_identity(None, &["pve1", "pve2"])).contains("no name"));
        assert!(difference(&cluster_identity(Some("lab"), &["web1"])).contains("asks pve1 and pve2, this one web1"));
        assert_eq!(difference(&cluster_identity(Some("lab"), &["pve2", "pve3"])), "", "a member more, a member less");
        assert_eq!(difference(&cluster_identity(Some("lab"), &[])), "", "without members it is refused for that");
        let nameless = cluster_identity(None, &["pve1"]);
        assert_eq!(
            nameless.describe_difference(&cluster_identity(Some("lab"), &["pve1"])),
            None,
            "no ticket carried a name"
        );
    }
}
