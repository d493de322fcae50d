//! Reasons to wait: HA's state and where it puts guests.

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::HARM_OF_UNFIT_TARGET;
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message, name_guests};
use crate::text::words::{format_list, format_reason_as_suffix, it_or_them};

/// A reason to wait that concerns HA's state and where it puts guests.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HaWait {
    HaDisarmed,
    HaDead {
        who: String,
    },
    HaServicesStopped {
        node: NodeName,
        services: Vec<String>,
    },
    /// HA has no node for the guest. If `help` is set, it replaces the standard remedy.
    HaNoCandidate {
        guest: GuestId,
        why: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        help: Option<String>,
    },
    /// HA would put the guest on `node`, which has no room for it, because HA chooses the target by its number of
    /// guests.
    HaOverfills {
        guest: GuestId,
        node: NodeName,
        why: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        help: Option<String>,
    },
    HaGuestInError {
        guest: GuestId,
        state: String,
    },
    /// Failback is off, so HA leaves the guests where maintenance mode puts them.
    #[serde(rename = "ha-keeps-away")]
    HaFailbackOff {
        guests: Vec<GuestId>,
    },
    /// The guests have local disks, so HA would fail to start them on another node.
    HaLocalDisks {
        guests: Vec<GuestId>,
    },
    HaRuleBroken {
        rule: String,
        text: String,
    },
    /// HA's settings for the guests have a value that this version does not know.
    HaValueUnknown {
        guests: Vec<GuestId>,
        what: String,
    },
    /// Proxmox's answers about the guests differ from what pitlane concludes from the rules.
    HaRulesNotUnderstood {
        guests: Vec<GuestId>,
        why: String,
    },
    HiddenGuests {
        guests: Vec<GuestId>,
    },
    AutoRebalance,
    /// HA does not move the guest. `why` is the last error of HA's own migration.
    HaStuck {
        guest: GuestId,
        why: Option<String>,
    },
    /// HA would live-migrate the guest to an incompatible CPU as soon as maintenance mode ends.
    #[serde(rename = "ha-brings-home")]
    HaFailbackCpuMismatch {
        guest: GuestId,
        node: NodeName,
        why: String,
    },
}

impl ToMessage for HaWait {
    fn to_message(&self) -> Message {
        match self {
            Self::HaDisarmed => message!("HA is disarmed"),
            Self::HaDead { who } => message!("{who} has not reported for more than 30 s"),
            Self::HaServicesStopped { node, services } => {
                message!("{node} does not run {}, so HA cannot manage guests there", format_list(services))
            }
            Self::HaNoCandidate { guest, why, .. } => message!("HA has no place for guest {guest}: {why:stored}"),
            Self::HaOverfills { guest, node, why, .. } => message!(
                "HA counts guests, not memory or disk space: it will put guest {guest} on {node}, \
                 which has no room ({why:stored})"
            ),
            Self::HaGuestInError { guest, state } => message!("HA shows guest {guest} in state {state}"),
            Self::HaFailbackOff { guests } => message!(
                "HA leaves {} where maintenance puts {}: failback is off",
                name_guests(guests),
                it_or_them(guests)
            ),
            Self::HaLocalDisks { guests } => message!(
                "HA cannot start {} elsewhere if the node dies: only this node has {} disks",
                name_guests(guests),
                if guests.len() == 1 { "its" } else { "their" }
            ),
            Self::HaRuleBroken { rule, text } => message!("HA does not apply rule {rule}: {text}"),
            Self::HaValueUnknown { guests, what } => {
                message!("cannot tell what HA will do with {}: pitlane does not know {what}", name_guests(guests))
            }
            Self::HaRulesNotUnderstood { guests, why } => message!(
                "HA's rules for {} are not understood, so every node must be able to take {}: {why}",
                name_guests(guests),
                it_or_them(guests)
            ),
            Self::HiddenGuests { guests } => {
                message!("HA manages {}, which the API token cannot list: there may be more", name_guests(guests))
            }
            Self::AutoRebalance => message!("HA rebalances guests automatically (ha-auto-rebalance)"),
            Self::HaStuck { guest, why } => {
                message!(
                    "HA does not move guest {guest}{}",
                    format_reason_as_suffix(why.as_deref().unwrap_or_default())
                )
            }
            Self::HaFailbackCpuMismatch { guest, node, why } => message!(
                "without maintenance HA would bring guest {guest} to {node} at once, live; it has cpu: host, and {why:stored}"
            ),
        }
    }
}

display_as_message!(HaWait);

impl Reason for HaWait {
    fn remedy(&self, _case: CaseArgument) -> Message {
        match self {
            Self::HaDisarmed => message!("[$ ha-manager crm-command arm-ha], or POST /cluster/ha/status/arm-ha"),
            Self::HaDead { .. } => message!("[$ systemctl status pve-ha-crm pve-ha-lrm] on that node"),
            Self::HaServicesStopped { node, services } => start_services_remedy(node, services).into(),
            Self::HaNoCandidate { help, .. } => {
                help.as_deref().unwrap_or("change the HA rule, or make room on an allowed node").into()
            }
            Self::HaOverfills { guest, node, help, .. } => message!(
                "make room on {node}, or give guest {guest} an HA rule with a node that has room, or set the \
                 datacenter's crs: ha=static{}",
                help.as_ref().map_or_else(Message::new, |help| message!("; or {help}"))
            ),
            Self::HaGuestInError { guest, .. } => {
                message!("[$ ha-manager set {guest} --state disabled], fix it, then --state started")
            }
            Self::HaFailbackOff { .. } => {
                message!("migrate them back afterwards, or let HA do it: [$ ha-manager set vm:ID --failback 1]")
            }
            Self::HaLocalDisks { .. } => {
                message!(
                    "move the disks to shared storage, or replicate them and accept that HA starts the last replica"
                )
            }
            Self::HaRuleBroken { .. } => message!("change the HA rule, or make room on an allowed node"),
            Self::HaValueUnknown { guests, .. } => {
                message!("update pitlane, or migrate {} yourself before the drain", name_guests(guests))
            }
            Self::HaRulesNotUnderstood { .. } => message!("update pitlane, or report this with your HA rules"),
            Self::HiddenGuests { .. } => {
                message!(
                    "give the token a role with VM.Audit on /vms, also on deeper paths; or take what is gone out of HA"
                )
            }
            Self::AutoRebalance => {
                message!(
                    "switch ha-auto-rebalance off in the datacenter's option crs during the work, or expect guests to move"
                )
            }
            Self::HaStuck { guest, .. } => {
                message!("fix the cause, and HA continues automatically; the task log of guest {guest} says more")
            }
            Self::HaFailbackCpuMismatch { guest, node, .. } => message!(
                "[$ ha-manager set vm:{guest} --state stopped], and when the case is closed [$ ha-manager migrate \
                 vm:{guest} {node}], then --state started; or end the maintenance by hand: ha-manager crm-command \
                 node-maintenance disable {node}"
            ),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::HaFailbackOff { .. } => ResolvedBy::Itself,
            Self::HaDisarmed
            | Self::HaDead { .. }
            | Self::HaServicesStopped { .. }
            | Self::HaNoCandidate { .. }
            | Self::HaOverfills { .. }
            | Self::HaGuestInError { .. }
            | Self::HaLocalDisks { .. }
            | Self::HaRuleBroken { .. }
            | Self::HaValueUnknown { .. }
            | Self::HaRulesNotUnderstood { .. }
            | Self::HiddenGuests { .. }
            | Self::AutoRebalance
            | Self::HaStuck { .. }
            | Self::HaFailbackCpuMismatch { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::HaNoCandidate { guest, .. }
            | Self::HaOverfills { guest, .. }
            | Self::HaGuestInError { guest, .. }
            | Self::HaStuck { guest, .. }
            | Self::HaFailbackCpuMismatch { guest, .. } => Some(guest.to_string()),
            Self::HaFailbackOff { guests }
            | Self::HaLocalDisks { guests }
            | Self::HaValueUnknown { guests, .. }
            | Self::HaRulesNotUnderstood { guests, .. }
            | Self::HiddenGuests { guests } => Some(format!("{guests:?}")),
            Self::HaDead { who } => Some(who.clone()),
            Self::HaServicesStopped { node, .. } => Some(node.to_string()),
            Self::HaRuleBroken { rule, .. } => Some(rule.clone()),
            Self::HaDisarmed | Self::AutoRebalance => None,
        }
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::HaDisarmed
            | Self::HaDead { .. }
            | Self::HaServicesStopped { .. }
            | Self::HaNoCandidate { .. }
            | Self::HaGuestInError { .. }
            | Self::HaRuleBroken { .. } => {
                "HA would not have moved its guests, and they would have been switched off with the node"
            }
            Self::HaOverfills { .. } | Self::HaValueUnknown { .. } => HARM_OF_UNFIT_TARGET,
            _ => return None,
        })
    }
}

pub fn start_services_remedy(node: &NodeName, services: &[String]) -> String {
    format!("run systemctl enable --now {} on {node}", services.join(" "))
}
