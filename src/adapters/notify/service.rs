//! A notice for a chat or a paging service, as its template says. Only the answer that the service documents as its yes counts
//! as sent: many of them refuse with a good status.
//!
//! Where notices open incidents, the notice that ends a matter closes them, and says nothing new.

use std::collections::BTreeMap;

use async_trait::async_trait;
use futures::future::try_join_all;
use minijinja::Value as Given;
use pitlane_model::customers::{Message, RouteOutcome};
use pitlane_model::notice::{Notice, NoticeId, Urgency};
use pitlane_model::notice_template::{NoticeMethod, NoticeTemplate, Taken};
use pitlane_model::seen::Trouble;
use pitlane_net::http::{Client, Failure};
use pitlane_ports::{CustomerChannel, Notifier};
use reqwest::header::{CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use reqwest::{Method, StatusCode, Url};
use serde_json::Value;

use super::webhook::{WebhookConfig, WebhookError, client, key};
use crate::template::{Fill, FillError, at, text_of, words};
use crate::text::{cut, one_line, plain};

/// Incidents that are closed beside each other, so that many of them end within one delivery.
const CLOSED_AT_ONCE: usize = 8;
/// What a service says of a no, in characters.
const WHY_MAX: usize = 200;
/// What a title may hold, in bytes.
const TITLE_MAX: usize = 250;

/// A service behind a webhook, and what its template may use.
pub struct ServiceConfig {
    /// Its token goes where the template puts it.
    pub webhook: WebhookConfig,
    pub template: NoticeTemplate,
    pub values: BTreeMap<String, String>,
    /// The cluster's name, if it has one.
    pub cluster: Option<String>,
    /// Where people reach pitlane's pages of this cluster, if that was said.
    pub pages: Option<String>,
}

/// One channel of a service.
pub struct Service {
    client: Client,
    webhook: Url,
    template: NoticeTemplate,
    /// What is the same in each notice.
    given: BTreeMap<&'static str, Given>,
    cluster: Option<String>,
    pages: Option<String>,
}

#[derive(Debug, thiserror::Error)]
enum ServiceError {
    #[error("the notice {0}")]
    Fill(#[from] FillError),
    #[error("{0}")]
    Setup(String),
    #[error("{service}: {failure}")]
    Call { service: String, failure: Failure },
    #[error("{service} did not take it ({status}){}", because(why))]
    NotTaken { service: String, status: StatusCode, why: String },
}

fn because(why: &str) -> String {
    if why.is_empty() { String::new() } else { format!(": {why}") }
}

impl From<ServiceError> for Trouble {
    fn from(error: ServiceError) -> Self {
        let text = error.to_string();
        match error {
            ServiceError::Fill(_) | ServiceError::Setup(_) => Self::NotConfigured(text),
            ServiceError::Call { failure, .. } => failure.trouble_of_order(text),
            ServiceError::NotTaken { status, .. } if not_now(status) => Self::Unreachable(text),
            ServiceError::NotTaken { .. } => Self::Refused(text),
        }
    }
}

/// The same request may be taken later.
pub fn not_now(status: StatusCode) -> bool {
    status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS
}

impl Service {
    /// # Errors
    /// A matter of configuration: the certificates.
    pub fn new(config: ServiceConfig) -> Result<Self, WebhookError> {
        let ServiceConfig { mut webhook, template, values, cluster, pages } = config;
        let mut given = BTreeMap::from([("values", Given::from(values))]);
        if let Some(token) = webhook.bearer.take() {
            given.insert("token", Given::from(token));
        }
        let sender = cluster.as_ref().map_or("pitlane".to_owned(), |cluster| format!("pitlane {cluster}"));
        given.insert("sender", Given::from(sender));
        Ok(Self { client: client(&webhook)?, webhook: webhook.url, template, given, cluster, pages })
    }

    /// Several clusters may share one account, and each of them counts its cases from 1. No slash: some servers refuse one in a
    /// path, however it is written.
    fn key(&self, id: &NoticeId) -> Given {
        let cluster = self.cluster.as_deref().unwrap_or_default();
        Given::from(key(format!("{cluster}/{id}").trim_start_matches('/')).replace('/', "."))
    }

    fn fill(&self, notice: &Notice) -> Fill {
        let link = self.pages.as_ref().map(|pages| match notice.case {
            Some(case) => format!("{pages}/cases/{case}"),
            None => format!("{pages}/"),
        });
        let title = cut(&one_line(&notice.title, usize::MAX), TITLE_MAX);
        Fill::plain(self.given.clone())
            .with("body", Given::from(plain(without_title(&notice.body, &notice.title)).trim()))
            .with("title", Given::from(title))
            .with("urgency", Given::from(notice.urgency.name()))
            .with("at", Given::from(notice.at.to_string()))
            .with("node", Given::from_serialize(&notice.node))
            .with("case", Given::from_serialize(notice.case))
            .with("link", Given::from_serialize(link))
            .with("to", Given::from(()))
            .with("key", self.key(&notice.id))
    }

    async fn deliver(&self, notice: &Notice) -> Result<(), ServiceError> {
        match &self.template.end {
            Some(_) if !notice.ends.is_empty() => self.end(notice, &notice.ends).await,
            _ => {
                let NoticeTemplate { method, path, body, .. } = &self.template;
                self.request(*method, path, body, &self.fill(notice)).await
            }
        }
    }

    /// Closes the incidents of these notices. One that was never opened is closed as well, as far as the service is concerned.
    async fn end(&self, notice: &Notice, over: &[NoticeId]) -> Result<(), ServiceError> {
        for some in over.chunks(CLOSED_AT_ONCE) {
            let mut closing = Vec::new();
            for id in some {
                closing.push(self.close(notice, id));
            }
            try_join_all(closing).await?;
        }
        Ok(())
    }

    async fn close(&self, notice: &Notice, id: &NoticeId) -> Result<(), ServiceError> {
        let Some(end) = &self.template.end else { return Ok(()) };
        let fill = self.fill(notice).with("key", self.key(id));
        self.request(end.method, &end.path, &end.body, &fill).await
    }

    async fn request(
        &self,
        method: NoticeMethod,
        path: &str,
        body: &str,
        fill: &Fill,
    ) -> Result<(), ServiceError> {
        let method = match method {
            NoticeMethod::POST => Method::POST,
            NoticeMethod::PUT => Method::PUT,
        };
        let mut headers =
            HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static("application/json"))]);
        for (name, text) in &self.template.headers {
            let wrong = |_| ServiceError::Setup(format!("the notice template's header {name} is none"));
            let (header, text) =
                (name.parse::<HeaderName>().map_err(|e| wrong(e.to_string()))?, fill.text(text)?);
            if !text.is_empty() {
                let mut value: HeaderValue = text.parse().map_err(|_| wrong(String::new()))?;
                value.set_sensitive(true);
                headers.insert(header, value);
            }
        }
        let url = below(&self.webhook, &fill.url(path)?);
        let request = self.client.request(method, url).headers(headers).body(fill.json(body)?);
        let answer = self
            .client
            .send(request)
            .await
            .map_err(|failure| ServiceError::Call { service: self.template.service.clone(), failure })?;
        let (status, text) = (answer.status(), String::from_utf8_lossy(answer.body()));
        let said = serde_json::from_str(&text).unwrap_or_else(|_| Value::from(text.trim()));
        if self.yes(status, &said) {
            return Ok(());
        }
        let why = words(&said, &self.template.why).or_else(|| text_of(&said)).unwrap_or_default();
        let service = self.template.service.clone();
        Err(ServiceError::NotTaken { service, status, why: one_line(&why, WHY_MAX) })
    }

    fn yes(&self, status: StatusCode, said: &Value) -> bool {
        let NoticeTemplate { ok, taken, .. } = &self.template;
        let good = if ok.is_empty() { status.is_success() } else { ok.contains(&status.as_u16()) };
        let holds = |sign: &Taken| match (at(said, &sign.at), &sign.is) {
            (Some(Value::Bool(found)), Some(is)) => found.to_string() == *is,
            (Some(found), Some(is)) => text_of(found).as_ref() == Some(is),
            (found, None) => found.is_some(),
            (None, _) => false,
        };
        good && (taken.is_empty() || taken.iter().any(holds))
    }
}

/// Services show the title by itself. In a fleet it has the cluster's name before it.
fn without_title<'a>(body: &'a str, title: &str) -> &'a str {
    body.split_once("\n\n").filter(|(first, _)| title.ends_with(first)).map_or(body, |(_, rest)| rest)
}

/// The address of a path below the webhook; what both ask for after a `?` stays.
fn below(webhook: &Url, path: &str) -> Url {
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
impl Notifier for Service {
    async fn send(&self, notice: &Notice) -> Result<(), Trouble> {
        Ok(self.deliver(notice).await?)
    }

    /// Leaves no incident behind.
    async fn try_out(&self, notice: &Notice) -> Result<(), Trouble> {
        self.deliver(notice).await?;
        Ok(self.end(notice, std::slice::from_ref(&notice.id)).await?)
    }
}

#[async_trait]
impl CustomerChannel for Service {
    async fn send_to(&self, address: &str, message: &Message) -> RouteOutcome {
        let Message { id, at, subject: title, body, link, .. } = message.clone();
        let (id, urgency) = (NoticeId(id), Urgency::Tell);
        let notice =
            Notice { id, at, urgency, title, body, node: None, case: None, to: Vec::new(), ends: Vec::new() };
        let to = Given::from_serialize(Some(address).filter(|address| !address.is_empty()));
        let fill = self.fill(&notice).with("link", Given::from(link)).with("to", to);
        let NoticeTemplate { method, path, body, .. } = &self.template;
        self.request(*method, path, body, &fill).await.into()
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
            ("https://a.example/in?sig=1", "", "https://a.example/in?sig=1"),
            ("https://a.example/in?sig=1", "/x?y=2", "https://a.example/in/x?sig=1&y=2"),
        ] {
            assert_eq!(below(&webhook.parse().expect("a URL"), path).as_str(), url);
        }
    }

    #[test]
    fn the_title_is_not_said_twice() {
        assert_eq!(without_title("pve2 died\n\nLook.", "berlin: pve2 died"), "Look.");
        assert_eq!(without_title("Nothing to do.\n", "a test"), "Nothing to do.\n");
    }
}
