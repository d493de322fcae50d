//! A look and a verdict for a person who asks about a node. Nothing is stored or touched.

use std::sync::Arc;

use pitlane_model::ids::NodeName;
use pitlane_model::seen::Trouble;
use pitlane_model::shown::Judged;
use pitlane_model::state::State;

use super::{Reconciler, TurnInputs, look};

impl Reconciler {
    /// `state` may be that of another process's store.
    ///
    /// # Errors
    /// Our own store cannot be read, or there is no policy to judge the node by.
    pub async fn judge_with(&self, node: &NodeName, state: &State) -> Result<Judged, Trouble> {
        let inputs = self.inputs();
        let TurnInputs { world, rules } = &*inputs;
        let world = &world.for_reading();
        let mut wish = pitlane_decide::wish(state);
        wish.nodes.insert(node.clone());
        wish.surveys.insert(node.clone());
        // One node in place of the loop's choice, never in addition: three nodes would be left without a second opinion.
        if !state.cases.iter().any(|case| case.holds_the_node()) {
            wish.avoid = [node.clone()].into();
        }
        let before = Arc::clone(&self.shown.borrow());
        let mut observed = look::look(world, rules, &self.memory, &wish, state, &before.observed).await?;
        let more = pitlane_decide::might_make_room(node, state, &observed, rules);
        if !more.is_empty() {
            wish.guests.extend(more);
            observed = look::look(world, rules, &self.memory, &wish, state, &observed).await?;
        }
        pitlane_decide::judge(node, state, &observed, rules)
            .map_err(|wait| Trouble::NotConfigured(wait.to_string()))
    }
}
