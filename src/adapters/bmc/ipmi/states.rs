//! What the state bits of an IPMI sensor say about a part. The numbers are those of the IPMI 2.0 specification, tables
//! 42-2 and 42-3. Sensor readings and log entries are both judged here, so they agree.
//!
//! FreeIPMI's own rating is not used: it calls a crossed non-critical threshold and a pulled power supply nominal, and the
//! end of a fault critical.

use pitlane_model::monitor::reading::PartHealth::{Absent, Critical, Good, Unknown, Warning};
use pitlane_model::monitor::reading::{PartClass, PartHealth};

const TEMPERATURE: u8 = 0x01;
const FAN: u8 = 0x04;
const POWER_SUPPLY: u8 = 0x08;
pub(super) const POWER_UNIT: u8 = 0x09;
const COOLING_DEVICE: u8 = 0x0a;
const MEMORY: u8 = 0x0c;
const DRIVE_SLOT: u8 = 0x0d;

const THRESHOLD: u8 = 0x01;
const DIGITAL_STATE: u8 = 0x03;
const PREDICTIVE_FAILURE: u8 = 0x04;
const LIMIT: u8 = 0x05;
const SEVERITY: u8 = 0x07;
const PRESENCE: u8 = 0x08;
const AVAILABILITY: u8 = 0x0a;
const REDUNDANCY: u8 = 0x0b;
pub(super) const SENSOR_SPECIFIC: u8 = 0x6f;

/// The bit with which a power supply or a drive slot says that the part is there.
const PRESENT: u16 = 1;
const MEMORY_PRESENT: u16 = 1 << 6;

/// The last words in the names of signals that are asserted while all is well, as in `PSU1_AC_OK`.
const GOOD_SIGNAL_WORDS: &[&str] =
    &["OK", "ACOK", "DCOK", "POK", "PWROK", "GOOD", "PGOOD", "PWRGD", "PWRGOOD", "PRESENT", "PRESENCE", "PRSNT"];

/// A state that is not good: its bit's number, its health and its description. Each table has the worst state first.
type FaultState = (u8, PartHealth, &'static str);

const THRESHOLD_FAULTS: &[FaultState] = &[
    (2, Critical, "below the non-recoverable threshold"),
    (5, Critical, "above the non-recoverable threshold"),
    (1, Critical, "below the critical threshold"),
    (4, Critical, "above the critical threshold"),
    (0, Warning, "below the warning threshold"),
    (3, Warning, "above the warning threshold"),
];
const POWER_SUPPLY_FAULTS: &[FaultState] = &[
    (1, Critical, "failed"),
    (3, Critical, "input lost"),
    (4, Critical, "input lost or out of range"),
    (5, Critical, "input out of range"),
    (6, Critical, "configuration error"),
    (2, Warning, "failure predicted"),
];
const POWER_UNIT_FAULTS: &[FaultState] =
    &[(6, Critical, "failed"), (4, Critical, "input lost"), (7, Warning, "failure predicted")];
const MEMORY_FAULTS: &[FaultState] = &[
    (1, Critical, "uncorrectable error"),
    (2, Critical, "parity error"),
    (3, Critical, "scrub failed"),
    (4, Critical, "disabled"),
    (7, Critical, "configuration error"),
    (10, Critical, "overheated"),
    (5, Warning, "too many correctable errors to log"),
    (0, Warning, "correctable error"),
];
/// "In critical array" and "in failed array" are left out. The array's healthy disks show them too, and replacing one of
/// those would destroy it.
const DRIVE_FAULTS: &[FaultState] =
    &[(1, Critical, "failed"), (2, Warning, "failure predicted"), (8, Warning, "rebuild aborted")];
/// Such a signal also drops for an empty slot, a supply on standby and a server that is off, so that proves no fault.
const GOOD_SIGNAL_STATES: &[FaultState] = &[(0, Unknown, "signal not asserted")];
const SEVERITY_FAULTS: &[FaultState] = &[
    (3, Critical, "non-recoverable"),
    (6, Critical, "non-recoverable"),
    (2, Critical, "critical"),
    (5, Critical, "critical"),
    (1, Warning, "degraded"),
    (4, Warning, "degraded"),
];
const AVAILABILITY_FAULTS: &[FaultState] =
    &[(4, Critical, "offline"), (8, Critical, "installed incorrectly"), (6, Warning, "degraded")];
const REDUNDANCY_FAULTS: &[FaultState] = &[
    (5, Critical, "redundancy lost, and the rest is not sufficient"),
    (1, Critical, "redundancy lost"),
    (3, Critical, "redundancy lost"),
    (4, Critical, "redundancy lost"),
    (2, Warning, "redundancy degraded"),
    (6, Warning, "redundancy degraded"),
    (7, Warning, "redundancy degraded"),
];

/// A kind of sensor that the monitor can judge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SensorKind {
    pub class: PartClass,
    reading_type: u8,
    faults: &'static [FaultState],
    has_presence_bit: bool,
}

/// The state bits after a log entry.
pub(super) struct StateChange {
    pub bits: u16,
    /// The entry reports a fault that had not ended. Some BMCs log only the beginning of each fault.
    pub repeats_fault: bool,
}

impl SensorKind {
    /// Returns `None` for sensors that say nothing about a watched part, and for a vendor's own codes.
    pub(super) fn from_codes(sensor_type: u8, reading_type: u8) -> Option<Self> {
        let class = match sensor_type {
            TEMPERATURE => PartClass::Temperature,
            FAN | COOLING_DEVICE => PartClass::Fan,
            POWER_SUPPLY | POWER_UNIT => PartClass::PowerSupply,
            MEMORY => PartClass::Memory,
            DRIVE_SLOT => PartClass::Disk,
            _ => return None,
        };
        let faults: &[FaultState] = match (reading_type, sensor_type) {
            (THRESHOLD, TEMPERATURE | FAN | COOLING_DEVICE) => THRESHOLD_FAULTS,
            (SENSOR_SPECIFIC, POWER_SUPPLY) => POWER_SUPPLY_FAULTS,
            (SENSOR_SPECIFIC, POWER_UNIT) => POWER_UNIT_FAULTS,
            (SENSOR_SPECIFIC, MEMORY) => MEMORY_FAULTS,
            (SENSOR_SPECIFIC, DRIVE_SLOT) => DRIVE_FAULTS,
            (DIGITAL_STATE, DRIVE_SLOT) | (PRESENCE, _) => &[(0, Absent, "absent")],
            (DIGITAL_STATE, _) => &[(1, Warning, "fault signal asserted")],
            (PREDICTIVE_FAILURE, _) => &[(1, Warning, "failure predicted")],
            (LIMIT, _) => &[(1, Critical, "limit exceeded")],
            (SEVERITY, _) => SEVERITY_FAULTS,
            (AVAILABILITY, _) => AVAILABILITY_FAULTS,
            (REDUNDANCY, _) => REDUNDANCY_FAULTS,
            _ => return None,
        };
        let has_presence_bit = reading_type == SENSOR_SPECIFIC && matches!(sensor_type, POWER_SUPPLY | DRIVE_SLOT);
        Some(Self { class, reading_type, faults, has_presence_bit })
    }

    /// IPMI does not say whether an asserted signal is good or bad. Only the sensor's name does.
    pub(super) fn adapt_to_name(self, name: &str) -> Self {
        let name = name.to_ascii_uppercase();
        let words: Vec<&str> = name.split(|c: char| !c.is_ascii_alphabetic()).filter(|word| !word.is_empty()).collect();
        let has_good_name = words.last().is_some_and(|word| GOOD_SIGNAL_WORDS.contains(word))
            && !words.iter().any(|word| matches!(*word, "NO" | "NOT" | "FAIL" | "FAULT"));
        if has_good_name && self.reading_type == DIGITAL_STATE && self.class != PartClass::Disk {
            Self { faults: GOOD_SIGNAL_STATES, ..self }
        } else {
            self
        }
    }

    pub(super) fn is_good_signal(self) -> bool {
        self.faults == GOOD_SIGNAL_STATES
    }

    /// Whether the sensor rates all fans or all power supplies together, each of which has a sensor of its own.
    pub(super) fn is_redundancy(self) -> bool {
        self.reading_type == REDUNDANCY && matches!(self.class, PartClass::Fan | PartClass::PowerSupply)
    }

    /// Whether the sensor says something about power or cooling, but does not show one supply or fan at work.
    pub(super) fn is_signal(self) -> bool {
        match self.class {
            PartClass::PowerSupply => !self.has_presence_bit,
            PartClass::Fan => !matches!(self.reading_type, THRESHOLD | SEVERITY | AVAILABILITY),
            _ => false,
        }
    }

    /// The kind of a sensor whose definition is unknown, by the type that FreeIPMI prints. A fan or a temperature with a
    /// number has thresholds. The state bits of any other sensor could mean anything, so only its class is known.
    pub(super) fn guess_from_printed_type(printed_type: &str, has_number: bool) -> Option<(PartClass, Option<Self>)> {
        let code = match printed_type {
            "Temperature" => TEMPERATURE,
            "Fan" => FAN,
            "Cooling Device" => COOLING_DEVICE,
            "Power Supply" => POWER_SUPPLY,
            "Power Unit" => POWER_UNIT,
            "Memory" => MEMORY,
            "Drive Slot" => DRIVE_SLOT,
            _ => return None,
        };
        if has_number {
            return Self::from_codes(code, THRESHOLD).map(|kind| (kind.class, Some(kind)));
        }
        Self::from_codes(code, PRESENCE).map(|kind| (kind.class, None))
    }

    pub(super) fn shows_memory_presence(self, bits: u16) -> bool {
        self.class == PartClass::Memory && self.reading_type == SENSOR_SPECIFIC && bits & MEMORY_PRESENT != 0
    }

    pub(super) fn has_thresholds(self) -> bool {
        self.reading_type == THRESHOLD
    }

    pub(super) fn shows_presence(self, bits: u16) -> bool {
        self.has_presence_bit && bits & PRESENT != 0
    }

    /// The bits of a part that is there and good.
    pub(super) fn healthy_bits(self) -> u16 {
        if self.has_presence_bit { PRESENT } else { 0 }
    }

    /// Returns the health and its description.
    pub(super) fn judge_bits(self, bits: u16) -> (PartHealth, &'static str) {
        // BMCs set the reserved top bit at will.
        let is_slot_empty = self.has_presence_bit && bits & !(1 << 15) == 0;
        match self.faults.iter().find(|(bit, ..)| bits & (1_u16 << *bit) != 0) {
            Some(&(_, health, text)) => (health, text),
            None if is_slot_empty => (Absent, "absent"),
            None => (Good, "OK"),
        }
    }

    /// Applies a log entry, which asserts or deasserts the state with the number `offset` (0 to 15).
    pub(super) fn apply_event(self, bits: u16, offset: u8, is_asserted: bool) -> StateChange {
        let (bit, is_set): (u16, bool) = match self.reading_type {
            // Each threshold has two offsets, going low and going high. Rising above a lower threshold, or falling below an
            // upper one, is a recovery.
            THRESHOLD => (1 << (offset / 2), is_asserted == ((offset < 6) == offset.is_multiple_of(2))),
            // With only two states, the end of one is the beginning of the other.
            DIGITAL_STATE | PREDICTIVE_FAILURE | LIMIT | PRESENCE if !is_asserted => (1 << (offset ^ 1), true),
            _ => (1 << offset, is_asserted),
        };
        if !is_set {
            return StateChange { bits: bits & !bit, repeats_fault: false };
        }
        let repeats_fault = is_asserted && bits & bit != 0 && matches!(self.judge_bits(bit).0, Warning | Critical);
        let kept = match self.reading_type {
            THRESHOLD | SENSOR_SPECIFIC if repeats_fault => self.healthy_bits(),
            THRESHOLD | SENSOR_SPECIFIC => bits,
            // The states of the other types exclude each other.
            _ => 0,
        };
        StateChange { bits: kept | bit, repeats_fault }
    }
}
