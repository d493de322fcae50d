//! Tests that every page escapes untrusted text, and that every request kind is available in the CLI, the API and the
//! web pages.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::api::views::ClusterSummary;
use pitlane_model::case::{CaseEnding, ClaimSource, DoneClaim, Handover, Phase};
use pitlane_model::ids::{CaseId, PlanHash};
use pitlane_model::recovery::RecoveryRequest;
use pitlane_model::request::RequestKind;
use pitlane_model::rounds::RoundRequest;
use pitlane_model::rules::AutomationMode;
use pitlane_model::wait::{ApprovalWait, BudgetWait, CheckWait, ClusterWait, GuestWait, HaWait, Wait};

use super::tests::fakes::{WebFixture, time_after_noon, web_fixture};
use super::tests::{body_text, send_request};
use crate::access_table::RouteAccess;

const PAGES: [&str; 7] =
    ["/", "/nodes/pve1", "/nodes/pve2", "/cases", "/cases/7", "/cases/7/report", "/reports?since=30d"];
/// The size limit of a page, in bytes.
const PAGE_BYTES_MAX: usize = 150_000;

async fn fetch_page(fixture: &WebFixture, path: &str) -> String {
    let request = Request::get(path).header(header::COOKIE, "pitlane=operate");
    let answer = send_request(fixture, request.body(Body::empty()).expect("a valid request")).await;
    assert_eq!(answer.status(), StatusCode::OK, "{path}");
    body_text(answer).await
}

fn sample_phases() -> Vec<Phase> {
    let claim =
        || DoneClaim { by: "bob".into(), at: time_after_noon(0), note: String::new(), source: ClaimSource::default() };
    let handover = || Handover::Died { at: time_after_noon(0) };
    vec![
        Phase::Confirming { since: time_after_noon(0) },
        Phase::HandedOver { since: time_after_noon(0), handover: handover(), claim: None, cancelled: None },
        Phase::Proving {
            since: time_after_noon(0),
            handover: handover(),
            claim: claim(),
            soaking_since: Some(time_after_noon(0)),
            cancelled: None,
        },
        Phase::GivingBack {
            since: time_after_noon(0),
            why: CaseEnding::Aborted { by: "bob".into(), reason: "later".into() },
            clean_since: None,
            handover: None,
            return_moves: Vec::new(),
        },
    ]
}

#[tokio::test]
async fn untrusted_names_are_escaped_on_every_page_and_sheet() {
    let long = "x".repeat(5_000);
    for evil in [
        "<script>alert(1)</script>",
        "\"><img src=x onerror=alert(1)>",
        "'; </td></table><form action=//evil.example>",
        "&lt;b&gt;<!-- ",
        "\r\n\r\n<svg/onload=alert(1)>\u{202e}",
        long.as_str(),
    ] {
        let mut fixture = web_fixture();
        fixture.set_all_untrusted_text(evil);
        let sheet = format!("/job/{}", fixture.app.jobs.access_code(CaseId(7)));
        for phase in sample_phases() {
            fixture.set_phase(phase);
            for path in PAGES.into_iter().chain([sheet.as_str()]) {
                let page = fetch_page(&fixture, path).await;
                for markup in ["<script>", "<img", "<svg/", "<!--", "evil.example>", "onerror=alert(1)>", "\u{202e}"] {
                    assert!(!page.contains(markup), "{markup} of {evil:?} stands on {path}\n{page}");
                }
                assert!(page.len() < PAGE_BYTES_MAX, "{path} has {} bytes", page.len());
            }
        }
        fixture.make_guest_move_await_approval(evil);
        let page = fetch_page(&fixture, "/cases/7").await;
        assert!(
            page.contains("Approve and begin now") && !page.contains("<script>") && !page.contains("<img"),
            "{page}"
        );
    }
}

/// Returns a request kind's API name and form path. The match is exhaustive, so a new kind does not compile until it
/// has both. `cli::ask` ensures in the same way that each kind has a CLI command.
fn api_name_and_form_path(kind: &RequestKind) -> (&'static str, &'static str) {
    match kind {
        RequestKind::Drain { .. } => ("drain", "/drain"),
        RequestKind::Schedule { .. } => ("schedule", "/drain"),
        RequestKind::Proceed { .. } => ("proceed", "/cases/7/proceed"),
        RequestKind::Approve { .. } => ("approve", "/cases/7/approve"),
        RequestKind::ApproveInPlace { .. } => ("approve-in-place", "/cases/7/approve-in-place"),
        RequestKind::Abort { .. } => ("abort", "/cases/7/abort"),
        RequestKind::Done { .. } => ("done", "/cases/7/done"),
        RequestKind::Note { .. } => ("note", "/cases/7/note"),
        RequestKind::Conversation { .. } => ("conversation", "/cases/7/answer"),
        RequestKind::Retire { .. } => ("retire", "/cases/7/retire"),
        RequestKind::Accept { .. } => ("accept", "/cases/7/accept"),
        RequestKind::Heal { .. } => ("heal", "/cases/7/heal"),
        RequestKind::Retry { .. } => ("retry", "/cases/7/retry"),
        RequestKind::Pause { .. } => ("pause", "/pause"),
        RequestKind::Resume => ("resume", "/resume"),
        RequestKind::Recovery(_) => ("recovery", "/recovery/pve1/off"),
        RequestKind::Vendor { .. } => ("vendor", "/cases/7/vendor"),
        RequestKind::Round(_) => ("round", "/rounds/december/skip"),
        RequestKind::Cluster(_) => unreachable!("command_pages.md says why it has no form"),
    }
}

#[tokio::test]
async fn every_request_kind_has_a_form_and_is_in_the_openapi_file() {
    let case = CaseId(7);
    let reason = "why".to_owned();
    let all = [
        RequestKind::Drain {
            node: "pve1".into(),
            reason: reason.clone(),
            yes: false,
            shut_down: Default::default(),
            no_ticket: false,
            approved_plan: None,
        },
        RequestKind::Approve { case, hash: PlanHash("0123456789ab".into()) },
        RequestKind::ApproveInPlace { case },
        RequestKind::Abort { case, reason: reason.clone() },
        RequestKind::Done {
            case,
            note: reason.clone(),
            hands_off: false,
            leave_guests: false,
            leave_containers: false,
        },
        RequestKind::Note { case, text: reason.clone(), call: false },
        RequestKind::Conversation {
            case,
            action: pitlane_model::conversation::ConversationAction::Answer {
                text: reason.clone(),
                then: None,
                seen: None,
            },
        },
        RequestKind::Retire { case, reason: reason.clone(), hands_off: false },
        RequestKind::Accept { case, part: "PS2".into(), reason: reason.clone() },
        RequestKind::Schedule {
            node: "pve1".into(),
            reason: reason.clone(),
            yes: false,
            at: "2027-01-12T21:00Z".parse().expect("a time"),
            lasts: None,
            shut_down: Default::default(),
        },
        RequestKind::Proceed { case, reason: reason.clone(), emergency: false },
        RequestKind::Heal { case },
        RequestKind::Recovery(RecoveryRequest::Off { node: "pve1".into(), serial: reason.clone() }),
        RequestKind::Vendor { case, entry: Box::default() },
        RequestKind::Round(RoundRequest::Skip {
            round: "december".into(),
            node: "pve1".into(),
            reason: reason.clone(),
        }),
        RequestKind::Retry { case, guest: None },
        RequestKind::Pause { reason },
        RequestKind::Resume,
    ];
    let fixture = web_fixture();
    let description = include_str!("../assets/openapi.yaml");
    let described = description.lines().find(|line| line.contains("ask: {enum:")).expect("the list");
    for (n, kind) in all.into_iter().enumerate() {
        let (name, form) = api_name_and_form_path(&kind);
        assert!(described.contains(name), "{name} is not in the description of the API");
        let at = if name == "schedule" { "2027-01-12T21:00Z" } else { "" };
        let request = Request::post(form)
            .header(header::COOKIE, "pitlane=operate")
            .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
            .header("sec-fetch-site", "same-origin")
            .body(Body::from(format!("text=why&node=pve1&part=PS2&plan=0123456789ab&at={at}")));
        let answer = send_request(&fixture, request.expect("a valid request")).await;
        assert_eq!(answer.status(), StatusCode::SEE_OTHER, "{form}");
        assert_eq!(fixture.store.stored_requests().get(n).map(|request| request.ask.clone()), Some(kind), "{form}");
    }
}

#[test]
fn every_api_route_is_in_the_openapi_file() {
    let description = include_str!("../assets/openapi.yaml");
    let described: Vec<&str> =
        description.lines().filter_map(|line| line.strip_prefix("  /")?.strip_suffix(':')).collect();
    let hook = |path: &str| path.starts_with("/tickets/");
    let open = ["/livez", "/readyz", "/api/v1/openapi.yaml"];
    let table = crate::cluster_routes().table;
    let programs = table
        .iter()
        .filter(|entry| matches!(entry.access, RouteAccess::Api(_)) && !hook(entry.path) || open.contains(&entry.path));
    let mut programs: Vec<&str> = programs.map(|entry| entry.path.trim_start_matches('/')).collect();
    programs.dedup();
    for path in &programs {
        assert!(described.contains(path), "{path} is not described");
    }
    assert_eq!(described.len(), programs.len(), "{described:?}");
}

#[tokio::test]
async fn overview_case_and_fleet_agree_on_who_needs_a_person() {
    let verdict = |reasons: &[&Wait]| Wait::Check(CheckWait::verdict(reasons.iter().copied().cloned().collect()));
    let backup = Wait::Guest(GuestWait::BackupRunning { node: "pve2".into() });
    let budget = Wait::Budget(BudgetWait::NodesOut {
        out: ["pve3".into()].into(),
        max: 1,
        maintenances: Vec::new(),
        causes: Vec::new(),
    });
    let quorum = Wait::Cluster(ClusterWait::QuorumAtRisk { votes_left: 1, votes_total: 3 });
    for (wait, needed) in [
        (verdict(&[&quorum]), true),
        (verdict(&[&quorum, &budget]), false),
        (verdict(&[&backup]), false),
        (verdict(&[&backup, &Wait::Ha(HaWait::HaDisarmed)]), true),
        (Wait::Approval(ApprovalWait::ObserveOnly), false),
    ] {
        let fixture = web_fixture();
        fixture.set_phase(Phase::new_preparing(time_after_noon(0)));
        fixture.set_wait(wait.clone());
        for path in ["/", "/cases/7"] {
            assert_eq!(fetch_page(&fixture, path).await.contains("pve2 needs you"), needed, "{path}: {wait}");
        }
        let line = ClusterSummary::from_snapshot(
            "lab".into(),
            AutomationMode::Approve,
            &fixture.app.last_turn.borrow(),
            time_after_noon(0),
        );
        assert_eq!(line.person_needed.len(), usize::from(needed), "{wait}");
    }
}
