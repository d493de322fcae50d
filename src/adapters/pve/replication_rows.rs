//! Converts the replication jobs that a node lists.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{JobCalendarEvent, ReplicationJob, ReplicationRuns};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Period, Time, age_at};

use super::known_fields::ObjectList;
use super::views::is_flag_set;
use super::wire::{PerlInt, ReplicationJobRow};

/// A job of an unknown type is left out, because nothing says that a guest could start from its copy.
pub(super) fn replicas_from_rows(rows: &[ReplicationJobRow]) -> Vec<ReplicationJob> {
    let is_node_busy = rows.iter().any(|row| row.pid.is_some());
    let known = rows.iter().filter(|row| unknown_type_of(row).is_none());
    known.filter_map(|row| replica_from_row(row, is_node_busy)).collect()
}

/// The jobs that decide where a guest may migrate.
///
/// # Errors
/// One of them has an unknown type.
pub(super) fn replicas_of_guest(id: GuestId, rows: &[ReplicationJobRow]) -> Result<Vec<ReplicationJob>, PortError> {
    let is_node_busy = rows.iter().any(|row| row.pid.is_some());
    let mut jobs = Vec::new();
    for row in rows.iter().filter(|row| guest_of(row) == Some(id)) {
        if let Some(kind) = unknown_type_of(row) {
            let why = format!("pitlane does not know the type {kind} of replication job {}; update pitlane", &*row.id);
            return Err(PortError::BadResponse(why));
        }
        jobs.extend(replica_from_row(row, is_node_busy));
    }
    Ok(jobs)
}

fn unknown_type_of(row: &ReplicationJobRow) -> Option<&str> {
    row.kind.as_deref().filter(|kind| !ObjectList::ReplicationJobs.is_known_type(kind))
}

fn guest_of(row: &ReplicationJobRow) -> Option<GuestId> {
    // A job's ID, such as `101-0`, also contains the guest's ID.
    let named = || row.id.split('-').next()?.parse::<u32>().ok();
    row.guest.and_then(|id| u32::try_from(id.0).ok()).or_else(named).map(GuestId)
}

fn replica_from_row(row: &ReplicationJobRow, is_node_busy: bool) -> Option<ReplicationJob> {
    let event = row.schedule.as_deref().and_then(JobCalendarEvent::parse);
    let job = ReplicationJob {
        job: row.id.0.clone(),
        guest: guest_of(row)?,
        target: row.target.as_ref().map(|target| NodeName::from(target.0.as_str())),
        disabled: is_flag_set(row.disable),
        synced: time_unless_zero(row.last_sync),
        failed: row.fail_count.map_or(0, |n| u32::try_from(n.0).unwrap_or(u32::MAX)),
        error: row.error.as_ref().map(|error| error.0.clone()),
        interval: JobCalendarEvent::longest_gap(event.as_slice()),
        runs: ReplicationRuns {
            last_try: time_unless_zero(row.last_try),
            next: time_unless_zero(row.next_sync),
            is_node_busy,
        },
    };
    // After a failure, `next_sync` is the time of a retry and says nothing about the schedule.
    let times = job.runs.next.zip(job.synced).filter(|(next, last)| job.is_enabled_and_synced() && next > last);
    let present_gap = times.map(|(next, last)| Period::rounded_up_to_minutes(age_at(next, last)));
    Some(ReplicationJob { interval: job.interval.or(present_gap), ..job })
}

fn time_unless_zero(seconds: Option<PerlInt>) -> Option<Time> {
    seconds.filter(|at| at.0 > 0).and_then(|at| Time::from_second(at.0).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_has_its_guest_its_runs_and_its_longest_interval() {
        let rows = r#"[{"id":"102-0","last_sync":0,"last_try":600,"next_sync":900,"fail_count":3,"pid":77},
            {"id":"103-0","last_sync":903,"next_sync":1800},
            {"id":"104-0","last_sync":903,"next_sync":1800,"fail_count":1},
            {"id":"105-0","last_sync":903,"next_sync":1800,"schedule":"mon..fri 21:00"}]"#;
        let rows: Vec<ReplicationJobRow> = serde_json::from_str(rows).expect("rows");
        let jobs = replicas_from_rows(&rows);
        assert_eq!((jobs[0].guest, jobs[0].synced, jobs[0].failed), (GuestId(102), None, 3));
        assert_eq!(jobs[0].runs.last_try, Time::from_second(600).ok());
        assert!(jobs[1].runs.is_node_busy);
        let intervals: Vec<_> = jobs.iter().map(|job| job.interval).collect();
        assert_eq!(intervals, [None, Some(Period::mins(15)), None, Some(Period::hours(72))]);
    }

    #[test]
    fn a_job_of_an_unknown_type_is_no_replica_and_makes_only_its_guest_unknown() {
        let rows = r#"[{"id":"102-0","type":"remote","last_sync":903}, {"id":"103-0","type":"local","last_sync":903}]"#;
        let rows: Vec<ReplicationJobRow> = serde_json::from_str(rows).expect("rows");
        let why = replicas_of_guest(GuestId(102), &rows).expect_err("it is unknown");
        assert!(why.message().contains("the type remote of replication job 102-0"), "{why}");
        assert_eq!(replicas_of_guest(GuestId(103), &rows), Ok(replicas_from_rows(&rows)));
    }
}
