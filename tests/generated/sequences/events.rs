//! The cluster of a seed, and what happens to it next.

use pitlane::model::case::Phase;
use pitlane::model::ids::NodeName;
use pitlane::sim::world::Chance;

use super::agreement;
use super::run::Run;

/// The first lines of the script.
pub fn cluster(seed: u64, chance: &mut Chance) -> String {
    let nodes = [3, 2, 5, 3][(seed % 4) as usize];
    let mut lines = vec![format!("nodes {nodes}")];
    let always = ["channels oncall ops", "soak 1m", "rounds", "alertmanagers 1", "recovery"];
    lines.extend(always.map(str::to_owned));
    let optional = [
        ("qdevice 1", nodes == 2 && chance.percent(85)),
        ("ceph 1", nodes > 2 && chance.percent(40)),
        ("mode approve", chance.percent(60)),
        ("budget nodes 2", nodes == 5 && chance.percent(40)),
        ("budget drains 9", chance.percent(70)),
        ("ct 250 on pve2", chance.percent(40)),
        ("customer acme owns 250", chance.percent(50)),
    ];
    let has_container = optional[5].1;
    let chosen = optional.iter().filter(|(line, on)| *on && (has_container || !line.starts_with("customer")));
    lines.extend(chosen.map(|(line, _)| (*line).to_owned()));
    for node in 1..=nodes {
        let ha = if nodes > 2 && chance.percent(30) { " ha" } else { "" };
        lines.push(format!("vm {node}01 on pve{node} gib 2{ha}"));
    }
    let updates = ["offers kernel 7.0.14-2-pve", "works for 20", "boots in 30"];
    lines.extend(updates.map(|words| format!("at 0s system all {words}")));
    lines.join("\n") + "\n"
}

/// Lets one event happen. `advised`: commands that pitlane's messages name now.
pub async fn next(run: &mut Run<'_>, advised: &[String]) -> Result<(), String> {
    loop {
        let nodes: Vec<NodeName> = run.teller.ports.world().nodes.keys().cloned().collect();
        let node = run.pick(&nodes).ok_or("a cluster without nodes")?;
        let yes = run.chance.percent(60);
        let lines = match run.chance.below(100) {
            0..18 => alarm(run, &node),
            18..32 => return agreement::drain(run, &node, yes).await,
            32..46 => {
                let ahead = run.pick(&["7d", "7d", "30d", "6m"]).unwrap_or_default();
                vec![format!("ask plan {node} in {ahead} for 1h{}", if yes { " yes" } else { "" })]
            }
            46..62 => round(run, &node),
            62..71 => death_or_boot(run, &node),
            71..76 if run.shown().state.paused.is_none() => vec!["ask pause drill".to_owned()],
            71..80 => Vec::from_iter(run.shown().state.paused.as_ref().map(|_| "ask resume".to_owned())),
            80..85 => abort(run, &node),
            _ => follow_advice(run, advised),
        };
        for line in &lines {
            run.happen(line).await?;
        }
        if !lines.is_empty() {
            return Ok(());
        }
    }
}

/// A fan that flaps is confirmed at once; one that fails steadily after ten minutes.
fn alarm(run: &mut Run, node: &NodeName) -> Vec<String> {
    let (fires, clears) = (format!("alarm {node} FAN3"), format!("clears {node} FAN3"));
    if run.teller.firing.keys().any(|fault| &fault.node == node) {
        return vec![clears];
    }
    let flaps = format!("flaps {node} FAN3 times 3 every 2");
    match run.chance.below(6) {
        0 => vec![fires],
        1 | 2 => vec![fires, clears],
        // Delivered, and not listed by Alertmanager.
        3 => vec![flaps],
        _ => vec![flaps, fires],
    }
}

fn round(run: &mut Run, first: &NodeName) -> Vec<String> {
    if run.shown().state.round.is_some() {
        return Vec::new();
    }
    let how = run.pick(&["begin", "begin", "begin", "start"]).unwrap_or_default();
    let soak = run.pick(&["0s", "0s", "1d"]).unwrap_or_default();
    vec![format!("round {how} \"order: [{first}]\" \"first: {{soak: {soak}}}\"")]
}

/// One node is dead at a time.
fn death_or_boot(run: &Run, node: &NodeName) -> Vec<String> {
    let world = run.teller.ports.world();
    match world.nodes.iter().find(|(_, machine)| !machine.powered()) {
        Some((dead, _)) => vec![format!("boots {dead}")],
        None => vec![format!("dies {node}")],
    }
}

fn abort(run: &Run, node: &NodeName) -> Vec<String> {
    let shown = run.shown();
    let case = shown.state.cases.iter().find(|case| &case.node == node);
    let case = case.filter(|case| !matches!(case.phase, Phase::GivingBack { .. }));
    Vec::from_iter(case.map(|case| format!("ask case {} abort later", case.id)))
}

fn follow_advice(run: &mut Run, advised: &[String]) -> Vec<String> {
    Vec::from_iter(run.pick(advised).map(|line| format!("types \"{line}\"")))
}
