//! What a guest's configuration asks of a node's hardware, and what processors can give.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use serde::{Deserialize, Serialize};

/// Settings of a guest that only some nodes can satisfy.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct GuestHardware {
    /// Sockets and cores. `Guest::cpus` is what is plugged in (`vcpus`), and may be less. `None`: one socket, all plugged in.
    pub topology: Option<(u32, u32)>,
    /// A cloud-init snippet (`local:snippets/user.yaml`), and the nodes that have the file.
    pub cicustom: Option<(String, BTreeSet<NodeName>)>,
    /// `hostpci0`, `usb0` or `virtiofs0` → the name of a resource mapping.
    pub mapped: BTreeMap<String, String>,
    /// `vga: std,clipboard=vnc`
    pub vnc_clipboard: bool,
    /// Where it was last started. It keeps that node's machine version and, with `cpu: host`, its features.
    /// `None`: where it was when the world was made.
    pub started_on: Option<NodeName>,
}

/// A resource mapping of the datacenter: a PCI device, a USB device or a directory.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Mapping {
    pub nodes: BTreeSet<NodeName>,
    /// `live-migration-capable`; only PCI mappings have it.
    pub live: bool,
}

/// Features of every 64-bit processor, as Linux names them.
pub const LEVEL_1: &str =
    "fpu vme de pse tsc msr pae mce cx8 apic sep mtrr pge mca cmov mmx fxsr sse sse2 syscall nx lm";
/// What each x86-64 level adds to the one below.
pub const LEVEL_2: &str = "cx16 lahf_lm popcnt pni sse4_1 sse4_2 ssse3";
pub const LEVEL_3: &str = "avx avx2 bmi1 bmi2 f16c fma abm movbe xsave";
pub const LEVEL_4: &str = "avx512f avx512bw avx512cd avx512dq avx512vl";
/// Flags that the kernel makes up. No guest sees them.
const KERNEL_FLAGS: [&str; 5] = ["pti", "constant_tsc", "nonstop_tsc", "cpuid_fault", "split_lock_detect"];

/// The features without which QEMU does not start a guest of this model. Models of a vendor are not simulated.
pub fn flags_of_model(model: &str) -> impl Iterator<Item = &'static str> + use<> {
    let lists: &[&str] = match model {
        "x86-64-v2" => &[LEVEL_2],
        "x86-64-v2-AES" => &[LEVEL_2, "aes"],
        "x86-64-v3" => &[LEVEL_2, "aes", LEVEL_3],
        "x86-64-v4" => &[LEVEL_2, "aes", LEVEL_3, LEVEL_4],
        _ => &[],
    };
    lists.iter().flat_map(|list| list.split(' '))
}

/// The flags of an AMD processor of this x86-64 level, from 2 to 4.
pub fn flags_of_level(level: usize) -> BTreeSet<String> {
    let lists = [LEVEL_1, LEVEL_2, LEVEL_3, LEVEL_4].into_iter().take(level).chain(["aes svm"]);
    lists.flat_map(|list| list.split(' ')).map(str::to_owned).collect()
}

/// A feature that a guest with `cpu: host` sees on one processor and misses on another.
pub fn lost_feature<'a>(from: &'a BTreeSet<String>, to: &'a BTreeSet<String>) -> Option<&'a String> {
    from.difference(to).find(|flag| !KERNEL_FLAGS.contains(&flag.as_str()))
}
