//! Reads a JSON list of objects as a table whose columns are the objects' keys.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use super::columns::normalize_header;
use super::{ColumnMap, GroupedNotes, Row, Table, TableLayout, TableSummary, quote_cell};

/// Tells JSON from CSV that begins with a title in brackets.
pub(super) fn is_json(text: &str) -> bool {
    let text = text.trim_start();
    text.starts_with('{') || text.strip_prefix('[').is_some_and(|rest| !rest.starts_with(char::is_alphabetic))
}

pub(super) fn parse_json(text: &str, layout: &TableLayout, notes: &mut GroupedNotes) -> Result<Table, String> {
    let expected = format!("write a list of objects with the keys {}", layout.example);
    let objects: Vec<Map<String, Value>> = serde_json::from_str(text)
        .map_err(|why| format!("line {}, column {}: this is not a JSON list; {expected}", why.line(), why.column()))?;
    let keys: BTreeSet<&String> = objects.iter().flat_map(Map::keys).collect();
    let is_known = |key: &str| layout.columns.iter().any(|column| column.rank_of(key).is_some());
    // Only known keys become columns, so that objects with keys of their own do not widen every row.
    let headers: BTreeSet<String> = keys.iter().map(|key| normalize_header(key)).filter(|key| is_known(key)).collect();
    let is_unread = |key: &&String| !headers.contains(&normalize_header(key));
    let unread_columns = keys.into_iter().filter(is_unread).cloned().collect();
    let with_at_sign =
        objects.iter().flatten().filter(|(_, value)| cell_text(value).is_some_and(|text| text.contains('@')));
    let unread_keys_with_at_sign = with_at_sign.map(|(key, _)| key).filter(is_unread).cloned().collect();

    let headers: Vec<String> = headers.into_iter().collect();
    let columns = ColumnMap::from_headers(&headers, layout, true);
    if !(layout.is_usable)(&columns) {
        return Err(format!("it has no entries with the needed keys; {expected}"));
    }
    let to_row = |(object, line): (&Map<String, Value>, usize)| {
        let mut cells = vec![String::new(); headers.len()];
        for (key, value) in object {
            if let Ok(at) = headers.binary_search(&normalize_header(key))
                && cells[at].is_empty()
            {
                cells[at] = cell_text(value).unwrap_or_else(|| {
                    let text = format!("{} holds an object without a name; write a text there", quote_cell(key));
                    notes.add(("cell", "object"), line, text);
                    String::new()
                });
            }
        }
        Row { line, cells }
    };
    let rows = objects.iter().zip(1..).map(to_row).collect();
    let summary = TableSummary { unread_columns, ..TableSummary::default() };
    Ok(Table { headers, columns, rows, summary, unread_keys_with_at_sign })
}

/// An object gives its name, as NetBox's sites and racks have one. Without that, the cell cannot be read.
fn cell_text(value: &Value) -> Option<String> {
    Some(match value {
        Value::Null => String::new(),
        Value::String(text) => text.trim().to_owned(),
        Value::Array(items) => items.iter().map(cell_text).collect::<Option<Vec<_>>>()?.join("; "),
        Value::Object(fields) => cell_text(fields.get("name")?)?,
        Value::Bool(_) | Value::Number(_) => value.to_string(),
    })
}
