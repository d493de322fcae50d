//! Compares the overview, the pages of cases, updates and outages, the job sheet, `status`, `show` and the JSON with
//! each other and with the simulated cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::tz::TimeZone;
use pitlane_model::api::views::{CaseView, ServiceStatus};
use pitlane_model::assessment::{ConcernKind, NextStep};
use pitlane_model::case::{Case, Phase};
use pitlane_model::console_page::ConsolePage;
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::journal::{JournalEvent, RepairEvent};
use pitlane_model::node_state::OperatorNeed;
use pitlane_model::on_off::OnOff;
use pitlane_model::owed::GuestLocation;
use pitlane_model::record::Record;
use pitlane_model::recovery::{AutomaticRecoveryStage, Outage};
use pitlane_model::report::CaseReport;
use pitlane_model::rounds::Round;
use pitlane_model::time::time_after;
use pitlane_model::wait::{GuestWait, Wait};
use pitlane_sim::world::{SimActor, SimNodeState, SimTask, SimTaskState};

use super::banner::{Banner, read_banners};
use super::site::Site;

/// A date that is typed lies so far ahead that every customer can be told in time.
const DATE_AHEAD: Duration = Duration::from_secs(30 * 24 * 3600);

/// A longer list of guests is cut.
const NAMED_GUESTS_MIN: usize = 4;

struct Comparison<'a> {
    site: &'a Site,
    findings: Vec<String>,
    banners: Vec<Banner>,
}

/// Returns what is wrong, and all banners that were seen. `closed` are the cases that have just closed.
pub(super) async fn compare_views(site: &Site, closed: &BTreeSet<CaseId>) -> (Vec<String>, Vec<Banner>) {
    let mut comparison = Comparison { site, findings: Vec::new(), banners: Vec::new() };
    if let Err(why) = comparison.compare_all(closed).await {
        comparison.findings.push(why);
    }
    (comparison.findings, comparison.banners)
}

impl Comparison<'_> {
    async fn compare_all(&mut self, closed: &BTreeSet<CaseId>) -> Result<(), String> {
        let snapshot = self.site.snapshot();
        let status: ServiceStatus = self.site.read_json("/api/v1/status").await?;
        self.compare_overview(&status).await?;
        for id in closed {
            self.compare_closed_case(*id).await?;
        }
        // A stop of the whole cluster explains all else, and is steered by commands.
        if snapshot.state.stop_in_force().is_some() {
            return Ok(());
        }

        for case in &snapshot.state.cases {
            self.compare_open_case(case.id, &status).await?;
        }
        for round in snapshot.state.unfinished_rounds() {
            self.compare_round(round, &status).await?;
        }
        for outage in snapshot.state.outages.iter().filter(|outage| outage.is_reported_or_in_recovery()) {
            self.compare_outage(outage, &status).await?;
        }
        Ok(())
    }

    async fn open(&self, path: &str) -> Result<Vec<Banner>, String> {
        let date = time_after(self.site.app.clock.now(), DATE_AHEAD).to_zoned_datetime(TimeZone::system());
        Ok(read_banners(&self.site.read_page(path).await?, &date.strftime("%Y-%m-%dT%H:%M").to_string()))
    }

    /// Records a finding unless `holds`.
    fn require(&mut self, holds: bool, rule: &str, banners: &[Banner]) {
        if !holds {
            let texts: Vec<&str> = banners.iter().map(|banner| banner.text.as_str()).collect();
            self.findings.push(format!("{rule}: {texts:?}"));
        }
    }

    async fn compare_overview(&mut self, status: &ServiceStatus) -> Result<(), String> {
        let banners = self.open("/").await?;
        let needs_operator = status.assessment.needs_operator();
        let is_dismissed = banners.iter().any(Banner::dismisses_reader);
        self.require(!needs_operator || !is_dismissed, "the overview hides that an operator is needed", &banners);

        let text = pitlane_cli::format_status(status, "").to_string();
        let has_own_line = |kind| {
            matches!(
                kind,
                ConcernKind::ClusterStopped | ConcernKind::Paused | ConcernKind::Unreadable | ConcernKind::Stalled
            )
        };
        let calls = status.assessment.operator_concerns().filter(|concern| !has_own_line(concern.kind)).count();
        self.require(text.matches("OPERATOR NEEDED").count() == calls, "status and its JSON differ", &banners);
        let is_node_needy = status.nodes.iter().any(|node| node.needs_operator());
        self.require(!is_node_needy || needs_operator, "only a node's situation calls an operator", &banners);
        self.banners.extend(banners);
        Ok(())
    }

    async fn compare_open_case(&mut self, id: CaseId, status: &ServiceStatus) -> Result<(), String> {
        let view: CaseView = self.site.read_json(&format!("/api/v1/cases/{id}")).await?;
        let banners = self.open(&format!("/cases/{id}")).await?;
        let (Some(situation), Some(concern)) = (&view.situation, &view.concern) else {
            return Err(format!("case {id} is open, but has no situation or no concern"));
        };
        let needs_operator = situation.needs_operator();
        let is_alarming = banners.iter().any(Banner::is_alarming);
        let is_dismissed = banners.iter().any(Banner::dismisses_reader);
        let shown = pitlane_cli::format_case_state(&view).to_string();

        self.require(concern.needs_operator() == needs_operator, "concern and situation name other actors", &banners);
        self.require(shown.contains("needs an operator") == needs_operator, "show names another actor", &banners);
        self.require(!needs_operator || (is_alarming && !is_dismissed), "the case hides its need", &banners);
        let on_overview = status.assessment.concerns.iter().filter(|other| other.case == Some(id));
        let is_troubled = on_overview.clone().any(|other| !other.kind.is_routine() && other.node.is_some());
        self.require(!is_troubled || !is_dismissed, "only the overview knows of the case's trouble", &banners);
        let has_step = concern.step == NextStep::Other || on_overview.clone().any(|other| other.step == concern.step);
        self.require(has_step, "the overview and the case name other steps", &banners);

        let is_only_blocked = situation.needs == [OperatorNeed::Blocked];
        self.require(!is_only_blocked || !self.waits_for_running_backup(&view), "a backup calls an operator", &banners);
        if self.is_back_without_fault(&view) {
            let mut buttons = banners.iter().flat_map(|banner| &banner.buttons);
            let drains = buttons.any(|button| button.is_main && button.action.ends_with("/approve"));
            self.require(!drains, "the main button drains a node that has only come back", &banners);
        }
        self.compare_sheet(&view, &banners).await?;
        self.banners.extend(banners);
        Ok(())
    }

    fn waits_for_running_backup(&self, view: &CaseView) -> bool {
        let Some(Wait::Guest(GuestWait::GuestLocked { guest, lock, .. })) = &view.case.wait else { return false };
        let cluster = self.site.cluster.lock_cluster();
        let mut backups = cluster.tasks.iter().filter(|task| task.is_running() && task.kind == "vzdump");
        lock == "backup" && backups.any(|task| task.guest.is_none_or(|own| own == *guest))
    }

    fn is_back_without_fault(&self, view: &CaseView) -> bool {
        let case = &view.case;
        let snapshot = self.site.snapshot();
        let mut outages = snapshot.state.outages.iter().filter(|outage| outage.case == Some(case.id));
        outages.any(|outage| outage.only_failback_remains() && outage.since <= case.opened_at)
            && case.faults.is_empty()
            && case.schedule.is_empty()
            && case.owed.guests.is_empty()
    }

    async fn compare_sheet(&mut self, view: &CaseView, case_banners: &[Banner]) -> Result<(), String> {
        let is_at_work = matches!(view.case.phase, Phase::HandedOver { claim: None, cancelled: None, .. });
        if !is_at_work || view.case.owed.work_order.is_none() || view.case.work.is_some() {
            return Ok(());
        }
        let boards = self.open(&format!("/job/{}", self.site.app.jobs.current_access_code(&view.case))).await?;
        let is_green = boards.iter().any(Banner::is_green);
        let is_cleared = view.safe_to_power_off.is_ok() || view.safe_to_pull.as_ref().is_some_and(Result::is_ok);
        self.require(!is_green || is_cleared, "the sheet is green without a clearance", &boards);

        let has_failed = view.story.iter().rev().find_map(|line| match line.note.what {
            JournalEvent::Repair(RepairEvent::ProofBroken { .. }) => Some(true),
            JournalEvent::Repair(
                RepairEvent::ClaimedDone { .. } | RepairEvent::WorkResumed | RepairEvent::HandedOver { .. },
            ) => Some(false),
            _ => None,
        });
        if has_failed == Some(true) {
            self.require(!is_green, "the sheet is green after a failed repair", &boards);
            self.require(case_banners.iter().any(Banner::is_alarming), "the case hides a failed repair", case_banners);
        }
        Ok(())
    }

    async fn compare_closed_case(&mut self, id: CaseId) -> Result<(), String> {
        let view: CaseView = self.site.read_json(&format!("/api/v1/cases/{id}")).await?;
        let banners = self.open(&format!("/cases/{id}")).await?;
        let left_away: Vec<&str> = {
            let cluster = self.site.cluster.lock_cluster();
            let debts = view.case.owed.guests.iter().filter(|(_, debt)| matches!(debt.at, GuestLocation::Stays { .. }));
            let away = debts.filter(|(id, debt)| cluster.guests.get(id).is_some_and(|guest| guest.node != debt.home));
            away.map(|(_, debt)| debt.name.as_str()).take(NAMED_GUESTS_MIN).collect()
        };
        let is_told = |name: &&str| banners.iter().any(|banner| banner.text.contains(name));
        self.require(left_away.iter().all(is_told), "a closed case hides guests that stayed away", &banners);

        let report: CaseReport = self.site.read_json(&format!("/api/v1/cases/{id}/report")).await?;
        // A guest that this case has shut down may be moved by another, which had brought it here.
        let listed = report.touched.iter().filter(|one| one.moved || one.shut_down).map(|one| one.guest).collect();
        let missing: Vec<_> = self.list_guests_moved_for(&view.case).difference(&listed).copied().collect();
        self.require(missing.is_empty(), &format!("the report lacks the moved guests {missing:?}"), &[]);
        Ok(())
    }

    /// The owed guests that pitlane or HA has really moved off the case's node.
    fn list_guests_moved_for(&self, case: &Case) -> BTreeSet<GuestId> {
        let cluster = self.site.cluster.lock_cluster();
        let has_succeeded =
            |task: &&SimTask| matches!(&task.state, SimTaskState::Ended { status, .. } if status == "OK");
        let moves = cluster.tasks.iter().filter(has_succeeded).filter(|task| task.migration_target().is_some());
        let of_case =
            moves.filter(|task| task.node == case.node && task.started >= case.opened_at && task.by != SimActor::Human);
        of_case.filter_map(|task| task.guest).filter(|guest| case.owed.guests.contains_key(guest)).collect()
    }

    async fn compare_round(&mut self, round: &Round, status: &ServiceStatus) -> Result<(), String> {
        let snapshot = self.site.snapshot();
        let banners = self.open(&format!("/rounds/{}", round.key())).await?;
        let page = ConsolePage::Round(round.name().to_owned());
        let mut calls = status.assessment.operator_concerns();
        let is_called = calls.any(|concern| concern.main_choice().is_some_and(|choice| choice.page == page));
        let is_dismissed = banners.iter().any(Banner::dismisses_reader);

        self.require(!is_called || banners.iter().any(Banner::is_alarming), "the update hides its need", &banners);
        let will_block = round.is_upcoming() && snapshot.count_awaited_answers(round) > 0;
        self.require(!is_dismissed || !(is_called || will_block), "the update will not go on by itself", &banners);
        self.banners.extend(banners);
        Ok(())
    }

    async fn compare_outage(&mut self, outage: &Outage, status: &ServiceStatus) -> Result<(), String> {
        let banners = self.open(&format!("/recovery/{}", outage.node)).await?;
        let situation = status.nodes.iter().find(|situation| situation.node == outage.node);
        // While the node starts, every view says that instead of the stage.
        let failure = situation.and_then(|situation| situation.failure.as_ref()).filter(|failure| !failure.is_starting);
        let stage = failure.and_then(|failure| failure.automatic);
        if let Some(stage) = stage.filter(|_| !banners.is_empty()) {
            let needs_person = stage != AutomaticRecoveryStage::AtWork;
            let is_alarming = banners.iter().any(Banner::is_alarming);
            self.require(needs_person == is_alarming, &format!("only the overview says {stage:?}"), &banners);
        }

        let node = self.site.cluster.lock_cluster().nodes.get(&outage.node).map(|node| node.state);
        let is_ordered_on = outage.power_order.as_ref().is_some_and(|order| order.to == OnOff::On);
        if is_ordered_on && matches!(node, Some(SimNodeState::Booting { .. })) {
            let mut buttons = banners.iter().flat_map(|banner| &banner.buttons);
            let asks_for_off = buttons.any(|button| button.action.ends_with("off"));
            self.require(!asks_for_off, "a node that was just switched on is to be switched off", &banners);
        }
        self.banners.extend(banners);
        Ok(())
    }
}
