//! Finds a system by its serial number, reads its power state, and switches it off or on.

use std::time::Duration;

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::PowerCallOutcome;
use reqwest::Method;
use serde_json::{Value, json};

use super::http::{RedfishRequest, RequestBatch};
use super::{ROOT, RedfishClient, parts};
use crate::bmc::STATUS_TIMEOUT;
use crate::bmc::error::BmcError;
use crate::bmc::power::{COMMAND_TIMEOUT, IDENTIFY_TIMEOUT, is_same_serial};

const RESET_ACTION: &str = "#ComputerSystem.Reset";

pub(super) fn describe_power_call() -> ExternalCall {
    let path = format!("{ROOT}Systems/ID/Actions/ComputerSystem.Reset");
    let needs = "the power account; only on an operator's order, and only ForceOff, On or ForceOn";
    let call = ExternalCall::new(ExternalSystem::Bmc, Method::POST, path, CallEffect::Change, needs);
    ExternalCall { parameters: vec!["ResetType".to_owned()], ..call }
}

impl RedfishClient {
    /// Returns `None` while the power is changing, or if the BMC does not report it.
    pub(in crate::bmc) async fn read_power(&self, serial: &str) -> Result<Option<OnOff>, BmcError> {
        let system = self.find_system(&self.http.begin_batch(STATUS_TIMEOUT), serial).await?;
        Ok(power_state_of(&system))
    }

    /// # Errors
    /// No command was sent.
    pub(in crate::bmc) async fn switch_power(&self, serial: &str, to: OnOff) -> Result<PowerCallOutcome, BmcError> {
        let Some((target, reset_type)) = self.prepare_command(serial, to, IDENTIFY_TIMEOUT).await? else {
            return Ok(PowerCallOutcome::Accepted);
        };
        let body = json!({ "ResetType": reset_type });
        let request = RedfishRequest { method: Method::POST, path: &target, body: Some(&body), etag: None };
        Ok(match self.http.begin_batch(COMMAND_TIMEOUT).send_command(&request).await {
            Ok(()) => PowerCallOutcome::Accepted,
            Err(BmcError::Forbidden { why, .. }) => PowerCallOutcome::Rejected {
                why: format!("the power account may not switch the server{why}; give it that privilege on the BMC"),
            },
            Err(error @ (BmcError::Unauthorised { .. } | BmcError::LoginPaused(_) | BmcError::Licence { .. })) => {
                PowerCallOutcome::Rejected { why: error.to_string() }
            }
            Err(error) => PowerCallOutcome::Doubtful { why: error.to_string() },
        })
    }

    /// Redfish has no way to try an action, so this cannot show that the account has the privilege for it.
    pub(in crate::bmc) async fn check_power_account(&self, serial: &str) -> Result<(), BmcError> {
        self.prepare_command(serial, OnOff::Off, STATUS_TIMEOUT).await.map(drop)
    }

    /// Returns the action's target and the reset type. Returns `None` if the system is in the state already and does not
    /// offer the command, because some BMCs list only what would change the state.
    async fn prepare_command(
        &self,
        serial: &str,
        to: OnOff,
        time_limit: Duration,
    ) -> Result<Option<(String, &'static str)>, BmcError> {
        let batch = self.http.begin_batch(time_limit);
        let system = self.find_system(&batch, serial).await?;
        let action = &system["Actions"][RESET_ACTION];
        let target = action["target"].as_str().ok_or_else(|| BmcError::NotOffered("action to switch power".into()))?;
        let allowed = read_allowed_reset_types(&batch, action).await?;
        // A graceful shutdown needs a working system, and a cycle or a button press may leave the power on.
        let wanted: &[&'static str] = if to == OnOff::Off { &["ForceOff"] } else { &["On", "ForceOn"] };
        let is_allowed = |name: &&str| allowed.as_ref().is_none_or(|all| all.iter().any(|one| one == *name));
        match wanted.iter().copied().find(is_allowed) {
            Some(reset_type) => Ok(Some((target.to_owned(), reset_type))),
            None if power_state_of(&system) == Some(to) => Ok(None),
            None => Err(BmcError::NotOffered(format!("reset type {}", wanted[0]))),
        }
    }

    /// Returns the one system with this serial number. A chassis's number counts only if the BMC has a single system,
    /// since the systems of an enclosure share it.
    async fn find_system(&self, batch: &RequestBatch<'_>, serial: &str) -> Result<Value, BmcError> {
        let root = batch.get_resource(ROOT).await?;
        let root = root.ok_or_else(|| BmcError::BadResponse("it has no service root".to_owned()))?;
        let mut systems = batch.collection_members(&root["Systems"]).await?;
        let is_only_system = systems.len() == 1;
        systems.retain(|system| self.system.as_deref().is_none_or(|id| system["Id"].as_str() == Some(id)));
        let has_serial = |system: &Value| parts::system_serials(system).iter().any(|own| is_same_serial(own, serial));
        let (mut matching, mut others): (Vec<_>, Vec<_>) = systems.into_iter().partition(has_serial);
        match matching.len() {
            1 => Ok(matching.remove(0)),
            0 if is_only_system && !others.is_empty() && has_chassis_with_serial(batch, &root, serial).await? => {
                Ok(others.remove(0))
            }
            0 => Err(BmcError::OtherMachine),
            several => Err(BmcError::SeveralSystems(several)),
        }
    }
}

async fn has_chassis_with_serial(batch: &RequestBatch<'_>, root: &Value, serial: &str) -> Result<bool, BmcError> {
    for chassis in batch.read_each_member(&root["Chassis"]).await? {
        match chassis {
            Ok(chassis)
                if parts::text_property(&chassis, "SerialNumber").is_some_and(|own| is_same_serial(own, serial)) =>
            {
                return Ok(true);
            }
            Err(why) if !why.is_single_resource_error() => return Err(why),
            _ => {}
        }
    }
    Ok(false)
}

/// Returns `None` if the BMC does not say which types it allows.
async fn read_allowed_reset_types(batch: &RequestBatch<'_>, action: &Value) -> Result<Option<Vec<Value>>, BmcError> {
    // Supermicro's BMCs send an empty list beside the link to the real one.
    let listed = |list: &Value| list.as_array().filter(|list| !list.is_empty()).cloned();
    if let Some(types) = listed(&action["ResetType@Redfish.AllowableValues"]) {
        return Ok(Some(types));
    }
    let Some(path) = action["@Redfish.ActionInfo"].as_str() else { return Ok(None) };
    let info = batch.get_resource(path).await?.unwrap_or_default();
    let parameter = info["Parameters"].as_array().into_iter().flatten().find(|one| one["Name"] == "ResetType");
    Ok(parameter.and_then(|parameter| listed(&parameter["AllowableValues"])))
}

pub(super) fn power_state_of(system: &Value) -> Option<OnOff> {
    match system["PowerState"].as_str() {
        Some("On") => Some(OnOff::On),
        Some("Off") => Some(OnOff::Off),
        _ => None,
    }
}
