//! Compares a measurement with the BMC's own critical threshold. Some BMCs give no other sign of a part's health.

use pitlane_model::monitor::reading::{PartClass, PartHealth};
use serde_json::Value;

use super::parts::{is_below_critical_threshold, measured_value};

/// Sensors without a reading report values such as 255.
const PLAUSIBLE_CELSIUS_MAX: f64 = 200.0;

/// Unknown if the part is not in use, or lacks a measurement or a threshold.
pub(super) fn health_by_threshold(class: PartClass, resource: &Value) -> PartHealth {
    // A spare fan stands still on purpose.
    if !matches!(resource["Status"]["State"].as_str(), None | Some("Enabled")) {
        return PartHealth::Unknown;
    }
    let Some(value) = measured_value(resource) else { return PartHealth::Unknown };
    match class {
        PartClass::Fan if is_below_critical_threshold(resource) => PartHealth::Critical,
        PartClass::Fan if value > 0.0 && resource["LowerThresholdCritical"].is_number() => PartHealth::Good,
        PartClass::Temperature if value > 0.0 && value < PLAUSIBLE_CELSIUS_MAX => match upper_threshold(resource) {
            Some(limit) if value > limit => PartHealth::Critical,
            Some(_) => PartHealth::Good,
            None => PartHealth::Unknown,
        },
        _ => PartHealth::Unknown,
    }
}

fn upper_threshold(sensor: &Value) -> Option<f64> {
    let thresholds = [
        &sensor["UpperThresholdCritical"],
        &sensor["Thresholds"]["UpperCritical"]["Reading"],
        &sensor["UpperThresholdFatal"],
        &sensor["Thresholds"]["UpperFatal"]["Reading"],
    ];
    // HPE writes 0 for a threshold that is not set.
    thresholds.into_iter().filter_map(Value::as_f64).find(|limit| *limit > 0.0)
}

#[cfg(test)]
mod tests {
    use pitlane_model::monitor::reading::PartHealth::{Critical, Good, Unknown, Warning};
    use serde_json::json;

    use super::super::readings::reading_from_resource;
    use super::*;

    #[test]
    fn a_temperature_is_judged_by_its_own_threshold() {
        let sensor = |celsius: u8, limit: u8, status: Value| json!({"ReadingCelsius": celsius, "UpperThresholdCritical": limit, "Status": status});
        for (resource, health, bmc_rating) in [
            (sensor(95, 85, Value::Null), Critical, Some(Unknown)),
            (sensor(60, 85, Value::Null), Good, None),
            (sensor(255, 85, Value::Null), Unknown, None),
            (sensor(60, 0, Value::Null), Unknown, None),
            (sensor(95, 85, json!({"Health": "OK"})), Critical, Some(Good)),
            (sensor(95, 85, json!({"Health": "Warning"})), Warning, None),
            (sensor(95, 85, json!({"State": "Disabled"})), Unknown, None),
            (json!({"Reading": 95, "Thresholds": {"UpperFatal": {"Reading": 90}}}), Critical, Some(Unknown)),
        ] {
            let reading = reading_from_resource(PartClass::Temperature, "CPU".to_owned(), &resource);
            assert_eq!((reading.health, reading.bmc_rating), (health, bmc_rating), "{resource}");
        }
    }
}
