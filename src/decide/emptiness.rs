//! Is no guest aboard? From the cluster's list, read from two members; from the node itself; from HA; from the tasks.
//! One "yes" too many costs a customer, one too few costs a minute.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Opinion, Power};
use pitlane_model::owed::Whereabouts;
use pitlane_model::proof::EmptyRead;
use pitlane_model::wait::Wait;

use super::view::View;

/// Looks once.
///
/// # Errors
/// A guest is aboard, or it cannot be seen whether.
pub fn look(node: &NodeName, view: &View) -> Result<EmptyRead, Wait> {
    let cluster = view.cluster()?;
    view.sees_guests()?;
    let second = view.second(node)?;
    let mut aboard = aboard(cluster, node);
    let mut members: BTreeSet<NodeName> = [cluster.member.clone()].into();
    if let Some(second) = second {
        aboard.extend(self::aboard(second, node));
        members.insert(second.member.clone());
    }
    if cluster.online(node) {
        let detail = view.node(node)?;
        aboard.extend(detail.live.iter().filter(|(_, power)| **power != Power::Stopped).map(|(id, _)| *id));
        aboard.extend(
            detail
                .tasks
                .iter()
                .filter(|task| task.runs())
                .filter_map(|task| task.guest.filter(|guest| task.moves(*guest))),
        );
    }
    let ha = view.ha()?;
    let by_ha = ha.services.iter().filter(|(_, s)| {
        s.target.as_ref() == Some(node)
            || &s.node == node && !matches!(s.state.as_str(), "stopped" | "ignored")
    });
    aboard.extend(by_ha.map(|(id, _)| *id));
    // Ours on the way back to it: their migrations are listed on the nodes that they leave.
    let owed = view.state.cases.iter().flat_map(|case| &case.owed.guests);
    let coming = owed.filter(|(_, d)| &d.home == node && matches!(d.at, Whereabouts::Returning { .. }));
    aboard.extend(coming.map(|(id, _)| *id));
    if aboard.is_empty() {
        Ok(EmptyRead { at: view.now, members })
    } else {
        Err(Wait::GuestsAboard { guests: aboard.into_iter().collect() })
    }
}

/// Guests that a member puts on the node and does not show as stopped.
pub fn aboard(opinion: &Opinion, node: &NodeName) -> BTreeSet<GuestId> {
    opinion
        .guests_on(node)
        .filter(|(_, guest)| guest.power != Power::Stopped && !guest.template)
        .map(|(id, _)| *id)
        .collect()
}

/// Who went down with the case's node. One that shuts itself down in good order shows its guests as stopped: those that ran count
/// as well, unless they were stopped before, by us or by their owner.
pub fn stranded(opinion: &Opinion, case: &Case) -> BTreeSet<GuestId> {
    let there = |id: &GuestId| opinion.guests.get(id).is_some_and(|guest| guest.node == case.node);
    let ran = case.owed.guests.iter().filter(|(id, debt)| {
        let meant = matches!(debt.at, Whereabouts::ShutDown | Whereabouts::Leaving { to: None, .. });
        debt.was == Power::Running && !debt.paid() && !meant && there(id)
    });
    let mut all = aboard(opinion, &case.node);
    all.extend(ran.map(|(id, _)| *id));
    all
}
