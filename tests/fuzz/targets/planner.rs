//! Fuzzes the planner's input. It must either be rejected with a reason, or yield a plan that passes the planner's own
//! check.
#![no_main]

use libfuzzer_sys::fuzz_target;
use pitlane::config::planning::{instance, plan_file};
use pitlane::planner::{Wishes, plan};

fuzz_target!(|text: &str| {
    let Ok(instance) = instance(text, "instance.json") else { return };
    let wishes = Wishes { canary: text.len() % 2 == 1, ..Wishes::default() };
    match plan(&instance, &wishes) {
        Ok(planned) => {
            drop(serde_json::to_string(&plan_file(&instance, &planned)).expect("a plan can be written"))
        }
        Err(refused) => panic!("the planner broke a rule: {refused}"),
    }
});
