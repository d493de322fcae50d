//! What the packages that apt keeps back mean for a round. A hold or a phased update is intended, so it only warns. An
//! unmet dependency refuses a round that would leave the nodes different, or would achieve nothing.

use pitlane_model::observed::kept_back::{KeptBackPackages, KeptBackReason};
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::rounds::RoundPlan;
use pitlane_model::rules::rounds::RoundFile;

use super::software_checks::pending_upgrade;

/// What this round would leave behind on the node, if anything.
pub(super) fn kept_back_packages<'s>(file: &RoundFile, software: &'s NodeSoftware) -> Option<&'s KeptBackPackages> {
    pending_upgrade(file, software).map(|upgrade| &upgrade.kept_back).filter(|packages| !packages.0.is_empty())
}

pub(super) fn describe_unmet_dependencies(file: &RoundFile, software: &NodeSoftware) -> Option<String> {
    kept_back_packages(file, software)?.describe_reason(KeptBackReason::Dependency)
}

/// Describes the node's unmet dependencies if they keep it from a version that other nodes get.
pub(super) fn why_node_stays_behind(file: &RoundFile, plan: &RoundPlan, software: &NodeSoftware) -> Option<String> {
    let upgrade = pending_upgrade(file, software)?;
    let mut missing = plan.packages.iter().filter(|(name, version)| software.packages.get(*name) != Some(*version));
    if missing.any(|(name, _)| upgrade.kept_back_reason(name) == Some(KeptBackReason::Dependency)) {
        describe_unmet_dependencies(file, software)
    } else {
        None
    }
}
