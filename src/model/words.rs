//! Small words of sentences: lists, counts, and what follows from a number.

use std::fmt;

use super::ids::{GuestId, OsdId};

/// `101, 102 and 103`; beyond eight the rest is counted.
pub fn list<T: fmt::Display>(items: impl IntoIterator<Item = T>) -> String {
    let all: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    match all.as_slice() {
        [] => "none".to_owned(),
        [one] => one.clone(),
        [first @ .., last] if all.len() <= 8 => format!("{} and {last}", first.join(", ")),
        _ => format!("{} and {} more", all[..8].join(", "), all.len() - 8),
    }
}

/// `3 guests`, `1 guest`, `no guests`.
pub fn count(n: usize, one: &str) -> String {
    match n {
        0 => format!("no {one}s"),
        1 => format!("1 {one}"),
        n => format!("{n} {one}s"),
    }
}

/// `guest 101`, `guests 101 and 102`.
pub fn guests(ids: &[GuestId]) -> String {
    format!("{} {}", if ids.len() == 1 { "guest" } else { "guests" }, list(ids))
}

/// `OSD 3 and OSD 4`.
pub fn osds<'a>(ids: impl IntoIterator<Item = &'a OsdId>) -> String {
    list(ids.into_iter().map(|id| format!("OSD {id}")))
}

/// `OSD 3 is`, `OSDs 3 and 4 are`.
pub fn osds_are<T: fmt::Display>(ids: &[T]) -> String {
    match ids {
        [one] => format!("OSD {one} is"),
        all => format!("OSDs {} are", list(all)),
    }
}

/// `it` or `them`.
pub fn them<T>(all: &[T]) -> &'static str {
    if all.len() == 1 { "it" } else { "them" }
}

/// `: no room`; nothing where no reason was given.
pub fn because(reason: &str) -> String {
    if reason.is_empty() { String::new() } else { format!(": {reason}") }
}

/// The first letter as at the beginning of a sentence.
pub fn upper(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().map_or_else(String::new, |first| first.to_uppercase().chain(chars).collect())
}

/// `40.0 GiB`, `120 MiB`.
pub fn size(bytes: u64) -> String {
    const GIB: u64 = 1 << 30;
    match bytes {
        GIB.. => format!("{:.1} GiB", bytes as f64 / GIB as f64),
        _ => format!("{} MiB", bytes.div_ceil(1 << 20)),
    }
}
