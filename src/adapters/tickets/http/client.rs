//! Sends one templated request: logs in and runs a lookup if the template has them, sends the request, and always logs
//! out again.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use minijinja::Value as TemplateValue;
use pitlane_model::settings::ticket_template::{LookupTemplate, MethodName, RequestTemplate, TicketTemplate};
use pitlane_net::http::HttpCallError;
use reqwest::header::{ACCEPT, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use reqwest::{Method, Url};
use serde_json::Value;

use super::HttpTicketConfig;
use crate::sent_secrets::SentSecrets;
use crate::template::{TemplateContext, first_non_empty_text, non_null_value_at, scalar_to_string};
use crate::tickets::call::TicketHttpClient;
use crate::tickets::error::{TicketError, sanitize_message};

/// The most attempts to log out. A logout is retried after a connection error or if the server is unavailable.
const LOGOUT_TRIES: u32 = 5;
/// The pause between logout attempts, unless the server sent `Retry-After`.
const LOGOUT_PAUSE: Duration = Duration::from_secs(5);

pub(crate) struct TemplatedClient {
    pub http: TicketHttpClient,
    url: String,
    template: TicketTemplate,
    values: TemplateValue,
    secrets: TemplateValue,
}

impl TemplatedClient {
    pub(crate) fn new(config: HttpTicketConfig) -> Result<Self, TicketError> {
        let system = config.template.system.clone();
        if !matches!(config.url.scheme(), "http" | "https") {
            return Err(TicketError::Setup(format!("{} is no address of {system}", config.url)));
        }
        let secrets = SentSecrets::new(config.secrets.values().cloned());
        Ok(Self {
            http: TicketHttpClient::new(&system, secrets, config.trust, config.certificate, config.proxy)?,
            url: config.url.as_str().trim_end_matches('/').to_owned(),
            template: config.template,
            values: TemplateValue::from(config.values),
            secrets: TemplateValue::from(config.secrets),
        })
    }

    /// The template variables without the secrets, for text that people see.
    pub(crate) fn template_variables_without_secrets(&self) -> BTreeMap<&'static str, TemplateValue> {
        BTreeMap::from([("values", self.values.clone())])
    }

    /// Sends the request, within a login session if the template has one, and returns the response body.
    pub(crate) async fn send_in_session(
        self: &Arc<Self>,
        operation: &'static str,
        request: &RequestTemplate,
        variables: BTreeMap<&'static str, TemplateValue>,
    ) -> Result<Value, TicketError> {
        let mut all = self.template_variables_without_secrets();
        all.insert("secrets", self.secrets.clone());
        all.extend(variables);
        let context = TemplateContext::from_variables(all);
        let Some(session) = &self.template.session else {
            return self.send_request_after_optional_lookup(operation, request, context).await;
        };
        let opened = self.render_and_send("logging in", &session.open, &context, &BTreeMap::new()).await?;
        let token = non_null_value_at(&opened, &session.token)
            .and_then(scalar_to_string)
            .ok_or_else(|| self.http.bad_response_error("a login without a session"))?;
        let context = context.with_variable("session", TemplateValue::from(token));
        let login = SessionGuard { client: Arc::clone(self), context: context.clone(), open: true };
        let answer = self.send_request_after_optional_lookup(operation, request, context).await;
        login.close_session().await;
        answer
    }

    async fn log_out(&self, context: &TemplateContext) -> Result<(), TicketError> {
        let Some(close) = self.template.session.as_ref().and_then(|session| session.close.as_ref()) else {
            return Ok(());
        };
        self.render_and_send("logging out", close, context, &self.template.headers).await.map(drop)
    }

    async fn send_request_after_optional_lookup(
        &self,
        operation: &'static str,
        request: &RequestTemplate,
        context: TemplateContext,
    ) -> Result<Value, TicketError> {
        let context = match &request.first {
            None => context,
            Some(first) => {
                let found = self.fetch_lookup_value(operation, first, &context).await?;
                context.with_variable("found", TemplateValue::from(found))
            }
        };
        self.render_and_send(operation, request, &context, &self.template.headers).await
    }

    async fn fetch_lookup_value(
        &self,
        operation: &'static str,
        lookup: &LookupTemplate,
        context: &TemplateContext,
    ) -> Result<String, TicketError> {
        let wanted = context.render_text(&lookup.is)?;
        let request = RequestTemplate {
            method: MethodName::GET,
            path: lookup.path.clone(),
            headers: BTreeMap::new(),
            body: None,
            ok: Vec::new(),
            first: None,
        };
        let body = self.render_and_send(operation, &request, context, &self.template.headers).await?;
        let list = non_null_value_at(&body, &lookup.list)
            .and_then(Value::as_array)
            .ok_or_else(|| self.http.bad_response_error(format!("no list at {:?} while {operation}", lookup.list.0)))?;
        let named = |entry: &Value| non_null_value_at(entry, &lookup.by).and_then(scalar_to_string);
        let found = list.iter().find(|entry| named(entry).is_some_and(|n| n.eq_ignore_ascii_case(&wanted)));
        found.and_then(|entry| non_null_value_at(entry, &lookup.take)).and_then(scalar_to_string).ok_or_else(|| {
            let have: Vec<String> = list.iter().filter_map(named).collect();
            TicketError::NotApplied {
                system: self.http.system.clone(),
                doing: operation,
                why: format!("there is no {wanted:?} from here, only {}", sanitize_message(&have.join(", "))),
            }
        })
    }

    async fn render_and_send(
        &self,
        operation: &'static str,
        request: &RequestTemplate,
        context: &TemplateContext,
        common_headers: &BTreeMap<String, String>,
    ) -> Result<Value, TicketError> {
        let path = context.render_url(&request.path)?;
        let url: Url = format!("{}{path}", self.url)
            .parse()
            .map_err(|_| TicketError::Setup("a path of the ticket template makes no address".into()))?;
        let mut headers = HeaderMap::new();
        headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
        for (name, text) in common_headers.iter().chain(&request.headers) {
            let name: HeaderName =
                name.parse().map_err(|_| TicketError::Setup(format!("{name:?} is not a valid HTTP header name")))?;
            let mut value: HeaderValue = context
                .render_text(text)?
                .parse()
                .map_err(|_| TicketError::Setup(format!("what {name} holds is not a valid HTTP header value")))?;
            // Any header of a template may contain a secret, so mark all as sensitive.
            value.set_sensitive(true);
            headers.insert(name, value);
        }
        let body = request.body.as_deref().map(|body| context.render_json(body)).transpose()?;
        if body.is_some() {
            headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static("application/json"));
        }
        let method = match request.method {
            MethodName::GET => Method::GET,
            MethodName::POST => Method::POST,
            MethodName::PUT => Method::PUT,
            MethodName::PATCH => Method::PATCH,
            MethodName::DELETE => Method::DELETE,
        };
        let answer = self.http.send_request(operation, method, url, headers, body).await?;
        let system = self.http.system.clone();
        let status = answer.status;
        let succeeded = match request.ok.as_slice() {
            [] => status.is_success(),
            some => some.contains(&status.as_u16()),
        };
        let body = answer.json.as_ref();
        let refusal = body.and_then(|body| first_non_empty_text(body, &self.template.refusals));
        if !succeeded || refusal.is_some() {
            let why = refusal.or_else(|| body.and_then(|body| first_non_empty_text(body, &self.template.why)));
            let why = answer.quote(&why.unwrap_or_default());
            return Err(TicketError::Refused { system, doing: operation, status, why });
        }
        answer.json.ok_or_else(|| self.http.bad_response_error(format!("the answer to {operation} is not JSON")))
    }
}

/// An open session. Dropping it logs out in the background, even if the call was cancelled, because leftover sessions
/// fill the ticket system's disk.
struct SessionGuard {
    client: Arc<TemplatedClient>,
    context: TemplateContext,
    open: bool,
}

impl SessionGuard {
    async fn close_session(mut self) {
        let result = self.client.log_out(&self.context).await;
        self.open = result.is_err_and(|error| is_transient(&error));
    }
}

impl Drop for SessionGuard {
    fn drop(&mut self) {
        let Ok(runtime) = tokio::runtime::Handle::try_current() else { return };
        if !self.open {
            return;
        }
        let talk = Arc::clone(&self.client);
        let context = self.context.clone();
        runtime.spawn(async move {
            for _ in 0..LOGOUT_TRIES {
                let Err(error) = talk.log_out(&context).await else { return };
                tracing::debug!("{error}");
                if !is_transient(&error) {
                    return;
                }
                tokio::time::sleep(retry_after(&error).unwrap_or(LOGOUT_PAUSE)).await;
            }
        });
    }
}

fn is_transient(error: &TicketError) -> bool {
    matches!(error, TicketError::Call { .. } | TicketError::Unavailable { .. })
}

fn retry_after(error: &TicketError) -> Option<Duration> {
    match error {
        TicketError::Call { failure: HttpCallError::RetryAfter(wait), .. } => Some(*wait),
        _ => None,
    }
}
