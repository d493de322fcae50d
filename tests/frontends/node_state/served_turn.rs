//! Serves one fixed turn on loopback, with the real router and metrics, for pages, API calls and the real command line.

use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
use pitlane::adapters::store::SqlStore;
use pitlane::config::policy::minimal_rules;
use pitlane::config::texts::shipped_texts;
use pitlane::model::api::access::KnownToken;
use pitlane::model::api::cluster_stop::StopPreview;
use pitlane::model::api::job_sheet::JobSheetSettings;
use pitlane::model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane::model::api::views::VerdictWithPlan;
use pitlane::model::cluster_stop::StopOptions;
use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::machines::MachineDetails;
use pitlane::model::recovery::{LastBackup, RecoverabilityCard, RestoreTime};
use pitlane::model::roles::Role;
use pitlane::model::rounds::Round;
use pitlane::model::rules::Rules;
use pitlane::model::rules::customers::CustomerRules;
use pitlane::model::rules::rounds::RoundFile;
use pitlane::model::seen::PortError;
use pitlane::model::state::TurnDecision;
use pitlane::model::status_page::StatusPageSettings;
use pitlane::model::time::Time;
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::model::verdict::{CheckAnswer, CheckName, Verdict, VerdictCheck};
use pitlane::ports::{Clock, LiveQueries, LoopMetrics as _, StorePort as _};
use pitlane::service::telemetry::ServiceMetrics;
use pitlane::web::{self, AcceptedTokens, WebContext};
use reqwest::header::{CONTENT_TYPE, COOKIE, SET_COOKIE};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tokio::sync::watch;

use super::situations::noon;
use crate::frontends::run_pitlane_with_env;

/// A stopped clock, and a verdict whose one backup was read four minutes ago.
struct FixedWorld;

impl Clock for FixedWorld {
    fn now(&self) -> Time {
        noon()
    }
}

#[async_trait]
impl LiveQueries for FixedWorld {
    async fn assess_drain(&self, node: &NodeName, _: &BTreeSet<GuestId>) -> Result<VerdictWithPlan, PortError> {
        let card = RecoverabilityCard {
            guest: GuestId(101),
            name: "web".into(),
            backup: LastBackup::Unseen { why: "no answer".into(), unanswered: true },
            read_at: "2026-01-01T11:56:00Z".parse().ok(),
            replicas: Vec::new(),
            replicas_unseen: None,
            restore: RestoreTime { at_least: None, basis: "no rate is known".into() },
        };
        let name = CheckName::Quorum;
        let answer = CheckAnswer::Pass;
        let quorum =
            VerdictCheck { name, answer, reading: "3 of 3".into(), age: None, reasons: Vec::new(), notes: Vec::new() };
        Ok(VerdictWithPlan::new(
            Verdict { node: node.clone(), at: noon(), checks: vec![quorum], cards: vec![card] },
            None,
        ))
    }

    async fn query_recovery_view(&self, _: &RecoveryQuery) -> Result<RecoveryView, PortError> {
        Ok(RecoveryView::default())
    }

    async fn preview_cluster_stop(&self, _: StopOptions) -> Result<StopPreview, PortError> {
        Err(PortError::NotConfigured("stops".into()))
    }

    async fn plan_round_or_explain_mistake(&self, _: &RoundFile) -> Result<Result<Round, String>, PortError> {
        Ok(Err("there are no rounds here".into()))
    }
}

pub struct ServedTurn {
    pub store: Arc<SqlStore>,
    url: String,
    client: reqwest::Client,
    server: tokio::task::JoinHandle<()>,
}

impl ServedTurn {
    /// Each role's token is the role's name. `serial` is the configured serial number of pve2.
    pub async fn start(turn: TurnSnapshot, serial: Option<&str>) -> Self {
        Self::start_with_sheet_right(turn, serial, true).await
    }

    pub async fn start_with_sheet_right(
        mut turn: TurnSnapshot,
        serial: Option<&str>,
        may_confirm_power_off: bool,
    ) -> Self {
        turn.display.assessment = pitlane_decide::assess_cluster(&turn);
        let world = Arc::new(FixedWorld);
        let store = Arc::new(SqlStore::in_memory(world.clone()));
        let decision = TurnDecision { cases: turn.state.cases.clone(), ..TurnDecision::default() };
        store.commit_decision(&decision, noon()).await.expect("the cases are stored");
        let metrics = ServiceMetrics::new().expect("metrics");
        metrics.record_turn(std::time::Duration::ZERO, &turn);
        let token = |role: Role| KnownToken {
            name: role.name().into(),
            role,
            sha256: Sha256::digest(role.name()).into(),
            clusters: None,
        };
        let mut jobs = JobSheetSettings::new("secret", None);
        jobs.may_confirm_power_off = may_confirm_power_off;
        jobs.machines =
            [("pve2".into(), MachineDetails { place: "rack 14".into(), serial: serial.map(Into::into) })].into();
        let app = WebContext {
            cluster: None,
            store: store.clone(),
            archive: store.clone(),
            records: store.clone(),
            last_turn: watch::channel(Arc::new(turn)).1,
            mailing: watch::channel(None).1,
            live_queries: world.clone(),
            doctor: None,
            sign_in: web::SignInService::for_tokens_only(store.clone(), world.clone()),
            clock: world,
            rules: Arc::new(Rules { customers: Some(CustomerRules::default()), ..minimal_rules(Vec::new()) }),
            wake: Arc::default(),
            registry: metrics.registry(),
            access: Arc::new(AcceptedTokens::new(Role::ALL.map(token).to_vec(), false)),
            rate_limiter: Arc::default(),
            configuration: None,
            jobs: Arc::new(jobs),
            status_page: Arc::default(),
            needed_rights: &[],
            assess_case: pitlane_decide::assess_case,
        };
        let provider =
            json!({"name": "A", "url": "https://a.example", "mail": "a@a.example", "zone": "UTC", "language": "en"});
        let texts = shipped_texts();
        let provider = serde_json::from_value(provider).expect("a provider");
        app.status_page.settings.send_replace(Some(StatusPageSettings::new(
            provider,
            &texts,
            &[],
            &["Servers".into()],
        )));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("http://{}", listener.local_addr().expect("its address"));
        let router = web::cluster_router(app, axum::Router::new());
        let server = tokio::spawn(async { axum::serve(listener, router).await.expect("it serves") });
        pitlane::net::tls::install_crypto_provider();
        let client = reqwest::Client::builder().no_proxy().redirect(reqwest::redirect::Policy::none());
        Self { store, url, client: client.build().expect("a client"), server }
    }

    pub async fn post_form(&self, path: &str, body: &str) -> reqwest::Response {
        let request = self.client.post(format!("{}{path}", self.url)).header("sec-fetch-site", "same-origin");
        let request = request.header(CONTENT_TYPE, "application/x-www-form-urlencoded").body(body.to_owned());
        request.send().await.expect("an answer")
    }

    /// Signs in with `role` and returns the page, with no-break spaces as ordinary ones.
    pub async fn page(&self, role: &str, path: &str) -> String {
        let signed_in = self.post_form("/login", &format!("token={role}")).await;
        let cookies =
            signed_in.headers().get_all(SET_COOKIE).iter().filter_map(|value| value.to_str().ok()?.split(';').next());
        let request =
            self.client.get(format!("{}{path}", self.url)).header(COOKIE, cookies.collect::<Vec<_>>().join("; "));
        Self::read_body(request, path).await.replace('\u{a0}', " ")
    }

    pub async fn api_text(&self, role: &str, path: &str) -> String {
        Self::read_body(self.client.get(format!("{}{path}", self.url)).bearer_auth(role), path).await
    }

    pub async fn api_json(&self, path: &str) -> Value {
        serde_json::from_str(&self.api_text("operate", path).await).expect("JSON")
    }

    async fn read_body(request: reqwest::RequestBuilder, path: &str) -> String {
        let answer = request.send().await.expect("an answer");
        let status = answer.status();
        let body = answer.text().await.expect("a body");
        assert!(status.is_success(), "{path}: {status} {body}");
        body
    }

    /// Runs the real program as an operator, and returns what it prints.
    pub async fn command(&self, line: &str) -> String {
        let line = line.to_owned();
        let url = self.url.to_string();
        let run = move || {
            let dir = tempfile::tempdir().expect("a directory");
            let token_file = dir.path().join("token");
            std::fs::write(&token_file, "operate").expect("the token is written");
            std::fs::set_permissions(&token_file, std::os::unix::fs::PermissionsExt::from_mode(0o600))
                .expect("its mode");
            let service = [("PITLANE_URL", url.as_str()), ("PITLANE_TOKEN_FILE", "token")];
            let (code, out, err) = run_pitlane_with_env(dir.path(), &service, &line.split(' ').collect::<Vec<_>>());
            assert_eq!(code, 0, "{line}: {out}{err}");
            out
        };
        tokio::task::spawn_blocking(run).await.expect("the command succeeds")
    }

    /// The path of case 1's job sheet, as its page links to it.
    pub async fn sheet_path(&self) -> String {
        let page = self.page("operate", "/cases/1").await;
        let link = regex::Regex::new(r#"href="(/job/[^"]+)""#).expect("a pattern").captures(&page);
        link.expect("a link to the sheet")[1].to_owned()
    }
}

impl Drop for ServedTurn {
    fn drop(&mut self) {
        self.server.abort();
    }
}
