//! What can be wrong with a schedule. The configuration, the web UI and the API all ask here.

use std::time::Duration;

use jiff::civil::{Weekday, date};

use super::super::super::Rules;
use super::super::{ChangeKind, RebootMode, RoundFile, RoundRules, RoundWork};
use super::UpdateSchedule;
use crate::calendar::Calendar;
use crate::rules::MANUAL_POLICY;
use crate::text::words::format_list;
use crate::time::{Period, format_in_days};

/// Every schedule is examined in every turn, and all are stored in one record.
pub const SCHEDULES_MAX: usize = 20;
/// A round's name has 40 characters at most, and the day takes 11 of them.
const NAME_MAX: usize = 29;
const PLAN_AHEAD_MAX: Period = Period::hours(28 * 24);
const REBOOT_DUE_MAX: Period = Period::hours(365 * 24);

/// Checks the name of a schedule.
///
/// # Errors
/// The name cannot be the beginning of a round's name.
pub fn validate_schedule_name(name: &str) -> Result<(), String> {
    let mistakes = RoundFile::new(name, RoundWork::Upgrade).invalid_keys_with_remedies();
    if mistakes.is_empty() && name.len() <= NAME_MAX {
        Ok(())
    } else {
        Err(format!("write a name of up to {NAME_MAX} letters, digits, dots and dashes, such as monthly"))
    }
}

impl Rules {
    /// Whether a saved schedule may have a standing approval. If two people must approve a plan, one of them alone
    /// must not approve all future plans.
    pub fn may_save_standing_approval(&self) -> bool {
        !self.find_policy(&MANUAL_POLICY.into()).is_some_and(|policy| policy.respond.second_person)
    }
}

impl UpdateSchedule {
    /// Every mistake of a schedule that is not in the configuration, as its key and a remedy.
    pub fn mistakes_for_saving(&self, rules: &Rules) -> Vec<(&'static str, String)> {
        let mut mistakes = self.mistakes_with_remedies(&rules.rounds);
        if self.standing_approval.is_some() && !rules.may_save_standing_approval() {
            let remedy = "the policy manual asks for a second person, so a standing approval counts only in the \
                          configuration; put the schedule into updates.schedules, or leave the approval out";
            mistakes.push(("standing_approval", remedy.to_owned()));
        }
        mistakes
    }

    /// Every mistake as its key and a remedy. The key is empty if the schedule as a whole is meant.
    pub fn mistakes_with_remedies(&self, rules: &RoundRules) -> Vec<(&'static str, String)> {
        let mut mistakes = self.mistakes_in_own_keys();
        if !rules.allowed {
            let remedy = "rolling updates need their own SSH key; set hand.work_key \
                          (pitlane init root@NODE --update-key makes it)";
            mistakes.push(("", remedy.to_owned()));
        }
        mistakes.extend(rules.find_precedent_mistake(&self.file).map(|remedy| ("after", remedy)));
        match rules.calendar_for(&self.file) {
            Ok(Some(calendar)) => mistakes.extend(self.mistake_in_window(calendar)),
            Ok(None) => {}
            Err(why) if rules.calendars.is_empty() => mistakes.push(("when", why)),
            Err(why) => {
                let known = format_list(rules.calendars.iter().map(|calendar| &calendar.name));
                mistakes.push(("when", format!("{why}, or write one that exists: {known}")));
            }
        }
        mistakes
    }

    /// The mistakes that can be found without the cluster's configuration.
    pub fn mistakes_in_own_keys(&self) -> Vec<(&'static str, String)> {
        let of_round = self.file.invalid_keys_with_remedies().into_iter().filter(|(key, _)| *key != "round");
        let mut mistakes: Vec<_> = of_round.map(|(key, remedy)| (key, remedy.to_owned())).collect();
        mistakes.extend(validate_schedule_name(self.name()).err().map(|remedy| ("name", remedy)));
        let interval = self.every.as_ref().map_or(PLAN_AHEAD_MAX, super::DayRule::shortest_interval);
        if self.effective_plan_ahead() >= interval {
            let usual = Self { plan_ahead: None, ..self.clone() }.effective_plan_ahead();
            let remedy = format!(
                "a plan must be made after the date before it; write less than {}, such as {}d",
                format_in_days(interval),
                usual.0.as_secs() / (24 * 3600)
            );
            mistakes.push(("plan_ahead", remedy));
        }
        let rules = [
            (
                self.every.is_none() && self.reboot_due.is_none(),
                "every",
                "say when it runs; write for example every: second Tuesday, or reboot_due: 14d",
            ),
            (
                self.every.is_some() && self.reboot_due.is_some(),
                "reboot_due",
                "a schedule has every or reboot_due, not both; write a second schedule for it",
            ),
            (
                self.reboot_due.is_some_and(|due_for| due_for > REBOOT_DUE_MAX),
                "reboot_due",
                "write 365d or less, such as 14d",
            ),
            (
                self.reboot_due.is_some()
                    && self.file.work != RoundWork::Reboot
                    && self.file.reboot_mode() == RebootMode::Never,
                "reboot",
                "the reboot would stay due; write if-needed",
            ),
            (
                self.standing_approval.as_ref().is_some_and(|approval| approval.changes.is_empty()),
                "standing_approval",
                "it covers nothing; write for example changes: [packages, kernel], or leave it out",
            ),
            (self.file.when.is_none(), "when", "a schedule needs a window; name a calendar, such as when: nights"),
        ];
        let broken = rules.into_iter().filter(|(is_broken, ..)| *is_broken);
        mistakes.extend(broken.map(|(_, key, remedy)| (key, remedy.to_owned())));
        mistakes.extend(self.find_work_beyond_approval().map(|remedy| ("standing_approval", remedy)));
        mistakes
    }

    /// Finds a standing approval that lacks a kind of change which every plan of this schedule has.
    fn find_work_beyond_approval(&self) -> Option<String> {
        let approval = self.standing_approval.as_ref().filter(|approval| !approval.changes.is_empty())?;
        let file = &self.file;
        let runs_script = file.work == RoundWork::Script && file.script.is_some();
        let always_reboots = file.work == RoundWork::Reboot || file.reboot_mode() == RebootMode::Always;
        let certain = [runs_script.then_some(ChangeKind::Script), always_reboots.then_some(ChangeKind::Reboot)];
        let missing: Vec<ChangeKind> =
            certain.into_iter().flatten().filter(|kind| !approval.covers_change(*kind)).collect();
        if missing.is_empty() {
            return None;
        }
        let kept = approval.changes.iter().filter(|_| file.work != RoundWork::Reboot);
        let correct: Vec<&str> = kept.chain(&missing).map(|kind| kind.name()).collect();
        Some(format!(
            "it can never approve a plan, because it does not cover this schedule's {}; write changes: [{}]",
            format_list(missing.iter().map(|kind| kind.name())),
            correct.join(", ")
        ))
    }

    /// Judges an ordinary week of the calendar. Single closed days are reported when their time comes.
    fn mistake_in_window(&self, calendar: &Calendar) -> Option<(&'static str, String)> {
        // A calendar of one-off windows has no ordinary week.
        if calendar.open.is_empty() && !calendar.also_open.is_empty() {
            return None;
        }
        let name = &calendar.name;
        let week = longest_stretch_by_weekday(calendar);
        let is_used = |weekday: Weekday| self.every.as_ref().is_none_or(|rule| rule.weekday() == weekday);
        let longest = week.iter().filter(|(weekday, _)| is_used(*weekday)).map(|(_, stretch)| *stretch).max();
        let needed = self.file.assumed_node_duration(true);
        match (longest, &self.every) {
            (Some(longest), _) if longest >= needed => None,
            (Some(longest), _) => Some((
                "when",
                format!(
                    "the window of calendar {name} lasts {}, and a node takes at least {} with its soak; write longer \
                     hours into the calendar, such as from: \"22:00\" and to: \"04:00\"",
                    Period(longest),
                    Period(needed)
                ),
            )),
            (None, Some(rule)) if !week.is_empty() => {
                let days: Vec<String> = week.iter().map(|(weekday, _)| format!("{weekday:?}")).collect();
                let example = rule.to_string().replace(rule.weekday_name(), &days[0]);
                let remedy = format!(
                    "no window of calendar {name} opens on a {}, only on {}; write for example every: {example}",
                    rule.weekday_name(),
                    format_list(&days)
                );
                Some(("every", remedy))
            }
            (None, _) => Some(("when", format!("calendar {name} never opens; name one that does, such as nights"))),
        }
    }
}

/// For each day of the week on which a window opens: for how long the calendar can then stay open.
fn longest_stretch_by_weekday(calendar: &Calendar) -> Vec<(Weekday, Duration)> {
    let ordinary = Calendar {
        zone: crate::calendar::NamedTimeZone::utc(),
        closed: Vec::new(),
        closed_events: Vec::new(),
        also_open: Vec::new(),
        ..calendar.clone()
    };
    let any_monday = date(2024, 1, 1);
    let days = any_monday.series(jiff::Span::new().days(1)).take(7);
    let longest = |day| ordinary.windows_starting_on(day).iter().map(|window| window.longest_stretch).max();
    days.filter_map(|day| Some((day.weekday(), longest(day)?))).collect()
}
