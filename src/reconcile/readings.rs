//! Slow readings that are made outside the turns: those of a verdict that an operator was shown, and what is
//! renewed beside the turns while guests migrate. A turn treats them like its own earlier readings, by their age.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_decide::ReadShortcuts;
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::observation::Observed;
use pitlane_model::observed::description::DescriptionReading;
use pitlane_model::observed::{CephView, NodeSurvey, PveView};
use pitlane_model::request::RequestKind;
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::time::{age_at, time_after};

use crate::survey::Surveys;
use crate::{Reconciler, ceph, descriptions, survey};

const RENEWAL_INTERVAL: Duration = Duration::from_secs(1);
/// A reading is renewed this long before a turn would have to wait for it.
const RENEWAL_LEAD: Duration = Duration::from_secs(3);

/// A command passes it from the loop that shows the plan to the loop that carries it out.
#[derive(Clone, Default)]
pub struct KeptReadings(Arc<Mutex<Readings>>);

#[derive(Default)]
struct Readings {
    surveys_of_verdicts: BTreeMap<NodeName, NodeSurvey>,
    /// What the latest verdict has read of Proxmox.
    view_of_verdict: Option<PveView>,
    /// It tells the drain's first turn which OSDs to ask about. That turn reads Ceph again.
    ceph_of_verdict: Seen<CephView>,
    renewed: Option<RenewedReadings>,
}

struct RenewedReadings {
    ceph: Seen<CephView>,
    surveys: Surveys,
    descriptions: BTreeMap<NodeName, DescriptionReading>,
}

impl KeptReadings {
    /// Keeps the readings on which a verdict rests, for the drain that may follow.
    pub(crate) fn keep_readings_of_verdict(&self, node: &NodeName, observed: &Observed) {
        let mut readings = self.0.lock_ignoring_poison();
        readings.view_of_verdict = Some(observed.pve.clone());
        readings.ceph_of_verdict = observed.ceph.clone();

        let surveys = &mut readings.surveys_of_verdicts;
        surveys.retain(|_, survey| age_at(observed.at, survey.asked_at) < survey::REREAD_AFTER);
        surveys.extend(observed.surveys.get(node).map(|survey| (node.clone(), survey.clone())));
    }

    /// Returns the last turn's observation with the readings that were made since.
    pub(crate) fn add_to<'a>(&self, previous: &'a Observed, state: &StoredState) -> Cow<'a, Observed> {
        let mut readings = self.0.lock_ignoring_poison();
        let mut previous = Cow::Borrowed(previous);
        if let Some(renewed) = &readings.renewed {
            renewed.replace_older_readings(previous.to_mut());
        }

        for request in &state.requests {
            if let RequestKind::Drain { node, .. } = &request.ask
                && let Some(survey) = readings.surveys_of_verdicts.remove(node)
            {
                let previous = previous.to_mut();
                previous.surveys.entry(node.clone()).or_insert(survey);
                if let Some(view) = readings.view_of_verdict.take()
                    && view.first.observed_at() > previous.pve.first.observed_at()
                {
                    previous.pve = PveView { token: previous.pve.token.clone(), ..view };
                    previous.ceph = std::mem::take(&mut readings.ceph_of_verdict);
                }
            }
        }
        previous
    }
}

impl RenewedReadings {
    /// A reading that a turn has dropped, or could not repeat, stays so.
    fn replace_older_readings(&self, observed: &mut Observed) {
        if observed.ceph.observed_at().is_some_and(|at| self.ceph.observed_at() > Some(at)) {
            observed.ceph = self.ceph.clone();
        }

        let read_at =
            |survey: &NodeSurvey| (survey.asked_at, survey.machines.values().filter_map(Seen::observed_at).max());
        for (node, survey) in &mut observed.surveys {
            if let Some(renewed) = self.surveys.by_node.get(node).filter(|renewed| read_at(renewed) > read_at(survey)) {
                survey.clone_from(renewed);
                observed.surveys_without_backups.extend(self.surveys.without_backups.get(node).cloned());
            }
        }

        for (node, reading) in &mut observed.descriptions {
            if let Some(renewed) = self.descriptions.get(node).filter(|renewed| renewed.asked_at > reading.asked_at) {
                reading.clone_from(renewed);
            }
        }
    }
}

impl Reconciler {
    #[must_use]
    pub fn with_kept_readings(self, readings: KeptReadings) -> Self {
        Self { readings, ..self }
    }

    /// Renews slow readings while guests migrate. No turn depends on this: it reads what it finds too old.
    pub(crate) async fn renew_readings_beside_turns(&self) {
        let mut snapshots = self.snapshot.subscribe();
        while snapshots.changed().await.is_ok() {
            while self.has_something_to_watch().await {
                self.renew_due_readings().await;
                tokio::time::sleep(RENEWAL_INTERVAL).await;
            }
            self.readings.0.lock_ignoring_poison().renewed = None;
        }
    }

    async fn renew_due_readings(&self) {
        let inputs = self.current_inputs();
        let ports = &inputs.ports;
        let snapshot = Arc::clone(&self.snapshot.borrow());
        let state = &snapshot.state;
        let read_plan = &pitlane_decide::plan_reads(state);
        let previous = &*self.readings.add_to(&snapshot.observed, state);
        let shortcuts = &ReadShortcuts::for_turn(state, read_plan, previous, true, ports.clock.now());
        // A reading that the turns have yet to make would be made twice.
        let is_surveyed = read_plan.surveys.iter().all(|node| snapshot.observed.surveys.contains_key(node));
        if !shortcuts.may_reuse_guests() || !is_surveyed {
            return;
        }

        let needed_at = time_after(ports.clock.now(), RENEWAL_LEAD);
        let read_ceph = async {
            let is_due = shortcuts.may_reuse_ceph
                && previous.ceph.last_value().is_some()
                && !ceph::may_reuse_view(previous, shortcuts, needed_at);
            match ports.ceph.as_deref() {
                Some(ceph) if is_due => ceph::read_view(ceph, &read_plan.avoided_members).await,
                _ => previous.ceph.clone(),
            }
        };
        let (ceph, surveys, descriptions) = tokio::join!(
            read_ceph,
            survey::read_surveys(ports, read_plan, previous, shortcuts, needed_at),
            descriptions::read_descriptions(ports, read_plan, state, previous, needed_at),
        );
        self.readings.0.lock_ignoring_poison().renewed = Some(RenewedReadings { ceph, surveys, descriptions });
    }
}
