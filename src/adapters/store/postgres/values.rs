//! Converts the store's values to and from PostgreSQL's types.

use tokio_postgres::Row as PostgresRow;
use tokio_postgres::types::{ToSql, Type};

use crate::store::sql::{NullType, SqlRow, SqlValue};

/// Pairs the value with its SQL type, which saves the round trip of preparing the statement.
pub(super) fn to_typed_parameter(value: SqlValue) -> (Box<dyn ToSql + Sync + Send>, Type) {
    match value {
        SqlValue::Text(text) => (Box::new(escape_nul(text)), Type::TEXT),
        SqlValue::Number(number) => (Box::new(number), Type::INT8),
        SqlValue::Flag(flag) => (Box::new(flag), Type::BOOL),
        SqlValue::Bytes(bytes) => (Box::new(bytes), Type::BYTEA),
        SqlValue::Null(NullType::Text) => (Box::new(None::<String>), Type::TEXT),
        SqlValue::Null(NullType::Number) => (Box::new(None::<i64>), Type::INT8),
        SqlValue::Null(NullType::Bytes) => (Box::new(None::<Vec<u8>>), Type::BYTEA),
    }
}

/// # Errors
/// A column has a type that pitlane's schema does not use.
pub(super) fn convert_row(row: &PostgresRow) -> Result<SqlRow, tokio_postgres::Error> {
    let one = |column: usize| {
        Ok(match *row.columns()[column].type_() {
            Type::INT8 => {
                row.try_get::<_, Option<i64>>(column)?.map_or(SqlValue::Null(NullType::Number), SqlValue::Number)
            }
            Type::INT4 => row
                .try_get::<_, Option<i32>>(column)?
                .map_or(SqlValue::Null(NullType::Number), |number| SqlValue::Number(number.into())),
            Type::BOOL => {
                row.try_get::<_, Option<bool>>(column)?.map_or(SqlValue::Null(NullType::Number), SqlValue::Flag)
            }
            Type::BYTEA => {
                row.try_get::<_, Option<Vec<u8>>>(column)?.map_or(SqlValue::Null(NullType::Bytes), SqlValue::Bytes)
            }
            _ => row
                .try_get::<_, Option<String>>(column)?
                .map_or(SqlValue::Null(NullType::Text), |text| SqlValue::Text(unescape_nul(text))),
        })
    };
    (0..row.len()).map(one).collect::<Result<_, _>>().map(SqlRow)
}

/// Escapes NUL reversibly: PostgreSQL's text cannot hold it, but an alert's fingerprint may.
fn escape_nul(text: String) -> String {
    if text.contains(['\0', ESCAPE]) { text.replace(ESCAPE, "\u{1}1").replace('\0', "\u{1}0") } else { text }
}

fn unescape_nul(text: String) -> String {
    if text.contains(ESCAPE) { text.replace("\u{1}0", "\0").replace("\u{1}1", "\u{1}") } else { text }
}

const ESCAPE: char = '\u{1}';

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn every_text_comes_back_as_it_was(text in "[\u{0}\u{1}01a]{0,8}") {
            let stored = escape_nul(text.clone());
            prop_assert!(!stored.contains('\0'));
            prop_assert_eq!(unescape_nul(stored), text);
        }
    }
}
