//! How each vendor's BMC shows and logs a fan that stops.

use pitlane::model::time::Time;
use serde_json::{Value, json};

use super::ServedBmc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServedVendor {
    Dell,
    Hpe,
    Lenovo,
    Supermicro,
    /// It has only the newer `ThermalSubsystem` and `PowerSubsystem`.
    OpenBmc,
}

impl ServedVendor {
    pub const ALL: [Self; 5] = [Self::Dell, Self::Hpe, Self::Lenovo, Self::Supermicro, Self::OpenBmc];

    pub(super) fn tree_json(self) -> &'static str {
        match self {
            Self::Dell => include_str!("../../data/redfish/dell.json"),
            Self::Hpe => include_str!("../../data/redfish/hpe.json"),
            Self::Lenovo => include_str!("../../data/redfish/lenovo.json"),
            Self::Supermicro => include_str!("../../data/redfish/supermicro.json"),
            Self::OpenBmc => include_str!("../../data/redfish/openbmc.json"),
        }
    }

    pub fn log_path(self) -> &'static str {
        match self {
            Self::Dell => "/redfish/v1/Managers/iDRAC.Embedded.1/LogServices/Sel/Entries",
            Self::Hpe => "/redfish/v1/Systems/1/LogServices/IML/Entries",
            Self::Lenovo => "/redfish/v1/Systems/1/LogServices/PlatformLog/Entries",
            Self::Supermicro => "/redfish/v1/Systems/1/LogServices/Log1/Entries",
            Self::OpenBmc => "/redfish/v1/Systems/system/LogServices/EventLog/Entries",
        }
    }

    /// The path of the system or the chassis, followed by `rest`. `collection` is `Systems` or `Chassis`.
    pub fn resource_path(self, collection: &str, rest: &str) -> String {
        let id = match self {
            Self::Dell => "System.Embedded.1",
            Self::OpenBmc => "system",
            _ => "1",
        };
        format!("/redfish/v1/{collection}/{id}{rest}")
    }

    /// The name of one of the four fans in the readings.
    pub fn fan_name(self, number: usize) -> String {
        match self {
            Self::Dell => format!("System Board Fan{number}A"),
            Self::Hpe => format!("Fan {number}"),
            Self::Lenovo => format!("Fan {number} Tach"),
            Self::Supermicro => format!("FAN{number}"),
            Self::OpenBmc => format!("fan{number}"),
        }
    }

    /// Dell's tree offers `$expand` too, but fails on it.
    pub(super) fn working_expand(self) -> Option<&'static str> {
        match self {
            Self::Hpe | Self::OpenBmc => Some("."),
            Self::Lenovo => Some("*"),
            Self::Dell | Self::Supermicro => None,
        }
    }
}

impl ServedBmc {
    /// Returns a resource below the system or the chassis.
    pub fn resource_mut(&mut self, collection: &str, rest: &str) -> &mut Value {
        let path = self.vendor.resource_path(collection, rest);
        self.tree.get_mut(&path).unwrap_or_else(|| panic!("the tree has no {path}"))
    }

    /// Gives the entry its id and, unless it has one, its time.
    pub fn append_log_entry(&mut self, mut entry: Value) {
        let id = self.next_entry_id;
        self.next_entry_id += 1;
        entry["Id"] = id.to_string().into();
        entry["@odata.id"] = format!("{}/{id}", self.vendor.log_path()).into();
        if entry.get("Created").is_none() {
            entry["Created"] = self.advance_clock();
        }
        if self.log.len() == self.log_capacity {
            self.log.remove(0);
        }
        self.log.push(entry);
    }

    /// The ids begin at 1 again.
    pub fn clear_log(&mut self) {
        self.log.clear();
        self.next_entry_id = 1;
    }

    fn advance_clock(&mut self) -> Value {
        self.clock += 3;
        Time::from_second(1_500_000_000 + self.clock).expect("an instant").to_string().into()
    }

    /// Stops or starts a fan, and logs that in the vendor's way.
    pub fn set_fan_running(&mut self, number: usize, is_running: bool) {
        let health = if is_running { "OK" } else { "Critical" };
        self.resource_mut("Systems", "")["Status"]["Health"] = health.into();
        if self.vendor == ServedVendor::OpenBmc {
            self.resource_mut("Chassis", &format!("/ThermalSubsystem/Fans/{number}"))["Status"]["Health"] =
                health.into();
        } else {
            let fan = &mut self.resource_mut("Chassis", "/Thermal")["Fans"][number - 1];
            let speed = if fan["ReadingUnits"] == "Percent" { 26 } else { 5400 };
            fan["Reading"] = (if is_running { speed } else { 0 }).into();
            fan["Status"]["Health"] = health.into();
        }
        match self.vendor {
            ServedVendor::Hpe => self.log_fan_in_place(number, is_running),
            vendor => {
                fan_entries(vendor, number, is_running).into_iter().for_each(|entry| self.append_log_entry(entry))
            }
        }
    }

    /// HPE has one entry for all stops of a fan. It counts them, and is marked as repaired while the fan runs.
    fn log_fan_in_place(&mut self, number: usize, is_running: bool) {
        let message = format!("System Fan Failure (Fan {number}, Location System)");
        if !self.log.iter().any(|entry| entry["Message"] == message.as_str()) {
            let hpe = json!({"Class": 2, "Code": 21, "Count": 0, "Categories": ["Cooling"]});
            self.append_log_entry(json!({"EntryType": "Oem", "Message": message, "Oem": {"Hpe": hpe}}));
        }
        let now = self.advance_clock();
        let entry = self.log.iter_mut().find(|entry| entry["Message"] == message.as_str()).expect("it was appended");
        entry["Severity"] = (if is_running { "OK" } else { "Critical" }).into();
        let hpe = &mut entry["Oem"]["Hpe"];
        hpe["Count"] = (hpe["Count"].as_u64().expect("a count") + u64::from(!is_running)).into();
        hpe["Severity"] = (if is_running { "Repaired" } else { "Critical" }).into();
        hpe["Repaired"] = is_running.into();
        hpe["Updated"] = now;
    }
}

fn fan_entries(vendor: ServedVendor, number: usize, is_running: bool) -> Vec<Value> {
    let name = vendor.fan_name(number);
    let dell_entry = |code: &str, severity: &str, finding: &str| {
        json!({"EntryType": "SEL", "EntryCode": code, "Severity": severity, "SensorType": "Fan", "SensorNumber": 64 + number,
            "Message": format!("Fan {number}A RPM is {finding}.")})
    };
    match (vendor, is_running) {
        (ServedVendor::Dell, false) => vec![
            dell_entry("Lower Non-critical - going low", "Warning", "less than the lower warning threshold"),
            dell_entry("Lower Critical - going low", "Critical", "less than the lower critical threshold"),
        ],
        (ServedVendor::Dell, true) => vec![dell_entry("Deassert", "OK", "within range")],
        (ServedVendor::Lenovo, _) => {
            let (direction, verb, severity) =
                if is_running { ("81", "deasserted", "OK") } else { ("80", "asserted", "Critical") };
            vec![
                json!({"EntryType": "Oem", "Severity": severity, "EventId": format!("0x{direction}0102041d0{number}ffff"),
                "Message": format!("Numeric sensor {name} going low (lower critical) has {verb}."), "Oem": {"Lenovo": {}}}),
            ]
        }
        // The end of a fault has the same severity as its beginning.
        (ServedVendor::Supermicro, _) => {
            let (code, direction) = if is_running { ("Deassert", "0x81") } else { ("Assert", "0x01") };
            let raw =
                json!({"EventDirAndType": direction, "SensorType": "0x04", "SensorName": name, "EventData1": "0x52"});
            vec![json!({"EntryType": "SEL", "EntryCode": code, "Severity": "Warning", "SensorType": "Fan",
                "Message": "Lower Critical - going low", "Oem": {"Supermicro": {"RawEventData": raw}}})]
        }
        _ => {
            let (direction, severity) = if is_running { ("High", "OK") } else { ("Low", "Critical") };
            let message = format!("{name} sensor crossed a critical low threshold going {}.", direction.to_lowercase());
            vec![
                json!({"EntryType": "Event", "Severity": severity, "Message": message, "MessageArgs": [name, "0", "600"],
                "MessageId": format!("OpenBMC.0.1.SensorThresholdCriticalLowGoing{direction}")}),
            ]
        }
    }
}
