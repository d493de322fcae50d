//! Reasons to wait: HA maintenance mode and the root helper that switches it.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use super::shared_texts::{HARM_OF_OVERLAPPING_WORK, HARM_OF_TWO_NODES_OUT, NOTHING_TO_DO};
use crate::ids::NodeName;
use crate::message::{Message, message};
use crate::observed::maintenance_api::MaintenanceCallObstacle;
use crate::on_off::OnOff;
use crate::text::words::{format_count, format_list};

/// A reason to wait that concerns HA maintenance mode and the root helper that switches it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum MaintenanceWait {
    #[says("{node} is in HA maintenance already, not by pitlane; it stays set afterwards")]
    #[remedy("ask who requested it; [$ ha-manager crm-command node-maintenance disable {node}]")]
    #[prevents(HARM_OF_OVERLAPPING_WORK)]
    // Whoever has set it wants the guests gone too, and it stays set.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    ForeignMaintenance { node: NodeName },

    #[says("HA maintenance is requested and not yet active")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    MaintenancePending,

    #[says("HA maintenance is not yet off")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    MaintenanceStillOn,

    #[serde(rename = "no-hand")]
    #[says("the root helper is not installed, so pitlane cannot {what:stored}")]
    #[remedy("install and configure the helper (pitlane-hand) with `[pitlane init root@NODE]`")]
    #[wait(by = Operator, obstacle = OfSetup, warning = MustEndFirst, key = "{what}")]
    NoHelper { what: String },

    /// There is no helper, and the API cannot switch the node's HA maintenance.
    #[says("the root helper is not installed, and the API cannot switch HA maintenance: {}", obstacle.describe(node))]
    #[remedy(maintenance_call_remedy(node, *to, *obstacle))]
    #[wait(by = Operator, obstacle = OfSetup, warning = MustEndFirst)]
    NoMaintenanceCall { node: NodeName, to: OnOff, obstacle: MaintenanceCallObstacle },

    /// The root helper refuses to put another node into maintenance mode, whatever the budget allows.
    #[says(
        "the root helper keeps at most {} in maintenance, and has {}",
        format_count(*max as usize, "node"),
        format_list(out)
    )]
    #[remedy(
        "wait until it is back, or allow one more, as root on a node: echo {} >/etc/pve/priv/pitlane-nodes-max",
        out.len() + 1
    )]
    #[prevents(HARM_OF_TWO_NODES_OUT)]
    #[wait(by = OtherCase, obstacle = Temporary, warning = MustEndFirst)]
    HelperLimit { out: Vec<NodeName>, max: u32 },
}

fn maintenance_call_remedy(node: &NodeName, to: OnOff, obstacle: MaintenanceCallObstacle) -> Message {
    let install_helper = message!("or install the helper with `[pitlane init root@NODE]`");
    match (to, obstacle) {
        (OnOff::Off, _) => message!(
            "as root on a node that is online: [$ ha-manager crm-command node-maintenance disable {node}]; then pitlane \
             continues"
        ),
        (OnOff::On, MaintenanceCallObstacle::TooOld) => message!("upgrade {node} to Proxmox VE 9.3, {install_helper}"),
        (OnOff::On, MaintenanceCallObstacle::Offline) => message!("bring {node} back, {install_helper}"),
        (OnOff::On, MaintenanceCallObstacle::NotPermitted) => {
            message!("grant it: docs/reference/permissions.md#ha-maintenance-through-the-api")
        }
    }
}
