//! Sets up automatic repairs by asking at the terminal: mail or chat, the listener, the source of alerts, and what pitlane
//! may do by itself. The first setup asks only what a drill needs. A later run asks everything, with the earlier answers as
//! defaults. The questions' words are in `questions`.

mod autonomy;
mod chat;
mod local_exim;
mod mail;
mod mail_proposals;
mod mail_setup;
mod network;
mod part;
mod prometheus;
mod relay;

use std::collections::BTreeMap;
use std::path::Path;

use crate::discover::DiscoveredCluster;
use mail::{MailAnswer, MailDialogue};
use mail_proposals::MailProposals;
use mail_setup::MailSections;
pub(super) use mail_setup::MailSetup;
pub(super) use network::find_public_host;
pub(super) use part::AnsweredPart;
use pitlane_config::ClusterConfig;
use pitlane_model::message::{Message, message};
use pitlane_model::text::words::format_list;
use serde_json::Value;
use tokio::net::TcpStream;

use super::config_dir::ConfigDir;
use super::file_change::parse_valid_config;
use super::questions::{CHANGE_REPAIRS, RELAY, REPAIRS};
use super::terminal::Questions;
use super::unfinished::UnfinishedRun;
use super::{monitor, parse_section_key_values};
use crate::LocalBackend;
use crate::exit::{CliError, CliExit};

/// The configuration as the program uses it, and as it is written.
pub(super) struct CurrentConfig {
    pub loaded: ClusterConfig,
    written: Value,
}

impl CurrentConfig {
    /// Returns `None` if the configuration has mistakes, or is that of a fleet.
    pub(super) fn load(file: &Path) -> Option<Self> {
        let loaded = pitlane_config::load_cluster_config(file).ok()?;
        Some(Self { loaded, written: parse_valid_config(&pitlane_files::read_text(file).ok()?)? })
    }

    pub(super) fn reaches_people(&self) -> bool {
        !self.loaded.notify.channels.is_empty() || self.loaded.tickets.is_some()
    }

    fn has_source_of_alerts(&self) -> bool {
        let rules = &self.loaded.rules;
        self.loaded.alertmanager.is_some() || rules.alert_sources.has_senders || rules.monitor.is_watching_bmcs()
    }
}

pub(super) struct RepairDialogue<'a> {
    pub config_file: &'a Path,
    pub config_dir: &'a ConfigDir,
    /// It is read again after each part.
    pub config: CurrentConfig,
    pub cluster: &'a DiscoveredCluster,
    pub script_output: &'a BTreeMap<String, String>,
    /// The options of this run have set the monitor up.
    pub has_asked_for_bmcs: bool,
    pub backend: &'a dyn LocalBackend,
    pub unfinished: &'a mut UnfinishedRun,
    pub questions: &'a mut dyn Questions,
    /// This run, or the one that it continues, has written answers.
    pub has_written: bool,
}

impl RepairDialogue<'_> {
    pub(super) async fn ask_all_parts(&mut self) -> Result<(), CliError> {
        let is_first = self.unfinished.is_first;
        let offer = if self.config.reaches_people() { &CHANGE_REPAIRS } else { &REPAIRS };
        let offer = offer.with_default(self.unfinished.was_saved());
        if !is_first && !self.questions.ask_choice(&offer, Message::new()).await {
            return Ok(());
        }
        self.unfinished.is_brief |= is_first || !self.config.reaches_people();
        let is_brief = self.unfinished.is_brief;

        self.ask_for_channel().await?;
        if is_first && !self.config.reaches_people() {
            return Ok(());
        }

        let listener = network::ask_for_listener(&self.config, self.config_dir, is_brief, self.questions).await?;
        self.save_part(listener)?;
        self.ask_for_source_of_alerts().await?;

        let mode = autonomy::ask_to_leave_observe(&self.config, self.questions).await;
        self.save_part(mode)?;
        if !is_brief {
            let autonomy = autonomy::ask_for_autonomy(&self.config, self.cluster, self.questions).await;
            self.save_part(autonomy)?;
        }
        Ok(())
    }

    fn save_part(&mut self, part: AnsweredPart) -> Result<(), CliError> {
        let show_lines = |lines| {
            if !self.unfinished.is_first {
                self.questions.print_line(lines);
            }
        };
        if !part.save(self.config_file, self.config_dir, show_lines)? {
            return Ok(());
        }

        self.has_written = true;
        self.unfinished.save()?;
        self.config = CurrentConfig::load(self.config_file).ok_or_else(|| {
            let text = message!("the configuration has a mistake now; [pitlane config check] shows it");
            CliError::new(CliExit::Failed, text)
        })?;
        Ok(())
    }

    async fn ask_for_channel(&mut self) -> Result<(), CliError> {
        self.questions.explain(&RELAY);
        let channels = &self.config.loaded.notify.channels;
        if !channels.is_empty() {
            self.questions
                .print_line(message!("Your channels are {}. Each of them stays.", format_list(channels.keys())));
        }
        if self.unfinished.mail.is_some() {
            self.questions.print_line("The defaults are the answers of the run that was interrupted.".into());
        }

        let part = loop {
            let sections = MailSections::from_config(&self.config);
            match self.ask_for_mail(&sections).await? {
                MailAnswer::Mail(setup) => break sections.to_part(&setup, &self.config),
                MailAnswer::Webhook(url) => {
                    match chat::test_chat(&url, &self.config, self.backend, self.questions).await? {
                        Ok(part) => break part,
                        Err(why) => self.questions.object(&why),
                    }
                }
                MailAnswer::None if self.config.reaches_people() => {
                    self.questions.print_line("The channels and the ticket system in the configuration stay.".into());
                    break AnsweredPart::default();
                }
                MailAnswer::None => {
                    self.questions
                        .print_line("For pagers and ticket systems: docs/integrations/notifications.md".into());
                    break AnsweredPart::default();
                }
            }
        };

        self.save_part(part)?;
        if self.unfinished.mail.take().is_some() {
            self.unfinished.save()?;
        }
        Ok(())
    }

    async fn ask_for_mail(&mut self, sections: &MailSections) -> Result<MailAnswer, CliError> {
        let mut proposals = MailProposals::from_proxmox(&parse_section_key_values(self.script_output, "mail"));
        if self.config.reaches_people() {
            proposals.relay = Some(super::questions::NONE.to_owned());
        } else if proposals.relay.is_none() && TcpStream::connect("127.0.0.1:25").await.is_ok() {
            proposals.relay = Some("127.0.0.1".to_owned());
        }

        let backend = self.backend;
        let tester = async |mut mail, test| {
            sections.apply_handwritten_settings(&mut mail);
            backend.test_mail_settings(&mail, test).await?;
            local_exim::ensure_exim_can_deliver(&mail, test).await
        };
        let earlier = self.unfinished.mail.clone().or_else(|| sections.earlier.clone());
        MailDialogue::new(earlier, proposals, &tester, self.unfinished, self.questions)
            .ask(sections.asks_technicians)
            .await
    }

    async fn ask_for_source_of_alerts(&mut self) -> Result<(), CliError> {
        if !self.unfinished.is_brief || !self.config.has_source_of_alerts() {
            let monitoring = prometheus::ask_for_prometheus(&self.config, self.backend, self.questions).await?;
            self.save_part(monitoring)?;
        }
        if !self.config.has_source_of_alerts() && !self.has_asked_for_bmcs {
            let bmcs = monitor::ask_for_bmc_addresses(
                &Vec::from_iter(self.cluster.nodes.keys()),
                self.backend,
                self.unfinished,
                self.questions,
            )
            .await?;
            self.save_part(bmcs)?;
        }
        Ok(())
    }
}
