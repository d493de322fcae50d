//! Checks whether Ceph is in the middle of an upgrade, in which its daemons restart one after another without regard to
//! pitlane.
//!
//! Two versions of one release only cause a warning: they can run together indefinitely, and a node with a failing fan
//! cannot wait for an update that began weeks ago. The health check covers daemons that are restarting at the moment.

use std::collections::BTreeSet;

use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::text::words::format_list;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{AccessWait, CephWait, ReadingSource, Wait};

use super::context::{CheckContext, CheckResult};

pub(super) fn check_ceph_versions(context: &CheckContext) -> VerdictCheck {
    if !context.view.has_ceph() {
        return context.not_applicable_check(CheckName::CephVersions, "configured: no Ceph on the nodes");
    }
    context.finish_check(CheckName::CephVersions, &context.view.seen.ceph, evaluate_ceph_versions(context))
}

/// Compares the Ceph versions of the running OSDs. Monitors and managers of another version raise their own health code
/// after a week.
fn evaluate_ceph_versions(context: &CheckContext) -> Result<CheckResult, Wait> {
    let ceph = context.view.ceph_status()?;
    // The version that a stopped OSD last ran is irrelevant.
    let running = || ceph.osds.iter().filter(|(_, osd)| osd.up);
    if let Some((id, _)) = running().find(|(_, osd)| osd.version.is_none()) {
        let why = PortError::BadResponse(format!("Ceph shows no version of osd.{id}"));
        return Err(AccessWait::CannotSee { source: ReadingSource::Ceph, why: UnseenReason::Unknown(why) }.into());
    }
    let versions: BTreeSet<String> = running().filter_map(|(_, osd)| osd.version.clone()).collect();
    let mut result = CheckResult::new(format!("OSDs run {}", format_list(&versions)));
    match versions.len() {
        0 | 1 => {}
        2 if is_single_release(&versions) => result.add_warning(CephWait::CephMixedVersions { versions }),
        _ => result.add_blocker(CephWait::CephMixedVersions { versions }),
    }
    Ok(result)
}

/// `18.2.4` and `18.2.7` are of one release, `18.2.7` and `19.2.0` are not.
fn is_single_release(versions: &BTreeSet<String>) -> bool {
    let releases: BTreeSet<&str> =
        versions.iter().map(|version| version.split('.').next().unwrap_or(version)).collect();
    releases.len() == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_release_is_the_first_number() {
        let one = |versions: [&str; 2]| is_single_release(&versions.map(str::to_owned).into());
        assert!(one(["18.2.4", "18.2.7"]) && !one(["18.2.7", "19.2.0"]));
    }
}
