//! Finds the case or the round whose letters a case number stands for.

use std::fmt;

use pitlane_model::ids::{CaseId, CustomerId};
use pitlane_model::record::RecordFilter;
use pitlane_model::rounds::Round;
use pitlane_model::status_page::maintenance::PublicMaintenance;

use crate::WebState;
use crate::error::HttpRefusal;

pub(super) struct LetterSubject {
    /// The number under which the letters are stored.
    pub number: CaseId,
    pub round: Option<Round>,
}

impl LetterSubject {
    /// `number` is that of a case or of a round's announcement. The case of a round's node leads to the round, unless it
    /// is announced by itself.
    pub(super) async fn find(web_state: &WebState, number: CaseId) -> Result<Self, HttpRefusal> {
        let records = &web_state.records;
        let Some(case) = web_state.archive.find_case(number).await? else {
            let round: Option<Round> = records.read_records(RecordFilter::OfCase(number)).await?.pop();
            let round = round.ok_or_else(|| HttpRefusal::Missing(format!("case {number}")))?;
            return Ok(Self { number, round: Some(round) });
        };
        let Some(work) = &case.work else { return Ok(Self { number, round: None }) };
        let has_own_maintenance = records.find_record::<PublicMaintenance>(number.to_string()).await?.is_some();
        let rounds: Vec<Round> = records.read_records(RecordFilter::Prefix(work.round.clone())).await?;
        let round = rounds.into_iter().find(|round| {
            round.nodes.iter().any(|entry| entry.cases.contains(&number))
                && round.announcement_for_case(&case, has_own_maintenance).is_some()
        });
        Ok(Self { number: round.as_ref().and_then(Round::announcement_number).unwrap_or(number), round })
    }

    pub(super) fn no_letter_error(&self, id: &CustomerId) -> HttpRefusal {
        let argument = self.round.as_ref().map_or_else(|| self.number.to_string(), |round| round.name().to_owned());
        HttpRefusal::Missing(format!("email to {id} about {self}; pitlane customers ledger {argument} lists them"))
    }
}

impl fmt::Display for LetterSubject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.round {
            Some(round) => write!(f, "rolling update {}", round.name()),
            None => write!(f, "case {}", self.number),
        }
    }
}

pub(super) fn announcement_number_or_error(round: &Round) -> Result<CaseId, HttpRefusal> {
    round.announcement_number().ok_or_else(|| {
        let why = if round.latest_plan().is_some() { "it announces no drain" } else { "it is still being planned" };
        HttpRefusal::Missing(format!("customer email about rolling update {}: {why}", round.name()))
    })
}
