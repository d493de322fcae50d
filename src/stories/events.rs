//! Plays the script events that are due, and those that concern the pitlane process: crashes, reloads and the kill file.

use std::time::Duration;

use futures::future::LocalBoxFuture;
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::rules::{AttemptLimit, DeclaredLocation, Rules};
use pitlane_model::time::{Period, time_after};

use crate::external_events::apply_external_event;
use crate::hardware_events::apply_hardware_event;
use crate::harness::StoryRunner;
use crate::restore_script::{apply_restore_command, is_approval_event};
use crate::script::ScriptEvent;
use crate::setup::{parse_mode, parse_number};

impl StoryRunner {
    /// Plays all events that are due, in the script's order.
    pub fn play_due_events(&mut self) -> LocalBoxFuture<'_, Result<(), String>> {
        Box::pin(async move {
            let now = self.now();
            let is_due = |event: &ScriptEvent| self.due_time(event).is_some_and(|at| at <= now);
            if !self.events.iter().any(is_due) {
                return Ok(());
            }
            let (due, later): (Vec<ScriptEvent>, Vec<ScriptEvent>) = self.events.iter().cloned().partition(is_due);
            self.events = later;
            for event in due {
                self.observations.record_event(now, &event.words);
                if is_approval_event(&event.words) {
                    self.ports.lock_cluster().record_recovery_approval();
                }
                let words: Vec<&str> = event.words.iter().map(String::as_str).collect();
                self.play_event(&words).await.map_err(|why| format!("{}: {why}", event.words.join(" ")))?;
            }
            Ok(())
        })
    }

    async fn play_event(&mut self, words: &[&str]) -> Result<(), String> {
        match words {
            ["alarm" | "clears" | "repeated" | "stale" | "resolves" | "flaps" | "sensor", ..] => {
                self.play_alarm_event(words).await
            }
            ["hardware", node, rest @ ..] => apply_hardware_event(&mut self.ports.lock_cluster(), node, rest),
            ["reports", rest @ ..] => self.play_webhook_report(rest).await,
            ["faults"] => {
                self.remark_faults();
                Ok(())
            }
            ["concerns"] => {
                self.remark_concerns();
                Ok(())
            }
            ["ask", rest @ ..] => {
                if rest.first() == Some(&"pause") {
                    self.ports.lock_cluster().report_stop_hindrance();
                }
                self.submit_request(rest).await
            }
            ["battery", "is", "low", "within", span] => self.play_low_battery(span).await,
            ["ups", "host", "dies"] => {
                self.play_death_of_ups_host();
                Ok(())
            }
            ["page", "loads", subject] => self.load_page(subject).await,
            ["page", "sends"] => self.send_next_request_from_page(),
            ["check", node] => self.remark_check_result(node).await,
            ["types", line] => self.type_command(line).await,
            ["customers", rest @ ..] => self.play_customer_event(rest).await,
            ["recovery", rest @ ..] => self.play_recovery_event(rest).await,
            ["restore-tests", rest @ ..] => self.play_restore_test_event(rest).await,
            ["restore", rest @ ..] => apply_restore_command(&mut self.ports.lock_cluster(), rest),
            ["round", rest @ ..] => self.play_round_event(rest).await,
            ["schedule", rest @ ..] => self.play_schedule_event(rest).await,
            ["system", which, rest @ ..] => {
                crate::rounds::apply_system_command(&mut self.ports.lock_cluster(), which, rest)
            }
            ["approver", "looks"] => self.approve_pending_plans().await,
            ["mode", mode] => {
                self.rules.mode = parse_mode(mode)?;
                self.restart_process();
                Ok(())
            }
            ["second-person"] => {
                self.rules.policies.iter_mut().for_each(|policy| policy.respond.second_person = true);
                self.restart_process();
                Ok(())
            }
            // Reload the configuration with a different calendar.
            ["hours", words @ ..] => {
                crate::calendar_commands::apply_calendar_command(words, &mut self.rules)
                    .ok_or("no such calendar")??;
                self.restart_process();
                Ok(())
            }
            ["self", "guest", guest] => {
                self.rules.own.declared = DeclaredLocation::Guest(GuestId(parse_number(guest)? as u32));
                self.restart_process();
                Ok(())
            }
            ["self", "node", node] => {
                self.rules.own.declared = DeclaredLocation::Node((*node).into());
                self.restart_process();
                Ok(())
            }
            ["recovery-first", guest] => {
                self.rules.recovery.first.push(GuestId(parse_number(guest)? as u32));
                self.restart_process();
                Ok(())
            }
            ["silences", "off"] => {
                self.rules.silences = None;
                self.restart_process();
                Ok(())
            }
            // The process crashes and is restarted only after this many seconds.
            ["pitlane", "dies", "for", secs] => {
                self.dead_until = time_after(self.now(), Duration::from_secs(parse_number(secs)?));
                self.restart_process();
                Ok(())
            }
            ["pitlane", "ends", "with", "its", "host"] => {
                self.stop_progress.ends_with_host = true;
                Ok(())
            }
            // The process crashes within a turn, before or after a commit or a call.
            ["pitlane", "crashes", "at", "point", nth] => {
                self.crashes.crash_at_nth_point(parse_number(nth)? as usize);
                Ok(())
            }
            // The machine is suspended: the same process resumes afterwards, and its monotonic clock has not advanced.
            ["pitlane", "sleeps", "for", secs] => {
                self.dead_until = time_after(self.now(), Duration::from_secs(parse_number(secs)?));
                self.ports.lock_cluster().machine_suspended += parse_number(secs)?;
                Ok(())
            }
            ["store", "snapshot"] => self.take_store_snapshot(),
            ["store", "rolls", "back"] => self.roll_store_back(),
            ["node-state", node] => self.remark_node_state(node),
            ["page", node] => self.remark_power_off_status(node),
            ["status"] => self.remark_case_waits().await,
            ["verdict", node] => self.remark_verdict(node),
            // No drain may start: no node may be out, the daily budget is used up, and the circuit breaker is tripped.
            ["budgets", "exhausted"] => {
                exhaust_budgets(&mut self.rules);
                self.restart_process();
                Ok(())
            }
            // Report the result of backing up pitlane's own store, as the backup task would.
            ["store-backup", how @ ("fails" | "works")] => {
                let why = "backups: 3 MiB are free and a copy wants 65 MiB, so none was begun".to_owned();
                let fails = pitlane_model::observation::StoreBackupFailure { since: self.now(), why };
                self.reconciler.set_backup_failure((*how == "fails").then_some(fails));
                Ok(())
            }
            ["report", case] => self.remark_report(CaseId(parse_number(case)?)).await,
            ["time-box"] => self.remark_time_boxes(),
            ["estate", what @ ..] => {
                let what: Vec<String> = what.iter().map(|word| (*word).to_owned()).collect();
                crate::infrastructure_commands::apply_infrastructure_command(&mut self.ports.lock_cluster(), &what)
            }
            ["cards", node] => self.remark_cards(node),
            ["restart"] => {
                self.restart_process();
                Ok(())
            }
            ["kill-file", "appears"] => {
                let path = std::env::current_exe().map_err(|e| e.to_string())?;
                self.kill_file = Some(path);
                self.ports.lock_cluster().kill_switch = true;
                self.restart_process();
                Ok(())
            }
            ["kill-file", "goes"] => {
                self.kill_file = None;
                self.ports.lock_cluster().kill_switch = false;
                self.restart_process();
                Ok(())
            }
            ["technician", "opens", node] => self.open_machine_when_safe(node),
            ["technician", "closes", node] if self.awaiting_opening.contains(*node) => {
                self.repeat_in_ten_seconds(words);
                Ok(())
            }
            ["technician", "pulls", osd, "of", node] => self.pull_disk_when_safe(osd, node),
            ["technician", "swaps", node, "if-green"] if self.disk_pull_status(node) != Ok(Ok(())) => Ok(()),
            ["technician", "swaps", node, ..] => self.swap_part_when_safe(node),
            ["operator", how @ ("follows" | "takes-a-step")] => {
                self.follow_disk_steps(*how == "follows");
                Ok(())
            }
            ["pull-page", node] => self.remark_disk_pull_status(node),
            ["work-order"] => self.remark_work_order(),
            _ => {
                let mut world = self.ports.lock_cluster();
                apply_external_event(&mut world, words)
            }
        }
    }
}

/// Sets all budgets to zero, so that no drain may start.
pub fn exhaust_budgets(rules: &mut Rules) {
    let budgets = &mut rules.budgets;
    budgets.nodes_out_max = 0;
    budgets.drains_per_day_max = 0;
    budgets.nodes_alarming_max = 0;
    budgets.attempts_per_node = Some(AttemptLimit { max: 0, within: Period::hours(24) });
}
