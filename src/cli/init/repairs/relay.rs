//! Finds the port and the encryption with which a mail relay works.

use std::fmt;
use std::net::{IpAddr, SocketAddr};

use futures::StreamExt as _;
use futures::stream::FuturesOrdered;
use pitlane_config::is_dns_name;
use pitlane_model::certificate_pin::is_too_short_for_pin;
use pitlane_model::message::{Message, message};
use pitlane_model::settings::mail::{MailTestFailure, MailTls};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use crate::init::questions::{RELAY_CERTIFICATE, RELAY_UNENCRYPTED};
use crate::init::terminal::Questions;

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Relay {
    pub host: String,
    pub port: u16,
    pub tls: MailTls,
    pub fingerprint: Option<String>,
}

impl fmt::Display for Relay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let encryption = match self.tls {
            MailTls::Starttls => "with STARTTLS",
            MailTls::Tls => "with TLS",
            MailTls::None | MailTls::Unencrypted => "without encryption",
        };
        write!(f, "port {} of {}, {encryption}", self.port, self.host)
    }
}

/// Takes the safest way that passes `probe`. Less than a trusted certificate needs a yes, except on this host, and except
/// for what the person has agreed to in `earlier`.
pub(super) async fn find_relay(
    host: &str,
    port: Option<u16>,
    earlier: &Relay,
    probe: impl AsyncFn(Relay) -> Result<(), MailTestFailure>,
    questions: &mut dyn Questions,
) -> Result<Relay, String> {
    let test = async |(port, tls)| {
        let relay = Relay { host: host.to_owned(), port, tls, fingerprint: None };
        (relay.clone(), probe(relay).await)
    };
    let mut results: FuturesOrdered<_> = list_ways_to_connect(host, port).into_iter().map(test).collect();

    let mut untrusted = Vec::new();
    let mut unencrypted = None;
    let mut failures = Vec::new();
    while let Some((relay, result)) = results.next().await {
        match result {
            Ok(()) if relay.tls == MailTls::Unencrypted => unencrypted = Some(relay),
            Ok(()) => return Ok(relay),
            Err(MailTestFailure::UntrustedCertificate { fingerprint, expires_at }) => {
                untrusted.push((Relay { fingerprint: Some(fingerprint), ..relay }, expires_at));
            }
            Err(MailTestFailure::NoStartTls) => {}
            Err(why) => failures.push((relay.port, why.to_string())),
        }
    }

    let mut objection = None;
    for (relay, expires_at) in untrusted {
        let Some(end) = expires_at.filter(|end| !is_too_short_for_pin(*end, Time::now())) else {
            objection = Some(describe_short_certificate(expires_at));
            continue;
        };
        if let Err(why) = probe(relay.clone()).await {
            failures.push((relay.port, why.to_string()));
            continue;
        }

        let fingerprint = relay.fingerprint.as_deref().unwrap_or_default();
        let detail = message!("  {fingerprint}\nand ends on {}.", format_day(end));
        if relay.fingerprint == earlier.fingerprint || questions.ask_choice(&RELAY_CERTIFICATE, detail).await {
            return Ok(relay);
        }
        objection = Some("its certificate is not trusted".to_owned());
        break;
    }

    let Some(relay) = unencrypted else { return Err(objection.unwrap_or_else(|| describe_failures(failures))) };
    if relay == *earlier {
        return Ok(relay);
    }
    if let Some(why) = &objection {
        questions.print_line(message!("Encryption cannot be used: {why}."));
    }
    let is_agreed = questions.ask_choice(&RELAY_UNENCRYPTED, Message::new()).await;
    is_agreed.then_some(relay).ok_or_else(|| "it has no encryption that pitlane can use".to_owned())
}

fn describe_short_certificate(expires_at: Option<Time>) -> String {
    let end = expires_at.map_or_else(|| "changes".to_owned(), |end| format!("ends on {}", format_day(end)));
    format!(
        "no authority vouches for its certificate, which {end}, and no mail would leave after its renewal. Give the relay \
         a certificate that lasts; Debian's Exim makes a new one every hour unless it has one"
    )
}

fn format_day(at: Time) -> String {
    at.strftime("%Y-%m-%d").to_string()
}

/// A reason that all ports share, such as an unknown name, is given once.
fn describe_failures(mut failures: Vec<(u16, String)>) -> String {
    failures.dedup();
    if let [(_, first), _, ..] = failures.as_slice()
        && failures.iter().all(|(_, why)| why == first)
    {
        return first.clone();
    }
    failures.iter().map(|(port, why)| format!("port {port}: {why}")).collect::<Vec<_>>().join("; ")
}

/// The preferred way comes first.
fn list_ways_to_connect(host: &str, port: Option<u16>) -> Vec<(u16, MailTls)> {
    use MailTls::{Starttls, Tls, Unencrypted};

    let ways = if MailTls::is_loopback_host(host) {
        [(25, MailTls::None), (587, Starttls), (465, Tls), (25, Starttls)]
    } else {
        [(587, Starttls), (465, Tls), (25, Starttls), (25, Unencrypted)]
    };
    match port {
        None => ways.into(),
        Some(465) => vec![(465, Tls)],
        Some(port) => ways.into_iter().filter(|way| *way != (25, Starttls)).map(|(_, tls)| (port, tls)).collect(),
    }
}

/// Also reads Postfix's `[HOST]:PORT`.
pub(super) fn parse_host_and_port(typed: &str) -> Option<(String, Option<u16>)> {
    if let Ok(address) = typed.parse::<SocketAddr>() {
        return Some((address.ip().to_string(), Some(address.port())));
    }
    let text = typed.replace(['[', ']'], "").to_lowercase();
    if text.parse::<IpAddr>().is_ok() {
        return Some((text, None));
    }

    let (host, port) = match text.split_once(':') {
        Some((host, port)) => (host, Some(port.parse().ok()?)),
        None => (text.as_str(), None),
    };
    (is_dns_name(host) || host.parse::<IpAddr>().is_ok()).then(|| (host.to_owned(), port))
}

#[cfg(test)]
mod tests {
    use super::{describe_failures, parse_host_and_port};

    #[test]
    fn a_reason_that_all_ports_share_is_given_once() {
        let describe =
            |reasons: [&str; 2]| describe_failures([587, 25].into_iter().zip(reasons.map(String::from)).collect());

        assert_eq!(describe(["unknown name", "unknown name"]), "unknown name");
        assert_eq!(describe(["refused", "no answer"]), "port 587: refused; port 25: no answer");
    }

    #[test]
    fn a_host_is_read_as_people_and_postfix_write_it() {
        for (typed, expected) in [
            ("Mail.example.org", Some(("mail.example.org", None))),
            ("[mail.example.org]:587", Some(("mail.example.org", Some(587)))),
            ("[192.0.2.25]:25", Some(("192.0.2.25", Some(25)))),
            ("2001:db8::25", Some(("2001:db8::25", None))),
            ("[2001:db8::25]:465", Some(("2001:db8::25", Some(465)))),
            ("mail.example.org:smtp", None),
            ("ann@example.org", None),
        ] {
            assert_eq!(parse_host_and_port(typed), expected.map(|(host, port)| (host.to_owned(), port)), "{typed}");
        }
    }
}
