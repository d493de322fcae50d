//! The answers about mail, and the sections of the configuration that they come from and go to.

use crate::init::file_change::SettingChange;
use pitlane_config::{MailSettings, TicketKind};
use pitlane_model::settings::mail::{MailLogin, MailTest, MailTestFailure};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::relay::Relay;
use super::{AnsweredPart, CurrentConfig};
use crate::init::unfinished::Account;

pub(super) const PASSWORD_FILE: &str = "secrets/mail";
const CHANNEL: &str = "mail";
/// Stands in for the addresses that have not been asked yet.
const PLACEHOLDER_ADDRESS: &str = "pitlane@example.org";

pub(super) trait MailTester: AsyncFn(MailSettings, MailTest) -> Result<(), MailTestFailure> {}
impl<T: AsyncFn(MailSettings, MailTest) -> Result<(), MailTestFailure>> MailTester for T {}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(in crate::init) struct MailSetup {
    pub(super) relay: Relay,
    pub(super) login: Option<Account>,
    pub(super) sender: String,
    pub(super) notified: Vec<String>,
    /// Empty if no ticket goes through this relay.
    pub(super) technicians: Vec<String>,
}

impl MailSetup {
    /// The section `smtp` for these recipients.
    pub(super) fn to_section(&self, recipients: &[String]) -> Value {
        let Relay { host, port, tls, fingerprint } = &self.relay;
        let mut section = json!({"host": host, "port": port, "tls": tls});
        if let Some(fingerprint) = fingerprint {
            section["fingerprint"] = json!(fingerprint);
        }
        if let Some(login) = &self.login {
            section["user"] = json!(login.user);
            section["password_file"] = json!(PASSWORD_FILE);
        }
        section["from"] = json!(self.sender);
        section["to"] = json!(recipients);
        section
    }

    pub(super) async fn test(
        &self,
        test: MailTest,
        recipients: &[String],
        tester: &impl MailTester,
    ) -> Result<(), MailTestFailure> {
        let mut section = self.to_section(recipients);
        if self.sender.is_empty() {
            section["from"] = json!(PLACEHOLDER_ADDRESS);
        }
        if recipients.is_empty() {
            section["to"] = json!([PLACEHOLDER_ADDRESS]);
        }
        // Loaded settings hold a file's contents in place of its name.
        if let Some(login) = &self.login {
            section["password_file"] = json!(login.password);
        }

        let settings = serde_json::from_value(section).map_err(|why| MailTestFailure::Server(why.to_string()))?;
        tester(settings, test).await
    }
}

/// The first channel that sends mail, and the tickets if they use the same relay and login. A login by token is none of
/// `init`'s, so such a section stays as it is.
pub(super) struct MailSections {
    channel: Option<String>,
    /// The settings of one of them.
    settings: Option<MailSettings>,
    pub earlier: Option<MailSetup>,
    pub asks_technicians: bool,
}

impl MailSections {
    pub(super) fn from_config(config: &CurrentConfig) -> Self {
        let is_ours = |mail: &&MailSettings| !matches!(mail.to_login(), Some(MailLogin::TokenFile { .. }));
        let mut channels = config.loaded.notify.channels.iter();
        let channel =
            channels.find_map(|(name, channel)| Some((name.to_string(), channel.smtp.as_ref().filter(is_ours)?)));
        let of_channel = channel.as_ref().map(|(_, mail)| *mail);

        let tickets = config.loaded.tickets.as_ref();
        let of_tickets =
            tickets.filter(|tickets| tickets.kind == TicketKind::Mail).and_then(|tickets| tickets.smtp.as_ref());
        let of_tickets = of_tickets.filter(is_ours).filter(|mail| {
            of_channel.is_none_or(|other| mail.host == other.host && read_login(mail) == read_login(other))
        });

        let settings = of_channel.or(of_tickets);
        let earlier = settings.map(|mail| MailSetup {
            relay: Relay {
                host: mail.host.clone(),
                port: mail.port(),
                tls: mail.tls,
                fingerprint: mail.fingerprint.clone(),
            },
            login: read_login(mail),
            sender: mail.from.clone(),
            notified: of_channel.map(|mail| mail.to.clone()).unwrap_or_default(),
            technicians: of_tickets.map(|mail| mail.to.clone()).unwrap_or_default(),
        });
        let asks_technicians = tickets.is_none() || of_tickets.is_some();
        Self { channel: channel.map(|(name, _)| name), settings: settings.cloned(), earlier, asks_technicians }
    }

    /// These settings stay in the file, so a test must use them.
    pub(super) fn apply_handwritten_settings(&self, mail: &mut MailSettings) {
        if let Some(written) = &self.settings {
            mail.ca_pem.clone_from(&written.ca_pem);
            mail.helo_name.clone_from(&written.helo_name);
        }
    }

    pub(super) fn to_part(&self, setup: &MailSetup, config: &CurrentConfig) -> AnsweredPart {
        let mut part = AnsweredPart::default();
        let earlier = self.earlier.clone().unwrap_or_default();
        let describe_earlier = |recipients: &[String]| {
            let mut section = earlier.to_section(recipients);
            // The file may rely on the default port of its encryption, and name another file for the password.
            if earlier.relay.tls != setup.relay.tls {
                section["port"] = Value::Null;
            }
            if setup.login.is_some() && setup.login != earlier.login {
                section["password_file"] = Value::Null;
            }
            section
        };

        let notified = setup.to_section(&setup.notified);
        match &self.channel {
            Some(name) => {
                part.change_setting(
                    &format!("notify.channels.{name}.smtp"),
                    &describe_earlier(&earlier.notified),
                    notified,
                );
            }
            None => {
                let is_name_taken = !config.written["notify"]["channels"][CHANNEL].is_null();
                let name = if is_name_taken { "relay" } else { CHANNEL };
                part.change_setting(&format!("notify.channels.{name}.smtp"), &Value::Null, notified);
                part.add_to_both_lists(name, &config.written);
            }
        }

        let technicians = setup.to_section(&setup.technicians);
        if !earlier.technicians.is_empty() {
            part.change_setting("tickets.smtp", &describe_earlier(&earlier.technicians), technicians);
        } else if !setup.technicians.is_empty() {
            part.change_setting("tickets", &Value::Null, json!({"kind": "mail", "smtp": technicians}));
        }

        let names_password_file = |change: &SettingChange| {
            let section = change.new.get("smtp").unwrap_or(&change.new);
            section.get("password_file").is_some() && change.old["password_file"].is_null()
        };
        if let Some(login) = setup.login.as_ref().filter(|_| part.settings.iter().any(names_password_file)) {
            part.files.push((PASSWORD_FILE.to_owned(), format!("{}\n", login.password)));
        }
        part
    }
}

fn read_login(mail: &MailSettings) -> Option<Account> {
    match mail.to_login()? {
        MailLogin::Password { user, password } => Some(Account { user, password }),
        MailLogin::TokenFile { .. } => None,
    }
}
