//! Plays the manual's recipe for a UPS from a low battery on: the order, and `pitlane cluster poweroff` if the order fails.
//! The simulation plays the nodes' own `upsmon`. A process that is down counts as one that hangs, which is the slower case.
//!
//! - `at 1m battery is low within 3m`: the UPS orders a stop with that deadline.
//! - `at 1m ups host dies`: pitlane's host is off until the battery is empty. It follows the line above.

use std::time::Duration;

use pitlane_model::api::cluster_stop::ClusterStopView;
use pitlane_model::cluster_stop::{StopOptions, StopPhase};
use pitlane_model::ids::RequestId;
use pitlane_model::request::RequestReply;
use pitlane_model::time::{Period, Time, age_at, time_after};
use pitlane_sim::world::poweroff_comparison::{BATTERY_RESERVE, DEADLINE_OVERRUN_MAX};

use crate::harness::StoryRunner;

/// `poweroff_retry_seconds` of `pitlane-ups`.
const POWEROFF_RETRY_AFTER: Duration = Duration::from_secs(5);

/// The script `pitlane-ups`, while it runs.
pub(crate) struct UpsScript {
    request: RequestId,
    deadline: Time,
    stall_time_max: Duration,
    step: UpsStep,
}

#[derive(Clone, Copy)]
enum UpsStep {
    AwaitsReply { since: Time },
    Follows { turn_at: Time, changed_at: Time },
    PowersOff { due_at: Time },
}

impl StoryRunner {
    pub(crate) async fn play_low_battery(&mut self, within: &str) -> Result<(), String> {
        self.submit_request(&["cluster", "stop", "within", within, "as", "ups"]).await?;

        let now = self.now();
        let within = within.parse::<Period>().map_err(|why| why.to_string())?;
        let deadline = time_after(now, within.0);
        let stall_time_max = StopOptions { power_off: true, within: Some(within) }.stall_time_max();
        self.ports.lock_cluster().report_low_battery(deadline);
        self.ups_script = Some(UpsScript {
            request: self.last_request_id(),
            deadline,
            stall_time_max: stall_time_max.ok_or("the order has a deadline")?.0,
            step: UpsStep::AwaitsReply { since: now },
        });
        Ok(())
    }

    pub(crate) fn play_death_of_ups_host(&mut self) {
        let Some(script) = self.ups_script.take() else { return };
        self.ports.lock_cluster().report_ups_host_off();
        self.dead_until = time_after(script.deadline, BATTERY_RESERVE);
        self.restart_process();
    }

    /// Call it after each turn, and in every second between turns.
    pub(crate) async fn advance_ups_script(&mut self) -> Result<(), String> {
        let now = self.now();
        let is_powered = |script: &UpsScript| now < time_after(script.deadline, BATTERY_RESERVE);
        let Some(script) = self.ups_script.take().filter(is_powered) else { return Ok(()) };

        let step = match script.step {
            UpsStep::AwaitsReply { since } => self.await_reply(&script, since).await?,
            UpsStep::Follows { turn_at, changed_at } => self.follow_stop(&script, turn_at, changed_at),
            UpsStep::PowersOff { due_at } if now < due_at => Some(script.step),
            UpsStep::PowersOff { .. } => self.run_poweroff_command().await,
        };
        self.ups_script = step.map(|step| UpsScript { step, ..script });
        Ok(())
    }

    async fn await_reply(&mut self, script: &UpsScript, since: Time) -> Result<Option<UpsStep>, String> {
        let now = self.now();
        let reply = self.store.find_reply(&script.request).await.map_err(|why| why.to_string())?;
        let is_in_force = self.read_cluster_stop().await?.is_some_and(|stop| stop.is_in_force());

        Ok(match reply {
            Some(RequestReply::Accepted { .. }) if is_in_force => {
                Some(UpsStep::Follows { turn_at: Time::MIN, changed_at: now })
            }
            Some(RequestReply::Accepted { .. }) => Some(self.fall_back("needs a second person")),
            Some(RequestReply::Refused { .. }) => Some(self.fall_back("is refused")),
            None if age_at(now, since) >= script.stall_time_max => Some(self.fall_back("gets no reply")),
            None => Some(script.step),
        })
    }

    fn follow_stop(&mut self, script: &UpsScript, turn_at: Time, changed_at: Time) -> Option<UpsStep> {
        let now = self.now();
        let turn = self.reconciler.subscribe_snapshots().borrow().clone();
        let has_turned = turn.turn_at > turn_at;

        if let Some(stop) = turn.state.cluster_stop.as_ref().filter(|_| has_turned) {
            if ClusterStopView::new(Some(stop.clone()), None, &turn, now).safe_to_power_off {
                return None;
            }
            let awaits_clearance = stop.phase == StopPhase::Stopped && stop.wait.is_none();
            if stop.is_paused() {
                return Some(self.fall_back("is paused"));
            }
            if !stop.is_going_down() && !awaits_clearance {
                return Some(self.fall_back("ends without success"));
            }
        }

        if now >= time_after(script.deadline, DEADLINE_OVERRUN_MAX) {
            Some(self.fall_back("misses its deadline"))
        } else if has_turned {
            Some(UpsStep::Follows { turn_at: turn.turn_at, changed_at: now })
        } else if age_at(now, changed_at) >= script.stall_time_max {
            Some(self.fall_back("hangs"))
        } else {
            Some(script.step)
        }
    }

    fn fall_back(&mut self, why: &str) -> UpsStep {
        let now = self.now();
        self.ports.lock_cluster().report_fallback();
        self.remarks.push((now, format!("(the order of the UPS {why}, so it runs cluster poweroff)")));
        UpsStep::PowersOff { due_at: now }
    }

    async fn run_poweroff_command(&mut self) -> Option<UpsStep> {
        let nodes = self.ports.lock_cluster().nodes.keys().cloned().collect();
        self.ports.lock_cluster().safety.cluster_stop.is_poweroff_command_running = true;
        let answers = pitlane_reconcile::power_off_all_nodes(&self.ports, &nodes).await;
        self.ports.lock_cluster().safety.cluster_stop.is_poweroff_command_running = false;

        let due_at = time_after(self.now(), POWEROFF_RETRY_AFTER);
        answers.values().any(Result::is_err).then_some(UpsStep::PowersOff { due_at })
    }
}
