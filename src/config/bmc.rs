//! The section `bmc`: how to reach the management controller of each machine.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use schemars::JsonSchema;
use serde::Deserialize;

use super::files::{Pem, Secret};
use super::formats::Sha256;
use super::section::SectionChecker;

/// The machines' management controllers. A node that is not here has none that pitlane may ask.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct BmcSettings {
    pub nodes: BTreeMap<NodeName, BmcNode>,
}

/// One controller: `redfish` with its address, or `ipmi` with its address. One account of its own for pitlane; it needs
/// to read, and an operator's right if `respond.locate` is to light the LED.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BmcNode {
    #[schemars(extend("format" = "https-url", "examples" = ["https://192.0.2.21"], "pages" = ["/redfish", "/redfish/v1"]))]
    pub redfish: Option<String>,
    /// `192.0.2.21`, with a port if it is not 623.
    #[schemars(extend("examples" = ["192.0.2.21"]))]
    pub ipmi: Option<String>,
    pub user: String,
    /// A file with the password and nothing else.
    #[serde(rename = "password_file")]
    #[schemars(extend("format" = "password-file"))]
    pub password: Secret,
    /// Redfish: a certificate (PEM) to trust, instead of the system's.
    #[serde(rename = "ca_file")]
    #[schemars(extend("format" = "authorities-file"))]
    pub ca_pem: Option<Pem>,
    /// Redfish: the SHA-256 of the one certificate that it may show. Most controllers sign their own.
    #[schemars(with = "Option<Sha256>")]
    pub fingerprint: Option<String>,
    /// Redfish: the id of the system, where the controller shows several.
    pub system: Option<String>,
    /// IPMI: the cipher suite of the session, 3 if not written. New controllers take 17 alone.
    #[schemars(extend("enum" = [1, 2, 3, 6, 7, 8, 11, 12, 15, 16, 17]))]
    pub cipher_suite: Option<u8>,
    /// IPMI: FreeIPMI's workaround flags for this controller, such as `opensesspriv`.
    #[serde(default)]
    pub workarounds: Vec<String>,
}

/// Checks the rules that span several keys of `bmc`.
pub(crate) fn report_bmc_section_mistakes(bmc: &mut SectionChecker) {
    for name in bmc.child_keys("nodes") {
        let Some(mut node) = bmc.subsection(&format!("nodes.{name}")) else { continue };
        node.report_unless_exactly_one_key_set(&["redfish", "ipmi"]);
        node.report_if_both_keys_set("ca_file", "fingerprint");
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
