//! The simulation's record of who did what, for audits. No port or API exposes it.

use std::collections::BTreeMap;

use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::SimCluster;
use super::static_str::StaticStr;

/// Who performs an action. The simulation tracks this, although a real cluster does not record who set a flag.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SimActor {
    Pitlane,
    Human,
    /// Proxmox's HA manager.
    Ha,
}

/// An action that the simulated cluster accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SimEffect {
    pub at: Time,
    pub by: SimActor,
    /// The kind of action, as `StepAction::name` spells it: `migrate`, `maintenance_on`, `noout_off`,
    /// `open_work_order`, …
    #[serde(deserialize_with = "super::static_str::deserialize_leaked_str")]
    pub kind: StaticStr,
    /// The guest, node or host that was acted on, or the step id for a work order.
    pub subject: String,
}

impl SimCluster {
    pub(crate) fn record_effect(&mut self, actor: SimActor, kind: &'static str, subject: impl ToString) {
        let subject = subject.to_string();
        if actor == SimActor::Pitlane {
            self.assert_effect_is_permitted(kind, &subject);
        }
        self.effects.push(SimEffect { at: self.now, by: actor, kind, subject });
        self.mark_changed();
    }

    /// Counts the effects that `actor` caused, by kind.
    pub fn count_effects_by(&self, actor: SimActor) -> BTreeMap<&'static str, usize> {
        let mut counts = BTreeMap::new();
        for effect in self.effects.iter().filter(|e| e.by == actor) {
            *counts.entry(effect.kind).or_default() += 1;
        }
        counts
    }
}
