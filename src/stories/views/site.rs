//! The web UI and the API on a copy of a story's cluster and store. Nothing that happens here reaches the story.

use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{Request, Response, header, request};
use pitlane_model::api::access::KnownClient;
use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::case::{Case, CaseOrigin};
use pitlane_model::cluster_stop::StopOptions;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::locks::MutexExt;
use pitlane_model::roles::Role;
use pitlane_model::rounds::Round;
use pitlane_model::rules::Rules;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::seen::PortError;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::LiveQueries;
use pitlane_reconcile::{Ports, Reconciler};
use pitlane_sim::SimulatedPorts;
use pitlane_web::{SignInService, WebContext, cluster_router};
use serde::de::DeserializeOwned;
use tokio::sync::watch;
use tower::ServiceExt as _;

use crate::crash_injection::CrashInjector;
use crate::customers::MockCustomers;
use crate::harness::{StoryRunner, build_ports};
use crate::story_store::StoryStore;

/// A story just after a turn.
pub(super) struct Moment<'a> {
    ports: &'a SimulatedPorts,
    store: &'a StoryStore,
    rules: &'a Rules,
    customers: &'a MockCustomers,
    crashes: &'a CrashInjector,
    kill_file: Option<&'a std::path::PathBuf>,
    snapshot: Arc<TurnSnapshot>,
}

pub(super) struct Site {
    pub cluster: SimulatedPorts,
    pub store: Arc<StoryStore>,
    pub reconciler: Arc<Reconciler>,
    pub app: WebContext,
    router: Router,
}

impl<'a> Moment<'a> {
    pub(super) fn of(runner: &'a StoryRunner, snapshot: Arc<TurnSnapshot>) -> Self {
        let StoryRunner { ports, store, rules, customers, crashes, kill_file, .. } = runner;
        Self { ports, store, rules, customers, crashes, kill_file: kill_file.as_ref(), snapshot }
    }

    /// `None` unless the story's store is in memory.
    pub(super) fn open_site(&self) -> Option<Site> {
        let cluster = SimulatedPorts::new(self.ports.lock_cluster().clone());
        // The story knows nothing of what is approved or resumed here.
        cluster.lock_cluster().safety.permissions = None;
        cluster.lock_cluster().kill_switch = false;
        let store = self.store.copy_if_in_memory(&cluster)?;
        let crashes = CrashInjector::never_crashing();
        crashes.opened_tickets.lock_ignoring_poison().clone_from(&self.crashes.opened_tickets.lock_ignoring_poison());
        let ports = build_ports(&cluster, &store, &crashes, self.rules, &Arc::default(), self.customers);
        let ports = Ports { kill_files: self.kill_file.into_iter().cloned().collect(), ..ports };
        let clock = Arc::clone(&ports.clock);
        let mailing = watch::channel(ports.mailing.clone()).1;
        let reconciler = Reconciler::new(ports, self.rules.clone(), Arc::default());
        let reconciler = Arc::new(reconciler.with_snapshot_channel(watch::channel(Arc::clone(&self.snapshot)).0));

        let app = WebContext {
            cluster: None,
            store: store.inner.clone(),
            archive: store.inner.clone(),
            records: store.inner.clone(),
            mailing,
            last_turn: reconciler.subscribe_snapshots(),
            live_queries: Arc::new(RecoveryQueries(Arc::clone(&reconciler))),
            doctor: None,
            sign_in: SignInService::for_tokens_only(store.inner.clone(), Arc::clone(&clock)),
            clock,
            rules: Arc::new(self.rules.clone()),
            wake: Arc::default(),
            registry: Default::default(),
            access: Arc::default(),
            rate_limiter: Arc::default(),
            configuration: None,
            jobs: Arc::new(JobSheetSettings::new("secret", None)),
            status_page: Arc::default(),
            needed_rights: &[],
            assess_case: pitlane_decide::assess_case,
        };
        let router = cluster_router(app.clone(), Router::new());
        Some(Site { cluster, store, reconciler, app, router })
    }
}

impl Site {
    pub(super) fn snapshot(&self) -> Arc<TurnSnapshot> {
        self.app.last_turn.borrow().clone()
    }

    pub(super) async fn read_page(&self, path: &str) -> Result<String, String> {
        let response = self.send(Request::get(path), String::new()).await;
        let status = response.status();
        let page = read_body(response).await;
        if status.is_success() { Ok(page) } else { Err(format!("{path} answers with {status}")) }
    }

    pub(super) async fn read_json<T: DeserializeOwned>(&self, path: &str) -> Result<T, String> {
        serde_json::from_str(&self.read_page(path).await?).map_err(|why| format!("{path} cannot be read: {why}"))
    }

    /// Sends a form, and runs the turn that answers its request.
    pub(super) async fn submit_form(&self, action: &str, fields: &[(String, String)]) -> Response<Body> {
        let request = Request::post(action).header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        let answer = async {
            self.app.wake.notified().await;
            self.run_turn().await;
            std::future::pending().await
        };
        tokio::select! {
            response = self.send(request, serde_urlencoded::to_string(fields).expect("pairs of text")) => response,
            never = answer => never,
        }
    }

    /// A turn that fails leaves its requests unanswered, which is not judged.
    pub(super) async fn run_turn(&self) {
        let _ = self.reconciler.run_turn().await;
    }

    /// Somebody who counts as a second person. Accounts of different kinds may belong to the same one.
    fn name_colleague(&self) -> &'static str {
        let is_from_proxmox =
            |case: &Case| matches!(&case.origin, CaseOrigin::Person { by, .. } if by.as_str().starts_with("proxmox:"));
        if self.snapshot().state.cases.iter().any(is_from_proxmox) { "proxmox:colleague@pve" } else { "colleague" }
    }

    async fn send(&self, request: request::Builder, body: String) -> Response<Body> {
        let operator = KnownClient { name: self.name_colleague().to_owned(), role: Role::Operate };
        let request = request.header("sec-fetch-site", "same-origin").extension(operator).body(Body::from(body));
        let Ok(response) = self.router.clone().oneshot(request.expect("a valid request")).await;
        response
    }
}

pub(super) async fn read_body(response: Response<Body>) -> String {
    let bytes = to_bytes(response.into_body(), usize::MAX).await.expect("a body in memory");
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Answers only what a recovery's page asks. The overview's verdicts would take longer than the story.
struct RecoveryQueries(Arc<Reconciler>);

#[async_trait]
impl LiveQueries for RecoveryQueries {
    async fn query_recovery_view(&self, query: &RecoveryQuery) -> Result<RecoveryView, PortError> {
        self.0.query_recovery_view(query).await
    }

    async fn assess_drain(&self, _: &NodeName, _: &BTreeSet<GuestId>) -> Result<VerdictWithPlan, PortError> {
        Err(PortError::NotConfigured("verdicts".into()))
    }

    async fn preview_cluster_stop(&self, _: StopOptions) -> Result<StopPreview, PortError> {
        Err(PortError::NotConfigured("stops".into()))
    }

    async fn plan_round_or_explain_mistake(&self, _: &RoundFile) -> Result<Result<Round, String>, PortError> {
        Err(PortError::NotConfigured("plans".into()))
    }
}
