//! One call to a ticket system, and what HTTP itself can say of it.

use std::time::Duration;

use pitlane_net::http::{Client, Settings};
use pitlane_net::tls::{OwnCertificate, Trust};
use reqwest::header::{ETAG, HeaderMap};
use reqwest::{Method, StatusCode, Url};
use serde_json::Value;

use super::error::{TicketError, short};

/// From the first packet to the last byte. Request Tracker takes up to a second for a call; the loop gives a look 11 s.
const LIMIT: Duration = Duration::from_secs(9);

pub struct Caller {
    client: Client,
    pub system: String,
}

/// An answer, whatever its status.
pub struct Answer {
    pub status: StatusCode,
    pub etag: Option<String>,
    /// Null when it was empty; `None` when it was no JSON.
    pub json: Option<Value>,
}

impl Caller {
    /// `certificate`: our own.
    ///
    /// # Errors
    /// The certificates cannot be read.
    pub fn new(system: &str, trust: Trust, certificate: Option<OwnCertificate>) -> Result<Self, TicketError> {
        let client = Client::new(Settings { trust, certificate, deadline: LIMIT, ..Settings::default() });
        let client = client.map_err(|why| TicketError::Setup(format!("{system}: {why}")))?;
        Ok(Self { client, system: system.to_owned() })
    }

    /// # Errors
    /// No answer, or one that says that nobody is at work or that we are strangers. Every other answer is returned.
    pub async fn send(
        &self,
        doing: &'static str,
        method: Method,
        url: Url,
        headers: HeaderMap,
        body: Option<String>,
    ) -> Result<Answer, TicketError> {
        let mut request = self.client.request(method, url).headers(headers);
        if let Some(body) = body {
            request = request.body(body);
        }
        let answer = self.client.send(request).await.map_err(|failure| {
            let system = self.system.clone();
            TicketError::Call { system, doing, failure }
        })?;
        let etag = answer.headers().get(ETAG).and_then(|tag| tag.to_str().ok()).map(str::to_owned);
        let json = match answer.body() {
            body if body.is_empty() => Some(Value::Null),
            body => serde_json::from_slice(body).ok(),
        };
        let answer = Answer { status: answer.status(), etag, json };
        let (system, status) = (self.system.clone(), answer.status);
        match status {
            StatusCode::UNAUTHORIZED => Err(TicketError::Unauthorised { system, status }),
            StatusCode::TOO_MANY_REQUESTS => Err(TicketError::NotAtWork { system, doing, status }),
            _ if status.is_server_error() => Err(TicketError::NotAtWork { system, doing, status }),
            _ => Ok(answer),
        }
    }

    pub fn nonsense(&self, why: impl Into<String>) -> TicketError {
        TicketError::Nonsense { system: self.system.clone(), why: why.into() }
    }
}

impl Answer {
    /// The body of a yes.
    ///
    /// # Errors
    /// It was a no, or no JSON. `words`: what the system says of a no, where that may be shown.
    pub fn yes(
        self,
        caller: &Caller,
        doing: &'static str,
        words: impl FnOnce(&Value) -> Option<String>,
    ) -> Result<Value, TicketError> {
        if !self.status.is_success() {
            let why = self.json.as_ref().and_then(words).map(|text| short(&text)).unwrap_or_default();
            return Err(TicketError::Refused {
                system: caller.system.clone(),
                doing,
                status: self.status,
                why,
            });
        }
        self.json.ok_or_else(|| caller.nonsense(format!("the answer to {doing} is no JSON")))
    }
}
