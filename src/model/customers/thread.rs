//! The letters and answers of one customer about one case, and how the customer stands by them.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::answer::{AnswerChoice, Answers, CustomerAnswer};
use super::directory::CustomerId;
use super::letter::Letter;
use super::rules::OnSilence;
use crate::ids::CaseId;
use crate::maintenance::{Harm, Stage};
use crate::schedule::WorkDate;
use crate::time::Time;

#[derive(Clone, Debug)]
pub struct Thread<'a> {
    /// Oldest first.
    pub letters: Vec<&'a Letter>,
    pub newest: &'a Letter,
    pub answers: &'a [CustomerAnswer],
}

/// In the order in which an operator has to look after them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Standing {
    Objected,
    WantsACall,
    Bounced,
    /// No address, no channel that works, or only one that runs on the node.
    NotReached,
    Queued,
    Accepted,
    Opened,
    Answered,
    /// The letter leaves with the approval.
    Draft,
}

impl<'a> Thread<'a> {
    /// `letters`: in the order of their keys.
    pub fn all(
        case: CaseId,
        letters: &'a [Letter],
        answers: &'a [Answers],
    ) -> BTreeMap<&'a CustomerId, Self> {
        let mut all = BTreeMap::new();
        for letter in letters.iter().filter(|letter| letter.case == case) {
            let thread = all.entry(&letter.customer).or_insert(Self {
                letters: Vec::new(),
                newest: letter,
                answers: &[],
            });
            thread.letters.push(letter);
            thread.newest = letter;
        }
        for answers in answers.iter().filter(|answers| answers.case == case) {
            all.entry(&answers.customer).and_modify(|thread| thread.answers = &answers.all);
        }
        all
    }

    /// The answer that counts. "Read" is about a date and an effect; an objection stands until the date changes or the customer
    /// agrees; a wish for a call stands until the next answer.
    pub fn answer(&self) -> Option<&'a CustomerAnswer> {
        let mut since_read =
            self.answers.iter().rev().take_while(|answer| answer.choice != AnswerChoice::Read);
        let asked_about = self.question().update.begins;
        let objection =
            since_read.find(|answer| answer.choice == AnswerChoice::Later && answer.begins == asked_about);
        let counts = |last: &&CustomerAnswer| {
            last.choice == AnswerChoice::Call || last.question == self.newest.question
        };
        objection.or(self.answers.last().filter(counts))
    }

    /// When a relay first took a letter with the present date and effect.
    pub fn accepted_at(&self) -> Option<Time> {
        self.about_the_question().find_map(|letter| letter.delivery.accepted_at())
    }

    pub fn standing(&self) -> Standing {
        let delivery = &self.newest.delivery;
        match self.answer().map(|answer| answer.choice) {
            Some(AnswerChoice::Read) => Standing::Answered,
            Some(AnswerChoice::Later) => Standing::Objected,
            Some(AnswerChoice::Call) => Standing::WantsACall,
            None if self.accepted_at().is_some() => Standing::Accepted,
            None if !delivery.exhausted && !delivery.ended => Standing::Queued,
            None if delivery.bounced().next().is_some() => Standing::Bounced,
            None => Standing::NotReached,
        }
    }

    pub fn needs_a_call(&self) -> bool {
        let Letter { update, delivery, silence, .. } = self.newest;
        match (update.stage, self.standing()) {
            (Stage::Done | Stage::Cancelled, _) | (Stage::Announced, Standing::Answered) => false,
            (_, Standing::Objected | Standing::WantsACall) => true,
            (Stage::Announced, _) if *silence != OnSilence::GoOn => true,
            _ => delivery.exhausted && update.harm > Harm::Nothing,
        }
    }

    /// As the newest letter names it.
    pub fn date(&self) -> WorkDate {
        WorkDate { begins: self.newest.update.begins, ends: self.newest.update.ends }
    }

    /// The letter that first named the present date and effect.
    pub fn question(&self) -> &'a Letter {
        self.about_the_question().next().unwrap_or(self.newest)
    }

    fn about_the_question(&self) -> impl Iterator<Item = &'a Letter> {
        self.letters.iter().copied().filter(|letter| letter.question == self.newest.question)
    }
}

impl fmt::Display for Standing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Objected => "objected",
            Self::WantsACall => "wants a call",
            Self::Bounced => "bounced",
            Self::NotReached => "not reached",
            Self::Queued => "queued",
            Self::Accepted => "accepted by the relay",
            Self::Opened => "link opened",
            Self::Answered => "answered",
            Self::Draft => "not sent yet",
        })
    }
}
