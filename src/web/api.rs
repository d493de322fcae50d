//! The read-only API endpoints: the last turn and the archive.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::extract::State;
use axum::http::header;
use axum::response::IntoResponse;
use pitlane_model::alert::labels::Labels;
use pitlane_model::api::views::{
    ActiveConfig, CaseListEntry, CaseView, ChecklistStep, JournalLine, MoveProgress, NodeSummary, OwedView,
    PartHistory, RecordedTurn, RefusedConfig, ServiceStatus, UnreadableDeliveries, collect_guest_moves,
};
use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::guest_watch::{GuestWatch, MovedGuest};
use pitlane_model::ids::{CaseId, GuestId, NodeName};
use pitlane_model::journal::JournalEntry;
use pitlane_model::recovery::CardColour;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::CaseFilter;
use serde::Deserialize;

use super::WebState;
use super::auth::Caller;
use super::error::HttpRefusal;
use super::extract::{Path, Query};
use crate::console::job_journal::{checklist_steps, completed_steps};
use crate::json::Json;

/// How long a turn may take from storing its decision to publishing it.
const TURN_PUBLISHED_WITHIN: Duration = Duration::from_secs(1);

/// The most cases or journal entries in one response.
pub(crate) const LIST_MAX: usize = 1_000;

#[derive(Deserialize)]
pub(crate) struct PageQuery {
    #[serde(default)]
    after: u64,
    limit: Option<usize>,
}

impl PageQuery {
    fn capped_limit(&self) -> usize {
        self.limit.unwrap_or(LIST_MAX).min(LIST_MAX)
    }
}

/// The most pages read of one case's journal; a longer journal is truncated.
const JOURNAL_PAGES_MAX: usize = 20;

/// The most characters of an alert label in the status response.
const LABEL_MAX: usize = 1_000;

/// How many unreadable requests to the alert webhook one response lists at most. Each comes with up to 4 KiB of its
/// body.
const UNREADABLE_MAX: usize = 100;

type JsonResult<T> = Result<Json<T>, HttpRefusal>;

pub(crate) async fn get_status(State(web_state): State<WebState>, caller: Caller) -> Json<ServiceStatus> {
    Json(build_status(&web_state, &caller).await)
}

pub(crate) async fn build_status(web_state: &WebState, caller: &Caller) -> ServiceStatus {
    let snapshot = web_state.last_turn.borrow().clone();
    let now = web_state.clock.now();
    let turns = snapshot.is_loop_alive(now);
    ServiceStatus {
        has_ticket_system: web_state.rules.work_orders.has_ticket_system,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        now,
        mode: web_state.rules.mode,
        site: web_state.rules.site_features(),
        lacks_alert_source: !web_state.rules.has_alert_source(),
        ready: turns && snapshot.failing.is_none() && snapshot.unexpected_read_error().is_none(),
        turns,
        blind: snapshot.unexpected_read_error().map(|why| why.to_string()),
        failing: snapshot.failing.clone(),
        led_by: snapshot.led_by.clone(),
        members: snapshot.member_names(),
        revisions: pitlane_model::api::revisions::list_revisions(&snapshot.state, &snapshot.member_names()),
        assessment: snapshot.assessment_at(now),
        nodes: snapshot.node_situations(),
        not_asked: snapshot.skipped_members.clone(),
        access_warnings: snapshot.access_warnings(),
        watch_warnings: snapshot.watch_warnings(),
        pin_warnings: snapshot.certificate_pin_warnings(),
        token_warning: snapshot.token_expiry_warning(),
        token: snapshot.token_rights(web_state.needed_rights),
        // Ignore a store error, so that the status still shows what the last turn knew.
        unreadable: web_state.archive.list_unreadable_deliveries(0).await.ok().map(|all| all.count),
        config: web_state
            .configuration
            .as_ref()
            .map(|configuration| redact_config_for_caller(configuration.active_config(), caller)),
        turn_at: (snapshot.turn_at != Time::MIN).then_some(snapshot.turn_at),
        pace: snapshot.turn_interval,
        paused: snapshot.state.paused.clone(),
        kill_file: snapshot.observed.kill_file,
        kill_files: snapshot.observed.kill_files.clone(),
        round: snapshot
            .state
            .unfinished_rounds()
            .next()
            .map(|round| super::rounds::api::build_round_view(web_state, round).line_with_halts()),
        outages: snapshot.state.outage_headlines(snapshot.observed.pve.first.last_value()),
        restore_tests: snapshot.state.test_ledger.describe_copies(&snapshot.observed),
        red_cards: snapshot.state.card_counts.count_of(CardColour::Red),
        red_cause: snapshot.state.card_counts.readiness.as_ref().and_then(|counts| counts.red_cause),
        cases: snapshot
            .state
            .cases
            .iter()
            .map(|case| CaseListEntry::from_case(case, now).with_time_box(&snapshot.display))
            .collect(),
        faults: snapshot.display.faults.iter().map(truncate_long_labels).collect(),
        unplaced: snapshot.display.unplaced.clone(),
        unplaced_more: snapshot.display.unplaced_more.values().sum(),
        alerts_unseen: snapshot.display.alerts_unseen.clone(),
    }
}

/// Hides details of the configuration, such as its mistakes and the settings that need a restart, from a caller who may
/// see only some clusters. Those details concern the whole fleet.
fn redact_config_for_caller(config: ActiveConfig, caller: &Caller) -> ActiveConfig {
    if caller.clusters.is_none() {
        return config;
    }
    let hidden = || vec!["they are shown to people who may see every cluster".to_owned()];
    let refused = config.refused.map(|refused| RefusedConfig { mistakes: hidden(), ..refused });
    ActiveConfig { needs_restart: Vec::new(), tickets_lack: Vec::new(), new_notes: Vec::new(), refused, ..config }
}

/// Shortens the long alert labels of a fault. One alert can be as large as a whole webhook request, and the status is
/// requested often.
fn truncate_long_labels(fault: &Fault) -> Fault {
    let mut fault = fault.clone();
    for episode in &mut fault.episodes {
        if episode.labels.values().any(|value| value.len() > LABEL_MAX) {
            let cut = |text: &str| text.chars().take(LABEL_MAX).collect::<String>();
            episode.labels =
                Labels::from_pairs(episode.labels.iter().map(|(name, value)| (cut(name), cut(value))).collect());
        }
    }
    fault
}

/// The state of every member as of the last turn.
pub(crate) async fn get_nodes(State(web_state): State<WebState>) -> Json<Vec<NodeSummary>> {
    let snapshot = web_state.last_turn.borrow().clone();
    let verdicts = web_state.recent_verdicts.valid_verdicts(&snapshot, web_state.clock.now());
    Json(snapshot.node_summaries(|node| verdicts.get(node).cloned()))
}

/// The parts that failed recently, with the times of their failures.
pub(crate) async fn get_part_histories(State(web_state): State<WebState>) -> Json<Vec<PartHistory>> {
    Json(web_state.last_turn.borrow().clone().part_histories())
}

/// Reads guest IDs that are separated by commas or spaces.
pub(crate) fn parse_guest_list(text: &str) -> Result<BTreeSet<GuestId>, HttpRefusal> {
    let words = text.split(|c: char| c == ',' || c.is_whitespace()).filter(|word| !word.is_empty());
    let guests: Result<_, _> = words.map(|word| word.parse().map(GuestId)).collect();
    guests
        .map_err(|_| HttpRefusal::Malformed(format!("{text:?} is not a list of guest IDs; write for example 101, 102")))
}

pub(crate) async fn get_unreadable_deliveries(
    State(web_state): State<WebState>,
    Query(page): Query<PageQuery>,
) -> JsonResult<UnreadableDeliveries> {
    Ok(Json(web_state.archive.list_unreadable_deliveries(page.capped_limit().min(UNREADABLE_MAX)).await?))
}

pub(crate) fn parse_node_name(text: &str) -> Result<NodeName, HttpRefusal> {
    let fine = |c: char| c.is_ascii_alphanumeric() || c == '-';
    if (1..=63).contains(&text.len()) && text.chars().all(fine) {
        return Ok(NodeName::from(text));
    }
    Err(HttpRefusal::Malformed("that is not a valid node name; write it as Proxmox shows it, such as pve1".into()))
}

#[derive(Deserialize)]
pub(crate) struct NodeQuery {
    node: Option<String>,
}

pub(crate) async fn get_cases(
    State(web_state): State<WebState>,
    Query(page): Query<PageQuery>,
    Query(query): Query<NodeQuery>,
) -> JsonResult<Vec<CaseListEntry>> {
    let node = query.node.as_deref().map(parse_node_name).transpose()?;
    let filter = node.map_or(CaseFilter::All, CaseFilter::OfNode);
    let cases = web_state.archive.list_case_entries(filter, page.capped_limit(), web_state.clock.now()).await?;
    let snapshot = web_state.last_turn.borrow().clone();
    Ok(Json(cases.into_iter().map(|case| case.with_time_box(&snapshot.display)).collect()))
}

pub(crate) async fn get_case(
    State(web_state): State<WebState>,
    caller: Caller,
    Path(id): Path<u64>,
    Query(page): Query<PageQuery>,
) -> JsonResult<CaseView> {
    let case = load_case(&web_state, CaseId(id)).await?;
    wait_for_letter_drafts(&web_state, &case).await;
    let journal = web_state.archive.read_journal(Some(CaseId(id)), page.after, page.capped_limit()).await?;
    let mut case_view = build_case_view(&web_state, case, journal);
    case_view.moved_guests = load_moved_guests(&web_state, CaseId(id)).await?;
    case_view.objections = crate::customers::objections::load_objections(&web_state, &caller, CaseId(id)).await;
    case_view.sheet_link = crate::conversation::api::sheet_link_for_caller(&web_state, &caller, &case_view.case);
    if crate::conversation::has_job_sheet(&case_view.case) {
        case_view.checklist = load_checklist(&web_state, CaseId(id)).await?;
    }
    Ok(Json(case_view))
}

/// A turn stores a plan a moment before it publishes the drafts. In between, an approval would seem to send no letter.
async fn wait_for_letter_drafts(web_state: &WebState, case: &Case) {
    if web_state.rules.customers.is_none() || case.approvable_plan().is_none() {
        return;
    }

    let has_same_plan = |shown: &Case| shown.id == case.id && shown.approvable_plan() == case.approvable_plan();
    let mut turns = web_state.last_turn.clone();
    let published = turns.wait_for(|snapshot| snapshot.state.cases.iter().any(has_same_plan));
    // The case is shown also while no turn ends.
    let _ = tokio::time::timeout(TURN_PUBLISHED_WITHIN, published).await;
}

/// The steps that the job sheet shows. They depend on the whole journal, not only on the page that was asked for.
async fn load_checklist(web_state: &WebState, id: CaseId) -> Result<Vec<ChecklistStep>, HttpRefusal> {
    let case_view = load_case_view(web_state, id).await?;
    let ticked = completed_steps(&case_view.story);
    let step = |text: String| ChecklistStep { done: ticked.contains(text.as_str()), text };
    Ok(checklist_steps(web_state, &case_view).into_iter().map(step).collect())
}

/// Loads one case with its whole journal.
pub(crate) async fn load_case_view(web_state: &WebState, id: CaseId) -> Result<CaseView, HttpRefusal> {
    let case = load_case(web_state, id).await?;
    let journal = load_case_journal(web_state, id).await?;
    Ok(CaseView { moved_guests: load_moved_guests(web_state, id).await?, ..build_case_view(web_state, case, journal) })
}

pub(crate) async fn load_moved_guests(web_state: &WebState, id: CaseId) -> Result<Vec<MovedGuest>, HttpRefusal> {
    let watch: Option<GuestWatch> = web_state.records.find_record(id.to_string()).await?;
    Ok(watch.map(|watch| watch.list_moved_guests()).unwrap_or_default())
}

pub(crate) async fn load_case_journal(
    web_state: &WebState,
    id: CaseId,
) -> Result<Vec<(u64, JournalEntry)>, HttpRefusal> {
    let mut journal = Vec::new();
    for _ in 0..JOURNAL_PAGES_MAX {
        let after = journal.last().map_or(0, |(seq, _)| *seq);
        let page = web_state.archive.read_journal(Some(id), after, LIST_MAX).await?;
        let whole = page.len() < LIST_MAX;
        journal.extend(page);
        if whole {
            break;
        }
    }
    Ok(journal)
}

/// Call it before reading the case's journal. A turn may commit in between, and a client that stops at a phase must have
/// been given every entry that led to it.
async fn load_case(web_state: &WebState, id: CaseId) -> Result<Case, HttpRefusal> {
    web_state.archive.find_case(id).await?.ok_or_else(|| HttpRefusal::Missing(format!("case {id}")))
}

fn build_case_view(web_state: &WebState, case: Case, journal: Vec<(u64, JournalEntry)>) -> CaseView {
    let id = case.id;
    let now = web_state.clock.now();
    let journal: Vec<JournalLine> = journal.into_iter().map(JournalLine::from).collect();
    let here = journal.iter().filter(|line| line.at >= case.phase.since());
    let moves = match case.phase {
        Phase::Draining { .. } | Phase::GivingBack { .. } => collect_guest_moves(&case, here, true),
        _ => Vec::new(),
    };
    // Clone the snapshot, so that its guard is released at once. If the guard were held while a turn publishes a new
    // snapshot, a second `borrow()` would deadlock.
    let snapshot = web_state.last_turn.borrow().clone();
    let latest = web_state.clock.latest_possible_now();
    CaseView {
        now,
        site: web_state.rules.site_features(),
        situation: snapshot.case_situation(&case),
        concern: (web_state.assess_case)(&snapshot, &case),
        objections: Vec::new(),
        letters_on_approval: snapshot.count_letters_on_approval(&case),
        takes_pitlane_down: case.may_take_pitlane_down(&web_state.rules),
        own_guest: web_state.rules.own.declared_guest(),
        progress: MoveProgress::from_case(&case),
        time_box: snapshot.display.time_boxes.get(&id).copied().filter(|_| case.is_open()),
        proof: snapshot.display.proofs.get(&id).cloned().filter(|_| case.is_open()).unwrap_or_default(),
        safe_to_power_off: power_off_clearance_time_or_refusal(&snapshot, &case, latest),
        safe_to_pull: snapshot.pull_clearance_time_or_refusal(id, latest).filter(|_| case.is_open()),
        moves,
        running_migrations: snapshot.running_migrations(&case, now),
        moved_guests: Vec::new(),
        sheet_link: None,
        checklist: Vec::new(),
        story: journal,
        case,
    }
}

/// Returns when the node was found safe to power off, or why it is not safe. For a closed case it is never safe,
/// whatever the last turn decided: the machine is back in service.
fn power_off_clearance_time_or_refusal(snapshot: &TurnSnapshot, case: &Case, now: Time) -> Result<Time, String> {
    if case.is_open() {
        snapshot.power_off_clearance_time_or_refusal(case.id, now)
    } else {
        Err("the case is closed".to_owned())
    }
}

/// Serves the OpenAPI description.
pub(crate) async fn get_openapi_spec() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "application/yaml")], include_str!("../assets/openapi.yaml"))
}

pub(crate) async fn get_journal(
    State(web_state): State<WebState>,
    Query(page): Query<PageQuery>,
) -> JsonResult<Vec<JournalLine>> {
    let lines = web_state.archive.read_journal(None, page.after, page.capped_limit()).await?;
    Ok(Json(lines.into_iter().map(JournalLine::from).collect()))
}

/// Lists the debts. It reads the archive instead of the last turn, so that debts are reported even if the
/// loop is stuck.
pub(crate) async fn get_debts(State(web_state): State<WebState>) -> JsonResult<Vec<OwedView>> {
    Ok(Json(web_state.archive.list_debts(LIST_MAX).await?))
}

pub(crate) async fn get_last_recorded_turn(State(web_state): State<WebState>) -> JsonResult<RecordedTurn> {
    let snapshot = web_state.last_turn.borrow().clone();
    if let Some(holder) = &snapshot.led_by {
        return Err(HttpRefusal::Missing(format!(
            "poll on this instance: instance {holder} manages the cluster; ask it"
        )));
    }
    if snapshot.turn_at == Time::MIN {
        return Err(HttpRefusal::Missing("poll yet; try again in a few seconds".into()));
    }
    Ok(Json(RecordedTurn {
        state: (*snapshot.state).clone(),
        observed: snapshot.observed.clone(),
        rules: (*web_state.rules).clone(),
    }))
}
