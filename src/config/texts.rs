//! Loads the translated texts for customers: the shipped ones, and the operator's overrides in the directory
//! `public.texts`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use pitlane_model::text::translations::{
    LanguageTexts, SERVICE_NAME_PREFIX, Translations, is_language_code, placeholder_names,
};
use pitlane_model::text::words::format_list;

use super::files;
use super::mistakes::{Mistakes, SourcePosition, closest_match};
use super::section::SectionChecker;
use super::yaml_tree::{YamlEntry, YamlValue, parse_yaml};

macro_rules! files {
    ($($name:literal),+ $(,)?) => { &[$(($name, include_str!(concat!("../assets/texts/", $name, ".yaml")))),+] };
}

/// The shipped translation files. Each entry is the file's name without `.yaml`, followed by its contents.
pub const FILES: &[(&str, &str)] =
    files!("status.en", "status.fr", "status.de", "letters.en", "letters.fr", "letters.de");

/// The reference language: its texts define which keys and placeholders exist.
pub const ENGLISH: &str = "en";

/// Maps a language code to that language's texts by key.
type TextsByLanguage = BTreeMap<String, BTreeMap<String, String>>;

/// The shipped texts, with English as the default.
pub fn shipped_texts() -> Arc<Translations> {
    static SHIPPED: LazyLock<Arc<Translations>> = LazyLock::new(|| {
        let mut table = TextsByLanguage::new();
        for (name, text) in FILES {
            // Mistakes are ignored here, because a test checks the shipped files.
            let texts = parse_text_file(text, None, &mut Mistakes::default());
            table.entry(language_code(name)).or_default().extend(texts);
        }
        build_texts(table, ENGLISH)
    });
    SHIPPED.clone()
}

/// Merges the shipped texts with the overrides in `public.texts`, and checks the configured languages.
pub(super) fn load_texts(public: &mut SectionChecker) -> Arc<Translations> {
    let shipped = shipped_texts();
    let english = shipped.language_or_default(ENGLISH);
    let mut table: TextsByLanguage = shipped.languages().map(|one| (one.code.clone(), one.texts.clone())).collect();
    for path in list_override_files(public) {
        let code = language_code(&path.file_stem().unwrap_or_default().to_string_lossy());
        if !is_language_code(&code) {
            let text = format!("{} names no language; call it like status.de.yaml", path.display());
            public.report_mistake("texts", text);
            continue;
        }
        let texts = public.with_mistakes_attributed_to_file(&path, |mistakes| {
            Some(parse_text_file(
                &files::read_text_or_report(&path, SourcePosition::START, mistakes)?,
                Some(english),
                mistakes,
            ))
        });
        table.entry(code).or_default().extend(texts.unwrap_or_default());
    }
    for (code, texts) in &mut table {
        let base = shipped.language_or_default(code);
        let missing: Vec<_> = base.texts.clone().into_iter().filter(|(key, _)| !texts.contains_key(key)).collect();
        if !missing.is_empty() && shipped.find_language(code).is_none() {
            let keys = format_list(missing.iter().map(|(key, _)| key));
            public.add_note("texts", format!("language {code} lacks {keys}; these are shown in English"));
        }
        texts.extend(missing);
    }
    let further = (0..public.get_list("other_languages").len()).map(|i| format!("other_languages.{i}"));
    for key in further.chain(["language".to_owned()]) {
        if let Some(code) = public.get_str(&key).filter(|code| !table.contains_key(*code)) {
            let known = format_list(table.keys());
            public.report_mistake(
                &key,
                format!("there are no texts for {code:?}; write one of {known}, or add a file to public.texts"),
            );
        }
    }
    build_texts(table, public.get_str("language").unwrap_or(ENGLISH))
}

fn list_override_files(public: &mut SectionChecker) -> Vec<PathBuf> {
    let Some(dir) = public.get_str("texts") else { return Vec::new() };
    let listed = files::list_dir(Path::new(dir))
        .map_err(|why| public.report_mistake("texts", format!("cannot read {dir}: {why}")));
    let mut paths = listed.unwrap_or_default();
    files::misnamed_yaml_files_with_messages(&paths).for_each(|(_, text)| public.add_note("texts", text));
    paths.retain(|path| files::is_yaml(path));
    paths
}

fn build_texts(mut table: TextsByLanguage, default: &str) -> Arc<Translations> {
    let default = LanguageTexts { code: default.to_owned(), texts: table.remove(default).unwrap_or_default() };
    Arc::new(Translations::new(default, table.into_iter().map(|(code, texts)| LanguageTexts { code, texts }).collect()))
}

/// Returns `pt-br` for the file stem `status.pt_BR`.
fn language_code(file_stem: &str) -> String {
    file_stem.rsplit('.').next().unwrap_or(file_stem).to_ascii_lowercase().replace('_', "-")
}

/// Parses one text file. If `english` is given, keys and placeholders are checked against it.
fn parse_text_file(text: &str, english: Option<&LanguageTexts>, mistakes: &mut Mistakes) -> BTreeMap<String, String> {
    let mut texts = BTreeMap::new();
    let Some(root) = parse_yaml(text, mistakes).filter(|root| !root.is_null()) else { return texts };
    let YamlValue::Map(entries) = &root.kind else {
        mistakes.add_mistake(root.place, "write one line for each text, such as status.history: Past events");
        return texts;
    };
    for entry @ YamlEntry { key, key_place, value } in entries {
        match &value.kind {
            YamlValue::Scalar { text, .. } if !value.is_null() => {
                if let Some(english) = english.filter(|_| !key.starts_with(SERVICE_NAME_PREFIX)) {
                    report_mismatches_with_english_text(entry, text, english, mistakes);
                }
                if texts.insert(key.clone(), text.clone()).is_some() {
                    mistakes.add_mistake(*key_place, format!("{key} is written twice; keep one"));
                }
            }
            _ => mistakes.add_mistake(
                value.place,
                format!("{key} needs a text, found {}; write it in quotes", value.describe_kind()),
            ),
        }
    }
    texts
}

fn report_mismatches_with_english_text(
    YamlEntry { key, key_place, value }: &YamlEntry,
    text: &str,
    english: &LanguageTexts,
    mistakes: &mut Mistakes,
) {
    let Some(original) = english.texts.get(key) else {
        let remedy = match closest_match(key, english.texts.keys().map(String::as_str)) {
            Some(near) => format!("did you mean {near}?"),
            None => "`pitlane files DIR` writes all texts".to_owned(),
        };
        return mistakes.add_mistake(*key_place, format!("{key} is not known; {remedy}"));
    };
    let known: BTreeSet<&str> = placeholder_names(original).collect();
    for name in placeholder_names(text).filter(|name| !known.contains(name)) {
        let known = format_list(known.iter().map(|name| format!("{{{name}}}")));
        mistakes.add_mistake(value.place, format!("{key} has no placeholder {{{name}}}; it has {known}"));
    }
    if text.matches('{').count() != text.matches('}').count() {
        mistakes.add_mistake(value.place, format!("{key} has half a placeholder; write it as {{name}}"));
    }
    let names = original.split(',').count();
    if matches!(key.as_str(), "time.weekdays" | "time.months") && text.split(',').count() != names {
        mistakes.add_mistake(value.place, format!("{key} needs {names} names; write commas between them"));
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::ClusterConfig;

    #[test]
    fn every_shipped_language_has_every_text_with_the_same_placeholders() {
        let texts = shipped_texts();
        for (name, text) in FILES {
            let mut mistakes = Mistakes::for_file(*name);
            parse_text_file(text, Some(texts.language_or_default(ENGLISH)), &mut mistakes);
            assert!(mistakes.is_empty(), "{mistakes}");
        }
        for language in texts.languages() {
            for (key, original) in &texts.language_or_default(ENGLISH).texts {
                let names = |text| placeholder_names(text).collect::<BTreeSet<_>>();
                assert_eq!(names(language.template_for_key(key)), names(original), "{} {key}", language.code);
            }
        }
    }

    #[test]
    fn times_are_localized_and_values_are_not_expanded() {
        let texts = shipped_texts();
        let zone = jiff::tz::TimeZone::get("Europe/Paris").expect("a zone");
        let at = |text: &str| text.parse().expect("a time");
        let moment = |code| texts.language_or_default(code).format_date_time(at("2026-12-22T21:00:00Z"), &zone);
        assert_eq!(moment("de_CH"), "Dienstag, 22. Dezember 2026, 22:00 CET");
        assert_eq!(moment("fr"), "mardi 22 décembre 2026 à 22:00 CET");
        assert_eq!(moment("xx"), "Tuesday 22 December 2026, 22:00 CET");
        let english = texts.language_or_default(ENGLISH);
        assert_eq!(
            english.format_time_range(at("2026-10-25T00:30:00Z"), at("2026-10-25T01:30:00Z"), &zone),
            "Sunday 25 October 2026, 02:30 CEST to Sunday 25 October 2026, 02:30 CET"
        );
        let spans = [30, 3_599, 4_440, 180_000].map(|secs| english.format_duration(Duration::from_secs(secs)));
        assert_eq!(spans, ["30 s", "1 h", "1 h 14 min", "2 days 2 h"]);
        assert_eq!(english.render_text("time.over_days", &[("from", "{to}"), ("to", "b")]), "{to} to b");
    }

    fn load_with_text_file(language: &str, file_name: &str, texts: &str) -> Result<ClusterConfig, Mistakes> {
        let dir = tempfile::tempdir().expect("a directory");
        let file = dir.path().join("pitlane.yaml");
        let own = dir.path().join("texts");
        let public = "provider: A, url: 'https://a.example', mail: a@a.example, texts: texts";
        std::fs::write(&file, format!("public: {{{public}, language: {language}}}")).expect("written");
        std::fs::create_dir(&own).and_then(|()| std::fs::write(own.join(file_name), texts)).expect("written");
        crate::load_cluster_config(&file)
    }

    #[test]
    fn the_operator_changes_a_text_or_adds_a_language() {
        for (code, other) in [("de", "Dienste"), ("nl", "Services")] {
            let config =
                load_with_text_file(code, &format!("status.{code}.yaml"), "status.history: Archief").expect(code);
            let default = config.texts.language_or_default("");
            assert_eq!(
                [default.template_for_key("status.history"), default.template_for_key("status.services")],
                ["Archief", other]
            );
            assert_eq!(config.notes.len(), usize::from(code == "nl"));
        }
    }

    #[test]
    fn all_mistakes_in_texts_are_reported_with_their_position() {
        let texts = "status.histroy: a\nstatus.next: by {tiem}\ntime.months: a, b\nstatus.lead: {name}\n";
        let said = load_with_text_file("it", "de.yaml", texts).expect_err("mistakes").to_string();
        for expected in [
            "de.yaml:1:1: status.histroy is not known; did you mean status.history?",
            "de.yaml:2:14: status.next has no placeholder {tiem}; it has {time}",
            "de.yaml:3:14: time.months needs 12 names",
            "de.yaml:4:14: status.lead needs a text",
            "public.language: there are no texts for \"it\"; write one of de, en and fr",
        ] {
            assert!(said.contains(expected), "{expected}\n{said}");
        }
    }
}
