//! What the token in a customer's letter opens: their page about one case, and their calendar.
//!
//! Mail scanners fetch links, and some send empty forms. So only a form with a chosen answer answers.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::rejection::FormRejection;
use axum::extract::{OriginalUri, Path, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::map_response;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Form, Router};
use pitlane_model::customers::{
    AnswerChoice, AnswerLink, Answers, Customer, CustomerAnswer, Letter, LinkOpened, Thread,
};
use pitlane_model::icalendar::calendar;
use pitlane_model::maintenance::Stage;
use pitlane_model::record::{Record as _, Select};
use pitlane_model::time::{Time, age};
use pitlane_ports::Mailing;
use serde::Deserialize;

use super::Public;
use super::answer_page::AnswerPage;
use crate::error::Refusal;

/// After the end of the work.
const EXPIRES_AFTER: Duration = Duration::from_secs(30 * 24 * 3600);

pub fn routes() -> Router<Arc<Public>> {
    let unlisted = async |mut response: Response| {
        response.headers_mut().insert("x-robots-tag", HeaderValue::from_static("noindex"));
        response
    };
    Router::new()
        .route("/a/{token}", get(show).post(answer))
        .route("/c/{token}/maintenance.ics", get(events))
        .layer(map_response(unlisted))
}

#[derive(Deserialize)]
struct Fields {
    /// As [`Letter::question`]: what the page showed.
    question: usize,
    answer: Option<AnswerChoice>,
    #[serde(default)]
    text: String,
}

/// What one token may see.
struct Visit {
    mailing: Arc<Mailing>,
    link: AnswerLink,
    customer: Option<Customer>,
    letters: Vec<Letter>,
    answers: Vec<Answers>,
    now: Time,
}

impl Visit {
    async fn of(public: &Public, token: &str) -> Result<Self, Refusal> {
        let (mailing, records) = (public.app.mailing()?, &public.app.records);
        let link: AnswerLink = records.get(AnswerLink::hash(token)).await?.ok_or_else(unknown)?;
        let own = Select::Prefix(
            link.case.map_or_else(|| link.customer.prefix(), |case| Letter::prefix(&link.customer, case)),
        );
        // Without the list the page has the default language, and works all the same.
        let customer =
            mailing.customers.list().await.ok().and_then(|list| list.customers.get(&link.customer).cloned());
        let (letters, answers) = (records.read(own.clone()).await?, records.read(own).await?);
        Ok(Self { mailing, link, customer, letters, answers, now: public.app.clock.now() })
    }

    fn thread(&self) -> Result<Thread<'_>, Refusal> {
        let thread = self
            .link
            .case
            .and_then(|case| Thread::all(case, &self.letters, &self.answers).into_values().next());
        thread.filter(|thread| !self.expired(thread.newest)).ok_or_else(unknown)
    }

    fn expired(&self, newest: &Letter) -> bool {
        newest.update.stage.over() && age(self.now, newest.update.at) > EXPIRES_AFTER
    }

    /// `refused`: the key of the text that says why an answer was not taken, and what was typed.
    async fn page(&self, token: &str, refused: Option<(&str, &str)>) -> Result<Response, Refusal> {
        let (thread, letterhead) = (self.thread()?, &self.mailing.letterhead);
        let feed = letterhead.calendar_token(&self.link.customer);
        // After the secret has changed, the new one is stored with the next letter.
        let known: Option<AnswerLink> = self.mailing.records.get(AnswerLink::hash(&feed)).await?;
        let wording = letterhead.wording(thread.newest, self.customer.as_ref());
        let page = AnswerPage { wording, answer: thread.answer(), token, feed: known.map(|_| feed), refused };
        let status = if refused.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
        Ok((status, page.render(&letterhead.provider)).into_response())
    }
}

async fn show(State(public): State<Arc<Public>>, uri: OriginalUri, Path(token): Path<String>) -> Response {
    let page = async {
        let visit = Visit::of(&public, &token).await?;
        let Letter { customer, case, question, .. } = visit.thread()?.newest.clone();
        let opened = LinkOpened { customer, case, question, at: visit.now };
        if public.app.records.get::<LinkOpened>(opened.key()).await?.is_none()
            && let Err(trouble) = public.app.records.write(vec![opened.put()]).await
        {
            tracing::warn!("that a customer's link was opened could not be written down: {trouble}");
        }
        visit.page(&token, None).await
    };
    or_refusal(page.await, &public, &uri)
}

async fn answer(
    State(public): State<Arc<Public>>,
    uri: OriginalUri,
    Path(token): Path<String>,
    form: Result<Form<Fields>, FormRejection>,
) -> Response {
    let page = async {
        let visit = Visit::of(&public, &token).await?;
        let letter = visit.thread()?.newest;
        let Ok(Form(Fields { question, answer, text })) = form else {
            return visit.page(&token, Some(("answer.choose", ""))).await;
        };
        let why = match answer {
            None => "answer.choose",
            Some(_) if letter.update.stage != Stage::Announced => "answer.too_late",
            Some(_) if question != letter.question => "answer.outdated",
            Some(choice) => {
                public.app.add_answer(letter, CustomerAnswer::to(letter, choice, &text, visit.now)).await?;
                // Relative, so that it works behind a proxy. A token that was found is hexadecimal.
                return Ok(Redirect::to(&token).into_response());
            }
        };
        visit.page(&token, Some((why, &text))).await
    };
    or_refusal(page.await, &public, &uri)
}

async fn events(State(public): State<Arc<Public>>, uri: OriginalUri, Path(token): Path<String>) -> Response {
    let file = async {
        let visit = Visit::of(&public, &token).await?;
        if visit.link.case.is_some() {
            visit.thread()?;
        }
        let letterhead = &visit.mailing.letterhead;
        let newest = visit.letters.chunk_by(|a, b| a.case == b.case).filter_map(<[Letter]>::last);
        let current = newest.filter(|letter| !visit.expired(letter));
        let events: Vec<_> =
            current.map(|letter| letterhead.wording(letter, visit.customer.as_ref()).event()).collect();
        Ok((
            [(header::CONTENT_TYPE, "text/calendar; charset=utf-8")],
            calendar(&letterhead.provider, &events),
        )
            .into_response())
    };
    or_refusal(file.await, &public, &uri)
}

/// A wrong token looks like an expired one.
fn unknown() -> Refusal {
    Refusal::Missing("such link".into())
}

fn or_refusal(answer: Result<Response, Refusal>, public: &Public, uri: &OriginalUri) -> Response {
    answer.unwrap_or_else(|refusal| match refusal {
        Refusal::Missing(_) => public.refusal(uri.path(), StatusCode::NOT_FOUND, "answer.expired"),
        other => {
            tracing::warn!("a customer's page cannot be shown: {other}");
            public.refusal(uri.path(), StatusCode::SERVICE_UNAVAILABLE, "status.unavailable")
        }
    })
}
