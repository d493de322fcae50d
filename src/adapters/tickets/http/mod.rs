//! Any ticket system with a JSON API over HTTP, described by a template instead of code.
//!
//! It never guesses: a missing list is not an empty list, a status that the template does not name is not "open", and a
//! ticket without the exact correlation id is not pitlane's.

mod client;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use client::TemplatedClient;
use minijinja::Value as TemplateValue;
use pitlane_model::settings::ticket_template::{JsonPointer, TicketTemplate, TicketTemplateParts};
use pitlane_model::settings::tickets::TicketStatusNames;
use pitlane_net::http::HttpProxy;
use pitlane_net::tls::{ClientCertificate, TlsTrust};
use reqwest::{StatusCode, Url};
use serde_json::{Map, Value};

use super::contract::{CaseLink, ExternalTicket, NewTicket, SearchScope, TargetStatus, TicketSystem};
use super::error::TicketError;
use super::status::TicketStatus;
use crate::template::{TemplateContext, non_null_value_at, scalar_to_string};

/// The most tickets that a search for one case may return. With more results, the ticket system is assumed to have
/// ignored the search filter.
const FOUND_MAX: usize = 200;

/// The ticket system's address, its template, and the values and secrets that the template uses.
#[derive(Clone)]
pub struct HttpTicketConfig {
    pub url: Url,
    pub trust: TlsTrust,
    /// The client certificate, for a server that requires one.
    pub certificate: Option<ClientCertificate>,
    pub proxy: Option<HttpProxy>,
    pub template: TicketTemplate,
    pub values: BTreeMap<String, String>,
    pub secrets: BTreeMap<String, String>,
}

/// A `TicketSystem` whose API calls are described by a template.
pub struct HttpTickets {
    client: Arc<TemplatedClient>,
    template: TicketTemplate,
}

impl HttpTickets {
    /// # Errors
    /// The configured address or certificates are invalid.
    pub fn new(config: HttpTicketConfig) -> Result<Self, TicketError> {
        let mut template = config.template.clone();
        add_configured_statuses(&mut template.statuses, &config.values);
        Ok(Self { client: Arc::new(TemplatedClient::new(config)?), template })
    }

    fn bad_response_error(&self, why: impl Into<String>) -> TicketError {
        self.client.http.bad_response_error(why)
    }

    /// Parses one ticket of a response. Returns `None` if it does not carry `correlation_id`.
    fn parse_ticket(
        &self,
        body: &Value,
        pointers: &TicketTemplateParts,
        correlation_id: &str,
    ) -> Result<Option<ExternalTicket>, TicketError> {
        let need = |pointer: &JsonPointer, what: &str| {
            non_null_value_at(body, pointer)
                .and_then(scalar_to_string)
                .ok_or_else(|| self.bad_response_error(format!("a ticket has no {what} at {:?}", pointer.0)))
        };
        let title = need(&pointers.title, "title")?;
        let tagged = title.contains(&format!("[{correlation_id}]"));
        let case_link = match &pointers.id {
            None if tagged => CaseLink::Id,
            Some(pointer) if field_contains_id(non_null_value_at(body, pointer), correlation_id) => CaseLink::Id,
            Some(_) if tagged => CaseLink::TitleOnly,
            _ => return Ok(None),
        };
        let number = need(&pointers.number, "number")?;
        let category = pointers.status_category.as_ref().and_then(|pointer| non_null_value_at(body, pointer));
        let status = self.parse_status(&need(&pointers.status, "status")?, category.and_then(scalar_to_string));
        let name =
            pointers.name.as_ref().and_then(|pointer| non_null_value_at(body, pointer)).and_then(scalar_to_string);
        let owner =
            pointers.owner.as_ref().and_then(|pointer| non_null_value_at(body, pointer)).and_then(scalar_to_string);
        let context = TemplateContext::from_variables(self.client.template_variables_without_secrets())
            .with_variable("ticket", ticket_number_to_template_value(&number));
        let url = self.template.page.as_deref().map(|page| context.render_url(page)).transpose()?;
        Ok(Some(ExternalTicket {
            name: name.unwrap_or_else(|| number.clone()),
            number,
            case_link,
            status,
            title,
            owner: owner.filter(|who| !who.is_empty()),
            url,
        }))
    }

    /// A category stands in for a status that the template does not name. It cannot tell done from called off.
    fn parse_status(&self, name: &str, category: Option<String>) -> TicketStatus {
        let statuses = &self.template.statuses;
        let of_category = category.and_then(|category| statuses.parse_status(&category)).map(TicketStatus::Known);
        match (statuses.parse_status(name), of_category) {
            (Some(status), _) => TicketStatus::Known(status),
            (None, Some(status)) if status.is_open() => status,
            (None, finished) => TicketStatus::Unknown {
                why: format!("{name:?}, which the template's statuses do not name; add it in a copy of the template"),
                is_finished: finished.is_some(),
            },
        }
    }

    /// Reads the tickets with these numbers, and keeps those that carry the correlation id.
    async fn read_tickets_by_number(
        &self,
        numbers: &[Value],
        correlation_id: &str,
    ) -> Result<Vec<ExternalTicket>, TicketError> {
        let mut tickets = Vec::new();
        for number in numbers {
            let number = scalar_to_string(number).ok_or_else(|| {
                self.bad_response_error("its search lists more than numbers; the template must say find.ticket")
            })?;
            match self.read_ticket(&number, correlation_id).await {
                Ok(ticket) => tickets.push(ticket),
                Err(TicketError::NoTicket(_)) => {}
                Err(other) => return Err(other),
            }
        }
        Ok(tickets)
    }

    fn template_variables_for_ticket(&self, number: &str) -> BTreeMap<&'static str, TemplateValue> {
        [("ticket", ticket_number_to_template_value(number))].into()
    }
}

/// The statuses that pitlane itself sets need not be in the template too. They go first, because a ticket's text names
/// the first word for "done". That word may also serve for cancelled tickets.
fn add_configured_statuses(statuses: &mut TicketStatusNames, values: &BTreeMap<String, String>) {
    let unnamed = |key: &str, statuses: &TicketStatusNames| {
        values.get(key).filter(|name| statuses.parse_status(name).is_none()).cloned()
    };
    if let Some(name) = unnamed("open_status", statuses) {
        statuses.open.insert(0, name);
    }
    if let Some(name) = unnamed("done_status", statuses) {
        statuses.done.insert(0, name);
    }
    if let Some(name) = unnamed("cancelled_status", statuses) {
        statuses.cancelled.insert(0, name);
    }
}

fn ticket_number_to_template_value(number: &str) -> TemplateValue {
    // Pass a numeric id as a number, so that it is not quoted in a JSON body.
    number.parse::<u64>().map_or_else(|_| TemplateValue::from(number), TemplateValue::from)
}

/// Whether the field equals the id or is a list that contains it.
fn field_contains_id(field: Option<&Value>, id: &str) -> bool {
    match field {
        Some(Value::Array(all)) => all.iter().any(|one| one.as_str() == Some(id)),
        Some(Value::String(text)) => text == id,
        _ => false,
    }
}

#[async_trait]
impl TicketSystem for HttpTickets {
    async fn find_tickets(&self, id: &str, _depth: SearchScope) -> Result<Vec<ExternalTicket>, TicketError> {
        const DOING: &str = "searching for the ticket";
        let find = &self.template.find;
        let body = self.client.send_in_session(DOING, &find.request, [("id", TemplateValue::from(id))].into()).await?;
        let count = find.count.as_ref().map(|pointer| non_null_value_at(&body, pointer).and_then(scalar_to_string));
        let list = match (non_null_value_at(&body, &find.list).and_then(Value::as_array), count.flatten().as_deref()) {
            (Some(list), _) => list,
            (None, Some("0")) => return Ok(Vec::new()),
            (None, _) if find.empty && body == Value::Object(Map::new()) => return Ok(Vec::new()),
            _ => return Err(self.bad_response_error(format!("a search without a list at {:?}", find.list.0))),
        };
        if list.len() > FOUND_MAX {
            return Err(
                self.bad_response_error(format!("{} tickets for one id: its search does not search", list.len()))
            );
        }
        match &find.ticket {
            Some(parts) => list.iter().filter_map(|body| self.parse_ticket(body, parts, id).transpose()).collect(),
            None => self.read_tickets_by_number(list, id).await,
        }
    }

    async fn create_ticket(&self, ticket: &NewTicket<'_>) -> Result<String, TicketError> {
        const DOING: &str = "creating the ticket";
        let variables = BTreeMap::from([
            ("id", TemplateValue::from(ticket.id)),
            ("case", TemplateValue::from(ticket.case.0)),
            ("node", TemplateValue::from(ticket.order.node.as_str())),
            ("title", TemplateValue::from(ticket.title.as_str())),
            ("body", TemplateValue::from(ticket.body.as_str())),
            ("link", TemplateValue::from(super::linked::find_sheet_link(ticket.order).unwrap_or_default())),
            ("checklist", TemplateValue::from(ticket.order.checklist.clone())),
        ]);
        let create = &self.template.create;
        let body = self.client.send_in_session(DOING, &create.request, variables).await?;
        non_null_value_at(&body, &create.number)
            .and_then(scalar_to_string)
            .ok_or_else(|| self.bad_response_error(format!("a new ticket without a number at {:?}", create.number.0)))
    }

    async fn read_ticket(&self, number: &str, id: &str) -> Result<ExternalTicket, TicketError> {
        const DOING: &str = "reading a ticket";
        let read = &self.template.read;
        let body =
            match self.client.send_in_session(DOING, &read.request, self.template_variables_for_ticket(number)).await {
                Err(TicketError::Refused { status: StatusCode::NOT_FOUND | StatusCode::GONE, .. }) => {
                    return Err(TicketError::NoTicket(id.to_owned()));
                }
                other => other?,
            };
        self.parse_ticket(&body, &read.ticket, id)?.ok_or_else(|| TicketError::NoTicket(id.to_owned()))
    }

    async fn set_correlation_id(&self, number: &str, id: &str) -> Result<(), TicketError> {
        let Some(adopt) = &self.template.adopt else { return Ok(()) };
        let mut variables = self.template_variables_for_ticket(number);
        variables.insert("id", TemplateValue::from(id));
        self.client.send_in_session("writing the correlation id", adopt, variables).await.map(drop)
    }

    async fn set_status(&self, number: &str, to: TargetStatus, text: &str) -> Result<(), TicketError> {
        let request = match to {
            TargetStatus::Open => &self.template.reopen,
            TargetStatus::Closed => &self.template.close,
            TargetStatus::Cancelled => &self.template.cancel,
        };
        let mut variables = self.template_variables_for_ticket(number);
        variables.insert("text", TemplateValue::from(text));
        self.client.send_in_session("changing the ticket's status", request, variables).await.map(drop)
    }

    async fn add_comment(&self, number: &str, receipt: &str, text: &str) -> Result<(), TicketError> {
        let mut variables = self.template_variables_for_ticket(number);
        variables.insert("text", TemplateValue::from(text));
        variables.insert("receipt", TemplateValue::from(receipt));
        self.client.send_in_session("commenting on the ticket", &self.template.comment, variables).await.map(drop)
    }

    async fn has_comment(&self, number: &str, receipt: &str) -> Result<bool, TicketError> {
        let Some(comments) = &self.template.comments else { return Ok(false) };
        let body = self
            .client
            .send_in_session(
                "reading the ticket's comments",
                &comments.request,
                self.template_variables_for_ticket(number),
            )
            .await?;
        let list = non_null_value_at(&body, &comments.list)
            .and_then(Value::as_array)
            .ok_or_else(|| self.bad_response_error(format!("comments without a list at {:?}", comments.list.0)))?;
        // A comment may be a rich-text tree, so search all of its strings.
        let says = |entry: &Value| {
            non_null_value_at(entry, &comments.text).is_some_and(|text| contains_comment_marker(text, receipt))
        };
        Ok(list.iter().any(says))
    }

    /// Does nothing, because a template has no request for changing a title. That is left to the people who use the
    /// ticket system.
    async fn set_title(&self, _number: &str, _title: &str) -> Result<(), TicketError> {
        Ok(())
    }

    async fn find_configuration_problems(&self) -> Vec<String> {
        let mut wrong = Vec::new();
        for request in &self.template.check {
            if let Err(error) = self.client.send_in_session("a check", request, BTreeMap::new()).await {
                wrong.push(error.to_string());
            }
        }
        wrong
    }

    /// Tests the credentials by sending the template's `check` requests, if any. A request that is refused for another
    /// reason is ignored here; `find_configuration_problems` reports it.
    async fn check_authentication(&self) -> Result<(), TicketError> {
        for request in &self.template.check {
            match self.client.send_in_session("a check", request, BTreeMap::new()).await {
                Ok(_) | Err(TicketError::Refused { .. }) => {}
                Err(other) => return Err(other),
            }
        }
        Ok(())
    }

    fn ticket_number_from_display_name(&self, name: &str) -> Option<String> {
        let found = self.template.find.ticket.as_ref();
        let named = found.is_some_and(|ticket| ticket.name.is_some()) || self.template.read.ticket.name.is_some();
        (!named).then(|| name.to_owned())
    }

    fn done_status_name(&self) -> Option<&str> {
        self.template.statuses.done.first().map(String::as_str)
    }

    fn search_index_lag(&self) -> Duration {
        self.template.index_lag.map(|lag| lag.0).unwrap_or_default()
    }
}

/// Whether any string in `text` contains `receipt`, the marker of the step that posted a comment. Only a whole token
/// matches, so `…/close-10` does not match `…/close-1`.
fn contains_comment_marker(text: &Value, marker: &str) -> bool {
    match text {
        Value::String(text) => text.match_indices(marker).any(|(i, _)| {
            let next = text[i + marker.len()..].chars().next();
            next.is_none_or(|c| !(c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '/')))
        }),
        Value::Array(all) => all.iter().any(|part| contains_comment_marker(part, marker)),
        Value::Object(parts) => parts.values().any(|part| contains_comment_marker(part, marker)),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_receipt_is_found_in_rich_text_and_not_in_a_longer_one() {
        let text = json!({"type": "doc", "content": [{"text": "done (pitlane case-1/work-order/close-1)"}]});
        assert!(contains_comment_marker(&text, "pitlane case-1/work-order/close-1"));
        assert!(!contains_comment_marker(
            &json!("pitlane case-1/work-order/close-10"),
            "pitlane case-1/work-order/close-1"
        ));
    }

    #[test]
    fn a_list_of_labels_must_contain_the_exact_id() {
        assert!(field_contains_id(Some(&json!(["a", "pitlane:lab:case-1"])), "pitlane:lab:case-1"));
        assert!(!field_contains_id(Some(&json!(["pitlane:lab:case-10"])), "pitlane:lab:case-1"));
        assert!(!field_contains_id(None, "pitlane:lab:case-1"));
    }
}
