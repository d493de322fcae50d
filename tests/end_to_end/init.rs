//! Tests `pitlane init`: the printed script runs on a member, its output is passed back, and each node gets a verdict.
//! Proxmox's programs exist only on a Proxmox node, so stubs that log their calls replace them.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use pitlane::model::ids::NodeName;

use super::lab::write_script;
use super::site::{TestSite, small_cluster};

const PVEUM_STUB: &str = include_str!("pages/bin/pveum");
const PVESH_STUB: &str = r#"#!/bin/sh
echo "[{\"type\":\"cluster\",\"name\":\"lab\"},{\"type\":\"node\",\"name\":\"$(uname -n)\",\"ip\":\"127.0.0.1\"}]"
"#;

/// Creates the files that the init script reads on a member, and stubs of the programs that it calls.
pub fn create_member_root(root: &Path, authority: &str) {
    for dir in ["bin", "etc/pve/priv", "etc/ssh", "usr/local/sbin"] {
        fs::create_dir_all(root.join(dir)).expect("ours");
    }
    let files = [
        ("etc/pve/pve-root-ca.pem", authority),
        ("etc/pve/priv/authorized_keys", "ssh-rsa AAAA root@pve1"),
        ("etc/ssh/ssh_host_ed25519_key.pub", "ssh-ed25519 AAAAHOST root@pve1\n"),
        ("bin/pveum", PVEUM_STUB),
        ("bin/pvesh", PVESH_STUB),
        ("bin/hostname", "#!/bin/sh\necho Berlin.example.org\n"),
    ];
    for (name, text) in files {
        fs::write(root.join(name), text).expect("ours");
    }
    for program in ["bin/pveum", "bin/pvesh", "bin/hostname"] {
        fs::set_permissions(root.join(program), PermissionsExt::from_mode(0o755)).expect("ours");
    }
}

/// A site whose folder `member` has the files of a member.
pub async fn create_site_with_member() -> TestSite {
    let mut world = small_cluster(1);
    // SSH connections to this address fail at once.
    world.nodes.values_mut().for_each(|node| node.address = "127.0.0.9".to_owned());

    let site = TestSite::new(world, 1.0).await;
    create_member_root(&site.path("member"), &site.api.ca_pem);
    site
}

/// Runs the script on the member at `root`, and returns its standard output.
pub fn run_on_member(root: &Path, script: &str) -> String {
    String::from_utf8(run_script(root, script).stdout).expect("text")
}

fn script_command(root: &Path, script: &str) -> Command {
    let path = format!("{}:{}", root.join("bin").display(), std::env::var("PATH").expect("a path"));
    let mut shell = Command::new("sh");
    shell.args(["-c", script]).env("PATH", path).env("PITLANE_INIT_ROOT", root);
    shell
}

pub fn run_script(root: &Path, script: &str) -> Output {
    let out = script_command(root, script).output().expect("a shell");
    assert!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
    out
}

pub async fn run_pitlane_init(site: &TestSite, args: &[&str]) -> (Option<i32>, String, String) {
    let mut command = tokio::process::Command::new("sh");
    // Hardened hosts give root this umask.
    command.args(["-c", r#"umask 077 && exec "$0" "$@""#, env!("CARGO_BIN_EXE_pitlane")]);
    command.args(["--config", "new/pitlane.yaml", "init"]).args(args);
    // If a test wrote this file, it replaces the system's certificate authorities.
    command.env("SSL_CERT_FILE", site.path("system.pem")).env_remove("SSL_CERT_DIR");
    let out = command.current_dir(site.path("")).env("HOME", site.path("")).output().await.expect("it starts");
    let text = |bytes| String::from_utf8(bytes).expect("text");
    (out.status.code(), text(out.stdout), text(out.stderr))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn one_script_and_its_answer_lead_to_a_verdict_for_each_node() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    let endpoint = site.api.endpoints[&NodeName::from("pve1")].clone();
    let init = async |args: &[&str]| run_pitlane_init(&site, &[&["--endpoint", &endpoint], args].concat()).await;
    // An earlier attempt was killed while it generated the SSH key.
    site.write_file("new/secrets/hand", "half a key");
    let (code, script, err) = init(&["--print"]).await;
    assert_eq!(code, Some(0), "{err}");

    // A truncated answer writes nothing, and running the same script again succeeds.
    let cut = run_on_member(&root, &script);
    site.write_file("answer", &cut[..cut.len() / 2]);
    let (code, _, err) = init(&["--answer", "answer"]).await;
    assert!(code == Some(2) && err.contains("is incomplete"), "{err}");
    site.write_file("answer", &run_on_member(&root, &script));
    let (code, _, err) = init(&["--answer", "answer", "--runs-on", "pve9"]).await;
    assert!(code == Some(2) && err.contains("--runs-on: write outside"), "{err}");
    let (code, out, err) = init(&["--answer", "answer", "--runs-on", "pve3"]).await;
    assert_eq!(code, Some(0), "{out}{err}");
    for node in ["pve1", "pve2", "pve3"] {
        assert!(out.lines().any(|line| line.starts_with(node)), "{out}{err}");
    }

    // The member must have the helper and exactly one pitlane key, restricted to running it.
    let keys = fs::read_to_string(root.join("etc/pve/priv/authorized_keys")).expect("there");
    let lines: Vec<&str> = keys.lines().collect();
    assert!(
        matches!(lines.as_slice(), ["ssh-rsa AAAA root@pve1", ours] if ours.starts_with("restrict,command=")),
        "{keys}"
    );
    let helper = fs::metadata(root.join("usr/local/sbin/pitlane-hand")).expect("installed");
    assert_eq!(helper.permissions().mode() & 0o777, 0o755);
    let asked = fs::read_to_string(root.join("asked")).expect("there");
    assert_eq!(asked.lines().filter(|line| line.starts_with("user add")).count(), 1, "{asked}");

    // The generated configuration must be valid, and other users must not be able to read the secrets.
    let check = Command::new(env!("CARGO_BIN_EXE_pitlane"))
        .args(["--config", "new/pitlane.yaml", "config", "check"])
        .current_dir(site.path(""))
        .output()
        .expect("it starts");
    assert!(check.status.success(), "{}", String::from_utf8_lossy(&check.stdout));
    for secret in ["new/secrets/proxmox", "new/secrets/hand", "new/tokens.yaml", ".pitlane-token"] {
        let mode = fs::metadata(site.path(secret)).expect(secret).permissions().mode();
        assert_eq!(mode & 0o077, 0, "{secret}");
    }
    let policies = fs::metadata(site.path("new/policies")).expect("written");
    assert_eq!(policies.permissions().mode() & 0o777, 0o755, "the service's user must be able to read them");

    // Running init again keeps the token, a privilege that was added, and a configuration that may have been edited.
    site.write_file("member/role.PitlaneDrain", "VM.Audit,VM.Backup\n");
    let (_, again, _) = init(&["--print"]).await;
    assert!(again.contains("\nTOKEN=\n"), "{}", &again[..2_000]);
    site.write_file("answer", &run_on_member(&root, &again));
    let (code, _, err) = init(&["--answer", "answer"]).await;
    assert!(code == Some(0) && err.contains("is unchanged.") && !site.path("new/pitlane.yaml.new").exists(), "{err}");
    let file = fs::read_to_string(site.path("new/pitlane.yaml")).expect("there");
    assert!(file.contains("\nself: {node: pve3}\n"), "{file}");
    assert!(file.contains("\nmapping: {domains: [\"berlin.example.org\"]}\n"), "{file}");
    let role = fs::read_to_string(root.join("role.PitlaneDrain")).expect("there");
    assert!(["VM.Backup", "Pool.Audit", "VM.Migrate"].iter().all(|one| role.contains(one)), "{role}");
    site.write_file("new/pitlane.yaml", &file.replace("\nmapping:", "\n# mapping:"));
    let (_, _, err) = init(&["--answer", "answer"]).await;
    assert!(err.contains("It differs in mapping.domains."), "{err}");
    fs::remove_file(site.path("new/pitlane.yaml.new")).expect("it was offered");
    site.write_file("new/pitlane.yaml", &format!("# Ours.\n{file}"));
    let (code, _, err) = init(&["--answer", "answer"]).await;
    assert!(code == Some(0) && !site.path("new/pitlane.yaml.new").exists(), "{err}");
    site.write_file("new/pitlane.yaml", &file.replace("127.0.0.9", "127.0.0.8"));
    let (code, _, err) = init(&["--answer", "answer"]).await;
    assert!(
        code == Some(0) && err.contains("stays in force, in mode observe") && err.contains("It differs in hand."),
        "{err}"
    );

    // After `--undo`, nothing of pitlane is left on the member, and everything else is unchanged.
    let (_, undo, _) = run_pitlane_init(&site, &["--undo", "--print"]).await;
    for _ in 0..2 {
        site.write_file("answer", &run_on_member(&root, &undo));
    }
    let (code, _, err) = run_pitlane_init(&site, &["--undo", "--answer", "answer"]).await;
    assert_eq!(code, Some(0), "{err}");
    let left: Vec<String> = fs::read_dir(&root)
        .expect("there")
        .map(|entry| entry.expect("there").file_name().to_string_lossy().into_owned())
        .filter(|name| name.contains('.'))
        .collect();
    assert_eq!(left, Vec::<String>::new());
    assert_eq!(
        fs::read_to_string(root.join("etc/pve/priv/authorized_keys")).expect("there"),
        "ssh-rsa AAAA root@pve1\n"
    );
    assert!(!root.join("usr/local/sbin/pitlane-hand").exists());
    assert!(site.path("new/pitlane.yaml").exists() && !site.path("new/secrets/proxmox").exists());

    // Running init after the undo creates a new token.
    let (_, script, _) = init(&["--print"]).await;
    site.write_file("answer", &run_on_member(&root, &script));
    let (code, out, err) = init(&["--answer", "answer"]).await;
    assert!(code == Some(0) && out.contains("pve1"), "{out}{err}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_script_waits_for_one_that_an_interrupted_init_has_left_running() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    for (words, last_line) in [(&["--print"][..], "the script has finished"), (&["--undo", "--print"], "all is ")] {
        site.write_file("member/asked", "");
        let earlier_script = fs::File::open(root.join("usr/local/sbin")).expect("ours");
        earlier_script.lock().expect("nobody holds it");
        let script = run_pitlane_init(&site, words).await.1;
        let mut shell =
            script_command(&root, &script).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("sh");
        let mut messages = BufReader::new(shell.stderr.take().expect("piped")).lines().map(|line| line.expect("text"));
        assert_eq!(messages.next().as_deref(), Some("pitlane: waiting for an earlier pitlane init on this node"));
        assert_eq!(fs::read_to_string(root.join("asked")).expect("there"), "");

        earlier_script.unlock().expect("we hold it");
        assert!(messages.last().is_some_and(|line| line.starts_with(&format!("pitlane: {last_line}"))));
        assert!(shell.wait().expect("it ends").success());
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_failed_command_of_proxmox_does_not_exit_like_a_failed_login() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    write_script(&root.join("bin/pveum"), "echo 'cluster not ready - no quorum?' >&2; exit 255");
    let script = run_pitlane_init(&site, &["--print"]).await.1;
    assert_eq!(script_command(&root, &script).output().expect("sh").status.code(), Some(1));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_maintenance_privilege_is_granted_only_on_request() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    run_on_member(&root, &run_pitlane_init(&site, &["--print"]).await.1);
    assert!(!root.join("role.PitlaneMaintenance").exists());

    let (_, script, _) = run_pitlane_init(&site, &["--print", "--maintenance-api"]).await;
    site.write_file("answer", &run_on_member(&root, &script));
    let asked = fs::read_to_string(root.join("asked")).expect("there");
    assert!(asked.contains("acl modify / --users pitlane@pve --roles PitlaneMaintenance --propagate 0"), "{asked}");
    let endpoint = &site.api.endpoints[&NodeName::from("pve1")];
    let (code, _, err) = run_pitlane_init(&site, &["--endpoint", endpoint, "--answer", "answer"]).await;
    let file = fs::read_to_string(site.path("new/pitlane.yaml")).expect(&err);
    assert!(code == Some(0) && file.contains("\n  maintenance_api: true"), "{file}{err}");

    run_on_member(&root, &run_pitlane_init(&site, &["--undo", "--print"]).await.1);
    assert!(!root.join("role.PitlaneMaintenance").exists());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_new_token_follows_the_datacenters_token_policy() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    let with_options = r#"[ "$2" != /cluster/options ] || exec cat "$PITLANE_INIT_ROOT/options""#;
    site.write_file("member/bin/pvesh", &PVESH_STUB.replacen('\n', &format!("\n{with_options}\n"), 1));
    fs::set_permissions(root.join("bin/pvesh"), PermissionsExt::from_mode(0o755)).expect("ours");
    let (_, script, _) = run_pitlane_init(&site, &["--print"]).await;
    for (options, full_days, is_separated) in [
        ("{}", None, false),
        (r#"{"token-policy":{"max-lifetime":2592000,"require-expiry":1}}"#, Some(29), false),
        (r#"{"token-policy":"require-expiry=1,require-privilege-separation=1"}"#, Some(364), true),
    ] {
        site.write_file("member/options", options);
        site.write_file("member/asked", "");
        run_on_member(&root, &script);
        let asked = fs::read_to_string(root.join("asked")).expect("there");
        let ends = asked.split_once("--expire ").and_then(|(_, rest)| rest.split(' ').next()?.parse::<i64>().ok());
        let days = ends.map(|ends| (ends - pitlane::model::time::Time::now().as_second() - 1) / 86_400);
        assert_eq!(days, full_days, "{asked}");
        assert_eq!(asked.contains("--privsep 1"), is_separated, "{asked}");
        assert_eq!(asked.contains("/vms --tokens pitlane@pve!ctl --roles PitlaneDrain"), is_separated, "{asked}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_stored_token_is_deleted_only_if_proxmox_rejects_it() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    let endpoint = site.api.endpoints[&NodeName::from("pve1")].clone();
    let init = async |args: &[&str]| run_pitlane_init(&site, &[&["--endpoint", &endpoint], args].concat()).await;
    // With a stored token, the script creates no new one.
    site.write_file("new/secrets/proxmox", "malformed\n");
    let (_, script, _) = init(&["--print"]).await;
    site.write_file("answer", &run_on_member(&root, &script));

    let (code, _, err) = init(&["--answer", "answer"]).await;
    assert!(code == Some(2) && err.contains("holds no API token"), "{err}");
    assert!(site.path("new/secrets/proxmox").exists());

    site.write_file("new/secrets/proxmox", "pitlane@pve!deleted=11111111-2222-3333-4444-555555555555\n");
    let (code, _, err) = init(&["--answer", "answer"]).await;
    assert!(code == Some(4) && err.contains("was removed"), "{err}");
    assert!(!site.path("new/secrets/proxmox").exists());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_script_warns_where_a_ceph_key_can_do_more_than_its_rights_say() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    site.write_file("member/etc/pve/ceph.conf", "[global]\n");
    let (_, script, _) = run_pitlane_init(&site, &["--print"]).await;
    let stderr = String::from_utf8(run_script(&root, &script).stderr).expect("text");
    assert!(
        stderr.contains("the script has finished") && !stderr.contains("Ceph"),
        "a first init makes no key: {stderr}"
    );

    site.write_file("new/pitlane.yaml", "ceph: {client: {keyring: secrets/ceph.client.pitlane.keyring}}\n");
    let (_, script, _) = run_pitlane_init(&site, &["--print"]).await;
    for (versions, warned) in [
        ("18.2.7", Some("18.2.7")),
        ("19.2.5 19.2.6 20.2.3", Some("19.2.5 and 20.2.3")),
        ("19.2.10 20.2.4 21.1.0", None),
    ] {
        site.write_file(
            "member/bin/ceph",
            &format!("#!/bin/sh\nprintf '\"ceph version %s (6b0e)\": 3\\n' {versions}\n"),
        );
        fs::set_permissions(root.join("bin/ceph"), PermissionsExt::from_mode(0o755)).expect("ours");
        let stderr = String::from_utf8(run_script(&root, &script).stderr).expect("text");
        let named = stderr.split_once("WARNING: in Ceph ").and_then(|(_, rest)| rest.split(" any key").next());
        assert_eq!(named, warned, "{stderr}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn certificates_are_pinned_with_a_warning_unless_the_system_vouches_for_them() {
    let mut world = small_cluster(1);
    world.nodes.values_mut().for_each(|node| node.address = "127.0.0.9".to_owned());
    let site = TestSite::new(world, 1.0).await;
    let mut members = String::new();
    let mut pins = String::new();
    let mut urls = String::new();
    for (node, url) in &site.api.endpoints {
        members += &format!("{node} 127.0.0.9\n");
        pins += &format!("{node} {}\n", site.api.fingerprints[node]);
        urls += &format!("{node} {url}\n");
    }
    let token = "--- proxmox\npitlane@pve!ctl=secret\n";
    let answer = |urls: &str| format!("{token}--- members\n{members}--- fingerprints\n{pins}--- urls\n{urls}--- end\n");
    let config = || fs::read_to_string(site.path("new/pitlane.yaml")).expect("it was written");
    let url = |node: &str| site.api.endpoints[&NodeName::from(node)].as_str();

    site.write_file("system.pem", "");
    site.write_file("answer", &answer(&urls));
    let (code, _, err) = run_pitlane_init(&site, &["--answer", "answer", "--endpoint", url("pve1")]).await;
    assert!(code == Some(0) && err.contains("WARNING: the pinned certificate of pve1 expires on "), "{err}");
    assert!(config().contains("  fingerprints:"), "{}", config());
    fs::remove_file(site.path("new/pitlane.yaml")).expect("ours");

    // A URL that leads to the wrong member is not written.
    site.write_file("system.pem", &site.api.ca_pem);
    site.write_file("answer", &answer(&urls.replace(url("pve3"), url("pve2"))));
    let (code, _, err) = run_pitlane_init(&site, &["--answer", "answer", "--endpoint", url("pve1")]).await;
    assert!(code == Some(0) && err.contains("pve2 answers there, and not pve3"), "{err}");
    assert!(!config().contains("{node: pve3, url"), "{}", config());
    fs::remove_file(site.path("new/pitlane.yaml")).expect("ours");

    site.write_file("answer", &answer(&urls));
    let (code, out, err) = run_pitlane_init(&site, &["--answer", "answer", "--endpoint", url("pve1")]).await;
    assert!(code == Some(0) && out.contains("pve3") && !err.contains("pinned"), "{out}{err}");
    assert!(!config().contains("fingerprints") && config().contains(url("pve3")), "{}", config());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_script_finds_the_members_name_in_its_certificate() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    let (_, script, _) = run_pitlane_init(&site, &["--print"]).await;
    let node = fs::read_to_string("/proc/sys/kernel/hostname").expect("Linux").trim().to_owned();
    let own = format!("{node}.example.org");
    for (names, expected) in [
        (&["cluster.example.org", &own][..], own.as_str()),
        (&["*.example.org"], &own),
        (&["rack7.example.org"], "rack7.example.org"),
    ] {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        let certificate = rcgen::generate_simple_self_signed(names).expect("made").cert.pem();
        site.write_file(&format!("member/etc/pve/nodes/{node}/pveproxy-ssl.pem"), &certificate);
        let answer = run_on_member(&root, &script);
        assert!(answer.contains(&format!("--- urls\n{node} https://{expected}:8006\n")), "{answer}");
    }
}
