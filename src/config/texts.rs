//! Texts for customers: the shipped ones, and the operator's changes in the directory `public.texts`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use pitlane_model::texts::{Language, SERVICE_NAME, Texts, is_language_code, placeholders};
use pitlane_model::words::list;

use super::files;
use super::mistakes::{Mistakes, Place, meant};
use super::section::Section;
use super::tree::{Entry, Kind, parse};

macro_rules! files {
    ($($name:literal),+ $(,)?) => { &[$(($name, include_str!(concat!("../../docs/texts/", $name, ".yaml")))),+] };
}

/// The shipped files: the name without `.yaml`, and the contents.
pub const FILES: &[(&str, &str)] =
    files!("status.en", "status.fr", "status.de", "letters.en", "letters.fr", "letters.de");

/// Its texts say which keys and placeholders exist.
pub const ENGLISH: &str = "en";

/// Language → key → text.
type Table = BTreeMap<String, BTreeMap<String, String>>;

/// The shipped texts, with English as the default.
pub fn shipped() -> Arc<Texts> {
    static SHIPPED: LazyLock<Arc<Texts>> = LazyLock::new(|| {
        let mut table = Table::new();
        for (name, text) in FILES {
            // A test below finds mistakes in these files.
            let texts = read(text, None, &mut Mistakes::default());
            table.entry(code_of(name)).or_default().extend(texts);
        }
        texts_of(table, ENGLISH)
    });
    SHIPPED.clone()
}

/// The texts that the section `public` asks for.
pub(super) fn load(public: &mut Section) -> Arc<Texts> {
    let shipped = shipped();
    let english = shipped.language(ENGLISH);
    let mut table: Table = shipped.languages().map(|one| (one.code.clone(), one.texts.clone())).collect();
    for path in own_files(public) {
        let code = code_of(&path.file_stem().unwrap_or_default().to_string_lossy());
        if !is_language_code(&code) {
            let text = format!("{} names no language; call it like status.de.yaml", path.display());
            public.wrong("texts", text);
            continue;
        }
        let texts = public.named_file(&path, |mistakes| {
            Some(read(&files::text_or_mistake(&path, Place::START, mistakes)?, Some(english), mistakes))
        });
        table.entry(code).or_default().extend(texts.unwrap_or_default());
    }
    for (code, texts) in &mut table {
        let base = shipped.language(code);
        let missing: Vec<_> =
            base.texts.clone().into_iter().filter(|(key, _)| !texts.contains_key(key)).collect();
        if !missing.is_empty() && shipped.find(code).is_none() {
            let keys = list(missing.iter().map(|(key, _)| key));
            public.note("texts", format!("language {code} lacks {keys}; these are shown in English"));
        }
        texts.extend(missing);
    }
    let further = (0..public.list("other_languages").len()).map(|i| format!("other_languages.{i}"));
    for key in further.chain(["language".to_owned()]) {
        if let Some(code) = public.text(&key).filter(|code| !table.contains_key(*code)) {
            let known = list(table.keys());
            public.wrong(
                &key,
                format!(
                    "there are no texts for {code:?}; write one of {known}, or add a file to public.texts"
                ),
            );
        }
    }
    texts_of(table, public.text("language").unwrap_or(ENGLISH))
}

fn own_files(public: &mut Section) -> Vec<PathBuf> {
    let Some(dir) = public.text("texts") else { return Vec::new() };
    let listed =
        files::list(Path::new(dir)).map_err(|why| public.wrong("texts", format!("cannot read {dir}: {why}")));
    let mut paths = listed.unwrap_or_default();
    files::misnamed(&paths).for_each(|(_, text)| public.note("texts", text));
    paths.retain(|path| files::is_yaml(path));
    paths
}

fn texts_of(mut table: Table, default: &str) -> Arc<Texts> {
    let default = Language { code: default.to_owned(), texts: table.remove(default).unwrap_or_default() };
    Arc::new(Texts::new(default, table.into_iter().map(|(code, texts)| Language { code, texts }).collect()))
}

/// `status.pt_BR` → `pt-br`.
fn code_of(stem: &str) -> String {
    stem.rsplit('.').next().unwrap_or(stem).to_ascii_lowercase().replace('_', "-")
}

/// The texts of one file. With `english`, their keys and placeholders are checked.
fn read(text: &str, english: Option<&Language>, mistakes: &mut Mistakes) -> BTreeMap<String, String> {
    let mut texts = BTreeMap::new();
    let Some(root) = parse(text, mistakes).filter(|root| !root.empty()) else { return texts };
    let Kind::Map(entries) = &root.kind else {
        mistakes.add(root.place, "write one line for each text, such as status.history: Past events");
        return texts;
    };
    for entry @ Entry { key, key_place, value } in entries {
        match &value.kind {
            Kind::Scalar { text, .. } if !value.empty() => {
                if let Some(english) = english.filter(|_| !key.starts_with(SERVICE_NAME)) {
                    check(entry, text, english, mistakes);
                }
                if texts.insert(key.clone(), text.clone()).is_some() {
                    mistakes.add(*key_place, format!("{key} is written twice; keep one"));
                }
            }
            _ => mistakes
                .add(value.place, format!("{key} needs a text, found {}; write it in quotes", value.what())),
        }
    }
    texts
}

fn check(Entry { key, key_place, value }: &Entry, text: &str, english: &Language, mistakes: &mut Mistakes) {
    let Some(original) = english.texts.get(key) else {
        let remedy = match meant(key, english.texts.keys().map(String::as_str)) {
            Some(near) => format!("did you mean {near}?"),
            None => "`pitlane files DIR` writes all texts".to_owned(),
        };
        return mistakes.add(*key_place, format!("{key} is not known; {remedy}"));
    };
    let known: BTreeSet<&str> = placeholders(original).collect();
    for name in placeholders(text).filter(|name| !known.contains(name)) {
        let known = list(known.iter().map(|name| format!("{{{name}}}")));
        mistakes.add(value.place, format!("{key} has no placeholder {{{name}}}; it has {known}"));
    }
    if text.matches('{').count() != text.matches('}').count() {
        mistakes.add(value.place, format!("{key} has half a placeholder; write it as {{name}}"));
    }
    let names = original.split(',').count();
    if matches!(key.as_str(), "time.weekdays" | "time.months") && text.split(',').count() != names {
        mistakes.add(value.place, format!("{key} needs {names} names; write commas between them"));
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::Config;

    #[test]
    fn every_shipped_language_has_every_text_with_the_same_placeholders() {
        let texts = shipped();
        for (name, text) in FILES {
            let mut mistakes = Mistakes::of(*name);
            read(text, Some(texts.language(ENGLISH)), &mut mistakes);
            assert!(mistakes.is_empty(), "{mistakes}");
        }
        for language in texts.languages() {
            for (key, original) in &texts.language(ENGLISH).texts {
                let names = |text| placeholders(text).collect::<BTreeSet<_>>();
                assert_eq!(names(language.text(key)), names(original), "{} {key}", language.code);
            }
        }
    }

    #[test]
    fn times_are_said_in_the_language_and_values_stay_text() {
        let (texts, zone) = (shipped(), jiff::tz::TimeZone::get("Europe/Paris").expect("a zone"));
        let at = |text: &str| text.parse().expect("a time");
        let moment = |code| texts.language(code).moment(at("2026-12-22T21:00:00Z"), &zone);
        assert_eq!(moment("de_CH"), "Dienstag, 22. Dezember 2026, 22:00 CET");
        assert_eq!(moment("fr"), "mardi 22 décembre 2026 à 22:00 CET");
        assert_eq!(moment("xx"), "Tuesday 22 December 2026, 22:00 CET");
        let english = texts.language(ENGLISH);
        assert_eq!(
            english.window(at("2026-10-25T00:30:00Z"), at("2026-10-25T01:30:00Z"), &zone),
            "Sunday 25 October 2026, 02:30 CEST to Sunday 25 October 2026, 02:30 CET"
        );
        let spans = [30, 3_599, 4_440, 180_000].map(|secs| english.duration(Duration::from_secs(secs)));
        assert_eq!(spans, ["30 s", "1 h", "1 h 14 min", "2 days 2 h"]);
        assert_eq!(english.say("time.over_days", &[("from", "{to}"), ("to", "b")]), "{to} to b");
    }

    fn configured(language: &str, name: &str, texts: &str) -> Result<Config, Mistakes> {
        let dir = tempfile::tempdir().expect("a directory");
        let (file, own) = (dir.path().join("pitlane.yaml"), dir.path().join("texts"));
        let public = "provider: A, url: 'https://a.example', mail: a@a.example, texts: texts";
        std::fs::write(&file, format!("public: {{{public}, language: {language}}}")).expect("written");
        std::fs::create_dir(&own).and_then(|()| std::fs::write(own.join(name), texts)).expect("written");
        crate::load(&file)
    }

    #[test]
    fn the_operator_changes_a_text_or_adds_a_language() {
        for (code, other) in [("de", "Dienste"), ("nl", "Services")] {
            let config =
                configured(code, &format!("status.{code}.yaml"), "status.history: Archief").expect(code);
            let default = config.texts.language("");
            assert_eq!([default.text("status.history"), default.text("status.services")], ["Archief", other]);
            assert_eq!(config.notes.len(), usize::from(code == "nl"));
        }
    }

    #[test]
    fn all_mistakes_in_texts_are_told_with_their_place() {
        let texts = "status.histroy: a\nstatus.next: by {tiem}\ntime.months: a, b\nstatus.lead: {name}\n";
        let said = configured("it", "de.yaml", texts).expect_err("mistakes").to_string();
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
