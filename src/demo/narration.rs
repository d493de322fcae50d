//! Prints the demo's events as prose, or as JSON lines.

use std::cell::Cell;
use std::io::Write as _;
use std::net::SocketAddr;
use std::path::Path;

use pitlane_model::api::views::{MoveProgress, TurnSnapshot};
use pitlane_model::case::{Case, PhaseName};
use pitlane_model::journal::{JournalEntry, JournalEvent};
use pitlane_model::json::ToJson;
use pitlane_model::time::{Time, age_at};
use pitlane_model::verdict::Verdict;
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimActor;
use serde_json::json;

/// Like `println!`, but does not panic if the reader has closed the pipe.
macro_rules! out {
    ($teller:expr, $($words:tt)*) => { $teller.write_line(&format!($($words)*)) };
}

pub(crate) struct DemoNarrator {
    json: bool,
    /// Whether the reader has closed standard output.
    closed: Cell<bool>,
    colour: bool,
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
            Some(case) => {
                self.print_event("cluster", &format!("{text} It goes on with case {}, {}.", case.id, case.phase.name()))
            }
            None => self.print_event("cluster", &text),
        }
    }

    /// Reports that the scripted case is over and that a case opened by the user is still open.
    pub(crate) fn report_open_user_case(&mut self, case: &Case) {
        self.print_event(
            "cluster",
            &format!(
                "The story was told. Case {} of {} is somebody's own, and goes on with --serve.",
                case.id, case.node
            ),
        );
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
            } else {
                self.print_event("pitlane", &entry.what.to_string());
            }
            if matches!(entry.what, JournalEvent::PhaseChanged { .. }) {
                self.verdict_printed = false;
            }
        }
    }

    /// Prints the verdict's checks once when the node may leave and, in JSON mode, the progress of migrations.
    pub(crate) fn print_verdict_and_progress(&mut self, snapshot: &TurnSnapshot) {
        self.now = self.now.max(snapshot.observed.at);
        for verdict in snapshot.display.verdicts.values() {
            if !self.verdict_printed && verdict.is_clear() {
                self.verdict_printed = true;
                self.print_checks(verdict);
            }
        }
        let Some(case) = snapshot.state.cases.first() else { return };
        if let (Some(MoveProgress { done, all }), PhaseName::Draining | PhaseName::GivingBack) =
            (MoveProgress::from_case(case), case.phase.name())
            && self.json
        {
            out!(
                self,
                "{}",
                json!({"at": self.now, "who": "progress", "phase": case.phase.name(), "done": done, "all": all})
            );
        }
    }

    fn print_checks(&self, verdict: &Verdict) {
        if self.json {
            out!(self, "{}", json!({"at": verdict.at, "who": "verdict", "verdict": verdict.to_json_value()}));
            return;
        }
        out!(self, "\n          May {} leave now? Yes.", verdict.node);
        for check in &verdict.checks {
            out!(self, "            {:<4} {:<14} {}", check.answer, check.name, check.reading);
        }
        out!(self, "");
    }

    /// Prints what pitlane did, and anything that was left behind.
    pub(crate) fn print_summary(&mut self, case: &Case, world: &SimCluster, leftovers: &[String]) {
        let did = world.count_effects_by(SimActor::Pitlane);
        let by_ha = case.owed.guests.values().filter(|debt| debt.ha).count();
        let times = |kind: &str| did.get(kind).copied().unwrap_or(0);
        let out = age_at(world.now, case.opened_at).as_secs() / 60;
        if self.json {
            out!(
                self,
                "{}",
                json!({"at": world.now, "who": "end", "case": case.id, "minutes": out, "did": did, "by_ha": by_ha, "left_behind": leftovers})
            );
            return;
        }
        out!(self, "\nThe invisible work: {out} minutes from the first alarm to the last guest home,");
        out!(
            self,
            "{} moves by pitlane, {by_ha} guests moved and brought back by HA, {} guest shut down with its device and started again,",
            times("migrate"),
            times("shutdown")
        );
        out!(self, "noout held once and given back, one work order.");
        if leftovers.is_empty() {
            out!(self, "Nothing is owed.");
        }
        for line in leftovers {
            out!(self, "LEFT BEHIND: {line}");
        }
    }

    /// Prints the addresses and commands for exploring the running demo.
    pub(crate) fn print_serving_help(
        &self,
        address: SocketAddr,
        status_page: SocketAddr,
        secret: &str,
        token_file: &Path,
    ) {
        if self.json {
            out!(
                self,
                "{}",
                json!({
                    "who": "serving", "url": format!("http://{address}"), "token_file": token_file,
                    "status_page": format!("http://{status_page}"),
                })
            );
            return;
        }
        let token_file = token_file.display();
        out!(self, "\nThe cluster lives on. The pages are at http://{address}/ (log in with: {secret})");
        out!(self, "The status page for customers is at http://{status_page}/");
        out!(self, "From another shell:\n");
        out!(self, "  export PITLANE_URL=http://{address} PITLANE_TOKEN_FILE={token_file}");
        out!(self, "  pitlane check pve4");
        out!(self, "  pitlane drain pve4 --reason 'new firmware' --yes --wait");
        out!(self, "  pitlane post --say known --service Network --next 2h");
        out!(self, "  pitlane cases; pitlane show CASE; pitlane done CASE; pitlane owed\n");
        out!(self, "Ctrl-C ends it.");
    }

    fn print_event(&self, speaker: &str, text: &str) {
        if self.json {
            out!(self, "{}", json!({"at": self.now, "who": speaker, "text": text}));
            return;
        }
        let clock = self.now.strftime("%H:%M:%S");
        match (speaker, self.colour) {
            ("people", true) => out!(self, "{clock}  \x1b[1m{text}\x1b[0m"),
            ("people", false) => out!(self, "{clock}  > {text}"),
            _ => out!(self, "{clock}  {text}"),
        }
    }
}
