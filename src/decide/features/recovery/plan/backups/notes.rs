//! Determines which guest a backup's notes name. A backup job fills them from its template, by default `{{guestname}}`;
//! people write free text.

use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NotesSubject {
    ThisGuest,
    AnotherGuest,
    Nobody,
}

const GUEST_NAME: &str = "{{guestname}}";

/// Which guest a backup's notes name. `guest_names` are the guest's current and former names. `templates` come from the
/// jobs that write to the backup's storage.
pub(crate) fn guest_named_in_notes(notes: &str, guest_names: &[&str], templates: &BTreeSet<String>) -> NotesSubject {
    let notes = notes.trim().to_lowercase();
    let (naming, others): (Vec<_>, Vec<_>) = templates
        .iter()
        .map(|template| first_template_line(template))
        .partition(|template| template.contains(GUEST_NAME));
    let names_guest = |name: &&str| {
        let name = name.to_lowercase();
        contains_word(&notes, &name)
            || naming.iter().any(|template| matches_template(&template.replace(GUEST_NAME, &name), &notes))
    };
    if guest_names.iter().filter(|name| !name.is_empty()).any(names_guest) {
        NotesSubject::ThisGuest
    } else if notes.is_empty() || others.iter().any(|template| matches_template(template, &notes)) {
        NotesSubject::Nobody
    } else if naming.iter().any(|template| matches_template(template, &notes)) || !has_only_plain_words(&notes) {
        NotesSubject::AnotherGuest
    } else {
        NotesSubject::Nobody
    }
}

/// The first line of a notes template, in lower case. Proxmox lists only that line of a backup's notes.
fn first_template_line(template: &str) -> String {
    template.split("\\n").next().unwrap_or_default().trim().to_lowercase()
}

fn is_name_character(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '-' | '.' | '_')
}

fn contains_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| {
        !text[..at].ends_with(is_name_character) && !text[at + word.len()..].starts_with(is_name_character)
    })
}

/// Whether the notes match the template, where each `{{variable}}` stands for one name.
fn matches_template(template: &str, notes: &str) -> bool {
    let mut parts = template.split("{{");
    let mut rests = BTreeSet::from_iter(notes.strip_prefix(parts.next().unwrap_or_default()));
    for part in parts {
        let literal = part.split_once("}}").map_or(part, |(_, literal)| literal);
        let mut next = BTreeSet::new();
        for rest in rests {
            let name = rest.char_indices().take_while(|(_, c)| is_name_character(*c));
            next.extend(name.filter_map(|(at, c)| rest[at + c.len_utf8()..].strip_prefix(literal)));
        }
        rests = next;
    }
    rests.contains("")
}

/// Whether the notes are several plain words or numbers, like "before the upgrade to 9.1", with no list and nothing
/// like a host name.
fn has_only_plain_words(notes: &str) -> bool {
    let is_plain = |word: &str| {
        let word = word.trim_end_matches(['.', '!']);
        word.chars().all(char::is_alphabetic) || !word.contains(char::is_alphabetic)
    };
    notes.split_whitespace().nth(1).is_some() && notes.split_whitespace().all(is_plain)
}

#[cfg(test)]
mod tests {
    use super::NotesSubject::{AnotherGuest, Nobody, ThisGuest};
    use super::*;

    #[test]
    fn notes_name_this_guest_another_or_nobody() {
        for (notes, template, named) in [
            ("shop", None, ThisGuest),
            ("old-shop", None, ThisGuest),
            ("prod, Shop, pve1, 101", None, ThisGuest),
            ("shop-daily", Some("{{guestname}}-daily"), ThisGuest),
            ("shop-2", Some("{{guestname}}"), AnotherGuest),
            ("payroll", None, AnotherGuest),
            ("prod, payroll, pve1, 101", None, AnotherGuest),
            ("backup of payroll", Some("Backup of {{guestname}}"), AnotherGuest),
            ("nightly", Some("nightly"), Nobody),
            ("prod/pve1", Some("{{cluster}}/{{node}}\\n{{guestname}}"), Nobody),
            ("before the upgrade to 9.1", Some("{{guestname}}"), Nobody),
            ("été {{", Some("é{{"), Nobody),
            (" ", None, Nobody),
        ] {
            let templates = template.into_iter().map(str::to_owned).collect();
            assert_eq!(guest_named_in_notes(notes, &["shop", "old-shop"], &templates), named, "{notes}");
        }
    }
}
