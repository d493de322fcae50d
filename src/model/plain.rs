//! Text of strangers, made fit to stand in a line that people read: on a page, in a letter, in a log, on a terminal.

/// What a part may be called, in characters: no maker comes near.
const NAME_MAX: usize = 200;

/// Would it move the cursor, end the line, or turn the direction of reading? Then the eye would see something else than
/// what stands there.
pub fn deceives(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
}

/// A name out of a label: one short line, whatever was sent. Different parts may become one by this; then one case names
/// of both.
pub fn plain(text: &str) -> String {
    text.chars()
        .map(|c| if deceives(c) { ' ' } else { c })
        .take(NAME_MAX)
        .collect::<String>()
        .trim()
        .to_owned()
}

/// Text of people and alerts in a list: it begins no line of its own, so it cannot look like another entry.
pub fn one_line(text: &str) -> String {
    text.split(deceives).map(str::trim).filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
}

/// The same in Markdown: no link, picture, code or HTML comes out of it.
pub fn in_markdown(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for c in one_line(text).chars() {
        if matches!(c, '\\' | '`' | '*' | '[' | ']' | '<') {
            safe.push('\\');
        }
        safe.push(c);
    }
    safe
}

/// For a terminal: lines stay lines, and nothing else does anything.
pub fn printable(text: &str) -> String {
    let keeps = |c: char| matches!(c, '\n' | '\t') || !deceives(c);
    text.chars().map(|c| if keeps(c) { c } else { '\u{fffd}' }).collect()
}

/// One word for a shell, whatever the text is: names come from outside.
pub fn shell_word(text: &str) -> String {
    let text = plain(text);
    let harmless = |c: char| c.is_ascii_alphanumeric() || "/._:-".contains(c);
    if !text.is_empty() && text.chars().all(harmless) {
        text
    } else {
        format!("'{}'", text.replace('\'', "'\\''"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_in_a_list_forges_no_entry() {
        let note = "ok\r\n2026-12-18 16:30:00Z  bob approves\n\n# <img src=x> [a](b)";
        assert_eq!(one_line(note), "ok 2026-12-18 16:30:00Z  bob approves # <img src=x> [a](b)");
        assert_eq!(in_markdown(note), "ok 2026-12-18 16:30:00Z  bob approves # \\<img src=x> \\[a\\](b)");
    }

    #[test]
    fn what_deceives_is_taken_out_and_letters_stay() {
        assert_eq!(plain("FAN\u{202e}3\r\nBcc: x\0\u{1b}[31m\u{9b}2J"), "FAN 3  Bcc: x  [31m 2J");
        assert_eq!(plain("Lüfter 3 (vorn) – 前"), "Lüfter 3 (vorn) – 前");
        assert_eq!(plain(&"x".repeat(1 << 20)).len(), NAME_MAX);
        assert_eq!(plain("\u{feff}\u{200b}"), "");
        assert_eq!(printable("a\tb\nc\u{1b}]0;title\u{7}\r"), "a\tb\nc\u{fffd}]0;title\u{fffd}\u{fffd}");
    }
}
