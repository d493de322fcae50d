//! What strangers write stands on every page as text; and what can be asked can be asked on each of the three ways.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::case::{Claim, ClaimPlace, Ending, Handover, Phase};
use pitlane_model::ids::{CaseId, PlanHash};
use pitlane_model::recovery::RecoveryAsk;
use pitlane_model::request::Ask;
use pitlane_model::round::RoundAsk;
use pitlane_model::rules::Mode;
use pitlane_model::shown::ClusterLine;
use pitlane_model::wait::Wait;

use super::entries::ENTRIES;
use super::tests::fakes::{Parts, at, parts};
use super::tests::{send, text};

const PAGES: [&str; 7] =
    ["/", "/nodes/pve1", "/nodes/pve2", "/cases", "/cases/7", "/cases/7/report", "/reports?since=30d"];
/// Characters of a page that nobody would call light.
const PAGE_MAX: usize = 150_000;

async fn page(parts: &Parts, path: &str) -> String {
    let request = Request::get(path).header(header::COOKIE, "pitlane=operate");
    let answer = send(parts, request.body(Body::empty()).expect("a valid request")).await;
    assert_eq!(answer.status(), StatusCode::OK, "{path}");
    text(answer).await
}

fn phases() -> Vec<Phase> {
    let claim = || Claim { by: "bob".into(), at: at(0), note: String::new(), said: ClaimPlace::default() };
    let handover = || Handover::Died { at: at(0) };
    vec![
        Phase::Confirming { since: at(0) },
        Phase::HandedOver { since: at(0), handover: handover(), claim: None, cancelled: None },
        Phase::Proving {
            since: at(0),
            handover: handover(),
            claim: claim(),
            good_since: Some(at(0)),
            cancelled: None,
        },
        Phase::GivingBack {
            since: at(0),
            why: Ending::Aborted { by: "bob".into(), reason: "later".into() },
            clean_since: None,
            handover: None,
            course: Vec::new(),
        },
    ]
}

#[tokio::test]
async fn names_are_text_on_every_page_and_sheet() {
    let long = "x".repeat(5_000);
    for evil in [
        "<script>alert(1)</script>",
        "\"><img src=x onerror=alert(1)>",
        "'; </td></table><form action=//evil.example>",
        "&lt;b&gt;<!-- ",
        "\r\n\r\n<svg/onload=alert(1)>\u{202e}",
        long.as_str(),
    ] {
        let mut parts = parts();
        parts.call_everything(evil);
        let sheet = format!("/job/{}", parts.app.jobs.code(CaseId(7)));
        for phase in phases() {
            parts.turn_to(phase);
            for path in PAGES.into_iter().chain([sheet.as_str()]) {
                let page = page(&parts, path).await;
                for markup in
                    ["<script>", "<img", "<svg/", "<!--", "evil.example>", "onerror=alert(1)>", "\u{202e}"]
                {
                    assert!(!page.contains(markup), "{markup} of {evil:?} stands on {path}\n{page}");
                }
                assert!(page.len() < PAGE_MAX, "{path} has {} bytes", page.len());
            }
        }
        parts.wait_with_a_guest_called(evil);
        let page = page(&parts, "/cases/7").await;
        assert!(
            page.contains("Approve and begin now") && !page.contains("<script>") && !page.contains("<img"),
            "{page}"
        );
    }
}

/// What the API calls it, and its form. Whoever adds one is asked for both; `cli::ask` asks for the command.
fn ways(ask: &Ask) -> (&'static str, &'static str) {
    match ask {
        Ask::Drain { .. } => ("drain", "/drain"),
        Ask::Schedule { .. } => ("schedule", "/drain"),
        Ask::Proceed { .. } => ("proceed", "/cases/7/proceed"),
        Ask::Approve { .. } => ("approve", "/cases/7/approve"),
        Ask::Abort { .. } => ("abort", "/cases/7/abort"),
        Ask::Done { .. } => ("done", "/cases/7/done"),
        Ask::Note { .. } => ("note", "/cases/7/note"),
        Ask::Retire { .. } => ("retire", "/cases/7/retire"),
        Ask::Accept { .. } => ("accept", "/cases/7/accept"),
        Ask::Heal { .. } => ("heal", "/cases/7/heal"),
        Ask::Retry { .. } => ("retry", "/cases/7/retry"),
        Ask::Pause { .. } => ("pause", "/pause"),
        Ask::Resume => ("resume", "/resume"),
        Ask::Recovery(_) => ("recovery", "/recovery/pve1/off"),
        Ask::Vendor { .. } => ("vendor", "/cases/7/vendor"),
        Ask::Round(_) => ("round", "/rounds/december/skip"),
    }
}

#[tokio::test]
async fn whatever_can_be_asked_has_a_form_and_is_described() {
    let (case, reason) = (CaseId(7), "why".to_owned());
    let all = [
        Ask::Drain { node: "pve1".into(), reason: reason.clone(), yes: false },
        Ask::Approve { case, hash: PlanHash("0123456789ab".into()) },
        Ask::Abort { case, reason: reason.clone() },
        Ask::Done { case, note: reason.clone(), hands_off: false },
        Ask::Note { case, text: reason.clone(), call: false },
        Ask::Retire { case, reason: reason.clone() },
        Ask::Accept { case, part: "PS2".into(), reason: reason.clone() },
        Ask::Schedule {
            node: "pve1".into(),
            reason: reason.clone(),
            yes: false,
            at: "2027-01-12T21:00Z".parse().expect("a time"),
            lasts: None,
        },
        Ask::Proceed { case, reason: reason.clone(), emergency: false },
        Ask::Heal { case },
        Ask::Recovery(RecoveryAsk::Off { node: "pve1".into(), serial: reason.clone() }),
        Ask::Vendor { case, entry: Box::default() },
        Ask::Round(RoundAsk::Skip { round: "december".into(), node: "pve1".into(), reason: reason.clone() }),
        Ask::Retry { case, guest: None },
        Ask::Pause { reason },
        Ask::Resume,
    ];
    let parts = parts();
    let description = include_str!("../../docs/openapi.yaml");
    let described = description.lines().find(|line| line.contains("ask: {enum:")).expect("the list");
    for (n, ask) in all.into_iter().enumerate() {
        let (name, form) = ways(&ask);
        assert!(described.contains(name), "{name} is not in the description of the API");
        let at = if name == "schedule" { "2027-01-12T21:00Z" } else { "" };
        let request = Request::post(form)
            .header(header::COOKIE, "pitlane=operate")
            .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
            .header("sec-fetch-site", "same-origin")
            .body(Body::from(format!("text=why&node=pve1&part=PS2&plan=0123456789ab&at={at}")));
        let answer = send(&parts, request.expect("a valid request")).await;
        assert_eq!(answer.status(), StatusCode::SEE_OTHER, "{form}");
        assert_eq!(parts.world.requests().get(n).map(|request| request.ask.clone()), Some(ask), "{form}");
    }
}

#[test]
fn every_route_for_programs_is_described() {
    let description = include_str!("../../docs/openapi.yaml");
    let described: Vec<&str> =
        description.lines().filter_map(|line| line.strip_prefix("  /")?.strip_suffix(':')).collect();
    let hook = |path: &str| path.starts_with("/tickets/");
    let open = ["/livez", "/readyz", "/api/v1/openapi.yaml"];
    let programs = ENTRIES.iter().filter(|(_, path, entry)| {
        matches!(entry, super::Entry::Api(_)) && !hook(path) || open.contains(path)
    });
    let mut programs: Vec<&str> = programs.map(|(_, path, _)| path.trim_start_matches('/')).collect();
    programs.dedup();
    for path in &programs {
        assert!(described.contains(path), "{path} is not described");
    }
    assert_eq!(described.len(), programs.len(), "{described:?}");
}

#[tokio::test]
async fn overview_case_and_fleet_agree_on_who_needs_a_person() {
    let verdict = |reasons: &[&Wait]| Wait::Verdict { reasons: reasons.iter().copied().cloned().collect() };
    let backup = Wait::BackupRunning { node: "pve2".into() };
    let budget = Wait::NodesOut { out: ["pve3".into()].into(), max: 1 };
    let quorum = Wait::QuorumAfter { votes_left: 1, votes_total: 3 };
    for (wait, needed) in [
        (verdict(&[&quorum]), true),
        (verdict(&[&quorum, &budget]), false),
        (verdict(&[&backup]), false),
        (verdict(&[&backup, &Wait::HaDisarmed]), true),
        (Wait::ObserveOnly, false),
    ] {
        let parts = parts();
        parts.turn_to(Phase::preparing(at(0)));
        parts.wait_for(wait.clone());
        for path in ["/", "/cases/7"] {
            assert_eq!(page(&parts, path).await.contains("pve2 needs you"), needed, "{path}: {wait}");
        }
        let line = ClusterLine::of("lab".into(), Mode::Approve, &parts.app.shown.borrow(), at(0));
        assert_eq!(line.person_needed.len(), usize::from(needed), "{wait}");
    }
}
