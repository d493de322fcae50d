//! The loop of `pitlane demo --serve`: turns, the service's background work, and the orders of its users.

use std::time::Duration;

use pitlane_model::turn_snapshot::TurnSnapshot;
use tokio::sync::mpsc;

use super::environment::DemoEnvironment;
use super::remote::DemoOrder;
use super::scenarios::NotPossible;
use super::to_anyhow;

/// The maximum simulated time between two turns. It is slightly shorter than the time for which an observation stays
/// valid, because `check` and `status` use it between turns.
const FRESH_FOR: Duration = Duration::from_secs(10);
const PAUSE_MIN: Duration = Duration::from_millis(50);

impl DemoEnvironment {
    /// Keeps the cluster and the loop running until Ctrl-C, so that the user can try commands.
    pub(super) async fn serve_until_interrupted(&self, mut orders: mpsc::Receiver<DemoOrder>) -> anyhow::Result<()> {
        let mut quit = std::pin::pin!(tokio::signal::ctrl_c());
        let longest = FRESH_FOR.div_f64(self.speed).min(Duration::from_secs(1));
        loop {
            let pause = self.run_turn_and_background_work().await?.div_f64(self.speed).clamp(PAUSE_MIN, longest);
            tokio::select! {
                paused = self.sleep_and_advance_time(pause) => paused?,
                Some(order) = orders.recv() => self.carry_out_order(order).await?,
                _ = &mut quit => return self.save_sim_cluster(),
            }
        }
    }

    async fn carry_out_order(&self, order: DemoOrder) -> anyhow::Result<()> {
        // Sending fails only if the user has stopped waiting.
        match order {
            DemoOrder::Reload { done } => {
                self.reload_configuration();
                let _ = done.send(());
            }
            DemoOrder::Play { scenario, by, answer } => {
                let played = match self.play_scenario(scenario, by).await {
                    Ok(outcome) => Ok(outcome),
                    Err(error) => Err(error.downcast::<NotPossible>()?.0),
                };
                self.save_sim_cluster()?;
                let _ = answer.send(played);
            }
        }
        Ok(())
    }

    /// The service does this work in tasks beside the loop. Here it follows each turn, so that it keeps up with a clock
    /// that skips.
    pub(super) async fn run_turn_and_background_work(&self) -> anyhow::Result<Duration> {
        // The monitor and the patch state read first, so that the turn after a skip shows current readings.
        self.reconciler.run_due_monitor_reads().await;
        self.reconciler.refresh_patch_state().await;
        let interval = self.run_turn().await?;
        self.reconciler.refresh_patch_state().await;
        self.reconciler.measure_migrations().await;
        self.reconciler.renew_recovery_catalog().await.map_err(to_anyhow)?;
        self.reconciler.send_letters_and_report_if_more().await.map_err(to_anyhow)?;
        self.repair_failed_installation();
        self.restart_hung_guest()?;
        // A user may have removed the token for alerts, which must not end the demo.
        if let Err(why) = self.actors.replace_parts_reported_as_done(&self.ports, &self.last_turn()).await {
            tracing::error!("the alert of a replaced part cannot be resolved: {why:#}");
        }
        Ok(interval)
    }

    /// Runs turns that are `step_secs` apart until `find` returns something, for at most `max_secs` of simulated time.
    pub(super) async fn run_turns_until<T>(
        &self,
        step_secs: u64,
        max_secs: u64,
        find: impl Fn(&TurnSnapshot) -> Option<T>,
    ) -> anyhow::Result<Option<T>> {
        for _ in 0..max_secs.div_ceil(step_secs) {
            self.advance_time(step_secs)?;
            self.run_turn_and_background_work().await?;
            if let Some(found) = find(&self.last_turn()) {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }
}
