//! Converts the HA manager's status of nodes and guests to the model's types, without any I/O.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{HaDisarmament, HaNode, HaNodeState, HaService, HaView, LrmMode};
use pitlane_model::seen::PortError;

use super::views::{guest_id_from_sid, is_flag_set, time_from_secs};
use super::wire::{ManagerStatusResponse, PerlBool, PerlShortString, RawServiceStatus};

/// The initial HA state of a node, before the manager's status fills it in.
const UNKNOWN_NODE: HaNode =
    HaNode { state: HaNodeState::Unknown, maintenance_requested: false, lrm: None, lrm_at: None };

/// # Errors
/// The member that was asked has lost quorum, so it shows a status file that is not being updated.
pub fn ha_view_from_status(status: ManagerStatusResponse) -> Result<HaView, PortError> {
    if status.quorum.and_then(|quorum| quorum.quorate) == Some(PerlBool(false)) {
        let why = "the node that was asked for HA's state has no quorum";
        return Err(PortError::Refused(why.to_owned()));
    }
    let manager_state = status.manager_status;
    let mut view = HaView {
        armed: manager_state.disarm.is_none(),
        disarmament: manager_state.disarm.as_ref().map(parse_disarmament),
        master: manager_state.master_node.map(node_name),
        crm_at: time_from_secs(manager_state.timestamp),
        ..HaView::default()
    };
    for (name, word) in manager_state.node_status.0 {
        get_or_insert_ha_node(&mut view, name).state = parse_node_state(&word);
    }
    for (name, request) in manager_state.node_request.0 {
        get_or_insert_ha_node(&mut view, name).maintenance_requested = is_flag_set(request.maintenance);
    }
    for (name, lrm) in status.lrm_status.0 {
        if lrm.state.as_deref() == Some("active") {
            view.watchdogs.insert(name.clone());
        }
        let row = get_or_insert_ha_node(&mut view, name);
        row.lrm = lrm.mode.as_deref().map(parse_lrm_mode);
        row.lrm_at = time_from_secs(lrm.timestamp);
    }
    let services = manager_state.service_status.0.into_iter();
    view.services =
        services.filter_map(|(sid, status)| Some((guest_id_from_sid(&sid)?, service_from_status(status)?))).collect();
    Ok(view)
}

fn get_or_insert_ha_node(view: &mut HaView, node: NodeName) -> &mut HaNode {
    view.nodes.entry(node).or_insert(UNKNOWN_NODE)
}

fn node_name(name: PerlShortString) -> NodeName {
    NodeName(name.0)
}

/// Converts the status of one HA-managed guest. Returns `None` if the status names no node.
fn service_from_status(status: RawServiceStatus) -> Option<HaService> {
    Some(HaService {
        node: node_name(status.node?),
        state: status.state.map_or_else(|| "unknown".to_owned(), |state| state.0.into()),
        target: status.target.map(node_name),
        command: status.cmd,
        maintenance_node: status.maintenance_node.map(node_name),
    })
}

fn parse_disarmament(disarm: &serde_json::Value) -> HaDisarmament {
    match (disarm["mode"].as_str(), disarm["state"].as_str()) {
        (Some("ignore"), Some("disarmed")) => HaDisarmament::Complete,
        (Some("ignore"), _) => HaDisarmament::UnderWay,
        _ => HaDisarmament::Frozen,
    }
}

fn parse_node_state(text: &str) -> HaNodeState {
    match text {
        "online" => HaNodeState::Online,
        "maintenance" => HaNodeState::Maintenance,
        "fence" => HaNodeState::Fence,
        "gone" => HaNodeState::Gone,
        _ => HaNodeState::Unknown,
    }
}

fn parse_lrm_mode(text: &str) -> LrmMode {
    match text {
        "active" => LrmMode::Active,
        "maintenance" => LrmMode::Maintenance,
        "restart" | "reboot" => LrmMode::Restart,
        "shutdown" => LrmMode::Shutdown,
        "disarm" => LrmMode::Disarm,
        _ => LrmMode::Other,
    }
}

#[cfg(test)]
mod tests;
