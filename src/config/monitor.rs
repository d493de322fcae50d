//! Completes and checks the section `monitor` with the rest of the file.

use pitlane_model::monitor::rules::{BmcEndpoint, MonitorRules};

use super::bmc::BmcNode;
use super::file::ConfigFile;
use super::section::SectionChecker;

pub(crate) fn build_monitor_rules(file: &ConfigFile) -> MonitorRules {
    let endpoint = |bmc: &BmcNode| match &bmc.ipmi {
        Some(address) => BmcEndpoint::Ipmi(address.clone()),
        None => BmcEndpoint::Redfish(bmc.redfish.clone().unwrap_or_default()),
    };
    MonitorRules {
        bmc_nodes: file.bmc.nodes.keys().cloned().collect(),
        bmc_endpoints: file.bmc.nodes.iter().map(|(node, bmc)| (node.clone(), endpoint(bmc))).collect(),
        ..file.monitor.clone()
    }
}

pub(crate) fn report_monitor_section_mistakes(file: &mut SectionChecker) {
    let lacks_bmcs = !file.is_key_in_file("bmc") || (file.has_valid_value("bmc") && !file.is_key_in_file("bmc.nodes"));
    if file.get("monitor.bmc") == Some(true) && lacks_bmcs {
        file.add_note("monitor.bmc", "no BMC is configured, so none is watched; list them under bmc.nodes");
    }
    for index in 0..file.get_list("monitor.ignore").len() {
        let entry = format!("monitor.ignore.{index}");
        let has_no_key = file.child_keys(&entry).is_empty()
            && !["node", "class", "part"].iter().any(|key| file.is_key_in_file(&format!("{entry}.{key}")));
        if file.has_valid_value(&entry) && has_no_key {
            file.report_mistake(&entry, "it would ignore every part of every node; write node, class or part");
        }
    }
}
