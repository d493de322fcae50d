//! The letters and answers of one customer about one case, and the contact status that follows from them.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::answer::{AnswerChoice, AnswerHistory, CustomerAnswer};
use super::letter::CustomerLetter;
use crate::case::schedule::WorkDate;
use crate::harm::GuestHarm;
use crate::ids::{CaseId, CustomerId};
use crate::rules::customers::NoAnswerRule;
use crate::status_page::maintenance::MaintenanceStage;
use crate::time::Time;

#[derive(Clone, Debug)]
pub struct Correspondence<'a> {
    /// The letters, oldest first.
    pub letters: Vec<&'a CustomerLetter>,
    pub newest: &'a CustomerLetter,
    pub answers: &'a [CustomerAnswer],
}

/// The state of the contact with a customer, ordered from the most to the least urgent for an operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ContactStatus {
    Objected,
    WantsACall,
    Bounced,
    /// The customer has no address, no working channel, or only a channel that runs on the node.
    NotReached,
    Queued,
    Accepted,
    Opened,
    Answered,
    /// The letter will be sent when the plan is approved.
    Draft,
}

impl<'a> Correspondence<'a> {
    /// Groups the letters and answers of a case by customer. `letters` must be sorted by key.
    pub fn group_by_customer(
        case: CaseId,
        letters: &'a [CustomerLetter],
        answers: &'a [AnswerHistory],
    ) -> BTreeMap<&'a CustomerId, Self> {
        let mut all = BTreeMap::new();
        for letter in letters.iter().filter(|letter| letter.case == case) {
            let correspondence =
                all.entry(&letter.customer).or_insert(Self { letters: Vec::new(), newest: letter, answers: &[] });
            correspondence.letters.push(letter);
            correspondence.newest = letter;
        }
        for answers in answers.iter().filter(|answers| answers.case == case) {
            all.entry(&answers.customer).and_modify(|correspondence| correspondence.answers = &answers.all);
        }
        all
    }

    /// The customer's answer that currently applies. The answer "Read" is valid only while the announced date and the
    /// effect on the customer's guests stay the same. An objection holds until the date changes or the customer agrees.
    /// A request for a call holds until the next answer.
    pub fn current_answer(&self) -> Option<&'a CustomerAnswer> {
        let mut since_read = self.answers.iter().rev().take_while(|answer| answer.choice != AnswerChoice::Read);
        let asked_about = self.first_letter_of_current_announcement().update.begins;
        let objection = since_read.find(|answer| answer.choice == AnswerChoice::Later && answer.begins == asked_about);
        let counts =
            |last: &&CustomerAnswer| last.choice == AnswerChoice::Call || last.question == self.newest.question;
        objection.or(self.answers.last().filter(counts))
    }

    /// When a mail relay or gateway first accepted a letter that announces the current date and the current effect on
    /// the customer's guests.
    pub fn current_announcement_accepted_at(&self) -> Option<Time> {
        self.letters_of_current_announcement().find_map(|letter| letter.delivery.accepted_by_channel_at())
    }

    pub fn contact_status(&self) -> ContactStatus {
        let delivery = &self.newest.delivery;
        match self.current_answer().map(|answer| answer.choice) {
            Some(AnswerChoice::Read) => ContactStatus::Answered,
            Some(AnswerChoice::Later) => ContactStatus::Objected,
            Some(AnswerChoice::Call) => ContactStatus::WantsACall,
            None if self.current_announcement_accepted_at().is_some() => ContactStatus::Accepted,
            None if !delivery.exhausted && !delivery.ended => ContactStatus::Queued,
            None if delivery.bounced_attempts().next().is_some() => ContactStatus::Bounced,
            None => ContactStatus::NotReached,
        }
    }

    pub fn needs_a_call(&self) -> bool {
        let CustomerLetter { update, delivery, silence, .. } = self.newest;
        match (update.stage, self.contact_status()) {
            (MaintenanceStage::Done | MaintenanceStage::Cancelled, _)
            | (MaintenanceStage::Announced, ContactStatus::Answered) => false,
            (_, ContactStatus::Objected | ContactStatus::WantsACall) => true,
            (MaintenanceStage::Announced, _) if *silence != NoAnswerRule::GoOn => true,
            _ => delivery.exhausted && update.harm > GuestHarm::Nothing,
        }
    }

    /// The date of the work according to the newest letter.
    pub fn announced_date(&self) -> WorkDate {
        WorkDate { begins: self.newest.update.begins, ends: self.newest.update.ends }
    }

    /// The first letter that announced the current date of the work and its current effect on the customer's guests.
    pub fn first_letter_of_current_announcement(&self) -> &'a CustomerLetter {
        self.letters_of_current_announcement().next().unwrap_or(self.newest)
    }

    fn letters_of_current_announcement(&self) -> impl Iterator<Item = &'a CustomerLetter> {
        self.letters.iter().copied().filter(|letter| letter.question == self.newest.question)
    }
}

impl fmt::Display for ContactStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Objected => "objected",
            Self::WantsACall => "wants a call",
            Self::Bounced => "bounced",
            Self::NotReached => "not reached",
            Self::Queued => "queued",
            Self::Accepted => "sent",
            Self::Opened => "link opened",
            Self::Answered => "answered",
            Self::Draft => "not sent yet",
        })
    }
}
