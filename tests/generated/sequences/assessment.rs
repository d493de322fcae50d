//! Compares the assessment with the simulated world after every turn. It is never calm while a page is unanswered and
//! its cause lasts, or while a guest is down.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::assessment::{ClusterAssessment, Concern, ConcernKind, NextActor};
use pitlane_model::ids::GuestId;
use pitlane_model::notice::{Notice, NoticeId, NoticeUrgency};
use pitlane_model::recovery::GuestRestore;
use pitlane_model::time::{Time, age_at};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimNodeState;
use pitlane_stories::harness::StoryRunner;

use super::judge::{NOTICE_WITHIN, describe_guest, guests_down};
use super::{SequenceFindings, SequenceProperty};

/// How long the cluster may take to list a dead node as offline, or to show that it has no quorum.
const FAILURE_SHOWS_WITHIN: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct AssessmentWatch {
    /// The unanswered pages, each with its cause as it was when the page was sent.
    open_pages: Vec<(Notice, String)>,
    known_notices: BTreeSet<NoticeId>,
    request_count: u64,
    /// Since when the assessment has been calm although the guest is down.
    unnoticed_since: BTreeMap<GuestId, Time>,
    without_quorum_since: Option<Time>,
}

impl AssessmentWatch {
    pub(super) fn judge_turn(&mut self, teller: &StoryRunner, findings: &mut SequenceFindings) {
        let turn = teller.reconciler.subscribe_snapshots().borrow().clone();
        let now = teller.now();
        if turn.turn_at == Time::MIN || !turn.is_loop_alive(now) {
            self.unnoticed_since.clear();
            // A turn that crashes shows no assessment, so the cause of its pages is not known. They must not pass for
            // those of the next turn, which may run in the same second and after their answer.
            self.known_notices.extend(teller.store.recorded_notices().into_iter().map(|notice| notice.id));
            return;
        }
        let assessment = turn.assessment_at(now);
        if turn.state.stop_in_force().is_some() {
            return self.judge_stopped_cluster(&assessment, findings);
        }
        self.update_open_pages(teller, &turn);
        let names_person = assessment
            .concerns
            .iter()
            .any(|concern| matches!(concern.actor, NextActor::Operator | NextActor::Technician));
        for (page, cause) in &self.open_pages {
            // A node that returns lists its guests as it did before. Nobody can act while pitlane checks that.
            let is_check = |concern: &Concern| concern.kind == ConcernKind::GuestDown && concern.node == page.node;
            let is_checked = page.id.0.starts_with("outage/") && assessment.concerns.iter().any(is_check);
            findings.record_check(SequenceProperty::PageIsShown, names_person || is_checked, || {
                format!("nobody is needed after {}: {{{}; still {cause}}}", page.id, page.title)
            });
        }
        let world = teller.ports.lock_cluster();
        self.judge_guests(&world, &assessment, findings);
        let has_quorum = world.nodes.keys().any(|node| world.has_quorum(node));
        self.without_quorum_since = (!has_quorum).then(|| self.without_quorum_since.unwrap_or(now));
        if self.without_quorum_since.is_some_and(|since| age_at(now, since) >= FAILURE_SHOWS_WITHIN) {
            findings.record_check(SequenceProperty::StatusIsTrue, assessment.needs_operator(), || {
                "nobody is needed, but quorum is lost".to_owned()
            });
        }
    }

    /// Guests and quorum are meant to be gone, so the assessment only has to say that.
    fn judge_stopped_cluster(&mut self, assessment: &ClusterAssessment, findings: &mut SequenceFindings) {
        self.unnoticed_since.clear();
        self.without_quorum_since = None;

        let is_shown = assessment.concerns.iter().any(|concern| concern.kind == ConcernKind::ClusterStopped);
        findings
            .record_check(SequenceProperty::StatusIsTrue, is_shown, || "the cluster's stop is not shown".to_owned());
    }

    fn judge_guests(&mut self, world: &SimCluster, assessment: &ClusterAssessment, findings: &mut SequenceFindings) {
        let earlier = std::mem::take(&mut self.unnoticed_since);
        for id in guests_down(world) {
            // A guest that was shut down on request needs nobody, but has to be named.
            let is_named = |concern: &Concern| concern.guests_down > 0 && concern.detail.contains(&id.to_string());
            let is_calm = assessment.is_calm() && !assessment.concerns.iter().any(is_named);
            let since = earlier.get(&id).copied().unwrap_or(world.now);
            let limit = if is_on_dead_node(world, id) { FAILURE_SHOWS_WITHIN } else { NOTICE_WITHIN };
            findings.record_check(
                SequenceProperty::DownGuestIsShown,
                !is_calm || age_at(world.now, since) < limit,
                || format!("the assessment is calm, but guest {id} is down: {}", describe_guest(world, id)),
            );
            if is_calm {
                self.unnoticed_since.insert(id, since);
            }
        }
    }

    /// A page counts as answered by any later request.
    fn update_open_pages(&mut self, teller: &StoryRunner, turn: &TurnSnapshot) {
        if std::mem::replace(&mut self.request_count, teller.request_count) != teller.request_count {
            self.open_pages.clear();
        }
        self.open_pages.retain(|(page, cause)| describe_cause(page, teller, turn).as_ref() == Some(cause));
        if turn.state.issued_notices.is_subset(&self.known_notices) {
            return;
        }
        for notice in teller.store.recorded_notices() {
            let is_of_this_turn = self.known_notices.insert(notice.id.clone()) && notice.at == turn.observed.at;
            if is_of_this_turn && notice.urgency == NoticeUrgency::Page {
                self.open_pages.extend(describe_cause(&notice, teller, turn).map(|cause| (notice, cause)));
            }
        }
    }
}

fn is_on_dead_node(world: &SimCluster, id: GuestId) -> bool {
    let node = world.guests.get(&id).and_then(|guest| world.nodes.get(&guest.node));
    node.is_some_and(|node| node.state == SimNodeState::Off { clean: false })
}

/// Whether the guest was recovered on another node, which has gone down since. That is an outage of its own.
fn has_lost_its_new_node(restore: &GuestRestore, world: &SimCluster) -> bool {
    let Some(guest) = world.guests.get(&restore.recovery_info.guest) else { return false };
    let Some(recovered_at) = restore.recovered_at() else { return false };
    guest.node != restore.recovery_info.node && world.nodes[&guest.node].since > recovered_at
}

/// The state of what the page is about. The page stands for as long as that stays the same. `None` if the cause is
/// gone.
fn describe_cause(page: &Notice, teller: &StoryRunner, turn: &TurnSnapshot) -> Option<String> {
    let id = page.id.0.as_str();
    let alarms: Vec<_> =
        teller.firing.keys().filter(|key| page.node.as_ref().is_none_or(|node| &key.node == node)).collect();
    let world = teller.ports.lock_cluster();
    let down = guests_down(&world);
    match id.split('/').next()? {
        _ if id.contains("/guest-stopped/") => (!down.is_empty()).then(|| format!("{down:?} down")),
        "quorum" | "blind" => turn.cluster_read_error().map(|_| "unreadable".to_owned()),
        "fault" | "storm" => (!alarms.is_empty()).then(|| format!("{alarms:?}")),
        "outage" => {
            let outages = turn.state.outages.iter().filter(|outage| Some(&outage.node) == page.node.as_ref());
            let lines = outages.flat_map(|outage| &outage.lines).filter(|line| !has_lost_its_new_node(line, &world));
            let hit: Vec<_> = lines.map(|line| line.recovery_info.guest).collect();
            let down: Vec<_> = down.iter().filter(|id| hit.contains(id)).collect();
            (!down.is_empty()).then(|| format!("{down:?} down"))
        }
        "never-off" => (!world.guests_running_twice().is_empty()).then(|| "guests run twice".to_owned()),
        "round" => turn.state.round.as_ref().filter(|round| round.status.is_halted()).map(|_| "halted".to_owned()),
        _ => {
            let case = turn.state.cases.iter().find(|case| Some(case.id) == page.case)?;
            let wait = case.wait.as_ref()?.name();
            Some(format!("{} for {wait}, with {alarms:?} and {down:?} down", case.phase.name()))
        }
    }
}
