//! Commands that need no running service: checking files, printing schemas and writing manual pages.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use pitlane_config::calendar_test::CalendarTests;
use pitlane_config::mistakes::{Mistake, Mistakes};
use pitlane_config::policy;
use pitlane_config::policy_test::PolicyTestFile;
use pitlane_config::{ClusterConfig, ConfigFile, PolicySettings, ServiceConfig, TokensFile, schema_of};
use pitlane_model::calendar::Calendar;
use pitlane_model::ceph_codes::{self, HEALTH_CODES, HealthImpact};
use pitlane_model::rules::{CephSetup, Policy, Rules};
use pitlane_model::time::Time;
use serde_json::json;

use super::Printer;
use super::args::{ConfigCommand, DEFAULT_CONFIG, GlobalArgs, PolicyCommand};
use super::exit::{CliError, CliExit, CliResult};
use super::update_schedules::list_configured_schedules;
use super::{calendar_status, holiday_files, policy_test, screen};

/// Prints all mistakes, as JSON or as lines that editors can jump to.
fn report_mistakes(mistakes: &Mistakes, printer: Printer) -> CliResult {
    let list = mistakes.as_slice();
    let notes = mistakes.notes();
    printer.print_result(&json!({"mistakes": list, "notes": notes}), || format!("{mistakes}\n{}", format_notes(notes)));
    Ok(CliExit::Usage)
}

fn format_notes(notes: &[Mistake]) -> String {
    notes.iter().map(|note| format!("Note: {note}.\n")).collect()
}

pub(crate) fn run_policy_command(command: &PolicyCommand, config_path: &Path, printer: Printer) -> CliResult {
    match command {
        PolicyCommand::Schema { tests, calendar } => {
            let schema = match (calendar, tests) {
                (false, false) => schema_of::<Policy>(),
                (false, true) => schema_of::<PolicyTestFile>(),
                (true, false) => schema_of::<Calendar>(),
                (true, true) => schema_of::<CalendarTests>(),
            };
            printer.print_schema(&schema);
            Ok(CliExit::Done)
        }
        PolicyCommand::List { dir } => {
            let mut mistakes = Mistakes::default();
            let dir = match dir {
                Some(dir) => Some(dir.clone()),
                None => match read_policy_settings(config_path) {
                    Ok(settings) => settings.dir,
                    Err(mistakes) => return report_mistakes(&mistakes, printer),
                },
            };
            let policies = policy::load_policies(dir.as_deref(), &mut mistakes);
            if !mistakes.is_empty() {
                return report_mistakes(&mistakes, printer);
            }
            printer.print_result(&policies, || format_policy_list(&policies) + &format_notes(mistakes.notes()));
            Ok(CliExit::Done)
        }
        PolicyCommand::Test { paths, .. } => {
            let configured = if paths.is_empty() { read_policy_settings(config_path) } else { Ok(Default::default()) };
            let paths = configured.map(|found| found.dir.into_iter().chain(paths.iter().cloned()).collect());
            let mut notes = Vec::new();
            match paths.and_then(|paths: Vec<PathBuf>| policy_test::run_policy_tests(&paths, &mut notes)) {
                Err(mistakes) => report_mistakes(&mistakes, printer),
                Ok(outcomes) => Ok(report_test_outcomes(&outcomes, &notes, printer)),
            }
        }
    }
}

fn format_policy_list(policies: &[Policy]) -> String {
    let mut table = screen::table_with_header(["POLICY", "MODE", "CALENDAR", "ALERTS"]);
    for policy in policies {
        let matchers: Vec<String> = policy.matchers.iter().map(ToString::to_string).collect();
        table.add_row([
            policy.name.to_string(),
            policy.respond.mode.to_string(),
            policy.respond.when.as_ref().map_or_else(|| "-".to_owned(), |calendar| calendar.name.to_string()),
            if matchers.is_empty() { "no alert".to_owned() } else { matchers.join(", ") },
        ]);
    }
    screen::render_table(table)
}

/// Reads the settings for policies and for the alert mapping. Returns default settings if `config_path` is the default
/// path and does not exist.
fn read_policy_settings(config_path: &Path) -> Result<PolicySettings, Mistakes> {
    if config_path == Path::new(DEFAULT_CONFIG) && matches!(config_path.try_exists(), Ok(false)) {
        return Ok(PolicySettings::default());
    }
    PolicySettings::from_config_file(config_path)
}

/// Loads only the policies and the alert mapping of the configuration, or the shipped ones if there is no
/// configuration.
///
/// # Errors
/// The files contain mistakes.
pub(crate) fn load_policy_rules(config_path: &Path) -> Result<Rules, CliError> {
    let wrong = |mistakes: Mistakes| CliError::new(CliExit::Usage, mistakes.to_string());
    let settings = read_policy_settings(config_path).map_err(wrong)?;
    let mut mistakes = Mistakes::default();
    let policies = policy::load_policies(settings.dir.as_deref(), &mut mistakes);
    let rules = policy::minimal_rules(mistakes.into_result(Some(policies)).map_err(wrong)?);
    Ok(Rules { mapping: settings.mapping.to_mapping(None, &[]), ..rules })
}

fn report_test_outcomes(outcomes: &[policy_test::PolicyTestOutcome], notes: &[Mistake], printer: Printer) -> CliExit {
    let bad = outcomes.iter().filter(|o| !o.wrong.is_empty()).count();
    printer.print_result(&json!({"tests": outcomes, "failed": bad, "notes": notes}), || {
        let mut out = String::new();
        for outcome in outcomes {
            let mark = if outcome.wrong.is_empty() { "ok  " } else { "FAIL" };
            out.push_str(&format!("{mark} {}: {}\n", outcome.file, outcome.test));
            for line in &outcome.wrong {
                out.push_str(&format!("     {line}\n"));
            }
        }
        out.push_str(&format_notes(notes));
        out.push_str(&match outcomes.len() {
            0 => "There are no tests here; write NAME.test.yaml beside NAME.yaml.\n".to_owned(),
            n => format!("{} of {n} tests passed.\n", n - bad),
        });
        out
    });
    if bad > 0 || outcomes.is_empty() { CliExit::Failed } else { CliExit::Done }
}

pub(crate) fn run_config_command(command: &ConfigCommand, global: &GlobalArgs, printer: Printer) -> CliResult {
    match command {
        ConfigCommand::Schema { tokens } => {
            let schema = if *tokens { schema_of::<TokensFile>() } else { schema_of::<ConfigFile>() };
            printer.print_schema(&schema);
            Ok(CliExit::Done)
        }
        ConfigCommand::Discover(_) => Err(CliError::new(CliExit::Usage, "this command is asked of a cluster")),
        ConfigCommand::Check { health_codes, .. } => check_config(global, *health_codes, printer),
    }
}

/// Reports the configuration's mistakes, or summarises it if it has none.
pub(crate) fn check_config(global: &GlobalArgs, with_health_codes: bool, printer: Printer) -> CliResult {
    match pitlane_config::load_service_config(&global.config) {
        Err(mistakes) => report_mistakes(&mistakes, printer),
        Ok(service) => {
            report_valid_config(&service, &global.config, with_health_codes, printer);
            Ok(if has_unreadable_table(&service) { CliExit::Failed } else { CliExit::Done })
        }
    }
}

fn has_unreadable_table(service: &ServiceConfig) -> bool {
    service.clusters().iter().flat_map(|cluster| &cluster.tables.reports).any(|table| !table.is_readable())
}

/// Prints a summary of a valid configuration, with its hints.
fn report_valid_config(service: &ServiceConfig, path: &Path, with_health_codes: bool, printer: Printer) {
    let hints = pitlane_config::config_hints_for_all_clusters(service);
    let all = service.clusters().iter();
    let clusters: Vec<_> = all
        .map(|one| {
            (
                one,
                calendar_status::calendar_statuses(
                    &one.calendars,
                    &one.rules.policies,
                    &one.rules.rounds.schedules,
                    Time::now(),
                ),
            )
        })
        .collect();
    let json = match (service, &clusters[..]) {
        (ServiceConfig::Single(one), [(_, hours)]) => {
            json!({"mistakes": [], "hints": hints, "calendars": hours, "schedules": list_configured_schedules(&one.rules), "tables": one.tables.reports, "ceph_codes": group_health_codes(&one.rules)})
        }
        _ => {
            let line = |(one, hours): &(&ClusterConfig, _)| json!({"name": one.cluster, "mode": one.rules.mode, "policies": one.rules.policies.len(), "calendars": hours, "schedules": list_configured_schedules(&one.rules), "tables": one.tables.reports, "ceph_codes": group_health_codes(&one.rules)});
            json!({"mistakes": [], "hints": hints, "clusters": clusters.iter().map(line).collect::<Vec<_>>()})
        }
    };
    printer.print_result(&json, || {
        let verdict = if has_unreadable_table(service) { "names a table that cannot be read" } else { "is good" };
        let mut out = match service {
            ServiceConfig::Single(_) => format!("{} {verdict}: ", path.display()),
            ServiceConfig::Fleet { .. } => format!("{} {verdict}: {} clusters.\n", path.display(), clusters.len()),
        };
        for (one, hours) in &clusters {
            if let ServiceConfig::Fleet { .. } = service {
                out.push_str(&format!("{}: ", one.cluster.as_deref().unwrap_or_default()));
            }
            out.push_str(&format!("mode {}, {} policies.\n", one.rules.mode, one.rules.policies.len()));
            one.tables.reports.iter().for_each(|table| out.push_str(&format!("{table}.\n")));
            holiday_files::describe_holiday_files(one).iter().for_each(|line| out.push_str(&format!("{line}.\n")));
            let calendars = hours.iter().filter(|calendar| !calendar.is_unused_example(one));
            out.extend(calendars.map(|calendar| format!("{calendar}\n")));
            list_configured_schedules(&one.rules).iter().for_each(|schedule| out.push_str(&schedule.to_string()));
            if with_health_codes {
                out.push_str(&format_health_codes(&group_health_codes(&one.rules)));
            }
        }
        hints.iter().for_each(|hint| out.push_str(&format!("Note: {hint}.\n")));
        out
    });
}

/// Groups Ceph's known health codes, and those that the configuration adds, by their effect on the verdict. Empty
/// unless Ceph is hyperconverged.
fn group_health_codes(rules: &Rules) -> BTreeMap<HealthImpact, Vec<&str>> {
    let mut groups: BTreeMap<HealthImpact, Vec<&str>> = BTreeMap::new();
    if rules.ceph == CephSetup::Hyperconverged {
        let benign = &rules.limits.ceph_benign;
        let known = HEALTH_CODES.iter().map(|code| code.name);
        let added = benign.iter().map(String::as_str).filter(|code| ceph_codes::find_health_code(code).is_none());
        for code in known.chain(added) {
            groups.entry(ceph_codes::health_impact(code, false, benign)).or_default().push(code);
        }
    }
    groups
}

fn format_health_codes(groups: &BTreeMap<HealthImpact, Vec<&str>>) -> String {
    const WIDTH: usize = 110;
    if groups.is_empty() {
        return "No health code affects a drain, because no hyperconverged Ceph is configured.\n".to_owned();
    }
    let mut out = String::new();
    for (counts, codes) in groups {
        if out.is_empty() {
            out.push_str(
                "How Ceph's health codes affect a drain; a code that is not listed blocks it (docs/reference/ceph-health-codes.md):\n",
            );
        }
        let mut line = format!("  {}:", counts.description());
        for code in codes {
            if line.len() + code.len() > WIDTH {
                out.push_str(&format!("{line}\n"));
                line = "   ".to_owned();
            }
            line.push_str(&format!(" {code}"));
        }
        out.push_str(&format!("{line}\n"));
    }
    out
}

pub(crate) fn write_man_pages(dir: &Path) -> CliResult {
    std::fs::create_dir_all(dir)
        .and_then(|()| clap_mangen::generate_to(super::args::command_for_man_pages(), dir))
        .map(|()| CliExit::Done)
        .map_err(|e| {
            CliError::new(CliExit::Failed, format!("manual pages cannot be written to {}: {e}", dir.display()))
        })
}
