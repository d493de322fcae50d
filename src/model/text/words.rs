//! Helpers that format lists, counts and plurals in English sentences.

use std::fmt;

use super::sanitize::truncate_line;
use crate::ids::{GuestId, OsdId};

/// The most items that a list in a sentence names.
pub(crate) const LISTED_MAX: usize = 8;

/// Formats `101, 102 and 103`. Of ten or more items, those after the eighth are only counted.
pub fn format_list<T: fmt::Display>(items: impl IntoIterator<Item = T>) -> String {
    format_start_of_list(items, 0)
}

/// Like [`format_list`], for a list that has `omitted` further items.
pub(crate) fn format_start_of_list<T: fmt::Display>(items: impl IntoIterator<Item = T>, omitted: usize) -> String {
    let mut items = items.into_iter().fuse();
    let named: Vec<String> = items.by_ref().take(LISTED_MAX + 1).map(|item| item.to_string()).collect();
    let unnamed = items.count().saturating_add(omitted);
    if unnamed == 0 {
        return join_all_names(&named);
    }
    let (shown, hidden) = named.split_at(named.len().min(LISTED_MAX));
    format!("{} and {} more", shown.join(", "), unnamed.saturating_add(hidden.len()))
}

fn join_all_names(names: &[String]) -> String {
    match names {
        [] => "none".to_owned(),
        [one] => one.clone(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

/// Formats a count with its noun: `3 guests`, `1 guest`, `no guests`.
pub fn format_count(n: usize, singular_noun: &str) -> String {
    match n {
        0 => format!("no {singular_noun}s"),
        1 => format!("1 {singular_noun}"),
        n => format!("{n} {singular_noun}s"),
    }
}

/// Formats `guest 101` or `guests 101 and 102`.
pub fn format_guest_ids(ids: &[GuestId]) -> String {
    format!("{} {}", if ids.len() == 1 { "guest" } else { "guests" }, format_list(ids))
}

/// Formats `OSD 3 and OSD 4`.
/// Names them all, however many: a dozen OSDs may share one disk, and each has to be replaced with it.
pub fn format_osd_ids<'a>(ids: impl IntoIterator<Item = &'a OsdId>) -> String {
    let named: Vec<String> = ids.into_iter().map(|id| format!("OSD {id}")).collect();
    join_all_names(&named)
}

/// Formats `OSD 3 is` or `OSDs 3 and 4 are`.
pub fn format_osds_with_is_or_are<T: fmt::Display>(ids: &[T]) -> String {
    match ids {
        [one] => format!("OSD {one} is"),
        all => format!("OSDs {} are", format_list(all)),
    }
}

pub fn it_or_them<T>(items: &[T]) -> &'static str {
    if items.len() == 1 { "it" } else { "them" }
}

/// Formats a reason as a suffix such as `: no room`, or returns an empty string if there is none.
pub fn format_reason_as_suffix(reason: &str) -> String {
    if reason.is_empty() { String::new() } else { format!(": {reason}") }
}

pub fn capitalize_first(text: &str) -> String {
    // A word with a digit is a name, such as pve2.
    if text.chars().take_while(|c| *c != ' ').any(|c| c.is_ascii_digit()) {
        return text.to_owned();
    }
    let mut chars = text.chars();
    chars.next().map_or_else(String::new, |first| first.to_uppercase().chain(chars).collect())
}

/// Truncates `text` and capitalizes its first word, unless that is a name.
pub fn to_sentence(text: &str, max_chars: usize) -> String {
    capitalize_plain_word(&truncate_line(text, max_chars))
}

/// Capitalizes the first word if it has only small letters. The product's name is always written small.
pub fn capitalize_plain_word(text: &str) -> String {
    let first = text.split(' ').next().unwrap_or_default();
    let is_name = first == "pitlane" || first.chars().any(|c| !c.is_ascii_lowercase());
    if is_name { text.to_owned() } else { capitalize_first(text) }
}

/// Formats a size as `40.0 GiB` or `120 MiB`.
pub fn format_size(bytes: u64) -> String {
    const GIB: u64 = 1 << 30;
    match bytes {
        GIB.. => format!("{:.1} GiB", bytes as f64 / GIB as f64),
        _ => format!("{} MiB", bytes.div_ceil(1 << 20)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_not_capitalized() {
        assert_eq!(["pve2 may lack", "not pve2"].map(capitalize_first), ["pve2 may lack", "Not pve2"]);
    }

    #[test]
    fn a_long_list_of_osds_is_not_cut() {
        let osds: Vec<OsdId> = (0..12).map(OsdId).collect();
        assert!(format_osd_ids(&osds).ends_with("OSD 10 and OSD 11"));
    }
}
