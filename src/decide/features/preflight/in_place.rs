//! The verdict on pulling a part while its node keeps running. Guests, HA and capacity are not checked, because nothing
//! leaves. For the disk of an OSD, nobody else may be working on the machine, and no data may depend on it alone. Any
//! other part concerns only its own server, so no budget applies.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, ChangedPart, InPlaceRepair};
use pitlane_model::ceph_codes::FAILING_DISK_CODES;
use pitlane_model::ids::OsdId;
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::observed::ShutdownState;
use pitlane_model::plan::Plan;
use pitlane_model::seen::{Seen, UnseenReason};
use pitlane_model::text::words::{format_count, format_list, format_osd_ids};
use pitlane_model::verdict::{CheckName, Verdict};
use pitlane_model::wait::{
    AccessWait, CephWait, ClusterWait, DiskWait, FlagWait, MaintenanceWait, PartWait, ReadingSource, Wait,
};

use super::alarms::check_alarms;
use super::budgets::check_budgets;
use super::ceph_flags::check_ceph_flags;
use super::ceph_health::add_ceph_health_code_findings;
use super::context::{CheckContext, CheckResult};
use super::ok_to_stop::add_blocker_for_joint_stop;
use super::redundancy::judge_remaining_copies;
use super::window::evaluate_work_window_check;
use crate::rules::cluster_needs::{count_pool_osds, find_excused_daemons, max_copies_on_host};
use crate::rules::disk_service::find_disks_to_service;
use crate::rules::drain_plan::empty_plan;
use crate::rules::spare_parts::{ensure_part_is_not_needed, find_faulty_part};
use crate::rules::unknown_domain::unknown_domain_warning;
use crate::view::{DecisionView, HostFlagOwner};

/// Runs every check that applies, and returns the verdict with its plan, which sets noout at most.
pub(crate) fn verdict_for_repair_in_place(
    case: &Case,
    view: &DecisionView,
) -> (Verdict, Result<(Plan, InPlaceRepair), Wait>) {
    // No guest moves, so there is no drain plan. This error only stands in for it.
    let unplanned = Wait::Access(AccessWait::CannotSee { source: ReadingSource::Guest, why: UnseenReason::NotAsked });
    let context = CheckContext { node: &case.node, case: Some(case), view, planned: Err(unplanned) };

    if let Some(kind) = case.in_place_kind().filter(|kind| kind.is_redundant_part()) {
        return verdict_for_part(&context, case, kind, find_faulty_part(case, kind, view));
    }
    match find_disks_to_service(case, view) {
        Ok(InPlaceRepair { part: Some(member), .. }) => verdict_for_part(&context, case, InPlaceKind::Disk, Ok(member)),
        disks => verdict_for_osd_disks(context, case, disks),
    }
}

fn verdict_for_part(
    context: &CheckContext,
    case: &Case,
    kind: InPlaceKind,
    part: Result<ChangedPart, Wait>,
) -> (Verdict, Result<(Plan, InPlaceRepair), Wait>) {
    let view = context.view;
    let others = part.clone().and_then(|part| ensure_part_is_not_needed(&case.node, kind, &part, view));
    let redundancy = match others {
        Ok(others) => Ok(CheckResult::new(format!("the server runs on with {others}"))),
        Err(needed @ Wait::Part(PartWait::PartNeeded { .. })) => Ok(blocked_by(&needed)),
        Err(unknown) => Err(unknown),
    };
    let checks = vec![
        context.finish_check(CheckName::Redundancy, &Seen::<()>::NotAsked, redundancy),
        context.finish_check(CheckName::Quorum, &view.seen.pve.first, evaluate_membership(context)),
        check_alarms(context),
        evaluate_work_window_check(context, view.case_policy(case)),
    ];

    let verdict = Verdict { node: case.node.clone(), at: view.now, checks, cards: Vec::new() };
    let planned = part.map(|part| {
        let description =
            if kind.is_disk() { part.description.clone() } else { format!("{kind} {}", part.description) };
        let plan = Plan { part_in_place: Some(description), ..plan_with_warnings(case, &verdict, view) };
        (plan, InPlaceRepair { part: Some(part), ..InPlaceRepair::of_kind(kind) })
    });
    (verdict, planned)
}

fn verdict_for_osd_disks(
    context: CheckContext,
    case: &Case,
    disks: Result<InPlaceRepair, Wait>,
) -> (Verdict, Result<(Plan, InPlaceRepair), Wait>) {
    let view = context.view;
    let osds = disks.as_ref().map(|disks| &disks.osds).map_err(Wait::clone);

    let mut checks = vec![
        context.finish_check(CheckName::Disks, &view.seen.ceph, evaluate_disks(&disks)),
        context.finish_check(CheckName::Quorum, &view.seen.pve.first, evaluate_membership(&context)),
        check_budgets(&context),
        check_alarms(&context),
        context.finish_check(CheckName::Locks, &view.seen.pve.first, evaluate_foreign_maintenance(&context)),
        context.finish_check(
            CheckName::CephHealth,
            &view.seen.ceph,
            evaluate_ceph_health_for_disk_repair(&context, &osds),
        ),
        check_ceph_flags(&context),
        match view.seen.may_stop.get(&case.node) {
            Some(seen) => context.finish_check(CheckName::OkToStop, seen, evaluate_osds_ok_to_stop(&context, &osds)),
            None => {
                context.finish_check(CheckName::OkToStop, &view.seen.ceph, evaluate_osds_ok_to_stop(&context, &osds))
            }
        },
        context.finish_check(CheckName::Redundancy, &view.seen.ceph, evaluate_remaining_copies(&context, &osds)),
        evaluate_work_window_check(&context, view.case_policy(case)),
    ];

    if !view.has_ceph() && disks.is_err() {
        // The check of the disks says what is to be done. These would only add that Ceph is not configured.
        let asks_ceph = [CheckName::CephHealth, CheckName::OkToStop, CheckName::Redundancy];
        for check in checks.iter_mut().filter(|check| asks_ceph.contains(&check.name)) {
            *check = context.not_applicable_check(check.name, "configured: no Ceph on the nodes");
        }
    }

    let verdict = Verdict { node: case.node.clone(), at: view.now, checks, cards: Vec::new() };
    let plan = disks.and_then(|disks| Ok((in_place_plan(case, &disks, &verdict, view)?, disks)));
    (verdict, plan)
}

fn in_place_plan(case: &Case, disks: &InPlaceRepair, verdict: &Verdict, view: &DecisionView) -> Result<Plan, Wait> {
    Ok(Plan {
        noout: view.crush_host(&case.node)?.cloned(),
        in_place: disks.osds.clone(),
        disks: disks.disks.clone(),
        ..plan_with_warnings(case, verdict, view)
    })
}

fn plan_with_warnings(case: &Case, verdict: &Verdict, view: &DecisionView) -> Plan {
    Plan {
        warnings: verdict.warnings().cloned().chain(unknown_domain_warning(case, view)).collect(),
        design_limits: verdict.design_limits().cloned().collect(),
        ..empty_plan(&case.node)
    }
}

fn blocked_by(wait: &Wait) -> CheckResult {
    let mut result = CheckResult::new(wait.to_string());
    result.add_blocker(wait.clone());
    result
}

fn evaluate_disks(disks: &Result<InPlaceRepair, Wait>) -> Result<CheckResult, Wait> {
    match disks {
        Ok(disks) => Ok(CheckResult::new(format!("{} on {}", format_osd_ids(&disks.osds), format_list(&disks.disks)))),
        Err(unknown @ Wait::Access(AccessWait::CannotSee { .. })) => Err(unknown.clone()),
        Err(wait) => Ok(blocked_by(wait)),
    }
}

fn evaluate_membership(context: &CheckContext) -> Result<CheckResult, Wait> {
    let cluster = context.view.cluster()?;
    let mut result = CheckResult::new(format!("{} has quorum; {} stays in service", cluster.member, context.node));
    match cluster.nodes.get(context.node) {
        None => result.add_blocker(ClusterWait::NotAMember { node: context.node.clone() }),
        Some(row) if !row.online => result.add_blocker(ClusterWait::NodeOffline { node: context.node.clone() }),
        Some(_) => {}
    }
    Ok(result)
}

/// HA maintenance or a noout that pitlane did not set means that a person is working on the machine.
pub(super) fn evaluate_foreign_maintenance(context: &CheckContext) -> Result<CheckResult, Wait> {
    let mut result = CheckResult::new("nobody else has marked the node");
    let ours = context.case.is_some_and(|case| case.owed.maintenance.is_some());
    if context.view.ha_status()?.is_maintenance_requested(context.node) && !ours {
        result.add_blocker(MaintenanceWait::ForeignMaintenance { node: context.node.clone() });
    }
    // The node is shutting down.
    if context.view.node_detail(context.node)?.maintained != ShutdownState::No {
        result.add_blocker(MaintenanceWait::ForeignMaintenance { node: context.node.clone() });
    }

    if let Some(host) = context.view.crush_host(context.node)? {
        let ours = context.case.is_some_and(|case| case.owed.noout.is_some());
        if context.view.ceph_status()?.has_noout(host) && !ours {
            let theirs = Wait::Flag(FlagWait::ForeignNoout { host: host.clone() });
            match context.view.host_flag_owner(context.node, host)? {
                Some(HostFlagOwner::Forgotten) => result.add_warning(theirs),
                _ => result.add_blocker(theirs),
            }
        }
    }

    Ok(result)
}

/// All PGs must be clean and all other OSDs up. The disks' own OSDs may already be down, if Ceph has healed without
/// them.
fn evaluate_ceph_health_for_disk_repair(
    context: &CheckContext,
    serviced_osds: &Result<&BTreeSet<OsdId>, Wait>,
) -> Result<CheckResult, Wait> {
    let ceph = context.view.ceph_status()?;
    let serviced_osds = serviced_osds.clone()?;
    let mut result = CheckResult::new(format!(
        "{} of {} monitors, {} health codes",
        ceph.quorum.len(),
        ceph.monitors.len(),
        ceph.checks.len()
    ));

    // OSDs that have been out for long only cause a warning, because Ceph has healed without them.
    let others: Vec<OsdId> = ceph.missing_osds().into_iter().filter(|id| !serviced_osds.contains(id)).collect();
    let dead: Vec<OsdId> = ceph.harmless_down_osds().into_iter().filter(|id| !serviced_osds.contains(id)).collect();
    let mut expected = FAILING_DISK_CODES.to_vec();
    if others.is_empty() {
        expected.push("OSD_DOWN");
    }

    // Ceph may never heal without the host, if the disks have taken all its OSDs with them.
    let host = context.view.crush_host(context.node)?;
    let has_lost_host = others.is_empty() && host.is_some_and(|host| ceph.osds_on_host(host).all(|(_, osd)| !osd.up));
    let excused = find_excused_daemons(context.node, context.view)?.filter(|_| has_lost_host);
    if excused.is_some() {
        expected.extend(["OSD_HOST_DOWN", "PG_DEGRADED"]);
    }

    add_ceph_health_code_findings(context, ceph, &expected, &mut result);
    if let Some(dead) = excused {
        result.add_warning(dead.to_warning(context.node));
    } else if let Err(unclean) = context.view.ensure_pgs_clean() {
        result.add_blocker(unclean);
    }
    if !others.is_empty() {
        result.add_blocker(CephWait::OsdsDown { osds: others });
    }
    if !dead.is_empty() {
        result.add_warning(CephWait::OsdsDead { osds: dead });
    }

    Ok(result)
}

fn evaluate_osds_ok_to_stop(
    context: &CheckContext,
    serviced_osds: &Result<&BTreeSet<OsdId>, Wait>,
) -> Result<CheckResult, Wait> {
    let serviced_osds = serviced_osds.clone()?;
    let answer = context.view.osds_ok_to_stop(context.node, serviced_osds)?;
    let mut result = CheckResult::new(format!(
        "{} together, {} placement groups examined",
        format_osd_ids(serviced_osds),
        answer.ok_pgs + answer.bad_pgs
    ));
    if !answer.ok {
        result.add_blocker(DiskWait::DisksNeeded {
            osds: serviced_osds.iter().copied().collect(),
            bad_pgs: answer.bad_pgs,
        });
    } else {
        add_blocker_for_joint_stop(context.view.ceph_status()?, serviced_osds, answer, &mut result);
    }
    Ok(result)
}

fn evaluate_remaining_copies(
    context: &CheckContext,
    serviced_osds: &Result<&BTreeSet<OsdId>, Wait>,
) -> Result<CheckResult, Wait> {
    let ceph = context.view.ceph_status()?;
    let up = serviced_osds.clone()?.iter().filter(|id| ceph.osds.get(id).is_some_and(|osd| osd.up));
    let mut result = CheckResult::new(format_count(ceph.pools.len(), "pool"));
    for pool in &ceph.pools {
        let osds = count_pool_osds(ceph, pool, up.clone());
        let have = pool.size.saturating_sub(max_copies_on_host(pool, osds));
        if osds > 0 {
            judge_remaining_copies(pool, have, &mut result);
        }
    }
    Ok(result)
}
