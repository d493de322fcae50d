//! Tells customers and the status page about a round as one piece of work, whatever the number of its nodes.

use pitlane_model::case::{Case, Phase};
use pitlane_model::customers::{GuestEffects, OwnerHint, RoundOwnerHints, worst_harm};
use pitlane_model::ids::{CaseId, Person};
use pitlane_model::journal::{CustomerEvent, JournalEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::observation::ReadPlan;
use pitlane_model::plan::PlanEffect;
use pitlane_model::record::Record as _;
use pitlane_model::rounds::{Round, RoundAnnouncement, RoundNode, RoundPlanState};
use pitlane_model::rules::{AutomationMode, MANUAL_POLICY};
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::status_page::maintenance::{
    MaintenanceChange, MaintenanceStage, MaintenanceUpdate, PublicMaintenance,
};
use pitlane_model::wait::{CustomerWait, Wait};

use super::announcement_notices::add_customer_notices;
use super::obstacles::restart_pauses;
use super::public_progress::RoundOutline;
use super::round_turn::RoundContext;
use crate::features::case_context::CaseContext;
use crate::features::customers::{
    AffectedCustomers, AnnouncedWork, customer_outlook, guest_effects_of_node, round_announcing_case, write_due_letters,
};
use crate::features::status_page::{PublicProgress, next_maintenance_update};
use crate::view::{DecisionView, Reading, is_time_unknown};

/// The most guests that one observation reads for each of two reasons: their owner was never read, or is unknown.
const OWNER_READS_MAX: usize = 25;

/// Publishes what has changed in this turn, and writes the letters that are due. Call it after the cases are decided,
/// also for a round that has ended in this turn.
pub(crate) fn announce_round(
    context: &mut RoundContext,
    cases: &[CaseContext],
    next_case_id: &mut u64,
    decision: &mut TurnDecision,
) {
    let view = context.view;
    for case in cases.iter().filter(|case| round_announcing_case(&case.case, view).is_some()) {
        adopt_effect_of_case(&mut context.round, case);
    }
    let hints = update_owner_hints(&context.round, view, decision);

    // Without a status page, nothing is announced.
    if !view.rules.public {
        return;
    }

    let round = &mut context.round;
    let drains_nodes = round.latest_plan().is_some() && round.nodes_to_drain().next().is_some();
    if round.announcement.is_none() && drains_nodes && !round.status.has_ended() {
        round.announcement = Some(RoundAnnouncement::new(CaseId(*next_case_id)));
        *next_case_id += 1;
    }

    let Some(mut announcement) = round.announcement.clone() else { return };
    let open: Vec<Case> = cases.iter().filter(|one| one.case.is_open()).map(|one| one.case.clone()).collect();
    let events = publish_progress(&context.round, &mut announcement, hints.as_ref(), &open, view, decision);
    context.round.announcement = Some(announcement);
    events.into_iter().for_each(|event| context.record_event(event));
}

/// Returns the events for the round's journal.
fn publish_progress(
    round: &Round,
    announcement: &mut RoundAnnouncement,
    hints: Option<&RoundOwnerHints>,
    cases: &[Case],
    view: &DecisionView,
    decision: &mut TurnDecision,
) -> Vec<JournalEvent> {
    let published = view.state.maintenances.iter().find(|known| known.case == announcement.number);
    let outline = RoundOutline::new(round, published.map(|published| published.latest), cases, view);
    let is_approved = !round.status.has_ended() && matches!(round.plan, RoundPlanState::Approved(_));
    let all_guests = outline.guest_effects(|_| true);
    let announced_guests = is_approved.then(|| outline.guest_effects(|entry| may_announce_node(round, entry)));
    let progress = outline.public_progress(announced_guests.as_ref().map(worst_harm));
    let work = AnnouncedWork::of_round(round, announcement, is_approved.then(|| all_guests.clone()), view);
    let find_owners = |guests: &GuestEffects| AffectedCustomers::from_guests(guests, hints, &work, view);

    let owners = if round.status.has_ended() { None } else { find_owners(&all_guests) };
    let outlook =
        owners.map(|found| found.map(|audience| customer_outlook(&work, &progress.first_update, &audience, view)));
    // If unknown, the recorded list of guests without an owner stays.
    if let (Some(Ok(outlook)), Some(rules)) = (&outlook, &view.rules.customers) {
        announcement.unowned = work.unowned_guests_holding_work(&outlook.unowned, rules);
        decision.display.outlooks.insert(work.number, outlook.clone());
    }

    let is_waiting = progress.stage == MaintenanceStage::Announced;
    if is_waiting && is_announcing_muted(view) {
        return Vec::new();
    }
    let maintenance = match published {
        Some(published) => update_maintenance(published, &progress, announcement, view),
        None => {
            let Some(latest) = first_public_update(round, &outline, &progress) else { return Vec::new() };
            PublicMaintenance { case: work.number, earlier: Vec::new(), latest }
        }
    };

    if published != Some(&maintenance) {
        decision.records.push(maintenance.to_write());
    } else if is_approved && let Some(outlook) = &outlook {
        // In a turn that publishes something, the stored letters and answers are about to be outdated.
        add_customer_notices(round, &work, outlook, cases, view, decision);
    }

    let audience =
        announced_guests.as_ref().and_then(find_owners).and_then(|found| found.if_known("the letters stay due"));
    write_due_letters(&work, &maintenance.latest, audience.as_ref(), view, decision)
}

/// A round without a date stops before a node that customers would notice, so it must not tell them that it begins.
fn may_announce_node(round: &Round, entry: &RoundNode) -> bool {
    round.date.is_some()
        || entry.work_began_at.is_some()
        || entry.plan.as_ref().is_some_and(|plan| !plan.needs_announcement)
}

/// The update with which an approved round becomes public, once it has a date or drains a node.
fn first_public_update(round: &Round, outline: &RoundOutline, progress: &PublicProgress) -> Option<MaintenanceUpdate> {
    let harm = progress.harm?;
    let is_due = outline.is_draining() || (round.date.is_some() && outline.has_nodes_to_drain());
    is_due.then_some(MaintenanceUpdate { harm, ..progress.first_update })
}

/// The published maintenance with this turn's update, if there is one.
fn update_maintenance(
    published: &PublicMaintenance,
    progress: &PublicProgress,
    announcement: &mut RoundAnnouncement,
    view: &DecisionView,
) -> PublicMaintenance {
    let mut maintenance = published.clone();
    if let Some(update) = next_maintenance_update(published, progress, view) {
        if update.change == MaintenanceChange::Moved {
            // An operator's decision to go on without answers was for the old date.
            announcement.waived_at = None;
        }
        maintenance.add_update(update);
    }
    maintenance
}

/// Work that waits for its date publishes nothing in observe mode. Nor does it while the time is unknown, unless an
/// operator has made a request.
fn is_announcing_muted(view: &DecisionView) -> bool {
    let policy = view.rules.find_policy(&MANUAL_POLICY.into());
    policy.is_some_and(|policy| view.rules.effective_mode(policy) == AutomationMode::Observe)
        || (view.state.requests.is_empty() && is_time_unknown(view))
}

/// Replaces what the round expected of a node by the approved plan of its case, since guests come and go.
fn adopt_effect_of_case(round: &mut Round, context: &CaseContext) {
    let case = &context.case;
    let view = context.view;
    let Some((_, Some(plan))) = context.verdict_with_plan.as_ref().filter(|_| context.approved) else { return };
    let entry = round.nodes.iter_mut().find(|entry| entry.cases.contains(&case.id));
    let Some(node_plan) = entry.and_then(|entry| entry.plan.as_mut()) else { return };

    let mut effect =
        PlanEffect::from_plan(plan, view.cluster().if_known("a plan is only made in a turn that sees the cluster"));
    let mut pauses = restart_pauses(plan, view);
    // A drain that is planned again lacks the guests that have left, and counts only once it may go on.
    if case.schedule.begun_at.is_some_and(|at| at < view.now) {
        if !matches!(case.phase, Phase::Draining { .. }) {
            return;
        }
        for (id, earlier) in node_plan.effect.iter().flat_map(|effect| &effect.guests) {
            effect.guests.entry(*id).or_insert_with(|| earlier.clone());
        }
        pauses.extend(&node_plan.restart_pauses);
    }

    // The memory figures change in every turn, and are no reason to store the round again.
    if node_plan.effect.as_ref().is_none_or(|known| known.guests != effect.guests) {
        node_plan.effect = Some(effect);
        node_plan.restart_pauses = pauses;
    }
    node_plan.idle = false;
    node_plan.needs_announcement |= matches!(case.wait, Some(Wait::Customer(CustomerWait::WorkNotAnnounced { .. })));
}

/// Stores what this turn has read about the owners of the round's guests, and returns all that is known.
fn update_owner_hints(round: &Round, view: &DecisionView, decision: &mut TurnDecision) -> Option<RoundOwnerHints> {
    let stored = view.state.owner_hints_of(round);
    let Some(rules) = view.rules.customers.as_ref().filter(|_| !round.status.has_ended()) else {
        decision.records.extend(stored.map(RoundOwnerHints::to_removal));
        return None;
    };

    let mut hints =
        stored.cloned().unwrap_or_else(|| RoundOwnerHints { round: round.key(), guests: Default::default() });
    let being_planned = round.preparation.pass.iter().flat_map(|pass| &pass.nodes);
    for id in
        round.remaining_nodes().chain(being_planned).flat_map(|entry| guest_effects_of_node(entry, view).into_keys())
    {
        // If unknown, what is recorded stays.
        if let Ok(detail) = view.guest_detail(id) {
            hints.guests.insert(id, OwnerHint::from_detail(detail, rules));
        }
    }

    if stored != Some(&hints) {
        decision.records.push(hints.to_write());
    }
    Some(hints)
}

/// Asks for the interrupted guests whose owner was never read, and for those whose owner an operator may be adding.
pub(crate) fn plan_owner_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    for round in state.unfinished_rounds() {
        let (Some(announcement), Some(hints)) = (&round.announcement, state.owner_hints_of(round)) else { continue };
        let plans = round.nodes_to_drain().filter_map(|entry| entry.plan.as_ref());
        let unread = plans.flat_map(|plan| plan.downtime.0.keys()).filter(|id| !hints.guests.contains_key(id));
        read_plan.guests.extend(unread.take(OWNER_READS_MAX).chain(announcement.unowned.iter().take(OWNER_READS_MAX)));
    }
}

/// Whether a request to proceed with this case number is meant for the round: it is the number of its announcement, or
/// that of a node's case which waits for answers to the announcement.
pub(crate) fn is_request_to_proceed_for_round(context: &RoundContext, number: CaseId, is_emergency: bool) -> bool {
    let case = context.view.state.cases.iter().find(|case| case.id == number);
    let waiting = case.filter(|case| matches!(case.phase, Phase::Preparing { .. }) && !is_emergency);
    let announcing = waiting.and_then(|case| round_announcing_case(case, context.view));
    let announced = announcing.filter(|(round, _)| round.date.is_some()).map(|(_, announcement)| announcement.number);
    context.round.announcement_number() == Some(announced.unwrap_or(number))
}

/// Lets the round go on without the answers that an operator may waive.
///
/// # Errors
/// The round has asked nobody, `reason` is empty, or the request is for an emergency.
pub(crate) fn waive_missing_answers(
    context: &mut RoundContext,
    operator: &Person,
    reason: &str,
    is_emergency: bool,
) -> Result<(), Message> {
    let name = context.round_name();
    if is_emergency {
        return Err(message!(
            "--emergency applies to the one node that waits: [pitlane proceed NODE --emergency --reason WHY]; \
             [pitlane update reschedule {name} --at TIME] moves the whole rolling update"
        ));
    }
    if reason.trim().is_empty() {
        return Err(message!("a reason is needed: [pitlane proceed {name} --reason TEXT]"));
    }

    let has_asked = context.round.date.is_some() && context.round.plan.was_approved();
    if context.view.rules.customers.is_none() {
        return Err(message!("rolling update {name} waits for no answer; see [pitlane update show {name}]"));
    }
    let announcement = context.round.announcement.as_mut().filter(|_| has_asked).ok_or_else(|| {
        message!("rolling update {name} waits for no answer: customers are asked when it has a date and is approved")
    })?;

    announcement.waived_at = Some(context.view.now);
    announcement.waived_guests.extend(&announcement.unowned);
    context.record_event(CustomerEvent::AnswersWaived { by: operator.clone(), reason: reason.to_owned() });
    Ok(())
}
