//! What a stop would cost or risk, without standing in its way.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::cluster_stop::{NeededUntil, SHUTDOWN_TIME_DEFAULT, StartDebt, StopGuest, StopOptions, StopScope};
use pitlane_model::ids::GuestId;
use pitlane_model::message::{Message, message, name_guests};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::rules::DeclaredLocation;
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Period, Time, age_at};
use pitlane_model::wait::{ClusterWait, Wait};

use super::deadline_for;
use super::scope::{Servers, find_layout, find_setup};
use crate::features::cluster_stop::deadline::guest_off_by;
use crate::rules::consent::StopWarning;
use crate::view::DecisionView;

/// What a guest without the option `down` is taken to need.
const USUAL_SHUTDOWN_TIME: Duration = Duration::from_secs(60);

/// Those that need a person come first.
pub(super) fn list_warnings(
    options: StopOptions,
    scope: &StopScope,
    cluster: &ClusterSnapshot,
    servers: &Servers,
    view: &DecisionView,
) -> Vec<Message> {
    use StopWarning::*;
    let mut warnings = Vec::new();
    let offline: Vec<_> = cluster.nodes.keys().filter(|node| !scope.nodes.contains_key(*node)).collect();
    if !offline.is_empty() {
        let text = message!("the stop and the start leave out what is offline: {}", format_list(offline));
        warnings.push((NodesOffline, text));
    }

    let starts_at_boot = |id: &GuestId| find_setup(*id, view).is_some_and(|setup| setup.onboot);
    // After a stop with a deadline, the nodes arm HA before they start guests.
    let is_kept_off_by_ha = |guest: &StopGuest| options.within.is_some() && guest.is_ha_resource;
    let off = scope.guests.iter().filter(|(_, guest)| guest.debt == StartDebt::None && !is_kept_off_by_ha(guest));
    let started_by_boot: Vec<GuestId> = off.map(|(id, _)| *id).filter(starts_at_boot).collect();
    if !started_by_boot.is_empty() {
        let guests = name_guests(&started_by_boot);
        let text = message!("the next boot starts what is off now and has \"Start at boot\": {guests}");
        warnings.push((StoppedGuestsStartAtBoot, text));
    }

    match scope.own_guest {
        Some(id) if !starts_at_boot(&id) => {
            let text = message!("pitlane's own guest {id} lacks \"Start at boot\", so you have to start it");
            warnings.push((OwnGuestStaysOff, text));
        }
        None if view.rules.own.declared == DeclaredLocation::Unset => {
            let remedy = Wait::from(ClusterWait::OwnLocationUnset).remedy();
            let text = message!("pitlane does not know where it runs, and may stop itself too early; {remedy}");
            warnings.push((OwnLocationUnset, text));
        }
        Some(_) | None => {}
    }

    warnings.extend(warn_of_needed_guests(options, scope, view));
    warnings.extend(warn_of_unknown_servers(scope, servers, view).map(|text| (StorageServerUnknown, text)));
    warnings.extend(warn_of_short_deadline(options, scope, view.now).map(|text| (ShortDeadline, text)));

    warnings.sort_by_key(|(warning, _)| Reverse(warning.kind()));
    warnings.into_iter().map(|(_, text)| text).collect()
}

/// A guest of `recovery.first` may be the router or the name server through which pitlane reaches the nodes.
fn warn_of_needed_guests(options: StopOptions, scope: &StopScope, view: &DecisionView) -> Vec<(StopWarning, Message)> {
    let mut warnings = Vec::new();
    for (id, guest) in scope.owed_guests() {
        let mut remedies = match guest.needed_until {
            None => continue,
            Some(NeededUntil::OtherGuestsAreOff) => vec!["move its disks to a local storage"],
            Some(NeededUntil::ItsNodeGoesOff) => Vec::new(),
        };
        if !options.powers_off() {
            remedies.push("add --power-off");
        }

        if !remedies.is_empty() {
            let text = message!(
                "guest {id} of recovery.first is shut down before the nodes; if pitlane reaches them through it, {}",
                remedies.join(" and ")
            );
            warnings.push((StopWarning::NeededGuestGoesEarly, text));
        }
        if find_setup(id, view).is_some_and(|setup| !setup.onboot) {
            let text = message!(
                "guest {id} of recovery.first lacks \"Start at boot\"; if pitlane reaches the nodes through it, set that"
            );
            warnings.push((StopWarning::NeededGuestStaysOff, text));
        }
    }
    warnings
}

/// An address that is set inside a guest is unknown to Proxmox, so such a server would stop together with its clients.
fn warn_of_unknown_servers(scope: &StopScope, servers: &Servers, view: &DecisionView) -> Option<Message> {
    let stores = &find_layout(view)?.stores;
    let is_unknown = |name: &&String| {
        let base = stores.get(*name).and_then(|store| store.on_storage.as_ref()).unwrap_or(name);
        let has_server = stores.get(base).is_some_and(|store| store.server.is_some() && store.ceph.is_none());
        let is_outside = [*name, base].iter().any(|name| view.rules.recovery.served_outside.contains(*name));
        let may_be_guest = || scope.owed_guests().any(|(_, guest)| !guest.storages.contains(*name));
        has_server && !is_outside && !servers.by_storage.contains_key(name.as_str()) && may_be_guest()
    };

    let used: BTreeSet<&String> = scope.owed_guests().flat_map(|(_, guest)| &guest.storages).collect();
    let unknown: Vec<&String> = used.into_iter().filter(is_unknown).collect();
    (!unknown.is_empty()).then(|| {
        message!(
            "pitlane does not know who serves {}; name a guest in recovery.served_by, so that it stops last, or list \
             the storage in recovery.served_outside",
            format_list(unknown)
        )
    })
}

/// Names the guests that lack time even if those before them are quick.
fn warn_of_short_deadline(options: StopOptions, scope: &StopScope, now: Time) -> Option<Message> {
    let deadline = deadline_for(options, now, scope)?;
    let guests = || scope.owed_guests().filter(|(id, _)| !scope.is_kept_running(*id, options.powers_off()));
    let servers: Vec<StopGuest> =
        guests().map(|(_, guest)| guest).filter(|guest| !guest.serves.is_empty()).cloned().collect();

    let mut hurried = Vec::new();
    for (id, guest) in guests() {
        let off_by =
            if guest.is_independent { deadline.nodes_off_by } else { guest_off_by(guest, &deadline, &servers) };
        let available = age_at(off_by, deadline.flags_set_by);
        let has_own_time = guest.shutdown_time != SHUTDOWN_TIME_DEFAULT;
        let needed = if has_own_time { guest.shutdown_time.0 } else { USUAL_SHUTDOWN_TIME };
        if available < needed {
            hurried.push((id, available));
        }
    }

    let shortest = Period::secs(hurried.iter().map(|(_, available)| available.as_secs()).min()?);
    let hurried: Vec<GuestId> = hurried.into_iter().map(|(id, _)| id).collect();
    Some(message!("the deadline is short: {} may be stopped by force after only {shortest}", name_guests(&hurried)))
}
