//! Tests the recovery pages with a few guests and with a thousand.

use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
use axum::http::StatusCode;
use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::api::recovery::{
    DataLoss, GuestCard, NextRestoreTest, RecoveryAction, RecoveryInstruction, RecoveryPlan, RecoveryQuery,
    RecoveryView, RestoreTestPlan, RestoreTestSchedule, RestoreTestStage, RunningRestoreTest,
};
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::cluster_stop::StopOptions;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::recovery::{
    AutomaticTestDetails, CardColour, DataState, FindingKind, LastBackup, RecoveryFinding, RestoreMethod, RestorePlan,
    RestoreTest, RestoreTestResult,
};
use pitlane_model::roles::Role;
use pitlane_model::rounds::Round;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::seen::PortError;
use pitlane_model::time::Period;
use pitlane_ports::LiveQueries;

use super::browser::{assert_says, open_as, open_page, text_between};
use super::fakes::{WebFixture, time_after_noon, web_fixture};

struct FixedRecovery(RecoveryView);

#[async_trait]
impl LiveQueries for FixedRecovery {
    async fn query_recovery_view(&self, query: &RecoveryQuery) -> Result<RecoveryView, PortError> {
        let trial = query.trial.filter(|guest| self.0.cards.iter().any(|card| card.guest == *guest)).map(|guest| {
            let steps = vec![
                RecoveryInstruction::new("As root:", [format!("qmrestore backup-of-{guest}")]),
                RecoveryInstruction::new("Note it:", [format!("pitlane recovery tried {guest} --took TIME")])
                    .with_action(RecoveryAction::RecordRestoreTest),
            ];
            RestoreTestPlan { guest, name: format!("vm{guest}"), from: "pbs".into(), to: "tank".into(), steps }
        });
        Ok(RecoveryView { trial, ..self.0.clone() })
    }

    async fn preview_cluster_stop(&self, _: StopOptions) -> Result<StopPreview, PortError> {
        Err(PortError::NotConfigured("stops".into()))
    }

    async fn plan_round_or_explain_mistake(&self, _: &RoundFile) -> Result<Result<Round, String>, PortError> {
        Err(PortError::NotConfigured("rounds".into()))
    }

    async fn assess_drain(&self, _: &NodeName, _: &BTreeSet<GuestId>) -> Result<VerdictWithPlan, PortError> {
        Err(PortError::NotConfigured("verdicts".into()))
    }
}

/// Guests from 1000 on, twenty on each node. The red ones come first, are 22 min late, and each has a cause of its own.
pub(super) fn view_with_guests(red: u32, green: u32) -> RecoveryView {
    let card = |index: u32| {
        let guest = GuestId(1000 + index);
        let late = index < red;
        let text = format!("cause of {guest}");
        let finding = RecoveryFinding { kind: FindingKind::TooSlow, text, remedy: "give it a replica".into() };
        GuestCard {
            guest,
            name: format!("vm{guest}"),
            node: format!("pve{}", 1 + index / 20).as_str().into(),
            owner: Some(if late { "brook" } else { "alder" }.parse().expect("a customer")),
            colour: if late { CardColour::Red } else { CardColour::Green },
            way_back: RestorePlan::new(
                RestoreMethod::Ha,
                None,
                if late { DataState::Unknown } else { DataState::Whole },
            ),
            back_in: Some(Period::mins(if late { 52 } else { 3 })),
            promised: Some(Period::mins(30)),
            lost: "only memory".into(),
            data_loss: if late { DataLoss::default() } else { loss_in_hours(0, 0, None) },
            backup: LastBackup::Missing,
            last_test: None,
            findings: late.then_some(finding).into_iter().collect(),
            disks: Vec::new(),
            start_order: None,
            network: Default::default(),
        }
    };
    RecoveryView {
        read_at: Some(time_after_noon(0)),
        cards: (0..red + green).map(card).collect(),
        ..RecoveryView::default()
    }
}

pub(super) fn fixture_showing(view: RecoveryView) -> WebFixture {
    let mut fixture = web_fixture();
    fixture.app.live_queries = Arc::new(FixedRecovery(view));
    fixture
}

fn loss_in_hours(now: u64, worst: u64, promised: Option<u64>) -> DataLoss {
    DataLoss { now: Some(Period::hours(now)), worst: Some(Period::hours(worst)), promised: promised.map(Period::hours) }
}

pub(super) fn automatic_test(guest: u32, result: RestoreTestResult) -> RestoreTest {
    let has_failed = result == RestoreTestResult::Failed;
    let boot = (result == RestoreTestResult::Answered).then_some(Period::secs(20));
    let reason = has_failed.then(|| "the backup has a broken chunk".to_owned());
    RestoreTest {
        guest: GuestId(guest),
        from: "pbs".into(),
        to: "tank".into(),
        bytes: 1,
        took: (!has_failed).then_some(Period::mins(4)),
        at: time_after_noon(0),
        by: "mara".into(),
        automatic: Some(AutomaticTestDetails { result, node: "pve5".into(), backup: None, boot, reason }),
    }
}

fn count_rows(html: &str) -> usize {
    html.matches(r#"<th scope="row">"#).count()
}

#[tokio::test]
async fn sums_come_first_and_green_guests_are_folded() {
    let mut view = view_with_guests(2, 38);
    for (card, result) in view.cards.iter_mut().zip(RestoreTestResult::ALL) {
        card.last_test = Some(automatic_test(card.guest.0, result));
    }
    let page = open_page(&fixture_showing(view), "/recovery").await;
    assert_says(&page, &["38 of 40 guests would be back within their promised time", "2</span> late, by up to 22 min"]);
    assert_says(&page, &["1 <small>of 40 restored and booted", "1</span> failed", "37</span> never tested"]);
    assert_says(&page, &["<b>2 would be late.</b>", "1</span> restored, boot not seen"]);
    assert_says(
        text_between(&page, "vm1001</a> <small>", "</tr>"),
        &["say you", "Restored, boot not seen", "52 min, late"],
    );
    let (open, folded) = page.split_once("38 guests are green").expect("the fold");
    assert_eq!((count_rows(open), count_rows(folded)), (2, 38));
    assert!(!page.contains("<details class=\"fold rule\" open"));
}

#[tokio::test]
async fn data_loss_is_judged_only_where_it_is_promised() {
    let mut view = view_with_guests(0, 3);
    view.cards[0].data_loss = loss_in_hours(2, 24, None);
    let page = open_page(&fixture_showing(view.clone()), "/recovery").await;
    assert_says(&page, &["2 <small>of 3 would lose no stored data", "1</span> would lose up to 24 h"]);
    assert_says(&page, &["call idle calm", "but none was tested"]);
    view.cards[0].data_loss = loss_in_hours(2, 24, Some(4));
    view.cards[1].data_loss = loss_in_hours(2, 4, Some(4));
    let page = open_page(&fixture_showing(view), "/recovery").await;
    assert_says(&page, &["1 <small>of 3 as promised", "1</span> over their promise, with up to 24 h"]);
    assert_says(&page, &["1</span> with no promise", r#"say no">up to 24 h, too much</span> <small>promised 4 h"#]);
}

#[tokio::test]
async fn automatic_tests_show_their_progress_and_can_be_started() {
    let mut view = view_with_guests(1, 1);
    view.cards[0].findings[0].kind = FindingKind::TrialFailed;
    let running = RunningRestoreTest {
        guest: GuestId(1001),
        name: "vm1001".into(),
        node: "pve5".into(),
        copy: GuestId(990_000),
        storage: "tank".into(),
        started_at: time_after_noon(0),
        stage: RestoreTestStage::Restoring,
        percent: Some(40),
        problem: None,
    };
    let next = Some(NextRestoreTest { guest: GuestId(1000), name: "vm1000".into(), not_before: None });
    let waits = Some("pve2 is being drained".into());
    let tests =
        Some(RestoreTestSchedule { enabled: true, running: vec![running], next, waits, untestable: Vec::new() });
    assert!(!open_page(&fixture_showing(view.clone()), "/recovery").await.contains("/guests/1000/test"));
    let fixture = fixture_showing(RecoveryView { tests, ..view });
    let page = open_page(&fixture, "/recovery").await;
    assert_says(text_between(&page, r#"id="tests""#, "</section>"), &["40 %", "vm1000", "pve2 is being drained"]);
    assert_says(&page, &["/guests/1000/test"]);
    assert_says(&open_page(&fixture, "/guests/1000").await, &["Test it now", "Test it by hand"]);
    assert!(!open_page(&fixture, "/guests/1001").await.contains("Test it now"), "its test runs");
    for path in ["/recovery", "/guests/1000"] {
        assert!(!open_as(&fixture, Role::Approve, path).await.1.contains("/guests/1000/test"), "{path}");
    }
}

#[tokio::test]
async fn the_csv_keeps_its_first_columns_and_marks_other_alphabets() {
    let mut view = view_with_guests(0, 1);
    view.cards[0].data_loss = loss_in_hours(1, 2, Some(3));
    view.cards[0].last_test = Some(automatic_test(1000, RestoreTestResult::Answered));
    let table = open_page(&fixture_showing(view.clone()), "/api/v1/recovery/guests.csv").await;
    let row = "1000,vm1000,pve1,alder,green,HA starts it,180,1800,only memory,2026-01-01T12:00:00Z,restored,,3600,7200,10800,240,20,no";
    assert!(table.starts_with("guest,name,") && table.lines().nth(1) == Some(row), "{table}");
    view.cards[0].name = "bücher".into();
    assert!(open_page(&fixture_showing(view), "/recovery?as=csv").await.starts_with("\u{feff}guest,"));
    let unread = fixture_showing(RecoveryView::default());
    assert_eq!(open_as(&unread, Role::Read, "/api/v1/recovery/guests.csv").await.0, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn the_page_keeps_its_length_with_a_thousand_guests() {
    let mut view = view_with_guests(120, 880);
    let rare = RecoveryFinding { kind: FindingKind::RateUnknown, text: "the rare cause".into(), remedy: "".into() };
    view.cards[..5].iter_mut().for_each(|card| card.findings.push(rare.clone()));
    view.cards[0].way_back.unrecovered_disks = vec!["scsi1".into()];
    let fixture = fixture_showing(view);
    let page = open_page(&fixture, "/recovery").await;
    assert!(count_rows(&page) == 50 && page.len() < 70_000, "{} rows, {} bytes", count_rows(&page), page.len());
    assert_eq!(text_between(&page, "What to fix", "</section>").matches("<li").count(), 10);
    assert_says(&page, &["vm1000, vm1001, vm1002 and 2 more: the rare cause", "111 more causes", "Page 1 of 3"]);
    assert_says(&page, &[r#"href="/recovery?colour=green#guests""#, r#"<select name="plan">"#, r#"width="1.1%""#]);
    for (query, rows) in [("page=3", 20), ("page=99", 20), ("colour=green&page=18", 30), ("cause=rate-unknown", 5)] {
        assert_eq!(count_rows(&open_page(&fixture, &format!("/recovery?{query}")).await), rows, "{query}");
    }
    assert_eq!(open_page(&fixture, "/recovery?as=csv").await.lines().count(), 1_001);
}

#[tokio::test]
async fn the_filter_finds_guests_customers_and_nodes_but_no_hidden_customer() {
    let fixture = fixture_showing(view_with_guests(2, 38));
    for (search, rows) in [("VM1039", 1), ("brook", 2), ("pve2", 20), ("alder+pve1", 18), ("nobody", 0)] {
        let page = open_page(&fixture, &format!("/recovery?q={search}")).await;
        assert_eq!((count_rows(&page), page.contains("No guest matches")), (rows, rows == 0), "{search}");
    }
    assert_eq!(count_rows(&open_as(&fixture, Role::Read, "/recovery?q=brook").await.1), 0);
    assert!(!open_as(&fixture, Role::Read, "/recovery?as=csv").await.1.contains("brook"));
}

#[tokio::test]
async fn names_stay_text_on_the_pages_and_in_the_table() {
    let mut view = view_with_guests(1, 0);
    view.cards[0].name = "=1+1<script>".into();
    let fixture = fixture_showing(view);
    for path in ["/recovery", "/guests/1000", "/recovery?q=%22%3E%3Cscript%3E"] {
        assert!(!open_page(&fixture, path).await.contains("<script>"), "{path}");
    }
    assert_says(&open_page(&fixture, "/recovery?as=csv").await, &["1000,'=1+1<script>,pve1"]);
}

#[tokio::test]
async fn any_guest_can_be_chosen_for_a_restore_test() {
    let fixture = fixture_showing(view_with_guests(2, 38));
    let page = open_page(&fixture, "/guests/1039").await;
    assert_says(&page, &["qmrestore backup-of-1039", "data-copy", r#"name="guest" value="1039""#, "/live.js"]);
    assert!(!page.contains("pitlane recovery tried"), "the form stands in its place");
    assert_eq!(open_as(&fixture, Role::Read, "/guests/7").await.0, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_command_does_not_stand_beside_its_button() {
    let step = |command: &str, action| {
        RecoveryInstruction::new("Do this:", [format!("pitlane recovery {command}")]).with_action(action)
    };
    let plan = RecoveryPlan {
        node: "pve3".into(),
        at: time_after_noon(0),
        headline: "pve3 is offline".into(),
        since: Some(time_after_noon(0)),
        offline: true,
        case: None,
        begun: false,
        approval: None,
        power: None,
        first: vec![
            step("begin pve3", RecoveryAction::Begin { node: "pve3".into() }),
            step("off pve3 --serial SERIAL", RecoveryAction::ConfirmPowerOff { node: "pve3".into() }),
            step("off pve4 --serial SERIAL", RecoveryAction::ConfirmPowerOff { node: "pve4".into() }),
        ],
        witnesses: Vec::new(),
        lines: Vec::new(),
        home: Vec::new(),
        away: Vec::new(),
        moving_back: Vec::new(),
        staying: Vec::new(),
        unowned: Default::default(),
    };
    let fixture = fixture_showing(RecoveryView { plan: Some(plan), ..RecoveryView::default() });
    let page = open_page(&fixture, "/recovery/pve3").await;
    assert_eq!(page.matches(">Begin the recovery<").count(), 1);
    assert_says(&page, &["/recovery/pve3/off", "pitlane recovery off pve4"]);
    assert!(!page.contains("recovery begin pve3") && !page.contains("recovery off pve3"), "{page}");
}

#[tokio::test]
async fn no_plan_is_shown_for_a_node_whose_guests_are_not_read_yet() {
    let fixture = fixture_showing(RecoveryView::default());

    let (status, page) = open_as(&fixture, Role::Operate, "/recovery/pve3").await;

    assert_eq!(status, StatusCode::SERVICE_UNAVAILABLE, "{page}");
    assert_says(&page, &["the guests are not read yet"]);
}
