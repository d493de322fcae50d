//! What the store holds of a session, who may list and revoke it, and how it is rechecked.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use pitlane_model::api::sessions::SessionSummary;
use pitlane_model::record::{Record, RecordFilter, RecordWrite};
use pitlane_model::roles::Role;
use pitlane_model::seen::PortError;
use pitlane_ports::RecordPort;
use pitlane_readers::FromJson;

use super::{SignInFixture, assert_refused};
use crate::sign_in::SignInService;
use crate::sign_in::session::{FinishedAttempt, SESSION_LIFETIME, StoredSession};
use crate::sign_in::session_check::RECHECK_INTERVAL;
use crate::sign_in::session_store::SESSIONS_PER_LOGIN_MAX;
use crate::tests::body_text;

async fn stored_documents(fixture: &SignInFixture, kind: &'static str) -> Vec<String> {
    fixture.web.app.sign_in.records.read_records_as_json(kind, RecordFilter::All).await.expect("readable")
}

async fn listed_sessions(fixture: &SignInFixture, token: &str) -> Vec<SessionSummary> {
    let request = Request::get("/api/v1/sessions").header(header::AUTHORIZATION, format!("Bearer {token}"));
    let body = body_text(fixture.send(request.body(Body::empty()).expect("a valid request")).await).await;
    Vec::from_json(body.as_bytes()).expect("a list")
}

#[tokio::test]
async fn cookies_are_random_and_the_store_holds_no_secret() {
    let fixture = SignInFixture::new();
    let cookies =
        [fixture.token_session("read").await, fixture.token_session("read").await, fixture.oidc_session().await];
    assert_ne!(cookies[0], cookies[1]);
    let stored = stored_documents(&fixture, StoredSession::KIND).await.join("\n");
    assert!(stored.contains("alice@example.org") && !stored.contains("refresh-"), "{stored}");
    for cookie in &cookies {
        let secret = cookie.strip_prefix("pitlane=").expect("the session's cookie");
        assert!(secret.len() == 64 && !stored.contains(secret), "{secret} {stored}");
    }
}

#[tokio::test]
async fn people_manage_their_own_sessions_and_operators_all() {
    let fixture = SignInFixture::new();
    let reader = fixture.token_session("read").await;
    let alice = fixture.proxmox_session("alice").await;
    let own = listed_sessions(&fixture, "read").await;
    let all = listed_sessions(&fixture, "operate").await;
    assert_eq!((own.len(), own[0].person.as_str(), all.len()), (1, "read", 2));
    let of_alice = all.iter().find(|session| session.login == "proxmox:alice@pve").expect("listed");
    assert_eq!((of_alice.person.as_str(), of_alice.role), ("alice", Role::Operate));
    let page = body_text(fixture.get("/sessions", &alice).await).await;
    assert!(page.contains(&own[0].id) && page.matches("this browser").count() == 1, "{page}");

    let refused = fixture.post("/sessions/revoke", &reader, &format!("id={}", of_alice.id)).await;
    assert_eq!(refused.status(), StatusCode::FORBIDDEN);
    fixture.post("/sessions/revoke", &alice, &format!("id={}", own[0].id)).await;
    assert_eq!(listed_sessions(&fixture, "operate").await, std::slice::from_ref(of_alice));
    assert_eq!(fixture.get("/", &reader).await.status(), StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn expired_sessions_are_removed_and_one_login_cannot_fill_the_store() {
    let fixture = SignInFixture::new();
    fixture.oidc_session().await;
    fixture.advance_clock(Duration::from_secs(1));
    for _ in 0..SESSIONS_PER_LOGIN_MAX + 2 {
        fixture.token_session("read").await;
    }
    assert_eq!(stored_documents(&fixture, StoredSession::KIND).await.len(), SESSIONS_PER_LOGIN_MAX + 1);
    fixture.advance_clock(SESSION_LIFETIME - Duration::from_secs(1));
    fixture.web.app.sign_in.remove_expired_sessions().await.expect("writable");
    assert_eq!(stored_documents(&fixture, StoredSession::KIND).await.len(), SESSIONS_PER_LOGIN_MAX);
    assert!(stored_documents(&fixture, FinishedAttempt::KIND).await.is_empty());
}

#[tokio::test]
async fn requests_at_the_same_time_renew_a_session_once_and_get_its_new_role() {
    let fixture = SignInFixture::new();
    let cookie = fixture.oidc_session().await;
    fixture.provider.state().role = Some(Role::Read);
    for renewals in 1..=2 {
        fixture.advance_clock(Duration::from_secs(3600));
        let responses = futures::future::join_all((0..4).map(|_| fixture.post("/resume", &cookie, ""))).await;
        assert!(responses.iter().all(|response| response.status() == StatusCode::FORBIDDEN));
        assert_eq!(fixture.provider.state().calls, 1 + renewals);
    }
}

#[tokio::test]
async fn a_slow_recheck_does_not_bring_a_signed_out_session_back() {
    let fixture = SignInFixture::new();
    let cookie = fixture.oidc_session().await;
    fixture.advance_clock(RECHECK_INTERVAL);
    let held = fixture.provider.recheck_gate.lock().await;
    let sign_out_during_recheck = async {
        fixture.provider.recheck_begun.notified().await;
        fixture.post("/logout", &cookie, "").await;
        drop(held);
    };
    let (rechecked, ()) = tokio::join!(fixture.get("/cases", &cookie), sign_out_during_recheck);
    assert!(fixture.follow_to_sign_in(&rechecked).await.contains("You are signed out"));
}

#[tokio::test]
async fn switching_a_provider_off_ends_its_sessions() {
    let mut fixture = SignInFixture::new();
    let cookie = fixture.proxmox_session("alice").await;
    let records = fixture.web.app.sign_in.records.clone();
    fixture.web.app.sign_in = SignInService::for_tokens_only(records, fixture.web.clock.clone());
    assert!(fixture.follow_to_sign_in(&fixture.get("/", &cookie).await).await.contains("no longer confirms"));
}

struct BreakableStore {
    records: Arc<dyn RecordPort>,
    is_down: AtomicBool,
}

impl BreakableStore {
    fn working_store(&self) -> Result<&dyn RecordPort, PortError> {
        if self.is_down.load(Ordering::SeqCst) {
            Err(PortError::Unreachable("the database is down".to_owned()))
        } else {
            Ok(self.records.as_ref())
        }
    }
}

#[async_trait]
impl RecordPort for BreakableStore {
    async fn read_records_as_json(&self, kind: &'static str, filter: RecordFilter) -> Result<Vec<String>, PortError> {
        self.working_store()?.read_records_as_json(kind, filter).await
    }

    async fn write_records(&self, writes: Vec<RecordWrite>) -> Result<(), PortError> {
        self.working_store()?.write_records(writes).await
    }

    async fn compare_and_write_record(&self, expected: Option<String>, write: RecordWrite) -> Result<bool, PortError> {
        self.working_store()?.compare_and_write_record(expected, write).await
    }

    async fn erase_deleted_records(&self) -> Result<(), PortError> {
        self.working_store()?.erase_deleted_records().await
    }
}

#[tokio::test]
async fn while_the_store_is_down_only_pages_in_use_stay_readable() {
    let mut fixture = SignInFixture::new();
    let store = Arc::new(BreakableStore { records: fixture.web.app.sign_in.records.clone(), is_down: false.into() });
    fixture.use_store(store.clone());
    let in_use = fixture.token_session("operate").await;
    let idle = fixture.token_session("operate").await;
    fixture.get("/", &in_use).await;
    store.is_down.store(true, Ordering::SeqCst);
    assert_eq!(fixture.get("/", &in_use).await.status(), StatusCode::OK);
    for response in [
        fixture.get("/", &idle).await,
        fixture.post("/resume", &in_use, "").await,
        fixture.post("/login", "", "token=operate").await,
    ] {
        assert_refused(response, StatusCode::SERVICE_UNAVAILABLE, "store fails").await;
    }
}

#[tokio::test]
async fn a_recheck_that_fails_after_its_renewal_leaves_the_new_one_for_the_next() {
    let mut fixture = SignInFixture::new();
    let cookie = fixture.oidc_session().await;
    for fails in [true, false, false] {
        fixture.provider.state().fails_after_renewal = fails;
        fixture.advance_clock(Duration::from_secs(61));
        assert_eq!(fixture.get("/", &cookie).await.status(), StatusCode::OK);
        fixture.switch_instance();
    }
    assert_eq!(fixture.provider.state().calls, 4, "the sign-in and three rechecks");
}
