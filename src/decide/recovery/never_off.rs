//! Detects a node that rejoins without a reboot after running guests were taken from it. Their processes still run
//! there, and Proxmox does not list a process whose configuration file has left the node. Only the uptime shows it.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::journal::RecoveryEvent;
use pitlane_model::notice::NoticeUrgency::{Page, Tell};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::GuestTakeover;
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{AccessWait, ClusterWait, ReadingSource, Wait};

use super::notices::{OVER_SUBJECT, add_recovery_notice};
use crate::notices::add_journal_entry;
use crate::notices::case_texts::notice_text;
use crate::view::DecisionView;

/// How long Proxmox lists a node's last report. A node that reboots within this time can rejoin with its old uptime.
const REPORT_TTL: Duration = Duration::from_secs(300);
/// How long it takes until all members list a node's current uptime. Nodes report every ten seconds.
const REPORT_LAG: Duration = Duration::from_secs(20);

enum UptimeFinding {
    Offline,
    Unknown,
    Rebooted,
    NeverOff { uptime_secs: u64 },
}

/// Checks that the node has not rejoined with the processes of guests that were taken from it. Whether it is online is
/// for the caller to check.
pub(crate) fn ensure_rebooted_since_takeover(node: &NodeName, view: &DecisionView) -> Result<(), Wait> {
    let Some(takeover) = current_takeover(node, view) else { return Ok(()) };
    match judge_uptime(&takeover, view.cluster()?, view.now) {
        UptimeFinding::Offline | UptimeFinding::Rebooted => Ok(()),
        UptimeFinding::NeverOff { .. } => Err(never_off_wait(&takeover)),
        UptimeFinding::Unknown => {
            let why = UnseenReason::Unknown(PortError::NotFound(format!("{node} has not reported its uptime")));
            Err(AccessWait::CannotSee { source: ReadingSource::Node, why }.into())
        }
    }
}

/// Stores which guests were taken from which node, pages if such a node was never off, and forgets it once it has
/// rebooted or left the cluster.
pub(super) fn track_takeovers(view: &DecisionView, decision: &mut TurnDecision) {
    // If unknown, what is recorded stays.
    let Ok(cluster) = view.cluster() else { return };
    let stored = &view.state.takeovers;
    let mut nodes: BTreeSet<_> = stored.iter().map(|takeover| &takeover.node).collect();
    nodes.extend(view.state.outages.iter().map(|outage| &outage.node));
    for node in nodes {
        if !cluster.nodes.contains_key(node) {
            decision.records.extend(stored.iter().filter(|old| &old.node == node).map(GuestTakeover::to_removal));
            continue;
        }
        let Some(mut takeover) = current_takeover(node, view) else { continue };
        match judge_uptime(&takeover, cluster, view.now) {
            UptimeFinding::Offline => takeover.rejoined_at = None,
            UptimeFinding::Unknown => {}
            UptimeFinding::NeverOff { uptime_secs } => page_once(&mut takeover, uptime_secs, view, decision),
            UptimeFinding::Rebooted => {
                if takeover.paged_uptime_secs.is_some() {
                    report_reboot(&takeover, view, decision);
                }
                decision.records.push(takeover.to_removal());
                continue;
            }
        }
        if !stored.contains(&takeover) {
            decision.records.push(takeover.to_write());
        }
    }
}

/// The stored takeover, and the guests that have left the offline node since the last turn, whoever took them.
fn current_takeover(node: &NodeName, view: &DecisionView) -> Option<GuestTakeover> {
    let mut takeover = view.state.takeovers.iter().find(|takeover| &takeover.node == node).cloned();
    for outage in view.state.outages.iter().filter(|outage| &outage.node == node && outage.response.is_reported()) {
        let Some(offline_since) = outage.availability.offline_since() else { continue };
        // If unknown, the stored takeover counts.
        let Ok(cluster) = view.cluster() else { continue };
        for restore in outage.lines.iter().filter(|restore| restore.recovery_info.runs) {
            let guest = restore.recovery_info.guest;
            let is_elsewhere = cluster.guests.get(&guest).is_some_and(|row| &row.node != node);
            let has_left_earlier = restore.recovered_at().is_some_and(|at| at < offline_since);
            if is_elsewhere && !has_left_earlier {
                let new = || GuestTakeover {
                    node: node.clone(),
                    guests: BTreeSet::new(),
                    offline_since,
                    rejoined_at: None,
                    paged_uptime_secs: None,
                };
                takeover.get_or_insert_with(new).guests.insert(guest);
            }
        }
    }
    takeover
}

/// Any boot since the node went offline counts, because a node without quorum starts no guest.
fn judge_uptime(takeover: &GuestTakeover, cluster: &ClusterSnapshot, now: Time) -> UptimeFinding {
    let Some(row) = cluster.nodes.get(&takeover.node).filter(|row| row.online) else { return UptimeFinding::Offline };
    // Proxmox reports zero if the node's statistics are missing.
    let Some(uptime_secs) = row.capacity.map(|capacity| capacity.uptime).filter(|secs| *secs > 0) else {
        return UptimeFinding::Unknown;
    };
    let has_booted_since = uptime_secs <= age_at(now, takeover.offline_since).as_secs();
    // This shows a reboot even if pitlane's clock was set back.
    let has_uptime_fallen =
        takeover.paged_uptime_secs.is_some_and(|paged| paged.saturating_sub(uptime_secs) > REPORT_LAG.as_secs());
    if has_booted_since || has_uptime_fallen {
        UptimeFinding::Rebooted
    } else {
        UptimeFinding::NeverOff { uptime_secs }
    }
}

fn never_off_wait(takeover: &GuestTakeover) -> Wait {
    ClusterWait::NodeNeverOff { node: takeover.node.clone(), guests: takeover.guests.iter().copied().collect() }.into()
}

fn page_once(takeover: &mut GuestTakeover, uptime_secs: u64, view: &DecisionView, decision: &mut TurnDecision) {
    let rejoined_at = *takeover.rejoined_at.get_or_insert(view.now);
    let may_be_old_report =
        age_at(view.now, takeover.offline_since) < REPORT_TTL && age_at(view.now, rejoined_at) < REPORT_LAG;
    if takeover.paged_uptime_secs.is_some() || may_be_old_report {
        return;
    }
    takeover.paged_uptime_secs = Some(uptime_secs);
    let node = &takeover.node;
    let event =
        RecoveryEvent::RejoinedWithoutReboot { node: node.clone(), guests: takeover.guests.iter().copied().collect() };
    let does = "passes no health check of this node and moves no guest to it until it has rebooted. Proxmox does not \
                list the second processes.";
    let text = notice_text(
        Page,
        &notice_subject(takeover, "seen"),
        notice_title(&event),
        does,
        never_off_wait(takeover).remedy(),
    );
    add_recovery_notice(text, Some(node), true, view, decision);
    add_journal_entry(view, decision, event);
}

fn report_reboot(takeover: &GuestTakeover, view: &DecisionView, decision: &mut TurnDecision) {
    let event = RecoveryEvent::RebootedAfterRejoin { node: takeover.node.clone() };
    let does = "allows the node's health checks and the failback again.";
    let todo = "check the disks of the guests that ran twice".to_owned();
    let text = notice_text(Tell, &notice_subject(takeover, OVER_SUBJECT), notice_title(&event), does, todo);
    add_recovery_notice(text, Some(&takeover.node), true, view, decision);
    add_journal_entry(view, decision, event);
}

fn notice_subject(takeover: &GuestTakeover, stage: &str) -> String {
    format!("never-off/{}/{}/{stage}", takeover.node, takeover.offline_since)
}

fn notice_title(event: &RecoveryEvent) -> String {
    event.to_string().trim_end_matches('.').to_owned()
}
