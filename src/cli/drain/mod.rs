//! `pitlane drain NODE`: shows the verdict, asks at a terminal, requests the drain and follows it.

mod approval;
mod preview;

use std::time::Duration;

use approval::Consent;
use pitlane_model::api::views::{CaseView, ServiceStatus, VerdictWithPlan};
use pitlane_model::case::{Case, CaseOrigin, Handover, Phase};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::journal::{CaseEvent, JournalEvent};
use pitlane_model::message::{CommandWord, Message, message};
use pitlane_model::node_state::NodeCondition;
use pitlane_model::request::RequestKind;
use pitlane_model::rules::AutomationMode;
use pitlane_model::time::Period;
use pitlane_model::wait::list_shutdown_options;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::args::DEFAULT_TIMEOUT;
use super::case_runner::describe_how_other_cases_go_on;
use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::follow::{CaseFollower, WaitDeadline, WaitGoal, follow_case};
use super::request::{exit_for_verdict, print_acceptance, submit_and_await_acceptance};
use super::{DrainArgs, LoopTask, Printer, outcome, plan, question, verdict};

const OBSERVE_ONLY: Wait = Wait::Approval(ApprovalWait::ObserveOnly);
/// The clearance to power off follows the hand-over by a turn or two.
const CLEARANCE_WITHIN: Period = Period::secs(30);
const CLEARANCE_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// `--timeout` counts from the start of this call.
pub(crate) async fn run_drain(client: &ServiceClient, args: &DrainArgs, printer: Printer) -> CliResult {
    let drain = Drain::new(client, args, printer)?;
    let status = drain.deadline.run_before_deadline(client.fetch_status()).await?;
    drain.run(&status).await
}

/// At a terminal, shows the plan of a case that has just got its date, and asks. After a no, the case keeps waiting.
pub(crate) async fn offer_approval_for_date(
    client: &ServiceClient,
    args: &DrainArgs,
    id: CaseId,
    printer: Printer,
) -> Result<(), CliError> {
    let drain = Drain::new(client, args, printer)?;
    if drain.may_ask() { drain.ask_once_and_approve(id).await } else { Ok(()) }
}

struct Drain<'a> {
    client: &'a ServiceClient,
    args: &'a DrainArgs,
    printer: Printer,
    node: NodeName,
    deadline: WaitDeadline,
}

impl<'a> Drain<'a> {
    fn new(client: &'a ServiceClient, args: &'a DrainArgs, printer: Printer) -> Result<Self, CliError> {
        let node = super::parse_node_name(&args.node)?;
        Ok(Self { client, args, printer, node, deadline: WaitDeadline::from_timeout(args.wait.timeout) })
    }

    /// Whether the person at the terminal approves the plan, by answering a question.
    fn may_ask(&self) -> bool {
        self.printer.is_interactive() && !self.args.yes
    }

    fn needs_following(&self) -> bool {
        self.args.wait.wait || self.may_ask() || !self.client.has_service()
    }

    async fn run(&self, status: &ServiceStatus) -> CliResult {
        let Self { client, args, printer, node, .. } = self;
        let observes = status.mode == AutomationMode::Observe;
        if observes && !self.may_ask() {
            printer.print_hint(
                "Mode observe: nothing will be touched, also with --yes; the case only shows what would be done.",
            );
        }

        let open = self.fetch_open_case(status).await?;
        if let Some(case) = open.as_ref().filter(|case| !client.has_service() && case.belongs_to_round()) {
            let mut text = message!("{node} was not drained: case {} updates it.\n", case.id);
            text.extend(client.find_case_runner(node).describe_how_case_goes_on(case));
            return Err(CliError::new(CliExit::Refused, text.trim_end()));
        }
        if let Some(case) = open.as_ref().filter(|case| self.needs_following() && self.is_under_way(case)) {
            // The follower would wait in silence for a loop that does not answer.
            client.ensure_loop_does(LoopTask::Work(node.clone())).await?;
            printer.print_hint(format!("Case {} drains {node} already.", case.id));
            let mut follower = self.create_follower(case.id);
            follower.begin_at_current_phase();
            return self.follow_with_consent(follower, Consent::None).await;
        }
        let judged = self.deadline.run_before_deadline(self.fetch_plan()).await?;
        let judged = judged.for_manual_drain();
        if !judged.verdict.is_clear() && !args.when_clear {
            printer.print_prose(judged, || verdict::format_verdict_summary(&judged.verdict));
            printer.print_hint(self.describe_refusal(judged, open.as_ref(), status).await);
            return Ok(exit_for_verdict(&judged.verdict));
        }

        if let Some(case) = open.as_ref().filter(|case| self.may_ask() && is_returning_node_to_service(case)) {
            let mut text = message!("{node} was not drained: case {} must first return it to service.\n", case.id);
            text.extend(client.find_case_runner(node).describe_how_case_goes_on(case));
            return Err(CliError::new(CliExit::Refused, text.trim_end()));
        }

        self.warn_of_other_cases(status).await;
        if self.may_ask() && observes {
            return self.show_plan_in_observe_mode(judged);
        }
        if args.yes {
            print_warnings_for_yes(judged, self.needs_following(), *printer);
        }
        let scheduled = open.as_ref().filter(|case| case.schedule.pending_date().is_some());
        let consent = self.obtain_consent(judged, open.as_ref()).await?;
        let no_ticket = self.is_ticket_declined(open.as_ref(), status).await;
        let begins_early = scheduled.filter(|_| args.now || matches!(consent, Consent::ToPlan(_)));
        if matches!(consent, Consent::ToPlan(_)) {
            printer.print_hint("Reading the cluster once more, to see that the plan still holds.");
        }
        let accepted =
            self.request_drain(begins_early.map(|case| case.id), &consent, no_ticket).await.map_err(|error| {
                // The service refused because it could not see whether the node is a member.
                let is_unknown = error.exit == CliExit::Refused && exit_for_verdict(&judged.verdict) == CliExit::Unseen;
                if is_unknown { CliError::new(CliExit::Unseen, error.text) } else { error }
            })?;
        let Some(id) = accepted else { return Ok(CliExit::Done) };
        self.continue_after_acceptance(id, consent, observes).await
    }

    fn create_follower(&self, id: CaseId) -> CaseFollower<'_> {
        CaseFollower::new(self.client, id, WaitGoal::Drained, &self.deadline, self.printer)
    }

    async fn fetch_plan(&self) -> Result<VerdictWithPlan, CliError> {
        plan::fetch_plan(self.client, &self.node, &self.args.guests_to_shut_down()).await
    }

    /// The last lines below a NO.
    async fn describe_refusal(&self, judged: &VerdictWithPlan, open: Option<&Case>, status: &ServiceStatus) -> Message {
        let node = &self.node;
        if let Some(offer) = plan::offer_drain_with_shutdowns(judged, &self.list_options_to_repeat()) {
            return message!("{node} was not drained. {}", offer.trim_end());
        }
        if let Some(case) = open.filter(|case| case.is_holding_node()) {
            return message!("Case {} has {node} already; see [pitlane show {node}]", case.id);
        }

        // A waiting command would only keep the other node's case from going on.
        let is_other_node_out =
            status.nodes.iter().any(|other| other.node != *node && other.condition == NodeCondition::Out);
        if is_other_node_out && !self.client.has_service() {
            let other_cases = describe_how_other_cases_go_on(self.client, status, node).await;
            return message!("{node} was not drained.\n{other_cases}").trim_end();
        }
        self.describe_waiting_drain()
    }

    /// Without a service, this command advances no other node's case.
    async fn warn_of_other_cases(&self, status: &ServiceStatus) {
        if self.client.has_service() {
            return;
        }
        for other in status.cases.iter().filter(|case| case.node != self.node) {
            self.printer.print_hint(format!(
                "Case {} of {} is open too: {}.",
                other.id,
                other.node,
                other.phase_label()
            ));
        }

        let how_they_go_on = describe_how_other_cases_go_on(self.client, status, &self.node).await;
        if !how_they_go_on.is_empty() {
            self.printer.print_hint(how_they_go_on.trim_end());
        }
    }

    /// The case that a drain request means, which is the node's oldest.
    async fn fetch_open_case(&self, status: &ServiceStatus) -> Result<Option<Case>, CliError> {
        let ids = status.cases.iter().filter(|case| case.node == self.node).map(|case| case.id);
        let Some(id) = ids.min() else { return Ok(None) };
        let case = self.deadline.run_before_deadline(self.client.fetch_case(id)).await?.case;
        if self.client.has_service() || !matches!(case.phase, Phase::Stranded { .. }) {
            return Ok(Some(case));
        }
        // The failed node may be back, which only a loop that works on its case finds out.
        self.client.ensure_loop_does(LoopTask::Work(self.node.clone())).await?;
        Ok(Some(self.client.fetch_case(id).await?.case))
    }

    /// Whether the case needs no new request. A script that asks the service for a drained node is refused, but the
    /// command that was interrupted must be able to go on.
    fn is_under_way(&self, case: &Case) -> bool {
        if !self.args.guests_to_shut_down().is_subset(&case.guest_choices.shut_down) {
            return false;
        }
        match &case.phase {
            Phase::Draining { .. } => case.in_place.is_none(),
            Phase::HandedOver { handover: Handover::Drained { .. }, claim: None, cancelled: None, .. } => {
                !case.belongs_to_round() && (self.may_ask() || !self.client.has_service())
            }
            _ => false,
        }
    }

    /// Success must mean that the node may be switched off, because that is what people type next. A script that only
    /// waits for the service gets 0 at the hand-over, as the manual says.
    async fn ensure_safe_to_power_off(&self, id: CaseId) -> CliResult {
        if self.client.has_service() && !self.may_ask() {
            return Ok(CliExit::Done);
        }
        let deadline = WaitDeadline::from_timeout(CLEARANCE_WITHIN);
        loop {
            let view = self.client.fetch_case(id).await?;
            let Err(why) = &view.safe_to_power_off else { return Ok(CliExit::Done) };
            if deadline.has_passed() || view.case.wait.as_ref().is_some_and(Wait::needs_operator_action) {
                let text = message!("{} is not safe to power off: {why:stored}", self.node);
                return Err(CliError::new(CliExit::Refused, text));
            }
            tokio::time::sleep(CLEARANCE_POLL_INTERVAL).await;
        }
    }

    /// The options that were typed, except `--shut-down` and `--when-clear`.
    fn list_options_to_repeat(&self) -> Vec<CommandWord> {
        let DrainArgs { yes, now, reason, wait, .. } = self.args;
        let flags = [(*yes, "--yes"), (*now, "--now"), (wait.wait, "--wait")].into_iter().filter(|(is_set, _)| *is_set);
        let mut options: Vec<CommandWord> = flags.map(|(_, flag)| flag.into()).collect();
        if !reason.is_empty() {
            options.extend(["--reason".into(), CommandWord::Value(reason.clone())]);
        }
        if wait.timeout != DEFAULT_TIMEOUT {
            options.extend(["--timeout".into(), CommandWord::Value(wait.timeout.to_string())]);
        }
        options
    }

    fn describe_waiting_drain(&self) -> Message {
        let node = &self.node;
        let options = [list_shutdown_options(&self.args.guests_to_shut_down()), self.list_options_to_repeat()].concat();
        let purpose = if self.args.yes {
            "To start as soon as these obstacles are gone"
        } else {
            "To be asked as soon as these obstacles are gone (with --yes it starts unasked)"
        };
        message!("{node} was not drained. {purpose}:\n  [pitlane drain {node} --when-clear {options..}]")
    }

    fn show_plan_in_observe_mode(&self, judged: &VerdictWithPlan) -> CliResult {
        self.printer.print_prose(judged, || preview::format_drain_preview(judged));
        self.printer.print_hint(message!("{} was not drained: {OBSERVE_ONLY}; {}.", self.node, OBSERVE_ONLY.remedy()));
        Ok(CliExit::Waiting)
    }

    /// Asks for the drain, if there is a terminal and a plan. With `--when-clear` the question comes later.
    async fn obtain_consent(&self, judged: &VerdictWithPlan, open: Option<&Case>) -> Result<Consent, CliError> {
        let Some(plan) = judged.plan.as_ref().filter(|_| self.may_ask() && judged.verdict.is_clear()) else {
            return Ok(Consent::None);
        };
        let node = &self.node;
        let mut preview = preview::format_drain_preview(judged);
        let mut question = message!("Drain {node}?");
        if let Some(case) = open
            && let Some(date) = case.schedule.pending_date()
        {
            let begins = date.begins;
            preview.push(message!("This maintenance is planned for {begins}.\n"));
            if self.client.fetch_case(case.id).await?.situation.is_some_and(|it| it.customer_need().is_some()) {
                preview.push(message!("Customers object or want a call: [pitlane customers calls {}]\n", case.id));
            }
            question = message!("Drain {node} now, before that date?");
        }
        if !question::ask_yes_or_no(&preview, &question).await {
            let mut text = message!("{node} was not drained; nothing was changed");
            text.extend(open.map(|case| {
                message!(". Case {} stays open, and may still drain it. To end it: [pitlane cancel {node}]", case.id)
            }));
            return Err(CliError::new(CliExit::Refused, text));
        }
        Ok(Consent::ToPlan(Box::new(plan.clone())))
    }

    /// Work of one's own needs no technician, so the default is a ticket only for a fault or for planned work.
    async fn is_ticket_declined(&self, open: Option<&Case>, status: &ServiceStatus) -> bool {
        const QUESTION: &str = "Send the technician a ticket when the node is empty?";
        if !self.may_ask() || !status.has_ticket_system || open.is_some_and(|case| case.owed.work_order.is_some()) {
            return false;
        }
        if open.is_some_and(|case| !case.faults.is_empty() || case.schedule.date.is_some()) {
            !question::ask_with_default_yes("", QUESTION).await
        } else {
            !question::ask_yes_or_no("", QUESTION).await
        }
    }

    /// `scheduled` is a case that gives up its date first.
    async fn request_drain(
        &self,
        scheduled: Option<CaseId>,
        consent: &Consent,
        no_ticket: bool,
    ) -> Result<Option<CaseId>, CliError> {
        let DrainArgs { reason, yes, .. } = self.args;
        let deadline = self.args.wait.wait.then_some(&self.deadline);
        let mut approved_plan = consent.hash_as_shown();
        if let Some(case) = scheduled {
            let reason = if reason.trim().is_empty() { "it is wanted now".to_owned() } else { reason.clone() };
            let proceed = RequestKind::Proceed { case, reason, emergency: true };
            submit_and_await_acceptance(self.client, &proceed, deadline).await?;
            let undated = self.client.fetch_case(case).await?.case;
            approved_plan = consent.hash_with_timing_of(&undated);

            // A plan that was approved for the date begins at once.
            let has_begun = !matches!(undated.phase, Phase::Preparing { .. });
            if has_begun && self.args.shut_down.is_empty() {
                return Ok(Some(case));
            }
        }
        let shut_down = self.args.guests_to_shut_down();
        let request = RequestKind::Drain {
            node: self.node.clone(),
            reason: reason.clone(),
            yes: *yes,
            shut_down,
            approved_plan,
            no_ticket,
        };
        submit_and_await_acceptance(self.client, &request, deadline).await
    }

    async fn continue_after_acceptance(&self, id: CaseId, consent: Consent, observes: bool) -> CliResult {
        let Self { client, printer, .. } = self;
        if !self.may_ask() {
            print_acceptance(Some(id), *printer);
        }
        if !self.needs_following() {
            outcome::print_case_outcome(client, id, *printer).await;
        }
        // The request is accepted, so a failure to read its case must not fail the command.
        if self.args.yes
            && let Ok(view) = client.fetch_case(id).await
        {
            warn_if_yes_was_ignored(&view, *printer);
        }
        if !self.needs_following() {
            return Ok(CliExit::Done);
        }
        let result = if observes {
            let text = message!("case {id} is open and waits: {OBSERVE_ONLY}; {}", OBSERVE_ONLY.remedy());
            Err(CliError::new(CliExit::Waiting, text))
        } else {
            let mut follower = self.create_follower(id);
            if self.args.yes {
                follower.begin_at_plan();
            }
            self.follow_with_consent(follower, consent).await
        };
        let is_waiting = matches!(&result, Err(error) if error.exit == CliExit::Waiting);
        if is_waiting && (self.may_ask() || !client.has_service()) {
            self.close_case_if_trial(id, observes).await?;
        }
        result
    }

    /// Closes the case if the cluster or the policy only observes, so that nothing starts it later.
    ///
    /// # Errors
    /// It was a trial, so the node is not drained.
    async fn close_case_if_trial(&self, id: CaseId, observes: bool) -> Result<(), CliError> {
        let waits_for_mode = |view: CaseView| view.case.wait == Some(OBSERVE_ONLY);
        let is_trial = observes || self.client.fetch_case(id).await.is_ok_and(waits_for_mode);
        if !is_trial || !self.is_only_request_for_case(id).await {
            return Ok(());
        }
        self.close_unstarted_case(id, "it was a trial in mode observe").await?;
        let text = message!("case {id} was a trial and is cancelled: {OBSERVE_ONLY}; {}", OBSERVE_ONLY.remedy());
        Err(CliError::new(CliExit::Waiting, text))
    }

    /// Whether this command opened the case, and no alert or person has joined it. Only then may it close the case.
    async fn is_only_request_for_case(&self, id: CaseId) -> bool {
        let Ok(view) = self.client.get_json::<CaseView>(&format!("/api/v1/cases/{id}")).await else { return false };
        let is_joined =
            view.story.iter().any(|line| matches!(line.note.what, JournalEvent::Case(CaseEvent::PersonJoined { .. })));
        !is_joined && view.case.faults.is_empty() && view.case.owed.is_settled()
    }

    async fn close_unstarted_case(&self, id: CaseId, reason: &str) -> CliResult {
        let abort = RequestKind::Abort { case: id, reason: reason.to_owned() };
        submit_and_await_acceptance(self.client, &abort, None).await?;
        let deadline = WaitDeadline::from_timeout(super::request::REPLY_TIMEOUT);
        follow_case(self.client, id, WaitGoal::Closed, &deadline, self.printer).await
    }
}

/// The loop refuses to drain such a node, so there is no plan to ask about.
fn is_returning_node_to_service(case: &Case) -> bool {
    let is_after_work = matches!(case.phase, Phase::Proving { .. } | Phase::GivingBack { .. });
    is_after_work && case.in_place.is_none() && case.conversation.hold().is_none()
}

/// `--yes` answers a question that is not shown. A command that follows the case prints the plan's warnings from the
/// journal.
pub(crate) fn print_warnings_for_yes(judged: &VerdictWithPlan, follows_case: bool, printer: Printer) {
    let warnings = judged.verdict.planned_downtime().chain(judged.verdict.warnings());
    for warning in warnings.filter(|warning| !follows_case || warning.is_transient_warning()) {
        printer.print_hint(message!("{}: {warning}.", warning.label_in_plan()));
    }
}

/// Says that `--yes` approved nothing, if the case does not hold it. The cluster or the case's policy then observes.
pub(crate) fn warn_if_yes_was_ignored(view: &CaseView, printer: Printer) {
    if matches!(view.case.origin, CaseOrigin::Person { yes: false, .. }) {
        printer.print_hint("In mode observe, --yes approves nothing. After a change of mode, approve the plan again.");
    }
}
