//! The way home of guests that see their node's own processor (`cpu: host`): live only to a node that has what they see now.
//! The way out is the planner's, and keeps the same rule; the board may be another one since. In a round, no guest goes live to
//! older packages.
//!
//! It must never say "alike" of what cannot be seen.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, GuestKind, Power};
use pitlane_model::owed::GuestDebt;
use pitlane_model::seen::{Blind, Seen, Trouble};
use pitlane_model::time::age;
use pitlane_model::wait::{Source, Wait};

use super::first_home::first_home;
use super::guest::HOME_LOST;
use crate::ha::keeps_away;
use crate::placement::host_processor::{missing_features, name_features, sees_host_processor};
use crate::placement::proxmox_version;
use crate::turn::Turn;

/// Writes down what the way home depends on, as soon as it is seen. Who sees its node's own processor: only for them processors
/// are asked about. Whom HA does not bring back; and who was away from home already.
pub fn remember(turn: &mut Turn, id: GuestId) {
    let first = turn.case.owed.guests.get(&id).and_then(|debt| first_home(turn, id, debt));
    if let Some(debt) = turn.case.owed.guests.get_mut(&id) {
        debt.first_home = first;
        if let Ok(rules) = turn.view.ha_rules() {
            debt.no_failback = debt.ha && keeps_away(id, rules);
        }
    }
    if turn.view.guest(id).is_ok_and(|detail| sees_host_processor(&detail.requirements))
        && let Some(debt) = turn.case.owed.guests.get_mut(&id)
    {
        debt.native = true;
    }
}

fn home_is_older(turn: &Turn, guest: &Guest, debt: &GuestDebt) -> bool {
    guest.kind == GuestKind::Qemu
        && turn.case.work.as_ref().is_some_and(|work| work.is_older(&debt.home, &guest.node))
}

/// Why a guest must not go home as it is now. What is down goes anywhere.
///
/// # Errors
/// It is not known yet. After half an hour that is a reason like any other.
pub fn unlike(turn: &Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<Option<String>, Wait> {
    let live = turn.view.guest(id).ok().and_then(|detail| detail.live.as_ref());
    if live.map_or(guest.power, |live| live.power) == Power::Stopped {
        return Ok(None);
    }
    unlike_if_it_runs(turn, id, guest, debt)
}

fn unlike_if_it_runs(
    turn: &Turn,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<Option<String>, Wait> {
    if guest.kind != GuestKind::Qemu {
        return Ok(None);
    }
    let (view, home) = (turn.view, &debt.home);
    if home_is_older(turn, guest, debt) {
        return Ok(Some(format!("{home} has older packages than {}, where it runs", guest.node)));
    }
    // As it was at its start: who changes the configuration changes no guest that runs.
    let native = debt.native || view.guest(id).is_ok_and(|detail| sees_host_processor(&detail.requirements));
    let processor = |node| view.survey(&turn.case.node).ok()?.processor(node);
    let why = match processor(&guest.node).zip(processor(home)) {
        Some((source, target)) => {
            let missing = if native { missing_features(source, target) } else { Vec::new() };
            let lacks = || (!missing.is_empty()).then(|| format!("lacks {}", name_features(&missing)));
            let Some(reason) = proxmox_version::reason_against(source, target).or_else(lacks) else {
                return Ok(None);
            };
            format!("it {reason}")
        }
        // QEMU itself refuses any other guest, which then stays where it was.
        None if !native => return Ok(None),
        None if age(view.now, turn.case.phase.since()) < HOME_LOST => return Err(unseen(turn, debt)),
        None => "its processor cannot be seen".to_owned(),
    };
    Ok(Some(format!("{home} is unlike the node where it runs: {why}")))
}

fn unseen(turn: &Turn, debt: &GuestDebt) -> Wait {
    let survey = match turn.view.survey(&turn.case.node) {
        Ok(survey) => survey,
        Err(wait) => return wait,
    };
    let why = match survey.machines.get(&debt.home) {
        Some(Seen::Unknown { why }) => why.clone(),
        _ => Trouble::NoTrace(format!("nobody shows the processor of {}", debt.home)),
    };
    Wait::CannotSee { source: Source::Survey, why: Blind::Unknown(why) }
}

/// HA brings its guests home live as soon as maintenance ends, without asking. While one of them would meet an unlike
/// processor, maintenance is kept, and a person chooses: have HA stop it, or end the maintenance by hand. That it is down at
/// this moment is no answer: HA starts again what shall run.
///
/// # Errors
/// One would, or it is not known.
pub fn ha_may_bring_home(turn: &Turn) -> Result<(), Wait> {
    let node = &turn.case.node;
    if turn.case.owed.maintenance.is_none() || !turn.view.ha()?.maintenance_requested(node) {
        return Ok(());
    }
    let cluster = turn.view.cluster()?;
    for (id, debt) in turn
        .case
        .owed
        .away()
        .filter(|(_, debt)| debt.ha && (debt.native || turn.case.work.is_some()) && &debt.home == node)
    {
        let Some(guest) = cluster.guests.get(&id).filter(|guest| guest.ha && &guest.node != node) else {
            continue;
        };
        let rules = turn.view.ha_rules()?;
        let brings = rules.resources.get(&id).is_some_and(|resource| resource.requested == "started")
            && !keeps_away(id, rules);
        if brings && home_is_older(turn, guest, debt) {
            return Err(Wait::HaBringsToOlder { guest: id, node: node.clone() });
        }
        if brings && let Some(why) = unlike_if_it_runs(turn, id, guest, debt)? {
            return Err(Wait::HaBringsHome { guest: id, node: node.clone(), why });
        }
    }
    Ok(())
}
