//! Does pitlane itself run on the node? Then it would move itself in the middle of its work, or switch itself off.
//! Where it runs is declared, and checked against the network cards of the node's guests: those do not err.
//!
//! pitlane moves itself only in a round: it stands still in the last part of that move, and could not help if the move
//! fails.

use pitlane_model::give_back;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, GuestKind};
use pitlane_model::rules::{Declared, Mode, Policy};
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;

use super::question::{CheckResult, Question};
use crate::own_guest::{moves_itself, own_guest};

pub(super) fn check(q: &Question, policy: &Policy) -> Check {
    q.answer(CheckName::Itself, &q.view.seen.pve.first, find(q, policy))
}

fn find(q: &Question, policy: &Policy) -> Result<CheckResult, Wait> {
    let cluster = q.view.cluster()?;
    let mode = q.view.rules.mode_of(policy);
    let declared = &q.view.rules.own.declared;
    if let Some((id, guest)) = own_guest(q.node, q.view)? {
        let mut result = CheckResult::new(format!("pitlane is guest {id}"));
        if q.case.is_some_and(|case| case.work.is_some()) && moves_itself(id, guest, &q.planned()?.plan) {
            return Ok(result);
        }
        let command = Some(command(q, id, guest));
        result.block(Wait::SelfOnNode { node: q.node.clone(), command });
        return Ok(result);
    }
    Ok(match declared {
        Declared::Node(node) if node == q.node => {
            let mut result = CheckResult::new("declared: pitlane runs on this node");
            result.block(Wait::SelfOnNode { node: q.node.clone(), command: None });
            result
        }
        Declared::Node(node) => CheckResult::new(format!("declared: pitlane runs on {node}")),
        Declared::Outside => CheckResult::new("declared: pitlane runs outside of the cluster"),
        Declared::Guest(id) => match cluster.guests.get(id) {
            Some(guest) => CheckResult::new(format!("pitlane is guest {id}, on {}", guest.node)),
            None => undeclared(mode, format!("declared: guest {id}, which the cluster does not have")),
        },
        Declared::Unset => undeclared(mode, "not declared".to_owned()),
    })
}

/// A warning where a person reads the plan before anything happens; a no in mode `act`.
fn undeclared(mode: Mode, reading: String) -> CheckResult {
    let mut result = CheckResult::new(reading);
    match mode {
        Mode::Act => result.block(Wait::SelfUnset),
        Mode::Observe | Mode::Approve => result.warn(Wait::SelfUnset),
    }
    result
}

/// What moves it to where the plan would have it, or else to any other member.
fn command(q: &Question, id: GuestId, guest: &Guest) -> String {
    let planned = q.planned.as_ref().ok();
    let target = planned.and_then(|p| p.plan.moves.iter().find(|m| m.guest == id)).map(|m| m.to.to_string());
    let target = target.unwrap_or_else(|| "NODE".to_owned());
    match (guest.ha, guest.kind) {
        (true, GuestKind::Qemu) => format!("ha-manager migrate vm:{id} {target}"),
        (true, GuestKind::Lxc) => format!("ha-manager migrate ct:{id} {target}"),
        (false, kind) => give_back::migrate(&guest.node, id, kind, &target),
    }
}
