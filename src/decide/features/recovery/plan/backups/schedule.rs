//! Judges a guest's backups by the schedules of its jobs, for the verdict and the recovery status alike.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{JobCalendarEvent, ScheduledBackupJob};
use pitlane_model::rules::RecoveryLimits;
use pitlane_model::time::{Period, Time, age_at, time_after};

use super::jobs::is_job_enabled_on_node;
use super::{BackupStores, LostResources};
use crate::rules::replication::downtime::{NodeDowntime, node_downtimes};
use crate::view::DecisionView;

/// A job takes its guests one after the other, so a run has until the next one to finish, within these bounds.
const RUN_TIME_MIN: Period = Period::hours(2);
const RUN_TIME_MAX: Period = Period::hours(12);
/// A backup that was made by hand stands in for a planned run, but for no longer than this.
const STAND_IN_MAX: Period = Period::hours(24);
/// Proxmox does not repeat a run that maintenance prevented. If the next is further off, somebody has to make a backup.
const MAINTENANCE_DELAY_MAX: Period = Period::hours(24);
/// A job that runs this seldom often has a long queue of guests.
const SELDOM_INTERVAL: Period = Period::hours(6 * 24);
/// A disabled job is not missed while another job backs the guest up about weekly.
const AGE_MAX_WITH_DISABLED_JOB: Period = Period::hours(8 * 24);

/// The jobs that are known to back up one guest to a storage that survives it, and whose backups can be listed.
pub(crate) struct GuestBackupSchedule<'a> {
    jobs: Vec<&'a ScheduledBackupJob>,
    limits: &'a RecoveryLimits,
    node: NodeName,
    view: &'a DecisionView<'a>,
}

/// Why a guest's newest backup is not recent enough.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum OverdueBackup<'a> {
    MissedRun { job: &'a str },
    OlderThanLimit,
}

impl<'a> GuestBackupSchedule<'a> {
    pub(crate) fn new(guest: GuestId, pool: Option<&str>, loss: &LostResources, stores: &BackupStores<'a>) -> Self {
        let mut jobs = Vec::new();
        // On a local storage, a job writes to the guest's own node, and the backup is lost with it.
        for (name, store) in stores.stores.iter().filter(|(_, store)| store.shared) {
            jobs.extend(store.backup_jobs.iter().flatten().filter(|scheduled| {
                is_job_enabled_on_node(&scheduled.job, &loss.node)
                    && scheduled.job.guests.includes(guest, pool)
                    && stores.why_storage_is_lost_with_guest(name, loss).is_none()
                    && stores.why_backups_unlisted(name, guest).is_none()
            }));
        }
        Self { jobs, limits: stores.limits, node: loss.node.clone(), view: stores.view }
    }

    /// `limits.backup_max_age` decides if an operator has changed it, or if no schedule is known.
    pub(crate) fn find_overdue(&self, newest_backup: Time, now: Time) -> Option<OverdueBackup<'a>> {
        let jobs = self.jobs.iter().copied();
        let deadlines = jobs.filter_map(|it| Some((self.deadline_of_job(it, newest_backup, now)?, it.job.id.as_str())));
        if self.limits.backup_max_age == RecoveryLimits::default().backup_max_age
            && let Some((deadline, job)) = deadlines.min()
        {
            return (now > deadline).then_some(OverdueBackup::MissedRun { job });
        }
        let age = Period::mins(age_at(now, newest_backup).as_secs() / 60);
        (age > self.limits.backup_max_age).then_some(OverdueBackup::OlderThanLimit)
    }

    /// A job that adds no backups to its storage. One without any there is judged from the guest's `oldest` backup on.
    pub(crate) fn find_stalled_job(
        &self,
        newest_on: impl Fn(&str) -> Option<Time>,
        oldest: Time,
        now: Time,
    ) -> Option<&'a str> {
        // A single job that stalls shows as an overdue backup. A changed `backup_max_age` replaces the schedules.
        if self.jobs.len() < 2 || self.limits.backup_max_age != RecoveryLimits::default().backup_max_age {
            return None;
        }
        self.jobs.iter().copied().find_map(|scheduled| {
            let newest = newest_on(scheduled.job.storage.as_deref()?).unwrap_or(oldest);
            (now > self.deadline_of_job(scheduled, newest, now)?).then_some(scheduled.job.id.as_str())
        })
    }

    /// Whether a seldom job is late by so little that it may still be working through its guests.
    pub(crate) fn may_still_be_queued(&self, newest_backup: Time, now: Time) -> bool {
        let is_within_grace = |job: &&ScheduledBackupJob| {
            next_backup_deadline(job, newest_backup).is_some_and(|due| now <= time_after(due, RUN_TIME_MAX.0))
        };
        self.longest_gap().is_some_and(|gap| gap >= SELDOM_INTERVAL) && self.jobs.iter().all(is_within_grace)
    }

    /// Whether the guest is so new that its jobs have not had their turn.
    pub(crate) fn is_first_run_awaited(&self, created: Time, now: Time) -> bool {
        let is_new = created <= now && age_at(now, created) <= self.limits.backup_max_age.0;
        is_new && !self.jobs.is_empty() && self.find_overdue(created, now).is_none()
    }

    /// Whether the backup is too old for the enabled jobs to count as a replacement of a disabled one.
    pub(crate) fn needs_disabled_job(&self, newest_backup: Time, now: Time) -> bool {
        age_at(now, newest_backup) > AGE_MAX_WITH_DISABLED_JOB.0.max(self.limits.backup_max_age.0)
    }

    /// Downtimes are looked up only for a late backup, because this runs for every guest.
    fn deadline_of_job(&self, job: &ScheduledBackupJob, newest_backup: Time, now: Time) -> Option<Time> {
        let usual = next_backup_deadline(job, newest_backup)?;
        if now <= usual {
            return Some(usual);
        }
        let downtimes = node_downtimes(self.view).into_iter().filter(|downtime| downtime.node == self.node);
        let extended = downtimes.filter_map(|downtime| deadline_after_downtime(job, newest_backup, &downtime, now));
        Some(extended.fold(usual, Ord::max).min(time_after(usual, MAINTENANCE_DELAY_MAX.0)))
    }

    /// The longest planned time between two backups; `None` if no schedule is known.
    pub(crate) fn longest_gap(&self) -> Option<Period> {
        let events: Vec<_> = self.jobs.iter().filter_map(|job| JobCalendarEvent::parse(&job.schedule)).collect();
        JobCalendarEvent::longest_gap(&events)
    }
}

/// By when the job must have made a newer backup.
fn next_backup_deadline(job: &ScheduledBackupJob, newest_backup: Time) -> Option<Time> {
    let event = JobCalendarEvent::parse(&job.schedule)?;
    let planned = event.next_run_after(newest_backup, job.zone.as_deref())?;
    let interval = age_at(event.next_run_after(planned, job.zone.as_deref())?, planned);
    let due = planned.max(time_after(newest_backup, interval.min(STAND_IN_MAX.0)));
    Some(time_after(due, interval.clamp(RUN_TIME_MIN.0, RUN_TIME_MAX.0)))
}

/// By when the first run after the downtime must have ended; `None` unless the first missed run fell into it.
fn deadline_after_downtime(
    job: &ScheduledBackupJob,
    newest_backup: Time,
    downtime: &NodeDowntime,
    now: Time,
) -> Option<Time> {
    let event = JobCalendarEvent::parse(&job.schedule)?;
    let missed = event.next_run_after(newest_backup, job.zone.as_deref())?;
    let until = downtime.until.unwrap_or(now);
    if !(downtime.since..=until).contains(&missed) {
        return None;
    }
    next_backup_deadline(job, until)
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::CaseId;
    use pitlane_model::observed::{BackupJob, JobGuests};
    use pitlane_model::state::{ClosedCase, StoredState};

    use super::*;
    use crate::fixture::{observed_cluster, test_rules};

    fn scheduled_job(schedule: &str) -> ScheduledBackupJob {
        let guests = JobGuests::Listed([GuestId(7)].into());
        let job = BackupJob { id: schedule.to_owned(), enabled: true, storage: None, node: None, guests };
        ScheduledBackupJob { job, schedule: schedule.to_owned(), zone: Some("Asia/Tokyo".to_owned()) }
    }

    #[test]
    fn a_working_job_does_not_hide_a_stalled_one() {
        let old: Time = "2026-03-27T02:00:00+09:00".parse().expect("a time");
        let now = time_after(old, Period::hours(100).0);
        let state = StoredState::default();
        let seen = observed_cluster();
        let rules = test_rules();
        let view = DecisionView::new(&state, &seen, &rules);
        let mut jobs = ["02:00", "04:00"].map(scheduled_job);
        jobs[0].job.storage = Some("pbs".into());
        jobs[1].job.storage = Some("offsite".into());
        let limits = RecoveryLimits::default();
        let schedule =
            GuestBackupSchedule { jobs: jobs.iter().collect(), limits: &limits, node: "pve1".into(), view: &view };
        assert_eq!(schedule.find_stalled_job(|_| Some(now), old, now), None);
        let only_on_pbs = |store: &str| (store == "pbs").then_some(now);
        assert_eq!(schedule.find_stalled_job(only_on_pbs, old, now), Some("04:00"));
        assert_eq!(schedule.find_stalled_job(only_on_pbs, now, now), None);
        assert_eq!(
            schedule.find_stalled_job(|store| Some(if store == "pbs" { now } else { old }), old, now),
            Some("04:00")
        );
    }

    #[test]
    fn allowances_for_queues_new_guests_and_disabled_jobs_end() {
        let friday: Time = "2026-03-27T02:00:00+09:00".parse().expect("a time");
        let after = |hours: u64| time_after(friday, Period::hours(hours).0);
        let state = StoredState::default();
        let seen = observed_cluster();
        let rules = test_rules();
        let view = DecisionView::new(&state, &seen, &rules);
        let limits = RecoveryLimits::default();
        let jobs = ["fri 02:00", "02:00"].map(scheduled_job);
        let weekly = GuestBackupSchedule { jobs: vec![&jobs[0]], limits: &limits, node: "pve1".into(), view: &view };
        let daily = GuestBackupSchedule { jobs: vec![&jobs[1]], limits: &limits, node: "pve1".into(), view: &view };
        assert_eq!([192, 193].map(|hours| weekly.may_still_be_queued(friday, after(hours))), [true, false]);
        assert!(!daily.may_still_be_queued(friday, after(37)));
        assert_eq!([36, 37].map(|hours| weekly.is_first_run_awaited(friday, after(hours))), [true, false]);
        assert_eq!([192, 193].map(|hours| weekly.needs_disabled_job(friday, after(hours))), [false, true]);
    }

    #[test]
    fn a_backup_is_overdue_once_a_planned_run_has_had_its_time() {
        let friday: Time = "2026-03-27T02:00:00+09:00".parse().expect("a time");
        let state = StoredState::default();
        let seen = observed_cluster();
        let rules = test_rules();
        let view = DecisionView::new(&state, &seen, &rules);
        let missed = |job: &'static str| OverdueBackup::MissedRun { job };
        for (schedules, limit_hours, good_hours, overdue) in [
            ("hourly", 36, 3, missed("hourly")),
            ("02:00", 36, 36, missed("02:00")),
            ("mon..fri 02:00", 36, 84, missed("mon..fri 02:00")),
            ("fri 02:00;sun 02:00", 36, 60, missed("sun 02:00")),
            ("not understood", 36, 36, OverdueBackup::OlderThanLimit),
            ("fri 02:00", 20, 20, OverdueBackup::OlderThanLimit),
        ] {
            let jobs: Vec<_> = schedules.split(';').map(scheduled_job).collect();
            let limits = RecoveryLimits { backup_max_age: Period::hours(limit_hours), ..RecoveryLimits::default() };
            let schedule =
                GuestBackupSchedule { jobs: jobs.iter().collect(), limits: &limits, node: "pve1".into(), view: &view };
            let after = |hours: u64| schedule.find_overdue(friday, time_after(friday, Period::hours(hours).0));
            assert_eq!(after(good_hours), None, "{schedules}");
            assert_eq!(after(good_hours + 1), Some(overdue), "{schedules}");
        }
    }

    #[test]
    fn a_run_during_the_maintenance_of_the_guests_node_is_excused_for_a_day_at_most() {
        let friday: Time = "2026-03-27T02:00:00+09:00".parse().expect("a time");
        let after = |hours: u64| time_after(friday, Period::hours(hours).0);
        let seen = observed_cluster();
        let rules = test_rules();
        let limits = RecoveryLimits::default();
        for (event, node, out_since, back_at, good_hours) in [
            ("02:00", "pve1", 23, 25, 60),
            ("02:00", "pve2", 23, 25, 36),
            ("02:00", "pve1", 26, 28, 36),
            ("hourly", "pve1", 0, 5, 8),
            ("fri 02:00", "pve1", 167, 169, 204),
        ] {
            let case = ClosedCase {
                case: CaseId(1),
                node: node.into(),
                faults: Default::default(),
                closed_at: after(back_at),
                drained_at: None,
                out_since: Some(after(out_since)),
                called_off: false,
            };
            let state = StoredState { past: vec![case], ..StoredState::default() };
            let view = DecisionView::new(&state, &seen, &rules);
            let job = scheduled_job(event);
            let schedule = GuestBackupSchedule { jobs: vec![&job], limits: &limits, node: "pve1".into(), view: &view };
            let is_overdue = |hours: u64| schedule.find_overdue(friday, after(hours)).is_some();
            assert_eq!([good_hours, good_hours + 1].map(is_overdue), [false, true], "{event} {node} {out_since}");
        }
    }
}
