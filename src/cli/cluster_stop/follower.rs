//! Follows a stop or a start, and prints each change once. Without the service, following also lets the work go on.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use pitlane_model::api::cluster_stop::ClusterStopView;
use pitlane_model::cluster_stop::{ClusterStop, StopAction, StopPhase};
use pitlane_model::ids::GuestId;
use pitlane_model::journal::StopEvent;
use pitlane_model::message::{Message, message};
use pitlane_model::time::Period;
use pitlane_model::wait::Wait;
use serde_json::json;

use super::fetch_view;
use crate::client::ServiceClient;
use crate::exit::{CliError, CliExit, CliResult};
use crate::follow::{UNREACHABLE_MAX, wait_for_ending_signal};
use crate::screen::fit_to_terminal;
use crate::{LoopTask, Printer, next_steps};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The clearance to power off follows the stop's end by at most a turn.
const CLEARANCE_WITHIN: Duration = Duration::from_secs(30);
/// The stop ends by itself at its deadline, unless its last turns are slow.
const DEADLINE_OVERRUN_MAX: Duration = Duration::from_secs(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StopGoal {
    Stopped,
    Started,
}

pub(super) struct StopFollower<'a> {
    client: &'a ServiceClient,
    goal: StopGoal,
    printer: Printer,
    last_seen: Option<ClusterStopView>,
    /// When the command fails, so that its caller can fall back on something else.
    gives_up_at: Option<Instant>,
    /// It also fails if no turn ends for this long.
    stall_time_max: Duration,
    /// Since when the phase has been `Stopped`.
    stopped_since: Option<Instant>,
    printed_headline: Message,
    printed_waits: BTreeSet<String>,
    printed_forced_guests: BTreeSet<GuestId>,
    printed_by_hand: Vec<String>,
}

impl<'a> StopFollower<'a> {
    pub(super) fn new(client: &'a ServiceClient, goal: StopGoal, printer: Printer) -> Self {
        Self {
            client,
            goal,
            printer,
            last_seen: None,
            gives_up_at: None,
            stall_time_max: Duration::MAX,
            stopped_since: None,
            printed_headline: Message::new(),
            printed_waits: BTreeSet::new(),
            printed_forced_guests: BTreeSet::new(),
            printed_by_hand: Vec::new(),
        }
    }

    pub(super) fn with_time_limits(self, deadline: Option<Instant>, stall_time_max: Option<Period>) -> Self {
        Self {
            gives_up_at: deadline.map(|at| at + DEADLINE_OVERRUN_MAX),
            stall_time_max: stall_time_max.map_or(Duration::MAX, |time| time.0),
            ..self
        }
    }

    pub(super) async fn follow(mut self) -> CliResult {
        let client = self.client;
        let time_left = self.gives_up_at.map_or(Duration::MAX, |at| at.saturating_duration_since(Instant::now()));
        let interruption = tokio::select! {
            result = self.poll_until_end() => Ok(result),
            () = tokio::time::sleep(time_left) => Ok(Err(self.describe_missed_deadline())),
            exit = wait_for_ending_signal(client) => Err(exit),
        };
        let result = interruption.unwrap_or_else(|exit| Err(CliError::new(exit, self.describe_interruption())));

        if result.is_err() {
            self.print_by_hand_if_changed();
        }
        result
    }

    async fn poll_until_end(&mut self) -> CliResult {
        let mut seen_at = Instant::now();
        let mut changed_at = seen_at;
        loop {
            let time_left = self.stall_time_max.saturating_sub(changed_at.elapsed());
            let read = tokio::time::timeout(time_left, self.read_view()).await;
            let Some(read) = read.ok().filter(|_| !time_left.is_zero()) else { return Err(self.describe_stall()) };

            match read {
                Ok(view) => {
                    seen_at = Instant::now();
                    if self.last_seen.as_ref() != Some(&view) {
                        changed_at = seen_at;
                    }
                    self.last_seen = Some(view.clone());
                    if let Some(result) = self.report(&view) {
                        return result;
                    }
                }
                Err(error) if error.exit == CliExit::Unseen && seen_at.elapsed() < UNREACHABLE_MAX => {}
                Err(error) => return Err(error),
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn read_view(&self) -> Result<ClusterStopView, CliError> {
        self.client.ensure_loop_does(LoopTask::ClusterStop).await?;
        fetch_view(self.client).await
    }

    /// Prints what is new. Returns the command's result if the wait is over.
    fn report(&mut self, view: &ClusterStopView) -> Option<CliResult> {
        let failed = |text: Message| Some(Err(CliError::new(CliExit::Failed, text)));
        let Some(stop) = &view.stop else { return failed("pitlane's store has no stop of the cluster".into()) };

        match (self.goal, &stop.phase) {
            (StopGoal::Stopped, _) if self.gives_up_at.is_some() && stop.is_going_down() && stop.is_paused() => {
                self.print_progress(stop);
                Some(Err(CliError::new(CliExit::Refused, "the cluster is not safe to power off: pitlane is paused")))
            }
            (StopGoal::Stopped, StopPhase::Stopping { .. } | StopPhase::PoweringOff { .. })
            | (StopGoal::Started, StopPhase::Starting { .. }) => {
                self.print_progress(stop);
                None
            }
            (StopGoal::Stopped, StopPhase::Stopped) => self.report_stopped_cluster(stop, view.safe_to_power_off),
            (StopGoal::Stopped, StopPhase::Interrupted { rebooted_node }) => {
                let cause = StopEvent::ClusterStopInterrupted { rebooted_node: rebooted_node.clone() };
                failed(message!("not stopped. {cause} Repeat this command, or take it back: [pitlane cluster start]"))
            }
            (StopGoal::Stopped, StopPhase::Starting { .. } | StopPhase::Started) => {
                failed(message!("not stopped: somebody has taken the stop back; see [pitlane status]"))
            }
            (StopGoal::Started, StopPhase::Started) => Some(self.report_started_cluster(stop)),
            (StopGoal::Started, _) => failed(message!("not started: {} has ordered a new stop", stop.order.by)),
        }
    }

    fn print_progress(&mut self, stop: &ClusterStop) {
        self.print_forced_guests(stop);
        // pitlane's host may go off with the nodes, so this cannot wait for the end.
        if matches!(stop.phase, StopPhase::Stopping { idle_since: Some(_) } | StopPhase::PoweringOff { .. }) {
            self.print_by_hand_if_changed();
        }

        let headline = match stop.phase {
            StopPhase::Stopping { .. } => message!("Stopping the guests. To take it back: [pitlane cluster start]"),
            StopPhase::PoweringOff { .. } => message!("Switching the nodes off."),
            _ => message!("Starting the cluster."),
        };
        if self.printed_headline != headline {
            self.printer.print_event(&headline, || json!({"event": "phase", "phase": stop.phase}));
            self.printed_headline = headline;
        }

        if let Some(wait) = stop.wait.as_ref().filter(|wait| !wait.needs_detailed_read()) {
            self.print_wait_if_new(wait);
        }
    }

    fn print_wait_if_new(&mut self, wait: &Wait) {
        // A wait without advice shows the progress. The text of any other may change in every turn.
        let key = if wait.has_advice() { wait.deduplication_key() } else { wait.to_string() };
        if !self.printed_waits.insert(key) {
            return;
        }

        let mut text = next_steps::format_wait(wait);
        if wait.has_advice() {
            text.push(message!("  What helps: {}", wait.remedy()));
        }
        let event = || json!({"event": "waits", "wait": wait.name(), "text": wait.to_string()});
        self.printer.print_event(fit_to_terminal(text.trim_end()), event);
    }

    fn print_forced_guests(&mut self, stop: &ClusterStop) {
        if self.goal == StopGoal::Started {
            return;
        }
        for (id, guest) in &stop.scope.guests {
            let force = StopAction::ForceStop { guest: *id, kind: guest.kind, on: guest.node.clone() };
            if stop.last_attempt(&force).is_some() && self.printed_forced_guests.insert(*id) {
                let event = StopEvent::GuestForcedOff { guest: *id };
                self.printer.print_event(&event, || json!({"event": "forced", "guest": id}));
            }
        }
    }

    fn print_by_hand_if_changed(&mut self) {
        let Some(ClusterStopView { by_hand, .. }) = &self.last_seen else { return };
        if by_hand.is_empty() || *by_hand == self.printed_by_hand {
            return;
        }

        let text = format!("To start the cluster without pitlane, keep these lines:\n  {}", by_hand.join("\n  "));
        self.printer.print_event(text, || json!({"event": "by-hand", "shell": by_hand}));
        self.printed_by_hand.clone_from(by_hand);
    }

    /// Success must mean that the power may be cut, because that is what happens next.
    fn report_stopped_cluster(&mut self, stop: &ClusterStop, is_safe: bool) -> Option<CliResult> {
        self.print_forced_guests(stop);
        self.print_by_hand_if_changed();
        if is_safe {
            let text = message!(
                "The cluster is stopped, and every node is safe to power off.\n\
                 When the nodes are on again: [pitlane cluster start]"
            );
            self.printer.print_event(text, || json!({"event": "stopped", "safe_to_power_off": true}));
            return Some(Ok(CliExit::Done));
        }

        let why = match &stop.wait {
            Some(wait) => message!("{wait}; {}", wait.remedy()),
            None if self.stopped_since.get_or_insert_with(Instant::now).elapsed() < CLEARANCE_WITHIN => return None,
            None => message!("no recent poll of this instance confirms it; see [pitlane status]"),
        };
        Some(Err(CliError::new(CliExit::Refused, message!("the cluster is not safe to power off: {why}"))))
    }

    fn report_started_cluster(&self, stop: &ClusterStop) -> CliResult {
        let left_off: Message =
            stop.guests_left_off().map(|(guest, why)| message!("\n- guest {guest}: {why:stored}")).collect();
        if !left_off.is_empty() {
            return Err(CliError::new(
                CliExit::Failed,
                message!("the cluster is started, but not all guests:{left_off}"),
            ));
        }
        self.printer.print_event("The cluster is started. Nothing is left to undo.", || json!({"event": "started"}));
        Ok(CliExit::Done)
    }

    fn describe_missed_deadline(&self) -> CliError {
        let wait = self.last_seen.as_ref().and_then(|view| view.stop.as_ref()?.wait.as_ref());
        let why = wait.map(|wait| message!(", and {wait}")).unwrap_or_default();
        CliError::new(CliExit::Refused, message!("the cluster is not safe to power off: the deadline has passed{why}"))
    }

    fn describe_stall(&self) -> CliError {
        let text = message!(
            "the cluster is not safe to power off: pitlane has not worked on the stop for {}; see [pitlane status]",
            Period::secs(self.stall_time_max.as_secs())
        );
        CliError::new(CliExit::Refused, text)
    }

    fn describe_interruption(&self) -> Message {
        let continuation = if self.client.has_service() {
            message!("The service goes on; see [pitlane status]")
        } else {
            message!("No service runs, so it goes on only when you repeat this command")
        };
        let way_back = match self.goal {
            StopGoal::Stopped => message!("\nTo take the stop back: [pitlane cluster start]"),
            StopGoal::Started => Message::new(),
        };
        message!("the wait was interrupted. {continuation}{way_back}")
    }
}
