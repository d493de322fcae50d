//! A running guest with `cpu: host` or `max` sees its node's own processor. Proxmox compares none: the guest arrives well on a
//! poorer one, and crashes when a program uses what is missing. `docs/decisions/processors.md` has the reasons.

use pitlane_model::observed::{Machine, Requirements};

use super::visible_flags::{is_instruction_set, is_visible};
use super::{Arrival, GuestNeeds, NodeOffer, Unmet};

/// Features named in a reason; the rest is counted.
const NAMED_MAX: usize = 3;

pub fn check(guest: &GuestNeeds, node: &NodeOffer) -> Option<Unmet> {
    let is_live = guest.arrival == Arrival::LiveMigration;
    if !is_live || !guest.compares_host_processor || !sees_host_processor(guest.requirements) {
        return None;
    }
    let source = guest.source_machine.filter(|source| !source.flags.is_empty());
    let (Some(source), Some(target)) = (source, node.processor()) else {
        let reason = "cannot be shown to have the processor that the guest sees".to_owned();
        return Some(Unmet::certain(
            reason,
            "see that both nodes answer, and that the token has Sys.Audit on them",
        ));
    };
    let differing = missing_visible_flags(source, target);
    if differing.is_empty() {
        return None;
    }
    let remedy =
        format!("give guest {} a named processor model that both nodes have, and restart it", guest.id);
    Some(match missing_features(source, target).as_slice() {
        [] => Unmet::possible(
            format!("has the same processor model, but does not list {}", name_features(&differing)),
            format!("compare microcode, BIOS settings and kernels of the two nodes; or {remedy}"),
        ),
        missing => Unmet::certain(format!("lacks {}", name_features(missing)), remedy),
    })
}

pub fn sees_host_processor(requirements: &Requirements) -> bool {
    matches!(requirements.cpu.as_deref(), Some("host" | "max"))
}

/// What a guest sees on `source` and would certainly miss on `target`. Of equal models only instruction sets count, which microcode
/// or the BIOS can switch off: other differences are mostly those of two kernels.
pub fn missing_features<'a>(source: &'a Machine, target: &'a Machine) -> Vec<&'a str> {
    let is_same_model = !source.model.is_empty() && source.model == target.model;
    let mut missing = missing_visible_flags(source, target);
    missing.retain(|flag| !is_same_model || is_instruction_set(flag));
    missing
}

pub(super) fn missing_visible_flags<'a>(source: &'a Machine, target: &'a Machine) -> Vec<&'a str> {
    source.flags.difference(&target.flags).map(String::as_str).filter(|flag| is_visible(flag)).collect()
}

/// `the processor features avx2, bmi1, bmi2 and 4 more`.
pub fn name_features(flags: &[&str]) -> String {
    match flags {
        [one] => format!("the processor feature {one}"),
        few if few.len() <= NAMED_MAX => format!("the processor features {}", few.join(", ")),
        many => {
            format!(
                "the processor features {} and {} more",
                many[..NAMED_MAX].join(", "),
                many.len() - NAMED_MAX
            )
        }
    }
}
