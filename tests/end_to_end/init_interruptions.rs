//! `pitlane init` gets wrong answers, Ctrl-C and `kill -9` at random, and then the right answers.

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::init_repairs::{PASSWORD, run, serve_cluster_and_install, start_relay};
use super::pages::sandbox::{ON_SEPARATE_HOST, plug_in_bmc, run_in_sandbox, start_commands};

const SEEDS: [u64; 4] = [1, 2, 3, 4];
/// After so many runs of one seed, nothing goes wrong any more.
const DISTURBED_RUNS: usize = 4;

struct Person {
    relay: String,
    random: StdRng,
    /// The right password was typed, and `init` has gone on to its next question.
    is_password_tested: bool,
}

impl Person {
    /// The right answer, and those that `init` must not take.
    fn list_answers(&self, question: &str) -> (&str, &'static [&'static str]) {
        match question.split(' ').next().unwrap_or_default() {
            "Does" => ("y", &["99", "pve9", "999"]),
            "Mail" => (&self.relay, &["no such relay", "127.0.0.1:1", "https://127.0.0.1:1/hooks/x"]),
            "User" => ("pitlane", &[]),
            "Password:" => (PASSWORD, &["wrong", " "]),
            "Who" if question.contains("tickets") => ("hands@example.org", &["hands", "gone@example.org"]),
            "Who" => ("ops@example.org", &["ops example.org", "gone@example.org"]),
            "Start" | "Change" => ("n", &["nein"]),
            _ => ("y", &["j", "ja", "yy"]),
        }
    }

    /// Returns whether `init` has come to its end.
    async fn run_init(&mut self, is_disturbed: bool) -> bool {
        let mut init = start_commands(ON_SEPARATE_HOST, "echo $$ >/run/init.pid; exec pitlane init root@192.0.2.11");
        let mut last_answer = String::new();
        while let Some(question) = init.wait_for_question().await {
            self.is_password_tested |= last_answer == PASSWORD;
            assert!(!(self.is_password_tested && question.starts_with("Password")), "{}", init.shown());

            let roll = if is_disturbed { self.random.random_range(0..20) } else { 20 };
            let (right, wrong) = self.list_answers(&question);
            last_answer = wrong.get(roll % 3).filter(|_| (3..10).contains(&roll)).unwrap_or(&right).to_string();
            if roll == 0 {
                init.press_ctrl_c().await;
                break;
            }
            init.type_line(&last_answer).await;
            if roll <= 2 {
                // The moment is left to chance, and any moment has to pass.
                tokio::time::sleep(Duration::from_millis(1 << self.random.random_range(0..10))).await;
                let pid = fs::read_to_string("/run/init.pid").expect("the shell wrote it");
                Command::new("kill").args(["-9", pid.trim()]).output().expect("it starts");
                break;
            }
        }
        init.wait_for_end().await.code == 0
    }
}

/// Each file with its text, but keys and certificates only with their names. Removes them.
async fn take_configuration() -> BTreeMap<String, String> {
    let listing = run("cd /etc/pitlane; find . -type f -not -name '.*'").await;
    let read = |name: &str| {
        let is_random = ["tls", "secrets/hand"].iter().any(|part| name.contains(part));
        let text =
            if is_random { String::new() } else { fs::read_to_string(format!("/etc/pitlane/{name}")).expect(name) };
        (name.to_owned(), text)
    };
    let files = listing.shown.lines().map(read).collect();

    // The simulated cluster knows only the first name of a token, which comes from the helper's key.
    let clear = "find /etc/pitlane -type f -not -name 'hand*' -delete";
    run(&format!("runuser -u pitlane -- pitlane config check; {clear}")).await.assert_ends(0, &[]);
    files
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn it_ends_with_the_configuration_of_a_clean_run_and_asks_for_no_tested_password() {
    run_in_sandbox(async {
        let _cluster = serve_cluster_and_install().await;
        let _bmc = plug_in_bmc();
        run("pitlane init --host-only").await.assert_ends(0, &[]);
        let relay = format!("127.0.0.1:{}", start_relay());
        let person =
            |seed| Person { relay: relay.clone(), random: StdRng::seed_from_u64(seed), is_password_tested: false };

        assert!(person(0).run_init(false).await);
        let clean = take_configuration().await;
        assert!(clean["./pitlane.yaml"].contains("public_url") && clean.contains_key("./secrets/mail"), "{clean:#?}");

        let first_seed: u64 = std::env::var("PITLANE_SEQUENCES_FROM").map_or(0, |text| text.parse().expect("a number"));
        for seed in SEEDS.map(|seed| first_seed + seed) {
            let mut person = person(seed);
            let mut runs = 0;
            while !person.run_init(runs < DISTURBED_RUNS).await {
                assert!(runs < DISTURBED_RUNS, "seed {seed}: the right answers did not end it");
                runs += 1;
            }
            assert_eq!(take_configuration().await, clean, "seed {seed}");
        }
    });
}
