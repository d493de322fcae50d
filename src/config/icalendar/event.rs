//! Reads the days of one iCalendar event.

use std::collections::{BTreeMap, BTreeSet};

use jiff::ToSpan as _;
use jiff::civil::{Date, DateTime};
use pitlane_model::calendar::{AllDayEvent, RepeatRule};

use super::revisions::CurrentEvent;
use super::rule::{INVALID_RULE, may_repeat_within_a_day, parse_repeat_rule};
use super::times::BAD_DATE;
use super::timing::EventTiming;
use super::{EventUse, Property, RawComponent, today};

/// The most dates that an event may add to or remove from its rule.
const LISTED_DATES_MAX: usize = 2000;
/// For so many days, from a year ago on, each occurrence of a series is worked out by itself.
const EXACT_DAYS: usize = 3660;

/// The days of a series from `first` to `last`, which have the same timing.
struct SeriesPart {
    first: Date,
    last: Date,
    timing: EventTiming,
}

/// Returns the event's occurrences, of which a series is one.
///
/// # Errors
/// Why the event cannot be read.
pub(super) fn read_event(event: &CurrentEvent, usage: EventUse) -> Result<Vec<AllDayEvent>, &'static str> {
    let CurrentEvent { raw, changes } = event;
    if raw.name == "VFREEBUSY" {
        return Err("it is a list of free and busy times; export events");
    }
    let timing = EventTiming::from_event(raw, usage)?;
    if raw.is_change() {
        // It is one occurrence, even if it has a copy of its series' rule.
        return Ok(vec![timing.days_touched(timing.start)?]);
    }
    if raw.value("EXRULE").is_some() {
        return Err("its series is changed by EXRULE; export single events");
    }

    let changed = changes.iter().filter_map(|change| change.property("RECURRENCE-ID"));
    let removed = read_days(&timing, raw.properties_named("EXDATE").chain(changed))?;
    if removed.len() + raw.properties_named("RDATE").flat_map(Property::items).count() > LISTED_DATES_MAX {
        return Err("it lists more than 2,000 dates");
    }
    let mut occurrences = Vec::new();
    for part in split_series(&timing, changes, usage)? {
        occurrences.extend(part.read_listed_occurrences(raw, &removed)?);
        for rule in raw.properties_named("RRULE") {
            occurrences.extend(part.read_repetitions(read_rule(&timing, rule)?, &removed)?);
        }
    }
    Ok(occurrences)
}

/// Whether `change` is left over from an occurrence that was deleted, or that only an earlier revision of the series
/// had. In doubt it is not, so that its days stay closed.
pub(super) fn is_change_obsolete(change: &RawComponent, series: &RawComponent, usage: EventUse) -> bool {
    let judge = || -> Result<bool, &'static str> {
        let timing = EventTiming::from_event(series, usage)?;
        let id = change.property("RECURRENCE-ID").ok_or(BAD_DATE)?;
        let day = timing.read_start(&id.value, id)?.date();
        if id.parameter("RANGE").is_none() && read_days(&timing, series.properties_named("EXDATE"))?.contains(&day) {
            return Ok(true);
        }

        let is_copy_of_earlier_series = change.value("RRULE").is_some() && change.sequence() < series.sequence();
        if !is_copy_of_earlier_series {
            return Ok(false);
        }
        let listed = read_days(&timing, series.properties_named("DTSTART").chain(series.properties_named("RDATE")))?;
        let rules = series.properties_named("RRULE").map(|rule| read_rule(&timing, rule));
        Ok(!listed.contains(&day) && !rules.collect::<Result<Vec<_>, _>>()?.iter().any(|rule| rule.includes(day)))
    };
    judge() == Ok(true)
}

fn read_days<'a>(
    timing: &EventTiming,
    lists: impl Iterator<Item = &'a Property>,
) -> Result<BTreeSet<Date>, &'static str> {
    let starts = lists.flat_map(|list| list.items().map(move |text| timing.read_start(text, list)));
    starts.map(|start| start.map(DateTime::date)).collect()
}

fn read_rule(timing: &EventTiming, property: &Property) -> Result<RepeatRule, &'static str> {
    let (mut rule, until) = parse_repeat_rule(&property.value, timing.start.date()).ok_or(INVALID_RULE)?;
    if let Some(until) = until {
        let until = timing.read_start(&until, property)?;
        let has_last_day = until.time() >= timing.start.time() || may_repeat_within_a_day(&property.value);
        let last = if has_last_day { until.date() } else { until.date().yesterday().map_err(|_| BAD_DATE)? };
        rule.until = Some(last.max(rule.first));
    }
    Ok(rule)
}

/// Splits the series at each change that also applies to all later occurrences. A cancelled part is left out.
fn split_series(
    timing: &EventTiming,
    changes: &[&RawComponent],
    usage: EventUse,
) -> Result<Vec<SeriesPart>, &'static str> {
    let mut timings = BTreeMap::from([(Date::MIN, Some(timing.clone()))]);
    for change in changes {
        let Some(id) = change.property("RECURRENCE-ID") else { continue };
        let Some(range) = id.parameter("RANGE") else { continue };
        if !range.eq_ignore_ascii_case("THISANDFUTURE") {
            return Err("a change of its series has a RANGE other than THISANDFUTURE; export single events");
        }
        let planned = timing.read_start(&id.value, id)?;
        let changed =
            (!change.is_cancelled()).then(|| timing.changed_like(&EventTiming::from_event(change, usage)?, planned));
        timings.insert(planned.date(), changed.transpose()?);
    }

    let mut parts = Vec::new();
    let mut last = Date::MAX;
    for (first, timing) in timings.into_iter().rev() {
        parts.extend(timing.map(|timing| SeriesPart { first, last, timing }));
        last = first.saturating_sub(1.day());
    }
    Ok(parts)
}

impl SeriesPart {
    /// The occurrences that no rule gives: those of `RDATE`, and the only one of an event without a rule.
    fn read_listed_occurrences(
        &self,
        raw: &RawComponent,
        removed: &BTreeSet<Date>,
    ) -> Result<Vec<AllDayEvent>, &'static str> {
        let only = raw.property("DTSTART").filter(|_| raw.value("RRULE").is_none());
        let mut occurrences = Vec::new();
        for list in only.into_iter().chain(raw.properties_named("RDATE")) {
            for text in list.items() {
                let start = if list.name == "RDATE" { self.timing.read_start(text, list)? } else { self.timing.start };
                if !(self.first..=self.last).contains(&start.date()) || removed.contains(&start.date()) {
                    continue;
                }
                occurrences.push(match text.split_once('/') {
                    Some((_, end)) => self.timing.with_end(start, end, list)?.days_touched(start)?,
                    None => self.timing.days_touched(start)?,
                });
            }
        }
        Ok(occurrences)
    }

    /// Summer time may let the occurrences touch different days. Then there is one series for each way, which leaves
    /// out the days of the others. Beyond [`EXACT_DAYS`], an occurrence covers the days of all.
    fn read_repetitions(
        &self,
        mut rule: RepeatRule,
        removed: &BTreeSet<Date>,
    ) -> Result<Vec<AllDayEvent>, &'static str> {
        rule.first = rule.first.max(self.first);
        if self.last < Date::MAX {
            rule.until = Some(rule.until.map_or(self.last, |until| until.min(self.last)));
        }
        if rule.until.is_some_and(|until| until < rule.first) {
            return Ok(Vec::new());
        }

        let exact_days = rule.first.max(today().saturating_sub(1.year())).series(1.day()).take(EXACT_DAYS);
        let exact_days =
            exact_days.take_while(|day| self.timing.has_zone() && rule.until.is_none_or(|last| *day <= last));
        let mut days_by_extent = BTreeMap::<_, Vec<Date>>::new();
        for day in exact_days.filter(|day| rule.includes(*day)).chain([rule.first]) {
            let touched = self.timing.days_touched(self.timing.start_on(day))?;
            if touched.days > 366 {
                return Err("it repeats, and lasts longer than a year");
            }
            days_by_extent.entry(((touched.begins - day).get_days(), touched.days)).or_default().push(day);
        }

        let series = days_by_extent.keys().map(|extent @ (shift, days)| {
            let of_others = days_by_extent.iter().filter(|(other, _)| *other != extent).flat_map(|(_, days)| days);
            AllDayEvent {
                title: self.timing.title.clone(),
                begins: rule.first.saturating_add(shift.days()),
                days: *days,
                repeats: Some(rule.clone()),
                except: removed.iter().chain(of_others).copied().collect(),
            }
        });
        Ok(series.collect())
    }
}
