//! The `steps` table: each step planned for a case, its number of attempts and its outcome. A step is stored before it
//! is executed.

use std::collections::BTreeMap;

use pitlane_model::ids::CaseId;
use pitlane_model::step::{AttemptLog, Step, StepAttempt, StepId, StepOutcome};
use pitlane_model::time::Time;

use super::checksum::step_checksum;
use super::documents::{format_timestamp, from_json, parse_timestamp, to_json};
use super::error::StoreError;
use super::sql::{SqlQuery, SqlRow, SqlTransaction, query};

pub(crate) fn save_steps_as_owed(tx: &mut dyn SqlTransaction, steps: &[Step], now: Time) -> Result<(), StoreError> {
    let mut tries: BTreeMap<&StepId, u32> = BTreeMap::new();
    let known = tx.query_batch(steps.iter().map(|step| step_by_id_query(&step.id)).collect())?;
    for (step, row) in steps.iter().zip(known) {
        let before = row.first().map_or(Ok(0), |row| read_attempt_count(row, 0))?;
        let tries = tries.entry(&step.id).or_insert(before);
        *tries = tries.saturating_add(1);
        tx.execute(upsert_step_query(&step.id, step.case.0, *tries, now, &StepOutcome::Owed)?)?;
    }
    Ok(())
}

/// Records the outcome of a step that was saved as owed.
pub(crate) fn record_step_outcome(
    tx: &mut dyn SqlTransaction,
    id: &StepId,
    at: Time,
    outcome: &StepOutcome,
) -> Result<(), StoreError> {
    let known = tx.query_first_row(step_by_id_query(id))?.ok_or_else(|| StoreError::NeverPlanned(id.clone()))?;
    tx.execute(upsert_step_query(id, known.get_u64(1)?, read_attempt_count(&known, 0)?, at, outcome)?)
}

fn step_by_id_query(id: &StepId) -> SqlQuery {
    query!("SELECT tries, case_id FROM steps WHERE cluster = ?1 AND id = ?2", &id.0)
}

fn upsert_step_query(
    id: &StepId,
    case_id: u64,
    tries: u32,
    at: Time,
    outcome: &StepOutcome,
) -> Result<SqlQuery, StoreError> {
    let at = format_timestamp(at);
    let outcome = to_json(&format!("step {id}"), outcome)?;
    let seal = step_checksum(&id.0, case_id, tries, &at, &outcome);
    Ok(query!(
        "INSERT INTO steps (cluster, id, case_id, tries, at, outcome, seal) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
         ON CONFLICT (cluster, id) DO UPDATE SET tries = excluded.tries, at = excluded.at, outcome = excluded.outcome,
                                                 case_id = excluded.case_id, seal = excluded.seal",
        &id.0,
        case_id,
        i64::from(tries),
        at,
        outcome,
        seal,
    ))
}

pub(crate) fn all_steps_query() -> SqlQuery {
    query!("SELECT id, tries, at, outcome, case_id, seal FROM steps WHERE cluster = ?1")
}

pub(crate) fn open_cases_steps_query() -> SqlQuery {
    query!(
        "SELECT steps.id, tries, at, outcome, case_id, steps.seal FROM steps
         JOIN cases ON cases.cluster = steps.cluster AND cases.id = case_id
         WHERE steps.cluster = ?1 AND closed_at IS NULL"
    )
}

pub(crate) fn case_steps_query(case: CaseId) -> SqlQuery {
    query!("SELECT id, tries, at, outcome, case_id, seal FROM steps WHERE cluster = ?1 AND case_id = ?2", case.0)
}

/// Parses rows of the `steps` table into each step's attempts, and verifies the rows' checksums.
pub(crate) fn parse_attempts(rows: &[SqlRow]) -> Result<AttemptLog, StoreError> {
    let mut ledger = BTreeMap::new();
    for row in rows {
        let id = row.get_text(0)?;
        let tries = read_attempt_count(row, 1)?;
        let at = row.get_text(2)?;
        let outcome = row.get_text(3)?;
        let what = format!("step {id}");
        let written = step_checksum(id, row.get_u64(4)?, tries, at, outcome);
        if row.get_optional_bytes(5)?.is_some_and(|seal| seal != written) {
            return Err(StoreError::corrupt_row(what));
        }
        let attempt = StepAttempt { tries, at: parse_timestamp(&what, at)?, outcome: from_json(&what, outcome)? };
        ledger.insert(StepId(id.to_owned()), attempt);
    }
    Ok(ledger)
}

fn read_attempt_count(row: &SqlRow, column: usize) -> Result<u32, StoreError> {
    Ok(u32::try_from(row.get_u64(column)?).unwrap_or(u32::MAX))
}
