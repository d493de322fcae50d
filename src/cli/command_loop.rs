//! Commands that also work without the service. They then ask a loop that runs in their own process, or in that of
//! another command.

use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::NodeName;
use pitlane_model::message::message;

use super::client::ServiceClient;
use super::exit::{CliError, CliResult};
use super::follow::wait_for_ending_signal;
use super::{GlobalArgs, LocalBackend};

/// The loop of a cluster for which no service runs. The root crate implements it.
#[async_trait]
pub trait CommandLoop: Send + Sync {
    /// Finds or starts a loop that does `task`.
    async fn connect(&self, task: &LoopTask) -> Result<LoopRoute, CliError>;

    /// Whether a service has claimed the store. It may not answer yet.
    fn has_service_claim(&self) -> bool;

    /// The process ID of another command that advances the node's case.
    fn find_other_command_on(&self, node: &NodeName) -> Option<u32>;

    /// Whether a service has ever used the store, so that its absence is a failure.
    fn is_service_expected(&self) -> bool;

    /// Ends this process's loop after its running turn.
    async fn shut_down(&self);
}

/// Who runs the command.
pub struct LoopCaller {
    pub token: Option<String>,
}

/// What a command needs of the loop, from the least to the most.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LoopTask {
    /// Polls the cluster, and changes nothing.
    Look(LookAt),
    /// Stores and answers requests, but lets no case go on.
    Requests,
    /// Waits for a request about this node, and lets its case go on from the turn that accepts it.
    WorkOnceAccepted(NodeName),
    /// Also lets the case of this node go on.
    Work(NodeName),
    /// Lets the stop or the start of the whole cluster go on, instead of a case.
    ClusterStop,
}

/// What a look has to read beyond the cluster's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LookAt {
    Cases,
    Hardware,
    Backups,
}

impl LoopTask {
    /// Whether the hardware's faults have to be known.
    pub fn needs_hardware(&self) -> bool {
        matches!(self, Self::Look(LookAt::Hardware) | Self::WorkOnceAccepted(_) | Self::Work(_))
    }
}

/// Where the loop answers.
pub enum LoopRoute {
    /// At the configured address.
    Service,
    Command {
        url: String,
        token: String,
    },
}

/// How a command begins if no service runs.
pub(crate) struct WithoutService {
    pub first_task: LoopTask,
    /// How long a response may take, if that is unusually long.
    pub response_timeout: Option<Duration>,
}

impl WithoutService {
    pub(crate) fn look_at(subject: LookAt) -> Self {
        Self { first_task: LoopTask::Look(subject), response_timeout: None }
    }

    /// For a request that needs no look first, and must not wait for one.
    pub(crate) fn request_at_once() -> Self {
        Self { first_task: LoopTask::Requests, response_timeout: None }
    }
}

/// Runs `command` against the service or, if none runs, against a loop that ends with the command.
pub(crate) async fn run_with_or_without_service(
    global: &GlobalArgs,
    backend: &dyn LocalBackend,
    without_service: WithoutService,
    command: impl AsyncFnOnce(&ServiceClient) -> CliResult,
) -> CliResult {
    let client = ServiceClient::with_fallback(global, backend, without_service).await?;
    let signal = async {
        let exit = wait_for_ending_signal(&client).await;
        // The command gets one more poll, in which it sees the signal too.
        client.interruption.send_replace(Some(exit));
        tokio::task::yield_now().await;
        exit
    };
    let result = tokio::select! {
        // A command that follows a case says more about a signal.
        biased;
        result = command(&client) => result,
        exit = signal => {
            let text = message!("interrupted. A request that was sent stays in force; see [pitlane status]");
            Err(CliError::new(exit, text))
        }
    };
    client.close().await;
    result
}
