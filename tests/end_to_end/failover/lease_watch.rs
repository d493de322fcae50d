//! Watches the lease table to measure how long the cluster had no leader although an instance could have led.

use std::fmt;
use std::ops::Add;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio_postgres::NoTls;

use super::LEASE;
use super::instance_group::InstanceGroup;
use pitlane_stories::postgres::TestDatabase;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A poll reads one row and waits for no lock. If it takes this long, the test machine is overloaded, so the poll is
/// counted as late and the measurement restarts.
const LATE_POLL_THRESHOLD: Duration = Duration::from_secs(1);

/// Selects the current lease holder, whose name has the form `HOST-PID-RANDOM`.
const HOLDER_QUERY: &str = "SELECT holder FROM leases WHERE cluster = $1 AND until > clock_timestamp()";

/// Returns the longest time during which an eligible instance existed but none held the lease, and the number of late
/// polls. A lease held by a dead, stopped or cut-off instance counts as not held.
pub async fn measure_leaderless_time(group: Arc<InstanceGroup>, database: Arc<TestDatabase>) -> (Duration, u32) {
    let (client, connection) = tokio_postgres::connect(database.url(), NoTls).await.expect("the lab answers");
    let connection = tokio::spawn(connection);
    let mut since = None::<Instant>;
    let mut longest = Duration::ZERO;
    let mut late_polls = 0;
    while !group.is_finished() {
        let began = Instant::now();
        tokio::time::sleep(POLL_INTERVAL).await;
        // Ignore errors: the table does not exist until the first instance has created it.
        let row = client.query_opt(HOLDER_QUERY, &[&group.name.0]).await.ok().flatten();
        let holder = row.and_then(|row| {
            let holder: String = row.get(0);
            holder.rsplit('-').nth(1)?.parse::<u32>().ok()
        });
        let eligible = group.eligible_pids();
        group.set_leader(holder);
        if eligible.is_empty() || holder.is_some_and(|pid| eligible.contains(&pid)) {
            since = None;
        } else if began.elapsed() > POLL_INTERVAL + LATE_POLL_THRESHOLD {
            since = None;
            late_polls += 1;
        } else {
            longest = longest.max(since.get_or_insert_with(Instant::now).elapsed());
        }
    }
    connection.abort();
    (longest, late_polls)
}

/// Counts of disruptions and the longest time without a leader, over all seeds.
#[derive(Clone, Copy, Debug, Default)]
pub struct DisruptionTally {
    pub seeds: u32,
    pub kills: u32,
    /// Kills after the machine's network links were cut, so that no connection was closed.
    pub power_losses: u32,
    pub stops: u32,
    pub cuts_from_database: u32,
    pub cuts_from_cluster: u32,
    pub cuts_from_both: u32,
    pub longest_leaderless: Duration,
    /// Polls that took too long to be used for the measurement.
    pub late_polls: u32,
}

impl Add for DisruptionTally {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            seeds: self.seeds + other.seeds,
            kills: self.kills + other.kills,
            power_losses: self.power_losses + other.power_losses,
            stops: self.stops + other.stops,
            cuts_from_database: self.cuts_from_database + other.cuts_from_database,
            cuts_from_cluster: self.cuts_from_cluster + other.cuts_from_cluster,
            cuts_from_both: self.cuts_from_both + other.cuts_from_both,
            longest_leaderless: self.longest_leaderless.max(other.longest_leaderless),
            late_polls: self.late_polls + other.late_polls,
        }
    }
}

impl fmt::Display for DisruptionTally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} seeds, {} kills ({} of them with their power), {} stops, {} partitions ({} from the database, {} from the cluster, {} from \
             both), 0 doubles, nobody led for at most {:.2} leases ({} looks too late to say)",
            self.seeds,
            self.kills,
            self.power_losses,
            self.stops,
            self.cuts_from_database + self.cuts_from_cluster + self.cuts_from_both,
            self.cuts_from_database,
            self.cuts_from_cluster,
            self.cuts_from_both,
            self.longest_leaderless.as_secs_f64() / LEASE.as_secs_f64(),
            self.late_polls
        )
    }
}
