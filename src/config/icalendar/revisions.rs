//! Finds out which events of a file are current. Events with the same `UID` are revisions of one series, or change one
//! of its occurrences (`RECURRENCE-ID`). Among revisions, the highest `SEQUENCE` counts.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::event::is_change_obsolete;
use super::times::WrittenTime;
use super::{EventUse, RawComponent};

pub(super) struct CurrentEvent<'a> {
    pub raw: &'a RawComponent,
    /// The events that move or cancel occurrences of this series.
    pub changes: Rc<[&'a RawComponent]>,
}

/// Returns the events that take place, in the order of the file.
pub(super) fn find_current_events<'a>(events: &'a [RawComponent], usage: EventUse) -> Vec<CurrentEvent<'a>> {
    let mut current = Vec::new();
    let mut revisions = BTreeMap::<_, Vec<_>>::new();
    for raw in events {
        match raw.value("UID") {
            Some(uid) => revisions.entry((uid, changed_occurrence(raw))).or_default().push(raw),
            None => current.push(CurrentEvent { raw, changes: Rc::default() }),
        }
    }

    // Revisions with the same number all count, because some feeds give every event the same UID.
    let mut by_uid = BTreeMap::<_, Vec<&RawComponent>>::new();
    for ((uid, _), all) in revisions {
        let newest = all.iter().map(|raw| raw.sequence()).max();
        by_uid.entry(uid).or_default().extend(all.into_iter().filter(|raw| Some(raw.sequence()) == newest));
    }

    for related in by_uid.into_values() {
        let (mut changes, series): (Vec<_>, Vec<_>) = related.into_iter().partition(|raw| raw.is_change());
        if let [only] = series[..] {
            changes.retain(|change| !is_change_obsolete(change, only, usage));
        }
        current.extend(changes.iter().map(|raw| CurrentEvent { raw, changes: Rc::default() }));
        let changes: Rc<[_]> = changes.into();
        current.extend(series.into_iter().map(|raw| CurrentEvent { raw, changes: Rc::clone(&changes) }));
    }
    current.retain(|event| !event.raw.is_cancelled());
    current.sort_by_key(|event| event.raw.line);
    current
}

/// The `RECURRENCE-ID`, in a form that does not depend on the zone in which it is written.
fn changed_occurrence(raw: &RawComponent) -> Option<String> {
    let id = raw.property("RECURRENCE-ID")?;
    let time = WrittenTime::parse(&id.value, id.zone.as_ref()).ok();
    let instant = time.and_then(|time| time.zone?.to_timestamp(time.local).ok());
    Some(instant.map_or_else(|| id.value.clone(), |instant| instant.to_string()))
}
