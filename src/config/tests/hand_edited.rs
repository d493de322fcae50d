//! Tests files as people really save, paste and type them. Each must be read like the clean file, or be reported with
//! cause and position.

use std::fs;

use super::{
    CERTIFICATE, SSH_KEY, assert_each_edit_causes_one_mistake, load_config_and_format_mistakes,
    load_config_and_format_notes, load_config_with_files,
};
use crate::{Mistakes, config_hints_for_cluster, load_cluster_config, policy};

const TOKEN: &str = "pitlane@pve!ctl=12345678-1234-1234-1234-123456789abc";
const PROXMOX: &str = "proxmox: {endpoints: [{node: pve1, url: 'https://192.0.2.11:8006'}], token_file: token}\n";

/// Loads a configuration whose API token file contains `bytes`. Returns the notes if loading succeeds, otherwise the
/// mistakes.
fn token_file_messages(bytes: &[u8]) -> String {
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("pitlane.yaml"), PROXMOX).expect("writable");
    fs::write(dir.path().join("token"), bytes).expect("writable");
    match load_cluster_config(&dir.path().join("pitlane.yaml")) {
        Ok(config) => {
            let read = config.proxmox.as_ref().map(|proxmox| proxmox.api_token().to_owned());
            assert_eq!(read.as_deref(), Some(TOKEN));
            config.notes.iter().map(ToString::to_string).collect()
        }
        Err(mistakes) => format!("refused: {mistakes}"),
    }
}

#[test]
fn a_token_is_read_however_it_is_saved_and_pasted_extras_are_noted() {
    let utf16: Vec<u8> = format!("\u{feff}{TOKEN}\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for saved in [TOKEN.into(), format!("\u{feff}{TOKEN}\r\n").into(), format!("  {TOKEN} \n\n").into(), utf16] {
        assert_eq!(token_file_messages(&saved), "");
    }
    for (saved, expected) in [
        (format!("\"{TOKEN}\"\n"), "token holds it in quotes; write the secret alone"),
        (format!("“{TOKEN}”\n"), "token holds it in quotes; write the secret alone"),
        (format!("PVEAPIToken={TOKEN}\n"), "token begins with PVEAPIToken=; write only what comes after it"),
        (format!("token={TOKEN}\n"), "token begins with token=; write only what comes after it"),
        (format!("export PVE_TOKEN='{TOKEN}'\n"), "token begins with export PVE_TOKEN=; write only"),
        (format!("Authorization: PVEAPIToken={TOKEN}\n"), "token holds a header; write the token alone"),
        (format!("{TOKEN}\u{200b}\n"), "token holds an invisible character at column 53"),
        (format!("{TOKEN}\n{TOKEN}\n"), "refused: "),
        ("PVEAPIToken=secret\n".to_owned(), "refused: "),
    ] {
        let said = token_file_messages(saved.as_bytes());
        assert!(said.contains(expected) && said.lines().count() == 1, "{saved}\n{said}");
        assert!(!said.contains("12345678"), "it shows the secret: {said}");
    }
}

#[test]
fn a_password_keeps_its_quotes_and_causes_a_hint() {
    let dir = tempfile::tempdir().expect("a directory");
    let put = |name: &str, text: &str| fs::write(dir.path().join(name), text).expect("writable");
    put("pitlane.yaml", "alertmanager: {urls: ['http://127.0.0.1:9093'], user: me, password_file: word}\n");
    put("word", "\"a b \"\r\n");
    let config = load_cluster_config(&dir.path().join("pitlane.yaml")).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let password = config.alertmanager.as_ref().and_then(|it| it.login.password.as_ref());
    assert_eq!(password.map(|secret| secret.0.as_str()), Some("\"a b \""));
    assert!(config_hints_for_cluster(&config).iter().any(|hint| hint.contains("count as part of it")), "it is told");
}

#[test]
fn certificates_and_keys_are_read_as_they_will_be_used() {
    let (certificate, key) = &*CERTIFICATE;
    let other = rcgen::generate_simple_self_signed(["other".to_owned()]).expect("made");
    let files = [
        ("token", TOKEN.to_owned()),
        ("hosts", String::new()),
        ("bom.pem", format!("\u{feff}{}", certificate.replace('\n', "\r\n"))),
        ("bom.key", format!("\u{feff}{key}")),
        ("empty.pem", String::new()),
        ("der.pem", "0\u{1}\u{2}".to_owned()),
        ("half.pem", certificate.replace("\nMI", "\nAA")),
        ("other.key", other.signing_key.serialize_pem()),
        ("locked.key", "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n".into()),
        ("unended", SSH_KEY.trim_end().to_owned()),
        ("windows", SSH_KEY.replace('\n', "\r\n")),
        ("marked", format!("\u{feff}{SSH_KEY}")),
        ("indented", format!("\n{SSH_KEY}")),
        ("locked", SSH_KEY.replace("AAAAABG5vbmU", "AAAACmFlczI1Ni1jdHI")),
        ("ssh.pub", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5 a@b\n".to_owned()),
        ("ssh.ppk", "PuTTY-User-Key-File-3: ssh-ed25519\n".to_owned()),
    ];
    let files: Vec<(&str, &str)> = files.iter().map(|(name, text)| (*name, text.as_str())).collect();
    let good = "proxmox: {endpoints: [{node: pve1, url: 'https://192.0.2.11:8006'}], token_file: token, ca_file: bom.pem}\n\
                http: {tls: {cert: bom.pem, key: bom.key}}\n\
                hand: {key: ssh, known_hosts: hosts, members: [{node: pve1, address: 192.0.2.11}]}\n\
                prometheus: {url: 'https://192.0.2.5', ca_file: ca.pem, cert_file: bom.pem, key_file: bom.key}\n";
    load_config_with_files(good, &files).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    assert_each_edit_causes_one_mistake(
        good,
        &[
            ("ca_file: bom.pem", "ca_file: empty.pem", "1:98: proxmox.ca_file: "),
            ("ca_file: bom.pem", "ca_file: der.pem", "der.pem holds no certificate; it must be PEM (from DER: openssl"),
            ("ca_file: bom.pem", "ca_file: half.pem", "half.pem holds a certificate that cannot be read"),
            ("ca_file: ca.pem", "ca_file: half.pem", "half.pem holds a certificate that cannot be read"),
            (
                "{cert: bom.pem, key: bom.key}",
                "{cert: bom.pem, key: other.key}",
                "http.tls.key: this key belongs to another",
            ),
            (
                "{cert: bom.pem, key: bom.key}",
                "{cert: bom.pem, key: locked.key}",
                "locked.key is locked with a password",
            ),
            (
                "key_file: bom.key",
                "key_file: other.key",
                "prometheus.key_file: this key belongs to another certificate",
            ),
        ],
        |text| load_config_and_format_mistakes(text, &files),
    );
    // Problems with SSH keys are only notes, because the rest of the service works without the helper.
    assert_each_edit_causes_one_mistake(
        good,
        &[
            ("key: ssh", "key: unended", "hand.key: "),
            ("key: ssh", "key: unended", "unended lacks the end of its last line"),
            ("key: ssh", "key: windows", "windows has the line ends of Windows"),
            ("key: ssh", "key: marked", "marked begins with a byte-order mark"),
            ("key: ssh", "key: indented", "indented has something before its first line"),
            ("key: ssh", "key: locked", "locked is locked with a passphrase"),
            ("key: ssh", "key: ssh.pub", "this is the public half, name the file without .pub"),
            ("key: ssh", "key: ssh.ppk", "ssh.ppk is PuTTY's"),
            ("known_hosts: hosts", "known_hosts: marked", "hand.known_hosts: "),
        ],
        |text| load_config_and_format_notes(text, &files),
    );
}

#[test]
fn an_address_that_was_copied_from_a_browser_is_corrected_and_noted() {
    let good = "proxmox: {endpoints: [{node: pve1, url: 'https://192.0.2.11:8006/'}], token_file: token}\n\
         prometheus: {url: 'http://127.0.0.1:9090/prometheus/'}\n\
         alertmanager: {urls: ['http://127.0.0.1:9093']}\n";
    assert_each_edit_causes_one_mistake(
        good,
        &[
            (
                "8006/'",
                "8006/#v1:0:18:4:::::::'",
                "1:41: proxmox.endpoints.0.url: this is the address of a page, as a browser shows it; write only https://192.0.2.11:8006",
            ),
            ("8006/'", "8006/api2/json'", "write only https://192.0.2.11:8006"),
            ("prometheus/'", "prometheus/graph?g0.expr=up&g0.tab=1'", "write only http://127.0.0.1:9090/prometheus"),
            ("prometheus/'", "prometheus/query'", "unless a proxy has it so"),
            ("9093'", "9093/#/alerts'", "write only http://127.0.0.1:9093"),
            ("9093'", "9093/api/v2/alerts?active=true'", "write only http://127.0.0.1:9093"),
        ],
        |text| load_config_and_format_notes(text, &[("token", TOKEN)]),
    );
    let slips = good.replace("8006/", "8006/#v1:0").replace("prometheus/'", "prometheus/query'");
    let config = load_config_with_files(&slips, &[("token", TOKEN)]).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let endpoint = config.proxmox.as_ref().map(|proxmox| proxmox.endpoints[0].url.as_str());
    let prometheus = config.prometheus.as_ref().map(|prometheus| prometheus.url.as_str());
    assert_eq!(endpoint, Some("https://192.0.2.11:8006"));
    assert_eq!(prometheus, Some("http://127.0.0.1:9090/prometheus/query"));
}

#[test]
fn a_size_without_a_unit_and_a_limit_out_of_range_are_mistakes() {
    let good = "packing: {node_reserve: 2147483648, guest_overhead: 0}\n\
         limits: {restore_rate: 100MiB, migration_max: 1h, fresh_for: 15s, ha_stuck_after: 90s}\n";
    assert_each_edit_causes_one_mistake(
        good,
        &[
            ("2147483648", "2048", "1:25: packing.node_reserve: 2048 has no unit; write for example 2048MiB"),
            ("100MiB", "100", "limits.restore_rate: 100 has no unit; write for example 100MiB"),
            (
                "1h",
                "0",
                "limits.migration_max: 0 is out of range; write 1m or more: a migration that takes longer is cancelled",
            ),
            ("15s", "15m", "limits.fresh_for: 15m is out of range; write 1s to 2m: older facts are not acted on"),
            ("90s", "0s", "limits.ha_stuck_after: 0s is out of range; write 10s or more"),
        ],
        |text| load_config_and_format_mistakes(text, &[]),
    );
}

/// If a secret or certificate file looks wrong and only one outside system needs it, it causes just a note. The
/// connections to the other systems then keep working.
#[test]
fn a_secret_or_an_authority_that_looks_wrong_keeps_nothing_else_from_starting() {
    let files = [
        ("token", "Bearer abc\n"),
        ("quoted", "\"abc\"\n"),
        ("word", "a\u{200b}b\n"),
        ("der.pem", "0\u{1}\u{2}"),
        ("gitlab.yaml", include_str!("../../assets/tickets/gitlab.yaml")),
    ];
    let good = "name: lab\n\
        bmc: {nodes: {pve1: {redfish: 'https://192.0.2.21', user: a, password_file: gitlab, ca_file: ca.pem}}}\n\
        alertmanager: {urls: ['http://127.0.0.1:9093'], token_file: gitlab}\n\
        notify: {channels: {ops: {webhook: 'http://127.0.0.1:1/', ca_file: ca.pem}}}\n\
        tickets: {kind: http, url: 'https://192.0.2.5', template: gitlab.yaml, values: {project: ops}, secret_files: {token: gitlab}}\n";
    let files: Vec<(&str, &str)> = files.into_iter().chain([("gitlab", "abc")]).collect();
    assert_each_edit_causes_one_mistake(
        good,
        &[
            (
                "file: gitlab}\nn",
                "file: token}\nn",
                "token holds a header; write the token alone; it is sent as it stands",
            ),
            ("file: gitlab}\nn", "file: quoted}\nn", "quoted holds it in quotes"),
            ("file: gitlab,", "file: word,", "word holds an invisible character at column 2"),
            ("{token: gitlab}", "{token: word}", "word holds an invisible character at column 2"),
            ("ca_file: ca.pem}}}\na", "ca_file: der.pem}}}\na", "until then no certificate is trusted there"),
            ("ca_file: ca.pem}}}\nt", "ca_file: der.pem}}}\nt", "until then no certificate is trusted there"),
        ],
        |text| load_config_and_format_notes(text, &files),
    );
    // A template may use a whole header as its secret.
    assert_eq!(load_config_and_format_notes(&good.replace("{token: gitlab}", "{token: token}"), &files), "");
}

#[test]
fn lookalike_spaces_and_quotes_are_reported_with_their_position() {
    let good = "mode: observe\nself: {outside: true}\nname: lab\n";
    assert_each_edit_causes_one_mistake(
        good,
        &[
            ("mode: ", "mode:\u{a0}", "1:6: there is a no-break space here; write an ordinary one"),
            ("self: {", "self:\u{a0}{", "2:6: there is a no-break space here"),
            ("mode: observe", "```yaml\nmode: observe", "1:1: this line is Markdown; take it out"),
            ("self: {outside: true}", "self:\n\toutside: true", "3:1: there is a tab here; YAML needs spaces"),
        ],
        |text| load_config_and_format_mistakes(text, &[]),
    );
    // If an invisible character can simply be removed from a value, the cleaned value is used and a note is added.
    assert_each_edit_causes_one_mistake(
        good,
        &[
            (
                "self: {",
                "self: {\u{a0}",
                "2:8: \"\\u{a0}outside\": there is a no-break space here; write an ordinary one",
            ),
            ("name: lab", "name: lab\u{a0}", "3:7: \"lab\\u{a0}\": there is a no-break space here"),
            (
                "name: lab",
                "name: l\u{200b}ab",
                "3:7: \"l\\u{200b}ab\": there is an invisible character here (U+200B); take it out",
            ),
            ("name: lab", "name: “lab”", "3:7: “lab” is in curly quotes; write \"lab\""),
        ],
        |text| load_config_and_format_notes(text, &[]),
    );
    for name in ["lab\u{a0}", "l\u{200b}ab", "“lab”"] {
        let config =
            load_config_with_files(&good.replace("lab", name), &[]).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        assert_eq!(config.cluster.as_deref(), Some("lab"));
    }
    assert_eq!(load_config_and_format_notes(&good.replace("lab", "“a” and “b”"), &[]), "", "they belong to the text");
}

/// Loads a policy directory with these files. Returns the number of policies and the mistakes.
fn policy_count_and_mistakes(files: &[(&str, &[u8])]) -> (usize, Mistakes) {
    let dir = tempfile::tempdir().expect("a directory");
    for (name, bytes) in files {
        fs::write(dir.path().join(name), bytes).expect("writable");
    }
    let mut mistakes = Mistakes::default();
    let policies = policy::load_policies(Some(dir.path()), &mut mistakes);
    (policies.len(), mistakes)
}

#[test]
fn a_policy_skipped_for_its_file_name_is_noted() {
    let manual = include_bytes!("../../../policies/manual.yaml").as_slice();
    for name in ["fan.yml", "fan.YAML", "fan.yaml.txt", "fan.test.yml", "nights.calendar.yml"] {
        let (policies, mut mistakes) = policy_count_and_mistakes(&[("manual.yaml", manual), (name, b"policy: fan\n")]);
        assert!(policies == 1 && mistakes.is_empty(), "the others are in force: {mistakes}");
        let stem = name.trim_end_matches(".txt").rsplit_once('.').expect("an ending").0;
        let expected = format!("{name} is not read; call it {stem}.yaml");
        let notes = mistakes.take_notes();
        assert!(notes.len() == 1 && notes[0].text.contains(&expected), "{notes:?}\n{expected}");
    }
    let (policies, mistakes) =
        policy_count_and_mistakes(&[("manual.yaml", manual), ("README.txt", b""), (".fan.yml", b"")]);
    assert!(policies == 1 && mistakes.is_empty(), "{mistakes}");
}

#[test]
fn a_text_that_yaml_takes_for_something_else_needs_quotes() {
    let fan = include_str!("../../../policies/fan.yaml");
    let title = fan.lines().find(|line| line.trim_start().starts_with("title:")).expect("it has one");
    let step = fan.lines().find(|line| line.trim_start().starts_with("- ")).expect("it has a checklist");
    let place = |line: &str| fan.lines().position(|other| other == line).expect("its own") + 1;
    for (from, to, column) in [
        (title, "  title: {{ node }}: {{ component }} failing", 10),
        (title, "  title: {{ node }}", 11),
        (title, "  title: fan: {{ component }}", 10),
        (step, "    - [ ] clean the fan", 7),
    ] {
        let mut mistakes = Mistakes::for_file("fan.yaml");
        policy::parse_policy(&fan.replacen(from, to, 1), &mut mistakes);
        let said = mistakes.to_string();
        let at = format!("fan.yaml:{}:{column}: ", place(from));
        assert!(said.starts_with(&at) && said.contains("in quotes") && said.lines().count() == 1, "{to}\n{said}");
    }
}

#[test]
fn a_line_that_ends_at_a_number_sign_is_noted() {
    let fan = include_str!("../../../policies/fan.yaml");
    let step = fan.lines().find(|line| line.trim_start().starts_with("- ")).expect("it has a checklist");
    let notes = |line: &str| {
        let mut mistakes = Mistakes::for_file("fan.yaml");
        policy::parse_policy(&fan.replacen(step, line, 1), &mut mistakes).unwrap_or_else(|| panic!("{mistakes}"));
        mistakes.take_notes().iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
    };
    let said = notes("    - clean fan #3 and its duct");
    let expected = "work_order.checklist.0 ends at #; put the line in quotes if that belongs to it";
    assert!(said.contains(expected), "{said}");
    assert_eq!(notes("    - clean the fan # every time"), "");
    assert_eq!(notes("    - 'clean fan #3 and its duct'"), "");
}

#[test]
fn invalid_utf8_is_reported_at_its_first_byte() {
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join("pitlane.yaml");
    let said = |bytes: &[u8]| {
        fs::write(&file, bytes).expect("writable");
        load_cluster_config(&file)
            .map(|config| config_hints_for_cluster(&config))
            .expect_err("it is no UTF-8")
            .to_string()
    };
    let latin = said(b"# caf\xe9\nmode: observe\n");
    assert!(latin.ends_with("pitlane.yaml:1:6: this is not UTF-8; save the file as UTF-8"), "{latin}");
    let (_, mistakes) = policy_count_and_mistakes(&[("fan.yaml", b"policy: fan\n# gepr\xfcft\n")]);
    assert!(mistakes.to_string().contains("fan.yaml:2:7: this is not UTF-8"), "{mistakes}");
    let fan = include_str!("../../../policies/fan.yaml").replace("mode: approve", "mode: approve, when: nights");
    let nights = b"calendar: nights\nzone: UTC\nopen: []  # \xfc\n".as_slice();
    let (_, mistakes) = policy_count_and_mistakes(&[("fan.yaml", fan.as_bytes()), ("nights.calendar.yaml", nights)]);
    let told = mistakes.to_string();
    assert!(told.lines().count() == 1 && told.contains("nights.calendar.yaml:3:13: this is not UTF-8"), "{told}");
}

#[test]
fn a_boolean_may_be_written_as_ansible_and_python_write_it() {
    for (written, expected) in [("True", Some(true)), ("TRUE", Some(true)), ("False", Some(false)), ("tRUE", None)] {
        let mut mistakes = Mistakes::default();
        let text = format!("monitor: {{proxmox: {written}}}\n");
        let read = crate::parse_document::<crate::ConfigFile>(&text, &mut mistakes).filter(|_| mistakes.is_empty());
        assert_eq!(read.and_then(|document| document.json["monitor"]["proxmox"].as_bool()), expected, "{written}");
    }
}
