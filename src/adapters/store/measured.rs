//! How fast guests moved. Only for forecasts, so a row that cannot be read is left out.

use pitlane_model::rates::{MEASURED_MAX, Measured};

use super::documents::{from_json, stamp, to_json};
use super::error::StoreError;
use super::sql::{Transaction, query};

/// Each task once, whatever is said of it the second time; and no more than the newest.
pub fn keep(tx: &mut dyn Transaction, measured: &[Measured]) -> Result<(), StoreError> {
    for one in measured {
        tx.write(query!(
            "INSERT INTO measured (cluster, task, ended, doc) VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO NOTHING",
            &one.task.0,
            stamp(one.ended),
            to_json("a measurement", one)?,
        ))?;
    }
    tx.write(query!(
        "DELETE FROM measured WHERE cluster = ?1 AND task NOT IN
         (SELECT task FROM measured WHERE cluster = ?1 ORDER BY ended DESC, task DESC LIMIT ?2)",
        MEASURED_MAX,
    ))
}

/// Oldest first.
pub fn read(tx: &mut dyn Transaction) -> Result<Vec<Measured>, StoreError> {
    let rows = tx.rows(query!(
        "SELECT doc FROM measured WHERE cluster = ?1 ORDER BY ended, task LIMIT ?2",
        MEASURED_MAX,
    ))?;
    let mut all = Vec::with_capacity(rows.len());
    for row in &rows {
        all.extend(from_json::<Measured>("a measurement", row.text(0)?).ok());
    }
    Ok(all)
}
