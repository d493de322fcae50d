//! Updates all nodes of a healthy cluster, while ordinary things happen to those that are finished.

use pitlane_stories::script::parse_story_script;

use super::super::cluster::GeneratedCluster;
use super::super::trial::{PropertyViolation, TrialFailure, TrialFailureKind, TrialOutcome, run_trial};
use super::Work;
use super::site::{HealthySite, draw_site_and_cluster};
use crate::random::RandomStream;

/// Until then the monitor has read everything, and its lasting alerts are confirmed.
const BEGINS_AFTER_SECS: u64 = 900;
const FIRST_SOAK_SECS: u64 = 1500;
const ENDS_WITHIN_SECS: u64 = 4 * 3600;
const CLAIMS: &str = "expect never journal round-halted\nexpect never paged\nexpect round 1 is finished";

pub(super) fn draw_site_with_daily_life(seed: u64) -> GeneratedCluster {
    let (site, mut cluster) = draw_site_and_cluster(seed, Work::Update);
    // A node with a worn disk is repaired before it is updated, and here every node is updated.
    cluster.lines.retain(|line| !line.contains("disk sda life"));
    let mut rng = RandomStream::from_seed(seed).stream("daily life");
    for draw_events in [late_answers, owners_shutdowns, old_crashes, nightly_backups] {
        cluster.lines.extend(draw_events(&site, &mut rng));
    }
    cluster
}

fn pick_time_of_update(site: &HealthySite, rng: &mut RandomStream) -> u64 {
    BEGINS_AFTER_SECS + rng.next_below(FIRST_SOAK_SECS + 600 * site.nodes.len() as u64)
}

fn late_answers(site: &HealthySite, rng: &mut RandomStream) -> Vec<String> {
    let calls = ["PveFirst", "PveNode", "PveSurvey", "PveGuestStatus", "HelperLinks", "WorkLook", "CephLook"];
    let draw = |_| format!("at {}s spoil {} slow times 1", pick_time_of_update(site, rng), rng.pick_one(&calls));
    (0..8).map(draw).collect()
}

/// They come after the watch of the move has ended, in which a shutdown from inside is reported.
fn owners_shutdowns(site: &HealthySite, rng: &mut RandomStream) -> Vec<String> {
    let anchor = format!("after {}:closed", site.subject);
    let mut lines = Vec::new();
    for (nth, id) in site.vms.iter().filter(|id| !site.ha_guests.contains(id)).take(3).enumerate() {
        let stop = if nth == 0 { format!("guest {id} crashes") } else { format!("human stops {id}") };
        lines.push(format!("{anchor} {}s {stop}", 720 + rng.next_below(600)));
    }
    lines
}

fn old_crashes(site: &HealthySite, rng: &mut RandomStream) -> Vec<String> {
    let draw = |node| {
        let at = if rng.roll_percent(50) { 0 } else { pick_time_of_update(site, rng) };
        format!("at {at}s crash of mon.{node} on {node} is reported 1d late")
    };
    site.nodes.iter().filter(|_| site.has_ceph).map(draw).collect()
}

/// On one node in three they have failed before, and go on failing.
fn nightly_backups(site: &HealthySite, rng: &mut RandomStream) -> Vec<String> {
    let night = pick_time_of_update(site, rng);
    let draw = |(number, node)| {
        let health = if rng.roll_percent(33) { "fail" } else { "work" };
        let guest = 100 * number + 2;
        format!("at 0s backup-jobs {node} {health}\nat 1s backup {guest} 20\nat {night}s backup {guest} 90")
    };
    (1..).zip(&site.nodes).map(draw).collect()
}

pub(super) fn try_update(cluster: &GeneratedCluster) -> Result<TrialOutcome, TrialFailure> {
    run_trial(cluster.to_script(), async |story| {
        let keys = format!("\"order: [{}]\" \"soak: unset\" \"first: {{soak: {FIRST_SOAK_SECS}s}}\"", cluster.subject);
        story.add_events(&format!("at {BEGINS_AFTER_SECS}s round begin {keys}"))?;
        while story.elapsed_time().as_secs() < ENDS_WITHIN_SECS {
            story.run_for(600).await?;
            if story.teller.newest_round().await?.is_some_and(|round| round.status.has_ended()) {
                break;
            }
        }

        let facts = story.teller.collect_facts().await?;
        for claim in parse_story_script(CLAIMS)?.claims {
            claim.check(&facts).map_err(|why| PropertyViolation(TrialFailureKind::NeedlessCall, why))?;
        }
        Ok(TrialOutcome::Updated)
    })
}
