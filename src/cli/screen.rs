//! Formats text according to where it goes: a terminal gets wrapped lines and colours, a pipe gets unwrapped plain
//! text.

use comfy_table::{ColumnConstraint, ContentArrangement, Table, Width, presets};
use console::{Style, Term, measure_text_width};
use jiff::tz::TimeZone;
use pitlane_model::local_time::localize_message;
use pitlane_model::message::{AnswerTone, Message, Span};
use pitlane_model::text::sanitize::sanitize_for_terminal;

use super::suggested_commands::add_typed_options;
use super::wrapping::wrap_lines;

/// The spaces between two columns of a table.
pub(crate) const COLUMN_GAP: u16 = 2;

/// The width in columns: `COLUMNS` if it is set, or else the terminal's. `None` if standard output is not a terminal,
/// in which case lines are not wrapped.
pub(crate) fn terminal_width() -> Option<u16> {
    // Unit tests quote unwrapped text, also when they run in a terminal.
    if cfg!(test) {
        return None;
    }

    let chosen = std::env::var("COLUMNS").ok().and_then(|columns| columns.parse().ok()).filter(|columns| *columns > 0);
    chosen.or_else(|| Term::stdout().size_checked().map(|(_, columns)| columns))
}

/// Writes instants in this machine's zone, and commands with the typed options. Doing it twice changes nothing more.
pub(crate) fn render_message(text: impl Into<Message>) -> Message {
    add_typed_options(&localize_message(&text.into(), &TimeZone::system()))
}

/// Like [`render_message`], for a cell of a table.
pub(crate) fn format_cell(text: impl Into<Message>) -> String {
    render_message(text).into()
}

/// Like [`render_message`], and breaks long lines between words.
pub fn fit_to_terminal(text: impl Into<Message>) -> Message {
    wrap_rendered(render_message(text), |_| false)
}

/// Like [`fit_to_terminal`] for an error or a hint. Indented lines quote a file or a command, and stay whole.
pub(crate) fn wrap_message(text: impl Into<Message>) -> Message {
    wrap_rendered(render_message(text), |line| line.starts_with(' ') && !line.trim_start().starts_with("- "))
}

fn wrap_rendered(text: Message, is_verbatim: fn(&str) -> bool) -> Message {
    match terminal_width() {
        Some(width) => wrap_lines(&text, width.into(), is_verbatim),
        None => text,
    }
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

/// Makes untrusted text safe for a terminal, and colours the answers of a verdict if colours are enabled.
pub(crate) fn sanitize_and_colorize(text: &Message) -> String {
    let format_part = |(part, span): (&str, &Span)| {
        let safe = sanitize_for_terminal(part);
        let style = match span {
            Span::Answer { tone: AnswerTone::Good } => Style::new().green().bold(),
            Span::Answer { tone: AnswerTone::Bad } => Style::new().red().bold(),
            Span::Answer { tone: AnswerTone::Doubtful } => Style::new().yellow(),
            _ => return safe,
        };
        style.apply_to(safe).to_string()
    };
    text.parts().into_iter().map(format_part).collect()
}
