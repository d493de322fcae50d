//! A backup job that is bound to a node takes only the guests that are there when it runs. An update or work with a date
//! waits for that run, if it can still begin afterwards. A repair, or a drain that a person wants now, goes ahead.

use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{JobCalendarEvent, ScheduledBackupJob};
use pitlane_model::plan::Plan;
use pitlane_model::rounds::Round;
use pitlane_model::rules::Policy;
use pitlane_model::time::{Time, age_at, time_after};
use pitlane_model::wait::BackupWait;

use super::context::CheckContext;
use super::window::next_opening_and_wait;
use crate::rules::drain_plan::is_left_out_of_backups_on;
use crate::view::{DecisionView, LastReading, Reading};

/// Proxmox's scheduler looks for due jobs once a minute. The job's task holds the drain up from then on.
const TASK_APPEARS_WITHIN: Duration = Duration::from_secs(120);
/// What a run is taken to last, when pitlane judges whether the work could begin after it.
const ASSUMED_RUN_TIME: Duration = Duration::from_secs(30 * 60);

pub(super) fn list_runs_during_work(context: &CheckContext, policy: &Policy) -> Vec<BackupWait> {
    let view = context.view;
    let plan = context.plan_result().if_known("the verdict refuses without a plan").map(|planned| &planned.plan);
    let survey = view.node_survey(context.node).if_known("the check is unknown without it");
    let stores = survey.and_then(|survey| survey.stores.last_known("the check warns that backups are unseen"));
    let Some((plan, stores)) = plan.zip(stores) else { return Vec::new() };
    let jobs = stores.values().flat_map(|store| store.backup_jobs.iter().flatten());
    let jobs: Vec<&ScheduledBackupJob> = jobs.filter(|scheduled| scheduled.job.enabled).collect();

    let timing = WorkTiming::of_case(context.case, policy, view);
    let mut found = Vec::new();
    for bound in jobs.iter().filter(|scheduled| scheduled.job.node.as_ref() == Some(context.node)) {
        let guests = list_guests_left_out(bound, &jobs, plan, view);
        let Some(at) = timing.find_run_during_work(bound, timing.begins).filter(|_| !guests.is_empty()) else {
            continue;
        };

        let job = bound.job.id.clone();
        if !timing.can_begin_after_run(bound, at, view) {
            found.push(BackupWait::BoundJobMissed { job, at, guests });
        } else if timing.begins <= view.now {
            found.push(BackupWait::BoundJobDue { job, at });
        }
    }
    found
}

/// The job's guests that go to a node on which no job takes them.
fn list_guests_left_out(
    bound: &ScheduledBackupJob,
    jobs: &[&ScheduledBackupJob],
    plan: &Plan,
    view: &DecisionView,
) -> Vec<GuestId> {
    let ours = plan.moves.iter().filter(|planned| planned.from.is_none()).map(|planned| (planned.guest, &planned.to));
    let by_ha = plan.ha.iter().flat_map(|(id, nodes)| nodes.iter().map(|node| (*id, node)));
    let left_out = ours.chain(by_ha).filter(|(id, to)| is_left_out_of_backups_on(*id, to, bound, jobs, view));
    let mut guests: Vec<GuestId> = left_out.map(|(id, _)| id).collect();
    guests.sort_unstable();
    guests.dedup();
    guests
}

struct WorkTiming<'a> {
    case: Option<&'a Case>,
    round: Option<&'a Round>,
    begins: Time,
    lasts: Duration,
}

impl<'a> WorkTiming<'a> {
    fn of_case(case: Option<&'a Case>, policy: &Policy, view: &DecisionView<'a>) -> Self {
        let round = view.state.round.as_ref().filter(|_| case.is_some_and(Case::belongs_to_round));
        let date = case.and_then(|case| case.schedule.pending_date());
        let of_update = round.zip(case).and_then(|(round, case)| {
            Some(round.expected_node_duration(round.nodes.iter().find(|entry| entry.node == case.node)?))
        });
        let announced = date.map(|date| age_at(date.ends, date.begins));

        let begins = date.map_or(view.now, |date| date.begins.max(view.now));
        Self { case, round, begins, lasts: of_update.or(announced).unwrap_or(policy.respond.time_box.0) }
    }

    fn find_run_during_work(&self, job: &ScheduledBackupJob, begins: Time) -> Option<Time> {
        let event = JobCalendarEvent::parse(&job.schedule)?;
        let run = event.next_run_after(begins - TASK_APPEARS_WITHIN, job.zone.as_deref())?;
        (run < time_after(begins, self.lasts)).then_some(run)
    }

    /// Waiting must neither cost the work its date, nor lead to the job's next run.
    fn can_begin_after_run(&self, job: &ScheduledBackupJob, run: Time, view: &DecisionView) -> bool {
        let Some(case) = self.case.filter(|case| case.faults.is_empty() && case.owed.is_settled()) else {
            return false;
        };
        let mut begins = time_after(run, ASSUMED_RUN_TIME);

        let keeps_date = match (case.schedule.pending_date(), self.round) {
            (Some(date), _) => !date.is_missed(begins),
            (None, Some(round)) => {
                let calendar =
                    view.rules.rounds.calendar_for(&round.file).if_known("the update waits for it").flatten();
                if let Some((opens, _)) = calendar.and_then(|it| next_opening_and_wait(it, self.lasts, begins)) {
                    begins = opens;
                }
                round.has_begun() || round.date.is_none_or(|date| begins <= date.begin_by)
            }
            (None, None) => false,
        };
        keeps_date && self.find_run_during_work(job, begins).is_none()
    }
}
