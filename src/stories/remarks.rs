//! Script events that add what pitlane displays to the story's history: pages, verdicts, reports and work orders.

use pitlane_model::guest_watch::GuestWatch;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::record::RecordFilter;
use pitlane_model::report::CaseReport;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::Clock as _;

use crate::harness::StoryRunner;

const NOT_STARTED: &str = "pitlane has not finished its first turn";

impl StoryRunner {
    /// Adds to the history whether the node's page shows it as safe to power off.
    pub(super) fn remark_power_off_status(&mut self, node: &str) -> Result<(), String> {
        let status = self.power_off_status(node)?;
        self.observations.record_clearance(self.now(), node, status.is_ok());
        let says = match status {
            Ok(()) => "safe to power off".to_owned(),
            Err(why) => format!("not safe to power off: {why}"),
        };
        self.remarks.push((self.now(), format!("(the page of {node}: {says})")));
        Ok(())
    }

    /// Adds to the history what the API, the pages and the metrics derive a node's state from.
    pub(super) fn remark_node_state(&mut self, node: &str) -> Result<(), String> {
        let nodes = self.reconciler.subscribe_snapshots().borrow().node_summaries(|_| None);
        let summary = nodes.iter().find(|summary| summary.name.as_str() == node).ok_or("no such node")?;
        let condition = summary.situation.condition.name();
        let actor = summary.situation.actor;
        let text = format!("(the state of {node}: {condition}, out: {}, next to act: {actor})", summary.out);
        self.remarks.push((self.now(), text));
        Ok(())
    }

    pub(super) fn power_off_status(&self, node: &str) -> Result<Result<(), String>, String> {
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let Some(case) = find_shown_case(&snapshot, node)? else { return Ok(Err(NOT_STARTED.to_owned())) };
        Ok(snapshot.power_off_clearance_time_or_refusal(case, self.ports.now()).map(|_| ()))
    }

    /// Adds each open case's wait reason and remedy to the history.
    pub(super) async fn remark_case_waits(&mut self) -> Result<(), String> {
        let now = self.now();
        for case in self.store.list_cases(100).await.map_err(|t| t.to_string())?.iter().filter(|c| c.is_open()) {
            if let Some(wait) = &case.wait {
                self.remarks.push((now, format!("(status of case {}: {wait}; to do: {})", case.id, wait.remedy())));
            }
        }
        Ok(())
    }

    /// Adds each check of the node's latest verdict to the history.
    pub(super) fn remark_verdict(&mut self, node: &str) -> Result<(), String> {
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let verdict = snapshot.display.verdicts.get(&NodeName::from(node)).ok_or("no verdict is shown")?;
        let now = self.now();
        self.remarks.extend(
            verdict
                .checks
                .iter()
                .map(|check| (now, format!("(verdict: {} {}: {})", check.name, check.answer, check.reading))),
        );
        Ok(())
    }

    /// Adds the backup, replication and restore state of each guest of the node to the history.
    pub(super) fn remark_cards(&mut self, node: &str) -> Result<(), String> {
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let verdict = snapshot.display.verdicts.get(&NodeName::from(node)).ok_or("no verdict is shown")?;
        let now = self.now();
        self.remarks.extend(verdict.cards.iter().map(|card| {
            let guest = card.guest;
            let backup = &card.backup;
            let copies = card.describe_replication();
            (now, format!("(card of {guest}: backup {backup}; replication {copies}; restore {})", card.restore))
        }));
        Ok(())
    }

    pub(super) fn disk_pull_status(&self, node: &str) -> Result<Result<(), String>, String> {
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let Some(case) = find_shown_case(&snapshot, node)? else { return Ok(Err(NOT_STARTED.to_owned())) };
        Ok(snapshot
            .pull_clearance_time_or_refusal(case, self.ports.now())
            .unwrap_or(Err("no disk is served".to_owned()))
            .map(|_| ()))
    }

    pub(super) fn remark_disk_pull_status(&mut self, node: &str) -> Result<(), String> {
        let status = self.disk_pull_status(node)?;
        self.observations.record_clearance(self.now(), node, status.is_ok());
        let says = match status {
            Ok(()) => "the part may be taken out".to_owned(),
            Err(why) => format!("do not take the part out: {why}"),
        };
        self.remarks.push((self.now(), format!("(the page of {node}: {says})")));
        Ok(())
    }

    pub async fn build_case_report(&self, id: CaseId, node: NodeName) -> Result<CaseReport, String> {
        let entries = self.store.read_journal(Some(id), 0, 10_000).await.map_err(|why| why.to_string())?;
        let entries: Vec<_> = entries.into_iter().map(|(_, entry)| entry).collect();
        let watches: Vec<GuestWatch> = self.read_stored_records(RecordFilter::OfCase(id)).await?;

        let moved_guests = watches.iter().flat_map(GuestWatch::list_moved_guests).collect();
        Ok(CaseReport::new(id, node, &entries, moved_guests, self.now()))
    }

    /// Adds the case's report to the history, without the section that repeats the journal.
    pub(super) async fn remark_report(&mut self, id: CaseId) -> Result<(), String> {
        let now = self.now();
        let case = self.find_case(id).await?.ok_or("no such case")?;
        let report = self.build_case_report(id, case.node).await?.to_string();
        let head = report.split("## What happened").next().unwrap_or_default();
        let lines = head.lines().filter(|line| !line.is_empty());
        // Number the lines, because remarks with the same time are sorted alphabetically.
        let line = |(n, line): (usize, &str)| (now, format!("(report {n:02}: {line})"));
        self.remarks.extend(lines.enumerate().map(line));
        Ok(())
    }

    /// Adds each open case's time box, as of the last turn, to the history.
    pub(super) fn remark_time_boxes(&mut self) -> Result<(), String> {
        let now = self.now();
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        let boxes = &snapshot.display.time_boxes;
        self.remarks
            .extend(boxes.iter().map(|(case, reported)| (now, format!("(time box of case {case}: {reported})"))));
        Ok(())
    }

    /// Adds the text of the newest work order to the history.
    pub(super) fn remark_work_order(&mut self) -> Result<(), String> {
        let now = self.now();
        let world = self.ports.lock_cluster();
        let order = world.board.orders.values().next_back().ok_or("no work order was written")?;
        let body = order.asked.to_text(None);
        let text: Vec<&str> = std::iter::once(order.asked.title.as_str())
            .chain(body.lines())
            .chain(order.comments.iter().map(String::as_str))
            .filter(|line| !line.is_empty())
            .collect();
        let text = format!("(the work order says: {})", text.join(" | "));
        drop(world);
        self.remarks.push((now, text));
        Ok(())
    }
}

/// The node's case. Returns `None` between a restart and the end of the first turn, when no case is shown. At any other
/// time a missing case fails the story.
fn find_shown_case(snapshot: &TurnSnapshot, node: &str) -> Result<Option<CaseId>, String> {
    if snapshot.turn_at == Time::MIN {
        return Ok(None);
    }

    let case = snapshot.state.cases.iter().find(|case| case.node.as_str() == node).ok_or("no case for that node")?;
    Ok(Some(case.id))
}
