//! Prints the demo's events as prose, or as JSON lines.

use std::cell::Cell;
use std::io::Write as _;
use std::net::SocketAddr;
use std::path::Path;

use pitlane_cli::fit_to_terminal;
use pitlane_model::api::views::MoveProgress;
use pitlane_model::case::{Case, PhaseName};
use pitlane_model::journal::{
    CaseEvent, DrainEvent, HoldEvent, JournalEntry, JournalEvent, PlanEvent, RepairEvent, ReturnEvent,
};
use pitlane_model::json::ToJson;
use pitlane_model::message::{Message, message};
use pitlane_model::report::CaseReport;
use pitlane_model::step::WorkOrder;
use pitlane_model::text::sanitize::quote_for_shell;
use pitlane_model::time::{Time, age_at};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimActor;
use serde_json::json;

use super::files::{ALERTS_TOKEN, CONFIG_FILE, OPERATOR_TOKEN, TECHNICIAN_TOKEN};

const SCENARIOS_HELP: &str = "\
Then try these, or press the buttons on the page Demo:

  pitlane demo break-fan          a fan fails, and its node is drained
  pitlane demo break-disk         a disk is replaced while its node runs
  pitlane demo break-repair       the next repair fails its checks
  pitlane demo hang-guest         a guest of pve2 hangs after its next move
  pitlane demo kill-node          a node dies; approve its recovery plan
  pitlane demo plan-maintenance   customers are notified; read: demo mails
  pitlane demo rolling-update     one node after the other gets a new kernel
  pitlane demo scheduled-update   skip to the monthly update's plan, then date
  pitlane demo skip 2d            move the demo's clock forward
  pitlane recovery                how fast each guest would be back
  pitlane recovery test 304 --wait
  pitlane hardware pve1           each part's health, and what is not watched
  pitlane drain pve4 --reason 'new firmware' --yes --wait

Ctrl-C ends the demo.";

/// Like `println!`, but does not panic if the reader has closed the pipe.
macro_rules! out {
    ($teller:expr, $($words:tt)*) => { $teller.write_line(&format!($($words)*)) };
}

pub(crate) struct DemoNarrator {
    json: bool,
    /// Whether the reader has closed standard output.
    closed: Cell<bool>,
    colour: bool,
    /// The UTC offset of the zone that was last named. The log's times carry no zone of their own.
    announced_offset: Cell<Option<jiff::tz::Offset>>,
    /// The number of the last journal entry that was printed.
    seq: u64,
    now: Time,
    /// Whether the passing verdict was already printed in the current phase.
    verdict_printed: bool,
}

impl DemoNarrator {
    pub(crate) fn new(json: bool, colour: bool) -> Self {
        Self {
            json,
            closed: Cell::new(false),
            colour: colour && !json,
            announced_offset: Cell::new(None),
            seq: 0,
            now: Time::UNIX_EPOCH,
            verdict_printed: false,
        }
    }

    /// Whether the reader has closed standard output, in which case the demo stops.
    pub(crate) fn is_output_closed(&self) -> bool {
        self.closed.get()
    }

    fn write_line(&self, line: &str) {
        if writeln!(std::io::stdout(), "{line}").is_err() {
            self.closed.set(true);
        }
    }

    pub(crate) fn last_printed_seq(&self) -> u64 {
        self.seq
    }

    pub(crate) fn print_intro(&mut self, world: &SimCluster, case: Option<&Case>) {
        self.now = world.now;
        let running = world.guests.values().filter(|guest| guest.is_active()).count();
        let text = format!(
            "A simulated cluster: {} nodes with Ceph, {} guests, {running} of them running.",
            world.nodes.len(),
            world.guests.len()
        );
        match case {
            Some(case) => self
                .print_event("cluster", &format!("{text} It continues with case {}, {}.", case.id, case.phase_label())),
            None => self.print_event("cluster", &text),
        }
    }

    /// Reports that an earlier run has finished the scripted case, and which of the user's cases are still open.
    pub(crate) fn print_resumed_after_showcase(&mut self, world: &SimCluster, cases: &[Case]) {
        self.now = world.now;
        self.print_event("cluster", "The demo in this directory has already repaired its fan.");
        for case in cases.iter().filter(|case| case.is_open()) {
            self.print_event(
                "cluster",
                &format!("Case {} of {} is open, and continues with --serve.", case.id, case.node),
            );
        }
    }

    /// Prints an action of the simulated people.
    pub(crate) fn print_actor_event(&mut self, text: &str) {
        self.print_event("people", text);
    }

    pub(crate) fn print_journal_entries(&mut self, entries: &[(u64, JournalEntry)]) {
        for (seq, entry) in entries {
            self.seq = *seq;
            self.now = entry.at;
            if self.json {
                out!(
                    self,
                    "{}",
                    json!({"at": entry.at, "who": "pitlane", "case": entry.case, "text": entry.what.to_string(), "note": entry.what.to_json_value()})
                );
            } else if is_milestone(&entry.what) {
                let clock = entry.at.to_zoned_datetime(jiff::tz::TimeZone::system()).strftime("%H:%M:%S").to_string();
                self.print_wrapped(message!("{clock}  {}", entry.what));
            }
            if matches!(entry.what, JournalEvent::Case(CaseEvent::PhaseChanged { .. })) {
                self.verdict_printed = false;
            }
        }
    }

    /// Prints the ticket. JSON has only events.
    pub(crate) fn print_ticket(&self, order: WorkOrder) {
        if self.json {
            return;
        }

        let text = format!("Ticket: {}\n{}", order.title, order.to_text(None));

        self.write_line("");
        for line in text.lines() {
            self.print_wrapped(message!("    {line:stored}"));
        }
        self.write_line("");
    }

    fn print_wrapped(&self, text: Message) {
        self.write_line(&fit_to_terminal(text.trim_end()));
    }

    /// In JSON mode, prints the verdict once when the node may leave, and the progress of migrations.
    pub(crate) fn print_verdict_and_progress(&mut self, snapshot: &TurnSnapshot) {
        self.now = self.now.max(snapshot.observed.at);
        if !self.json {
            return;
        }

        for verdict in snapshot.display.verdicts.values() {
            if !self.verdict_printed && verdict.is_clear() {
                self.verdict_printed = true;
                out!(self, "{}", json!({"at": verdict.at, "who": "verdict", "verdict": verdict.to_json_value()}));
            }
        }
        let Some(case) = snapshot.state.cases.first() else { return };
        if let (Some(MoveProgress { done, all }), PhaseName::Draining | PhaseName::GivingBack) =
            (MoveProgress::from_case(case), case.phase.name())
        {
            out!(
                self,
                "{}",
                json!({"at": self.now, "who": "progress", "phase": case.phase.name(), "done": done, "all": all})
            );
        }
    }

    /// Prints what pitlane did, anything that was left behind, and what the guests felt.
    pub(crate) fn print_summary(&mut self, case: &Case, report: &CaseReport, world: &SimCluster, leftovers: &[String]) {
        let did = world.count_effects_by(SimActor::Pitlane);
        let by_ha = case.owed.guests.values().filter(|debt| debt.ha).count();
        let out = age_at(world.now, case.opened_at).as_secs() / 60;
        if self.json {
            out!(
                self,
                "{}",
                json!({"at": world.now, "who": "end", "case": case.id, "minutes": out, "did": did, "by_ha": by_ha, "left_behind": leftovers, "guests": report.to_json_value()["touched"]})
            );
            return;
        }
        out!(self, "\nThat took {out} minutes, from the first alert until the last guest was back.");
        if leftovers.is_empty() {
            out!(self, "No changes are left to undo.");
        }
        for line in leftovers {
            out!(self, "LEFT BEHIND: {line}");
        }
        if let Some(summary) = report.summarize_moves().to_sentence() {
            self.print_wrapped(message!("{summary}"));
        }
        for guest in report.interrupted_guests() {
            out!(self, "  {guest}");
        }
    }

    pub(crate) fn print_how_to_serve(&self) {
        if !self.json {
            out!(self, "To try the web UI, a dead node and a rolling update: pitlane demo --serve");
        }
    }

    /// Prints the addresses and commands for exploring the running demo.
    pub(crate) fn print_serving_help(&self, address: SocketAddr, status_page: SocketAddr, dir: &Path) {
        let [token_file, config] = ["operator.token", CONFIG_FILE].map(|file| dir.join(file).display().to_string());
        let url = format!("http://{address}");
        let status_page = format!("http://{status_page}");
        let dir = dir.display().to_string();
        if self.json {
            let line = json!({
                "who": "serving", "url": url, "token_file": token_file, "status_page": status_page, "dir": dir,
                "config": config,
            });
            out!(self, "{line}");
            return;
        }
        out!(self, "\nThe simulated cluster keeps running, and its clock runs fast.");
        out!(self, "From here on, pitlane waits for your approval before each drain.");
        out!(self, "The web UI is at {url}/ (sign in with the token {OPERATOR_TOKEN}).");
        out!(self, "The status page for customers is at {status_page}/");
        out!(self, "The technician's token is {TECHNICIAN_TOKEN}, and Alertmanager's is {ALERTS_TOKEN}.");
        out!(self, "The configuration, policies and tokens are in {dir}");
        out!(self, "Ceph, the nodes' scripts, sensors and BMCs are simulated and need no configuration, so");
        out!(self, "`config check` reports them as missing.");
        out!(self, "\nIn another shell:\n");
        let [token_file, config] = [token_file, config].map(|path| quote_for_shell(&path));
        out!(self, "  export PITLANE_URL={url} PITLANE_TOKEN_FILE={token_file} PITLANE_CONFIG={config}");
        out!(self, "\n{SCENARIOS_HELP}");
    }

    fn print_event(&self, speaker: &str, text: &str) {
        if self.json {
            out!(self, "{}", json!({"at": self.now, "who": speaker, "text": text}));
            return;
        }
        let local = self.now.to_zoned_datetime(jiff::tz::TimeZone::system());
        if self.announced_offset.replace(Some(local.offset())) != Some(local.offset()) {
            out!(self, "Times are those of the demo's clock, in {}.", local.strftime("%Z"));
        }
        let clock = local.strftime("%H:%M:%S");
        match (speaker, self.colour) {
            ("people", true) => out!(self, "{clock}  \x1b[1m{text}\x1b[0m"),
            ("people", false) => out!(self, "{clock}  > {text}"),
            _ => out!(self, "{clock}  {text}"),
        }
    }
}

/// Whether the prose shows this event. With a line for each guest, it would not fit on a screen.
fn is_milestone(event: &JournalEvent) -> bool {
    matches!(
        event,
        JournalEvent::Case(
            CaseEvent::AlarmOpened { .. }
                | CaseEvent::ConfirmedFlapping { .. }
                | CaseEvent::FaultJoined { .. }
                | CaseEvent::Closed { .. }
        ) | JournalEvent::Plan(PlanEvent::Planned { .. })
            | JournalEvent::Drain(DrainEvent::DrainBegins { .. } | DrainEvent::NodeEmpty { .. })
            | JournalEvent::Hold(
                HoldEvent::MaintenanceAsked { .. }
                    | HoldEvent::NooutAsked { .. }
                    | HoldEvent::NooutGone { .. }
                    | HoldEvent::MaintenanceGone { .. }
            )
            | JournalEvent::Repair(
                RepairEvent::HandedOver { .. }
                    | RepairEvent::ComparedWithPeers { .. }
                    | RepairEvent::ProofBegins { .. }
                    | RepairEvent::ProofBroken { .. }
                    | RepairEvent::Proved { .. }
                    | RepairEvent::WorkOrderClosed
            )
            | JournalEvent::Return(ReturnEvent::ReturnBegins { .. })
    )
}
