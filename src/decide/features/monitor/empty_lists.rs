//! Tells a kind of part that a BMC has never listed from a list that has become empty. The first is only not watched.
//! The second is unknown: a BMC that is starting lists nothing, and no running server loses all of its fans at once.

use std::collections::BTreeSet;

use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReadings};
use pitlane_model::monitor::record::PartId;

use super::node::NodeMonitor;

impl NodeMonitor {
    pub(super) fn mark_emptied_classes_unread(&mut self, source: MonitorSource, readings: &mut PartReadings) {
        let present = readings.parts.iter().filter(|one| one.health != PartHealth::Absent && !one.is_redundancy);
        let present: BTreeSet<PartClass> = present.map(|one| one.class).collect();
        let listed = self.record.listed_classes.entry(source).or_default();
        // Only a complete list of the memory shows which slots are disabled from the start.
        listed.extend(
            present.iter().filter(|class| **class != PartClass::Memory || !readings.unread.contains_key(*class)),
        );
        let mut expected = listed.clone();
        let remembered = self.record.parts.iter().filter(|(_, part)| part.listed_by == Some(source));
        expected.extend(remembered.map(|(id, _)| id.class));
        for class in expected.difference(&present) {
            self.judge_class_without_parts(source, *class, readings);
        }
    }

    pub(super) fn has_listed_class(&self, source: MonitorSource, class: PartClass) -> bool {
        self.record.listed_classes.get(&source).is_some_and(|classes| classes.contains(&class))
    }

    fn judge_class_without_parts(&mut self, source: MonitorSource, class: PartClass, readings: &mut PartReadings) {
        let of_class = || readings.parts.iter().filter(|one| one.class == class);
        let remembered = self.record.parts.iter().filter(|(_, part)| part.listed_by == Some(source));
        let lost: Vec<&PartId> = remembered.map(|(id, _)| id).filter(|id| id.class == class).collect();
        let lost_count = lost.len();
        let is_accepted = lost_count > 0 && lost.iter().all(|id| self.may_be_missing(id));
        let is_class_ignored = self.rules.is_part_ignored(&self.record.node, class, "");
        let listed = self.record.listed_classes.entry(source).or_default();

        // An operator has accepted or ignored these parts, so their absence is expected.
        if is_accepted || is_class_ignored {
            listed.remove(&class);
            return;
        }

        let lists_empty_slots = of_class().any(|one| one.health == PartHealth::Absent);
        let is_unknown = if lists_empty_slots {
            // A single part may really have been pulled.
            lost_count > 1 && of_class().all(|one| one.health == PartHealth::Absent)
        } else {
            lost_count > 0 || listed.contains(&class)
        };
        if is_unknown {
            readings.parts.retain(|one| one.class != class || one.is_redundancy);
            readings.unread.entry(class).or_insert_with(|| "the BMC has stopped listing these parts".to_owned());
        }
    }
}
