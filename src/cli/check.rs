//! `pitlane check`: whether one node, or each node, may leave now.

use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::node_state::{NodeCondition, NodeSituation};
use pitlane_model::text::words::format_count;
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::ClusterWait;

use super::case_runner::describe_how_other_cases_go_on;
use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::plan_text::PlanWarnings;
use super::screen::{format_cell, plain_table, render_table};
use super::{GlobalArgs, LocalBackend, LocalVerdicts, Printer, node_state, plan, request, verdict};

/// Checks `node`, or else every member. `all` prints every check with its reading.
pub(crate) async fn run_check(client: &ServiceClient, node: Option<&str>, all: bool, printer: Printer) -> CliResult {
    let node = node.map(super::parse_node_name).transpose()?;
    let status = client.fetch_status().await?;
    let verdicts = fetch_verdicts(client, node.as_ref()).await?;
    // No node's state is known while the service cannot read the cluster.
    let situations = if status.members.is_empty() { &[] } else { status.nodes.as_slice() };
    let (Some(node), [one]) = (&node, verdicts.as_slice()) else {
        return Ok(print_verdict_table(&verdicts, situations, printer));
    };
    let situation = situations.iter().find(|situation| &situation.node == node);
    let is_in_service = situation.is_none_or(|it| {
        !matches!(it.condition, NodeCondition::Out | NodeCondition::ClusterStopped) && it.failure.is_none()
    });
    let case = if printer.json { None } else { node_state::fetch_open_case(client, node).await };
    let has_plan_to_show = is_in_service
        && (one.verdict.is_clear() || case.as_ref().is_some_and(|view| view.case.approvable_plan().is_some()));
    let other_cases = if printer.json || one.verdict.is_clear() {
        Message::new()
    } else {
        describe_how_other_cases_go_on(client, &status, node).await
    };
    printer.print_prose(one, || {
        let checks = if all {
            verdict::format_full_verdict(&one.verdict)
        } else {
            verdict::format_verdict_summary(&one.verdict)
        };
        if has_plan_to_show {
            // A NO does not list its warnings.
            let warnings = if one.verdict.is_clear() { PlanWarnings::LeftToVerdict } else { PlanWarnings::Listed };
            message!("{checks}\n{}", plan::format_plan_and_next_command(one, case.as_ref(), warnings))
        } else {
            let offer = plan::offer_drain_with_shutdowns(one.for_manual_drain(), &[]).unwrap_or_default();
            add_node_state(&one.verdict, checks, all, situation) + offer + other_cases
        }
    });
    if !one.verdict.is_clear() && one.for_manual_drain().verdict.is_clear() {
        printer.print_hint(message!(
            "This is the verdict of the alert's case. A person may drain it: [pitlane drain {node}]"
        ));
    }
    Ok(request::exit_for_verdict(&one.verdict))
}

/// Returns the exit status of the worst verdict.
pub(crate) fn print_verdict_table(
    verdicts: &[VerdictWithPlan],
    situations: &[NodeSituation],
    printer: Printer,
) -> CliExit {
    printer.print_prose(&verdicts.to_vec(), || render_verdict_table(verdicts, situations));
    let exits = verdicts.iter().map(|judged| request::exit_for_verdict(&judged.verdict));
    exits.max_by_key(|exit| exit_severity_rank(*exit)).unwrap_or(CliExit::Unseen)
}

/// Adds to a formatted verdict that the node has left already, or has failed. A verdict alone says neither.
fn add_node_state(verdict: &Verdict, checks: Message, all: bool, situation: Option<&NodeSituation>) -> Message {
    let node = &verdict.node;
    let is_offline = verdict.blocking_reasons().contains(&ClusterWait::NodeOffline { node: node.clone() }.into());
    match situation {
        Some(NodeSituation { failure: Some(failure), .. }) => {
            message!("{checks}{}", node_state::format_failure(node, failure))
        }
        // The remedies for a node that is down would disturb the work on it.
        Some(NodeSituation { condition: NodeCondition::Out, case: Some(case), .. }) if is_offline && !all => {
            message!("{node} is already in maintenance, in case {case}, and is offline. See [pitlane show {case}]\n")
        }
        Some(NodeSituation { condition: NodeCondition::Out, case: Some(case), .. }) => {
            let below_headline = checks.split_lines().into_iter().skip(1).join_messages("\n");
            let passes = if verdict.is_clear() { "pass" } else { "do not pass now" };
            message!(
                "{node} is already in maintenance, in case {case}. The checks for a drain {passes}.\n{below_headline}\
                 Whether it is safe to power off: [pitlane show {case}]\n"
            )
        }
        Some(NodeSituation { condition: NodeCondition::NotSeen, .. }) => {
            message!("{checks}{node} does not answer. If it has failed: [pitlane recovery {node}]\n")
        }
        Some(NodeSituation { case: Some(case), .. }) => {
            message!("{checks}{node} has the open case {case}: [pitlane show {case}]\n")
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

pub(crate) async fn compute_verdicts_without_service(
    global: &GlobalArgs,
    backend: &dyn LocalBackend,
) -> Result<LocalVerdicts, CliError> {
    let usage = |text: String| CliError::new(CliExit::Usage, text);
    let service = pitlane_config::load_usable_service_config(&global.config)
        .map_err(|mistakes| CliError::new(CliExit::Usage, describe_config_mistakes(global, &mistakes)))?;
    let config = service.find_cluster(global.cluster.as_deref()).map_err(usage)?;
    backend.compute_verdicts(config, super::store_location(global).ok().as_ref()).await
}

/// Formats configuration mistakes. If pitlane is not set up, says so first, since `init` fixes that and editing does
/// not.
pub(crate) fn describe_config_mistakes(global: &GlobalArgs, mistakes: &pitlane_config::Mistakes) -> Message {
    let cure = missing_setup_hint(global).map(|text| message!("{text}\n")).unwrap_or_default();
    message!("{cure}{mistakes}")
}

/// Advises running `pitlane init` if the configuration file or the Proxmox secret is missing.
pub(crate) fn missing_setup_hint(global: &GlobalArgs) -> Option<Message> {
    let secrets = global.config.with_file_name("secrets");
    let is_forbidden = |file: &&std::path::PathBuf| {
        std::fs::File::open(file).is_err_and(|why| why.kind() == std::io::ErrorKind::PermissionDenied)
    };
    let needed = [global.config.clone(), secrets.join("proxmox"), global.config.with_file_name("tokens.yaml")];
    if let Some(file) = needed.iter().find(is_forbidden) {
        Some(message!("you may not read {}; run this command as root or as the user pitlane", file.display()))
    } else if !global.config.exists() {
        Some(message!("pitlane is not set up here yet: [pitlane init root@NODE]"))
    } else if secrets.is_dir() && !secrets.join("proxmox").exists() {
        Some(message!("pitlane has no access to the cluster. To connect it: [pitlane init root@NODE]"))
    } else {
        None
    }
}

async fn fetch_verdicts(client: &ServiceClient, node: Option<&NodeName>) -> Result<Vec<VerdictWithPlan>, CliError> {
    if let Some(node) = node {
        return Ok(vec![plan::fetch_plan(client, node, &Default::default()).await?]);
    }

    let all: Vec<VerdictWithPlan> = client.get_verdict_json("/api/v1/verdicts").await?;
    if all.is_empty() {
        return Err(CliError::new(
            CliExit::Unseen,
            message!("pitlane cannot see the cluster; `[pitlane status]` says why"),
        ));
    }
    Ok(all)
}

/// A longer reason is printed only for the first node that has it.
const REPEATED_REASON_LENGTH_MAX: usize = 200;

/// Renders one line per node, with its verdict and the first reason.
fn render_verdict_table(verdicts: &[VerdictWithPlan], situations: &[NodeSituation]) -> Message {
    let mut rows = plain_table();
    let mut first_node_by_reason = std::collections::BTreeMap::new();
    for VerdictWithPlan { verdict, .. } in verdicts {
        let answer = if verdict.is_clear() { "YES" } else { "NO" };
        let (answer, why) = match situations.iter().find(|situation| situation.node == verdict.node) {
            Some(NodeSituation { node, failure: Some(failure), .. }) if failure.has_plan => {
                (answer, format_cell(message!("it has failed; see [pitlane recovery {node}]")))
            }
            Some(NodeSituation { condition: NodeCondition::Out, case: Some(case), .. }) => {
                ("OUT", format!("already in maintenance, in case {case}"))
            }
            _ => (answer, format_cell(summarize_reasons(verdict))),
        };
        let first_node = *first_node_by_reason.entry(why.clone()).or_insert(&verdict.node);
        let is_long_repetition = *first_node != verdict.node && why.len() > REPEATED_REASON_LENGTH_MAX;
        let why = if is_long_repetition { format!("the same as for {first_node}") } else { why };
        rows.add_row([verdict.node.to_string(), answer.to_owned(), why]);
    }
    let asked = verdicts.iter().find(|judged| !judged.verdict.is_clear()).or(verdicts.first());
    let example = asked.map(|judged| judged.verdict.node.to_string()).unwrap_or_default();
    let alone = match verdicts.iter().filter(|judged| judged.verdict.is_clear()).count() {
        0 | 1 => "",
        _ => "Each YES is for one node alone.\n",
    };
    message!(
        "May this node leave now?\n\n{}\n{alone}All reasons, and what helps:\n  [pitlane check {example}]\n\
         Every check and warning:\n  [pitlane check {example} --all]\n",
        render_table(rows)
    )
}

fn summarize_reasons(verdict: &Verdict) -> Message {
    let reasons = verdict.shown_reasons();
    let Some(first) = reasons.first() else {
        let mut remarks = Vec::new();
        let warnings = verdict.warnings().count();
        if warnings > 0 {
            remarks.push(message!("with {}", format_count(warnings, "warning")));
        }
        let interrupted = verdict.planned_downtime().count();
        if interrupted > 0 {
            remarks.push(message!("with downtime for {}", format_count(interrupted, "guest")));
        }
        return remarks.iter().join_messages(", ");
    };
    match reasons.len() - 1 {
        0 => message!("{first}"),
        more => message!("{first}; {more} more"),
    }
}
