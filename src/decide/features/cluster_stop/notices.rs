//! Tells operators about a stop and a start. A stopped cluster pages nobody; one that should be running does.

use std::time::Duration;

use pitlane_model::cluster_stop::{ClusterStop, StopPhase};
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::{NoticeKind, PageCause};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::{format_count, format_guest_ids};
use pitlane_model::time::age_at;
use pitlane_model::wait::{StopWait, Wait};

use crate::features::notices::{NoticeDraft, NoticeText, add_notice, format_line, notice_text};
use crate::view::{DecisionView, Reading};

/// Servers take minutes to boot, and HA two more to choose its manager.
const START_OVERDUE_AFTER: Duration = Duration::from_secs(15 * 60);
/// Chats cut a long notice. `pitlane owed` has all lines.
const LINES_MAX: usize = 30;

pub(super) fn add_stop_notices(stop: &ClusterStop, view: &DecisionView, decision: &mut TurnDecision) {
    let text = match &stop.phase {
        // The channels may run in guests, so this is sent as soon as the flags that it names are set.
        StopPhase::Stopping { .. } if are_guests_going_down(stop) => Some(announce_stop(stop)),
        StopPhase::Stopping { .. } => None,
        StopPhase::PoweringOff { .. } => Some(announce_stop(stop)),
        StopPhase::Stopped | StopPhase::Interrupted { .. } => page_if_forgotten(stop, view),
        StopPhase::Starting { .. } => page_if_stuck(stop, view),
        StopPhase::Started => Some(announce_result(stop, view)),
    };

    if let Some(text) = text {
        let over = stop.phase == StopPhase::Started && text.kind == Tell;
        add_notice(NoticeDraft { over, ..NoticeDraft::new(text, view) }, false, view, decision);
    }
}

fn are_guests_going_down(stop: &ClusterStop) -> bool {
    matches!(stop.wait, Some(Wait::Stop(StopWait::GuestsShuttingDown { .. } | StopWait::ConfirmingIdleNodes)))
}

fn stop_notice(
    kind: NoticeKind,
    stop: &ClusterStop,
    event: &str,
    title: String,
    does: &str,
    todo: String,
) -> NoticeText {
    notice_text(kind, &format!("cluster-stop/{}/{event}", stop.order.at), title, does, todo)
}

fn announce_stop(stop: &ClusterStop) -> NoticeText {
    let guests = format_count(stop.scope.owed_guests().count(), "guest");
    let power = if stop.powers_off { ", and switches the nodes off" } else { "" };
    let text = stop_notice(
        Tell,
        stop,
        "begun",
        format!("{} stops the whole cluster", stop.order.by),
        &format!("shuts down {guests}{power}. It pages nobody while the cluster is stopped."),
        "when the power is back, switch the nodes on and run pitlane cluster start".to_owned(),
    );

    let mut facts = vec!["To start the cluster without pitlane:".to_owned()];
    facts.extend(stop.commands_to_start_by_hand());
    if facts.len() > LINES_MAX {
        facts = vec!["pitlane owed shows how to start the cluster without pitlane.".to_owned()];
    }
    NoticeText { facts, ..text }
}

/// The nodes have been back for a while, or never went off after an interruption, and nobody starts the cluster.
fn page_if_forgotten(stop: &ClusterStop, view: &DecisionView) -> Option<NoticeText> {
    let cluster = view.cluster().if_known("without quorum, the cluster is stopped indeed")?;
    let uptimes = cluster.nodes.values().filter(|row| row.online).filter_map(|row| row.uptime_secs());
    let is_back = matches!(stop.wait, Some(Wait::Stop(StopWait::NodeRebooted { .. })));
    let is_interrupted = matches!(stop.phase, StopPhase::Interrupted { .. });

    let unchanged_for = age_at(view.now, stop.phase_since).min(Duration::from_secs(uptimes.min()?));
    ((is_back || is_interrupted) && unchanged_for >= START_OVERDUE_AFTER).then(|| {
        stop_notice(
            Page(PageCause::WorkStuck),
            stop,
            "forgotten",
            "The nodes run, but the cluster is not started".to_owned(),
            "starts no guest, and watches for no failure, until the cluster is started.",
            "run pitlane cluster start".to_owned(),
        )
    })
}

fn page_if_stuck(stop: &ClusterStop, view: &DecisionView) -> Option<NoticeText> {
    let wait = stop.wait.as_ref().filter(|wait| wait.has_advice())?;
    (age_at(view.now, stop.phase_since) >= START_OVERDUE_AFTER).then(|| {
        let title = format!("The cluster's start waits: {wait}");
        stop_notice(
            Page(PageCause::WorkStuck),
            stop,
            "stuck",
            title,
            "goes on as soon as it can.",
            wait.remedy().to_string(),
        )
    })
}

/// The guests of a missing node are the subject of its outage, which pages by itself.
fn announce_result(stop: &ClusterStop, view: &DecisionView) -> NoticeText {
    let is_on_online_node = |id| {
        view.cluster().is_known_and("the start has just read it", |cluster| {
            cluster.guests.contains_key(&id) && cluster.is_online(&stop.scope.guests[&id].node)
        })
    };
    let failed: Vec<_> = stop.guests_left_off().map(|(id, _)| id).filter(|id| is_on_online_node(*id)).collect();
    let reasons = stop.guests_left_off().map(|(id, why)| format_line(&format!("Guest {id}"), why));

    let text = if failed.is_empty() {
        stop_notice(
            Tell,
            stop,
            "started",
            "The cluster is started".to_owned(),
            "watches it again.",
            "nothing".to_owned(),
        )
    } else {
        let title = format!("The cluster is started, without {}", format_guest_ids(&failed));
        let todo = "read the task log of each guest, and start it".to_owned();
        stop_notice(Page(PageCause::GuestDown), stop, "started", title, "does not try again.", todo)
    };
    NoticeText { facts: reasons.take(LINES_MAX).collect(), ..text }
}
