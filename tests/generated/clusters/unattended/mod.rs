//! Judges work that nobody attends: a drain for a fan in mode `act`, or a scheduled update with a standing approval.
//! Nobody answers a question; only the technician works. The judge looks at the simulated cluster, and never
//! at pitlane's warnings.

mod hazards;
mod judge;

use super::cluster::GeneratedCluster;
use super::healthy::Work;
use super::healthy::site::{HealthySite, draw_site_and_cluster};
use super::trial::TrialOutcome;
use super::{assert_share, selected_seeds, try_seeds};

/// The schedule's date is half an hour after the story begins.
const SCHEDULE_SETUP: &str = "begins 2026-12-07T21:30:00Z\nwhen nights UTC mon-sun 22:00-04:00\nrounds\nwhen any";

fn work_of_seed(seed: u64) -> Work {
    if seed.is_multiple_of(2) { Work::Drain } else { Work::Update }
}

fn draw_site(seed: u64) -> (HealthySite, GeneratedCluster) {
    let (site, mut cluster) = draw_site_and_cluster(seed, work_of_seed(seed));
    let node = &site.subject;
    cluster.lines.push(if work_of_seed(seed) == Work::Update {
        format!(
            "{SCHEDULE_SETUP}\nschedule \"every: Monday\" \"plan_ahead: 1h\" \"nodes: [{node}]\" \"soak: 20s\" \
             \"standing_approval: {{changes: [packages, kernel], downtime: [restart, disk-copy]}}\""
        )
    } else {
        format!(
            "containers restart\n\
             at 20m hardware {node} fan FAN3 critical\n\
             after {node}:handed-over 30s technician opens {node}\n\
             after {node}:handed-over 40s hardware {node} fan FAN3 good\n\
             after {node}:handed-over 50s technician closes {node}\n\
             after {node}:handed-over 4m ask about {node} done"
        )
    });
    (site, cluster)
}

fn draw_site_with_hazards(seed: u64) -> GeneratedCluster {
    let (site, mut cluster) = draw_site(seed);
    cluster.lines.extend(hazards::draw_hazards(&site, seed));
    cluster
}

#[test]
fn work_without_a_person_harms_no_guest() {
    let outcomes = try_seeds(&selected_seeds(), draw_site_with_hazards, judge::try_unattended_work);
    assert_share(&outcomes, &TrialOutcome::Drained, 10);
    assert_share(&outcomes, &TrialOutcome::Updated, 10);
    assert_share(&outcomes, &TrialOutcome::Asked, 10);
}

#[test]
fn an_ordinary_site_needs_no_person() {
    let seeds = selected_seeds();
    let outcomes = try_seeds(&seeds, |seed| draw_site(seed).1, judge::try_unattended_work);
    assert_share(&outcomes, &TrialOutcome::Drained, 40);
    assert_share(&outcomes, &TrialOutcome::Updated, 40);

    let asked = seeds.iter().zip(&outcomes).filter(|(_, outcome)| **outcome == TrialOutcome::Asked);
    assert_eq!(asked.map(|(seed, _)| *seed).collect::<Vec<u64>>(), [0; 0], "these seeds wait for a person");
}
