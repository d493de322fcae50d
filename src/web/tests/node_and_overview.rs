//! Tests of the layouts of a node's page and of the overview of a large cluster.

use axum::Router;
use axum::body::Body;
use axum::http::{Request, header};
use pitlane_model::alert::AlertEpisode;
use pitlane_model::assessment::{ClusterAssessment, Concern, ConcernKind, NextActor};
use pitlane_model::console_page::ConsolePage;
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, NodeStatus};
use pitlane_model::seen::Seen;
use tower::ServiceExt;

use super::body_text;
use super::browser::{assert_says, open_page, text_between};
use super::fakes::{WebFixture, time_after_noon, web_fixture};

/// The nodes are pve1 and up. The fixture's case has pve2 out of service.
pub(super) fn fixture_with_nodes(count: usize, quorate: bool, offline: &[&str]) -> WebFixture {
    let fixture = web_fixture();
    let node = |number| {
        let name = format!("pve{number}");
        let online = !offline.contains(&name.as_str());
        (
            NodeName::from(name),
            NodeStatus { online, address: None, capacity: None, architecture: None, storages: [].into() },
        )
    };
    let nodes = (1..=count).map(node).collect();
    let cluster = ClusterSnapshot { member: "pve1".into(), cluster: None, quorate, nodes, guests: [].into() };
    fixture.change_snapshot(|snapshot| snapshot.observed.pve.first = Seen::known(cluster, time_after_noon(0)));
    fixture
}

fn concern_of(node: &str, kind: ConcernKind, headline: &str) -> Concern {
    let concern = Concern::new(kind, headline, "").with_link("Open it", ConsolePage::Case(CaseId(9)), None);
    Concern { node: Some(node.into()), ..concern }
}

fn set_concerns(fixture: &WebFixture, concerns: Vec<Concern>) {
    fixture.replace_assessment(ClusterAssessment::from_concerns(concerns, None));
}

/// Gives the node a firing alert, and a later one that has ended.
pub(super) fn add_firing_alert(fixture: &WebFixture, node: &str) {
    let fault = |class: &str, component: &str, starts_at, ends_at| Fault {
        key: FaultKey { node: node.into(), class: class.into(), component: component.into() },
        policy: class.into(),
        episodes: vec![AlertEpisode {
            fingerprint: component.into(),
            labels: Default::default(),
            starts_at,
            received_at: starts_at,
            ends_at,
            annotations: Default::default(),
        }],
        place: Default::default(),
    };
    let noon = time_after_noon(0);
    let earlier = noon - jiff::SignedDuration::from_mins(5);
    let faults = vec![fault("temperature", "Inlet", earlier, None), fault("fan", "FAN1", noon, Some(noon))];
    fixture.change_snapshot(|snapshot| snapshot.display.faults = faults);
}

/// The router keeps the verdicts, so all requests of a test use the same one.
async fn fetch_page_of_pve1(router: &Router, is_refresh: bool) -> String {
    let mut request = Request::get("/nodes/pve1").header(header::COOKIE, "pitlane=operate");
    if is_refresh {
        request = request.header("pitlane-refresh", "1");
    }
    let request = request.body(Body::empty()).expect("a valid request");
    body_text(router.clone().oneshot(request).await.expect("a router always answers")).await
}

#[tokio::test]
async fn from_thirteen_nodes_on_chips_in_the_order_of_their_numbers_replace_the_tiles() {
    let page = open_page(&fixture_with_nodes(12, true, &[]), "/").await;
    assert_eq!(page.matches("card tile").count(), 12);

    let page = open_page(&fixture_with_nodes(13, true, &[]), "/").await;
    assert!(!page.contains("card tile"), "{page}");
    let chips = text_between(&page, r#"<ul class="members">"#, "</ul>");
    assert_eq!(chips.matches("<li>").count(), 13);
    assert_says(text_between(chips, "/nodes/pve9", "/nodes/pve11"), &["pve10: In service"]);
}

#[tokio::test]
async fn needs_are_listed_worst_first_and_apart_from_what_is_watched() {
    let fixture = fixture_with_nodes(50, true, &[]);
    let offline = concern_of("pve30", ConcernKind::NodeOffline, "The state of pve30 is unknown");
    let concerns = vec![
        concern_of("pve7", ConcernKind::Approval, "pve7 waits for an approval"),
        Concern { actor: NextActor::Nobody, ..offline },
        concern_of("pve18", ConcernKind::NodeFailed, "pve18 has failed"),
    ];
    set_concerns(&fixture, concerns);
    let page = open_page(&fixture, "/").await;
    let needs = text_between(&page, "<h2>Needs you", "pitlane watches");
    assert_says(text_between(needs, "pve18 has failed", "</ul>"), &["pve7 waits for your approval"]);
    assert!(!needs.contains("pve30"), "{needs}");
    assert_says(text_between(&page, "pitlane watches", "</section>"), &["The state of pve30 is unknown"]);
}

#[tokio::test]
async fn a_node_with_a_firing_alert_is_never_drawn_as_calm() {
    for (count, expected) in
        [(5, ["Alert fires", "Temperature Inlet, now"]), (50, ["pve3: Alert fires", "Inlet, alert fires"])]
    {
        let fixture = fixture_with_nodes(count, true, &[]);
        add_firing_alert(&fixture, "pve3");
        assert_says(&open_page(&fixture, "/").await, &expected);
        let page = open_page(&fixture, "/nodes/pve3").await;
        assert_says(&page, &["Alert fires", "call you"]);
        assert!(!page.contains("card answer"), "{page}");
    }
}

#[tokio::test]
async fn without_quorum_missing_nodes_come_first_and_nothing_is_green() {
    for (count, list) in [(4, r#"id="nodes""#), (13, r#"<ul class="members">"#)] {
        let page = open_page(&fixture_with_nodes(count, false, &["pve4"]), "/").await;
        let nodes = text_between(&page, list, "</ul>");
        assert_says(text_between(nodes, "<li", "</li>"), &["pve4", "Missing", r#"no""#]);
        assert_says(nodes, &["No quorum"]);
        assert!(!nodes.contains(r#"ok""#) && !nodes.contains("drained"), "{nodes}");
    }
    let page = open_page(&fixture_with_nodes(4, false, &["pve4"]), "/nodes/pve1").await;
    assert!(!page.contains("be drained now?") && !page.contains("/drain"), "{page}");
}

#[tokio::test]
async fn nothing_is_green_after_the_polling_has_stopped() {
    for (count, list) in [(4, r#"id="nodes""#), (13, r#"<ul class="members">"#)] {
        let fixture = fixture_with_nodes(count, true, &[]);
        assert_says(text_between(&open_page(&fixture, "/").await, list, "</ul>"), &[r#"ok""#]);
        fixture.clock.set_time(time_after_noon(200));
        let page = open_page(&fixture, "/").await;
        assert!(!text_between(&page, list, "</ul>").contains(r#"ok""#), "{page}");
    }
}

#[tokio::test]
async fn a_nodes_page_has_one_banner_with_its_own_worst_concern() {
    let fixture = fixture_with_nodes(5, true, &[]);
    add_firing_alert(&fixture, "pve3");
    let concerns = vec![
        concern_of("pve4", ConcernKind::NodeFailed, "pve4 has failed"),
        concern_of("pve3", ConcernKind::Approval, "pve3 waits for an approval"),
    ];
    set_concerns(&fixture, concerns);
    let page = open_page(&fixture, "/nodes/pve3").await;
    assert_eq!(page.matches(r#"class="call "#).count(), 1, "{page}");
    let banner = text_between(&page, r#"class="call you"#, "</section>");
    assert_says(banner, &["Inlet", ". pve3 waits for your approval", "Look at the plan and approve"]);
}

#[tokio::test]
async fn a_refresh_has_the_whole_page_with_the_last_verdict_and_says_when_that_is_old() {
    let fixture = fixture_with_nodes(5, true, &[]);
    let router = crate::cluster_router(fixture.app.clone(), Router::new());
    let page = fetch_page_of_pve1(&router, false).await;
    let refreshed = fetch_page_of_pve1(&router, true).await;
    let without_keys =
        |page: &str| -> String { page.split('<').filter(|tag| !tag.contains(r#"name="key""#)).collect() };
    assert_eq!(without_keys(&refreshed), without_keys(&page));
    assert_says(&refreshed, &["Checked at"]);

    fixture.clock.set_time(time_after_noon(901));
    fixture.change_snapshot(|snapshot| snapshot.turn_at = time_after_noon(901));
    assert_says(&fetch_page_of_pve1(&router, true).await, &["This check is out of date."]);
}
