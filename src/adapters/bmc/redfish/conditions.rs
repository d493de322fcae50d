//! Reads `Status.Conditions`, in which a BMC says why a resource is not healthy.

use pitlane_model::monitor::reading::{PartHealth, PartReading};
use pitlane_model::text::sanitize::sanitize_name;
use serde_json::Value;

use super::parts::text_property;
use super::readings::{is_fault, parse_health};

/// A reading is one short line.
const REASONS_MAX: usize = 3;

/// Adds the BMC's reasons to the text of a bad reading, critical ones first.
pub(super) fn with_reasons(mut reading: PartReading, resource: &Value) -> PartReading {
    if !is_fault(reading.health) {
        return reading;
    }
    let mut conditions: Vec<&Value> = resource["Status"]["Conditions"].as_array().into_iter().flatten().collect();
    conditions.retain(|condition| parse_health(&condition["Severity"]) != PartHealth::Good);
    conditions.sort_by_key(|condition| parse_health(&condition["Severity"]) != PartHealth::Critical);
    let mut reasons: Vec<&str> = conditions.into_iter().filter_map(reason_of_condition).collect();
    let hpe_reasons = resource["DiskDriveStatusReasons"].as_array().into_iter().flatten();
    reasons.extend(hpe_reasons.filter_map(Value::as_str).filter(|reason| *reason != "None"));
    reasons.dedup();
    for reason in reasons.into_iter().take(REASONS_MAX) {
        reading.text = sanitize_name(&format!("{}; {reason}", reading.text));
    }
    reading
}

/// The schema requires only the message's ID.
fn reason_of_condition(condition: &Value) -> Option<&str> {
    let reason = text_property(condition, "Message").or_else(|| text_property(condition, "MessageId"))?;
    Some(reason.trim_end_matches('.'))
}
