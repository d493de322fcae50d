//! Chooses between the service and a command's loop, and follows the loop when another process takes it over.
//!
//! A command may change from a command's loop to the service, but never back: whoever stops the service wants the work
//! to stop.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use pitlane_config::ServiceAddress;
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::message::message;
use tokio::net::TcpStream;

use super::ServiceClient;
use super::endpoint::{CONNECT_TIMEOUT, Endpoint, read_token};
use crate::case_runner::CaseRunner;
use crate::command_loop::{CommandLoop, LoopCaller, LoopRoute, LoopTask, WithoutService};
use crate::exit::CliError;
use crate::{GlobalArgs, LocalBackend};

/// How long the next holder of the loop may take to answer. The one before it finishes its turn first.
const TAKEOVER_WITHIN: Duration = Duration::from_secs(60);
const TAKEOVER_POLL_INTERVAL: Duration = Duration::from_millis(300);

pub(super) struct Fallback {
    global: GlobalArgs,
    command_loop: Arc<dyn CommandLoop>,
    /// The most that the command has asked of the loop so far.
    task: Mutex<LoopTask>,
    response_timeout: Option<Duration>,
}

impl ServiceClient {
    /// A client for the service or, if the configuration is this host's and no service runs, for a command's loop.
    ///
    /// # Errors
    /// As for [`Self::new`], or the loop cannot be started.
    pub(crate) async fn with_fallback(
        global: &GlobalArgs,
        backend: &dyn LocalBackend,
        WithoutService { first_task, response_timeout }: WithoutService,
    ) -> Result<Self, CliError> {
        if global.url.is_some() || may_service_listen(global).await {
            let endpoint = Endpoint::of_cluster(global)?.with_response_timeout(response_timeout);
            return Ok(Self::from_endpoint(endpoint, global));
        }
        let token = match read_token(global.token_file.as_deref()) {
            Err(error) if global.token_file.is_some() => return Err(error),
            token => token.ok(),
        };
        let command_loop = match backend.prepare_command_loop(global, LoopCaller { token }) {
            Ok(command_loop) => command_loop,
            Err(error) => return Self::for_service_or_explain(global, &error).await,
        };
        let fallback =
            Fallback { global: global.clone(), command_loop, task: Mutex::new(first_task), response_timeout };
        match fallback.find_endpoint(&fallback.current_task()).await {
            Ok(endpoint) => Ok(Self { fallback: Some(fallback), ..Self::from_endpoint(endpoint, global) }),
            Err(error) => {
                fallback.command_loop.shut_down().await;
                Err(error)
            }
        }
    }

    /// The service may have started meanwhile. `why_no_loop` keeps this command from running the loop itself.
    async fn for_service_or_explain(global: &GlobalArgs, why_no_loop: &CliError) -> Result<Self, CliError> {
        let client = Self::new(global)?;
        let Err(unanswered) = client.fetch_status().await else { return Ok(client) };
        let text = if pitlane_config::load_usable_service_config(&global.config).is_err() {
            // The service would not start with these mistakes either.
            message!("{why_no_loop}\nNo service runs that could answer instead.")
        } else {
            message!("{unanswered}\nWithout the service it does not work: {why_no_loop}")
        };
        Err(CliError::new(unanswered.exit, text))
    }

    /// Makes sure that the loop does `task`. The service always does.
    ///
    /// # Errors
    /// The loop cannot be started, or another command keeps it for another node.
    pub(crate) async fn ensure_loop_does(&self, task: LoopTask) -> Result<(), CliError> {
        let Some(fallback) = self.fallback.as_ref().filter(|_| !self.has_service()) else { return Ok(()) };
        let current = fallback.current_task();
        if current == task
            || matches!((&current, &task), (LoopTask::Work(_) | LoopTask::ClusterStop, LoopTask::Requests))
        {
            return Ok(());
        }
        self.replace_endpoint(fallback, task).await
    }

    /// Whether the loop goes on with a case after it has answered a request.
    pub(crate) fn is_advancing_cases(&self) -> bool {
        let is_working = |fallback: &Fallback| matches!(fallback.current_task(), LoopTask::Work(_));
        self.has_service() || self.fallback.as_ref().is_some_and(is_working)
    }

    pub(crate) fn find_case_runner(&self, node: &NodeName) -> CaseRunner {
        if self.has_service() {
            return CaseRunner::Service;
        }
        match self.fallback.as_ref().and_then(|fallback| fallback.command_loop.find_other_command_on(node)) {
            Some(process) => CaseRunner::OtherCommand { process },
            None => CaseRunner::Nobody,
        }
    }

    /// Whether a service is in use on this host, but does not run.
    pub(crate) fn is_service_missing(&self) -> bool {
        !self.has_service() && self.fallback.as_ref().is_some_and(|it| it.command_loop.is_service_expected())
    }

    /// Ends the loop in this process, if there is one.
    pub(crate) async fn close(&self) {
        if let Some(fallback) = &self.fallback {
            fallback.command_loop.shut_down().await;
        }
    }

    /// Looks for the process that has the loop now. Returns whether the call is worth repeating.
    pub(super) async fn reconnect(&self, first_failure: Instant) -> Result<bool, CliError> {
        let Some(fallback) = self.fallback.as_ref().filter(|_| first_failure.elapsed() < TAKEOVER_WITHIN) else {
            return Ok(false);
        };
        tokio::time::sleep(TAKEOVER_POLL_INTERVAL).await;
        if self.has_service() {
            // A service claims the store before it listens.
            return Ok(fallback.command_loop.has_service_claim());
        }
        self.replace_endpoint(fallback, fallback.current_task()).await.map(|()| true)
    }

    async fn replace_endpoint(&self, fallback: &Fallback, task: LoopTask) -> Result<(), CliError> {
        let endpoint = fallback.find_endpoint(&task).await?;
        // After a failure, the next call has to ask for the task again.
        *fallback.task.lock_ignoring_poison() = task;
        *self.endpoint.lock_ignoring_poison() = Arc::new(endpoint);
        Ok(())
    }
}

impl Fallback {
    fn current_task(&self) -> LoopTask {
        self.task.lock_ignoring_poison().clone()
    }

    async fn find_endpoint(&self, task: &LoopTask) -> Result<Endpoint, CliError> {
        let endpoint = match self.command_loop.connect(task).await? {
            LoopRoute::Command { url, token } => Endpoint::of_command(url, token),
            LoopRoute::Service => Endpoint::of_cluster(&self.global)
                .map_err(|error| CliError::new(error.exit, message!("the service has the cluster now: {error}"))),
        };
        Ok(endpoint?.with_response_timeout(self.response_timeout))
    }
}

/// Only a refused connection shows that no service runs. Without an address, the service's client says what is wrong.
pub(crate) async fn may_service_listen(global: &GlobalArgs) -> bool {
    let Ok(address) = ServiceAddress::from_config_file(&global.config) else { return true };
    match tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(address.local_socket())).await {
        Ok(Err(error)) => error.kind() != std::io::ErrorKind::ConnectionRefused,
        Ok(Ok(_)) | Err(_) => true,
    }
}
