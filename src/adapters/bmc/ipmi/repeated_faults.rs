//! Makes one fault of a broken part that several sensors show. When an HPE ProLiant's fan dies, the sensors `Fan 2`,
//! `Fan 2 DutyCycle` and `Fans` all change.

use pitlane_model::monitor::reading::{PartClass, PartHealth, PartReading};

const PRESENCE_SUFFIX: &str = " Presence";
const DUTY_CYCLE_SUFFIX: &str = " DutyCycle";

/// `redundancies` are the positions in `parts` of the sensors that rate all parts of a class together.
pub(super) fn fold_sensors_into_parts(parts: &mut [PartReading], redundancies: &[usize]) {
    let mut empty_bays = Vec::new();
    for index in 0..parts.len() {
        let Some(fan) = find_fan_of_sensor(&parts[index], parts) else { continue };
        parts[index].is_redundancy = true;
        if !parts[index].name.ends_with(PRESENCE_SUFFIX) {
            continue;
        }

        // An empty bay and a dead fan are both off line.
        if parts[index].health == PartHealth::Good {
            parts[fan].is_slot_occupied = true;
        } else {
            empty_bays.push(fan);
        }
    }

    for &index in redundancies {
        let redundancy = &parts[index];
        let mut candidates = (0..parts.len()).filter(|one| !redundancies.contains(one) && !empty_bays.contains(one));
        let cause = candidates.find(|&one| parts[one].class == redundancy.class && is_faulty(&parts[one]));
        let Some(cause) = cause.filter(|_| is_faulty(redundancy)) else { continue };

        let text = format!("{}; see {}", redundancy.text, parts[cause].name);
        parts[index] = PartReading { health: PartHealth::Unknown, text, is_redundancy: true, ..redundancy.clone() };
    }
}

/// Returns the position of `Fan 2` for the sensors `Fan 2 Presence` and `Fan 2 DutyCycle`.
fn find_fan_of_sensor(sensor: &PartReading, parts: &[PartReading]) -> Option<usize> {
    if sensor.class != PartClass::Fan {
        return None;
    }
    let name = [PRESENCE_SUFFIX, DUTY_CYCLE_SUFFIX].into_iter().find_map(|suffix| sensor.name.strip_suffix(suffix))?;
    parts.iter().position(|part| part.class == PartClass::Fan && part.name == name)
}

fn is_faulty(part: &PartReading) -> bool {
    matches!(part.health, PartHealth::Warning | PartHealth::Critical)
}
