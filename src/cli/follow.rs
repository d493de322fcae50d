//! `--wait`: the story as it is written, until the goal is reached.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use pitlane_model::case::{Case, Ending, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::owed::Whereabouts;
use pitlane_model::plain::one_line;
use pitlane_model::shown::CaseView;
use pitlane_model::time::Period;
use pitlane_model::wait::Wait;
use serde_json::json;

use super::Say;
use super::client::Client;
use super::exit::{Ended, Exit, Stop};
use super::progress::Bar;
use super::text::clock;

const LOOK_EVERY: Duration = Duration::from_millis(500);
/// The service may be restarted while we wait; what was asked is not lost.
pub const BLIND_MAX: Duration = Duration::from_secs(120);

/// What is waited for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Goal {
    /// The node is empty and the technician's.
    Drained,
    /// Nothing is owed any more.
    Closed,
}

/// Shows the case until the goal, its end, the time is over, or ctrl-c. The case itself goes on in any event.
pub async fn follow(client: &Client, id: CaseId, goal: Goal, until: &Until, say: Say) -> Ended {
    let last = Mutex::default();
    tokio::select! {
        ended = watch(client, id, goal, until, say, &last) => ended,
        Ok(()) = tokio::signal::ctrl_c() => Err(Stop::new(Exit::Interrupted, left(id, goal, &last))),
    }
}

/// The same, without a word at ctrl-c: for a drain that ends with this process.
pub async fn shown(client: &Client, id: CaseId, goal: Goal, until: &Until, say: Say) -> Ended {
    watch(client, id, goal, until, say, &Mutex::default()).await
}

/// The case as it was seen last.
type Last = Mutex<Option<Case>>;

async fn watch(client: &Client, id: CaseId, goal: Goal, until: &Until, say: Say, last: &Last) -> Ended {
    let mut seen_at = Instant::now();
    let mut after = 0;
    let mut told: Option<String> = None;
    let bar = Bar::new(say);
    loop {
        let path = format!("/api/v1/cases/{id}?after={after}");
        match until.during(client.get::<CaseView>(&path)).await {
            Ok(view) => {
                seen_at = Instant::now();
                for line in &view.story {
                    after = line.seq;
                    bar.line(
                        &format!("{}  {}", clock(line.at), line.text),
                        || json!({"event": "story", "line": line}),
                    );
                }
                bar.show(&view);
                if let Some(end) = ended(&view.case, goal) {
                    return end;
                }
                let needed = view.case.wait.as_ref().filter(|wait| wait.needs_a_person());
                let subject = needed.map(Wait::headline);
                if let Some(wait) = needed.filter(|_| subject != told) {
                    let read = view.story.last().is_some_and(|line| line.text.contains(&wait.to_string()));
                    bar.hint(&if read { help(&view.case, wait) } else { needs(&view.case, wait) });
                }
                told = subject;
                *last.lock().unwrap_or_else(PoisonError::into_inner) = Some(view.case);
            }
            Err(stop) if until.over() && stop.exit == Exit::Unseen => {}
            Err(stop) if stop.exit == Exit::Unseen && seen_at.elapsed() < BLIND_MAX => {}
            Err(stop) => return Err(stop),
        }
        if until.over() {
            let text = format!("after {} {}", until.timeout, left(id, goal, last));
            return Err(Stop::new(Exit::Waiting, text));
        }
        tokio::time::sleep(LOOK_EVERY.min(until.left())).await;
    }
}

/// How the case stands, and what can be typed when nobody watches it.
pub fn left_alone(case: &Case, goal: Goal) -> String {
    let mut out = format!("{}It goes on by itself. Look: pitlane show {}", stands(case), case.id);
    if goal == Goal::Drained {
        out.push_str(&format!("; call it off: pitlane undrain {}", case.id));
    }
    out
}

/// The same of the case as it was seen last.
fn left(id: CaseId, goal: Goal, last: &Last) -> String {
    match last.lock().unwrap_or_else(PoisonError::into_inner).as_ref() {
        Some(case) => left_alone(case, goal),
        None => format!(
            "case {id} could not be seen. What was asked for stays asked for. Look: pitlane show {id}"
        ),
    }
}

/// When the waiting is over, counted from the beginning of the command: a slow look or an answer that does not come
/// are part of it.
#[derive(Clone, Copy, Debug)]
pub struct Until {
    pub timeout: Period,
    deadline: Option<Instant>,
}

impl Until {
    pub fn after(timeout: Period) -> Self {
        Self { timeout, deadline: Instant::now().checked_add(timeout.0) }
    }

    pub fn over(&self) -> bool {
        self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }

    pub fn left(&self) -> Duration {
        self.deadline.map_or(Duration::MAX, |deadline| deadline.saturating_duration_since(Instant::now()))
    }

    /// Asks, but no longer than there is time.
    pub async fn during<T>(&self, asking: impl Future<Output = Result<T, Stop>>) -> Result<T, Stop> {
        match tokio::time::timeout(self.left(), asking).await {
            Ok(answer) => answer,
            Err(_) => Err(Stop::new(Exit::Unseen, format!("no answer within {}", self.timeout))),
        }
    }
}

/// Whether and how the waiting ends.
fn ended(case: &Case, goal: Goal) -> Option<Ended> {
    let failed = |text: String| Some(Err(Stop::new(Exit::Failed, text)));
    match (&case.phase, goal) {
        (Phase::HandedOver { .. } | Phase::Proving { .. }, Goal::Drained) => Some(Ok(Exit::Done)),
        (Phase::Stranded { .. }, _) => failed(format!("{} died with guests aboard", case.node)),
        (Phase::GivingBack { why: Ending::Returned, .. }, Goal::Drained) => Some(Ok(Exit::Done)),
        (Phase::GivingBack { why, .. }, Goal::Drained) => failed(format!("not drained: {why}")),
        (Phase::Closed { ending: Ending::Returned | Ending::Served, .. }, _) => Some(Ok(Exit::Done)),
        (Phase::Closed { ending, .. }, Goal::Drained) => failed(format!("not drained: {ending}")),
        (Phase::Closed { .. }, Goal::Closed) => Some(Ok(Exit::Done)),
        // Nothing that a person approves would change it: to wait on would be to wait for ever.
        (_, Goal::Drained) if case.wait == Some(Wait::ObserveOnly) => {
            let remedy = Wait::ObserveOnly.remedy_for(case.id);
            let text = format!("case {} is open and waits: {}; {remedy}", case.id, Wait::ObserveOnly);
            Some(Err(Stop::new(Exit::Waiting, text)))
        }
        _ => None,
    }
}

/// What the case waits for, and what somebody has to do for it to go on.
fn needs(case: &Case, wait: &Wait) -> String {
    match wait {
        Wait::Approval { .. } => help(case, wait),
        other => format!("Waits: {}.\n{}", one_line(&other.to_string()), help(case, wait)),
    }
}

fn help(case: &Case, wait: &Wait) -> String {
    match wait {
        Wait::Approval { hash } => format!(
            "Waits for a person: look with `pitlane plan {}`, agree with `pitlane approve {} --plan {}`.",
            case.node,
            case.id,
            hash.short()
        ),
        other => format!("What helps: {}.", other.remedy_for(case.id)),
    }
}

/// Phase, wait and remedy; and every guest whose moves fail, as the wait names one of them at most.
fn stands(case: &Case) -> String {
    let mut out = format!("case {} of {} is {}.\n", case.id, case.node, case.phase.name());
    match &case.wait {
        Some(wait) if wait.needs_a_person() => out.push_str(&format!("{}\n", needs(case, wait))),
        Some(wait) => out.push_str(&format!("Waits: {}.\n", one_line(&wait.to_string()))),
        None => {}
    }
    let draining = matches!(case.phase, Phase::Draining { .. });
    for (guest, tries) in &case.owed.tries {
        let told = matches!(&case.wait, Some(Wait::MoveFails { guest: named, .. }) if named == guest);
        let there = case.owed.guests.get(guest).is_some_and(|debt| match debt.at {
            Whereabouts::Aboard | Whereabouts::Leaving { .. } => draining,
            Whereabouts::Away { .. } | Whereabouts::Returning { .. } => !draining,
            _ => false,
        });
        if there && !told && tries.phase == case.phase.since() && !tries.why.is_empty() {
            let why = one_line(&tries.why);
            out.push_str(&format!(
                "Guest {guest} did not move: {why}. To try it at once: pitlane retry {} {guest}\n",
                case.id
            ));
        }
    }
    out
}
