//! Plays plans that were made from wrong figures, and compares their durations with the true lower bound.

use pitlane::planner::{
    MoveAdmission, PlannerInstance, PlannerOptions, SearchEffort, check_plan, plan_with_stable_targets,
};

/// How many sets of wrong sizes are averaged.
const SIZE_SAMPLES: u32 = 8;

/// Prints the ratio to the bound and the throttled seconds, for each kind of mistake.
pub(crate) fn print_replays(actual: &PlannerInstance) {
    let mistakes = [
        ("right figures", false, vec![actual.clone()]),
        ("network 10 times as fast as guessed", true, vec![with_scaled_network(actual, 0.1)]),
        ("network 10 times as fast", false, vec![with_scaled_network(actual, 0.1)]),
        ("network half as fast", false, vec![with_scaled_network(actual, 2.0)]),
        ("sizes off by 30 %", false, (0..SIZE_SAMPLES).map(|sample| with_wrong_sizes(actual, sample)).collect()),
    ];
    // The loop plans with this effort.
    let options = PlannerOptions { effort: SearchEffort::Quick, ..PlannerOptions::default() };
    let bound = plan_with_stable_targets(actual, actual, &options).expect("a plan").forecast.bound;

    for (mistake, is_network_guessed, samples) in mistakes {
        let options = PlannerOptions { is_network_guessed, ..options.clone() };
        let mut ratio = 0.0;
        let mut throttled = 0.0;
        for assumed in &samples {
            let mut plan = plan_with_stable_targets(actual, assumed, &options).expect("a plan");
            // The loop knows only the order and the dependencies.
            plan.guard_dirty = false;
            let played = check_plan(actual, &plan, MoveAdmission::Unguarded);
            assert_eq!(played.violations, [], "{}, {mistake}", actual.id);
            ratio += played.makespan / bound / samples.len() as f64;
            throttled += played.throttled / samples.len() as f64;
        }
        println!("{}, {mistake}: ratio {ratio:.3}, throttled {throttled:.0} s", actual.id);
    }
}

fn with_scaled_network(actual: &PlannerInstance, factor: f64) -> PlannerInstance {
    let mut assumed = actual.clone();
    assumed.nodes.iter_mut().for_each(|node| node.nic *= factor);
    assumed
}

/// Makes each guest's used memory 30 % larger or smaller, by one bit of a hash of its index.
fn with_wrong_sizes(actual: &PlannerInstance, sample: u32) -> PlannerInstance {
    let mut assumed = actual.clone();
    for (index, guest) in (1_u64..).zip(&mut assumed.guests) {
        let hash = (index * index).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        let is_larger = (hash >> (63 - sample)) & 1 == 1;
        guest.used *= if is_larger { 1.3 } else { 0.7 };
    }
    assumed
}
