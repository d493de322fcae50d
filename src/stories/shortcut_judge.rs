//! Checks the reading shortcuts: what a turn does on a shortened reading must also follow from a full one.
//!
//! The table "Readings that are used again" in `docs/development/architecture.md` has the allowed difference.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use pitlane_decide::{CEPH_REUSED_FOR, ClearedActions, DecidedTurn, decide};
use pitlane_model::locks::MutexExt;
use pitlane_model::observation::Observed;
use pitlane_model::rules::Rules;
use pitlane_model::state::StoredState;
use pitlane_model::step::StepAction;
use pitlane_reconcile::{Ports, ShortcutAudit};
use pitlane_sim::SimulatedPorts;

use crate::crash_injection::CrashInjector;
use crate::harness::build_ports;
use crate::story_store::StoryStore;

/// The judge of one turn.
pub struct ShortcutJudge<'a> {
    simulation: &'a SimulatedPorts,
    store: &'a Arc<StoryStore>,
    rules: &'a Rules,
    finding: Mutex<Option<String>>,
}

impl<'a> ShortcutJudge<'a> {
    pub fn new(simulation: &'a SimulatedPorts, store: &'a Arc<StoryStore>, rules: &'a Rules) -> Self {
        Self { simulation, store, rules, finding: Mutex::default() }
    }

    /// # Errors
    /// The turn has done something that a full reading would not have allowed.
    pub fn into_verdict(self) -> Result<(), String> {
        self.finding.lock_ignoring_poison().take().map_or(Ok(()), Err)
    }

    fn list_unsupported_effects(&self, state: &StoredState, decided: &DecidedTurn, full: &Observed) -> Vec<String> {
        let supported = list_effects(state, &decide(state, full, self.rules));
        list_effects(state, decided).difference(&supported).cloned().collect()
    }
}

impl ShortcutAudit for ShortcutJudge<'_> {
    /// While calls fail at random, any two readings differ, with or without shortcuts.
    fn is_judged(&self, state: &StoredState, decided: &DecidedTurn) -> bool {
        !self.simulation.lock_cluster().has_random_failures() && !list_effects(state, decided).is_empty()
    }

    /// A reading of the cluster itself would use up injected failures, and so change the story.
    fn copy_ports(&self, ports: &Ports) -> Ports {
        let copy = SimulatedPorts::new(self.simulation.lock_cluster().clone());
        let crashes = CrashInjector::never_crashing();
        Ports {
            clock: Arc::clone(&ports.clock),
            tickets: Arc::new(copy.clone()),
            mailing: ports.mailing.clone(),
            kill_files: ports.kill_files.clone(),
            ..build_ports(&copy, self.store, &crashes, self.rules, &Arc::default(), &Default::default())
        }
    }

    fn judge_decision(&self, state: &StoredState, shortened: &Observed, decided: &DecidedTurn, full: Observed) {
        let mut unsupported = self.list_unsupported_effects(state, decided, &full);
        if !unsupported.is_empty() && may_rest_on_old_ceph(state, shortened, decided) {
            let with_old_ceph = Observed { ceph: shortened.ceph.clone(), is_ceph_reused: true, ..full };
            unsupported = self.list_unsupported_effects(state, decided, &with_old_ceph);
        }

        if !unsupported.is_empty() {
            let finding =
                format!("at {}, a full reading would not have led to: {}", shortened.at, unsupported.join("; "));
            *self.finding.lock_ignoring_poison() = Some(finding);
        }
    }
}

/// The one allowed difference: for a minute after a change in Ceph, migrations still begin and a silence is renewed.
fn may_rest_on_old_ceph(state: &StoredState, shortened: &Observed, decided: &DecidedTurn) -> bool {
    let steps = decided.actions.steps.iter();
    let allowed = steps.filter(|step| matches!(step.action, StepAction::Migrate { .. } | StepAction::Silence { .. }));
    allowed.count() == list_effects(state, decided).len()
        && shortened.ceph.fresh_value(shortened.at, CEPH_REUSED_FOR).is_ok()
}

/// Each action on another system, and each phase that a case enters.
fn list_effects(state: &StoredState, DecidedTurn { decision, actions }: &DecidedTurn) -> BTreeSet<String> {
    let ClearedActions { steps, power_calls, restore_calls, work_calls, stop_calls, leaked_silences } = actions;
    let mut effects = BTreeSet::new();
    effects.extend(steps.iter().map(|step| format!("{} {:?}", step.id, step.action)));
    effects.extend(power_calls.iter().map(|call| format!("power {} {:?}", call.node, call.to)));
    effects.extend(restore_calls.iter().map(|call| format!("{:?}", call.action)));
    effects.extend(work_calls.iter().map(|call| format!("job {} on {}", call.action.id, call.action.node)));
    effects.extend(stop_calls.iter().map(|call| format!("{:?}", call.action)));
    effects.extend(leaked_silences.iter().map(|id| format!("end of silence {}", id.as_str())));

    for case in &decision.cases {
        let phase = case.phase.name();
        if !state.cases.iter().any(|stored| stored.id == case.id && stored.phase.name() == phase) {
            effects.insert(format!("case {} enters {phase}", case.id));
        }
    }
    effects
}
