//! Replays one recorded response through the client, using the call that matches the recorded path.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use http::{Method, Request, Response, StatusCode};
use hyper::ext::ReasonPhrase;
use pitlane::adapters::pve::{
    ApiToken, HttpTransport, MemberRoute, ParsedUpid, PveCall, PveCallLimits, PveClient, PveEndpoint, TransportError,
    calls::{self, GuestKind, GuestOnNode},
};
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::contracts::pve_summaries::{OneLineSummary, describe_error};

/// A recorded request with its response.
pub struct RecordedExchange {
    pub method: Method,
    /// The path as recorded, including `/api2/json`. Any query is ignored.
    pub path: String,
    pub status: u16,
    pub reason: String,
    pub body: Bytes,
}

/// Returns the client's result as the table spells it: `ok …`, or the class of the error.
pub fn replay_exchange(exchange: &RecordedExchange) -> String {
    let path = exchange.path.split('?').next().unwrap_or_default();
    let segments: Vec<String> = path.trim_start_matches("/api2/json").split('/').skip(1).map(percent_decode).collect();
    let segments: Vec<&str> = segments.iter().map(String::as_str).collect();
    match (exchange.method.as_str(), segments.as_slice()) {
        ("GET", segments) => replay_read(exchange, segments),
        (_, ["nodes", node, kind @ ("qemu" | "lxc"), vmid, rest @ ..]) => {
            replay_guest_write(exchange, node, kind, vmid, rest, &segments)
        }
        ("DELETE", ["nodes", _, "tasks", upid]) => {
            run_recorded_call(exchange, calls::cancel_task(&upid.parse().expect("recorded names of tasks are valid")))
        }
        _ => replay_unused_path(exchange, &segments),
    }
}

fn replay_read(exchange: &RecordedExchange, segments: &[&str]) -> String {
    match segments {
        ["version"] => run_recorded_call(exchange, calls::api_version()),
        ["storage"] => run_recorded_call(exchange, calls::storage_configs()),
        ["access", "permissions"] => run_recorded_call(exchange, calls::token_permissions()),
        ["cluster", rest @ ..] => replay_cluster_read(exchange, rest, segments),
        ["nodes", node, kind @ ("qemu" | "lxc"), rest @ ..] => replay_guest_read(exchange, node, kind, rest, segments),
        ["nodes", node, rest @ ..] => replay_node_read(exchange, node, rest, segments),
        _ => replay_unused_path(exchange, segments),
    }
}

fn replay_cluster_read(exchange: &RecordedExchange, rest: &[&str], segments: &[&str]) -> String {
    match rest {
        ["status"] => run_recorded_call(exchange, calls::cluster_status()),
        ["resources"] => run_recorded_call(exchange, calls::cluster_resources()),
        ["config", "nodes"] => run_recorded_call(exchange, calls::cluster_members()),
        ["backup"] => run_recorded_call(exchange, calls::backup_jobs()),
        ["options"] => run_recorded_call(exchange, calls::cluster_options()),
        ["ha", "status", "manager_status"] => run_recorded_call(exchange, calls::ha_manager_status()),
        ["ha", "resources"] => run_recorded_call(exchange, calls::ha_resources()),
        ["ha", "rules"] => run_recorded_call(exchange, calls::ha_rules()),
        ["ha", "groups"] => run_recorded_call(exchange, calls::ha_groups()),
        ["ceph", "metadata"] => run_recorded_call(exchange, calls::ceph_metadata()),
        ["ceph", "status"] => run_recorded_call(exchange, calls::ceph_status()),
        _ => replay_unused_path(exchange, segments),
    }
}

fn replay_node_read(exchange: &RecordedExchange, node: &str, rest: &[&str], segments: &[&str]) -> String {
    match rest {
        ["status"] => run_recorded_call(exchange, calls::node_status(node)),
        ["version"] => run_recorded_call(exchange, calls::node_version(node)),
        ["config"] => run_recorded_call(exchange, calls::node_config(node)),
        ["time"] => run_recorded_call(exchange, calls::node_time(node)),
        ["services"] => run_recorded_call(exchange, calls::node_services(node)),
        ["replication"] => run_recorded_call(exchange, calls::replication_jobs(node)),
        ["storage", storage, "content"] => run_recorded_call(exchange, calls::storage_backups(node, storage)),
        ["tasks"] => run_recorded_call(exchange, calls::node_tasks(node, &calls::TaskFilter::default())),
        ["tasks", upid, "log"] => match upid.parse::<ParsedUpid>() {
            // pitlane asks for a task only on the node where it ran, but one recording asks another node.
            Ok(upid) if upid.node == node => run_recorded_call(exchange, calls::task_log(&upid, 0, 50)),
            _ => replay_unused_path(exchange, segments),
        },
        _ => replay_unused_path(exchange, segments),
    }
}

fn replay_guest_read(exchange: &RecordedExchange, node: &str, kind: &str, rest: &[&str], segments: &[&str]) -> String {
    let kind = if kind == "qemu" { GuestKind::Qemu } else { GuestKind::Lxc };
    let [vmid, rest @ ..] = rest else { return run_recorded_call(exchange, calls::node_guests(node, kind)) };
    let Ok(vmid) = vmid.parse() else { return replay_unused_path(exchange, segments) };
    let at = GuestOnNode { node, kind, vmid };
    match rest {
        ["config"] => run_recorded_call(exchange, calls::guest_config(at)),
        ["status", "current"] => run_recorded_call(exchange, calls::guest_status(at)),
        ["migrate"] => run_recorded_call(exchange, calls::migration_preconditions(at)),
        _ => replay_unused_path(exchange, segments),
    }
}

fn replay_guest_write(
    exchange: &RecordedExchange,
    node: &str,
    kind: &str,
    vmid: &str,
    rest: &[&str],
    segments: &[&str],
) -> String {
    let qemu = kind == "qemu";
    let Ok(vmid) = vmid.parse() else { return replay_unused_path(exchange, segments) };
    let at = GuestOnNode { node, kind: if qemu { GuestKind::Qemu } else { GuestKind::Lxc }, vmid };
    match rest {
        ["migrate"] if qemu => {
            run_recorded_call(exchange, calls::migrate_qemu(node, vmid, &calls::QemuMigrationOptions::default()))
        }
        ["migrate"] => {
            run_recorded_call(exchange, calls::migrate_lxc(node, vmid, &calls::LxcMigrationOptions::default()))
        }
        ["status", "start"] => run_recorded_call(exchange, calls::start_guest(at)),
        ["status", "resume"] => run_recorded_call(exchange, calls::resume_guest(at)),
        ["status", "shutdown"] => run_recorded_call(exchange, calls::shutdown_guest(at, 60)),
        _ => replay_unused_path(exchange, segments),
    }
}

/// Replays a path that pitlane never calls, to check that its envelope and errors are still parsed.
fn replay_unused_path(exchange: &RecordedExchange, segments: &[&str]) -> String {
    run_recorded_call(exchange, PveCall::<Value>::new(exchange.method.clone(), segments))
}

fn run_recorded_call<T: DeserializeOwned + OneLineSummary>(exchange: &RecordedExchange, call: PveCall<T>) -> String {
    assert_eq!(
        percent_decode(&call.path),
        percent_decode(exchange.path["/api2/json".len()..].split('?').next().unwrap_or(""))
    );
    assert_eq!(call.method, exchange.method);
    let endpoint = PveEndpoint::new("asked", "https://recorded");
    let transport = Arc::new(RecordedTransport { response: exchange.http_response() });
    let client = PveClient::new(vec![endpoint], transport, ApiToken::new("a@b!c", "secret"), PveCallLimits::default());
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().expect("a runtime");
    match runtime.block_on(client.send_call(&call, &MemberRoute::default())) {
        Ok(answer) => {
            let total = answer.total.map(|total| format!(" total={total}")).unwrap_or_default();
            format!("ok {}{total}", answer.value.summary_line())
        }
        Err(e) => describe_error(&e),
    }
}

struct RecordedTransport {
    response: Response<Bytes>,
}

#[async_trait]
impl HttpTransport for RecordedTransport {
    async fn send_request(&self, _: &PveEndpoint, _: Request<Bytes>) -> Result<Response<Bytes>, TransportError> {
        Ok(self.response.clone())
    }
}

impl RecordedExchange {
    fn http_response(&self) -> Response<Bytes> {
        let mut response = Response::new(self.body.clone());
        *response.status_mut() = StatusCode::from_u16(self.status).expect("a recorded status");
        let reason = ReasonPhrase::try_from(self.reason.as_bytes()).expect("a recorded reason");
        response.extensions_mut().insert(reason);
        response
    }
}

fn percent_decode(text: &str) -> String {
    percent_encoding::percent_decode_str(text).decode_utf8().expect("recorded paths are UTF-8").into_owned()
}
