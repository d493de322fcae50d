//! Reasons to wait: the nodes that guests move to.

use serde::{Deserialize, Serialize};

use super::TargetRisk;
use super::reason::Reason;
use super::shared_texts::HARM_OF_UNFIT_TARGET;
use crate::ids::{GuestId, NodeName};
use crate::message::name_guests;
use crate::text::words::format_list;

/// A reason to wait that concerns the nodes that guests move to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum TargetWait {
    /// No node can take the guest. If `help` is set, it replaces the standard remedy.
    #[says("no node can take guest {guest} ({})", describe_refusal_per_node(blockers))]
    #[remedy(help.as_deref().unwrap_or("free memory or vCPUs elsewhere, or shut the guest down"))]
    #[prevents(HARM_OF_UNFIT_TARGET)]
    #[wait(by = Operator, obstacle = MissingTarget, warning = MustEndFirst, key = "{guest}")]
    NoTarget {
        guest: GuestId,
        blockers: Vec<(NodeName, String)>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        help: Option<String>,
    },

    /// Something that the guest needs cannot be verified on its target node. If it is missing, Proxmox refuses the
    /// migration or the start.
    #[says("guest {guest} may go to {node}, which {why:stored}")]
    #[remedy(help)]
    // If the doubt is right, Proxmox refuses: a VM runs on where it is, and a container is taken back.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{guest}/{node}")]
    TargetInDoubt { guest: GuestId, node: NodeName, why: String, help: String },

    /// The guests would arrive on the node, and could come to harm there.
    #[says("{} may go to {node}, which {why:stored}", name_guests(guests))]
    #[remedy(help)]
    // The guest would arrive, and nothing would show its harm.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson, key = "{risk:?}/{node}/{guests:?}")]
    TargetAtRisk { node: NodeName, guests: Vec<GuestId>, risk: TargetRisk, why: String, help: String },

    /// The load that each of these targets will have, in percent of its threads.
    #[says("at their present load, guests will need {}, and so run slower", describe_loads(percent_by_node))]
    #[remedy("drain at a quieter time, or shut down guests that you can spare")]
    // The guests are only slower, and only until the node is back.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    TargetsOverloaded { percent_by_node: Vec<(NodeName, u32)> },

    #[says("{node} has staged network changes, which its next boot applies")]
    #[remedy(staged_network_remedy(node))]
    // It only warns if a person boots the node. The health checks compare the network before guests return.
    #[wait(by = Operator, obstacle = OfNode, warning = Harmless, key = "{node}")]
    NetworkChangesStaged { node: NodeName },

    #[says("storage {storage} is not active on {node}, and guests need it to return")]
    #[remedy("bring it back; pvesm status on {node} shows it")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{node}/{storage}")]
    StorageNotBack { node: NodeName, storage: String },

    /// The guests' hook script is on unshared storage, and the token may not see whether other nodes have it.
    #[says("the hook script {script} must be on every node: where it is missing, {} cannot start", name_guests(guests))]
    #[remedy(
        "see that each node has it, or put it on shared storage; hookscripts_everywhere: true in the policy says that \
         they have it"
    )]
    // Only a person knows whether the other nodes have the script.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson, key = "{script}/{guests:?}")]
    HookscriptNeeded { script: String, guests: Vec<GuestId> },

    #[serde(rename = "unlike-processor")]
    #[says("guest {guest} has cpu: host, and HA may move it to {node}, which has a different CPU ({why:stored})")]
    #[remedy("give guest {guest} a named CPU model that both have, or an HA rule without {node}")]
    #[wait(by = Operator, obstacle = MissingTarget, warning = MustEndFirst, key = "{guest}/{node}")]
    HaTargetCpuDiffers { guest: GuestId, node: NodeName, why: String },

    #[serde(rename = "other-processor")]
    #[says("{} with cpu: host will run on another CPU model, which has all features of this one", name_guests(guests))]
    #[remedy("accept the risk, or give them a named CPU model (qm set ID --cpu)")]
    // The target has every feature that the guest sees.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{guests:?}")]
    TargetCpuDiffers { guests: Vec<GuestId> },

    /// The guests will run on a newer Proxmox, and cannot live-migrate back to their home `node`.
    #[says("{} will be on a newer Proxmox, and cannot come back until {node} is upgraded", name_guests(guests))]
    #[remedy("upgrade {node} during the work, or accept that they stay where they are")]
    // The guests run on where they are, and a person is told.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{guests:?}")]
    HomeIsOlder { node: NodeName, guests: Vec<GuestId> },

    /// The guests' target has CPU features that their home node lacks.
    #[serde(rename = "no-way-home")]
    #[says(
        "{} with cpu: host may not be able to migrate back live: a CPU elsewhere has more features than this one",
        name_guests(guests)
    )]
    #[remedy("accept that they stay there until they are shut down, or give them a named CPU model")]
    // The guests run on where they are, and a person is told.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{guests:?}")]
    FailbackCpuMismatch { guests: Vec<GuestId> },
}

fn describe_loads(percent_by_node: &[(NodeName, u32)]) -> String {
    format_list(percent_by_node.iter().map(|(node, percent)| format!("{percent} % of the processors of {node}")))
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
