//! Proxmox supports live migration only to the same release or a newer one, and does not check it.

use pitlane_model::observed::Machine;

use super::{Arrival, GuestNeeds, NodeOffer, Unmet};

pub(super) fn check(guest: &GuestNeeds, node: &NodeOffer) -> Option<Unmet> {
    let source = guest.source_machine.filter(|_| guest.arrival == Arrival::LiveMigration)?;
    let reason = reason_against(source, node.machine?)?;
    let remedy = format!("upgrade {} first, or shut the guest down", node.name);
    Some(Unmet::certain(reason, remedy))
}

/// Why no running virtual machine goes from `source` to `target`.
pub fn reason_against(source: &Machine, target: &Machine) -> Option<String> {
    is_older(&target.version, &source.version)
        .then(|| format!("runs Proxmox {}, older than {}", target.version, source.version))
}

/// By the first two numbers: within `9.2` guests go both ways.
pub fn is_older(one: &str, other: &str) -> bool {
    let numbers = |text: &str| -> Option<(u32, u32)> {
        let mut parts = text.split('.');
        Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
    };
    one != other && numbers(one).zip(numbers(other)).is_some_and(|(one, other)| one < other)
}

#[cfg(test)]
mod tests {
    use super::is_older;

    #[test]
    fn guests_go_forward_and_sideways_never_back() {
        assert!(is_older("9.1.5", "9.2.11") && is_older("8.4.21", "9.0.1") && is_older("9.9.1", "9.10.0"));
        assert!(!is_older("9.2.3", "9.2.11") && !is_older("9.3.0", "9.2.11") && !is_older("", "9.2.11"));
    }
}
