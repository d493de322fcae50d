//! The facts about customers that operators' decisions depend on.

use super::{AnswerChoice, AnswerHistory, CustomerAnswer, CustomerLetter};
use crate::ids::{CaseId, CustomerId};
use crate::message::{Message, message};
use crate::revision::{FactTopic, SubjectFacts};

impl SubjectFacts {
    /// Adds what customers have said against the work with this number. An agreement changes nothing for a decision
    /// to go on, so it does not count. No customer is named, because a refusal is written to the journal.
    #[must_use]
    pub fn with_objections(self, work: CaseId, histories: &[AnswerHistory]) -> Self {
        let answers = histories.iter().filter(|history| history.case == work).flat_map(|history| &history.all);
        let mut against: Vec<_> = answers.filter(|answer| answer.choice != AnswerChoice::Read).collect();
        against.sort_by_key(|answer| answer.at);
        let times: Vec<_> = against.iter().map(|answer| answer.at).collect();
        self.with_fact(FactTopic::Answers, &times, describe_newest_answer(against.last().copied()))
    }

    /// What a customer was last asked, and has last answered.
    pub fn of_customer<'a>(
        customer: &CustomerId,
        letters: impl IntoIterator<Item = &'a CustomerLetter>,
        histories: impl IntoIterator<Item = &'a AnswerHistory>,
    ) -> Self {
        let letter = letters.into_iter().max_by_key(|letter| (letter.case, letter.question));
        let question = match letter {
            Some(letter) => message!("they were asked about work at {}", letter.update.begins),
            None => message!("they have no email"),
        };
        let answers: Vec<_> = histories.into_iter().flat_map(|history| &history.all).collect();
        let newest = answers.iter().copied().max_by_key(|answer| answer.at);
        Self::new(message!("the correspondence with {customer}"))
            .with_fact(FactTopic::Timing, &letter.map(|letter| (letter.case, letter.question)), question)
            .with_fact(FactTopic::Answers, &(answers.len(), newest), describe_newest_answer(newest))
    }
}

fn describe_newest_answer(answer: Option<&CustomerAnswer>) -> Message {
    let Some(answer) = answer else { return message!("no answer is stored") };
    let choice = answer.choice.describe();
    match &answer.by {
        Some(operator) => message!("{operator} wrote down at {} that a customer {choice}", answer.at),
        None => message!("a customer {choice}, as they answered by their link at {}", answer.at),
    }
}
