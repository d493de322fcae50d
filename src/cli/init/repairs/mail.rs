//! Asks for the mail relay, its login and the addresses, and has the relay judge each answer. No mail is sent.

use std::collections::BTreeSet;

use pitlane_config::{MailSettings, parse_mail_address};
use pitlane_model::settings::mail::{MailTest, MailTestFailure, MailTls};
use serde_json::{Value, json};

use super::mail_proposals::MailProposals;
use super::relay::{Relay, find_relay};
use crate::exit::CliError;
use crate::init::questions::{NONE, NOTIFIED, RELAY, RELAY_PASSWORD, RELAY_USER, SENDER, TECHNICIANS, is_none};
use crate::init::terminal::Questions;

pub(super) const PASSWORD_FILE: &str = "secrets/mail";
/// Stands in for the addresses that have not been asked yet.
const PLACEHOLDER_ADDRESS: &str = "pitlane@example.org";

pub(super) trait MailTester: AsyncFn(MailSettings, MailTest) -> Result<(), MailTestFailure> {}
impl<T: AsyncFn(MailSettings, MailTest) -> Result<(), MailTestFailure>> MailTester for T {}

#[derive(Clone, Default)]
pub(super) struct MailSetup {
    pub relay: Relay,
    pub login: Option<MailAccount>,
    pub sender: String,
    /// Empty if the site has a channel already.
    pub notified: Vec<String>,
    /// Empty if the site has a ticket system already.
    pub technicians: Vec<String>,
}

#[derive(Clone)]
pub(super) struct MailAccount {
    pub user: String,
    pub password: String,
}

/// The questions, in the order in which they are asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum MailQuestion {
    Relay,
    Login,
    Sender,
    Notified,
    Technicians,
}

impl MailQuestion {
    /// The answers that must be there before this one is tested. If one of them changes, it is tested again.
    fn prerequisites(self) -> &'static [Self] {
        match self {
            Self::Relay => &[],
            Self::Login => &[Self::Relay],
            Self::Sender => &[Self::Relay, Self::Login],
            Self::Notified => &[Self::Relay, Self::Login, Self::Sender],
            Self::Technicians => &[Self::Relay, Self::Login, Self::Sender, Self::Notified],
        }
    }

    fn is_affected_by(self, other: Self) -> bool {
        self == other || self.prerequisites().contains(&other)
    }

    fn is_about_connection(self) -> bool {
        matches!(self, Self::Relay | Self::Login)
    }

    fn is_about_recipients(self) -> bool {
        matches!(self, Self::Notified | Self::Technicians)
    }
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

/// `recipients` are the questions for the addresses that the site lacks. Returns `None` if it does without mail.
pub(super) async fn ask_for_mail(
    recipients: &[MailQuestion],
    proposals: MailProposals,
    tester: &impl MailTester,
    questions: &mut dyn Questions,
) -> Result<Option<MailSetup>, CliError> {
    let open = recipients.iter().copied().chain([MailQuestion::Relay, MailQuestion::Sender]).collect();
    let mut dialogue = MailDialogue { setup: MailSetup::default(), proposals, open, questions };

    dialogue.questions.explain(&RELAY);
    while let Some(question) = dialogue.open.pop_first() {
        let objection = match question {
            MailQuestion::Relay => {
                let typed = dialogue.questions.ask_line(RELAY.prompt, dialogue.proposals.relay.as_deref()).await?;
                if typed.is_empty() {
                    Some(format!("write the relay's name, or {NONE}"))
                } else if is_none(&typed) {
                    return Ok(None);
                } else {
                    dialogue.use_relay(typed, tester).await.err()
                }
            }
            MailQuestion::Login => dialogue.ask_for_login().await?,
            MailQuestion::Sender | MailQuestion::Notified | MailQuestion::Technicians => {
                dialogue.ask_for_addresses(question).await?
            }
        };

        let failure = match objection {
            Some(why) => Some((question, why)),
            None => dialogue.test_answers(question, tester).await.err(),
        };
        if let Some((wrong, why)) = failure {
            dialogue.questions.object(&why);
            dialogue.open.insert(wrong);
        }
    }
    Ok(Some(dialogue.setup))
}

struct MailDialogue<'a> {
    setup: MailSetup,
    /// An answer becomes the proposal for the next time that its question is asked.
    proposals: MailProposals,
    /// The questions that have no answer yet, or a wrong one.
    open: BTreeSet<MailQuestion>,
    questions: &'a mut dyn Questions,
}

impl MailDialogue<'_> {
    async fn use_relay(&mut self, typed: String, tester: &impl MailTester) -> Result<(), String> {
        let found = find_relay(&typed, tester, self.questions).await;
        self.proposals.relay = Some(typed);
        self.setup.relay = found?;

        // No password goes to another server unasked, or unencrypted.
        self.setup.login = None;
        if self.setup.relay.tls != MailTls::Unencrypted {
            self.open.insert(MailQuestion::Login);
        }
        Ok(())
    }

    /// Returns what is wrong with the answer, if the relay is not needed to tell.
    async fn ask_for_login(&mut self) -> Result<Option<String>, CliError> {
        let proposal = self.proposals.user.as_deref().unwrap_or(NONE);
        let user = self.questions.ask_line(RELAY_USER.prompt, Some(proposal)).await?;
        self.proposals.user = Some(user.clone());
        self.setup.login = None;
        if is_none(&user) {
            return Ok(None);
        }

        let password = self.questions.ask_password(RELAY_PASSWORD.prompt).await?;
        if password.is_empty() || password.trim() != password {
            return Ok(Some("a password cannot be empty, or begin or end with a space".to_owned()));
        }
        self.setup.login = Some(MailAccount { user, password });
        Ok(None)
    }

    /// Returns what is wrong with the answer, if the relay is not needed to tell.
    async fn ask_for_addresses(&mut self, question: MailQuestion) -> Result<Option<String>, CliError> {
        let (prompt, proposal) = match question {
            MailQuestion::Notified => (NOTIFIED.prompt, self.proposals.notified.clone()),
            MailQuestion::Technicians => (TECHNICIANS.prompt, self.proposals.propose_technicians()),
            _ => (SENDER.prompt, self.proposals.propose_sender()),
        };
        let typed = self.questions.ask_line(prompt, proposal.as_deref()).await?;
        let addresses = match parse_addresses(&typed) {
            Ok(addresses) => addresses,
            Err(why) => return Ok(Some(why)),
        };

        match (question, &addresses[..]) {
            (MailQuestion::Notified, _) => {
                self.setup.notified = addresses;
                self.proposals.notified = Some(typed);
            }
            (MailQuestion::Technicians, _) => {
                self.setup.technicians = addresses;
                self.proposals.technicians = Some(typed);
            }
            (_, [sender]) => {
                self.setup.sender.clone_from(sender);
                self.proposals.sender = Some(typed);
            }
            _ => return Ok(Some("write one address".to_owned())),
        }
        Ok(None)
    }

    /// Tests the new answer and those that it affects, as far as they are complete. Returns the question whose answer
    /// is wrong, and why.
    async fn test_answers(
        &self,
        answered: MailQuestion,
        tester: &impl MailTester,
    ) -> Result<(), (MailQuestion, String)> {
        let MailSetup { notified, technicians, .. } = &self.setup;
        let tests = [
            (MailQuestion::Login, MailTest::Connection, &[][..]),
            (MailQuestion::Sender, MailTest::Sender, &[]),
            (MailQuestion::Notified, MailTest::Recipients, notified),
            (MailQuestion::Technicians, MailTest::Recipients, technicians),
        ];

        for (question, test, recipients) in tests {
            let waits_for_answer = self.open.iter().any(|&open| question.is_affected_by(open));
            let lacks_recipients = question.is_about_recipients() && recipients.is_empty();
            if question.is_affected_by(answered) && !waits_for_answer && !lacks_recipients {
                let result = self.setup.test(test, recipients, tester).await;
                result.map_err(|failure| self.blame_question(failure, question, answered))?;
            }
        }
        Ok(())
    }

    fn blame_question(
        &self,
        failure: MailTestFailure,
        tested: MailQuestion,
        answered: MailQuestion,
    ) -> (MailQuestion, String) {
        // Whoever has no login for this relay needs the way back to another relay.
        let has_declined_login = answered == MailQuestion::Login && self.setup.login.is_none();
        let can_log_in = self.setup.relay.tls != MailTls::Unencrypted && !has_declined_login;
        // A refusal may not say whether the relay or the recipient is wrong, so the two are asked in turn.
        let is_about_recipient = tested.is_about_recipients();
        match failure {
            MailTestFailure::Server(why) if is_about_recipient && answered.is_about_connection() => (tested, why),
            MailTestFailure::Login(why) if is_about_recipient && answered == MailQuestion::Relay => (tested, why),
            MailTestFailure::Login(why) if can_log_in => (MailQuestion::Login, why),
            MailTestFailure::Sender(why) => (MailQuestion::Sender, why),
            MailTestFailure::Recipient(why) => (tested, why),
            MailTestFailure::Login(why) | MailTestFailure::Server(why) => (MailQuestion::Relay, why),
            MailTestFailure::NoStartTls | MailTestFailure::UntrustedCertificate(_) => {
                (MailQuestion::Relay, "the relay's encryption has changed since the first test".to_owned())
            }
        }
    }
}

fn parse_addresses(typed: &str) -> Result<Vec<String>, String> {
    let words = typed.split([',', ';', ' ']).filter(|word| !word.is_empty());
    let addresses: Vec<String> = words.map(parse_mail_address).collect::<Result<_, _>>()?;
    if addresses.is_empty() { Err("write an address such as name@example.org".to_owned()) } else { Ok(addresses) }
}

#[cfg(test)]
mod tests {
    use pitlane_model::settings::mail::MailLogin;

    use super::*;
    use crate::init::terminal::ScriptedAnswers;

    /// `mail` needs STARTTLS on port 587 and the password `right`, `plain` has only port 25 without encryption, and `own` has
    /// a certificate of its own. None takes mail from banned@ or to gone@, and its refusal of odd@ names no cause.
    async fn test_at_fake_relay(mail: MailSettings, test: MailTest) -> Result<(), MailTestFailure> {
        let needs_login = match (mail.host.as_str(), mail.port(), mail.tls) {
            ("mail", 587, MailTls::Starttls) => true,
            ("plain", 25, MailTls::Starttls) => return Err(MailTestFailure::NoStartTls),
            ("own", 25, MailTls::Starttls) if mail.fingerprint.is_none() => {
                return Err(MailTestFailure::UntrustedCertificate("AB".to_owned()));
            }
            ("plain" | "own", 25, _) | ("localhost", 25, MailTls::None) => false,
            _ => return Err(MailTestFailure::Server("connection refused".to_owned())),
        };

        let is_logged_in = match mail.to_login() {
            Some(MailLogin::Password { password, .. }) if password == "right" => true,
            Some(_) => return Err(MailTestFailure::Login("535".to_owned())),
            None => false,
        };
        match test {
            MailTest::Connection => Ok(()),
            _ if needs_login && !is_logged_in => Err(MailTestFailure::Login("530".to_owned())),
            _ if mail.from.starts_with("banned@") => Err(MailTestFailure::Sender("553".to_owned())),
            MailTest::Recipients if mail.to.iter().any(|to| to.starts_with("gone@")) => {
                Err(MailTestFailure::Recipient("550".to_owned()))
            }
            MailTest::Recipients if mail.to.iter().any(|to| to.starts_with("odd@")) => {
                Err(MailTestFailure::Server("524".to_owned()))
            }
            MailTest::Sender | MailTest::Recipients => Ok(()),
        }
    }

    /// Returns the section for the tickets, and expects every answer to be asked for.
    async fn answer(typed: &str) -> Option<Value> {
        let proposals = MailProposals { notified: Some("root@example.org".to_owned()), ..MailProposals::default() };
        let mut answers = ScriptedAnswers::new(typed);
        let recipients = [MailQuestion::Notified, MailQuestion::Technicians];

        let setup = ask_for_mail(&recipients, proposals, &test_at_fake_relay, &mut answers).await.expect("no Ctrl-C");

        assert!(answers.left.is_empty(), "{:#?}", answers.shown);
        setup.map(|setup| setup.to_section(&setup.technicians))
    }

    #[tokio::test]
    async fn enter_takes_everything_but_the_relay() {
        let expected = json!({"host": "localhost", "port": 25, "tls": "none", "from": "pitlane@example.org", "to": ["root@example.org"]});
        assert_eq!(answer("localhost||||").await, Some(expected));
    }

    #[tokio::test]
    async fn only_the_wrong_answer_is_asked_again() {
        let typed = "|nowhere|mail||banned@example.org|ann|wrong||right|no address|ann@example.org||gone@example.org|a@example.org, b@example.org";

        let expected = json!({
            "host": "mail", "port": 587, "tls": "starttls", "user": "ann", "password_file": PASSWORD_FILE,
            "from": "ann@example.org", "to": ["a@example.org", "b@example.org"],
        });
        assert_eq!(answer(typed).await, Some(expected));
    }

    #[tokio::test]
    async fn an_unclear_refusal_asks_for_the_relay_and_then_for_the_recipient() {
        let section = answer("plain|y|||odd@example.org||y|a@example.org").await.expect("a relay");
        assert_eq!(section["to"], json!(["a@example.org"]));
    }

    #[tokio::test]
    async fn less_protection_needs_a_yes() {
        assert_eq!(answer("plain||own||none").await, None);
        assert_eq!(answer("plain|y|||").await.expect("a relay")["tls"], "unencrypted");

        let pinned = answer("own|y||||").await.expect("a relay");
        assert_eq!((&pinned["tls"], &pinned["fingerprint"]), (&json!("starttls"), &json!("AB")));
    }

    #[tokio::test]
    async fn whoever_has_no_login_can_choose_another_relay() {
        assert_eq!(answer("mail||||localhost|||").await.expect("a relay")["host"], "localhost");
    }
}
