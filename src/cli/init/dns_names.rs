//! The members' DNS names: their domains, which distinguish this site's alerts from another's, and the names in their
//! certificates.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;

use super::config_dir::ConfigDir;
use super::parse_section_key_values;
use crate::LocalBackend;
use crate::args::DiscoverArgs;

/// The valid domains that `hostname -d` printed on the members, in lower case.
pub(crate) fn parse_member_dns_domains(script_output_sections: &BTreeMap<String, String>) -> BTreeSet<String> {
    let is_domain = |text: &String| {
        text.split('.').all(|label| !label.is_empty() && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-'))
    };
    parse_section_key_values(script_output_sections, "domains")
        .into_values()
        .map(|domain| domain.to_ascii_lowercase())
        .filter(is_domain)
        .collect()
}

/// Returns each member's URL, keyed by member name, if this machine's authorities trust every member under the name in
/// its certificate. Such certificates need no pinned fingerprint, so renewing them is harmless.
///
/// Returns an empty map if any member fails, because all members must be trusted in the same way.
pub(crate) async fn find_ca_trusted_urls_by_member(
    config_dir: &ConfigDir,
    script_output_sections: &BTreeMap<String, String>,
    backend: &dyn LocalBackend,
) -> BTreeMap<String, String> {
    let urls = parse_section_key_values(script_output_sections, "urls");
    if !urls.keys().eq(parse_section_key_values(script_output_sections, "members").keys()) {
        return BTreeMap::new();
    }
    let mut checks = Vec::new();
    for (node, url) in &urls {
        let args = discover_args_for_url(config_dir, url);
        // Check that the expected member responds. A DNS name that several members share may lead to another one.
        checks.push(
            async move { backend.discover_cluster(&args).await.is_ok_and(|found| found.member.as_str() == node) },
        );
    }
    let all_trusted = join_all(checks).await.into_iter().all(|trusted| trusted);
    if all_trusted { urls } else { BTreeMap::new() }
}

/// Builds the discovery arguments that connect to `url` and trust this machine's certificate authorities.
pub(crate) fn discover_args_for_url(config_dir: &ConfigDir, url: &str) -> DiscoverArgs {
    DiscoverArgs {
        endpoint: url.to_owned(),
        api_token_file: config_dir.path("secrets/proxmox"),
        api_ca_file: None,
        fingerprint: None,
    }
}
