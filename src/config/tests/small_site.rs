//! Tests that a site with few settings is told nothing about what it does not use.

use pitlane_model::rules::SiteFeatures;

use super::load_config_with_files;
use crate::{ClusterConfig, config_hints_for_cluster, hints_that_block_drains};

fn load_site(settings: &str, token_role: &str) -> ClusterConfig {
    let tokens = format!("tokens: [{{name: alex, role: {token_role}, sha256: {}}}]\n", "ab".repeat(32));
    let config = format!("state: state\nhttp: {{tokens_file: tokens.yaml}}\n{settings}\n");
    load_config_with_files(&config, &[("tokens.yaml", &tokens)]).unwrap_or_else(|mistakes| panic!("{mistakes}"))
}

#[test]
fn technicians_follow_from_a_role_or_from_settings_for_job_sheets() {
    for (settings, role, technicians) in [
        ("", "operate", false),
        ("jobs: {machines: {pve1: {serial: 5N81-4D3W}}}", "operate", false),
        ("jobs: {machines: {pve1: {place: cellar}}}", "operate", true),
        ("", "technician", true),
    ] {
        let site = load_site(settings, role).rules.site_features();
        assert_eq!(site, SiteFeatures { technicians, ..SiteFeatures::NONE }, "{settings} {role}");
    }
}

#[test]
fn only_ceph_on_the_nodes_needs_a_client() {
    for (setup, is_needed) in [("external", false), ("hyperconverged", true)] {
        let blockers = hints_that_block_drains(&load_site(&format!("ceph: {{setup: {setup}}}"), "operate"));
        assert_eq!(blockers.concat().contains("no ceph.client"), is_needed, "{blockers:?}");
    }
}

#[test]
fn prometheus_is_mentioned_only_to_a_site_that_gets_its_alerts() {
    for (role, is_mentioned) in [("operate", false), ("alerts", true)] {
        let hints = config_hints_for_cluster(&load_site("", role)).join("\n");
        assert_eq!([hints.contains("no prometheus"), hints.contains("no alertmanager")], [is_mentioned; 2], "{hints}");
        assert_eq!(hints.contains("pitlane init root@NODE --monitor"), !is_mentioned, "{hints}");
        assert!(!hints.contains("kill_file"), "{hints}");
    }
}

#[test]
fn a_helper_that_is_no_endpoint_is_doubted_only_if_it_is_spelt_like_one() {
    for (name, is_doubted) in [("pve4", false), ("pve-2", true)] {
        let config = format!(
            "state: state\nproxmox:\n  token_file: token\n  endpoints:\n  \
             - {{node: pve1, url: 'https://192.0.2.1:8006'}}\n  - {{node: pve2, url: 'https://192.0.2.2:8006'}}\n\
             hand: {{key: key, known_hosts: hosts, members: [{{node: {name}, address: 192.0.2.4}}]}}\n"
        );
        let files = [("token", "pitlane@pve!ctl=secret"), ("key", "a key"), ("hosts", "192.0.2.4 ssh-ed25519 AAAA")];
        let config = load_config_with_files(&config, &files).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        assert_eq!(config_hints_for_cluster(&config).concat().contains("spelt alike"), is_doubted, "{name}");
    }
}
