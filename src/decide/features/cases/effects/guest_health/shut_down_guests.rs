//! Journals when a guest that pitlane shut down runs again before pitlane starts it, usually because its node starts it
//! at boot. Reports and pages use this; no step depends on it.

use pitlane_model::case::Phase;
use pitlane_model::journal::DrainEvent;
use pitlane_model::observed::PowerState;
use pitlane_model::owed::{GuestLocation, Owed};

use crate::features::case_context::CaseContext;
use crate::view::Reading;

pub(super) fn track_shut_down_guests(context: &mut CaseContext) {
    let Owed { guests, running_again, .. } = &mut context.case.owed;
    let shut_down: Vec<_> = guests
        .iter()
        .filter(|(_, debt)| debt.at == GuestLocation::ShutDown)
        .map(|(id, debt)| (*id, debt.name.clone()))
        .collect();
    running_again.retain(|id| guests.get(id).is_some_and(|debt| debt.at == GuestLocation::ShutDown));

    // If unknown, what is recorded stays.
    let Ok(cluster) = context.view.cluster() else { return };
    // The cluster's list lags, so during the drain it may still show a guest as running that has just stopped.
    let may_trust_list = !matches!(context.case.phase, Phase::Draining { .. });

    for (id, name) in shut_down {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        let live = context
            .view
            .guest_detail(id)
            .if_known("during the drain only the guest's own status counts")
            .and_then(|detail| detail.live.as_ref())
            .map(|live| live.power);
        let agreed_power = Some(guest.power).filter(|listed| live.map_or(may_trust_list, |live| live == *listed));
        let power = if cluster.is_online(&guest.node) { agreed_power } else { Some(PowerState::Stopped) };

        let running_again = &mut context.case.owed.running_again;
        if power == Some(PowerState::Running) && running_again.insert(id) {
            context.record_event(DrainEvent::RunsAgain { guest: id, name });
        } else if power == Some(PowerState::Stopped) && running_again.remove(&id) {
            context.record_event(DrainEvent::GuestShutDown { guest: id, name });
        }
    }
}
