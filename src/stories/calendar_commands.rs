//! Script commands about the hours at which work may start.
//!
//! - `begins 2026-03-28T22:50:00Z`: the story's start time; write it directly after `nodes`.
//! - `when staffed Europe/Berlin mon-fri 07:00-17:00`: sets the calendar of every policy.
//! - `closed 2026-12-24 Christmas`: a day on which the calendar stays closed.
//! - `also-open 2026-11-28 22:00-04:00`
//! - `critical-does-not-wait`: adds a policy without a calendar for critical fan alarms.

use pitlane_model::calendar::{Calendar, ClosedDays, Day, ExtraWindow, OpeningHours, WeeklyWindow};
use pitlane_model::rules::Rules;

const WEEKDAYS: [(&str, Day); 7] = [
    ("mon", Day::Mon),
    ("tue", Day::Tue),
    ("wed", Day::Wed),
    ("thu", Day::Thu),
    ("fri", Day::Fri),
    ("sat", Day::Sat),
    ("sun", Day::Sun),
];

/// Returns `None` if the line is not a calendar command.
pub(crate) fn apply_calendar_command(words: &[&str], rules: &mut Rules) -> Option<Result<(), String>> {
    match words {
        ["when", "any"] => {
            rules.policies.iter_mut().for_each(|policy| policy.respond.when = None);
            Some(Ok(()))
        }
        ["when", name, zone, days, hours] => Some(set_calendar(name, zone, days, hours, rules)),
        ["closed", day, why] => Some(change_calendars(rules, |calendar| {
            let day = day.parse()?;
            calendar.closed.push(ClosedDays { day, until: day, why: Some((*why).to_owned()) });
            Ok(())
        })),
        ["also-open", day, hours] => Some(change_calendars(rules, |calendar| {
            calendar.also_open.push(ExtraWindow { day: day.parse()?, hours: parse_hours(hours)?, why: None });
            Ok(())
        })),
        ["critical-does-not-wait"] => Some(add_critical_fan_policy(rules)),
        _ => None,
    }
}

fn set_calendar(name: &str, zone: &str, days: &str, hours: &str, rules: &mut Rules) -> Result<(), String> {
    let at =
        |word: &str| WEEKDAYS.iter().position(|(name, _)| *name == word).ok_or_else(|| format!("{word} is no day"));
    let (first, last) = days.split_once('-').unwrap_or((days, days));
    let days = WEEKDAYS[at(first)?..=at(last)?].iter().map(|(_, day)| *day).collect();
    let calendar = Calendar {
        name: name.into(),
        closed_events: Vec::new(),
        zone: zone.parse()?,
        open: vec![WeeklyWindow { days, hours: parse_hours(hours)? }],
        closed: Vec::new(),
        also_open: Vec::new(),
    };
    rules.policies.iter_mut().for_each(|policy| policy.respond.when = Some(calendar.clone()));
    Ok(())
}

fn parse_hours(text: &str) -> Result<OpeningHours, String> {
    let (from, to) = text.split_once('-').ok_or("from-to")?;
    Ok(OpeningHours { from: from.parse()?, to: to.parse()? })
}

fn change_calendars(rules: &mut Rules, how: impl Fn(&mut Calendar) -> Result<(), String>) -> Result<(), String> {
    rules.policies.iter_mut().filter_map(|policy| policy.respond.when.as_mut()).try_for_each(how)
}

/// Follows the documented pattern: two policies for one alarm class, with the narrower one first.
fn add_critical_fan_policy(rules: &mut Rules) -> Result<(), String> {
    let at = rules.policies.iter().position(|p| p.name.as_str() == "fan").ok_or("no policy fan")?;
    let mut policy = rules.policies[at].clone();
    policy.name = "fan-critical".into();
    policy.matchers = vec![
        "alarm_class=\"fan\"".parse().map_err(|why| format!("{why}"))?,
        "severity=\"critical\"".parse().map_err(|why| format!("{why}"))?,
    ];
    policy.respond.when = None;
    rules.policies.insert(at, policy);
    Ok(())
}
