//! Reads what tells a part from others with its label: its bay, its serial number and its resource's ID.

use pitlane_model::disk_identity::{is_placeholder_wwn, normalize_wwn};
use pitlane_model::part_identity::{LabelledPart, PartIdentity, label_without_number, name_parts};
use pitlane_model::text::sanitize::sanitize_name;
use serde_json::{Value, json};

use super::drive_places::{find_separate_enclosure, find_unique_bays, prefix_bay};
use super::parts::{is_part_absent, text_property};
use super::readings::{is_fault, status_health};
use super::vendor::hpe_properties;

/// Returns the name and identity of each of these parts of one kind, in their order. Equal labels may be numbered.
pub(super) fn identify_parts(resources: &[(&str, &Value)]) -> Vec<(String, PartIdentity)> {
    let mut parts = Vec::new();
    for (&(name, resource), bay) in resources.iter().zip(find_unique_bays(resources)) {
        let label = label_without_number(name);
        // `Fan #2` is the vendor's own label unless there is a `Fan`.
        let is_numbered = label != name && resources.iter().any(|(other, _)| *other == label);
        parts.push(describe_part(if is_numbered { label } else { name }, resource, bay));
    }
    let mut named = name_parts(&parts);
    for ((name, identity), (_, resource)) in named.iter_mut().zip(resources) {
        if is_drive_named_by_id(name, resource) {
            let place = if identity.bay.is_some() { "" } else { " in an unknown bay" };
            identity.numbered_name = Some(name.clone());
            identity.has_failed_without_label = is_fault(status_health(resource));
            *name = format!("Drive{place} (Redfish ID {name})");
        }
    }
    named
}

pub(super) fn find_wwn(drive: &Value) -> Option<String> {
    let mut identifiers = drive["Identifiers"].as_array()?.iter();
    let identifier = identifiers.find(|one| matches!(one["DurableNameFormat"].as_str(), Some("NAA" | "EUI")))?;
    let wwn = normalize_wwn(&sanitize_name(text_property(identifier, "DurableName")?));
    (!is_placeholder_wwn(&wwn)).then_some(wwn)
}

/// A dead drive may report nothing but its ID, and `disk 3` would be taken for the disk in bay 3.
fn is_drive_named_by_id(name: &str, resource: &Value) -> bool {
    let is_drive = resource["@odata.type"].as_str().is_some_and(|kind| kind.starts_with("#Drive."));
    is_drive && name.parse::<u32>().is_ok() && text_property(resource, "Id") == Some(name)
}

fn describe_part<'a>(label: &'a str, resource: &Value, bay: Option<String>) -> LabelledPart<'a> {
    let id = text_property(resource, "Id").or_else(|| text_property(resource, "MemberId"));
    let scope = resource["@odata.id"].as_str().and_then(|path| path.split('/').nth(4));
    LabelledPart {
        label,
        is_present: !is_part_absent(resource),
        bay,
        serial: text_property(resource, "SerialNumber").map(sanitize_name),
        id: id.map(sanitize_name),
        scoped_id: scope.zip(id).map(|(scope, id)| sanitize_name(&format!("{scope}/{id}"))),
    }
}

/// The part's place as it is printed on the server.
pub(super) fn find_bay(resource: &Value) -> Option<String> {
    find_bay_in_enclosure(resource).map(|bay| prefix_bay(find_separate_enclosure(resource), bay))
}

fn find_bay_in_enclosure(resource: &Value) -> Option<String> {
    if let Some(bay) = hpe_properties(resource)["BayNumber"].as_u64() {
        return Some(format!("bay {bay}"));
    }
    let location = &resource.get("PhysicalLocation").unwrap_or(&resource["Location"])["PartLocation"];
    let ordinal = location["LocationOrdinalValue"].as_u64();
    if let Some(label) = text_property(location, "ServiceLabel") {
        return bay_from_service_label(label);
    }
    // HPE's `PORT:BOX:BAY`.
    let address = text_property(resource, "Location").or_else(|| text_property(&resource["Location"][0], "Info"));
    if let [_, drive_box, bay] = address.unwrap_or_default().split(':').collect::<Vec<_>>()[..] {
        return format_box_and_bay(drive_box, bay);
    }
    // Dell's and Supermicro's `Disk.Bay.3`.
    let id = text_property(resource, "Id").and_then(|id| id.strip_prefix("Disk.Bay."));
    let number = ordinal.or_else(|| id?.split(':').next()?.parse().ok())?;
    match text_property(location, "LocationType") {
        Some("Slot") => Some(format!("slot {number}")),
        Some("Bay") | None => Some(format!("bay {number}")),
        Some(_) => None,
    }
}

fn bay_from_service_label(label: &str) -> Option<String> {
    // HPE's `Slot=12:Port=2I:Box=1:Bay=2`. The slot is that of the controller.
    let field = |name: &str| label.split(':').find_map(|field| field.strip_prefix(name));
    if let Some(bay) = field("Bay=") {
        let place = format_box_and_bay(field("Box=").unwrap_or_default(), bay)?;
        // A boot device has its drives on the card. A bare `bay 1` would lead to the front of the server.
        return Some(match (field("Box="), field("Slot=")) {
            (None, Some(slot)) => sanitize_name(&format!("controller slot {slot} {place}")),
            _ => place,
        });
    }
    let number = label.strip_prefix("Drive ").or_else(|| label.strip_prefix("Bay "));
    number.and_then(|bay| format_box_and_bay("", bay)).or_else(|| Some(sanitize_name(label)))
}

fn format_box_and_bay(drive_box: &str, bay: &str) -> Option<String> {
    let bay: u32 = bay.parse().ok()?;
    Some(drive_box.parse::<u32>().map_or_else(|_| format!("bay {bay}"), |number| format!("box {number} bay {bay}")))
}

/// iLO 6 reports the bay of a power supply only in the older `Power` resource. Its `Id` is not the bay.
pub(super) fn needs_bay_from_older_schema(supply: &Value) -> bool {
    supply["Name"] == "HpeServerPowerSupply" && find_bay(supply).is_none()
}

pub(super) fn copy_bays_of_supplies(supplies: &mut [Value], power: &Value) {
    let older = power["PowerSupplies"].as_array().map(Vec::as_slice).unwrap_or_default();
    let serial = |supply: &Value| text_property(supply, "SerialNumber").map(str::to_owned);
    let is_same_list = older.len() == supplies.len();
    for supply in supplies.iter_mut().filter(|supply| needs_bay_from_older_schema(supply)) {
        let own_serial = serial(supply);
        let same: Vec<&Value> = older.iter().filter(|old| own_serial.is_some() && serial(old) == own_serial).collect();
        let counterpart = match same[..] {
            [only] => Some(only),
            _ => older.iter().find(|old| is_same_list && old["MemberId"] == supply["Id"]),
        };
        if let Some(bay) = counterpart.and_then(|old| hpe_properties(old)["BayNumber"].as_u64()) {
            supply["Location"] = json!({"PartLocation": {"LocationOrdinalValue": bay}});
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_labels_are_completed_by_unique_evidence_in_any_order() {
        let at = |label: &str| json!({"PartLocation": {"ServiceLabel": label}});
        let mut parts = [
            (json!({"PhysicalLocation": at("Slot=12:Port=2I:Box=1:Bay=2")}), "SSD in box 1 bay 2", false),
            (json!({"PhysicalLocation": at("Slot=9:Bay=1")}), "SSD in controller slot 9 bay 1", false),
            (json!({"PhysicalLocation": at("Drive 0"), "SerialNumber": "0"}), "SSD in bay 0", false),
            (json!({"PhysicalLocation": at("Box=Unknown:Bay=Unknown"), "SerialNumber": "A"}), "SSD (A)", false),
            (json!({"Id": "7", "SerialNumber": "0"}), "SSD (Redfish ID 7)", true),
        ];
        for _ in 0..parts.len() {
            parts.rotate_left(1);
            let listed: Vec<_> = parts.iter().map(|part| ("SSD", &part.0)).collect();
            for ((name, identity), expected) in identify_parts(&listed).iter().zip(&parts) {
                assert_eq!((name.as_str(), identity.is_ambiguous), (expected.1, expected.2));
            }
        }
    }

    #[test]
    fn the_id_of_a_nameless_drive_does_not_look_like_its_bay() {
        let drive = json!({"@odata.type": "#Drive.v1_0_0.Drive", "Id": "3", "Status": {"Health": "Critical"}});
        let (name, identity) = identify_parts(&[("3", &drive)]).remove(0);
        assert_eq!(name, "Drive in an unknown bay (Redfish ID 3)");
        assert_eq!(identity.numbered_name.as_deref(), Some("3"));
        assert!(identity.has_failed_without_label);
    }

    #[test]
    fn the_id_of_a_supply_is_not_its_bay() {
        let mut supplies = [
            json!({"Name": "HpeServerPowerSupply", "Id": "0"}),
            json!({"Name": "HpeServerPowerSupply", "Id": "1", "SerialNumber": "B"}),
        ];
        let power = json!({"PowerSupplies": [
            {"MemberId": "0", "Oem": {"Hpe": {"BayNumber": 1}}},
            {"MemberId": "1", "SerialNumber": "B", "Oem": {"Hpe": {"BayNumber": 2}}},
        ]});
        copy_bays_of_supplies(&mut supplies, &power);
        assert_eq!(supplies.iter().filter_map(find_bay).collect::<Vec<_>>(), ["bay 1", "bay 2"]);
    }

    #[test]
    fn only_a_real_wwn_is_taken_from_a_drives_identifiers() {
        for (format, name, wwn) in [
            ("NAA", "5000C500A1B2C3D4", Some("5000c500a1b2c3d4")),
            ("EUI", "00:25:38:B1:C2:D3:E4:F5", Some("002538b1c2d3e4f5")),
            ("NAA", "5000000000000001", None),
            ("UUID", "5000C500A1B2C3D4", None),
        ] {
            let drive = json!({"Identifiers": [{"DurableNameFormat": format, "DurableName": name}]});
            assert_eq!(find_wwn(&drive).as_deref(), wwn, "{drive}");
        }
    }
}
