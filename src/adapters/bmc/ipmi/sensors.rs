//! Parses the sensor definitions and readings that `ipmi-sensors` prints into the monitor's readings, without any I/O.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::monitor::reading::{PartClass, PartHealth, PartReading};
use pitlane_model::text::sanitize::sanitize_name;

use super::parse::{name_repeated_sensor, no_sensors_error};
use super::repeated_faults::fold_sensors_into_parts;
use super::states::SensorKind;
use crate::bmc::error::BmcError;

/// IPMI has 255 sensor numbers for each controller, and a large server has about 300 sensors.
const SENSORS_MAX: usize = 2000;
/// IPMI allows 16 bytes for a name, which some encodings unpack to 32 characters. Numbers and units are shorter.
const FIELD_MAX: usize = 64;
/// The entities "memory module" and "memory device", as the end of a definition's `Entity ID`.
const MEMORY_MODULE_ENTITIES: [&str; 2] = ["(8)", "(32)"];

/// The address of the BMC itself. FreeIPMI reads only the sensors on its first LUN, and prints `N/A` for all others.
const BMC_OWNER: u8 = 0x20;

/// How a log entry names its sensor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SensorAddress {
    pub owner: u8,
    pub lun: u8,
    pub number: u8,
}

#[derive(Debug)]
struct SensorDefinition {
    printed_name: String,
    /// Unique within its class.
    part_name: String,
    address: Option<SensorAddress>,
    kind: Option<SensorKind>,
    is_memory_module: bool,
}

/// What each sensor of a BMC is, by record id and position in the record. It changes only with the hardware or the firmware.
#[derive(Debug, Default)]
pub struct SensorDirectory {
    sensors: BTreeMap<(u16, usize), SensorDefinition>,
    /// FreeIPMI gave up at a sensor, so the later ones are missing.
    is_partial: bool,
}

impl SensorDirectory {
    /// Parses the output of `ipmi-sensors --verbose`: a block of `key: value` lines for each sensor.
    pub fn from_verbose_output(text: &str) -> Result<Self, BmcError> {
        let mut sensors = BTreeMap::new();
        let mut positions = BTreeMap::new();
        let mut names = BTreeSet::new();
        for block in format!("\n{text}").split("\nRecord ID: ").skip(1) {
            let field = |key: &str| block.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(": "));
            let id = block.lines().next().and_then(|id| id.parse::<u16>().ok());
            let id = id.ok_or_else(|| BmcError::BadResponse("a sensor has no record id".to_owned()))?;
            let printed_name = field("ID String").unwrap_or_default();
            if sensors.len() == SENSORS_MAX || printed_name.len() > FIELD_MAX {
                let limits = format!("more than {SENSORS_MAX} sensors, or a name of more than {FIELD_MAX} bytes");
                return Err(BmcError::BadResponse(format!("it lists {limits}")));
            }
            let code = |key: &str| field(key).and_then(parse_trailing_code);
            let codes = code("Sensor Type").zip(code("Event/Reading Type Code"));
            let kind = codes.and_then(|(sensor_type, reading_type)| SensorKind::from_codes(sensor_type, reading_type));
            let kind = kind.map(|kind| kind.adapt_to_name(printed_name));
            let entity = field("Entity ID").unwrap_or_default();
            let is_memory_module = MEMORY_MODULE_ENTITIES.into_iter().any(|code| entity.ends_with(code));
            let number = field("Sensor Number").and_then(|number| number.parse().ok());
            let owner = code("Sensor Owner ID").zip(code("Sensor Owner LUN"));
            let address = owner.zip(number).map(|((owner, lun), number)| SensorAddress { owner, lun, number });
            let position = take_position(&mut positions, id);
            let mut part_name = sanitize_name(&name_sensor_of_record(printed_name, position));
            while !names.insert((kind.map(|kind| kind.class), part_name.clone())) {
                part_name = name_repeated_sensor(&part_name, &id.to_string());
            }
            let printed_name = printed_name.to_owned();
            sensors
                .insert((id, position), SensorDefinition { printed_name, part_name, address, kind, is_memory_module });
        }
        if sensors.is_empty() { Err(no_sensors_error()) } else { Ok(Self { sensors, is_partial: false }) }
    }

    /// Parses what `ipmi-sensors --verbose` has printed before it failed, as it does if the BMC refuses to tell one
    /// sensor's thresholds.
    pub fn from_partial_verbose_output(text: &str) -> Result<Self, BmcError> {
        Ok(Self { is_partial: true, ..Self::from_verbose_output(text)? })
    }

    pub(super) fn without_definitions() -> Self {
        Self { sensors: BTreeMap::new(), is_partial: true }
    }

    pub(super) fn find_part_name(&self, address: SensorAddress, class: PartClass) -> Option<&str> {
        let matches = |sensor: &&SensorDefinition| {
            sensor.address == Some(address) && sensor.kind.is_some_and(|kind| kind.class == class)
        };
        self.sensors.values().find(matches).map(|sensor| sensor.part_name.as_str())
    }

    /// Parses the output of `ipmi-sensors --comma-separated-output --no-header-output --output-event-bitmask`. Its columns
    /// are id, name, type, reading, units and state bits.
    ///
    /// # Errors
    /// A line is malformed, or names a sensor that this directory lacks.
    pub fn parse_readings(&self, text: &str) -> Result<Vec<PartReading>, BmcError> {
        let mut positions = BTreeMap::new();
        let mut parts = Vec::new();
        let mut unreadable = Vec::new();
        let mut redundancies = Vec::new();
        for (index, line) in text.lines().filter(|line| !line.is_empty()).enumerate() {
            let bad_line = |why: &str| BmcError::BadResponse(format!("line {} of the sensor list {why}", index + 1));
            // A name may contain commas, so the last columns are counted from the end.
            let columns: Vec<&str> = line.rsplitn(4, ',').collect();
            let &[bits, units, value, start] = columns.as_slice() else { return Err(bad_line("lacks columns")) };
            if units.len().max(value.len()) > FIELD_MAX {
                return Err(bad_line("is too long"));
            }
            let sensor = start.split_once(',').and_then(|(id, rest)| {
                let id = id.parse::<u16>().ok()?;
                let sensor = self.sensors.get(&(id, take_position(&mut positions, id)))?;
                rest.starts_with(&sensor.printed_name).then_some(sensor)
            });
            let bits = bits.strip_suffix('h').and_then(|bits| u16::from_str_radix(bits, 16).ok());
            if sensor.is_none() && self.is_partial {
                parts.extend(read_undefined_sensor(start, bits, value, units, &parts));
                continue;
            }
            let sensor = sensor.ok_or_else(|| bad_line("names an unknown sensor, or one that was already listed"))?;
            let Some(kind) = sensor.kind else { continue };
            let elsewhere = sensor.address.filter(|address| (address.owner, address.lun) != (BMC_OWNER, 0));
            if bits.is_none() && value == "N/A" {
                if let Some(SensorAddress { owner, lun, .. }) = elsewhere {
                    let text = format!("not read: it is on LUN {lun} of controller {owner:02X}h");
                    let unread = PartReading::new(kind.class, &sensor.part_name, PartHealth::Unknown, text);
                    parts.push(PartReading { is_signal: kind.is_signal(), ..unread });
                    continue;
                }
                unreadable.push(parts.len());
            }
            if kind.is_redundancy() {
                redundancies.push(parts.len());
            }
            let (health, text) = judge_reading(kind, bits, value, units);
            let is_slot_occupied = bits.is_some_and(|bits| kind.shows_presence(bits))
                || (sensor.is_memory_module && bits.is_some_and(|bits| kind.shows_memory_presence(bits)))
                || (kind.has_thresholds() && value.parse::<f64>().is_ok_and(|number| number > 0.0));
            parts.push(PartReading {
                is_slot_occupied,
                is_signal: kind.is_signal(),
                ..PartReading::new(kind.class, &sensor.part_name, health, text)
            });
        }
        if positions.is_empty() {
            return Err(no_sensors_error());
        }
        mark_empty_slots(&mut parts, &unreadable);
        fold_sensors_into_parts(&mut parts, &redundancies);
        Ok(parts)
    }
}

/// `start` has the columns id, name and type. `known` are the readings so far, whose names are taken.
fn read_undefined_sensor(
    start: &str,
    bits: Option<u16>,
    value: &str,
    units: &str,
    known: &[PartReading],
) -> Option<PartReading> {
    let (id, rest) = start.split_once(',')?;
    let (name, printed_type) = rest.rsplit_once(',').filter(|_| known.len() < SENSORS_MAX)?;
    let (class, kind) = SensorKind::guess_from_printed_type(printed_type, value.parse::<f64>().is_ok())?;
    let (health, text) = match kind {
        Some(kind) => judge_reading(kind, bits, value, units),
        None => (PartHealth::Unknown, "not read: ipmi-sensors --verbose fails before this sensor".to_owned()),
    };

    let mut name = sanitize_name(name);
    if known.iter().any(|part| part.class == class && part.name == name) {
        name = name_repeated_sensor(&name, id);
    }
    Some(PartReading::new(class, name, health, text))
}

/// Counts a sensor of the record `id`, and returns how many came before it.
fn take_position(positions: &mut BTreeMap<u16, usize>, id: u16) -> usize {
    *positions.entry(id).and_modify(|position| *position += 1).or_insert(0)
}

/// Sensors that share a record are all defined under the first one's name. `Drive 0` is followed by `Drive 1`.
fn name_sensor_of_record(name: &str, position: usize) -> String {
    if position == 0 {
        return name.to_owned();
    }
    let numbered = name.rsplit_once(' ').and_then(|(stem, number)| Some((stem, number.parse::<u8>().ok()?)));
    match numbered {
        Some((stem, first)) => format!("{stem} {}", usize::from(first) + position),
        None => format!("{name} +{position}"),
    }
}

/// Parses the hexadecimal code at the end of `20h` or `Power Supply (8h)`.
fn parse_trailing_code(text: &str) -> Option<u8> {
    let code = text.rsplit('(').next()?.trim_end_matches(')').strip_suffix('h')?;
    u8::from_str_radix(code, 16).ok()
}

fn judge_reading(kind: SensorKind, bits: Option<u16>, value: &str, units: &str) -> (PartHealth, String) {
    let Some(bits) = bits else { return (PartHealth::Unknown, "no reading".to_owned()) };
    let (health, state) = kind.judge_bits(bits);
    let Some(number) = value.parse::<f64>().ok().filter(|_| kind.has_thresholds()) else {
        return (health, state.to_owned());
    };
    let measured = format!("{number} {}", sanitize_name(units));
    match health {
        // A fan without thresholds, or one that the BMC stopped on purpose. It must not count as repaired.
        PartHealth::Good if kind.class == PartClass::Fan && number <= 0.0 => (PartHealth::Unknown, measured),
        PartHealth::Good => (health, measured),
        _ => (health, format!("{measured}, {state}")),
    }
}

/// Many BMCs have no reading for an empty slot. A BMC that is starting has none for any part, so a slot counts as empty only
/// if another part of its class has a reading.
fn mark_empty_slots(parts: &mut [PartReading], unreadable: &[usize]) {
    let readable: BTreeSet<PartClass> =
        parts.iter().filter(|part| part.health != PartHealth::Unknown).map(|part| part.class).collect();
    for &index in unreadable {
        let part = &mut parts[index];
        if matches!(part.class, PartClass::Fan | PartClass::PowerSupply | PartClass::Disk)
            && readable.contains(&part.class)
        {
            part.health = PartHealth::Absent;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn define_sensor(name: &str, number: u8, [sensor_type, reading_type, entity]: [u8; 3]) -> String {
        format!(
            "Record ID: 1\nID String: {name}\nSensor Type: Type ({sensor_type:X}h)\nSensor Number: {number}\n\
             Sensor Owner ID: 20h\nSensor Owner LUN: 0h\nEntity ID: Entity ({entity})\n\
             Event/Reading Type Code: {reading_type:X}h\n\n"
        )
    }

    fn read_sensor(name: &str, codes: [u8; 3], bits: u16) -> PartReading {
        let sensors = SensorDirectory::from_verbose_output(&define_sensor(name, 1, codes)).expect("a sensor");
        sensors.parse_readings(&format!("1,{name},Type,N/A,N/A,{bits:04X}h")).expect("a reading").remove(0)
    }

    #[test]
    fn the_name_of_a_signal_says_whether_asserted_is_good() {
        let read_both_states = |name: &str| [2, 1].map(|bits| read_sensor(name, [0x08, 0x03, 10], bits).health);
        for name in ["PSU1_AC_OK", "PSU2_PWRGD", "Power Good 1"] {
            assert_eq!(read_both_states(name), [PartHealth::Good, PartHealth::Unknown], "{name}");
        }
        for name in ["PS1 Fault", "PS1 PWRGD Fail", "PS1 Not OK"] {
            assert_eq!(read_both_states(name), [PartHealth::Warning, PartHealth::Good], "{name}");
        }
    }

    #[test]
    fn only_the_sensor_of_a_memory_module_shows_its_presence() {
        assert!(read_sensor("DIMM 1", [0x0c, 0x6f, 32], 0x40).is_slot_occupied);
        assert!(!read_sensor("DIMM 1", [0x0c, 0x6f, 32], 0).is_slot_occupied);
        assert!(!read_sensor("ECC", [0x0c, 0x6f, 34], 0x40).is_slot_occupied);
    }

    #[test]
    fn slots_that_share_a_record_are_separate_parts() {
        let definitions = [32, 33].map(|number| define_sensor("Drive 0", number, [0x0d, 0x6f, 26])).concat();
        let sensors = SensorDirectory::from_verbose_output(&definitions).expect("sensors");
        let output = "1,Drive 0 0,Drive Slot,N/A,N/A,0001h\n1,Drive 0 1,Drive Slot,N/A,N/A,0003h\n";
        let parts = sensors.parse_readings(output).expect("readings");
        let states: Vec<_> = parts.iter().map(|part| (part.name.as_str(), part.health)).collect();
        assert_eq!(states, [("Drive 0", PartHealth::Good), ("Drive 1", PartHealth::Critical)]);
        let address = SensorAddress { owner: 0x20, lun: 0, number: 33 };
        assert_eq!(sensors.find_part_name(address, PartClass::Disk), Some("Drive 1"));
    }
}
