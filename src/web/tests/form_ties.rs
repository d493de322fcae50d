//! Tests that every route says how it is tied to what its sender saw, and the ties that a handler compares itself.
//! `tests/pages/forms.py` sends the forms to the running program.

use std::sync::Arc;

use axum::http::{Request, StatusCode, header};
use pitlane_model::api::recovery::{RecoveryApprovalView, RecoveryPlan, RecoveryView};
use pitlane_model::conversation::ConversationAction;
use pitlane_model::ids::GuestId;
use pitlane_model::pause::OperatorPause;
use pitlane_model::record::{Record as _, RecordFilter};
use pitlane_model::recovery::Outage;
use pitlane_model::request::RequestKind;
use pitlane_model::revision::REVISION_HEADER;
use pitlane_model::roles::Role;
use pitlane_model::status_page::{Impact, StatusPost};
use pitlane_model::webhook::{ReportedProblem, ReportedSeverity, WebhookAlert, WebhookFiring};
use serde_json::json;

use super::browser::{assert_says, open_page, submit_as, text_between};
use super::commands::code_spans;
use super::fakes::{NOON, WebFixture, time_after_noon, web_fixture};
use super::readiness::fixture_showing;
use super::send_request;
use crate::public_address::is_path_of_route;
use crate::tests_status_page::fixture_with_status_page;

const TIES: [&str; 5] = ["revision", "field", "stops", "adds", "nothing"];

/// A new route needs a row in `form_ties.md`.
#[test]
fn every_route_that_changes_something_says_what_it_is_tied_to() {
    let mut addresses = Vec::new();
    for row in include_str!("form_ties.md").lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        assert!(TIES.contains(&cells[2]) && !cells[3].is_empty(), "{row}");
        addresses.extend(code_spans(cells[1]));
    }
    let table = crate::cluster_routes().merge(crate::demo::demo_routes()).table;
    let routes: Vec<&str> = table.iter().filter(|entry| entry.method == "POST").map(|entry| entry.path).collect();
    let unlisted: Vec<_> =
        routes.iter().filter(|route| !addresses.iter().any(|address| is_path_of_route(address, route))).collect();
    assert!(unlisted.is_empty(), "say in form_ties.md what these are tied to: {unlisted:?}");
    let unknown: Vec<_> =
        addresses.iter().filter(|address| !routes.iter().any(|route| is_path_of_route(address, route))).collect();
    assert!(unknown.is_empty(), "there is no such route: {unknown:?}");
}

fn first_revision_on(page: &str) -> &str {
    text_between(page, r#"name="revision" value=""#, "\"")
}

#[tokio::test]
async fn a_stored_request_carries_the_revision_of_its_form_or_its_header() {
    let fixture = web_fixture();
    let pause = OperatorPause::new("day".into(), time_after_noon(0), "lunch");
    let shown = OperatorPause::facts_of(Some(&pause)).revision();
    fixture.change_snapshot(|snapshot| Arc::make_mut(&mut snapshot.state).paused = Some(pause));
    assert_eq!(first_revision_on(&open_page(&fixture, "/").await), shown.as_str());

    submit_as(&fixture, Role::Operate, "/resume", &format!("key=k&revision={shown}")).await;
    for (revision, status) in [(shown.as_str(), StatusCode::ACCEPTED), ("7", StatusCode::BAD_REQUEST)] {
        let request = Request::post("/api/v1/requests").header(header::AUTHORIZATION, "Bearer operate");
        let request = request.header(REVISION_HEADER, revision).body(r#"{"ask": "resume"}"#.into());
        assert_eq!(send_request(&fixture, request.expect("a valid request")).await.status(), status);
    }
    let stored: Vec<_> = fixture.store.stored_requests().into_iter().map(|request| request.revision).collect();
    assert_eq!(stored, [Some(shown.clone()), Some(shown)]);
}

#[tokio::test]
async fn a_pause_counts_again_from_the_same_page() {
    let fixture = web_fixture();
    for _ in 0..2 {
        submit_as(&fixture, Role::Operate, "/pause", "key=k&text=stop").await;
    }
    assert_eq!(fixture.store.stored_requests().len(), 2);
}

async fn read_posts(fixture: &WebFixture) -> Vec<StatusPost> {
    let mut posts: Vec<StatusPost> = fixture.app.records.read_records(RecordFilter::All).await.expect("a store");
    posts.sort_by_key(|post| post.order);
    posts
}

#[tokio::test]
async fn an_old_page_cannot_put_back_the_impact_of_an_incident() {
    let fixture = fixture_with_status_page();
    let post = async |fields: String| submit_as(&fixture, Role::Operate, "/news/post", &fields).await;
    post("incident=new&say=known&impact=slow".to_owned()).await;
    let incident = read_posts(&fixture).await[0].incident.clone();
    let old_page = open_page(&fixture, "/news").await;
    let old = first_revision_on(&old_page);
    let (status, _) = post(format!("incident={incident}&impact=down&text=All+is+down.&revision={old}")).await;
    assert_eq!(status, StatusCode::SEE_OTHER);

    let (status, page) = post(format!("incident={incident}&impact=slow&text=We+are+on+it.&revision={old}")).await;
    assert_eq!(status, StatusCode::CONFLICT);
    assert_says(&page, &["written by mara", "All is down.", ">We are on it.</textarea>", r#"value="down" checked"#]);
    let withdrawal = format!("id={incident}&text=a+mistake&revision={old}");
    let (status, refusal) = submit_as(&fixture, Role::Operate, "/news/withdraw", &withdrawal).await;
    assert_eq!(status, StatusCode::CONFLICT);
    assert_says(&refusal, &[r#"value="a mistake""#]);
    assert_eq!(read_posts(&fixture).await.len(), 2);

    post(format!("incident={incident}&impact=down&text=We+are+on+it.&revision={}", first_revision_on(&page))).await;
    let impacts: Vec<_> = read_posts(&fixture).await.iter().map(|post| post.impact).collect();
    assert_eq!(impacts, [Impact::Slow, Impact::Down, Impact::Down]);
}

#[tokio::test]
async fn a_tick_counts_for_the_step_that_its_sheet_showed() {
    let fixture = web_fixture();
    let case_page = open_page(&fixture, "/cases/7").await;
    let sheet_path = format!("/job/{}", text_between(&case_page, "/job/", "\""));
    let sheet = open_page(&fixture, &sheet_path).await;
    let step = text_between(text_between(&sheet, r#"name="step1""#, ">"), r#"value=""#, "\"");
    let fields = serde_urlencoded::to_string([("key", "k"), ("step0", step), ("step2", "A step that is gone")]);
    submit_as(&fixture, Role::Operate, &format!("{sheet_path}/save"), &fields.expect("a form")).await;
    let stored: Vec<_> = fixture.store.stored_requests().into_iter().map(|request| request.ask).collect();
    assert!(
        matches!(&stored[..], [RequestKind::Conversation { action: ConversationAction::Tick { step: ticked }, .. }] if ticked == step),
        "{stored:?}"
    );
}

#[tokio::test]
async fn an_old_page_cannot_resolve_a_newer_firing() {
    let fixture = web_fixture();
    let fire_at = async |secs: u64| {
        let since = time_after_noon(secs);
        let problem = ReportedProblem {
            host: "pve2".into(),
            address: None,
            kind: "fan".into(),
            part: "FAN3".into(),
            severity: ReportedSeverity::Warning,
            text: "0 rpm".into(),
        };
        let firing = Some(WebhookFiring { problem, since, ended_at: None, is_unknown: false, resolved_by: None });
        let alert =
            WebhookAlert { id: "zabbix:1".into(), reported_at: since, sequence: None, sequence_nanos: None, firing };
        fixture.app.records.write_records(vec![alert.to_write()]).await.expect("a store");
        alert.facts().revision()
    };
    let shown = fire_at(0).await;
    let page = open_page(&fixture, "/alerts").await;
    assert_eq!(first_revision_on(text_between(&page, "/alerts/resolve", "</form>")), shown.as_str());

    fixture.clock.set_time(time_after_noon(60));
    fire_at(60).await;
    let fields = format!("id=zabbix%3A1&revision={shown}");
    let (status, refusal) = submit_as(&fixture, Role::Operate, "/alerts/resolve", &fields).await;
    assert_eq!(status, StatusCode::CONFLICT);
    assert_says(&refusal, &["was changed after you looked at it", "it fires anew"]);
}

/// The story `old-page-cannot-retry-a-newer-failure-of-a-guest` shows that a turn refuses an old revision.
#[tokio::test]
async fn the_retry_of_a_recovery_carries_the_revision_of_its_guest() {
    let failure = json!({
        "stage": "failed", "node": "pve4", "at": NOON, "step": "starting the guest", "cause": "QEMU exited",
        "lines": [], "has_next_copy": false,
    });
    let guest = json!({
        "guest": 301, "name": "db", "state": "ready", "way": "use its shared disks on pve4", "lost": "only memory",
        "notes": [], "execution": failure,
    });
    let plan = json!({
        "node": "pve3", "at": NOON, "headline": "pve3 is offline: 1 guest down", "since": NOON, "offline": true,
        "begun": true, "first": [], "witnesses": [], "lines": [guest], "home": [],
    });
    let mut plan: RecoveryPlan = serde_json::from_value(plan).expect("a plan");
    plan.approval = Some(RecoveryApprovalView::default());
    let fixture = fixture_showing(RecoveryView { plan: Some(plan), ..RecoveryView::default() });

    let page = open_page(&fixture, "/recovery/pve3").await;
    let shown = Outage::facts_of_guests([GuestId(301)], &[]).revision();
    assert_eq!(first_revision_on(text_between(&page, "/recovery/pve3/retry", "</form>")), shown.as_str());

    submit_as(&fixture, Role::Operate, "/recovery/pve3/retry", &format!("key=k&guest=301&revision={shown}")).await;
    let stored: Vec<_> = fixture.store.stored_requests().into_iter().map(|request| request.revision).collect();
    assert_eq!(stored, [Some(shown)]);
}
