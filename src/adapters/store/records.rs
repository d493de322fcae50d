//! [Records](pitlane_model::record) of all kinds, in one table.

use pitlane_model::record::{Record, RecordWrite, Select};

use super::documents::from_json;
use super::error::StoreError;
use super::seal::{Seal, seal};
use super::sql::{Query, Row, Transaction, query};

/// A question whose rows [`document`] reads.
macro_rules! select {
    ($which:literal $(, $value:expr)*) => {
        query!(
            concat!("SELECT kind, key, doc, seal FROM records WHERE cluster = ?1 ", $which, " ORDER BY key")
            $(, $value)*
        )
    };
}

pub fn write(tx: &mut dyn Transaction, writes: &[RecordWrite]) -> Result<(), StoreError> {
    writes.iter().try_for_each(|RecordWrite { kind, key, case, pending, doc }| {
        tx.write(match doc {
            None => query!("DELETE FROM records WHERE cluster = ?1 AND kind = ?2 AND key = ?3", kind, key),
            Some(doc) => query!(
                "INSERT INTO records (cluster, kind, key, case_id, pending, doc, seal) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
                 ON CONFLICT (cluster, kind, key) DO UPDATE
                 SET case_id = excluded.case_id, pending = excluded.pending, doc = excluded.doc, seal = excluded.seal",
                kind,
                key,
                case.map(|case| case.0),
                i64::from(*pending),
                doc,
                sealed(kind, key, doc),
            ),
        })
    })
}

pub fn documents(tx: &mut dyn Transaction, kind: &str, select: &Select) -> Result<Vec<String>, StoreError> {
    let rows = tx.rows(match select {
        Select::All => select!("AND kind = ?2", kind),
        Select::Key(key) => select!("AND kind = ?2 AND key = ?3", kind, key),
        Select::Prefix(first) => {
            select!("AND kind = ?2 AND key >= ?3 AND key < ?4", kind, first, format!("{first}{}", char::MAX))
        }
        Select::OfCase(case) => select!("AND kind = ?2 AND case_id = ?3", kind, case.0),
        Select::Pending => pending(kind),
    })?;
    rows.iter().map(|row| document(row).map(str::to_owned)).collect()
}

pub fn of_open_cases() -> Query {
    select!("AND case_id IN (SELECT id FROM cases WHERE cluster = ?1 AND closed_at IS NULL)")
}

pub fn of_kinds([first, second, third]: [&str; 3]) -> Query {
    select!("AND kind IN (?2, ?3, ?4)", first, second, third)
}

pub fn pending(kind: &str) -> Query {
    select!("AND kind = ?2 AND pending = 1", kind)
}

/// The records of one kind among these rows.
pub fn read<R: Record>(rows: &[Row]) -> Result<Vec<R>, StoreError> {
    let mut all = Vec::new();
    for row in rows {
        if row.text(0)? == R::KIND {
            all.push(from_json(&format!("{} {}", R::KIND, row.text(1)?), document(row)?)?);
        }
    }
    Ok(all)
}

/// Compares every seal.
pub fn verify(tx: &mut dyn Transaction) -> Result<(), StoreError> {
    tx.each(select!(""), &mut |row| document(row).map(drop))
}

/// Those of cases that closed before `horizon`.
pub fn forget(horizon: &str) -> Query {
    query!(
        "DELETE FROM records WHERE cluster = ?1 AND case_id IN (SELECT id FROM cases WHERE cluster = ?1 AND closed_at < ?2)",
        horizon,
    )
}

fn document(row: &Row) -> Result<&str, StoreError> {
    let (kind, key, doc) = (row.text(0)?, row.text(1)?, row.text(2)?);
    match row.bytes(3)? == sealed(kind, key, doc) {
        true => Ok(doc),
        false => Err(StoreError::spoilt(format!("{kind} {key}"))),
    }
}

fn sealed(kind: &str, key: &str, doc: &str) -> Seal {
    seal(&[Some(kind), Some(key), Some(doc)])
}
