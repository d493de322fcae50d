//! Tells operators about a stop and a start. A stopped cluster pages nobody; one that should be running does.

use std::time::Duration;

use pitlane_model::cluster_stop::{ClusterStop, StartDebt, StopOptions, StopPhase};
use pitlane_model::message::Message;
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::{NoticeKind, PageCause};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::{format_count, format_guest_ids};
use pitlane_model::time::age_at;
use pitlane_model::wait::{StopWait, Wait};

use super::start_obstacles::is_cluster_still_booting;
use crate::features::notices::{NoticeDraft, NoticeText, add_notice, format_line, notice_text};
use crate::rules::cluster_stop::has_rebooted;
use crate::view::{DecisionView, Reading};

/// Servers take minutes to boot, and HA two more to choose its manager.
const START_OVERDUE_AFTER: Duration = Duration::from_secs(15 * 60);
/// Chats cut a long notice. `pitlane owed` has all lines.
const LINES_MAX: usize = 30;

pub(super) fn add_stop_notices(stop: &ClusterStop, view: &DecisionView, decision: &mut TurnDecision) {
    let text = match &stop.phase {
        _ if let Some(page) = page_if_deadline_is_missed(stop, view) => Some(page),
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

/// Nobody reads the answer to a UPS. It repeats its order, so one page stands for all refusals while its need lasts.
pub(crate) fn page_if_refused_with_deadline(
    options: StopOptions,
    why: &Message,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let mut needs = view.state.needs.iter().filter(|need| need.cause == PageCause::StopRefused);
    if options.within.is_none() || needs.any(|need| need.lasts(view.state, view.seen)) {
        return;
    }

    let text = notice_text(
        Page(PageCause::StopRefused),
        &format!("cluster-stop/{}/refused", view.now),
        "An urgent stop of the cluster was refused".to_owned(),
        "shuts nothing down.",
        "if the power has failed, remove the cause, or run pitlane cluster poweroff".to_owned(),
    );
    let text = NoticeText { facts: vec![format_line("Why", &why.to_string())], ..text };
    add_notice(NoticeDraft::new(text, view), false, view, decision);
}

/// A stop with a deadline is paused, or has ended while nodes may still run.
fn page_if_deadline_is_missed(stop: &ClusterStop, view: &DecisionView) -> Option<NoticeText> {
    let wait = stop.wait.as_ref().filter(|_| stop.deadline.is_some())?;
    let is_paused = stop.is_going_down() && view.name_of_pausing_person_or_file().is_some();
    let has_failed = stop.phase == StopPhase::Stopped
        && matches!(wait, Wait::Stop(StopWait::NodesUnconfirmed { .. } | StopWait::NodesStayOn { .. }));

    (is_paused || has_failed).then(|| {
        let title = format!("The cluster is not safe to power off: {wait}");
        let does = "shuts nothing further down.";
        stop_notice(Page(PageCause::WorkStuck), stop, "unsafe", title, does, wait.remedy().to_string())
    })
}

fn are_guests_going_down(stop: &ClusterStop) -> bool {
    let is_any_rank_released = stop.scope.guests.values().any(|guest| guest.share.is_some());
    is_any_rank_released
        || matches!(stop.wait, Some(Wait::Stop(StopWait::GuestsShuttingDown { .. } | StopWait::ConfirmingIdleNodes)))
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

/// Nodes or guests have been back for a while, or never went off, and nobody starts the cluster.
fn page_if_forgotten(stop: &ClusterStop, view: &DecisionView) -> Option<NoticeText> {
    let cluster = view.cluster().if_known("without quorum, the cluster is stopped indeed")?;
    let uptimes = cluster.nodes.values().filter(|row| row.online).filter_map(|row| row.uptime_secs());
    let starts_by_others = stop.scope.guests.values().filter_map(|guest| match guest.debt {
        StartDebt::Paid { at } => Some(at),
        StartDebt::None | StartDebt::Owed | StartDebt::GivenUp { .. } => None,
    });

    let since = match (&stop.phase, &stop.wait) {
        (StopPhase::Interrupted { .. }, _) | (_, Some(Wait::Stop(StopWait::NodeRebooted { .. }))) => stop.phase_since,
        (_, Some(Wait::Stop(StopWait::GuestsRunAgain { .. }))) => {
            starts_by_others.min().or(stop.deadline.map(|_| stop.phase_since))?
        }
        _ => return None,
    };

    let unchanged_for = age_at(view.now, since).min(Duration::from_secs(uptimes.min()?));
    (unchanged_for >= START_OVERDUE_AFTER).then(|| {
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
    (age_at(view.now, stop.phase_since) >= START_OVERDUE_AFTER || has_node_failed_to_boot(stop, view)).then(|| {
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

/// Whether a cold start has done all that it can without a node, so that only a person gets it further.
fn has_node_failed_to_boot(stop: &ClusterStop, view: &DecisionView) -> bool {
    let Some(Wait::Stop(StopWait::NodesMissing { nodes })) = &stop.wait else { return false };
    let are_offline = view
        .cluster()
        .is_known_and("the page comes later", |cluster| !nodes.iter().any(|node| cluster.is_online(node)));
    let is_cold_start = stop.scope.nodes.keys().any(|node| has_rebooted(node, stop, view) == Ok(true));

    are_offline && is_cold_start && !is_cluster_still_booting(view)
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
