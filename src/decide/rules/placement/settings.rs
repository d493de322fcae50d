//! Checks the needs that the table of guest settings finds. A need is compared with the node where the API shows enough,
//! and is named in a warning otherwise.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{SettingNeed, SettingNeedKind, storage_name_of_volume};
use pitlane_model::text::words::format_list;

use super::UnmetRequirement;
use super::architecture::is_native_architecture;
use super::memory::{DECLARE_HUGE_PAGES, RESERVE_HUGE_PAGES};
use super::needs::{GuestNeeds, NodeOffer};
use super::storages::is_node_reporting;

const GIB_PAGES_FLAG: &str = "pdpe1gb";

/// Proxmox migrates such a container, which then does not start, or starts without its data.
pub(crate) fn find_tie_to_node_resources(guest: &GuestNeeds) -> Option<UnmetRequirement> {
    let ties: Vec<&SettingNeed> = guest.settings.iter().copied().filter(|need| need.is_tie_to_node()).collect();
    if ties.is_empty() {
        return None;
    }
    let used = format_list(ties.iter().map(|need| format!("{} ({})", need.name_to_declare(), need.setting)));
    let remedy = format!("{}; or remove the setting", advise_declaration(&ties));
    Some(UnmetRequirement::new_certain(format!("it uses {used} of {}", guest.source), remedy))
}

pub(super) fn find_unmet_setting(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    guest.settings.iter().find_map(|need| compare_with_node(need, guest, node))
}

/// Names all settings of which pitlane cannot tell whether they work on the node.
pub(super) fn find_unchecked_settings(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let undecided = guest.settings.iter().filter(|need| compare_with_node(need, guest, node).is_none());
    let doubts: Vec<UnmetRequirement> = undecided.filter_map(|need| find_doubt(need, guest, node)).collect();
    if doubts.is_empty() || node.name == guest.source {
        return None;
    }
    let reasons: Vec<&str> = doubts.iter().map(|doubt| doubt.reason.as_str()).collect();
    let remedies: Vec<&str> = doubts.iter().map(|doubt| doubt.remedy.as_str()).collect();
    Some(UnmetRequirement::new_possible(reasons.join(", and "), remedies.join("; ")))
}

fn compare_with_node(need: &SettingNeed, guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let setting = &need.setting;
    match &need.kind {
        SettingNeedKind::HostCpus { required, .. } => {
            let threads = thread_count(node)?;
            if threads > *required {
                return None;
            }

            let reason = format!("has {threads} threads, and the setting {setting} needs CPU {required}");
            Some(UnmetRequirement::new_certain(reason, advise_change(need, guest)))
        }
        // The API shows only sockets, and one socket can have several NUMA nodes. So sockets decide only if they explain
        // why the guest runs on its own node.
        SettingNeedKind::HostNumaNode(number) => {
            let fits_target = node.machine?.sockets? > *number;
            let fits_source = guest.source_machine?.sockets? > *number;
            if fits_target || !fits_source {
                return None;
            }

            let reason = format!("has too few sockets for NUMA node {number}, which the setting {setting} needs");
            let remedy = format!("{}; or, {}", advise_change(need, guest), advise_declaration(&[need]));
            Some(UnmetRequirement::new_certain(reason, remedy))
        }
        SettingNeedKind::HugePages { .. } if would_recovery_lose_pool(guest, node) => {
            let reason = format!("has no declared pool of huge pages, which the setting {setting} needs");
            Some(UnmetRequirement::new_certain(reason, RESERVE_HUGE_PAGES.to_owned()))
        }
        SettingNeedKind::HugePages { needs_gib_pages: true } if would_lose_cpu_flag(GIB_PAGES_FLAG, guest, node) => {
            let reason = format!("lacks the CPU feature {GIB_PAGES_FLAG}, which the setting {setting} needs");
            Some(UnmetRequirement::new_certain(reason, advise_change(need, guest)))
        }
        SettingNeedKind::UnusedVolume(_) if guest.is_recovery_after_node_failure() => None,
        SettingNeedKind::UnusedVolume(volume) => {
            let storage = storage_name_of_volume(volume);
            if !is_node_reporting(node.row) || node.row.storages.contains_key(storage) {
                return None;
            }

            Some(UnmetRequirement::new_certain(
                format!("has no storage {storage} for the unused volume {volume} ({setting})"),
                format!("move that volume to another storage, or remove it if guest {} does not need it", guest.id),
            ))
        }
        SettingNeedKind::HugePages { .. }
        | SettingNeedKind::Unknown
        | SettingNeedKind::Unchecked(_)
        | SettingNeedKind::NodeResource(_)
        | SettingNeedKind::MountedPath(_) => None,
    }
}

fn find_doubt(need: &SettingNeed, guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let setting = &need.setting;
    let may_lack = |what: &str, remedy: String| {
        UnmetRequirement::new_possible(format!("may lack {what} that the setting {setting} needs"), remedy)
    };
    match &need.kind {
        SettingNeedKind::Unknown => Some(UnmetRequirement::new_possible(
            format!("may not support the setting {setting} (unknown to pitlane)"),
            advise_declaration(&[need]),
        )),
        SettingNeedKind::Unchecked(_) if is_address_width(need) && has_same_processor(guest, node) => None,
        SettingNeedKind::Unchecked(_) if is_native_architecture(need, node) => None,
        SettingNeedKind::Unchecked(what) => Some(may_lack(what, advise_declaration(&[need]))),
        SettingNeedKind::HostCpus { highest, .. } => {
            let has_all = thread_count(node).is_some_and(|threads| threads > *highest);
            (!has_all).then(|| may_lack("some of the CPUs", advise_change(need, guest)))
        }
        SettingNeedKind::HostNumaNode(number) => {
            let has_socket = node.machine.and_then(|machine| machine.sockets).is_some_and(|sockets| sockets > *number);
            (!has_socket).then(|| may_lack("the NUMA node", advise_declaration(&[need])))
        }
        SettingNeedKind::HugePages { .. } => {
            let is_decided = has_declared_pool(guest, node.name) || would_recovery_lose_pool(guest, node);
            (!is_decided).then(|| may_lack("the free huge pages", DECLARE_HUGE_PAGES.to_owned()))
        }
        SettingNeedKind::NodeResource(_) | SettingNeedKind::UnusedVolume(_) | SettingNeedKind::MountedPath(_) => None,
    }
}

fn is_address_width(need: &SettingNeed) -> bool {
    matches!(need.setting.as_str(), "cpu.phys-bits" | "cpu.guest-phys-bits")
}

fn has_same_processor(guest: &GuestNeeds, node: &NodeOffer) -> bool {
    let machines = guest.source_machine.zip(node.machine);
    machines.is_some_and(|(source, target)| !source.model.is_empty() && source.model == target.model)
}

/// `false` if either processor is unknown.
fn would_lose_cpu_flag(flag: &str, guest: &GuestNeeds, node: &NodeOffer) -> bool {
    let (Some(source), Some(target)) = (guest.source_machine, node.known_processor()) else { return false };
    source.flags.contains(flag) && !target.flags.contains(flag)
}

/// For a drain, the planner keeps the guest on nodes with a pool.
fn would_recovery_lose_pool(guest: &GuestNeeds, node: &NodeOffer) -> bool {
    guest.is_recovery_after_node_failure()
        && has_declared_pool(guest, guest.source)
        && !has_declared_pool(guest, node.name)
}

fn has_declared_pool(guest: &GuestNeeds, node: &NodeName) -> bool {
    guest.huge_page_pools.is_some_and(|pools| pools.contains_key(node))
}

fn thread_count(node: &NodeOffer) -> Option<u32> {
    node.row.capacity.map(|capacity| capacity.cores).filter(|threads| *threads > 0)
}

fn advise_change(need: &SettingNeed, guest: &GuestNeeds) -> String {
    format!("change {} of guest {} and restart it", need.setting, guest.id)
}

fn advise_declaration(needs: &[&SettingNeed]) -> String {
    let names: BTreeSet<&str> = needs.iter().map(|need| need.name_to_declare()).collect();
    format!("if it works on every node, add {} to packing.every_node_offers", format_list(names))
}
