//! Customers' answers, and the links through which they answer.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::letter::CustomerLetter;
use crate::ids::{CaseId, CustomerId, Person};
use crate::record::Record;
use crate::text::sanitize::join_into_one_line;
use crate::time::Time;

/// The number of answers kept per customer and case, so that a link cannot be used to fill the store.
const ANSWERS_MAX: usize = 20;

/// One customer's answers about one case, entered on the customer's page or by an operator who spoke to them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnswerHistory {
    pub customer: CustomerId,
    pub case: CaseId,
    /// The customer's answers, oldest first.
    pub all: Vec<CustomerAnswer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerAnswer {
    pub at: Time,
    /// Identifies what the customer answered: it is the number of the letter that first announced that date. See
    /// [`CustomerLetter::question`].
    pub question: usize,
    /// The start of the work that the answer refers to.
    pub begins: Time,
    pub choice: AnswerChoice,
    pub text: String,
    /// The operator who recorded the answer; `None` if the customer entered it on their page.
    pub by: Option<Person>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AnswerChoice {
    Read,
    /// The customer asks for another date.
    Later,
    Call,
}

/// What a link's token gives access to. It is stored before the letter with the token is sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnswerLink {
    pub sha256: String,
    pub customer: CustomerId,
    /// The case whose page the link opens; `None` for the customer's calendar.
    pub case: Option<CaseId>,
}

/// Records that a link was fetched, possibly by a mail scanner. Operators can see this record, but no decision depends
/// on it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkOpened {
    pub customer: CustomerId,
    pub case: CaseId,
    pub question: usize,
    pub at: Time,
}

impl CustomerAnswer {
    pub const TEXT_MAX: usize = 400;

    pub fn for_letter(letter: &CustomerLetter, choice: AnswerChoice, text: &str, at: Time) -> Self {
        let text = join_into_one_line(text).chars().take(Self::TEXT_MAX).collect();
        Self { at, question: letter.question, begins: letter.update.begins, choice, text, by: None }
    }
}

impl AnswerHistory {
    /// Appends an answer, unless it repeats the previous one.
    pub fn add_answer(&mut self, answer: CustomerAnswer) {
        if self.all.last().is_none_or(|last| CustomerAnswer { at: answer.at, ..last.clone() } != answer) {
            self.all.push(answer);
            self.all.drain(..self.all.len().saturating_sub(ANSWERS_MAX));
        }
    }
}

impl AnswerChoice {
    pub const ALL: [Self; 3] = [Self::Read, Self::Later, Self::Call];

    pub fn name(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Later => "later",
            Self::Call => "call",
        }
    }

    /// What the customer does, such as "agrees".
    pub fn describe(self) -> &'static str {
        match self {
            Self::Read => "agrees",
            Self::Later => "wants another time",
            Self::Call => "wants a call",
        }
    }
}

impl AnswerLink {
    pub fn hash_token(token: &str) -> String {
        hex::encode(Sha256::digest(token))
    }
}

impl Record for AnswerHistory {
    const KIND: &'static str = "answers";

    fn key(&self) -> String {
        CustomerLetter::store_key_prefix(&self.customer, self.case)
    }

    fn owning_case(&self) -> Option<CaseId> {
        Some(self.case)
    }
}

impl Record for AnswerLink {
    const KIND: &'static str = "answer-link";

    fn key(&self) -> String {
        self.sha256.clone()
    }

    fn owning_case(&self) -> Option<CaseId> {
        self.case
    }
}

impl Record for LinkOpened {
    const KIND: &'static str = "link-opened";

    fn key(&self) -> String {
        format!("{}{:05}", CustomerLetter::store_key_prefix(&self.customer, self.case), self.question)
    }

    fn owning_case(&self) -> Option<CaseId> {
        Some(self.case)
    }
}
