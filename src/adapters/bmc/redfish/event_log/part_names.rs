//! Finds the part that a log entry is about, under the name that the readings give it.
//!
//! Vendors spell one part differently in the two places: `Power Supply 1` and `PS1 Status`, `DIMM_A1` and `DIMM A1`.
//! Names are therefore compared as sequences of words and numbers, after synonyms were replaced.

use std::collections::BTreeSet;

use pitlane_model::monitor::reading::PartClass;
use pitlane_model::part_identity::label_without_number;
use serde_json::Value;

use super::entry::EntryMeaning;
use super::part_context::PartContext;
use crate::bmc::redfish::drive_places::{find_bay_owner, prefix_bay};
use crate::bmc::redfish::identity::find_bay;
use crate::bmc::redfish::parts::text_property;
use crate::bmc::redfish::readings::{ReadingsBuilder, redundancy_name};

/// The parts of the last readings.
#[derive(Default)]
pub(in crate::bmc::redfish) struct KnownParts {
    parts: Vec<KnownPart>,
    read_classes: BTreeSet<PartClass>,
}

#[derive(Clone)]
pub(in crate::bmc::redfish) struct KnownPart {
    pub class: PartClass,
    pub name: String,
    path: Option<String>,
    bay: Option<String>,
    sensor_number: Option<u64>,
    /// The ways in which a message may name the part, each as [`normalize_words`] returns it.
    spellings: Vec<String>,
    context: PartContext,
}

impl KnownPart {
    pub(in crate::bmc::redfish) fn from_resource(class: PartClass, name: &str, resource: &Value) -> Self {
        let mut spellings = Vec::new();
        // A drive's bare model, such as `SSD`, also fits drives that are not listed.
        let is_bare_model = class == PartClass::Disk && !name.contains(|c: char| c.is_ascii_digit());
        // The number that tells equal labels apart is not the one that the log uses.
        if !is_bare_model && (resource["Name"] == name || label_without_number(name) == name) {
            spellings.push(name.to_owned());
        }
        // Supermicro's `P1-DIMMA1` is `DIMMA1(CPU1)` in its log.
        if let Some((processor, slot)) = name.strip_prefix('P').and_then(|rest| rest.split_once('-')) {
            spellings.push(format!("{slot} CPU {processor}"));
        }
        let location = &resource.get("PhysicalLocation").unwrap_or(&resource["Location"])["PartLocation"];
        spellings.extend(text_property(location, "ServiceLabel").map(str::to_owned));
        if class == PartClass::Disk {
            spellings.extend(spellings_of_drive_bay(resource, location));
        }
        // HPE gives all power supplies one name, and its log names them by their bays.
        if class == PartClass::PowerSupply && resource["Name"] == "HpeServerPowerSupply" {
            spellings.extend(find_bay(resource).map(|bay| format!("Power Supply {bay}")));
        }
        if class == PartClass::Temperature {
            spellings.extend(resource["SensorNumber"].as_u64().map(|number| format!("Temperature Sensor {number}")));
        }
        if class == PartClass::StorageController {
            spellings.extend(text_property(resource, "Location").map(str::to_owned));
        }
        let context = PartContext::from_resource(class, resource, &spellings);
        let spellings: BTreeSet<String> = spellings.iter().map(|spelling| normalize_words(spelling)).collect();
        // A bare `Fan` would match every message about any fan.
        let is_specific =
            |words: &String| !words.trim().is_empty() && designator_words(class).iter().all(|it| *it != words.trim());
        Self {
            class,
            name: name.to_owned(),
            path: resource["@odata.id"].as_str().map(str::to_owned),
            bay: find_bay(resource).map(|bay| prefix_bay(find_bay_owner(resource), bay)),
            sensor_number: resource["SensorNumber"].as_u64(),
            spellings: spellings.into_iter().filter(is_specific).collect(),
            context,
        }
    }
}

fn spellings_of_drive_bay(drive: &Value, location: &Value) -> Vec<String> {
    let mut spellings = Vec::new();
    // HPE: `Slot=1:Port=4I:Box=1:Bay=2`, or `4I:1:2` in its own storage tree.
    let label = text_property(location, "ServiceLabel").unwrap_or_default();
    spellings.extend(label.find("Box").map(|start| label[start..].to_owned()));
    if let [_, drive_box, bay] = text_property(drive, "Location").unwrap_or_default().split(':').collect::<Vec<_>>()[..]
    {
        spellings.push(format!("Box {drive_box} Bay {bay}"));
    }
    // Dell: `Disk.Bay.3:Enclosure.Internal.0-1`.
    let id = text_property(drive, "Id").unwrap_or_default();
    let bay = id.strip_prefix("Disk.Bay.").and_then(|rest| rest.split(':').next()?.parse::<u64>().ok());
    spellings.extend(bay.or(location["LocationOrdinalValue"].as_u64()).map(|bay| format!("Drive {bay}")));
    spellings
}

impl KnownParts {
    /// Replaces the parts of `classes`. Parts that a read no longer lists are kept up to a limit, because the entry about
    /// a part that was pulled is read after it is gone.
    pub(in crate::bmc::redfish) fn update(&mut self, classes: &[PartClass], read: &ReadingsBuilder) {
        const KEPT_MAX: usize = 2048;
        let listed: BTreeSet<_> = read.known_parts.iter().map(|part| (part.class, part.name.as_str())).collect();
        self.parts.retain(|old| !listed.contains(&(old.class, old.name.as_str())));
        // An entry is about the part that has the bay or the path at present.
        for old in &mut self.parts {
            let of_class = || read.known_parts.iter().filter(|new| new.class == old.class);
            let is_bay_taken = old.bay.is_some() && of_class().any(|new| new.bay == old.bay);
            let is_path_taken = of_class().any(|new| new.path == old.path);
            if is_bay_taken {
                old.spellings.clear();
            }
            if is_path_taken {
                old.path = None;
            }
        }
        self.parts.splice(..0, read.known_parts.iter().cloned());
        self.parts.truncate(KEPT_MAX);
        self.read_classes.extend(classes);
    }

    pub(super) fn has_read_class(&self, class: PartClass) -> bool {
        self.read_classes.contains(&class)
    }

    /// Returns the entry with the class of its part. `None` for a sensor that the readings do not have, such as a voltage.
    pub(super) fn resolve_class(&self, entry: EntryMeaning) -> Option<EntryMeaning> {
        if entry.class != PartClass::System {
            return Some(entry);
        }
        let sensor = normalize_words(entry.sensor_name.as_deref()?);
        let class = self.parts.iter().find(|part| part.spellings.contains(&sensor))?.class;
        Some(EntryMeaning { class, ..entry })
    }

    /// Returns the name in the readings, or else the entry's own name for the part, which may be empty.
    pub(super) fn name_of_part(&self, entry: &EntryMeaning) -> String {
        if entry.is_about_redundancy {
            return redundancy_name(entry.class).to_owned();
        }
        let of_class = || self.parts.iter().filter(|part| part.class == entry.class);
        let words =
            normalize_words(&format!("{} ; {}", entry.sensor_name.as_deref().unwrap_or_default(), entry.message));
        let match_length = |part: &KnownPart| {
            part.spellings.iter().filter(|it| part.context.is_named_by(&words, it)).map(String::len).max()
        };
        let longest = of_class().filter_map(match_length).max();
        let by_path = only_name(of_class().filter(|part| part.path.is_some() && part.path == entry.origin));
        let by_words = || only_name(of_class().filter(|part| longest.is_some() && match_length(part) == longest));
        let by_number = || {
            only_name(
                of_class().filter(|part| part.sensor_number.is_some() && part.sensor_number == entry.sensor_number),
            )
        };
        let known = by_path.or_else(by_words).or_else(by_number).map(str::to_owned);
        // `DISK 1` would be taken for the listed part that the entry only seems to name.
        let resembles_listed_part = of_class().flat_map(|part| &part.spellings).any(|it| words.contains(it.as_str()));
        let designator = if resembles_listed_part { None } else { find_designator(entry.class, &words) };
        known.or_else(|| entry.sensor_name.clone()).or(designator).unwrap_or_default()
    }
}

/// Returns the parts' name if they agree on one.
fn only_name<'a>(mut parts: impl Iterator<Item = &'a KnownPart>) -> Option<&'a str> {
    let first = parts.next()?;
    parts.all(|other| other.name == first.name).then_some(first.name.as_str())
}

/// The words, after [`normalize_words`], that stand before a part's number.
fn designator_words(class: PartClass) -> &'static [&'static str] {
    match class {
        PartClass::Fan => &["fan"],
        PartClass::PowerSupply => &["ps"],
        PartClass::Memory => &["dimm", "memory"],
        PartClass::Disk => &["disk", "bay"],
        PartClass::Temperature => &["temp"],
        _ => &["controller"],
    }
}

/// Returns a name such as `FAN 3` for a part that no reading lists, so that its fault and its end still meet.
fn find_designator(class: PartClass, words: &str) -> Option<String> {
    let words: Vec<&str> = words.split_whitespace().collect();
    let is_designator = |pair: &&[&str]| {
        designator_words(class).contains(&pair[0]) && pair[1].len() <= 4 && pair[1].parse::<u32>().is_ok()
    };
    words.windows(2).find(is_designator).map(|pair| pair.join(" ").to_ascii_uppercase())
}

/// Splits text into lower-case words and numbers, each between two spaces, and replaces synonyms.
pub(super) fn normalize_words(text: &str) -> String {
    let mut spaced = String::with_capacity(text.len());
    let mut previous = ' ';
    for c in text.chars().take(600).map(|c| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { ' ' }) {
        if c.is_ascii_digit() != previous.is_ascii_digit() {
            spaced.push(' ');
        }
        spaced.push(c);
        previous = c;
    }
    let mut words = String::from(" ");
    for word in spaced.split_whitespace() {
        let word = match word {
            "system" | "board" | "status" | "tach" | "rpm" | "the" | "socket" => continue,
            "psu" | "pws" | "powersupply" | "hpeserverpowersupply" | "hpserverpowersupply" => "ps",
            "supply" | "supplies" if words.ends_with(" power ") => {
                words.truncate(words.len() - "power ".len());
                "ps"
            }
            "bay" if words.ends_with(" ps ") => continue,
            "processor" | "proc" => "cpu",
            "drive" | "drives" | "hdd" => "disk",
            "temperature" => "temp",
            "fans" => "fan",
            // `01` is `1`.
            number if number.starts_with('0') => {
                Some(number.trim_start_matches('0')).filter(|it| !it.is_empty()).unwrap_or("0")
            }
            other => other,
        };
        words.push_str(word);
        words.push(' ');
    }
    words
}

#[cfg(test)]
mod tests {
    use pitlane_model::monitor::reading::PartHealth;
    use pitlane_model::observed::PartKind;
    use serde_json::json;

    use super::*;
    use crate::bmc::redfish::parts::InventoryBuilder;

    #[test]
    fn an_entry_of_ilo_6_names_the_supply_by_its_bay_and_not_by_its_id() {
        let mut supplies = InventoryBuilder::default();
        for (id, bay) in [("0", 1), ("1", 2)] {
            let location = json!({"PartLocation": {"LocationOrdinalValue": bay}});
            let supply = json!({"Name": "HpeServerPowerSupply", "Id": id, "Location": location});
            supplies.add_resource(PartKind::PowerSupply, &supply, &["Name"]);
        }
        let mut known = KnownParts::default();
        known.update(&[PartClass::PowerSupply], &ReadingsBuilder::from_inventory(supplies));
        let entry = EntryMeaning {
            class: PartClass::PowerSupply,
            health: PartHealth::Critical,
            message: "System Power Supply: General Failure (Power Supply 1)".to_owned(),
            is_about_redundancy: false,
            sensor_name: None,
            sensor_number: None,
            origin: None,
        };
        assert_eq!(known.name_of_part(&entry), "HpeServerPowerSupply in bay 1");
    }

    #[test]
    fn an_entry_about_an_unlisted_drive_names_no_listed_one() {
        let at = |label: &str| json!({"PhysicalLocation": {"PartLocation": {"ServiceLabel": label}}});
        let dell = || json!({"Id": "Disk.Bay.0:Enclosure.Internal.0-1"});
        let boot =
            || json!({"Id": "Disk.Direct.1-1:AHCI.SL.6-1", "Location": {"PartLocation": {"LocationOrdinalValue": 1}}});
        for (drive, message, expected) in [
            (at("Drive 1"), "The Drive 1 has a fault.", "Listed"),
            (at("Drive 1"), "The M.2 Drive 1 has a fault.", ""),
            (at("M.2 Drive 1"), "The M.2 Drive 1 has a fault.", "Listed"),
            (at("Drive 1"), "The 7mm Drive 1 has a fault.", ""),
            (at("Drive 1"), "Drive 1 in the rear cage has a fault.", ""),
            (at("Bay 1"), "Fault on drive 7 in disk drive bay 1.", ""),
            (at("Slot=1:Box=1:Bay=2"), "Slot 1: Drive at Box 1 Bay 2 failed", "Listed"),
            (at("Slot=1:Box=1:Bay=2"), "Slot 3: Drive at Box 1 Bay 2 failed", ""),
            (dell(), "Fault on drive 0 in disk drive bay 1.", "Listed"),
            (dell(), "Fault on drive 0 in disk drive bay 2.", ""),
            (dell(), "Drive 0 is removed from disk drive bay 1.", "Listed"),
            (boot(), "Drive 1 is removed from disk drive bay 1.", ""),
            (boot(), "Disk 1 on AHCI Controller in SL 6 failed.", "Listed"),
            (dell(), "Physical Disk 0:1:5 failed.", ""),
        ] {
            let parts = vec![KnownPart::from_resource(PartClass::Disk, "Listed", &drive)];
            let known = KnownParts { parts, ..KnownParts::default() };
            let entry = EntryMeaning {
                class: PartClass::Disk,
                health: PartHealth::Critical,
                message: message.to_owned(),
                is_about_redundancy: false,
                sensor_name: None,
                sensor_number: None,
                origin: None,
            };
            assert_eq!(known.name_of_part(&entry), expected, "{message}");
        }
    }
}
