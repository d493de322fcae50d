//! Proxmox's API, Ceph and the root helper of a simulated cluster, with calls that take time and are recorded.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{LazyLock, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::{Request, Response};
use http_body_util::BodyExt as _;
use pitlane::adapters::ceph::{CephCommand, CephError, CephOutput, CephRunner};
use pitlane::adapters::pve::{HttpTransport, PveEndpoint, TransportError};
use pitlane::model::helper_job::HelperJob;
use pitlane::model::ids::NodeName;
use pitlane::model::locks::MutexExt;
use pitlane::model::observed::description::NodeLinks;
use pitlane::model::observed::drbd::DrbdVolume;
use pitlane::model::observed::software::NodeSoftware;
use pitlane::model::observed::{GuestBackup, HelperView};
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::{PortError, Seen};
use pitlane::ports::HelperPort;
use pitlane::sim::SimulatedPorts;
use pitlane::sim::http::{InProcessApi, SimApiToken};
use regex::RegexSet;

pub(super) const TOKEN_SECRET: &str = "simulated-secret";
/// The name of an `ok-to-stop` that starts no client of its own.
pub(super) const QUESTION_IN_VIEW: &str = "ok-to-stop in the view";

/// The first pattern that matches a call gives its milliseconds. They are near the medians of recorded calls; those of
/// the services and the helper are estimates. A node's three workers need no queue, because the adapter uses only two.
const LATENCIES: [(&str, u64); 14] = [
    ("^helper (show|quorum)", 1000),
    ("^helper", 1500),
    ("^ceph", 1400),
    ("/services$", 1000),
    ("/apt/", 800),
    ("/disks/", 370),
    ("/nodes/.*/storage", 150),
    ("^POST|^DELETE", 90),
    ("/(qemu|lxc)$", 100),
    ("/migrate$", 50),
    ("/(status/current|tasks)$", 70),
    ("/ceph/", 110),
    ("/(status|log)$", 60),
    ("", 30),
];
static PATTERNS: LazyLock<RegexSet> =
    LazyLock::new(|| RegexSet::new(LATENCIES.map(|(pattern, _)| pattern)).expect("valid patterns"));

/// A call is named like `GET /cluster/status`. Each start of Ceph's client is one, named like `ceph osd dump`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CallBehaviour {
    Normal,
    SlowerBy(u32),
    CephClientTakes(Duration),
    /// Applies to every call that begins with this text, as do the following.
    Hangs(&'static str),
    HangsOnce(&'static str),
    Fails(&'static str),
}

pub(super) struct TimedPorts {
    simulation: SimulatedPorts,
    api: InProcessApi,
    pub behaviour: Mutex<CallBehaviour>,
    calls: Mutex<Vec<String>>,
    has_hung: AtomicBool,
}

impl TimedPorts {
    pub(super) fn new(simulation: &SimulatedPorts, behaviour: CallBehaviour) -> Self {
        let api = InProcessApi::new(simulation.shared_cluster(), SimApiToken::for_pitlane(TOKEN_SECRET));
        Self {
            simulation: simulation.clone(),
            api,
            behaviour: behaviour.into(),
            calls: Mutex::default(),
            has_hung: AtomicBool::default(),
        }
    }

    pub(super) fn take_calls(&self) -> Vec<String> {
        std::mem::take(&mut *self.calls.lock_ignoring_poison())
    }

    async fn record_and_delay(&self, call: &str) {
        self.calls.lock_ignoring_poison().push(call.to_owned());

        let row = PATTERNS.matches(call).into_iter().next().expect("the last pattern matches every call");
        let latency = Duration::from_millis(LATENCIES[row].1);
        let behaviour = *self.behaviour.lock_ignoring_poison();
        match behaviour {
            CallBehaviour::SlowerBy(factor) => tokio::time::sleep(latency * factor).await,
            CallBehaviour::CephClientTakes(time) if call.starts_with("ceph") => tokio::time::sleep(time).await,
            CallBehaviour::Hangs(hanging) if call.starts_with(hanging) => std::future::pending::<()>().await,
            CallBehaviour::HangsOnce(hanging) if call.starts_with(hanging) && !self.has_hung.swap(true, Relaxed) => {
                std::future::pending::<()>().await;
            }
            _ => tokio::time::sleep(latency).await,
        }
    }

    fn is_failing(&self, call: &str) -> bool {
        matches!(*self.behaviour.lock_ignoring_poison(), CallBehaviour::Fails(failing) if call.starts_with(failing))
    }

    fn answer_ceph_command(&self, command: &CephCommand) -> CephOutput {
        let line = command.command_line();
        let args: Vec<&str> = line.split(' ').collect();
        let (rc, stdout, stderr) = InProcessApi::run_ceph(&mut self.simulation.lock_cluster(), &"pve1".into(), &args);
        CephOutput { rc, stdout, stderr }
    }
}

#[async_trait]
impl HttpTransport for TimedPorts {
    async fn send_request(
        &self,
        endpoint: &PveEndpoint,
        request: Request<Bytes>,
    ) -> Result<Response<Bytes>, TransportError> {
        let call = format!("{} {}", request.method(), request.uri().path().trim_start_matches("/api2/json"));
        self.record_and_delay(&call).await;
        if self.is_failing(&call) {
            let body = Bytes::from_static(br#"{"data":null,"message":"unable to fork worker"}"#);
            return Ok(Response::builder().status(500).body(body).expect("a valid status"));
        }

        let (head, body) = self.api.answer_request(&NodeName::from(endpoint.node.as_str()), request).into_parts();
        Ok(Response::from_parts(head, body.collect().await.expect("the body is in memory").to_bytes()))
    }
}

/// Starts as many clients as the root helper does, which `tests/lab/helper-test` counts.
#[async_trait]
impl CephRunner for TimedPorts {
    async fn run_command(
        &self,
        command: &CephCommand,
        _: Duration,
        _: &BTreeSet<NodeName>,
    ) -> Result<CephOutput, CephError> {
        if matches!(command, CephCommand::Noout(_, OnOff::On) | CephCommand::FailMgr(_)) {
            self.record_and_delay("helper quorum").await;
            self.record_and_delay("ceph checks of the helper").await;
        }

        let call = format!("ceph {}", command.command_line());
        self.record_and_delay(&call).await;
        if self.is_failing(&call) {
            return Err(CephError::Helper(PortError::Unreachable("no monitor answers".into())));
        }
        Ok(self.answer_ceph_command(command))
    }

    async fn run_batch(
        &self,
        commands: &[CephCommand],
        _: Duration,
        _: &BTreeSet<NodeName>,
    ) -> Result<Vec<CephOutput>, CephError> {
        self.record_and_delay("ceph view").await;
        if matches!(commands.last(), Some(CephCommand::OkToStop(_))) {
            self.record_and_delay(QUESTION_IN_VIEW).await;
        }
        Ok(commands.iter().map(|command| self.answer_ceph_command(command)).collect())
    }

    fn checks_changes_itself(&self) -> bool {
        true
    }
}

#[async_trait]
impl HelperPort for TimedPorts {
    async fn read_helper_status(&self, avoid: &BTreeSet<NodeName>) -> Seen<HelperView> {
        self.record_and_delay("helper show").await;
        HelperPort::read_helper_status(&self.simulation, avoid).await
    }

    async fn find_helper_failure(&self, node: &NodeName) -> Option<PortError> {
        self.record_and_delay("helper show").await;
        HelperPort::find_helper_failure(&self.simulation, node).await
    }

    async fn probe_node_ssh(&self, node: &NodeName) -> Option<String> {
        self.record_and_delay("helper probe").await;
        HelperPort::probe_node_ssh(&self.simulation, node).await
    }

    async fn set_maintenance(&self, node: &NodeName, state: OnOff) -> Result<(), PortError> {
        self.record_and_delay("helper maintenance").await;
        HelperPort::set_maintenance(&self.simulation, node, state).await
    }

    async fn set_ha_armed(&self, state: OnOff) -> Result<(), PortError> {
        self.record_and_delay("helper arm").await;
        HelperPort::set_ha_armed(&self.simulation, state).await
    }

    async fn disarm_ha_until_boot(&self) -> Result<(), PortError> {
        self.record_and_delay("helper arm").await;
        HelperPort::disarm_ha_until_boot(&self.simulation).await
    }

    async fn end_backup(&self, node: &NodeName) -> Result<(), PortError> {
        self.record_and_delay("helper end-backup").await;
        HelperPort::end_backup(&self.simulation, node).await
    }

    async fn list_backups(
        &self,
        storage: &str,
        nodes: &[NodeName],
        timeout: Duration,
    ) -> Result<Vec<GuestBackup>, PortError> {
        self.record_and_delay("helper backups").await;
        HelperPort::list_backups(&self.simulation, storage, nodes, timeout).await
    }

    async fn read_links(&self, node: &NodeName) -> Result<NodeLinks, PortError> {
        self.record_and_delay("helper links").await;
        HelperPort::read_links(&self.simulation, node).await
    }

    async fn read_drbd_volumes(&self, node: &NodeName) -> Result<Vec<DrbdVolume>, PortError> {
        self.record_and_delay("helper drbd").await;
        HelperPort::read_drbd_volumes(&self.simulation, node).await
    }

    async fn read_software(&self, node: &NodeName) -> Result<NodeSoftware, PortError> {
        self.record_and_delay("helper software").await;
        HelperPort::read_software(&self.simulation, node).await
    }

    async fn begin_job(&self, node: &NodeName, job_id: &str, job: &HelperJob) -> Result<(), PortError> {
        self.record_and_delay("helper job").await;
        HelperPort::begin_job(&self.simulation, node, job_id, job).await
    }
}
