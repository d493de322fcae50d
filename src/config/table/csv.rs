//! Reads CSV with any common delimiter, finds its header below a title, and detects damage.

use std::cmp::Reverse;
use std::io::Read as _;

use csv::{ReaderBuilder, StringRecord};
use pitlane_model::text::sanitize::is_deceptive_char;

use super::columns::normalize_header;
use super::{ColumnMap, GroupedNotes, Row, Table, TableLayout, TableSummary};

const DELIMITERS: [u8; 4] = *b",;\t|";
/// The header must be among this many lines at the top.
const HEADER_LINES_MAX: usize = 30;
const COLUMNS_MAX: usize = 1000;

/// The part of the file that begins with the header.
struct CsvText<'a> {
    text: &'a str,
    first_line: usize,
    delimiter: u8,
}

struct CsvRow {
    row: Row,
    /// Whether text follows a closing quote.
    has_stray_quote: bool,
}

pub(super) fn parse_csv(text: &str, layout: &TableLayout, notes: &mut GroupedNotes) -> Result<Table, String> {
    let (header, columns, body) = find_header(text, layout)
        .ok_or_else(|| format!("its first line must name the columns; write {}", layout.example))?;
    let summary = TableSummary { title_lines: header.line - 1, ..TableSummary::default() };
    let mut table = Table {
        headers: header.cells,
        columns,
        rows: Vec::new(),
        summary,
        unread_keys_with_at_sign: Default::default(),
    };
    let width = table.headers.len();
    for read in body.read_rows().skip(1) {
        let CsvRow { row, has_stray_quote } = read?;
        if row.cells.iter().all(String::is_empty) || is_repeated_header(&row, &table, layout)? {
            continue;
        }
        check_quotes(&row, has_stray_quote, char::from(body.delimiter), &table, notes)?;
        if row.cells.iter().skip(width).any(|cell| !cell.is_empty()) {
            let text = "this row has more cells than the header, and is left out; put a cell with a comma in quotes";
            notes.add(("row", "too long"), row.line, text);
            table.summary.rows_left_out += 1;
        } else {
            table.rows.push(row);
        }
    }
    let total = table.rows.pop_if(|row| is_total_row(row));
    if let Some(total) = &total {
        notes.add(("row", "total"), total.line, "this row is taken for a total, and is left out");
        table.summary.rows_left_out += 1;
    }
    if total.is_none() && !text.ends_with('\n') {
        table.summary.unfinished_line = find_short_last_row(&table);
    }
    if let Some(line) = table.summary.unfinished_line {
        let text = "the file may be cut off in this row, which is shorter than the others; if it is complete, end it \
                    with a line break";
        notes.add(("row", "unfinished"), line, text);
    }
    note_wide_rows(&table, notes);
    Ok(table)
}

/// Finds the first line that names the needed columns, and the delimiter with which it names the most.
fn find_header<'a>(text: &'a str, layout: &TableLayout) -> Option<(Row, ColumnMap, CsvText<'a>)> {
    let starts = [0].into_iter().chain(text.match_indices('\n').map(|(at, _)| at + 1));
    let mut lines = starts.zip(1_usize..).filter(|(at, _)| !text[*at..].starts_with('\n')).take(HEADER_LINES_MAX);
    lines.find_map(|(at, line)| {
        let candidates = DELIMITERS.into_iter().filter_map(|delimiter| {
            let body = CsvText { text: &text[at..], first_line: line, delimiter };
            let header = body.read_rows().next()?.ok()?.row;
            let columns = ColumnMap::from_headers(&header.cells, layout, false);
            (layout.is_usable)(&columns).then_some((header, columns, body))
        });
        candidates.min_by_key(|(_, columns, _)| Reverse(columns.count_read()))
    })
}

/// Whether the row is the header again, as in exports that were joined or have pages.
///
/// # Errors
/// The row is the header of another table, whose rows would be misread.
fn is_repeated_header(row: &Row, table: &Table, layout: &TableLayout) -> Result<bool, String> {
    // Nearly every row of data has an address or a long number, and this test is much cheaper than the next.
    let is_data = |cell: &String| cell.contains('@') || cell.bytes().filter(u8::is_ascii_digit).count() > 1;
    if row.cells.iter().zip(&table.headers).any(|(cell, header)| is_data(cell) && cell != header) {
        return Ok(false);
    }
    // The row `node1,DC` consists of names of columns, but no header has a number where the rows have their name.
    let name_indexes = layout.columns.first().map(|column| table.columns.indexes(column.key)).unwrap_or_default();
    let is_numbered = |at: &usize| {
        row.cells
            .get(*at)
            .is_some_and(|cell| cell.contains(|c: char| c.is_ascii_digit()) && *cell != table.headers[*at])
    };
    if name_indexes.iter().any(is_numbered) {
        return Ok(false);
    }
    let columns = ColumnMap::from_headers(&row.cells, layout, false);
    if columns == table.columns {
        Ok(true)
    } else if (layout.is_usable)(&columns) {
        Err(format!("line {}: a second table with other columns begins here; keep one table in the file", row.line))
    } else {
        Ok(false)
    }
}

/// Whether the row sums up the others. Its sums would be read as guests or as a place.
fn is_total_row(row: &Row) -> bool {
    let label = row.cells.iter().find(|cell| !cell.is_empty()).map(|cell| normalize_header(cell)).unwrap_or_default();
    ["total", "totals", "grandtotal", "sum", "summe", "gesamt"].contains(&label.as_str())
        && !row.cells.iter().any(|cell| cell.contains('@'))
}

/// Detects a quote that was left open and is closed by an unrelated one, further on in the row or in a later row.
fn check_quotes(
    row: &Row,
    has_stray_quote: bool,
    delimiter: char,
    table: &Table,
    notes: &mut GroupedNotes,
) -> Result<(), String> {
    let width = table.headers.len();
    if has_stray_quote {
        if row.cells.len() < width {
            return Err(unclosed_quote_error(row.line));
        }
        notes.add(("row", "stray quote"), row.line, "text follows a closing quote; inside quotes, write a quote twice");
    }
    let is_whole_row =
        |line: &str| width > 2 && line.matches(delimiter).count() + 1 >= width && !is_list_of_one_kind(line, delimiter);
    for (at, _) in row.cells.iter().enumerate().filter(|(_, cell)| cell.split('\n').skip(1).any(is_whole_row)) {
        if table.columns.is_read(at) {
            return Err(unclosed_quote_error(row.line));
        }
        let text = "a quoted cell holds lines that look like rows; if they are, close the quote";
        notes.add(("row", "swallowed rows"), row.line, text);
    }
    Ok(())
}

/// Whether a line of a cell lists only numbers or only mail addresses, which a row of the table does not.
fn is_list_of_one_kind(line: &str, delimiter: char) -> bool {
    let items = || line.trim_end().trim_end_matches(delimiter).split(delimiter).map(str::trim);
    let is_number = |item: &str| !item.is_empty() && item.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-');
    items().all(is_number) || items().all(|item| item.contains('@'))
}

/// The line of the last row, if it alone has fewer cells than the header.
fn find_short_last_row(table: &Table) -> Option<usize> {
    let is_short = |row: &Row| row.cells.len() < table.headers.len();
    let (last, others) = table.rows.split_last()?;
    (is_short(last) && !others.is_empty() && !others.iter().any(is_short)).then_some(last.line)
}

fn note_wide_rows(table: &Table, notes: &mut GroupedNotes) {
    let width = table.headers.len();
    // Some programs end every row with a delimiter. If only a few rows are wider, a cell probably lacks its quotes.
    let wider: Vec<&Row> = table.rows.iter().filter(|row| row.cells.len() > width).collect();
    if wider.len() < table.rows.len() {
        for row in wider {
            let text = "this row has more cells than the header, so its values may be in the wrong columns; put a cell \
                        with a comma in quotes";
            notes.add(("row", "too wide"), row.line, text);
        }
    }
}

fn unclosed_quote_error(line: usize) -> String {
    format!("line {line}: a quote is not closed; close it, or remove it")
}

impl<'a> CsvText<'a> {
    fn read_rows(&self) -> impl Iterator<Item = Result<CsvRow, String>> + use<'a> {
        let Self { text, first_line, delimiter } = *self;
        // The library accepts a quote that is never closed. Only such a row reaches the second of these line breaks.
        let input = text.as_bytes().chain(b"\n\n".as_slice());
        let mut reader = ReaderBuilder::new().delimiter(delimiter).has_headers(false).flexible(true).from_reader(input);
        let mut record = StringRecord::new();

        std::iter::from_fn(move || {
            let start = reader.position().clone();
            match reader.read_record(&mut record) {
                Ok(true) => {}
                Ok(false) => return None,
                Err(why) => return Some(Err(why.to_string())),
            }

            let end = reader.position().byte() as usize;
            let source = &text[start.byte() as usize..end.min(text.len())];
            let empty_lines = source.len() - source.trim_start_matches('\n').len();
            let line = first_line + start.line() as usize - 1 + empty_lines;
            if end > text.len() + 1 {
                return Some(Err(unclosed_quote_error(line)));
            }
            Some(to_row(&record, source, line))
        })
    }
}

/// `source` is the row as it stands in the file.
fn to_row(record: &StringRecord, source: &str, line: usize) -> Result<CsvRow, String> {
    if record.len() > COLUMNS_MAX {
        return Err(format!("line {line}: this row has more than {COLUMNS_MAX} cells; export fewer columns"));
    }
    // The library takes such a quote for text, and would split the cell at a delimiter inside it.
    let has_space_before_quote =
        |cell: &str| cell.starts_with(' ') && cell.trim_start().starts_with('"') && source.contains(cell);
    if record.iter().any(has_space_before_quote) {
        return Err(format!("line {line}: a space stands before an opening quote; remove the space"));
    }

    // The library joins the text on both sides of a closing quote, which gives a cell that the file does not have.
    let is_joined = |cell: &str| !source.contains(cell) && !source.contains(&cell.trim_end().replace('"', "\"\""));
    let has_stray_quote = source.contains('"') && record.iter().any(is_joined);
    if has_stray_quote && record.iter().any(|cell| cell.contains('\n') && is_joined(cell)) {
        return Err(unclosed_quote_error(line));
    }

    let cells = record.iter().map(|cell| clean_cell(cell).to_owned()).collect();
    Ok(CsvRow { row: Row { line, cells }, has_stray_quote })
}

/// Removes padding, and the marks that make a spreadsheet treat a cell as text: `="007"` and `'007`.
fn clean_cell(cell: &str) -> &str {
    let cell = cell.trim_matches(|c: char| c.is_whitespace() || is_deceptive_char(c));
    let in_formula = cell.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"'));
    let is_number = |rest: &&str| rest.starts_with(|c: char| c.is_ascii_digit() || c == '+') && !rest.ends_with('\'');
    in_formula.or_else(|| cell.strip_prefix('\'').filter(is_number)).unwrap_or(cell)
}
