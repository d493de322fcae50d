//! Have people set flags? What is on this host stays theirs; what holds back recovery stops us. pitlane's own noout
//! is seen here as well, and blocks nothing.

use std::collections::BTreeSet;

use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;
use pitlane_model::words::count;

use super::question::{CheckResult, Question};
use crate::view::Mark;

/// Flags under which Ceph cannot look after itself or its guests, so a node must not leave. Proxmox says `pause` for two.
const STOPPING: [&str; 10] = [
    "pause",
    "pauserd",
    "pausewr",
    "full",
    "noup",
    "nodown",
    "noin",
    "norecover",
    "nobackfill",
    "norebalance",
];

/// On a node's own OSDs as bad as on all.
const PINNING: [&str; 2] = ["nodown", "noup"];

pub(super) fn check(q: &Question) -> Check {
    if !q.view.has_ceph() {
        return q.not_applicable(CheckName::CephFlags, "declared: no Ceph on the members");
    }
    q.answer(CheckName::CephFlags, &q.view.seen.ceph, find(q))
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let ceph = q.view.ceph()?;
    let (flags, hosts) = (count(ceph.flags.len(), "flag"), count(ceph.host_flags.len(), "host"));
    let mut result = CheckResult::new(format!("{flags} of the cluster, {hosts} flagged"));
    for flag in &ceph.flags {
        if STOPPING.contains(&flag.as_str()) {
            result.block(Wait::ForeignFlag { flag: flag.clone() });
        } else if flag == "noout" {
            result.warn(Wait::ForeignFlag { flag: flag.clone() });
        }
    }
    // A rack, a device class, a single OSD: no member's host, and still a person's mark.
    let members: BTreeSet<_> = ceph.buckets().map(|(_, host)| host).collect();
    let own = q.view.one_host(q.node)?;
    for (place, flags) in ceph.host_flags.iter().filter(|(place, _)| !members.contains(place)) {
        if flags.contains("noout") {
            result.warn(Wait::ForeignNoout { host: place.clone() });
        }
    }
    // Whether a rack or a class holds OSDs of this node is not looked up: its marks count.
    for (place, flags) in &ceph.host_flags {
        if Some(place) == own || !members.contains(place) {
            for flag in PINNING.into_iter().filter(|flag| flags.contains(*flag)) {
                result.block(Wait::OsdsPinned { flag: flag.to_owned(), place: place.clone() });
            }
        }
    }
    for (node, host) in ceph.buckets().filter(|(node, _)| *node != q.node) {
        match q.view.mark(node, host)? {
            Some(Mark::Forgotten) => {
                result.warn(Wait::NooutForgotten { host: host.clone(), node: node.clone() });
            }
            // The node counts as out; here is why, if it runs.
            Some(Mark::Theirs) if ceph.has_noout(host) => {
                result.warn(Wait::ForeignNoout { host: host.clone() });
            }
            _ => {}
        }
    }
    if let Some(host) = own {
        let ours = q.owed().any(|owed| owed.noout.is_some());
        if ceph.has_noout(host) && !ours {
            result.warn(Wait::ForeignNoout { host: host.clone() });
        }
    }
    Ok(result)
}
