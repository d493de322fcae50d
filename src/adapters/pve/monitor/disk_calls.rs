//! Sends the calls that wait for disks, so that a hanging disk or node delays nothing else.
//!
//! They take none of a turn's call slots, and their failures never change the order of the members. Each node has its
//! own queues, and each queue runs one call at a time.
//!
//! A node executes these calls in the three workers of pvedaemon, which also start and migrate its guests. A process
//! that waits for a dead disk cannot be killed, and keeps its worker. So a call that got no answer is not repeated for
//! a while, and a node with two such calls gets no third.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_model::locks::MutexExt;
use pitlane_model::seen::PortError;
use serde::de::DeserializeOwned;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout};

use crate::pve::calls;
use crate::pve::client::{MemberRoute, PveClient};
use crate::pve::error::{ProxyFailure, PveError, PveRefusal};
use crate::pve::request::PveCall;
use crate::pve::wire::{PerlString, SmartResponse};

/// How long a call that got no answer is assumed to keep its worker. Linux gives up on a dead disk after about three
/// minutes.
const WORKER_BLOCKED_FOR: Duration = Duration::from_secs(300);
const BLOCKED_WORKERS_MAX: usize = 2;
/// How long a call waits for its queue. That is enough for the call before it to reach its deadline.
const QUEUE_WAIT_MAX: Duration = Duration::from_secs(40);
/// A disk takes about 400 bytes in the list, its SMART data 5 KiB, and Ceph's status 15 KiB.
const BODY_BYTES_MAX: usize = 2 * 1024 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::pve) enum DiskCallQueue {
    /// The lists of disks and pools.
    Lists,
    Smart,
    Ceph,
}

#[derive(Debug)]
pub(in crate::pve) enum DiskCallError {
    /// The node did not answer this call, now or a short while ago.
    Unanswered(String),
    /// The call was not sent because of other calls.
    NodeBusy(String),
    Failed(PveError),
}

/// The executing node, which is `None` for calls about the cluster, and one of its queues.
type QueueKey = (Option<String>, DiskCallQueue);

pub(in crate::pve) struct DiskCallSender {
    client: Arc<PveClient>,
    queues: Mutex<BTreeMap<QueueKey, Arc<Semaphore>>>,
    unanswered: Mutex<Vec<UnansweredCall>>,
}

struct UnansweredCall {
    node: String,
    description: String,
    at: Instant,
}

impl DiskCallSender {
    pub(in crate::pve) fn new(client: Arc<PveClient>) -> Self {
        Self { client, queues: Mutex::default(), unanswered: Mutex::default() }
    }

    pub(in crate::pve) async fn send_disk_call<T: DeserializeOwned>(
        &self,
        queue: DiskCallQueue,
        call: &PveCall<T>,
        route: &MemberRoute,
    ) -> Result<T, DiskCallError> {
        let description = describe_call(call);
        let queue = self.queue_of_node(call.executes_on.clone(), queue);
        let Ok(Ok(_permit)) = timeout(QUEUE_WAIT_MAX, queue.acquire()).await else {
            return Err(DiskCallError::NodeBusy(format!(
                "{description}: earlier calls are still waiting for an answer"
            )));
        };
        let Some(node) = &call.executes_on else {
            return self.client.send_background_read(call, route, BODY_BYTES_MAX).await.map_err(DiskCallError::Failed);
        };
        self.check_workers_are_free(node, &description, Instant::now())?;
        match self.client.send_background_read(call, route, BODY_BYTES_MAX).await {
            // Proxmox gives up before our own deadline. If that passes, the member hangs rather than the node.
            Err(PveError::Proxy { failure: ProxyFailure::NoAnswer, .. }) => {
                let error = DiskCallError::Unanswered(format!("{description}: no answer in time; a disk may hang"));
                let call = UnansweredCall { node: node.clone(), description, at: Instant::now() };
                self.unanswered.lock_ignoring_poison().push(call);
                Err(error)
            }
            result => result.map_err(DiskCallError::Failed),
        }
    }

    /// If smartctl fails, Proxmox 9.2 answers `UNKNOWN`, and 8.4 with an error. Both are returned as `UNKNOWN`.
    pub(in crate::pve) async fn read_smart_data(
        &self,
        node: &str,
        device: &str,
        route: &MemberRoute,
    ) -> Result<SmartResponse, DiskCallError> {
        let call = calls::disk_smart(node, device);
        match self.send_disk_call(DiskCallQueue::Smart, &call, route).await {
            Err(DiskCallError::Failed(PveError::Refused { why: PveRefusal::SmartctlFailed, .. })) => {
                Ok(SmartResponse { health: PerlString("UNKNOWN".to_owned()), attributes: None, text: None })
            }
            result => result,
        }
    }

    fn queue_of_node(&self, node: Option<String>, queue: DiskCallQueue) -> Arc<Semaphore> {
        self.queues.lock_ignoring_poison().entry((node, queue)).or_insert_with(|| Arc::new(Semaphore::new(1))).clone()
    }

    fn check_workers_are_free(&self, node: &str, description: &str, now: Instant) -> Result<(), DiskCallError> {
        let mut unanswered = self.unanswered.lock_ignoring_poison();
        unanswered.retain(|call| now < call.at + WORKER_BLOCKED_FOR);
        let blocked: Vec<&UnansweredCall> = unanswered.iter().filter(|call| call.node == node).collect();
        let retry = format!("asked again within {} minutes", WORKER_BLOCKED_FOR.as_secs() / 60);
        if blocked.iter().any(|call| call.description == description) {
            return Err(DiskCallError::Unanswered(format!("{description}: no answer last time; it is {retry}")));
        }
        if blocked.len() >= BLOCKED_WORKERS_MAX {
            return Err(DiskCallError::NodeBusy(format!(
                "{node} left two calls about its disks unanswered; it is {retry}"
            )));
        }
        Ok(())
    }
}

/// Formats the call with its parameters, which tell one disk from another.
fn describe_call<T>(call: &PveCall<T>) -> String {
    call.parameters.iter().fold(call.to_string(), |text, (name, value)| format!("{text} {name}={value}"))
}

impl DiskCallError {
    /// Converts the error; `refusal` means that the node has no such source.
    pub(super) fn into_not_found_if(self, refusal: PveRefusal, message: String) -> PortError {
        match self {
            Self::Failed(error) if error.refusal_reason() == Some(refusal) => PortError::NotFound(message),
            other => other.into(),
        }
    }
}

impl From<DiskCallError> for PortError {
    fn from(error: DiskCallError) -> PortError {
        match error {
            DiskCallError::Unanswered(text) | DiskCallError::NodeBusy(text) => PortError::TooSlow(text),
            DiskCallError::Failed(error) => error.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pve::{ApiToken, HttpsTransport, PveCallLimits, PveConnectionLimits};

    #[test]
    fn an_unanswered_call_is_sent_again_after_the_pause() {
        let transport = Arc::new(HttpsTransport::new([], PveConnectionLimits::default()).expect("no endpoints"));
        let client = PveClient::new(Vec::new(), transport, ApiToken::new("a@b!c", "secret"), PveCallLimits::default());
        let sender = DiskCallSender::new(Arc::new(client));
        let at = Instant::now();
        let call = UnansweredCall { node: "pve1".to_owned(), description: "GET /x".to_owned(), at };
        sender.unanswered.lock_ignoring_poison().push(call);
        assert!(sender.check_workers_are_free("pve1", "GET /x", at + WORKER_BLOCKED_FOR / 2).is_err());
        assert!(sender.check_workers_are_free("pve1", "GET /x", at + WORKER_BLOCKED_FOR).is_ok());
    }
}
