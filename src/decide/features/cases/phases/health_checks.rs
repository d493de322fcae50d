//! The health checks that a node must pass before it gets its guests back.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::case::{Handover, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::monitor::reading::PartHealth;
use pitlane_model::rules::{AlarmsSetup, Policy, ProofCheck};
use pitlane_model::state::ProofCheckStatus;
use pitlane_model::text::words::{format_list, format_osds_with_is_or_are};
use pitlane_model::time::age_at;
use pitlane_model::wait::{AccessWait, CephWait, DifferenceKind, NodeDifference, ProofDelay, RepairWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::cases::in_place::ensure_osds_back_and_list_new;
use crate::features::cases::inventory::{PartsMismatch, compare_parts_with_baseline};
use crate::features::cases::node_comparison::{find_open_differences, have_differences_settled};
use crate::rules::node_off::ensure_rebooted_since_takeover;
use crate::rules::part_health::monitor::is_part_rebuilding;
use crate::rules::part_health::{has_no_sensor, part_reading, sensor_query_for_fault};
use crate::rules::pool_members::read_pool;
use crate::view::DecisionView;

/// The largest clock offset that the proof accepts. A larger one disturbs corosync and Ceph's monitors.
const CLOCK_OFF_MAX_SECS: i64 = 5;
/// How long an alert may keep firing after the repair. An alert rule that looks back 30 minutes and has a
/// `keep_firing_for` of 30 minutes needs this long to clear.
const MAX_ALARM_AFTER_REPAIR: Duration = Duration::from_secs(3600);
/// The services that a node needs to work as a cluster member.
const REQUIRED_SERVICES: [&str; 5] = ["corosync", "pve-cluster", "pvedaemon", "pveproxy", "pvestatd"];

/// The current result of every check of the proof, for display. The decision itself stops at the first failure.
pub(crate) fn proof_check_results(context: &CaseContext) -> Vec<ProofCheckStatus> {
    let Phase::Proving { cancelled, .. } = &context.case.phase else { return Vec::new() };
    // If unknown, no checks are shown.
    let Ok(policy) = context.view.case_policy(&context.case) else { return Vec::new() };

    let about_the_part = |check: &ProofCheck| matches!(check, ProofCheck::AlertsClear | ProofCheck::SensorsOk);
    let checks = required_proof_checks(policy, context);
    // After an abort nothing was repaired, so the faulty part is not checked.
    let wanted = checks.iter().filter(|check| cancelled.is_none() || !about_the_part(check));
    let wanted = wanted.filter(|check| is_check_applicable(**check, context));

    let line = |check: &ProofCheck| {
        let why = run_proof_check(*check, context).err().map(|why| match why {
            ProofFailure::Unseen(wait) => wait.to_string(),
            ProofFailure::Differs(differences) => NodeDifference::describe_all(&differences),
            ProofFailure::Elsewhere(text)
            | ProofFailure::Delayed(_, text)
            | ProofFailure::Settling(text)
            | ProofFailure::NotYet(text)
            | ProofFailure::Bad(text) => text,
        });
        ProofCheckStatus { check: *check, why }
    };
    wanted.map(line).collect()
}

/// The checks of the case's policy, and the sensors if the policy of a fault that joined the case asks for them.
/// Any work on a whole node can break its network or services, so those are checked whatever the policy lists.
pub(super) fn required_proof_checks(policy: &Policy, context: &CaseContext) -> Vec<ProofCheck> {
    let mut checks: Vec<_> = policy.prove.checks.to_vec();
    // The rest of a node that ran all along is no matter of the repair.
    if context.case.is_changing_part_without_flags() && context.case.in_place.iter().all(|it| it.osds.is_empty()) {
        checks.retain(|check| matches!(check, ProofCheck::AlertsClear | ProofCheck::SensorsOk | ProofCheck::Inventory));
    }
    if !checks.contains(&ProofCheck::NodeServices) && context.case.in_place.is_none() {
        checks.push(ProofCheck::NodeServices);
    }
    if !checks.contains(&ProofCheck::SensorsOk) && context.case.faults.iter().any(|key| needs_good_sensor(key, context))
    {
        checks.push(ProofCheck::SensorsOk);
    }
    checks
}

fn needs_good_sensor(fault: &FaultKey, context: &CaseContext) -> bool {
    let rules = context.view.rules;
    let policies =
        [rules.find_policy(&context.case.policy), rules.policy_for_fault(&context.case.policy, &fault.class)];
    policies.into_iter().flatten().any(|policy| policy.prove.checks.contains(&ProofCheck::SensorsOk))
}

/// Why the node would fail its health checks before any work. Only the checks that need no baseline are run.
pub(crate) fn failing_health_checks(context: &CaseContext) -> Result<Vec<Wait>, Wait> {
    failing_checks_among(&[ProofCheck::AlertsClear, ProofCheck::NodeServices, ProofCheck::TimeSync], context)
}

pub(super) fn failing_checks_among(wanted: &[ProofCheck], context: &CaseContext) -> Result<Vec<Wait>, Wait> {
    let checks = required_proof_checks(context.view.case_policy(&context.case)?, context);
    let checks = checks.into_iter().filter(|check| wanted.contains(check));
    let failure = |check| match run_proof_check(check, context).err()? {
        ProofFailure::Unseen(wait) => Some(wait),
        ProofFailure::Differs(differences) => {
            Some(Wait::Repair(RepairWait::NodeDiffers { node: context.case.node.clone(), differences }))
        }
        ProofFailure::Elsewhere(why)
        | ProofFailure::Delayed(_, why)
        | ProofFailure::Settling(why)
        | ProofFailure::NotYet(why)
        | ProofFailure::Bad(why) => Some(Wait::Repair(RepairWait::Unproved { check, why, delay: None })),
    };
    Ok(checks.filter_map(failure).collect())
}

/// Whether the check has anything to examine on this node. One that has not always passes, and is not shown as good.
fn is_check_applicable(check: ProofCheck, context: &CaseContext) -> bool {
    match check {
        ProofCheck::OsdsUp | ProofCheck::PgsClean => context.view.has_ceph(),
        ProofCheck::SensorsOk => !context.case.faults.is_empty(),
        ProofCheck::AlertsClear | ProofCheck::Inventory | ProofCheck::NodeServices | ProofCheck::TimeSync => true,
    }
}

/// Why a check does not pass.
pub(super) enum ProofFailure {
    /// The reading is bad. If it was good before, the repair did not last.
    Bad(String),
    /// The node is still starting. If that takes too long, it goes back to the technician.
    NotYet(String),
    /// Something that worked before does not, and may still come up by itself.
    Settling(String),
    /// Something that worked before does not, and waiting will not fix it.
    Differs(Vec<NodeDifference>),
    /// The cause is nothing that the technician could fix on this node.
    Elsewhere(String),
    /// The check is expected to pass by itself.
    Delayed(ProofDelay, String),
    /// The facts for the check are not observed.
    Unseen(Wait),
}

impl From<Wait> for ProofFailure {
    fn from(wait: Wait) -> Self {
        Self::Unseen(wait)
    }
}

pub(super) fn run_proof_check(check: ProofCheck, context: &CaseContext) -> Result<(), ProofFailure> {
    let view = context.view;
    let case = &context.case;
    match check {
        ProofCheck::AlertsClear => check_alerts_clear(context)?,
        ProofCheck::SensorsOk => {
            let mut faults = case.faults.iter().filter(|key| needs_good_sensor(key, context));
            faults.try_for_each(|key| check_sensor(key, context))?;
            check_pool_of_replaced_member(context)?;
        }
        ProofCheck::Inventory => compare_parts_with_baseline(case, view).map_err(|mismatch| match mismatch {
            PartsMismatch::Unseen(wait) => ProofFailure::Unseen(wait),
            PartsMismatch::Differs(text) => ProofFailure::Bad(text),
        })?,
        ProofCheck::NodeServices => {
            ensure_rebooted_since_takeover(&case.node, view)?;
            let services = view.node_services(&case.node)?;
            let down: Vec<_> = REQUIRED_SERVICES.iter().filter(|name| services.get(**name) != Some(&true)).collect();
            if !down.is_empty() {
                return Err(ProofFailure::NotYet(format!("{} not running on {}", format_list(down), case.node)));
            }
            check_node_works_as_before(context)?;
        }
        ProofCheck::TimeSync => check_clock(&case.node, view)?,
        ProofCheck::OsdsUp => check_host_osds_up(context)?,
        ProofCheck::PgsClean => {
            if view.has_ceph() {
                view.ensure_pgs_clean_for_return(case).map_err(|wait| match wait {
                    unclean @ Wait::Ceph(CephWait::PgsUnclean { .. }) => ProofFailure::Elsewhere(unclean.to_string()),
                    unknown => ProofFailure::Unseen(unknown),
                })?;
            }
        }
    }
    Ok(())
}

fn check_clock(node: &NodeName, view: &DecisionView) -> Result<(), ProofFailure> {
    let ahead = view.node_detail(node)?.clock_ahead;
    let off = ahead.abs();
    if off <= CLOCK_OFF_MAX_SECS {
        return Ok(());
    }

    // If pitlane's own clock has jumped, the node is not to blame.
    if view.seen.own_clock_jump_secs.abs() > CLOCK_OFF_MAX_SECS {
        return Err(ProofFailure::Elsewhere(format!(
            "pitlane's clock was set, and differs from the node's by {off} s"
        )));
    }
    let way = if ahead > 0 { "ahead of" } else { "behind" };
    Err(ProofFailure::NotYet(format!("the node's clock is {off} s {way} pitlane's")))
}

/// Says how the node's clock is wrong, if it is known to be.
pub(crate) fn describe_wrong_clock(node: &NodeName, view: &DecisionView) -> Option<String> {
    match check_clock(node, view) {
        Err(ProofFailure::NotYet(text)) => Some(text),
        _ => None,
    }
}

fn check_node_works_as_before(context: &CaseContext) -> Result<(), ProofFailure> {
    // Before the work there is nothing to compare.
    if !matches!(context.case.phase, Phase::Proving { .. } | Phase::GivingBack { .. }) {
        return Ok(());
    }
    let differences = find_open_differences(context)?;
    if differences.is_empty() {
        return Ok(());
    }
    let cannot_settle = differences
        .iter()
        .any(|difference| matches!(difference.kind, DifferenceKind::Virtualization | DifferenceKind::HostKey));
    if cannot_settle || have_differences_settled(context)? {
        return Err(ProofFailure::Differs(differences));
    }
    Err(ProofFailure::Settling(NodeDifference::describe_all(&differences)))
}

fn check_sensor(fault: &FaultKey, context: &CaseContext) -> Result<(), ProofFailure> {
    let view = context.view;
    let case = &context.case;
    // A test alert names a part that does not exist, and must not hold a manual case.
    let is_sensor_optional = !view.case_policy(case)?.prove.checks.contains(&ProofCheck::SensorsOk);
    let is_accepted = is_sensor_optional || case.parts.accepted_without_sensor.contains_key(fault);
    let Some(query) = sensor_query_for_fault(fault, case, view)? else {
        let text = format!("policy {} names no sensor", view.fault_policy(case, fault)?.name);
        return if is_accepted { Ok(()) } else { Err(ProofFailure::Elsewhere(text)) };
    };
    match part_reading(fault, query, case, view) {
        Ok(reading) if reading.good => Ok(()),
        Ok(_) if is_part_rebuilding(fault, case, view) => Err(rebuilding_failure(&fault.component, &fault.node)),
        Ok(reading) => Err(ProofFailure::Bad(format!("the sensor of {fault} reads {}", reading.text))),
        Err(wait) if is_accepted && has_no_sensor(&wait) => Ok(()),
        Err(wait) => Err(wait.into()),
    }
}

/// The case's fault may be only the old disk's, which says nothing about the pool.
fn check_pool_of_replaced_member(context: &CaseContext) -> Result<(), ProofFailure> {
    let node = &context.case.node;
    let member = context.case.in_place.as_ref().and_then(|repair| repair.part.as_ref());
    let Some(member) = member.filter(|member| member.pool.is_some()) else { return Ok(()) };

    let pool = read_pool(node, member, context.view)?;
    if pool.is_rebuilding {
        return Err(rebuilding_failure(&pool.name, node));
    }
    match pool.health {
        PartHealth::Good => Ok(()),
        _ => Err(ProofFailure::Bad(format!("pool {} of {node} reads {}", pool.name, pool.text))),
    }
}

/// A resilver can take a day, and the technician cannot shorten it.
fn rebuilding_failure(pool: &str, node: &NodeName) -> ProofFailure {
    ProofFailure::Delayed(ProofDelay::Rebuilding, format!("pool {pool} of {node} is resilvering"))
}

/// Alert rules keep firing for a while after a repair. The proof waits for that without reopening the work order.
fn check_alerts_clear(context: &CaseContext) -> Result<(), ProofFailure> {
    let view = context.view;
    // The absence of alerts counts only if Alertmanager can be read.
    if view.rules.alarms != AlarmsSetup::Delivered {
        view.listed_alarms()?;
    }

    if let Phase::Proving { soaking_since: Some(since), .. } = &context.case.phase
        && let Some(fault) = view.first_brief_fault_after(&context.case, *since)?
    {
        return Err(ProofFailure::Bad(format!("the alert fired briefly: {}", fault.key)));
    }

    let (rebuilding, failing): (Vec<_>, Vec<_>) = view
        .blocking_faults(&context.case)?
        .into_iter()
        .partition(|fault| is_part_rebuilding(&fault.key, &context.case, view));
    let Some(first) = failing.first() else {
        return rebuilding.first().map_or(Ok(()), |pool| Err(rebuilding_failure(&pool.key.component, &pool.key.node)));
    };

    let fires = |fault: &Fault| format!("the alert fires: {}", fault.key);
    let patience = view.rules.limits.proof_patience.0;
    // An alert that fires once the soak has begun is a new one.
    let may_still_end = matches!(&context.case.phase, Phase::Proving { since, soaking_since: None, .. }
        if age_at(view.now, *since) < patience.saturating_add(MAX_ALARM_AFTER_REPAIR));
    if !may_still_end {
        return Err(ProofFailure::Bad(fires(first)));
    }

    for fault in &failing {
        if !has_good_sensor(fault, context)? {
            return Err(ProofFailure::Bad(fires(fault)));
        }
    }
    let text = format!("the sensor of {} reads good, and its alert is expected to end", first.key);
    Err(ProofFailure::Delayed(ProofDelay::AlertEnding, text))
}

/// Whether the faulty part has a sensor that reads healthy.
///
/// # Errors
/// The part has a sensor that cannot be read at the moment.
fn has_good_sensor(fault: &Fault, context: &CaseContext) -> Result<bool, Wait> {
    let sensor = sensor_query_for_fault(&fault.key, &context.case, context.view)?;
    let Some(query) = sensor.filter(|_| context.case.faults.contains(&fault.key)) else { return Ok(false) };
    match part_reading(&fault.key, query, &context.case, context.view) {
        Ok(reading) => Ok(reading.good),
        Err(wait) if has_no_sensor(&wait) => Ok(false),
        Err(wait) => Err(wait),
    }
}

/// Checks that the host has at least as many OSDs as before. A reinstalled machine comes back with none, and then no
/// OSD shows as down.
fn check_osd_count(context: &CaseContext) -> Result<(), ProofFailure> {
    let Phase::Proving { cancelled: None, .. } = &context.case.phase else { return Ok(()) };
    let parts = &context.case.parts;
    // `osds_given_up`: an operator has accepted that the missing OSDs will not return.
    if parts.osds.is_empty() || parts.osds_given_up.is_some() {
        return Ok(());
    }

    let ceph = context.view.ceph_status()?;
    let now: BTreeSet<OsdId> = match context.view.crush_host(&context.case.node)? {
        Some(host) => ceph.osds_on_host(host).map(|(id, _)| *id).collect(),
        None => BTreeSet::new(),
    };
    if now.len() >= parts.osds.len() {
        return Ok(());
    }

    let gone: Vec<&OsdId> = parts.osds.difference(&now).collect();
    Err(ProofFailure::NotYet(format!(
        "{} gone from {}, and no new OSD has replaced it",
        format_osds_with_is_or_are(&gone),
        context.case.node
    )))
}

fn check_host_osds_up(context: &CaseContext) -> Result<(), ProofFailure> {
    if let Phase::Proving { handover: Handover::InPlace { osds, host_osds_at_handover }, cancelled, .. } =
        &context.case.phase
        && !osds.is_empty()
    {
        // If the work was cancelled, only the OSDs that still exist have to work. Replacing a removed OSD is left to
        // the operator.
        let none = BTreeSet::new();
        let may_be_fewer = cancelled.is_some() || context.case.parts.osds_given_up.is_some();
        let host_osds_at_handover = if may_be_fewer { &none } else { host_osds_at_handover };
        return ensure_osds_back_and_list_new(&context.case, osds, host_osds_at_handover, context.view)
            .map(|_| ())
            .map_err(|wait| match wait {
                unknown @ (Wait::Access(AccessWait::CannotSee { .. }) | Wait::Ceph(CephWait::CephNoQuorum { .. })) => {
                    ProofFailure::Unseen(unknown)
                }
                wait => ProofFailure::NotYet(wait.to_string()),
            });
    }

    check_osd_count(context)?;
    let down = context.view.missing_osds(&context.case)?;
    if down.is_empty() {
        Ok(())
    } else {
        Err(ProofFailure::NotYet(format!("{} not up and in", format_osds_with_is_or_are(&down))))
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::NodeDetail;
    use pitlane_model::seen::Seen;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{NOW, case_in_phase, node_detail_with_tasks, observed_cluster, secs_after_noon, test_rules};

    /// Whose clock the time check blames. `node_ahead_secs` is the node's lead over pitlane's clock. `own_jump_secs` is
    /// how far pitlane's clock was changed since it last agreed with a member.
    fn clock_blamed_by_time_check(node_ahead_secs: i64, own_jump_secs: i64) -> &'static str {
        let rules = test_rules();
        let state = StoredState::default();
        let mut observed = observed_cluster();
        let detail = NodeDetail { clock_ahead: node_ahead_secs, ..node_detail_with_tasks(Vec::new()) };
        observed.pve.nodes.insert("pve2".into(), Seen::known(detail, secs_after_noon(NOW)));
        observed.own_clock_jump_secs = own_jump_secs;
        let view = DecisionView::new(&state, &observed, &rules);
        match run_proof_check(
            ProofCheck::TimeSync,
            &CaseContext::new(&view, case_in_phase(Phase::new_preparing(secs_after_noon(0)))),
        ) {
            Ok(()) => "nobody's",
            Err(ProofFailure::NotYet(_)) => "the node's",
            Err(ProofFailure::Elsewhere(_)) => "ours",
            Err(_) => "unseen",
        }
    }

    #[test]
    fn a_clock_that_differs_is_the_nodes_unless_ours_was_set_by_more_than_is_allowed() {
        let most = CLOCK_OFF_MAX_SECS;
        for off in [0, most, -most, most + 1] {
            assert_eq!(clock_blamed_by_time_check(most, off), "nobody's");
        }
        assert_eq!(
            (clock_blamed_by_time_check(most + 1, most), clock_blamed_by_time_check(-most - 1, -most)),
            ("the node's", "the node's")
        );
        assert_eq!(
            (clock_blamed_by_time_check(most + 1, most + 1), clock_blamed_by_time_check(-most - 1, -most - 1)),
            ("ours", "ours")
        );
    }
}
