//! Values as PostgreSQL takes and gives them.

use tokio_postgres::Row as Found;
use tokio_postgres::types::{ToSql, Type};

use crate::store::sql::{Kind, Row, Value};

/// With its type, so that the database need not be asked for one.
pub(super) fn typed(value: Value) -> (Box<dyn ToSql + Sync + Send>, Type) {
    match value {
        Value::Text(text) => (Box::new(without_nul(text)), Type::TEXT),
        Value::Number(number) => (Box::new(number), Type::INT8),
        Value::Flag(flag) => (Box::new(flag), Type::BOOL),
        Value::Bytes(bytes) => (Box::new(bytes), Type::BYTEA),
        Value::Null(Kind::Text) => (Box::new(None::<String>), Type::TEXT),
        Value::Null(Kind::Number) => (Box::new(None::<i64>), Type::INT8),
        Value::Null(Kind::Bytes) => (Box::new(None::<Vec<u8>>), Type::BYTEA),
    }
}

/// # Errors
/// A column has a type that none of ours has.
pub(super) fn row(found: &Found) -> Result<Row, tokio_postgres::Error> {
    let one = |column: usize| {
        Ok(match *found.columns()[column].type_() {
            Type::INT8 => {
                found.try_get::<_, Option<i64>>(column)?.map_or(Value::Null(Kind::Number), Value::Number)
            }
            Type::INT4 => found
                .try_get::<_, Option<i32>>(column)?
                .map_or(Value::Null(Kind::Number), |number| Value::Number(number.into())),
            Type::BOOL => {
                found.try_get::<_, Option<bool>>(column)?.map_or(Value::Null(Kind::Number), Value::Flag)
            }
            Type::BYTEA => {
                found.try_get::<_, Option<Vec<u8>>>(column)?.map_or(Value::Null(Kind::Bytes), Value::Bytes)
            }
            _ => found
                .try_get::<_, Option<String>>(column)?
                .map_or(Value::Null(Kind::Text), |text| Value::Text(with_nul(text))),
        })
    };
    (0..found.len()).map(one).collect::<Result<_, _>>().map(Row)
}

/// PostgreSQL's text cannot hold a NUL, and an alert's fingerprint may. Two texts never become the same one.
fn without_nul(text: String) -> String {
    match text.contains(['\0', ESCAPE]) {
        false => text,
        true => text.replace(ESCAPE, "\u{1}1").replace('\0', "\u{1}0"),
    }
}

fn with_nul(text: String) -> String {
    match text.contains(ESCAPE) {
        false => text,
        true => text.replace("\u{1}0", "\0").replace("\u{1}1", "\u{1}"),
    }
}

const ESCAPE: char = '\u{1}';

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn every_text_comes_back_as_it_was(text in "[\u{0}\u{1}01a]{0,8}") {
            let stored = without_nul(text.clone());
            prop_assert!(!stored.contains('\0'));
            prop_assert_eq!(with_nul(stored), text);
        }
    }
}
