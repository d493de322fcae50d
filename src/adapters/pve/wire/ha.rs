//! The responses about HA: resources, rules, and the status of the cluster manager and the local managers.

use pitlane_model::ids::NodeName;
use serde::{Deserialize, de::IgnoredAny};
use smol_str::SmolStr;

use super::{PerlBool, PerlInt, PerlList, PerlMap, PerlShortString, PerlString};

/// The response of `/cluster/ha/status/manager_status`.
#[derive(Debug, Clone, Deserialize)]
pub struct ManagerStatusResponse {
    pub manager_status: RawManagerState,
    #[serde(default)]
    pub lrm_status: PerlMap<RawLrmStatus, NodeName>,
    pub quorum: Option<RawManagerQuorum>,
}

/// Whether the contacted member has quorum. The manager's state is a file, which may be stale without quorum.
#[derive(Debug, Clone, Deserialize)]
pub struct RawManagerQuorum {
    pub quorate: Option<PerlBool>,
}

/// The HA manager's own state. It is almost empty if HA was never used.
#[derive(Debug, Clone, Deserialize)]
pub struct RawManagerState {
    pub master_node: Option<PerlShortString>,
    /// Unix time of the last update; if it is older than 30 s, the manager is dead.
    pub timestamp: Option<PerlInt>,
    /// Each node's state: `online`, `maintenance`, `unknown`, `fence` or `gone`.
    #[serde(default)]
    pub node_status: PerlMap<PerlShortString, NodeName>,
    /// The maintenance requests for each node; an empty object remains after maintenance is switched off.
    #[serde(default)]
    pub node_request: PerlMap<RawNodeRequest, NodeName>,
    /// The HA services, keyed by IDs such as `vm:101` or `ct:200`.
    #[serde(default)]
    pub service_status: PerlMap<RawServiceStatus, SmolStr>,
    /// Present while HA is disarmed, such as `{"mode":"ignore","state":"disarming"}`. A value of any other form also
    /// means that HA is not armed.
    pub disarm: Option<serde_json::Value>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct RawNodeRequest {
    pub maintenance: Option<PerlBool>,
}

/// What the manager is doing with one guest.
#[derive(Debug, Clone, Deserialize)]
pub struct RawServiceStatus {
    pub node: Option<PerlShortString>,
    pub state: Option<PerlShortString>,
    /// The node to which the guest is being moved.
    pub target: Option<PerlShortString>,
    /// Whether a command is queued and not yet begun. Only the presence of the value matters.
    #[serde(default, deserialize_with = "deserialize_is_non_null")]
    pub cmd: bool,
    /// The node that the guest left because of maintenance. It may remain set after the guest has returned.
    pub maintenance_node: Option<PerlShortString>,
}

/// Deserializes any value other than null as `true`.
fn deserialize_is_non_null<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    Option::<IgnoredAny>::deserialize(deserializer).map(|there| there.is_some())
}

/// The status of a node's local resource manager (LRM).
#[derive(Debug, Clone, Deserialize)]
pub struct RawLrmStatus {
    /// The local resource manager's state: `active` while it holds its lock and feeds the watchdog, and
    /// `wait_for_agent_lock` while it is idle.
    pub state: Option<PerlShortString>,
    /// One of `active`, `reboot`, `shutdown`, `restart`, `maintenance` and `disarm`.
    pub mode: Option<PerlShortString>,
    /// Unix time of the last update; if it is older than 30 s, the LRM is dead.
    pub timestamp: Option<PerlInt>,
}

/// A row of `/cluster/ha/status/current`. Only the `lrm` rows of 9.3 have the fields about maintenance.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct HaStatusRow {
    #[serde(rename = "type")]
    pub kind: PerlShortString,
    pub node: Option<PerlShortString>,
    pub maintenance_requested: Option<PerlBool>,
    pub maintenance_request_queued: Option<PerlBool>,
}

/// A row of `/cluster/ha/resources`: a guest's requested HA state.
#[derive(Debug, Clone, Deserialize)]
pub struct HaResourceRow {
    pub sid: PerlString,
    /// The requested state: `started`, `stopped`, `disabled` or `ignored`. If the field is missing, it is `started`.
    pub state: Option<PerlString>,
    /// The HA group; only on 8.x.
    pub group: Option<PerlString>,
    /// Whether HA moves the guest back to its preferred node. Only Proxmox 9.x sends this; if it is missing, failback
    /// is on.
    pub failback: Option<PerlBool>,
}

/// A row of `/cluster/ha/rules` (9.x).
#[derive(Debug, Clone, Deserialize)]
pub struct HaRuleRow {
    pub rule: PerlString,
    /// The kind of rule: `node-affinity` or `resource-affinity`.
    #[serde(rename = "type")]
    pub kind: PerlString,
    #[serde(default)]
    pub resources: PerlList,
    /// For a node affinity rule: entries such as `pve1:2`, where the number is the priority.
    #[serde(default)]
    pub nodes: PerlList,
    pub strict: Option<PerlBool>,
    /// For a resource affinity rule: `positive` keeps the guests together, and `negative` keeps them apart. For a
    /// node affinity rule: `negative` avoids the nodes, and the field may be missing.
    pub affinity: Option<PerlString>,
    pub disable: Option<PerlBool>,
    /// The rule's errors. Proxmox silently ignores a rule that has any.
    #[serde(default)]
    pub errors: PerlMap<TextOrList>,
}

impl HaRuleRow {
    pub(crate) fn is_avoiding_nodes(&self) -> bool {
        &*self.kind == "node-affinity" && self.affinity.as_deref() == Some("negative")
    }
}

/// One message, or a list of messages.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(untagged)]
pub enum TextOrList {
    Many(Vec<PerlString>),
    One(PerlString),
}

impl TextOrList {
    pub fn as_slice(&self) -> &[PerlString] {
        match self {
            TextOrList::Many(texts) => texts,
            TextOrList::One(text) => std::slice::from_ref(text),
        }
    }
}

/// A row of `/cluster/ha/groups`. Groups exist on 8.x, and until 9.x has migrated them to rules.
#[derive(Debug, Clone, Deserialize)]
pub struct HaGroupRow {
    pub group: PerlString,
    #[serde(default)]
    pub nodes: PerlList,
    pub restricted: Option<PerlBool>,
    pub nofailback: Option<PerlBool>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queued_command_is_seen_whatever_it_holds() {
        for (json, queued) in [(r#"{"cmd":["migrate","pve2"]}"#, true), ("{}", false), (r#"{"cmd":null}"#, false)] {
            let service: RawServiceStatus = serde_json::from_str(json).expect(json);
            assert_eq!(service.cmd, queued, "{json}");
        }
    }

    #[test]
    fn a_response_without_manager_status_is_an_error() {
        assert!(serde_json::from_str::<ManagerStatusResponse>(r#"{"quorum":{}}"#).is_err());
    }
}
