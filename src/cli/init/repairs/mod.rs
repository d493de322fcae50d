//! Sets up automatic repairs by asking at the terminal: mail, the listener, the source of alerts, and what a failed fan
//! may cause. It asks only for what the configuration lacks. The questions' words are in `questions`.

mod mail;
mod mail_proposals;
mod network;
mod prometheus;
mod relay;

use std::collections::BTreeMap;
use std::fmt;

use mail::{MailQuestion, MailSetup};
use mail_proposals::MailProposals;
use network::NetworkSetup;
use pitlane_config::{ClusterConfig, format_yaml_entry};
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::rules::{AutomationMode, DeclaredLocation};
use prometheus::PrometheusSetup;
use serde_json::{Value, json};
use tokio::net::TcpStream;

use super::config_additions::{FileChange, Setting};
use super::config_dir::ConfigDir;
use super::questions::{FAN_ACTS, REPAIRS, REPAIRS_LATER};
use super::terminal::{Questions, TerminalQuestions};
use super::{monitor, parse_section_key_values, runs_on};
use crate::LocalBackend;
use crate::discover::ExistingSetup;
use crate::exit::CliError;

const FAN_POLICY: &str = "fan";
const CHANNEL: &str = "mail";

/// The answers. What is `None` was declined, or is in the configuration already.
#[derive(Clone, Default)]
pub(crate) struct RepairSetup {
    mail: Option<MailSetup>,
    network: Option<NetworkSetup>,
    prometheus: Option<PrometheusSetup>,
    /// Set if a failed fan is to drain its node without an approval.
    fan_policy: Option<FileChange>,
    /// The configuration's mode, if it has to allow more.
    mode: Option<AutomationMode>,
}

/// It holds secrets.
impl fmt::Debug for RepairSetup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RepairSetup").finish_non_exhaustive()
    }
}

pub(super) struct RepairDialogue<'a> {
    /// The configuration in force.
    pub config: &'a ClusterConfig,
    pub config_dir: &'a ConfigDir,
    pub is_new_config: bool,
    pub members: &'a [&'a NodeName],
    pub script_output: &'a BTreeMap<String, String>,
    pub backend: &'a dyn LocalBackend,
}

impl RepairDialogue<'_> {
    /// Adds the answers to `setup`, unless nothing is missing or the person says no.
    pub(super) async fn offer_repairs(&self, setup: &mut ExistingSetup) -> Result<(), CliError> {
        let config = self.config;
        let questions = &mut TerminalQuestions;
        let offer = if self.is_new_config { &REPAIRS } else { &REPAIRS_LATER };
        let lacks_something = !self.list_missing_recipients().is_empty() || config.http.public_url.is_none();
        if !lacks_something || !questions.ask_choice(offer, Message::new()).await {
            return Ok(());
        }

        let mut repairs = RepairSetup { mail: self.ask_for_mail(questions).await?, ..RepairSetup::default() };
        if config.http.public_url.is_none() {
            repairs.network = network::ask_for_listener(config, self.config_dir, questions).await?;
        }
        if config.prometheus.is_none() && config.alertmanager.is_none() {
            repairs.prometheus = prometheus::ask_for_prometheus(config, self.backend, questions).await?;
        }
        if repairs.prometheus.is_none() && setup.monitor.is_none() && !self.has_source_of_alerts() {
            setup.monitor = monitor::ask_for_bmc_addresses(self.members, self.backend).await?;
        }

        repairs.fan_policy = self.ask_whether_fan_acts(&mut setup.runs_on, questions).await;
        let needed = if repairs.fan_policy.is_some() { AutomationMode::Act } else { AutomationMode::Approve };
        repairs.mode = (config.mode < needed).then_some(needed);
        setup.repairs = Some(repairs);
        Ok(())
    }

    fn list_missing_recipients(&self) -> Vec<MailQuestion> {
        let notified = self.config.notify.channels.is_empty().then_some(MailQuestion::Notified);
        notified.into_iter().chain(self.config.tickets.is_none().then_some(MailQuestion::Technicians)).collect()
    }

    fn has_source_of_alerts(&self) -> bool {
        let rules = &self.config.rules;
        self.config.alertmanager.is_some() || rules.alert_sources.has_senders || rules.monitor.is_watching_bmcs()
    }

    async fn ask_for_mail(&self, questions: &mut dyn Questions) -> Result<Option<MailSetup>, CliError> {
        let recipients = self.list_missing_recipients();
        if recipients.is_empty() {
            return Ok(None);
        }

        let of_channels = self.config.notify.channels.values().filter_map(|channel| channel.smtp.as_ref());
        let configured =
            of_channels.chain(self.config.tickets.iter().filter_map(|tickets| tickets.smtp.as_ref())).next();
        let mut proposals = match configured {
            Some(mail) => MailProposals::from_settings(mail),
            None => MailProposals::from_proxmox(&parse_section_key_values(self.script_output, "mail")),
        };
        if proposals.relay.is_none() && TcpStream::connect("127.0.0.1:25").await.is_ok() {
            proposals.relay = Some("127.0.0.1".to_owned());
        }

        let tester = async |mail, test| self.backend.test_mail_settings(&mail, test).await;
        let setup = mail::ask_for_mail(&recipients, proposals, &tester, questions).await?;
        if setup.is_none() {
            questions.print_line(
                "For chat, pagers and ticket systems: docs/integrations/notifications.md, docs/integrations/ticket-systems.md"
                    .into(),
            );
        }
        Ok(setup)
    }

    /// Returns the change to the fan's policy. It asks nothing if the policy acts already, or is not in its usual file.
    async fn ask_whether_fan_acts(
        &self,
        runs_on: &mut DeclaredLocation,
        questions: &mut dyn Questions,
    ) -> Option<FileChange> {
        let rules = &self.config.rules;
        let policy = rules.find_policy(&FAN_POLICY.into())?;
        let file = self.config.file.policies.as_ref()?.join(format!("{FAN_POLICY}.yaml"));
        let change = FileChange::to_set(&file, &["respond", "mode"], &json!(AutomationMode::Act))?;
        if rules.effective_mode(policy) == AutomationMode::Act || !questions.ask_choice(&FAN_ACTS, Message::new()).await
        {
            return None;
        }

        if *runs_on == DeclaredLocation::Unset {
            *runs_on = runs_on::ask_for_own_location(self.members).await;
        }
        if *runs_on == DeclaredLocation::Unset {
            questions.print_line(message!("pitlane will ask first, because it might otherwise drain its own host."));
            return None;
        }
        Some(change)
    }
}

impl RepairSetup {
    pub(crate) fn mode(&self) -> Option<AutomationMode> {
        self.mode
    }

    pub(super) fn fan_policy(&self) -> Option<&FileChange> {
        self.fan_policy.as_ref()
    }

    pub(crate) fn has_prometheus(&self) -> bool {
        self.prometheus.is_some()
    }

    /// The settings in which an existing configuration follows the answers.
    pub(super) fn list_settings(&self) -> Vec<Setting> {
        let added = ["notify.channels.mail", "notify.page", "notify.tell", "tickets", "prometheus", "alertmanager"];
        let mut settings: Vec<Setting> = added.map(Setting::Added).into();
        settings.extend(self.mode.map(|_| Setting::Replaced("mode")));
        if self.network.is_some() {
            settings.extend([
                Setting::Replaced("http.listen"),
                Setting::Added("http.tls"),
                Setting::Added("http.public_url"),
            ]);
        }
        settings
    }

    pub(super) fn write_secret_files(&self, config_dir: &ConfigDir) -> Result<(), CliError> {
        if let Some(login) = self.mail.as_ref().and_then(|mail| mail.login.as_ref()) {
            config_dir.write_file(mail::PASSWORD_FILE, &format!("{}\n", login.password), true)?;
        }
        if let Some(certificate) = self.network.as_ref().and_then(|network| network.certificate.as_ref()) {
            config_dir.write_file(network::KEY_FILE, &certificate.key, true)?;
            config_dir.write_file(network::CERTIFICATE_FILE, &certificate.chain, false)?;
        }
        Ok(())
    }

    /// The lines of the sections `prometheus`, `alertmanager`, `notify` and `tickets`.
    pub(crate) fn render_config_lines(&self) -> Vec<String> {
        let mut sections: Vec<(&str, Value)> = Vec::new();
        if let Some(PrometheusSetup { prometheus, alertmanager }) = self.prometheus.clone() {
            sections.extend([("prometheus", prometheus), ("alertmanager", alertmanager)]);
        }
        if let Some(mail) = self.mail.as_ref().filter(|mail| !mail.notified.is_empty()) {
            let channels = json!({CHANNEL: {"smtp": mail.to_section(&mail.notified)}});
            sections.push(("notify", json!({"channels": channels, "page": [CHANNEL], "tell": [CHANNEL]})));
        }
        if let Some(mail) = self.mail.as_ref().filter(|mail| !mail.technicians.is_empty()) {
            sections.push(("tickets", json!({"kind": "mail", "smtp": mail.to_section(&mail.technicians)})));
        }
        sections.iter().flat_map(|(key, section)| format_yaml_entry(key, section)).collect()
    }

    /// The lines inside the section `http` that say where it listens, or `None` for loopback.
    pub(crate) fn render_listener_lines(&self) -> Option<Vec<String>> {
        let network = self.network.as_ref()?;
        let tls = json!({"cert": network::CERTIFICATE_FILE, "key": network::KEY_FILE});

        let mut entries = vec![("listen", json!(network.listen.to_string()))];
        entries.extend(network.certificate.as_ref().map(|_| ("tls", tls)));
        entries.push(("public_url", json!(network.public_url)));
        Some(entries.iter().flat_map(|(key, value)| format_yaml_entry(key, value)).collect())
    }
}
