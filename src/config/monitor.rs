//! Completes and checks the section `monitor` with the rest of the file.

use pitlane_model::monitor::rules::{BmcEndpoint, MonitorRules};
use pitlane_model::time::Period;

use super::bmc::BmcNode;
use super::file::ConfigFile;
use super::section::SectionChecker;

pub(crate) fn build_monitor_rules(file: &ConfigFile) -> MonitorRules {
    let endpoint = |bmc: &BmcNode| match &bmc.ipmi {
        Some(address) => BmcEndpoint::Ipmi(address.clone()),
        None => BmcEndpoint::Redfish(bmc.redfish.clone().unwrap_or_default()),
    };
    MonitorRules {
        bmc_endpoints: file.bmc.nodes.iter().map(|(node, bmc)| (node.clone(), endpoint(bmc))).collect(),
        ..file.monitor.clone()
    }
}

pub(crate) fn report_monitor_section_mistakes(file: &mut SectionChecker) {
    note_unreachable_bmcs(file);
    note_frequent_reads(file);
    for index in 0..file.get_list("monitor.ignore").len() {
        let entry = format!("monitor.ignore.{index}");
        let has_no_key = file.child_keys(&entry).is_empty()
            && !["node", "class", "part"].iter().any(|key| file.is_key_in_file(&format!("{entry}.{key}")));
        if file.has_valid_value(&entry) && has_no_key {
            file.report_mistake(&entry, "it would ignore every part of every node; write node, class or part");
        }
    }
}

fn note_unreachable_bmcs(file: &mut SectionChecker) {
    if file.get("monitor.bmc_in_band") == Some(true) {
        if !file.is_key_in_file("hand") {
            file.add_note("monitor.bmc_in_band", "it needs the root helper, which pitlane init sets up");
        }
        return;
    }

    let lacks_bmcs = !file.is_key_in_file("bmc") || (file.has_valid_value("bmc") && !file.is_key_in_file("bmc.nodes"));
    if file.get("monitor.bmc") == Some(true) && lacks_bmcs {
        file.add_note("monitor.bmc", "no BMC is configured, so none is watched; list them under bmc.nodes");
    }
}

fn note_frequent_reads(file: &mut SectionChecker) {
    let bmc_switch = if file.get("monitor.bmc_in_band") == Some(true) { "monitor.bmc_in_band" } else { "monitor.bmc" };
    let bmcs = "BMCs, which can then hang or refuse logins";
    let nodes = "the nodes and their disks";
    for (key, least, switch, loaded) in [
        ("monitor.poll_every", Period::secs(30), bmc_switch, bmcs),
        ("monitor.details_every", Period::mins(5), bmc_switch, bmcs),
        ("monitor.poll_every", Period::secs(10), "monitor.proxmox", nodes),
        ("monitor.smart_every", Period::mins(1), "monitor.proxmox", nodes),
    ] {
        if file.get(switch) == Some(true) && file.get::<Period>(key).is_some_and(|every| every.0 < least.0) {
            file.add_note(key, format!("reading this often puts load on {loaded}; write {least} or more"));
        }
    }
}
