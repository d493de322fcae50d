//! The node has every feature of the guest's named processor model. QEMU refuses to start without one, live or cold.

use super::host_processor::{missing_visible_flags, name_features, sees_host_processor};
use super::{GuestNeeds, NodeOffer, Unmet};

// What each of Proxmox's own levels adds to the one before, as Linux names it.
const V2: &[&str] = &["popcnt", "pni", "sse4_1", "sse4_2", "ssse3"];
const AES: &[&str] = &["aes"];
const V3: &[&str] = &["avx", "avx2", "bmi1", "bmi2", "f16c", "fma", "abm", "movbe", "xsave"];
const V4: &[&str] = &["avx512f", "avx512bw", "avx512cd", "avx512dq", "avx512vl"];
const LEVELS: [&[&str]; 4] = [V2, AES, V3, V4];

/// Models that ask for nothing beyond their levels, with the number of [`LEVELS`] that each includes.
const GENERIC_MODELS: [(&str, usize); 6] =
    [("kvm64", 0), ("qemu64", 0), ("x86-64-v2", 1), ("x86-64-v2-AES", 2), ("x86-64-v3", 3), ("x86-64-v4", 4)];

/// The beginnings of the makers' models, the more specific first, with the levels that each includes at least.
const MAKERS_MODELS: [(&str, usize); 18] = [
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

pub(super) fn check(guest: &GuestNeeds, node: &NodeOffer) -> Option<Unmet> {
    let (offered, model) = (node.processor()?, guest.requirements.cpu.as_deref().unwrap_or("kvm64"));
    let source = guest.source_machine.filter(|source| !source.flags.is_empty());
    let generic = GENERIC_MODELS.iter().find(|(name, _)| *name == model);
    let known = generic.or_else(|| MAKERS_MODELS.iter().find(|(name, _)| model.starts_with(name)));
    let of_model = LEVELS[..known.map_or(0, |(_, levels)| *levels)].iter().copied().flatten().copied();
    // QEMU and Linux do not name all features alike, so an added one counts only if the guest's own node lists it.
    let added = guest.requirements.cpu_flags.iter().map(String::as_str).filter(|_| source.is_some());
    let missing = of_model.chain(added).filter(|flag| {
        !offered.flags.contains(*flag) && source.is_none_or(|source| source.flags.contains(*flag))
    });
    let missing: Vec<&str> = missing.collect();
    let remedy =
        || format!("give guest {} a processor model that {} can run, and restart it", guest.id, node.name);
    if !missing.is_empty() {
        let reason = format!("lacks {}, which the guest's model {model} needs", name_features(&missing));
        return Some(Unmet::certain(reason, remedy()));
    }
    // The whole list of a maker's or a custom model is QEMU's secret, but it is within what the guest's own node has.
    let source = source.filter(|_| generic.is_none() && !sees_host_processor(guest.requirements))?;
    let missing = missing_visible_flags(source, offered);
    (!missing.is_empty()).then(|| {
        let reason = format!("lacks {}, which the guest's model {model} may need", name_features(&missing));
        Unmet::possible(reason, remedy())
    })
}
