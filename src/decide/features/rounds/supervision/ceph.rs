//! Finds the failures of a finished node's Ceph daemons that are over by the time Ceph is read.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::NodeDetail;
use pitlane_model::observed::finished_nodes::{CephCrash, RECENT_CRASH};
use pitlane_model::rounds::supervision::WorkingNode;
use pitlane_model::seen::Seen;
use pitlane_model::time::{Time, age_at};

use super::findings::Finding;
use crate::features::cases::SETTLES_WITHIN;
use crate::view::{DecisionView, Reading};

/// The OSDs that have come up anew. A person's restart through Proxmox has a task, and is not counted.
pub(super) fn find_restarted_osds(
    working: &mut WorkingNode,
    detail: &NodeDetail,
    since: Time,
    view: &DecisionView,
) -> Vec<Finding> {
    let Some(ceph) = view.ceph_status().if_known("the next check compares with the same epochs") else {
        return Vec::new();
    };
    let mut service_tasks = detail.tasks.iter().filter(|task| matches!(task.kind.as_str(), "srvstart" | "srvrestart"));
    let is_explained =
        service_tasks.any(|task| task.ended.as_ref().is_none_or(|end| age_at(since, end.at) < SETTLES_WITHIN));

    let mut found = Vec::new();
    for (id, up_from) in &mut working.osds {
        let Some(osd) = ceph.osds.get(id).filter(|osd| osd.up) else { continue };
        let before = std::mem::replace(up_from, osd.up_from);
        if before != osd.up_from && !is_explained {
            found.push(Finding::at_once(format!("osd.{id}"), format!("osd.{id} has gone down and come up again")));
        }
    }
    found
}

/// The crashes on the node since its update. Older ones, and those on other nodes, say nothing about it.
pub(super) fn find_crashes(node: &NodeName, working: &WorkingNode, view: &DecisionView) -> Vec<Finding> {
    match &view.seen.finished_nodes.crashes {
        Seen::Known { value: crashes, .. } => {
            let is_new = |crash: &&CephCrash| crash.host == node.as_str() && crash.at >= working.updated_at;
            let describe = |CephCrash { id, daemon, .. }: &CephCrash| {
                Finding::at_once(format!("crash-{id}"), format!("Ceph's {daemon} has crashed (ceph crash info {id})"))
            };
            crashes.iter().filter(is_new).map(describe).collect()
        }
        Seen::Unknown { why } => {
            let ceph = view.ceph_status().if_known("no node begins without Ceph's status");
            let summary = ceph.and_then(|ceph| ceph.checks.get(RECENT_CRASH)).map(|check| &check.summary);
            let news = summary.filter(|summary| Some(*summary) != working.crash_summary.as_ref());
            let describe = |summary| format!("Ceph says \"{summary}\", and their hosts cannot be read ({why})");
            news.map(|summary| Finding::once_settled("crashes", describe(summary))).into_iter().collect()
        }
        Seen::NotAsked => Vec::new(),
    }
}
