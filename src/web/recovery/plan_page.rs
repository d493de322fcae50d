//! The page with the restore plan of one node, for use during an outage or for printing beforehand.

use axum::extract::State;
use maud::{Html, html};
use pitlane_model::api::recovery::{
    GuestRestoreState, GuestRestoreView, RecoveryAction, RecoveryInstruction, RecoveryPlan, RecoveryQuery,
};
use pitlane_model::ids::NodeName;
use pitlane_model::roles::AccessRight;
use pitlane_model::text::words::capitalize_first;
use pitlane_model::time::Time;
use serde::Deserialize;

use super::forms::RecoveryForms;
use super::outage_page::render_outage_page;
use super::power::render_power_order;
use super::{causes, forms, guest_table};
use crate::WebState;
use crate::console::commands::render_command_block;
use crate::console::formatting;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::ConsoleUser;
use crate::console::lost_quorum::LostQuorumPage;
use crate::console::marks::StatusMark;
use crate::console::messages;
use crate::console::request_result::render_request_result;
use crate::console::roles::render_who_must_act;
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};

#[derive(Deserialize)]
pub(crate) struct PlanPageQuery {
    request: Option<String>,
    #[serde(rename = "as")]
    format: Option<PlanPageFormat>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum PlanPageFormat {
    /// All commands, even if pitlane could run them.
    Commands,
}

pub(crate) async fn show_restore_plan(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Path(node): Path<NodeName>,
    Query(query): Query<PlanPageQuery>,
) -> Result<Html, HttpRefusal> {
    let last_turn = web_state.last_turn.borrow().clone();
    let wants_steps = query.format.is_none() && last_turn.member_names().contains(&node);
    if let Some(page) = LostQuorumPage::find(&web_state, &caller, &last_turn).filter(|_| wants_steps) {
        return Ok(page.render_as_plan_of(&node, &render_request_result(&web_state, query.request).await?));
    }
    let view =
        super::api::load_recovery_view(&web_state, &caller, &RecoveryQuery { node: Some(node.clone()), trial: None })
            .await?;
    let plan = view.plan.as_ref().ok_or_else(|| HttpRefusal::Missing(format!("node {node}")))?;
    let request_result = render_request_result(&web_state, query.request).await?;
    let path = format!("{}/recovery/{node}", web_state.base_path());
    let all_forms = RecoveryForms {
        path,
        node: &node,
        outages: &last_turn.state.outages,
        blind_since: last_turn.observed.blind_since,
        cluster: last_turn.observed.pve.first.last_value(),
    };
    if let (Some(approval), None) = (&plan.approval, &query.format) {
        return Ok(render_outage_page(&web_state, &caller, plan, approval, all_forms, request_result).await);
    }
    let base = web_state.base_path();
    let now = web_state.clock.now();
    let in_outage = plan.since.is_some();
    let forms = (in_outage && caller.role.has_right(AccessRight::Operate)).then_some(&all_forms);
    let urgent = (in_outage || plan.offline) && plan.lines.iter().any(|line| line.state.is_open());
    let state = if urgent { StatusMark::ActionNeeded } else { StatusMark::Idle };
    let begin = RecoveryAction::Begin { node: node.clone() };
    let power_off = RecoveryAction::ConfirmPowerOff { node: node.clone() };
    let render_step = |step: &RecoveryInstruction| forms::render_instruction(step, plan, forms);
    let has_step = |action: &RecoveryAction| plan.first.iter().any(|step| step.action.as_ref() == Some(action));
    let main = html! {
        p { a href={ (base) "/recovery" } { "Recovery" } " " span.dim { "/ " (node) } }
        (request_result)
        section class={ "call " (state.css_class()) @if !urgent { " calm" } } { (state.render_icon())
            div { h1 { (plan.headline) } p {
                @if let Some(since) = plan.since { "Since " (formatting::render_time_and_age(now, since)) ". " }
                @else { "As of " (formatting::format_long_date(plan.at)) ", " (formatting::render_time(now, plan.at)) ". Print it: on the day, pitlane may be down, too. " }
                @if let Some(case) = plan.case { a href={ (base) "/cases/" (case) } { "Case " (case) } }
            } (render_power_order(plan, now)) @if urgent { (render_who_must_act(&caller, AccessRight::Operate)) } }
        }
        @if !in_outage { (causes::render_causes(&base, &caller, &view)) }
        @if !plan.first.is_empty() { section.card { h2 { "First" }
            @for step in &plan.first { (render_step(step)) }
            @if let Some(allowed) = forms.filter(|_| !plan.begun && !has_step(&begin)) { (forms::render_begin_recovery_form(allowed)) }
        } }
        @if !plan.witnesses.is_empty() { section.card { div.parts { (render_power_off_evidence(plan)) }
            @if let Some(allowed) = forms.filter(|_| plan.witnesses.iter().all(|one| !one.proves) && !has_step(&power_off)) { (forms::render_confirm_power_off_form(allowed)) }
        } }
        @if !plan.lines.is_empty() { section.card { h2 { "The guests, in their order" } ol.list.why { @for one in &plan.lines { (render_guest_restore(one, forms, now)) } } } }
        @if !plan.home.is_empty() { section.card { h2 { "Failback" } @for step in &plan.home { (render_step(step)) } } }
        @if !in_outage { (guest_table::render_guests_of_node(&base, &view, now)) }
        @if caller.role.has_right(AccessRight::Operate) { details.fold.card.actions.screen { summary { "More actions" } (forms::render_rare_recovery_forms(&all_forms, plan, web_state.rules.site_features())) } }
    };
    Ok(render_page(&web_state, &caller, &PageMeta { title: &plan.headline, tab: NavTab::Recovery }, main))
}

fn render_power_off_evidence(plan: &RecoveryPlan) -> Html {
    html! {
        h2 { "Evidence that the guests do not run on " (plan.node) }
        table.stack { thead { tr { th { "Source" } th { "Result" } th { "Why" } } } tbody { @for one in &plan.witnesses { tr {
            th scope="row" { (capitalize_first(&one.witness)) }
            td { @if one.proves { (StatusMark::Good.render_tag("confirms it")) } @else { (StatusMark::Idle.render_tag("does not confirm it")) } }
            td { (one.says) }
        } } } }
    }
}

fn render_guest_restore(restore: &GuestRestoreView, guest_forms: Option<&RecoveryForms<'_>>, now: Time) -> Html {
    let mark = match restore.state {
        GuestRestoreState::Waits => StatusMark::NotStarted,
        GuestRestoreState::Ready => StatusMark::ActionNeeded,
        GuestRestoreState::LeftToHa | GuestRestoreState::UnderWay => StatusMark::Working,
        GuestRestoreState::NoWay => StatusMark::Stop,
        GuestRestoreState::Done => StatusMark::Good,
        GuestRestoreState::Skipped => StatusMark::Idle,
    };
    html! { li class=(mark.css_class()) { (mark.render_icon()) div {
        div {
            div.head { b { (restore.name) " " small { (restore.guest) @if let Some(owner) = &restore.owner { ", " (owner) } } ": " (restore.way) } span.say { (restore.state.name()) } }
            p { (messages::format_phrase(now, &restore.describe_times())) }
            @for note in &restore.notes { p { (capitalize_first(note)) "." } }
        }
        @if let Some(todo) = &restore.todo {
            @let has_button = guest_forms.is_some() && todo.action == Some(RecoveryAction::SkipGuest);
            (render_command_block(&todo.text, if has_button { &todo.commands[..0] } else { &todo.commands[..] }))
        }
        @if let Some(allowed) = guest_forms.filter(|_| restore.state.is_open()) { (forms::render_guest_restore_outcome_form(allowed, restore)) }
    } } }
}
