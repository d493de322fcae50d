//! The list of customers at the address of another system, such as billing. It is only read.

use std::time::Duration;

use pitlane_model::encoding;
use pitlane_model::reach::{Call, Effect, System};
use pitlane_model::seen::Trouble;
use pitlane_net::http::{Client, Login, Settings, Setup};
use pitlane_net::tls::Trust;
use reqwest::Method;

/// Below the deadline of a look.
const DEADLINE: Duration = Duration::from_secs(8);

pub struct ListServer {
    client: Client,
    url: String,
}

impl ListServer {
    /// # Errors
    /// A matter of configuration: the token or the certificates.
    pub fn new(url: String, token: Option<String>, trust: Trust, body_max: usize) -> Result<Self, Setup> {
        let settings =
            Settings { trust, login: Login::of(token), deadline: DEADLINE, body_max, ..Settings::default() };
        Ok(Self { client: Client::new(settings)?, url })
    }

    /// # Errors
    /// It does not answer, or not with a text.
    pub async fn fetch(&self) -> Result<String, Trouble> {
        let answer = self.client.send(self.client.request(Method::GET, &self.url)).await;
        let answer = answer.map_err(|failure| Trouble::Unreachable(format!("customers.url: {failure}")))?;
        if !answer.status().is_success() {
            return Err(Trouble::Refused(format!("customers.url answered {}", answer.status())));
        }
        encoding::text(answer.into_body().into())
            .map_err(|why| Trouble::Nonsense(format!("customers.url: {why}")))
    }
}

pub fn statement() -> Vec<Call> {
    vec![Call::new(
        System::CustomerList,
        Method::GET,
        "customers.url",
        Effect::Read,
        "its token, if it has one",
    )]
}
