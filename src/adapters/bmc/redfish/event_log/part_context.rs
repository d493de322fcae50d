//! Checks the words around a part's name in a log message. Each backplane, controller and card counts its parts from
//! the start, so `Drive 1` in `M.2 Drive 1` is not the drive in bay 1.

use pitlane_model::monitor::reading::PartClass;
use serde_json::Value;

use super::part_names::normalize_words;
use crate::bmc::redfish::drive_places::find_dell_card;
use crate::bmc::redfish::parts::text_property;

/// Words whose number says where a drive is.
const DRIVE_PLACES: &[&str] = &["disk", "bay", "box", "port", "slot", "backplane", "enclosure"];
/// Groups of drives with numbers of their own.
const DRIVE_GROUPS: &[&str] = &[" m 2 ", " boss ", " ahci ", " boot ", " rear ", " mid ", " external "];
/// Words before a drive's name that are known not to mean another group of drives.
const NEUTRAL_WORDS: &str =
    "a at for from in of on to disk hard physical sensor storage detected error failed failure fault critical warning";
/// Words before the name of another kind of part that make it a different part: `GPU Fan 1`.
const OWNERS: &[&str] = &["cpu", "gpu", "riser", "rear", "enclosure", "external", "expansion", "switch"];

/// What the BMC says of a part's kind and place. All texts here are as [`normalize_words`] returns them.
#[derive(Clone)]
pub(super) struct PartContext {
    class: PartClass,
    description: String,
    is_on_card: bool,
}

impl PartContext {
    pub(super) fn from_resource(class: PartClass, resource: &Value, spellings: &[String]) -> Self {
        let mut texts = spellings.to_vec();
        for property in ["Name", "Id", "MediaType", "Protocol", "PhysicalContext", "ControllerLocation"] {
            texts.extend(text_property(resource, property).map(str::to_owned));
        }
        // Dell's log calls `Enclosure.Internal.0-1` backplane 1, or drive bay 1.
        let id = text_property(resource, "Id").unwrap_or_default();
        let enclosure = id.split(':').find_map(|field| field.strip_prefix("Enclosure.")?.split_once('-'));
        texts.extend(enclosure.map(|(_, number)| format!("backplane {number} enclosure {number}")));
        let description = texts.iter().map(|text| normalize_words(text)).collect();
        Self { class, description, is_on_card: find_dell_card(resource).is_some() }
    }

    /// Whether the message has this spelling of the part, and nothing that points to another part.
    pub(super) fn is_named_by(&self, message: &str, spelling: &str) -> bool {
        let Some((before, after)) = message.split_once(spelling) else { return false };
        let qualifier = before.split_whitespace().next_back().filter(|word| !self.has_words(word));
        if self.class != PartClass::Disk {
            return qualifier.is_none_or(|word| !OWNERS.contains(&word));
        }
        if self.has_other_place(message) {
            return false;
        }
        let is_full_address = spelling.split_whitespace().filter(|word| is_number(word)).count() > 1;
        if is_full_address {
            return true;
        }
        let is_neutral = qualifier.is_none_or(|word| NEUTRAL_WORDS.split(' ').any(|neutral| neutral == word));
        // `Disk 0` is only the beginning of `Disk 0:1:2`.
        let is_cut_short = after.split_whitespace().next().is_some_and(is_number);
        let has_other_group = DRIVE_GROUPS.iter().any(|group| message.contains(group) && !self.has_words(group.trim()));
        is_neutral && !is_cut_short && !has_other_group
    }

    fn has_other_place(&self, message: &str) -> bool {
        let message = message.replace(" in disk disk bay ", " in backplane ");
        let message = message.replace(" from disk disk bay ", " from backplane ");
        if self.is_on_card && [" bay ", " backplane ", " enclosure "].iter().any(|place| message.contains(place)) {
            return true;
        }
        DRIVE_PLACES.iter().any(|place| {
            let own = numbers_after(&self.description, place);
            let named = numbers_after(&message, place);
            if own.is_empty() {
                // Few BMCs list a drive's controller or backplane, although their logs name them.
                return matches!(*place, "disk" | "box") && !named.is_empty();
            }
            named.iter().any(|number| !own.contains(number))
        })
    }

    fn has_words(&self, words: &str) -> bool {
        self.description.contains(&format!(" {words} "))
    }
}

fn numbers_after<'a>(text: &'a str, place: &str) -> Vec<&'a str> {
    let words: Vec<&str> = text.split(' ').collect();
    words.windows(2).filter(|pair| pair[0] == place && is_number(pair[1])).map(|pair| pair[1]).collect()
}

fn is_number(word: &str) -> bool {
    word.parse::<u64>().is_ok()
}
