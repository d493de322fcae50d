//! Checks that the node has every feature of the guest's named processor model. QEMU refuses to start the guest
//! otherwise, live or cold.

use std::collections::BTreeSet;

use pitlane_model::observed::GuestRequirements;
use pitlane_model::wait::TargetRisk;

use super::UnmetRequirement;
use super::host_processor::{describe_cpu_features, missing_visible_flags};
use super::needs::{GuestNeeds, NodeOffer};
use super::vendor_models::VendorModel;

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

/// A guest without a model may be a container, whose programs can be built for any generic level.
pub(crate) fn may_use_flag(requirements: &GuestRequirements, flag: &str) -> bool {
    let level_count = requirements.cpu.as_deref().map_or(Some(LEVELS.len()), |model| {
        GENERIC_MODELS.iter().find(|(name, _)| *name == model).map(|(_, count)| *count)
    });
    requirements.cpu_flags.contains(flag)
        || level_count.is_none_or(|count| LEVELS[..count].iter().copied().flatten().any(|needed| *needed == flag))
}

pub(super) fn find_cpu_model_mismatch(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let target = node.known_processor()?;
    let source = guest.source_machine.filter(|source| !source.flags.is_empty());
    let model = guest.requirements.cpu.as_deref().unwrap_or("kvm64");
    let remedy = || format!("give guest {} a processor model that {} can run, and restart it", guest.id, node.name);

    let mut needed = flags_of_generic_levels(model);
    if let Some(source) = source {
        // Linux hides or renames some of the added flags, so they are checked only if the current node is known.
        needed.extend(added_flags(guest.requirements, model));
        // The guest runs on that node, so it cannot need a flag that the node lacks.
        needed.retain(|flag| source.flags.contains(*flag));
    }
    let missing: Vec<&str> = needed.into_iter().filter(|flag| !target.flags.contains(*flag)).collect();
    if !missing.is_empty() {
        let reason = format!("lacks {}, which the guest's model {model} needs", describe_cpu_features(&missing));
        return Some(UnmetRequirement::new_certain(reason, remedy()));
    }

    // The other two checks compare the target with the guest's current node.
    let source = source?;

    if guest.requirements.cpu_flags.contains("nested_virt") {
        for flag in NESTING_FLAGS {
            if source.flags.contains(flag) && !target.flags.contains(flag) {
                let reason = format!("lacks the processor feature {flag}, which the guest uses for nested-virt");
                let remedy = format!("remove the flag nested-virt from guest {}, and restart it", guest.id);
                return Some(UnmetRequirement::new_risk(TargetRisk::Processor, reason, remedy));
            }
        }
    }

    // The features of a custom model are unknown, but the guest's current node has them all.
    if model.starts_with("custom-") {
        let missing = missing_visible_flags(source, target);
        if !missing.is_empty() {
            let reason = format!("lacks {}, which the guest's model {model} may need", describe_cpu_features(&missing));
            return Some(UnmetRequirement::new_possible(reason, remedy()));
        }
    }

    None
}

/// The flags of the generic levels that a model includes. Empty for an unknown model.
fn flags_of_generic_levels(model: &str) -> Vec<&str> {
    if let Some((_, level_count)) = GENERIC_MODELS.iter().find(|(name, _)| *name == model) {
        return LEVELS[..*level_count].concat();
    }
    match VendorModel::find(model) {
        Some(vendor_model) => LEVELS[..vendor_model.level_count].concat(),
        None => Vec::new(),
    }
}

/// The flags that the guest's configuration and a vendor's model add to the generic levels.
fn added_flags<'a>(requirements: &'a GuestRequirements, model: &str) -> BTreeSet<&'a str> {
    let mut added: BTreeSet<&str> = requirements.cpu_flags.iter().map(String::as_str).collect();
    if let Some(vendor_model) = VendorModel::find(model) {
        for flag in vendor_model.distinguishing_flags(model) {
            added.insert(flag);
        }
    }
    added
}
