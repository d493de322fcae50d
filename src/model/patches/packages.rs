//! The stored packages of one node: what is pending, and since when each installed version has run.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::observed::software::PackageVersions;
use crate::record::Record;
use crate::time::Time;

/// Only the leader's background task writes this record, and only when a package or the running kernel changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodePackages {
    pub node: NodeName,
    pub pending: Vec<PendingPackage>,
    /// The installed packages by name. Empty if only Proxmox's API was read.
    pub installed: BTreeMap<String, VersionRun>,
    /// The running kernel's release.
    pub kernel: Option<VersionRun>,
    /// The versions that were replaced in recent months, by package.
    pub replaced: BTreeMap<String, Vec<PastVersionRun>>,
    pub replaced_kernels: Vec<PastVersionRun>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingPackage {
    pub name: String,
    /// `None` for a new package.
    pub installed: Option<String>,
    /// `None` for a package that the upgrade removes.
    pub candidate: Option<String>,
    /// Whether it comes from a security repository; `None` if the source does not say.
    pub security: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VersionRun {
    pub version: String,
    /// When pitlane first saw this version in use; `None` while it is half installed or awaits a boot.
    pub since: Option<Time>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastVersionRun {
    pub version: String,
    pub since: Time,
    /// When pitlane last saw this version in use.
    pub until: Time,
}

/// What Proxmox's API lists of a node: its main packages, its kernels and Ceph.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListedPackages {
    pub kernel: String,
    pub installed: PackageVersions,
    /// The version that apt would choose for each installed package.
    pub candidates: PackageVersions,
}

impl NodePackages {
    pub fn empty_for(node: NodeName) -> Self {
        Self {
            node,
            pending: Default::default(),
            installed: Default::default(),
            kernel: None,
            replaced: Default::default(),
            replaced_kernels: Default::default(),
        }
    }
}

impl Record for NodePackages {
    const KIND: &'static str = "node-packages";

    fn key(&self) -> String {
        self.node.to_string()
    }
}
