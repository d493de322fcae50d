//! What customers answer, and the links by which they do.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::directory::CustomerId;
use super::letter::Letter;
use crate::hex;
use crate::ids::{CaseId, Person};
use crate::plain::one_line;
use crate::record::Record;
use crate::time::Time;

/// Of one customer to one case: a link must not be able to fill the store.
const ANSWERS_MAX: usize = 20;

/// Written by the customer's page, or by an operator who spoke to them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answers {
    pub customer: CustomerId,
    pub case: CaseId,
    /// Oldest first.
    pub all: Vec<CustomerAnswer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerAnswer {
    pub at: Time,
    /// As [`Letter::question`].
    pub question: usize,
    /// The date that it is about.
    pub begins: Time,
    pub choice: AnswerChoice,
    pub text: String,
    /// The operator who wrote it down; `None`: the customer gave it on their page.
    pub by: Option<Person>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AnswerChoice {
    Read,
    /// Another time, please.
    Later,
    Call,
}

/// What a token opens. Written before the letter with the token leaves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnswerLink {
    pub sha256: String,
    pub customer: CustomerId,
    /// `None`: the customer's calendar.
    pub case: Option<CaseId>,
}

/// The link was fetched, perhaps by a mail scanner. It is shown in the ledger, and no decision reads it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkOpened {
    pub customer: CustomerId,
    pub case: CaseId,
    pub question: usize,
    pub at: Time,
}

impl CustomerAnswer {
    pub const TEXT_MAX: usize = 400;

    pub fn to(letter: &Letter, choice: AnswerChoice, text: &str, at: Time) -> Self {
        let text = one_line(text).chars().take(Self::TEXT_MAX).collect();
        Self { at, question: letter.question, begins: letter.update.begins, choice, text, by: None }
    }
}

impl Answers {
    /// The same answer twice is one.
    pub fn add(&mut self, answer: CustomerAnswer) {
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
}

impl AnswerLink {
    pub fn hash(token: &str) -> String {
        hex::encode(Sha256::digest(token))
    }
}

impl Record for Answers {
    const KIND: &'static str = "answers";

    fn key(&self) -> String {
        Letter::prefix(&self.customer, self.case)
    }

    fn case(&self) -> Option<CaseId> {
        Some(self.case)
    }
}

impl Record for AnswerLink {
    const KIND: &'static str = "answer-link";

    fn key(&self) -> String {
        self.sha256.clone()
    }

    fn case(&self) -> Option<CaseId> {
        self.case
    }
}

impl Record for LinkOpened {
    const KIND: &'static str = "link-opened";

    fn key(&self) -> String {
        format!("{}{:05}", Letter::prefix(&self.customer, self.case), self.question)
    }

    fn case(&self) -> Option<CaseId> {
        Some(self.case)
    }
}
