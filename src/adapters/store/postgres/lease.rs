//! Leases, one row per cluster. Only the database's clock decides whether a lease has expired. The holder measures the
//! lease's duration from just before it sent its request. It therefore always stops before the database considers the
//! lease expired. See `docs/development/decisions/leases.md`.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime};

use async_trait::async_trait;
use pitlane_model::ids::ClusterName;
use pitlane_model::locks::MutexExt;
use pitlane_model::seen::PortError;
use pitlane_ports::{FencingToken, Lease, LeaseCheck, LeaseHolder, LeasePort, RenewalResult};

use super::conn::{BEGIN_READ, BEGIN_WRITE, PostgresConnection, TransactionError};
use super::pool::{ConnectionPool, attempt};
use super::schema::{OLDEST_READER_OF_DECISIONS, SCHEMA_VERSION};
use crate::store::error::StoreError;
use crate::store::sql::{SqlQuery, SqlRow, query};

/// The timeout of one lease request. An unanswered renewal must leave time to retry before the lease expires.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// The holder stops using a lease this long before it expires, to allow for clock drift and replies in transit. The
/// margin is at most a seventh of the lease's duration.
const EXPIRY_MARGIN: Duration = Duration::from_secs(2);

/// Acquires leases. It has its own connections, so that a front end reading a long journal cannot delay a renewal.
pub struct PostgresLeases {
    pub(super) pool: Arc<ConnectionPool>,
    pub(super) holder: String,
    pub(super) duration: Duration,
}

struct HeldLease {
    pool: Arc<ConnectionPool>,
    cluster: ClusterName,
    fence: FencingToken,
    duration: Duration,
    /// When the lease ends, or `None` once it is lost or released.
    until: Mutex<Option<LeaseDeadline>>,
}

/// When the lease ends, by the monotonic clock and by the wall clock, which also advances during suspend. The earlier
/// end applies.
#[derive(Clone, Copy)]
struct LeaseDeadline {
    monotonic: Instant,
    wall: SystemTime,
}

impl LeaseDeadline {
    /// Computes when the holder must stop. `sent_at` must be read before the lease request goes to the database.
    fn from_request_time(sent_at: (Instant, SystemTime), lease_duration: Duration) -> Self {
        let good = lease_duration.saturating_sub(EXPIRY_MARGIN.min(lease_duration / 7));
        Self { monotonic: sent_at.0 + good, wall: sent_at.1 + good }
    }

    fn time_left(self, now: (Instant, SystemTime)) -> Duration {
        let wall = self.wall.duration_since(now.1).unwrap_or_default();
        self.monotonic.saturating_duration_since(now.0).min(wall)
    }
}

fn monotonic_and_wall_clock_now() -> (Instant, SystemTime) {
    (Instant::now(), SystemTime::now())
}

#[async_trait]
impl LeasePort for PostgresLeases {
    async fn try_acquire_lease(&self, cluster: &ClusterName) -> Result<Option<Arc<dyn Lease>>, PortError> {
        let pool = &self.pool;
        let doing = "asking for a lease";
        let mut sent = monotonic_and_wall_clock_now();
        let term = attempt!(pool, REQUEST_TIMEOUT, doing, conn => {
            sent = monotonic_and_wall_clock_now();
            try_acquire_lease_term(conn, cluster, &self.holder, self.duration)
        })?;
        Ok(term.map(|term| {
            Arc::new(HeldLease {
                pool: Arc::clone(&self.pool),
                cluster: cluster.clone(),
                fence: FencingToken { holder: self.holder.clone(), term },
                duration: self.duration,
                until: Mutex::new(Some(LeaseDeadline::from_request_time(sent, self.duration))),
            }) as Arc<dyn Lease>
        }))
    }

    async fn list_holders(&self) -> Result<Vec<LeaseHolder>, PortError> {
        let pool = &self.pool;
        let doing = "reading the leases";
        Ok(attempt!(pool, REQUEST_TIMEOUT, doing, conn => load_lease_holders(conn))?)
    }

    fn lease_duration(&self) -> Duration {
        self.duration
    }
}

impl LeaseCheck for HeldLease {
    fn fencing_token(&self) -> Option<FencingToken> {
        (!self.time_left().is_zero()).then(|| self.fence.clone())
    }

    fn time_left(&self) -> Duration {
        self.until
            .lock_ignoring_poison()
            .map_or(Duration::ZERO, |until| until.time_left(monotonic_and_wall_clock_now()))
    }
}

#[async_trait]
impl Lease for HeldLease {
    async fn renew(&self) -> Result<RenewalResult, PortError> {
        // A lease that has expired by the local clock counts as lost, even if the database still shows it as held.
        // Other code may already have acted on the expiry.
        if self.time_left().is_zero() {
            self.set_deadline(None);
            return Ok(RenewalResult::Lost);
        }
        let pool = &self.pool;
        let doing = "renewing a lease";
        let mut sent = monotonic_and_wall_clock_now();
        let still = attempt!(pool, REQUEST_TIMEOUT, doing, conn => {
            sent = monotonic_and_wall_clock_now();
            try_renew_lease(conn, &self.cluster, &self.fence, self.duration)
        });
        match still {
            Ok(true) if !self.time_left().is_zero() => {
                self.set_deadline(Some(LeaseDeadline::from_request_time(sent, self.duration)));
                Ok(RenewalResult::Held)
            }
            Ok(_) => {
                self.set_deadline(None);
                Ok(RenewalResult::Lost)
            }
            Err(error @ StoreError::NewerDatabase { .. }) => {
                self.set_deadline(None);
                Err(error.into())
            }
            Err(error) => Err(error.into()),
        }
    }

    async fn release_lease(&self) -> Result<(), PortError> {
        self.set_deadline(None);
        let pool = &self.pool;
        let doing = "releasing a lease";
        Ok(attempt!(pool, REQUEST_TIMEOUT, doing, conn => release_lease(conn, &self.cluster, &self.fence))?)
    }
}

impl HeldLease {
    fn set_deadline(&self, until: Option<LeaseDeadline>) {
        *self.until.lock_ignoring_poison() = until;
    }
}

const SELECT_SCHEMA_VERSION: &str = "SELECT version, oldest_reader FROM schema WHERE one = 1";

fn to_millis(lease_duration: Duration) -> i64 {
    i64::try_from(lease_duration.as_millis()).unwrap_or(i64::MAX)
}

async fn try_acquire_lease_term(
    conn: &PostgresConnection,
    cluster: &ClusterName,
    holder: &str,
    lease_duration: Duration,
) -> Result<Option<u64>, TransactionError> {
    let taking = query!(
        "INSERT INTO leases (cluster, holder, term, until)
         SELECT ?1, ?2, 1, now() + ?3 * INTERVAL '1 millisecond' FROM schema WHERE one = 1 AND oldest_reader <= ?4
         ON CONFLICT (cluster) DO UPDATE SET holder = excluded.holder, term = leases.term + 1, until = excluded.until
         WHERE leases.until < now() RETURNING term",
        &cluster.0,
        holder,
        to_millis(lease_duration),
        SCHEMA_VERSION,
    );
    let excluding_older = query!(
        "UPDATE schema SET oldest_reader = ?3 WHERE one = 1 AND oldest_reader < ?3
           AND EXISTS (SELECT 1 FROM leases WHERE cluster = ?1 AND holder = ?2)",
        &cluster.0,
        holder,
        OLDEST_READER_OF_DECISIONS,
    );
    let queries = vec![query!(SELECT_SCHEMA_VERSION), taking, excluding_older];
    let answers = conn.run_transaction(BEGIN_WRITE, queries).await?;
    fail_if_schema_unsupported(&answers[0])?;
    Ok(answers[1].first().map(|row| row.get_u64(0)).transpose()?)
}

async fn try_renew_lease(
    conn: &PostgresConnection,
    cluster: &ClusterName,
    fence: &FencingToken,
    lease_duration: Duration,
) -> Result<bool, TransactionError> {
    let renewing = query!(
        "UPDATE leases SET until = now() + ?4 * INTERVAL '1 millisecond'
         WHERE cluster = ?1 AND holder = ?2 AND term = ?3 AND until >= now()
           AND EXISTS (SELECT 1 FROM schema WHERE one = 1 AND oldest_reader <= ?5) RETURNING term",
        &cluster.0,
        &fence.holder,
        fence.term,
        to_millis(lease_duration),
        SCHEMA_VERSION,
    );
    let answers = conn.run_transaction(BEGIN_WRITE, vec![query!(SELECT_SCHEMA_VERSION), renewing]).await?;
    fail_if_schema_unsupported(&answers[0])?;
    Ok(!answers[1].is_empty())
}

fn fail_if_schema_unsupported(schema_rows: &[SqlRow]) -> Result<(), TransactionError> {
    match schema_rows.first() {
        Some(row) if row.get_i64(1)? <= SCHEMA_VERSION => Ok(()),
        Some(row) => Err(StoreError::NewerDatabase { found: row.get_i64(0)?, known: SCHEMA_VERSION }.into()),
        None => Err(TransactionError::Rejected("the table schema is empty".to_owned())),
    }
}

async fn release_lease(
    conn: &PostgresConnection,
    cluster: &ClusterName,
    fence: &FencingToken,
) -> Result<(), TransactionError> {
    let giving = query!(
        "UPDATE leases SET until = now() WHERE cluster = ?1 AND holder = ?2 AND term = ?3 AND until > now()",
        &cluster.0,
        &fence.holder,
        fence.term,
    );
    conn.run_transaction(BEGIN_WRITE, vec![giving]).await.map(drop)
}

async fn load_lease_holders(conn: &PostgresConnection) -> Result<Vec<LeaseHolder>, TransactionError> {
    let holder = query!(
        "SELECT cluster, holder, term, CAST(floor(EXTRACT(EPOCH FROM until - now()) * 1000) AS BIGINT) FROM leases
         ORDER BY cluster",
    );
    let answers = conn.run_transaction(BEGIN_READ, vec![holder]).await?;
    let holder = |row: &SqlRow| {
        let left = u64::try_from(row.get_i64(3)?).ok().filter(|left| *left > 0);
        Ok(LeaseHolder {
            cluster: ClusterName(row.get_text(0)?.to_owned()),
            fence: FencingToken { holder: row.get_text(1)?.to_owned(), term: row.get_u64(2)? },
            left: left.map(Duration::from_millis),
        })
    };
    answers[0].iter().map(holder).collect()
}

/// The first statement of every transaction that saves a decision. It locks the lease until the transaction ends, and
/// returns no row if the lease is lost. It uses `clock_timestamp` because the transaction may have begun much earlier.
pub(super) fn fencing_query(cluster: &ClusterName, fence: &FencingToken) -> SqlQuery {
    query!(
        "SELECT term FROM leases WHERE cluster = ?1 AND holder = ?2 AND term = ?3 AND until > clock_timestamp()",
        &cluster.0,
        &fence.holder,
        fence.term,
    )
    .with_row_lock()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_holder_stops_before_the_lease_does_by_either_clock() {
        let sent = monotonic_and_wall_clock_now();
        let lease_duration = Duration::from_secs(15);
        let until = LeaseDeadline::from_request_time(sent, lease_duration);
        let later = |ran: u64, wall: i64| {
            let passed = Duration::from_secs(wall.unsigned_abs());
            let wall = if wall < 0 { sent.1 - passed } else { sent.1 + passed };
            until.time_left((sent.0 + Duration::from_secs(ran), wall))
        };
        assert_eq!(later(0, 0), Duration::from_secs(13));
        assert_eq!(later(12, 12), Duration::from_secs(1));
        assert_eq!(later(13, 13), Duration::ZERO);
        assert_eq!(later(1, 20), Duration::ZERO, "suspended: only the wall went on");
        assert_eq!(later(20, -3600), Duration::ZERO, "the clock was set back");
        assert_eq!(later(1, -3600), Duration::from_secs(12), "set back, and nothing ran out");
    }
}
