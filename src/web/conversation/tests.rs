//! Tests through the router what the job sheet, the case page and the API show of a conversation.

use std::path::PathBuf;
use std::sync::Arc;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::case::{OpenMessage, SheetLink};
use pitlane_model::conversation::{
    ConversationAction, ConversationEntry, ConversationSide, ProblemKind, SHEET_USER, WorkDecision,
};
use pitlane_model::journal::{JournalEvent, PersonEvent};
use pitlane_model::request::RequestKind;
use serde_json::{Value, json};

use crate::tests::fakes::{WebFixture, time_after_noon};
use crate::tests::{api_post_request, body_text, send_request};
use crate::tests_job::{fixture_with_job_code, form_request, get_request};

const QUESTION: &str = "PSU is scorched, may I switch it on?";
const ANSWER: &str = "No. Pull PS2 out.";
const PNG: &[u8] = b"\x89PNG\r\n\x1a\n and pixels";

fn record(fixture: &WebFixture, by: &str, entry: ConversationEntry) {
    fixture.store.append_to_journal(PersonEvent::Conversation { by: by.into(), entry }.into());
}

fn report_damage(fixture: &WebFixture, text: &str) {
    let report = Some(ProblemKind::MoreDamage);
    let message = ConversationEntry::Message { number: 1, text: text.into(), report, photos: vec![], notifies: true };
    record(fixture, SHEET_USER, message);
    fixture.store.change_conversation(|state| {
        state.newest = 1;
        state.reports = vec![OpenMessage::new(1, report, text)];
    });
}

fn stop_work(fixture: &WebFixture, by: &str, text: &str) {
    record(
        fixture,
        by,
        ConversationEntry::Answer { number: 2, text: text.into(), then: Some(WorkDecision::Stop), seen: 1 },
    );
    fixture.store.change_conversation(|state| {
        state.newest = 2;
        state.reports = vec![];
        state.stopped_by = Some(by.into());
    });
}

async fn fetch_sheet(fixture: &WebFixture, code: &str) -> String {
    body_text(send_request(fixture, get_request(&format!("/job/{code}"))).await).await
}

/// Fetches a page or an answer of the API with the token of `role`.
async fn fetch_as(fixture: &WebFixture, role: &str, path: &str) -> String {
    let request = Request::get(path)
        .header(header::COOKIE, format!("pitlane={role}"))
        .header(header::AUTHORIZATION, format!("Bearer {role}"));
    body_text(send_request(fixture, request.body(Body::empty()).expect("a valid request")).await).await
}

#[track_caller]
fn assert_shows(page: &str, present: &[&str], absent: &[&str]) {
    for words in present {
        assert!(page.contains(words), "{words} is not in\n{page}");
    }
    for words in absent {
        assert!(!page.contains(words), "{words} is in\n{page}");
    }
}

#[tokio::test]
async fn the_answer_stands_on_the_sheet_and_private_notes_do_not() {
    let (fixture, code) = fixture_with_job_code();
    record(&fixture, SHEET_USER, ConversationEntry::SerialChecked { right: true, typed: String::new() });
    report_damage(&fixture, QUESTION);
    fixture.store.append_to_journal(JournalEvent::Person(PersonEvent::Remark {
        by: "mara".into(),
        text: "bill them".into(),
        plain: true,
    }));
    let locked = "Not until the operator allows it";
    let never = ["SAFE TO POWER OFF", "The work is done", "bill them", "mara"];
    assert_shows(&fetch_sheet(&fixture, &code).await, &["WAIT FOR THE ANSWER", QUESTION, locked], &never);
    let buttons = ["Send, and keep pve2 off", "Send, and let the work go on"];
    let page = fetch_as(&fixture, "operate", "/cases/7").await;
    assert_shows(&page, &["The technician asks", "not answered yet", buttons[0], buttons[1]], &[]);
    assert_shows(&fetch_as(&fixture, "read", "/cases/7").await, &["The technician asks"], &buttons);

    stop_work(&fixture, "mara", ANSWER);
    let present = ["LEAVE IT OFF", ANSWER, "You asked", "I have read it", locked];
    assert_shows(&fetch_sheet(&fixture, &code).await, &present, &never);
    assert_shows(&fetch_as(&fixture, "operate", "/cases/7").await, &["not read yet", buttons[1]], &["not answered"]);

    record(&fixture, SHEET_USER, ConversationEntry::Read { side: ConversationSide::Technician, up_to: 2 });
    assert_shows(&fetch_sheet(&fixture, &code).await, &["LEAVE IT OFF", "The operator answers"], &["I have read it"]);
    let view = fetch_as(&fixture, "read", "/api/v1/cases/7/conversation").await;
    assert_shows(&view, &["work-stopped"], &["bill them"]);
    let view: Value = serde_json::from_str(&view).expect("JSON");
    assert_eq!((&view["messages"][1]["by"], &view["messages"][1]["then"]), (&json!("mara"), &json!("stop")));
    assert!(view["messages"][1]["read_at"].is_string(), "{view}");
}

#[tokio::test]
async fn messages_are_escaped_on_both_sides() {
    let (fixture, code) = fixture_with_job_code();
    let evil = "<script>alert(1)</script>\u{202e}";
    report_damage(&fixture, evil);
    for _ in 0..2 {
        for page in [fetch_sheet(&fixture, &code).await, fetch_as(&fixture, "operate", "/cases/7").await] {
            assert_shows(&page, &["&lt;script&gt;"], &["<script>", "\u{202e}"]);
        }
        stop_work(&fixture, evil, evil);
    }
}

#[tokio::test]
async fn new_text_is_only_text() {
    let (fixture, code) = fixture_with_job_code();
    let texts = ["Done: it is the right machine", "Done: the new board is 77-1234", "Wrong machine label on the door"];
    for (number, text) in (1..).zip(texts) {
        let message =
            ConversationEntry::Message { number, text: text.into(), report: None, photos: vec![], notifies: false };
        record(&fixture, SHEET_USER, message);
        fixture.store.append_to_journal(JournalEvent::Person(PersonEvent::Remark {
            by: "mara".into(),
            text: text.into(),
            plain: true,
        }));
        let sheet = fetch_sheet(&fixture, &code).await;
        assert_shows(&sheet, &[text, "READ THE SERIAL FIRST"], &["WRONG SERVER", "SAFE TO POWER OFF"]);
    }
    let report: Value =
        serde_json::from_str(&fetch_as(&fixture, "read", "/api/v1/cases/7/report").await).expect("JSON");
    assert_eq!(report["written"].as_array().map(Vec::len), Some(6), "{report}");
}

#[tokio::test]
async fn notes_that_earlier_versions_stored_keep_their_meaning() {
    let (fixture, code) = fixture_with_job_code();
    let store_released = |noted: &str, by: &str, text: &str| {
        let event = serde_json::from_value(json!({"noted": noted, "by": by, "text": text}));
        fixture.store.append_to_journal(event.expect("a released entry"));
    };
    store_released("remark", SHEET_USER, "Wrong machine: its serial ends with \"XXXX\"");
    assert_shows(&fetch_sheet(&fixture, &code).await, &["WRONG SERVER"], &[]);
    store_released("remark", SHEET_USER, "Done: it is the right machine");
    store_released("remark", SHEET_USER, "Done: Clean FAN3");
    store_released("calls", SHEET_USER, "Cannot finish: no key");
    let sheet = fetch_sheet(&fixture, &code).await;
    assert_shows(&sheet, &["SAFE TO POWER OFF", "name=\"step1\" checked", "no key"], &["Done: "]);
    assert_shows(&fetch_as(&fixture, "operate", "/cases/7").await, &["The technician writes", "Your answer"], &[]);
    store_released("remark", "mara", "the key is in the locker");
    assert_shows(&fetch_as(&fixture, "operate", "/cases/7").await, &[], &["The technician writes"]);
    assert_shows(&fetch_sheet(&fixture, &code).await, &[], &["locker"]);
}

#[tokio::test]
async fn a_new_link_ends_the_old_one_on_every_instance() {
    let (fixture, released_code) = fixture_with_job_code();
    let (mut other_instance, _) = fixture_with_job_code();
    other_instance.app.archive = fixture.app.archive.clone();
    let link_for = async |role: &str| {
        let view: Value = serde_json::from_str(&fetch_as(&fixture, role, "/api/v1/cases/7").await).expect("JSON");
        view["sheet_link"].as_str().map(str::to_owned)
    };
    assert_eq!(link_for("technician").await, Some(format!("https://pitlane.example.org/job/{released_code}")));
    assert_eq!((link_for("read").await, link_for("approve").await), (None, None));

    fixture.store.change_conversation(|state| state.link = Some(SheetLink { renewals: 1, since: time_after_noon(0) }));
    let link = link_for("operate").await.expect("a link");
    let new_code = link.rsplit('/').next().expect("a code");
    for instance in [&fixture, &other_instance] {
        assert_shows(&fetch_sheet(instance, new_code).await, &["hall B"], &[]);
        assert_shows(&fetch_sheet(instance, &released_code).await, &["This link is not valid"], &["hall B"]);
        let form = form_request(&format!("/job/{released_code}/note"), "same-origin", "text=hello");
        assert_eq!(send_request(instance, form).await.status(), StatusCode::NOT_FOUND);
        assert!(instance.store.stored_requests().is_empty());
    }
}

#[tokio::test]
async fn only_an_operator_answers_or_makes_a_link() {
    let (fixture, _) = fixture_with_job_code();
    for (mut request, technician_may) in [
        (json!({"do": "say", "text": "smoke", "report": "more-damage"}), true),
        (json!({"do": "read", "side": "technician", "up_to": 1}), true),
        (json!({"do": "read", "side": "operator", "up_to": 1}), false),
        (json!({"do": "answer", "text": "yes", "then": "go-on"}), false),
        (json!({"do": "new-link"}), false),
    ] {
        request["ask"] = json!("conversation");
        request["case"] = json!(7);
        for (role, may) in [("operate", true), ("technician", technician_may), ("approve", false), ("read", false)] {
            let status = send_request(&fixture, api_post_request(role, &request)).await.status();
            assert_eq!(status, if may { StatusCode::ACCEPTED } else { StatusCode::FORBIDDEN }, "{role}: {request}");
        }
    }
    let unknown_photo = json!({"ask": "conversation", "case": 7, "do": "say", "photos": ["../../state"]});
    let refused = send_request(&fixture, api_post_request("technician", &unknown_photo)).await;
    assert_eq!(refused.status(), StatusCode::BAD_REQUEST);
}

/// A directory for photos that is removed at the end of a test.
struct PhotoDir(PathBuf);

impl Drop for PhotoDir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

#[tokio::test]
async fn the_31st_photo_is_refused_by_name_and_its_report_arrives() {
    let (mut fixture, code) = fixture_with_job_code();
    let dir = PhotoDir(std::env::temp_dir().join(format!("pitlane-photos-{}", pitlane_ports::random_hex::<8>())));
    Arc::make_mut(&mut fixture.app.jobs).photos = Some(dir.0.clone());
    let photo = |number: u8| [PNG, &[number]].concat();
    let upload = async |number: u8| {
        let request = Request::post("/api/v1/cases/7/photos").header(header::AUTHORIZATION, "Bearer technician");
        let response = send_request(&fixture, request.body(Body::from(photo(number))).expect("a valid request")).await;
        (response.status(), body_text(response).await)
    };
    // The photo that is sent a second time keeps its name.
    for number in (1..=30).chain([7]) {
        let name = json!({"photo": format!("{number:03}.png")});
        assert_eq!(upload(number).await, (StatusCode::CREATED, name.to_string()));
    }
    let (status, text) = upload(31).await;
    assert!(status == StatusCode::BAD_REQUEST && text.contains("the case has 30 photos"), "{status} {text}");

    let part = |name: &str, value: &[u8]| {
        [
            format!("--x\r\ncontent-disposition: form-data; name=\"{name}\"\r\n\r\n").as_bytes(),
            value,
            b"\r\n".as_slice(),
        ]
        .concat()
    };
    let form = [part("report", b"more-damage"), part("text", b"smoke"), part("photo", PNG), b"--x--\r\n".to_vec()];
    let request = Request::post(format!("/job/{code}/message"))
        .header(header::CONTENT_TYPE, "multipart/form-data; boundary=x")
        .header("sec-fetch-site", "same-origin");
    let response = send_request(&fixture, request.body(Body::from(form.concat())).expect("a valid request")).await;
    assert_eq!(response.status(), StatusCode::BAD_REQUEST);
    assert_shows(&body_text(response).await, &["The case has 30 photos", "Your message was sent"], &["Touch nothing"]);
    let report =
        ConversationAction::Say { text: "smoke".into(), report: Some(ProblemKind::MoreDamage), photos: vec![] };
    let requests = fixture.store.stored_requests();
    assert!(matches!(&requests[0].ask, RequestKind::Conversation { action, .. } if *action == report), "{requests:?}");

    for (code, status) in [(code.as_str(), StatusCode::OK), ("7-0", StatusCode::NOT_FOUND)] {
        assert_eq!(send_request(&fixture, get_request(&format!("/job/{code}/photos/030.png"))).await.status(), status);
    }
}
