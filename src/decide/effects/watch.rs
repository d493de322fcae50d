//! Guests that we do not move: HA's are watched, those that cannot move are shut down.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::{Guest, Power};
use pitlane_model::owed::Whereabouts;
use pitlane_model::plan::Plan;
use pitlane_model::step::Action;
use pitlane_model::time::age;
use pitlane_model::wait::Wait;

use super::guest::{moving, owe, set};
use super::stopped;
use crate::turn::Turn;

/// HA's own guest: journaled when it moves, and reported when HA silently does nothing, or tries for ever.
pub(super) fn watch_ha(turn: &mut Turn, id: GuestId, home: &NodeName) -> Option<Wait> {
    let ha = turn.view.ha().ok()?;
    let service = ha.services.get(&id)?;
    let now = turn.view.now;
    let debt = turn.case.owed.guests.get(&id)?.clone();
    let on_its_way = service.target.is_some() || matches!(service.state.as_str(), "migrate" | "relocate");
    if on_its_way && debt.at == Whereabouts::Aboard {
        turn.note(Noted::HaMoves { guest: id, name: debt.name, to: service.target.clone() });
        set(turn, id, Whereabouts::Leaving { to: service.target.clone(), since: now });
        return None;
    }
    if matches!(service.state.as_str(), "error" | "fence") {
        return Some(Wait::HaGuestInError { guest: id, state: service.state.clone() });
    }
    let since = match debt.at {
        Whereabouts::Leaving { since, .. } => since,
        // Held from before, it says nothing of a guest that has just come back.
        _ => {
            let since = turn.case.phase.since();
            turn.case.owed.maintenance.as_ref().map_or(since, |debt| debt.since.max(since))
        }
    };
    // While it stood still its moves were bound to fail.
    let woken = turn.attempt(&format!("wake-{id}")).map(|attempt| attempt.at);
    let since = woken.map_or(since, |at| at.max(since));
    // HA tries such a guest again and again; another try is no news.
    let known = matches!(&turn.case.wait, Some(Wait::HaStuck { guest, .. }) if *guest == id);
    let still = !on_its_way && !service.command;
    // Its own tasks tell more than its silence, and sooner.
    let begun = woken.map_or(turn.case.phase.since(), |at| at.max(turn.case.phase.since()));
    let moving = moving(id, home, begun, turn.view).ok();
    let failed = moving.as_ref().and_then(|moving| Some((moving.failed, moving.last_failure?.1)));
    let often = failed.is_some_and(|(times, _)| times >= turn.view.rules.limits.migration_tries_max);
    let stuck = often || (still || known) && age(now, since) > turn.view.rules.limits.ha_stuck_after.0;
    let why = failed.map(|(times, error)| {
        let tries = if times == 1 { "one try".to_owned() } else { format!("{times} tries") };
        format!("{tries} failed, the last one with: {error}")
    });
    stuck.then_some(Wait::HaStuck { guest: id, why })
}

/// A guest that cannot move, and may be shut down.
pub(super) fn shut_down(turn: &mut Turn, plan: &Plan, id: GuestId, guest: &Guest) -> Result<(), Wait> {
    let detail = turn.view.guest(id)?;
    let power = detail.live.as_ref().map_or(guest.power, |live| live.power);
    if power == Power::Stopped {
        if turn.case.owed.guests.get(&id).is_some_and(|debt| debt.at != Whereabouts::ShutDown) {
            turn.note(Noted::IsDown { guest: id, name: guest.name.clone() });
            set(turn, id, Whereabouts::ShutDown);
        }
        return Ok(());
    }
    let node = turn.case.node.clone();
    let subject = format!("shutdown-{id}");
    let tries = turn.tries(&subject);
    if tries >= turn.view.rules.limits.migration_tries_max
        && let Some(error) = stopped::refused(turn, id, &node)
    {
        let program = guest.kind.program();
        let help = format!(
            "shut it down from inside, or with {program} stop {id} as root on {node}; pitlane retry CASE {id} asks it again"
        );
        let why = format!("it did not shut down when asked {tries} times: {error}");
        return Err(Wait::Unmovable { guest: id, why, help: Some(help) });
    }
    owe(turn, id, guest, &node);
    // Proxmox gives a guest 180 s to shut down; asking again before would only be refused.
    let planned = turn.step(
        &subject,
        Action::Shutdown { guest: id, kind: guest.kind, on: node },
        Duration::from_secs(200),
    );
    if planned && tries == 0 {
        let why = plan.stops.get(&id).cloned().unwrap_or_default();
        turn.note(Noted::ShutsDown { guest: id, name: guest.name.clone(), why });
    }
    if planned {
        let since = turn.view.now;
        set(turn, id, Whereabouts::Leaving { to: None, since });
    }
    Err(turn.failing(&subject).unwrap_or(Wait::GuestsAboard { guests: vec![id] }))
}
