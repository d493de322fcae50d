//! What is read for rounds: the software of nodes, the running tasks, and the looks that a plan needs.

use std::collections::BTreeMap;

use futures::future::join_all;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::Software;
use pitlane_model::observed::{Observed, Task, Wish};
use pitlane_model::round::{Round, RoundFile};
use pitlane_model::rules::Rules;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::state::State;
use pitlane_model::time::{Time, age};

use super::look::{SOURCE_MAX, look, too_slow};
use super::{Memory, World};

/// Processes of ssh in one look. The other nodes are read by the next ones.
const AT_ONCE: usize = 8;
const SLOW_LOOKS_MAX: usize = 3;

pub(super) async fn software(
    world: &World,
    wish: &Wish,
    before: &Observed,
) -> BTreeMap<NodeName, Seen<Software>> {
    let (mut all, mut due) = (BTreeMap::new(), Vec::new());
    for (node, age_max) in &wish.software {
        match before.software.get(node) {
            Some(seen @ Seen::Known { at, .. }) if age(world.clock.now(), *at) < age_max.0 => {
                drop(all.insert(node.clone(), seen.clone()))
            }
            _ => due.push(node),
        }
    }
    let answers =
        due.into_iter().take(AT_ONCE).map(|node| async move { (node.clone(), read(world, node).await) });
    all.extend(join_all(answers).await);
    all
}

async fn read(world: &World, node: &NodeName) -> Seen<Software> {
    let Some(helper) = &world.helper else {
        return Trouble::NotConfigured("no root helper is configured".to_owned()).into();
    };
    let at = world.clock.now();
    match tokio::time::timeout(SOURCE_MAX, helper.software(node)).await {
        Ok(answer) => answer.map_or_else(Seen::from, |software| Seen::known(software, at)),
        Err(_) => too_slow(node.as_str()),
    }
}

pub(super) async fn running_tasks(world: &World, wish: &Wish) -> Seen<Vec<Task>> {
    if !wish.running_tasks {
        return Seen::NotAsked;
    }
    match tokio::time::timeout(SOURCE_MAX, world.pve.running_tasks(&wish.avoid)).await {
        Ok(answer) => answer.map_or_else(Seen::from, |tasks| Seen::known(tasks, world.clock.now())),
        Err(_) => too_slow("Proxmox"),
    }
}

/// Plans as the turns would, and stores nothing. The inner error: what is wrong with the file.
pub(super) async fn plan(
    world: &World,
    rules: &Rules,
    memory: &Memory,
    file: &RoundFile,
) -> Result<Result<Round, String>, Trouble> {
    let mut state = State { round: None, ..State::clone(&*memory.state(world).await?) };
    let nothing = Observed::nothing(Time::MIN);
    let mut seen = look(world, rules, memory, &Wish::default(), &state, &nothing).await?;
    seen.blind().map_or(Ok(()), Err)?;
    let mut round = match pitlane_decide::draft_round(file, "pitlane".into(), &state, &seen, rules) {
        Ok(round) => round,
        Err(wrong) => return Ok(Err(wrong)),
    };
    // Each look brings at least one node, unless it took too long.
    let mut looks_left = round.nodes.len() + SLOW_LOOKS_MAX;
    loop {
        state.round = Some(round.clone());
        seen = look(world, rules, memory, &pitlane_decide::wish(&state), &state, &seen).await?;
        round = match pitlane_decide::plan_round_further(round, &state, &seen, rules) {
            (round, Ok(())) => return Ok(Ok(Round { wait: None, ..round })),
            (round, Err(wait)) if wait.wants_a_deeper_look() && looks_left > 0 => round,
            (round, Err(wait)) if wait.is_stale() && looks_left > 0 => Round { wait: Some(wait), ..round },
            (_, Err(wait)) => return Err(Trouble::Unreachable(format!("{wait}; {}", wait.remedy()))),
        };
        looks_left -= 1;
    }
}
