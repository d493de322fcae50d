//! `pitlane init` at sites where the addresses, ports or certificates are not those that the cluster reports. Every node
//! has an HA guest, so `pitlane check` succeeds only with the helper and with the API of all three nodes.

mod nodes;

use std::path::Path;

use nodes::{CONFIG, SeparateNodes, permit_root_login, read_config, run_expecting, write_file};

use super::pages::sandbox::run_in_sandbox;
use super::tls_proxy::TestAuthority;

const MATCHES: &str = "already matches the cluster";

#[track_caller]
fn run_init(words: &str) -> String {
    run_expecting(0, &format!("pitlane init {words} --yes --runs-on outside"))
}

#[track_caller]
fn assert_every_node_can_be_drained() {
    run_expecting(0, "pitlane check");
}

#[track_caller]
fn assert_contains(text: &str, words: &str) {
    assert!(text.contains(words), "{words:?} is not in\n{text}");
}

fn run_script_by_hand() {
    run_expecting(0, "pitlane init --print | ssh alias1 'unset SSH_CONNECTION; sh -s' >answer");
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn nodes_are_found_at_addresses_that_neither_the_cluster_nor_their_certificates_name() {
    run_in_sandbox(async {
        let _nodes = SeparateNodes::start(8006, 22).await;

        let told = run_init("root@198.51.100.2");

        assert!(!told.contains("WARNING"), "{told}");
        assert_contains(&read_config(), r#"{node: pve3, url: "https://198.51.100.3:8006""#);
        assert_contains(&read_config(), "{node: pve3, address: \"198.51.100.3\"}\n");
        assert_every_node_can_be_drained();
        assert_contains(&run_init("alias3 --endpoint https://198.51.100.1:8006"), MATCHES);
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn the_ssh_port_comes_from_the_command_the_login_or_the_nodes_sshd() {
    run_in_sandbox(async {
        let _nodes = SeparateNodes::start(8006, 2222).await;
        run_script_by_hand();

        for words in ["--answer answer", "alias1", "root@198.51.100.1:2222"] {
            run_init(words);
            assert_contains(&read_config(), "{node: pve1, address: \"198.51.100.1\", port: 2222}\n");
            assert_every_node_can_be_drained();
            run_expecting(0, &format!("rm {CONFIG} /etc/pitlane/known_hosts"));
        }
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn another_nodes_sshd_is_not_taken_for_one_that_does_not_answer() {
    run_in_sandbox(async {
        let _nodes = SeparateNodes::start(8006, 22).await;
        run_script_by_hand();
        run_expecting(0, "kill $(cat /etc/pve/nodes/pve3/pid)");

        let told = run_init("--answer answer");

        assert_contains(&told, "host key of pve3 answers directly. Tried: 198.51.100.3 port 22, 203.0.113.3 port 22");
        assert_contains(&told, "198.51.100.1 port 22");
        assert_contains(&read_config(), "{node: pve3, address: \"198.51.100.3\"}   # did not answer");
        assert_contains(&run_init("alias1"), MATCHES);
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn without_a_root_login_no_drain_is_suggested_but_a_remedy_that_works() {
    run_in_sandbox(async {
        let _nodes = SeparateNodes::start(8006, 22).await;
        run_script_by_hand();
        (1..=3).for_each(|number| permit_root_login(number, "no"));

        let told = run_expecting(0, "echo n | script -qec 'pitlane init --answer answer --runs-on outside' /dev/null");

        assert_contains(&read_config(), "mode: approve");
        assert_contains(&told, "forced-commands-only");
        assert!(!told.contains("pitlane drain"), "{told}");
        (1..=3).for_each(|number| permit_root_login(number, "forced-commands-only"));
        assert_every_node_can_be_drained();
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn a_closed_port_8006_is_named_and_reverse_proxies_can_replace_it() {
    run_in_sandbox(async {
        let nodes = SeparateNodes::start(9006, 22).await;
        for number in 1..=3 {
            nodes.serve_api(number, 443, &nodes.public_authority.issue(&format!("pve{number}.web.test"), 90)).await;
            run_expecting(0, &format!("echo 198.51.100.{number} pve{number}.web.test >>/etc/hosts"));
        }

        let told = run_expecting(4, "pitlane init alias1 --yes");
        for host in ["203.0.113.1", "pve2.site.test", "198.51.100.3"] {
            assert_contains(&told, &format!("https://{host}:8006: no connection"));
        }
        let told = run_expecting(4, "pitlane init alias1 --yes --endpoint https://198.51.100.2");
        assert!(told.contains("use the name in it") && !Path::new(CONFIG).exists(), "{told}");

        run_init("alias1 --endpoint https://pve2.web.test");
        assert_contains(&read_config(), r#"url: "https://pve3.web.test""#);
        assert_every_node_can_be_drained();
        assert_contains(&run_init("alias1"), MATCHES);
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn public_certificates_may_come_and_be_renewed_but_only_for_the_nodes_own_name() {
    run_in_sandbox(async {
        let nodes = SeparateNodes::start(8006, 22).await;
        nodes.certify(1, &nodes.public_authority, "rack7.web.test");
        let told = run_init("alias1");
        assert!(!told.contains("WARNING") && !read_config().contains("fingerprints"), "{told}");

        nodes.certify(1, &nodes.public_authority, "rack7.web.test");
        nodes.certify(2, &nodes.public_authority, "pve2.site.test");
        nodes.certify(3, &nodes.public_authority, "*.site.test");
        assert_every_node_can_be_drained();
        assert_contains(&run_init("alias1"), MATCHES);

        for (authority, name) in [
            (&nodes.public_authority, "pve3.site.test"),
            (&nodes.public_authority, "pve2"),
            (&nodes.public_authority, "198.51.100.2"),
            (&nodes.cluster_authority, "pve3"),
        ] {
            nodes.certify(2, authority, name);
            assert_contains(&run_expecting(4, "pitlane check pve1"), "not valid for name");
        }
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn a_configuration_with_only_the_clusters_authority_stays_until_it_fails() {
    run_in_sandbox(async {
        let nodes = SeparateNodes::start(8006, 22).await;
        run_init("alias1");
        run_expecting(0, &format!("sed -i 's/, certificate_name: .*/}}/' {CONFIG}"));
        assert_contains(&run_init("alias1"), MATCHES);

        nodes.certify(2, &nodes.public_authority, "pve2.site.test");
        assert_contains(&run_expecting(4, "pitlane check pve1"), "run `pitlane init` again");

        assert_contains(&run_init("alias1"), "It differs in proxmox.endpoints.");
        run_expecting(0, &format!("mv {CONFIG}.new {CONFIG}"));
        assert_every_node_can_be_drained();
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn a_node_of_an_unknown_authority_is_pinned_alone_until_that_authority_is_added() {
    run_in_sandbox(async {
        let nodes = SeparateNodes::start(8006, 22).await;
        let company = TestAuthority::new("company");
        run_init("alias1");
        nodes.certify(2, &company, "pve2.site.test");

        let told = run_expecting(4, "pitlane check pve1");
        assert_contains(&told, "append its authority to proxmox.ca_file");
        let pin = &told.split_once("its SHA-256 is ").expect(&told).1[..95];
        let pinned = format!("  fingerprints: {{pve2: [{pin:?}]}}\n  ca_file");
        write_file(CONFIG, &read_config().replace("  ca_file", &pinned));
        assert_every_node_can_be_drained();

        run_expecting(0, &format!("rm {CONFIG}"));
        assert_contains(&run_init("alias1"), "WARNING: the pinned certificate of pve2 expires");
        nodes.certify(1, &nodes.cluster_authority, "pve1");
        assert_every_node_can_be_drained();

        write_file("/etc/pitlane/pve-root-ca.pem", &format!("{}{}", nodes.cluster_authority.pem, company.pem));
        assert_contains(&run_init("alias1"), "proxmox.fingerprints.");
        run_expecting(0, &format!("mv {CONFIG}.new {CONFIG}"));
        nodes.certify(2, &company, "pve2.site.test");
        assert_every_node_can_be_drained();
    });
}
