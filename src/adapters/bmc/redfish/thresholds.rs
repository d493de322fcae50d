//! Compares a measurement with the BMC's own critical threshold. Some BMCs give no other sign of a part's health.

use pitlane_model::monitor::reading::{PartClass, PartHealth};
use pitlane_model::observed::{PartKey, PartKind};
use serde_json::Value;

use super::parts::{is_below_critical_threshold, is_part_absent, measured_value};
use super::readings::status_health;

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

/// A BMC that has just started lists every fan at 0, and without a health.
pub(super) fn are_fans_unmeasured(resources: &[(PartKey, Value)]) -> bool {
    let present = resources.iter().filter(|(key, fan)| key.kind == PartKind::Fan && !is_part_absent(fan));
    let fans: Vec<&Value> = present.map(|(_, fan)| fan).collect();
    let is_blank = |fan: &&Value| {
        status_health(fan) == PartHealth::Unknown && measured_value(fan).is_none_or(|speed| speed <= 0.0)
    };
    let stopped = fans.iter().filter(|fan| health_by_threshold(PartClass::Fan, fan) == PartHealth::Critical);
    stopped.count() > 1 && fans.iter().all(is_blank)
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

    #[test]
    fn a_speed_in_percent_is_not_compared_with_a_threshold_in_rpm() {
        for (percent, limit, health) in [(35, 600, Good), (0, 600, Critical), (5, 10, Critical)] {
            let fan = json!({"Reading": percent, "ReadingUnits": "Percent", "LowerThresholdCritical": limit});
            assert_eq!(health_by_threshold(PartClass::Fan, &fan), health, "{fan}");
        }
    }

    #[test]
    fn unrated_fans_are_unmeasured_only_if_all_stand_still() {
        let fan =
            |rpm: u32| (PartKey::new(PartKind::Fan, "Fan"), json!({"Reading": rpm, "LowerThresholdCritical": 600}));
        assert!(are_fans_unmeasured(&[fan(0), fan(0)]));
        assert!(!are_fans_unmeasured(&[fan(0), fan(0), fan(5000)]));
    }
}
