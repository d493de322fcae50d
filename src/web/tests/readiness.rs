//! Tests the recovery pages with a few guests and with a thousand.

use std::sync::Arc;

use async_trait::async_trait;
use axum::http::StatusCode;
use pitlane_model::api::access::Role;
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::recovery::{
    CardColour, DataState, FindingKind, GuestCard, LastBackup, RecoveryAction, RecoveryFinding, RecoveryInstruction,
    RecoveryPlan, RecoveryQuery, RecoveryView, RestoreMethod, RestorePlan, RestoreTest, RestoreTestPlan,
};
use pitlane_model::rounds::{Round, RoundFile};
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

    async fn plan_round_or_explain_mistake(&self, _: &RoundFile) -> Result<Result<Round, String>, PortError> {
        Err(PortError::NotConfigured("rounds".into()))
    }

    async fn assess_node(&self, _: &NodeName) -> Result<VerdictWithPlan, PortError> {
        Err(PortError::NotConfigured("verdicts".into()))
    }
}

/// Guests from 1000 on, twenty on each node. The red ones come first, are 22 min late, and each has a cause of its own.
fn view_with_guests(red: u32, green: u32) -> RecoveryView {
    let card = |index: u32| {
        let (guest, late) = (GuestId(1000 + index), index < red);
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
            data_loss: Default::default(),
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

fn fixture_showing(view: RecoveryView) -> WebFixture {
    let mut fixture = web_fixture();
    fixture.app.live_queries = Arc::new(FixedRecovery(view));
    fixture
}

fn count_rows(html: &str) -> usize {
    html.matches(r#"<th scope="row">"#).count()
}

#[tokio::test]
async fn sums_come_first_and_green_guests_are_folded() {
    let mut view = view_with_guests(2, 38);
    let test = |guest, took, secs| RestoreTest {
        guest: GuestId(guest),
        from: "pbs".into(),
        to: "tank".into(),
        bytes: 1,
        took,
        at: time_after_noon(secs),
        by: "mara".into(),
        automatic: None,
    };
    view.trials = vec![test(1000, None, 9), test(1001, Some(Period::mins(4)), 5), test(1000, Some(Period::mins(4)), 1)];
    let page = open_page(&fixture_showing(view), "/recovery").await;
    assert_says(&page, &["38 of 40 guests would be back within their promised time", "2</span> late, by up to 22 min"]);
    assert_says(&page, &["1 <small>of 40 restored and booted", "1</span> failed", "38</span> never tested"]);
    let (open, folded) = page.split_once("38 guests are green").expect("the fold");
    assert_eq!((count_rows(open), count_rows(folded)), (2, 38));
    assert!(!page.contains("<details class=\"fold rule\" open"));
}

#[tokio::test]
async fn the_sum_of_data_loss_counts_from_the_reading_as_the_cards_do() {
    let mut view = view_with_guests(0, 2);
    view.read_at = Some(time_after_noon(900));
    view.cards[0].way_back.data = DataState::AsOf(time_after_noon(0));
    let fixture = fixture_showing(view);
    fixture.clock.set_time(time_after_noon(1_800));
    assert_says(&open_page(&fixture, "/recovery").await, &["would lose up to 15 min"]);
}

#[tokio::test]
async fn the_page_keeps_its_length_with_a_thousand_guests() {
    let mut view = view_with_guests(120, 880);
    let rare = RecoveryFinding { kind: FindingKind::RateUnknown, text: "the rare cause".into(), remedy: String::new() };
    view.cards[..5].iter_mut().for_each(|card| card.findings.push(rare.clone()));
    view.cards[0].way_back.without = vec!["scsi1".into()];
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
        unowned: Default::default(),
    };
    let fixture = fixture_showing(RecoveryView { plan: Some(plan), ..RecoveryView::default() });
    let page = open_page(&fixture, "/recovery/pve3").await;
    assert_eq!(page.matches(">Begin the recovery<").count(), 1);
    assert_says(&page, &["/recovery/pve3/off", "pitlane recovery off pve4"]);
    assert!(!page.contains("recovery begin pve3") && !page.contains("recovery off pve3"), "{page}");
}
