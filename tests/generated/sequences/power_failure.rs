//! A power failure that outlasts the battery. The simulation compares each guest's fate with that after a plain `poweroff`.

use std::collections::BTreeMap;
use std::sync::Mutex;

use pitlane_model::ids::GuestId;
use pitlane_sim::world::poweroff_comparison::{BOOT_COMPARED_AFTER_SECS, SimGuestOutcome};
use pitlane_stories::check_in_parallel;

use super::cluster_stop::{play_troubles, prepare_stop, start_cluster};
use super::people;
use super::plan::SequencePlan;
use super::run::{SequenceRun, run_sequence};
use super::stop_troubles::{begin_stop_troubles, is_drawn};
use crate::number_from_env;
use crate::random::CI_SEED_COUNT;

/// The last is a guest that ignores the power button.
const SHUTDOWN_SECS: [u32; 5] = [25, 65, 115, 150, 9000];

#[test]
fn no_guest_fares_worse_than_with_poweroff() {
    let first = number_from_env("PITLANE_SEQUENCES_FROM").unwrap_or(0);
    let seeds: Vec<u64> = (first..first + number_from_env("PITLANE_POWER_FAILURES").unwrap_or(CI_SEED_COUNT)).collect();

    let totals = Mutex::new(BTreeMap::<SimGuestOutcome, u64>::new());
    let failures = check_in_parallel(&seeds, |seed| {
        let findings = run_sequence(&SequencePlan::for_power_failure(*seed));
        let mut totals = totals.lock().expect("no thread panics while it counts");
        findings.guest_outcomes.iter().for_each(|(outcome, count)| *totals.entry(*outcome).or_default() += count);

        findings.save_failure(&format!("power-failure-{seed}"));
        Some(format!("seed {seed}: {}", findings.violation?))
    });

    let totals = totals.into_inner().expect("no thread panics while it counts");
    println!("{} power failures, guests by their outcome: {totals:?}", seeds.len());
    assert!(failures.is_empty(), "{} of {} seeds fail:\n{}", failures.len(), seeds.len(), failures.join("\n"));

    if first == 0 && seeds.len() as u64 >= CI_SEED_COUNT {
        use SimGuestOutcome::{BetterBoot, BetterShutdown, HaGuestAwaitsPitlane, StoppedHaGuestIsStarted};
        for outcome in [BetterShutdown, BetterBoot, HaGuestAwaitsPitlane, StoppedHaGuestIsStarted] {
            assert!(totals.contains_key(&outcome), "no guest had the outcome {outcome:?}");
        }
    }
}

pub(super) async fn play_power_failure(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let powered = prepare_stop(run)?;
    draw_slow_guests_and_boot_delay(run, &powered)?;
    let battery_minutes = run.rng.pick_one(&[3, 3, 5, 8]);
    let options = format!(" within {battery_minutes}m");

    let has_troubles = is_drawn(run, "troubles in the power failure", 30);
    let endings = if has_troubles { begin_stop_troubles(run, &powered, &options).await? } else { Vec::new() };
    for person in people::approvers(run) {
        run.play_line(&format!("ask cluster stop{options} as {person}")).await?;
    }
    if has_troubles {
        play_troubles(run).await?;
    }
    run.run_for(battery_minutes * 60).await?;

    run.end_troubles(|_| true).await?;
    endings.iter().try_for_each(|line| run.queue_line(line))?;
    if !run.world().safety.stop_judge.is_stop_in_force {
        return Ok(());
    }
    run.play_line("power is cut").await?;
    run.run_for(120).await?;

    // A stopped pitlane starts nothing without an order, so this is like a host that does not boot.
    if is_drawn(run, "pitlane's host is late", 20) {
        run.play_line(&format!("power returns {}", powered.join(" "))).await?;
        run.run_for(BOOT_COMPARED_AFTER_SECS).await?;
        run.teller.ports.lock_cluster().compare_boot_with_poweroff(false);
    }
    start_cluster(run, &powered).await
}

fn draw_slow_guests_and_boot_delay(run: &mut SequenceRun, powered: &[String]) -> Result<(), String> {
    let percent = run.rng.pick_one(&[0, 15, 15, 60]);
    let guests: Vec<GuestId> = run.world().guests.keys().copied().collect();
    for guest in guests {
        let Some(mut rng) = run.rng.feature(&format!("slow guest {guest}"), percent) else { continue };
        run.queue_line(&format!("startup {guest} takes {}", rng.pick_one(&SHUTDOWN_SECS)))?;
    }

    if is_drawn(run, "boot delay", 25) {
        powered.iter().try_for_each(|node| run.queue_line(&format!("boot-delay {node} 120")))?;
    }
    Ok(())
}
