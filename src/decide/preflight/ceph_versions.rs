//! Is Ceph in the middle of an upgrade or a rolling restart? Then its daemons go down one after another, and the
//! upgrade does not wait for us.
//!
//! Two versions of one release work together for as long as one likes, and a node with a dying fan cannot wait until
//! a person ends an update that began weeks ago. What restarts at this moment, the health check sees.

use std::collections::BTreeSet;

use pitlane_model::seen::{Blind, Trouble};
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::{Source, Wait};
use pitlane_model::words::list;

use super::question::{CheckResult, Question};

pub(super) fn check(q: &Question) -> Check {
    if !q.view.has_ceph() {
        return q.not_applicable(CheckName::CephVersions, "declared: no Ceph on the members");
    }
    q.answer(CheckName::CephVersions, &q.view.seen.ceph, find(q))
}

/// Monitors and managers of another version raise a health code of their own, after a week.
fn find(q: &Question) -> Result<CheckResult, Wait> {
    let ceph = q.view.ceph()?;
    // What a dead one ran when it last started says nothing.
    let running = || ceph.osds.iter().filter(|(_, osd)| osd.up);
    if let Some((id, _)) = running().find(|(_, osd)| osd.version.is_none()) {
        let why = Trouble::Nonsense(format!("Ceph shows no version of osd.{id}"));
        return Err(Wait::CannotSee { source: Source::Ceph, why: Blind::Unknown(why) });
    }
    let versions: BTreeSet<String> = running().filter_map(|(_, osd)| osd.version.clone()).collect();
    let mut result = CheckResult::new(format!("OSDs run {}", list(&versions)));
    match versions.len() {
        0 | 1 => {}
        2 if one_release(&versions) => result.warn(Wait::CephMixedVersions { versions }),
        _ => result.block(Wait::CephMixedVersions { versions }),
    }
    Ok(result)
}

/// `18.2.4` and `18.2.7` are of one release, `18.2.7` and `19.2.0` are not.
fn one_release(versions: &BTreeSet<String>) -> bool {
    let releases: BTreeSet<&str> =
        versions.iter().map(|version| version.split('.').next().unwrap_or(version)).collect();
    releases.len() == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_release_is_the_first_number() {
        let one = |versions: [&str; 2]| one_release(&versions.map(str::to_owned).into());
        assert!(one(["18.2.4", "18.2.7"]) && !one(["18.2.7", "19.2.0"]));
    }
}
