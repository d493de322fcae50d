//! The form for a new rolling update. It has a field for every key of the round file that can vary, and it either
//! starts the update or only shows its plan.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use maud::{Markup, html};
use pitlane_model::api::access::AccessRight;
use pitlane_model::ids::NodeName;
use pitlane_model::request::{RequestKind, RequestReply};
use pitlane_model::rounds::{NodeSelection, RebootMode, RoundFile, RoundRequest, RoundWork, StopOn};
use pitlane_model::time::Time;
use pitlane_model::typed_time::read_duration;

use super::{api, pages};
use crate::WebState;
use crate::auth::Caller;
use crate::console::forms::{non_empty_idempotency_key, render_form_with_idempotency_key};
use crate::console::kept_form::TypedFields;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::FormSender;
use crate::console::marks::StatusMark;
use crate::console::roles::who_may;
use crate::error::HttpRefusal;
use crate::requests::{submit_request, wait_for_reply};

const WORKS: [(RoundWork, &str, &str); 3] = [
    (RoundWork::Upgrade, "upgrade", "Install new packages"),
    (RoundWork::Reboot, "reboot", "Reboot"),
    (RoundWork::Script, "script", "Run a script"),
];
const REBOOTS: [(RebootMode, &str, &str); 3] = [
    (RebootMode::IfNeeded, "if-needed", "If needed"),
    (RebootMode::Always, "always", "Always"),
    (RebootMode::Never, "never", "Never"),
];
/// The checkboxes that each take one condition out of `stop_on`. A failure always halts the update.
const GO_ON_BOXES: [(StopOn, &str, &str); 3] = [
    (StopOn::OtherPackages, "other_packages", "Take newer packages that appear meanwhile, without asking"),
    (StopOn::Alarm, "alarm", "Go on after a new alert"),
    (StopOn::StoppedGuest, "stopped_guest", "Go on although a guest does not run after its move"),
];
/// The label of each field. Keys of the round file that its validation names are fields, too, except for `first`.
const LABELS: [(&str, &str); 11] = [
    ("round", "Name"),
    ("work", "Work"),
    ("script", "Script"),
    ("nodes", "Only these nodes"),
    ("order", "Begin with"),
    ("except", "Leave out"),
    ("reboot", "Reboot"),
    ("first_nodes", "Number of first nodes"),
    ("first_soak", "Watch the first node for"),
    ("soak", "Soak of each node"),
    ("back_within", "Back within"),
];

pub(super) async fn submit_new_round_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(typed): Form<TypedFields>,
) -> Result<Redirect, HttpRefusal> {
    let file = Box::new(parse_round_form(&typed).map_err(HttpRefusal::Malformed)?);
    let name = file.round.clone();
    let start = RequestKind::Round(RoundRequest::Start { file, yes: false, at: None });
    let receipt = submit_request(&web_state, &caller, start, non_empty_idempotency_key(typed.get("key"))).await?;
    Ok(Redirect::to(&match wait_for_reply(&web_state, &receipt).await {
        Some(RequestReply::Accepted { .. }) => format!("{}/rounds/{name}", web_state.base_path()),
        _ => format!("{}/rounds?request={}", web_state.base_path(), receipt.request),
    }))
}

/// Shows the plan above the form, as `pitlane round plan` does. Nothing is stored.
pub(super) async fn submit_plan_only_form(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Form(typed): Form<TypedFields>,
) -> Result<Markup, HttpRefusal> {
    let file = parse_round_form(&typed).map_err(HttpRefusal::Malformed)?;
    let mut round = api::plan_round(&web_state, &file).await?;
    round.to_approve = None;
    let (mark, title) = match round.is_refused() {
        true => (StatusMark::Stop, "This rolling update would be refused"),
        false => (StatusMark::Idle, "What this rolling update would do"),
    };
    let (base, idle) = (web_state.base_path(), api::current_round_view(&web_state).is_none());
    let main = html! {
        p { a href={ (base) "/rounds" } { "Rolling updates" } " " span.dim { "/ Plan" } }
        section class={ "call calm " (mark.css_class()) } { (mark.render_icon()) div { h1 { (title) } p { "Nothing was stored or touched." } } }
        @if let Some(plan) = &round.plan { (pages::render_round_plan(&round, plan)) }
        section.card { (pages::render_round_nodes(&base, &round, web_state.clock.now())) }
        (render_new_round_form(&web_state, &caller, &typed, idle))
    };
    Ok(render_page(&web_state, &caller, &PageMeta { title, tab: NavTab::Rounds, shape: None }, main))
}

fn label_of(field: &str) -> &str {
    let field = if field == "first" { "first_soak" } else { field };
    LABELS.iter().find(|(name, _)| *name == field).map_or(field, |(_, label)| *label)
}

/// Returns the round file, or all mistakes, one on each line. An empty field keeps the default.
fn parse_round_form(typed: &TypedFields) -> Result<RoundFile, String> {
    let given = |field: &str| Some(typed.get(field)).filter(|text| !text.is_empty());
    let nodes = |field: &str| -> Vec<NodeName> {
        typed.get(field).split([',', ' ']).filter(|name| !name.is_empty()).map(NodeName::from).collect()
    };
    let mut mistakes: Vec<(&str, String)> = Vec::new();
    let mut file = RoundFile::new(typed.get("round"), RoundWork::Upgrade);
    match WORKS.iter().find(|(_, value, _)| *value == given("work").unwrap_or("upgrade")) {
        Some((work, ..)) => file.work = *work,
        None => mistakes.push(("work", "choose one from the list".to_owned())),
    }
    file.reboot = REBOOTS.iter().find(|(_, value, _)| *value == typed.get("reboot")).map(|(mode, ..)| *mode);
    for (span, field) in
        [(&mut file.first.soak, "first_soak"), (&mut file.soak, "soak"), (&mut file.back_within, "back_within")]
    {
        match given(field).map(read_duration) {
            Some(Ok(read)) => *span = read,
            Some(Err(why)) => mistakes.push((field, why)),
            None => {}
        }
    }
    match given("first_nodes").map(str::parse::<usize>) {
        Some(Ok(count)) => file.first.nodes = count,
        Some(Err(_)) => mistakes.push(("first_nodes", "write a whole number, such as 1".to_owned())),
        None => {}
    }
    if given("nodes").is_some_and(|text| text != "all") {
        file.nodes = NodeSelection::Listed(nodes("nodes"));
    }
    (file.order, file.except) = (nodes("order"), nodes("except"));
    file.script = given("script").filter(|_| file.work == RoundWork::Script).map(str::to_owned);
    file.when = given("when").map(Into::into);
    for (condition, field, _) in GO_ON_BOXES {
        if given(field).is_some() {
            file.stop_on.remove(&condition);
        }
    }
    mistakes.extend(file.invalid_keys_with_remedies().into_iter().map(|(key, remedy)| (key, remedy.to_owned())));
    let lines: Vec<String> = mistakes.iter().map(|(field, why)| format!("{}: {why}", label_of(field))).collect();
    if lines.is_empty() { Ok(file) } else { Err(lines.join("\n")) }
}

/// The form's values for repeating `last_round` under the name of this month, or the defaults if there was none.
pub(super) fn prefilled_fields(last_round: Option<&RoundFile>, now: Time) -> TypedFields {
    let defaults = RoundFile::new("", RoundWork::Upgrade);
    let file = last_round.unwrap_or(&defaults);
    let names = |nodes: &[NodeName]| nodes.iter().map(NodeName::as_str).collect::<Vec<_>>().join(" ");
    let work = WORKS.iter().find(|(work, ..)| *work == file.work).map_or("", |(_, value, _)| *value);
    let reboot = REBOOTS.iter().find(|(mode, ..)| Some(*mode) == file.reboot).map_or("", |(_, value, _)| *value);
    let mut fields = vec![
        ("round", now.strftime("%B-%Y").to_string().to_lowercase()),
        ("work", work.to_owned()),
        ("reboot", reboot.to_owned()),
        ("when", file.when.as_ref().map(ToString::to_string).unwrap_or_default()),
        ("script", file.script.clone().unwrap_or_default()),
        ("nodes", names(file.listed_nodes())),
        ("order", names(&file.order)),
        ("except", names(&file.except)),
        ("first_nodes", file.first.nodes.to_string()),
        ("first_soak", file.first.soak.to_string()),
        ("soak", file.soak.to_string()),
        ("back_within", file.back_within.to_string()),
    ];
    let ticked = GO_ON_BOXES.iter().filter(|(condition, ..)| !file.stop_on.contains(condition));
    fields.extend(ticked.map(|(_, field, _)| (*field, "yes".to_owned())));
    TypedFields(fields.into_iter().map(|(field, value)| (field.to_owned(), value)).collect())
}

/// `idle` says that no other rolling update runs, so that one can be started.
pub(crate) fn render_new_round_form(web_state: &WebState, caller: &Caller, typed: &TypedFields, idle: bool) -> Markup {
    let (base, operates) = (web_state.base_path(), caller.role.has_right(AccessRight::Operate));
    let text = |field: &str, hint: &str| {
        html! { label { (label_of(field)) " " small.dim { (hint) } input name=(field) value=(typed.get(field)) maxlength="2000"; } }
    };
    // Only a form that was sent has a key. Its mistakes and choices must be in sight.
    let was_sent = !typed.get("key").is_empty();
    let fields = html! {
        label { "Name" input name="round" value=(typed.get("round")) required maxlength="40" pattern=r"[A-Za-z0-9][A-Za-z0-9.\-]*"; }
        label { "Work" select name="work" { @for (_, value, words) in WORKS { option value=(value) selected[typed.get("work") == value] { (words) } } } }
        label { "Hours" select name="when" { option value="" { "Any hour" }
            @for calendar in &web_state.rules.rounds.calendars { option selected[typed.get("when") == calendar.name.as_str()] { (calendar.name) } } } }
        (text("first_soak", "with its guests, before the others follow"))
        details.fold open[was_sent] { summary { "More" }
            (text("first_nodes", "that are watched for so long"))
            (text("script", "its name on the nodes"))
            (text("nodes", "empty for all"))
            (text("order", "names of nodes"))
            (text("except", "names of nodes"))
            label { "Reboot" select name="reboot" { option value="" { "As the work needs" }
                @for (_, value, words) in REBOOTS { option value=(value) selected[typed.get("reboot") == value] { (words) } } } }
            (text("soak", "before its guests move back"))
            (text("back_within", "later, a person is called"))
            @for (_, field, words) in GO_ON_BOXES {
                label.pick { input type="checkbox" name=(field) value="yes" checked[!typed.get(field).is_empty()]; span { (words) } }
            }
        }
        div.row {
            @if operates && idle { button.btn.main { "Make the plan" } }
            button.btn formaction={ (base) "/round-plan" } { "Only show the plan" }
        }
        p { small {
            @if !operates { "Starting one needs " (who_may(AccessRight::Operate)) "." }
            @else if idle { "Nothing is touched before you approve the plan. A plan that is only shown is not stored." }
            @else { "Another one can start when the running one is over." }
        } }
    };
    html! { section.card.narrow { h2 { "A new rolling update" } (render_form_with_idempotency_key(&format!("{base}/rounds"), fields)) } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_prefilled_form_gives_the_last_round_back() {
        let json = r#"{"round": "january-2026", "work": "script", "script": "firmware", "nodes": ["pve1", "pve2", "pve3"],
            "except": ["pve3"], "order": ["pve2"], "first": {"nodes": 2, "soak": "3h"}, "reboot": "never", "when": "nights",
            "soak": "5m", "back_within": "45m", "stop_on": ["failure"]}"#;
        let unusual: RoundFile = serde_json::from_str(json).expect("a round file");
        let now: Time = "2026-01-01T12:00:00Z".parse().expect("a time");
        for file in [unusual, RoundFile::new("january-2026", RoundWork::Upgrade)] {
            assert_eq!(parse_round_form(&prefilled_fields(Some(&file), now)), Ok(file));
        }
    }
}
