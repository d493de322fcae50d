//! Explores all reachable states breadth first, so that the path to the first violated invariant is a shortest one. A
//! backward search finds the states from which a goal can still be reached.

use std::collections::{HashMap, VecDeque};
use std::hash::{BuildHasherDefault, Hasher};

use super::moves::{self, ModelMove};
use super::rules::ProtocolRules;
use super::state::{InvariantViolation, ModelState};
use super::turns;

/// Far more than any test needs. It stops a model that grew by accident before it exhausts memory.
const MAX_STATES: usize = 4_000_000;

pub struct StateGraph {
    pub rules: ProtocolRules,
    pub states: HashMap<ModelState, u32, BuildHasherDefault<FastHasher>>,
    pub edges: Vec<StateEdge>,
    /// For each state, its predecessor and the move by which it was first reached.
    predecessors: Vec<(u32, ModelMove)>,
    /// The first violation and its state. Exploration stopped there.
    pub first_violation: Option<(InvariantViolation, u32)>,
    pub depth: usize,
}

#[derive(Clone, Copy)]
pub struct StateEdge {
    pub from: u32,
    pub to: u32,
    pub by: moves::MoveActor,
}

/// Explores all states, stopping at the first that violates an invariant in `watch`. Other violations are ignored.
pub fn explore_states(rules: ProtocolRules, watch: &[InvariantViolation]) -> StateGraph {
    let mut graph = StateGraph {
        rules,
        states: HashMap::default(),
        edges: Vec::new(),
        predecessors: vec![(0, ModelMove::Begin)],
        first_violation: None,
        depth: 0,
    };
    let start = ModelState::new();
    graph.states.insert(start, 0);
    let mut queue = VecDeque::from([(start, 0_u32, 0_usize)]);
    let mut next = Vec::new();
    while let Some((world, number, depth)) = queue.pop_front() {
        graph.depth = depth;
        next.clear();
        moves::add_all_moves(&rules, &world, &mut next);
        for (step, mut after) in next.drain(..) {
            let violation = after.violation.take().filter(|violation| watch.contains(violation));
            turns::prune_doomed_actions(&rules, &mut after);
            after.renumber_terms();
            after.violation = violation;
            let fresh = u32::try_from(graph.states.len()).expect("fewer than STATES_MAX");
            let to = *graph.states.entry(after).or_insert(fresh);
            if to == fresh {
                assert!(graph.states.len() < MAX_STATES, "the model has grown out of hand");
                graph.predecessors.push((number, step));
                match violation {
                    Some(violation) => {
                        graph.first_violation = Some((violation, to));
                        return graph;
                    }
                    None => queue.push_back((after, to, depth + 1)),
                }
            }
            graph.edges.push(StateEdge { from: number, to, by: step.actor() });
        }
    }
    graph
}

impl StateGraph {
    /// The moves that lead from the initial state to this one.
    pub fn path_to(&self, mut to: u32) -> Vec<ModelMove> {
        let mut path = Vec::new();
        while to != 0 {
            let (from, step) = self.predecessors[to as usize];
            path.push(step);
            to = from;
        }
        path.reverse();
        path
    }

    /// For each state, the fewest ticks until `goal` holds, using only time and the moves of the instance `only`.
    /// `None` means never.
    pub fn min_ticks_to_goal(&self, only: u8, goal: impl Fn(&ModelState) -> bool) -> Vec<Option<u32>> {
        let mut back: Vec<Vec<(u32, bool)>> = vec![Vec::new(); self.states.len()];
        for edge in &self.edges {
            match edge.by {
                moves::MoveActor::Instance(by) if by == only => back[edge.to as usize].push((edge.from, false)),
                moves::MoveActor::Time => back[edge.to as usize].push((edge.from, true)),
                moves::MoveActor::Instance(_) | moves::MoveActor::Environment => {}
            }
        }
        let mut ticks = vec![None; self.states.len()];
        let mut queue: VecDeque<(u32, u32)> =
            self.states.iter().filter(|(world, _)| goal(world)).map(|(_, number)| (*number, 0)).collect();
        while let Some((state, cost)) = queue.pop_front() {
            if ticks[state as usize].is_some_and(|known| known <= cost) {
                continue;
            }
            ticks[state as usize] = Some(cost);
            for (before, tick) in &back[state as usize] {
                if *tick { queue.push_back((*before, cost + 1)) } else { queue.push_front((*before, cost)) }
            }
        }
        ticks
    }
}

/// A fast hasher; the standard one would take half of the run time.
#[derive(Default)]
pub struct FastHasher(u64);

impl Hasher for FastHasher {
    fn finish(&self) -> u64 {
        self.0 ^ (self.0 >> 29)
    }

    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.write_u64(u64::from(*byte));
        }
    }

    fn write_u8(&mut self, n: u8) {
        self.write_u64(u64::from(n));
    }

    fn write_i8(&mut self, n: i8) {
        self.write_u64(u64::from(n.cast_unsigned()));
    }

    fn write_isize(&mut self, n: isize) {
        self.write_u64(n.cast_unsigned() as u64);
    }

    fn write_usize(&mut self, n: usize) {
        self.write_u64(n as u64);
    }

    fn write_u64(&mut self, n: u64) {
        self.0 = (self.0.rotate_left(5) ^ n).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }
}
