//! What needs no service: files are checked, schemas printed, pages written.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::CommandFactory;
use pitlane_config::calendar_test::CalendarTests;
use pitlane_config::mistakes::{Mistake, Mistakes};
use pitlane_config::policy;
use pitlane_config::policy_test::PolicyTests;
use pitlane_config::{Config, ConfigFile, PolicySettings, Service, TokensFile, schema_of};
use pitlane_model::calendar::Calendar;
use pitlane_model::ceph_codes::{self, CODES, Counts};
use pitlane_model::rules::{CephSetup, Policy, Rules};
use pitlane_model::time::Time;
use serde_json::json;

use super::Say;
use super::args::{Cli, ConfigCommand, DEFAULT_CONFIG, Global, PolicyCommand};
use super::exit::{Ended, Exit, Stop};
use super::{hours, policy_test};

/// All mistakes, as lines that editors can jump to, or as JSON.
fn wrong(mistakes: &Mistakes, say: Say) -> Ended {
    let (list, notes) = (mistakes.list(), mistakes.notes());
    say.print(&json!({"mistakes": list, "notes": notes}), || format!("{mistakes}\n{}", noted(notes)));
    Ok(Exit::Usage)
}

fn noted(notes: &[Mistake]) -> String {
    notes.iter().map(|note| format!("Note: {note}.\n")).collect()
}

pub fn policies(command: &PolicyCommand, config: &Path, say: Say) -> Ended {
    match command {
        PolicyCommand::Schema { tests, calendar } => {
            let schema = match (calendar, tests) {
                (false, false) => schema_of::<Policy>(),
                (false, true) => schema_of::<PolicyTests>(),
                (true, false) => schema_of::<Calendar>(),
                (true, true) => schema_of::<CalendarTests>(),
            };
            say.schema(&schema);
            Ok(Exit::Done)
        }
        PolicyCommand::List { dir } => {
            let mut mistakes = Mistakes::default();
            let dir = match dir {
                Some(dir) => Some(dir.clone()),
                None => match settings(config) {
                    Ok(settings) => settings.dir,
                    Err(mistakes) => return wrong(&mistakes, say),
                },
            };
            let policies = policy::load(dir.as_deref(), &mut mistakes);
            if !mistakes.is_empty() {
                return wrong(&mistakes, say);
            }
            say.print(&policies, || {
                let line = |p: &Policy| {
                    let matchers: Vec<String> = p.matchers.iter().map(ToString::to_string).collect();
                    let matchers =
                        if matchers.is_empty() { "no alert".to_owned() } else { matchers.join(", ") };
                    let when =
                        p.respond.when.as_ref().map_or_else(String::new, |c| format!("  when {}", c.name));
                    format!("{:12} mode {:8} {matchers}{when}\n", p.name, p.respond.mode)
                };
                policies.iter().map(line).collect::<String>() + &noted(mistakes.notes())
            });
            Ok(Exit::Done)
        }
        PolicyCommand::Test { paths, .. } => {
            let configured = if paths.is_empty() { settings(config) } else { Ok(Default::default()) };
            let paths = configured.map(|found| found.dir.into_iter().chain(paths.iter().cloned()).collect());
            let mut notes = Vec::new();
            match paths.and_then(|paths: Vec<PathBuf>| policy_test::run(&paths, &mut notes)) {
                Err(mistakes) => wrong(&mistakes, say),
                Ok(outcomes) => Ok(tested(&outcomes, &notes, say)),
            }
        }
    }
}

/// What the configuration says of policies and alerts. Only where no file is named and none is installed, the defaults count.
fn settings(config: &Path) -> Result<PolicySettings, Mistakes> {
    if config == Path::new(DEFAULT_CONFIG) && matches!(config.try_exists(), Ok(false)) {
        return Ok(PolicySettings::default());
    }
    PolicySettings::read(config)
}

/// The configured policies and mapping without anything else of the configuration; the shipped ones without one.
///
/// # Errors
/// The files are wrong.
pub fn rules(config: &Path) -> Result<Rules, Stop> {
    let wrong = |mistakes: Mistakes| Stop::new(Exit::Usage, mistakes.to_string());
    let settings = settings(config).map_err(wrong)?;
    let mut mistakes = Mistakes::default();
    let policies = policy::load(settings.dir.as_deref(), &mut mistakes);
    let rules = policy::rules_of(mistakes.or(Some(policies)).map_err(wrong)?);
    Ok(Rules { mapping: settings.mapping.rules(None, &[]), ..rules })
}

fn tested(outcomes: &[policy_test::Outcome], notes: &[Mistake], say: Say) -> Exit {
    let bad = outcomes.iter().filter(|o| !o.wrong.is_empty()).count();
    say.print(&json!({"tests": outcomes, "failed": bad, "notes": notes}), || {
        let mut out = String::new();
        for outcome in outcomes {
            let mark = if outcome.wrong.is_empty() { "ok  " } else { "FAIL" };
            out.push_str(&format!("{mark} {}: {}\n", outcome.file, outcome.test));
            for line in &outcome.wrong {
                out.push_str(&format!("     {line}\n"));
            }
        }
        out.push_str(&noted(notes));
        out.push_str(&match outcomes.len() {
            0 => "There are no tests here; write NAME.test.yaml beside NAME.yaml.\n".to_owned(),
            n => format!("{} of {n} tests passed.\n", n - bad),
        });
        out
    });
    if bad > 0 || outcomes.is_empty() { Exit::Failed } else { Exit::Done }
}

pub fn configuration(command: &ConfigCommand, global: &Global, say: Say) -> Ended {
    match command {
        ConfigCommand::Schema { tokens } => {
            let schema = if *tokens { schema_of::<TokensFile>() } else { schema_of::<ConfigFile>() };
            say.schema(&schema);
            Ok(Exit::Done)
        }
        ConfigCommand::Discover(_) => Err(Stop::new(Exit::Usage, "this command is asked of a cluster")),
        ConfigCommand::Check { .. } => match pitlane_config::serve(&global.config) {
            Err(mistakes) => wrong(&mistakes, say),
            Ok(service) => {
                good(&service, &global.config, say);
                Ok(Exit::Done)
            }
        },
    }
}

/// Nothing is wrong; what is still worth knowing.
fn good(service: &Service, path: &Path, say: Say) {
    let hints = pitlane_config::hints_of(service);
    let all = service.clusters().iter();
    let clusters: Vec<_> =
        all.map(|one| (one, hours::of(&one.calendars, &one.rules.policies, Time::now()))).collect();
    let json = match (service, &clusters[..]) {
        (Service::One(one), [(_, hours)]) => {
            json!({"mistakes": [], "hints": hints, "calendars": hours, "ceph_codes": health_codes(&one.rules)})
        }
        _ => {
            let line = |(one, hours): &(&Config, _)| json!({"name": one.cluster, "mode": one.rules.mode, "policies": one.rules.policies.len(), "calendars": hours, "ceph_codes": health_codes(&one.rules)});
            json!({"mistakes": [], "hints": hints, "clusters": clusters.iter().map(line).collect::<Vec<_>>()})
        }
    };
    say.print(&json, || {
        let mut out = match service {
            Service::One(_) => format!("{} is good: ", path.display()),
            Service::Fleet { .. } => format!("{} is good: {} clusters.\n", path.display(), clusters.len()),
        };
        for (one, hours) in &clusters {
            if let Service::Fleet { .. } = service {
                out.push_str(&format!("{}: ", one.cluster.as_deref().unwrap_or_default()));
            }
            out.push_str(&format!("mode {}, {} policies.\n", one.rules.mode, one.rules.policies.len()));
            hours.iter().for_each(|calendar| out.push_str(&format!("{calendar}\n")));
            out.push_str(&told(&health_codes(&one.rules)));
        }
        hints.iter().for_each(|hint| out.push_str(&format!("Note: {hint}.\n")));
        out
    });
}

/// How each known health code of Ceph counts, with what the configuration adds. Nothing where no member carries OSDs.
fn health_codes(rules: &Rules) -> BTreeMap<Counts, Vec<&str>> {
    let mut judged: BTreeMap<Counts, Vec<&str>> = BTreeMap::new();
    if rules.ceph == CephSetup::Hyperconverged {
        let benign = &rules.limits.ceph_benign;
        let known = CODES.iter().map(|code| code.name);
        let added = benign.iter().map(String::as_str).filter(|code| ceph_codes::known(code).is_none());
        for code in known.chain(added) {
            judged.entry(ceph_codes::counts(code, false, benign)).or_default().push(code);
        }
    }
    judged
}

fn told(judged: &BTreeMap<Counts, Vec<&str>>) -> String {
    const WIDTH: usize = 110;
    let mut out = String::new();
    for (counts, codes) in judged {
        if out.is_empty() {
            out.push_str("Ceph's health codes, when a node is to leave; one that is not named is a no (docs/CEPH.md):\n");
        }
        let mut line = format!("  {}:", counts.words());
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

pub fn man(dir: &Path) -> Ended {
    std::fs::create_dir_all(dir)
        .and_then(|()| clap_mangen::generate_to(Cli::command(), dir))
        .map(|()| Exit::Done)
        .map_err(|e| {
            Stop::new(Exit::Failed, format!("manual pages cannot be written to {}: {e}", dir.display()))
        })
}
