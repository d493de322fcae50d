//! The served BMC's second account, and the action with which that account switches a system's power.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::{ServedBmc, ServedVendor};

pub const POWER_USER: &str = "pitlane-power";
pub const POWER_PASSWORD: &str = "another secret";
/// It is not the standard's usual path, so only a client that follows the system's own link finds it.
const ACTION_PATH: &str = "/Actions/Oem/Switch";

#[derive(Default)]
pub struct ServedPower {
    /// The power account may only read.
    pub lacks_privilege: bool,
    /// Commands are accepted and have no effect.
    pub is_stuck: bool,
    /// Commands are carried out and never answered.
    pub hangs: bool,
    /// The system and the reset type of each command, whoever sent it.
    pub commands: Vec<(String, String)>,
    pub(super) sessions: BTreeSet<usize>,
}

impl ServedBmc {
    /// Gives the system at `path` a reset action that allows these types.
    pub fn offer_reset(&mut self, path: &str, reset_types: &[&str]) {
        let action =
            json!({"target": format!("{path}{ACTION_PATH}"), "ResetType@Redfish.AllowableValues": reset_types});
        self.tree.get_mut(path).expect("a system")["Actions"] = json!({"#ComputerSystem.Reset": action});
    }

    /// Returns `None` if `path` is not a reset action.
    pub(super) fn answer_reset(&mut self, path: &str, session: Option<usize>, body: &[u8]) -> Option<StatusCode> {
        let system = self.tree.get_mut(path.strip_suffix(ACTION_PATH)?)?;
        let command: Value = serde_json::from_slice(body).expect("a command is JSON");
        let reset_type = command["ResetType"].as_str().expect("a reset type");
        self.power.commands.push((system["Id"].as_str().unwrap_or_default().to_owned(), reset_type.to_owned()));
        if self.power.lacks_privilege || !session.is_some_and(|id| self.power.sessions.contains(&id)) {
            return Some(StatusCode::FORBIDDEN);
        }
        let state = if reset_type == "ForceOff" { "Off" } else { "On" };
        if system["PowerState"] == state {
            return Some(if self.vendor == ServedVendor::Hpe { StatusCode::BAD_REQUEST } else { StatusCode::CONFLICT });
        }
        if !self.power.is_stuck {
            system["PowerState"] = state.into();
        }
        Some(StatusCode::NO_CONTENT)
    }
}
