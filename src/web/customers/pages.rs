//! The pages about the customers of a case or round: whom to call, each customer's contact status, and one customer's letters.

use axum::Form;
use axum::extract::State;
use axum::response::Redirect;
use maud::{Html, html};
use pitlane_model::api::customers::{CustomerLedgerRow, RecordedAnswer, ReportedAnswer};
use pitlane_model::customers::{AnswerHistory, ContactStatus, CustomerAnswer, CustomerLetter};
use pitlane_model::ids::{CaseId, CustomerId};
use pitlane_model::record::Record as _;
use pitlane_model::request::RequestKind;
use pitlane_model::revision::SubjectFacts;
use pitlane_model::roles::AccessRight;
use pitlane_model::roles::AccessRight::{Approve, Operate};
use pitlane_model::text::words::{capitalize_first, format_count, format_list};
use pitlane_model::time::Time;
use serde::Deserialize;

use super::api::{self as api, CaseCustomerPath};
use super::subject::{LetterSubject, announcement_number_or_error};
use crate::WebState;
use crate::access_table::RouteAccess::Page;
use crate::auth::Caller;
use crate::console::formatting;
use crate::console::forms::{render_decision_form, render_revision_field, submit_and_redirect};
use crate::console::layout::{NavTab, PageMeta, dialable_number, render_page};
use crate::console::login::{ConsoleUser, FormSender};
use crate::console::marks::StatusMark;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::json::Json;
use crate::rounds::api::find_round_by_name;
use crate::routes::Routes;

pub(crate) fn customer_page_routes() -> Routes<WebState> {
    Routes::new()
        // These routes reveal customers' names and addresses, so they need at least the right to approve letters.
        .get("/cases/{case}/customers", Page(Approve), show_customer_list)
        .get("/cases/{case}/customers/{customer}", Page(Approve), show_customer_page)
        .post("/cases/{case}/customers/{customer}/answer", Page(Operate), submit_customer_answer)
        .post("/cases/{case}/customers/{customer}/test", Page(Approve), submit_test_letter)
        .get("/rounds/{round}/customers", Page(Approve), show_customers_of_round)
        .post("/rounds/{round}/customers", Page(Operate), submit_waiver_for_round)
        .get("/customers/{customer}", Page(Operate), api::export_customer_data)
        .post("/customers/{customer}/forget", Page(Operate), submit_forget_customer)
}

/// The summary on the case page. It contains no customer names, because every role can read that page.
pub(crate) async fn render_customers_card(web_state: &WebState, caller: &Caller, case: CaseId) -> Html {
    let summary = match api::get_customer_ledger(State(web_state.clone()), Path(case.0)).await {
        Ok(Json(ledger)) => ledger.summary_sentences().join(" "),
        Err(HttpRefusal::Missing(_)) => return html! {},
        Err(other) => format!("The customer emails cannot be read: {other}."),
    };
    html! {
        section.card { h2 { "Customers" } p { (summary) }
            @if caller.role.has_right(AccessRight::Approve) { a.btn.wide href={ (web_state.base_path()) "/cases/" (case) "/customers" } { "Emails and answers" } } }
    }
}

async fn show_customers_of_round(
    state: State<WebState>,
    user: ConsoleUser,
    Path(name): Path<String>,
) -> Result<Html, HttpRefusal> {
    let number = announcement_number_or_error(&find_round_by_name(&state, &name).await?)?;
    show_customer_list(state, user, Path(number.0)).await
}

async fn show_customer_list(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Path(case): Path<u64>,
) -> Result<Html, HttpRefusal> {
    let Json(ledger) = api::get_customer_ledger(State(web_state.clone()), Path(case)).await?;
    let subject = LetterSubject::find(&web_state, CaseId(case)).await?;
    let base = web_state.base_path();
    let home = format!("{base}/cases/{}", subject.number);
    let now = web_state.clock.now();
    let work_path =
        subject.round.as_ref().map_or_else(|| home.clone(), |round| format!("{base}/rounds/{}", round.key()));
    let may_waive = caller.role.has_right(AccessRight::Operate)
        && subject.round.as_ref().is_some_and(|round| round.date.is_some() && !round.status.has_ended())
        && (ledger.customers.iter().any(|line| line.to_call) || !ledger.unowned.is_empty());
    let waiver_facts = (subject.round.as_ref())
        .map(|round| round.facts().with_objections(subject.number, &web_state.last_turn.borrow().state.answers));
    let (to_call, others): (Vec<_>, Vec<_>) = ledger.customers.iter().partition(|line| line.to_call);
    let title = format!("Customers of {subject}");
    let main = html! {
        p { a href=(work_path) { (capitalize_first(&subject.to_string())) } " " span.dim { "/ Customers" } }
        div { h1 { (title) } p { (ledger.summary_sentences().join(" ")) } }
        section.card #to-call { @if !to_call.is_empty() { h2 { (format_count(to_call.len(), "customer")) " to call" } (render_customer_table(&home, &to_call, now)) } }
        section.card.screen { @if !others.is_empty() { h2 { @if to_call.is_empty() { "All recipients" } @else { "The others" } } (render_customer_table(&home, &others, now)) } }
        @if let Some(facts) = waiver_facts.filter(|_| may_waive) { (render_waiver_form(&format!("{work_path}/customers"), &facts)) }
        p.dim { "“Sent” means that the mail server took it, not that it arrived. A link may have been opened by a mail scanner." }
    };
    let title = if to_call.is_empty() {
        title
    } else {
        format!("{} to call · {title}", format_count(to_call.len(), "customer"))
    };
    let about = PageMeta { title: &title, tab: NavTab::Cases };
    Ok(render_page(&web_state, &caller, &about, main))
}

fn render_waiver_form(action: &str, facts: &SubjectFacts) -> Html {
    html! {
        details.fold.card.screen { summary { "Answers are missing" } (render_decision_form(action, facts, html! {
            p { "The rolling update goes on without them, where the policy allows that. An objection still stops it." }
            label { "Reason" input name="text" required maxlength="400"; }
            button.btn.wide { "Go on without the answers" }
        })) }
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct WaiverForm {
    /// An idempotency key, so that sending the form twice stores one request.
    key: String,
    text: String,
}

async fn submit_waiver_for_round(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path(name): Path<String>,
    Form(form): Form<WaiverForm>,
) -> Result<Redirect, HttpRefusal> {
    let round = find_round_by_name(&web_state, &name).await?;
    let request =
        RequestKind::Proceed { case: announcement_number_or_error(&round)?, reason: form.text, emergency: false };
    submit_and_redirect(&web_state, &caller, request, &form.key, &format!("/rounds/{}", round.key())).await
}

fn render_customer_table(case_path: &str, rows: &[&CustomerLedgerRow], now: Time) -> Html {
    html! {
        table.stack {
            thead { tr { @for head in ["Customer", "State", "Effect", "Telephone"] { th scope="col" { (head) } } } }
            tbody { @for line in rows { tr {
                th scope="row" { a href={ (case_path) "/customers/" (line.id) } { (line.name) } }
                td { (render_contact_status(line, now)) } td { (line.describe_effect()) } td { (render_phone_link(line)) }
            } } }
        }
    }
}

fn render_contact_status(row: &CustomerLedgerRow, now: Time) -> Html {
    let mark = match row.standing {
        ContactStatus::Answered => StatusMark::Good,
        ContactStatus::Objected | ContactStatus::WantsACall | ContactStatus::Bounced | ContactStatus::NotReached => {
            StatusMark::ActionNeeded
        }
        ContactStatus::Queued | ContactStatus::Accepted | ContactStatus::Opened | ContactStatus::Draft => {
            StatusMark::Idle
        }
    };
    html! {
        (mark.render_inline(&capitalize_first(&row.standing.to_string())))
        @if let Some(answer) = &row.answer { " " small {
            (formatting::render_time(now, answer.at)) @if let Some(by) = &answer.by { ", written down by " (by) }
            @if !answer.text.is_empty() { ": “" (answer.text) "”" }
        } }
    }
}

fn render_phone_link(row: &CustomerLedgerRow) -> Html {
    html! { @match &row.phone { Some(phone) => a href={ "tel:" (dialable_number(phone)) } { (phone) }, None => span.dim { "no number" } } }
}

async fn show_customer_page(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Path((case, id)): CaseCustomerPath,
) -> Result<Html, HttpRefusal> {
    let subject = LetterSubject::find(&web_state, CaseId(case)).await?;
    // The revisions are read first. An answer that arrives while the page is made then refuses its forms.
    let facts = api::load_customer_facts(&web_state, &id, Some(subject.number)).await?;
    let facts_of_all_work = api::load_customer_facts(&web_state, &id, None).await?;
    let history: Option<AnswerHistory> =
        web_state.records.find_record(CustomerLetter::store_key_prefix(&id, subject.number)).await?;
    let Json(ledger) = api::get_customer_ledger(State(web_state.clone()), Path(case)).await?;
    let line = ledger
        .customers
        .iter()
        .find(|line| line.id == id)
        .ok_or_else(|| HttpRefusal::Missing(format!("email to {id}")))?;
    let preview = api::get_letter_preview(State(web_state.clone()), Path((case, id.clone()))).await;
    let base = web_state.base_path();
    let now = web_state.clock.now();
    let operates = caller.role.has_right(AccessRight::Operate);
    let home = format!("{base}/cases/{case}/customers");
    let main = html! {
        p { a href=(home) { "Customers of " (subject) } }
        div.head { h1 { (line.name) } span { (render_phone_link(line)) } }
        div.cols {
            div {
                section.card { h2 { (render_contact_status(line, now)) } ul.list { @for letter in &line.letters {
                    li { b { (capitalize_first(letter.occasion.name())) } ", " (formatting::render_time(now, letter.update.at)) p.dim { (letter.describe_delivery()) } }
                } } }
                @if let Some(history) = &history { (render_answer_history(history, now)) }
                section.card { @match preview {
                    Ok(Json(preview)) => {
                        h2 { (preview.subject) } p.dim { "To: " (format_list(&preview.to)) }
                        ul { li { @for paragraph in preview.body.split("\n\n") { p { @for line in paragraph.lines() { (line) br; } br; } } } }
                        form method="post" action={ (home) "/" (id) "/test" } { button.btn { "Send it to the test recipient" } }
                    }
                    Err(refusal) => p { "The email cannot be shown: " (refusal) "." }
                } }
            }
            @if operates { div {
                @if line.standing != ContactStatus::Draft { (render_answer_form(&format!("{home}/{id}/answer"), &facts)) }
                details.fold.card { summary { "Their data" }
                    a.btn.wide href={ (base) "/customers/" (id) } download={ (id) ".json" } { "Export all of it" }
                    form method="post" action={ (base) "/customers/" (id) "/forget" } {
                        (render_revision_field(&facts_of_all_work))
                        label.pick { input type="checkbox" required; span { "Their emails and answers of all cases are deleted for good." } }
                        button.btn.danger.wide { "Forget this customer" }
                    }
                }
            } }
        }
    };
    Ok(render_in_cases_tab(&web_state, &caller, &line.name, main))
}

fn render_answer_history(history: &AnswerHistory, now: Time) -> Html {
    html! { section.card { h2 { "Their answers, the newest first" } ul.list { @for answer in history.all.iter().rev() { li {
        b { (capitalize_first(answer.choice.describe())) } ", for the date " (formatting::render_time(now, answer.begins))
        p.dim {
            (formatting::render_time(now, answer.at))
            @match &answer.by { Some(by) => { ", written down by " (by) }, None => ", by their link" }
            @if !answer.text.is_empty() { ": “" (answer.text) "”" }
        }
    } } } } }
}

fn render_answer_form(action: &str, facts: &SubjectFacts) -> Html {
    let choices = [
        ("read", "They agree"),
        ("later", "They want another time"),
        ("call", "Call them again"),
        ("bounced", "The email bounced"),
    ];
    html! {
        form.card method="post" action=(action) {
            (render_revision_field(facts))
            fieldset { legend { "What did you learn?" } @for (value, words) in choices {
                label.pick { input type="radio" name="answer" value=(value) required; span { (words) } }
            } }
            label { "Note" input name="text" maxlength=(CustomerAnswer::TEXT_MAX); }
            button.btn.main.wide { "Write it down" }
        }
    }
}

/// A [`RecordedAnswer`] that admits the form's other fields.
#[derive(Deserialize)]
struct AnswerForm {
    answer: ReportedAnswer,
    #[serde(default)]
    text: String,
}

async fn submit_customer_answer(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path((case, id)): CaseCustomerPath,
    Form(AnswerForm { answer, text }): Form<AnswerForm>,
) -> Result<Redirect, HttpRefusal> {
    let recorded_answer = RecordedAnswer { answer, text };
    api::record_answer_by_operator(&web_state, &caller, CaseId(case), &id, &recorded_answer).await?;
    Ok(Redirect::to(&format!("{}/cases/{case}/customers", web_state.base_path())))
}

async fn submit_test_letter(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    Path((case, id)): CaseCustomerPath,
) -> Result<Html, HttpRefusal> {
    let Json(to) = api::send_test_letter(State(web_state.clone()), Path((case, id.clone()))).await?;
    Ok(render_confirmation_page(
        &web_state,
        &caller,
        &format!("The test is sent to {to}"),
        &format!("/cases/{case}/customers/{id}"),
    ))
}

async fn submit_forget_customer(
    State(web_state): State<WebState>,
    FormSender(caller): FormSender,
    id: Path<CustomerId>,
) -> Result<Html, HttpRefusal> {
    let Json(letters) =
        api::delete_customer_data_and_count_letters(State(web_state.clone()), caller.clone(), id).await?;
    Ok(render_confirmation_page(
        &web_state,
        &caller,
        &format!("Forgotten, with {}", format_count(letters, "email")),
        "/cases",
    ))
}

fn render_confirmation_page(web_state: &WebState, caller: &Caller, title: &str, back_path: &str) -> Html {
    let main = html! { section.call.calm.ok { (StatusMark::Good.render_icon()) h1 { (title) } a.btn href={ (web_state.base_path()) (back_path) } { "Back" } } };
    render_in_cases_tab(web_state, caller, title, main)
}

fn render_in_cases_tab(web_state: &WebState, caller: &Caller, title: &str, main: Html) -> Html {
    render_page(web_state, caller, &PageMeta { title, tab: NavTab::Cases }, main)
}
