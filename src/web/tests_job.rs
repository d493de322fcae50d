//! Tests the technician's job sheet through the router. Its link opens one case and allows only the steps on the sheet.

use std::sync::Arc;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::case::{CaseEnding, ClaimSource, DoneClaim, Handover, Phase};
use pitlane_model::conversation::{ConversationAction, ConversationEntry, ProblemKind, SHEET_USER};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::CaseId;
use pitlane_model::journal::PersonEvent;
use pitlane_model::machines::MachineDetails;
use pitlane_model::part_place::PartPlace;
use pitlane_model::proof::SettledProof;
use pitlane_model::request::RequestKind;
use pitlane_model::rules::ProofCheck;
use pitlane_model::wait::{ProofDelay, RepairWait};

use super::tests::fakes::{WebFixture, time_after_noon, web_fixture};
use super::tests::{body_text, send_request};

pub(crate) fn fixture_with_job_code() -> (WebFixture, String) {
    let mut fixture = web_fixture();
    let mut jobs = JobSheetSettings::new("secret", Some("https://pitlane.example.org".to_owned()));
    let machine = MachineDetails { place: "hall B, rack 14".into(), serial: Some("5N81-4D0W".into()) };
    jobs.machines = [("pve2".into(), machine)].into();
    jobs.phone = Some("+44 1632 960123".to_owned());
    let code = jobs.access_code(CaseId(7));
    fixture.app.jobs = Arc::new(jobs);
    (fixture, code)
}

pub(crate) fn get_request(path: &str) -> Request<Body> {
    Request::get(path).body(Body::empty()).expect("a valid request")
}

pub(crate) fn form_request(path: &str, sec_fetch_site: &str, body: &str) -> Request<Body> {
    Request::post(path)
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header("sec-fetch-site", sec_fetch_site)
        .body(Body::from(body.to_owned()))
        .expect("a valid request")
}

fn confirm_serial(fixture: &WebFixture) {
    let entry = ConversationEntry::SerialChecked { right: true, typed: String::new() };
    fixture.store.append_to_journal(PersonEvent::Conversation { by: SHEET_USER.into(), entry }.into());
}

#[tokio::test]
async fn the_sheet_turns_green_after_the_serial_and_only_paper_has_all_of_it() {
    let (fixture, code) = fixture_with_job_code();
    let fetch_sheet = async || body_text(send_request(&fixture, get_request(&format!("/job/{code}"))).await).await;
    let sheet = fetch_sheet().await;
    for words in
        ["READ THE SERIAL FIRST", "hall B, rack 14", "5N81-", "tel:+441632960123", "Clean FAN3", "CHECK AGAIN FIRST"]
    {
        assert!(
            sheet.contains(words),
            "{words} is not in
{sheet}"
        );
    }
    assert!(!sheet.contains("SAFE TO POWER OFF") && !sheet.contains("The work is done"), "{sheet}");
    let on_paper = "<p class=\"paper\">Serial <span class=\"code\">5N81-4D0W</span></p>";
    assert!(sheet.contains(on_paper) && !sheet.replace(on_paper, "").contains("4D0W"), "{sheet}");
    let too_early = send_request(&fixture, form_request(&format!("/job/{code}/done"), "same-origin", "sure=yes")).await;
    assert_eq!((too_early.status(), fixture.store.stored_requests().len()), (StatusCode::BAD_REQUEST, 0));
    confirm_serial(&fixture);
    let sheet = fetch_sheet().await;
    assert!(sheet.contains("SAFE TO POWER OFF") && sheet.contains("The work is done"), "{sheet}");
}

#[tokio::test]
async fn the_technician_may_leave_while_only_the_alert_has_to_end() {
    let (fixture, code) = fixture_with_job_code();
    confirm_serial(&fixture);
    let at = time_after_noon(0);
    let claim = DoneClaim { by: SHEET_USER.into(), at, note: String::new(), source: ClaimSource::Here };
    fixture.set_phase(Phase::Proving {
        since: at,
        handover: Handover::Died { at },
        claim,
        soaking_since: None,
        cancelled: None,
    });

    for (delay, title) in [(None, "PLEASE WAIT"), (Some(ProofDelay::AlertEnding), "YOU CAN LEAVE")] {
        fixture.set_wait(RepairWait::Unproved { check: ProofCheck::AlertsClear, why: String::new(), delay }.into());
        let sheet = body_text(send_request(&fixture, get_request(&format!("/job/{code}"))).await).await;
        assert!(sheet.contains(title), "{sheet}");
    }
}

#[tokio::test]
async fn a_link_that_opens_nothing_says_why() {
    let (fixture, code) = fixture_with_job_code();
    let paid = SettledProof::from_owed(&Default::default()).expect("nothing is owed");
    fixture.set_phase(Phase::Closed { at: time_after_noon(0), ending: CaseEnding::Returned, paid });
    let no_case = fixture.app.jobs.access_code(CaseId(9));
    let guessed = format!("7-{}", "0".repeat(32));
    for (link, words) in [
        (code.as_str(), "This job is over"),
        (&code[..code.len() - 1], "This link is incomplete"),
        ("nonsense", "This link is incomplete"),
        (no_case.as_str(), "This link is not valid"),
        (guessed.as_str(), "This link is not valid"),
    ] {
        let answer = send_request(&fixture, get_request(&format!("/job/{link}"))).await;
        assert_eq!(answer.status(), StatusCode::NOT_FOUND, "{link}");
        assert!(body_text(answer).await.contains(words), "{link}");
    }
}

#[tokio::test]
async fn the_technicians_forms_become_requests_for_that_case() {
    let (fixture, code) = fixture_with_job_code();
    let submit = async |what: &str, body: &str| {
        let answer = send_request(&fixture, form_request(&format!("/job/{code}/{what}"), "same-origin", body)).await;
        assert_eq!(answer.status(), StatusCode::SEE_OTHER, "{what}");
        answer.headers()[header::LOCATION].to_str().expect("plain").to_owned()
    };
    assert!(submit("serial", "key=a&serial=XXXX").await.ends_with("?said=sent"));
    assert!(submit("serial", "key=a&serial=4d0w").await.ends_with("?said=sent"));
    for _ in 0..2 {
        submit("cannot-finish", "key=b&text=no+key").await;
    }
    confirm_serial(&fixture);
    // Two steps are not ticked, so the page asks for confirmation and stores no request yet.
    let unsure = form_request(&format!("/job/{code}/done"), "same-origin", "key=c&step0=on&text=new+%22fan%22");
    let unsure = body_text(send_request(&fixture, unsure).await).await;
    assert!(unsure.contains("Is the work done?") && unsure.contains("new &quot;fan&quot;"), "{unsure}");
    submit("done", "key=c&sure=yes&text=new+fan").await;
    let asked: Vec<RequestKind> = fixture.store.stored_requests().into_iter().map(|request| request.ask).collect();
    let actions = [
        ConversationAction::CheckSerial { right: false, typed: "XXXX".into() },
        ConversationAction::CheckSerial { right: true, typed: String::new() },
        ConversationAction::Say { text: "no key".into(), report: Some(ProblemKind::CannotFinish), photos: Vec::new() },
    ];
    assert_eq!(asked[..3], actions.map(|action| RequestKind::Conversation { case: CaseId(7), action }));
    assert!(
        matches!(&asked[3], RequestKind::Conversation { action: ConversationAction::Tick { .. }, .. }),
        "{asked:?}"
    );
    assert_eq!(
        asked[4..],
        [RequestKind::Done {
            case: CaseId(7),
            note: "new fan".into(),
            hands_off: false,
            leave_guests: false,
            leave_containers: false
        }]
    );
}

#[tokio::test]
async fn a_cross_site_form_cannot_act_as_the_technician() {
    let (fixture, code) = fixture_with_job_code();
    let stolen = send_request(&fixture, form_request(&format!("/job/{code}/done"), "cross-site", "text=x")).await;
    assert_eq!(stolen.status(), StatusCode::FORBIDDEN);
    let unknown = send_request(&fixture, form_request(&format!("/job/{code}/abort"), "same-origin", "text=x")).await;
    assert_eq!(unknown.status(), StatusCode::NOT_FOUND);
    assert!(fixture.store.stored_requests().is_empty());
}

#[tokio::test]
async fn the_sheet_has_the_bay_and_no_number_that_looks_like_one() {
    let (fixture, code) = fixture_with_job_code();
    let fault = FaultKey { node: "pve2".into(), class: "disk".into(), component: "SSD #3".into() };
    let place = PartPlace { bay: Some("bay 1".into()), serial: Some("S7".into()), ..PartPlace::default() };
    *fixture.store.located_fault.lock().expect("no test panics holding it") = Some((fault, place));
    let sheet = body_text(send_request(&fixture, get_request(&format!("/job/{code}"))).await).await;
    assert!(sheet.contains("SSD (bay 1, serial S7)") && !sheet.contains("SSD #3"), "{sheet}");
}
