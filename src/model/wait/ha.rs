//! Reasons to wait: HA's state and where it puts guests.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use super::shared_texts::HARM_OF_UNFIT_TARGET;
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, message, name_guests};
use crate::text::words::{format_list, format_reason_as_suffix, it_or_them};

/// A reason to wait that concerns HA's state and where it puts guests.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum HaWait {
    #[says("HA is disarmed")]
    #[remedy("[$ ha-manager crm-command arm-ha], or POST /cluster/ha/status/arm-ha")]
    #[prevents(HARM_OF_UNMOVED_HA_GUESTS)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    HaDisarmed,

    #[says("{who} has not reported for more than 30 s")]
    #[remedy("[$ systemctl status pve-ha-crm pve-ha-lrm] on that node")]
    #[prevents(HARM_OF_UNMOVED_HA_GUESTS)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{who}")]
    HaDead { who: String },

    #[says("{node} does not run {}, so HA cannot manage guests there", format_list(services))]
    #[remedy(start_services_remedy(node, services))]
    #[prevents(HARM_OF_UNMOVED_HA_GUESTS)]
    // It only warns if this drain needs none of them.
    #[wait(by = Operator, obstacle = Redundancy, warning = Harmless, key = "{node}")]
    HaServicesStopped { node: NodeName, services: Vec<String> },

    /// HA has no node for the guest. If `help` is set, it replaces the standard remedy.
    #[says("HA has no place for guest {guest}: {why:stored}")]
    #[remedy(help.as_deref().unwrap_or("change the HA rule, or make room on an allowed node"))]
    #[prevents(HARM_OF_UNMOVED_HA_GUESTS)]
    #[wait(by = Operator, obstacle = MissingTarget, warning = MustEndFirst, key = "{guest}")]
    HaNoCandidate {
        guest: GuestId,
        why: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        help: Option<String>,
    },

    /// HA would put the guest on `node`, which has no room for it, because HA chooses the target by its number of
    /// guests.
    #[says(
        "HA counts guests, not memory or disk space: it will put guest {guest} on {node}, which has no room \
         ({why:stored})"
    )]
    #[remedy(
        "make room on {node}, or give guest {guest} an HA rule with a node that has room, or set the datacenter's crs: \
         ha=static{}",
        help.as_ref().map_or_else(Message::new, |help| message!("; or {help}"))
    )]
    #[prevents(HARM_OF_UNFIT_TARGET)]
    #[wait(by = Operator, obstacle = MissingTarget, warning = MustEndFirst, key = "{guest}")]
    HaOverfills {
        guest: GuestId,
        node: NodeName,
        why: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        help: Option<String>,
    },

    #[says("HA shows guest {guest} in state {state}")]
    #[remedy("[$ ha-manager set {guest} --state disabled], fix it, then --state started")]
    #[prevents(HARM_OF_UNMOVED_HA_GUESTS)]
    // It only warns if the guest is off. The others leave, and the hand-over waits for a person.
    #[wait(by = Operator, obstacle = GuestState, warning = Harmless, key = "{guest}")]
    HaGuestInError { guest: GuestId, state: String },

    /// Failback is off, so HA leaves the guests where maintenance mode puts them.
    #[serde(rename = "ha-keeps-away")]
    #[says("HA leaves {} where maintenance puts {}: failback is off", name_guests(guests), it_or_them(guests))]
    #[remedy("migrate them back afterwards, or let HA do it: [$ ha-manager set vm:ID --failback 1]")]
    // The guests run on where HA puts them, as their owner has chosen.
    #[wait(by = Itself, obstacle = Temporary, warning = Harmless, key = "{guests:?}")]
    HaFailbackOff { guests: Vec<GuestId> },

    /// The guests have local disks, so HA would fail to start them on another node.
    #[says(
        "HA cannot start {} elsewhere if the node dies: only this node has {} disks",
        name_guests(guests),
        if guests.len() == 1 { "its" } else { "their" }
    )]
    #[remedy("move the disks to shared storage, or replicate them and accept that HA starts the last replica")]
    // It is about a failure of the node. A migration takes the disks along.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{guests:?}")]
    HaLocalDisks { guests: Vec<GuestId> },

    #[says("HA does not apply rule {rule}: {text}")]
    #[remedy("change the HA rule, or make room on an allowed node")]
    #[prevents(HARM_OF_UNMOVED_HA_GUESTS)]
    // HA acts like this without the drain too, and every node that it may choose has been judged.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{rule}")]
    HaRuleBroken { rule: String, text: String },

    /// HA's settings for the guests have a value that this version does not know.
    #[says("cannot tell what HA will do with {}: pitlane does not know {what}", name_guests(guests))]
    #[remedy("update pitlane, or migrate {} yourself before the drain", name_guests(guests))]
    #[prevents(HARM_OF_UNFIT_TARGET)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guests:?}")]
    HaValueUnknown { guests: Vec<GuestId>, what: String },

    /// Proxmox's answers about the guests differ from what pitlane concludes from the rules.
    #[says(
        "HA's rules for {} are not understood, so every node must be able to take {}: {why}",
        name_guests(guests),
        it_or_them(guests)
    )]
    #[remedy("update pitlane, or report this with your HA rules")]
    // HA acts like this without the drain too, and every node that it may choose has been judged.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{guests:?}")]
    HaRulesNotUnderstood { guests: Vec<GuestId>, why: String },

    #[says("HA manages {}, which the API token cannot list: there may be more", name_guests(guests))]
    #[remedy("give the token a role with VM.Audit on /vms, also on deeper paths; or take what is gone out of HA")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guests:?}")]
    HiddenGuests { guests: Vec<GuestId> },

    #[says("HA rebalances guests automatically (ha-auto-rebalance)")]
    #[remedy("switch ha-auto-rebalance off in the datacenter's option crs during the work, or expect guests to move")]
    // HA acts like this without the drain too, and every node that it may choose has been judged.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    AutoRebalance,

    /// HA does not move the guest. `why` is the last error of HA's own migration.
    #[says("HA does not move guest {guest}{}", format_reason_as_suffix(why.as_deref().unwrap_or_default()))]
    #[remedy("fix the cause, and HA continues automatically; the task log of guest {guest} says more")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    HaStuck { guest: GuestId, why: Option<String> },

    /// HA would live-migrate the guest to an incompatible CPU as soon as maintenance mode ends.
    #[serde(rename = "ha-brings-home")]
    #[says(
        "without maintenance HA would bring guest {guest} to {node} at once, live; it has cpu: host, and {why:stored}"
    )]
    #[remedy(
        "[$ ha-manager set vm:{guest} --state stopped], and when the case is closed \
         [$ ha-manager migrate vm:{guest} {node}], then --state started; or end the maintenance by hand: ha-manager \
         crm-command node-maintenance disable {node}"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    HaFailbackCpuMismatch { guest: GuestId, node: NodeName, why: String },
}

const HARM_OF_UNMOVED_HA_GUESTS: &str =
    "HA would not have moved its guests, and they would have been switched off with the node";

pub fn start_services_remedy(node: &NodeName, services: &[String]) -> String {
    format!("run systemctl enable --now {} on {node}", services.join(" "))
}
