//! Steps: what was planned for a case, how often, and what became of it. A step is stored as owed before it is taken.

use std::collections::BTreeMap;

use pitlane_model::ids::CaseId;
use pitlane_model::step::{Attempt, Ledger, Outcome, Step, StepId};
use pitlane_model::time::Time;

use super::documents::{from_json, instant, stamp, to_json};
use super::error::StoreError;
use super::seal::of_step;
use super::sql::{Query, Row, Transaction, query};

pub fn owe(tx: &mut dyn Transaction, steps: &[Step], at: Time) -> Result<(), StoreError> {
    let mut tries: BTreeMap<&StepId, u32> = BTreeMap::new();
    let known = tx.ask(steps.iter().map(|step| find(&step.id)).collect())?;
    for (step, row) in steps.iter().zip(known) {
        let before = row.first().map_or(Ok(0), |row| read_tries(row, 0))?;
        let tries = tries.entry(&step.id).or_insert(before);
        *tries = tries.saturating_add(1);
        tx.write(put(&step.id, step.case.0, *tries, at, &Outcome::Owed)?)?;
    }
    Ok(())
}

/// What became of a step that was planned.
pub fn record(tx: &mut dyn Transaction, id: &StepId, at: Time, outcome: &Outcome) -> Result<(), StoreError> {
    let known = tx.row(find(id))?.ok_or_else(|| StoreError::NeverPlanned(id.clone()))?;
    tx.write(put(id, known.count(1)?, read_tries(&known, 0)?, at, outcome)?)
}

fn find(id: &StepId) -> Query {
    query!("SELECT tries, case_id FROM steps WHERE cluster = ?1 AND id = ?2", &id.0)
}

fn put(id: &StepId, case: u64, tries: u32, at: Time, outcome: &Outcome) -> Result<Query, StoreError> {
    let (at, outcome) = (stamp(at), to_json(&format!("step {id}"), outcome)?);
    let seal = of_step(&id.0, case, tries, &at, &outcome);
    Ok(query!(
        "INSERT INTO steps (cluster, id, case_id, tries, at, outcome, seal) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
         ON CONFLICT (cluster, id) DO UPDATE SET tries = excluded.tries, at = excluded.at, outcome = excluded.outcome,
                                                 case_id = excluded.case_id, seal = excluded.seal",
        &id.0,
        case,
        i64::from(tries),
        at,
        outcome,
        seal,
    ))
}

pub fn all() -> Query {
    query!("SELECT id, tries, at, outcome, case_id, seal FROM steps WHERE cluster = ?1")
}

pub fn of_open_cases() -> Query {
    query!(
        "SELECT steps.id, tries, at, outcome, case_id, steps.seal FROM steps
         JOIN cases ON cases.cluster = steps.cluster AND cases.id = case_id
         WHERE steps.cluster = ?1 AND closed_at IS NULL"
    )
}

pub fn of_case(case: CaseId) -> Query {
    query!(
        "SELECT id, tries, at, outcome, case_id, seal FROM steps WHERE cluster = ?1 AND case_id = ?2",
        case.0
    )
}

/// The steps that one of these questions found.
pub fn read(rows: &[Row]) -> Result<Ledger, StoreError> {
    let mut ledger = BTreeMap::new();
    for row in rows {
        let (id, tries, at, outcome) = (row.text(0)?, read_tries(row, 1)?, row.text(2)?, row.text(3)?);
        let what = format!("step {id}");
        let written = of_step(id, row.count(4)?, tries, at, outcome);
        if row.maybe_bytes(5)?.is_some_and(|seal| seal != written) {
            return Err(StoreError::spoilt(what));
        }
        let attempt = Attempt { tries, at: instant(&what, at)?, outcome: from_json(&what, outcome)? };
        ledger.insert(StepId(id.to_owned()), attempt);
    }
    Ok(ledger)
}

fn read_tries(row: &Row, column: usize) -> Result<u32, StoreError> {
    Ok(u32::try_from(row.count(column)?).unwrap_or(u32::MAX))
}
