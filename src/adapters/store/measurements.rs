//! Measurements of how fast guests migrated. They serve only forecasts, so an unreadable row is skipped.

use pitlane_model::rates::{MEASURED_MAX, MeasuredMigration};

use super::documents::{format_timestamp, from_json, to_json};
use super::error::StoreError;
use super::sql::{SqlTransaction, query};

/// Stores the measurements, except those whose migration task already has one. Only the newest `MEASURED_MAX`
/// measurements are kept.
pub(super) fn save_measurements(
    tx: &mut dyn SqlTransaction,
    measurements: &[MeasuredMigration],
) -> Result<(), StoreError> {
    for one in measurements {
        tx.execute(query!(
            "INSERT INTO measured (cluster, task, ended, doc) VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO NOTHING",
            &one.task.0,
            format_timestamp(one.ended),
            to_json("a measurement", one)?,
        ))?;
    }
    tx.execute(query!(
        "DELETE FROM measured WHERE cluster = ?1 AND task NOT IN
         (SELECT task FROM measured WHERE cluster = ?1 ORDER BY ended DESC, task DESC LIMIT ?2)",
        MEASURED_MAX,
    ))
}

/// Loads the measurements, oldest first.
pub(super) fn load_measurements(tx: &mut dyn SqlTransaction) -> Result<Vec<MeasuredMigration>, StoreError> {
    let rows = tx.query_rows(query!(
        "SELECT doc FROM measured WHERE cluster = ?1 ORDER BY ended, task LIMIT ?2",
        MEASURED_MAX,
    ))?;
    let mut all = Vec::with_capacity(rows.len());
    for row in &rows {
        all.extend(from_json::<MeasuredMigration>("a measurement", row.get_text(0)?).ok());
    }
    Ok(all)
}
