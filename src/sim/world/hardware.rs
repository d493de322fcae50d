//! The hardware that a guest's configuration requires of a node, and the features that processors offer.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::NetworkCard;
use serde::{Deserialize, Serialize};

use super::guest_settings::SimGuestSetting;
use super::{SimCluster, SimGuest, SimNode};

/// Settings of a guest that only some nodes can satisfy.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SimGuestHardware {
    /// The configured number of sockets and cores. Fewer CPUs may be plugged in (`vcpus`); that number is in
    /// `Guest::cpus`. `None` means one socket with all its cores plugged in.
    pub topology: Option<(u32, u32)>,
    /// A cloud-init snippet (`local:snippets/user.yaml`), and the nodes that have the file.
    pub cicustom: Option<(String, BTreeSet<NodeName>)>,
    /// The name of the resource mapping that each configuration key uses. Examples of keys are `hostpci0`, `usb0` and
    /// `virtiofs0`.
    pub mapped: BTreeMap<String, String>,
    /// The VLANs and MTU of the network card. Its bridge is taken from `SimGuest::bridge`.
    #[serde(default)]
    pub card: NetworkCard,
    #[serde(default)]
    pub settings: Vec<SimGuestSetting>,
    /// Whether the guest has `vga: std,clipboard=vnc`.
    pub vnc_clipboard: bool,
    /// The node on which the guest was last started. The guest keeps that node's machine version and, with `cpu: host`,
    /// its CPU features. `None` is the guest's initial node.
    pub started_on: Option<NodeName>,
    /// How busy the guest's vCPUs are while it runs; `None` if it is idle.
    #[serde(default)]
    pub load_percent: Option<u32>,
    /// Whether the guest has a `uid`, which it gets when it migrates to a node that knows them.
    #[serde(default)]
    pub has_uid: bool,
}

const IDLE_LOAD_PERCENT: u32 = 2;

impl SimGuest {
    /// The processor load of the running guest, in hundredths of a thread.
    pub(crate) fn cpu_used(&self) -> u32 {
        self.cpus * self.hardware.load_percent.unwrap_or(IDLE_LOAD_PERCENT)
    }
}

impl SimCluster {
    /// The node's processor load, in hundredths of a thread.
    pub(crate) fn cpu_used_on(&self, name: &NodeName, node: &SimNode) -> u32 {
        let wanted: u32 = self.guests_running_on(name).map(|(_, guest)| guest.cpu_used()).sum();
        wanted.min(node.cores * 100)
    }
}

/// A resource mapping of the datacenter: a PCI device, a USB device or a directory.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimResourceMapping {
    pub nodes: BTreeSet<NodeName>,
    /// Whether the mapping is `live-migration-capable`, which only PCI mappings can be.
    pub live: bool,
}

/// Features of every 64-bit processor, as Linux names them.
pub(crate) const LEVEL_1_FLAGS: &str =
    "fpu vme de pse tsc msr pae mce cx8 apic sep mtrr pge mca cmov mmx fxsr sse sse2 syscall nx lm";
/// The CPU flags that x86-64-v2 adds to the baseline. The next two constants list the flags that v3 and v4 add.
pub(crate) const LEVEL_2_FLAGS: &str = "cx16 lahf_lm popcnt pni sse4_1 sse4_2 ssse3";
pub(crate) const LEVEL_3_FLAGS: &str = "avx avx2 bmi1 bmi2 f16c fma abm movbe xsave";
pub(crate) const LEVEL_4_FLAGS: &str = "avx512f avx512bw avx512cd avx512dq avx512vl";
/// Synthetic CPU flags that the kernel adds. Guests never see them.
const KERNEL_FLAGS: [&str; 5] = ["pti", "constant_tsc", "nonstop_tsc", "cpuid_fault", "split_lock_detect"];

/// Returns the CPU flags that QEMU needs to start a guest with this CPU model. Vendor-specific models are not
/// simulated.
pub(crate) fn cpu_flags_of_model(model: &str) -> impl Iterator<Item = &'static str> + use<> {
    let lists: &[&str] = match model {
        "x86-64-v2" => &[LEVEL_2_FLAGS],
        "x86-64-v2-AES" => &[LEVEL_2_FLAGS, "aes"],
        "x86-64-v3" => &[LEVEL_2_FLAGS, "aes", LEVEL_3_FLAGS],
        "x86-64-v4" => &[LEVEL_2_FLAGS, "aes", LEVEL_3_FLAGS, LEVEL_4_FLAGS],
        _ => &[],
    };
    lists.iter().flat_map(|list| list.split(' '))
}

/// The flags of an AMD processor of this x86-64 level, from 2 to 4.
pub fn cpu_flags_of_x86_64_level(level: usize) -> BTreeSet<String> {
    let lists = [LEVEL_1_FLAGS, LEVEL_2_FLAGS, LEVEL_3_FLAGS, LEVEL_4_FLAGS].into_iter().take(level).chain(["aes svm"]);
    lists.flat_map(|list| list.split(' ')).map(str::to_owned).collect()
}

/// Returns a CPU flag that a guest with `cpu: host` would lose by moving from one processor to the other.
pub(crate) fn find_cpu_flag_missing_on_target<'a>(
    source_flags: &'a BTreeSet<String>,
    target_flags: &'a BTreeSet<String>,
) -> Option<&'a String> {
    source_flags.difference(target_flags).find(|flag| !KERNEL_FLAGS.contains(&flag.as_str()))
}
