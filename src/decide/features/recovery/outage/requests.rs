//! Applies operators' requests about a recovery.

use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::ids::{CaseId, GuestId, NodeName, Person};
use pitlane_model::journal::{JournalEntry, JournalEvent, RecoveryEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::PowerState;
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::RestoreProgress;
use pitlane_model::recovery::{GuestRecoveryInfo, Outage, OutageResponse, RecoveryRequest, RestoreResult, RestoreTest};
use pitlane_model::revision::LastDecision;
use pitlane_model::rules::MANUAL_POLICY;
use pitlane_model::state::TurnDecision;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::{format_guest_ids, format_list};
use pitlane_model::time::{Period, Time, age_at};

use super::OutageTracker;
use super::chosen_backup::record_backup_choice;
use super::failure_reports::{FailureReport, record_failure_report};
use super::lost_quorum::open_outage_without_quorum;
use super::progress::{reset_unstarted_plans, update_outage_cause, update_restore_estimates};
use super::record::link_case;
use super::revisions::record_decision;
use super::skipped_guests::{is_skipped, reopen_guest};
use super::work_by_hand::ensure_guest_may_be_back;
use super::work_by_hand::ensure_no_second_instance_at_boot;
use crate::features::case_context::CaseContext;
use crate::features::recovery::execution::{
    check_approval, ensure_no_job_runs, ensure_nothing_is_unfinished, record_approval, retry_guest,
    withdraw_approval_of_queued_guests,
};
use crate::features::recovery::failback::{guests_not_moved_back, order_failback, stop_failback};
use crate::features::recovery::notices::record_outage_event;
use crate::features::recovery::plan::RecoveryFacts;
use crate::features::recovery::power::{PowerRequest, accept_power_request};
use crate::features::recovery::restore_tests::{check_test_request, find_manually_tested_backup};
use crate::rules::capacity::last_listed_guest;
use crate::rules::node_off::{ensure_node_is_silent, verified_power_state_or_reason};
use crate::view::{DecisionView, LastReading};

/// A guest that stopped within this time before the outage may have stopped because of the fault.
const FAULT_STOP_WINDOW: Period = Period::mins(30);

/// The case that the request concerns, or the reason why the request is refused.
type RecoveryReply = Result<Option<CaseId>, Message>;

struct RecoveryRequestHandler<'r> {
    by: &'r Person,
    outages: &'r mut Vec<Outage>,
    facts: &'r RecoveryFacts<'r>,
    out: &'r mut TurnDecision,
}

pub(crate) fn apply_recovery_request<'a>(
    kind: &RecoveryRequest,
    operator: &Person,
    outages: &mut OutageTracker<'a>,
    contexts: &mut Vec<CaseContext<'a>>,
    next_case_id: &mut u64,
    decision: &mut TurnDecision,
) -> RecoveryReply {
    let case = carry_out_request(kind, operator, outages, contexts, next_case_id, decision)?;
    let last_decision = LastDecision { by: operator.clone(), at: outages.view.now };
    record_decision(kind, last_decision, &mut outages.outages);
    Ok(case)
}

fn carry_out_request<'a>(
    kind: &RecoveryRequest,
    operator: &Person,
    outages: &mut OutageTracker<'a>,
    contexts: &mut Vec<CaseContext<'a>>,
    next_case_id: &mut u64,
    decision: &mut TurnDecision,
) -> RecoveryReply {
    let OutageTracker { view, facts, outages: all } = outages;
    let facts = facts.as_ref().ok_or(message!(
        "the guests' saved configurations cannot be read, or recovery.enabled is false; [pitlane \
                              recovery] says which"
    ))?;
    let mut request = RecoveryRequestHandler { by: operator, outages: all, facts, out: decision };

    match kind {
        RecoveryRequest::Begin { node, storages } => {
            let (at, context, begun) = request.begin_recovery(node, storages, contexts, next_case_id, view)?;
            context.record_event(begun);
            request.outages[at].backups_requested_at = Some(view.now);
            Ok(Some(context.case.id))
        }
        RecoveryRequest::Approve { node, plan } => {
            let at = request.index_of_open_outage(node)?;
            let approval = check_approval(&request.outages[at], plan, operator, facts)?;
            // The backups are not read again here: the approval is for those in the plan.
            if !request.outages[at].response.was_begun() {
                let (.., begun) = request.begin_recovery(node, &[], contexts, next_case_id, view)?;
                // The case's own entries are written last, but this one has to precede those of the jobs.
                record_outage_event(&request.outages[at], begun, view, request.out);
            }
            record_approval(&mut request.outages[at], approval, operator, facts, request.out);
            Ok(request.outages[at].case)
        }
        RecoveryRequest::Retry { guest } => {
            // If unknown, the guest is in no open outage, which `retry_guest` reports.
            if let Ok((at, outage)) = find_guest_in_open_outage(request.outages, *guest)
                && is_skipped(&outage.lines[at])
            {
                return reopen_guest(outage, at, operator, facts, request.out);
            }
            retry_guest(request.outages, *guest, operator, facts, request.out)
        }
        RecoveryRequest::Failback { node, guests } => {
            let outage = find_newest_open_outage(request.outages, node)?;
            order_failback(outage, guests, operator, facts, request.out).map(|()| outage.case)
        }
        RecoveryRequest::Stop { node } => {
            let outage = find_newest_open_outage(request.outages, node)?;
            if outage.failback.is_running() {
                return stop_failback(outage, operator, facts, request.out).map(|()| outage.case);
            }
            let at = request.index_of_open_outage(node)?;
            withdraw_approval_of_queued_guests(&mut request.outages[at], operator, facts, request.out)
        }
        RecoveryRequest::Off { node, serial } => request.confirm_power_off(node, &sanitize_name(serial)),
        RecoveryRequest::Done { guest } => request.record_guest_result(*guest, RestoreResult::Marked, ""),
        RecoveryRequest::Skip { guest, reason } => request.record_guest_result(*guest, RestoreResult::Skipped, reason),
        RecoveryRequest::Failed { guest, reason, source } => {
            let report = FailureReport { guest: *guest, reason, source: source.as_deref(), by: operator };
            record_failure_report(&report, request.outages, facts, request.out)
        }
        RecoveryRequest::Choose { guest, backup } => {
            record_backup_choice(request.outages, *guest, backup, operator, facts, request.out)
        }
        RecoveryRequest::PowerOff { node, even_if_online, stop_guests } => {
            let may_stop = even_if_online.then(|| stop_guests.iter().copied().collect());
            let order = PowerRequest { node, to: OnOff::Off, by: operator, may_stop };
            accept_power_request(&order, request.outages, facts, request.out)
        }
        RecoveryRequest::PowerOn { node } => {
            let order = PowerRequest { node, to: OnOff::On, by: operator, may_stop: None };
            accept_power_request(&order, request.outages, facts, request.out)
        }
        RecoveryRequest::Close { node } => request.close_outage(node),
        RecoveryRequest::Test { guest } => {
            check_test_request(*guest, facts, request.out).map(|()| None).map_err(Message::from)
        }
        RecoveryRequest::Tried { guest, from, to, took } => request.record_restore_test(*guest, from, to, *took),
    }
}

/// Whether the guest counts as running once the recovery is begun, although it was off when its node failed.
pub(crate) fn has_stopped_with_fault(recovery_info: &GuestRecoveryInfo, outage_start: Time) -> bool {
    recovery_info.stopped_at.is_some_and(|at| age_at(outage_start, at) < FAULT_STOP_WINDOW.0)
}

fn find_newest_open_outage<'o>(outages: &'o mut [Outage], node: &NodeName) -> Result<&'o mut Outage, Message> {
    let closed = describe_closed_recovery(outages, |outage| &outage.node == node);
    let outage = outages.iter_mut().rev().find(|outage| &outage.node == node && !outage.response.is_closed());
    outage.ok_or_else(|| closed.unwrap_or_else(|| message!("{node} has no outage; [pitlane recovery] lists them")))
}

/// The index of the guest's line, and the newest open outage that has one.
pub(super) fn find_guest_in_open_outage(
    outages: &mut [Outage],
    guest: GuestId,
) -> Result<(usize, &mut Outage), Message> {
    let closed = describe_closed_recovery(outages, |outage| outage.find_restore(guest).is_some());
    let mut open = outages.iter_mut().rev().filter(|outage| !outage.response.is_closed());
    let found = open.find_map(|outage| {
        Some((outage.lines.iter().position(|restore| restore.recovery_info.guest == guest)?, outage))
    });
    found.ok_or_else(|| {
        closed.unwrap_or_else(|| message!("guest {guest} is in no plan; [pitlane recovery] lists the outages"))
    })
}

/// Says how to reopen the newest matching recovery that was closed with guests down; `None` if there is none.
fn describe_closed_recovery(outages: &[Outage], is_meant: impl Fn(&Outage) -> bool) -> Option<Message> {
    let outage = outages.iter().rev().find(|outage| outage.response.is_closed() && is_meant(outage))?;
    let node = &outage.node;
    let guests = outage.guests_left_down().collect::<Vec<_>>();
    (!guests.is_empty()).then(|| {
        message!(
            "the recovery of {node} was closed with {} down; to reopen it: [pitlane recovery begin {node}]",
            format_guest_ids(&guests)
        )
    })
}

/// Returns the node's case, opening one if necessary. A drain in progress becomes `Stranded`, because these guests
/// cannot be migrated.
fn open_or_strand_case<'t, 'a>(
    outage: &Outage,
    operator: &Person,
    contexts: &'t mut Vec<CaseContext<'a>>,
    next_case_id: &mut u64,
    view: &'a DecisionView<'a>,
) -> Result<&'t mut CaseContext<'a>, Message> {
    let stranded = Phase::Stranded { since: view.now, cancelled: None };
    let at = contexts.iter().position(|context| context.case.node == outage.node).unwrap_or(contexts.len());
    if at == contexts.len() {
        let policy = view
            .rules
            .find_policy(&MANUAL_POLICY.into())
            .ok_or("there is no policy manual; put policies/manual.yaml back")?;
        let origin = CaseOrigin::Person { by: operator.clone(), reason: outage.describe_failure(), yes: false };
        contexts.push(CaseContext::new(
            view,
            Case::new(CaseId(*next_case_id), outage.node.clone(), policy.name.clone(), origin, stranded, view.now),
        ));
        *next_case_id += 1;
    } else if contexts[at].case.is_updated_in_place() {
        contexts[at].case.give_up_update_in_place();
        contexts[at].case.phase = stranded;
    } else if matches!(
        contexts[at].case.phase,
        Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. }
    ) {
        contexts[at].case.phase = stranded;
        contexts[at].case.in_place = None;
    }

    Ok(&mut contexts[at])
}

impl RecoveryRequestHandler<'_> {
    fn current_outage_index(&self, node: &NodeName) -> Option<usize> {
        self.outages.iter().position(|outage| &outage.node == node && !outage.only_failback_remains())
    }

    fn index_of_open_outage(&self, node: &NodeName) -> Result<usize, Message> {
        let at = self.current_outage_index(node).filter(|at| !self.outages[*at].response.is_closed());
        at.ok_or_else(|| {
            describe_closed_recovery(self.outages, |outage| &outage.node == node).unwrap_or_else(|| {
                message!("no guest of {node} is known to be down; [pitlane recovery] lists the outages")
            })
        })
    }

    /// Confirms the outage and opens its case. Returns the outage's index, the case, and the entry for the journal.
    fn begin_recovery<'t, 'a>(
        &mut self,
        node: &NodeName,
        lost_storages: &[String],
        contexts: &'t mut Vec<CaseContext<'a>>,
        next_case_id: &mut u64,
        view: &'a DecisionView<'a>,
    ) -> Result<(usize, &'t mut CaseContext<'a>, JournalEvent), Message> {
        let at = self.declare_outage_returning_index(node, lost_storages)?;
        let outage = &mut self.outages[at];
        let context = open_or_strand_case(outage, self.by, contexts, next_case_id, view)?;
        link_case(outage, context.case.id);
        outage.response = OutageResponse::Begun { by: self.by.clone() };
        outage.unpaged_since = None;
        let begun = JournalEvent::Recovery(RecoveryEvent::RecoveryBegun {
            node: node.clone(),
            by: self.by.clone(),
            cause: outage.describe_cause(),
            guests: outage.guests_that_ran().count(),
            since: Some(outage.since),
        });
        Ok((at, context, begun))
    }

    /// Opens or updates the node's outage, declares `storages` lost, and returns the outage's index.
    fn declare_outage_returning_index(&mut self, node: &NodeName, lost_storages: &[String]) -> Result<usize, Message> {
        let view = self.facts.view;
        let at = self.current_outage_index(node);
        let cluster =
            view.cluster().map_err(|wait| message!("{wait}; [pitlane recovery {node}] shows the plan all the same"))?;
        let mut outage = at.map_or_else(|| Outage::new(node.clone(), view.now), |at| self.outages[at].clone());
        if at.is_none() && !cluster.nodes.contains_key(node) {
            return Err(message!(
                "{node} is not a node of the cluster; the nodes are {}",
                format_list(cluster.nodes.keys())
            ));
        }

        self.ensure_storages_exist(lost_storages)?;
        if lost_storages.iter().any(|name| !outage.storages_declared_lost.contains(name)) {
            outage.storages_declared_lost.extend(lost_storages.iter().cloned());
            reset_unstarted_plans(&mut outage);
        } else if let OutageResponse::Begun { by: first } = &outage.response {
            return Err(message!(
                "{first} has begun it already, and there is only one plan: [pitlane recovery {node}]"
            ));
        }

        update_outage_cause(&mut outage, cluster, self.facts);
        let reopened = outage.response.is_closed();
        outage.response.reopen();
        for restore in &mut outage.lines {
            if reopened {
                restore.progress.reopen_if_skipped();
            }
            restore.recovery_info.was_running |= has_stopped_with_fault(&restore.recovery_info, outage.since);
        }

        if !outage.is_cause_present() || outage.lines.iter().all(|restore| !restore.recovery_info.was_running) {
            return Err(message!(
                "no guest of {node} is known to be down; if a storage under them is lost, name it with --storage"
            ));
        }

        match at {
            Some(at) => self.outages[at] = outage,
            None => self.outages.push(outage),
        }
        Ok(at.unwrap_or(self.outages.len() - 1))
    }

    fn ensure_storages_exist(&self, names: &[String]) -> Result<(), Message> {
        // `NAME@NODE` is the catalog's key for one node's local backups, not the name of a storage.
        let known: Vec<_> = self.facts.cluster.stores.keys().filter(|name| !name.contains('@')).collect();
        let unknown: Vec<_> =
            names.iter().filter(|name| !known.contains(name)).map(|name| sanitize_name(name)).collect();
        if unknown.is_empty() {
            Ok(())
        } else {
            Err(message!("there is no storage {}; storages are {}", format_list(unknown), format_list(known)))
        }
    }

    fn confirm_power_off(&mut self, node: &NodeName, serial: &str) -> RecoveryReply {
        let view = self.facts.view;
        let fits = self.facts.rules.machines.get(node).and_then(|machine| machine.matches_serial(serial));
        if serial.is_empty() || serial == "SERIAL" {
            return Err(message!("enter the serial number that is printed on the server"));
        } else if fits == Some(false) {
            return Err(message!("{serial} is not the serial number of {node}; you may be at the wrong server"));
        } else if verified_power_state_or_reason(node, view) == Ok(OnOff::On) {
            return Err(message!("the BMC of {node} says that its power is on; switch it off first"));
        }

        let is_listed_online = view
            .seen
            .pve
            .first
            .last_known("the node must then be silent")
            .is_some_and(|cluster| cluster.is_online(node));
        // A node that is listed as online is refused below, with a message of its own.
        if !is_listed_online {
            ensure_node_is_silent(node, view).map_err(|wait| message!("{wait}; {}", wait.remedy()))?;
        }

        open_outage_without_quorum(node, self.outages, self.facts);
        let at = self.current_outage_index(node).filter(|at| self.outages[*at].is_node_offline());
        let outage = &mut self.outages[at.ok_or_else(|| {
            message!("no cluster with quorum lists {node} as offline with guests; [pitlane recovery {node}] tells more")
        })?];
        outage.availability.record_power_off_confirmation(self.by.clone());

        record_outage_event(
            outage,
            JournalEvent::Recovery(RecoveryEvent::PowerOffAttested {
                node: node.clone(),
                by: self.by.clone(),
                serial: serial.to_owned(),
            }),
            view,
            self.out,
        );
        Ok(outage.case)
    }

    /// Marks a guest as done or skipped.
    fn record_guest_result(&mut self, guest: GuestId, result: RestoreResult, reason: &str) -> RecoveryReply {
        let view = self.facts.view;
        let (at, outage) = find_guest_in_open_outage(self.outages, guest)?;
        ensure_no_job_runs(&outage.lines[at], outage, Some(result), view)?;
        if result == RestoreResult::Marked {
            ensure_guest_may_be_back(&outage.lines[at], outage, view)?;
        }

        let restore = &mut outage.lines[at];
        // The guest counts as recovered already, and keeps its recorded result and time.
        if result == RestoreResult::Marked && restore.recovered_at().is_some() {
            return Ok(outage.case);
        }

        // Its file is only parked, so it lives on somewhere else, with data that the plan says nothing about.
        if result == RestoreResult::Marked && last_listed_guest(guest, view).is_none() {
            restore.progress = RestoreProgress::Waiting;
        }
        let ended_at = restore.progress.running_since().unwrap_or(view.now);
        restore.progress.end_with(result, ended_at);

        let mark = if result == RestoreResult::Marked { "done" } else { "skipped" };
        let event = RecoveryEvent::RestoreMarked {
            guest,
            name: restore.recovery_info.name.clone(),
            by: self.by.clone(),
            mark: mark.to_owned(),
            reason: reason.to_owned(),
        };
        update_restore_estimates(outage, at, self.facts);
        record_outage_event(outage, event.into(), view, self.out);
        Ok(outage.case)
    }

    /// Closes the node's outage. That also undoes the declaration of a storage as lost, in case it was a mistake.
    fn close_outage(&mut self, node: &NodeName) -> RecoveryReply {
        let view = self.facts.view;
        let cluster = view.cluster().map_err(|wait| wait.message())?;
        let outage = find_newest_open_outage(self.outages, node)?;
        ensure_nothing_is_unfinished(outage)?;
        outage.lines.iter().try_for_each(|restore| ensure_no_second_instance_at_boot(restore, outage, view))?;

        let before = outage.clone();
        outage.storages_declared_lost.clear();
        if !outage.only_failback_remains() {
            update_outage_cause(outage, cluster, self.facts);
        }
        let whole = !outage.is_cause_present();
        if !whole && outage.response.was_begun() && outage.guests_still_down().next().is_some() {
            *outage = before;
            return Err(message!(
                "{}, and people wait for them; mark each as done or skip it first",
                outage.headline()
            ));
        }

        for restore in &mut outage.lines {
            let runs = cluster
                .guests
                .get(&restore.recovery_info.guest)
                .is_some_and(|row| &row.node == node && row.power == PowerState::Running);
            let end = if whole && runs {
                RestoreResult::AtHome
            } else if restore.progress.running_since().is_some() {
                RestoreResult::Elsewhere
            } else {
                RestoreResult::Skipped
            };
            restore.progress.end_if_open(end, view.now);
        }

        outage.response.close();
        record_outage_event(
            outage,
            JournalEvent::Recovery(RecoveryEvent::OutageClosed {
                node: node.clone(),
                by: self.by.clone(),
                away: guests_not_moved_back(outage, cluster),
            }),
            view,
            self.out,
        );
        Ok(outage.case)
    }

    fn record_restore_test(
        &mut self,
        guest: GuestId,
        source_storage: &str,
        target_storage: &str,
        duration: Option<Period>,
    ) -> RecoveryReply {
        let recovery_info = self.facts.guests.get(&guest).ok_or_else(|| {
            message!("guest {guest} has no recovery status; name the guest whose backup you restored")
        })?;
        let source_storage = source_storage.to_owned();
        let target_storage = target_storage.to_owned();
        let at = self.facts.view.now;
        self.ensure_storages_exist(&[source_storage.clone(), target_storage.clone()])?;
        if duration.is_some_and(|duration| duration < Period::secs(1) || duration > Period::hours(30 * 24)) {
            return Err(message!("write how long the restore took, between 1s and 30d, such as 12m30s"));
        }

        let tested = find_manually_tested_backup(recovery_info, &source_storage, at, self.facts);
        let trial = RestoreTest {
            guest,
            from: source_storage,
            to: target_storage,
            bytes: recovery_info.needs_of_backup(tested).copied_bytes,
            took: duration,
            at,
            by: self.by.clone(),
            automatic: None,
        };

        self.out.records.extend(trial.to_writes_with_history());
        self.out.notes.push(JournalEntry { at, case: None, what: RecoveryEvent::RestoreTried { trial }.into() });
        Ok(None)
    }
}
