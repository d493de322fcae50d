//! The rules for the benchmarks: those of an ordinary cluster, with every shipped policy.

use pitlane::config::policy;
use pitlane::model::rules::{AutomationMode, PackingRules, Rules};

pub fn bench_rules() -> Rules {
    Rules {
        mode: AutomationMode::Approve,
        packing: PackingRules::default(),
        ..policy::minimal_rules(policy::load_policies(None, &mut Default::default()))
    }
}
