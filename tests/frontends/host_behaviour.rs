//! Tests how the program behaves on its host: health probes, a full disk, pipes and terminals.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use super::test_service::{TestService, create_config_dir, wait_until};
use super::{interactive_command, run_pitlane};

#[test]
fn without_any_peer_it_lives_is_not_ready_and_says_why() {
    let service = TestService::start("");
    assert!(service.get_without_token("/livez").starts_with("HTTP/1.1 200"));
    wait_until("it has looked", || {
        service.get_without_token("/readyz").contains("the cluster cannot be read (unreachable)")
    });
    assert!(service.get_without_token("/readyz").starts_with("HTTP/1.1 503"));
    wait_until("it says so once in the log", || service.log_text().contains("the cluster cannot be read"));
}

#[test]
fn the_log_format_follows_the_flag_or_variable() {
    for (flag, variable) in [(&["--log-format", "json"][..], None), (&[], Some("json"))] {
        let mut program = interactive_command();
        program.args(flag);
        if let Some(format) = variable {
            program.env("PITLANE_LOG_FORMAT", format);
        }
        let service = TestService::start_with_command(create_config_dir(""), program);
        wait_until("a line is logged", || !service.log_text().is_empty());
        let log = service.log_text();
        let line: serde_json::Value = serde_json::from_str(log.lines().next().expect("a line")).expect("JSON");
        assert!(line["level"].is_string(), "{log}");
    }
}

#[test]
fn a_full_disk_is_reported_and_survived() {
    let dir = create_config_dir("");
    // Simulate a full disk with a file size limit. The shell ignores SIGXFSZ, because a really full disk sends no
    // signal.
    let mut shell = Command::new("bash");
    let pitlane = assert_cmd::cargo::cargo_bin("pitlane");
    shell.args(["-c", "trap '' XFSZ; ulimit -S -f 400; exec \"$0\" \"$@\""]).arg(pitlane);
    let service = TestService::start_with_command(dir, shell);
    // Submit notes of about 4000 bytes until the store is full. Each also adds a reply and a journal entry.
    let note = serde_json::json!({"ask": "note", "case": 1, "text": "x".repeat(3_900)}).to_string();
    let mut said = String::new();
    wait_until("the disk is full", || {
        said = service.http_post("/api/v1/requests", "operate", &note);
        !said.starts_with("HTTP/1.1 202")
    });
    assert!(
        said.starts_with("HTTP/1.1 503") && said.contains("Nothing is started that cannot be recorded"),
        "nothing is lost in silence: {said}"
    );
    assert!(service.get_without_token("/livez").starts_with("HTTP/1.1 200"), "it lives");

    // Lift the limit: the same process must recover and process the earlier requests. The end-to-end tests check the
    // status and log on a really full disk.
    service.set_resource_limit("--fsize=unlimited");
    wait_until("the loop turns again", || {
        let (_, out, _) = service.run_cli("read", &["status"]);
        out.contains("last poll") && !out.contains("The last poll failed")
    });
    wait_until("requests are taken again", || {
        service.http_post("/api/v1/requests", "operate", &note).starts_with("HTTP/1.1 202")
    });
}

#[test]
fn a_state_directory_that_others_can_look_into_is_refused_with_what_to_do() {
    let dir = create_config_dir("");
    fs::create_dir(dir.path().join("state")).expect("writable");
    fs::set_permissions(dir.path().join("state"), PermissionsExt::from_mode(0o755)).expect("chmod");
    let (code, _, err) = run_pitlane(dir.path(), &["run", "--config", "pitlane.yaml"]);
    assert!(code == 1 && err.contains("chmod 0700"), "{code} {err}");
}

/// As in `pitlane demo | head -1`: a reader that closes the pipe early is not an error.
#[test]
fn a_closed_pipe_ends_the_demo_quietly() {
    use std::io::{BufRead, BufReader, Read};
    for words in [&["demo", "--speed", "60"][..], &["--json", "demo", "--speed", "60"]] {
        let mut child = interactive_command()
            .args(words)
            .env_remove("PITLANE_LOG")
            .stdout(std::process::Stdio::piped())
            .stderr(std::process::Stdio::piped())
            .spawn()
            .expect("it starts");
        let mut first = String::new();
        let mut lines = BufReader::new(child.stdout.take().expect("piped"));
        lines.read_line(&mut first).expect("a line");
        let beginning = if words.contains(&"--json") { "A simulated cluster" } else { "the demo's clock, in " };
        assert!(first.contains(beginning), "{first}");
        drop(lines);
        let mut said = String::new();
        child.stderr.take().expect("piped").read_to_string(&mut said).expect("text");
        let ended = child.wait().expect("ours");
        assert!(ended.success() && said.is_empty(), "{ended}: {said}");
    }
}

/// The demo must work without system certificates, and must bypass a proxy that is set in the environment.
#[test]
fn the_demo_runs_without_authorities_and_past_a_proxy() {
    let mut demo = interactive_command();
    demo.args(["demo", "--speed", "60"]).env("SSL_CERT_FILE", "/dev/null").env("SSL_CERT_DIR", "/nowhere");
    for name in ["http_proxy", "HTTP_PROXY", "ALL_PROXY"] {
        demo.env(name, "http://127.0.0.1:1");
    }
    let ended = demo.output().expect("it starts");
    let out = String::from_utf8_lossy(&ended.stdout);
    let err = String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.success() && out.contains("No changes are left to undo"), "{out}{err}");
}

#[test]
fn a_closed_pipe_makes_no_command_panic() {
    for words in [&["completions", "bash"][..], &["policy", "schema"], &["policy", "list"], &["--help"]] {
        let mut child = interactive_command()
            .args(words)
            .stdout(std::process::Stdio::piped())
            .stderr(std::process::Stdio::piped())
            .spawn()
            .expect("it starts");
        // Close the pipe before the program writes anything.
        drop(child.stdout.take());
        let out = child.wait_with_output().expect("ours");
        let said = String::from_utf8_lossy(&out.stderr);
        assert!(out.status.code().is_some() && !said.contains("panicked"), "{words:?}: {} {said}", out.status);
    }
}

#[test]
fn a_terminal_gets_its_width_and_colours_and_a_pipe_plain_lines() {
    let service = TestService::start("");
    let check = |before: &str| {
        let pitlane = assert_cmd::cargo::cargo_bin("pitlane");
        let words = format!(
            "stty cols 80 rows 24; {before} {} --url {} --token-file read check pve1",
            pitlane.display(),
            service.url
        );
        let mut terminal = Command::new("script");
        terminal.args(["-qec", &words, "/dev/null"]).env("TERM", "xterm-256color").env_remove("NO_COLOR");
        let out = terminal.current_dir(service.dir.path()).output().expect("util-linux is there");
        String::from_utf8(out.stdout).expect("text")
    };
    let coloured = check("");
    assert!(coloured.contains("\u{1b}[31m"), "a no is red: {coloured}");
    let plain = check("NO_COLOR=1");
    assert!(!plain.contains('\u{1b}'), "{plain}");
    assert!(plain.lines().all(|line| line.chars().count() <= 80), "{plain}");
    assert!(plain.lines().count() <= 24, "it fits on one screen: {plain}");
    let (_, piped, _) = service.run_cli("read", &["check", "pve1"]);
    assert!(!piped.contains('\u{1b}') && piped.lines().any(|line| line.len() > 80), "{piped}");
}
