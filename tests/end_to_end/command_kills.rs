//! Sends `kill -9` to `drain --yes` and `done` at random moments, while no service runs, and repeats the command
//! (`PITLANE_KILLS` times, 12 by default). Nothing may be lost, done twice or left behind.

use std::ops::Range;
use std::time::{Duration, Instant};

use pitlane::model::ids::NodeName;
use pitlane::sim::world::SimActor;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::end_to_end::kills::{assert_nothing_is_left, set_up_site};
use crate::end_to_end::site::{CliOutput, TestSite};

/// The number of kills in a normal run; `tests/run command_kills` uses 100.
const KILLS: usize = 12;
const SEED: u64 = 56;
/// After this many kills a command may finish, because a hand-over needs more time than most lives.
const KILLS_PER_COMMAND: usize = 6;
/// Some commands die before they have sent their request, most in the middle of a turn.
const LIFETIME_MS: Range<u64> = 50..4_000;
const BOOT_TIMEOUT: Duration = Duration::from_secs(120);

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn kills_of_commands_change_nothing() {
    let wanted = std::env::var("PITLANE_KILLS").ok().and_then(|n| n.parse().ok()).unwrap_or(KILLS);
    let (site, _helpers) = set_up_site().await;
    let mut killer = Killer { site: &site, rng: StdRng::seed_from_u64(SEED), kills_left: wanted };
    let began = Instant::now();
    let mut cycles = 0;
    while killer.kills_left > 0 {
        cycles += 1;
        let node = ["pve1", "pve3"][cycles % 2];
        let drain = killer.run_with_kills(&["drain", node, "--yes", "--timeout", "5m"]).await;
        assert_eq!(drain.code, 0, "{drain:?}");
        restart_node(&site, &NodeName::from(node)).await;
        let done = killer.run_with_kills(&["done", node, "--timeout", "5m"]).await;
        // A command may be killed after it has closed the case.
        assert!(done.code == 0 || done.err.contains("no open case"), "{done:?}");
        assert!(site.displaced_guests().is_empty(), "{:?}\n{done:?}", site.displaced_guests());
    }
    println!("{wanted} kills in {cycles} drains and returns, in {:.0?}", began.elapsed());

    assert_nothing_is_left(&site, cycles).await;
    // pitlane moves each guest that HA does not manage once in each direction.
    let moves: usize = (1..=cycles).map(|cycle| [5, 3][cycle % 2] * 2).sum();
    let effects = site.world.lock().expect("unhurt").count_effects_by(SimActor::Pitlane);
    assert!(effects["migrate"] <= moves, "more than {moves} migrations: {effects:?}");
}

struct Killer<'a> {
    site: &'a TestSite,
    rng: StdRng,
    kills_left: usize,
}

impl Killer<'_> {
    /// Repeats the command until it ends by itself.
    async fn run_with_kills(&mut self, words: &[&str]) -> CliOutput {
        for _ in 0..KILLS_PER_COMMAND.min(self.kills_left) {
            let lifetime = Duration::from_millis(self.rng.random_range(LIFETIME_MS));
            // Dropping the command's future kills its process with SIGKILL.
            if let Ok(output) = tokio::time::timeout(lifetime, self.site.run_cli("alice", words)).await {
                return output;
            }
            self.kills_left -= 1;
        }
        self.site.run_cli("alice", words).await
    }
}

/// Waits for the boot, so that the kills of `done` do not all fall into it.
async fn restart_node(site: &TestSite, node: &NodeName) {
    let world = || site.world.lock().expect("unhurt");
    // The simulated cluster panics if a guest is still running on the node.
    world().technician_opens_node(node);
    world().advance_secs(30);
    world().technician_closes_node(node);
    site.wait_until("the node is up", BOOT_TIMEOUT, async || world().nodes[node].is_reachable(), |is_up| *is_up).await;
}
