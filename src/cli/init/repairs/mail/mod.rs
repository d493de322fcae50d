//! Asks for the mail relay, its login and the addresses. The relay judges each answer, and gets a test mail in the end.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use pitlane_config::parse_mail_address;
use pitlane_model::message::message;
use pitlane_model::settings::mail::{MailTest, MailTestFailure, MailTls};
use pitlane_model::text::words::format_list;

use super::mail_proposals::MailProposals;
use super::mail_setup::{MailSetup, MailTester};
use super::relay::{Relay, find_relay, parse_host_and_port};
use crate::exit::CliError;
use crate::init::questions::{NONE, NOTIFIED, RELAY, RELAY_PASSWORD, RELAY_USER, SENDER, TECHNICIANS, is_none};
use crate::init::terminal::Questions;
use crate::init::unfinished::{Account, UnfinishedRun};

pub(super) enum MailAnswer {
    Mail(MailSetup),
    Webhook(String),
    None,
}

/// The questions, in the order in which they are asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum MailQuestion {
    Relay,
    Login,
    /// The first setup asks it only if the relay refuses the proposal.
    Sender,
    Notified,
    Technicians,
}

/// The question whose answer is wrong, and why.
type Objection = (MailQuestion, String);

pub(super) struct MailDialogue<'a, T> {
    setup: MailSetup,
    /// An answer becomes the proposal for the next time that its question is asked.
    proposals: MailProposals,
    /// The questions that have no answer yet, or a wrong one.
    open: BTreeSet<MailQuestion>,
    /// A login that has worked, with its relay's name. Its password is not asked again.
    tested_login: Option<(String, Account)>,
    /// Nobody has named a port, and no other one was tried since.
    may_change_port: bool,
    unclear_refusals: usize,
    tester: &'a T,
    unfinished: &'a mut UnfinishedRun,
    questions: &'a mut dyn Questions,
}

impl<'a, T: MailTester> MailDialogue<'a, T> {
    pub(super) fn new(
        earlier: Option<MailSetup>,
        proposals: MailProposals,
        tester: &'a T,
        unfinished: &'a mut UnfinishedRun,
        questions: &'a mut dyn Questions,
    ) -> Self {
        let proposals = earlier.iter().fold(proposals, MailProposals::with_earlier_answers);
        let setup = earlier.unwrap_or_default();
        let tested_login = setup.login.clone().map(|login| (setup.relay.host.clone(), login));
        let open = [MailQuestion::Relay, MailQuestion::Notified].into();
        Self {
            setup,
            proposals,
            open,
            tested_login,
            may_change_port: false,
            unclear_refusals: 0,
            tester,
            unfinished,
            questions,
        }
    }

    pub(super) async fn ask(mut self, asks_technicians: bool) -> Result<MailAnswer, CliError> {
        self.open.extend(asks_technicians.then_some(MailQuestion::Technicians));
        self.open.extend((!self.unfinished.is_brief && !self.setup.sender.is_empty()).then_some(MailQuestion::Sender));

        while let Some(question) = self.open.pop_first() {
            let mistake = match question {
                MailQuestion::Relay => {
                    let typed = self.questions.ask_line(RELAY.prompt, self.proposals.relay.as_deref()).await?;
                    if typed.starts_with("http") && typed.contains("://") {
                        return Ok(MailAnswer::Webhook(typed));
                    }
                    if !typed.is_empty() && is_none(&typed) {
                        return Ok(MailAnswer::None);
                    }
                    self.use_relay(typed).await.err()
                }
                MailQuestion::Login => self.ask_for_login().await?,
                MailQuestion::Sender | MailQuestion::Notified | MailQuestion::Technicians => {
                    self.ask_for_addresses(question).await?
                }
            };

            let objection = match mistake {
                Some(why) => Some((question, why)),
                None => self.test_answers(question).await?,
            };
            if let Some((wrong, why)) = objection {
                self.questions.object(&why);
                self.open.insert(wrong);
            }
        }
        Ok(MailAnswer::Mail(self.setup))
    }

    async fn use_relay(&mut self, typed: String) -> Result<(), String> {
        let usage = || format!("write a name such as mail.example.org, NAME:PORT, a webhook's address, or {NONE}");
        let (host, port) = parse_host_and_port(&typed).ok_or_else(usage)?;
        let tester = self.tester;
        // A server that insists on STARTTLS says so only when it gets a sender.
        let probe =
            async |relay| match (MailSetup { relay, ..MailSetup::default() }).test(MailTest::Sender, &[], tester).await
            {
                Err(MailTestFailure::Login(_) | MailTestFailure::Sender(_)) => Ok(()),
                result => result,
            };
        let relay = find_relay(&host, port, &self.setup.relay, probe, self.questions).await?;

        self.questions.print_line(message!("pitlane uses {}.", relay.to_string()));
        self.proposals.relay = Some(typed);
        self.may_change_port = port.is_none();
        // No password goes to another server unasked, or unencrypted.
        self.setup.login = None;
        if relay.tls == MailTls::Unencrypted {
            self.open.remove(&MailQuestion::Login);
        } else {
            self.open.insert(MailQuestion::Login);
        }
        self.setup.relay = relay;
        Ok(())
    }

    /// Returns what is wrong with the answer, if the relay is not needed to tell.
    async fn ask_for_login(&mut self) -> Result<Option<String>, CliError> {
        let proposal = self.proposals.user.as_deref().unwrap_or(NONE);
        let user = self.questions.ask_line(RELAY_USER.prompt, Some(proposal)).await?;
        self.proposals.user = Some(user.clone());
        let tested =
            self.tested_login.clone().filter(|(host, login)| *host == self.setup.relay.host && login.user == user);
        self.setup.login = tested.map(|(_, login)| login);
        if is_none(&user) || self.setup.login.is_some() {
            return Ok(None);
        }

        let password = self.questions.ask_password(RELAY_PASSWORD.prompt).await?;
        if password.is_empty() || password.trim() != password {
            return Ok(Some("a password cannot be empty, or begin or end with a space".to_owned()));
        }
        self.setup.login = Some(Account { user, password });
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

        let normalized = Some(addresses.join(", "));
        match question {
            MailQuestion::Notified => {
                self.setup.notified = addresses;
                self.proposals.notified = normalized;
            }
            MailQuestion::Technicians => {
                self.setup.technicians = addresses;
                self.proposals.technicians = normalized;
            }
            _ if addresses.len() == 1 => self.proposals.sender = normalized,
            _ => return Ok(Some("write one address".to_owned())),
        }
        Ok(None)
    }

    /// Tests the answers as far as they are complete, and keeps them for a later run.
    async fn test_answers(&mut self, answered: MailQuestion) -> Result<Option<Objection>, CliError> {
        if self.open.contains(&MailQuestion::Relay) || self.open.contains(&MailQuestion::Login) {
            return Ok(None);
        }
        if answered == MailQuestion::Login
            && let Some(objection) = self.test_login().await
        {
            return Ok(Some(objection));
        }
        // Otherwise the settings in force are the better defaults.
        if self.unfinished.is_brief || self.setup.login.is_some() {
            self.unfinished.mail = Some(self.setup.clone());
            self.unfinished.save()?;
        }
        if self.open.contains(&MailQuestion::Sender) || self.open.contains(&MailQuestion::Notified) {
            return Ok(None);
        }

        self.setup.sender = self.proposals.propose_sender().unwrap_or_default();
        let mut result = self.test_addresses().await;
        if let Err((_, failure @ (MailTestFailure::Login(_) | MailTestFailure::Server(_)))) = &result
            && self.change_port(failure).await
        {
            result = self.test_addresses().await;
        }
        Ok(result.err().map(|(tested, failure)| self.blame_question(failure, tested)))
    }

    async fn test_login(&mut self) -> Option<Objection> {
        let login = self.setup.login.clone().map(|login| (self.setup.relay.host.clone(), login));
        match self.setup.test(MailTest::Connection, &[], self.tester).await {
            Ok(()) => {
                self.tested_login = login.or(self.tested_login.take());
                None
            }
            Err(MailTestFailure::Login(why)) => {
                self.tested_login.take_if(|tested| Some(&*tested) == login.as_ref());
                Some((
                    MailQuestion::Login,
                    format!("on port {}, {why}. Without a login, write {NONE}", self.setup.relay.port),
                ))
            }
            Err(other) => Some((MailQuestion::Relay, other.to_string())),
        }
    }

    /// Once every question has its answer, it sends the test mail, and says what the relay has done with it.
    async fn test_addresses(&mut self) -> Result<(), (MailQuestion, MailTestFailure)> {
        let MailSetup { sender, notified, technicians, .. } = &self.setup;
        let mut tests = vec![(MailQuestion::Notified, MailTest::Recipients, notified)];
        if !self.open.contains(&MailQuestion::Technicians) {
            tests.extend((!technicians.is_empty()).then_some((
                MailQuestion::Technicians,
                MailTest::Recipients,
                technicians,
            )));
            tests.push((MailQuestion::Notified, MailTest::Delivery, notified));
        }

        let mut deferral = None;
        for (question, test, recipients) in tests {
            match self.setup.test(test, recipients, self.tester).await {
                Ok(()) if test == MailTest::Delivery => {
                    let recipients = format_list(recipients);
                    self.questions
                        .print_line(message!("The relay has taken a test mail from {sender} to {recipients}."));
                }
                Ok(()) => {}
                Err(MailTestFailure::Deferred(why))
                    if test == MailTest::Delivery || question == MailQuestion::Technicians =>
                {
                    deferral = Some(why);
                }
                Err(MailTestFailure::Deferred(_)) => {}
                Err(failure) => return Err((question, failure)),
            }
        }
        if let Some(why) = deferral {
            self.questions.print_line(message!(
                "WARNING: the relay has put a mail off: {why:stored}. Greylisting ends after some minutes; then test it with \
                 [pitlane config check --send]"
            ));
        }
        Ok(())
    }

    /// A relay often wants a login on port 587, and knows its own network on port 25. Returns whether another port works.
    async fn change_port(&mut self, failure: &MailTestFailure) -> bool {
        if self.setup.login.is_some() || !std::mem::take(&mut self.may_change_port) {
            return false;
        }
        let setup = self.setup.clone();
        let tester = self.tester;
        let probe = async |relay: Relay| {
            if relay.port == setup.relay.port {
                return Err(failure.clone());
            }
            match (MailSetup { relay, ..setup.clone() }).test(MailTest::Recipients, &setup.notified, tester).await {
                Err(MailTestFailure::Deferred(_)) => Ok(()),
                result => result,
            }
        };
        let Ok(relay) = find_relay(&setup.relay.host, None, &setup.relay, probe, self.questions).await else {
            return false;
        };

        let port = setup.relay.port;
        self.questions.print_line(message!(
            "On port {port}, {:stored}.\nSo pitlane uses {}.",
            failure.to_string(),
            relay.to_string()
        ));
        self.setup.relay = relay;
        true
    }

    /// A refusal may not say whether the login, the relay or the recipient is wrong, so they are asked in turn.
    fn blame_question(&mut self, failure: MailTestFailure, tested: MailQuestion) -> Objection {
        let mut why = format!("on port {}, {failure}", self.setup.relay.port);
        let suspects = match failure {
            MailTestFailure::Sender(_) => vec![MailQuestion::Sender, MailQuestion::Sender, MailQuestion::Relay],
            MailTestFailure::Recipient(_) => return (tested, why),
            MailTestFailure::Login(_) if self.setup.relay.tls != MailTls::Unencrypted => {
                vec![MailQuestion::Login, MailQuestion::Relay, tested]
            }
            _ => vec![MailQuestion::Relay, tested],
        };
        if matches!(failure, MailTestFailure::Login(_)) && self.setup.login.is_none() {
            why.push_str(". It needs a login, or this host among its networks (in Postfix: mynetworks)");
        }

        let suspect = suspects[self.unclear_refusals % suspects.len()];
        self.unclear_refusals += 1;
        (suspect, why)
    }
}

fn parse_addresses(typed: &str) -> Result<Vec<String>, String> {
    let words = typed.split([',', ';', ' ']).filter(|word| !word.is_empty());
    let addresses: Vec<String> = words.map(parse_mail_address).collect::<Result<_, _>>()?;
    if addresses.is_empty() { Err("write an address such as name@example.org".to_owned()) } else { Ok(addresses) }
}
