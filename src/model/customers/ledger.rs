//! What operators see of customers: the ledger of a case, a letter before it leaves, and all that is stored of one customer.

use serde::{Deserialize, Serialize};

use super::answer::{AnswerChoice, Answers, CustomerAnswer, LinkOpened};
use super::delivery::RouteOutcome;
use super::directory::{Customer, CustomerId, CustomerList, Route};
use super::letter::{Letter, Outlook};
use super::thread::{Standing, Thread};
use crate::ids::{CaseId, GuestId};
use crate::maintenance::Harm;
use crate::words::{count, guests, list};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerLedger {
    pub case: CaseId,
    /// Those who need the operator come first.
    pub customers: Vec<LedgerLine>,
    /// As in [`Outlook`], until the work begins.
    pub undisturbed: usize,
    pub unowned: Vec<GuestId>,
    /// Why the list of customers cannot be read.
    pub unseen: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LedgerLine {
    pub id: CustomerId,
    pub name: String,
    pub phone: Option<String>,
    pub standing: Standing,
    /// They are on the list of telephone numbers.
    pub to_call: bool,
    /// The one that counts.
    pub answer: Option<CustomerAnswer>,
    /// Oldest first.
    pub letters: Vec<Letter>,
}

/// A letter in words. Its link opens nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Preview {
    pub to: Vec<Route>,
    pub subject: String,
    pub body: String,
}

/// What an operator has learned from a customer, or from the mail system.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RecordedAnswer {
    pub answer: Reported,
    #[serde(default)]
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reported {
    Read,
    Later,
    Call,
    /// The mail came back after the relay had accepted it.
    Bounced,
}

/// Everything that pitlane has of one customer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerData {
    /// From the operator's list.
    pub customer: Option<Customer>,
    pub letters: Vec<Letter>,
    pub answers: Vec<Answers>,
    pub opened: Vec<LinkOpened>,
}

impl CustomerLedger {
    pub fn of<'a>(
        case: CaseId,
        threads: impl Iterator<Item = Thread<'a>>,
        opened: &[LinkOpened],
        outlook: &Outlook,
        list: Result<&CustomerList, String>,
    ) -> Self {
        let line = |letter: &Letter, standing| {
            let (id, letters) = (letter.customer.clone(), vec![letter.clone()]);
            let known = list.as_ref().ok().and_then(|list| list.customers.get(&id));
            let name = known.map_or_else(|| id.to_string(), |customer| customer.name.clone());
            let phone = known.and_then(|customer| customer.phone.clone());
            LedgerLine { id, name, phone, standing, to_call: false, answer: None, letters }
        };
        let mut customers = Vec::new();
        for thread in threads {
            let newest = thread.newest;
            let fetched = opened
                .iter()
                .any(|link| link.customer == newest.customer && link.question == newest.question);
            let standing = match thread.standing() {
                Standing::Accepted if fetched => Standing::Opened,
                Standing::Accepted | Standing::Answered
                    if newest.update.stage.under_way() && newest.delivery.exhausted =>
                {
                    Standing::NotReached
                }
                standing => standing,
            };
            let to_call = outlook.awaited.contains(&newest.customer) && standing != Standing::Answered
                || thread.needs_a_call();
            let (answer, letters) = (thread.answer().cloned(), thread.letters.into_iter().cloned().collect());
            customers.push(LedgerLine { to_call, answer, letters, ..line(newest, standing) });
        }
        for draft in &outlook.drafts {
            if customers.iter().all(|known| known.id != draft.customer) {
                customers.push(line(draft, Standing::Draft));
            }
        }
        customers.sort_by_key(|line| line.standing);
        Self {
            case,
            customers,
            undisturbed: outlook.undisturbed,
            unowned: outlook.unowned.clone(),
            unseen: list.err(),
        }
    }

    /// Sentences: how many there are, and what is not known.
    pub fn summary(&self) -> Vec<String> {
        let alike = self.customers.chunk_by(|a, b| a.standing == b.standing);
        let standings = list(alike.map(|some| format!("{} {}", some.len(), some[0].standing)));
        let mut all = vec![match self.customers.len() {
            0 => "There are no letters.".to_owned(),
            n => format!("Letters to {}: {standings}.", count(n, "customer")),
        }];
        if self.undisturbed > 0 {
            all.push(format!("No letter is needed for {}.", count(self.undisturbed, "customer")));
        }
        if !self.unowned.is_empty() {
            all.push(format!("No owner is known of {}, which the work interrupts.", guests(&self.unowned)));
        }
        all.extend(self.unseen.iter().map(|why| format!("The list of customers cannot be read: {why}.")));
        all
    }
}

impl LedgerLine {
    /// `shop restarts, db is off`.
    pub fn effect(&self) -> String {
        let guests = self.letters.last().into_iter().flat_map(|letter| letter.guests.values());
        list(guests.filter_map(|guest| match guest.harm {
            Harm::Nothing => None,
            Harm::Restart => Some(format!("{} restarts", guest.name)),
            Harm::Off => Some(format!("{} is off", guest.name)),
        }))
    }
}

impl Letter {
    /// What became of it on each route.
    pub fn progress(&self) -> String {
        let tries = self.delivery.tries.iter().map(|last| match &last.outcome {
            RouteOutcome::Accepted if self.delivery.aboard.contains(&last.route.channel) => {
                format!("{}: accepted, but this channel runs on the node", last.route)
            }
            RouteOutcome::Accepted => format!("{}: accepted", last.route),
            RouteOutcome::Bounced(why) => format!("{}: bounced ({why})", last.route),
            RouteOutcome::Failed(why) => format!("{}: failed ({why})", last.route),
        });
        match &self.delivery {
            delivery if !delivery.tries.is_empty() => tries.collect::<Vec<_>>().join("; "),
            delivery if delivery.exhausted => "the list has no address".to_owned(),
            delivery if delivery.ended => "not sent".to_owned(),
            _ => "not sent yet".to_owned(),
        }
    }
}

impl Reported {
    pub fn choice(self) -> Option<AnswerChoice> {
        match self {
            Self::Read => Some(AnswerChoice::Read),
            Self::Later => Some(AnswerChoice::Later),
            Self::Call => Some(AnswerChoice::Call),
            Self::Bounced => None,
        }
    }
}
