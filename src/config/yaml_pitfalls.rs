//! Detects input that looks right but is not: no-break spaces, curly quotes, and unquoted text that YAML reads as
//! structure. The parser reports these late and obscurely; this module finds the real cause and its position.

use pitlane_model::text::sanitize::is_deceptive_char;

use super::mistakes::SourcePosition;

const CURLY_QUOTES: [char; 10] = ['“', '”', '„', '‟', '‘', '’', '‚', '«', '»', '″'];
const NEEDS_QUOTES: &str = "YAML takes this for something else than a text; put the whole text in quotes";

/// Whether `c` looks like a space or like nothing, although YAML treats it as text.
fn is_invisible(c: char) -> bool {
    !c.is_ascii() && (c.is_whitespace() || is_deceptive_char(c))
}

/// Whether `c` has no width and can be removed safely. Joiners are kept, because some languages need them inside words.
fn is_removable_zero_width(c: char) -> bool {
    is_invisible(c) && !c.is_whitespace() && !matches!(c, '\u{200c}' | '\u{200d}')
}

/// Finds the first invisible character. Returns its character index and a message.
fn invisible_char_index_and_message(text: &str) -> Option<(usize, String)> {
    let (at, c) = text.chars().enumerate().find(|(_, c)| is_invisible(*c))?;
    let what = match c {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => "there is a no-break space here; write an ordinary one".to_owned(),
        c => format!("there is an invisible character here (U+{:04X}); take it out", c as u32),
    };
    Some((at, what))
}

/// Finds an invisible character in an unquoted key.
pub(crate) fn key_mistake_position_and_message(key: &str, place: SourcePosition) -> Option<(SourcePosition, String)> {
    invisible_char_index_and_message(key)
        .map(|(at, what)| (SourcePosition { column: place.column + at, ..place }, what))
}

/// If `text` has invisible characters or stands in curly quotes, returns a message and the corrected text.
pub(crate) fn message_and_corrected_scalar(text: &str, is_unquoted: bool) -> Option<(String, String)> {
    if text.is_ascii() {
        return None;
    }
    let seen = if is_unquoted { text.trim_matches(is_invisible) } else { text }.replace(is_removable_zero_width, "");
    if seen != text {
        return Some((format!("{text:?}: {}", invisible_char_index_and_message(text)?.1), seen));
    }
    // If there are further curly quotes inside, they are part of the text, as in “front” and “back”.
    let inner = text
        .strip_prefix(CURLY_QUOTES)?
        .strip_suffix(CURLY_QUOTES)
        .filter(|inner| is_unquoted && !inner.contains(CURLY_QUOTES))?;
    Some((format!("{text} is in curly quotes; write \"{inner}\""), inner.to_owned()))
}

/// Looks for a known pitfall that explains why the parser stopped at `error_position`.
pub(crate) fn parse_error_position_and_message(
    text: &str,
    error_position: SourcePosition,
) -> Option<(SourcePosition, String)> {
    let read: Vec<&str> = text.lines().take(error_position.line).collect();
    for (i, line) in read.iter().enumerate().rev().filter(|(_, line)| !line.trim_start().starts_with('#')) {
        if let Some((at, what)) =
            invisible_char_index_and_message(line).filter(|(at, _)| is_space_expected_at(line, *at))
        {
            return Some((SourcePosition { line: i + 1, column: at + 1 }, what));
        }
    }
    if let Some(i) = read.iter().position(|line| line.starts_with("```")) {
        return Some((SourcePosition { line: i + 1, column: 1 }, "this line is Markdown; take it out".to_owned()));
    }
    // The parser fails at the end of a scalar, which may be on the next line, so check the last two lines.
    let near = read.iter().enumerate().rev().filter(|(_, line)| !line.trim().is_empty()).take(2);
    for (i, line) in near {
        let blanks = line.len() - line.trim_start().len();
        if let Some(at) = line[..blanks].find('\t') {
            let what = "there is a tab here; YAML needs spaces".to_owned();
            return Some((SourcePosition { line: i + 1, column: at + 1 }, what));
        }
        if let Some(at) = index_of_text_needing_quotes(line) {
            return Some((SourcePosition { line: i + 1, column: at + 1 }, NEEDS_QUOTES.to_owned()));
        }
    }
    None
}

/// Whether `char_index` is where YAML expects a space: at the start of the line, or after a colon, dash, comma or
/// bracket.
fn is_space_expected_at(line: &str, char_index: usize) -> bool {
    let before = line.chars().take(char_index).filter(|c| !c.is_whitespace() && !is_invisible(*c)).last();
    before.is_none_or(|c| matches!(c, ':' | '-' | ',' | '{' | '[' | '}' | ']'))
}

/// Finds the start of a value that needs quotes. Such a value begins with `{{`, has more text after a leading `[…]`, or
/// contains `: `.
fn index_of_text_needing_quotes(line: &str) -> Option<usize> {
    let mut rest = line.trim_start();
    while let Some(item) = rest.strip_prefix("- ") {
        rest = item.trim_start();
    }
    let plain_key = |key: &str| key.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.'));
    if let Some((_, value)) = rest.split_once(": ").filter(|(key, _)| plain_key(key)) {
        rest = value.trim_start();
    }
    let start = line.len() - rest.len();
    let text = rest.split(" #").next().unwrap_or(rest).trim_end();
    let template = text.starts_with("{{");
    let closed_early = text.starts_with('[') && text.rfind(']').is_some_and(|at| at + 1 < text.len());
    // A colon after a comma belongs to the next key of an inline map.
    let colon = text.split_once(": ").is_some_and(|(before, _)| !before.contains([',', '{', '[', '"', '\'']));
    (template || closed_early || colon).then(|| line[..start].chars().count())
}
