//! Checks whether pitlane itself runs on the node. Its location is declared in the configuration, and verified against
//! the MAC addresses of the node's guests.
//!
//! Its guest must leave by live migration, because nothing would finish the drain if that guest stopped. Installed on the
//! node itself, pitlane lasts until the hand-over, which is enough if a person does the work.

use pitlane_model::case::{Case, Worker};
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, GuestKind};
use pitlane_model::owed::undo_commands;
use pitlane_model::rules::{AutomationMode, DeclaredLocation, Policy};
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{ClusterWait, GuestWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::own_guest::find_guest_running_pitlane;
use crate::view::Reading;

pub(super) fn check_pitlane_location(context: &CheckContext, policy: &Policy) -> VerdictCheck {
    context.finish_check(CheckName::Itself, &context.view.seen.pve.first, evaluate_pitlane_location(context, policy))
}

fn evaluate_pitlane_location(context: &CheckContext, policy: &Policy) -> Result<CheckResult, Wait> {
    let cluster = context.view.cluster()?;
    let mode = context.view.rules.effective_mode(policy);
    let declared = &context.view.rules.own.declared;

    if let Some((id, guest)) = find_guest_running_pitlane(context.node, context.view)? {
        let mut result = CheckResult::new(format!("pitlane is guest {id}"));
        if needs_move_by_operator(context, id, guest)? {
            let command = Some(command_to_migrate_pitlane_guest(context, id, guest));
            result.add_blocker(ClusterWait::PitlaneOnNode { node: context.node.clone(), command });
        }
        return Ok(result);
    }

    Ok(match declared {
        DeclaredLocation::Node(node) if node == context.node => {
            let mut result = CheckResult::new("configured: pitlane runs on this node");
            let reason = ClusterWait::PitlaneOnNode { node: context.node.clone(), command: None };
            match context.case.map(Case::worker) {
                Some(Worker::Helper(_)) => result.add_blocker(reason),
                Some(Worker::Technician) | None => result.add_warning(reason),
            }
            result
        }
        DeclaredLocation::Node(node) => CheckResult::new(format!("configured: pitlane runs on {node}")),
        DeclaredLocation::Outside => CheckResult::new("configured: pitlane runs outside of the cluster"),
        DeclaredLocation::Guest(id) => match cluster.guests.get(id) {
            Some(guest) => CheckResult::new(format!("pitlane is guest {id}, on {}", guest.node)),
            None => result_for_unknown_pitlane_location(
                mode,
                format!("configured: guest {id}, which the cluster does not have"),
            ),
        },
        DeclaredLocation::Unset => result_for_unknown_pitlane_location(mode, "not configured".to_owned()),
    })
}

/// Whether pitlane's guest cannot migrate live. Other checks refuse a VM that only lacks a target, or that a person wants
/// shut down, and they have the better remedy.
fn needs_move_by_operator(context: &CheckContext, id: GuestId, guest: &Guest) -> Result<bool, Wait> {
    if guest.kind == GuestKind::Lxc {
        return Ok(true);
    }
    if context.case.is_some_and(|case| case.guest_choices.shut_down.contains(&id)) {
        return Ok(false);
    }

    let mut stuck = context.plan_result()?.stuck.iter();
    Ok(stuck.any(|wait| matches!(wait, Wait::Guest(GuestWait::Unmovable { guest, .. }) if *guest == id)))
}

/// The result if pitlane's location is unknown: a refusal in `act` mode, and a warning in the modes where a person
/// reads the plan first.
fn result_for_unknown_pitlane_location(mode: AutomationMode, reading: String) -> CheckResult {
    let mut result = CheckResult::new(reading);
    match mode {
        AutomationMode::Act => result.add_blocker(ClusterWait::OwnLocationUnset),
        AutomationMode::Observe | AutomationMode::Approve => result.add_warning(ClusterWait::OwnLocationUnset),
    }
    result
}

/// The command that moves pitlane's own guest to its planned target, or to a placeholder node if it has none.
fn command_to_migrate_pitlane_guest(context: &CheckContext, id: GuestId, guest: &Guest) -> String {
    let planned = context.planned.as_ref().for_display();
    let target = planned.and_then(|p| p.plan.moves.iter().find(|m| m.guest == id)).map(|m| m.to.to_string());
    let ha_candidate = planned.and_then(|p| p.plan.ha.get(&id)?.first()).map(ToString::to_string);
    let target = target.or(ha_candidate).unwrap_or_else(|| "NODE".to_owned());
    match (guest.ha, guest.kind) {
        (true, GuestKind::Qemu) => format!("ha-manager migrate vm:{id} {target}"),
        (true, GuestKind::Lxc) => format!("ha-manager migrate ct:{id} {target}"),
        (false, kind) => undo_commands::command_to_migrate_guest(&guest.node, id, kind, &target),
    }
}
