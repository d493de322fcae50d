//! The technician's sheet through the router: its link opens one case, and can do nothing but its own steps.

use std::sync::Arc;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::ids::CaseId;
use pitlane_model::jobs::{Jobs, Machine};
use pitlane_model::request::Ask;

use super::tests::fakes::{Parts, parts};
use super::tests::{send, text};

fn with_a_machine() -> (Parts, String) {
    let mut parts = parts();
    let mut jobs = Jobs::new("secret", Some("https://pitlane.example.org".to_owned()));
    let machine = Machine { place: "hall B, rack 14".into(), serial: Some("5N81-4D0W".into()) };
    jobs.machines = [("pve2".into(), machine)].into();
    jobs.phone = Some("+44 1632 960123".to_owned());
    let code = jobs.code(CaseId(7));
    parts.app.jobs = Arc::new(jobs);
    (parts, code)
}

fn get(path: &str) -> Request<Body> {
    Request::get(path).body(Body::empty()).expect("a valid request")
}

fn form(path: &str, site: &str, body: &str) -> Request<Body> {
    Request::post(path)
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header("sec-fetch-site", site)
        .body(Body::from(body.to_owned()))
        .expect("a valid request")
}

#[tokio::test]
async fn the_link_opens_one_job_and_a_wrong_one_looks_like_one_that_is_over() {
    let (parts, code) = with_a_machine();
    let sheet = text(send(&parts, get(&format!("/job/{code}"))).await).await;
    for words in [
        "SAFE TO POWER OFF",
        "hall B, rack 14",
        "5N81-",
        "tel:+441632960123",
        "Clean FAN3",
        "CHECK AGAIN FIRST",
    ] {
        assert!(sheet.contains(words), "{words} is not in\n{sheet}");
    }
    assert!(!sheet.contains("4D0W"), "the end of the serial has to be read on the machine: {sheet}");
    let none = parts.app.jobs.code(CaseId(9));
    let mut answers = Vec::new();
    for wrong in [none.as_str(), "7-0000", "nonsense"] {
        let answer = send(&parts, get(&format!("/job/{wrong}"))).await;
        assert_eq!(answer.status(), StatusCode::NOT_FOUND, "{wrong}");
        answers.push(text(answer).await);
    }
    assert!(answers[0].contains("This job is over") && answers.iter().all(|page| *page == answers[0]));
}

#[tokio::test]
async fn what_the_technician_says_becomes_requests_of_their_own_case() {
    let (parts, code) = with_a_machine();
    let say = async |what: &str, body: &str| {
        let answer = send(&parts, form(&format!("/job/{code}/{what}"), "same-origin", body)).await;
        assert_eq!(answer.status(), StatusCode::SEE_OTHER, "{what}");
        answer.headers()[header::LOCATION].to_str().expect("plain").to_owned()
    };
    assert!(say("serial", "key=a&serial=XXXX").await.ends_with("?said=sent"));
    assert!(say("serial", "key=a&serial=4d0w").await.ends_with("?said=sent"));
    for _ in 0..2 {
        say("cannot-finish", "key=b&text=no+key").await;
    }
    // Two steps are not ticked: it asks, and says nothing yet.
    let unsure = form(&format!("/job/{code}/done"), "same-origin", "key=c&step0=on&text=new+%22fan%22");
    let unsure = text(send(&parts, unsure).await).await;
    assert!(unsure.contains("Is the work done?") && unsure.contains("new &quot;fan&quot;"), "{unsure}");
    say("done", "key=c&sure=yes&text=new+fan").await;
    let asked: Vec<Ask> = parts.world.requests().into_iter().map(|request| request.ask).collect();
    let note = |text: &str, call| Ask::Note { case: CaseId(7), text: text.to_owned(), call };
    assert_eq!(
        asked[..3],
        [
            note("Wrong machine: its serial ends with \"XXXX\"", false),
            note("Done: it is the right machine", false),
            note("Cannot finish: no key", true)
        ]
    );
    assert!(
        matches!(&asked[3], Ask::Note { text, call: false, .. } if text.starts_with("Done: ")),
        "{asked:?}"
    );
    assert_eq!(asked[4..], [Ask::Done { case: CaseId(7), note: "new fan".into(), hands_off: false }]);
}

#[tokio::test]
async fn another_site_says_nothing_in_the_technicians_name() {
    let (parts, code) = with_a_machine();
    let stolen = send(&parts, form(&format!("/job/{code}/done"), "cross-site", "text=x")).await;
    assert_eq!(stolen.status(), StatusCode::FORBIDDEN);
    let unknown = send(&parts, form(&format!("/job/{code}/abort"), "same-origin", "text=x")).await;
    assert_eq!(unknown.status(), StatusCode::NOT_FOUND);
    assert!(parts.world.requests().is_empty());
}
