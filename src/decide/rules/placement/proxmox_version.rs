//! Proxmox supports live migration only to the same release or a newer one, and does not check it.

use pitlane_model::observed::NodeCapabilities;

use super::UnmetRequirement;
use super::needs::{ArrivalMethod, GuestNeeds, NodeOffer};
use crate::view::ConversionResult;

pub(super) fn find_proxmox_version_conflict(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let source = guest.source_machine.filter(|_| guest.arrival == ArrivalMethod::LiveMigration)?;
    let reason = describe_proxmox_version_conflict(source, node.machine?)?;
    let remedy = format!("upgrade {} first, or shut the guest down", node.name);
    Some(UnmetRequirement::new_certain(reason, remedy))
}

/// Why a running virtual machine must not migrate from `source` to `target`.
pub(crate) fn describe_proxmox_version_conflict(
    source: &NodeCapabilities,
    target: &NodeCapabilities,
) -> Option<String> {
    is_older_release(&target.version, &source.version)
        .then(|| format!("runs Proxmox {}, older than {}", target.version, source.version))
}

/// Whether `version` is older than `reference_version`. Only the major and minor numbers count: within `9.2`, guests
/// migrate in both directions.
pub(crate) fn is_older_release(version: &str, reference_version: &str) -> bool {
    let numbers = |text: &str| -> Option<(u32, u32)> {
        let mut parts = text.split('.');
        Some((parts.next()?.parse().into_option()?, parts.next()?.parse().into_option()?))
    };
    version != reference_version
        && numbers(version)
            .zip(numbers(reference_version))
            .is_some_and(|(version, reference_version)| version < reference_version)
}

#[cfg(test)]
mod tests {
    use super::is_older_release;

    #[test]
    fn only_a_lower_major_or_minor_version_is_older() {
        assert!(
            is_older_release("9.1.5", "9.2.11")
                && is_older_release("8.4.21", "9.0.1")
                && is_older_release("9.9.1", "9.10.0")
        );
        assert!(
            !is_older_release("9.2.3", "9.2.11")
                && !is_older_release("9.3.0", "9.2.11")
                && !is_older_release("", "9.2.11")
        );
    }
}
