//! The files that are bundled with the program, each with its path, description and contents.

use std::borrow::Cow;

use pitlane_config::calendar_test::CalendarTests;
use pitlane_config::policy_test::PolicyTestFile;
use pitlane_config::shipped::{
    CALENDAR_TESTS, CALENDARS, POLICIES, POLICY_TESTS, SHIPPED_NOTICE_TEMPLATES, SHIPPED_TICKET_TEMPLATES,
};
use pitlane_config::{ConfigFile, TokensFile, schema_of, texts};
use pitlane_model::calendar::Calendar;
use pitlane_model::impl_to_json;
use pitlane_model::rules::Policy;
use pitlane_model::rules::rounds::RoundFile;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Clone, Debug, Serialize)]
pub(crate) struct BundledFile {
    pub path: String,
    pub about: String,
    #[serde(skip)]
    pub text: Cow<'static, str>,
    /// Whether the file is an executable script.
    #[serde(skip)]
    pub program: bool,
}

impl_to_json!(BundledFile);

/// Embeds these files from `src/assets`, as pairs of path and contents.
macro_rules! assets {
    ($($path:literal),+ $(,)?) => { [$(($path, include_str!(concat!("../../assets/", $path)))),+] };
}

const PROMETHEUS: [(&str, &str); 7] = assets!(
    "prometheus/alertmanager.yaml",
    "prometheus/hardware.rules.yaml",
    "prometheus/hardware.test.yaml",
    "prometheus/maintenance.rules.yaml",
    "prometheus/maintenance.test.yaml",
    "prometheus/pitlane.rules.yaml",
    "prometheus/pitlane.test.yaml",
);

const MONITORING_OBJECTS: [(&str, &str); 2] =
    assets!("monitoring/icinga2-pitlane.conf", "monitoring/zabbix-media-type.yaml");
const CHECKMK_SCRIPT: &str = include_str!("../../assets/monitoring/checkmk-notify-pitlane");
const ICINGA_SCRIPT: &str = include_str!("../../assets/monitoring/icinga2-notify-pitlane");

const NUT_FILES: [(&str, &str); 4] =
    assets!("nut/sudoers", "nut/upsmon.conf", "nut/upsmon-node.conf", "nut/upssched.conf");
const NUT_SCRIPT: &str = include_str!("../../assets/nut/pitlane-ups");
const NUT_NODE_SCRIPT: &str = include_str!("../../assets/nut/pitlane-ups-node");
const START_UNIT: &str = include_str!("../../assets/pitlane-cluster-start.service");

const DASHBOARD: &str = include_str!("../../assets/grafana/pitlane.json");
const EXAMPLE: &str = include_str!("../../assets/pitlane.example.yaml");
pub(crate) const SYSTEMD_UNIT: &str = include_str!("../../assets/pitlane.service");
const ROUND_EXAMPLE: &str = include_str!("../../assets/round.example.yaml");
const RESTORE_SCRIPT: &str = include_str!("../../adapters/helper/pitlane-restore");
pub(crate) const HELPER_SCRIPT: &str = include_str!("../../adapters/helper/pitlane-hand");
pub(crate) const ARMING_SCRIPT: &str = include_str!("../../adapters/helper/pitlane-arm-ha");
pub(crate) const ARMING_UNIT: &str = include_str!("../../adapters/helper/pitlane-arm-ha.service");

/// Appends these Perl modules to `pitlane-work`, which is installed as one file.
macro_rules! work_script_with_modules {
    ($($name:literal),+ $(,)?) => {
        concat!(
            include_str!("../../adapters/helper/pitlane-work"),
            $(include_str!(concat!("../../adapters/helper/PitlaneWork/", $name, ".pm"))),+
        )
    };
}

const SCHEDULE_EXAMPLE: &str = include_str!("../../assets/schedule.example.yaml");
const WORK_SCRIPT: &str = work_script_with_modules!(
    "Boot",
    "DiskSpace",
    "Dkms",
    "Files",
    "InPlace",
    "InPlaceRules",
    "JobRecords",
    "JobRunner",
    "JobStart",
    "KeptBack",
    "Messages",
    "Network",
    "Node",
    "OperatorScripts",
    "Origins",
    "Packages",
    "Refresh",
    "Repositories",
    "Requests",
    "Tools",
    "Upgrade",
    "Versions"
);

/// Embeds these Perl modules of `pitlane-restore`, as pairs of path and contents.
macro_rules! restore_modules {
    ($($name:literal),+ $(,)?) => {
        [$((
            concat!("PitlaneRestore/", $name, ".pm"),
            include_str!(concat!("../../adapters/helper/PitlaneRestore/", $name, ".pm")),
        )),+]
    };
}

const RESTORE_MODULES: [(&str, &str); 22] = restore_modules!(
    "Adjustments",
    "BackupDescription",
    "Backups",
    "Capacity",
    "Cluster",
    "Commands",
    "CopyRecords",
    "CopyRemoval",
    "GuestConfig",
    "Isolation",
    "JobRecords",
    "JobRunner",
    "JobValidation",
    "Preconditions",
    "Recovery",
    "RestoreTest",
    "Rules",
    "RunningJob",
    "Storages",
    "System",
    "Takeover",
    "TakeoverMarks"
);

/// All bundled files, in the order in which they are listed.
pub(crate) fn bundled_files() -> Vec<BundledFile> {
    let file = |path: &str, about: &str, text: &'static str| BundledFile {
        path: path.to_owned(),
        about: about.to_owned(),
        text: text.into(),
        program: false,
    };
    let explained = |(path, text): (&str, &'static str)| file(path, &first_comment_sentence(text), text);
    let tests =
        |(path, text): (&str, &'static str)| file(path, &format!("Tests of {}", path.replace(".test.", ".")), text);
    let template = |directory: &'static str| {
        move |(name, text): (&str, &'static str)| explained((&format!("{directory}/{name}.yaml"), text))
    };

    let mut all = vec![
        file("pitlane.example.yaml", "An example configuration with the most common keys", EXAMPLE),
        file("pitlane.service", "The systemd unit", SYSTEMD_UNIT),
        explained(("pitlane-cluster-start.service", START_UNIT)),
        BundledFile { program: true, ..file("pitlane-hand", "The helper for the nodes of the cluster", HELPER_SCRIPT) },
        BundledFile {
            program: true,
            ..file("pitlane-work", "The helper that updates and reboots a node in a rolling update", WORK_SCRIPT)
        },
        BundledFile {
            program: true,
            ..file("pitlane-restore", "The helper that tests backups and restores guests", RESTORE_SCRIPT)
        },
        BundledFile {
            program: true,
            ..file("pitlane-arm-ha", "The script with which a node arms HA after a power failure", ARMING_SCRIPT)
        },
        file("pitlane-arm-ha.service", "The unit that runs pitlane-arm-ha at a node's boot", ARMING_UNIT),
        explained(("round.example.yaml", ROUND_EXAMPLE)),
        explained(("schedule.example.yaml", SCHEDULE_EXAMPLE)),
    ];
    all.extend(RESTORE_MODULES.map(|(path, text)| file(path, "A Perl module of pitlane-restore", text)));
    all.extend(POLICIES.into_iter().map(explained));
    all.extend(POLICY_TESTS.into_iter().map(tests));
    all.extend(CALENDARS.into_iter().map(explained));
    all.extend(CALENDAR_TESTS.into_iter().map(tests));
    all.extend(PROMETHEUS.into_iter().map(explained));
    all.extend(MONITORING_OBJECTS.into_iter().map(explained));
    all.extend(NUT_FILES.into_iter().map(explained));
    let scripts = [
        file("nut/pitlane-ups", "The script with which NUT stops the cluster", NUT_SCRIPT),
        file(
            "nut/pitlane-ups-node",
            "The script with which a node shuts down if pitlane cannot stop it",
            NUT_NODE_SCRIPT,
        ),
        file("monitoring/checkmk-notify-pitlane", "The notification script for Checkmk", CHECKMK_SCRIPT),
        file("monitoring/icinga2-notify-pitlane", "The notification script for Icinga 2", ICINGA_SCRIPT),
    ];
    all.extend(scripts.map(|script| BundledFile { program: true, ..script }));
    all.push(file("grafana/pitlane.json", "A dashboard for Grafana", DASHBOARD));
    all.extend(SHIPPED_NOTICE_TEMPLATES.into_iter().map(template("notices")));
    all.extend(SHIPPED_TICKET_TEMPLATES.into_iter().map(template("tickets")));
    all.extend(texts::FILES.iter().copied().map(template("texts")));
    all.extend([
        json_schema_file::<ConfigFile>("pitlane", "the configuration"),
        json_schema_file::<TokensFile>("tokens", "the tokens' file"),
        json_schema_file::<Policy>("policy", "a policy"),
        json_schema_file::<PolicyTestFile>("policy.test", "a policy's tests"),
        json_schema_file::<RoundFile>("round", "a rolling update"),
        json_schema_file::<Calendar>("calendar", "a calendar"),
        json_schema_file::<CalendarTests>("calendar.test", "a calendar's tests"),
    ]);
    all
}

fn json_schema_file<T: JsonSchema>(name: &str, subject: &str) -> BundledFile {
    BundledFile {
        path: format!("schemas/{name}.json"),
        about: format!("The JSON Schema of {subject}"),
        text: format!("{:#}\n", schema_of::<T>()).into(),
        program: false,
    }
}

/// The first sentence of the comment at the top of a file.
fn first_comment_sentence(text: &str) -> String {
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
    fn every_file_that_the_documentation_offers_is_bundled() {
        let carried: BTreeSet<String> = bundled_files().into_iter().map(|file| file.path).collect();
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        for directory in [
            "policies",
            "src/assets/prometheus",
            "src/assets/grafana",
            "src/assets/monitoring",
            "src/assets/notices",
            "src/assets/nut",
            "src/assets/tickets",
            "src/assets/texts",
        ] {
            for entry in std::fs::read_dir(root.join(directory)).expect("it is there") {
                let name = entry.expect("readable").file_name().into_string().expect("text");
                let path = format!("{}/{name}", directory.trim_start_matches("src/assets/"));
                assert!(carried.contains(&path), "{directory}/{name} is not in src/cli/files/bundled.rs");
            }
        }
    }

    #[test]
    fn the_update_script_contains_every_module() {
        let modules = Path::new(env!("CARGO_MANIFEST_DIR")).join("../adapters/helper/PitlaneWork");
        for entry in std::fs::read_dir(modules).expect("it is there") {
            let path = entry.expect("readable").path();
            let text = std::fs::read_to_string(&path).expect("readable");
            assert!(WORK_SCRIPT.contains(&text), "{} is not in src/cli/files/bundled.rs", path.display());
        }
    }

    #[test]
    fn each_file_has_a_text_and_a_line_about_it() {
        for file in bundled_files() {
            assert!(file.text.ends_with('\n') && file.text.len() > 50, "{}: {:?}", file.path, file.text);
            assert!((3..=160).contains(&file.about.chars().count()), "{}: {}", file.path, file.about);
        }
    }
}
