//! Sends a notice to a chat or paging service, as the service's template specifies. The notice counts as sent only if
//! the response matches what the service documents as success. A 2xx status is not enough, because many services report
//! errors with one.
//!
//! At some services, notices open incidents. There, a notice that reports the end of a problem closes that problem's
//! incidents and opens no new one.

mod downtime;

use std::collections::BTreeMap;

use async_trait::async_trait;
use futures::future::try_join_all;
use minijinja::value::{Serde, Value as TemplateValue};
use pitlane_model::customers::{LetterMessage, RouteOutcome};
use pitlane_model::notice::{Notice, NoticeId, NoticeUrgency};
use pitlane_model::seen::PortError;
use pitlane_model::settings::notice_template::{AcceptanceCheck, NoticeMethod, NoticeTemplate};
use pitlane_net::http::{HttpCallError, HttpClient};
use pitlane_ports::{CustomerChannel, Notifier};
use reqwest::header::{CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use reqwest::{Method, StatusCode, Url};
use serde_json::Value;

use super::webhook::{WebhookConfig, WebhookError, idempotency_key, webhook_client};
use crate::sent_secrets::SentSecrets;
use crate::template::{
    TemplateContext, TemplateRenderError, first_non_empty_text, non_null_value_at, scalar_to_string,
};
use crate::text::{sanitize_line, sanitize_multiline, truncate_with_marker};

/// How many incidents are closed in parallel, so that many can be closed within one delivery.
const MAX_PARALLEL_CLOSES: usize = 8;
/// The most characters kept of a service's error message.
const ERROR_TEXT_MAX: usize = 200;
/// The maximum length of a title, in bytes.
const TITLE_MAX: usize = 250;

/// A service behind a webhook, and the values that its template may use.
pub struct ServiceChannelConfig {
    /// The webhook. Its token is sent only where the template places it.
    pub webhook: WebhookConfig,
    pub template: NoticeTemplate,
    pub values: BTreeMap<String, String>,
    /// The cluster's name, if it has one.
    pub cluster: Option<String>,
    /// The URL of pitlane's web pages for this cluster, if configured.
    pub pages: Option<String>,
}

/// A channel that sends notices to one service.
pub struct ServiceChannel {
    client: HttpClient,
    webhook: Url,
    template: NoticeTemplate,
    /// The template values that are the same for every notice.
    fixed_values: BTreeMap<&'static str, TemplateValue>,
    secrets: SentSecrets,
    cluster: Option<String>,
    pages: Option<String>,
}

#[derive(Debug, thiserror::Error)]
enum ServiceChannelError {
    #[error("the notification {0}")]
    Fill(#[from] TemplateRenderError),
    #[error("{0}")]
    Setup(String),
    #[error("{service}: {failure}")]
    Call { service: String, failure: HttpCallError },
    #[error("{service} rejected it ({status}){}", format_reason_suffix(why))]
    Rejected { service: String, status: StatusCode, why: String },
}

fn format_reason_suffix(why: &str) -> String {
    if why.is_empty() { String::new() } else { format!(": {why}") }
}

impl From<ServiceChannelError> for PortError {
    fn from(error: ServiceChannelError) -> Self {
        let text = error.to_string();
        match error {
            ServiceChannelError::Fill(_) | ServiceChannelError::Setup(_) => Self::NotConfigured(text),
            ServiceChannelError::Call { failure, .. } => failure.to_port_error_for_write(text),
            ServiceChannelError::Rejected { status, .. } if is_temporary_failure(status) => Self::Unreachable(text),
            ServiceChannelError::Rejected { .. } => Self::Refused(text),
        }
    }
}

/// Whether the same request may succeed later.
pub(crate) fn is_temporary_failure(status: StatusCode) -> bool {
    status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS
}

impl ServiceChannel {
    /// # Errors
    /// The certificates are configured wrongly.
    pub fn new(config: ServiceChannelConfig) -> Result<Self, WebhookError> {
        let ServiceChannelConfig { mut webhook, template, values, cluster, pages } = config;
        let secrets = SentSecrets::new(webhook.bearer.clone()).with_keys_in_url(&webhook.url);
        let mut fixed_values = BTreeMap::from([("values", TemplateValue::from(values))]);
        if let Some(token) = webhook.bearer.take() {
            fixed_values.insert("token", TemplateValue::from(token));
        }
        let sender = cluster.as_ref().map_or("pitlane".to_owned(), |cluster| format!("pitlane {cluster}"));
        fixed_values.insert("sender", TemplateValue::from(sender));

        let client = webhook_client(&webhook)?;
        Ok(Self { client, webhook: webhook.url, template, fixed_values, secrets, cluster, pages })
    }

    /// Returns the key of a notice's incident at the service. The key includes the cluster's name, because several
    /// clusters may share one account and each numbers its cases from 1. It has no slash, because some servers refuse
    /// one in a path however it is encoded.
    fn incident_key(&self, id: &NoticeId) -> TemplateValue {
        let cluster = self.cluster.as_deref().unwrap_or_default();
        TemplateValue::from(idempotency_key(format!("{cluster}/{id}").trim_start_matches('/')).replace('/', "."))
    }

    fn template_values(&self, notice: &Notice) -> TemplateContext {
        let link = notice.link(self.pages.as_deref());
        let title = truncate_with_marker(&sanitize_line(&notice.title, usize::MAX), TITLE_MAX);
        TemplateContext::from_variables(self.fixed_values.clone())
            .with_variable(
                "body",
                TemplateValue::from(sanitize_multiline(body_without_title(&notice.body, &notice.title)).trim()),
            )
            .with_variable("title", TemplateValue::from(title))
            .with_variable("urgency", TemplateValue::from(notice.urgency.name()))
            .with_variable("at", TemplateValue::from(notice.at.to_string()))
            .with_variable("node", TemplateValue::from(Serde(&notice.node)))
            .with_variable("case", TemplateValue::from(Serde(notice.case)))
            .with_variable("link", TemplateValue::from(Serde(link)))
            .with_variable("to", TemplateValue::from(()))
            .with_variable("key", self.incident_key(&notice.id))
    }

    async fn deliver_notice(&self, notice: &Notice) -> Result<(), ServiceChannelError> {
        if self.template.downtime {
            return self.set_or_end_downtime(notice).await;
        }
        match &self.template.end {
            Some(_) if !notice.ends.is_empty() => self.close_incidents(notice, &notice.ends).await,
            _ => {
                let NoticeTemplate { method, path, body, .. } = &self.template;
                self.send_request(*method, path, body, &self.template_values(notice)).await
            }
        }
    }

    /// Closes the incidents of these notices. Services also accept closing an incident that was never opened.
    async fn close_incidents(&self, notice: &Notice, ended_ids: &[NoticeId]) -> Result<(), ServiceChannelError> {
        for some in ended_ids.chunks(MAX_PARALLEL_CLOSES) {
            let mut closing = Vec::new();
            for id in some {
                closing.push(self.close_incident(notice, id));
            }
            try_join_all(closing).await?;
        }
        Ok(())
    }

    async fn close_incident(&self, notice: &Notice, id: &NoticeId) -> Result<(), ServiceChannelError> {
        let Some(end) = &self.template.end else { return Ok(()) };
        let template_context = self.template_values(notice).with_variable("key", self.incident_key(id));
        self.send_request(end.method, &end.path, &end.body, &template_context).await
    }

    async fn send_request(
        &self,
        method: NoticeMethod,
        path: &str,
        body: &str,
        template_context: &TemplateContext,
    ) -> Result<(), ServiceChannelError> {
        let method = match method {
            NoticeMethod::POST => Method::POST,
            NoticeMethod::PUT => Method::PUT,
        };
        self.send_request_returning_response(method, path, Some(body), template_context).await.map(drop)
    }

    async fn send_request_returning_response(
        &self,
        method: Method,
        path: &str,
        body: Option<&str>,
        template_context: &TemplateContext,
    ) -> Result<Value, ServiceChannelError> {
        let body = body.map(|body| template_context.render_json(body)).transpose()?;
        if self.template.downtime && body.as_deref() == Some("null") {
            return Ok(Value::Null);
        }
        let mut headers = HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static("application/json"))]);
        for (name, text) in &self.template.headers {
            let wrong = |_| {
                ServiceChannelError::Setup(format!(
                    "the notification template's header {name} is not a valid HTTP header"
                ))
            };
            let header = name.parse::<HeaderName>().map_err(|e| wrong(e.to_string()))?;
            let text = template_context.render_text(text)?;
            if !text.is_empty() {
                let mut value: HeaderValue = text.parse().map_err(|_| wrong(String::new()))?;
                value.set_sensitive(true);
                headers.insert(header, value);
            }
        }
        let secrets = self.secrets.clone().with_keys_in_headers(&headers);

        let url = join_webhook_url(&self.webhook, &template_context.render_url(path)?);
        let mut request = self.client.build_request(method, url).headers(headers);
        if let Some(body) = body {
            request = request.body(body);
        }
        let answer = self
            .client
            .send(request)
            .await
            .map_err(|failure| ServiceChannelError::Call { service: self.template.service.clone(), failure })?;
        let status = answer.status();
        let text = String::from_utf8_lossy(answer.body());
        let response_body = serde_json::from_str(&text).unwrap_or_else(|_| Value::from(text.trim()));
        if self.is_success_response(status, &response_body) {
            return Ok(response_body);
        }
        let why = first_non_empty_text(&response_body, &self.template.why)
            .or_else(|| scalar_to_string(&response_body))
            .unwrap_or_default();
        let why = sanitize_line(&secrets.blank_in(&why), ERROR_TEXT_MAX);
        Err(ServiceChannelError::Rejected { service: self.template.service.clone(), status, why })
    }

    fn is_success_response(&self, status: StatusCode, response_body: &Value) -> bool {
        let NoticeTemplate { ok, taken, .. } = &self.template;
        let good = if ok.is_empty() { status.is_success() } else { ok.contains(&status.as_u16()) };
        let holds = |sign: &AcceptanceCheck| match (non_null_value_at(response_body, &sign.at), &sign.is) {
            (Some(Value::Bool(found)), Some(is)) => found.to_string() == *is,
            (Some(found), Some(is)) => scalar_to_string(found).as_ref() == Some(is),
            (found, None) => found.is_some(),
            (None, _) => false,
        };
        good && (taken.is_empty() || taken.iter().any(holds))
    }
}

/// Removes the title from the start of the body, because services show it separately. In a fleet, `title` begins with
/// the cluster's name, so only its end has to match.
fn body_without_title<'a>(body: &'a str, title: &str) -> &'a str {
    body.split_once("\n\n").filter(|(first, _)| title.ends_with(first)).map_or(body, |(_, rest)| rest)
}

/// Appends a path to the webhook's URL, keeping the query parameters of both.
fn join_webhook_url(webhook: &Url, path: &str) -> Url {
    let mut url = webhook.clone();
    let (path, query) = path.split_once('?').map_or((path, None), |(path, query)| (path, Some(query)));
    if !path.is_empty() {
        url.set_path(&format!("{}{path}", webhook.path().trim_end_matches('/')));
    }
    let both: Vec<&str> = webhook.query().into_iter().chain(query).collect();
    url.set_query(Some(both.join("&").as_str()).filter(|query| !query.is_empty()));
    url
}

#[async_trait]
impl Notifier for ServiceChannel {
    async fn send_notice(&self, notice: &Notice) -> Result<(), PortError> {
        Ok(self.deliver_notice(notice).await?)
    }

    /// Sends a test notice, and closes the incident that it opens.
    async fn send_test_notice(&self, notice: &Notice) -> Result<(), PortError> {
        if self.template.downtime {
            return Ok(self.test_downtime_access(notice).await?);
        }
        self.deliver_notice(notice).await?;
        Ok(self.close_incidents(notice, std::slice::from_ref(&notice.id)).await?)
    }
}

#[async_trait]
impl CustomerChannel for ServiceChannel {
    async fn send_to_address(&self, address: &str, message: &LetterMessage) -> RouteOutcome {
        let LetterMessage { id, at, summary: title, body, link, .. } = message.clone();
        let id = NoticeId(id);
        let urgency = NoticeUrgency::Tell;
        let notice = Notice {
            id,
            at,
            urgency,
            title,
            body,
            node: None,
            case: None,
            to: Vec::new(),
            ends: Vec::new(),
            links_to: None,
            downtime: None,
        };
        let to = TemplateValue::from(Serde(Some(address).filter(|address| !address.is_empty())));
        let template_context =
            self.template_values(&notice).with_variable("link", TemplateValue::from(link)).with_variable("to", to);
        let NoticeTemplate { method, path, body, .. } = &self.template;
        self.send_request(*method, path, body, &template_context).await.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_joins_the_webhook_and_its_query() {
        for (webhook, path, url) in [
            ("https://a.example", "/x/%2B?y=1", "https://a.example/x/%2B?y=1"),
            ("https://a.example/base/", "/x", "https://a.example/base/x"),
            ("https://a.example/jsm/ops/integration", "/v2/alerts", "https://a.example/jsm/ops/integration/v2/alerts"),
            ("https://a.example/in?sig=1", "", "https://a.example/in?sig=1"),
            ("https://a.example/in?sig=1", "/x?y=2", "https://a.example/in/x?sig=1&y=2"),
        ] {
            assert_eq!(join_webhook_url(&webhook.parse().expect("a URL"), path).as_str(), url);
        }
    }

    #[test]
    fn the_title_is_not_repeated_in_the_body() {
        assert_eq!(body_without_title("pve2 died\n\nLook.", "berlin: pve2 died"), "Look.");
        assert_eq!(body_without_title("Nothing to do.\n", "a test"), "Nothing to do.\n");
    }
}
