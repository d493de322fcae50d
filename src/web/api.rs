//! What can be read: the last turn, the archive, and one fresh judgement at a time.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::header;
use axum::response::IntoResponse;
use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::labels::Labels;
use pitlane_model::note::Note;
use pitlane_model::plan::Effect;
use pitlane_model::recovery::Colour;
use pitlane_model::seen::Trouble;
use pitlane_model::shown::{
    CaseLine, CaseView, InForce, Judged, NodeLine, OwedView, PartHistory, Progress, Recorded, RefusedConfig,
    Shown, Status, StoryLine, Unreadable, moves,
};
use pitlane_model::time::Time;
use pitlane_model::wait::Wait;
use pitlane_model::words::list;
use serde::Deserialize;

use super::Shared;
use super::auth::Who;
use super::error::Refusal;
use super::extract::{Path, Query};

/// A look has its own deadlines below this one.
const JUDGE_WITHIN: Duration = Duration::from_secs(15);

/// Cases and journal lines in one answer.
pub const LIST_MAX: usize = 1_000;

#[derive(Deserialize)]
pub struct Page {
    #[serde(default)]
    after: u64,
    limit: Option<usize>,
}

impl Page {
    fn limit(&self) -> usize {
        self.limit.unwrap_or(LIST_MAX).min(LIST_MAX)
    }
}

/// The journal of one case is read in pages; a story of more lines than these hold is told in part.
const STORY_PAGES_MAX: usize = 20;

/// Characters of a label in the status.
const LABEL_MAX: usize = 1_000;

/// Each of them is shown with up to 4 KiB of its body.
const UNREADABLE_MAX: usize = 100;

type Answer<T> = Result<Json<T>, Refusal>;

pub async fn status(State(shared): State<Shared>, who: Who) -> Json<Status> {
    Json(status_of(&shared, &who).await)
}

pub async fn status_of(shared: &Shared, who: &Who) -> Status {
    let shown = shared.shown.borrow().clone();
    let now = shared.clock.now();
    let turns = shown.ready(now);
    Status {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        now,
        mode: shared.rules.mode,
        ready: turns && shown.failing.is_none() && shown.blind().is_none(),
        turns,
        blind: shown.blind().map(|why| why.to_string()),
        failing: shown.failing.clone(),
        led_by: shown.led_by.clone(),
        members: shown.members(),
        not_asked: shown.not_asked.clone(),
        pin_warnings: shown.pin_warnings(),
        token: shown.token_rights(shared.needed_rights),
        // A store that does not answer must not hide what the last turn knew.
        unreadable: shared.archive.unreadable(0).await.ok().map(|all| all.count),
        config: shared.configuration.as_ref().map(|configuration| for_person(configuration.in_force(), who)),
        turn_at: (shown.turn_at != Time::MIN).then_some(shown.turn_at),
        pace: shown.pace,
        paused: shown.state.paused.clone(),
        kill_file: shown.observed.kill_file,
        round: super::rounds::current(shared).map(|round| round.line),
        outages: shown.state.shown_outages(),
        red_cards: shown.state.card_counts.of(Colour::Red),
        cases: shown.state.cases.iter().map(|case| CaseLine::of(case, now).boxed(&shown.show)).collect(),
        faults: shown.show.faults.iter().map(readable).collect(),
        unplaced: shown.show.unplaced.clone(),
        unplaced_more: shown.show.unplaced_more.values().sum(),
        alerts_unseen: shown.show.alerts_unseen.clone(),
    }
}

/// The configuration is one for the whole fleet: its mistakes and keys are not for those who may see some clusters only.
fn for_person(config: InForce, who: &Who) -> InForce {
    if who.clusters.is_none() {
        return config;
    }
    let hidden = || vec!["they are shown to people who may see every cluster".to_owned()];
    let refused = config.refused.map(|refused| RefusedConfig { mistakes: hidden(), ..refused });
    InForce { needs_restart: Vec::new(), tickets_lack: Vec::new(), refused, ..config }
}

/// An alert may be as large as a delivery, and people ask for the status often.
fn readable(fault: &Fault) -> Fault {
    let mut fault = fault.clone();
    for episode in &mut fault.episodes {
        if episode.labels.values().any(|value| value.len() > LABEL_MAX) {
            let cut = |text: &str| text.chars().take(LABEL_MAX).collect::<String>();
            episode.labels =
                Labels::of(episode.labels.iter().map(|(name, value)| (cut(name), cut(value))).collect());
        }
    }
    fault
}

/// How every member stands, as the last turn saw it.
pub async fn nodes(State(shared): State<Shared>) -> Json<Vec<NodeLine>> {
    let shown = shared.shown.borrow().clone();
    Json(shown.nodes(|node| shared.judgements.of(node)))
}

/// Each part that failed lately, and when.
pub async fn faults(State(shared): State<Shared>) -> Json<Vec<PartHistory>> {
    Json(shared.shown.borrow().clone().parts())
}

pub async fn verdict(State(shared): State<Shared>, Path(node): Path<String>) -> Answer<Judged> {
    judge(&shared, &node).await.map(Json)
}

/// A fresh look and judgement, within 15 s.
pub async fn judge(shared: &Shared, node: &str) -> Result<Judged, Refusal> {
    let node = node_name(node)?;
    let _turn = shared.pace.look()?;
    match tokio::time::timeout(JUDGE_WITHIN, shared.looker.judge(&node)).await {
        Ok(judged) => {
            let mut judged = member(judged?, shared)?;
            let shown = shared.shown.borrow().clone();
            let cluster = shown.observed.pve.first.any_age();
            judged.effect = judged.plan.as_ref().map(|plan| Effect::of(plan, cluster));
            shared.judgements.keep(&judged.verdict);
            Ok(judged)
        }
        Err(_) => Err(Trouble::TooSlow("the look did not end within 15 s; unknown means no".into()).into()),
    }
}

/// A table of checks about a node that does not exist would only mislead.
fn member(judged: Judged, shared: &Shared) -> Result<Judged, Refusal> {
    let node = &judged.verdict.node;
    if !judged.verdict.reasons().iter().any(|why| matches!(why, Wait::NotAMember { .. })) {
        return Ok(judged);
    }
    let members = match shared.shown.borrow().members() {
        none if none.is_empty() => String::new(),
        members => format!("; members are {}", list(members)),
    };
    Err(Refusal::Malformed(format!("{node} is not a member of this cluster{members}")))
}

pub async fn unreadable(State(shared): State<Shared>, Query(page): Query<Page>) -> Answer<Unreadable> {
    Ok(Json(shared.archive.unreadable(page.limit().min(UNREADABLE_MAX)).await?))
}

pub fn node_name(text: &str) -> Result<NodeName, Refusal> {
    let fine = |c: char| c.is_ascii_alphanumeric() || c == '-';
    if (1..=63).contains(&text.len()) && text.chars().all(fine) {
        return Ok(NodeName::from(text));
    }
    Err(Refusal::Malformed("that is no node's name; write it as Proxmox shows it, such as pve1".into()))
}

pub async fn cases(State(shared): State<Shared>, Query(page): Query<Page>) -> Answer<Vec<CaseLine>> {
    let cases = shared.archive.cases(page.limit()).await?;
    let now = shared.clock.now();
    let shown = shared.shown.borrow().clone();
    Ok(Json(cases.iter().map(|case| CaseLine::of(case, now).boxed(&shown.show)).collect()))
}

pub async fn case(
    State(shared): State<Shared>,
    Path(id): Path<u64>,
    Query(page): Query<Page>,
) -> Answer<CaseView> {
    let story = shared.archive.journal(Some(CaseId(id)), page.after, page.limit()).await?;
    with_story(&shared, CaseId(id), story).await.map(Json)
}

/// One case with its whole story.
pub async fn view(shared: &Shared, id: CaseId) -> Result<CaseView, Refusal> {
    let story = whole_story(shared, id).await?;
    with_story(shared, id, story).await
}

pub async fn whole_story(shared: &Shared, id: CaseId) -> Result<Vec<(u64, Note)>, Refusal> {
    let mut story = Vec::new();
    for _ in 0..STORY_PAGES_MAX {
        let after = story.last().map_or(0, |(seq, _)| *seq);
        let page = shared.archive.journal(Some(id), after, LIST_MAX).await?;
        let whole = page.len() < LIST_MAX;
        story.extend(page);
        if whole {
            break;
        }
    }
    Ok(story)
}

async fn with_story(shared: &Shared, id: CaseId, story: Vec<(u64, Note)>) -> Result<CaseView, Refusal> {
    let case = shared.archive.case(id).await?.ok_or_else(|| Refusal::Missing(format!("case {id}")))?;
    let now = shared.clock.now();
    let story: Vec<StoryLine> = story.into_iter().map(StoryLine::from).collect();
    let here = story.iter().filter(|line| line.at >= case.phase.since());
    let moves = match case.phase {
        Phase::Draining { .. } | Phase::GivingBack { .. } => moves(&case, here, true),
        _ => Vec::new(),
    };
    // One copy, and no guard: a second `borrow()` beside a first waits for ever if a turn publishes between them.
    let (shown, latest) = (shared.shown.borrow().clone(), shared.clock.latest_possible_now());
    Ok(CaseView {
        now,
        progress: Progress::of(&case),
        time_box: shown.show.time_boxes.get(&id).copied().filter(|_| case.open()),
        proof: shown.show.proofs.get(&id).cloned().filter(|_| case.open()).unwrap_or_default(),
        safe_to_power_off: safe(&shown, &case, latest),
        safe_to_pull: shown.safe_to_pull(id, latest).filter(|_| case.open()),
        moves,
        story,
        case,
    })
}

/// A closed case's machine is in service: nothing was judged, whatever the last turn knew.
fn safe(shown: &Shown, case: &Case, now: Time) -> Result<Time, String> {
    if case.open() { shown.safe_to_power_off(case.id, now) } else { Err("the case is closed".to_owned()) }
}

/// What programs need to know of all this.
pub async fn description() -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "application/yaml")], include_str!("../../docs/openapi.yaml"))
}

pub async fn journal(State(shared): State<Shared>, Query(page): Query<Page>) -> Answer<Vec<StoryLine>> {
    let lines = shared.archive.journal(None, page.after, page.limit()).await?;
    Ok(Json(lines.into_iter().map(StoryLine::from).collect()))
}

/// From the archive, not from the last turn: what is held must be told even when the loop is stuck.
pub async fn owed(State(shared): State<Shared>) -> Answer<Vec<OwedView>> {
    let cases = shared.archive.cases(LIST_MAX).await?;
    Ok(Json(cases.iter().filter_map(OwedView::of).collect()))
}

pub async fn observed(State(shared): State<Shared>) -> Answer<Recorded> {
    let shown = shared.shown.borrow().clone();
    if let Some(holder) = &shown.led_by {
        return Err(Refusal::Missing(format!(
            "look here: instance {holder} looks after the cluster; ask it"
        )));
    }
    if shown.turn_at == Time::MIN {
        return Err(Refusal::Missing("turn yet; try again in a few seconds".into()));
    }
    Ok(Json(Recorded {
        state: (*shown.state).clone(),
        observed: shown.observed.clone(),
        rules: (*shared.rules).clone(),
    }))
}
