//! The soak: the time for which a node's health checks must keep passing. It judges the node, and not the connection to
//! it. So it begins again for a failed check, a new boot, an OSD that has come up anew, or a gap of minutes. A shorter gap
//! costs nothing, but a soak ends only in a turn in which every check passes.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::case::{Case, Phase, SoakProgress};
use pitlane_model::ids::OsdId;
use pitlane_model::journal::RepairEvent;
use pitlane_model::owed::NodeRecheck;
use pitlane_model::text::words::format_osd_ids;
use pitlane_model::time::{Period, Time, age_at, time_after};
use pitlane_model::wait::{DifferenceKind, NodeDifference, RepairWait, Wait};

use super::health_checks::ProofFailure;
use crate::features::case_context::CaseContext;
use crate::features::cases::node_comparison::find_open_differences;
use crate::view::Reading;

/// Storing every pass would write the case in every turn.
const PASS_STORED_EVERY: Duration = Duration::from_secs(60);
/// It counts from the stored pass, so a gap of two minutes is always tolerated. That covers a restart of the service.
const GAP_MAX: Duration = Duration::from_secs(180);
/// Nodes report their uptime every ten seconds.
const UPTIME_LAG_SECS: u64 = 15;
/// A person may have restarted an OSD once or twice. One that keeps restarting would prolong the soak for ever.
const OSD_RESTARTS_MAX: u32 = 2;

/// Interrupts the soak for what may have happened since its last pass. Call it first in a turn in which every check passes.
pub(super) fn interrupt_soak_after_gap_or_reboot(context: &mut CaseContext) -> Result<(), Wait> {
    interrupt_soak_after_gap(context);
    if has_rebooted_in_soak(context)? {
        interrupt_soak(context, format!("{} has rebooted", context.case.node));
    }
    Ok(())
}

/// Begins or continues the soak. Call it last in a turn in which every check passes.
///
/// # Errors
/// The soak is not over.
pub(super) fn wait_for_soak(context: &mut CaseContext, soak: Period) -> Result<(), Wait> {
    let now = context.view.now;
    let since = find_soak_start(&context.case).unwrap_or_else(|| {
        context.record_event(RepairEvent::ProofBegins { soak });
        set_soak_start(&mut context.case, Some(now), now);
        now
    });
    // Even a soak without length takes a second turn, so that the stored case shows that it has begun.
    if since == now || age_at(now, since) < soak.0 {
        record_pass(context)?;
        return Err(RepairWait::Soaking { until: time_after(since, soak.0) }.into());
    }

    context.record_event(RepairEvent::Proved { soak });
    context.case.soak = SoakProgress::default();
    Ok(())
}

fn record_pass(context: &mut CaseContext) -> Result<(), Wait> {
    let now = context.view.now;
    let uptime_secs = read_uptime_secs(context)?;
    let progress = &mut context.case.soak;
    if progress.passed_at.is_none_or(|at| age_at(now, at) >= PASS_STORED_EVERY) {
        progress.passed_at = Some(now);
        progress.uptime_secs = uptime_secs.or(progress.uptime_secs);
    }
    Ok(())
}

/// Ends a running soak, and journals why. It begins again when all checks pass.
pub(super) fn interrupt_soak(context: &mut CaseContext, why: String) {
    if !is_soaking(&context.case) {
        return;
    }
    set_soak_start(&mut context.case, None, context.view.now);
    context.case.soak = SoakProgress { osd_restarts: context.case.soak.osd_restarts, ..SoakProgress::default() };
    context.record_event(RepairEvent::SoakInterrupted { why });
}

/// Call it in every turn in which the checks have no result, whatever the reason.
pub(super) fn interrupt_soak_after_gap(context: &mut CaseContext) {
    let Some(passed_at) = find_last_pass(&context.case) else { return };
    let now = context.view.now;
    if passed_at > now {
        interrupt_soak(context, "pitlane's clock was set back".to_owned());
    } else if age_at(now, passed_at) > GAP_MAX {
        interrupt_soak(context, format!("{} has not been checked for minutes", context.case.node));
    }
}

/// Whether the failure says nothing about the node, because something could not be read.
pub(super) fn is_lack_of_reading(failure: &ProofFailure, context: &CaseContext) -> bool {
    let are_all_unread = |differences: &[NodeDifference]| {
        differences.iter().all(|difference| difference.kind == DifferenceKind::Unreadable)
    };
    match failure {
        ProofFailure::Unseen(_) => true,
        ProofFailure::Differs(differences) => are_all_unread(differences),
        ProofFailure::Settling(_) => {
            find_open_differences(context).is_known_and("the soak begins again", |found| are_all_unread(&found))
        }
        ProofFailure::Bad(_) | ProofFailure::NotYet(_) | ProofFailure::Elsewhere(_) | ProofFailure::Delayed(..) => {
            false
        }
    }
}

/// Interrupts the soak if an OSD of the node was down between two readings of Ceph.
///
/// # Errors
/// That has happened too often, or Ceph cannot be read.
pub(super) fn track_osd_restarts(context: &mut CaseContext) -> Result<(), ProofFailure> {
    let epochs = read_osd_epochs(context)?;
    let has_changed = |(id, before): &(&OsdId, &u64)| epochs.get(*id).is_some_and(|epoch| epoch != *before);
    let restarted: Vec<OsdId> = context.case.soak.osd_epochs.iter().filter(has_changed).map(|(id, _)| *id).collect();

    if !restarted.is_empty() && is_soaking(&context.case) {
        let osds = format_osd_ids(&restarted);
        if context.case.soak.osd_restarts >= OSD_RESTARTS_MAX {
            return Err(ProofFailure::Bad(format!("OSDs keep going down and coming up again, last {osds}")));
        }
        context.case.soak.osd_restarts += 1;
        interrupt_soak(context, format!("{osds} went down and came up again"));
    }
    context.case.soak.osd_epochs.extend(epochs);
    Ok(())
}

/// Leaves out the OSDs that are out, and those that the case would let stay down.
fn read_osd_epochs(context: &CaseContext) -> Result<BTreeMap<OsdId, u64>, Wait> {
    let case = &context.case;
    let Some(host) = context.view.crush_host(&case.node)? else { return Ok(BTreeMap::new()) };
    let is_given_up = |id: &OsdId| case.parts.osds_given_up.is_some() && case.parts.osds_down_before_drain.contains(id);
    let osds = context.view.ceph_status()?.osds_on_host(host).filter(|(id, osd)| osd.r#in && !is_given_up(id));
    Ok(osds.filter_map(|(id, osd)| Some((*id, osd.up_from?))).collect())
}

/// A reboot may fit into a tolerated gap.
fn has_rebooted_in_soak(context: &CaseContext) -> Result<bool, Wait> {
    let Some(passed_at) = find_last_pass(&context.case) else { return Ok(false) };
    // The uptime of a node that has not rebooted may stand still, for example while a storage hangs.
    let elapsed_secs = age_at(context.view.now, passed_at).as_secs();
    is_uptime_below(context, context.case.soak.uptime_secs.unwrap_or(0).max(elapsed_secs))
}

/// `false` if the node does not report. It then gets no guest, because its size is unknown too.
pub(super) fn is_uptime_below(context: &CaseContext, expected_secs: u64) -> Result<bool, Wait> {
    Ok(read_uptime_secs(context)?.is_some_and(|secs| secs < expected_secs.saturating_sub(UPTIME_LAG_SECS)))
}

pub(super) fn read_uptime_secs(context: &CaseContext) -> Result<Option<u64>, Wait> {
    Ok(context.view.cluster()?.nodes.get(&context.case.node).and_then(|row| row.uptime_secs()))
}

/// Drops what was stored about a soak that a request or a failure has ended.
pub(super) fn forget_abandoned_soak(case: &mut Case) {
    if !matches!(case.phase, Phase::Proving { .. }) && !is_soaking(case) {
        case.soak = SoakProgress::default();
    }
}

pub(super) fn is_soaking(case: &Case) -> bool {
    find_soak_start(case).is_some()
}

fn find_last_pass(case: &Case) -> Option<Time> {
    let since = find_soak_start(case)?;
    Some(case.soak.passed_at.unwrap_or(since))
}

/// A node soaks after its work, and again if it fails while its guests return.
fn find_soak_start(case: &Case) -> Option<Time> {
    match (&case.phase, case.owed.recheck) {
        (Phase::Proving { soaking_since, .. }, _) => *soaking_since,
        (Phase::GivingBack { .. }, Some(NodeRecheck::PassingSince(since))) => Some(since),
        _ => None,
    }
}

fn set_soak_start(case: &mut Case, since: Option<Time>, now: Time) {
    match &mut case.phase {
        Phase::Proving { soaking_since, .. } => *soaking_since = since,
        _ => case.owed.recheck = Some(since.map_or(NodeRecheck::DueSince(now), NodeRecheck::PassingSince)),
    }
}
