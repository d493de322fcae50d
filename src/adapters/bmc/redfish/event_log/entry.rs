//! Reads one log entry: what identifies it, which class of part it is about, and whether a fault begins or ends.
//!
//! Codes are preferred: the raw IPMI event, then `SensorType` and `EntryCode`. Many entries have none of them, and then
//! the words of the vendor's message are all there is.

use pitlane_model::monitor::reading::{PartClass, PartHealth};
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::Time;
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::array_states::is_only_about_array;
use super::part_names::normalize_words;
use crate::bmc::redfish::http::LINK_BYTES_MAX;
use crate::bmc::redfish::parts::text_property;
use crate::bmc::redfish::readings::{is_fault, parse_health};
use crate::bmc::redfish::vendor::hpe_properties;

pub(super) struct LogEntry {
    pub created: Option<Time>,
    /// A hash of what never changes in the entry. It tells the entry from a later one with the same id.
    pub fingerprint: String,
    /// `None` if the entry says nothing about the health of a part.
    pub meaning: Option<EntryMeaning>,
    /// Set if the BMC records a repetition or the repair of this fault by changing the entry.
    pub repetition: Option<Repetition>,
}

#[derive(Clone)]
pub(super) struct EntryMeaning {
    /// [`PartClass::System`] if the entry has only a sensor's name, whose class the readings may know.
    pub class: PartClass,
    pub health: PartHealth,
    pub message: String,
    pub is_about_redundancy: bool,
    pub sensor_name: Option<String>,
    pub sensor_number: Option<u64>,
    /// The path of the resource that the entry is about.
    pub origin: Option<String>,
}

#[derive(Clone, Copy)]
pub(super) struct Repetition {
    pub count: u64,
    pub is_repaired: bool,
    pub updated: Option<Time>,
}

/// The codes of the IPMI event behind an entry.
#[derive(Clone, Copy)]
struct IpmiEventCodes {
    sensor_type: u8,
    event_type: u8,
    offset: u8,
    is_deassertion: bool,
}

const THRESHOLD_EVENT: u8 = 0x01;
const REDUNDANCY_EVENT: u8 = 0x0b;
const SENSOR_SPECIFIC_EVENT: u8 = 0x6f;

impl LogEntry {
    pub(super) fn from_resource(entry: &Value) -> Self {
        let hpe = hpe_properties(entry);
        let is_changed_in_place = hpe["Class"].is_u64();
        // HPE rewrites the message and the severity when the fault is repaired.
        let content = if is_changed_in_place { &hpe["Class"] } else { &entry["Message"] };
        // The instant, not its text, which changes with the BMC's time zone.
        let created = parse_time(&entry["Created"]).or_else(|| parse_time(&entry["EventTimestamp"]));
        let identity = format!("{:?} {content} {}", created.map(Time::as_second), entry["SensorNumber"]);
        let is_repaired = hpe["Repaired"] == true || hpe["Severity"] == "Repaired" || entry["Resolved"] == true;
        let meaning = interpret_entry(entry, is_repaired);
        let is_about_fault = meaning.as_ref().is_some_and(|meaning| meaning.health != PartHealth::Good);
        let repetition = (is_about_fault && (is_changed_in_place || is_repaired)).then(|| Repetition {
            count: hpe["Count"].as_u64().unwrap_or(1).max(1),
            is_repaired,
            updated: parse_time(&hpe["Updated"]).or_else(|| parse_time(&entry["Modified"])),
        });
        Self { created, fingerprint: hex::encode(&Sha256::digest(identity)[..6]), meaning, repetition }
    }
}

/// A time without a zone is taken as UTC. A BMC whose clock is not set writes nothing, or the year 0 or 1970.
fn parse_time(value: &Value) -> Option<Time> {
    let text = value.as_str()?;
    let time: Time = text.parse().or_else(|_| format!("{text}Z").parse()).ok()?;
    (time.as_second() > 0).then_some(time)
}

/// For a repaired entry, returns the fault that it was about.
fn interpret_entry(entry: &Value, is_repaired: bool) -> Option<EntryMeaning> {
    let message = text_property(entry, "Message").or_else(|| text_property(entry, "MessageId")).unwrap_or_default();
    let words = normalize_words(message);
    // HPE rates it as critical when an operator erases a disk.
    if words.contains(" changed to erasing ") {
        return None;
    }
    let codes = IpmiEventCodes::from_entry(entry);
    let origin = entry["Links"].get("OriginOfCondition").unwrap_or(&entry["OriginOfCondition"])["@odata.id"].as_str();
    let class = match (codes, enumerated_value(&entry["SensorType"]).filter(|name| !name.eq_ignore_ascii_case("oem"))) {
        (Some(codes), _) if codes.sensor_type < 0xc0 => codes.part_class(),
        (_, Some(sensor_type)) => class_of_sensor_type(sensor_type),
        _ if is_about_other_subsystem(entry) => None,
        _ => origin
            .and_then(class_of_origin)
            .or_else(|| class_of_message(&words))
            .or_else(|| sensor_name(entry).map(|_| PartClass::System)),
    };
    // A presence sensor may belong to any class of part.
    let is_general = enumerated_value(&entry["SensorType"]).is_some_and(|name| name.contains("Presence"));
    let class = class.or_else(|| class_of_message(&words).filter(|_| is_general))?;
    let has_drive_codes =
        codes.is_some_and(|codes| codes.event_type == SENSOR_SPECIFIC_EVENT && codes.sensor_type == 0x0d);
    if matches!(class, PartClass::Disk | PartClass::StorageController)
        && !has_drive_codes
        && is_only_about_array(&words)
    {
        return None;
    }
    let severity = parse_health(entry.get("Severity").filter(|it| it.is_string()).unwrap_or(&entry["MessageSeverity"]));
    let health = match codes {
        _ if is_repaired && !is_fault(severity) => severity_before_repair(&words),
        Some(codes) => codes.health(severity),
        None => health_without_codes(entry, &words, severity),
    };
    let is_about_redundancy = matches!(class, PartClass::Fan | PartClass::PowerSupply)
        && (words.contains(" redundan") || codes.is_some_and(|codes| codes.event_type == REDUNDANCY_EVENT));
    (health != PartHealth::Unknown).then(|| EntryMeaning {
        class,
        health,
        message: sanitize_name(message),
        is_about_redundancy,
        sensor_name: sensor_name(entry).map(sanitize_name),
        sensor_number: entry["SensorNumber"].as_u64(),
        origin: origin.filter(|path| path.len() <= LINK_BYTES_MAX).map(str::to_owned),
    })
}

/// Dell's old firmware writes `[{"Member": "Assert"}]` for `"Assert"`.
fn enumerated_value(value: &Value) -> Option<&str> {
    value.as_str().or_else(|| value[0]["Member"].as_str()).filter(|text| !text.is_empty())
}

fn sensor_name(entry: &Value) -> Option<&str> {
    let is_sensor_event = entry["MessageId"].as_str().is_some_and(|id| id.contains("SensorThreshold"));
    let first_argument = entry["MessageArgs"][0].as_str().filter(|_| is_sensor_event);
    text_property(&entry["Oem"]["Supermicro"]["RawEventData"], "SensorName").or(first_argument)
}

fn class_of_sensor_type(sensor_type: &str) -> Option<PartClass> {
    match normalize_words(sensor_type).trim() {
        "fan" | "cooling device" | "coolingdevice" => Some(PartClass::Fan),
        "temp" => Some(PartClass::Temperature),
        "ps" | "ps converter" | "power unit" | "powerunit" => Some(PartClass::PowerSupply),
        "memory" => Some(PartClass::Memory),
        "disk slot bay" | "disk slot" => Some(PartClass::Disk),
        _ => None,
    }
}

/// Goes by the collection that the resource belongs to.
fn class_of_origin(path: &str) -> Option<PartClass> {
    match path.trim_end_matches('/').rsplit('/').nth(1)? {
        "Fans" => Some(PartClass::Fan),
        "Temperatures" => Some(PartClass::Temperature),
        "PowerSupplies" => Some(PartClass::PowerSupply),
        "Memory" => Some(PartClass::Memory),
        "Drives" => Some(PartClass::Disk),
        "Controllers" | "StorageControllers" => Some(PartClass::StorageController),
        _ => None,
    }
}

/// Whether the vendor files the entry under network, firmware, security or administration, whatever parts it mentions.
fn is_about_other_subsystem(entry: &Value) -> bool {
    let categories = hpe_properties(entry)["Categories"].as_array().filter(|categories| !categories.is_empty());
    let is_hardware =
        |category: &Value| matches!(category.as_str(), Some("Hardware" | "Power" | "Cooling" | "Storage" | "Other"));
    hpe_properties(entry)["ClassDescription"] == "Network"
        || categories.is_some_and(|categories| !categories.iter().any(is_hardware))
}

/// The order matters: the fan of a power supply is the supply's fault, and a disk's message often names its controller.
fn class_of_message(words: &str) -> Option<PartClass> {
    const KEYWORDS: [(PartClass, &[&str]); 6] = [
        (PartClass::Temperature, &[" temp ", " overheat", " thermal trip"]),
        (PartClass::PowerSupply, &[" ps ", " power unit "]),
        (PartClass::Fan, &[" fan "]),
        (PartClass::Memory, &[" dimm", " ecc ", " memory error", " memory module", " memory device"]),
        (PartClass::Disk, &[" disk "]),
        (
            PartClass::StorageController,
            &[" raid ", " perc ", " storage controller", " array controller", " smart array"],
        ),
    ];
    // `Drive Array Controller Failure` is about no drive, and a logical drive is no part.
    let words = words.replace(" disk array ", " array ").replace(" logical disk ", " ").replace(" virtual disk ", " ");
    KEYWORDS.into_iter().find(|(_, keywords)| contains_any(&words, keywords)).map(|(class, _)| class)
}

fn contains_any(words: &str, phrases: &[&str]) -> bool {
    phrases.iter().any(|phrase| words.contains(phrase))
}

fn health_without_codes(entry: &Value, words: &str, severity: PartHealth) -> PartHealth {
    let code = enumerated_value(&entry["EntryCode"]).unwrap_or_default().to_ascii_lowercase();
    let is_deassertion_in_words = words.contains(" deassert") || words.contains(" de assert");
    if contains_any(words, &[" absent ", " removed ", " missing "]) && !is_deassertion_in_words {
        return PartHealth::Absent;
    }
    if code.contains("deassert") || is_deassertion_in_words {
        if contains_any(words, &[" presence ", " present "]) && is_deassertion_in_words {
            return PartHealth::Absent;
        }
        // When full redundancy ends, the next entry says what is left of it.
        return if words.contains(" fully redundant ") { PartHealth::Unknown } else { PartHealth::Good };
    }
    match severity {
        // Some BMCs rate every entry as OK, or not at all.
        PartHealth::Good | PartHealth::Unknown if is_crossing_of(&code, "non-critical") => PartHealth::Warning,
        PartHealth::Good | PartHealth::Unknown if is_crossing_of(&code, "critical") => PartHealth::Critical,
        // Informational entries mention parts too, and must not end their faults.
        PartHealth::Good if !is_recovery(entry, words) => PartHealth::Unknown,
        severity => severity,
    }
}

/// Whether an `EntryCode` says that a reading left the range within this threshold.
fn is_crossing_of(code: &str, threshold: &str) -> bool {
    code == format!("lower {threshold} - going low") || code == format!("upper {threshold} - going high")
}

fn is_recovery(entry: &Value, words: &str) -> bool {
    const PHRASES: [&str; 16] = [
        " within ",
        " normal",
        " ok ",
        " restored ",
        " recovered ",
        " regained ",
        " redundant ",
        " inserted ",
        " installed ",
        " present ",
        " presence ",
        " operating ",
        " cleared ",
        " repaired ",
        " added ",
        " no longer ",
    ];
    // OpenBMC reports the way back as a crossing in the other direction.
    let is_threshold_event =
        words.contains(" threshold ") || entry["MessageId"].as_str().is_some_and(|id| id.contains("Threshold"));
    let is_negated = contains_any(words, &[" not ", " non redundant ", " no longer redundant ", " no longer present "]);
    is_threshold_event || (contains_any(words, &PHRASES) && !is_negated)
}

/// HPE replaces the severity of a repaired entry with OK.
fn severity_before_repair(words: &str) -> PartHealth {
    let is_critical = contains_any(words, &[" failure ", " failed ", " uncorrectable ", " critical "]);
    if is_critical && !words.contains(" predict") { PartHealth::Critical } else { PartHealth::Warning }
}

impl IpmiEventCodes {
    fn from_entry(entry: &Value) -> Option<Self> {
        let parse_byte = |text: &str| u8::from_str_radix(text.trim_start_matches("0x"), 16).ok();
        let raw = &entry["Oem"]["Supermicro"]["RawEventData"];
        if raw.is_object() {
            let byte = |name: &str| parse_byte(raw[name].as_str()?);
            let direction_and_type = byte("EventDirAndType")?;
            return Some(Self {
                sensor_type: byte("SensorType")?,
                event_type: direction_and_type & 0x7f,
                offset: byte("EventData1")? & 0x0f,
                is_deassertion: direction_and_type & 0x80 != 0 || entry["EntryCode"] == "Deassert",
            });
        }
        // Lenovo's event ids begin with the direction, the event type, the offset and the sensor type.
        let lenovo = entry["Oem"].get("Lenovo")?;
        let id = lenovo["EventID"].as_str().or(entry["EventId"].as_str())?.trim_start_matches("0x");
        let byte = |index: usize| parse_byte(id.get(2 * index..2 * index + 2)?);
        let direction = byte(0).filter(|direction| matches!(direction, 0x80 | 0x81))?;
        Some(Self { sensor_type: byte(3)?, event_type: byte(1)?, offset: byte(2)?, is_deassertion: direction == 0x81 })
    }

    fn part_class(self) -> Option<PartClass> {
        match self.sensor_type {
            0x01 => Some(PartClass::Temperature),
            0x04 | 0x0a => Some(PartClass::Fan),
            0x08 => Some(PartClass::PowerSupply),
            // The other events of a power unit say that the server was switched off or on.
            0x09 if self.event_type == REDUNDANCY_EVENT => Some(PartClass::PowerSupply),
            0x0c => Some(PartClass::Memory),
            0x0d => Some(PartClass::Disk),
            _ => None,
        }
    }

    /// Follows the event tables of the IPMI specification, because Supermicro's older BMCs rate no entry.
    fn health(self, severity: PartHealth) -> PartHealth {
        use PartHealth::{Absent, Critical, Good, Unknown, Warning};
        const PRESENCE_EVENT: u8 = 0x08;
        let asserted = match (self.event_type, self.sensor_type, self.offset) {
            (SENSOR_SPECIFIC_EVENT, 0x08 | 0x0d, 0) | (SENSOR_SPECIFIC_EVENT, 0x0c, 6) | (PRESENCE_EVENT, _, 1) => {
                return if self.is_deassertion { Absent } else { Good };
            }
            (REDUNDANCY_EVENT, _, 0) => return if self.is_deassertion { Unknown } else { Good },
            (PRESENCE_EVENT, _, 0) => Absent,
            (THRESHOLD_EVENT, _, 0 | 7) | (REDUNDANCY_EVENT, ..) => Warning,
            (THRESHOLD_EVENT, _, 2 | 4 | 9 | 11) => Critical,
            // These cross a threshold towards the normal range.
            (THRESHOLD_EVENT, ..) => return Unknown,
            (SENSOR_SPECIFIC_EVENT, 0x08, 1 | 3 | 4) | (SENSOR_SPECIFIC_EVENT, 0x0c, 1..=4) => Critical,
            (SENSOR_SPECIFIC_EVENT, 0x0d, 1) => Critical,
            (SENSOR_SPECIFIC_EVENT, 0x08, 2 | 5 | 6) | (SENSOR_SPECIFIC_EVENT, 0x0c, 0 | 5) => Warning,
            (SENSOR_SPECIFIC_EVENT, 0x0d, 2) => Warning,
            // A spare disk, or the rebuild of an array.
            (SENSOR_SPECIFIC_EVENT, 0x0d, _) => return Unknown,
            _ => severity,
        };
        if self.is_deassertion { Good } else { asserted }
    }
}
