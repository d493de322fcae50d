//! A power failure that outlasts the battery. The simulation compares each guest's fate with that after a plain `poweroff`.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::time::{age_at, time_after};
use pitlane_sim::world::poweroff_comparison::{BATTERY_RESERVE, BOOT_COMPARED_AFTER_SECS, SimGuestOutcome};
use pitlane_stories::check_in_parallel;

use super::cluster_stop::{play_troubles, prepare_stop, start_cluster};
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
        for outcome in [SimGuestOutcome::BetterShutdown, SimGuestOutcome::BetterBoot] {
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
    let mut endings = if has_troubles { begin_stop_troubles(run, &powered, &options).await? } else { Vec::new() };
    if is_drawn(run, "order is hindered", 15) {
        endings.extend(hinder_order(run).await?);
    }

    let battery = Duration::from_secs(battery_minutes * 60) + BATTERY_RESERVE;
    let empty_at = time_after(run.teller.now(), battery);
    run.queue_line(&format!("battery is low{options}"))?;
    if is_drawn(run, "pitlane's host is lost", 10) {
        endings.extend(lose_host(run).await?);
    }
    run.run_for(0).await?;
    if has_troubles {
        play_troubles(run).await?;
    }
    run.run_for(age_at(empty_at, run.teller.now()).as_secs() + 1).await?;

    run.end_troubles(|_| true).await?;
    endings.iter().try_for_each(|line| run.queue_line(line))?;
    run.play_line("power is cut").await?;
    run.run_for(120).await?;

    if !run.world().safety.stop_judge.is_stop_in_force {
        return boot_without_stop(run, &powered).await;
    }

    // A stopped pitlane starts nothing without an order, so this is like a host that does not boot.
    if is_drawn(run, "pitlane's host is late", 20) {
        run.play_line(&format!("power returns {}", powered.join(" "))).await?;
        run.run_for(BOOT_COMPARED_AFTER_SECS).await?;
        run.teller.ports.lock_cluster().compare_boot_with_poweroff();
    }
    start_cluster(run, &powered).await
}

/// Returns the line that ends the hindrance, if it does not end by itself.
async fn hinder_order(run: &mut SequenceRun<'_>) -> Result<Option<String>, String> {
    let mode = format!("mode {}", run.teller.rules.mode);
    let (line, ending) = match run.pick_word(&["pause", "kill file", "observe", "hang"]) {
        "pause" => ("ask pause freeze", Some("ask resume")),
        "kill file" => ("kill-file appears", Some("kill-file goes")),
        "observe" => ("mode observe", Some(mode.as_str())),
        _ => (run.pick_word(&["pitlane dies for 20", "pitlane dies for 60", "pitlane dies for 400"]), None),
    };
    run.play_line(line).await?;
    Ok(ending.map(str::to_owned))
}

/// The host dies or is cut off, with the order or during the stop. Returns the line that ends that.
async fn lose_host(run: &mut SequenceRun<'_>) -> Result<Option<String>, String> {
    let gap = run.rng.pick_one(&[0, 0, 15, 40, 90]);
    if gap > 0 {
        run.run_for(gap).await?;
    }

    let (line, ending) = run.rng.pick_one(&[("ups host dies", None), ("path is lost", Some("path is back"))]);
    run.queue_line(line)?;
    Ok(ending.map(str::to_owned))
}

/// pitlane owes nothing after a refused order. Proxmox starts what it would always start.
async fn boot_without_stop(run: &mut SequenceRun<'_>, powered: &[String]) -> Result<(), String> {
    run.play_line(&format!("power returns {}", powered.join(" "))).await?;
    run.run_for(BOOT_COMPARED_AFTER_SECS).await?;
    run.teller.ports.lock_cluster().compare_boot_with_poweroff();
    Ok(())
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
