//! What a round will have to wait for, as far as it is known at planning time: open cases, and customers who must be
//! asked.

use std::collections::BTreeMap;

use pitlane_model::case::{Case, NO_CASE};
use pitlane_model::customers::{GuestEffects, worst_harm};
use pitlane_model::harm::GuestHarm;
use pitlane_model::ids::GuestId;
use pitlane_model::plan::Plan;
use pitlane_model::rounds::{Round, RoundAnnouncement};
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::{Period, format_in_days};

use crate::features::case_context::CaseContext;
use crate::features::customers::{
    AffectedCustomers, AnnouncedWork, add_worse_effects, check_customer_consent, guest_effects_of_node,
    guest_effects_of_plan,
};
use crate::view::{DecisionView, Reading};

/// Whether customers must be told before this plan starts. It runs the same check that the node's case will face. If
/// the customers cannot be listed, they count as affected.
pub(crate) fn needs_announcement(plan: &Plan, view: &DecisionView) -> bool {
    let case = Case::trial_of_manual_drain(plan.node.clone(), view.now);
    check_customer_consent(&CaseContext::new(view, case), plan).is_err()
}

/// Returns the warnings for the round's plan.
pub(crate) fn obstacle_warnings(round: &Round, view: &DecisionView) -> Vec<String> {
    let of_case = |case: &Case| {
        let id = case.id;
        let node = &case.node;
        let is_in_the_way = case.schedule.pending_date().is_none() && round.earliest_start(view.now) == view.now;
        is_in_the_way.then(|| {
            format!(
                "{node}: case {id} {}; the rolling update waits until that case is closed",
                describe_held_flags(case)
            )
        })
    };
    view.state.cases.iter().filter_map(of_case).chain(customer_warnings(round, view)).collect()
}

/// How long each guest that restarts in this plan is down.
pub(super) fn restart_pauses(plan: &Plan, view: &DecisionView) -> BTreeMap<GuestId, Period> {
    let guests = guest_effects_of_plan(plan, view);
    guests.into_iter().filter_map(|(id, guest)| Some((id, guest.off_for?))).collect()
}

fn customer_warnings(round: &Round, view: &DecisionView) -> Vec<String> {
    let noticed =
        round.nodes_to_drain().filter(|entry| entry.plan.as_ref().is_some_and(|plan| plan.needs_announcement));
    let nodes: Vec<_> = noticed.map(|entry| &entry.node).collect();
    let name = round.name();
    let Some(first) = nodes.first() else { return Vec::new() };
    let nodes = format_list(&nodes);
    if round.date.is_none() {
        return vec![format!(
            "{nodes}: customers would notice the update and have to be told first, so the rolling update waits before \
             {first} until it has a date: pitlane update reschedule {name} --at TIME"
        )];
    }
    let emails = format!(
        "{nodes}: customers would notice the update; once it is approved, each gets one announcement for all nodes: \
         pitlane customers preview {name}"
    );
    [emails].into_iter().chain(short_notice_warning(round, view)).collect()
}

/// Warns if customers who were not told yet have been promised more notice than the date leaves.
fn short_notice_warning(round: &Round, view: &DecisionView) -> Option<String> {
    let announcement = round.announcement.clone().unwrap_or_else(|| RoundAnnouncement::new(NO_CASE));
    let work = AnnouncedWork::of_round(round, &announcement, None, view);
    let mut guests = GuestEffects::new();
    round.nodes_to_drain().for_each(|entry| add_worse_effects(&mut guests, guest_effects_of_node(entry, view)));
    let audience =
        AffectedCustomers::from_guests(&guests, view.state.owner_hints_of(round), &work, view)?.for_display()?;

    let told = work.current_correspondences(view);
    let interrupted = audience.recipients().filter(|owner| worst_harm(&owner.guests) > GuestHarm::Nothing);
    let promises = interrupted
        .filter(|owner| !told.contains_key(&owner.customer.id))
        .filter_map(|owner| owner.customer.promised_notice_period);
    let broken: Vec<Period> = promises.filter(|notice| notice.0 > work.time_until_start(view.now)).collect();
    let longest = format_in_days(*broken.iter().max()?);

    let remedy = match &round.schedule {
        Some(schedule) => format!("give schedule {} a plan_ahead of more than {longest}", schedule.name),
        None => "choose a later date".to_owned(),
    };
    Some(format!(
        "the date is nearer than the notice of up to {longest} that was promised to {}, so the rolling update waits for \
         their answers; {remedy}",
        format_count(broken.len(), "customer")
    ))
}

fn describe_held_flags(case: &Case) -> String {
    let flags = [(case.owed.noout.is_some(), "noout"), (case.owed.maintenance.is_some(), "HA maintenance")];
    let held: Vec<&str> = flags.into_iter().filter(|(held, _)| *held).map(|(_, flag)| flag).collect();
    if held.is_empty() { "is open".to_owned() } else { format!("holds {}", format_list(held)) }
}
