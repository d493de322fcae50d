//! Loads the state that a decision needs, and saves the decision. A document that cannot be parsed, fails validation or
//! contradicts its row fails the load with an error that names it. It is never skipped, because it may record a debt.

use std::collections::BTreeSet;

use pitlane_model::access::ReportedAccessLoss;
use pitlane_model::attendance::Attendance;
use pitlane_model::case::{self, Case, Phase};
use pitlane_model::cluster_stop::{ClusterStop, StopOrder};
use pitlane_model::customers::{CustomerLetter, RoundOwnerHints};
use pitlane_model::fan_watch::KnownFanSource;
use pitlane_model::fault::FaultKey;
use pitlane_model::guest_watch::GuestWatch;
use pitlane_model::ids::CaseId;
use pitlane_model::need::PagedNeed;
use pitlane_model::patches::ClusterPatchState;
use pitlane_model::rates::MigrationRates;
use pitlane_model::record::{Record as _, RecordFilter};
use pitlane_model::recovery::{CardCounts, GuestTakeover, Outage, RestoreTest, RestoreTestLedger, TestCopy};
use pitlane_model::rounds::Round;
use pitlane_model::rounds::schedule::ScheduleLedger;
use pitlane_model::state::{ARCHIVED_AGE_MAX, ARCHIVED_COUNT_MAX, ArchivedCase, ClosedCase, StoredState, TurnDecision};
use pitlane_model::time::Time;
use pitlane_ports::CaseFilter;
use pitlane_readers::impl_from_json;
use serde::Deserialize;

use super::document_cache::DocumentCache;
use super::documents::{DECISION_HISTORY, from_json, parse_timestamp, timestamp_before, to_json};
use super::error::StoreError;
use super::meta::MetaTable;
use super::sql::{SqlRow, SqlTransaction, query};
use super::{cases, journal, notices, records, requests, steps};

const PAUSE_KEY: &str = "pause";

/// Writes all parts of a decision in the given transaction.
///
/// # Errors
/// [`StoreError::Conflict`] if the stored state has changed since the decision read it.
pub(crate) fn save_decision(
    tx: &mut dyn SqlTransaction,
    decision: &TurnDecision,
    now: Time,
    cache: &DocumentCache,
) -> Result<(), StoreError> {
    let mut meta = MetaTable::load(tx)?;
    cases::save_cases(tx, &mut meta, decision, cache)?;
    steps::save_steps_as_owed(tx, &decision.steps, now)?;
    journal::append_entries(tx, &mut meta, &decision.notes)?;
    notices::save_notices(tx, &decision.notices)?;
    records::save_records(tx, &decision.records)?;
    // A round reserves a case number by storing a record under it.
    if let Some(number) = decision.records.iter().filter_map(|record| record.case).max()
        && number.0 >= meta.next_case_number()?
    {
        meta.set_next_case_number(number.0.saturating_add(1));
    }
    requests::save_replies(tx, &decision.replies, now)?;
    if let Some(pause) = &decision.pause {
        meta.set(PAUSE_KEY, pause.as_ref().map(|pause| to_json("the pause", pause)).transpose()?);
    }
    meta.save_changes(tx)
}

/// Loads the state with one batch of queries. The migration rates are left at their default.
pub(super) fn load_state(
    tx: &mut dyn SqlTransaction,
    now: Time,
    cache: &DocumentCache,
) -> Result<(StoredState, MetaTable), StoreError> {
    let horizon = timestamp_before(now, DECISION_HISTORY);
    let answers = tx.query_batch(vec![
        MetaTable::all_entries_query(),
        cases::open_cases_query(),
        cases::cases_closed_since_query(&horizon),
        // Older cases are read only for nodes with an open case, so an idle turn reads none.
        query!(
            "SELECT id, node, closed_at, drained_at, doc FROM cases
             WHERE cluster = ?1 AND closed_at >= ?2
               AND node IN (SELECT node FROM cases WHERE cluster = ?1 AND closed_at IS NULL)
             ORDER BY closed_at DESC, id DESC LIMIT ?3",
            timestamp_before(now, ARCHIVED_AGE_MAX.0),
            ARCHIVED_COUNT_MAX,
        ),
        requests::unanswered_requests_query(),
        steps::open_cases_steps_query(),
        notices::known_notice_ids_query(&horizon),
        notices::failing_deliveries_query(),
        records::open_work_records_query(),
        records::pending_records_query(RoundOwnerHints::KIND),
        records::pending_records_query(Round::KIND),
        records::pending_records_query(GuestWatch::KIND),
        records::records_of_kinds_query([
            Outage::KIND,
            PagedNeed::KIND,
            ReportedAccessLoss::KIND,
            KnownFanSource::KIND,
            GuestTakeover::KIND,
            RestoreTest::KIND,
            RestoreTestLedger::KIND,
            CardCounts::KIND,
            ClusterPatchState::KIND,
            ScheduleLedger::KIND,
            ClusterStop::KIND,
            StopOrder::KIND,
            Attendance::KIND,
        ]),
    ])?;
    let [meta, open, closed, earlier, unanswered, steps, known, failing, records, hints, round, watches, recovery] =
        &answers[..]
    else {
        return Err(StoreError::ThreadEnded);
    };
    let meta = MetaTable::from_rows(meta)?;
    let (mut upcoming_rounds, mut running_rounds): (Vec<Round>, Vec<Round>) =
        records::parse_cached_records::<Round>(round, cache)?.into_iter().partition(Round::is_upcoming);
    upcoming_rounds.sort_by_key(|round| round.date.map(|date| date.begins));
    let mut state = StoredState {
        cases: cases::parse_cases_with_drain_starts(open, cache)?.into_iter().map(|(case, _)| case).collect(),
        past: parse_closed_cases(closed, cache)?,
        earlier: parse_archived_cases(earlier)?,
        requests: requests::parse_requests(unanswered)?,
        paused: meta.get(PAUSE_KEY).map(|doc| from_json("the pause", doc)).transpose()?,
        ledger: steps::parse_attempts(steps)?,
        next_case: meta.next_case_number()?,
        issued_notices: notices::parse_notice_ids(known)?,
        needs: records::parse_records(recovery)?,
        reported_access_losses: records::parse_records(recovery)?,
        known_fan_sources: records::parse_records(recovery)?,
        guest_watches: records::parse_cached_records(watches, cache)?,
        silent: notices::parse_failing_deliveries(failing)?,
        rates: MigrationRates::default(),
        maintenances: records::parse_records(records)?,
        letters: records::parse_records(records)?,
        answers: records::parse_records(records)?,
        owner_hints: records::parse_records(hints)?,
        round: running_rounds.pop(),
        upcoming_rounds,
        schedules: records::parse_records(recovery)?.pop().unwrap_or_default(),
        outages: records::parse_cached_records(recovery, cache)?,
        takeovers: records::parse_records(recovery)?,
        trials: records::parse_records(recovery)?,
        test_ledger: records::parse_records(recovery)?.pop().unwrap_or_default(),
        card_counts: records::parse_records(recovery)?.pop().unwrap_or_default(),
        patches: records::parse_records(recovery)?.pop().unwrap_or_default(),
        cluster_stop: records::parse_records(recovery)?.pop(),
        first_stop_order: records::parse_records(recovery)?.pop(),
        attendance: records::parse_records(recovery)?.pop().unwrap_or_default(),
        vendors: records::parse_records(records)?,
    };
    add_letters_of_closed_outage_cases(tx, &mut state)?;
    cache.remove_unused();
    Ok((state, meta))
}

/// An outage can outlast its case, and its next letter depends on the earlier ones.
fn add_letters_of_closed_outage_cases(tx: &mut dyn SqlTransaction, state: &mut StoredState) -> Result<(), StoreError> {
    let begun = state.outages.iter().filter(|outage| outage.response.was_begun());
    let mut closed: BTreeSet<CaseId> = begun.filter_map(|outage| outage.case).collect();
    closed.retain(|id| state.cases.iter().all(|open| open.id != *id));
    for case in closed {
        for document in records::load_documents(tx, CustomerLetter::KIND, &RecordFilter::OfCase(case))? {
            state.letters.push(from_json::<CustomerLetter>("a letter", &document)?);
        }
    }
    Ok(())
}

/// Lists open cases before closed ones, newest first within each group. Each is reduced as soon as it is read.
pub(super) fn list_cases<T>(
    tx: &mut dyn SqlTransaction,
    filter: &CaseFilter,
    limit: usize,
    cache: &DocumentCache,
    reduce: impl Fn(Case) -> T,
) -> Result<Vec<T>, StoreError> {
    let mut listed = Vec::new();
    tx.for_each_row(cases::newest_cases_query(filter, limit), &mut |row| {
        let parsed = cases::parse_cases_with_drain_starts(std::slice::from_ref(row), cache)?;
        listed.extend(parsed.into_iter().map(|(case, _)| reduce(case)));
        Ok(())
    })?;
    Ok(listed)
}

pub(super) fn list_outages(tx: &mut dyn SqlTransaction) -> Result<Vec<Outage>, StoreError> {
    let documents = records::load_documents(tx, Outage::KIND, &RecordFilter::All)?;
    documents.iter().map(|document| from_json::<Outage>("an outage", document)).collect()
}

pub(super) fn find_cluster_stop(tx: &mut dyn SqlTransaction) -> Result<Option<ClusterStop>, StoreError> {
    let documents = records::load_documents(tx, ClusterStop::KIND, &RecordFilter::All)?;
    documents.first().map(|document| from_json::<ClusterStop>("the cluster's stop", document)).transpose()
}

pub(super) fn list_test_copies(tx: &mut dyn SqlTransaction) -> Result<Vec<TestCopy>, StoreError> {
    let documents = records::load_documents(tx, RestoreTestLedger::KIND, &RecordFilter::All)?;
    let ledger = documents.first().map(|doc| from_json::<RestoreTestLedger>("the restore tests", doc)).transpose()?;
    Ok(ledger.unwrap_or_default().copies)
}

pub(crate) fn load_case(
    tx: &mut dyn SqlTransaction,
    id: CaseId,
    cache: &DocumentCache,
) -> Result<Option<Case>, StoreError> {
    let rows = tx.query_rows(cases::case_by_id_query(id))?;
    Ok(cases::parse_cases_with_drain_starts(&rows, cache)?.pop().map(|(case, _)| case))
}

fn parse_closed_cases(rows: &[SqlRow], cache: &DocumentCache) -> Result<Vec<ClosedCase>, StoreError> {
    let mut past = Vec::with_capacity(rows.len());
    for (case, drained_at) in cases::parse_cases_with_drain_starts(rows, cache)? {
        if let Phase::Closed { at, ref ending, .. } = case.phase {
            let called_off = matches!(ending, case::CaseEnding::Aborted { .. });
            let out_since = drained_at;
            let drained_at = drained_at.filter(|_| case.counts_against_daily_limit());
            let faults = case.faults_and_aliases().cloned().collect();
            let Case { id, node, .. } = case;
            past.push(ClosedCase { case: id, node, faults, closed_at: at, drained_at, out_since, called_off });
        }
    }
    Ok(past)
}

/// The parts of a closed case's document that a node's history needs. The rest is not validated, since a closed case
/// owes nothing. Checksums of cases closed over 30 days ago are checked only by `pitlane store verify`.
#[derive(Deserialize)]
struct ArchivedCaseDoc {
    /// This field has no default on purpose. A document without it is corrupt, and accepting it would undercount the
    /// node's failures.
    faults: BTreeSet<FaultKey>,
    phase: ArchivedPhaseDoc,
    origin: ArchivedOriginDoc,
}

impl_from_json!(ArchivedCaseDoc);

#[derive(Deserialize)]
struct ArchivedPhaseDoc {
    ending: Option<ArchivedEndingDoc>,
}

#[derive(Deserialize)]
struct ArchivedEndingDoc {
    ending: Option<String>,
}

#[derive(Deserialize)]
struct ArchivedOriginDoc {
    origin: Option<String>,
}

fn parse_archived_cases(rows: &[SqlRow]) -> Result<Vec<ArchivedCase>, StoreError> {
    let one = |row: &SqlRow| {
        let id = row.get_u64(0)?;
        let node = row.get_text(1)?;
        let what = format!("case {id} ({node})");
        let ArchivedCaseDoc { faults, phase, origin } = from_json(&what, row.get_text(4)?)?;
        let ending = phase.ending.and_then(|ending| ending.ending);
        Ok(ArchivedCase {
            case: CaseId(id),
            node: node.into(),
            faults,
            closed_at: parse_timestamp(&what, row.get_text(2)?)?,
            drained_at: row.get_optional_text(3)?.map(|text| parse_timestamp(&what, text)).transpose()?,
            was_repair_verified: matches!(ending.as_deref(), Some("returned" | "served")),
            by_alarm: origin.origin.as_deref() == Some("alarm"),
        })
    };
    rows.iter().rev().map(one).collect()
}
