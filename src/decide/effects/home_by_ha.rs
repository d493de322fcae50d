//! Guests of HA on their way home. HA brings them by itself when maintenance ends, as far as it knows where that is: of two
//! nodes in maintenance one after the other it remembers the last one alone. So the homes are ours to know, and who is not
//! there after a while is asked for.
//!
//! Never against a setting: a guest without failback stays where HA put it, and the plan warned of that.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::{Guest, HaNodeState};
use pitlane_model::owed::{GuestDebt, Whereabouts};
use pitlane_model::time::age;
use pitlane_model::wait::Wait;

use super::alike;
use super::guest::{left_there, set, settled, stays};
use super::home_storages::wait_for_storages;
use super::ill::awake;
use super::way_home::{KEPT_OUT, send_home};
use crate::ha::{given_up, keeps_away, leaves_on};
use crate::turn::Turn;
use crate::way;

/// Two rounds of HA's manager: what it has not begun by then it does not mean to do.
const ROUNDS: Duration = Duration::from_secs(20);
const NO_FAILBACK: &str = "its failback is off, so HA leaves it there";

/// HA will not move this guest anywhere: a person has stopped it, or it is in error.
pub(super) fn says_no(turn: &Turn, id: GuestId, guest: &Guest) -> Result<Option<String>, Wait> {
    let requested = turn.view.ha_rules()?.resources.get(&id).map(|resource| resource.requested.clone());
    Ok(match requested {
        Some(requested) if requested != "started" => Some(format!("HA has it as {requested}")),
        _ => given_up(id, guest.kind, turn.view.ha()?)
            .map(|how| format!("HA has it in state error, which only a person ends: {how}")),
    })
}

/// One step of the way.
pub(super) fn home(turn: &mut Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<(), Wait> {
    let (now, ha) = (turn.view.now, turn.view.ha()?);
    if turn.view.held_by_others(&turn.case.node).contains(&debt.home) {
        // Another case has it, and gives it back.
        return Ok(());
    }
    if turn.case.owed.maintenance.is_none() && ha.maintenance_requested(&debt.home) {
        stays(turn, id, debt, &guest.node, KEPT_OUT);
        return Ok(());
    }
    // HA calls a frozen guest started, and would leave it so.
    awake(turn, id, guest)?;
    let service = ha.services.get(&id);
    let moving_now = service.is_some_and(|s| s.target.is_some() || s.command || s.state != "started");
    let refusal = says_no(turn, id, guest)?;
    if refusal.is_none() && keeps_away(id, turn.view.ha_rules()?) {
        if !moving_now && settled(guest) {
            left_there(turn, id, debt, &guest.node, NO_FAILBACK);
        }
        return Ok(());
    }
    // It remembers the home until it begins to bring the guest there.
    let brings =
        service.is_some_and(|s| [&s.maintenance_node, &s.target].contains(&&Some(debt.home.clone())));
    let Whereabouts::Returning { since, .. } = debt.at else {
        if brings {
            turn.note(Noted::HaBringsHome { guest: id, name: debt.name.clone() });
        }
        set(turn, id, Whereabouts::Returning { from: guest.node.clone(), since: now });
        return Ok(());
    };
    if let Some(why) = refusal {
        stays(turn, id, debt, &guest.node, &why);
        return Ok(());
    }
    let within = turn.view.rules.limits.ha_return_within.0;
    let patience = if brings || fetches(turn, id, &guest.node)? { within } else { ROUNDS };
    if moving_now || !settled(guest) || age(now, since) < patience {
        return Ok(());
    }
    if turn.tries(&format!("home-{id}")) >= turn.view.rules.limits.migration_tries_max {
        stays(turn, id, debt, &guest.node, "HA does not bring it home");
        return Ok(());
    }
    wait_for_storages(turn, id, guest, debt)?;
    let how = match way::home(id, guest, turn.view.guest(id)?, &debt.home, &turn.case.node, turn.view)? {
        Ok(how) => how,
        Err(no) => {
            stays(turn, id, debt, &guest.node, &no.why);
            return Ok(());
        }
    };
    if let Some(why) = alike::unlike(turn, id, guest, debt)? {
        stays(turn, id, debt, &guest.node, &why);
        return Ok(());
    }
    let online = ha.nodes.get(&debt.home).is_some_and(|node| node.state == HaNodeState::Online);
    if online && !leaves_on(id, &debt.home, turn.view.cluster()?, ha, turn.view.ha_rules()?) {
        // Who is in its way there may be about to leave.
        if age(now, since) >= within {
            stays(turn, id, debt, &guest.node, "HA's rules want it elsewhere");
        }
        return Ok(());
    }
    send_home(turn, id, guest, debt, how, within);
    Ok(())
}

/// HA remembers that the guest had left another node than `here` for maintenance, and that one is back: the next round takes it
/// there, wherever it belongs.
pub(super) fn fetches(turn: &Turn, id: GuestId, here: &NodeName) -> Result<bool, Wait> {
    let ha = turn.view.ha()?;
    let back = ha.services.get(&id).and_then(|service| service.maintenance_node.as_ref());
    let Some((name, node)) = back.and_then(|name| Some((name, ha.nodes.get(name)?))) else {
        return Ok(false);
    };
    let open = node.state == HaNodeState::Online && !node.maintenance_requested;
    Ok(open && name != here && !keeps_away(id, turn.view.ha_rules()?))
}
