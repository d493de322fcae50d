//! The node to which `init` logs in as root, as the user wrote it.

use std::fmt;

use pitlane_model::message::message;

use super::usage_error;
use crate::exit::CliError;
use crate::proxmox_section::API_PORT;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct RootLogin<'a> {
    /// An address, a name, or an alias of the user's SSH configuration.
    pub host: &'a str,
    pub port: Option<u16>,
}

impl<'a> RootLogin<'a> {
    /// Reads `HOST`, `HOST:PORT` or `[ADDRESS]:PORT`, each with or without `root@`.
    pub(super) fn parse(text: &'a str) -> Result<Self, CliError> {
        let (scheme, rest) = text.split_once("://").unwrap_or(("", text));
        let (user, target) = rest.split_once('@').unwrap_or(("root", rest));
        let (host, written_port) = split_host_and_port(target.split('/').next().unwrap_or(target));

        // An address that was copied from the browser has the port of the web interface.
        let is_ssh_port = |port: &u16| ![0, API_PORT].contains(port) && !scheme.contains("http");
        let port = written_port.and_then(|port| port.parse().ok()).filter(is_ssh_port);
        let login = Self { host: if host.is_empty() { "NODE" } else { host }, port };
        let meant = login.to_string();

        if user != "root" {
            return Err(usage_error(message!("it needs a login as root: [pitlane init {meant}]")));
        }
        if text.contains('/') || host.is_empty() || written_port.is_some() && port.is_none() {
            return Err(usage_error(message!(
                "write the node as ssh knows it, with no port but that of SSH: [pitlane init {meant}]"
            )));
        }
        Ok(login)
    }
}

fn split_host_and_port(target: &str) -> (&str, Option<&str>) {
    if let Some((address, rest)) = target.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        return (address, (!rest.is_empty()).then(|| rest.trim_start_matches(':')));
    }
    match target.split_once(':') {
        Some((host, port)) if !port.contains(':') => (host, Some(port)),
        _ => (target, None),
    }
}

impl fmt::Display for RootLogin<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let host = self.host;
        match self.port {
            Some(port) if host.contains(':') => write!(f, "root@[{host}]:{port}"),
            Some(port) => write!(f, "root@{host}:{port}"),
            None => write!(f, "root@{host}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::RootLogin;

    #[test]
    fn a_node_is_written_as_ssh_knows_it_with_or_without_a_port() {
        for (text, host, port) in [
            ("root@192.0.2.11", "192.0.2.11", None),
            ("pve1", "pve1", None),
            ("root@pve1.example.org:2222", "pve1.example.org", Some(2222)),
            ("2001:db8::1", "2001:db8::1", None),
            ("root@2001:db8::1:22", "2001:db8::1:22", None),
            ("root@[2001:db8::1]", "2001:db8::1", None),
            ("root@[2001:db8::1]:2222", "2001:db8::1", Some(2222)),
        ] {
            assert_eq!(RootLogin::parse(text), Ok(RootLogin { host, port }));
        }
    }

    #[test]
    fn anything_else_is_answered_with_the_command_that_was_meant() {
        for (wrong, meant) in [
            ("admin@192.0.2.11", "192.0.2.11"),
            ("admin@pve1:2222", "pve1:2222"),
            ("ssh://root@pve1:2222", "pve1:2222"),
            ("https://192.0.2.11:8006", "192.0.2.11"),
            ("https://192.0.2.11:443/", "192.0.2.11"),
            ("192.0.2.11:8006", "192.0.2.11"),
            ("pve1:0", "pve1"),
            ("pve1:65536", "pve1"),
            ("root@", "NODE"),
        ] {
            let told = RootLogin::parse(wrong).expect_err(wrong).text;
            assert!(told.ends_with(&format!("pitlane init root@{meant}")), "{told}");
        }
    }
}
