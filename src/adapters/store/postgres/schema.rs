//! The PostgreSQL schema, created and migrated by whichever instance connects first.
//!
//! Each migration is compatible with the previous version, so that older instances keep working during a rolling
//! upgrade. The column `oldest_reader` holds the oldest schema version that is still compatible. An instance with an
//! even older version is refused and loses its leases.

use std::sync::Arc;

use super::conn::{BEGIN_LONG_WRITE, BEGIN_READ, PostgresConnection, TransactionError};
use super::pool::{BULK_DEADLINE, ConnectionPool, attempt};
use crate::store::error::StoreError;
use crate::store::sql::query;

struct SchemaMigration {
    statements: &'static str,
    /// The oldest schema version whose instances can still use the database after this migration.
    oldest_reader: i64,
}

/// All migrations, in order. Never edit a released one; append a new one.
const MIGRATIONS: [SchemaMigration; 7] = [
    SchemaMigration { statements: include_str!("schema/0001_begin.sql"), oldest_reader: 1 },
    SchemaMigration { statements: include_str!("schema/0002_records.sql"), oldest_reader: 1 },
    SchemaMigration { statements: include_str!("schema/0003_takeovers.sql"), oldest_reader: 1 },
    SchemaMigration { statements: include_str!("schema/0004_guest_choices.sql"), oldest_reader: 1 },
    SchemaMigration { statements: include_str!("schema/0005_newer_waits.sql"), oldest_reader: 1 },
    SchemaMigration { statements: include_str!("schema/0006_guest_watch.sql"), oldest_reader: 1 },
    SchemaMigration { statements: include_str!("schema/0007_cases_by_node.sql"), oldest_reader: 1 },
];

/// The newest schema version that this build knows.
pub(super) const SCHEMA_VERSION: i64 = MIGRATIONS.len() as i64;

/// The oldest schema version whose instances understand what a leader of this build stores. It takes effect with the
/// first lease, so that a command or a standby instance of this build does not stop an older leader.
pub(super) const OLDEST_READER_OF_DECISIONS: i64 = 7;

/// Migrates the database to `SCHEMA_VERSION` if it is older, and otherwise checks that it is compatible.
pub(super) async fn ensure_schema(pool: &Arc<ConnectionPool>) -> Result<(), StoreError> {
    let doing = "preparing the database";
    let found = attempt!(pool, BULK_DEADLINE, doing, conn => read_schema_and_oldest_reader_versions(conn))?;
    match found {
        Some((found, oldest)) if found >= SCHEMA_VERSION => fail_if_schema_too_new(found, oldest),
        _ => attempt!(pool, BULK_DEADLINE, doing, conn => apply_migrations(conn)),
    }
}

/// Returns the database's schema version and oldest compatible version, or `None` for a new database.
async fn read_schema_and_oldest_reader_versions(
    conn: &PostgresConnection,
) -> Result<Option<(i64, i64)>, TransactionError> {
    let there = query!(
        "SELECT count(*) FROM information_schema.tables WHERE table_schema = current_schema() AND table_name = 'schema'",
    );
    let answers = conn.run_transaction(BEGIN_READ, vec![there]).await?;
    if answers[0].first().map_or(Ok(0), |row| row.get_i64(0))? == 0 {
        return Ok(None);
    }
    let answers = conn
        .run_transaction(BEGIN_READ, vec![query!("SELECT version, oldest_reader FROM schema WHERE one = 1")])
        .await?;
    answers[0].first().map(|row| Ok((row.get_i64(0)?, row.get_i64(1)?))).transpose()
}

async fn apply_migrations(conn: &PostgresConnection) -> Result<(), TransactionError> {
    // Creating the table may fail once with a duplicate name, if another instance does the same at that moment. The
    // caller then retries.
    conn.execute_batch(
        "CREATE TABLE IF NOT EXISTS schema (one BIGINT PRIMARY KEY, version BIGINT NOT NULL, oldest_reader BIGINT NOT NULL);
         INSERT INTO schema (one, version, oldest_reader) VALUES (1, 0, 0) ON CONFLICT (one) DO NOTHING",
    )
    .await?;
    // The row stays locked until the commit, so another instance waits and then finds the migration done.
    let lock = query!("SELECT version, oldest_reader FROM schema WHERE one = 1").with_row_lock();
    let answers = conn.begin_and_run_queries(BEGIN_LONG_WRITE, vec![lock]).await?;
    let (found, oldest) = match answers[0].first() {
        Some(row) => (row.get_i64(0)?, row.get_i64(1)?),
        None => return Err(TransactionError::Raced("the schema's row is not there yet".to_owned())),
    };
    fail_if_schema_too_new(found, oldest)?;
    let from = usize::try_from(found).unwrap_or_default().min(MIGRATIONS.len());
    for change in &MIGRATIONS[from..] {
        conn.execute_batch(change.statements).await?;
    }
    let mut queries = Vec::new();
    if let Some(last) = MIGRATIONS[from..].last() {
        let note = query!(
            "UPDATE schema SET version = ?1, oldest_reader = GREATEST(oldest_reader, ?2) WHERE one = 1",
            SCHEMA_VERSION,
            last.oldest_reader
        );
        queries.push(note);
    }
    conn.run_queries_and_commit(queries).await.map(drop)
}

fn fail_if_schema_too_new(schema_version: i64, oldest_reader_version: i64) -> Result<(), StoreError> {
    if oldest_reader_version > SCHEMA_VERSION {
        return Err(StoreError::NewerDatabase { found: schema_version, known: SCHEMA_VERSION });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_migration_is_compatible_with_the_previous_version() {
        for (change, version) in MIGRATIONS.iter().zip(1_i64..) {
            assert!(change.oldest_reader <= (version - 1).max(1), "schema {version}");
        }
    }

    #[test]
    fn a_newer_schema_is_refused_only_if_it_excludes_this_version() {
        assert!(fail_if_schema_too_new(SCHEMA_VERSION + 1, SCHEMA_VERSION).is_ok(), "one version ahead");
        let error = fail_if_schema_too_new(SCHEMA_VERSION + 2, SCHEMA_VERSION + 1).expect_err("two ahead").to_string();
        assert!(error.contains("upgrade this instance"), "{error}");
    }
}
