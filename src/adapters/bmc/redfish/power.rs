//! Reads the power state of a system whose identity is proven, and switches it off or on.

use std::time::Duration;

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::PowerCallOutcome;
use pitlane_model::server_identity::ExpectedServer;
use reqwest::Method;
use serde_json::{Value, json};

use super::http::{RedfishRequest, RequestBatch};
use super::{ROOT, RedfishClient};
use crate::bmc::STATUS_TIMEOUT;
use crate::bmc::error::BmcError;
use crate::bmc::power::{COMMAND_TIMEOUT, IDENTIFY_TIMEOUT};

const RESET_ACTION: &str = "#ComputerSystem.Reset";

pub(super) fn describe_power_call() -> ExternalCall {
    let path = format!("{ROOT}Systems/ID/Actions/ComputerSystem.Reset");
    let needs = "the power account; only on an operator's order, and only ForceOff, On or ForceOn";
    let call = ExternalCall::new(ExternalSystem::Bmc, Method::POST, path, CallEffect::Change, needs);
    ExternalCall { parameters: vec!["ResetType".to_owned()], ..call }
}

impl RedfishClient {
    /// Returns `None` while the power is changing, or if the BMC does not report it.
    pub(in crate::bmc) async fn read_power(&self, expected: ExpectedServer<'_>) -> Result<Option<OnOff>, BmcError> {
        let system = self.find_proven_system(&self.http.begin_batch(STATUS_TIMEOUT), expected).await?;
        Ok(power_state_of(&system))
    }

    /// # Errors
    /// No command was sent.
    pub(in crate::bmc) async fn switch_power(
        &self,
        expected: ExpectedServer<'_>,
        to: OnOff,
    ) -> Result<PowerCallOutcome, BmcError> {
        let Some((target, reset_type)) = self.prepare_command(expected, to, IDENTIFY_TIMEOUT).await? else {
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
    pub(in crate::bmc) async fn check_power_account(&self, expected: ExpectedServer<'_>) -> Result<(), BmcError> {
        self.prepare_command(expected, OnOff::Off, STATUS_TIMEOUT).await.map(drop)
    }

    /// Returns the action's target and the reset type. Returns `None` if the system is in the state already and does not
    /// offer the command, because some BMCs list only what would change the state.
    async fn prepare_command(
        &self,
        expected: ExpectedServer<'_>,
        to: OnOff,
        time_limit: Duration,
    ) -> Result<Option<(String, &'static str)>, BmcError> {
        let batch = self.http.begin_batch(time_limit);
        let system = self.find_proven_system(&batch, expected).await?;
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
