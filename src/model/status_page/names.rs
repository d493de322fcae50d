//! Finds names that must not be published in what a person wrote.

use std::collections::BTreeSet;

/// Returns those `names` that occur in `text` as whole words, ignoring case.
pub fn find_names_in_text<'a>(text: &str, names: impl IntoIterator<Item = &'a str>) -> BTreeSet<&'a str> {
    let words = |text: &str| {
        let words: Vec<_> = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
        format!(" {} ", words.join(" ").to_lowercase())
    };
    let text = words(text);
    names.into_iter().filter(|name| name.contains(char::is_alphabetic) && text.contains(&words(name))).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_whole_words_count() {
        let names = ["pve1", "pve12", "db", "shop-4", "Müller & Co", "", "15"];
        let found = super::find_names_in_text("PVE12.example.org, Shop-4 (MÜLLER & CO): feedback in 15 min", names);
        assert_eq!(found, ["pve12", "shop-4", "Müller & Co"].into());
    }
}
