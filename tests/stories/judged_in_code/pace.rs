//! How long verdicts, drains and returns take when calls take time, and how many calls they make.
//!
//! The floor is the time of the same migrations in the same slots, refilled at once. `--show-output` prints the figures.

use std::cmp::Reverse;
use std::fmt::Write as _;
use std::time::Duration;

use pitlane::model::api::views::VerdictWithPlan;
use pitlane::model::ids::NodeName;
use pitlane::model::rules::Rules;
use tokio::time::sleep;

use super::pace_cluster::{DRAINED_NODE, Measurement, TimedCluster};
use super::pace_ports::CallBehaviour;

const GUEST_COUNT: usize = 24;
const GUEST_GIBS: [u32; 7] = [4, 16, 8, 2, 32, 12, 8];
/// That of the simulated nodes.
const NETWORK_BYTES_PER_SEC: u64 = 1_250_000_000;
const FLOOR_RATIO_MAX: f64 = 1.1;
const FIRST_MIGRATION_WITHIN: Duration = Duration::from_secs(8);
const DRAIN_CALLS_PER_GUEST_MAX: usize = 80;
/// A return also reads the nodes that the guests come from.
const RETURN_CALLS_PER_GUEST_MAX: usize = 120;
/// Each migration causes a turn, so reading every guest in every turn would exceed this.
const READINGS_PER_GUEST_MAX: usize = 10;

#[tokio::test(start_paused = true)]
async fn a_drain_and_a_return_stay_near_their_floors() {
    check_drain_and_return("", 0, Duration::from_secs(5), Duration::from_secs(20)).await;
}

#[tokio::test(start_paused = true)]
async fn a_drain_and_a_return_stay_near_their_floors_with_ceph() {
    check_drain_and_return("ceph 2", 0, Duration::from_secs(5), Duration::from_secs(20)).await;
}

#[tokio::test(start_paused = true)]
async fn a_drain_and_a_return_stay_near_their_floors_with_ha() {
    check_drain_and_return("ceph 2", 2, Duration::from_secs(10), Duration::from_secs(25)).await;
}

#[tokio::test(start_paused = true)]
async fn a_site_that_has_set_slots_in_keeps_them_on_the_way_back() {
    let setup = setup_with_guests(7);
    let cluster = TimedCluster::with_rules(&setup, CallBehaviour::Normal, |rules| rules.packing.slots_in = Some(2));
    let [_, _, returned] = measure_verdict_drain_and_return(&cluster).await;

    assert_eq!(returned.most_at_once, 2);
}

#[tokio::test(start_paused = true)]
async fn a_node_whose_guests_take_longer_than_one_deadline_gets_its_verdict() {
    for (guest_count, behaviour) in [(250, CallBehaviour::Normal), (80, CallBehaviour::SlowerBy(3))] {
        let (verdicts, check) = assess_nodes(&setup_with_guests(guest_count), behaviour, &[DRAINED_NODE.into()]).await;

        assert_all_clear(&verdicts);
        assert_eq!(verdicts[0].plan.as_ref().expect("a plan").moves.len(), guest_count);
        assert!(check.took < Duration::from_secs(30));
        assert!(check.count_calls("/config") < guest_count * 3 / 2, "a further pass reads only the remaining guests");
    }
}

#[tokio::test(start_paused = true)]
async fn a_guest_whose_call_hangs_causes_a_second_reading_and_no_further_pass() {
    let call = "GET /nodes/pve2/qemu/103/config";
    let setup = setup_with_guests(GUEST_COUNT);
    let (verdicts, check) = assess_nodes(&setup, CallBehaviour::Hangs(call), &[DRAINED_NODE.into()]).await;

    assert!(!verdicts[0].verdict.is_clear());
    assert_eq!(check.count_calls(call), 2);
    assert!(check.took < Duration::from_secs(24));
}

#[tokio::test(start_paused = true)]
async fn eight_verdicts_take_at_most_twice_as_long_as_one() {
    let nodes: Vec<NodeName> = (1..=8).map(|number| NodeName::from(format!("pve{number}"))).collect();
    let mut setup = "nodes 8 gib 512\n".to_owned();
    for (index, node) in nodes.iter().cycle().take(nodes.len() * GUEST_COUNT).enumerate() {
        let _ = writeln!(setup, "vm {} on {node}", 101 + index);
    }

    let (_, one) = assess_nodes(&setup, CallBehaviour::Normal, &[DRAINED_NODE.into()]).await;
    let (verdicts, eight) = assess_nodes(&setup, CallBehaviour::Normal, &nodes).await;

    assert_eq!(verdicts.len(), nodes.len());
    assert_all_clear(&verdicts);
    for node in &nodes {
        assert_eq!(eight.count_calls(&format!("/{node}/services")), 1, "{node}");
    }
    assert!(eight.took <= one.took * 2);
}

#[tokio::test(start_paused = true)]
async fn a_moved_guest_costs_one_call_in_30_seconds_for_ten_minutes() {
    let cluster = TimedCluster::new(&setup_with_guests(6), CallBehaviour::Normal);
    let work = async {
        cluster.request_drain().await;
        cluster.wait_for_handover().await;
        let watched = cluster.measure(sleep(Duration::from_secs(660))).await.1;
        (watched, cluster.measure(sleep(Duration::from_secs(300))).await.1)
    };
    let (watched, afterwards) = cluster.run_with_loop(Box::pin(work)).await;

    for id in 101..=106 {
        let calls = watched.calls.iter().filter(|call| call.contains(&format!("/qemu/{id}/"))).count();
        assert!((12..=21).contains(&calls), "{calls} calls for guest {id}");
    }
    assert_eq!(afterwards.count_calls("/status/current"), 0);
}

#[tokio::test(start_paused = true)]
async fn only_the_verdict_lists_backups() {
    let cluster = TimedCluster::new(&setup_with_guests(4), CallBehaviour::Normal);
    let stages = measure_verdict_drain_and_return(&cluster).await;

    let lists = stages.map(|stage| stage.count_calls("/storage/pbs/content") + stage.count_calls("helper backups"));
    assert_eq!(lists, [1, 0, 0]);
}

#[tokio::test(start_paused = true)]
async fn a_drain_lists_a_targets_services_again_only_for_guests_that_rely_on_them() {
    let vms = setup_with_guests(GUEST_COUNT);
    let containers = vms.replace("vm ", "ct ");

    for (setup, expected_lists) in [(vms, 0..=0), (containers, 3..=20)] {
        let cluster = TimedCluster::new(&setup, CallBehaviour::Normal);
        let work = async {
            cluster.request_drain().await;
            cluster.wait_for_handover().await
        };
        let drain = cluster.run_with_loop(Box::pin(work)).await;

        let lists = drain.count_calls("/pve1/services");
        assert!(expected_lists.contains(&lists), "{lists} lists in {:?}", drain.took);
    }
}

#[tokio::test(start_paused = true)]
async fn a_step_that_always_fails_does_not_make_the_loop_spin() {
    for (call, expected_migrations) in [("POST /nodes/pve2/qemu/101/migrate", 0), ("ceph osd set-group noout", 1)] {
        let cluster = TimedCluster::new(&(setup_with_guests(1) + "ceph 2"), CallBehaviour::Fails(call));
        let work = async {
            cluster.request_drain().await;
            cluster.count_turns_within(cluster.rules.limits.turn_busy.0 * 30).await
        };
        let (turns, drain) = cluster.run_with_loop(Box::pin(work)).await;

        let tries = drain.count_calls_beginning_with(call);
        println!("{call}: {tries} tries and {turns} turns in {:.0?}", drain.took);
        assert_eq!(drain.migrations.len(), expected_migrations);
        assert!((1..=30).contains(&tries));
        assert!(turns <= 40, "the timer accounts for 30 turns");
    }
}

/// Four nodes, of which one has unequal VMs.
pub(super) fn setup_with_guests(count: usize) -> String {
    let mut setup = "nodes 4 gib 4096\n".to_owned();
    for (index, gib) in GUEST_GIBS.iter().cycle().take(count).enumerate() {
        let _ = writeln!(setup, "vm {} on {DRAINED_NODE} gib {gib} cpus 1 heartbeat", 101 + index);
    }
    setup
}

pub(super) async fn assess_nodes(
    setup: &str,
    behaviour: CallBehaviour,
    nodes: &[NodeName],
) -> (Vec<VerdictWithPlan>, Measurement) {
    let cluster = TimedCluster::new(setup, behaviour);
    let (verdicts, check) = cluster.run_without_loop(Box::pin(cluster.assess_nodes(nodes))).await;
    println!("verdicts: {}, {behaviour:?}, {:.1?}, {} calls", nodes.len(), check.took, check.calls.len());
    (verdicts, check)
}

pub(super) fn assert_all_clear(verdicts: &[VerdictWithPlan]) {
    for VerdictWithPlan { verdict, .. } in verdicts {
        assert!(verdict.is_clear(), "{}: {:?}", verdict.node, verdict.blocking_reasons());
    }
}

async fn measure_verdict_drain_and_return(cluster: &TimedCluster) -> [Measurement; 3] {
    let work =
        async { [cluster.request_drain().await, cluster.wait_for_handover().await, cluster.return_node().await] };
    cluster.run_with_loop(Box::pin(work)).await
}

/// A return has the larger allowance, because its first guest goes alone, and its last has to show life.
async fn check_drain_and_return(
    more_setup: &str,
    ha_guests: usize,
    drain_allowance: Duration,
    return_allowance: Duration,
) {
    let setup = setup_with_guests(GUEST_COUNT) + more_setup;
    // Migrations share a link, so the floor is taken from a run in which no slot is kept free for HA.
    let without_ha = TimedCluster::new(&setup, CallBehaviour::Normal);
    let [_, full_drain, full_return] = measure_verdict_drain_and_return(&without_ha).await;
    let with_ha = setup.replacen(" heartbeat", " ha", ha_guests);
    // Short migrations use the slots that HA will need only if their times are more than a guess.
    let set_network_speed: fn(&mut Rules) =
        if ha_guests > 0 { |rules| rules.packing.nic = Some(NETWORK_BYTES_PER_SEC) } else { |_| () };
    let cluster = TimedCluster::with_rules(&with_ha, CallBehaviour::Normal, set_network_speed);
    let [_, drained, returned] = measure_verdict_drain_and_return(&cluster).await;

    let packing = &cluster.rules.packing;
    let mut misses = Vec::new();
    for (name, stage, in_full_slots, slots, allowance, calls_per_guest_max) in [
        ("drain", drained, full_drain, packing.slots_out, drain_allowance, DRAIN_CALLS_PER_GUEST_MAX),
        (
            "return",
            returned,
            full_return,
            packing.slots_into_drained_node(),
            return_allowance,
            RETURN_CALLS_PER_GUEST_MAX,
        ),
    ] {
        assert_eq!(stage.migrations.len(), GUEST_COUNT, "{name}");
        let took = stage.took;
        let floor = compute_floor(&in_full_slots.migrations, slots);
        let aim = floor.mul_f64(FLOOR_RATIO_MAX) + allowance;
        let calls = stage.calls.len().div_ceil(GUEST_COUNT);
        let readings = stage.count_calls("/config").div_ceil(GUEST_COUNT);
        println!("{name}: {took:.1?}, floor {floor:.1?}, ratio {:.2}, aim {aim:.1?}", took.div_duration_f64(floor));
        println!("{name}: {calls} calls and {readings} readings for each guest");

        let first_after = stage.first_migration_after.expect("a migration");
        println!("{name}: the first migration after {first_after:.1?}, {} at once", stage.most_at_once);

        if first_after > FIRST_MIGRATION_WITHIN {
            misses.push(format!("the {name} begins too late"));
        }
        if stage.most_at_once != slots as usize {
            misses.push(format!("the {name} runs {} migrations at once", stage.most_at_once));
        }
        if took > aim {
            misses.push(format!("the {name} is too slow"));
        }
        if calls > calls_per_guest_max || readings > READINGS_PER_GUEST_MAX {
            misses.push(format!("the {name} makes too many calls"));
        }
    }
    assert_eq!(misses, Vec::<String>::new());
}

/// Takes the longest migration first, or keeps the order if that is faster.
fn compute_floor(migrations: &[Duration], slots: u32) -> Duration {
    let mut longest_first = migrations.to_vec();
    longest_first.sort_by_key(|took| Reverse(*took));
    compute_makespan(&longest_first, slots).min(compute_makespan(migrations, slots))
}

fn compute_makespan(migrations: &[Duration], slots: u32) -> Duration {
    let mut busy_until = vec![Duration::ZERO; slots as usize];
    for took in migrations {
        *busy_until.iter_mut().min().expect("a slot") += *took;
    }
    busy_until.into_iter().max().expect("a slot")
}
