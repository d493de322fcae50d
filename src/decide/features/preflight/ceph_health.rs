//! Checks that Ceph is reachable, has quorum, is clean, and has only harmless health warnings. It uses health codes and
//! PG states, because the overall status says little: after an automatic "out", a cluster with a dead host is
//! HEALTH_OK. What the node's own dead daemons explain only warns.

use std::collections::BTreeSet;

use pitlane_model::ceph_codes::{FAILING_DISK_CODES, HealthImpact, health_impact};
use pitlane_model::observed::CephView;
use pitlane_model::rules::CephSetup;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{CephWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::cluster_needs::{DeadDaemons, ensure_no_undeclared_ceph, find_excused_daemons};
use crate::view::unknown_daemon_host_wait;

pub(super) fn check_ceph_health(context: &CheckContext) -> VerdictCheck {
    if let Err(wait) = ensure_no_undeclared_ceph(context.node, context.view) {
        return context.finish_check(CheckName::CephHealth, &context.view.seen.ceph, Err(wait));
    }

    match context.view.rules.ceph {
        CephSetup::None => context.not_applicable_check(CheckName::CephHealth, "configured: no Ceph"),
        CephSetup::External => context.not_applicable_check(CheckName::CephHealth, "configured: Ceph on other servers"),
        CephSetup::Hyperconverged => {
            context.finish_check(CheckName::CephHealth, &context.view.seen.ceph, evaluate_ceph_health(context))
        }
    }
}

/// Ceph's health as it is, whether or not the node could leave.
pub(super) fn evaluate_ceph_health_with_all_nodes(context: &CheckContext) -> Result<CheckResult, Wait> {
    evaluate_present_health(context, None)
}

fn evaluate_present_health(context: &CheckContext, excused: Option<&DeadDaemons>) -> Result<CheckResult, Wait> {
    let ceph = context.view.ceph_status()?;
    let mut result = CheckResult::new(format!(
        "{} of {} monitors, {} OSDs, {} health codes",
        ceph.quorum.len(),
        ceph.monitors.len(),
        ceph.osds.len(),
        ceph.checks.len()
    ));

    if let Some(daemons) = excused {
        let expected: Vec<&str> =
            ceph.checks.keys().map(String::as_str).filter(|code| daemons.is_cause_of(code)).collect();
        result.add_warning(daemons.to_warning(context.node));
        add_ceph_health_code_findings(context, ceph, &expected, &mut result);
    } else {
        add_ceph_health_code_findings(context, ceph, &[], &mut result);
        if let Err(unclean) = context.view.ensure_pgs_clean() {
            result.add_blocker(unclean);
        }
        let missing = ceph.missing_osds();
        if !missing.is_empty() {
            result.add_blocker(CephWait::OsdsDown { osds: missing });
        }
    }

    if let count @ 1.. = ceph.count_misplaced_pgs() {
        result.add_warning(CephWait::PgsMisplaced { count });
    }
    let dead = ceph.harmless_down_osds();
    if !dead.is_empty() {
        result.add_warning(CephWait::OsdsDead { osds: dead });
    }

    Ok(result)
}

fn evaluate_ceph_health(context: &CheckContext) -> Result<CheckResult, Wait> {
    let excused = find_excused_daemons(context.node, context.view)?;
    let mut result = evaluate_present_health(context, excused.as_ref())?;
    let ceph = context.view.ceph_status()?;
    evaluate_ceph_managers(context, ceph, &mut result)?;
    match context.view.count_monitors_without_node(context.node) {
        Ok(left) if left * 2 > ceph.monitors.len() => {}
        Ok(left) => result.add_blocker(CephWait::MonQuorumAtRisk { left, monitors: ceph.monitors.len() }),
        Err(unknown) => result.add_blocker(unknown),
    }
    Ok(result)
}

/// Adds a warning or a refusal for each of Ceph's health codes that matters. `expected_codes` are those that are the
/// reason for the work.
pub(super) fn add_ceph_health_code_findings(
    context: &CheckContext,
    ceph: &CephView,
    expected_codes: &[&str],
    result: &mut CheckResult,
) {
    for (code, health) in &ceph.checks {
        let reason =
            || Wait::Ceph(CephWait::CephHealth { code: code.clone(), summary: health.summary_with_muted_marker() });
        match health_impact(code, health.is_ignored_by_ceph(), &context.view.rules.limits.ceph_benign) {
            HealthImpact::Nothing | HealthImpact::Elsewhere => {}
            HealthImpact::Warning => result.add_warning(reason()),
            _ if expected_codes.contains(&code.as_str()) => {
                // A disk that is being replaced for slowness makes requests hang, which only deserves a warning.
                if FAILING_DISK_CODES.contains(&code.as_str()) {
                    result.add_warning(reason());
                }
            }
            HealthImpact::No | HealthImpact::Danger => result.add_blocker(reason()),
        }
    }
}

/// A Ceph manager must keep running on another node; without one, Ceph cannot say what may stop.
fn evaluate_ceph_managers(context: &CheckContext, ceph: &CephView, result: &mut CheckResult) -> Result<(), Wait> {
    let mut unknown = BTreeSet::new();
    let mut stays = false;
    for manager in ceph.standby_mgrs.iter().chain(&ceph.active_mgr) {
        match context.view.would_daemon_stop_with_node(&format!("mgr.{manager}"), context.node)? {
            Some(leaves) => stays |= !leaves,
            None => drop(unknown.insert(manager)),
        }
    }
    if ceph.active_mgr.is_none() || !stays && unknown.is_empty() {
        result.add_blocker(CephWait::NoStandbyMgr);
    } else if !stays {
        result.add_blocker(unknown_daemon_host_wait("manager", &unknown.into_iter().collect::<Vec<_>>()));
    }
    Ok(())
}
