//! Generates a seed's cluster and its random events.

use pitlane::model::case::Phase;
use pitlane::model::ids::NodeName;
use pitlane::sim::world::SeededRng;

use super::agreement;
use super::run::SequenceRun;

/// The script lines that set up the seed's cluster.
pub fn cluster_setup_lines(seed: u64, rng: &mut SeededRng) -> String {
    let nodes = [3, 2, 5, 3][(seed % 4) as usize];
    let mut lines = vec![format!("nodes {nodes}")];
    let always = ["channels oncall ops", "soak 1m", "rounds", "alertmanagers 1", "recovery"];
    lines.extend(always.map(str::to_owned));
    let optional = [
        ("qdevice 1", nodes == 2 && rng.random_bool_with_percent_chance(85)),
        ("ceph 1", nodes > 2 && rng.random_bool_with_percent_chance(40)),
        ("mode approve", rng.random_bool_with_percent_chance(60)),
        ("budget nodes 2", nodes == 5 && rng.random_bool_with_percent_chance(40)),
        ("budget drains 9", rng.random_bool_with_percent_chance(70)),
        ("ct 250 on pve2", rng.random_bool_with_percent_chance(40)),
        ("customer acme owns 250", rng.random_bool_with_percent_chance(50)),
    ];
    let has_container = optional[5].1;
    let chosen = optional.iter().filter(|(line, on)| *on && (has_container || !line.starts_with("customer")));
    lines.extend(chosen.map(|(line, _)| (*line).to_owned()));
    for node in 1..=nodes {
        let ha = if nodes > 2 && rng.random_bool_with_percent_chance(30) { " ha" } else { "" };
        lines.push(format!("vm {node}01 on pve{node} gib 2{ha}"));
    }
    let updates = ["offers kernel 7.0.14-2-pve", "works for 20", "boots in 30"];
    lines.extend(updates.map(|words| format!("at 0s system all {words}")));
    lines.join("\n") + "\n"
}

/// Plays one random event. `advised` holds the commands that pitlane's messages currently suggest.
pub async fn play_random_event(run: &mut SequenceRun<'_>, advised: &[String]) -> Result<(), String> {
    loop {
        let nodes: Vec<NodeName> = run.teller.ports.lock_cluster().nodes.keys().cloned().collect();
        let node = run.pick_one(&nodes).ok_or("a cluster without nodes")?;
        let yes = run.rng.random_bool_with_percent_chance(60);
        let lines = match run.rng.next_below(100) {
            0..18 => alarm_lines(run, &node),
            18..32 => return agreement::drain_and_compare_verdict(run, &node, yes).await,
            32..46 => {
                let ahead = run.pick_one(&["7d", "7d", "30d", "6m"]).unwrap_or_default();
                vec![format!("ask plan {node} in {ahead} for 1h{}", if yes { " yes" } else { "" })]
            }
            46..62 => round_lines(run, &node),
            62..71 => death_or_boot_lines(run, &node),
            71..76 if run.turn_snapshot().state.paused.is_none() => vec!["ask pause drill".to_owned()],
            71..80 => Vec::from_iter(run.turn_snapshot().state.paused.as_ref().map(|_| "ask resume".to_owned())),
            80..85 => abort_lines(run, &node),
            _ => advice_lines(run, advised),
        };
        for line in &lines {
            run.play_line(line).await?;
        }
        if !lines.is_empty() {
            return Ok(());
        }
    }
}

/// Script lines that raise or clear a fan alarm. A flapping fan is confirmed at once, a steadily failed one after ten
/// minutes.
fn alarm_lines(run: &mut SequenceRun, node: &NodeName) -> Vec<String> {
    let fires = format!("alarm {node} FAN3");
    let clears = format!("clears {node} FAN3");
    if run.teller.firing.keys().any(|fault| &fault.node == node) {
        return vec![clears];
    }
    let flaps = format!("flaps {node} FAN3 times 3 every 2");
    match run.rng.next_below(6) {
        0 => vec![fires],
        1 | 2 => vec![fires, clears],
        // The alerts arrive by webhook, but Alertmanager does not list them.
        3 => vec![flaps],
        _ => vec![flaps, fires],
    }
}

fn round_lines(run: &mut SequenceRun, first: &NodeName) -> Vec<String> {
    if run.turn_snapshot().state.round.is_some() {
        return Vec::new();
    }
    let how = run.pick_one(&["begin", "begin", "begin", "start"]).unwrap_or_default();
    let soak = run.pick_one(&["0s", "0s", "1d"]).unwrap_or_default();
    vec![format!("round {how} \"order: [{first}]\" \"first: {{soak: {soak}}}\"")]
}

/// Boots the dead node if there is one, and otherwise kills `node`.
fn death_or_boot_lines(run: &SequenceRun, node: &NodeName) -> Vec<String> {
    let world = run.teller.ports.lock_cluster();
    match world.nodes.iter().find(|(_, machine)| !machine.is_powered()) {
        Some((dead, _)) => vec![format!("boots {dead}")],
        None => vec![format!("dies {node}")],
    }
}

fn abort_lines(run: &SequenceRun, node: &NodeName) -> Vec<String> {
    let snapshot = run.turn_snapshot();
    let case = snapshot.state.cases.iter().find(|case| &case.node == node);
    let case = case.filter(|case| !matches!(case.phase, Phase::GivingBack { .. }));
    Vec::from_iter(case.map(|case| format!("ask case {} abort later", case.id)))
}

fn advice_lines(run: &mut SequenceRun, advised: &[String]) -> Vec<String> {
    Vec::from_iter(run.pick_one(advised).map(|line| format!("types \"{line}\"")))
}
