//! The forms of rounds, and the requests that they write.

use axum::Form;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Redirect;
use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::ids::{NodeName, PlanHash};
use pitlane_model::request::{Ask, Reply};
use pitlane_model::round::{First, Reboot, RoundAsk, RoundFile, RoundView, StopOn, Work};
use pitlane_model::time::Period;
use pitlane_ports::random_hex;
use serde::Deserialize;

use super::forms::key;
use super::login::{Visitor, same_site};
use crate::Shared;
use crate::auth::Who;
use crate::error::Refusal;
use crate::extract::Path;
use crate::requests::{settled, submit};

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Fields {
    key: String,
    plan: String,
    text: String,
    node: String,
    round: String,
    work: Option<Work>,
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

pub async fn start(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Redirect, Refusal> {
    same_site(&headers)?;
    let file = Box::new(file(&fields).map_err(Refusal::Malformed)?);
    let name = file.round.clone();
    let receipt =
        submit(&shared, &who, Ask::Round(RoundAsk::Start { file, yes: false }), key(&fields.key)).await?;
    Ok(Redirect::to(&match settled(&shared, &receipt).await {
        Some(Reply::Accepted { .. }) => format!("{}/rounds/{name}", shared.base()),
        _ => format!("{}/rounds?request={}", shared.base(), receipt.request),
    }))
}

fn file(fields: &Fields) -> Result<RoundFile, String> {
    let mut file = RoundFile::new(fields.round.trim(), fields.work.unwrap_or(Work::Upgrade));
    let given = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
    let nodes =
        |text: &str| text.split([',', ' ']).filter(|name| !name.is_empty()).map(NodeName::from).collect();
    let mut wrong = Vec::new();
    for (span, text) in [
        (&mut file.first.soak, &fields.first_soak),
        (&mut file.soak, &fields.soak),
        (&mut file.back_within, &fields.back_within),
    ] {
        match given(text).map(|text| text.parse::<Period>()) {
            Some(Ok(typed)) => *span = typed,
            Some(Err(why)) => wrong.push(why.to_string()),
            None => {}
        }
    }
    (file.order, file.except) = (nodes(&fields.order), nodes(&fields.except));
    file.script = given(&fields.script).filter(|_| file.work == Work::Script);
    file.when = given(&fields.when).map(|name| name.as_str().into());
    file.reboot = serde_json::from_value(fields.reboot.clone().into()).ok();
    file.stop_on.retain(|kind| *kind != StopOn::OtherPackages || fields.other_packages.is_none());
    wrong.extend(file.mistakes().into_iter().map(|(key, text)| format!("{key}: {text}")));
    if wrong.is_empty() { Ok(file) } else { Err(wrong.join(". Also: ")) }
}

pub async fn about_round(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path((round, ask)): Path<(String, String)>,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Redirect, Refusal> {
    same_site(&headers)?;
    let page = format!("{}/rounds/{round}", shared.base());
    let (reason, node) = (fields.text, NodeName(fields.node));
    let ask = match ask.as_str() {
        "approve" => RoundAsk::Approve { round, hash: PlanHash(fields.plan) },
        "pause" => RoundAsk::Pause { round, reason },
        "resume" => RoundAsk::Resume { round, reason },
        "stop" => RoundAsk::Stop { round, reason },
        "skip" => RoundAsk::Skip { round, node, reason },
        "again" => RoundAsk::Again { round, node },
        other => return Err(Refusal::Missing(format!("form {other:?}"))),
    };
    let receipt = submit(&shared, &who, Ask::Round(ask), key(&fields.key)).await?;
    settled(&shared, &receipt).await;
    Ok(Redirect::to(&format!("{page}?request={}", receipt.request)))
}

/// Filled in like the last round.
pub fn new_round(shared: &Shared, last: Option<&RoundFile>) -> Markup {
    let usual = RoundFile::new("", Work::Upgrade);
    let last = last.unwrap_or(&usual);
    let First { soak: first_soak, .. } = last.first;
    let names = |nodes: &[NodeName]| nodes.iter().map(NodeName::as_str).collect::<Vec<_>>().join(" ");
    let text = |label: &str, hint: &str, name: &str, value: String| {
        html! {
            label { (label) " " small.dim { (hint) } input name=(name) value=(value) maxlength="2000"; }
        }
    };
    let month = shared.clock.now().strftime("%B-%Y").to_string().to_lowercase();
    let works = [
        (Work::Upgrade, "upgrade", "Install new packages"),
        (Work::Reboot, "reboot", "Reboot"),
        (Work::Script, "script", "Run a script"),
    ];
    let reboots = [
        (Reboot::IfNeeded, "if-needed", "If needed"),
        (Reboot::Always, "always", "Always"),
        (Reboot::Never, "never", "Never"),
    ];
    html! {
        section.card.narrow { h2 { "A new round" } (form(&format!("{}/rounds", shared.base()), html! {
            label { "Name" input name="round" value=(month) required maxlength="40" pattern=r"[A-Za-z0-9][A-Za-z0-9.\-]*"; }
            label { "Work" select name="work" { @for (work, value, words) in works { option value=(value) selected[last.work == work] { (words) } } } }
            label { "Hours" select name="when" { option value="" { "Any hour" }
                @for calendar in &shared.rules.rounds.calendars { option selected[last.when.as_ref() == Some(&calendar.name)] { (calendar.name) } } } }
            (text("Watch the first node for", "with its guests, before the others follow", "first_soak", first_soak.to_string()))
            details.fold { summary { "More" }
                (text("Script", "its name on the nodes", "script", last.script.clone().unwrap_or_default()))
                (text("Begin with", "names of nodes", "order", names(&last.order)))
                (text("Leave out", "names of nodes", "except", names(&last.except)))
                label { "Reboot" select name="reboot" { option value="" { "As the work needs" }
                    @for (reboot, value, words) in reboots { option value=(value) selected[last.reboot == Some(reboot)] { (words) } } } }
                (text("Soak of each node", "before its guests come home", "soak", last.soak.to_string()))
                (text("Back within", "later, a person is called", "back_within", last.back_within.to_string()))
                label.pick { input type="checkbox" name="other_packages" value="yes"; span { "Take newer packages that appear meanwhile, without asking" } }
            }
            p.row { button.btn.main { "Make the plan" } small { "Nothing is touched before you approve it." } }
        })) }
    }
}

/// The button that lets a waiting round go on.
pub fn go_on(base: &str, who: &Who, round: &RoundView) -> Markup {
    let to = |ask: &str| format!("{base}/rounds/{}/{ask}", round.id);
    html! {
        @if let Some(hash) = round.to_approve.as_ref().filter(|_| who.role.may(Right::Approve)) {
            (form(&to("approve"), html! { input type="hidden" name="plan" value=(hash); button.btn.main { "Approve the round" } }))
        } @else if round.halted && who.role.may(Right::Operate) {
            (form(&to("resume"), html! { button.btn.main { "Let it go on" } }))
        }
    }
}

pub fn steer(base: &str, round: &RoundView) -> Markup {
    let reason = html! { label { "Reason" input name="text" required maxlength="400"; } };
    let node = html! { label { "Node" select name="node" required { option value="" { "Choose one" }
    @for line in &round.nodes { option selected[line.state == "stuck"] { (line.node) } } } } };
    let fold = |ask: &str, title: &str, about: &str, fields: Markup| {
        html! {
            details.fold { summary { (title) }
                (form(&format!("{base}/rounds/{}/{ask}", round.id), html! { p { (about) } (fields) button.btn.wide { (title) } })) }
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

fn form(action: &str, fields: Markup) -> Markup {
    html! { form method="post" action=(action) { input type="hidden" name="key" value=(random_hex::<16>()); (fields) } }
}
