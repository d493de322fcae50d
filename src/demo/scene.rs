//! The demo's cluster and rules: five nodes, forty guests, and a fan that will fail intermittently.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Context;
use pitlane_config::{Mistakes, policy};
use pitlane_model::api::job_sheet::{JobSheetSettings, MachineDetails};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::RecoveryRules;
use pitlane_model::rounds::RoundRules;
use pitlane_model::rules::{AutomationMode, Budgets, CephSetup, ContainerPolicy, HelperSetup, ImmovablePolicy, Rules};
use pitlane_model::time::Period;
use pitlane_sim::SimCluster;
use pitlane_sim::world::audit::AuditExpectations;
use pitlane_sim::world::hardware::cpu_flags_of_x86_64_level;
use pitlane_sim::world::{GIB, SimRunState};

/// The node whose fan fails.
pub(crate) const FAULTY_NODE: &str = "pve2";
/// The eight guests of each node: three managed by HA, two containers and one stopped. On the faulty node, one also has
/// a local disk and one a passed-through device.
const GUEST_NAMES: [&str; 8] = ["shop", "mail", "db", "web", "wiki", "cache", "build", "archive"];

/// Made-up rack locations and serial numbers for the simulated nodes.
fn machine_locations() -> BTreeMap<NodeName, MachineDetails> {
    let machine = |n: usize| MachineDetails {
        place: format!("hall B, rack 14, unit {}", 18 + 2 * n),
        serial: Some(format!("5N81-4D{n}W")),
    };
    (1..=5).map(|n| (format!("pve{n}").as_str().into(), machine(n))).collect()
}

pub(crate) fn job_sheet_settings(secret: &str, pages_url: String, photo_dir: PathBuf) -> JobSheetSettings {
    let mut jobs = JobSheetSettings::new(secret, Some(pages_url));
    jobs.machines = machine_locations().into();
    jobs.phone = Some("+44 1632 960123".to_owned());
    jobs.photos = Some(photo_dir);
    jobs
}

pub(crate) fn build_demo_cluster() -> SimCluster {
    let mut builder = SimCluster::builder(5).with_ceph(2);
    let mut ha = Vec::new();
    for node in 1..=5_u32 {
        for (n, name) in (1..).zip(GUEST_NAMES) {
            let id = node * 100 + n;
            builder = builder.with_guest(id, &format!("pve{node}"), |guest| {
                guest.name = format!("{name}{node}");
                guest.memory = (2 + u64::from(n)) * GIB;
                guest.memory_used = guest.memory / 2;
                match n {
                    5 | 6 => guest.kind = GuestKind::Lxc,
                    4 if node == 2 => {
                        guest.local_disks.insert(format!("local-lvm:vm-{id}-disk-0"), 20 * GIB);
                    }
                    7 if node == 2 => guest.devices.push("hostpci0".to_owned()),
                    8 => guest.run = SimRunState::Stopped,
                    _ => {}
                }
            });
            if n <= 3 {
                ha.push(id);
            }
        }
    }
    // Offer package updates, so that a rolling update has something to install.
    let builder = builder.with_change(|world| {
        for node in world.nodes.values_mut() {
            node.system.offer_kernel("7.0.14-2-pve");
            node.system.offer_package("openssl", "3.5.4-1");
        }
    });
    // Guest 207 has the passed-through device; the operator's approval of the plan allows shutting it down.
    builder.with_ha_guests(&ha).with_change(|world| world.safety.may_shut_down = [GuestId(207)].into()).build()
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

/// The shipped policies, adjusted for the demo: an operator approves the plan, and the soak is shortened to 20 minutes.
pub(crate) fn demo_rules() -> Rules {
    let mut mistakes = Mistakes::default();
    let mut policies = policy::load_policies(None, &mut mistakes);
    for policy in &mut policies {
        policy.respond.mode = AutomationMode::Approve;
        policy.respond.containers = ContainerPolicy::Ask;
        policy.respond.immovable = ImmovablePolicy::ShutDown;
        policy.prove.soak = Period::mins(20);
    }
    Rules {
        mode: AutomationMode::Approve,
        ceph: CephSetup::Hyperconverged,
        helper: HelperSetup::Installed,
        public: true,
        recovery: RecoveryRules { machines: machine_locations().into(), ..RecoveryRules::default() },
        rounds: RoundRules { allowed: true, calendars: Vec::new() },
        budgets: Budgets { drains_per_day_max: 20, ..Budgets::default() },
        ..policy::minimal_rules(policies)
    }
}

/// The expected end state: every guest is on its home node and nothing is owed. No work order is expected in the
/// simulation, because the demo uses the built-in board.
pub(crate) fn expected_end_state() -> AuditExpectations {
    AuditExpectations::default()
}

/// Writes the operator's token to a file, for use from another shell, and returns its path.
pub(crate) fn write_operator_token(dir: &Path, secret: &str) -> anyhow::Result<PathBuf> {
    let token = dir.join("operator.token");
    std::fs::write(&token, format!("{secret}\n")).context("writing the operator's token")?;
    Ok(token)
}
