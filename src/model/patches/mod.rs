//! The patch state of the nodes: pending packages, reboots that are due, and firmware versions.

mod firmware;
mod packages;
mod state;

pub use firmware::{FirmwareDifference, FirmwareKind, FirmwareVersions};
pub use packages::{ListedPackages, NodePackages, PastVersionRun, PendingPackage, VersionRun};
pub use state::{ClusterPatchState, NodePatchState, PatchSource, RebootDue, SoftwareSummary, TimedReading};
