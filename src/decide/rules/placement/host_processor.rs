//! A running guest with `cpu: host` or `max` sees its node's own processor. Proxmox does not compare processors: the
//! guest migrates successfully to one with fewer features, and crashes when a program uses a missing one.
//! `docs/development/decisions/processors.md` has the reasons.

use pitlane_model::observed::{GuestRequirements, NodeCapabilities};

use super::UnmetRequirement;
use super::needs::{ArrivalMethod, GuestNeeds, NodeOffer};
use super::visible_flags::{is_instruction_set, is_visible_to_guests};

/// The most features that a reason names; the rest are only counted.
const NAMED_FEATURES_MAX: usize = 3;

pub(crate) fn find_host_processor_mismatch(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let is_live = guest.arrival == ArrivalMethod::LiveMigration;
    if !is_live || !guest.compares_host_processor || !is_host_cpu_passed_through(guest.requirements) {
        return None;
    }

    let source = guest.source_machine.filter(|source| !source.flags.is_empty());
    let (Some(source), Some(target)) = (source, node.known_processor()) else {
        let reason = "is not known to have the CPU that the guest sees".to_owned();
        return Some(UnmetRequirement::new_certain(
            reason,
            "see that both nodes answer, and that the token has Sys.Audit on them",
        ));
    };

    let differing = missing_visible_flags(source, target);
    if differing.is_empty() {
        return None;
    }

    let remedy = format!("give guest {} a named CPU model that both nodes have, and restart it", guest.id);
    Some(match missing_cpu_features(source, target).as_slice() {
        [] => UnmetRequirement::new_possible(
            format!("has the same processor model, but does not list {}", describe_cpu_features(&differing)),
            format!("compare microcode, BIOS settings and kernels of the two nodes; or {remedy}"),
        ),
        missing => UnmetRequirement::new_certain(format!("lacks {}", describe_cpu_features(missing)), remedy),
    })
}

pub(crate) fn is_host_cpu_passed_through(requirements: &GuestRequirements) -> bool {
    matches!(requirements.cpu.as_deref(), Some("host" | "max"))
}

/// The features that a guest sees on `source` and would certainly miss on `target`. Between equal models only
/// instruction sets count, which microcode or the BIOS can disable; other differences mostly come from the kernels.
pub(crate) fn missing_cpu_features<'a>(source: &'a NodeCapabilities, target: &'a NodeCapabilities) -> Vec<&'a str> {
    let is_same_model = !source.model.is_empty() && source.model == target.model;
    let mut missing = missing_visible_flags(source, target);
    missing.retain(|flag| !is_same_model || is_instruction_set(flag));
    missing
}

pub(super) fn missing_visible_flags<'a>(source: &'a NodeCapabilities, target: &'a NodeCapabilities) -> Vec<&'a str> {
    source.flags.difference(&target.flags).map(String::as_str).filter(|flag| is_visible_to_guests(flag)).collect()
}

/// Formats flags as in `the processor features avx2, bmi1, bmi2 and 4 more`.
pub(crate) fn describe_cpu_features(flags: &[&str]) -> String {
    match flags {
        [one] => format!("the processor feature {one}"),
        few if few.len() <= NAMED_FEATURES_MAX => format!("the processor features {}", few.join(", ")),
        many => {
            format!(
                "the processor features {} and {} more",
                many[..NAMED_FEATURES_MAX].join(", "),
                many.len() - NAMED_FEATURES_MAX
            )
        }
    }
}
