//! Finds a node's system, and tells its own serial numbers from those that other servers may share.

use std::time::Duration;

use pitlane_model::serial_number::{is_placeholder_serial, normalize_serial};
use pitlane_model::server_identity::{ExpectedServer, ReportedSerials};
use serde_json::Value;

use super::http::RequestBatch;
use super::parts::{system_serials, text_property};
use super::{ROOT, RedfishClient};
use crate::bmc::STATUS_TIMEOUT;
use crate::bmc::error::BmcError;
use crate::bmc::identity::SerialPurpose;

/// The types of chassis that can be one server's housing.
const HOUSING_TYPES: [&str; 4] = ["RackMount", "StandAlone", "Sled", "Blade"];
/// Chassis that are slow to read must not keep a server with a matching number from being switched off.
const ENCLOSURE_TIMEOUT: Duration = Duration::from_secs(5);

impl RedfishClient {
    pub(in crate::bmc) async fn read_serials(
        &self,
        expected: ExpectedServer<'_>,
        purpose: SerialPurpose,
    ) -> Result<ReportedSerials, BmcError> {
        let batch = self.http.begin_batch(STATUS_TIMEOUT);
        let (_, reported) = self.read_system_and_serials(&batch, expected, purpose).await?;
        Ok(reported)
    }

    pub(super) async fn find_proven_system(
        &self,
        batch: &RequestBatch<'_>,
        expected: ExpectedServer<'_>,
    ) -> Result<Value, BmcError> {
        let (system, reported) = self.read_system_and_serials(batch, expected, SerialPurpose::Prove).await?;
        expected.prove(&reported)?;
        Ok(system)
    }

    /// Among several systems, the setting `system` selects one, or else the serial number does.
    async fn read_system_and_serials(
        &self,
        batch: &RequestBatch<'_>,
        expected: ExpectedServer<'_>,
        purpose: SerialPurpose,
    ) -> Result<(Value, ReportedSerials), BmcError> {
        let root = batch.get_resource(ROOT).await?;
        let root = root.ok_or_else(|| BmcError::BadResponse("it has no service root".to_owned()))?;
        let systems = batch.collection_members(&root["Systems"]).await?;
        let count = systems.len();
        let is_selected = |system: &Value| match self.system.as_deref() {
            Some(id) => system["Id"].as_str() == Some(id),
            None => count == 1 || system_serials(system).iter().any(|serial| expected.has_serial(serial)),
        };
        let (mut selected, neighbours): (Vec<Value>, Vec<Value>) = systems.into_iter().partition(is_selected);
        let system = match selected.len() {
            1 => selected.remove(0),
            _ if count > 1 && self.system.is_none() => return Err(BmcError::SeveralSystems(count)),
            _ => return Err(BmcError::BadResponse("it has no such system".to_owned())),
        };
        let reported = classify_serials(&system, &neighbours, &[]);
        let is_match = expected.prove(&reported).is_ok();
        let is_sufficient = match purpose {
            SerialPurpose::FindContradiction => is_match,
            SerialPurpose::Survey => !reported.own.is_empty(),
            SerialPurpose::Prove => false,
        };
        if is_sufficient {
            return Ok((system, reported));
        }
        let answers = if is_match {
            self.http.begin_batch(ENCLOSURE_TIMEOUT).read_each_member(&root["Chassis"]).await
        } else {
            batch.read_each_member(&root["Chassis"]).await
        };
        let answers = answers.unwrap_or_else(|why| vec![Err(why)]);
        let is_partial = answers.iter().any(|answer| answer.as_ref().is_err_and(|why| !why.is_single_resource_error()));
        let chassis: Vec<Value> = answers.into_iter().flatten().collect();
        let reported = ReportedSerials { is_partial, ..classify_serials(&system, &neighbours, &chassis) };
        Ok((system, reported))
    }
}

/// A sled's BMC may show the common enclosure as an ordinary rack chassis. So a chassis's number is the server's own
/// only if the BMC has one system and one housing, and that system has no number.
pub(super) fn classify_serials(system: &Value, neighbours: &[Value], chassis: &[Value]) -> ReportedSerials {
    let mut taken: Vec<String> =
        neighbours.iter().flat_map(system_serials).map(|text| normalize_serial(&text)).collect();
    let enclosures = chassis.iter().filter(|one| is_enclosure_of_sleds(one, chassis));
    taken.extend(enclosures.filter_map(|one| text_property(one, "SerialNumber")).map(normalize_serial));
    let real = system_serials(system).into_iter().filter(|serial| !is_placeholder_serial(serial));
    let (shared, own) = real.partition(|serial| taken.contains(&normalize_serial(serial)));
    let mut reported = ReportedSerials { own, shared, is_partial: false };
    let has_one_housing = chassis.iter().filter(|one| is_housing(one)).count() == 1;
    let is_known_by_housing = reported.own.is_empty() && neighbours.is_empty() && has_one_housing;
    for one in chassis {
        let serial = text_property(one, "SerialNumber").filter(|serial| !is_placeholder_serial(serial));
        let is_taken = serial.is_some_and(|serial| taken.contains(&normalize_serial(serial)));
        let numbers =
            if is_known_by_housing && is_housing(one) && !is_taken { &mut reported.own } else { &mut reported.shared };
        numbers.extend(serial.map(str::to_owned));
    }
    reported
}

/// The type `Enclosure` alone does not tell, because a BMC may give it to a single server's housing or to a backplane.
fn is_enclosure_of_sleds(candidate: &Value, chassis: &[Value]) -> bool {
    let path_of = |resource: &Value| resource["@odata.id"].as_str().map(|path| path.trim_end_matches('/').to_owned());
    let own_path = path_of(candidate);
    let is_sled = |one: &Value| matches!(one["ChassisType"].as_str(), Some("Sled" | "Blade"));
    let is_inside = |one: &Value| own_path.is_some() && path_of(&one["Links"]["ContainedBy"]) == own_path;
    match candidate["ChassisType"].as_str() {
        Some("Enclosure") => chassis.iter().any(|one| is_sled(one) || (is_housing(one) && is_inside(one))),
        Some("RackMount" | "Rack") => chassis.iter().any(|one| is_sled(one) && is_inside(one)),
        _ => false,
    }
}

fn is_housing(chassis: &Value) -> bool {
    chassis["ChassisType"].as_str().is_none_or(|kind| HOUSING_TYPES.contains(&kind))
}
