//! The fields and types of the listed objects that feed a verdict. A field is here if pitlane reads it, or if it is known
//! not to matter. `tests/contracts/pve_known_fields.rs` holds the table against Proxmox's schema.

/// The lists that the table describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObjectList {
    HaRules,
    HaResources,
    ReplicationJobs,
    SdnZones,
}

impl ObjectList {
    pub(super) fn title(self) -> &'static str {
        match self {
            Self::HaRules => "HA rules",
            Self::HaResources => "HA resources",
            Self::ReplicationJobs => "replication jobs",
            Self::SdnZones => "SDN zones",
        }
    }

    /// The fields that an object of this type may have. `None` if the type is unknown.
    pub fn known_fields(self, kind: &str) -> Option<impl Iterator<Item = &'static str>> {
        let fields = match (self, kind) {
            (Self::HaRules, "node-affinity") => "rule order errors disable resources affinity nodes strict",
            (Self::HaRules, "resource-affinity") => "rule order errors disable resources affinity",
            (Self::HaResources, "vm" | "ct") => "sid state group failback auto-rebalance max_restart max_relocate",
            (Self::ReplicationJobs, "local") => {
                "id guest vmtype jobnum source target schedule rate disable remove_job \
                 last_sync last_try next_sync duration pid fail_count error"
            }
            (Self::SdnZones, "simple" | "vlan" | "qinq" | "vxlan" | "evpn" | "faucet") => {
                "zone nodes mtu state pending ipam dhcp dns dnszone reversedns \
                 bridge bridge-disable-mac-learning tag vlan-protocol peers fabric vxlan-port dp-id \
                 controller secondary-controllers vrf-vxlan mac rt-import advertise-subnets disable-arp-nd-suppression \
                 exitnodes exitnodes-primary exitnodes-local-routing"
            }
            _ => return None,
        };
        Some(fields.split_whitespace().chain(["type", "comment", "digest"]))
    }

    pub(in crate::pve) fn is_known_type(self, kind: &str) -> bool {
        self.known_fields(kind).is_some()
    }
}
