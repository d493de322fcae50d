//! Formats text according to where it goes: a terminal gets wrapped lines and colours, a pipe gets unwrapped plain
//! text.

use comfy_table::{ContentArrangement, Table, presets};
use console::{Style, Term};

/// The width in columns; `None` if standard output is not a terminal, in which case lines are not wrapped.
pub(crate) fn terminal_width() -> Option<u16> {
    Term::stdout().size_checked().map(|(_, columns)| columns)
}

/// A table without borders, so that other programs can parse it too.
pub(crate) fn table_with_header<const N: usize>(header: [&str; N]) -> Table {
    let mut table = plain_table();
    table.set_header(header);
    table
}

/// A table without borders and without a header.
pub(crate) fn plain_table() -> Table {
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    match terminal_width() {
        Some(width) => table.set_content_arrangement(ContentArrangement::Dynamic).set_width(width),
        None => table.set_content_arrangement(ContentArrangement::Disabled),
    };
    table
}

/// Renders a table with no indentation and no trailing spaces.
pub(crate) fn render_table(mut table: Table) -> String {
    for column in table.column_iter_mut() {
        column.set_padding((0, 2));
    }
    table.lines().map(|line| format!("{}\n", line.trim_end())).collect()
}

/// Colours the verdict word at the start of each line, if colours are enabled. `text` must already be free of control
/// characters.
pub(crate) fn colorize_verdicts(text: &str) -> String {
    text.split_inclusive('\n').map(colorize_line).collect()
}

fn colorize_line(line: &str) -> String {
    let Some((word, rest)) = line.split_once(' ') else { return line.to_owned() };
    let style = match word {
        "YES," => Style::new().green().bold(),
        "NO," | "block" => Style::new().red().bold(),
        "unknown" | "warn" => Style::new().yellow(),
        _ => return line.to_owned(),
    };
    format!("{} {rest}", style.apply_to(word))
}
