//! Reads from a recovery plan, as an operator does, which old volumes may be deleted and which must be kept.

use pitlane_model::api::recovery::RecoveryPlan;

pub fn volumes_listed_as_outdated(plan: &RecoveryPlan) -> Vec<&str> {
    volumes_in_advice(plan, "Left over")
}

pub(crate) fn volumes_listed_as_kept(plan: &RecoveryPlan) -> Vec<&str> {
    volumes_in_advice(plan, "KEEP")
}

fn volumes_in_advice<'p>(plan: &'p RecoveryPlan, beginning: &str) -> Vec<&'p str> {
    let advice = plan.home.iter().filter(|advice| advice.text.starts_with(beginning));
    let words = advice.flat_map(|advice| advice.text.split(' '));
    words.filter(|word| word.contains(":vm-")).map(|word| word.trim_end_matches([',', ';', ':', '.'])).collect()
}
