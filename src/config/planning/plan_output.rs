//! Writes a plan in the format `pitlane-plan/1`, with names instead of indexes and with rounded figures.

use pitlane_planner::PlannerResult;
use pitlane_planner::instance::PlannerInstance;
use serde_json::{Value, json};

pub fn plan_to_json(instance: &PlannerInstance, result: &PlannerResult) -> Value {
    let guest = |at: usize| instance.guests[at].id.as_str();
    let node = |at: usize| instance.nodes[at].id.as_str();
    let moves = result.moves.iter().map(|m| {
        let after: Vec<&str> = m.after.iter().map(|at| guest(*at)).collect();
        json!({"guest": guest(m.guest), "to": node(m.to), "wave": m.wave, "after": after})
    });
    // Shutdowns come last in the plan, when all other guests are safe. No move has to wait for the room that a shutdown
    // frees.
    let stops = result.stops.iter();
    let stops = stops.map(|at| json!({"guest": guest(*at), "action": "stop", "wave": 0, "after": []}));
    let unplaced = result.left.iter().map(|left| {
        let mut entry = json!({"guest": guest(left.guest), "why": left.why.name()});
        if !left.blockers.is_empty() {
            let blockers = left.blockers.iter();
            entry["blockers"] = blockers.map(|(at, why)| json!({"node": node(*at), "reason": why.name()})).collect();
        }
        entry
    });
    let f = &result.forecast;
    let round = |x: f64, to: f64| (x * to).round() / to;
    let mut plan = json!({
        "format": "pitlane-plan/1",
        "instance": instance.id,
        "moves": moves.chain(stops).collect::<Vec<_>>(),
        "unplaced": unplaced.collect::<Vec<_>>(),
        "schedule": {
            "admission": "guarded",
            "max_parallel": instance.params.max_parallel,
            "per_source": instance.params.slots_out,
            "per_target": instance.params.slots_in,
            "guard_dirty": result.guard_dirty,
            "head_of_line": false,
        },
        "forecast": {
            "makespan_s": round(f.makespan, 100.0),
            "bound_s": round(f.bound, 100.0),
            "throttled_s": round(f.throttled, 10.0),
            "imbalance_std": round(f.imbalance, 1e5),
            "n1_fail": f.n_plus_one_fails,
            "made_room": f.made_room,
        },
    });
    if let Some(canary) = result.canary {
        plan["canary"] = guest(canary).into();
    }
    plan
}
