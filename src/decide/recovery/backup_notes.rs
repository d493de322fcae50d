//! Whom the notes of a backup name. A job fills them from its template, by default `{{guestname}}`; people write free text.

use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Named {
    ThisGuest,
    AnotherGuest,
    Nobody,
}

const GUEST_NAME: &str = "{{guestname}}";

/// `names`: the guest's, present and former. `templates`: of the jobs that write to the backup's storage.
pub fn whom(notes: &str, names: &[&str], templates: &BTreeSet<String>) -> Named {
    let notes = notes.trim().to_lowercase();
    let (naming, others): (Vec<_>, Vec<_>) = templates
        .iter()
        .map(|template| first_line(template))
        .partition(|template| template.contains(GUEST_NAME));
    let names_guest = |name: &&str| {
        let name = name.to_lowercase();
        contains_word(&notes, &name)
            || naming.iter().any(|template| fits(&template.replace(GUEST_NAME, &name), &notes))
    };
    if names.iter().filter(|name| !name.is_empty()).any(names_guest) {
        Named::ThisGuest
    } else if notes.is_empty() || others.iter().any(|template| fits(template, &notes)) {
        Named::Nobody
    } else if naming.iter().any(|template| fits(template, &notes)) || !is_free_text(&notes) {
        Named::AnotherGuest
    } else {
        Named::Nobody
    }
}

/// Proxmox lists only the first line of the notes. In a template `\n` ends a line.
fn first_line(template: &str) -> String {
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

/// Each `{{variable}}` of the template stands for one name.
fn fits(template: &str, notes: &str) -> bool {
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

/// Several plain words or numbers, as in "before the upgrade to 9.1": no list, and nothing that looks like a host name.
fn is_free_text(notes: &str) -> bool {
    let is_plain = |word: &str| {
        let word = word.trim_end_matches(['.', '!']);
        word.chars().all(char::is_alphabetic) || !word.contains(char::is_alphabetic)
    };
    notes.split_whitespace().nth(1).is_some() && notes.split_whitespace().all(is_plain)
}

#[cfg(test)]
mod tests {
    use super::Named::{AnotherGuest, Nobody, ThisGuest};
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
            assert_eq!(whom(notes, &["shop", "old-shop"], &templates), named, "{notes}");
        }
    }
}
