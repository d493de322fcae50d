//! What the program carries: each file with its path in the list, what it is for, and its text.

use std::borrow::Cow;

use pitlane_config::calendar_test::CalendarTests;
use pitlane_config::policy_test::PolicyTests;
use pitlane_config::shipped::{CALENDAR_TESTS, CALENDARS, NOTICES, POLICIES, POLICY_TESTS, TICKETS};
use pitlane_config::{ConfigFile, TokensFile, schema_of, texts};
use pitlane_model::calendar::Calendar;
use pitlane_model::round::RoundFile;
use pitlane_model::rules::Policy;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Clone, Debug, Serialize)]
pub struct Carried {
    pub path: String,
    pub about: String,
    #[serde(skip)]
    pub text: Cow<'static, str>,
    /// It is run, not read.
    #[serde(skip)]
    pub program: bool,
}

/// The files of a directory below `docs`.
macro_rules! docs {
    ($($path:literal),+ $(,)?) => { [$(($path, include_str!(concat!("../../../docs/", $path)))),+] };
}

const PROMETHEUS: [(&str, &str); 7] = docs!(
    "prometheus/alertmanager.yaml",
    "prometheus/hardware.rules.yaml",
    "prometheus/hardware.test.yaml",
    "prometheus/maintenance.rules.yaml",
    "prometheus/maintenance.test.yaml",
    "prometheus/pitlane.rules.yaml",
    "prometheus/pitlane.test.yaml",
);

const DASHBOARD: &str = include_str!("../../../docs/grafana/pitlane.json");
const EXAMPLE: &str = include_str!("../../../docs/pitlane.example.yaml");
const UNIT: &str = include_str!("../../../docs/pitlane.service");
const ROUND: &str = include_str!("../../../docs/round.example.yaml");
const WORK: &str = include_str!("../../adapters/helper/pitlane-work");
pub const HELPER: &str = include_str!("../../adapters/helper/pitlane-hand");

/// All of them, in the order of the list.
pub fn all() -> Vec<Carried> {
    let file = |path: &str, about: &str, text: &'static str| Carried {
        path: path.to_owned(),
        about: about.to_owned(),
        text: text.into(),
        program: false,
    };
    let explained = |(path, text): (&str, &'static str)| file(path, &first_sentence(text), text);
    let tests = |(path, text): (&str, &'static str)| {
        file(path, &format!("Tests of {}", path.replace(".test.", ".")), text)
    };
    let template = |directory: &'static str| {
        move |(name, text): (&str, &'static str)| explained((&format!("{directory}/{name}.yaml"), text))
    };

    let mut all = vec![
        file(
            "pitlane.example.yaml",
            "A configuration with every key, its default and what it means",
            EXAMPLE,
        ),
        file("pitlane.service", "The systemd unit", UNIT),
        Carried {
            program: true,
            ..file("pitlane-hand", "The helper for the members of the cluster", HELPER)
        },
        Carried {
            program: true,
            ..file("pitlane-work", "The helper that updates and reboots a member in a round", WORK)
        },
        explained(("round.example.yaml", ROUND)),
    ];
    all.extend(POLICIES.into_iter().map(explained));
    all.extend(POLICY_TESTS.into_iter().map(tests));
    all.extend(CALENDARS.into_iter().map(explained));
    all.extend(CALENDAR_TESTS.into_iter().map(tests));
    all.extend(PROMETHEUS.into_iter().map(explained));
    all.push(file("grafana/pitlane.json", "A dashboard for Grafana", DASHBOARD));
    all.extend(NOTICES.into_iter().map(template("notices")));
    all.extend(TICKETS.into_iter().map(template("tickets")));
    all.extend(texts::FILES.iter().copied().map(template("texts")));
    all.extend([
        schema::<ConfigFile>("pitlane", "the configuration"),
        schema::<TokensFile>("tokens", "the tokens' file"),
        schema::<Policy>("policy", "a policy"),
        schema::<PolicyTests>("policy.test", "a policy's tests"),
        schema::<RoundFile>("round", "a round"),
        schema::<Calendar>("calendar", "a calendar"),
        schema::<CalendarTests>("calendar.test", "a calendar's tests"),
    ]);
    all
}

fn schema<T: JsonSchema>(name: &str, of: &str) -> Carried {
    Carried {
        path: format!("schemas/{name}.json"),
        about: format!("The JSON Schema of {of}"),
        text: format!("{:#}\n", schema_of::<T>()).into(),
        program: false,
    }
}

/// What the comment at the top of a file says first.
fn first_sentence(text: &str) -> String {
    let comment: Vec<&str> = text.lines().map_while(|line| line.strip_prefix('#')).map(str::trim).collect();
    let comment = comment.join(" ");
    let end = comment.find(". ").into_iter().chain(comment.find(": ")).min().unwrap_or(comment.len());
    comment[..end].trim_end_matches(['.', ':']).to_owned()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;

    #[test]
    fn nothing_that_the_documents_offer_is_left_out() {
        let carried: BTreeSet<String> = all().into_iter().map(|file| file.path).collect();
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        for directory in
            ["policies", "docs/prometheus", "docs/grafana", "docs/notices", "docs/tickets", "docs/texts"]
        {
            for entry in std::fs::read_dir(root.join(directory)).expect("it is there") {
                let name = entry.expect("readable").file_name().into_string().expect("text");
                let path = format!("{}/{name}", directory.trim_start_matches("docs/"));
                assert!(carried.contains(&path), "{directory}/{name} is not in src/cli/files/carried.rs");
            }
        }
    }

    #[test]
    fn each_file_has_a_text_and_a_line_about_it() {
        for file in all() {
            assert!(file.text.ends_with('\n') && file.text.len() > 50, "{}: {:?}", file.path, file.text);
            assert!((3..=160).contains(&file.about.chars().count()), "{}: {}", file.path, file.about);
        }
    }
}
