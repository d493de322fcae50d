//! Reasons to wait: the nodes that guests move to.

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::shared_texts::HARM_OF_UNFIT_TARGET;
use super::{ResolvedBy, TargetRisk};
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message, name_guests};
use crate::text::words::format_list;

/// A reason to wait that concerns the nodes that guests move to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TargetWait {
    /// No node can take the guest. If `help` is set, it replaces the standard remedy.
    NoTarget {
        guest: GuestId,
        blockers: Vec<(NodeName, String)>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        help: Option<String>,
    },
    /// Something that the guest needs cannot be verified on its target node. If it is missing, Proxmox refuses the
    /// migration or the start.
    TargetInDoubt {
        guest: GuestId,
        node: NodeName,
        why: String,
        help: String,
    },
    /// The guests would arrive on the node, and could come to harm there.
    TargetAtRisk {
        node: NodeName,
        guests: Vec<GuestId>,
        risk: TargetRisk,
        why: String,
        help: String,
    },
    /// The load that each of these targets will have, in percent of its threads.
    TargetsOverloaded {
        percent_by_node: Vec<(NodeName, u32)>,
    },
    NetworkChangesStaged {
        node: NodeName,
    },
    StorageNotBack {
        node: NodeName,
        storage: String,
    },
    /// The guests' hook script is on unshared storage, and the token may not see whether other nodes have it.
    HookscriptNeeded {
        script: String,
        guests: Vec<GuestId>,
    },
    #[serde(rename = "unlike-processor")]
    HaTargetCpuDiffers {
        guest: GuestId,
        node: NodeName,
        why: String,
    },
    #[serde(rename = "other-processor")]
    TargetCpuDiffers {
        guests: Vec<GuestId>,
    },
    /// The guests will run on a newer Proxmox, and cannot live-migrate back to their home `node`.
    HomeIsOlder {
        node: NodeName,
        guests: Vec<GuestId>,
    },
    /// The guests' target has CPU features that their home node lacks.
    #[serde(rename = "no-way-home")]
    FailbackCpuMismatch {
        guests: Vec<GuestId>,
    },
}

impl ToMessage for TargetWait {
    fn to_message(&self) -> Message {
        match self {
            Self::NoTarget { guest, blockers, .. } => {
                message!("no node can take guest {guest} ({})", describe_refusal_per_node(blockers))
            }
            Self::TargetInDoubt { guest, node, why, .. } => {
                message!("guest {guest} may go to {node}, which {why:stored}")
            }
            Self::TargetAtRisk { node, guests, why, .. } => {
                message!("{} may go to {node}, which {why:stored}", name_guests(guests))
            }
            Self::TargetsOverloaded { percent_by_node } => {
                let loads =
                    percent_by_node.iter().map(|(node, percent)| format!("{percent} % of the processors of {node}"));
                message!("at their present load, guests will need {}, and so run slower", format_list(loads))
            }
            Self::NetworkChangesStaged { node } => {
                message!("{node} has staged network changes, which its next boot applies")
            }
            Self::StorageNotBack { node, storage } => {
                message!("storage {storage} is not active on {node}, and guests need it to return")
            }
            Self::HookscriptNeeded { script, guests } => message!(
                "the hook script {script} must be on every node: where it is missing, {} cannot start",
                name_guests(guests)
            ),
            Self::HaTargetCpuDiffers { guest, node, why } => message!(
                "guest {guest} has cpu: host, and HA may move it to {node}, which has a different CPU ({why:stored})"
            ),
            Self::TargetCpuDiffers { guests } => message!(
                "{} with cpu: host will run on another CPU model, which has all features of this one",
                name_guests(guests)
            ),
            Self::HomeIsOlder { node, guests } => message!(
                "{} will be on a newer Proxmox, and cannot come back until {node} is upgraded",
                name_guests(guests)
            ),
            Self::FailbackCpuMismatch { guests } => message!(
                "{} with cpu: host may not be able to migrate back live: a CPU elsewhere has more features than this \
                 one",
                name_guests(guests)
            ),
        }
    }
}

display_as_message!(TargetWait);

impl Reason for TargetWait {
    fn remedy(&self, _case: CaseArgument) -> Message {
        match self {
            Self::NoTarget { help, .. } => {
                help.as_deref().unwrap_or("free memory or vCPUs elsewhere, or shut the guest down").into()
            }
            Self::TargetInDoubt { help, .. } | Self::TargetAtRisk { help, .. } => help.into(),
            Self::TargetsOverloaded { .. } => {
                message!("drain at a quieter time, or shut down guests that you can spare")
            }
            Self::NetworkChangesStaged { node } => staged_network_remedy(node).into(),
            Self::StorageNotBack { node, .. } => message!("bring it back; pvesm status on {node} shows it"),
            Self::HookscriptNeeded { .. } => {
                message!(
                    "see that each node has it, or put it on shared storage; hookscripts_everywhere: true in the policy \
                 says that they have it"
                )
            }
            Self::HaTargetCpuDiffers { guest, node, .. } => {
                message!("give guest {guest} a named CPU model that both have, or an HA rule without {node}")
            }
            Self::TargetCpuDiffers { .. } => {
                message!("accept the risk, or give them a named CPU model (qm set ID --cpu)")
            }
            Self::HomeIsOlder { node, .. } => {
                message!("upgrade {node} during the work, or accept that they stay where they are")
            }
            Self::FailbackCpuMismatch { .. } => {
                message!("accept that they stay there until they are shut down, or give them a named CPU model")
            }
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::NoTarget { .. }
            | Self::TargetInDoubt { .. }
            | Self::TargetAtRisk { .. }
            | Self::TargetsOverloaded { .. }
            | Self::NetworkChangesStaged { .. }
            | Self::StorageNotBack { .. }
            | Self::HookscriptNeeded { .. }
            | Self::HaTargetCpuDiffers { .. }
            | Self::TargetCpuDiffers { .. }
            | Self::HomeIsOlder { .. }
            | Self::FailbackCpuMismatch { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::NoTarget { guest, .. } => Some(guest.to_string()),
            Self::TargetAtRisk { node, guests, risk, .. } => Some(format!("{risk:?}/{node}/{guests:?}")),
            Self::TargetsOverloaded { .. } => None,
            Self::NetworkChangesStaged { node } => Some(node.to_string()),
            Self::TargetInDoubt { guest, node, .. } | Self::HaTargetCpuDiffers { guest, node, .. } => {
                Some(format!("{guest}/{node}"))
            }
            Self::StorageNotBack { node, storage } => Some(format!("{node}/{storage}")),
            Self::HookscriptNeeded { script, guests } => Some(format!("{script}/{guests:?}")),
            Self::TargetCpuDiffers { guests }
            | Self::FailbackCpuMismatch { guests }
            | Self::HomeIsOlder { guests, .. } => Some(format!("{guests:?}")),
        }
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::NoTarget { .. } => HARM_OF_UNFIT_TARGET,
            _ => return None,
        })
    }
}

/// Pinned names exist only after a boot, and outlast a revert. So both buttons would leave the bridges without ports.
pub fn staged_network_remedy(node: &NodeName) -> String {
    format!(
        "after pve-network-interface-pinning, only drain {node} and reboot it; for other changes, apply or revert them \
         on its Network page in Proxmox"
    )
}

/// Lists why each node cannot take a guest, like `pve1: vCPUs; pve3: memory: 12 MiB short`.
fn describe_refusal_per_node(nodes_with_reasons: &[(NodeName, String)]) -> String {
    nodes_with_reasons.iter().map(|(node, why)| format!("{node}: {why}")).collect::<Vec<_>>().join("; ")
}
