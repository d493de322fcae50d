//! The API about customers. It lists the customers of a case or round, previews letters, records answers that an operator
//! enters, and exports or deletes a customer's data.
//!
//! These calls are not stored as requests, because a stored request would keep the customer's ID after their data is
//! deleted.

use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::State;
use pitlane_model::api::customers::{CustomerData, CustomerLedger, LetterPreview, RecordedAnswer};
use pitlane_model::customers::{
    AnswerHistory, AnswerLink, Correspondence, CustomerAnswer, CustomerLetter, CustomerRoute, LetterMessage,
    LetterOccasion, LinkOpened, RouteOutcome, has_worse_harm,
};
use pitlane_model::ids::{CaseId, CustomerId};
use pitlane_model::record::{Record, RecordFilter};
use pitlane_model::revision::SubjectFacts;
use pitlane_model::roles::AccessRight::{Approve, Operate};
use pitlane_model::rounds::Round;
use pitlane_model::rules::AutomationMode;
use pitlane_model::seen::PortError;
use pitlane_ports::{LetterPorts, random_hex};
use pitlane_readers::FromJson;

use super::subject::{LetterSubject, announcement_number_or_error};
use crate::access_table::RouteAccess::Api;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::Path;
use crate::json::Json;
use crate::rounds::api::find_round_by_name;
use crate::routes::Routes;
use crate::{WebContext, WebState};

/// Replaces the customer's token in a preview, so that an operator cannot answer as the customer.
const PREVIEW_TOKEN: &str = "preview";

pub(crate) type CaseCustomerPath = Path<(u64, CustomerId)>;
type RoundCustomerPath = Path<(String, CustomerId)>;

pub(crate) fn customer_api_routes() -> Routes<WebState> {
    Routes::new()
        // These routes reveal customers' names and addresses, so they need at least the right to approve letters.
        .get("/api/v1/cases/{case}/customers", Api(Approve), get_customer_ledger)
        .get("/api/v1/cases/{case}/customers/{customer}/preview", Api(Approve), get_letter_preview)
        .post("/api/v1/cases/{case}/customers/{customer}/test", Api(Approve), send_test_letter)
        .post("/api/v1/cases/{case}/customers/{customer}/answer", Api(Operate), post_customer_answer)
        .get("/api/v1/rounds/{round}/customers", Api(Approve), get_round_ledger)
        .get("/api/v1/rounds/{round}/customers/{customer}/preview", Api(Approve), get_round_letter_preview)
        .post("/api/v1/rounds/{round}/customers/{customer}/test", Api(Approve), send_round_test_letter)
        .post("/api/v1/rounds/{round}/customers/{customer}/answer", Api(Operate), post_round_answer)
        .get("/api/v1/customers/{customer}", Api(Operate), export_customer_data)
        .post("/api/v1/customers/{customer}/forget", Api(Operate), delete_customer_data_and_count_letters)
}

impl WebContext {
    pub(crate) fn require_letter_ports(&self) -> Result<Arc<LetterPorts>, HttpRefusal> {
        self.mailing
            .borrow()
            .clone()
            .ok_or_else(|| HttpRefusal::Missing("section customers in the configuration".into()))
    }

    /// Adds an answer to the customer's history for this case. The answer is durably stored when this returns.
    pub(super) async fn store_customer_answer(
        &self,
        letter: &CustomerLetter,
        answer: CustomerAnswer,
    ) -> Result<(), PortError> {
        let none = AnswerHistory { customer: letter.customer.clone(), case: letter.case, all: Vec::new() };
        let before: AnswerHistory = self.records.find_record(none.key()).await?.unwrap_or(none);
        let mut answers = before.clone();
        answers.add_answer(answer);
        if answers != before {
            self.records.write_records(vec![answers.to_write()]).await?;
        }
        Ok(())
    }
}

pub(crate) async fn get_customer_ledger(
    State(web_state): State<WebState>,
    Path(case): Path<u64>,
) -> Result<Json<CustomerLedger>, HttpRefusal> {
    let list = web_state.require_letter_ports()?.customers.load_customers().await;
    let LetterSubject { number: case, round } = LetterSubject::find(&web_state, CaseId(case)).await?;
    let letters: Vec<CustomerLetter> = web_state.records.read_records(RecordFilter::OfCase(case)).await?;
    let answers: Vec<AnswerHistory> = web_state.records.read_records(RecordFilter::OfCase(case)).await?;
    let opened: Vec<LinkOpened> = web_state.records.read_records(RecordFilter::OfCase(case)).await?;
    let outlook = web_state.last_turn.borrow().display.outlooks.get(&case).cloned().unwrap_or_default();
    let correspondences = Correspondence::group_by_customer(case, &letters, &answers).into_values();
    let list = list.as_deref().map_err(PortError::to_string);
    let ledger = CustomerLedger::from_correspondence(case, correspondences, &opened, &outlook, list);
    Ok(Json(CustomerLedger { round: round.map(|round| round.name().to_owned()), ..ledger }))
}

/// The ledger of a round. It is missing if there are no customers, or the round drains no node.
pub(crate) async fn load_round_ledger(web_state: &WebState, round: &Round) -> Result<CustomerLedger, HttpRefusal> {
    let number = announcement_number_or_error(round)?;
    Ok(get_customer_ledger(State(web_state.clone()), Path(number.0)).await?.0)
}

async fn get_round_ledger(
    state: State<WebState>,
    Path(name): Path<String>,
) -> Result<Json<CustomerLedger>, HttpRefusal> {
    load_round_ledger(&state, &find_round_by_name(&state, &name).await?).await.map(Json)
}

async fn get_round_letter_preview(
    state: State<WebState>,
    path: RoundCustomerPath,
) -> Result<Json<LetterPreview>, HttpRefusal> {
    let path = path_with_announcement_number(&state, path).await?;
    get_letter_preview(state, path).await
}

async fn send_round_test_letter(
    state: State<WebState>,
    path: RoundCustomerPath,
) -> Result<Json<CustomerRoute>, HttpRefusal> {
    let path = path_with_announcement_number(&state, path).await?;
    send_test_letter(state, path).await
}

async fn post_round_answer(
    state: State<WebState>,
    caller: Caller,
    path: RoundCustomerPath,
    body: Bytes,
) -> Result<Json<CustomerLedger>, HttpRefusal> {
    let path = path_with_announcement_number(&state, path).await?;
    post_customer_answer(state, caller, path, body).await
}

async fn path_with_announcement_number(
    web_state: &WebState,
    Path((name, customer)): RoundCustomerPath,
) -> Result<CaseCustomerPath, HttpRefusal> {
    let number = announcement_number_or_error(&find_round_by_name(web_state, &name).await?)?;
    Ok(Path((number.0, customer)))
}

pub(crate) async fn get_letter_preview(
    State(web_state): State<WebState>,
    Path((case, id)): CaseCustomerPath,
) -> Result<Json<LetterPreview>, HttpRefusal> {
    let (to, LetterMessage { subject, body, .. }) = build_preview_message(&web_state, CaseId(case), &id).await?;
    Ok(Json(LetterPreview { to, subject, body }))
}

/// Sends the preview to the test recipient.
pub(crate) async fn send_test_letter(
    State(web_state): State<WebState>,
    Path((case, id)): CaseCustomerPath,
) -> Result<Json<CustomerRoute>, HttpRefusal> {
    if web_state.rules.mode == AutomationMode::Observe {
        return Err(HttpRefusal::Malformed("mode observe sends nothing; the preview shows the email".into()));
    }
    let mailing = web_state.require_letter_ports()?;
    let to = mailing
        .test_to
        .clone()
        .ok_or_else(|| HttpRefusal::Missing("test recipient; write customers.test_to".into()))?;
    let (_, message) = build_preview_message(&web_state, CaseId(case), &id).await?;
    // Give the message a new ID, so that no mailbox drops it as a duplicate of the previous test letter.
    let id = random_hex::<16>();
    let subject = format!("TEST {}", message.subject);
    let summary = format!("TEST {}", message.summary);
    let message = LetterMessage { thread: id.clone(), id, subject, summary, ..message };
    match mailing.send_letter(&to, &message).await {
        RouteOutcome::Accepted => Ok(Json(to)),
        RouteOutcome::Bounced(why) | RouteOutcome::Refused(why) | RouteOutcome::Failed(why) => {
            Err(PortError::Refused(why).into())
        }
    }
}

/// Builds the recipients and the message for a preview. The preview shows the letter that approving the case would send
/// to this customer. If approving would send none, it shows the customer's newest letter.
async fn build_preview_message(
    web_state: &WebState,
    case: CaseId,
    id: &CustomerId,
) -> Result<(Vec<CustomerRoute>, LetterMessage), HttpRefusal> {
    let mailing = web_state.require_letter_ports()?;
    let subject = LetterSubject::find(web_state, case).await?;
    let case = subject.number;
    let written: Option<CustomerLetter> =
        web_state.records.read_records(RecordFilter::Prefix(CustomerLetter::store_key_prefix(id, case))).await?.pop();
    let draft = || {
        web_state
            .last_turn
            .borrow()
            .display
            .outlooks
            .get(&case)?
            .drafts
            .iter()
            .find(|draft| &draft.customer == id)
            .cloned()
    };
    let letter = match (written, draft()) {
        (Some(written), Some(draft)) if has_worse_harm(&draft.guests, &written.guests) => {
            CustomerLetter { occasion: LetterOccasion::Changed, ..draft }
        }
        (written, draft) => written.or(draft).ok_or_else(|| subject.no_letter_error(id))?,
    };
    let list = mailing.customers.load_customers().await?;
    let customer = list.customers.get(id).ok_or_else(|| HttpRefusal::Missing(format!("customer {id} in the list")))?;
    Ok((customer.routes.clone(), mailing.letterhead.render_message(&letter, customer, PREVIEW_TOKEN)))
}

async fn post_customer_answer(
    State(web_state): State<WebState>,
    caller: Caller,
    Path((case, id)): CaseCustomerPath,
    body: Bytes,
) -> Result<Json<CustomerLedger>, HttpRefusal> {
    let wrong = |why| {
        HttpRefusal::Malformed(format!(
            "this is not a valid answer ({why}); write for example {{\"answer\": \"read\"}}"
        ))
    };
    record_answer_by_operator(
        &web_state,
        &caller,
        CaseId(case),
        &id,
        &RecordedAnswer::from_json(&body).map_err(wrong)?,
    )
    .await?;
    get_customer_ledger(State(web_state), Path(case)).await
}

pub(crate) async fn record_answer_by_operator(
    web_state: &WebState,
    caller: &Caller,
    case: CaseId,
    id: &CustomerId,
    recorded_answer: &RecordedAnswer,
) -> Result<(), HttpRefusal> {
    if recorded_answer.text.chars().count() > CustomerAnswer::TEXT_MAX {
        return Err(HttpRefusal::Malformed(format!(
            "the text is longer than {} characters; write less",
            CustomerAnswer::TEXT_MAX
        )));
    }
    let subject = LetterSubject::find(web_state, case).await?;
    let own = RecordFilter::Prefix(CustomerLetter::store_key_prefix(id, subject.number));
    let mut letters: Vec<CustomerLetter> = web_state.records.read_records(own).await?;
    let newest = letters.last().ok_or_else(|| subject.no_letter_error(id))?.clone();
    caller.require_unchanged(&load_customer_facts(web_state, id, Some(subject.number)).await?)?;
    if let Some(choice) = recorded_answer.answer.answer_choice() {
        let answer = CustomerAnswer::for_letter(&newest, choice, &recorded_answer.text, web_state.clock.now());
        web_state.store_customer_answer(&newest, CustomerAnswer { by: Some(caller.name.clone()), ..answer }).await?;
    } else {
        let accepted = letters
            .iter()
            .flat_map(|letter| &letter.delivery.tries)
            .rfind(|last| last.outcome == RouteOutcome::Accepted);
        let address = accepted
            .ok_or_else(|| HttpRefusal::Missing(format!("email to {id} that a relay has accepted")))?
            .route
            .address
            .clone();
        let why = format!(
            "reported by {}{}",
            caller.name,
            pitlane_model::text::words::format_reason_as_suffix(&recorded_answer.text)
        );
        letters.iter_mut().for_each(|letter| letter.delivery.record_late_bounce(&address, &why));
        web_state.records.write_records(letters.iter().map(Record::to_write).collect()).await?;
    }
    web_state.wake.notify_one();
    Ok(())
}

/// What the customer was asked and has answered about the work with this number, or about any work.
pub(super) async fn load_customer_facts(
    web_state: &WebState,
    id: &CustomerId,
    work: Option<CaseId>,
) -> Result<SubjectFacts, HttpRefusal> {
    let prefix = work.map_or_else(|| id.store_key_prefix(), |work| CustomerLetter::store_key_prefix(id, work));
    let letters: Vec<CustomerLetter> = web_state.records.read_records(RecordFilter::Prefix(prefix.clone())).await?;
    let answers: Vec<AnswerHistory> = web_state.records.read_records(RecordFilter::Prefix(prefix)).await?;
    Ok(SubjectFacts::of_customer(id, &letters, &answers))
}

pub(crate) async fn export_customer_data(
    State(web_state): State<WebState>,
    Path(id): Path<CustomerId>,
) -> Result<Json<CustomerData>, HttpRefusal> {
    let customer = match web_state.require_letter_ports() {
        Ok(mailing) => mailing.customers.load_customers().await?.customers.get(&id).cloned(),
        Err(_) => None,
    };
    let own = || RecordFilter::Prefix(id.store_key_prefix());
    let letters: Vec<CustomerLetter> = web_state.records.read_records(own()).await?;
    if customer.is_none() && letters.is_empty() {
        return Err(HttpRefusal::Missing(format!("customer {id}, neither in the list nor in the store")));
    }
    let answers = web_state.records.read_records(own()).await?;
    let opened = web_state.records.read_records(own()).await?;
    Ok(Json(CustomerData { customer, letters, answers, opened }))
}

/// Deletes everything stored about a customer, and returns the number of deleted letters.
pub(crate) async fn delete_customer_data_and_count_letters(
    State(web_state): State<WebState>,
    caller: Caller,
    Path(id): Path<CustomerId>,
) -> Result<Json<usize>, HttpRefusal> {
    caller.require_unchanged(&load_customer_facts(&web_state, &id, None).await?)?;
    let exported = export_customer_data(State(web_state.clone()), Path(id.clone())).await;
    if matches!(exported, Err(HttpRefusal::Missing(_))) {
        // An earlier call may have deleted the records without erasing them.
        web_state.records.erase_deleted_records().await?;
    }
    let Json(CustomerData { customer, letters, answers, opened }) = exported?;

    let state = web_state.store.load_state().await?;
    if let Some(letter) = state.letters.iter().find(|letter| letter.customer == id && customer.is_some()) {
        let work = LetterSubject::find(&web_state, letter.case).await?;
        return Err(HttpRefusal::Malformed(format!(
            "{work} is not over and would write to {id} again; take them off the list of customers first"
        )));
    }
    let links: Vec<AnswerLink> = web_state.records.read_records(RecordFilter::All).await?;
    let mut writes: Vec<_> = links.iter().filter(|link| link.customer == id).map(Record::to_removal).collect();
    writes.extend(letters.iter().map(Record::to_removal));
    writes.extend(answers.iter().map(Record::to_removal));
    writes.extend(opened.iter().map(Record::to_removal));
    web_state.records.write_records(writes).await?;
    web_state.records.erase_deleted_records().await?;
    Ok(Json(letters.len()))
}
