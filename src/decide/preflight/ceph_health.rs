//! Is Ceph reachable, quorate, clean, and ill only in ways that do not matter? Decided on codes and PG states: the
//! level says little, and after an auto-out a cluster with a dead host is HEALTH_OK.

use std::collections::BTreeSet;

use pitlane_model::ceph_codes::{Counts, OF_A_BAD_DISK, counts};
use pitlane_model::observed::CephView;
use pitlane_model::rules::CephSetup;
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;

use super::question::{CheckResult, Question};
use crate::view::nowhere;

pub(super) fn check(q: &Question) -> Check {
    match q.view.rules.ceph {
        CephSetup::None => q.not_applicable(CheckName::CephHealth, "declared: no Ceph"),
        CephSetup::External => q.not_applicable(CheckName::CephHealth, "declared: Ceph on other machines"),
        CephSetup::Hyperconverged => q.answer(CheckName::CephHealth, &q.view.seen.ceph, find(q)),
    }
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let ceph = q.view.ceph()?;
    let mut result = CheckResult::new(format!(
        "{} of {} monitors, {} OSDs, {} health codes",
        ceph.quorum.len(),
        ceph.monitors.len(),
        ceph.osds.len(),
        ceph.checks.len()
    ));
    codes(q, ceph, &[], &mut result);
    if let Err(unclean) = q.view.pgs_clean() {
        result.block(unclean);
    }
    // Also those on the node itself: a host that is down already makes every other answer a yes.
    let (missing, dead) = (ceph.missing(), ceph.dead());
    if !missing.is_empty() {
        result.block(Wait::OsdsDown { osds: missing });
    }
    if !dead.is_empty() {
        result.warn(Wait::OsdsDead { osds: dead });
    }
    managers(q, ceph, &mut result)?;
    match q.view.monitors_without(q.node) {
        Ok(left) if left * 2 > ceph.monitors.len() => {}
        Ok(left) => result.block(Wait::MonsAfter { left, monitors: ceph.monitors.len() }),
        Err(unknown) => result.block(unknown),
    }
    Ok(result)
}

/// What Ceph's health codes say, as the one table judges them. `expected`: codes that are the very reason of the work.
pub(super) fn codes(q: &Question, ceph: &CephView, expected: &[&str], result: &mut CheckResult) {
    for (code, health) in &ceph.checks {
        let reason = || Wait::CephHealth { code: code.clone(), summary: health.text_with_muted() };
        match counts(code, health.muted, &q.view.rules.limits.ceph_benign) {
            Counts::Nothing | Counts::Elsewhere => {}
            Counts::Warning => result.warn(reason()),
            _ if expected.contains(&code.as_str()) => {
                // A disk that is changed because it is slow makes requests hang: that is worth a word, and no more.
                if OF_A_BAD_DISK.contains(&code.as_str()) {
                    result.warn(reason());
                }
            }
            Counts::No | Counts::Danger => result.block(reason()),
        }
    }
}

/// One manager has to work on elsewhere: without any, it is unknown what may stop.
fn managers(q: &Question, ceph: &CephView, result: &mut CheckResult) -> Result<(), Wait> {
    let mut unknown = BTreeSet::new();
    let mut stays = false;
    for manager in ceph.standby_mgrs.iter().chain(&ceph.active_mgr) {
        match q.view.leaves(&format!("mgr.{manager}"), q.node)? {
            Some(leaves) => stays |= !leaves,
            None => drop(unknown.insert(manager)),
        }
    }
    if ceph.active_mgr.is_none() || !stays && unknown.is_empty() {
        result.block(Wait::NoStandbyMgr);
    } else if !stays {
        result.block(nowhere("manager", &unknown.into_iter().collect::<Vec<_>>()));
    }
    Ok(())
}
