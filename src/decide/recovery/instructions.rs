//! Turns an outage into instructions for an operator: what to do first, and the single next action for each guest.

use pitlane_model::api::recovery::{
    GuestRestoreState, GuestRestoreView, RecoveryAction, RecoveryApprovalView, RecoveryInstruction, RecoveryPlan,
};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::Guest;
use pitlane_model::recovery::{DataState, GuestRestore, Outage, RestoreMethod, RestoreResult};
use pitlane_model::text::words::{capitalize_first, format_count, format_list};
use pitlane_model::time::{Period, age_at, format_timestamp};

use super::capacity::RecoveryCapacity;
use super::execution::view as execution_view;
use super::facts::RecoveryFacts;
use super::forecast::{self, HA_RESTART_TIMEOUT, RecoveryForecast};
use super::plan_warnings::find_plan_warnings;
use super::progress::guest_ha_state;
use super::requests::has_stopped_with_fault;
use super::{
    announcements, backup_reading, commands, failback, lost_quorum, node_loss_texts, owners, plan, power_off_evidence,
    steps,
};
use crate::reading::Reading;

const REMOVE_FROM_HA_TEXT: &str =
    "HA cannot recover it. Take it out of HA, as root on any node; then this line shows the next step:";

/// Returns the recovery plan for the node's open outage or, if there is none, the plan for a hypothetical failure of
/// the node.
pub(crate) fn build_recovery_plan(node: &NodeName, facts: &RecoveryFacts) -> Option<RecoveryPlan> {
    let view = facts.view;
    let outages = &facts.view.state.outages;
    let offline = facts.nodes.get(node).is_some_and(|row| !row.online);
    let Some(at) = outages.iter().rposition(|outage| {
        &outage.node == node && !outage.response.is_closed() && !(offline && outage.only_failback_remains())
    }) else {
        return facts.nodes.contains_key(node).then(|| plan_for_hypothetical_outage(node, offline, facts));
    };
    let outage = &outages[at];
    let approval = execution_view::build_approval_view(outage, &outages[..at], facts);
    let builder = InstructionBuilder {
        approval: approval.as_ref(),
        outage,
        facts,
        may_run_commands: power_off_evidence::may_run_recovery_commands(outage, view),
        forecast: announcements::recovery_forecast_for_customers(outage, &outages[..at], facts),
    };
    let of_node = outages.iter().filter(|outage| &outage.node == node && !outage.response.is_closed());
    let open = outage.lines.iter().any(|restore| restore.progress.is_open());
    let mut lines: Vec<_> = outage.lines.iter().map(|restore| builder.guest_instructions(restore)).collect();
    if approval.is_some() {
        execution_view::add_execution_to_lines(&mut lines, at, facts);
    }
    Some(RecoveryPlan {
        node: node.clone(),
        at: view.now,
        headline: view.state.outage_headline(outage),
        since: Some(outage.since),
        offline: outage.is_node_offline(),
        case: outage.case,
        begun: outage.response.was_begun(),
        approval: approval.clone(),
        power: None,
        unowned: owners::unowned_guests(outage, view),
        first: if open {
            builder.initial_instructions()
        } else {
            Vec::from_iter(lost_quorum::lost_quorum_advice(facts))
        },
        witnesses: if open && outage.is_node_offline() {
            power_off_evidence::collect_power_off_evidence(outage, view)
        } else {
            Vec::new()
        },
        lines,
        home: failback::advice_to_report_repair(outage, facts)
            .into_iter()
            .chain(
                of_node
                    .filter_map(|outage| Some(failback::failback_advice(outage, view.cluster().for_display()?, facts)))
                    .flatten(),
            )
            .collect(),
        away: view
            .cluster()
            .for_display()
            .map(|cluster| failback::guests_not_moved_back(outage, cluster))
            .unwrap_or_default(),
    })
}

fn plan_for_hypothetical_outage(node: &NodeName, is_offline: bool, facts: &RecoveryFacts) -> RecoveryPlan {
    let outage = plan::hypothetical_outage(node, &RecoveryCapacity::new(facts), facts);
    let reader = InstructionBuilder {
        approval: None,
        outage: &outage,
        facts,
        may_run_commands: false,
        forecast: RecoveryForecast::new(),
    };
    let rule = format!(
        "The commands are comments. Remove the # only when the cluster has quorum and you have seen that {node} is off: a node that is \
         only cut off goes on writing."
    );
    RecoveryPlan {
        node: node.clone(),
        at: outage.since,
        headline: if is_offline {
            outage.describe_cause()
        } else {
            format!("If {node} dies: the plan for {}", format_count(outage.lines.len(), "guest"))
        },
        since: None,
        offline: is_offline,
        case: None,
        begun: false,
        approval: None,
        power: None,
        unowned: Vec::new(),
        first: no_quorum_advice(facts)
            .into_iter()
            .chain(lost_quorum::quorum_advice_if_node_died(node, facts))
            .chain(node_loss_texts::node_loss_advice(&facts.loss_in_outage(&outage), facts))
            .chain([RecoveryInstruction::new(rule, [])])
            .collect(),
        witnesses: Vec::new(),
        lines: outage.lines.iter().map(|restore| reader.guest_instructions(restore)).collect(),
        home: Vec::new(),
        away: Vec::new(),
    }
}

fn no_quorum_advice(facts: &RecoveryFacts) -> Option<RecoveryInstruction> {
    let text = "Do nothing until the cluster has quorum: bring nodes back. Do not lower the expected votes, because \
                the other partition may still be running.";
    lost_quorum::lost_quorum_advice(facts)
        .or_else(|| facts.view.cluster().err().map(|wait| RecoveryInstruction::new(format!("{wait}. {text}"), [])))
}

struct InstructionBuilder<'a> {
    outage: &'a Outage,
    facts: &'a RecoveryFacts<'a>,
    /// Set if pitlane can run the recovery itself.
    approval: Option<&'a RecoveryApprovalView>,
    may_run_commands: bool,
    forecast: RecoveryForecast,
}

impl InstructionBuilder<'_> {
    fn initial_instructions(&self) -> Vec<RecoveryInstruction> {
        let outage = self.outage;
        let node = &self.outage.node;
        if let Some(advice) = no_quorum_advice(self.facts) {
            return vec![advice];
        } else if !outage.is_cause_present() {
            return vec![RecoveryInstruction::new("The plan has stopped. Paste nothing from an older copy of it.", [])];
        }
        let mut all = Vec::new();
        if outage.is_node_offline() {
            all.extend(node_loss_texts::node_loss_advice(&self.facts.loss_in_outage(outage), self.facts));
        }
        let is_offered = self.approval.is_some_and(|approval| approval.offer.is_some());
        if !outage.response.was_begun()
            && !is_offered
            && (outage.guests_still_down().next().is_some() || !outage.is_node_offline())
        {
            let when = if outage.is_node_offline() {
                "If the guests are really down"
            } else {
                "If the storage will not be back soon"
            };
            all.push(
                RecoveryInstruction::new(
                    format!("{when}, begin. That opens the case, notifies customers and updates the status page:"),
                    [format!("pitlane recovery begin {node}")],
                )
                .with_action(RecoveryAction::Begin { node: node.clone() }),
            );
        }
        all.extend(RecoveryInstruction::for_unowned_guests(&owners::unowned_guests(outage, self.facts.view)));
        if outage.is_node_offline() && !self.may_run_commands {
            let what = if self.approval.is_some() { "Nothing is run" } else { "The commands are commented out" };
            let text = format!(
                "{what} until {node} is confirmed off. Power it off, read the serial number \
                 on it, and confirm:"
            );
            all.push(
                RecoveryInstruction::new(text, [format!("pitlane recovery off {node} --serial SERIAL")])
                    .with_action(RecoveryAction::ConfirmPowerOff { node: node.clone() }),
            );
        }
        all.extend(
            self.approval
                .iter()
                .flat_map(|approval| execution_view::approval_instructions(approval, outage, self.facts.view)),
        );
        if self.may_run_commands && !is_offered && outage.execution.approvals.is_empty() {
            let hangs = if outage.is_node_offline() {
                String::new()
            } else {
                format!(
                    " If a guest does not stop, switch {node} off. If the storage works again: pitlane recovery close {node}."
                )
            };
            let text = format!(
                "Paste the blocks in their order. While a restore runs, go on with the lines that need none. pitlane \
                 detects when a guest is back.{hangs} If a replica or backup is no good: pitlane recovery failed \
                 GUEST --reason WHY"
            );
            all.push(RecoveryInstruction::new(text, []));
        }
        all
    }

    fn guest_instructions(&self, restore: &GuestRestore) -> GuestRestoreView {
        if let Some(waiting) = backup_reading::waiting_for_backups_view(restore, self.outage, self.facts) {
            return waiting;
        }
        let recovery_info = &restore.recovery_info;
        let way = &restore.restore_plan;
        let (state, todo) = match restore.progress.result() {
            Some(RestoreResult::Skipped) => (GuestRestoreState::Skipped, None),
            Some(_) => (GuestRestoreState::Done, None),
            None => {
                let (state, todo) = self.next_action(restore);
                (state, Some(todo))
            }
        };
        let is_started_anyway = self.approval.is_some()
            && !self.outage.response.was_begun()
            && has_stopped_with_fault(recovery_info, self.outage.since);
        let if_off = if is_started_anyway {
            "it stopped shortly before the failure, so the recovery starts it; skip it if that was meant"
        } else {
            "it was off, and stays off"
        };
        let mut notes = Vec::from_iter((!recovery_info.runs).then(|| if_off.to_owned()));
        let planned = state.is_open()
            && (self.outage.affects_guest(recovery_info)
                || matches!(state, GuestRestoreState::UnderWay | GuestRestoreState::LeftToHa));
        if planned {
            notes.extend(
                recovery_info
                    .stopped_at
                    .filter(|_| recovery_info.runs)
                    .map(|at| format!("it stopped at {}; skip it if that was meant", format_timestamp(at))),
            );
            let earlier =
                self.outage.guests_still_down().take_while(|other| other.recovery_info.guest != recovery_info.guest);
            let needed: Vec<_> = earlier
                .filter(|other| {
                    way.target.is_some() && forecast::must_wait_for_other_restore(restore, other, self.facts)
                })
                .map(|other| other.recovery_info.guest)
                .collect();
            notes.extend((!needed.is_empty()).then(|| format!("wait for {}", format_list(needed))));
            notes.extend(way.obstacle.iter().map(|why| format!("before it can start, fix this: {why}")));
            if self.outage.is_node_offline() && !self.may_run_commands {
                notes.extend(super::never_off::describe_start_at_boot_risk(restore));
            }
            notes.extend(super::second_outage::describe_older_disks(restore, &self.outage.node, self.facts.view));
            notes.extend(find_plan_warnings(&[restore], self.facts));
            notes.extend(way.basis.iter().chain(&way.notes).cloned());
            notes.extend(backup_reading::notes_on_backup_list_freshness(restore, self.outage, self.facts));
        }
        let stays = state.is_open() && !planned;
        let follows_plan =
            restore.has_restore_method() && (planned || restore.progress.result() == Some(RestoreResult::Elsewhere));
        GuestRestoreView {
            guest: recovery_info.guest,
            name: recovery_info.name.clone(),
            owner: recovery_info.owner.clone(),
            state,
            way: if stays { format!("stays on {}", recovery_info.node) } else { restore.describe_method_used() },
            takes: way.takes.filter(|_| !stays),
            back_at: self.forecast.get(&recovery_info.guest).copied().filter(|_| !stays),
            lost: if stays {
                restore.describe_loss(DataState::Whole, self.outage.since, &[])
            } else {
                restore.describe_loss(restore.data_state_after_recovery(), self.outage.since, &restore.lost_disk_keys())
            },
            notes,
            todo,
            way_back: follows_plan.then(|| way.clone()),
            data_loss: match way.data {
                DataState::AsOf(copied) if follows_plan => {
                    Some(Period::rounded_up_to_minutes(age_at(self.outage.since, copied)))
                }
                _ => None,
            },
            promised: self.facts.rules.promised_recovery_time(recovery_info),
            execution: None,
        }
    }

    fn next_action(&self, restore: &GuestRestore) -> (GuestRestoreState, RecoveryInstruction) {
        let recovery_info = &restore.recovery_info;
        let id = restore.recovery_info.guest;
        let node = &self.outage.node;
        let cluster = self.facts.view.cluster().if_known("no recovery command is offered without the cluster");
        let row = cluster.and_then(|cluster| cluster.guests.get(&id));
        let unlisted = cluster.is_some() && row.is_none();
        if let Some(why) = self.why_start_is_withheld(restore, row) {
            return (GuestRestoreState::Waits, RecoveryInstruction::new(format!("Do not start it: {why}."), []));
        }
        // Once the guest's own disks are back, they are newer than any backup or replica. A recovery from such a copy
        // then continues only if it is already running.
        let goes_on = |row: &&Guest| {
            self.outage.affects_guest(recovery_info)
                || restore.restore_plan.backup_or_replica_id().is_none()
                || row.lock.is_some()
        };
        if let Some(row) = row.filter(|row| {
            restore.progress.running_since().is_some() || (restore.progress.started_at().is_some() && goes_on(row))
        }) {
            let rest = commands::shell_block_to_finish_recovery(restore, &row.node, self.outage, self.facts);
            return (GuestRestoreState::UnderWay, advice_for_recovery_in_progress(restore, row, rest));
        } else if row.map_or(recovery_info.ha, |row| row.ha) && !unlisted {
            return self.next_action_for_ha(restore);
        } else if !self.outage.affects_guest(recovery_info) {
            return self.next_action_with_own_disks_back(restore, row);
        }
        let (Some(target), true) = (&restore.restore_plan.target, restore.has_restore_method()) else {
            let why = if let RestoreMethod::None { why } = &restore.restore_plan.way {
                capitalize_first(why)
            } else {
                "It has no target".to_owned()
            };
            let text = format!("{why}. Fix that, or repair {node}. To go on without it:");
            return (
                GuestRestoreState::NoWay,
                RecoveryInstruction::new(text, [format!("pitlane recovery skip {id} --reason WHY")])
                    .with_action(RecoveryAction::SkipGuest),
            );
        };
        let lock = row.and_then(|row| row.lock.as_deref());
        let first = match lock {
            Some("migrate") => "It was being migrated: first end what is left of it on the other node. ",
            _ if unlisted => "Its file is parked already. ",
            _ => "",
        };
        let steps = steps::recovery_steps(restore, target, !unlisted, lock.is_some(), self.outage, self.facts);
        let block = commands::shell_block_for_steps(recovery_info, target, &steps);
        self.comment_out_unsafe_commands(RecoveryInstruction::new(format!("{first}As root on {target}:"), block))
    }

    fn why_start_is_withheld(&self, restore: &GuestRestore, listed_guest: Option<&Guest>) -> Option<String> {
        let outage = self.outage;
        if restore.progress.running_since().is_some() {
            return None;
        }
        if let Err(wait) =
            super::ensure_no_former_node_runs_guest(restore.recovery_info.guest, &outage.node, self.facts.view)
        {
            return Some(format!("{wait}. Reboot that node first, or switch it off and confirm that"));
        }
        let has_arrived = restore.progress.started_at().is_some() && listed_guest.is_some_and(|listed| !listed.ha);
        (has_arrived && outage.is_node_offline() && !self.may_run_commands)
            .then(|| format!("there is no evidence that {} is off", outage.node))
    }

    fn comment_out_unsafe_commands(&self, mut advice: RecoveryInstruction) -> (GuestRestoreState, RecoveryInstruction) {
        if self.may_run_commands {
            return (GuestRestoreState::Ready, advice);
        }
        advice.commands.iter_mut().for_each(|line| line.insert_str(0, "# "));
        (GuestRestoreState::Waits, advice)
    }

    /// The next action for a guest that HA manages. It never moves the guest's configuration file, because that would
    /// stop HA for the whole cluster.
    fn next_action_for_ha(&self, restore: &GuestRestore) -> (GuestRestoreState, RecoveryInstruction) {
        let recovery_info = &restore.recovery_info;
        let view = self.facts.view;
        let state = guest_ha_state(recovery_info.guest, self.facts);
        let given_up = state == Some("error")
            || (!recovery_info.ha && state == Some("stopped"))
            || (!self.outage.is_node_offline() && self.outage.affects_guest(recovery_info));
        if given_up {
            // From the state `error`, HA accepts only `disabled`, and needs one of its cycles to notice the change.
            let block = [
                format!("{} && sleep 30 &&", commands::command_to_set_ha_state(recovery_info, "disabled")),
                commands::command_to_set_ha_state(recovery_info, "ignored"),
            ];
            let advice = RecoveryInstruction::new(REMOVE_FROM_HA_TEXT, block);
            return if state == Some("error") {
                (GuestRestoreState::Ready, advice)
            } else {
                self.comment_out_unsafe_commands(advice)
            };
        }
        let late = self.outage.response.is_reported()
            && recovery_info.runs
            && self
                .outage
                .availability
                .offline_since()
                .is_some_and(|since| age_at(view.now, since) >= HA_RESTART_TIMEOUT);
        // HA leaves guests in `freeze` if their node never returns from a reboot, and in `recovery` if a strict rule
        // allows no node.
        if late && matches!(state, Some("freeze" | "recovery")) {
            return self.comment_out_unsafe_commands(RecoveryInstruction::new(
                REMOVE_FROM_HA_TEXT,
                [commands::command_to_set_ha_state(recovery_info, "ignored")],
            ));
        }
        let text = match restore.restore_plan.way {
            _ if late => {
                "HA is late: see ha-manager status, and whether it is armed. If a person has moved the file of an HA guest, put back the one that the master's log names."
            }
            RestoreMethod::Ha => "Never move the file of an HA guest: that stops HA for the whole cluster.",
            _ => {
                "Do not move its file. HA will take it to a node without its disks; then this line shows the next step."
            }
        };
        (if late { GuestRestoreState::NoWay } else { GuestRestoreState::LeftToHa }, RecoveryInstruction::new(text, []))
    }

    /// The next action for a guest whose own disks are available again. They are newer than any copy.
    fn next_action_with_own_disks_back(
        &self,
        restore: &GuestRestore,
        listed_guest: Option<&Guest>,
    ) -> (GuestRestoreState, RecoveryInstruction) {
        let recovery_info = &restore.recovery_info;
        let node = &self.outage.node;
        if self.facts.view.cluster().is_err() {
            return (GuestRestoreState::Waits, RecoveryInstruction::new("The cluster cannot be read.", []));
        }
        let is_ready_at_home = listed_guest.is_some_and(|listed| &listed.node == node && listed.lock.is_none());
        if is_ready_at_home && (recovery_info.setup.onboot || !recovery_info.runs) {
            let start = commands::command_to_start_guest(recovery_info);
            let text = format!("It stays on {node}. If it should run and does not: {start}");
            return (GuestRestoreState::Waits, RecoveryInstruction::new(text, []));
        }
        let Some(steps) = steps::steps_to_start_at_home(restore, listed_guest, self.outage) else {
            let own = commands::config_path(recovery_info, node);
            let mut text = format!(
                "Its newest disks are on {node}, and its file is not. Make sure that it runs nowhere. If it has a parked file, park the present \
                 one and use the oldest. Move the file to {own}, and start it there."
            );
            for disk in recovery_info.setup.disks.iter().filter(|disk| restore.restore_plan.without.contains(&disk.key))
            {
                text.push_str(&format!(" Before the start, see that {} is {}.", disk.key, disk.volume));
            }
            return (GuestRestoreState::NoWay, RecoveryInstruction::new(text, []));
        };
        let block = commands::shell_block_for_steps(recovery_info, node, &steps);
        (
            GuestRestoreState::Ready,
            RecoveryInstruction::new(format!("Its own disks are back. As root on {node}:"), block),
        )
    }
}

/// Advice for a guest whose recovery has begun. `remaining_commands` follow the move or restore; they are `None` if
/// only the start is left.
fn advice_for_recovery_in_progress(
    restore: &GuestRestore,
    listed_guest: &Guest,
    remaining_commands: Option<Vec<String>>,
) -> RecoveryInstruction {
    let id = restore.recovery_info.guest;
    let node = &listed_guest.node;
    let restored = restore.is_from_backup();
    if restore.progress.running_since().is_some() {
        return RecoveryInstruction::new(format!("It is on {node}; pitlane checks it once more."), []);
    } else if restored && listed_guest.lock.is_some() {
        let unlock = format!("{} unlock {id}", listed_guest.kind.cli_command());
        return RecoveryInstruction::new(
            format!("It is being restored on {node}. If no task runs there: {unlock}"),
            [],
        );
    }
    let start = commands::command_to_start_guest(&restore.recovery_info);
    let done = format!("pitlane recovery done {id}");
    let finish = match (&remaining_commands, restore.recovery_info.runs) {
        (None, true) => format!("{start} there"),
        (None, false) => done,
        (Some(_), true) if restore.restore_plan.obstacle.is_none() => "paste the rest of its block there".to_owned(),
        (Some(_), true) => format!("paste the rest of its block there, remove the obstacle, then {start}"),
        (Some(_), false) => format!("paste the rest of its block there, then {done}"),
    };
    let text = if restored {
        format!(
            "It is on {node} and does not run. If the restore ended well: {finish}. If not: pitlane recovery failed {id} --reason WHY"
        )
    } else {
        format!("It is on {node} and does not run: {finish}.")
    };
    RecoveryInstruction::new(text, remaining_commands.unwrap_or_default())
}
