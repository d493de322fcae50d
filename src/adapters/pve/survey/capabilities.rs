//! Reads what a node offers to guests. Only the node's status is required. A list that the Proxmox version or the token
//! cannot provide stays empty, and guests are not checked against an empty list.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use futures::{StreamExt, stream};
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::software::PackageVersions;
use pitlane_model::observed::{FileSystemUsage, NetworkAndServices, NodeCapabilities, StorageDirectory};
use pitlane_model::seen::{PortError, Seen};
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::{SurveyReader, observation_from_result};
use crate::pve::migration_network::count_addresses_in_network;
use crate::pve::network::network_from_rows;
use crate::pve::{calls, wire};

/// How many members are asked concurrently.
const MACHINES_AT_ONCE: usize = 16;
const PACKAGES_TIMEOUT: Duration = Duration::from_secs(5);
/// A start writes only small files. A percentage would not suit ZFS, where the root shrinks as its pool fills.
const ROOT_AVAILABLE_MIN_BYTES: u64 = 256 << 20;

type MemberCapabilities = BTreeMap<NodeName, Seen<NodeCapabilities>>;

/// The reading of all members that is under way, if there is one.
#[derive(Default)]
pub(crate) struct SharedMemberReading(Mutex<Weak<OnceCell<MemberCapabilities>>>);

impl SurveyReader<'_> {
    /// Every survey has all members, so surveys that run at the same time ask them once.
    pub(super) async fn join_or_begin_member_reading(&self) -> MemberCapabilities {
        let reading = {
            let mut running = self.pve.member_reading.0.lock_ignoring_poison();
            let reading = running.upgrade().unwrap_or_default();
            *running = Arc::downgrade(&reading);
            reading
        };
        reading.get_or_init(|| self.read_all_node_capabilities()).await.clone()
    }

    async fn read_all_node_capabilities(&self) -> MemberCapabilities {
        let Ok(online) = self.online_members().await else { return BTreeMap::new() };
        let migration_cidr = self.read_migration_cidr().await;
        let migration_cidr = migration_cidr.as_deref();
        let mut reads = Vec::new();
        for name in online {
            reads.push(self.observe_node_capabilities(name, migration_cidr));
        }
        let read_machines = stream::iter(reads).buffer_unordered(MACHINES_AT_ONCE).collect::<MemberCapabilities>();
        let (mut machines, packages) = futures::future::join(read_machines, self.read_all_packages(online)).await;

        for (name, installed) in packages {
            if let Some(Seen::Known { value: machine, .. }) = machines.get_mut(&name) {
                machine.set_guest_packages(&installed);
            }
        }
        machines
    }

    /// The packages queue behind each member's other calls and get little time, because Proxmox has to open apt's cache
    /// for them.
    async fn read_all_packages(&self, members: &BTreeSet<NodeName>) -> Vec<(NodeName, PackageVersions)> {
        let until = self.listed_until.min(Instant::now() + PACKAGES_TIMEOUT);
        let mut reads = Vec::new();
        for name in members {
            // All others are compared with the surveyed node, so it comes first.
            let position = if name == self.node { 0 } else { reads.len() };
            reads.insert(position, self.read_packages(name, until));
        }
        let answers: Vec<_> = stream::iter(reads).buffer_unordered(MACHINES_AT_ONCE).collect().await;
        answers.into_iter().flatten().collect()
    }

    async fn read_packages(&self, node: &NodeName, until: Instant) -> Option<(NodeName, PackageVersions)> {
        let rows = self.call_before_deadline(&calls::package_versions(node.as_str()), until).await.ok()?;
        Some((node.clone(), rows.into_iter().filter_map(|row| Some((row.name.0, row.installed?.0))).collect()))
    }

    /// Without the options no node is ruled out. Proxmox then refuses the migration itself.
    pub(crate) async fn read_migration_cidr(&self) -> Option<String> {
        let options = self.call_before_deadline(&calls::cluster_options(), self.listed_until).await;
        options.ok()?.migration_network_cidr()
    }

    async fn observe_node_capabilities(
        &self,
        name: &NodeName,
        migration_cidr: Option<&str>,
    ) -> (NodeName, Seen<NodeCapabilities>) {
        let at = self.pve.clock.now();
        let machine = self.read_node_capabilities(name.as_str(), migration_cidr).await;
        (name.clone(), observation_from_result(machine, at))
    }

    pub(crate) async fn read_node_capabilities(
        &self,
        node: &str,
        migration_cidr: Option<&str>,
    ) -> Result<NodeCapabilities, PortError> {
        let status = calls::node_status(node);
        let machines = calls::node_machines(node);
        let storages = calls::node_storages(node);
        let (status, machines, condition, storages) = tokio::join!(
            self.call_before_deadline(&status, self.until),
            self.call_before_deadline(&machines, self.listed_until),
            self.read_network_and_services(node, true),
            self.call_before_deadline(&storages, self.listed_until),
        );
        let status = status?;
        let cidr_and_network = migration_cidr.zip(condition.network.as_ref());
        let mut machine = NodeCapabilities {
            revisions: machines.into_iter().flatten().map(|row| row.id.0).collect(),
            migration_network: cidr_and_network.and_then(|(cidr, network)| count_addresses_in_network(cidr, network)),
            directories: directories_from_rows(storages.as_deref().unwrap_or_default(), &status),
            are_directories_unread: storages.is_err(),
            ..capabilities_from_status(&status)
        };
        machine.update_network_and_services(condition);
        machine.update_storages(storages.map(|rows| wire::StorageStatusRow::inactive_storage_names(rows.into_iter())));
        Ok(machine)
    }

    pub(crate) async fn read_network_and_services(&self, node: &str, needs_services: bool) -> NetworkAndServices {
        let interfaces = calls::node_network(node);
        let bridges = calls::node_bridges(node);
        let read_services = async {
            if !needs_services {
                return Ok(Vec::new());
            }
            self.call_before_deadline(&calls::node_services(node), self.listed_until).await
        };
        let (interfaces, bridges, services) = tokio::join!(
            self.fetch_before_deadline(&interfaces, self.listed_until),
            self.call_before_deadline(&bridges, self.listed_until),
            read_services,
        );

        let mut installed = services.unwrap_or_default();
        installed.retain(|row| row.unit_state.as_deref() != Some("not-found"));
        let mut found = NetworkAndServices {
            bridges: bridges.iter().flatten().map(|row| row.iface.0.clone()).collect(),
            // Only the list of bridges has the virtual networks.
            network: interfaces.ok().map(|interfaces| {
                let rows = [bridges.unwrap_or_default(), interfaces.value].concat();
                network_from_rows(&rows, interfaces.changes.as_deref())
            }),
            services: installed.iter().map(|row| (row.service.0.clone(), row.is_running())).collect(),
        };
        if let Some(network) = &mut found.network {
            self.read_vnet_details(node, network).await;
        }
        found
    }
}

fn capabilities_from_status(status: &wire::NodeStatusResponse) -> NodeCapabilities {
    let cpu = status.cpuinfo.as_ref();
    let flags = cpu.and_then(|cpu| cpu.flags.as_ref()).map(|flags| flags.split_whitespace().map(str::to_owned));
    NodeCapabilities {
        model: cpu.and_then(|cpu| cpu.model.as_ref()).map_or_else(String::new, |model| model.0.clone()),
        sockets: cpu.and_then(|cpu| u32::try_from(cpu.sockets?.0).ok()).filter(|sockets| *sockets > 0),
        flags: flags.into_iter().flatten().collect(),
        version: status.version().unwrap_or_default().to_owned(),
        has_virtualization: cpu.and_then(|cpu| cpu.hvm).map(|hvm| hvm.0),
        is_root_full: root_available_bytes(status).is_some_and(|bytes| bytes < ROOT_AVAILABLE_MIN_BYTES),
        ..NodeCapabilities::default()
    }
}

/// `None` if the figures are missing, or all 0 because Proxmox could not read them.
fn root_available_bytes(status: &wire::NodeStatusResponse) -> Option<u64> {
    let root = status.rootfs.as_ref()?;
    let usage = usage_from_figures(root.total, root.used)?;
    let unused_bytes = usage.total_bytes.saturating_sub(usage.used_bytes);
    Some(root.avail.and_then(|avail| avail.0).map_or(unused_bytes, |bytes| bytes as u64))
}

fn directories_from_rows(
    rows: &[wire::StorageStatusRow],
    status: &wire::NodeStatusResponse,
) -> BTreeMap<String, StorageDirectory> {
    let root = status.rootfs.as_ref().and_then(|root| usage_from_figures(root.total, root.used));
    rows.iter()
        .filter(|row| matches!(row.kind.as_deref(), Some("dir" | "btrfs")))
        .filter_map(|row| {
            let usage = usage_from_figures(row.total, row.used)?;
            Some((row.storage.0.clone(), StorageDirectory::new(usage, root)))
        })
        .collect()
}

/// An inactive storage has the size 0.
fn usage_from_figures(total: Option<wire::PerlStat>, used: Option<wire::PerlStat>) -> Option<FileSystemUsage> {
    let total_bytes = total?.0.filter(|bytes| *bytes > 0.0)? as u64;
    Some(FileSystemUsage { total_bytes, used_bytes: used?.0? as u64 })
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn the_root_file_system_is_full_only_if_its_figures_say_so() {
        const GIB: u64 = 1 << 30;
        for (what, rootfs, is_full) in [
            ("only reserved blocks", json!({"total": 96 * GIB, "used": 92 * GIB, "avail": 0}), true),
            ("nearly full", json!({"total": 96 * GIB, "used": 91 * GIB, "avail": GIB / 10}), true),
            ("small ZFS root", json!({"total": 4 * GIB, "used": 3 * GIB, "avail": GIB}), false),
            ("large ZFS root", json!({"total": 2000 * GIB, "used": 1990 * GIB, "avail": 10 * GIB}), false),
            ("full without avail", json!({"total": 96 * GIB, "used": 96 * GIB}), true),
            ("ordinary without avail", json!({"total": 96 * GIB, "used": 12 * GIB}), false),
            ("unread", json!({"total": 0, "used": 0, "avail": 0}), false),
            ("empty", json!({}), false),
            ("absent", json!(null), false),
        ] {
            let status = from_value(json!({"rootfs": rootfs})).expect("a status");
            assert_eq!(capabilities_from_status(&status).is_root_full, is_full, "{what}");
        }
    }

    #[test]
    fn only_active_directories_are_compared_with_the_root_file_system() {
        let status = from_value(json!({"rootfs": {"total": 96, "used": 12}})).expect("a status");
        let rows = [("data", "dir", 96), ("off", "dir", 0), ("tank", "zfspool", 96)].map(|(name, kind, total)| {
            from_value(json!({"storage": name, "type": kind, "total": total, "used": 12})).expect("a row")
        });
        let directories = directories_from_rows(&rows, &status);
        assert_eq!(directories.len(), 1);
        assert_eq!(directories["data"].is_on_root, Some(true));
    }
}
