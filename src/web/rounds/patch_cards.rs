//! The nodes' patch state: a table of all nodes, a summary for the overview, and a card for one node.

use maud::{Html, html};
use pitlane_model::api::patches::{NodePatchView, PatchReport, PatchStatus};
use pitlane_model::ids::NodeName;
use pitlane_model::message::Message;
use pitlane_model::patches::{FirmwareKind, PendingPackage};
use pitlane_model::text::words::{capitalize_first, format_count, format_list};
use pitlane_model::time::Time;

use super::cards::render_next_update;
use crate::WebState;
use crate::console::marks::StatusMark;
use crate::console::messages;
use crate::console::{formatting, words};
use crate::error::HttpRefusal;
use crate::patches::{build_patch_report, load_node_patch_report};

/// A larger cluster shows the nodes that need attention first, and folds the rest.
const NODES_SHOWN: usize = 12;
const REASONS_SHOWN: usize = 6;

fn render_patch_status(status: PatchStatus) -> Html {
    let mark = match status {
        PatchStatus::UpToDate => StatusMark::Good,
        PatchStatus::UpdatesPending => StatusMark::Idle,
        PatchStatus::RebootDue => StatusMark::Warning,
        PatchStatus::Unknown => StatusMark::Unknown,
    };
    mark.render_inline(&capitalize_first(status.label()))
}

/// Counts the nodes by what they need, such as `Updates are pending on 5 nodes, 2 of them need a reboot.`
fn summarize_patch_state(report: &PatchReport) -> String {
    let software = || report.nodes.iter().filter_map(NodePatchView::current_software);
    let counts = [
        ("Updates are pending on", software().filter(|own| own.pending > 0).count()),
        ("Security updates are pending on", software().filter(|own| own.security > Some(0)).count()),
        ("Packages are kept back on", software().filter(|own| own.count_kept_back() > 0).count()),
        ("A reboot is due on", software().filter(|own| own.reboot_due.is_some()).count()),
        ("The state is unknown on", report.nodes.iter().filter(|view| view.status == PatchStatus::Unknown).count()),
    ];
    let counts = counts.iter().filter(|(_, count)| *count > 0);
    let mut sentences: Vec<String> =
        counts.map(|(what, count)| format!("{what} {}.", format_count(*count, "node"))).collect();
    if sentences.is_empty() {
        sentences.push("Every node is up to date.".to_owned());
    }
    if !report.firmware_differences.is_empty() {
        sentences.push("Firmware differs between equal servers.".to_owned());
    }
    sentences.join(" ")
}

/// The card of the list page, with a row for each node.
pub(super) fn render_patch_table_card(web_state: &WebState) -> Html {
    let base = web_state.base_path();
    let report = build_patch_report(web_state);
    let mut nodes: Vec<&NodePatchView> = report.nodes.iter().collect();
    if nodes.len() > NODES_SHOWN {
        let order = [PatchStatus::RebootDue, PatchStatus::Unknown, PatchStatus::UpdatesPending, PatchStatus::UpToDate];
        nodes.sort_by_key(|view| order.iter().position(|status| *status == view.status));
    }
    let (shown, more) = nodes.split_at(nodes.len().min(NODES_SHOWN));
    html! { section.card #patches { @if !nodes.is_empty() {
        h2 { "Patch state" }
        p { (summarize_patch_state(&report)) }
        (render_patch_table(&base, shown, report.now))
        @if !more.is_empty() { details.fold.rule { summary { (format_count(more.len(), "more node")) } (render_patch_table(&base, more, report.now)) } }
        (render_differences_and_doubts(&report))
    } } }
}

fn render_patch_table(base_path: &str, nodes: &[&NodePatchView], now: Time) -> Html {
    html! { table.stack.tight.fixed {
        thead { tr { @for head in ["Node", "State", "Pending packages", "Running kernel"] { th scope="col" { (head) } } } }
        tbody { @for view in nodes { @let software = view.current_software(); tr {
            th scope="row" { a href={ (base_path) "/nodes/" (view.node) "#patches" } { (view.node) } }
            td.end { (render_patch_status(view.status))
                @if let Some(due) = software.and_then(|own| own.reboot_due.as_ref()) {
                    " " small { "since " (formatting::render_short_date(now, due.since)) ", for " (words::truncate_line(&due.reason, 60)) }
                }
            }
            td data-of="Pending" { (view.describe_pending()) @if let Some(at) = view.read_at { " " small { "read " (formatting::format_time_ago(now, at)) } } }
            td data-of="Kernel" { (software.map_or_else(|| "unknown".to_owned(), |own| words::truncate_line(&own.kernel, 60))) }
        } } }
    } }
}

fn render_differences_and_doubts(report: &PatchReport) -> Html {
    let reasons = report.unknown_reasons_with_nodes();
    let kept_back = report.kept_back_with_nodes();
    html! {
        @if !kept_back.is_empty() { ul.list.rule {
            @for (sentence, nodes) in kept_back.iter().take(REASONS_SHOWN) { li { b { "Kept back on " (format_list(nodes)) } p.dim { (sentence) "." } } }
            @if kept_back.len() > REASONS_SHOWN { li { "The pages of the other nodes name their packages." } }
        } }
        @if !report.firmware_differences.is_empty() { ul.list.why.rule { @for difference in &report.firmware_differences {
            li.you { (StatusMark::Warning.render_icon()) div { b { (difference.firmware.label()) " versions differ" } p { (words::truncate_line(&difference.describe_versions(), 600)) "." } } }
        } } }
        @if !reasons.is_empty() { details.fold.rule { summary { "What is not known" } ul.list {
            @for (reason, nodes) in reasons.iter().take(REASONS_SHOWN) { li { b { (format_list(nodes)) } p.dim { (messages::format_sentence(&Message::from_stored(reason), None, report.now)) "." } } }
            @if reasons.len() > REASONS_SHOWN { li { "The pages of the other nodes give their reasons." } }
        } } }
    }
}

/// The overview's card. It is empty until a node has been read.
pub(crate) fn render_patch_summary_card(web_state: &WebState) -> Html {
    let base = web_state.base_path();
    let report = build_patch_report(web_state);
    html! { section.card { @if report.nodes.iter().any(|view| view.read_at.is_some()) {
        div.head { h2 { "Patch state" } a href={ (base) "/rounds#patches" } { "All nodes" } }
        p { (summarize_patch_state(&report)) }
        (render_next_update(web_state, None))
    } } }
}

/// The card on a node's page.
pub(crate) async fn render_node_patch_card(web_state: &WebState, node: &NodeName) -> Result<Html, HttpRefusal> {
    let report = load_node_patch_report(web_state, node).await?;
    let Some(view) = report.nodes.first() else { return Ok(html! {}) };
    let software = view.current_software();
    let now = report.now;
    let packages = view.packages.as_deref().filter(|_| software.is_some()).unwrap_or_default();
    Ok(html! { section.card #patches {
        div.head { h2 { "Patch state" } (render_patch_status(view.status)) }
        dl.facts {
            dt { "Pending" } dd { (view.describe_pending()) }
            @if let Some(own) = software {
                @if let Some(due) = &own.reboot_due { dt { "Reboot due" } dd { "since " (formatting::render_time_and_age(now, due.since)) ", for " (due.reason) } }
                dt { "Kernel" } dd { (own.kernel) }
                @if !own.held.is_empty() { dt { "Held" } dd { (format_list(&own.held)) } }
            }
            @for kind in FirmwareKind::ALL {
                @if let Some(version) = view.firmware.as_ref().and_then(|firmware| firmware.version_of(kind)) { dt { (kind.label()) } dd { (version) } }
            }
            @if let Some(at) = view.read_at { dt { "Read" } dd { (formatting::render_time_and_age(now, at)) } }
        }
        (render_next_update(web_state, Some(node)))
        @if !packages.is_empty() { details.fold.rule { summary { (format_count(packages.len(), "pending package")) }
            ul.list { @for package in packages { (render_pending_package(package)) } } } }
        (render_differences_and_doubts(&report))
    } })
}

fn render_pending_package(package: &PendingPackage) -> Html {
    html! { li.head {
        span.whole { (package.name) @if package.security == Some(true) { " " small.say.you { "security" } } }
        (render_version_change(package.installed.as_deref(), package.candidate.as_deref().unwrap_or("removed")))
    } }
}

/// Renders `old → new`, or only the new version if there is no old one.
pub(super) fn render_version_change(old: Option<&str>, new: &str) -> Html {
    html! { span.num.whole { @if let Some(old) = old { span.dim { (old) " →" } " " } (new) } }
}
