//! The customers of a case: whom to call, how each stands, and one customer's letters.

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Redirect;
use axum::routing::{get, post};
use axum::{Form, Json, Router};
use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::customers::{CustomerAnswer, CustomerId, LedgerLine, RecordedAnswer, Standing};
use pitlane_model::ids::CaseId;
use pitlane_model::time::Time;
use pitlane_model::words::{count, list, upper};

use super::frame::{Page, Tab, digits, page};
use super::login::{Visitor, same_site};
use super::marks::Mark;
use super::when;
use crate::Shared;
use crate::auth::Who;
use crate::customers::{self as api, OfCustomer};
use crate::error::Refusal;
use crate::extract::Path;

pub fn routes() -> Router<Shared> {
    Router::new()
        .route("/cases/{case}/customers", get(all))
        .route("/cases/{case}/customers/{customer}", get(one))
        .route("/cases/{case}/customers/{customer}/answer", post(answer))
        .route("/cases/{case}/customers/{customer}/test", post(test))
        .route("/customers/{customer}", get(api::export))
        .route("/customers/{customer}/forget", post(forget))
}

/// For the page of the case. It has no names, because every role reads that page.
pub async fn card(shared: &Shared, who: &Who, case: CaseId) -> Markup {
    let summary = match api::ledger(State(shared.clone()), Path(case.0)).await {
        Ok(ledger) => ledger.summary().join(" "),
        Err(Refusal::Missing(_)) => return html! {},
        Err(other) => format!("The letters cannot be read: {other}."),
    };
    html! {
        section.card { h2 { "Customers" } p data-live="customers" { (summary) }
            @if who.role.may(Right::Approve) { a.btn.wide href={ (shared.base()) "/cases/" (case) "/customers" } { "Letters and answers" } } }
    }
}

async fn all(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path(case): Path<u64>,
) -> Result<Markup, Refusal> {
    let Json(ledger) = api::ledger(State(shared.clone()), Path(case)).await?;
    let (home, now) = (format!("{}/cases/{case}", shared.base()), shared.clock.now());
    let (to_call, others): (Vec<_>, Vec<_>) = ledger.customers.iter().partition(|line| line.to_call);
    let title = format!("Customers of case {case}");
    let main = html! {
        p { a href=(home) { "Case " (case) } " " span.dim { "/ Customers" } }
        div { h1 { (title) } p { (ledger.summary().join(" ")) } }
        @if !to_call.is_empty() { section.card { h2 { (count(to_call.len(), "customer")) " to call" } (table(&home, &to_call, now)) } }
        @if !others.is_empty() { section.card.screen { h2 { @if to_call.is_empty() { "All recipients" } @else { "The others" } } (table(&home, &others, now)) } }
        p.dim { "“Accepted by the relay” is not delivery. A link may have been opened by a mail scanner." }
    };
    Ok(framed(&shared, &who, &title, main))
}

fn table(home: &str, lines: &[&LedgerLine], now: Time) -> Markup {
    html! {
        table.stack {
            thead { tr { @for head in ["Customer", "State", "Effect", "Telephone"] { th scope="col" { (head) } } } }
            tbody { @for line in lines { tr {
                th scope="row" { a href={ (home) "/customers/" (line.id) } { (line.name) } }
                td { (standing(line, now)) } td { (line.effect()) } td { (phone(line)) }
            } } }
        }
    }
}

fn standing(line: &LedgerLine, now: Time) -> Markup {
    let mark = match line.standing {
        Standing::Answered => Mark::Good,
        Standing::Objected | Standing::WantsACall | Standing::Bounced | Standing::NotReached => Mark::Person,
        Standing::Queued | Standing::Accepted | Standing::Opened | Standing::Draft => Mark::Quiet,
    };
    html! {
        (mark.say(&upper(&line.standing.to_string())))
        @if let Some(answer) = &line.answer { " " small {
            (when::clock(now, answer.at)) @if let Some(by) = &answer.by { ", written down by " (by) }
            @if !answer.text.is_empty() { ": “" (answer.text) "”" }
        } }
    }
}

fn phone(line: &LedgerLine) -> Markup {
    html! { @match &line.phone { Some(phone) => a href={ "tel:" (digits(phone)) } { (phone) }, None => span.dim { "no number" } } }
}

async fn one(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path((case, id)): OfCustomer,
) -> Result<Markup, Refusal> {
    let Json(ledger) = api::ledger(State(shared.clone()), Path(case)).await?;
    let line = ledger
        .customers
        .iter()
        .find(|line| line.id == id)
        .ok_or_else(|| Refusal::Missing(format!("letter to {id}")))?;
    let preview = api::preview(State(shared.clone()), Path((case, id.clone()))).await;
    let (base, now, operates) = (shared.base(), shared.clock.now(), who.role.may(Right::Operate));
    let home = format!("{base}/cases/{case}/customers");
    let main = html! {
        p { a href=(home) { "Customers of case " (case) } }
        div.head { h1 { (line.name) } span { (phone(line)) } }
        div.cols {
            div {
                section.card { h2 { (standing(line, now)) } ul.list { @for letter in &line.letters {
                    li { b { (upper(letter.occasion.name())) } ", " (when::clock(now, letter.update.at)) p.dim { (letter.progress()) } }
                } } }
                section.card { @match preview {
                    Ok(Json(preview)) => {
                        h2 { (preview.subject) } p.dim { "To: " (list(&preview.to)) }
                        ul { li { @for paragraph in preview.body.split("\n\n") { p { @for line in paragraph.lines() { (line) br; } br; } } } }
                        form method="post" action={ (home) "/" (id) "/test" } { button.btn { "Send it to the test recipient" } }
                    }
                    Err(refusal) => p { "The letter cannot be shown: " (refusal) "." }
                } }
            }
            @if operates { div {
                @if line.standing != Standing::Draft { (answer_form(&format!("{home}/{id}/answer"))) }
                details.fold.card { summary { "Their data" }
                    a.btn.wide href={ (base) "/customers/" (id) } download={ (id) ".json" } { "Export all of it" }
                    form method="post" action={ (base) "/customers/" (id) "/forget" } {
                        label.pick { input type="checkbox" required; span { "Their letters and answers of all cases are deleted for good." } }
                        button.btn.danger.wide { "Forget this customer" }
                    }
                }
            } }
        }
    };
    Ok(framed(&shared, &who, &line.name, main))
}

fn answer_form(action: &str) -> Markup {
    let choices = [
        ("read", "They agree"),
        ("later", "They want another time"),
        ("call", "Call them again"),
        ("bounced", "The mail came back"),
    ];
    html! {
        form.card method="post" action=(action) {
            fieldset { legend { "What did you learn?" } @for (value, words) in choices {
                label.pick { input type="radio" name="answer" value=(value) required; span { (words) } }
            } }
            label { "Note" input name="text" maxlength=(CustomerAnswer::TEXT_MAX); }
            button.btn.main.wide { "Write it down" }
        }
    }
}

async fn answer(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path((case, id)): OfCustomer,
    headers: HeaderMap,
    Form(said): Form<RecordedAnswer>,
) -> Result<Redirect, Refusal> {
    same_site(&headers)?;
    api::write_down(&shared, &who, CaseId(case), &id, &said).await?;
    Ok(Redirect::to(&format!("{}/cases/{case}/customers", shared.base())))
}

async fn test(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path((case, id)): OfCustomer,
    headers: HeaderMap,
) -> Result<Markup, Refusal> {
    same_site(&headers)?;
    let Json(to) = api::test(State(shared.clone()), Path((case, id.clone()))).await?;
    Ok(done(&shared, &who, &format!("The test is sent to {to}"), &format!("/cases/{case}/customers/{id}")))
}

async fn forget(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    id: Path<CustomerId>,
    headers: HeaderMap,
) -> Result<Markup, Refusal> {
    same_site(&headers)?;
    let Json(letters) = api::forget(State(shared.clone()), id).await?;
    Ok(done(&shared, &who, &format!("Forgotten, with {}", count(letters, "letter")), "/cases"))
}

fn done(shared: &Shared, who: &Who, title: &str, back: &str) -> Markup {
    let main = html! { section.call.calm.ok { (Mark::Good.icon()) h1 { (title) } a.btn href={ (shared.base()) (back) } { "Back" } } };
    framed(shared, who, title, main)
}

fn framed(shared: &Shared, who: &Who, title: &str, main: Markup) -> Markup {
    page(shared, who, &Page { title, tab: Tab::Cases, shape: None }, main)
}
