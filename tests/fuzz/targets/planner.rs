//! Fuzzes the planner's input. It must either be rejected with a reason, or yield a plan that passes the planner's own
//! check.
#![cfg_attr(not(test), no_main)]

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::config::planning::{parse_planner_instance, plan_to_json};
use pitlane::planner::{PlannerOptions, plan_moves};

fuzz_target!(|text: &str| {
    let Ok(instance) = parse_planner_instance(text, "instance.json") else { return };
    let options = PlannerOptions { canary: text.len() % 2 == 1, ..PlannerOptions::default() };
    match plan_moves(&instance, &options) {
        Ok(planned) => drop(serde_json::to_string(&plan_to_json(&instance, &planned)).expect("a plan can be written")),
        Err(refused) => panic!("the planner broke a rule: {refused}"),
    }
});
