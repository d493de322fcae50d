//! Tests what a customer's tokens give access to, through the public router.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, header};
use pitlane_model::customers::{AnswerHistory, CustomerLetter, CustomerList, LetterDelivery, Letterhead};
use pitlane_model::record::{Record, RecordFilter};
use pitlane_ports::LetterPorts;
use serde_json::{from_value, json};
use tower::ServiceExt as _;

use super::{PublicWebState, public_router};
use crate::tests::body_text;
use crate::tests::fakes::{WebFixture, time_after_noon, web_fixture};

/// Sets up a site with one letter at `stage`. Also returns the tokens of its page and of the customer's calendar.
async fn site_with_letter_and_calendar_tokens(stage: &str) -> (WebFixture, Router, [String; 2]) {
    let mut parts = web_fixture();
    let texts = pitlane_config::texts::shipped_texts();
    let provider =
        json!({"name": "A", "url": "https://a.example", "mail": "a@a.example", "zone": "UTC", "language": "en"});
    let letterhead = Letterhead { provider: from_value(provider).expect("a provider"), texts, secret: "old".into() };
    let update = json!({
        "at": time_after_noon(0), "change": "stage", "stage": stage, "begins": time_after_noon(0), "ends": time_after_noon(60), "eta": "on-time", "harm": "off",
        "emergency": false,
    });
    let letter = json!({
        "customer": "acme", "case": 7, "number": 0, "question": 0, "first_at": time_after_noon(0), "occasion": "announced", "update": update,
        "guests": {"101": {"name": "shop", "harm": "off"}}, "silence": "wait", "delivery": LetterDelivery::default(),
    });
    let letter: CustomerLetter = from_value(letter).expect("a letter");
    let records = parts.app.records.clone();
    records
        .write_records(
            letterhead.answer_links(&letter).iter().map(Record::to_write).chain([letter.to_write()]).collect(),
        )
        .await
        .expect("written");
    let tokens = [letterhead.answer_token(&letter), letterhead.calendar_token(&letter.customer)];
    // Change the secret, to prove that existing links keep working.
    let letterhead = Letterhead { secret: "new".into(), ..letterhead };
    let Letterhead { provider, texts, .. } = letterhead.clone();
    let customers = Box::new(Arc::new(CustomerList::default()));
    let mailing = LetterPorts { customers, channels: [].into(), records, letterhead, test_to: None };
    parts.app.mailing = tokio::sync::watch::channel(Some(Arc::new(mailing))).1;
    let router = public_router(PublicWebState { app: parts.app.clone(), provider, texts });
    (parts, router, tokens)
}

async fn fetch_public_status_and_body(router: &Router, method: &str, path: &str) -> (u16, String) {
    let request =
        Request::builder().method(method).uri(path).header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
    let answer = router
        .clone()
        .oneshot(request.body(Body::from("question=0&answer=later")).expect("a request"))
        .await
        .expect("an answer");
    (answer.status().as_u16(), body_text(answer).await)
}

#[tokio::test]
async fn only_announced_work_can_be_answered_and_repeats_are_stored_once() {
    for (stage, status, stored) in [("announced", 303, 1), ("moving", 422, 0), ("cancelled", 422, 0)] {
        let (parts, router, [page, calendar]) = site_with_letter_and_calendar_tokens(stage).await;
        assert!(
            fetch_public_status_and_body(&router, "GET", &format!("/c/{calendar}/maintenance.ics"))
                .await
                .1
                .contains("OBJECT-ID:shop")
        );
        assert_eq!(fetch_public_status_and_body(&router, "POST", &format!("/a/{calendar}")).await.0, 404);
        for second in [1, 2] {
            parts.clock.set_time(time_after_noon(second));
            assert_eq!(fetch_public_status_and_body(&router, "POST", &format!("/a/{page}")).await.0, status, "{stage}");
        }
        let answers: Vec<AnswerHistory> = parts.app.records.read_records(RecordFilter::All).await.expect("read");
        assert_eq!(answers.iter().flat_map(|answers| &answers.all).count(), stored, "{stage}");
    }
}

#[tokio::test]
async fn thirty_days_after_the_work_a_link_looks_like_a_wrong_one() {
    let (parts, router, [page, _]) = site_with_letter_and_calendar_tokens("done").await;
    for (days, expired) in [(30, false), (31, true)] {
        parts.clock.set_time(time_after_noon(days * 24 * 3600));
        for path in ["/a/TOKEN", "/c/TOKEN/maintenance.ics"] {
            let right = fetch_public_status_and_body(&router, "GET", &path.replace("TOKEN", &page)).await;
            assert_eq!(
                (right.0 != 200, right == fetch_public_status_and_body(&router, "GET", path).await),
                (expired, expired),
                "{path}"
            );
        }
    }
}
