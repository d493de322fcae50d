//! Every command that an answer suggests works when it is pasted in the state that suggested it. The configuration is
//! named only by `--config`, so a suggestion that drops the typed options fails.

use super::homelab::{Equipment, Homelab};
use super::suggested_commands::{SuggestedCommand, find_suggested_commands};
use super::table::check_rows;
use crate::terminal::{Terminal, Transcript};

const CONFIG_OPTION: &str = "--config pitlane.yaml";
/// A question, or a sign that the command follows its case: a line of the log, a remedy, or the soak.
const QUESTION_OR_PROGRESS: &str = r"\[y/[Nn]\]|\d\d:\d\d:\d\d |What helps|verifying";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Situation {
    HandedOver,
    Aborted,
    Verifying,
    SwitchedOff,
    NodeDied,
    MigrationFails,
    UpdateWaits,
    UpdateInObserve,
    FirstLook,
    WaitsForApproval,
    Refused,
    HasDate,
    Paused,
    Observe,
    FanFails,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Service {
    Running,
    /// It never ran, or was stopped after it had brought the situation about.
    Absent,
}

impl Situation {
    /// The slowest come first.
    const ALL: [Self; 15] = [
        Self::HandedOver,
        Self::Aborted,
        Self::Verifying,
        Self::SwitchedOff,
        Self::NodeDied,
        Self::MigrationFails,
        Self::UpdateWaits,
        Self::UpdateInObserve,
        Self::FirstLook,
        Self::WaitsForApproval,
        Self::Refused,
        Self::HasDate,
        Self::Paused,
        Self::Observe,
        Self::FanFails,
    ];

    /// The commands whose answers are searched for advice.
    fn typed_commands(self) -> &'static [&'static str] {
        match self {
            Self::HandedOver => &["show pve3", "drain pve3", "cancel pve3", "check pve1"],
            Self::Aborted => &["show pve3", "done pve3 --timeout 5s"],
            Self::Verifying => &["done pve3 --timeout 3s", "cancel pve3 --gone", "status"],
            Self::SwitchedOff => &["cancel pve3 --gone", "cancel pve3 --hands-off"],
            Self::NodeDied => &["status", "recovery pve3", "cancel pve3"],
            Self::MigrationFails => &["drain pve3 --yes --wait --timeout 3s", "show pve3"],
            Self::UpdateWaits => &["update start update.yaml", "status"],
            Self::UpdateInObserve => &["update start update.yaml", "update plan update.yaml", "status"],
            Self::FirstLook => &["status", "check", "check pve3", "recovery", "status pve3"],
            Self::WaitsForApproval => &["drain pve3", "status", "approve pve3"],
            Self::Refused => &["drain pve3 --yes --reason dust", "check pve3"],
            Self::HasDate => &["show pve3", "drain pve3"],
            Self::Paused => &["pause", "drain pve3 --yes --timeout 3s"],
            Self::Observe => &["drain pve3 --yes", "check pve3"],
            Self::FanFails => &["status", "show pve3", "check pve3"],
        }
    }

    async fn bring_about(self, service: Service) -> Homelab {
        let needs_helpers = matches!(self, Self::UpdateWaits | Self::UpdateInObserve) && service == Service::Running;
        let mut lab = Homelab::new(if needs_helpers { Equipment::Full } else { Equipment::Plain }).await;
        match self {
            Self::Verifying => lab.lengthen_soak(),
            Self::Refused => {
                lab.pin_guest();
                // The refusal suggests `--shut-down`.
                lab.world().safety.may_shut_down.insert(pitlane::model::ids::GuestId(301));
            }
            Self::Observe | Self::UpdateInObserve => lab.set_mode("observe").await,
            _ => {}
        }
        let needs_service = matches!(self, Self::NodeDied | Self::HasDate | Self::FanFails);
        if needs_service || service == Service::Running {
            lab.start_service().await;
        }
        match self {
            Self::HandedOver | Self::Verifying => lab.drain().await,
            Self::Aborted => {
                lab.drain().await;
                let mut cancel = lab.start_at_terminal("cancel pve3");
                cancel.answer("Is anybody working on pve3? [y/n]", "y").await;
                cancel.wait_for_end().await.assert_ends(5, &["pitlane cancel pve3 --hands-off"]);
            }
            Self::SwitchedOff => {
                lab.drain().await;
                lab.switch_node_off().await;
            }
            Self::MigrationFails => lab.drain_until_migration_fails().await,
            Self::NodeDied => lab.let_node_die_during_drain().await,
            Self::HasDate => drop(lab.run_ok("drain pve3 --at +2d --yes").await),
            Self::FanFails => lab.report_fan_fault().await,
            _ => {}
        }
        if needs_service && service == Service::Absent {
            lab.kill_service().await;
        }
        lab
    }

    /// Returns the lab in this situation, and the commands that were suggested there.
    async fn collect_advice(self, service: Service) -> (Homelab, Vec<SuggestedCommand>) {
        let lab = self.bring_about(service).await;
        let mut answers = String::new();
        for command in self.typed_commands() {
            let output = lab.run(&format!("{CONFIG_OPTION} {command}")).await;
            answers += &format!("{}\n{}\n", output.out, output.err);
        }
        (lab, find_suggested_commands(&answers))
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn every_suggested_command_works() {
    let rows = Situation::ALL.into_iter().flat_map(|it| [(it, Service::Absent), (it, Service::Running)]);
    check_rows(rows, async |(situation, service)| paste_all_advice(situation, service).await).await;
}

async fn paste_all_advice(situation: Situation, service: Service) {
    let (mut lab, commands) = situation.collect_advice(service).await;
    let mut failures = String::new();
    let mut has_changed = false;
    for (index, command) in commands.iter().enumerate() {
        let mut pasted = paste(&lab, command).await;
        if command.may_need_service && service == Service::Absent && pasted.code == 4 {
            // The row with the service pastes the same command.
            continue;
        }
        // Suggestions can be alternatives, so one that fails after another gets the situation afresh.
        if !has_worked(command, &pasted) && has_changed {
            let (fresh_lab, fresh_commands) = situation.collect_advice(service).await;
            lab = fresh_lab;
            // A plan's hash differs between labs.
            pasted = paste(&lab, fresh_commands.get(index).unwrap_or(command)).await;
        }
        has_changed |= !command.only_reads();
        if !has_worked(command, &pasted) {
            failures += &format!("$ pitlane {}\n{}\n[{}]\n", command.words, pasted.shown, pasted.code);
        }
    }
    assert!(failures.is_empty(), "{situation:?}, service {service:?}:\n{failures}");
}

/// Agrees to every question, and presses Ctrl-C once the command follows its case.
async fn paste(lab: &Homelab, command: &SuggestedCommand) -> Transcript {
    let mut terminal = Terminal::start_with_env(&lab.site, &[("PITLANE_TOKEN_FILE", "alice")], &command.words);
    let follows = ["drain", "done", "cancel", "approve", "retry"].contains(&command.name.as_str());
    while follows && let Some(sign) = terminal.wait_for_match(QUESTION_OR_PROGRESS).await {
        if !terminal.agree_if_asked(&sign).await {
            terminal.press_ctrl_c().await;
            break;
        }
    }
    terminal.agree_until_end().await
}

fn has_worked(command: &SuggestedCommand, pasted: &Transcript) -> bool {
    match pasted.code {
        // It is done, waits, or was interrupted while it followed its case.
        0 | 5 | 130 => true,
        // `doctor` has findings.
        1 => command.name == "doctor" && pasted.shown.contains("Works:"),
        // The verdict may be NO.
        3 => command.name == "check",
        // The status is printed, and says that the service is down.
        4 => command.name == "status" && pasted.shown.contains("pve3"),
        _ => false,
    }
}
