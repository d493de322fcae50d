//! The monthly recovery report, which can be given to a customer. Its types have no field for a node, a storage, a
//! remedy or another customer, so no form of the report can reveal one.

use std::collections::BTreeMap;
use std::fmt;

use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use super::{DataLoss, DataLossOutlook, GuestCard, RecoveryOutlook};
use crate::guest_watch::{MoveSummary, MovedGuest};
use crate::ids::{CustomerId, GuestId};
use crate::recovery::{GuestOutcome, GuestRecoveryInfo, PastRestoreTest, RestoreTest, RestoreTestResult};
use crate::text::words::{format_count, format_list};
use crate::time::{Period, Time, age_at, time_after};

const UNKNOWN_INTERVAL_NOTE: &str = "A data loss marked \"now\" is the age of the newest copy. It grows until the next \
    copy is made, and the time between two copies is not known yet.";

/// A calendar month in one time zone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportMonth {
    /// Such as `2026-11`.
    pub month: String,
    pub time_zone: String,
    pub since: Time,
    /// The first instant of the next month.
    pub until: Time,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MonthlyRecoveryReport {
    pub period: ReportMonth,
    pub made_at: Time,
    /// `None` if the report covers all guests.
    pub customer: Option<CustomerId>,
    pub customer_name: Option<String>,
    /// When the figures in `guests` were true. They are not those of the month.
    pub figures_at: Time,
    pub guests: Vec<ReportedGuest>,
    /// The restore tests that ended in the month, oldest first.
    pub tests: Vec<ReportedTest>,
    /// The outages in which a guest was down at some time in the month.
    pub outages: Vec<ReportedOutage>,
    /// The moves for planned maintenance that ended in the month.
    #[serde(default, skip_serializing_if = "MoveSummary::is_empty")]
    pub moves: MoveSummary,
    /// What the reader must know about the figures, in whole sentences.
    pub notes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedGuest {
    pub guest: GuestId,
    pub name: String,
    pub recovery_time: Option<Period>,
    pub promised_recovery_time: Option<Period>,
    pub recovery_outlook: RecoveryOutlook,
    pub data_loss: DataLoss,
    pub data_loss_outlook: DataLossOutlook,
    /// The newest test, in whichever month; `None` if the guest was never tested.
    pub last_test: Option<ReportedTest>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedTest {
    pub guest: GuestId,
    pub name: String,
    pub at: Time,
    pub result: RestoreTestResult,
    pub restore_time: Option<Period>,
    pub boot_time: Option<Period>,
    /// False if an operator ran the test and reported its result.
    pub automatic: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedOutage {
    pub guest: GuestId,
    pub name: String,
    /// `None` for an outage that an older release recorded.
    pub since: Option<Time>,
    /// When all guests of the outage were back or left out; `None` while it lasts.
    pub ended_at: Option<Time>,
    /// The downtime; `None` if the guest is not back, or was left out of the recovery.
    pub down: Option<Period>,
    /// The recovery time that was promised then.
    pub promised: Option<Period>,
    pub lost: String,
}

/// What a report is made from. The lists may hold more than the month and the customer's guests.
pub struct MonthlyReportInputs<'a> {
    pub period: ReportMonth,
    pub now: Time,
    pub customer: Option<CustomerId>,
    pub customer_name: Option<String>,
    pub read_at: Time,
    pub cards: &'a [GuestCard],
    /// It tells a guest from an earlier one with the same ID, which may have been another customer's.
    pub recovery_info: &'a [GuestRecoveryInfo],
    pub tests: Vec<RestoreTest>,
    /// Each outcome with the time at which its outage ended, oldest first. The time is `None` while the outage lasts.
    pub outcomes: Vec<(Option<Time>, GuestOutcome)>,
    /// Each guest once for each case that has moved it.
    pub moved_guests: Vec<MovedGuest>,
}

impl ReportMonth {
    /// Reads a month such as `2026-11`. Without one, it is the last complete month.
    ///
    /// # Errors
    /// The text is not a month, or that month has not begun.
    pub fn parse_or_previous(text: Option<&str>, now: Time, zone: &TimeZone) -> Result<Self, String> {
        let current = now.to_zoned_datetime(zone.clone()).date().first_of_month();
        let first_day = match text {
            Some(text) => Self::parse_first_day(text),
            None => current.yesterday().ok().map(Date::first_of_month),
        };
        let start_of = |day: Date| day.to_zoned_datetime(zone.clone()).ok().map(|start| start.timestamp());
        let month = first_day.and_then(|day| {
            Some(Self {
                month: day.strftime("%Y-%m").to_string(),
                time_zone: zone.iana_name().unwrap_or("the service's local time").to_owned(),
                since: start_of(day)?,
                until: start_of(day.last_of_month().tomorrow().ok()?)?,
            })
        });
        let example = current.strftime("%Y-%m");
        match month {
            None => Err(format!("{:?} is not a month; write it as {example}", text.unwrap_or_default())),
            Some(month) if month.since > now => Err(format!("{month} has not begun; the current month is {example}")),
            Some(month) => Ok(month),
        }
    }

    pub fn parse_first_day(month: &str) -> Option<Date> {
        let is_plain = month.len() == "2026-11".len() && month.chars().all(|c| c.is_ascii_digit() || c == '-');
        format!("{month}-01").parse().ok().filter(|_| is_plain)
    }

    pub fn contains(&self, at: Time) -> bool {
        (self.since..self.until).contains(&at)
    }

    /// The months in UTC that this month overlaps, as the keys of [`PastRestoreTest`] begin.
    pub fn utc_months(&self) -> Vec<String> {
        let last_second = self.until.checked_sub(jiff::SignedDuration::from_secs(1)).unwrap_or(self.until);
        let format = |at: Time| at.strftime("%Y-%m").to_string();
        let mut months = vec![format(self.since), self.month.clone(), format(last_second)];
        months.dedup();
        months
    }
}

/// Formats the month as `November 2026`.
impl fmt::Display for ReportMonth {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match Self::parse_first_day(&self.month) {
            Some(day) => write!(f, "{}", day.strftime("%B %Y")),
            None => f.write_str(&self.month),
        }
    }
}

impl MonthlyRecoveryReport {
    pub fn new(inputs: MonthlyReportInputs<'_>) -> Self {
        let MonthlyReportInputs { period, now, customer, customer_name, .. } = inputs;
        let is_covered = |card: &&GuestCard| customer.is_none() || card.owner == customer;
        let cards: BTreeMap<_, _> = inputs.cards.iter().filter(is_covered).map(|card| (card.guest, card)).collect();
        let infos: BTreeMap<_, _> = inputs.recovery_info.iter().map(|info| (info.guest, info)).collect();
        let existed = |guest: GuestId, at: Time| infos.get(&guest).is_none_or(|info| Some(at) >= info.created_at);

        // A test can be in the history and also be the guest's newest, so the map drops the second one.
        let tests = inputs.tests.iter().filter(|test| period.contains(test.at) && existed(test.guest, test.at));
        let tests: BTreeMap<_, _> = tests
            .filter_map(|test| Some(((test.at, test.guest), ReportedTest::new(test, cards.get(&test.guest)?))))
            .collect();

        // An outage ends a second time if one of its guests goes down again. The later outcome replaces the earlier.
        let mut outages = BTreeMap::new();
        for (ended_at, outcome) in inputs.outcomes {
            let Some(card) = cards.get(&outcome.guest) else { continue };
            let began = outcome.down_since.or(ended_at).unwrap_or(now);
            let former_names = infos.get(&card.guest).map_or(&[][..], |info| info.history.former_names.as_slice());
            let is_same_guest =
                existed(card.guest, began) && (outcome.name == card.name || former_names.contains(&outcome.name));
            if is_same_guest && began < period.until {
                outages.insert((began, card.guest), ReportedOutage::new(outcome, ended_at));
            }
        }
        outages.retain(|_, outage| outage.down_until().is_none_or(|end| end >= period.since));

        let mut moved_guests = inputs.moved_guests;
        moved_guests.retain_mut(|moved| {
            moved.moves.retain(|one| period.contains(one.arrived_at) && existed(moved.guest, one.arrived_at));
            !moved.moves.is_empty() && cards.contains_key(&moved.guest)
        });

        let mut notes = notes_on_figures(&period, now);
        if cards.values().any(|card| card.data_loss.now.is_some() && card.data_loss.worst.is_none()) {
            notes.push(UNKNOWN_INTERVAL_NOTE.to_owned());
        }
        Self {
            notes,
            guests: cards.values().map(|card| ReportedGuest::new(card)).collect(),
            tests: tests.into_values().collect(),
            outages: outages.into_values().collect(),
            moves: MoveSummary::of_guests(&moved_guests),
            figures_at: inputs.read_at,
            made_at: now,
            period,
            customer,
            customer_name,
        }
    }

    pub fn title(&self) -> String {
        let id = self.customer.as_ref().map(CustomerId::as_str);
        let whose = self.customer_name.as_deref().or(id).unwrap_or("all guests");
        format!("Recovery report for {whose}, {}", self.period)
    }

    /// The main results in whole sentences: first those of the month, then those of today.
    pub fn summary(&self) -> Vec<String> {
        let count_tests = |result: RestoreTestResult| self.tests.iter().filter(|test| test.result == result).count();
        let results = RestoreTestResult::ALL.into_iter().filter(|result| count_tests(*result) > 0);
        let results: Vec<_> = results.map(|result| format!("{} {result}", count_tests(result))).collect();
        let count =
            |matches: &dyn Fn(&ReportedGuest) -> bool| self.guests.iter().filter(|guest| matches(guest)).count();
        let month = &self.period;
        let all = format_count(self.guests.len(), "guest");
        let tested = count(&|guest| self.tests.iter().any(|test| test.guest == guest.guest));
        let mut sentences = vec![match tested {
            0 => format!("No restore test is recorded for {month}."),
            _ => format!("In {month}, {tested} of {all} had a restore test. The results: {}.", results.join("; ")),
        }];
        let late = self.outages.iter().filter(|outage| outage.is_promise_kept() == Some(false)).count();
        sentences.push(match (self.outages.len(), late) {
            (0, _) => format!("No outage of a server or its storage is recorded for these guests in {month}."),
            (outages, 0) => format!("Outages of single guests: {outages}."),
            (outages, late) => format!("Outages of single guests: {outages}. Longer than promised: {late}."),
        });
        sentences.extend(self.moves.to_sentence().map(|moves| format!("For planned maintenance, {moves}")));
        let promised = count(&|guest| guest.promised_recovery_time.is_some());
        let kept = count(&|guest| guest.recovery_outlook == RecoveryOutlook::AsPromised);
        sentences.extend((promised > 0).then(|| {
            format!("Today, {kept} of {} would be back within the promised time.", format_count(promised, "guest"))
        }));
        let promised = count(&|guest| guest.data_loss.promised.is_some());
        let kept = count(&|guest| guest.data_loss_outlook == DataLossOutlook::AsPromised);
        sentences.extend((promised > 0).then(|| {
            format!("Today, {kept} of {} would lose no more data than promised.", format_count(promised, "guest"))
        }));
        let never = count(&|guest| guest.last_test.is_none());
        sentences.extend((never > 0).then(|| format!("Never tested: {never} of {all}.")));
        sentences
    }
}

fn notes_on_figures(period: &ReportMonth, now: Time) -> Vec<String> {
    let mut notes = vec![
        format!(
            "The list of guests, the promises, and each guest's recovery time and data loss are those of the day of \
             this report, not of {period}."
        ),
        "The recovery time is an estimate for the failure of the guest's server. It counts from the start of the \
         recovery, whereas the downtime in an outage counts from the failure."
            .to_owned(),
        "A restore test restores a backup as a separate copy and starts it without a network. It does not check the \
         applications in the guest."
            .to_owned(),
        "An outage is listed, with its whole downtime, in every month in which the guest was down. Planned maintenance \
         and faults inside a guest are not listed."
            .to_owned(),
    ];
    notes.extend((now < period.until).then(|| format!("{period} is not over, so its lists are not complete.")));
    notes.extend((age_at(now, period.since) > PastRestoreTest::KEPT_FOR.0).then(|| {
        let days = PastRestoreTest::KEPT_FOR.0.as_secs() / 86_400;
        format!("Restore tests are kept for {days} days, so some of this month may be missing.")
    }));
    notes
}

impl ReportedGuest {
    fn new(card: &GuestCard) -> Self {
        let recovery_outlook = card.recovery_outlook();
        Self {
            guest: card.guest,
            name: card.name.clone(),
            recovery_time: card.back_in.filter(|_| recovery_outlook != RecoveryOutlook::NoSureWay),
            promised_recovery_time: card.promised,
            recovery_outlook,
            data_loss: card.data_loss,
            data_loss_outlook: card.data_loss_outlook(),
            last_test: card.last_test.as_ref().map(|test| ReportedTest::new(test, card)),
        }
    }
}

impl ReportedTest {
    fn new(test: &RestoreTest, card: &GuestCard) -> Self {
        Self {
            guest: card.guest,
            name: card.name.clone(),
            at: test.at,
            result: test.result(),
            restore_time: test.took,
            boot_time: test.boot_time(),
            automatic: test.automatic.is_some(),
        }
    }

    pub fn describe_result(&self) -> String {
        describe_test_result(self.result, self.automatic)
    }
}

/// The result in words. In a manual test no guest agent answers: an operator sees the copy boot.
pub fn describe_test_result(result: RestoreTestResult, is_automatic: bool) -> String {
    match result {
        RestoreTestResult::Answered if !is_automatic => "restored and booted".to_owned(),
        result => result.to_string(),
    }
}

impl ReportedOutage {
    fn new(outcome: GuestOutcome, ended_at: Option<Time>) -> Self {
        let GuestOutcome { guest, name, down_since: since, down, promised, lost, losses, .. } = outcome;
        // The outcome's text names the lost disks only if the guest's other disks have survived.
        let unnamed: Vec<_> =
            losses.disks.into_iter().map(|disk| disk.key).filter(|key| !lost.contains(key.as_str())).collect();
        let lost = match down {
            // The text is that of a plan which was not carried out.
            None => "not known".to_owned(),
            Some(_) if unnamed.is_empty() => lost,
            Some(_) => format!("{lost}, and all of {}", format_list(&unnamed)),
        };
        Self { guest, name, since, ended_at, down, promised, lost }
    }

    /// When this guest was back or left out, which can be long before the outage ended. `None` while it is down.
    fn down_until(&self) -> Option<Time> {
        let back_at = self.since.zip(self.down).map(|(since, down)| time_after(since, down.0));
        back_at.into_iter().chain(self.ended_at).min()
    }

    /// `None` if nothing was promised, or the guest is still down.
    pub fn is_promise_kept(&self) -> Option<bool> {
        let promised = self.promised.filter(|_| self.down.is_some() || self.ended_at.is_some())?;
        Some(self.down.is_some_and(|down| down <= promised))
    }

    /// The downtime in words. `format_period` writes a duration.
    pub fn describe_downtime(&self, format_period: impl Fn(Period) -> String) -> String {
        match (self.down, self.ended_at) {
            (Some(down), _) if self.is_promise_kept() == Some(false) => format!("{}, late", format_period(down)),
            (Some(down), _) => format_period(down),
            (None, Some(_)) => "not recovered".to_owned(),
            (None, None) => "still down".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_month_follows_the_local_zone_and_defaults_to_the_last_complete_one() {
        let now = "2026-12-31T23:30:00Z".parse().expect("a time");
        let zone = TimeZone::fixed(jiff::tz::offset(1));
        let month = ReportMonth::parse_or_previous(None, now, &zone).expect("a month");
        assert_eq!(
            (month.to_string(), month.since.to_string()),
            ("December 2026".into(), "2026-11-30T23:00:00Z".into())
        );
        assert!(month.contains(month.since) && !month.contains(month.until) && !month.contains(now));
        assert_eq!(month.utc_months(), ["2026-11", "2026-12"]);
        assert!(ReportMonth::parse_or_previous(Some("2027-01"), now, &zone).is_ok());
        for (text, mistake) in [
            ("2027-02", "February 2027 has not begun"),
            ("2026-13", "is not a month; write it as 2027-01"),
            ("2026-1", "is not a month"),
            ("2026-11-03", "is not a month"),
            ("9999-12", "is not a month"),
            ("", "is not a month"),
        ] {
            let answer = ReportMonth::parse_or_previous(Some(text), now, &zone).expect_err(text);
            assert!(answer.contains(mistake), "{text}: {answer}");
        }
    }
}
