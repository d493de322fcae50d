//! Tests every section except `tickets`.

use pitlane_model::monitor::reading::MonitorSource;
use pitlane_model::rules::{AlarmsSetup, AutomationMode, Budgets, HelperSetup, LoopLimits, PackingRules};
use pitlane_model::settings::mail::{MailLogin, MailTls};
use pitlane_model::time::Period;

use super::{assert_each_edit_causes_one_mistake, load_config_and_format_mistakes, load_config_with_files};
use crate::{ClusterConfig, load_cluster_config};

const VALID_CONFIG: &str = r#"mode: approve
state: state
proxmox:
  endpoints:
    - {node: pve1, url: "https://192.0.2.11:8006"}
    - {node: pve2, url: "https://192.0.2.12:8006"}
  token_file: token
ceph:
  setup: none
http:
  listen: 127.0.0.1:0
  tokens_file: tokens.yaml
budgets: {nodes_out_max: 2}
packing: {node_reserve: 4GiB}
"#;

const TOKENS: &str = "tokens:\n  - {name: alice, role: operate, sha256: \
                      9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08}\n";

const FILES: [(&str, &str); 4] = [
    ("token", "pitlane@pve!main=00000000-0000-0000-0000-000000000000\n"),
    ("tokens.yaml", TOKENS),
    ("word", "a b c\n"),
    ("empty", "\n"),
];

fn load_valid_config(text: &str) -> ClusterConfig {
    load_config_with_files(text, &FILES).unwrap_or_else(|mistakes| panic!("{mistakes}"))
}

#[test]
fn a_valid_file_yields_its_settings() {
    let config = load_valid_config(VALID_CONFIG);
    assert_eq!((config.rules.mode, config.rules.helper), (AutomationMode::Approve, HelperSetup::Absent));
    assert!(config.state.is_absolute() && config.state.ends_with("state"));
    assert_eq!(config.rules.budgets, Budgets { nodes_out_max: 2, ..Budgets::default() });
    assert_eq!(config.rules.packing, PackingRules { node_reserve: 4 << 30, ..PackingRules::default() });
    let proxmox = config.proxmox.as_ref().expect("it is there");
    assert_eq!((proxmox.endpoints.len(), proxmox.api_token().len()), (2, 53));
    assert_eq!((config.tokens[0].name.as_str(), config.tokens[0].sha256[0]), ("alice", 0x9f));
    assert!(!format!("{config:?}").contains("00000000-0000"), "a secret shows itself");
}

#[test]
fn an_empty_file_defaults_to_observe_mode() {
    let config = load_valid_config("");
    assert_eq!(config.rules.mode, AutomationMode::Observe);
    assert_eq!((&config.rules.limits, &config.rules.packing), (&LoopLimits::default(), &PackingRules::default()));
    assert!(config.store.backup.is_none() && config.store.postgres.is_none());
    assert_eq!(config.rules.silences, None);
}

#[test]
fn limits_are_read_in_the_units_that_people_write() {
    let config = load_valid_config(
        "limits: {restore_rate: 100MiB, require_backup: true, ceph_benign: [SLOW_OPS, SLOW_OPS]}\n\
         packing: {nic_mbps: 10000, nics_mbps: {pve3: 1000}}\n",
    );
    let recovery = &config.rules.limits.recovery;
    assert_eq!(
        (recovery.restore_rate, recovery.required),
        (Some(100 << 20), pitlane_model::rules::BackupRequired::Yes)
    );
    assert_eq!(config.rules.limits.ceph_benign.len(), 1);
    let packing = &config.rules.packing;
    assert_eq!(
        (
            packing.configured_network_bytes_per_sec(&"pve1".into()),
            packing.configured_network_bytes_per_sec(&"pve3".into())
        ),
        (Some(1_250_000_000), Some(125_000_000))
    );
}

#[test]
fn credentials_are_read_from_their_files() {
    let config = load_valid_config(
        "name: lab
alertmanager: {urls: ['https://192.0.2.5:9093'], user: me, password_file: word, ca_file: ca.pem, silences: {alertnames: [Down]}}
prometheus: {url: 'http://127.0.0.1:9090', token_file: token}
mapping: {node_labels: [host]}
store: {postgres: {url: 'postgres://pitlane@db:5432/pitlane', password_file: word}}
bmc:
  nodes:
    pve1: {redfish: 'https://192.0.2.21', user: pitlane, password_file: word}
notify:
  channels:
    ops: {smtp: {host: mail.example.org, user: pitlane, password_file: word, from: a@example.org, to: [b@example.org]}}
",
    );
    let alertmanager = config.alertmanager.as_ref().expect("it is there");
    assert_eq!(config.rules.alarms, AlarmsSetup::Polled);
    assert_eq!(alertmanager.login.password.as_ref().map(|secret| secret.0.as_str()), Some("a b c"));
    assert!(alertmanager.ca_pem.as_ref().is_some_and(|pem| pem.0.starts_with("-----BEGIN")));
    let silences = config.rules.silences.as_ref().expect("they are on");
    assert_eq!((silences.cluster.as_str(), silences.label.as_str(), silences.lease), ("lab", "host", Period::mins(30)));
    let database = config.store.postgres.as_ref().expect("it is there");
    assert_eq!(
        (database.password.as_ref().map(|secret| secret.0.as_str()), database.lease),
        (Some("a b c"), Period::secs(15))
    );
    assert_eq!(config.bmc.nodes["pve1"].password.0, "a b c");
    let smtp = config.notify.channels[&"ops".into()].smtp.as_ref().expect("it is mail");
    assert_eq!((smtp.port(), smtp.tls), (587, MailTls::Starttls));
    assert!(matches!(smtp.to_login(), Some(MailLogin::Password { password, .. }) if password == "a b c"));
    assert!(!format!("{config:?}").contains("a b c"), "a secret shows itself");
}

#[test]
fn every_mistake_has_its_place_and_its_remedy() {
    assert_each_edit_causes_one_mistake(
        VALID_CONFIG,
        &[
            ("mode: approve", "mode: aprove", "pitlane.yaml:1:7: mode cannot be \"aprove\"; did you mean approve?"),
            ("mode: approve", "mdoe: approve", "pitlane.yaml:1:1: mdoe is not known; did you mean mode?"),
            ("state: state", "state: [a]", "2:8: state needs a text, found a list"),
            (
                "\"https://192.0.2.12:8006\"",
                "pve2",
                "6:25: proxmox.endpoints.1.url: \"pve2\" is not a URL; write for example",
            ),
            ("node: pve2", "node: pve1", "6:14: proxmox.endpoints.1.node: pve1 is there twice; keep one"),
            (
                "token_file: token",
                "token: abc",
                "7:3: proxmox.token: secrets do not belong in this file; put it in a file of its own and name that as \
                 token_file",
            ),
            ("token_file: token", "token_file: nowhere", "7:15: proxmox.token_file: cannot read "),
            ("token_file: token", "token_file: word", "7:15: proxmox.token_file: its content is not an API token"),
            ("token_file: token", "token_env: PITLANE_NOT_SET", "the environment has no PITLANE_NOT_SET; set it"),
            ("  token_file: token\n", "", "4:3: proxmox: write one of token_file, token_env"),
            ("token_file: token", "token_file: token\n  ca_file: nowhere.pem", "8:12: proxmox.ca_file: cannot read "),
            (
                "  token_file: token",
                "  fingerprints: {pve1: [\"9f:86\"], pve2: []}\n  token_file: token",
                "7:25: proxmox.fingerprints.pve1.0: this is not a SHA-256 hash; write its 64 hexadecimal digits",
            ),
            (
                "token_file: token",
                "token_file: token\n  fingerprints: {pve1: []}",
                "8:17: proxmox.fingerprints: none for pve2",
            ),
            ("node: pve2", "certificate_name: '*.example.org', node: pve2", "write the node's full name alone"),
            ("setup: none", "setup: nome", "9:10: ceph.setup cannot be \"nome\"; did you mean none?"),
            (
                "setup: none",
                "setup: none\n  client: {keyring: token}",
                "ceph.client: ceph.setup is none; take the client out",
            ),
            (
                "nodes_out_max: 2",
                "nodes_out_max: 0",
                "13:26: budgets.nodes_out_max: 0 is out of range; write 1 or more",
            ),
            ("nodes_out_max: 2", "nodes_out_max: 5000000000", "budgets.nodes_out_max: 5000000000 is out of range"),
            ("4GiB", "4GB", "14:25: packing.node_reserve: \"4GB\" is not a size; write for example 2GiB"),
            ("4GiB}", "4GiB}\npolicies: nowhere", "nowhere:1:1: cannot read "),
            ("4GiB}", "4GiB}\nmode: act", "15:1: mode is written twice, first in line 1; keep one"),
            (
                "4GiB}",
                "4GiB}\nlimits: {empty_apart: 5s}",
                "15:23: limits.empty_apart: 5s is out of range; write 12s or more",
            ),
            (
                "4GiB}",
                "4GiB}\nlimits: {turn_busy: 0s}",
                "15:21: limits.turn_busy: 0s is out of range; write 1s or more",
            ),
            ("4GiB}", "4GiB}\nself: {}", "15:7: self: write one of vmid, node, outside"),
            (
                "4GiB}",
                "4GiB}\nself: {outside: false}",
                "15:17: self.outside: say where pitlane runs: write vmid: N or node: NAME",
            ),
            ("4GiB}", "4GiB}\nclusters: state", "--cluster"),
            ("4GiB}", "4GiB}\ncluster_labels: [a]", "they tell alerts of several clusters apart, and here is one"),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
}

#[test]
fn mistakes_in_the_http_section_are_reported() {
    assert_each_edit_causes_one_mistake(
        "http:\n  listen: 127.0.0.1:0\n  tls: {cert: ca.pem, key: ca.key, client_ca: ca.pem, alert_clients: [a.example.org]}\n",
        &[
            ("127.0.0.1:0", "localhost", "2:11: http.listen: \"localhost\" is not an address with a port"),
            ("127.0.0.1:0\n  tls", "0.0.0.0:9690\n  tlz", "3:3: http.tlz is not known; did you mean tls?"),
            ("client_ca: ca.pem, ", "", ": these certificates cannot be verified; add client_ca"),
            (", alert_clients: [a.example.org]", "", "http.tls.client_ca: its certificates may do nothing"),
            ("[a.example.org]", "[\"a b\"]", ": http.tls.alert_clients.0: \"a b\" is not a host name"),
            (
                "[a.example.org]",
                "[a.example.org], clients: [{certificate: A.example.org, name: a, role: operate}]",
                "a.example.org is there twice; which of the two roles should count?",
            ),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
    let open = load_config_and_format_mistakes("http: {listen: '0.0.0.0:9690'}\n", &FILES);
    assert!(
        open.contains("1:16: http.listen: beyond loopback tokens would be sent unencrypted; add http.tls"),
        "{open}"
    );
}

#[test]
fn mistakes_in_alertmanager_and_prometheus_are_reported() {
    assert_each_edit_causes_one_mistake(
        "name: lab
alertmanager:
  urls: ['http://127.0.0.1:9093']
  silences: {for: 20m, alertnames: [NodeDown]}
prometheus: {url: 'http://127.0.0.1:9090'}
",
        &[
            (
                "9093'",
                "9093', 'http://127.0.0.1:9093/'",
                "3:35: alertmanager.urls.1: http://127.0.0.1:9093/ is there twice; keep one",
            ),
            ("9093']", "9093']\n  user: me", "4:9: alertmanager.user: it needs password_file beside it"),
            ("9093']", "9093']\n  cert_file: ca.pem", "4:14: alertmanager.cert_file: it needs key_file beside it"),
            (
                "9093']",
                "9093']\n  cert_file: ca.pem\n  key_file: ca.pem",
                "ca.pem holds no private key; it must be PEM",
            ),
            (
                "127.0.0.1:9093']",
                "192.0.2.5:9093']\n  token_file: word",
                "alertmanager.token_file: http://192.0.2.5:9093 would send it unencrypted; write https://",
            ),
            ("  urls: ['http://127.0.0.1:9093']\n", "", "3:3: alertmanager.urls is missing"),
            (
                "name: lab\n",
                "",
                "alertmanager.silences: name is missing, and pitlane finds its tickets and silences by it",
            ),
            ("name: lab", "name: a b", "1:7: name: \"a b\" cannot be used in a ticket or a silence; write letters"),
            ("20m", "1d", "4:19: alertmanager.silences.for: 1d is out of range; write 10m to 4h"),
            ("[NodeDown]", "[]", "alertmanager.silences.alertnames needs at least 1 entry"),
            (
                "[NodeDown]",
                "['Node.*']",
                "alertmanager.silences.alertnames.0: \"Node.*\" is not a valid alert name; write it as its rule",
            ),
            ("[NodeDown]", "[A, A]", "alertmanager.silences.alertnames.1: A is there twice; keep one"),
            ("9090'}", "9090', ca_file: word}", "prometheus.ca_file: "),
            ("9090'}", "9090', token_file: tokens.yaml}", "must hold one line, the secret alone"),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
}

#[test]
fn mistakes_in_the_store_section_are_reported() {
    let file = "state: here\nstore:\n  backup: {dir: copies, every: 1d, keep: 7}\n  keep: {closed_cases: 400d}\n";
    assert_each_edit_causes_one_mistake(
        file,
        &[
            ("copies", "word", "3:17: store.backup.dir: "),
            ("copies", "here", "store.backup.dir: this is the state directory itself"),
            ("every: 1d", "every: 1m", "3:32: store.backup.every: 1m is out of range; write 10m to 31d"),
            ("keep: 7", "keep: 0", "3:42: store.backup.keep: 0 is out of range"),
            ("400d", "399d", "4:24: store.keep.closed_cases: 399d is out of range; write 400d or more"),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
    let database = "name: lab\nstore:\n  postgres: {url: 'postgres://pitlane@db/pitlane', lease: 15s}\n";
    assert_each_edit_causes_one_mistake(
        database,
        &[
            ("name: lab\n", "", "store.postgres: several clusters can share one database, so each needs a name"),
            ("lease: 15s", "lease: 2s", "store.postgres.lease: 2s is out of range; write 6s to 5m"),
            ("lease: 15s}", "lease: 15s}\n  backup: {dir: copies}", "pg_dump"),
            ("postgres://pitlane@db/pitlane", "mysql://db/x", "write postgres://USER@HOST:5432/DATABASE"),
            ("postgres://pitlane@db/pitlane", "postgres://a@db", "it is not a database URL"),
            ("postgres://pitlane@db/pitlane", "postgres://a:b@db/x", "name that as password_file"),
            ("@db/pitlane", "@db/pitlane?sslmode=verify", "sslmode=verify is not known; write one of disable"),
            ("@db/pitlane", "@db/pitlane?sslcrl=/x", "sslcrl cannot be honoured by pitlane; leave it out"),
            ("@db/pitlane", "@db/pitlane?sslrootcert=/no/ca", "store.postgres.url: sslrootcert: cannot read /no/ca"),
            ("lease: 15s", "lease: 15s, cert_file: ca.pem", "store.postgres.cert_file: it needs key_file beside it"),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
}

#[test]
fn mistakes_in_the_bmc_section_are_reported() {
    assert_each_edit_causes_one_mistake(
        "bmc:
  nodes:
    pve1: {redfish: 'https://192.0.2.21', user: pitlane, password_file: word}
    pve2: {ipmi: 192.0.2.22, user: pitlane, password_file: word}
",
        &[
            ("redfish: 'https://192.0.2.21', ", "", "3:11: bmc.nodes.pve1: write one of redfish, ipmi"),
            (
                "https",
                "http",
                "3:21: bmc.nodes.pve1.redfish: \"http://192.0.2.21\" would send the token unencrypted; write https://",
            ),
            (
                "file: word}\n    pve2",
                "file: tokens.yaml}\n    pve2",
                "tokens.yaml must hold one line, the secret alone",
            ),
            ("file: word}\n    pve2", "file: nowhere}\n    pve2", "3:73: bmc.nodes.pve1.password_file: cannot read "),
            ("22, user", "22, fingerprint: '00', user", "bmc.nodes.pve2.fingerprint: this is not a SHA-256"),
            ("22, user", "22, system: '1', user", "4:38: bmc.nodes.pve2.system: it belongs to redfish; take it out"),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
}

#[test]
fn mistakes_in_notify_channels_are_reported() {
    assert_each_edit_causes_one_mistake(
        "notify:
  channels:
    ops:
      smtp:
        host: mail.example.org
        user: pitlane
        password_file: word
        from: pitlane@example.org
        to: [ann@example.org, bob@example.org]
    oncall: {webhook: 'https://oncall.example.org/', node: pve1}
  tell: [ops]
",
        &[
            (
                "        user: pitlane\n",
                "        user: pitlane\n        tls: none\n",
                "7:14: notify.channels.ops.smtp.tls: none is for a server on this host; write starttls or tls",
            ),
            ("        user: pitlane\n", "", "notify.channels.ops.smtp.password_file: it needs user beside it"),
            ("        password_file: word\n", "", "notify.channels.ops.smtp.user: it needs password_file beside it"),
            ("file: word", "file: empty", "7:24: notify.channels.ops.smtp.password_file: "),
            ("file: word", "file: nowhere", "7:24: notify.channels.ops.smtp.password_file: cannot read "),
            (
                "from: pitlane@example.org",
                "from: pitlane",
                "8:15: notify.channels.ops.smtp.from: \"pitlane\" is not a valid email address",
            ),
            (
                "bob@",
                "bob <b>@",
                "9:31: notify.channels.ops.smtp.to.1: \"bob <b>@example.org\" is not a valid email address",
            ),
            (
                "host: mail.example.org",
                "host: ''",
                "notify.channels.ops.smtp.host: write the server's name or address alone",
            ),
            ("        host: mail.example.org\n", "", "notify.channels.ops.smtp.host is missing"),
            (
                "        user: pitlane\n",
                "        user: pitlane\n        fingerprint: AB:CD\n",
                "notify.channels.ops.smtp.fingerprint: this is not a SHA-256",
            ),
            (
                "        user: pitlane\n        password_file: word\n",
                "        tls: unencrypted\n        fingerprint: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08\n",
                "notify.channels.ops.smtp.fingerprint: without TLS the server shows no certificate",
            ),
            ("node: pve1", "fingerprint: AB:CD", "notify.channels.oncall.fingerprint: this is not a SHA-256"),
            (
                "      smtp:\n",
                "      token_file: token\n      smtp:\n",
                "notify.channels.ops.token_file: it belongs to a webhook",
            ),
            (
                "      smtp:\n",
                "      webhook: https://a.example\n      smtp:\n",
                "notify.channels.ops: write one of webhook, smtp",
            ),
            ("node: pve1", "node: pve1, guest: 100", "write node or guest, not both"),
            (
                "tell: [ops]",
                "tell: [osp]",
                "11:10: notify.tell.0: there is no channel osp; the channels are ops, oncall",
            ),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
}

#[test]
fn mistakes_of_all_files_come_in_one_run() {
    let text = VALID_CONFIG.replace("approve", "aprove").replace("4GiB", "4GB").replace("node: pve2", "node: pve1");
    let tokens = ("tokens.yaml", "tokens: [{name: bob, role: root, sha256: 12}]\n");
    let said = load_config_and_format_mistakes(&text, &[FILES[0], tokens]);
    for expected in ["1:7: mode", "6:14: proxmox.endpoints", "14:25: packing", "tokens.yaml:1:28"] {
        assert!(said.contains(expected), "{expected} is not in\n{said}");
    }
}

#[test]
fn a_missing_configuration_says_so() {
    let said = load_cluster_config("nowhere/pitlane.yaml".as_ref()).expect_err("must be refused").to_string();
    assert!(said.starts_with("nowhere/pitlane.yaml:1:1: cannot read "), "{said}");
}

#[test]
fn the_monitor_is_off_by_default_and_knows_the_configured_bmcs() {
    assert!(!load_valid_config(VALID_CONFIG).rules.monitor.is_enabled());
    let text = "monitor: {bmc: true, poll_every: 30s, disks: {life_left_percent: 5}, ignore: [{class: power-supply}]}\n\
                bmc: {nodes: {pve2: {ipmi: 192.0.2.22, user: pitlane, password_file: word}}}\n";
    let monitor = load_valid_config(text).rules.monitor.clone();
    assert_eq!((monitor.bmc, monitor.proxmox, monitor.poll_every), (true, false, Period::secs(30)));
    assert!(monitor.bmc_endpoints.contains_key("pve2"));
    assert_each_edit_causes_one_mistake(
        text,
        &[
            ("30s", "0s", "monitor.poll_every"),
            ("percent: 5", "percent: 100", "monitor.disks.life_left_percent"),
            ("power-supply", "power-suply", "power-supply"),
            ("{class: power-supply}", "{}", "it would ignore every part of every node"),
            ("{class: power-supply}", "{clas: fan}", "class"),
            ("bmc: true", "bmc_endpoints: [pve1]", "bmc_endpoints"),
            ("bmc: true", "bmc:true", "write a space after the colon: bmc: true"),
            ("monitor:", "monitoring:", "did you mean monitor?"),
        ],
        |text| load_config_and_format_mistakes(text, &FILES),
    );
    let notes = super::load_config_and_format_notes("monitor: {bmc: true}\n", &FILES);
    assert!(notes.contains("no BMC is configured, so none is watched"), "{notes}");
    for (every, has_note) in [("1s", true), ("30s", false)] {
        let notes = super::load_config_and_format_notes(&text.replace("30s", every), &FILES);
        assert_eq!(notes.contains("puts load on BMCs"), has_note, "{notes}");
    }
}

#[test]
fn only_the_key_for_it_has_bmcs_read_in_band_and_an_address_wins() {
    let address = "bmc: {nodes: {pve2: {ipmi: 192.0.2.22, user: pitlane, password_file: word}}}\n";
    for (key, is_on) in [("bmc", false), ("bmc_in_band", true)] {
        let monitor = load_valid_config(&format!("monitor: {{{key}: true}}\n{address}")).rules.monitor.clone();
        let is_watched = |node: &str| monitor.is_source_enabled(&node.into(), MonitorSource::BmcSummary);
        assert_eq!((is_watched("pve1"), monitor.is_read_in_band(&"pve1".into())), (is_on, is_on), "{key}");
        assert_eq!((is_watched("pve2"), monitor.is_read_in_band(&"pve2".into())), (true, false), "{key}");
    }

    let notes = super::load_config_and_format_notes("monitor: {bmc: true, bmc_in_band: true}\n", &FILES);
    assert!(notes.contains("it needs the root helper") && !notes.contains("no BMC is configured"), "{notes}");
}

#[test]
fn an_ignored_class_has_both_spellings() {
    let class_of = |name: &str| {
        let config = load_valid_config(&format!("monitor: {{ignore: [{{class: {name}}}]}}\n"));
        config.rules.monitor.ignore[0].class.expect("a class")
    };
    for name in ["fan", "power-supply", "temperature", "memory", "storage-controller", "disk", "zfs-pool", "system"] {
        assert_eq!(class_of(class_of(name).alarm_class()), class_of(name));
    }
}
