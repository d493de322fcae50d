//! Runs the real program on the examples in the documentation, so that what an operator copies works.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use super::run_pitlane;

/// The document's YAML block whose first line is the comment `# {title}`.
fn yaml_example(document: &str, title: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs").join(document);
    let text = fs::read_to_string(&path).expect("the document");
    let start = text.find(&format!("```yaml\n# {title}\n")).unwrap_or_else(|| panic!("{document} shows no {title}"));
    let block = &text[start + "```yaml\n".len()..];
    block[..block.find("\n```").expect("the block ends")].to_owned() + "\n"
}

/// Writes a file with mode 0600, creating its directory.
fn write_private_file(dir: &Path, name: &str, text: &str) {
    let path = dir.join(name);
    fs::create_dir_all(path.parent().expect("below the directory")).expect("writable");
    fs::write(&path, text).expect("writable");
    fs::set_permissions(path, PermissionsExt::from_mode(0o600)).expect("ours");
}

#[test]
fn the_configuration_of_the_manual_is_good_and_leaves_nothing_out() {
    let dir = tempfile::tempdir().expect("a directory");
    let put = |name: &str, text: &str| write_private_file(dir.path(), name, text);
    // The systemd unit creates `/run/pitlane`, which does not exist here, so move the kill file.
    let switch = ("# kill_file: /run/pitlane/stop", "kill_file: stop              ");
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/assets/pitlane.example.yaml");
    let config = fs::read_to_string(example).expect("the example");
    assert!(config.contains(switch.0), "the manual names the kill file");
    put("pitlane.yaml", &config.replace(switch.0, switch.1));
    put("tokens.yaml", &yaml_example("reference/permissions.md", "pitlane tokens"));
    put("secrets/proxmox", "pitlane@pve!ctl=00000000-0000-0000-0000-000000000000\n");
    for name in ["secrets/ceph.client.pitlane.keyring", "known_hosts"] {
        put(name, "");
    }
    put("secrets/hand", super::SSH_KEY);
    let authority = rcgen::generate_simple_self_signed(["pve1".to_owned()]).expect("made");
    put("pve-root-ca.pem", &authority.cert.pem());
    for name in ["fan.yaml", "manual.yaml"] {
        let shipped = Path::new(env!("CARGO_MANIFEST_DIR")).join("policies").join(name);
        put(&format!("policies/{name}"), &fs::read_to_string(shipped).expect("shipped"));
    }
    let (code, out, err) = run_pitlane(dir.path(), &["config", "check", "--config", "pitlane.yaml"]);
    assert_eq!(code, 0, "{out}{err}");
    assert!(!out.contains("Note:"), "something is missing in the manual:\n{out}");
}

#[test]
fn the_fleet_example_is_valid_and_a_key_in_the_wrong_file_is_reported() {
    let dir = tempfile::tempdir().expect("a directory");
    let put = |name: &str, text: &str| write_private_file(dir.path(), name, text);
    put("pitlane.yaml", &yaml_example("reference/multi-cluster.md", "pitlane fleet"));
    put("tokens.yaml", &yaml_example("reference/permissions.md", "pitlane tokens"));
    put("clusters/token", "pitlane@pve!ctl=00000000-0000-0000-0000-000000000000\n");
    let cluster = |host: u8, more: &str| {
        format!(
            "{more}proxmox: {{token_file: token, endpoints: [{{node: pve1, url: \"https://192.0.2.{host}:8006\"}}]}}\n"
        )
    };
    put("clusters/berlin.yaml", &cluster(11, ""));
    put("clusters/paris.yaml", &cluster(21, "mode: approve\n"));
    let check = ["config", "check", "--config", "pitlane.yaml"];
    let (code, out, err) = run_pitlane(dir.path(), &check);
    assert_eq!(code, 0, "{out}{err}");
    assert!(out.contains("2 clusters") && out.contains("paris: mode approve"), "{out}");
    put("clusters/paris.yaml", &cluster(21, "state: elsewhere\n"));
    let (code, out, _) = run_pitlane(dir.path(), &check);
    assert!(code == 2 && out.contains("clusters/paris.yaml:1:") && out.contains("fleet's file"), "{code} {out}");
}

/// Appends `--help` to each command, so that the program parses it without executing it.
#[test]
fn every_command_that_a_page_names_exists() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut checked = 0;
    let mut paths = ["docs", "src/decide", "tests/end_to_end", "tests/frontends"].map(|path| root.join(path)).to_vec();
    while let Some(page) = paths.pop() {
        if page.is_dir() {
            paths.extend(fs::read_dir(&page).expect("a folder").map(|entry| entry.expect("an entry").path()));
        }
        let text = match page.extension() {
            Some(ending) if ending == "md" => fs::read_to_string(&page).expect("text"),
            _ => continue,
        };
        for shown in text.split('`').filter(|shown| shown.starts_with("pitlane ") && !shown.contains("COMMAND")) {
            let command = shown.split(['>', '<', '|']).next().unwrap_or_default().replace(['[', ']'], "");
            // A quoted argument is one word.
            let parts = command.split('"').enumerate();
            let words =
                parts.flat_map(|(n, part)| if n % 2 == 0 { part.split_whitespace().collect() } else { vec![part] });
            let mut words: Vec<&str> = words.skip(1).collect();
            if words.first() != Some(&"help") {
                words.push("--help");
            }
            let (code, _, err) = run_pitlane(Path::new("/"), &words);
            assert_eq!(code, 0, "{}: `{shown}`: {err}", page.display());
            checked += 1;
        }
    }
    assert!(checked > 50, "only {checked} commands");
}

#[test]
fn the_policy_of_the_manual_passes_its_own_tests() {
    let dir = tempfile::tempdir().expect("a directory");
    for name in ["gpu.yaml", "gpu.test.yaml"] {
        let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/assets/examples").join(name);
        fs::copy(example, dir.path().join(name)).expect("shipped");
    }
    let (code, out, err) = run_pitlane(dir.path(), &["policy", "test", "."]);
    assert_eq!(code, 0, "{out}{err}");
    assert!(out.contains("4 of 4 tests passed."), "{out}");
}
