//! Makes the call for one of the monitor's reads.

use std::time::Duration;

use pitlane_decide::monitor::{NodeRead, ReadAnswer, ReadTarget};
use pitlane_model::seen::PortError;
use pitlane_ports::{BmcMonitorPort, Clock, DiskMonitorPort};

use crate::Ports;
use crate::reader::TimeLimit;

/// These deadlines are longer than the adapters' own. Proxmox gives up a call to another node after 30 s, and the call
/// may wait as long for a connection.
const PROXMOX_DEADLINE: Duration = Duration::from_secs(120);
/// The first read over IPMI downloads the BMC's list of sensors, and starts again from the beginning if it is cut off.
const BMC_DEADLINE: Duration = Duration::from_secs(480);
/// Some BMCs take five seconds for each memory module.
const BMC_DETAILS_DEADLINE: Duration = Duration::from_secs(900);

/// The ports that the monitor's reads need.
#[derive(Clone, Copy)]
pub struct MonitorPorts<'a> {
    pub disks: Option<&'a dyn DiskMonitorPort>,
    pub bmcs: Option<&'a dyn BmcMonitorPort>,
    pub clock: &'a dyn Clock,
}

impl Ports {
    pub fn for_monitor(&self) -> MonitorPorts<'_> {
        MonitorPorts { disks: self.disk_monitor.as_deref(), bmcs: self.bmc_monitor.as_deref(), clock: &*self.clock }
    }
}

pub(super) async fn read_with_deadline(ports: MonitorPorts<'_>, target: &ReadTarget) -> Result<ReadAnswer, PortError> {
    let (system, deadline) = match target {
        ReadTarget::Node(_, NodeRead::BmcDetails) => ("the BMC", BMC_DETAILS_DEADLINE),
        ReadTarget::Node(_, read) if read.source().is_from_bmc() => ("the BMC", BMC_DEADLINE),
        _ => ("Proxmox", PROXMOX_DEADLINE),
    };
    TimeLimit::EachCall(deadline).wait_for(system, Box::pin(call_port(ports, target))).await?
}

async fn call_port(ports: MonitorPorts<'_>, target: &ReadTarget) -> Result<ReadAnswer, PortError> {
    let switched_off = || PortError::NotConfigured("this source of the monitor is switched off".to_owned());
    let disks = || ports.disks.ok_or_else(switched_off);
    let bmcs = || ports.bmcs.ok_or_else(switched_off);
    let ReadTarget::Node(node, read) = target else {
        return disks()?.read_ceph_device_warnings().await.map(ReadAnswer::PartsByNode);
    };
    match read {
        NodeRead::DiskList => disks()?.list_disks(node).await.map(ReadAnswer::Parts),
        NodeRead::Smart(disk) => disks()?.read_smart(node, disk).await.map(|disk| ReadAnswer::Disk(Box::new(disk))),
        NodeRead::ZfsPools => disks()?.read_zfs_pools(node).await.map(ReadAnswer::Parts),
        NodeRead::BmcSummary => bmcs()?.read_summary(node).await.map(ReadAnswer::Parts),
        NodeRead::BmcDetails => bmcs()?.read_details(node).await.map(ReadAnswer::Parts),
        NodeRead::BmcEventLog(after) => bmcs()?.read_event_log(node, after.as_ref()).await.map(ReadAnswer::Log),
    }
}
