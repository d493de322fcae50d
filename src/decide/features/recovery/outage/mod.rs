//! Processes the outages in one turn: detects new ones, notifies the operators, and deletes each outage once its
//! failback is complete.
//!
//! In: the observation and operators' requests. Out: the stored outages, their journal entries and their announcements.
//! It may use every module of the recovery except `instructions`.

mod announcements;
mod chosen_backup;
mod deviations;
mod failure_reports;
mod lost_quorum;
mod never_off;
mod node_answers;
mod old_approvals;
mod progress;
mod rebooted_nodes;
mod record;
mod requests;
mod revisions;
mod skipped_guests;
mod work_by_hand;

use std::time::Duration;

pub(super) use announcements::recovery_forecast_for_customers;
pub(super) use chosen_backup::{list_backup_options, suggest_backup_choice};
use lost_quorum::{expire_power_off_confirmations, missing_since};
pub(super) use lost_quorum::{lost_quorum_advice, quorum_advice_if_node_died};
use never_off::track_takeovers;
use node_answers::discard_refuted_evidence;
pub use node_answers::plan_node_probes;
use pitlane_model::case::Phase;
use pitlane_model::ids::NodeName;
use pitlane_model::journal::{JournalEvent, RecoveryEvent};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::on_off::OnOff;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{NodeAvailability, Outage, RestoreResult};
use pitlane_model::request::RequestKind;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::time::{Period, age_at, time_before};
use pitlane_model::wait::{DrainWait, Wait};
pub(super) use progress::guest_ha_state;
use rebooted_nodes::{add_outages_of_rebooted_nodes, has_unstarted_guest, rebooted_nodes_with_guests_down};
use record::{give_up_deleted_guests, journal_guests_moved_back, link_case, link_closed_case, needs_end_entry};
pub(crate) use requests::apply_recovery_request;
pub(super) use requests::has_stopped_with_fault;
pub(crate) use revisions::facts_of_recovery_request;
pub(super) use work_by_hand::find_node_with_unproven_restore;

use super::execution::{has_work_left, run_approved_recoveries};
use super::failback::{
    advance_failback, failback_advice, has_active_replication, is_delaying_drain, needs_manual_failback,
    report_guests_left_stopped,
};
use super::notices::{notify_replication_reversal, record_outage_event};
use super::plan::{
    RecoveryCapacity, RecoveryFacts, add_missing_restore_plans, fill_missing_owners, improve_waiting_plans,
    is_incident_shared, record_disks_intact_at_home, unowned_guests, update_wait_for_backup_lists,
};
use super::power::advance_power_order;
use crate::features::case_context::CaseContext;
use crate::gate::ClearedActions;
use crate::rules::node_off::{
    is_awaiting_first_bmc_reading, name_of_source_proving_power_off, verified_power_state_or_reason,
};
use crate::rules::placement::storages::inactive_storages;
use crate::view::{DecisionView, LastReading};

/// How long an outage must last before it is reported. Corosync occasionally drops a member for a few seconds, and
/// storages are listed late after a boot.
const ANNOUNCE_AFTER: Duration = Duration::from_secs(60);
/// The same if the node is back. Proxmox starts its guests one after another.
const ANNOUNCE_UNSTARTED_AFTER: Duration = Duration::from_secs(150);
/// How long Proxmox still lists a storage as available after the storage last reported. A storage outage is backdated
/// by this time.
const STORAGE_STATUS_TTL: Duration = Duration::from_secs(300);
/// If no operator has begun the recovery, guests that are still off this long after the node's return are assumed to be
/// off on purpose.
const GUEST_START_GRACE: Duration = Duration::from_secs(3600);
/// How long an outage is kept for its failback. After that, red cards report any replication job that is still
/// disabled.
const MAX_FAILBACK_TIME: Duration = Duration::from_secs(7 * 24 * 3600);
/// An outage shortens the interval between turns only until it is this old.
const MAX_FAST_POLLING_TIME: Duration = Duration::from_secs(2 * 24 * 3600);

pub(crate) struct OutageTracker<'a> {
    pub(super) view: &'a DecisionView<'a>,
    /// `None` if the recovery catalog was not read in this turn.
    pub(super) facts: Option<RecoveryFacts<'a>>,
    /// The outages, oldest first.
    pub outages: Vec<Outage>,
}

pub fn needs_recovery_catalog(state: &StoredState, cluster: Option<&ClusterSnapshot>) -> bool {
    !state.outages.is_empty()
        || !state.takeovers.is_empty()
        || state.requests.iter().any(|request| matches!(request.ask, RequestKind::Recovery(_)))
        || cluster.is_some_and(|cluster| nodes_with_possible_outage(cluster).next().is_some())
        || cluster.is_some_and(|cluster| rebooted_nodes_with_guests_down(cluster).next().is_some())
}

fn nodes_with_possible_outage(cluster: &ClusterSnapshot) -> impl Iterator<Item = &NodeName> {
    let failing =
        cluster.nodes.keys().filter(|node| !cluster.is_online(node) || !inactive_storages(node, cluster).is_empty());
    failing.filter(|node| cluster.guests_on(node).next().is_some())
}

impl<'a> OutageTracker<'a> {
    /// Updates the stored outages with this turn's observation of nodes, storages and guests.
    pub(crate) fn from_observation(view: &'a DecisionView<'a>, decision: &mut TurnDecision) -> Self {
        let facts = view
            .seen
            .recovery_catalog
            .last_known("the stored outages stay as they are")
            .map(|catalog| RecoveryFacts::new(catalog, view));

        // A parked file must not be forgotten because recovery was switched off meanwhile.
        let is_kept = |outage: &&Outage| view.rules.recovery.enabled || outage.has_unfinished_changes();
        let mut outages: Vec<_> = view.state.outages.iter().filter(is_kept).cloned().collect();

        // If unknown, the stored outages stay as they are.
        if let (Some(facts), Ok(cluster)) = (&facts, view.ensure_guests_visible().and(view.cluster())) {
            // Even without guests, such a node needs an outage, which holds the evidence that it is off.
            let taken_from = view.state.takeovers.iter().map(|takeover| &takeover.node);
            let watched: Vec<&NodeName> =
                taken_from.filter(|node| cluster.nodes.get(*node).is_some_and(|row| !row.online)).collect();
            for node in nodes_with_possible_outage(cluster).chain(watched.iter().copied()) {
                if !outages.iter().any(|outage| &outage.node == node && !outage.only_failback_remains()) {
                    let since = if cluster.is_online(node) {
                        time_before(view.now, STORAGE_STATUS_TTL)
                    } else {
                        missing_since(view)
                    };
                    outages.push(Outage::new(node.clone(), since));
                }
            }

            for outage in &mut outages {
                progress::update_outage(outage, cluster, facts, decision);
            }
            outages.iter_mut().for_each(|outage| update_wait_for_backup_lists(outage, facts));

            // An outage that nobody has been told about is dropped silently once no guest is down because of it.
            outages.retain(|outage| {
                outage.response.is_reported()
                    || (outage.is_cause_present() && outage.guests_still_down().next().is_some())
                    || watched.contains(&&outage.node)
                    || has_unstarted_guest(outage, cluster, facts)
            });
            add_outages_of_rebooted_nodes(&mut outages, cluster, facts);
        }

        expire_power_off_confirmations(&mut outages, view);
        discard_refuted_evidence(&mut outages, view);
        track_takeovers(&outages, view, decision);
        Self { view, facts, outages }
    }

    /// Completes the plans, writes journal entries and links each case to its outage. Call it after the requests are
    /// applied. Without `actions`, no plan is carried out.
    pub(crate) fn advance_outages(
        &mut self,
        contexts: &mut [CaseContext],
        mut actions: Option<&mut ClearedActions>,
        decision: &mut TurnDecision,
    ) {
        link_outages_to_cases(&mut self.outages, contexts, self.facts.as_ref());
        delay_drains_during_failback(&self.outages, contexts);

        if let Some(actions) = actions.as_deref_mut() {
            for outage in &mut self.outages {
                advance_power_order(outage, actions, self.facts.as_ref(), self.view, decision);
            }
        }

        // If unknown, no plan is made or carried out: both need the guest list and the catalog.
        let (Some(facts), Ok(cluster)) = (&self.facts, self.view.cluster()) else { return };

        update_plans(&mut self.outages, cluster, facts, decision);
        improve_waiting_plans(&mut self.outages, facts);
        for outage in &mut self.outages {
            record_disks_intact_at_home(outage, facts);
        }

        let Some(actions) = actions else { return };
        run_approved_recoveries(&mut self.outages, actions, facts, decision);
        for outage in &mut self.outages {
            advance_failback(outage, actions, facts, decision);
        }
        report_guests_left_stopped(&mut self.outages, cluster, facts, decision);
    }

    pub(crate) fn has_running_power_order(&self) -> bool {
        self.outages.iter().any(Outage::has_running_power_order)
    }

    /// Whether a failback has ended a migration or chosen the next in this turn. Its next step needs only a new reading.
    pub(crate) fn has_failback_advanced(&self) -> bool {
        let moving_guest = |outage: &Outage| outage.failback.current.as_ref().map(|migration| migration.job.guest);
        self.outages.iter().filter(|outage| outage.failback.is_running()).any(|outage| {
            let stored = self.view.state.outages.iter().find(|stored| stored.key() == outage.key());
            stored.is_some_and(|stored| moving_guest(stored) != moving_guest(outage))
        })
    }

    /// Writes the customer announcements and the outage records. Call it after the cases are decided. Returns `true` if
    /// the next turn should come soon.
    pub(crate) fn finish_turn_and_report_if_busy(mut self, decision: &mut TurnDecision) -> bool {
        if let Some(facts) = &self.facts {
            for n in 0..self.outages.len() {
                let (earlier, rest) = self.outages.split_at_mut(n);
                announcements::announce_outage(&mut rest[0], earlier, facts, decision);
            }
            // If unknown, the stored outages stay as they are.
            if let Ok(cluster) = self.view.ensure_guests_visible().and(self.view.cluster()) {
                self.outages.retain(|outage| !is_outage_finished(outage, cluster, facts));
            }
        }

        for outage in &mut self.outages {
            link_closed_case(outage, self.view);
        }
        for outage in self.outages.iter().filter(|outage| outage.response.was_begun()) {
            let unowned = unowned_guests(outage, self.view);
            if !unowned.is_empty()
                && let Some(case) = outage.case
            {
                decision.display.outlooks.entry(case).or_default().unowned = unowned;
            }
        }

        let counts = &self.view.state.card_counts;
        decision
            .records
            .extend((!self.view.rules.recovery.enabled && counts.read_at.is_some()).then(|| counts.to_removal()));
        let before = &self.view.state.outages;
        let gone = before.iter().filter(|old| self.outages.iter().all(|outage| outage.key() != old.key()));
        decision.records.extend(gone.map(Outage::to_removal));
        decision.records.extend(self.outages.iter().filter(|outage| !before.contains(outage)).map(Outage::to_write));

        self.outages.iter().any(|outage| {
            outage.lines.iter().any(|restore| restore.execution.run.is_some())
                || outage.failback.is_running()
                || ((outage.guests_settled_at.is_none() || has_work_left(outage))
                    && age_at(self.view.now, outage.since) < MAX_FAST_POLLING_TIME)
        })
    }
}

/// Links each outage to the case of its node, and tells that case which guests it must leave alone.
fn link_outages_to_cases(outages: &mut [Outage], contexts: &mut [CaseContext], facts: Option<&RecoveryFacts>) {
    for outage in outages.iter_mut().filter(|outage| !outage.only_failback_remains()) {
        let context = contexts.iter_mut().find(|context| {
            context.case.node == outage.node && (context.case.is_holding_node() || outage.case == Some(context.case.id))
        });
        let Some(context) = context else { continue };

        link_case(outage, context.case.id);
        context.guests_down_in_ongoing_outage = outage
            .is_cause_present()
            .then(|| outage.guests_still_down().map(|restore| restore.recovery_info.guest).collect());

        // The case must not migrate such a guest back: that would harm its old disks, or fail.
        for restore in outage.lines.iter().filter(|restore| needs_manual_failback(restore, facts)) {
            context.case.owed.guests.remove(&restore.recovery_info.guest);
        }
    }
}

fn update_plans(outages: &mut [Outage], cluster: &ClusterSnapshot, facts: &RecoveryFacts, decision: &mut TurnDecision) {
    // The ledger of the free capacity goes through all guests.
    if outages.is_empty() {
        return;
    }

    let mut capacity = RecoveryCapacity::new(facts);
    reserve_capacity_or_reset_plans(outages, &mut capacity);
    for outage in outages {
        if outage.guests_settled_at.is_none() {
            fill_missing_owners(outage, facts);
        }
        if outage.is_cause_present() {
            update_outage_plan(outage, &mut capacity, facts);
        }
        give_up_deleted_guests(outage, facts.view);

        journal_guests_moved_back(outage, cluster, facts.view, decision);
        journal_outage_changes(outage, facts, decision);
        if outage.is_reported_or_in_recovery() && outage.is_cause_present() {
            for restore in outage.lines.iter().filter(|restore| has_active_replication(restore, facts)) {
                notify_replication_reversal(outage, restore, facts.view, decision);
            }
        }
    }
}

fn delay_drains_during_failback(outages: &[Outage], contexts: &mut [CaseContext]) {
    for context in contexts {
        if outages.iter().any(|outage| is_delaying_drain(outage, context))
            && let Phase::Preparing { shown, .. } = &mut context.case.phase
        {
            *shown = None;
            context.reason_not_to_start =
                Some(Wait::Drain(DrainWait::RecoveryOpen { node: context.case.node.clone() }));
        }
    }
}

/// Reserves what the existing plans need. A plan that may still change is reset if its target has become unusable.
fn reserve_capacity_or_reset_plans(outages: &mut [Outage], capacity: &mut RecoveryCapacity) {
    for outage in outages.iter_mut().filter(|outage| outage.is_cause_present()) {
        for restore in &mut outage.lines {
            if restore.may_be_replanned() && !capacity.is_target_still_usable(restore) {
                restore.reset_restore_plan();
            }
            capacity.reserve_capacity_for_open_restore(restore);
        }
    }
}

/// Plans the guests that have no restore plan. Their order changes only when guests join the outage.
fn update_outage_plan(outage: &mut Outage, capacity: &mut RecoveryCapacity, facts: &RecoveryFacts) {
    let stored = facts.view.state.outages.iter().find(|old| old.key() == outage.key());
    let grown = stored.is_none_or(|old| old.lines.len() != outage.lines.len() || !old.is_cause_present());
    add_missing_restore_plans(outage, capacity, facts, grown);
    record_disks_intact_at_home(outage, facts);
    if outage.guests_still_down().any(|restore| restore.forecast.is_none()) {
        let back = announcements::recovery_forecast_for_customers(outage, &[], facts);
        for restore in outage.lines.iter_mut().filter(|restore| restore.progress.is_open()) {
            let failed_at = restore.failure_time(outage.since);
            restore.forecast = restore.forecast.or(back
                .get(&restore.recovery_info.guest)
                .map(|at| Period::rounded_up_to_minutes(age_at(*at, failed_at))));
        }
    }
}

fn journal_outage_changes(outage: &mut Outage, facts: &RecoveryFacts, decision: &mut TurnDecision) {
    let view = facts.view;
    let node = outage.node.clone();
    let has_returned_unreported = !outage.is_cause_present() && !outage.response.is_reported();
    let delay = if has_returned_unreported { ANNOUNCE_UNSTARTED_AFTER } else { ANNOUNCE_AFTER };
    if has_returned_unreported && outage.is_back_with_guests_running() {
        // Guests that run again need nobody. The page stays due, in case one of them stops.
        return;
    }

    let due = outage.unpaged_since.take_if(|since| age_at(view.now, *since) >= delay).is_some();
    if due && (outage.is_cause_present() || has_returned_unreported) && outage.guests_still_down().next().is_some() {
        if has_returned_unreported {
            // The headline says that the node is back, so that needs no notice of its own.
            outage.returned_at = Some(view.now);
        }
        outage.response.mark_reported();
        record_outage_event(
            outage,
            JournalEvent::Recovery(RecoveryEvent::OutageSeen { node, headline: outage.headline() }),
            view,
            decision,
        );
    }

    if outage.response.is_reported() {
        track_power_off_proof(outage, view, decision);
        track_outage_end(outage, facts, decision);
    }
}

/// Writes a journal entry when the node is proved to be off, and when that proof is lost.
fn track_power_off_proof(outage: &mut Outage, view: &DecisionView, decision: &mut TurnDecision) {
    let node = outage.node.clone();
    if outage.availability.power_off_confirmed_by().is_some()
        && verified_power_state_or_reason(&node, view) == Ok(OnOff::On)
    {
        outage.availability.clear_power_off_confirmation();
    }

    let proof = name_of_source_proving_power_off(outage, view);
    // After a restart the BMC has yet to answer, which does not mean that the proof is lost.
    if proof.is_none() && is_awaiting_first_bmc_reading(&node, view) {
        return;
    }

    let NodeAvailability::Offline { proof_journaled, .. } = &mut outage.availability else { return };
    let changed = *proof_journaled != proof.is_some();
    *proof_journaled = proof.is_some();
    if changed && outage.guests_still_down().next().is_some() {
        let what = match proof {
            Some(witness) => JournalEvent::Recovery(RecoveryEvent::GuestsProvedOff { node, witness }),
            None => JournalEvent::Recovery(RecoveryEvent::OffProofLost { node }),
        };
        record_outage_event(outage, what, view, decision);
    }
}

/// Writes one journal entry when the cause of the outage is gone, and another when no guest is down any more. Either
/// can come first.
fn track_outage_end(outage: &mut Outage, facts: &RecoveryFacts, decision: &mut TurnDecision) {
    let view = facts.view;
    let node = outage.node.clone();
    if outage.is_cause_present() {
        outage.returned_at = None;
    } else if outage.returned_at.is_none() {
        outage.returned_at = Some(view.now);
        record_outage_event(
            outage,
            JournalEvent::Recovery(RecoveryEvent::OutageCauseGone { node: node.clone() }),
            view,
            decision,
        );
    }

    if !outage.response.was_begun() && outage.returned_at.is_some_and(|at| age_at(view.now, at) >= GUEST_START_GRACE) {
        for restore in outage
            .lines
            .iter_mut()
            .filter(|restore| restore.progress.started_at().is_none() && restore.config_node == node)
        {
            restore.progress.end_if_open(RestoreResult::Skipped, view.now);
        }
    }

    if outage.guests_still_down().next().is_some() {
        outage.guests_settled_at = None;
    } else if needs_end_entry(outage, view) {
        outage.guests_settled_at = Some(view.now);
        let guests = outage.guest_outcomes(|guest| facts.rules.promised_recovery_time(guest));
        record_outage_event(outage, JournalEvent::Recovery(RecoveryEvent::OutageOver { node, guests }), view, decision);
    }
}

/// Whether the outage can be deleted. That is never so in the turn in which it ends.
fn is_outage_finished(outage: &Outage, cluster: &ClusterSnapshot, facts: &RecoveryFacts) -> bool {
    let now = facts.view.now;
    if outage.guests_settled_at.is_none_or(|at| at == now) {
        return false;
    }
    if outage.has_running_power_order() || outage.has_unfinished_changes() || outage.failback.is_running() {
        return false;
    }
    if is_incident_shared(outage, facts) {
        return false;
    }

    // A node that was removed from the cluster will not return.
    if !cluster.nodes.contains_key(&outage.node) {
        return true;
    }
    let Some(returned_at) = outage.returned_at else { return false };
    if age_at(now, returned_at) >= MAX_FAILBACK_TIME {
        return true;
    }

    // A skipped guest may still be started, which its owner, the status page and the report have to learn.
    if outage.response.was_begun() && !outage.existing_skipped_guests(Some(cluster)).is_empty() {
        return false;
    }
    outage.response.is_closed() || failback_advice(outage, cluster, facts).is_empty()
}
