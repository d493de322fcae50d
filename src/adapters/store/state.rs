//! What a decision needs, and what it adds. A document that does not parse, fails its proofs or contradicts its row stops the load
//! and is named: what pitlane owes stands in it, so it is never skipped.

use std::collections::BTreeSet;

use pitlane_model::case::{self, Case, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::CaseId;
use pitlane_model::rates::Rates;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{CardCounts, Outage, Trial};
use pitlane_model::round::Round;
use pitlane_model::state::{ArchivedCase, ClosedCase, Decision, EARLIER_COUNT_MAX, EARLIER_MAX, State};
use pitlane_model::time::Time;
use serde::Deserialize;

use super::documents::{MEMORY, before, from_json, instant, to_json};
use super::error::StoreError;
use super::meta::Meta;
use super::sql::{Row, Transaction, query};
use super::{cases, journal, notices, records, requests, steps};

const PAUSE: &str = "pause";

/// Writes a decision whole, or nothing of it.
///
/// # Errors
/// [`StoreError::Conflict`]: it does not fit what is stored.
pub fn commit(tx: &mut dyn Transaction, decision: &Decision, at: Time) -> Result<(), StoreError> {
    let mut meta = Meta::of(tx)?;
    cases::put(tx, &mut meta, decision)?;
    steps::owe(tx, &decision.steps, at)?;
    journal::append(tx, &mut meta, &decision.notes)?;
    notices::write(tx, &decision.notices)?;
    records::write(tx, &decision.records)?;
    requests::answer(tx, &decision.replies, at)?;
    if let Some(pause) = &decision.pause {
        meta.set(PAUSE, pause.as_ref().map(|pause| to_json("the pause", pause)).transpose()?);
    }
    meta.write(tx)
}

/// All of it asked at once. How fast guests move is not in it.
pub fn load(tx: &mut dyn Transaction, now: Time) -> Result<(State, Meta), StoreError> {
    let memory = before(now, MEMORY);
    let answers = tx.ask(vec![
        Meta::query(),
        cases::open(),
        cases::closed_since(&memory),
        // Only of machines with an open case: a quiet turn reads none.
        query!(
            "SELECT id, node, closed_at, drained_at, doc FROM cases
             WHERE cluster = ?1 AND closed_at >= ?2
               AND node IN (SELECT node FROM cases WHERE cluster = ?1 AND closed_at IS NULL)
             ORDER BY closed_at DESC, id DESC LIMIT ?3",
            before(now, EARLIER_MAX.0),
            EARLIER_COUNT_MAX,
        ),
        requests::unanswered(),
        steps::of_open_cases(),
        notices::known_since(&memory),
        notices::failing(),
        records::of_open_cases(),
        records::pending(Round::KIND),
        records::of_kinds([Outage::KIND, Trial::KIND, CardCounts::KIND]),
    ])?;
    let [meta, open, closed, earlier, unanswered, steps, known, failing, records, round, recovery] =
        &answers[..]
    else {
        return Err(StoreError::Gone);
    };
    let meta = Meta::read(meta)?;
    let state = State {
        cases: cases::read(open)?.into_iter().map(|(case, _)| case).collect(),
        past: past(closed)?,
        earlier: read_earlier(earlier)?,
        requests: requests::read(unanswered)?,
        paused: meta.get(PAUSE).map(|doc| from_json("the pause", doc)).transpose()?,
        ledger: steps::read(steps)?,
        next_case: meta.next_case()?,
        told: notices::read_known(known)?,
        silent: notices::read_failing(failing)?,
        rates: Rates::default(),
        maintenances: records::read(records)?,
        letters: records::read(records)?,
        answers: records::read(records)?,
        round: records::read(round)?.pop(),
        outages: records::read(recovery)?,
        trials: records::read(recovery)?,
        card_counts: records::read(recovery)?.pop().unwrap_or_default(),
        vendors: records::read(records)?,
    };
    Ok((state, meta))
}

/// Newest first, open ones before closed ones.
pub fn list(tx: &mut dyn Transaction, limit: usize) -> Result<Vec<Case>, StoreError> {
    let rows = tx.rows(cases::newest(limit))?;
    Ok(cases::read(&rows)?.into_iter().map(|(case, _)| case).collect())
}

pub fn case(tx: &mut dyn Transaction, id: CaseId) -> Result<Option<Case>, StoreError> {
    let rows = tx.rows(cases::one(id))?;
    Ok(cases::read(&rows)?.pop().map(|(case, _)| case))
}

fn past(rows: &[Row]) -> Result<Vec<ClosedCase>, StoreError> {
    let mut past = Vec::with_capacity(rows.len());
    for (case, drained_at) in cases::read(rows)? {
        if let Phase::Closed { at, ref ending, .. } = case.phase {
            let called_off = matches!(ending, case::Ending::Aborted { .. });
            // A round does not use up the drains of a day: a sick node needs them.
            let drained_at = drained_at.filter(|_| case.work.is_none());
            let Case { id, node, faults, .. } = case;
            past.push(ClosedCase { case: id, node, faults, closed_at: at, drained_at, called_off });
        }
    }
    Ok(past)
}

/// What a machine's history needs of a closed case. Nothing is owed there, so the rest of the document may be anything.
/// Seals of cases that closed more than 30 days ago are not compared here; `pitlane store verify` compares them.
#[derive(Deserialize)]
struct History {
    /// A document without them was not written so: how often a machine failed is counted from this.
    faults: BTreeSet<FaultKey>,
    phase: Over,
    origin: Origin,
}

#[derive(Deserialize)]
struct Over {
    ending: Option<Ending>,
}

#[derive(Deserialize)]
struct Ending {
    ending: Option<String>,
}

#[derive(Deserialize)]
struct Origin {
    origin: Option<String>,
}

fn read_earlier(rows: &[Row]) -> Result<Vec<ArchivedCase>, StoreError> {
    let one = |row: &Row| {
        let (id, node) = (row.count(0)?, row.text(1)?);
        let what = format!("case {id} ({node})");
        let History { faults, phase, origin } = from_json(&what, row.text(4)?)?;
        let ending = phase.ending.and_then(|ending| ending.ending);
        Ok(ArchivedCase {
            case: CaseId(id),
            node: node.into(),
            faults,
            closed_at: instant(&what, row.text(2)?)?,
            drained_at: row.maybe_text(3)?.map(|text| instant(&what, text)).transpose()?,
            served: matches!(ending.as_deref(), Some("returned" | "served")),
            by_alarm: origin.origin.as_deref() == Some("alarm"),
        })
    };
    rows.iter().rev().map(one).collect()
}
