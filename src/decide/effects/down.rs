//! Why a guest does not run: by our doing, by its node's death, or by its owner's will.

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, Power, Task};
use pitlane_model::owed::{GuestDebt, Whereabouts};
use pitlane_model::time::age;
use pitlane_model::wait::Wait;

use super::stopped;
use crate::turn::Turn;
use crate::view::View;

/// The wait for a guest that is down, with the best reason that there is.
pub(super) fn down(turn: &Turn, id: GuestId, guest: &Guest) -> Wait {
    let tasks = turn.view.node(&guest.node).map(|detail| detail.tasks.as_slice()).unwrap_or_default();
    let starts = |task: &&Task| {
        task.guest == Some(id) && stopped::starts(task) && task.started >= turn.case.active_since()
    };
    let failed =
        tasks.iter().filter(starts).max_by_key(|task| task.started).and_then(|task| task.ended.as_ref());
    let program = guest.kind.program();
    let why = match (&guest.lock, failed.filter(|end| !end.good())) {
        (Some(lock), _) => format!("it is locked ({lock}), which {program} unlock {id} ends"),
        (None, Some(end)) => end.status.clone(),
        (None, None) => "nothing has started it again".to_owned(),
    };
    Wait::GuestDown { guest: id, kind: guest.kind, node: guest.node.clone(), why }
}

/// It ran when we found it, and neither we nor its owner has stopped it since.
pub(super) fn shall_run(turn: &Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    let ours = matches!(debt.at, Whereabouts::ShutDown | Whereabouts::Leaving { to: None, .. });
    let wanted = !(debt.ha && guest.ha)
        || turn.view.ha_rules().is_ok_and(|rules| {
            rules.resources.get(&id).is_some_and(|resource| resource.requested == "started")
        });
    debt.was == Power::Running
        && !ours
        && wanted
        && (debt.ha && guest.ha || stopped::by_person(turn, id, &guest.node) == Some(false))
}

/// A guest may also go off by itself, and then its owner knows why.
pub(super) fn our_doing(turn: &Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    match &debt.at {
        Whereabouts::Aboard => turn.attempt(&back(id)).is_some() || node_went_down(turn, &guest.node),
        Whereabouts::Leaving { .. } | Whereabouts::Returning { .. } => true,
        Whereabouts::Away { .. } => {
            matches!(turn.case.phase, Phase::Draining { .. })
                || node_went_down(turn, &guest.node)
                    && !stopped::started_since_the_boot(turn, id, &guest.node)
        }
        Whereabouts::ShutDown | Whereabouts::Home | Whereabouts::Stays { .. } => false,
    }
}

/// Since the case was opened.
pub(super) fn node_went_down(turn: &Turn, node: &NodeName) -> bool {
    stopped::up(turn, node).is_some_and(|up| up < age(turn.view.now, turn.case.active_since()).as_secs())
}

/// A task of the node works on the guest. Unknown where the node was not read; a second look reads it.
pub(super) fn works(view: &View, id: GuestId, node: &NodeName) -> bool {
    view.node(node).is_ok_and(|detail| detail.tasks.iter().any(|task| task.runs() && task.guest == Some(id)))
}

/// It is on a node that took it in. A guest that a person moved back is not started: the technician has that machine.
pub(super) fn on_another_node(turn: &Turn, guest: &Guest, debt: &GuestDebt) -> bool {
    matches!(debt.at, Whereabouts::Away { .. }) && guest.node != debt.home && guest.node != turn.case.node
}

pub(super) fn back(id: GuestId) -> String {
    format!("back-{id}")
}
