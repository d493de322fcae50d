//! `src/packaging/install`, and the user, directories and unit that `pitlane init` creates on its own host. Each test
//! has a machine of its own.

use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use super::pages::sandbox::run_in_sandbox;

const UNIT: &str = "/etc/systemd/system/pitlane.service";
const OFFER: &str = "Create them? [Y/n]";
/// No cluster is served, so `init` fails at this file, which it reads after the offer.
const INIT: &str = "pitlane init --answer /dev/null";

/// Returns the exit code and both outputs.
fn run_shell(line: &str) -> (Option<i32>, String) {
    let output = Command::new("sh").args(["-c", line]).stdin(Stdio::null()).output().expect("a shell");
    (output.status.code(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

fn run_successfully(line: &str) -> String {
    let (code, output) = run_shell(line);
    assert_eq!(code, Some(0), "{line}: {output}");
    output
}

/// Returns what the terminal showed until `init` failed at its empty file.
fn run_init_at_terminal(options: &str, answer: &str) -> String {
    let mut terminal = Command::new("script");
    terminal.args(["-qec", &format!("{INIT} {options}"), "/dev/null"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = terminal.spawn().expect("script, of util-linux");
    let mut keyboard = child.stdin.take().expect("piped");
    writeln!(keyboard, "{answer}").expect("it reads");

    let output = child.wait_with_output().expect("it started");
    let shown = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(shown.contains("incomplete"), "{shown}");
    shown
}

fn assert_host_is_unchanged() {
    assert!(!Path::new(UNIT).exists());
    assert_ne!(run_shell("id pitlane").0, Some(0));
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn only_a_yes_at_a_terminal_sets_the_host_up() {
    run_in_sandbox(async {
        run_successfully("src/packaging/install");

        assert!(!run_successfully("readelf --sections /usr/local/bin/pitlane").contains(".symtab"), "not stripped");

        assert!(!run_shell(&format!("echo y | {INIT}")).1.contains(OFFER));
        for options in ["--yes", "--json", "--config other/pitlane.yaml"] {
            assert!(!run_init_at_terminal(options, "y").contains(OFFER), "{options}");
        }
        assert!(run_init_at_terminal("", "n").contains(OFFER));
        assert_host_is_unchanged();

        assert!(run_init_at_terminal("", "").contains(OFFER));
        assert_eq!(fs::read_to_string(UNIT).expect("the unit"), include_str!("../../src/assets/pitlane.service"));
        // The runs above have left root's SSH key in `secrets`.
        let owners =
            run_successfully("stat -c '%U %a' /var/lib/pitlane /etc/pitlane/secrets /etc/pitlane/secrets/hand");
        assert_eq!(owners, "pitlane 700\npitlane 700\npitlane 600\n");
        assert!(!Path::new("/run/units/pitlane").exists(), "the service was started");

        assert!(!run_init_at_terminal("", "y").contains(OFFER));
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn an_existing_unit_user_or_owner_is_kept() {
    run_in_sandbox(async {
        run_successfully("src/packaging/install");

        run_successfully(&format!("mkdir -p /etc/systemd/system && echo mine >{UNIT}"));
        assert!(run_successfully("pitlane init --host-only").contains("Nothing was changed"));
        assert_eq!(fs::read_to_string(UNIT).expect("the unit"), "mine\n");
        fs::remove_file(UNIT).expect("our own machine");
        assert_host_is_unchanged();

        let user = run_successfully("useradd --home-dir /srv/mine pitlane && getent passwd pitlane");
        run_successfully("install -D -o nobody /dev/null /var/lib/pitlane/theirs && touch /var/lib/pitlane/ours");
        run_successfully("touch /etc/outside && ln -s /etc/outside /var/lib/pitlane/link");
        run_successfully("pitlane init --host-only");

        assert_eq!(run_successfully("getent passwd pitlane"), user);
        let owners = run_successfully("stat -c %U /var/lib/pitlane/ours /var/lib/pitlane/theirs /etc/outside");
        assert_eq!(owners, "pitlane\nnobody\nroot\n");
        assert!(Path::new(UNIT).exists());
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn no_unit_is_written_that_could_not_start() {
    run_in_sandbox(async {
        let assert_refused = |line: &str, expected_code: i32, reason: &str| {
            let (code, output) = run_shell(line);
            assert!(code == Some(expected_code) && output.contains(reason), "{line}: {code:?} {output}");
            assert_host_is_unchanged();
        };

        assert_refused("\"$PITLANE_PROGRAM\" init --host-only", 2, "/usr/local/bin/pitlane, which is missing");

        run_successfully("src/packaging/install");
        assert_refused("runuser -u nobody -- pitlane init --host-only", 2, "run this as root");
        assert_refused("pitlane init --host-only --config other.yaml", 2, "leave out --config");

        run_successfully("ln -s /bin/false /usr/local/bin/useradd");
        assert_refused("pitlane init --host-only", 1, "run the same command again");

        run_successfully("rm /usr/local/bin/useradd && pitlane init --host-only");
        assert!(Path::new(UNIT).exists());
    });
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn the_installed_program_does_not_hide_that_of_the_package() {
    run_in_sandbox(async {
        run_successfully("touch /usr/bin/pitlane");

        let (code, output) = run_shell("src/packaging/install");

        assert!(code == Some(2) && output.contains("Upgrade the package"), "{output}");
        assert!(!Path::new("/usr/local/bin/pitlane").exists());
    });
}
