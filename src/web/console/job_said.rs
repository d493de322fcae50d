//! What a technician says on the sheet: each of it becomes a request about the sheet's own case, and nothing else can.

use axum::Form;
use axum::extract::{Multipart, State};
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Redirect, Response};
use maud::{Markup, html};
use pitlane_model::access::Role;
use pitlane_model::case::Phase;
use pitlane_model::ids::{CaseId, Person};
use pitlane_model::jobs::DONE;
use pitlane_model::request::{Ask, Reply};
use pitlane_model::shown::Receipt;

use super::frame;
use super::job::{case_of, ended, refused};
use super::job_story::{RIGHT_MACHINE, TECHNICIAN, WRONG_MACHINE, steps, steps_done};
use super::login::same_site;
use crate::auth::Who;
use crate::error::Refusal;
use crate::extract::Path;
use crate::requests::{settled, submit};
use crate::{Shared, photos};

const SENT: &str = "?said=sent";

pub async fn said(
    State(shared): State<Shared>,
    Path((code, what)): Path<(String, String)>,
    headers: HeaderMap,
    Form(fields): Form<Vec<(String, String)>>,
) -> Response {
    let said = async {
        same_site(&headers)?;
        store(&shared, &code, &what, &Fields(fields)).await
    };
    back(&shared, &code, said.await)
}

pub async fn photo(
    State(shared): State<Shared>,
    Path(code): Path<String>,
    headers: HeaderMap,
    files: Multipart,
) -> Response {
    let said = async {
        same_site(&headers)?;
        let case = case_of(&shared, &code).await?.case.id;
        let (names, failed) = photos::take(&shared, case, files).await;
        let mut said = Next::Sheet(SENT.to_owned());
        if !names.is_empty() {
            said = ask(&shared, note(case, format!("Photos: {}", names.join(", ")), false), "").await?;
        }
        failed.map_or(Ok(said), Err)
    };
    back(&shared, &code, said.await)
}

/// Shows the sheet again, with what became of it.
fn back(shared: &Shared, code: &str, said: Result<Next, Refusal>) -> Response {
    match said {
        Ok(Next::Sheet(said)) => Redirect::to(&format!("{}/job/{code}{said}", shared.base())).into_response(),
        Ok(Next::Sure(question)) => frame::sheet(shared, "Job", "", question).into_response(),
        Err(refusal @ (Refusal::Malformed(_) | Refusal::TooLarge(_))) => refused(shared, code, &refusal),
        Err(refusal) => ended(shared, &refusal),
    }
}

/// What the technician sees next.
enum Next {
    /// The sheet, and what is said at its top.
    Sheet(String),
    /// Something was left out.
    Sure(Markup),
}

struct Fields(Vec<(String, String)>);

impl Fields {
    fn get(&self, name: &str) -> &str {
        self.0.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.trim())
    }
}

fn note(case: CaseId, text: String, call: bool) -> Ask {
    Ask::Note { case, text, call }
}

async fn send(shared: &Shared, ask: Ask, key: &str) -> Result<Receipt, Refusal> {
    let who = Who { name: Person::from(TECHNICIAN), role: Role::Technician, clusters: None };
    submit(shared, &who, ask, (!key.is_empty()).then_some(key)).await
}

/// The same, with what the sheet shows when it was answered.
async fn ask(shared: &Shared, ask: Ask, key: &str) -> Result<Next, Refusal> {
    let receipt = send(shared, ask, key).await?;
    Ok(answer(shared, &receipt).await)
}

async fn answer(shared: &Shared, receipt: &Receipt) -> Next {
    Next::Sheet(match settled(shared, receipt).await {
        Some(Reply::Refused { .. }) => format!("?request={}", receipt.request),
        _ => SENT.to_owned(),
    })
}

async fn store(shared: &Shared, code: &str, what: &str, fields: &Fields) -> Result<Next, Refusal> {
    let seen = case_of(shared, code).await?;
    let case = &seen.case;
    let (key, text) = (fields.get("key"), fields.get("text").to_owned());
    let calls = match what {
        "serial" => {
            let machine = shared.jobs.machines.get(&case.node);
            let typed = fields.get("serial");
            let said = match machine.and_then(|machine| machine.is_it(typed)) {
                Some(false) => format!("{WRONG_MACHINE}: its serial ends with {typed:?}"),
                _ => format!("{DONE}{RIGHT_MACHINE}"),
            };
            return ask(shared, note(case.id, said, false), key).await;
        }
        "note" => return ask(shared, note(case.id, text, false), key).await,
        "save" | "done" => {
            let done = steps_done(&seen.story);
            let steps = steps(shared, &seen);
            let open = steps.iter().enumerate().filter(|(_, step)| !done.contains(step.as_str()));
            let (ticked, left): (Vec<_>, Vec<_>) =
                open.partition(|(n, _)| !fields.get(&format!("step{n}")).is_empty());
            let mut last = None;
            for (n, step) in ticked {
                let ticked = note(case.id, format!("{DONE}{step}"), false);
                last = Some(send(shared, ticked, &format!("{key}-{n}")).await?);
            }
            if what == "done" {
                let hands_off = matches!(case.phase, Phase::HandedOver { cancelled: Some(_), .. });
                if hands_off && !text.is_empty() {
                    // Called off meanwhile: that nobody works there any more is said without words.
                    send(shared, note(case.id, text.clone(), false), &format!("{key}-text")).await?;
                }
                if !hands_off && !left.is_empty() && fields.get("sure").is_empty() {
                    return Ok(Next::Sure(sure(&format!("{}/job/{code}", shared.base()), key, &left, &text)));
                }
                return ask(shared, Ask::Done { case: case.id, note: text, hands_off }, key).await;
            }
            return match last {
                _ if !text.is_empty() => ask(shared, note(case.id, text, false), key).await,
                Some(last) => Ok(answer(shared, &last).await),
                None => Ok(Next::Sheet(SENT.to_owned())),
            };
        }
        "wrong-machine" => WRONG_MACHINE,
        "cannot-finish" => "Cannot finish",
        "more-damage" => "More damage",
        other => return Err(Refusal::Missing(format!("form {other:?}"))),
    };
    ask(shared, note(case.id, format!("{calls}: {text}"), true), key).await
}

/// What was typed goes along, so that it is not lost.
fn sure(address: &str, key: &str, left: &[(usize, &String)], text: &str) -> Markup {
    html! {
        section.card { h1 { "Is the work done?" } p { "These steps are not ticked:" }
            ul.list { @for (_, step) in left { li { (step) } } }
            form method="post" action={ (address) "/done" } {
                input type="hidden" name="key" value=(key);
                input type="hidden" name="sure" value="yes";
                input type="hidden" name="text" value=(text);
                button.btn.main.wide { "Yes, the work is done" }
            }
            p { a.btn.wide href=(address) { "No, back to the sheet" } }
        }
    }
}
