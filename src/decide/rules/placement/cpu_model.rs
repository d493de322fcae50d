//! Checks that the node has every feature of the guest's named processor model. QEMU refuses to start the guest
//! otherwise, live or cold.

use pitlane_model::observed::GuestRequirements;

use super::UnmetRequirement;
use super::host_processor::{describe_cpu_features, missing_visible_flags};
use super::needs::{GuestNeeds, NodeOffer};

// Each of the next four constants is one of Proxmox's generic CPU levels. It lists the flags that the level adds to the
// previous one, as Linux spells them.
const V2: &[&str] = &["popcnt", "pni", "sse4_1", "sse4_2", "ssse3"];
const AES: &[&str] = &["aes"];
const V3: &[&str] = &["avx", "avx2", "bmi1", "bmi2", "f16c", "fma", "abm", "movbe", "xsave"];
const V4: &[&str] = &["avx512f", "avx512bw", "avx512cd", "avx512dq", "avx512vl"];
const LEVELS: [&[&str]; 4] = [V2, AES, V3, V4];

/// Intel's and AMD's flags for virtualization. Their named models have them only with `+nested-virt`.
const NESTING_FLAGS: [&str; 2] = ["vmx", "svm"];

/// The generic CPU models, each with the number of entries of [`LEVELS`] that it needs. They need no other flags.
const GENERIC_MODELS: [(&str, usize); 6] =
    [("kvm64", 0), ("qemu64", 0), ("x86-64-v2", 1), ("x86-64-v2-AES", 2), ("x86-64-v3", 3), ("x86-64-v4", 4)];

/// Prefixes of the names of Intel's and AMD's CPU models, the more specific first. Each number says how many entries of
/// [`LEVELS`] such a model needs at least.
const VENDOR_MODELS: [(&str, usize); 18] = [
    ("Nehalem", 1),
    ("Westmere", 2),
    ("SandyBridge", 2),
    ("IvyBridge", 2),
    ("Haswell", 3),
    ("Broadwell", 3),
    ("Skylake-Client", 3),
    ("SierraForest", 3),
    ("ClearwaterForest", 3),
    ("Skylake-Server", 4),
    ("Cascadelake", 4),
    ("Cooperlake", 4),
    ("Icelake", 4),
    ("SapphireRapids", 4),
    ("GraniteRapids", 4),
    ("EPYC-Genoa", 4),
    ("EPYC-Turin", 4),
    ("EPYC", 3),
];

/// A guest without a model may be a container, whose programs can be built for any generic level.
pub(crate) fn may_use_flag(requirements: &GuestRequirements, flag: &str) -> bool {
    let level_count = requirements.cpu.as_deref().map_or(Some(LEVELS.len()), |model| {
        GENERIC_MODELS.iter().find(|(name, _)| *name == model).map(|(_, count)| *count)
    });
    requirements.cpu_flags.contains(flag)
        || level_count.is_none_or(|count| LEVELS[..count].iter().copied().flatten().any(|needed| *needed == flag))
}

pub(super) fn find_cpu_model_mismatch(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let offered = node.known_processor()?;
    let model = guest.requirements.cpu.as_deref().unwrap_or("kvm64");
    let source = guest.source_machine.filter(|source| !source.flags.is_empty());
    let generic = GENERIC_MODELS.iter().find(|(name, _)| *name == model);
    let known = generic.or_else(|| VENDOR_MODELS.iter().find(|(name, _)| model.starts_with(name)));
    let of_model = LEVELS[..known.map_or(0, |(_, levels)| *levels)].iter().copied().flatten().copied();
    // The guest's configuration may add flags to the model. QEMU and Linux name some of them differently, so such a
    // flag is checked only if the guest's current node lists it under that name.
    let added = guest.requirements.cpu_flags.iter().map(String::as_str).filter(|_| source.is_some());
    // A flag that the guest's current node lacks too cannot be needed, because the guest runs there.
    let missing = of_model
        .chain(added)
        .filter(|flag| !offered.flags.contains(*flag) && source.is_none_or(|source| source.flags.contains(*flag)));
    let missing: Vec<&str> = missing.collect();
    let remedy = || format!("give guest {} a processor model that {} can run, and restart it", guest.id, node.name);
    if !missing.is_empty() {
        let reason = format!("lacks {}, which the guest's model {model} needs", describe_cpu_features(&missing));
        return Some(UnmetRequirement::new_certain(reason, remedy()));
    }
    let is_lost = |flag: &&str| source.is_some_and(|it| it.flags.contains(*flag)) && !offered.flags.contains(*flag);
    if guest.requirements.cpu_flags.contains("nested_virt")
        && let Some(flag) = NESTING_FLAGS.into_iter().find(is_lost)
    {
        let reason = format!("lacks the processor feature {flag}, which the guest uses for nested-virt");
        let remedy = format!("remove the flag nested-virt from guest {}, and restart it", guest.id);
        return Some(UnmetRequirement::new_possible(reason, remedy));
    }
    // The features of a custom model are unknown, but the guest's current node has them all.
    if !model.starts_with("custom-") {
        return None;
    }
    let missing = missing_visible_flags(source?, offered);
    (!missing.is_empty()).then(|| {
        let reason = format!("lacks {}, which the guest's model {model} may need", describe_cpu_features(&missing));
        UnmetRequirement::new_possible(reason, remedy())
    })
}
