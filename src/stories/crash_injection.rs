//! Simulates a crash of pitlane at a chosen crash point. There is one before and one after every commit and every
//! effect.
//!
//! At the crash point the turn's future never completes and is dropped. A new loop then starts with only what was
//! stored.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use pitlane_model::alert::silence::{DesiredSilence, SilencesView};
use pitlane_model::fault::FaultKey;
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::{CaseId, GuestId, HostName, NodeName, TicketRef, Upid};
use pitlane_model::notice::Notice;
use pitlane_model::observed::description::NodeLinks;
use pitlane_model::observed::drbd::DrbdVolume;
use pitlane_model::observed::finished_nodes::{CephCrash, NodeWorkload};
use pitlane_model::observed::layout::{AddressSet, ClusterLayout};
use pitlane_model::observed::maintenance_api::{MaintenanceCallSupport, MaintenanceRequests};
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::observed::token_expiry::TokenExpiry;
use pitlane_model::observed::{
    AlarmsView, BackupJob, BmcView, CephView, ClusterSnapshot, Guest, GuestDetail, GuestKind, GuestSetup, HaView,
    HelperView, LocateTarget, NetworkAndServices, NodeActivity, NodeCapabilities, NodeSurvey, OkToStop, PartInventory,
    PveTask, PveView, ReplicationJob, SensorReading, TaskLog, WorkOrderView,
};
use pitlane_model::on_off::OnOff;
use pitlane_model::patches::ListedPackages;
use pitlane_model::recovery::BackupDescription;
use pitlane_model::recovery::{PowerCallOutcome, PowerReading};
use pitlane_model::rules::SensorQuery;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_model::time::Time;
use pitlane_ports::{
    AlarmPort, BmcPort, CephPort, HelperPort, MaintenanceCallError, MigrationRequest, Notifier, PvePort, SensorPort,
    SilenceSelector, TicketPort,
};
use pitlane_sim::SimulatedPorts;

pub use crate::crash_points::CrashInjector;
use crate::story_store::StoryStore;

/// Implements all ports, with a crash point before and after every call that changes something.
pub struct CrashingPorts {
    pub ports: SimulatedPorts,
    pub(crate) store: Arc<StoryStore>,
    pub(crate) crashes: Arc<CrashInjector>,
    /// The tickets that the loop has reported to the ticket port since the last restart.
    known_tickets: Mutex<BTreeMap<CaseId, TicketRef>>,
}

impl CrashingPorts {
    pub fn new(ports: SimulatedPorts, store: Arc<StoryStore>, crashes: Arc<CrashInjector>) -> Self {
        Self { ports, store, crashes, known_tickets: Mutex::default() }
    }

    pub async fn with_crash_points<T>(&self, effect: impl Future<Output = T>) -> T {
        self.crashes.pass_crash_point().await;
        let done = effect.await;
        self.crashes.pass_crash_point().await;
        done
    }
}

#[async_trait]
impl PvePort for CrashingPorts {
    async fn observe_cluster(
        &self,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> PveView {
        PvePort::observe_cluster(&self.ports, nodes, guests, avoid).await
    }

    async fn find_endpoint_failure(&self, node: &NodeName) -> Option<PortError> {
        self.ports.find_endpoint_failure(node).await
    }

    async fn probe_node_api(&self, node: &NodeName) -> Option<String> {
        self.ports.probe_node_api(node).await
    }

    async fn probe_uptime_secs(&self, node: &NodeName) -> Option<u64> {
        self.ports.probe_uptime_secs(node).await
    }

    async fn read_member_clock_offsets_secs(
        &self,
        avoid: &BTreeSet<NodeName>,
        within: std::time::Duration,
    ) -> Vec<i64> {
        self.ports.read_member_clock_offsets_secs(avoid, within).await
    }

    async fn read_inventory(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Seen<PartInventory> {
        PvePort::read_inventory(&self.ports, node, avoid).await
    }

    async fn survey_node(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey {
        PvePort::survey_node(&self.ports, node, avoid).await
    }

    async fn survey_node_with_long_timeout(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey {
        self.ports.survey_node_with_long_timeout(node, avoid).await
    }

    async fn read_guest_setup(
        &self,
        id: GuestId,
        guest: &Guest,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<GuestSetup, PortError> {
        self.ports.read_guest_setup(id, guest, avoid).await
    }

    async fn read_replication_jobs(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Vec<ReplicationJob>, PortError> {
        self.ports.read_replication_jobs(node, avoid).await
    }

    async fn read_node_capabilities(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<NodeCapabilities, PortError> {
        self.ports.read_node_capabilities(node, avoid).await
    }

    async fn read_network_and_services(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
        needs_services: bool,
    ) -> NetworkAndServices {
        self.ports.read_network_and_services(node, avoid, needs_services).await
    }

    async fn read_inactive_storages(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<String>, PortError> {
        self.ports.read_inactive_storages(node, avoid).await
    }

    async fn detect_ceph_on_nodes(
        &self,
        nodes: &BTreeSet<NodeName>,
        avoid: &BTreeSet<NodeName>,
    ) -> BTreeMap<NodeName, Result<bool, PortError>> {
        self.ports.detect_ceph_on_nodes(nodes, avoid).await
    }

    async fn read_ha_rules(&self, avoid: &BTreeSet<NodeName>) -> Result<pitlane_model::observed::HaRules, PortError> {
        self.ports.read_ha_rules(avoid).await
    }

    async fn read_backup_description(
        &self,
        node: &NodeName,
        kind: GuestKind,
        volume: &str,
    ) -> Result<BackupDescription, PortError> {
        self.ports.read_backup_description(node, kind, volume).await
    }

    async fn read_backup_jobs(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<BackupJob>, PortError> {
        self.ports.read_backup_jobs(avoid).await
    }

    async fn read_cluster_layout(&self, avoid: &BTreeSet<NodeName>) -> Result<ClusterLayout, PortError> {
        self.ports.read_cluster_layout(avoid).await
    }

    async fn read_interface_addresses(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<AddressSet, PortError> {
        self.ports.read_interface_addresses(node, avoid).await
    }

    async fn read_package_versions(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<ListedPackages, PortError> {
        self.ports.read_package_versions(node, avoid).await
    }

    async fn read_guests(
        &self,
        cluster: &ClusterSnapshot,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> BTreeMap<GuestId, Seen<GuestDetail>> {
        self.ports.read_guests(cluster, guests, avoid).await
    }

    async fn read_guest_status(
        &self,
        guest: GuestId,
        kind: GuestKind,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<pitlane_model::observed::GuestLiveState, PortError> {
        self.ports.read_guest_status(guest, kind, node, avoid).await
    }

    async fn read_node_workload(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Result<NodeWorkload, PortError> {
        self.ports.read_node_workload(node, avoid).await
    }

    async fn read_ha_status(&self, avoid: &BTreeSet<NodeName>) -> Result<HaView, PortError> {
        self.ports.read_ha_status(avoid).await
    }

    async fn read_running_tasks(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<PveTask>, PortError> {
        self.ports.read_running_tasks(avoid).await
    }

    async fn read_token_expiry(&self, avoid: &BTreeSet<NodeName>) -> Result<Option<TokenExpiry>, PortError> {
        self.ports.read_token_expiry(avoid).await
    }

    async fn read_maintenance_call_support(&self, node: &NodeName) -> Result<MaintenanceCallSupport, PortError> {
        self.ports.read_maintenance_call_support(node).await
    }

    async fn read_maintenance_requests(&self, avoid: &BTreeSet<NodeName>) -> Result<MaintenanceRequests, PortError> {
        self.ports.read_maintenance_requests(avoid).await
    }

    async fn set_ha_maintenance(&self, node: &NodeName, to: OnOff) -> Result<(), MaintenanceCallError> {
        self.with_crash_points(self.ports.set_ha_maintenance(node, to)).await
    }

    async fn migrate(&self, order: &MigrationRequest) -> Result<Upid, PortError> {
        self.with_crash_points(self.ports.migrate(order)).await
    }

    async fn cancel_task(&self, on: &NodeName, task: &Upid, avoid: Option<&NodeName>) -> Result<(), PortError> {
        self.with_crash_points(self.ports.cancel_task(on, task, avoid)).await
    }

    async fn read_task_log(&self, task: &Upid, avoid: &BTreeSet<NodeName>) -> Result<TaskLog, PortError> {
        self.ports.read_task_log(task, avoid).await
    }

    async fn start_guest(
        &self,
        guest: GuestId,
        kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), PortError> {
        self.with_crash_points(self.ports.start_guest(guest, kind, on, avoid)).await
    }

    async fn shut_down_guest(
        &self,
        guest: GuestId,
        kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), PortError> {
        self.with_crash_points(self.ports.shut_down_guest(guest, kind, on, avoid)).await
    }

    async fn force_guest_off(&self, guest: GuestId, kind: GuestKind, on: &NodeName) -> Result<(), PortError> {
        self.with_crash_points(self.ports.force_guest_off(guest, kind, on)).await
    }

    async fn read_node_activity(&self, node: &NodeName) -> Result<NodeActivity, PortError> {
        self.ports.read_node_activity(node).await
    }

    async fn read_qemu_states(&self, node: &NodeName) -> Result<BTreeMap<GuestId, String>, PortError> {
        self.ports.read_qemu_states(node).await
    }

    async fn shut_down_node(&self, node: &NodeName) -> Result<(), PortError> {
        self.with_crash_points(self.ports.shut_down_node(node)).await
    }
}

#[async_trait]
impl HelperPort for CrashingPorts {
    async fn read_helper_status(&self, avoid: &BTreeSet<NodeName>) -> Seen<HelperView> {
        self.ports.read_helper_status(avoid).await
    }

    async fn find_helper_failure(&self, node: &NodeName) -> Option<PortError> {
        self.ports.find_helper_failure(node).await
    }

    async fn probe_node_ssh(&self, node: &NodeName) -> Option<String> {
        self.ports.probe_node_ssh(node).await
    }

    async fn list_backups(
        &self,
        storage: &str,
        nodes: &[NodeName],
        timeout: std::time::Duration,
    ) -> Result<Vec<pitlane_model::observed::GuestBackup>, PortError> {
        self.ports.list_backups(storage, nodes, timeout).await
    }

    async fn read_links(&self, node: &NodeName) -> Result<NodeLinks, PortError> {
        self.ports.read_links(node).await
    }

    async fn read_drbd_volumes(&self, node: &NodeName) -> Result<Vec<DrbdVolume>, PortError> {
        self.ports.read_drbd_volumes(node).await
    }

    async fn read_software(&self, node: &NodeName) -> Result<NodeSoftware, PortError> {
        self.ports.read_software(node).await
    }

    async fn begin_job(&self, node: &NodeName, id: &str, job: &HelperJob) -> Result<(), PortError> {
        self.with_crash_points(self.ports.begin_job(node, id, job)).await
    }

    async fn set_maintenance(&self, node: &NodeName, to: OnOff) -> Result<(), PortError> {
        self.with_crash_points(self.ports.set_maintenance(node, to)).await
    }

    async fn end_backup(&self, node: &NodeName) -> Result<(), PortError> {
        self.with_crash_points(self.ports.end_backup(node)).await
    }

    async fn set_ha_armed(&self, to: OnOff) -> Result<(), PortError> {
        self.with_crash_points(self.ports.set_ha_armed(to)).await
    }

    async fn disarm_ha_until_boot(&self) -> Result<(), PortError> {
        self.with_crash_points(self.ports.disarm_ha_until_boot()).await
    }
}

#[async_trait]
impl CephPort for CrashingPorts {
    async fn check_osds_ok_to_stop(
        &self,
        osds: &BTreeSet<pitlane_model::ids::OsdId>,
        view: &CephView,
        avoid: &BTreeSet<NodeName>,
    ) -> Seen<OkToStop> {
        CephPort::check_osds_ok_to_stop(&self.ports, osds, view, avoid).await
    }

    async fn observe_ceph(&self, avoid: &BTreeSet<NodeName>) -> Seen<CephView> {
        CephPort::observe_ceph(&self.ports, avoid).await
    }

    async fn check_host_ok_to_stop(
        &self,
        host: &HostName,
        view: &CephView,
        avoid: &BTreeSet<NodeName>,
    ) -> Seen<OkToStop> {
        self.ports.check_host_ok_to_stop(host, view, avoid).await
    }

    async fn read_crashes(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<CephCrash>, PortError> {
        self.ports.read_crashes(avoid).await
    }

    async fn set_noout(&self, host: &HostName, to: OnOff, avoid: &BTreeSet<NodeName>) -> Result<(), PortError> {
        self.with_crash_points(CephPort::set_noout(&self.ports, host, to, avoid)).await
    }

    async fn fail_mgr(&self, mgr: &str, avoid: &BTreeSet<NodeName>) -> Result<(), PortError> {
        self.with_crash_points(CephPort::fail_mgr(&self.ports, mgr, avoid)).await
    }
}

#[async_trait]
impl SensorPort for CrashingPorts {
    async fn read_sensor(&self, fault: &FaultKey, query: &SensorQuery) -> Seen<SensorReading> {
        self.ports.read_sensor(fault, query).await
    }
}

#[async_trait]
impl AlarmPort for CrashingPorts {
    async fn poll_alerts(&self) -> Seen<AlarmsView> {
        self.ports.poll_alerts().await
    }

    async fn list_silences(&self) -> Seen<SilencesView> {
        self.ports.list_silences().await
    }

    async fn set_silence(&self, silence: &DesiredSilence, until: Time) -> Result<(), PortError> {
        self.with_crash_points(self.ports.set_silence(silence, until)).await
    }

    async fn end_silence(&self, which: &SilenceSelector) -> Result<(), PortError> {
        self.with_crash_points(self.ports.end_silence(which)).await
    }
}

#[async_trait]
impl BmcPort for CrashingPorts {
    async fn observe_bmc(&self, node: &NodeName) -> Seen<BmcView> {
        BmcPort::observe_bmc(&self.ports, node).await
    }

    async fn read_inventory(&self, node: &NodeName) -> Seen<PartInventory> {
        BmcPort::read_inventory(&self.ports, node).await
    }

    fn forget_in_band_inventory(&self, node: &NodeName) {
        self.ports.forget_in_band_inventory(node);
    }

    async fn set_locate_led(&self, node: &NodeName, target: &LocateTarget, to: OnOff) -> Result<(), PortError> {
        self.with_crash_points(self.ports.set_locate_led(node, target, to)).await
    }

    async fn observe_power(&self, node: &NodeName, serial: &str) -> Seen<PowerReading> {
        self.ports.observe_power(node, serial).await
    }

    async fn switch_power(&self, node: &NodeName, serial: &str, to: OnOff) -> PowerCallOutcome {
        self.with_crash_points(self.ports.switch_power(node, serial, to)).await
    }
}

#[async_trait]
impl TicketPort for CrashingPorts {
    async fn open_work_order(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError> {
        self.with_crash_points(self.ports.open_work_order(key, case, order)).await
    }

    async fn reopen_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.with_crash_points(self.ports.reopen_work_order(key, case, text)).await
    }

    async fn add_comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.with_crash_points(self.ports.add_comment(key, case, text)).await
    }

    async fn close_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.with_crash_points(self.ports.close_work_order(key, case, text)).await
    }

    async fn register_known_ticket(&self, case: CaseId, ticket: &TicketRef) {
        self.known_tickets.lock().expect("unhurt").insert(case, ticket.clone());
    }

    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView> {
        let opened =
            self.crashes.opened_tickets.lock().expect("unhurt").get(&StepId::new(case, &"work-order".into())).cloned();
        let remembered = self.known_tickets.lock().expect("unhurt").get(&case).cloned();
        assert_eq!(remembered, opened, "the ticket system must be reminded of case {case}'s ticket");
        TicketPort::observe_work_order(&self.ports, case).await
    }
}

#[async_trait]
impl Notifier for CrashingPorts {
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError> {
        self.with_crash_points(self.ports.send_notice(notice)).await
    }
}
