//! The forms for rounds and their handlers.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use maud::{Markup, html};
use pitlane_model::api::access::AccessRight;
use pitlane_model::ids::{NodeName, PlanHash};
use pitlane_model::request::{RequestKind, RequestReply};
use pitlane_model::rounds::{
    FirstNodes, NodeProgressState, RebootMode, RoundFile, RoundRequest, RoundView, RoundWork, StopOn,
};
use pitlane_model::typed_time::read_duration;
use serde::Deserialize;

use crate::WebState;
use crate::auth::Caller;
use crate::console::forms::{non_empty_idempotency_key, render_form_with_idempotency_key, submit_and_redirect};
use crate::console::login::FormSender;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::requests::{submit_request, wait_for_reply};

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct RoundForm {
    key: String,
    plan: String,
    text: String,
    node: String,
    round: String,
    work: Option<RoundWork>,
    script: String,
    when: String,
    order: String,
    except: String,
    first_soak: String,
    soak: String,
    back_within: String,
    reboot: String,
    other_packages: Option<String>,
}

pub(crate) async fn submit_new_round_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(fields): Form<RoundForm>,
) -> Result<Redirect, HttpRefusal> {
    let file = Box::new(parse_round_form(&fields).map_err(HttpRefusal::Malformed)?);
    let name = file.round.clone();
    let receipt = submit_request(
        &web_state,
        &caller,
        RequestKind::Round(RoundRequest::Start { file, yes: false }),
        non_empty_idempotency_key(&fields.key),
    )
    .await?;
    Ok(Redirect::to(&match wait_for_reply(&web_state, &receipt).await {
        Some(RequestReply::Accepted { .. }) => format!("{}/rounds/{name}", web_state.base_path()),
        _ => format!("{}/rounds?request={}", web_state.base_path(), receipt.request),
    }))
}

fn parse_round_form(fields: &RoundForm) -> Result<RoundFile, String> {
    let mut file = RoundFile::new(fields.round.trim(), fields.work.unwrap_or(RoundWork::Upgrade));
    let given = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
    let nodes = |text: &str| text.split([',', ' ']).filter(|name| !name.is_empty()).map(NodeName::from).collect();
    let mut wrong = Vec::new();
    for (span, text) in [
        (&mut file.first.soak, &fields.first_soak),
        (&mut file.soak, &fields.soak),
        (&mut file.back_within, &fields.back_within),
    ] {
        match given(text).map(|text| read_duration(&text)) {
            Some(Ok(typed)) => *span = typed,
            Some(Err(why)) => wrong.push(why),
            None => {}
        }
    }
    (file.order, file.except) = (nodes(&fields.order), nodes(&fields.except));
    file.script = given(&fields.script).filter(|_| file.work == RoundWork::Script);
    file.when = given(&fields.when).map(|name| name.as_str().into());
    file.reboot = serde_json::from_value(fields.reboot.clone().into()).ok();
    file.stop_on.retain(|kind| *kind != StopOn::OtherPackages || fields.other_packages.is_none());
    wrong.extend(file.invalid_keys_with_remedies().into_iter().map(|(key, text)| format!("{key}: {text}")));
    if wrong.is_empty() { Ok(file) } else { Err(wrong.join(". Also: ")) }
}

pub(crate) async fn submit_round_action(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path((round, kind)): Path<(String, String)>,
    Form(fields): Form<RoundForm>,
) -> Result<Redirect, HttpRefusal> {
    let page = format!("/rounds/{round}");
    let (reason, node) = (fields.text, NodeName::from(fields.node));
    let kind = match kind.as_str() {
        "approve" => RoundRequest::Approve { round, hash: PlanHash(fields.plan) },
        "pause" => RoundRequest::Pause { round, reason },
        "resume" => RoundRequest::Resume { round, reason },
        "stop" => RoundRequest::Stop { round, reason },
        "skip" => RoundRequest::Skip { round, node, reason },
        "again" => RoundRequest::Again { round, node },
        other => return Err(HttpRefusal::Missing(format!("form {other:?}"))),
    };
    submit_and_redirect(&web_state, &caller, RequestKind::Round(kind), &fields.key, &page).await
}

/// Renders the form that starts a round, prefilled with the settings of the last round.
pub(crate) fn render_new_round_form(web_state: &WebState, last_round: Option<&RoundFile>) -> Markup {
    let usual = RoundFile::new("", RoundWork::Upgrade);
    let last_round = last_round.unwrap_or(&usual);
    let FirstNodes { soak: first_soak, .. } = last_round.first;
    let names = |nodes: &[NodeName]| nodes.iter().map(NodeName::as_str).collect::<Vec<_>>().join(" ");
    let text = |label: &str, hint: &str, name: &str, value: String| {
        html! {
            label { (label) " " small.dim { (hint) } input name=(name) value=(value) maxlength="2000"; }
        }
    };
    let month = web_state.clock.now().strftime("%B-%Y").to_string().to_lowercase();
    let works = [
        (RoundWork::Upgrade, "upgrade", "Install new packages"),
        (RoundWork::Reboot, "reboot", "Reboot"),
        (RoundWork::Script, "script", "Run a script"),
    ];
    let reboots = [
        (RebootMode::IfNeeded, "if-needed", "If needed"),
        (RebootMode::Always, "always", "Always"),
        (RebootMode::Never, "never", "Never"),
    ];
    html! {
        section.card.narrow { h2 { "A new round" } (render_form_with_idempotency_key(&format!("{}/rounds", web_state.base_path()), html! {
            label { "Name" input name="round" value=(month) required maxlength="40" pattern=r"[A-Za-z0-9][A-Za-z0-9.\-]*"; }
            label { "Work" select name="work" { @for (work, value, words) in works { option value=(value) selected[last_round.work == work] { (words) } } } }
            label { "Hours" select name="when" { option value="" { "Any hour" }
                @for calendar in &web_state.rules.rounds.calendars { option selected[last_round.when.as_ref() == Some(&calendar.name)] { (calendar.name) } } } }
            (text("Watch the first node for", "with its guests, before the others follow", "first_soak", first_soak.to_string()))
            details.fold { summary { "More" }
                (text("Script", "its name on the nodes", "script", last_round.script.clone().unwrap_or_default()))
                (text("Begin with", "names of nodes", "order", names(&last_round.order)))
                (text("Leave out", "names of nodes", "except", names(&last_round.except)))
                label { "Reboot" select name="reboot" { option value="" { "As the work needs" }
                    @for (reboot, value, words) in reboots { option value=(value) selected[last_round.reboot == Some(reboot)] { (words) } } } }
                (text("Soak of each node", "before its guests come home", "soak", last_round.soak.to_string()))
                (text("Back within", "later, a person is called", "back_within", last_round.back_within.to_string()))
                label.pick { input type="checkbox" name="other_packages" value="yes"; span { "Take newer packages that appear meanwhile, without asking" } }
            }
            p.row { button.btn.main { "Make the plan" } small { "Nothing is touched before you approve it." } }
        })) }
    }
}

/// Renders the button that approves or resumes a waiting round.
pub(crate) fn render_continue_button(base_path: &str, caller: &Caller, round: &RoundView) -> Markup {
    let to = |ask: &str| format!("{base_path}/rounds/{}/{ask}", round.id);
    html! {
        @if let Some(hash) = round.to_approve.as_ref().filter(|_| caller.role.has_right(AccessRight::Approve)) {
            (render_form_with_idempotency_key(&to("approve"), html! { input type="hidden" name="plan" value=(hash); button.btn.main { "Approve the round" } }))
        } @else if round.halted && caller.role.has_right(AccessRight::Operate) {
            (render_form_with_idempotency_key(&to("resume"), html! { button.btn.main { "Let it go on" } }))
        }
    }
}

pub(crate) fn render_round_controls(base_path: &str, round: &RoundView) -> Markup {
    let reason = html! { label { "Reason" input name="text" required maxlength="400"; } };
    let node = html! { label { "Node" select name="node" required { option value="" { "Choose one" }
    @for line in &round.nodes { option selected[line.state == NodeProgressState::Stuck] { (line.node) } } } } };
    let fold = |ask: &str, title: &str, about: &str, fields: Markup| {
        html! {
            details.fold { summary { (title) }
                (render_form_with_idempotency_key(&format!("{base_path}/rounds/{}/{ask}", round.id), html! { p { (about) } (fields) button.btn.wide { (title) } })) }
        }
    };
    html! {
        section.card { h2 { "Steer it" }
            @if !round.halted { (fold("pause", "Pause the round", "A node that is out is brought to its end. No other one leaves.", reason.clone())) }
            (fold("again", "Try a node again", "Its work begins anew. Mend the cause first.", node.clone()))
            (fold("skip", "Skip a node", "A node that is out gets its guests back as it is.", html! { (node) (reason) }))
            (fold("stop", "Stop the round", "Work that has begun on a node is finished first. A node that is only drained gets its guests back.", reason.clone()))
        }
    }
}
