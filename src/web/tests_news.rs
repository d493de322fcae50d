//! Posts for the status page, through the router.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::news::{PageSettings, Post};
use pitlane_model::record::Select;
use pitlane_model::texts::{Language, Texts};
use serde_json::{Value, json};

use super::tests::fakes::{Parts, parts};
use super::tests::{send, text};

fn with_a_page() -> Parts {
    let parts = parts();
    let provider = json!({"name": "A", "url": "https://a.example", "mail": "a@a.example", "zone": "UTC", "language": "en"});
    let texts = Texts::new(Language { code: "en".to_owned(), texts: [].into() }, Vec::new());
    let provider = serde_json::from_value(provider).expect("a provider");
    parts.app.status_page.settings.send_replace(Some(PageSettings::new(
        provider,
        &texts,
        &[],
        &["Servers".to_owned()],
    )));
    parts
}

async fn post(parts: &Parts, what: &str, body: Value) -> (StatusCode, String) {
    let request =
        Request::post(format!("/api/v1/news/{what}")).header(header::AUTHORIZATION, "Bearer operate");
    let request = request.header("idempotency-key", "once").body(Body::from(body.to_string()));
    let answer = send(parts, request.expect("a valid request")).await;
    (answer.status(), text(answer).await)
}

async fn stored(parts: &Parts) -> Vec<Post> {
    parts.app.records.read(Select::All).await.expect("the store works")
}

#[tokio::test]
async fn a_name_is_published_only_if_the_author_allows_it() {
    let parts = with_a_page();
    for draft in [json!({"text": "PVE2 burns."}), json!({"say": "known", "title": "pve2"})] {
        let (status, said) = post(&parts, "posts", draft).await;
        assert!(status == StatusCode::BAD_REQUEST && said.contains("(pve2)"), "{said}");
    }
    assert_eq!(stored(&parts).await, []);
    assert_eq!(post(&parts, "posts", json!({"text": "pve2", "allow_names": true})).await.0, StatusCode::OK);
}

#[tokio::test]
async fn a_post_is_stored_once_and_no_merge_changes_it() {
    let (parts, draft) = (with_a_page(), json!({"say": "known", "incident": "new"}));
    assert_eq!(post(&parts, "posts", draft.clone()).await, post(&parts, "posts", draft).await);
    let first = stored(&parts).await.remove(0);
    let changed = Post { text: "changed".to_owned(), ..first.clone() };
    assert_eq!(post(&parts, "merge", json!([changed])).await.1, r#"{"added":0}"#);
    let path = Post { id: "../../index".to_owned(), ..changed };
    assert_eq!(post(&parts, "merge", json!([path])).await.0, StatusCode::BAD_REQUEST);
    assert_eq!(stored(&parts).await, [first]);
}
