//! Finds a BMC's hardware event log and reads its new entries. The log is never cleared: it is the vendor's evidence.

mod array_states;
mod entry;
mod pages;
mod part_context;
mod part_names;
mod position;

use std::collections::BTreeMap;
use std::time::Duration;

pub(super) use part_names::{KnownPart, KnownParts};
use pitlane_model::locks::MutexExt;
use pitlane_model::monitor::event_log::{LogEvent, LogPage, LogPosition};
use pitlane_model::monitor::reading::{PartClass, PartHealth, PartReadings};
use pitlane_model::text::sanitize::join_into_one_line;
use position::{LogMark, UnnamedEvent};
use serde_json::Value;

use super::RedfishClient;
use super::details::DETAIL_CLASSES;
use super::http::{RequestBatch, last_path_segment};
use super::readings;
use super::summary::SUMMARY_CLASSES;
use super::vendor::BmcVendor;
use crate::bmc::error::BmcError;

const LOG_TIMEOUT: Duration = Duration::from_secs(120);
/// How long an entry about memory or a disk waits for the names of those parts, if they were never read.
const PART_NAMES_TIMEOUT: Duration = Duration::from_secs(60);

/// Where the log is, and how to learn cheaply that it has not grown.
#[derive(Clone)]
pub(super) struct LogLocation {
    entries_path: String,
    /// The link to the log's end, and its number of entries then.
    tail: Option<(String, Option<u64>)>,
    /// The BMC refused that link.
    is_tail_refused: bool,
    /// The number of entries at which the log stops recording; `None` if it overwrites its oldest entries.
    capacity: Option<u64>,
}

impl RedfishClient {
    /// Reads the entries after `position`. Without one it returns only the position of the log's end.
    ///
    /// # Errors
    /// The BMC has no hardware log, or its list of entries cannot be read.
    pub async fn read_event_log(&self, position: Option<&LogPosition>) -> Result<LogPage, BmcError> {
        let mut batch = self.http.begin_batch(LOG_TIMEOUT);
        // It is put back only on success, so that after a failure the log is looked for again.
        let remembered = self.log_location.lock_ignoring_poison().take();
        let mut location = match remembered {
            Some(location) => location,
            None => self.find_log(&mut batch).await?,
        };
        let path = location.entries_path.clone();
        let known = position.and_then(|position| Some((position, LogMark::from_position(position, &path)?)));
        if let Some((position, mark)) = &known
            && is_log_unchanged(&batch, &mut location, mark).await?
        {
            *self.log_location.lock_ignoring_poison() = Some(location);
            return Ok(LogPage { events: Vec::new(), position: (*position).clone(), has_more: false });
        }
        let mark = known.as_ref().map(|(_, mark)| mark);
        let listing =
            pages::read_listing(&batch, &path, |listed| mark.is_none_or(|mark| mark.ends_with(listed))).await?;
        let listing = listing.ok_or_else(|| BmcError::BadResponse(format!("{path:?} is listed and is not there")))?;
        let size = listing.total.unwrap_or(listing.entries.len() as u64);
        let is_full = location.capacity.is_some_and(|capacity| size >= capacity);
        location.tail = listing.tail_link.clone().filter(|_| !is_full).map(|link| (link, listing.total));
        let new = position::take_new_entries(&batch, &path, listing, known).await?;
        *self.log_location.lock_ignoring_poison() = Some(location);
        if is_full && position == Some(&new.position) {
            return Err(BmcError::EventLogFull);
        }
        let mut events = self.name_parts(new.events).await;
        self.drop_fans_stopped_by_power_off(&mut events).await;
        Ok(LogPage {
            events: merge_threshold_crossings(end_faults_that_begin_again(events)),
            position: new.position,
            has_more: new.has_more,
        })
    }

    async fn find_log(&self, batch: &mut RequestBatch<'_>) -> Result<LogLocation, BmcError> {
        let (layout, system) = self.read_system(batch).await?;
        let wanted = log_names_by_preference(layout.vendor);
        // Dell keeps the hardware log with the manager. Supermicro has another `Log1` there, about logins and settings.
        let mut service = None;
        if layout.vendor != BmcVendor::Dell {
            service = find_log_service(batch, &system, wanted).await?;
        }
        if service.is_none() {
            let own_managers = system["Links"]["ManagedBy"].as_array().filter(|links| !links.is_empty()).cloned();
            let managers = match own_managers {
                Some(links) => links,
                None => batch.member_links(&layout.managers).await?,
            };
            if let Some(manager) = batch.follow_link(managers.first().unwrap_or(&Value::Null)).await? {
                service = find_log_service(batch, &manager, &["SEL", "SystemEventLog"]).await?;
            }
        }
        let service = service.unwrap_or_default();
        let entries_path = service["Entries"]["@odata.id"].as_str().ok_or(BmcError::NoEventLog)?.to_owned();
        let stops_when_full = service["OverWritePolicy"] == "NeverOverWrites";
        let capacity = service["MaxNumberOfRecords"].as_u64().filter(|capacity| stops_when_full && *capacity > 0);
        Ok(LogLocation { entries_path, tail: None, is_tail_refused: false, capacity })
    }

    /// After a restart the log may be read before the parts, whose names it needs.
    async fn name_parts(&self, events: Vec<UnnamedEvent>) -> Vec<LogEvent> {
        let needs_names_of = |classes: &[PartClass]| {
            let known = self.known_parts.lock_ignoring_poison();
            events
                .iter()
                .any(|event| classes.contains(&event.meaning.class) && !known.has_read_class(event.meaning.class))
        };
        // If that fails, the entry's own name for the part must do: a fault under another name beats a lost one.
        if needs_names_of(&SUMMARY_CLASSES) || needs_names_of(&[PartClass::System]) {
            let _ = self.read_summary().await;
        }
        if needs_names_of(&DETAIL_CLASSES) {
            let _ = tokio::time::timeout(PART_NAMES_TIMEOUT, self.read_details()).await;
        }
        let known = self.known_parts.lock_ignoring_poison();
        let name_part = |UnnamedEvent { id, created, meaning }| {
            let meaning = known.resolve_class(meaning)?;
            let part = known.name_of_part(&meaning);
            Some(LogEvent { id, created, class: meaning.class, part, health: meaning.health, text: meaning.message })
        };
        events.into_iter().filter_map(name_part).collect()
    }

    /// Some BMCs log each fan as failed when the server is switched off. Faults that ended before are kept.
    async fn drop_fans_stopped_by_power_off(&self, events: &mut Vec<LogEvent>) {
        let is_unended_fan_fault = |index: usize| {
            let event: &LogEvent = &events[index];
            let ends_it = |later: &LogEvent| {
                later.class == event.class && later.part == event.part && later.health == PartHealth::Good
            };
            event.class == PartClass::Fan && event.health != PartHealth::Good && !events[index..].iter().any(ends_it)
        };
        let unended: Vec<bool> = (0..events.len()).map(is_unended_fan_fault).collect();
        if !unended.contains(&true) {
            return;
        }
        let mut batch = self.http.begin_batch(LOG_TIMEOUT);
        if self.read_system(&mut batch).await.is_ok_and(|(_, system)| readings::is_powered_off(&system)) {
            let mut unended = unended.into_iter();
            events.retain(|_| unended.next() != Some(true));
        }
    }

    /// Lenovo's `ActiveLog` lists what is wrong at present, so it is a reading and no history. It knows of faults, such
    /// as a memory module's predicted failure, that the part's own health does not show.
    pub(super) async fn apply_active_log(&self, batch: &RequestBatch<'_>, system: &Value, readings: &mut PartReadings) {
        let listing = match read_active_log(batch, system).await {
            Ok(Some(listing)) => listing,
            Ok(None) | Err(BmcError::Forbidden { .. } | BmcError::Licence { .. }) => return,
            // A good reading would end the alert of a fault that only this log shows.
            Err(why) => {
                for part in readings.parts.iter_mut().filter(|part| part.health == PartHealth::Good) {
                    part.health = PartHealth::Unknown;
                    readings.unread.entry(part.class).or_insert_with(|| join_into_one_line(&why.to_string()));
                }
                return;
            }
        };
        let known = self.known_parts.lock_ignoring_poison();
        for meaning in listing.entries.into_iter().filter_map(|listed| listed.entry?.meaning) {
            let name = known.name_of_part(&meaning);
            if let Some(part) = readings.parts.iter_mut().find(|part| part.class == meaning.class && part.name == name)
                && readings::is_fault(meaning.health)
                && readings::worse_health(part.health, meaning.health) != part.health
            {
                part.health = meaning.health;
                part.text = meaning.message;
            }
        }
    }
}

async fn read_active_log(batch: &RequestBatch<'_>, system: &Value) -> Result<Option<pages::LogListing>, BmcError> {
    let service = find_log_service(batch, system, &["ActiveLog"]).await?.unwrap_or_default();
    match service["Entries"]["@odata.id"].as_str() {
        Some(path) => pages::read_listing(batch, path, |_| false).await,
        None => Ok(None),
    }
}

/// Some BMCs log only the beginning of a fault. If the same entry comes again, the fault must have ended in between.
fn end_faults_that_begin_again(events: Vec<LogEvent>) -> Vec<LogEvent> {
    let mut all = Vec::with_capacity(events.len());
    let mut open: BTreeMap<(PartClass, String), Vec<String>> = BTreeMap::new();
    for event in events {
        let texts = open.entry((event.class, event.part.clone())).or_default();
        let is_repeated =
            texts.contains(&event.text) && SUMMARY_CLASSES.contains(&event.class) && !event.part.is_empty();
        if event.health == PartHealth::Good {
            texts.clear();
        } else if is_repeated {
            all.push(LogEvent { id: format!("{}.before", event.id), health: PartHealth::Good, ..event.clone() });
            *texts = vec![event.text.clone()];
        } else {
            texts.push(event.text.clone());
        }
        all.push(event);
    }
    all
}

/// A fan that stops crosses its warning threshold on the way to the critical one. That is one fault, a critical one.
fn merge_threshold_crossings(events: Vec<LogEvent>) -> Vec<LogEvent> {
    let mut next_health = BTreeMap::new();
    let mut merged = Vec::with_capacity(events.len());
    for event in events.into_iter().rev() {
        let part = (event.class, event.part.clone());
        let is_on_the_way = event.health == PartHealth::Warning
            && SUMMARY_CLASSES.contains(&event.class)
            && next_health.get(&part) == Some(&PartHealth::Critical);
        if !is_on_the_way {
            next_health.insert(part, event.health);
            merged.push(event);
        }
    }
    merged.reverse();
    merged
}

/// The ids of the system's log services that record hardware faults.
fn log_names_by_preference(vendor: BmcVendor) -> &'static [&'static str] {
    match vendor {
        BmcVendor::Hpe => &["IML"],
        BmcVendor::Lenovo => &["PlatformLog", "StandardLog", "SEL"],
        _ => &["SEL", "SystemEventLog", "Log1", "EventLog", "Log"],
    }
}

/// Reads the first of the `wanted` log services that a system or manager has.
async fn find_log_service(batch: &RequestBatch<'_>, owner: &Value, wanted: &[&str]) -> Result<Option<Value>, BmcError> {
    let links = batch.member_links(&owner["LogServices"]).await?;
    for name in wanted {
        let has_name = |link: &&Value| {
            link["@odata.id"].as_str().is_some_and(|path| last_path_segment(path).eq_ignore_ascii_case(name))
        };
        let link = links.iter().find(has_name);
        if let Some(link) = link
            && let Some(service) = batch.follow_link(link).await?
            && service["ServiceEnabled"] != false
        {
            return Ok(Some(service));
        }
    }
    Ok(None)
}

/// Asks only for the end of a log that is listed oldest first. Entries that change in place need the whole list.
async fn is_log_unchanged(
    batch: &RequestBatch<'_>,
    location: &mut LogLocation,
    mark: &LogMark,
) -> Result<bool, BmcError> {
    let Some((link, total)) =
        location.tail.clone().filter(|_| !location.is_tail_refused && !mark.has_watched_entries())
    else {
        return Ok(false);
    };
    let mut page = match pages::read_page(batch, &link).await {
        Ok(Some(page)) => page,
        Err(why) if !why.is_single_resource_error() => return Err(why),
        // A log that was cleared has no such end either, so only a BMC that does not know `$skip` is not asked again.
        refusal => {
            location.is_tail_refused =
                matches!(refusal, Err(BmcError::Status { status, .. }) if matches!(status.as_u16(), 400 | 501));
            return Ok(false);
        }
    };
    let is_same_size = page.total == total && page.next_link.is_none();
    let Some(newest) = page.entries.last_mut().filter(|_| is_same_size) else { return Ok(false) };
    newest.load(batch).await?;
    Ok(mark.ends_with(newest))
}
