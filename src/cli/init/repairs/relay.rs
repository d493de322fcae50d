//! Finds the port and the encryption with which a mail relay works.

use std::net::{IpAddr, SocketAddr};

use futures::StreamExt as _;
use futures::stream::FuturesOrdered;
use pitlane_config::is_dns_name;
use pitlane_model::message::{Message, message};
use pitlane_model::settings::mail::{MailTest, MailTestFailure, MailTls};

use super::mail::{MailSetup, MailTester};
use crate::init::questions::{RELAY_CERTIFICATE, RELAY_UNENCRYPTED};
use crate::init::terminal::Questions;

#[derive(Clone, Default)]
pub(super) struct Relay {
    pub host: String,
    pub port: u16,
    pub tls: MailTls,
    pub fingerprint: Option<String>,
}

/// Takes the safest way that works. Less than a trusted certificate needs a yes, except on this host.
pub(super) async fn find_relay(
    typed: &str,
    tester: &impl MailTester,
    questions: &mut dyn Questions,
) -> Result<Relay, String> {
    let (host, port) = parse_host_and_port(typed).ok_or("write a name such as mail.example.org, or NAME:PORT")?;
    let test = async |(port, tls)| {
        let relay = Relay { host: host.clone(), port, tls, fingerprint: None };
        let setup = MailSetup { relay: relay.clone(), ..MailSetup::default() };
        // A server that insists on STARTTLS says so only when it gets a sender.
        (relay, setup.test(MailTest::Sender, &[], tester).await)
    };
    let mut results: FuturesOrdered<_> = list_ways_to_connect(&host, port).into_iter().map(test).collect();

    let mut untrusted = None;
    let mut failures = Vec::new();
    while let Some((relay, result)) = results.next().await {
        match result {
            Err(MailTestFailure::UntrustedCertificate(fingerprint)) => {
                untrusted.get_or_insert(Relay { fingerprint: Some(fingerprint), ..relay });
            }
            Err(MailTestFailure::Server(why)) => failures.push((relay.port, why)),
            Err(MailTestFailure::NoStartTls) => {}
            _ if relay.tls != MailTls::Unencrypted => return Ok(relay),
            _ if untrusted.is_some() => {}
            _ if questions.ask_choice(&RELAY_UNENCRYPTED, Message::new()).await => return Ok(relay),
            _ => return Err("it offers no encryption".to_owned()),
        }
    }

    let relay = untrusted.ok_or_else(|| describe_failures(failures))?;
    let fingerprint = message!("  {}", relay.fingerprint.as_deref().unwrap_or_default());
    let is_trusted = questions.ask_choice(&RELAY_CERTIFICATE, fingerprint).await;
    is_trusted.then_some(relay).ok_or_else(|| "its certificate is not trusted".to_owned())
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
