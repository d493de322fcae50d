//! Reads the pages of a log's collection of entries, and puts the entries in the order in which they were written.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

use super::entry::LogEntry;
use crate::bmc::error::BmcError;
use crate::bmc::redfish::http::{LINK_BYTES_MAX, RequestBatch, last_path_segment, parse_resource};

/// The largest logs have 4,096 entries, and Dell's pages have 50.
const PAGES_MAX: usize = 128;
const ENTRIES_MAX: usize = 10_000;
const ID_CHARS_MAX: usize = 64;

/// One member of the collection.
pub(super) struct ListedEntry {
    pub id: String,
    /// `None` while only a link to the entry is known.
    pub entry: Option<LogEntry>,
    path: String,
}

pub(super) struct EntriesPage {
    /// In the BMC's order.
    pub entries: Vec<ListedEntry>,
    /// The number of entries in the whole log, if the BMC gives it.
    pub total: Option<u64>,
    pub next_link: Option<String>,
}

/// The members stay unparsed at first, so that a malformed one hides no other, and a long log takes little memory.
#[derive(Deserialize)]
struct UnparsedPage<'a> {
    #[serde(rename = "Members", borrow, default)]
    members: Option<Vec<&'a RawValue>>,
    #[serde(rename = "Members@odata.count", default)]
    total: Value,
    #[serde(rename = "Members@odata.nextLink", default)]
    next_link: Value,
    #[serde(rename = "@odata.nextLink", default)]
    old_next_link: Value,
    /// iLO 4 has the size of the whole log here, and the number of the next page in `links`.
    #[serde(rename = "Total", default)]
    hpe_total: Value,
    #[serde(rename = "links", default)]
    hpe_links: Value,
}

impl UnparsedPage<'_> {
    fn link_to_next_page(&self, own_link: &str) -> Option<String> {
        let standard = self.next_link.as_str().or(self.old_next_link.as_str()).filter(|link| !link.is_empty());
        standard.map(str::to_owned).or_else(|| {
            let number = self.hpe_links["NextPage"]["page"].as_u64()?;
            Some(format!("{}?page={number}", own_link.split('?').next()?))
        })
    }
}

/// What was read of a log.
pub(super) struct LogListing {
    /// Oldest first.
    pub entries: Vec<ListedEntry>,
    pub total: Option<u64>,
    /// Whether `entries` begins with the log's oldest entry.
    pub is_complete: bool,
    /// The link that returns the end of a log which is listed oldest first.
    pub tail_link: Option<String>,
}

impl ListedEntry {
    /// Returns `None` for a member that has no id or is no object.
    fn from_member(member: &RawValue) -> Option<Self> {
        let resource = parse_resource("", member.get().as_bytes()).ok()?;
        let path = resource["@odata.id"].as_str().filter(|path| path.len() <= LINK_BYTES_MAX).unwrap_or_default();
        let id = match &resource["Id"] {
            Value::String(id) => id.clone(),
            Value::Number(id) => id.to_string(),
            _ => last_path_segment(path).to_owned(),
        };
        let id: String = id.chars().filter(|c| !c.is_control()).take(ID_CHARS_MAX).collect();
        let is_inline =
            path.is_empty() || ["Message", "MessageId", "Created"].iter().any(|name| resource.get(name).is_some());
        let entry = is_inline.then(|| LogEntry::from_resource(&resource));
        (!id.is_empty()).then(|| Self { id, entry, path: if is_inline { String::new() } else { path.to_owned() } })
    }

    /// Returns the entry, and reads it first if the collection has only its link. A missing or malformed entry counts as
    /// one without meaning, so that it does not hold up those behind it.
    pub(super) async fn load(&mut self, batch: &RequestBatch<'_>) -> Result<&LogEntry, BmcError> {
        let entry = match self.entry.take() {
            Some(entry) => entry,
            None => {
                let response = batch.get_unparsed(&self.path).await?;
                let resource = response.and_then(|response| parse_resource(&self.path, response.body()).ok());
                LogEntry::from_resource(&resource.unwrap_or_default())
            }
        };
        Ok(self.entry.insert(entry))
    }

    pub(super) fn fingerprint(&self) -> Option<&str> {
        self.entry.as_ref().map(|entry| entry.fingerprint.as_str())
    }

    /// OpenBMC writes `1700000000_2` for the third entry of a second.
    pub(super) fn sequence_number(&self) -> Option<(u64, u64)> {
        parse_sequence_number(&self.id)
    }
}

pub(super) fn parse_sequence_number(id: &str) -> Option<(u64, u64)> {
    let (major, minor) = id.split_once('_').unwrap_or((id, "0"));
    Some((major.parse().ok()?, minor.parse().ok()?))
}

pub(super) async fn read_page(batch: &RequestBatch<'_>, path: &str) -> Result<Option<EntriesPage>, BmcError> {
    let Some(response) = batch.get_unparsed(path).await? else { return Ok(None) };
    let text = String::from_utf8_lossy(response.body());
    let page: UnparsedPage = serde_json::from_str(&text)
        .map_err(|e| BmcError::BadResponse(format!("{path} is no list of log entries: {e}")))?;
    if page.members.is_none() && page.total != 0 {
        return Err(BmcError::BadResponse(format!("{path} is no list of log entries: it has no members")));
    }
    let total = page.hpe_total.as_u64().or(page.total.as_u64());
    let next_link = page.link_to_next_page(path);
    let members = page.members.unwrap_or_default();
    if members.len() > ENTRIES_MAX {
        return Err(too_many_entries_error());
    }
    Ok(Some(EntriesPage {
        entries: members.into_iter().filter_map(ListedEntry::from_member).collect(),
        total,
        next_link,
    }))
}

fn too_many_entries_error() -> BmcError {
    BmcError::BadResponse(format!("its event log has more than {ENTRIES_MAX} entries"))
}

/// Reads the log at `path`. If it is listed newest first, reading stops after the page with an entry that `is_far_enough`
/// accepts. Returns `None` if there is no such log.
pub(super) async fn read_listing(
    batch: &RequestBatch<'_>,
    path: &str,
    is_far_enough: impl Fn(&ListedEntry) -> bool,
) -> Result<Option<LogListing>, BmcError> {
    let Some(mut page) = read_page(batch, path).await? else { return Ok(None) };
    let total = page.total;
    let mut entries = Vec::<ListedEntry>::new();
    let mut seen = BTreeSet::new();
    let mut last_link = None;
    for pages_read in 1.. {
        let before = entries.len();
        // Pages overlap if an entry is written between two requests.
        entries.extend(
            page.entries.into_iter().filter(|it| seen.insert((it.id.clone(), it.fingerprint().map(str::to_owned)))),
        );
        if entries.len() > ENTRIES_MAX {
            return Err(too_many_entries_error());
        }
        let Some(next) = page.next_link else { break };
        if is_newest_first(&entries) && entries[before..].iter().any(&is_far_enough) {
            entries.reverse();
            return Ok(Some(LogListing { entries, total, is_complete: false, tail_link: None }));
        }
        let has_all = total.is_some_and(|total| entries.len() as u64 >= total);
        if entries.len() == before {
            if has_all || total.is_none() {
                break;
            }
            return Err(BmcError::BadResponse("the pages of its event log repeat".to_owned()));
        }
        if pages_read == PAGES_MAX {
            return Err(BmcError::BadResponse(format!("its event log has more than {PAGES_MAX} pages")));
        }
        page = match read_page(batch, &next).await {
            Ok(Some(page)) => page,
            // Some BMCs link to a page behind the last one, and refuse it.
            Ok(None) if has_all || total.is_none() => break,
            // Taken for the whole log, the pages so far would make the old entries behind them look new later.
            Ok(None) => return Err(BmcError::BadResponse("a page of its event log is not there".to_owned())),
            Err(why) if has_all && why.is_single_resource_error() => break,
            Err(why) => return Err(why),
        };
        if !page.entries.is_empty() {
            last_link = Some(next);
        }
    }
    let is_reordered = sort_oldest_first(&mut entries);
    let skip_link = || format!("{path}?$skip={}", entries.len() - 1);
    let tail_link = (!is_reordered && entries.len() > 1).then(|| last_link.unwrap_or_else(skip_link));
    Ok(Some(LogListing { entries, total, is_complete: true, tail_link }))
}

/// Compares each entry with the next, by id or else by time. Returns how often the next is newer, and how often older.
fn count_steps(entries: &[ListedEntry]) -> (usize, usize) {
    let created = |listed: &ListedEntry| listed.entry.as_ref()?.created;
    let steps = entries.windows(2).filter_map(|pair| match (pair[0].sequence_number(), pair[1].sequence_number()) {
        (Some(this), Some(next)) => Some(next.cmp(&this)),
        _ => Some(created(&pair[1])?.cmp(&created(&pair[0])?)),
    });
    steps.fold((0, 0), |(newer, older), step| (newer + usize::from(step.is_gt()), older + usize::from(step.is_lt())))
}

/// The majority decides, because ids start again at 1 and clocks are set back.
fn is_newest_first(entries: &[ListedEntry]) -> bool {
    let (newer, older) = count_steps(entries);
    older > newer
}

/// Returns whether the order changed.
fn sort_oldest_first(entries: &mut [ListedEntry]) -> bool {
    let was_newest_first = is_newest_first(entries);
    if was_newest_first {
        entries.reverse();
    }
    // OpenBMC sorts ids as text: 1, 10, 11, 2. One step back is something else: ids that started again at 1.
    let (_, steps_back) = count_steps(entries);
    let is_sorted_as_text = entries.is_sorted_by_key(|listed| listed.id.clone());
    let is_shuffled = (steps_back > 1 || (steps_back == 1 && is_sorted_as_text))
        && entries.iter().all(|listed| listed.sequence_number().is_some());
    if is_shuffled {
        entries.sort_by_key(ListedEntry::sequence_number);
    }
    was_newest_first || is_shuffled
}
