//! Sanitises untrusted text, such as a label or another server's message, for display.

/// Whether `c` is a control character, a line separator or a bidirectional override, all of which can disguise text.
fn is_control_or_bidi_char(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Sanitises `text` into a single line of at most `max_chars` characters.
pub(crate) fn sanitize_line(text: &str, max_chars: usize) -> String {
    let clean: String = text.chars().map(|c| if is_control_or_bidi_char(c) { ' ' } else { c }).collect();
    let clean = clean.split_whitespace().collect::<Vec<_>>().join(" ");
    clean.chars().take(max_chars).collect()
}

/// Replaces unsafe characters with spaces, but keeps newlines and tabs.
pub(crate) fn sanitize_multiline(text: &str) -> String {
    text.replace("\r\n", "\n")
        .chars()
        .map(|c| if c != '\n' && c != '\t' && is_control_or_bidi_char(c) { ' ' } else { c })
        .collect()
}

/// Truncates `text` to `max_bytes` bytes of UTF-8, including a marker that shows the cut. Counting bytes keeps the text
/// within a service's length limit, no matter how that service counts characters.
pub(crate) fn truncate_with_marker(text: &str, max_bytes: usize) -> String {
    const MARKER: &str = " … (cut)";
    if text.len() <= max_bytes {
        return text.to_owned();
    }
    let end = text.floor_char_boundary(max_bytes.saturating_sub(MARKER.len()));
    text[..end].trim_end().to_owned() + MARKER
}

/// Shortens `text` to one line of at most `max_chars` characters, between two words if it has several.
pub(crate) fn shorten_line(text: &str, max_chars: usize) -> String {
    let line = sanitize_line(text, usize::MAX);
    if line.chars().count() <= max_chars {
        return line;
    }
    let kept: String = line.chars().take(max_chars.saturating_sub(3)).collect();
    let words = kept.rsplit_once(' ').map_or(kept.as_str(), |(words, _)| words);
    format!("{}...", words.trim_end_matches([':', ';', ',']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cut_text_is_never_longer_and_says_so() {
        assert_eq!(truncate_with_marker("short", 5), "short");
        let text = "ü".repeat(100);
        for max in [20, 21, 150] {
            let cut = truncate_with_marker(&text, max);
            assert!(cut.len() <= max && cut.ends_with("(cut)"), "{cut}");
        }
    }
}
