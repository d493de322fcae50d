//! The section `bmc`: how to reach the management controller of each machine.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::text::address;
use schemars::JsonSchema;
use serde::Deserialize;

use super::files::{Pem, Secret};
use super::formats::Sha256;
use super::ipmi::report_overlong_ipmi_passwords;
use super::section::SectionChecker;

/// The servers' management controllers (BMCs), used for part lists, sensors, power state and the locator LED.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct BmcSettings {
    /// The BMC of each node, by node name. pitlane contacts no other BMC.
    pub nodes: BTreeMap<NodeName, BmcNode>,
}

/// One BMC: set `redfish` or `ipmi`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BmcNode {
    /// The BMC's Redfish URL. Set this or `ipmi`.
    #[schemars(extend("format" = "https-url", "examples" = ["https://192.0.2.21"], "pages" = ["/redfish", "/redfish/v1"]))]
    pub redfish: Option<String>,
    /// The BMC's IPMI address, such as `192.0.2.21`; add a port if it is not 623.
    #[schemars(extend("format" = "ipmi-address", "examples" = ["192.0.2.21"]))]
    pub ipmi: Option<String>,
    /// pitlane's account on the BMC. It needs read access, and the operator role if a policy sets `respond.locate`.
    pub user: String,
    /// A file that contains only the account's password.
    #[serde(rename = "password_file")]
    #[schemars(extend("format" = "password-file"))]
    pub password: Secret,
    /// Redfish: a PEM file with the CA certificates to trust instead of the system's.
    #[serde(rename = "ca_file")]
    #[schemars(extend("format" = "authorities-file"))]
    pub ca_pem: Option<Pem>,
    /// Redfish: the SHA-256 fingerprint of the only certificate to accept. Most BMCs have a self-signed one.
    #[schemars(with = "Option<Sha256>")]
    pub fingerprint: Option<String>,
    /// Redfish: the id of the system, if the BMC has several.
    pub system: Option<String>,
    /// IPMI: the session's cipher suite. Default: 3. Recent BMCs accept only 17.
    #[schemars(extend("enum" = [1, 2, 3, 6, 7, 8, 11, 12, 15, 16, 17]))]
    pub cipher_suite: Option<u8>,
    /// IPMI: FreeIPMI's workaround flags for this controller, such as `opensesspriv`.
    #[serde(default)]
    pub workarounds: Vec<String>,
    /// A second account, with which `pitlane recovery power-off` and `power-on` switch the server after it has failed.
    /// They also need its serial number in `jobs.machines`. Default: pitlane cannot switch it.
    pub power: Option<BmcPowerAccount>,
}

/// The BMC account that may switch the server's power.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BmcPowerAccount {
    /// The account's name. It needs the operator role, and must not be the account that reads.
    pub user: String,
    /// A file that contains only the account's password.
    #[serde(rename = "password_file")]
    #[schemars(extend("format" = "password-file"))]
    pub password: Secret,
}

impl BmcSettings {
    pub(crate) fn nodes_with_power_account(&self) -> BTreeSet<NodeName> {
        self.nodes.iter().filter(|(_, bmc)| bmc.power.is_some()).map(|(node, _)| node.clone()).collect()
    }

    /// The node of each BMC's address or host name, with and without its domain. A name that the BMCs of several nodes
    /// share, as in a blade chassis, identifies none.
    pub(crate) fn map_hosts_to_nodes(&self) -> BTreeMap<String, NodeName> {
        let mut owners: BTreeMap<String, Option<&NodeName>> = BTreeMap::new();
        for (node, bmc) in &self.nodes {
            let url = bmc.redfish.as_ref().and_then(|url| url.parse::<http::Uri>().ok());
            let Some(target) = url.as_ref().and_then(http::Uri::host).or(bmc.ipmi.as_deref()) else { continue };
            let host = address::canonical_address(address::host_without_port(target)).to_ascii_lowercase();
            let short = host.split_once('.').filter(|_| address::parse_ip(&host).is_none());
            for name in short.map(|(short, _)| short.to_owned()).into_iter().chain([host.clone()]) {
                owners.entry(name).and_modify(|owner| *owner = None).or_insert(Some(node));
            }
        }
        owners.into_iter().filter_map(|(name, owner)| Some((name, owner?.clone()))).collect()
    }
}

/// Checks the rules that span several keys of `bmc`.
pub(crate) fn report_bmc_section_mistakes(bmc: &mut SectionChecker) {
    report_doubled_bmcs(bmc);
    for name in bmc.child_keys("nodes") {
        let Some(mut node) = bmc.subsection(&format!("nodes.{name}")) else { continue };
        node.report_unless_exactly_one_key_set(&["redfish", "ipmi"]);
        node.report_if_both_keys_set("ca_file", "fingerprint");
        report_overlong_ipmi_passwords(&mut node);
        let accounts = node.get_str("user").zip(node.get_str("power.user"));
        if accounts.is_some_and(|(reading, power)| reading.eq_ignore_ascii_case(power)) {
            node.report_mistake(
                "power.user",
                "that is the account that reads; create a second one for switching power",
            );
        }
        for (here, other, keys) in [
            ("redfish", "ipmi", &["workarounds", "cipher_suite"][..]),
            ("ipmi", "redfish", &["ca_file", "fingerprint", "system"]),
        ] {
            for key in keys {
                if node.is_key_in_file(here) && node.has_valid_value(key) {
                    node.report_mistake(key, format!("it belongs to {other}; take it out"));
                }
            }
        }
    }
}

fn report_doubled_bmcs(bmc: &mut SectionChecker) {
    let mut targets = Vec::new();
    for name in bmc.child_keys("nodes") {
        let read = |key: &str| bmc.get_str(&format!("nodes.{name}.{key}"));
        let redfish = read("redfish").map(|url| normalize_bmc_address(url, ":443"));
        let address = redfish.or_else(|| Some(normalize_bmc_address(read("ipmi")?, ":623")));
        targets.extend(address.map(|address| (name, (address, read("system")))));
    }
    for (name, target) in &targets {
        if let Some((other, _)) = targets.iter().find(|(other, other_target)| other != name && other_target == target) {
            let text = format!("{other} has the same BMC and system; give each node its own address or system");
            bmc.report_mistake(&format!("nodes.{name}"), text);
        }
    }
}

fn normalize_bmc_address(text: &str, default_port: &str) -> String {
    let target = text.split_once("://").map_or(text, |(_, rest)| rest).trim_end_matches('/');
    target.strip_suffix(default_port).unwrap_or(target).to_ascii_lowercase()
}
