//! Checks whether a guest may return live to its home node. A guest with `cpu: host` needs a processor with every
//! feature that it currently sees. The planner applies the same rule when the guest leaves, but the board may have been
//! replaced since. No guest migrates live to an older Proxmox, or in a round to a node with older packages.
//!
//! A processor that cannot be observed must never count as compatible for such a guest.

use pitlane_model::case::Worker;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, GuestKind, PowerState};
use pitlane_model::owed::GuestDebt;
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::time::age_at;
use pitlane_model::wait::{AccessWait, HaWait, ReadingSource, Wait, WorkWait};

use crate::features::case_context::CaseContext;
use crate::features::cases::effects::moves::first_home::original_home;
use crate::features::cases::effects::moves::guest::HOME_NODE_TIMEOUT;
use crate::rules::ha::{is_failback_disabled, is_waiting_for_recovery_node, would_ha_return_guest_to};
use crate::rules::placement::host_processor::{
    describe_cpu_features, is_host_cpu_passed_through, missing_cpu_features,
};
use crate::rules::placement::proxmox_version::{describe_proxmox_version_conflict, would_drop_guest_identity};
use crate::view::Reading;

/// Records what the guest's return depends on, as soon as it is observed: whether it uses the host's processor, whether
/// HA leaves it away from its home node, and whether another case had already moved it.
pub(crate) fn record_return_conditions(context: &mut CaseContext, id: GuestId) {
    let first = context.case.owed.guests.get(&id).and_then(|debt| original_home(context, id, debt));
    if let Some(debt) = context.case.owed.guests.get_mut(&id) {
        debt.first_home = first;
        // If unknown, what is recorded stays.
        if let Ok(rules) = context.view.ha_rules() {
            debt.no_failback = debt.ha && is_failback_disabled(id, rules);
        }
    }
    record_whether_ha_rules_hold_guest(context, id);
    if context.view.guest_detail(id).is_known_and("the return reads the processor type again", |detail| {
        is_host_cpu_passed_through(&detail.requirements)
    }) && let Some(debt) = context.case.owed.guests.get_mut(&id)
    {
        debt.uses_host_cpu = true;
    }
}

fn record_whether_ha_rules_hold_guest(context: &mut CaseContext, id: GuestId) {
    let owed = &mut context.case.owed;
    let Some(debt) = owed.guests.get(&id).filter(|debt| debt.ha) else { return };
    // If unknown, what is recorded stays.
    let (Ok(ha), Ok(rules)) = (context.view.ha_status(), context.view.ha_rules()) else { return };
    if would_ha_return_guest_to(id, &debt.home, ha, rules) {
        owed.held_by_ha_rules.remove(&id);
    } else {
        owed.held_by_ha_rules.insert(id);
    }
}

fn home_has_older_packages(context: &CaseContext, guest: &Guest, debt: &GuestDebt) -> bool {
    match context.case.worker() {
        Worker::Technician => false,
        Worker::Helper(work) => guest.kind == GuestKind::Qemu && work.is_qemu_downgrade(&debt.home, &guest.node),
    }
}

/// Why the guest must not migrate to its home node. Always `None` for a stopped guest.
///
/// # Errors
/// The nodes' versions or processors are not known. For a guest with `cpu: host`, that becomes the reason after half an
/// hour.
pub(crate) fn why_home_node_is_incompatible(
    context: &CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<Option<String>, Wait> {
    let live = context
        .view
        .guest_detail(id)
        .if_known("the cluster's list has the power state too")
        .and_then(|detail| detail.live.as_ref());
    if live.map_or(guest.power, |live| live.power) == PowerState::Stopped {
        return Ok(None);
    }
    why_live_return_is_incompatible(context, id, guest, debt)
}

fn why_live_return_is_incompatible(
    context: &CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<Option<String>, Wait> {
    if guest.kind != GuestKind::Qemu {
        return Ok(None);
    }

    let view = context.view;
    let home = &debt.home;
    if home_has_older_packages(context, guest, debt) {
        return Ok(Some(format!("{home} has older packages than {}, where it runs", guest.node)));
    }

    let why = match find_home_conflict(context, id, guest, debt) {
        Ok(None) => return Ok(None),
        Ok(Some(reason)) => format!("it {reason}"),
        Err(unread)
            if unread.needs_detailed_read() || age_at(view.now, context.case.phase.since()) < HOME_NODE_TIMEOUT =>
        {
            return Err(unread);
        }
        // If unknown, the guest stays where it runs.
        Err(_) if debt.uses_host_cpu => "its CPU cannot be read".to_owned(),
        Err(unread) => return Err(unread),
    };
    Ok(Some(format!("{home} differs from the node where it runs: {why}")))
}

/// Compares the home node's version, and for `cpu: host` its processor, with those of the guest's present node.
fn find_home_conflict(
    context: &CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<Option<String>, Wait> {
    let view = context.view;
    let target = view.node_capabilities(&debt.home, &context.case.node)?;
    let source = view.node_capabilities(&guest.node, &context.case.node)?;
    if let Some(conflict) = describe_proxmox_version_conflict(source, target) {
        return Ok(Some(conflict));
    }
    // Also use the recorded `cpu: host` setting, because a changed configuration does not affect a guest that is
    // already running. For a named model, QEMU itself refuses a target that lacks a feature.
    if !debt.uses_host_cpu && !is_host_cpu_passed_through(&view.guest_detail(id)?.requirements) {
        return Ok(None);
    }
    for (node, machine) in [(&debt.home, target), (&guest.node, source)] {
        if machine.flags.is_empty() {
            let why = UnseenReason::Unknown(PortError::NotFound(format!("the CPU is unknown for {node}")));
            return Err(AccessWait::CannotSee { source: ReadingSource::Survey, why }.into());
        }
    }
    let missing = missing_cpu_features(source, target);
    Ok((!missing.is_empty()).then(|| format!("lacks {}", describe_cpu_features(&missing))))
}

/// Whether Proxmox rules out the case's node, which is too old for the identity that the guest got on its present one.
fn is_refused_for_identity(context: &CaseContext, id: GuestId, guest: &Guest) -> Result<bool, Wait> {
    let view = context.view;
    let home = &context.case.node;
    if let Err(unread) = view.node_survey(home)
        && unread.needs_detailed_read()
    {
        return Err(unread);
    }

    let source = view.node_capabilities(&guest.node, home).if_known("Proxmox refuses the migration itself");
    let target = view.node_capabilities(home, home).if_known("Proxmox refuses the migration itself");
    let Some((source, target)) = source.zip(target) else { return Ok(false) };
    if !would_drop_guest_identity(&source.version, &target.version) {
        return Ok(false);
    }

    // Proxmox does not say where a locked guest may go, such as one that is being backed up.
    Ok(guest.lock.is_some() || view.guest_detail(id)?.refused.contains_key(home))
}

/// Checks that HA maintenance may end, because HA then migrates its guests back live without asking. If one would meet
/// an incompatible node, maintenance is kept until a person has HA stop that guest or ends the maintenance by hand. A
/// guest that is merely down still counts, because HA restarts guests that should run.
///
/// # Errors
/// A guest would meet an incompatible node, or that is not known.
pub(crate) fn ensure_ha_failback_is_compatible(context: &CaseContext) -> Result<(), Wait> {
    let node = &context.case.node;
    if context.case.owed.maintenance.is_none() || !context.view.ha_status()?.is_maintenance_requested(node) {
        return Ok(());
    }

    let cluster = context.view.cluster()?;
    for (id, debt) in context.case.owed.guests_to_return().filter(|(_, debt)| debt.ha && &debt.home == node) {
        let Some(guest) = cluster.guests.get(&id).filter(|guest| guest.ha && &guest.node != node) else {
            continue;
        };
        // Such a guest is started, not migrated, and this node may be the only one that can take it.
        if !cluster.is_online(&guest.node) || is_waiting_for_recovery_node(id, context.view.ha_status()?) {
            continue;
        }

        let rules = context.view.ha_rules()?;
        let brings = rules.resources.get(&id).is_some_and(|resource| resource.requested == "started")
            && !is_failback_disabled(id, rules);
        if brings && (home_has_older_packages(context, guest, debt) || is_refused_for_identity(context, id, guest)?) {
            return Err(WorkWait::HaFailbackToOlder { guest: id, node: node.clone() }.into());
        }
        if brings && let Some(why) = why_live_return_is_incompatible(context, id, guest, debt)? {
            if !debt.uses_host_cpu {
                return Err(WorkWait::HaFailbackToOlder { guest: id, node: node.clone() }.into());
            }
            return Err(HaWait::HaFailbackCpuMismatch { guest: id, node: node.clone(), why }.into());
        }
    }
    Ok(())
}
