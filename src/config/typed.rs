//! What people type that looks right and is not: blanks that do not break, curly quotes, texts that YAML takes for something
//! else. The parser notices late, and in its own words; here the cause is found where it stands.

use pitlane_model::plain::deceives;

use super::mistakes::Place;

const CURLY: [char; 10] = ['“', '”', '„', '‟', '‘', '’', '‚', '«', '»', '″'];
const IN_QUOTES: &str = "YAML takes this for something else than a text; put the whole text in quotes";

/// Looks like a blank or like nothing, and is neither to YAML.
fn unseen(c: char) -> bool {
    !c.is_ascii() && (c.is_whitespace() || deceives(c))
}

/// Has no width, and no language needs it within a word, as some need joiners.
fn hidden(c: char) -> bool {
    unseen(c) && !c.is_whitespace() && !matches!(c, '\u{200c}' | '\u{200d}')
}

/// The first such character: how many stand before it, and what to do.
fn first_unseen(text: &str) -> Option<(usize, String)> {
    let (at, c) = text.chars().enumerate().find(|(_, c)| unseen(*c))?;
    let what = match c {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => {
            "a no-break space stands here; write an ordinary one".to_owned()
        }
        c => format!("an invisible character stands here (U+{:04X}); take it out", c as u32),
    };
    Some((at, what))
}

/// What is wrong with a key that was written without quotes.
pub fn in_key(key: &str, place: Place) -> Option<(Place, String)> {
    first_unseen(key).map(|(at, what)| (Place { column: place.column + at, ..place }, what))
}

/// What is wrong with a text, and what was meant. `plain`: it was written without quotes.
pub fn in_text(text: &str, plain: bool) -> Option<(String, String)> {
    if text.is_ascii() {
        return None;
    }
    let seen = if plain { text.trim_matches(unseen) } else { text }.replace(hidden, "");
    if seen != text {
        return Some((format!("{text:?}: {}", first_unseen(text)?.1), seen));
    }
    // More of them within: they are part of the text, as in “front” and “back”.
    let inner =
        text.strip_prefix(CURLY)?.strip_suffix(CURLY).filter(|inner| plain && !inner.contains(CURLY))?;
    Some((format!("{text} stands in curly quotes; write \"{inner}\""), inner.to_owned()))
}

/// Why the parser stopped at that place, if it was one of these.
pub fn cause(text: &str, stopped: Place) -> Option<(Place, String)> {
    let read: Vec<&str> = text.lines().take(stopped.line).collect();
    for (i, line) in read.iter().enumerate().rev().filter(|(_, line)| !line.trim_start().starts_with('#')) {
        if let Some((at, what)) = first_unseen(line).filter(|(at, _)| joins(line, *at)) {
            return Some((Place { line: i + 1, column: at + 1 }, what));
        }
    }
    if let Some(i) = read.iter().position(|line| line.starts_with("```")) {
        return Some((Place { line: i + 1, column: 1 }, "this line is Markdown; take it out".to_owned()));
    }
    // It notices at the end of a text, which may be the line after.
    let near = read.iter().enumerate().rev().filter(|(_, line)| !line.trim().is_empty()).take(2);
    for (i, line) in near {
        let blanks = line.len() - line.trim_start().len();
        if let Some(at) = line[..blanks].find('\t') {
            let what = "a tab stands here; YAML wants blanks".to_owned();
            return Some((Place { line: i + 1, column: at + 1 }, what));
        }
        if let Some(at) = unquoted(line) {
            return Some((Place { line: i + 1, column: at + 1 }, IN_QUOTES.to_owned()));
        }
    }
    None
}

/// Does the character at this place stand where YAML wants a blank: before a text, or after a colon, a dash or a bracket?
fn joins(line: &str, at: usize) -> bool {
    let before = line.chars().take(at).filter(|c| !c.is_whitespace() && !unseen(*c)).last();
    before.is_none_or(|c| matches!(c, ':' | '-' | ',' | '{' | '[' | '}' | ']'))
}

/// Where a text begins that needs quotes: it opens a bracket that is closed before its end, or has a colon within.
fn unquoted(line: &str) -> Option<usize> {
    let mut rest = line.trim_start();
    while let Some(item) = rest.strip_prefix("- ") {
        rest = item.trim_start();
    }
    let plain_key =
        |key: &str| key.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.'));
    if let Some((_, value)) = rest.split_once(": ").filter(|(key, _)| plain_key(key)) {
        rest = value.trim_start();
    }
    let start = line.len() - rest.len();
    let text = rest.split(" #").next().unwrap_or(rest).trim_end();
    let template = text.starts_with("{{");
    let closed_early = text.starts_with('[') && text.rfind(']').is_some_and(|at| at + 1 < text.len());
    // After a comma it is the next key of a group.
    let colon = text.split_once(": ").is_some_and(|(before, _)| !before.contains([',', '{', '[', '"', '\'']));
    (template || closed_early || colon).then(|| line[..start].chars().count())
}
