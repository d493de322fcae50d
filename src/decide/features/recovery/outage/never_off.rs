//! Detects a node that rejoins without a reboot after running guests were taken from it. Their processes still run
//! there, and Proxmox does not list a process whose configuration file has left the node. Only the uptime shows it.
//! A node that stays outside the cluster has no listed uptime, so there its answers and its BMC count.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::journal::RecoveryEvent;
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause::MayRunTwice;
use pitlane_model::observed::PowerState;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{GuestTakeover, Outage, SignsOfLife};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::age_at;

use super::node_answers::updated_signs_of_life;
use crate::features::notices::{add_journal_entry, notice_text};
use crate::features::recovery::notices::{add_closing_notice, add_recovery_notice};
use crate::rules::node_off::{
    REPORT_LAG, UptimeFinding, are_all_guests_unstarted, current_takeover, ensure_old_processes_are_gone, judge_uptime,
    never_off_wait,
};
use crate::view::{DecisionView, Reading};

/// How long Proxmox lists a node's last report. A node that reboots within this time can rejoin with its old uptime.
const REPORT_TTL: Duration = Duration::from_secs(300);
/// A node that boots answers shortly before it joins the cluster, which then lists its uptime.
const JOINS_WITHIN: Duration = Duration::from_secs(30);

/// Whether a guest that was taken from the node runs elsewhere, and may run on the node too.
pub(super) fn may_guest_run_twice(node: &NodeName, view: &DecisionView) -> bool {
    current_takeover(node, view).is_some_and(|takeover| {
        has_guest_running_elsewhere(&takeover, view) && ensure_old_processes_are_gone(&takeover, view).is_err()
    })
}

fn has_guest_running_elsewhere(takeover: &GuestTakeover, view: &DecisionView) -> bool {
    view.cluster().is_known_and("no outage ends without the cluster", |cluster| {
        let mut listed = takeover.guests.iter().filter_map(|guest| cluster.guests.get(guest));
        listed.any(|row| row.node != takeover.node && row.power == PowerState::Running)
    })
}

/// Stores which guests were taken from which node, pages if such a node was never off, and forgets it once it has
/// rebooted or left the cluster.
pub(super) fn track_takeovers(outages: &[Outage], view: &DecisionView, decision: &mut TurnDecision) {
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
        let Some(mut takeover) = current_takeover(node, view) else {
            decision.records.extend(stored.iter().filter(|old| &old.node == node).map(GuestTakeover::to_removal));
            continue;
        };

        match judge_uptime(&takeover, cluster, view.now) {
            UptimeFinding::Offline => {
                takeover.rejoined_at = None;
                if let Some(outage) = outages.iter().rfind(|outage| &outage.node == node) {
                    takeover.signs = updated_signs_of_life(takeover.signs, outage, view);
                }
                if has_rebooted_outside_cluster(&takeover, view) {
                    if takeover.signs == SignsOfLife::PagedAsAlive {
                        report_reboot(&takeover, view, decision);
                    }
                    takeover.signs = SignsOfLife::PowerCycled;
                    takeover.uptime_secs_when_paged = None;
                } else if takeover.signs.may_run_guests() {
                    page_about_answer_once(&mut takeover, view, decision);
                } else if stored.iter().any(|old| &old.node == node && old.signs == SignsOfLife::PagedAsAlive) {
                    report_power_off(&takeover, view, decision);
                    takeover.uptime_secs_when_paged = None;
                }
            }
            UptimeFinding::Unknown => {}
            // A reboot would end the only instance of each guest.
            UptimeFinding::NeverOff { .. } if are_all_guests_unstarted(&takeover, view) => {}
            UptimeFinding::NeverOff { uptime_secs } => {
                page_once(&mut takeover, uptime_secs, view, decision);
                if takeover.uptime_secs_when_paged.is_some() {
                    takeover.signs = SignsOfLife::PagedAsAlive;
                }
            }
            UptimeFinding::Rebooted => {
                if takeover.uptime_secs_when_paged.is_some() || takeover.signs == SignsOfLife::PagedAsAlive {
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

fn has_rebooted_outside_cluster(takeover: &GuestTakeover, view: &DecisionView) -> bool {
    let offline_secs = age_at(view.now, takeover.offline_since).as_secs();
    view.seen.probed_uptime_secs.get(&takeover.node).is_some_and(|uptime| (1..=offline_secs).contains(uptime))
}

fn page_once(takeover: &mut GuestTakeover, uptime_secs: u64, view: &DecisionView, decision: &mut TurnDecision) {
    let rejoined_at = *takeover.rejoined_at.get_or_insert(view.now);
    let may_be_old_report =
        age_at(view.now, takeover.offline_since) < REPORT_TTL && age_at(view.now, rejoined_at) < REPORT_LAG;
    if takeover.uptime_secs_when_paged.is_some() || may_be_old_report {
        return;
    }
    takeover.uptime_secs_when_paged = Some(uptime_secs);
    let node = &takeover.node;
    let event =
        RecoveryEvent::RejoinedWithoutReboot { node: node.clone(), guests: takeover.guests.iter().copied().collect() };
    let does = "passes no health check of this node and moves no guest to it until it has rebooted. Proxmox does not \
                list the second processes.";
    let todo = never_off_wait(takeover).remedy().into();
    let text = notice_text(Page(MayRunTwice), &notice_subject(takeover, "seen"), notice_title(&event), does, todo);
    add_recovery_notice(text, Some(node), true, view, decision);
    add_journal_entry(view, decision, event);
}

fn page_about_answer_once(takeover: &mut GuestTakeover, view: &DecisionView, decision: &mut TurnDecision) {
    let SignsOfLife::Answered { at, .. } = takeover.signs else { return };
    if age_at(view.now, at) < JOINS_WITHIN || !has_guest_running_elsewhere(takeover, view) {
        return;
    }
    takeover.signs = SignsOfLife::PagedAsAlive;
    let node = &takeover.node;
    let does = "stops no guest. The node is outside the cluster, and nothing shows that it has rebooted.";
    let todo = format!(
        "unless you know that it has rebooted, switch it off at once: pitlane recovery power-off {node}, or by hand \
         and then pitlane recovery off {node} --serial SERIAL"
    );
    let title = takeover.describe_risk_while_offline();
    let text = notice_text(Page(MayRunTwice), &notice_subject(takeover, "answers"), title, does, todo);
    add_recovery_notice(text, Some(node), true, view, decision);
}

fn report_power_off(takeover: &GuestTakeover, view: &DecisionView, decision: &mut TurnDecision) {
    let title = format!("{} is off, so no guest runs twice", takeover.node);
    let does = "pages you if the node answers again without a reboot.";
    let todo = "check the disks of the guests that ran twice".to_owned();
    let text = notice_text(Tell, &notice_subject(takeover, "over"), title, does, todo);
    add_closing_notice(text, &takeover.node, view, decision);
}

fn report_reboot(takeover: &GuestTakeover, view: &DecisionView, decision: &mut TurnDecision) {
    let event = RecoveryEvent::RebootedAfterRejoin { node: takeover.node.clone() };
    let does = "allows the node's health checks and the failback again.";
    let todo = "check the disks of the guests that ran twice".to_owned();
    let text = notice_text(Tell, &notice_subject(takeover, "over"), notice_title(&event), does, todo);
    add_closing_notice(text, &takeover.node, view, decision);
    add_journal_entry(view, decision, event);
}

fn notice_subject(takeover: &GuestTakeover, stage: &str) -> String {
    format!("never-off/{}/{}/{stage}", takeover.node, takeover.offline_since)
}

fn notice_title(event: &RecoveryEvent) -> String {
    event.to_string().trim_end_matches('.').to_owned()
}
