//! `pitlane check`: whether one node, or each node, may leave now. The verdict comes from the service or is computed in
//! this process.

use pitlane_model::api::views::{ServiceStatus, VerdictWithPlan};
use pitlane_model::ids::NodeName;
use pitlane_model::node_state::{NodeCondition, NodeSituation};
use pitlane_model::text::words::format_count;
use pitlane_model::verdict::Verdict;

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::screen::{localize_times, plain_table, render_table};
use super::{GlobalArgs, LocalBackend, Printer, node_state, request, verdict};

pub(crate) struct CheckOptions<'a> {
    /// The node to check; `None` for every member.
    pub node: Option<&'a str>,
    /// Whether to print every check with its reading.
    pub all: bool,
    pub standalone: bool,
}

pub(crate) async fn run_check_command(
    global: &GlobalArgs,
    options: &CheckOptions<'_>,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    let node = options.node.map(super::parse_node_name).transpose()?;
    let (verdicts, situations) = if options.standalone {
        (compute_verdicts_without_service(global, node.as_ref(), backend).await?, Vec::new())
    } else {
        fetch_service_verdicts(global, node.as_ref()).await?
    };
    if let (Some(_), [one]) = (&node, verdicts.as_slice()) {
        let situation = situations.iter().find(|situation| situation.node == one.verdict.node);
        printer.print_prose(one, || {
            let checks = if options.all {
                verdict::format_full_verdict(&one.verdict)
            } else {
                verdict::format_verdict_summary(&one.verdict, if options.standalone { " --standalone" } else { "" })
            };
            add_node_state(&one.verdict, checks, situation)
        });
        if !one.verdict.is_clear() && one.for_manual_drain().verdict.is_clear() {
            let node = &one.verdict.node;
            printer.print_hint(&format!(
                "This is the verdict of the alert's case. A person may drain it: pitlane drain {node}"
            ));
        }
    } else {
        printer.print_prose(&verdicts, || render_verdict_table(&verdicts, &situations, options.standalone));
    }
    Ok(verdicts
        .iter()
        .map(|verdicts| request::exit_for_verdict(&verdicts.verdict))
        .max_by_key(|exit| exit_severity_rank(*exit))
        .unwrap_or(CliExit::Unseen))
}

/// Adds to a formatted verdict that the node has left already, or has failed. A verdict alone says neither.
fn add_node_state(verdict: &Verdict, checks: String, situation: Option<&NodeSituation>) -> String {
    let node = &verdict.node;
    match situation {
        Some(NodeSituation { failure: Some(failure), .. }) => {
            format!("{checks}{}", node_state::format_failure(node, failure))
        }
        Some(NodeSituation { condition: NodeCondition::Out, case: Some(case), .. }) => {
            let below_headline = checks.split_once('\n').map_or("", |(_, rest)| rest);
            let passes = if verdict.is_clear() { "pass" } else { "do not pass now" };
            format!(
                "{node} is already in maintenance, in case {case}. The checks for a drain {passes}.\n{below_headline}\
                 Whether it is safe to power off: pitlane show {case}\n"
            )
        }
        Some(NodeSituation { condition: NodeCondition::NotSeen, .. }) => {
            format!("{checks}{node} does not answer. If it has failed: pitlane recovery {node}\n")
        }
        Some(NodeSituation { case: Some(case), .. }) => {
            format!("{checks}{node} has the open case {case}: pitlane show {case}\n")
        }
        _ => checks,
    }
}

/// Ranks exit statuses, so that the worst of several nodes is reported: unknown is worse than refused, which is worse
/// than passed.
fn exit_severity_rank(exit: CliExit) -> u8 {
    match exit {
        CliExit::Done => 0,
        CliExit::Refused => 1,
        _ => 2,
    }
}

async fn compute_verdicts_without_service(
    global: &GlobalArgs,
    node: Option<&NodeName>,
    backend: &dyn LocalBackend,
) -> Result<Vec<VerdictWithPlan>, CliError> {
    let usage = |text: String| CliError::new(CliExit::Usage, text);
    let service = pitlane_config::load_service_config(&global.config)
        .map_err(|mistakes| usage(describe_config_mistakes(global, &mistakes)))?;
    let config = service.find_cluster(global.cluster.as_deref()).map_err(usage)?;
    backend.compute_verdicts(config, super::store_location(global).ok().as_ref(), node).await
}

/// Formats configuration mistakes. If pitlane is not set up, says so first, since `init` fixes that and editing does
/// not.
pub(crate) fn describe_config_mistakes(global: &GlobalArgs, mistakes: &pitlane_config::Mistakes) -> String {
    let cure = missing_setup_hint(global).map(|text| format!("{text}\n")).unwrap_or_default();
    format!("{cure}{mistakes}")
}

/// Advises running `pitlane init` if the configuration file or the Proxmox secret is missing.
pub(crate) fn missing_setup_hint(global: &GlobalArgs) -> Option<String> {
    let secrets = global.config.with_file_name("secrets");
    let is_forbidden = |file: &&std::path::PathBuf| {
        std::fs::File::open(file).is_err_and(|why| why.kind() == std::io::ErrorKind::PermissionDenied)
    };
    let needed = [global.config.clone(), secrets.join("proxmox"), global.config.with_file_name("tokens.yaml")];
    if let Some(file) = needed.iter().find(is_forbidden) {
        Some(format!("you may not read {}; run this command as root or as the user pitlane", file.display()))
    } else if !global.config.exists() {
        Some("pitlane is not set up here yet: pitlane init root@NODE".to_owned())
    } else if secrets.is_dir() && !secrets.join("proxmox").exists() {
        Some("pitlane has no access to the cluster. To connect it: pitlane init root@NODE".to_owned())
    } else {
        None
    }
}

/// The verdicts, and the state of every node; no state is known while the service cannot read the cluster.
async fn fetch_service_verdicts(
    global: &GlobalArgs,
    node: Option<&NodeName>,
) -> Result<(Vec<VerdictWithPlan>, Vec<NodeSituation>), CliError> {
    let without = |error: CliError| {
        let node = node.map(|node| format!(" {node}")).unwrap_or_default();
        CliError::new(error.exit, format!("{error}\nWithout a service: pitlane check{node} --standalone"))
    };
    let no_service = |error: CliError| if error.exit == CliExit::Unseen { without(error) } else { error };
    let client = ServiceClient::new(global).map_err(|error| match &global.token_file {
        None => without(error),
        Some(_) => error,
    })?;
    let status = client.get_json::<ServiceStatus>("/api/v1/status").await.map_err(no_service)?;
    let situations = if status.members.is_empty() { Vec::new() } else { status.nodes };
    let nodes = node.map_or(status.members, |node| vec![node.clone()]);
    let mut all = Vec::new();
    for node in &nodes {
        all.push(client.get_json(&format!("/api/v1/nodes/{node}/verdict")).await.map_err(no_service)?);
    }
    if all.is_empty() {
        return Err(CliError::new(CliExit::Unseen, "pitlane cannot see the cluster; `pitlane status` says why"));
    }
    Ok((all, situations))
}

/// A longer reason is printed only for the first node that has it.
const REPEATED_REASON_LENGTH_MAX: usize = 200;

/// Renders one line per node, with its verdict and the first reason.
fn render_verdict_table(verdicts: &[VerdictWithPlan], situations: &[NodeSituation], standalone: bool) -> String {
    let mut rows = plain_table();
    let mut first_node_by_reason = std::collections::BTreeMap::new();
    for VerdictWithPlan { verdict, .. } in verdicts {
        let answer = if verdict.is_clear() { "YES" } else { "NO" };
        let (answer, why) = match situations.iter().find(|situation| situation.node == verdict.node) {
            Some(NodeSituation { node, failure: Some(failure), .. }) if failure.has_plan => {
                (answer, format!("it has failed; see pitlane recovery {node}"))
            }
            Some(NodeSituation { condition: NodeCondition::Out, case: Some(case), .. }) => {
                ("OUT", format!("already in maintenance, in case {case}"))
            }
            _ => (answer, localize_times(&summarize_reasons(verdict))),
        };
        let first_node = *first_node_by_reason.entry(why.clone()).or_insert(&verdict.node);
        let is_long_repetition = *first_node != verdict.node && why.len() > REPEATED_REASON_LENGTH_MAX;
        let why = if is_long_repetition { format!("the same as for {first_node}") } else { why };
        rows.add_row([verdict.node.to_string(), answer.to_owned(), why]);
    }
    let asked = verdicts.iter().find(|judged| !judged.verdict.is_clear()).or(verdicts.first());
    let example = asked.map(|judged| judged.verdict.node.to_string()).unwrap_or_default();
    let how = if standalone { " --standalone" } else { "" };
    let alone = match verdicts.iter().filter(|judged| judged.verdict.is_clear()).count() {
        0 | 1 => "",
        _ => "Each YES is for one node alone.\n",
    };
    format!(
        "May this node leave now?\n\n{}\n{alone}All reasons, and what helps:\n  pitlane check {example}{how}\n\
         Every check and warning:\n  pitlane check {example}{how} --all\n",
        render_table(rows)
    )
}

fn summarize_reasons(verdict: &Verdict) -> String {
    let reasons = verdict.blocking_reasons();
    let Some(first) = reasons.first() else {
        let mut remarks = Vec::new();
        let warnings = verdict.warnings().count();
        if warnings > 0 {
            remarks.push(format!("with {}", format_count(warnings, "warning")));
        }
        let interrupted = verdict.planned_downtime().count();
        if interrupted > 0 {
            remarks.push(format!("with downtime for {}", format_count(interrupted, "guest")));
        }
        return remarks.join(", ");
    };
    match reasons.len() - 1 {
        0 => first.to_string(),
        more => format!("{first}; {more} more"),
    }
}
