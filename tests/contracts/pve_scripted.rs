//! A fake three-member cluster that responds from recordings, and can be scripted to misbehave.

use std::{
    fs,
    path::PathBuf,
    sync::{Arc, Mutex},
    time::Duration,
};

use async_trait::async_trait;
use bytes::Bytes;
use http::{Request, Response, StatusCode};
use hyper::ext::ReasonPhrase;
use pitlane::net::http::HttpCallError;
use pitlane::{
    adapters::pve::{
        ApiToken, HttpTransport, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, PveEndpoint, TlsTrust, TransportError,
    },
    model::{ids::NodeName, time::Time},
    ports::Clock,
};
use serde_json::{Value, json};

/// How one request is answered.
#[derive(Clone)]
pub enum ScriptedReply {
    Data(Value),
    /// One page of a list, with the list's total length.
    Page(Value, u64),
    Error(u16, &'static str),
    /// The status 400, with a parameter's name and what is wrong with it.
    BadParameter(&'static str, &'static str),
    /// The connection fails, so the request is never sent.
    NoConnection,
    /// The connection closes before the response.
    Closed,
    Silent,
    /// The data is sent after this delay.
    Slow(Duration, Value),
}

struct ScriptRule {
    /// If set, the rule applies only to requests sent to this member.
    via: Option<&'static str>,
    /// The method and path, such as `GET /cluster/status`. A trailing `*` matches anything. The query is compared
    /// only if it is given.
    call: String,
    reply: ScriptedReply,
    is_for_first_request_only: bool,
}

/// A transport that responds according to a list of rules. Later rules override earlier ones.
#[derive(Default)]
pub struct ScriptedCluster {
    rules: Vec<ScriptRule>,
    /// One line per request, such as `pve1: GET /cluster/status`, followed by the form data of a write.
    pub log: Mutex<Vec<String>>,
}

impl ScriptedCluster {
    pub fn with_reply(mut self, call: &str, reply: ScriptedReply) -> ScriptedCluster {
        self.rules.push(ScriptRule { via: None, call: call.to_owned(), reply, is_for_first_request_only: false });
        self
    }

    pub fn with_member_reply(mut self, member: &'static str, call: &str, reply: ScriptedReply) -> ScriptedCluster {
        self.rules.push(ScriptRule {
            via: Some(member),
            call: call.to_owned(),
            reply,
            is_for_first_request_only: false,
        });
        self
    }

    pub fn with_first_reply(mut self, call: &str, reply: ScriptedReply) -> ScriptedCluster {
        self.rules.push(ScriptRule { via: None, call: call.to_owned(), reply, is_for_first_request_only: true });
        self
    }

    pub fn logged_requests(&self) -> Vec<String> {
        self.log.lock().expect("no test panics while holding it").clone()
    }

    /// Counts the requests to any member whose method and path start with `call`.
    pub fn count_requests(&self, call: &str) -> usize {
        self.logged_requests()
            .iter()
            .filter(|line| line.split_once(": ").is_some_and(|(_, c)| c.starts_with(call)))
            .count()
    }

    fn find_reply(&self, member: &str, call: &str, query: &str) -> ScriptedReply {
        let fits = |rule: &&ScriptRule| {
            let path = match rule.call.strip_suffix('*') {
                Some(prefix) => call.starts_with(prefix),
                None => call == rule.call || rule.call.split_once('?') == Some((call, query)),
            };
            path && rule.via.is_none_or(|via| via == member)
                && (!rule.is_for_first_request_only || self.count_requests(call) == 1)
        };
        self.rules
            .iter()
            .rev()
            .find(fits)
            .map_or(ScriptedReply::Error(501, "not in the script"), |rule| rule.reply.clone())
    }
}

#[async_trait]
impl HttpTransport for ScriptedCluster {
    async fn send_request(
        &self,
        endpoint: &PveEndpoint,
        request: Request<Bytes>,
    ) -> Result<Response<Bytes>, TransportError> {
        let path = request.uri().path().trim_start_matches("/api2/json").to_owned();
        let call = format!("{} {path}", request.method());
        let form = String::from_utf8_lossy(request.body()).into_owned();
        let line = format!("{}: {call} {form}", endpoint.node).trim_end().to_owned();
        self.log.lock().expect("no test panics while holding it").push(line);
        let node = endpoint.node.clone();
        match self.find_reply(&endpoint.node, &call, request.uri().query().unwrap_or_default()) {
            ScriptedReply::Data(data) => Ok(http_response(200, "OK", &json!({ "data": data }).to_string())),
            ScriptedReply::Page(data, total) => {
                Ok(http_response(200, "OK", &json!({ "data": data, "total": total }).to_string()))
            }
            ScriptedReply::Error(status, reason) => Ok(http_response(status, reason, "")),
            ScriptedReply::BadParameter(name, why) => {
                let body = json!({ "data": null, "errors": { name: why } });
                Ok(http_response(400, "Parameter verification failed.", &body.to_string()))
            }
            ScriptedReply::NoConnection => {
                Err(TransportError { node, failure: HttpCallError::NoConnection("refused".into()) })
            }
            ScriptedReply::Closed => Err(TransportError { node, failure: HttpCallError::Closed("reset".into()) }),
            ScriptedReply::Slow(takes, data) => {
                tokio::time::sleep(takes).await;
                Ok(http_response(200, "OK", &json!({ "data": data }).to_string()))
            }
            ScriptedReply::Silent => std::future::pending().await,
        }
    }
}

fn http_response(status: u16, reason: &str, body: &str) -> Response<Bytes> {
    let mut response = Response::new(Bytes::from(body.to_owned()));
    *response.status_mut() = StatusCode::from_u16(status).expect("a status");
    let reason = ReasonPhrase::try_from(reason.as_bytes()).expect("a reason");
    response.extensions_mut().insert(reason);
    response
}

/// Returns the data of a recorded response as a reply.
pub fn recorded_reply(name: &str) -> ScriptedReply {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join(format!("tests/data/pve/recordings/{name}.json"));
    let recording: Value = serde_json::from_slice(&fs::read(path).expect("a recording")).expect("JSON");
    ScriptedReply::Data(recording["response"]["body"]["data"].clone())
}

/// No recording queries pve3, so its cluster status is another member's, with the `local` flag changed.
fn cluster_status_of_pve3() -> ScriptedReply {
    let ScriptedReply::Data(mut rows) = recorded_reply("get-cluster-status-3nodes") else {
        unreachable!("a recorded success")
    };
    for row in rows.as_array_mut().expect("rows") {
        row["local"] = json!(i32::from(row["name"] == "pve3"));
    }
    ScriptedReply::Data(rows)
}

/// Returns three healthy members. pve1 has guests 101 (HA), 103 (local disk), 104 (USB) and 105 (template).
pub fn healthy_cluster() -> ScriptedCluster {
    let services = json!([
        {"service": "corosync", "active-state": "active", "state": "running", "unit-state": "enabled"},
        {"service": "chrony", "active-state": "failed", "state": "dead", "unit-state": "enabled"},
        {"service": "ksmtuned", "active-state": "inactive", "state": "dead", "unit-state": "disabled"},
        {"service": "syslog", "active-state": "inactive", "state": "dead", "unit-state": "not-found"},
    ]);
    let shared = json!({"scsi0": "shared:102/vm-102-disk-0.qcow2,size=1G", "onboot": 1});
    ScriptedCluster::default()
        .with_reply("GET /cluster/status", recorded_reply("get-cluster-status-3nodes"))
        .with_member_reply("pve2", "GET /cluster/status", recorded_reply("get-cluster-status-3nodes-via-pve2"))
        .with_member_reply("pve3", "GET /cluster/status", cluster_status_of_pve3())
        .with_reply("GET /cluster/resources", recorded_reply("get-cluster-resources"))
        .with_reply("GET /cluster/ha/status/manager_status", recorded_reply("get-ha-manager-status-active"))
        .with_reply("GET /cluster/ha/resources", recorded_reply("get-ha-resources"))
        .with_reply("GET /cluster/ha/rules", recorded_reply("get-ha-rules-empty"))
        .with_reply(
            "GET /cluster/ha/groups",
            ScriptedReply::Error(500, "cannot index groups: ha groups have been migrated to rules"),
        )
        .with_reply("GET /cluster/options", recorded_reply("get-cluster-options"))
        .with_reply("GET /cluster/config/nodes", recorded_reply("get-cluster-config-nodes"))
        .with_reply("GET /cluster/config/qdevice", ScriptedReply::Data(json!({})))
        .with_reply("GET /cluster/firewall/options", ScriptedReply::Data(json!({})))
        .with_reply("GET /cluster/tasks", ScriptedReply::Data(json!([])))
        .with_reply("GET /access/permissions", recorded_reply("get-access-permissions"))
        .with_reply("GET /nodes/pve1/qemu", recorded_reply("get-nodes-qemu-full"))
        .with_reply("GET /nodes/pve1/lxc", recorded_reply("get-nodes-lxc"))
        .with_reply("GET /nodes/pve1/tasks", recorded_reply("get-nodes-tasks-after-reboot"))
        .with_reply("GET /nodes/pve1/services", ScriptedReply::Data(services))
        .with_reply("GET /nodes/pve1/time", recorded_reply("get-nodes-time"))
        .with_reply("GET /nodes/pve1/version", recorded_reply("get-version"))
        .with_reply("GET /nodes/pve2/version", recorded_reply("get-version"))
        .with_reply("GET /nodes/pve1/qemu/*", ScriptedReply::Data(shared))
        .with_reply("GET /nodes/pve1/qemu/101/migrate", recorded_reply("get-qemu-migrate-preconditions-ha-strict"))
        .with_reply("GET /nodes/pve1/qemu/102/migrate", recorded_reply("get-qemu-migrate-preconditions-stopped"))
        .with_reply("GET /nodes/pve1/qemu/103/migrate", recorded_reply("get-qemu-migrate-preconditions"))
        .with_reply("GET /nodes/pve1/qemu/104/migrate", recorded_reply("get-qemu-migrate-preconditions-localresource"))
        .with_reply("GET /nodes/pve1/qemu/105/migrate", recorded_reply("get-qemu-migrate-preconditions-stopped"))
        .with_reply("GET /nodes/pve1/qemu/103/config", recorded_reply("get-qemu-config-103"))
        .with_reply("GET /nodes/pve1/replication", recorded_reply("get-nodes-replication"))
        .with_reply("GET /nodes/pve1/lxc/200/config", recorded_reply("get-nodes-lxc-config"))
        .with_reply("GET /nodes/pve1/lxc/200/migrate", recorded_reply("get-nodes-lxc-migrate"))
}

/// Returns the Proxmox adapter on top of `script`, with short timeouts. Use it with a paused clock.
pub fn scripted_adapter(script: &Arc<ScriptedCluster>) -> ProxmoxAdapter {
    let member = |name: &str| ProxmoxMember {
        node: NodeName::from(name),
        url: format!("https://{name}:8006"),
        trust: TlsTrust::System,
    };
    let members = ["pve1", "pve2", "pve3"].map(member).to_vec();
    let mut settings = ProxmoxOptions::new(members, ApiToken::new("pitlane@pve!ctl", "secret"));
    settings.observation_timeout = Duration::from_secs(1);
    settings.limits.deadline = Duration::from_millis(800);
    ProxmoxAdapter::with_transport(script.clone(), settings, Arc::new(RecordingClock))
}

/// A clock fixed at two minutes after the time recorded in `get-nodes-time`.
pub struct RecordingClock;

pub const RECORDING_NOW_SECS: i64 = 1_795_302_273;

impl Clock for RecordingClock {
    fn now(&self) -> Time {
        Time::from_second(RECORDING_NOW_SECS).expect("a valid instant")
    }
}
