//! Checks the Ceph flags that people have set. Flags on this host are left alone, and flags that hinder recovery block
//! the drain. pitlane's own noout blocks nothing.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{FlagWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::nodes_out::other_nodes_out;
use crate::rules::noout_limit::find_obstacle_to_noout;
use crate::view::HostFlagOwner;

/// Flags under which Ceph cannot recover or serve its guests, so that no node may leave. Proxmox shows `pauserd` and
/// `pausewr` as `pause`.
const BLOCKING_FLAGS: [&str; 10] =
    ["pause", "pauserd", "pausewr", "full", "noup", "nodown", "noin", "norecover", "nobackfill", "norebalance"];

/// These flags also block a drain when they are set only on this node's OSDs.
const BLOCKING_OSD_FLAGS: [&str; 2] = ["nodown", "noup"];

pub(super) fn check_ceph_flags(context: &CheckContext) -> VerdictCheck {
    if !context.view.has_ceph() {
        return context.not_applicable_check(CheckName::CephFlags, "configured: no Ceph on the nodes");
    }
    context.finish_check(CheckName::CephFlags, &context.view.seen.ceph, evaluate_ceph_flags(context))
}

fn evaluate_ceph_flags(context: &CheckContext) -> Result<CheckResult, Wait> {
    let ceph = context.view.ceph_status()?;
    let flags = format_count(ceph.flags.len(), "flag");
    let hosts = format_count(ceph.host_flags.len(), "host");
    let mut result = CheckResult::new(format!("{flags} of the cluster, {hosts} flagged"));

    for flag in &ceph.flags {
        if BLOCKING_FLAGS.contains(&flag.as_str()) {
            result.add_blocker(FlagWait::ForeignFlag { flag: flag.clone() });
        } else if flag == "noout" {
            result.add_warning(FlagWait::ForeignFlag { flag: flag.clone() });
        }
    }

    // Warn about a noout on a rack, a device class or a single OSD. It is not the flag of any member's host, but a
    // person has set it.
    let members: BTreeSet<_> = ceph.nodes_with_crush_buckets().map(|(_, host)| host).collect();
    let own = context.view.crush_host_unless_split(context.node)?;
    for (place, flags) in ceph.host_flags.iter().filter(|(place, _)| !members.contains(place)) {
        if flags.contains("noout") {
            result.add_warning(FlagWait::ForeignNoout { host: place.clone() });
        }
    }

    // Flags on a rack or a class always count, without checking whether it contains OSDs of this node.
    for (place, flags) in &ceph.host_flags {
        if Some(place) == own || !members.contains(place) {
            for flag in BLOCKING_OSD_FLAGS.into_iter().filter(|flag| flags.contains(*flag)) {
                result.add_blocker(FlagWait::OsdsPinned { flag: flag.to_owned(), place: place.clone() });
            }
        }
    }

    for (node, host) in ceph.nodes_with_crush_buckets().filter(|(node, _)| *node != context.node) {
        match context.view.host_flag_owner(node, host)? {
            Some(HostFlagOwner::Forgotten) => {
                result.add_warning(FlagWait::NooutForgotten { host: host.clone(), node: node.clone() });
            }
            // A node with an operator's noout counts as out of service even if it is running; this warning explains
            // why.
            Some(HostFlagOwner::Operator) if ceph.has_noout(host) => {
                result.add_warning(FlagWait::ForeignNoout { host: host.clone() });
            }
            _ => {}
        }
    }

    if let Some(host) = own {
        let ours = context.debts_for_node().any(|owed| owed.noout.is_some());
        if ceph.has_noout(host) && !ours {
            result.add_warning(FlagWait::ForeignNoout { host: host.clone() });
        }
    }

    // An update in place sets no noout. If the budget refuses the node, the helper's limit would only repeat that.
    let sets_noout = !context.case.is_some_and(Case::is_updated_in_place);
    if sets_noout && let Some(obstacle) = find_obstacle_to_noout(context.node, context.view)? {
        let nodes_out = other_nodes_out(context.node, context.view)?.len();
        if nodes_out < context.view.rules.budgets.nodes_out_max as usize {
            result.add_blocker(obstacle);
        }
    }

    Ok(result)
}
