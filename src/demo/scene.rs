//! The demo's cluster and rules: five nodes, forty guests, and a fan that will fail intermittently. Further nodes have
//! plain guests, and no part in the scenarios.

use std::collections::BTreeMap;
use std::path::PathBuf;

use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::machines::MachineDetails;
use pitlane_model::observed::{GuestKind, JobGuests};
use pitlane_model::rules::customers::{CustomerRules, NoAnswerRule};
use pitlane_model::rules::{AutomationMode, CephSetup, ContainerPolicy, HelperSetup, ImmovablePolicy, Rules};
use pitlane_model::time::{Period, Time};
use pitlane_sim::SimCluster;
use pitlane_sim::world::hardware::cpu_flags_of_x86_64_level;
use pitlane_sim::world::{GIB, SimBmc, SimRunState};

const OPERATOR_PHONE: &str = "+44 1632 960123";

/// The nodes that every demo has.
pub(crate) const SCRIPTED_NODES: u32 = 5;
const GUESTS_PER_FURTHER_NODE: usize = 4;
const NODES_PER_RACK: usize = 10;
/// The node whose fan fails.
pub(crate) const FAULTY_NODE: &str = "pve2";
/// The eight guests of each node: three managed by HA, two containers and one stopped. On the faulty node, one also has
/// a local disk. On pve3, two have a local disk, and one of those has no backup.
const GUEST_NAMES: [&str; 8] = ["shop", "mail", "db", "web", "wiki", "cache", "build", "archive"];

/// It has a local disk, so it cannot be recovered if its node dies.
const GUEST_WITHOUT_BACKUP: u32 = 307;
/// It gets its device only after the scripted maintenance, because its shutdown would need an approval.
const GUEST_WITH_DEVICE: GuestId = GuestId(207);

/// Made-up rack locations and serial numbers for the simulated nodes.
fn machine_locations(node_count: usize) -> BTreeMap<NodeName, MachineDetails> {
    let machine = |n: usize| {
        let node = NodeName::from(format!("pve{n}"));
        let place =
            format!("hall B, rack {}, unit {}", 14 + (n - 1) / NODES_PER_RACK, 20 + (n - 1) % NODES_PER_RACK * 2);
        (node.clone(), MachineDetails { place, serial: Some(serial_number(&node)) })
    };
    (1..=node_count).map(machine).collect()
}

pub(crate) fn serial_number(node: &NodeName) -> String {
    format!("5N81-4D{}W", node.as_str().trim_start_matches("pve"))
}

pub(crate) fn job_sheet_settings(
    secret: &str,
    pages_url: String,
    photo_dir: PathBuf,
    node_count: usize,
) -> JobSheetSettings {
    let mut jobs = JobSheetSettings::new(secret, Some(pages_url));
    jobs.machines = machine_locations(node_count).into();
    jobs.phone = Some(OPERATOR_PHONE.to_owned());
    jobs.photos = Some(photo_dir);
    jobs
}

/// Builds the cluster, with its clock at `start` or else at the simulation's fixed Monday morning.
pub(crate) fn build_demo_cluster(start: Option<Time>, node_count: u32) -> SimCluster {
    let mut builder = SimCluster::builder(node_count);
    if let Some(start) = start {
        builder = builder.starting_at(start);
    }
    builder = builder.with_ceph(2);
    let mut ha = Vec::new();
    for node in 1..=node_count {
        let guest_count = if node <= SCRIPTED_NODES { GUEST_NAMES.len() } else { GUESTS_PER_FURTHER_NODE };
        for (n, name) in (1..).zip(GUEST_NAMES).take(guest_count) {
            let id = node * 100 + n;
            builder = builder.with_guest(id, &format!("pve{node}"), |guest| {
                guest.name = format!("{name}{node}");
                guest.memory = (2 + u64::from(n)) * GIB;
                guest.memory_used = guest.memory / 2;
                guest.life.has_balloon_driver = n != 7;
                guest.life.is_busy = n != 7;
                match n {
                    5 | 6 => guest.kind = GuestKind::Lxc,
                    _ if [204, 304, GUEST_WITHOUT_BACKUP].contains(&id) => {
                        guest.local_disks.insert(format!("local-lvm:vm-{id}-disk-0"), 20 * GIB);
                    }
                    8 => {
                        guest.run = SimRunState::Stopped;
                        guest.onboot = false;
                    }
                    _ => {}
                }
            });
            if n <= 3 && node <= SCRIPTED_NODES {
                ha.push(id);
            }
        }
    }
    // Offer package updates, so that a rolling update has something to install.
    let builder = builder.with_change(|world| {
        for node in world.nodes.values_mut() {
            node.system.offer_kernel("7.0.14-2-pve");
            node.system.offer_package("openssl", "3.5.4-1");
            node.system.put_check("storage", "exit 0");
            node.system.offer_package("pve-manager", "9.2.14");
            node.system.repositories.security.insert("openssl".to_owned());
        }
        for job in &mut world.backups.schedule {
            job.guests = JobGuests::AllBut([GuestId(GUEST_WITHOUT_BACKUP)].into());
        }
        world.backups.custom_backups.insert(GuestId(GUEST_WITHOUT_BACKUP), Vec::new());
    });
    // The demo has no scenario that switches the nodes on again after a stop of the whole cluster.
    let builder = builder.with_change(|world| {
        for privileges in world.token.values_mut() {
            privileges.remove("Sys.PowerMgmt");
        }
    });
    builder.with_ha_guests(&ha).build()
}

/// Ties a guest of the faulty node to its hardware, so that the user's own drains show a shutdown.
pub(crate) fn pass_device_through(cluster: &mut SimCluster) {
    let Some(guest) = cluster.guests.get_mut(&GUEST_WITH_DEVICE) else { return };
    if guest.node.as_str() != FAULTY_NODE {
        return;
    }

    guest.devices = vec!["hostpci0".to_owned()];
    // With `onboot`, Proxmox would start it when the technician switches the node on, before the work is reported as
    // done, and pitlane would rightly page about that.
    guest.onboot = false;
    cluster.safety.may_shut_down.insert(GUEST_WITH_DEVICE);
}

/// Lets the scripted maintenance run without an operator. A cluster that version 1.1 or earlier saved has the
/// passed-through device from the start, so its plan is approved as usual.
pub(crate) fn allow_unattended_drain(rules: &mut Rules, cluster: &SimCluster) {
    if cluster.guests.get(&GUEST_WITH_DEVICE).is_some_and(|guest| !guest.devices.is_empty()) {
        return;
    }

    rules.mode = AutomationMode::Act;
    for policy in &mut rules.policies {
        policy.respond.mode = AutomationMode::Act;
        policy.respond.containers = ContainerPolicy::Restart;
    }
}

/// Gives each node a BMC that reports its serial number and firmware, also in a cluster that an earlier run saved without.
pub(crate) fn add_missing_bmcs(cluster: &mut SimCluster) {
    for (node, machine) in &mut cluster.machines {
        let bmc = machine.bmc.get_or_insert_with(SimBmc::with_default_parts);
        bmc.parts.system_serials.insert(serial_number(node));
        // One server has missed an update of its BIOS.
        let bios = if node.as_str() == "pve3" { "2.17.1" } else { "2.19.1" };
        let [maker, model, bios, version] = ["Example Systems", "R640", bios, "7.10"].map(|text| Some(text.to_owned()));
        bmc.firmware = pitlane_model::patches::FirmwareVersions { maker, model, bios, bmc: version };
    }
}

/// Reads the cluster that an earlier run of the demo saved.
pub(crate) fn read_saved_cluster(json: &[u8]) -> serde_json::Result<SimCluster> {
    let mut cluster: SimCluster = serde_json::from_slice(json)?;
    // Version 0.1 saved only a few CPU flags, not even `lm` for 64 bits. No VM would start on such a processor.
    for node in cluster.nodes.values_mut().filter(|node| !node.machine.flags.contains("lm")) {
        node.machine.flags = cpu_flags_of_x86_64_level(3);
    }
    Ok(cluster)
}

/// Adds what the demo simulates itself to the rules of its configuration. An operator approves every plan, and no soak
/// is longer than 20 minutes.
pub(crate) fn demo_rules(mut rules: Rules, node_count: usize) -> Rules {
    for policy in &mut rules.policies {
        policy.respond.mode = AutomationMode::Approve;
        policy.respond.containers = ContainerPolicy::Ask;
        policy.respond.immovable = ImmovablePolicy::ShutDown;
        policy.prove.soak.0 = policy.prove.soak.0.min(Period::mins(20).0);
    }
    rules.ceph = CephSetup::Hyperconverged;
    rules.helper = HelperSetup::Installed;
    rules.public = true;
    rules.has_technicians = true;
    rules.work_orders.phone = Some(OPERATOR_PHONE.to_owned());
    rules.rounds.allowed = true;
    rules.recovery.service = Some(super::status_page::SERVICES[0].to_owned());
    rules.monitor.bmc_endpoints = SimBmc::endpoints_of_nodes(machine_locations(node_count).into_keys());
    rules.recovery.machines = machine_locations(node_count).into();
    // The guests without an owner are the company's own.
    rules.customers = Some(CustomerRules { unowned: NoAnswerRule::GoOn, ..CustomerRules::default() });
    rules
}
