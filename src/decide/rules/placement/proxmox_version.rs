//! Proxmox supports live migration only to the same release or a newer one, and does not check it. It does refuse
//! any migration of a guest with an identity to a node that would drop it.

use pitlane_model::observed::NodeCapabilities;

use super::UnmetRequirement;
use super::needs::{ArrivalMethod, GuestNeeds, NodeOffer};
use crate::view::ConversionResult;

/// `MIN_PVE_MANAGER_VERSION` in Proxmox's `GuestIdentity.pm`.
const FIRST_VERSION_WITH_GUEST_IDENTITY: [u32; 3] = [9, 2, 33];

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

/// Whether the source gives an identity to each guest that arrives, and the target is too old to keep it.
pub(crate) fn would_drop_guest_identity(source_version: &str, target_version: &str) -> bool {
    has_guest_identities(source_version) == Some(true) && has_guest_identities(target_version) == Some(false)
}

fn has_guest_identities(version: &str) -> Option<bool> {
    let mut numbers = version.split(['.', '-', '~', '+']).map(|part| part.parse::<u32>().into_option());
    Some([numbers.next()??, numbers.next()??, numbers.next()??] >= FIRST_VERSION_WITH_GUEST_IDENTITY)
}

/// Whether `version` is older than `reference_version`. Only the major and minor numbers count.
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
    use super::{is_older_release, would_drop_guest_identity};

    #[test]
    fn an_identity_is_dropped_only_across_the_version_that_introduced_it() {
        assert!(would_drop_guest_identity("9.2.33", "9.2.32"));
        assert!(would_drop_guest_identity("9.3.1", "8.4.40"));
        assert!(!would_drop_guest_identity("9.3.1", "9.2.33"));
        assert!(!would_drop_guest_identity("9.2.32", "9.2.4"));
        assert!(!would_drop_guest_identity("9.3.1", ""));
    }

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
