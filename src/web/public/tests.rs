//! What a customer's tokens open, through the public router.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::http::{Request, header};
use pitlane_model::customers::{Answers, CustomerList, Letter, LetterDelivery, Letterhead};
use pitlane_model::record::{Record, Select};
use pitlane_ports::Mailing;
use serde_json::{from_value, json};
use tower::ServiceExt as _;

use super::{Public, router};
use crate::tests::fakes::{Parts, at, parts};
use crate::tests::text;

/// With one letter at this stage; the tokens of its page and of the customer's calendar.
async fn site(stage: &str) -> (Parts, Router, [String; 2]) {
    let (mut parts, texts) = (parts(), pitlane_config::texts::shipped());
    let provider = json!({"name": "A", "url": "https://a.example", "mail": "a@a.example", "zone": "UTC", "language": "en"});
    let letterhead =
        Letterhead { provider: from_value(provider).expect("a provider"), texts, secret: "old".into() };
    let update = json!({
        "at": at(0), "change": "stage", "stage": stage, "begins": at(0), "ends": at(60), "eta": "on-time", "harm": "off",
        "emergency": false,
    });
    let letter = json!({
        "customer": "acme", "case": 7, "number": 0, "question": 0, "first_at": at(0), "occasion": "announced", "update": update,
        "guests": {"101": {"name": "shop", "harm": "off"}}, "silence": "wait", "delivery": LetterDelivery::default(),
    });
    let (letter, records): (Letter, _) = (from_value(letter).expect("a letter"), parts.app.records.clone());
    records
        .write(letterhead.links(&letter).iter().map(Record::put).chain([letter.put()]).collect())
        .await
        .expect("written");
    let tokens = [letterhead.token(&letter), letterhead.calendar_token(&letter.customer)];
    // Links outlast a change of the secret.
    let letterhead = Letterhead { secret: "new".into(), ..letterhead };
    let (Letterhead { provider, texts, .. }, customers) =
        (letterhead.clone(), Box::new(Arc::new(CustomerList::default())));
    let mailing = Mailing { customers, channels: [].into(), records, letterhead, test_to: None };
    parts.app.mailing = tokio::sync::watch::channel(Some(Arc::new(mailing))).1;
    let router = router(Public { app: parts.app.clone(), provider, texts });
    (parts, router, tokens)
}

async fn visit(router: &Router, method: &str, path: &str) -> (u16, String) {
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
    let answer = router
        .clone()
        .oneshot(request.body(Body::from("question=0&answer=later")).expect("a request"))
        .await
        .expect("an answer");
    (answer.status().as_u16(), text(answer).await)
}

#[tokio::test]
async fn only_the_link_of_announced_work_answers_and_twice_is_once() {
    for (stage, status, stored) in [("announced", 303, 1), ("moving", 422, 0), ("cancelled", 422, 0)] {
        let (parts, router, [page, calendar]) = site(stage).await;
        assert!(
            visit(&router, "GET", &format!("/c/{calendar}/maintenance.ics"))
                .await
                .1
                .contains("OBJECT-ID:shop")
        );
        assert_eq!(visit(&router, "POST", &format!("/a/{calendar}")).await.0, 404);
        for second in [1, 2] {
            parts.clock.set(at(second));
            assert_eq!(visit(&router, "POST", &format!("/a/{page}")).await.0, status, "{stage}");
        }
        let answers: Vec<Answers> = parts.app.records.read(Select::All).await.expect("read");
        assert_eq!(answers.iter().flat_map(|answers| &answers.all).count(), stored, "{stage}");
    }
}

#[tokio::test]
async fn thirty_days_after_the_work_a_link_looks_like_a_wrong_one() {
    let (parts, router, [page, _]) = site("done").await;
    for (days, expired) in [(30, false), (31, true)] {
        parts.clock.set(at(days * 24 * 3600));
        for path in ["/a/TOKEN", "/c/TOKEN/maintenance.ics"] {
            let right = visit(&router, "GET", &path.replace("TOKEN", &page)).await;
            assert_eq!(
                (right.0 != 200, right == visit(&router, "GET", path).await),
                (expired, expired),
                "{path}"
            );
        }
    }
}
