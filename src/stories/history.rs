//! Writes a story's history and its final state as text.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use pitlane_model::time::{Time, age_at};
use pitlane_sim::world::SimActor;

use crate::harness::{MAX_STORY_DURATION, StoryRunner};
use crate::restore_script;

impl StoryRunner {
    /// The journal and the remarks, sorted by time and then by the number that each line has for that purpose.
    pub(crate) async fn history_lines(&self) -> Result<Vec<(Time, u64, String)>, String> {
        let mut lines: Vec<(Time, u64, String)> = Vec::new();
        for (seq, entry) in self.store.read_journal(None, 0, 10_000).await.map_err(|t| t.to_string())? {
            let who = entry.case.map_or_else(|| "      ".to_owned(), |case| format!("case {case}"));
            let at = self.entry_times.get(&seq).copied().unwrap_or(entry.at);
            lines.push((at, seq, format!("{who}  {}", entry.what)));
        }
        lines.extend(self.remarks.iter().map(|(at, text)| (*at, u64::MAX, text.clone())));
        let jobs = self.ports.lock_cluster().restore_script.history.clone();
        lines.extend(jobs.into_iter().map(|(at, text)| (at, 0, format!("({text})"))));
        lines.sort();
        Ok(lines)
    }

    /// The story's history: the journal and the remarks in time order, followed by the final state.
    pub async fn render_history(&self) -> Result<String, String> {
        let lines = self.history_lines().await?;
        let mut text = String::new();
        let has_dates = age_at(self.now(), self.began) > MAX_STORY_DURATION;
        for (at, _, line) in lines {
            let secs = age_at(at, self.began).as_secs();
            let _ = if has_dates {
                writeln!(text, "{}  {line}", at.strftime("%Y-%m-%d %H:%M:%S"))
            } else {
                writeln!(text, "{:02}:{:02}:{:02}  {line}", secs / 3600, secs / 60 % 60, secs % 60)
            };
        }
        let _ = write!(text, "--\n{}", self.describe_final_state().await?);
        Ok(text)
    }

    /// Describes an unfinished stop, the cases, displaced guests, flags, open work orders and pitlane's actions, one line each.
    pub async fn describe_final_state(&self) -> Result<String, String> {
        let cases = self.store.cached_cases().await?;
        let mut text = self.describe_unfinished_stop().await?;
        for case in cases.iter().rev() {
            let wait = case.wait.as_ref().filter(|_| case.is_open()).map_or_else(String::new, |w| format!(" ({w})"));
            let _ = writeln!(text, "case {} {}: {}{wait}", case.id, case.node, case.phase.name());
        }
        let world = self.ports.lock_cluster();
        let away: BTreeSet<String> = world
            .origin
            .keys()
            .filter(|id| world.guests.contains_key(id) && !world.is_in_initial_state(**id))
            .map(|id| format!("{id} on {}", world.guests[id].node))
            .collect();
        let _ = writeln!(text, "guests not as they were: {}", join_or_none(&away));
        let held: BTreeSet<String> = world
            .ha
            .maintenance_by
            .iter()
            .map(|(node, (who, _))| format!("maintenance {node} ({who:?})"))
            .chain(
                world
                    .ceph
                    .iter()
                    .flat_map(|ceph| ceph.host_noout.iter().map(|(host, (who, _))| format!("noout {host} ({who:?})"))),
            )
            .chain(world.ha.disarming.map(|disarming| format!("HA disarmed ({:?})", disarming.by)))
            .chain(world.machines.iter().flat_map(|(node, machine)| {
                let lit = machine.bmc.iter().flat_map(|bmc| &bmc.lit);
                lit.map(move |(target, who)| format!("locate {node} {target} ({who:?})"))
            }))
            .chain(
                world
                    .silences
                    .values()
                    .filter(|set| set.ends_at > world.now)
                    .map(|set| format!("silence {} ({:?})", set.silenced_node(), set.by)),
            )
            .collect();
        let _ = writeln!(text, "held: {}", join_or_none(&held));
        let _ = writeln!(text, "work orders open: {}", world.board.open_orders().len());
        text += &crate::rounds::describe_jobs(&world);
        text += &restore_script::describe_restores(&world);
        let did: BTreeSet<String> = world
            .count_effects_by(SimActor::Pitlane)
            .into_iter()
            .map(|(kind, times)| format!("{kind} {times}"))
            .collect();
        let _ = writeln!(text, "pitlane did: {}", join_or_none(&did));
        Ok(text)
    }
}

fn join_or_none(all: &BTreeSet<String>) -> String {
    if all.is_empty() { "none".to_owned() } else { all.iter().cloned().collect::<Vec<_>>().join(", ") }
}
