//! The demo's schedule, and the scenarios that bring a rolling update into each of its states.

use anyhow::Context;
use jiff::civil::{Date, Weekday};
use jiff::tz::TimeZone;
use pitlane_model::api::demo::DemoOutcome;
use pitlane_model::record::Record as _;
use pitlane_model::request::RequestKind;
use pitlane_model::rounds::RoundRequest;
use pitlane_model::rules::rounds::schedule::UpdateSchedule;
use pitlane_model::time::{Period, Time};
use pitlane_sim::world::software::UpdateFault;
use serde_json::json;

use super::environment::DemoEnvironment;
use super::scenarios::{NotPossible, describe_outcome, not_possible};

const SCHEDULE: &str = "monthly";
/// It leaves time to approve the plan before the week of notice that customers get.
const PLAN_AHEAD: Period = Period::hours(10 * 24);
/// The first plan is made only after the other scenarios, which take up to eight days.
const FIRST_DATE_AFTER_DAYS: i64 = 20;
const PLANNING_SECS_MAX: u64 = 15 * 60;

/// The monthly rule whose first day is the first Tuesday that lies [`FIRST_DATE_AFTER_DAYS`] or more after `today`.
fn choose_day_rule(today: Date) -> Result<String, jiff::Error> {
    let day = today.checked_add(jiff::Span::new().days(FIRST_DATE_AFTER_DAYS - 1))?.nth_weekday(1, Weekday::Tuesday)?;
    let position = ["first", "second", "third", "fourth", "last"][usize::from(day.day().unsigned_abs() - 1) / 7];
    Ok(format!("{position} Tuesday"))
}

impl DemoEnvironment {
    /// Saves the schedule as a user would, so that it can be changed in the web UI. Its standing approval leaves out
    /// the guest that has to be shut down, so its first plan asks.
    pub(super) async fn save_schedule_if_none_exists(&self) -> anyhow::Result<()> {
        let ledger = self.last_turn().state.schedules.clone();
        if !ledger.saved.is_empty() || !ledger.histories.is_empty() {
            return Ok(());
        }
        let schedule: UpdateSchedule = serde_json::from_value(json!({
            "name": SCHEDULE,
            "every": choose_day_rule(self.now().to_zoned_datetime(TimeZone::UTC).date())?,
            "when": "nights",
            "plan_ahead": PLAN_AHEAD,
            "in_place": true,
            "first": {"nodes": 1, "soak": "30m"},
            "soak": "5m",
            "standing_approval": {"changes": ["packages", "kernel", "proxmox"], "downtime": ["restart"]},
        }))
        .context("reading the demo's schedule")?;
        let save = RequestKind::Round(RoundRequest::SaveSchedule { schedule: Box::new(schedule) });
        match self.submit_request(save, "operator".into()).await {
            // A user may have changed the calendar or the policies so that the schedule is refused.
            Err(error) => error.downcast::<NotPossible>().map(drop),
            Ok(_) => Ok(()),
        }
    }

    /// Skips ahead to the next step of a schedule: the plan if there is none yet, and otherwise its date.
    pub(super) async fn skip_to_scheduled_update(&self) -> anyhow::Result<DemoOutcome> {
        let turn = self.last_turn();
        if let Some(round) = &turn.state.round {
            let name = round.name();
            return Err(not_possible(format!(
                "rolling update {name} is not over; wait for it, or pitlane cancel {name}"
            )));
        }
        if let Some(date) = turn.state.upcoming_rounds.first().and_then(|round| round.date) {
            return self.skip_until(date.begins).await;
        }
        let ledger = &turn.state.schedules;
        let planning_times = ledger.saved.values().filter_map(|saved| {
            let begins = ledger.histories.get(saved.schedule.name())?.next_begins?;
            begins.checked_sub(saved.schedule.effective_plan_ahead().0).ok()
        });
        let no_date = || not_possible("no schedule has a date; add one on the page Rolling updates");
        let planning_time = planning_times.min().ok_or_else(no_date)?;
        let skipped = self.skip_until(planning_time).await?;
        if self.now() < planning_time {
            return Ok(skipped);
        }
        let planned = self.run_turns_until(10, PLANNING_SECS_MAX, |turn| {
            let round = turn.state.upcoming_rounds.first()?;
            round.latest_plan().map(|_| (round.name().to_owned(), round.key()))
        });
        let Some((name, key)) = planned.await? else {
            let text = format!("{} The plan is not ready yet.", skipped.text);
            return Ok(describe_outcome(text, "/rounds", &["update schedules"]));
        };
        let text = format!(
            "{} The schedule has planned rolling update {name}.\nIf it restarts customers' containers, it \
             also waits for their answers to its email.",
            skipped.text
        );
        Ok(describe_outcome(
            text,
            &format!("/rounds/{key}"),
            &[&format!("update show {name}"), "demo mails", "demo scheduled-update"],
        ))
    }

    /// When a skip has to stop so that a rolling update does not miss its date, and the name of that update.
    pub(super) fn next_round_date(&self) -> Option<(Time, String)> {
        let turn = self.last_turn();
        let dates =
            turn.state.unfinished_rounds().filter_map(|round| Some((round.date?.begins, round.name().to_owned())));
        dates.filter(|(begins, _)| *begins > self.now()).min()
    }

    pub(super) fn offer_newer_packages(&self) -> DemoOutcome {
        // The time makes each version newer than the one before.
        let version = format!("3.5.4-1+deb13u{}", self.now().strftime("%y%m%d%H%M"));
        for node in self.ports.lock_cluster().nodes.values_mut() {
            node.system.offer_package("openssl", &version);
        }
        let text = format!(
            "The nodes are offered openssl {version}.\nA rolling update that a person has approved asks again. If nothing \
             else is pending, the schedule installs it in place."
        );
        describe_outcome(text, "/rounds", &["update show", "demo scheduled-update"])
    }

    pub(super) fn break_next_installation(&self) -> DemoOutcome {
        for node in self.ports.lock_cluster().nodes.values_mut() {
            node.system.quirks.insert(UpdateFault::JobFails);
        }
        let text = "The next installation fails, and halts its rolling update. A second attempt succeeds.".to_owned();
        describe_outcome(text, "/rounds", &["demo rolling-update", "update show"])
    }

    /// Removes the fault of [`Self::break_next_installation`] once a node has shown it, as an operator would who runs
    /// `dpkg --configure -a`.
    pub(super) fn repair_failed_installation(&self) {
        let turn = self.last_turn();
        if turn.state.cases.iter().any(|case| case.work.as_ref().is_some_and(|work| work.is_stuck())) {
            for node in self.ports.lock_cluster().nodes.values_mut() {
                node.system.quirks.remove(&UpdateFault::JobFails);
                node.system.software.broken.clear();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::rules::rounds::schedule::DayRule;

    use super::*;

    #[test]
    fn the_first_date_of_the_schedule_is_about_three_weeks_away_on_every_day_of_a_year() {
        for today in jiff::civil::date(2027, 1, 1).series(jiff::Span::new().days(1)).take(365) {
            let rule: DayRule = choose_day_rule(today).expect("a day").parse().expect("a rule");
            let days = (rule.days_from(today).next().expect("a date") - today).get_days();
            assert!((20..27).contains(&days), "{today}: {rule} is in {days} days");
        }
    }
}
