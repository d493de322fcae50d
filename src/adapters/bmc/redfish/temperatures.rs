//! Joins a chassis's two lists of temperatures. `ThermalSubsystem` has only excerpts, which lack the sensor's health and
//! often its name. The older `Thermal` has both, and may have more sensors.

use pitlane_model::observed::{PartKey, PartKind};
use pitlane_model::text::sanitize::sanitize_name;
use serde_json::{Value, json};

use super::http::RequestBatch;
use super::parts::{InventoryBuilder, text_property};
use super::readings::adopt_worse_status;

const KIND: &[PartKind] = &[PartKind::Sensor];

/// Replaces each excerpt with its sensor, and adds the sensors that only `Thermal` lists. `first` is the index of the
/// chassis's first resource.
pub(super) async fn complete_temperatures(
    batch: &RequestBatch<'_>,
    chassis: &Value,
    first: usize,
    parts: &mut InventoryBuilder,
) {
    let excerpts: Vec<usize> =
        (first..parts.resources.len()).filter(|index| is_excerpt(&parts.resources[*index])).collect();
    let has_sensors = parts.resources[first..].iter().any(|(key, _)| key.kind == PartKind::Sensor);
    if excerpts.is_empty() && (has_sensors || !chassis["ThermalSubsystem"].is_object()) {
        return;
    }
    let thermal = parts.follow_link_or_mark_unknown(batch, KIND, &chassis["Thermal"]).await.unwrap_or_default();
    let mut unmatched = parts.items_or_mark_unknown(PartKind::Sensor, &thermal["Temperatures"]);
    let mut expanded = Vec::new();
    if thermal.is_null() && !excerpts.is_empty() && batch.can_expand() {
        expanded = batch.collection_members(&chassis["Sensors"]).await.unwrap_or_default();
    }
    for index in excerpts {
        let excerpt = parts.resources[index].1.clone();
        let mut sensor = take_sensor(&mut unmatched, &excerpt).or_else(|| take_sensor(&mut expanded, &excerpt));
        if sensor.is_none() {
            let link = json!({"@odata.id": excerpt["DataSourceUri"]});
            sensor = parts.follow_link_or_mark_unknown(batch, KIND, &link).await;
            if let Some(sensor) = &mut sensor
                && let Some(twin) = take_by_property(&mut unmatched, "Name", &sensor["Name"])
            {
                adopt_worse_status(sensor, &twin);
            }
        }
        if let Some(sensor) = sensor {
            replace_excerpt(parts, index, sensor);
        }
    }
    // If the fans came from `Thermal`, its sensors are listed already.
    unmatched.retain(|sensor| parts.resources[first..].iter().all(|(_, listed)| listed != sensor));
    for sensor in unmatched {
        parts.add_resource(PartKind::Sensor, &sensor, &["Name", "MemberId"]);
    }
}

fn is_excerpt((key, resource): &(PartKey, Value)) -> bool {
    let names_source = resource["DeviceName"].is_string() || resource["DataSourceUri"].is_string();
    key.kind == PartKind::Sensor && names_source && !resource["Status"].is_object()
}

fn take_sensor(sensors: &mut Vec<Value>, excerpt: &Value) -> Option<Value> {
    take_by_property(sensors, "@odata.id", &excerpt["DataSourceUri"])
        .or_else(|| take_by_property(sensors, "Name", &excerpt["DeviceName"]))
}

fn take_by_property(sensors: &mut Vec<Value>, property: &str, wanted: &Value) -> Option<Value> {
    let index = sensors.iter().position(|sensor| wanted.is_string() && sensor[property] == *wanted)?;
    Some(sensors.remove(index))
}

/// The sensor gets its own name, unless another one has that.
fn replace_excerpt(parts: &mut InventoryBuilder, index: usize, sensor: Value) {
    if let Some(name) = text_property(&sensor, "Name") {
        let key = PartKey::new(PartKind::Sensor, name);
        if parts.resources.iter().all(|(taken, _)| *taken != key) {
            let excerpt_key = std::mem::replace(&mut parts.resources[index].0, key.clone());
            parts.excerpt_names.insert(key, sanitize_name(&excerpt_key.slot));
        }
    }
    parts.resources[index].1 = sensor;
}
