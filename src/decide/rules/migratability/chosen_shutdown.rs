//! The guests that a person wants shut down instead of moved.

use pitlane_model::case::Case;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, PowerState};
use pitlane_model::wait::Wait;

use super::Migratability;
use crate::rules::ha::{commands_to_clear_ha_error, is_ignored_by_ha};
use crate::rules::own_guest::is_guest_running_pitlane;
use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

/// Returns `None` if nobody has chosen this guest, or if the choice cannot apply to it.
///
/// # Errors
/// The guest or HA cannot be read.
pub(super) fn find_chosen_shutdown(
    id: GuestId,
    guest: &Guest,
    case: &Case,
    view: &DecisionView,
) -> Result<Option<Migratability>, Wait> {
    if !case.guest_choices.shut_down.contains(&id) || guest.node != case.node || guest.template {
        return Ok(None);
    }
    // In its state `error`, HA ignores the request to stop.
    if commands_to_clear_ha_error(id, guest.kind, view.ha_status()?).is_some() {
        return Ok(None);
    }

    let rules = view.ha_rules()?;
    let is_off = view.guest_detail(id)?.current_power(guest.power) == PowerState::Stopped;
    let is_started_by_ha = rules.resources.get(&id).is_some_and(|resource| resource.requested == "started");
    let is_off_for_case = case.owed.guests.get(&id).is_some_and(|debt| debt.at.is_shut_down_by_plan());
    if is_off && !is_started_by_ha && !is_off_for_case {
        return Ok(Some(Migratability::Stays("stopped".to_owned())));
    }

    if is_guest_running_pitlane(id, view)? {
        return Ok(Some(Migratability::Stuck(MigrationObstacle::new(
            "its shutdown is requested, but pitlane itself runs in it",
            "drain the node without that shutdown; if a case has the request already, cancel it first",
        ))));
    }

    let is_stopped_by_ha = guest.ha && !is_ignored_by_ha(id, rules);
    let why = if is_stopped_by_ha { "as requested; HA stops it by force after 3 min" } else { "as requested" };
    Ok(Some(Migratability::ShutDown(why.to_owned())))
}
