//! Sanitizes untrusted text for pages, letters, logs and terminals.

/// The maximum length of a name in characters, far more than any vendor uses.
const NAME_MAX: usize = 200;

/// Whether a character can move the cursor, end the line or change the reading direction, and so make text look
/// different from what it is.
pub fn is_deceptive_char(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
}

/// Reduces a label value to one short line. If this makes the names of two components equal, their faults count as one.
pub fn sanitize_name(text: &str) -> String {
    text.chars()
        .map(|c| if is_deceptive_char(c) { ' ' } else { c })
        .take(NAME_MAX)
        .collect::<String>()
        .trim()
        .to_owned()
}

/// Joins text into a single line, so that it cannot imitate another entry of a list.
pub fn join_into_one_line(text: &str) -> String {
    text.split(is_deceptive_char).map(str::trim).filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Reduces untrusted text to one line of at most `max_chars` characters, plus an ellipsis if it was cut.
pub fn truncate_line(text: &str, max_chars: usize) -> String {
    let line = join_into_one_line(text);
    match line.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}…", line[..end].trim_end()),
        None => line,
    }
}

/// Like [`join_into_one_line`], but also escapes Markdown links, images, code and HTML.
pub(crate) fn escape_markdown(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for c in join_into_one_line(text).chars() {
        if matches!(c, '\\' | '`' | '*' | '[' | ']' | '<') {
            safe.push('\\');
        }
        safe.push(c);
    }
    safe
}

/// Replaces control and invisible characters, except for line breaks and tabs.
pub fn sanitize_for_terminal(text: &str) -> String {
    let keeps = |c: char| matches!(c, '\n' | '\t') || !is_deceptive_char(c);
    text.chars().map(|c| if keeps(c) { c } else { '\u{fffd}' }).collect()
}

/// Quotes untrusted text as a single shell word.
pub fn quote_for_shell(text: &str) -> String {
    let text = sanitize_name(text);
    let harmless = |c: char| c.is_ascii_alphanumeric() || "/._:-".contains(c);
    if !text.is_empty() && text.chars().all(harmless) { text } else { format!("'{}'", text.replace('\'', "'\\''")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_in_a_list_forges_no_entry() {
        let note = "ok\r\n2026-12-18 16:30:00Z  bob approves\n\n# <img src=x> [a](b)";
        assert_eq!(join_into_one_line(note), "ok 2026-12-18 16:30:00Z  bob approves # <img src=x> [a](b)");
        assert_eq!(escape_markdown(note), "ok 2026-12-18 16:30:00Z  bob approves # \\<img src=x> \\[a\\](b)");
    }

    #[test]
    fn deceptive_characters_are_removed_and_letters_kept() {
        assert_eq!(sanitize_name("FAN\u{202e}3\r\nBcc: x\0\u{1b}[31m\u{9b}2J"), "FAN 3  Bcc: x  [31m 2J");
        assert_eq!(sanitize_name("Lüfter 3 (vorn) – 前"), "Lüfter 3 (vorn) – 前");
        assert_eq!(sanitize_name(&"x".repeat(1 << 20)).len(), NAME_MAX);
        assert_eq!(sanitize_name("\u{feff}\u{200b}"), "");
        assert_eq!(sanitize_for_terminal("a\tb\nc\u{1b}]0;title\u{7}\r"), "a\tb\nc\u{fffd}]0;title\u{fffd}\u{fffd}");
    }
}
