//! What `init` proposes for the mail settings: the earlier answers, or else the settings of Proxmox.

use std::collections::BTreeMap;

use pitlane_config::parse_mail_address;
use pitlane_model::settings::mail::MailTls;

use super::MailSetup;
use super::relay::{Relay, parse_host_and_port};

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct MailProposals {
    pub relay: Option<String>,
    pub user: Option<String>,
    pub sender: Option<String>,
    pub notified: Option<String>,
    pub technicians: Option<String>,
}

impl MailProposals {
    pub(super) fn with_earlier_answers(self, earlier: &MailSetup) -> Self {
        let Relay { host, port, .. } = &earlier.relay;
        let join = |addresses: &[String]| Some(addresses.join(", ")).filter(|text| !text.is_empty());
        Self {
            relay: Some(if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }),
            user: earlier.login.as_ref().map(|login| login.user.clone()),
            sender: Some(earlier.sender.clone()).filter(|sender| !sender.is_empty()).or(self.sender),
            notified: join(&earlier.notified).or(self.notified),
            technicians: join(&earlier.technicians),
        }
    }

    /// `reported` is the section `mail` of the setup script: root's address, the first SMTP target of the notifications,
    /// and Postfix's relay.
    pub(super) fn from_proxmox(reported: &BTreeMap<String, String>) -> Self {
        let get = |key: &str| reported.get(key).filter(|value| !value.is_empty()).cloned();
        // Proxmox's installer proposes an address in `example.invalid`.
        let get_address =
            |key| get(key).filter(|address| parse_mail_address(address).is_ok() && !address.ends_with(".invalid"));

        let port = get("port").map(|port| format!(":{port}")).unwrap_or_default();
        let relay = get("server").map(|server| server + &port).or_else(|| get("relayhost"));
        // The node's loopback is not this host's.
        let is_usable =
            |relay: &String| parse_host_and_port(relay).is_some_and(|(host, _)| !MailTls::is_loopback_host(&host));
        Self {
            relay: relay.filter(is_usable),
            user: get("username"),
            sender: get_address("from-address"),
            notified: get_address("root"),
            technicians: None,
        }
    }

    /// Many relays take mail only from the address with which one logs in.
    pub(super) fn propose_sender(&self) -> Option<String> {
        let login = self.user.clone().filter(|user| parse_mail_address(user).is_ok());
        let in_own_domain = || Some(format!("pitlane@{}", self.notified.as_ref()?.rsplit_once('@')?.1));
        self.sender.clone().or(login).or_else(in_own_domain)
    }

    pub(super) fn propose_technicians(&self) -> Option<String> {
        self.technicians.clone().or_else(|| self.notified.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn propose(reported: &[(&str, &str)]) -> MailProposals {
        MailProposals::from_proxmox(&reported.iter().map(|&(key, value)| (key.into(), value.into())).collect())
    }

    #[test]
    fn an_smtp_target_comes_before_postfix() {
        let postfix = [("relayhost", "[relay.example.org]:25")];
        let target = [("server", "mail.example.org"), ("port", "587"), ("username", "pve@example.org")];

        assert_eq!(propose(&postfix).relay.as_deref(), Some("[relay.example.org]:25"));
        let both = propose(&[&postfix[..], &target].concat());
        assert_eq!(both.relay.as_deref(), Some("mail.example.org:587"));
        assert_eq!(both.propose_sender().as_deref(), Some("pve@example.org"));
    }

    #[test]
    fn what_cannot_work_here_is_not_proposed() {
        let reported = [("root", "mail@example.invalid"), ("server", "127.0.0.1"), ("relayhost", "")];
        assert_eq!(propose(&reported), MailProposals::default());
    }
}
