//! Formats text according to where it goes: a terminal gets wrapped lines and colours, a pipe gets unwrapped plain
//! text.

use comfy_table::{ColumnConstraint, ContentArrangement, Table, Width, presets};
use console::{Style, Term, measure_text_width};
use jiff::tz::TimeZone;
use pitlane_model::local_time::{localize_calendar_times, localize_timestamps};

use super::suggested_commands::add_typed_options;
use super::wrapping::wrap_lines;

/// The spaces between two columns of a table.
pub(crate) const COLUMN_GAP: u16 = 2;

/// The width in columns: `COLUMNS` if it is set, or else the terminal's. `None` if standard output is not a terminal,
/// in which case lines are not wrapped.
pub(crate) fn terminal_width() -> Option<u16> {
    let chosen = std::env::var("COLUMNS").ok().and_then(|columns| columns.parse().ok()).filter(|columns| *columns > 0);
    chosen.or_else(|| Term::stdout().size_checked().map(|(_, columns)| columns))
}

/// Shows the instants in the service's sentences in this machine's zone.
pub(crate) fn localize_times(text: &str) -> String {
    let zone = TimeZone::system();
    localize_calendar_times(&localize_timestamps(text, &zone), &zone)
}

/// Shows instants in this machine's zone, and breaks long lines between words.
pub(crate) fn fit_to_terminal(text: &str) -> String {
    wrap_to_terminal(&localize_times(text), |_| false)
}

/// Breaks long lines between words, except those for which `is_verbatim` holds.
pub(crate) fn wrap_to_terminal(text: &str, is_verbatim: impl Fn(&str) -> bool) -> String {
    // The options make commands longer, so they are added before the lines are measured.
    let text = add_typed_options(text);
    terminal_width().map_or_else(|| text.clone(), |width| wrap_lines(&text, width.into(), is_verbatim))
}

/// Breaks the long lines of an error or a hint. Indented lines quote a file or a command, and stay whole.
pub(crate) fn wrap_message(text: &str) -> String {
    wrap_to_terminal(text, |line| line.starts_with(' ') && !line.trim_start().starts_with("- "))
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

/// Renders a table with no indentation and no trailing spaces. No column is narrower than its longest word.
pub(crate) fn render_table(mut table: Table) -> String {
    let longest_word = |index: usize| {
        let cells = table.column_cells_with_header_iter(index).flatten();
        cells.filter_map(|cell| cell.content().split_whitespace().map(measure_text_width).max()).max().unwrap_or(0)
    };
    let longest_words: Vec<usize> = (0..table.column_iter().len()).map(longest_word).collect();
    let is_wrapped = terminal_width().is_some();
    for (column, longest) in table.column_iter_mut().zip(longest_words) {
        column.set_padding((0, COLUMN_GAP));
        if is_wrapped && column.constraint().is_none() {
            let width = u16::try_from(longest).unwrap_or(u16::MAX).saturating_add(COLUMN_GAP);
            column.set_constraint(ColumnConstraint::LowerBoundary(Width::Fixed(width)));
        }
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
