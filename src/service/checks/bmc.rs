//! Tests the logins and identities of BMCs, for `doctor` and `init`.

use std::collections::BTreeMap;
use std::os::unix::fs::DirBuilderExt as _;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use pitlane_adapters::bmc::{BmcAdapter, BmcError, IdentitySettings};
use pitlane_config::{BmcNode, ClusterConfig};
use pitlane_model::ids::NodeName;
use pitlane_model::machines::MachineDirectory;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::server_identity::{ExpectedServer, ReportedSerials};
use pitlane_ports::{BmcMonitorPort as _, Clock, random_hex};

use crate::service::wiring;

/// A refusal comes at once, whereas the first list of sensors can take minutes.
const SENSOR_REFUSAL_WITHIN: Duration = Duration::from_secs(8);

/// Signs in to each BMC. With `reads_sensors`, the account must also be able to read what the monitor needs.
///
/// # Errors
/// The settings cannot be used at all.
pub(crate) async fn test_bmc_logins(
    settings: &BTreeMap<NodeName, BmcNode>,
    machines: &MachineDirectory,
    reads_sensors: bool,
    clock: Arc<dyn Clock>,
) -> Result<BTreeMap<NodeName, Result<(), PortError>>, PortError> {
    if settings.is_empty() {
        return Ok(BTreeMap::new());
    }
    let (bmcs, _removed_at_the_end) = &build_temporary_adapter(settings, machines, clock)?;
    let test = |node: NodeName| async move {
        let result = test_one_login(bmcs, &node, reads_sensors).await;
        (node, result)
    };
    let reports: SerialsByNode = join_all(settings.keys().cloned().map(test)).await.into_iter().collect();
    let judge = |node: &NodeName| (node.clone(), check_identity(ExpectedServer::of_node(node, machines), &reports));
    Ok(reports.keys().map(judge).collect())
}

type SerialsByNode = BTreeMap<NodeName, Result<ReportedSerials, PortError>>;

/// A node without a configured serial number passes, unless another node's address leads to the same server.
fn check_identity(expected: ExpectedServer<'_>, reports: &SerialsByNode) -> Result<(), PortError> {
    let reported = reports[expected.node].clone()?;
    let is_same_server = |other: &ReportedSerials| {
        (!other.own.is_empty() && other.own == reported.own) || other.own.iter().any(|own| expected.has_serial(own))
    };
    let double =
        reports.iter().find(|(node, other)| *node != expected.node && other.as_ref().is_ok_and(is_same_server));
    if let Some((other, _)) = double {
        let why = format!("the BMC of {other} reports the same serial number; check both addresses in bmc.nodes");
        return Err(PortError::Refused(why));
    }
    match expected.prove(&reported) {
        Err(doubt) if !expected.serial.is_empty() => Err(BmcError::from(doubt).into()),
        _ => Ok(()),
    }
}

/// Checks each power account and the serial number that it needs, without switching anything.
///
/// # Errors
/// The settings cannot be used at all.
pub(crate) async fn test_power_accounts(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> Result<BTreeMap<NodeName, Result<(), PortError>>, PortError> {
    let rules = &config.rules.recovery;
    if rules.power_nodes.is_empty() {
        return Ok(BTreeMap::new());
    }
    let (bmcs, _removed_at_the_end) = &build_temporary_adapter(&config.bmc.nodes, &rules.machines, clock)?;
    let test = |node: NodeName| async move {
        let result = match rules.machines.get(&node).and_then(|machine| machine.serial.as_deref()) {
            Some(serial) => bmcs.check_power_account(&node, serial).await,
            None => Err(PortError::NotConfigured(format!(
                "pitlane switches only a server that it knows by its serial number; set jobs.machines.{node}.serial"
            ))),
        };
        (node, result)
    };
    Ok(join_all(rules.power_nodes.iter().cloned().map(test)).await.into_iter().collect())
}

pub(crate) fn build_temporary_adapter(
    settings: &BTreeMap<NodeName, BmcNode>,
    machines: &MachineDirectory,
    clock: Arc<dyn Clock>,
) -> Result<(BmcAdapter, TemporaryDir), PortError> {
    let configs = wiring::bmc_configs(settings).map_err(|error| PortError::NotConfigured(error.to_string()))?;
    let directory = TemporaryDir::create()?;
    let private = directory.path().to_owned();
    let bmcs = BmcAdapter::with_power_logins(configs, wiring::bmc_power_logins(settings), private, clock)?;
    let identities = IdentitySettings { machines: machines.clone(), serials_dir: None };
    Ok((bmcs.with_identity_checks(identities), directory))
}

async fn test_one_login(bmcs: &BmcAdapter, node: &NodeName, reads_sensors: bool) -> Result<ReportedSerials, PortError> {
    if let Seen::Unknown { why } = bmcs.read_status_now(node).await {
        return Err(why);
    }
    let serials = bmcs.read_serials(node).await?;
    if !reads_sensors {
        return Ok(serials);
    }
    match tokio::time::timeout(SENSOR_REFUSAL_WITHIN, bmcs.read_summary(node)).await {
        Ok(Err(why @ (PortError::Refused(_) | PortError::NotConfigured(_)))) => Err(why),
        _ => Ok(serials),
    }
}

/// Removes the directory, which holds passwords, also if the test is cancelled.
pub(crate) struct TemporaryDir(std::path::PathBuf);

impl TemporaryDir {
    pub(crate) fn create() -> Result<Self, PortError> {
        // The adapter's usual directory in the state directory belongs to the running service.
        let private = std::env::temp_dir().join(format!("pitlane-{}", random_hex::<8>()));
        let created = std::fs::DirBuilder::new().mode(0o700).create(&private);
        created.map_err(|why| PortError::NotConfigured(format!("{}: {why}", private.display())))?;
        Ok(Self(private))
    }

    pub(crate) fn path(&self) -> &std::path::Path {
        &self.0
    }
}

impl Drop for TemporaryDir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn doubled_and_unprovable_bmcs_fail_but_a_missing_serial_number_does_not() {
        let node = NodeName::from("pve1");
        let machines = MachineDirectory::default();
        let report = |own: &str| ReportedSerials { own: [own.to_owned()].into(), ..ReportedSerials::default() };
        for (serial, of_pve2, passes) in
            [("S1", "S2", true), ("", "S2", true), ("", "S1", false), ("0000", "S2", false)]
        {
            let reports = [(node.clone(), Ok(report("S1"))), ("pve2".into(), Ok(report(of_pve2)))].into();
            let result = check_identity(ExpectedServer { node: &node, serial, machines: &machines }, &reports);
            assert_eq!(result.is_ok(), passes, "{serial}, {of_pve2}: {result:?}");
        }
    }
}
