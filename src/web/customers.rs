//! Customers in the API: the ledger of a case, previews, answers that an operator writes down, export and deletion.
//!
//! These are no stored requests, because a request would keep the customer's id after they are forgotten.

use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::State;
use axum::routing::{get, post};
use axum::{Json, Router};
use pitlane_model::customers::{
    AnswerLink, Answers, CustomerAnswer, CustomerData, CustomerId, CustomerLedger, Letter, LinkOpened,
    Message, Occasion, Preview, RecordedAnswer, Route, RouteOutcome, Thread, worse,
};
use pitlane_model::ids::CaseId;
use pitlane_model::record::{Record, Select};
use pitlane_model::rules::Mode;
use pitlane_model::seen::Trouble;
use pitlane_ports::{Mailing, random_hex};

use super::auth::Who;
use super::error::Refusal;
use super::extract::Path;
use super::{App, Shared};

/// In place of the token: an operator must not be able to answer as the customer.
const NO_TOKEN: &str = "preview";

pub type OfCustomer = Path<(u64, CustomerId)>;

pub fn routes() -> Router<Shared> {
    Router::new()
        .route("/api/v1/cases/{case}/customers", get(ledger))
        .route("/api/v1/cases/{case}/customers/{customer}/preview", get(preview))
        .route("/api/v1/cases/{case}/customers/{customer}/test", post(test))
        .route("/api/v1/cases/{case}/customers/{customer}/answer", post(answer))
        .route("/api/v1/customers/{customer}", get(export))
        .route("/api/v1/customers/{customer}/forget", post(forget))
}

impl App {
    pub(super) fn mailing(&self) -> Result<Arc<Mailing>, Refusal> {
        self.mailing
            .borrow()
            .clone()
            .ok_or_else(|| Refusal::Missing("section customers in the configuration".into()))
    }

    /// Durable when it returns.
    pub(super) async fn add_answer(&self, to: &Letter, answer: CustomerAnswer) -> Result<(), Trouble> {
        let none = Answers { customer: to.customer.clone(), case: to.case, all: Vec::new() };
        let before: Answers = self.records.get(none.key()).await?.unwrap_or(none);
        let mut answers = before.clone();
        answers.add(answer);
        if answers != before {
            self.records.write(vec![answers.put()]).await?;
        }
        Ok(())
    }
}

pub async fn ledger(
    State(shared): State<Shared>,
    Path(case): Path<u64>,
) -> Result<Json<CustomerLedger>, Refusal> {
    let (case, list) = (CaseId(case), shared.mailing()?.customers.list().await);
    shared.archive.case(case).await?.ok_or_else(|| Refusal::Missing(format!("case {case}")))?;
    let letters: Vec<Letter> = shared.records.read(Select::OfCase(case)).await?;
    let answers: Vec<Answers> = shared.records.read(Select::OfCase(case)).await?;
    let opened: Vec<LinkOpened> = shared.records.read(Select::OfCase(case)).await?;
    let outlook = shared.shown.borrow().show.outlooks.get(&case).cloned().unwrap_or_default();
    let threads = Thread::all(case, &letters, &answers).into_values();
    Ok(Json(CustomerLedger::of(
        case,
        threads,
        &opened,
        &outlook,
        list.as_deref().map_err(Trouble::to_string),
    )))
}

pub async fn preview(
    State(shared): State<Shared>,
    Path((case, id)): OfCustomer,
) -> Result<Json<Preview>, Refusal> {
    let (to, Message { subject, body, .. }) = newest(&shared, CaseId(case), &id).await?;
    Ok(Json(Preview { to, subject, body }))
}

/// Sends the preview to the test recipient.
pub async fn test(
    State(shared): State<Shared>,
    Path((case, id)): OfCustomer,
) -> Result<Json<Route>, Refusal> {
    if shared.rules.mode == Mode::Observe {
        return Err(Refusal::Malformed("mode observe sends nothing; the preview shows the letter".into()));
    }
    let mailing = shared.mailing()?;
    let to = mailing
        .test_to
        .clone()
        .ok_or_else(|| Refusal::Missing("test recipient; write customers.test_to".into()))?;
    let (_, message) = newest(&shared, CaseId(case), &id).await?;
    // A new id, so that no mailbox takes it for the last test.
    let id = random_hex::<16>();
    let message = Message { thread: id.clone(), id, subject: format!("TEST {}", message.subject), ..message };
    match mailing.send(&to, &message).await {
        RouteOutcome::Accepted => Ok(Json(to)),
        RouteOutcome::Bounced(why) | RouteOutcome::Failed(why) => Err(Trouble::Refused(why).into()),
    }
}

/// The letter that an approval would send, or else the newest one.
async fn newest(shared: &Shared, case: CaseId, id: &CustomerId) -> Result<(Vec<Route>, Message), Refusal> {
    let mailing = shared.mailing()?;
    let written: Option<Letter> = shared.records.read(Select::Prefix(Letter::prefix(id, case))).await?.pop();
    let draft = || {
        shared
            .shown
            .borrow()
            .show
            .outlooks
            .get(&case)?
            .drafts
            .iter()
            .find(|draft| &draft.customer == id)
            .cloned()
    };
    let letter = match (written, draft()) {
        (Some(written), Some(draft)) if worse(&draft.guests, &written.guests) => {
            Letter { occasion: Occasion::Changed, ..draft }
        }
        (written, draft) => written.or(draft).ok_or_else(|| no_letter(case, id))?,
    };
    let list = mailing.customers.list().await?;
    let customer =
        list.customers.get(id).ok_or_else(|| Refusal::Missing(format!("customer {id} in the list")))?;
    Ok((customer.routes.clone(), mailing.letterhead.message(&letter, customer, NO_TOKEN)))
}

async fn answer(
    State(shared): State<Shared>,
    who: Who,
    Path((case, id)): OfCustomer,
    body: Bytes,
) -> Result<Json<CustomerLedger>, Refusal> {
    let wrong = |why| {
        Refusal::Malformed(format!("this is no answer ({why}); write for example {{\"answer\": \"read\"}}"))
    };
    write_down(&shared, &who, CaseId(case), &id, &serde_json::from_slice(&body).map_err(wrong)?).await?;
    ledger(State(shared), Path(case)).await
}

pub async fn write_down(
    shared: &Shared,
    who: &Who,
    case: CaseId,
    id: &CustomerId,
    said: &RecordedAnswer,
) -> Result<(), Refusal> {
    if said.text.chars().count() > CustomerAnswer::TEXT_MAX {
        return Err(Refusal::Malformed(format!(
            "the text is longer than {} characters; write less",
            CustomerAnswer::TEXT_MAX
        )));
    }
    let mut letters: Vec<Letter> = shared.records.read(Select::Prefix(Letter::prefix(id, case))).await?;
    let newest = letters.last().ok_or_else(|| no_letter(case, id))?.clone();
    if let Some(choice) = said.answer.choice() {
        let answer = CustomerAnswer::to(&newest, choice, &said.text, shared.clock.now());
        shared.add_answer(&newest, CustomerAnswer { by: Some(who.name.clone()), ..answer }).await?;
    } else {
        let accepted = letters
            .iter()
            .flat_map(|letter| &letter.delivery.tries)
            .rfind(|last| last.outcome == RouteOutcome::Accepted);
        let address = accepted
            .ok_or_else(|| Refusal::Missing(format!("letter to {id} that a relay has accepted")))?
            .route
            .address
            .clone();
        let why = format!("reported by {}{}", who.name, pitlane_model::words::because(&said.text));
        letters.iter_mut().for_each(|letter| letter.delivery.came_back(&address, &why));
        shared.records.write(letters.iter().map(Record::put).collect()).await?;
    }
    shared.wake.notify_one();
    Ok(())
}

pub async fn export(
    State(shared): State<Shared>,
    Path(id): Path<CustomerId>,
) -> Result<Json<CustomerData>, Refusal> {
    let customer = match shared.mailing() {
        Ok(mailing) => mailing.customers.list().await?.customers.get(&id).cloned(),
        Err(_) => None,
    };
    let own = || Select::Prefix(id.prefix());
    let letters: Vec<Letter> = shared.records.read(own()).await?;
    if customer.is_none() && letters.is_empty() {
        return Err(Refusal::Missing(format!("customer {id}, neither in the list nor in the store")));
    }
    let (answers, opened) = (shared.records.read(own()).await?, shared.records.read(own()).await?);
    Ok(Json(CustomerData { customer, letters, answers, opened }))
}

/// Removes everything that is stored of a customer. The answer is the number of their letters.
pub async fn forget(
    State(shared): State<Shared>,
    Path(id): Path<CustomerId>,
) -> Result<Json<usize>, Refusal> {
    let Json(CustomerData { customer, letters, answers, opened }) =
        export(State(shared.clone()), Path(id.clone())).await?;
    let state = shared.store.load().await?;
    if let Some(letter) = state.letters.iter().find(|letter| letter.customer == id && customer.is_some()) {
        let case = letter.case;
        return Err(Refusal::Malformed(format!(
            "open case {case} would write to {id} again; take them off the list of customers first"
        )));
    }
    let links: Vec<AnswerLink> = shared.records.read(Select::All).await?;
    let mut writes: Vec<_> = links.iter().filter(|link| link.customer == id).map(Record::remove).collect();
    writes.extend(letters.iter().map(Record::remove));
    writes.extend(answers.iter().map(Record::remove));
    writes.extend(opened.iter().map(Record::remove));
    shared.records.write(writes).await?;
    Ok(Json(letters.len()))
}

fn no_letter(case: CaseId, id: &CustomerId) -> Refusal {
    Refusal::Missing(format!("letter to {id} about case {case}; pitlane customers ledger {case} lists them"))
}
