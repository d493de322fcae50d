//! Request Tracker 5, through its REST 2 API. It has these quirks, each recorded in `tests/data/rt`:
//!
//! - A duplicate value in a unique custom field is not refused: RT answers 201 and omits the field.
//! - An unknown custom field is dropped with a 201, so the queue's fields are checked before creating a ticket.
//! - An unknown status is refused in the body of a 200, so every change is read back.
//! - An unknown queue gives "no permission", so the error message names both causes.
//! - RT sets `open` when anybody replies; only an owner means that a person took the ticket.
//! - Ids are sometimes numbers and sometimes strings.
//!
//! pitlane never sends an empty comment, which RT would keep, and never uses `correspond`, which would mail the
//! requestor in addition to pitlane's own messages.

mod calls;
mod statuses;
mod wire;

use std::time::Duration;

use async_trait::async_trait;
pub(crate) use calls::RtCall;
use pitlane_model::observed::WorkOrderStatus;
use pitlane_model::settings::tickets::TicketStatusNames;
use pitlane_net::http::HttpProxy;
use pitlane_net::tls::{ClientCertificate, TlsTrust};
use reqwest::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue, IF_MATCH};
use reqwest::{StatusCode, Url};
use serde_json::{Value, json};

use super::call::{TicketHttpClient, TicketResponse};
use super::contract::{
    CaseLink, ExternalTicket, NewTicket, SearchScope, TargetStatus, TicketSetupReport, TicketSystem,
};
use super::error::TicketError;
use super::status::TicketStatus;
use crate::sent_secrets::SentSecrets;

/// The most search results that are read. No case has more tickets than this.
const FOUND_MAX: usize = 50;
/// How many pages of attachments are searched for one of pitlane's comments.
const PAGES_MAX: usize = 4;

/// How to connect to Request Tracker, and the names of its queue, field and statuses.
#[derive(Clone)]
pub struct RtConfig {
    /// The base URL, such as `https://rt.example.org/`, including any path prefix.
    pub url: Url,
    pub token: String,
    pub trust: TlsTrust,
    /// The client certificate, for a server that requires one.
    pub certificate: Option<ClientCertificate>,
    pub proxy: Option<HttpProxy>,
    pub queue: String,
    /// The custom field that holds the correlation id.
    pub field: String,
    /// The requestor of new tickets, to whom RT sends mail: a service account's address, or none.
    pub requestor: Option<String>,
    pub statuses: TicketStatusNames,
}

/// The `TicketSystem` for Request Tracker.
pub struct RequestTracker {
    http: TicketHttpClient,
    config: RtConfig,
    headers: HeaderMap,
}

impl RequestTracker {
    /// # Errors
    /// The configured address, token or certificates are invalid.
    pub fn new(mut config: RtConfig) -> Result<Self, TicketError> {
        if !matches!(config.url.scheme(), "http" | "https") {
            return Err(TicketError::Setup(format!("{} is no address of Request Tracker", config.url)));
        }
        if !config.url.path().ends_with('/') {
            config.url.set_path(&format!("{}/", config.url.path()));
        }
        let mut headers = HeaderMap::new();
        let mut token: HeaderValue = format!("token {}", config.token)
            .parse()
            .map_err(|_| TicketError::Setup("the token of Request Tracker is not a valid HTTP header value".into()))?;
        token.set_sensitive(true);
        headers.insert(AUTHORIZATION, token);
        headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
        let http = TicketHttpClient::new(
            "Request Tracker",
            SentSecrets::new([config.token.clone()]),
            std::mem::take(&mut config.trust),
            config.certificate.take(),
            config.proxy.take(),
        )?;
        Ok(Self { http, config, headers })
    }

    async fn call_api(
        &self,
        operation: &'static str,
        api_call: RtCall<'_>,
        query: &[(&str, &str)],
        body: Option<Value>,
        etag: Option<&str>,
    ) -> Result<TicketResponse, TicketError> {
        let mut url = self
            .config
            .url
            .join(&format!("REST/2.0/{}", api_call.path()))
            .map_err(|_| TicketError::Setup(format!("{} is no path of Request Tracker", api_call.path())))?;
        if !query.is_empty() {
            url.query_pairs_mut().extend_pairs(query);
        }
        let mut headers = self.headers.clone();
        if body.is_some() {
            headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        }
        if let Some(etag) = etag.and_then(|tag| tag.parse().ok()) {
            headers.insert(IF_MATCH, etag);
        }
        self.http.send_request(operation, api_call.http_method(), url, headers, body.map(|body| body.to_string())).await
    }

    /// Returns the body of a successful response. The message of a 400 is withheld, because it reveals paths on RT's
    /// server.
    fn success_body(&self, response: TicketResponse, operation: &'static str) -> Result<Value, TicketError> {
        let has_message = response.status != StatusCode::BAD_REQUEST;
        response.into_success_body(&self.http, operation, |body| {
            body["message"].as_str().filter(|_| has_message).map(str::to_owned)
        })
    }

    /// Reads the configured queue. If it is not visible, the error explains the likely causes.
    async fn fetch_queue(&self) -> Result<Value, TicketError> {
        const DOING: &str = "reading the queue";
        let queue = &self.config.queue;
        let answer = self.call_api(DOING, RtCall::Queue(queue), &[], None, None).await?;
        if matches!(answer.status, StatusCode::FORBIDDEN | StatusCode::NOT_FOUND) {
            return Err(TicketError::Setup(format!(
                "Request Tracker shows no queue {queue}: it does not exist (RT spells names with capitals), or \
                 pitlane's account lacks SeeQueue there"
            )));
        }
        self.success_body(answer, DOING)
    }

    async fn fail_if_queue_lacks_correlation_field(&self) -> Result<(), TicketError> {
        let queue = &self.config.queue;
        let field = &self.config.field;
        let fields = wire::custom_field_names(&self.fetch_queue().await?);
        if fields.iter().any(|name| name == field) {
            return Ok(());
        }
        let have = if fields.is_empty() { "none".to_owned() } else { fields.join(", ") };
        Err(TicketError::Setup(format!(
            "queue {queue} of Request Tracker shows no custom field {field} for tickets (it shows {have}); apply the \
             field to the queue, and give pitlane's account SeeCustomField"
        )))
    }

    fn parse_ticket(&self, body: &Value, correlation_id: &str) -> Result<ExternalTicket, TicketError> {
        let raw = wire::parse_ticket(body, &self.config.field)
            .ok_or_else(|| self.http.bad_response_error("a ticket without number, subject or status"))?;
        let status = match (self.config.statuses.parse_status(&raw.status), &raw.owner) {
            (Some(WorkOrderStatus::Open), Some(_)) => TicketStatus::Known(WorkOrderStatus::InProgress),
            (Some(status), _) => TicketStatus::Known(status),
            (None, _) => TicketStatus::Unknown {
                why: format!("{:?}, which tickets.statuses does not know; add the word there", raw.status),
                is_finished: false,
            },
        };
        let case_link = if raw.id.as_deref() == Some(correlation_id) { CaseLink::Id } else { CaseLink::TitleOnly };
        let number = raw.number.to_string();
        let page = self.config.url.join(&format!("Ticket/Display.html?id={number}")).ok();
        Ok(ExternalTicket {
            name: format!("RT-{number}"),
            number,
            case_link,
            status,
            title: raw.subject,
            owner: raw.owner,
            url: page.map(String::from),
        })
    }

    /// Reads the ticket, then applies one change on the condition that its ETag is still the same. The caller must read
    /// the ticket back to confirm the change.
    async fn update_ticket(&self, operation: &'static str, number: &str, change: &Value) -> Result<(), TicketError> {
        for last in [false, true] {
            let before = self.call_api("reading a ticket", RtCall::Read(number), &[], None, None).await?;
            let etag = before.etag.clone();
            self.success_body(before, "reading a ticket")?;
            let answer =
                self.call_api(operation, RtCall::Change(number), &[], Some(change.clone()), etag.as_deref()).await?;
            // The ticket changed after it was read; retry once.
            if answer.status == StatusCode::PRECONDITION_FAILED && !last {
                continue;
            }
            self.success_body(answer, operation)?;
            return Ok(());
        }
        Ok(())
    }
}

#[async_trait]
impl TicketSystem for RequestTracker {
    async fn find_tickets(&self, id: &str, depth: SearchScope) -> Result<Vec<ExternalTicket>, TicketError> {
        const DOING: &str = "searching for the ticket";
        let mut query = format!("CF.{{{}}} = '{}'", self.config.field, wire::escape_query_string(id));
        if depth == SearchScope::FieldAndTitle {
            query += &format!(" OR Subject LIKE '[{}]'", wire::escape_query_string(id));
        }
        let most = FOUND_MAX.to_string();
        let search = [
            ("query", query.as_str()),
            ("fields", "Subject,Status,Owner,CustomFields"),
            ("orderby", "id"),
            ("per_page", most.as_str()),
        ];
        let answer = self.call_api(DOING, RtCall::Search, &search, None, None).await?;
        let body = self.success_body(answer, DOING)?;
        let items =
            wire::search_result_items(&body).ok_or_else(|| self.http.bad_response_error("a search without a list"))?;
        let tag = format!("[{id}]");
        let own = |body: &&Value| {
            let raw = wire::parse_ticket(body, &self.config.field);
            // Keep only exact matches of the id. RT's search can return others, because its database ignores case and
            // LIKE has wildcards.
            raw.is_none_or(|raw| raw.id.as_deref() == Some(id) || raw.subject.contains(&tag))
        };
        items.iter().filter(own).map(|body| self.parse_ticket(body, id)).collect()
    }

    async fn create_ticket(&self, ticket: &NewTicket<'_>) -> Result<String, TicketError> {
        const DOING: &str = "creating the ticket";
        // If the queue lacks the correlation field, RT still creates the ticket, which then cannot be found by that
        // field. So check the field first.
        self.fail_if_queue_lacks_correlation_field().await?;
        let mut body = json!({
            "Queue": self.config.queue,
            "Subject": ticket.title,
            "Content": ticket.body,
            "ContentType": "text/plain",
            "CustomFields": {&self.config.field: ticket.id},
        });
        if let Some(requestor) = &self.config.requestor {
            body["Requestor"] = json!(requestor);
        }
        let answer = self.call_api(DOING, RtCall::Create, &[], Some(body), None).await?;
        let body = self.success_body(answer, DOING)?;
        let number = wire::parse_id(&body["id"]);
        number.map(|n| n.to_string()).ok_or_else(|| self.http.bad_response_error("a ticket was created without number"))
    }

    async fn read_ticket(&self, number: &str, id: &str) -> Result<ExternalTicket, TicketError> {
        const DOING: &str = "reading a ticket";
        let answer = self.call_api(DOING, RtCall::Read(number), &[], None, None).await?;
        if matches!(answer.status, StatusCode::NOT_FOUND | StatusCode::FORBIDDEN) {
            return Err(TicketError::NoTicket(id.to_owned()));
        }
        self.parse_ticket(&self.success_body(answer, DOING)?, id)
    }

    async fn set_correlation_id(&self, number: &str, id: &str) -> Result<(), TicketError> {
        let change = json!({"CustomFields": {&self.config.field: id}});
        self.update_ticket("writing the correlation id", number, &change).await
    }

    async fn set_status(&self, number: &str, to: TargetStatus, _text: &str) -> Result<(), TicketError> {
        let words = &self.config.statuses;
        let status_name = match to {
            TargetStatus::Open => words.open.first(),
            TargetStatus::Closed => words.done.first(),
            TargetStatus::Cancelled => words.cancelled.first().or(words.done.first()),
        };
        let status_name = status_name.ok_or_else(|| TicketError::Setup("tickets.statuses lacks a word".into()))?;
        self.update_ticket("changing the ticket's status", number, &json!({"Status": status_name})).await
    }

    async fn add_comment(&self, number: &str, receipt: &str, text: &str) -> Result<(), TicketError> {
        const DOING: &str = "commenting on the ticket";
        let body = json!({"Subject": receipt, "Content": text, "ContentType": "text/plain"});
        let answer = self.call_api(DOING, RtCall::Comment(number), &[], Some(body), None).await?;
        self.success_body(answer, DOING).map(drop)
    }

    async fn has_comment(&self, number: &str, receipt: &str) -> Result<bool, TicketError> {
        const DOING: &str = "reading the ticket's comments";
        for page in 1..=PAGES_MAX {
            let page = page.to_string();
            let query = [("fields", "Subject"), ("per_page", "100"), ("page", page.as_str())];
            let answer = self.call_api(DOING, RtCall::Comments(number), &query, None, None).await?;
            let body = self.success_body(answer, DOING)?;
            let items = wire::search_result_items(&body)
                .ok_or_else(|| self.http.bad_response_error("attachments without a list"))?;
            if items.iter().any(|item| item["Subject"].as_str() == Some(receipt)) {
                return Ok(true);
            }
            if items.len() < 100 {
                return Ok(false);
            }
        }
        Err(self.http.bad_response_error("more comments than pitlane reads"))
    }

    async fn set_title(&self, number: &str, title: &str) -> Result<(), TicketError> {
        self.update_ticket("changing the ticket's subject", number, &json!({"Subject": title})).await
    }

    async fn find_configuration_problems(&self) -> Vec<String> {
        const DOING: &str = "asking for its version";
        let known = match self.call_api(DOING, RtCall::Version, &[], None, None).await {
            Ok(answer) => self.success_body(answer, DOING).map(drop),
            Err(error) => Err(error),
        };
        let ready = match known {
            Ok(()) => self.fail_if_queue_lacks_correlation_field().await,
            Err(error) => Err(error),
        };
        ready.err().map(|error| error.to_string()).into_iter().collect()
    }

    async fn report_unknown_configured_terms(&self, survey: &mut TicketSetupReport) -> Result<(), TicketError> {
        self.check_statuses_against_lifecycle(survey).await
    }

    fn ticket_number_from_display_name(&self, name: &str) -> Option<String> {
        let number = name.strip_prefix("RT-")?;
        number.bytes().all(|byte| byte.is_ascii_digit()).then(|| number.to_owned())
    }

    fn done_status_name(&self) -> Option<&str> {
        self.config.statuses.done.first().map(String::as_str)
    }

    /// RT searches its database directly, so results are always current.
    fn search_index_lag(&self) -> Duration {
        Duration::ZERO
    }
}
