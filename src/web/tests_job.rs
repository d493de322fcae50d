//! Tests the technician's job sheet through the router. Its link opens one case and allows only the steps on the sheet.

use std::sync::Arc;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::api::job_sheet::{JobSheetSettings, MachineDetails};
use pitlane_model::ids::CaseId;
use pitlane_model::request::RequestKind;

use super::tests::fakes::{WebFixture, web_fixture};
use super::tests::{body_text, send_request};

fn fixture_with_job_code() -> (WebFixture, String) {
    let mut fixture = web_fixture();
    let mut jobs = JobSheetSettings::new("secret", Some("https://pitlane.example.org".to_owned()));
    let machine = MachineDetails { place: "hall B, rack 14".into(), serial: Some("5N81-4D0W".into()) };
    jobs.machines = [("pve2".into(), machine)].into();
    jobs.phone = Some("+44 1632 960123".to_owned());
    let code = jobs.access_code(CaseId(7));
    fixture.app.jobs = Arc::new(jobs);
    (fixture, code)
}

fn get_request(path: &str) -> Request<Body> {
    Request::get(path).body(Body::empty()).expect("a valid request")
}

fn form_request(path: &str, sec_fetch_site: &str, body: &str) -> Request<Body> {
    Request::post(path)
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header("sec-fetch-site", sec_fetch_site)
        .body(Body::from(body.to_owned()))
        .expect("a valid request")
}

#[tokio::test]
async fn the_link_opens_one_job_and_an_invalid_link_looks_like_a_finished_job() {
    let (fixture, code) = fixture_with_job_code();
    let sheet = body_text(send_request(&fixture, get_request(&format!("/job/{code}"))).await).await;
    for words in
        ["SAFE TO POWER OFF", "hall B, rack 14", "5N81-", "tel:+441632960123", "Clean FAN3", "CHECK AGAIN FIRST"]
    {
        assert!(sheet.contains(words), "{words} is not in\n{sheet}");
    }
    assert!(!sheet.contains("4D0W"), "the end of the serial has to be read on the machine: {sheet}");
    let none = fixture.app.jobs.access_code(CaseId(9));
    let mut answers = Vec::new();
    for wrong in [none.as_str(), "7-0000", "nonsense"] {
        let answer = send_request(&fixture, get_request(&format!("/job/{wrong}"))).await;
        assert_eq!(answer.status(), StatusCode::NOT_FOUND, "{wrong}");
        answers.push(body_text(answer).await);
    }
    assert!(answers[0].contains("This job is over") && answers.iter().all(|page| *page == answers[0]));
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
    // Two steps are not ticked, so the page asks for confirmation and stores no request yet.
    let unsure = form_request(&format!("/job/{code}/done"), "same-origin", "key=c&step0=on&text=new+%22fan%22");
    let unsure = body_text(send_request(&fixture, unsure).await).await;
    assert!(unsure.contains("Is the work done?") && unsure.contains("new &quot;fan&quot;"), "{unsure}");
    submit("done", "key=c&sure=yes&text=new+fan").await;
    let asked: Vec<RequestKind> = fixture.store.stored_requests().into_iter().map(|request| request.ask).collect();
    let note = |text: &str, call| RequestKind::Note { case: CaseId(7), text: text.to_owned(), call };
    assert_eq!(
        asked[..3],
        [
            note("Wrong machine: its serial ends with \"XXXX\"", false),
            note("Done: it is the right machine", false),
            note("Cannot finish: no key", true)
        ]
    );
    assert!(
        matches!(&asked[3], RequestKind::Note { text, call: false, .. } if text.starts_with("Done: ")),
        "{asked:?}"
    );
    assert_eq!(asked[4..], [RequestKind::Done { case: CaseId(7), note: "new fan".into(), hands_off: false }]);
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
