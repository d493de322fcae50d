//! What operators see about customers: the ledger (each customer's letters and answers in one case), letter previews,
//! and all data stored about one customer.

use serde::{Deserialize, Serialize};

use crate::customers::{
    AnswerChoice, AnswerHistory, ContactStatus, Correspondence, Customer, CustomerAnswer, CustomerLetter, CustomerList,
    CustomerOutlook, CustomerRoute, LinkOpened, RouteOutcome,
};
use crate::harm::GuestHarm;
use crate::ids::{CaseId, CustomerId, GuestId};
use crate::text::words::{format_count, format_guest_ids, format_list};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerLedger {
    /// The number of the case, or the one that the round has reserved.
    pub case: CaseId,
    /// The round's name, if the letters are about a round.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub round: Option<String>,
    /// The customers; those who need the operator's attention come first.
    pub customers: Vec<CustomerLedgerRow>,
    /// The number of customers who have guests on the node but get no letter. It is taken from [`CustomerOutlook`]
    /// until the work begins.
    pub undisturbed: usize,
    pub unowned: Vec<GuestId>,
    /// Why the customer list could not be read.
    pub unseen: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerLedgerRow {
    pub id: CustomerId,
    pub name: String,
    pub phone: Option<String>,
    pub standing: ContactStatus,
    /// The operator should phone this customer.
    pub to_call: bool,
    /// The answer that currently applies.
    pub answer: Option<CustomerAnswer>,
    /// The letters to this customer, oldest first.
    pub letters: Vec<CustomerLetter>,
}

/// A rendered letter for preview. Its link does not work.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LetterPreview {
    pub to: Vec<CustomerRoute>,
    pub subject: String,
    pub body: String,
}

/// An answer or bounce that an operator enters on a customer's behalf.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RecordedAnswer {
    pub answer: ReportedAnswer,
    #[serde(default)]
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReportedAnswer {
    Read,
    Later,
    Call,
    /// The mail bounced after the relay had accepted it.
    Bounced,
}

/// All data that pitlane holds about one customer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerData {
    /// The customer's entry in the operator's list.
    pub customer: Option<Customer>,
    pub letters: Vec<CustomerLetter>,
    pub answers: Vec<AnswerHistory>,
    pub opened: Vec<LinkOpened>,
}

impl CustomerLedger {
    pub fn from_correspondence<'a>(
        case: CaseId,
        correspondences: impl Iterator<Item = Correspondence<'a>>,
        opened_links: &[LinkOpened],
        outlook: &CustomerOutlook,
        customer_list: Result<&CustomerList, String>,
    ) -> Self {
        let line = |letter: &CustomerLetter, status| {
            let id = letter.customer.clone();
            let letters = vec![letter.clone()];
            let known = customer_list.as_ref().ok().and_then(|customer_list| customer_list.customers.get(&id));
            let name = known.map_or_else(|| id.to_string(), |customer| customer.name.clone());
            let phone = known.and_then(|customer| customer.phone.clone());
            CustomerLedgerRow { id, name, phone, standing: status, to_call: false, answer: None, letters }
        };
        let mut customers = Vec::new();
        for correspondence in correspondences {
            let newest = correspondence.newest;
            let fetched =
                opened_links.iter().any(|link| link.customer == newest.customer && link.question == newest.question);
            let status = match correspondence.contact_status() {
                ContactStatus::Accepted if fetched => ContactStatus::Opened,
                ContactStatus::Accepted | ContactStatus::Answered
                    if newest.update.stage.is_under_way() && newest.delivery.exhausted =>
                {
                    ContactStatus::NotReached
                }
                status => status,
            };
            let to_call = outlook.awaited.contains(&newest.customer) && status != ContactStatus::Answered
                || correspondence.needs_a_call();
            let answer = correspondence.current_answer().cloned();
            let letters = correspondence.letters.into_iter().cloned().collect();
            customers.push(CustomerLedgerRow { to_call, answer, letters, ..line(newest, status) });
        }
        for draft in &outlook.drafts {
            if customers.iter().all(|known| known.id != draft.customer) {
                customers.push(line(draft, ContactStatus::Draft));
            }
        }
        customers.sort_by_key(|line| line.standing);
        Self {
            case,
            round: None,
            customers,
            undisturbed: outlook.undisturbed,
            unowned: outlook.unowned.clone(),
            unseen: customer_list.err(),
        }
    }

    /// What names the work on the command line. A round's name that consists of digits would be read as a number.
    pub fn command_argument(&self) -> String {
        self.round.clone().filter(|name| name.parse::<u64>().is_err()).unwrap_or_else(|| self.case.to_string())
    }

    /// Sentences that say how many customers have each contact status, and which information is missing.
    pub fn summary_sentences(&self) -> Vec<String> {
        let alike = self.customers.chunk_by(|a, b| a.standing == b.standing);
        let statuses = format_list(alike.map(|some| format!("{} {}", some.len(), some[0].standing)));
        let mut all = vec![match self.customers.len() {
            0 => "There are no customer notifications.".to_owned(),
            n => format!("Notifications to {}: {statuses}.", format_count(n, "customer")),
        }];
        if self.undisturbed > 0 {
            all.push(format!("No notification is needed for {}.", format_count(self.undisturbed, "customer")));
        }
        if !self.unowned.is_empty() {
            all.push(format!(
                "No owner is known for {}, so nobody is notified of the interruption.",
                format_guest_ids(&self.unowned)
            ));
        }
        all.extend(self.unseen.iter().map(|why| format!("The list of customers cannot be read: {why}.")));
        all
    }
}

impl CustomerLedgerRow {
    /// The effect on this customer's guests: `shop restarts, db is off`.
    pub fn describe_effect(&self) -> String {
        let guests = self.letters.last().into_iter().flat_map(|letter| letter.guests.values());
        format_list(guests.filter_map(|guest| match guest.harm {
            GuestHarm::Nothing => None,
            GuestHarm::Restart => Some(format!("{} restarts", guest.name)),
            GuestHarm::Off => Some(format!("{} is off", guest.name)),
        }))
    }
}

impl CustomerLetter {
    /// The outcome of the delivery on each route, as text.
    pub fn describe_delivery(&self) -> String {
        let tries = self.delivery.tries.iter().map(|last| match &last.outcome {
            RouteOutcome::Accepted if self.delivery.channels_on_node.contains(&last.route.channel) => {
                format!("{}: accepted, but this channel runs on the node", last.route)
            }
            RouteOutcome::Accepted => format!("{}: accepted", last.route),
            RouteOutcome::Bounced(why) => format!("{}: bounced ({why})", last.route),
            RouteOutcome::Refused(why) | RouteOutcome::Failed(why) => format!("{}: failed ({why})", last.route),
        });
        match &self.delivery {
            delivery if !delivery.tries.is_empty() => tries.collect::<Vec<_>>().join("; "),
            delivery if delivery.exhausted => "the list has no address".to_owned(),
            delivery if delivery.ended => "not sent".to_owned(),
            _ => "not sent yet".to_owned(),
        }
    }
}

impl ReportedAnswer {
    pub fn answer_choice(self) -> Option<AnswerChoice> {
        match self {
            Self::Read => Some(AnswerChoice::Read),
            Self::Later => Some(AnswerChoice::Later),
            Self::Call => Some(AnswerChoice::Call),
            Self::Bounced => None,
        }
    }
}
