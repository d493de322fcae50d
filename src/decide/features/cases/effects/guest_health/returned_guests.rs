//! Watches the guests that are home while the return goes on. One that dies there is owed again, and closes the node
//! to the guests that are still away.

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, PowerState, is_task_time_at_or_after};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, age_at, is_within_last};

use super::failed_arrivals::record_failed_arrival;
use super::owner_stops::{is_start_task, node_uptime_secs};
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::moves::guest::set_guest_location;
use crate::view::Reading;

/// Counted from the start of the guest's migration. A shutdown from inside looks like a crash, so a later stop is left
/// to the guest's owner.
const WATCHED_FOR: Duration = Duration::from_secs(600);

pub(super) fn owe_guest_again_if_crashed(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    let key = StepKey::Return(id);
    let now = context.view.now;
    let Some(sent_at) = context.last_attempt(&key).map(|attempt| attempt.at) else { return };

    let has_just_returned = matches!(context.case.phase, Phase::GivingBack { .. })
        && debt.at == GuestLocation::Home
        && context.was_tried_in_phase(&key)
        && is_within_last(now, sent_at, WATCHED_FOR);
    // HA restarts its own guests, and a backup may stop the guest that it has locked.
    let should_run = debt.power_to_restore == PowerState::Running && !guest.ha && guest.lock.is_none();
    let is_reported = context.case.owed.failed_arrivals.contains_key(&id);

    if has_just_returned && should_run && !is_reported && has_stopped_by_itself(context, id, &debt.home, sent_at) {
        record_failed_arrival(context, id, &debt.home);
        set_guest_location(context, id, GuestLocation::Returning { from: debt.home.clone(), since: now });
    }
}

/// Whether the guest is off, and neither a task nor a reboot of the node since that time explains it.
fn has_stopped_by_itself(context: &CaseContext, id: GuestId, node: &NodeName, since: Time) -> bool {
    let Some(detail) = context.view.node_detail(node).if_known("a guest that is home is left alone") else {
        return false;
    };
    let elapsed = age_at(context.view.now, since).as_secs();
    let has_node_stayed_up = node_uptime_secs(context, node).is_some_and(|uptime| uptime >= elapsed);

    let mut tasks = detail.tasks.iter().filter(|task| is_task_time_at_or_after(task.started, since));
    let is_explained = tasks.any(|task| match task.guest {
        Some(guest) => guest == id && (task.is_running() || !(is_start_task(task) || task.kind == "qmresume")),
        None => task.kind == "stopall",
    });

    detail.live.get(&id) == Some(&PowerState::Stopped) && has_node_stayed_up && !is_explained
}
