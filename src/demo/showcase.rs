//! The scripted maintenance that every demo begins with: a failing fan, from its first alert to the closed case.

use std::time::Duration;

use anyhow::bail;
use pitlane_model::case::Case;
use pitlane_model::ids::CaseId;
use pitlane_ports::{ArchivePort, CaseFilter, StorePort};
use pitlane_sim::world::{AuditExpectations, audit_final_state};

use super::earlier_migrations::measure_earlier_migrations;
use super::environment::DemoEnvironment;
use super::narration::DemoNarrator;
use super::to_anyhow;

/// Later cases were opened by the user.
const SCRIPTED_CASE: CaseId = CaseId(1);
/// A demo has at most one open case for each node.
const OPEN_CASES_MAX: usize = 100;
const JOURNAL_PAGE: usize = 1_000;

impl DemoEnvironment {
    /// Runs turns and the simulated people until the scripted case is closed.
    pub(super) async fn play_showcase(&self, narrator: &mut DemoNarrator) -> anyhow::Result<()> {
        let case = self.store.find_case(SCRIPTED_CASE).await.map_err(to_anyhow)?;
        // From then on the cluster is the user's, who may have left a node dead or a guest elsewhere.
        if case.as_ref().is_some_and(|case| !case.is_open()) {
            let cases = self.store.list_matching_cases(CaseFilter::Open, OPEN_CASES_MAX).await.map_err(to_anyhow)?;
            narrator.print_resumed_after_showcase(&self.ports.lock_cluster(), &cases);
            return Ok(());
        }
        if self.store.load_measurements().await.map_err(to_anyhow)?.is_empty() {
            self.store.save_measurements(measure_earlier_migrations(self.now())?).await.map_err(to_anyhow)?;
        }
        narrator.print_intro(&self.ports.lock_cluster(), case.as_ref());

        let mut is_ticket_shown = false;
        loop {
            let interval = self.run_turn().await?;
            self.reconciler.measure_migrations().await;
            let entries = self.store.read_journal(None, narrator.last_printed_seq(), JOURNAL_PAGE).await;
            narrator.print_journal_entries(&entries.map_err(to_anyhow)?);
            let snapshot = self.last_turn();
            narrator.print_verdict_and_progress(&snapshot);
            if narrator.is_output_closed() {
                return self.save_sim_cluster();
            }
            let case = self.store.find_case(SCRIPTED_CASE).await.map_err(to_anyhow)?;
            if let Some(case) = case.as_ref().filter(|case| !case.is_open()) {
                return self.audit_and_summarize(narrator, case).await;
            }

            if !is_ticket_shown && let Some(case) = &case {
                let sheet = self.store.ticket_board().find_sheet(case.id).await.map_err(to_anyhow)?;
                is_ticket_shown = sheet.is_some();
                if let Some(sheet) = sheet {
                    narrator.print_ticket(sheet.order);
                }
            }

            match self.actors.act_and_return_skippable_secs(case.as_ref(), &self.ports, &snapshot, narrator).await? {
                Some(secs) => self.advance_time(secs)?,
                None => self.sleep_and_advance_time(interval.max(Duration::from_secs(2)).div_f64(self.speed)).await?,
            }
        }
    }

    /// Checks that every guest is on its original node, and that every change is undone.
    async fn audit_and_summarize(&self, narrator: &mut DemoNarrator, case: &Case) -> anyhow::Result<()> {
        self.save_sim_cluster()?;
        let report = self.actors.read_report(case.id).await?;
        let world = self.ports.lock_cluster();
        // The demo's work order is on the built-in board, so none is expected in the simulation.
        let leftovers = audit_final_state(&world, &AuditExpectations::default());
        narrator.print_summary(case, &report, &world, &leftovers);
        if leftovers.is_empty() && case.owed.is_settled() { Ok(()) } else { bail!("a change was not undone") }
    }
}
