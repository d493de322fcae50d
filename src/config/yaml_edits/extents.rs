//! Finds where an entry ends in the text, which the parser does not tell. Each edit is read back, so a wrong end only
//! refuses it.

use std::ops::Range;

pub(super) fn find_line_start(text: &str, offset: usize) -> usize {
    text[..offset].rfind('\n').map_or(0, |newline| newline + 1)
}

/// The end of the last line that belongs to the key or dash at `start`.
pub(super) fn find_block_end(text: &str, start: usize) -> usize {
    let line_start = find_line_start(text, start);
    let column = start - line_start;
    let is_list_item = text[start..].starts_with('-');

    let mut end = line_start;
    let mut offset = line_start;
    for line in text[line_start..].split_inclusive('\n') {
        let content = line.trim_start();
        let indentation = line.len() - content.len();
        // The dashes of a key's list may stand right below the key, and so may a closing bracket.
        let continues = indentation == column && !is_list_item && content.starts_with(['-', '}', ']']);
        let is_inside = offset == line_start || indentation > column || continues;
        offset += line.len();
        if is_inside && !content.is_empty() {
            end = offset;
        } else if !content.is_empty() && !content.starts_with('#') {
            break;
        }
    }
    end
}

/// The comma or bracket after the entry that begins at `start`, between brackets.
pub(super) fn find_flow_entry_end(text: &str, start: usize) -> Option<usize> {
    let mut depth = 0;
    let mut quote = None;
    for (offset, character) in text[start..].char_indices() {
        match (quote, character) {
            (Some(open), _) if open == character => quote = None,
            (Some(_), _) => {}
            (None, '"' | '\'') => quote = Some(character),
            (None, ',' | ']' | '}') if depth == 0 => return Some(start + offset),
            (None, '[' | '{') => depth += 1,
            (None, ']' | '}') => depth -= 1,
            _ => {}
        }
    }
    None
}

/// That entry with the comma after it, or else with the one before it.
pub(super) fn find_flow_entry_with_comma(text: &str, start: usize) -> Option<Range<usize>> {
    let end = find_flow_entry_end(text, start)?;
    match text[end..].strip_prefix(',') {
        Some(rest) => Some(start..text.len() - rest.trim_start().len()),
        None => Some(text[..start].trim_end().trim_end_matches(',').len()..end),
    }
}
