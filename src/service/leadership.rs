//! Tracks whether this instance decides for a cluster, and runs the reconcile loop while it does.
//!
//! Each time the lease is acquired, a new loop starts, as if the process had restarted. That loop ends when the lease
//! does. The adapters and the displayed state are kept from one loop to the next.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard};

use async_trait::async_trait;
use pitlane_adapters::bmc::BmcAdapter;
use pitlane_adapters::tickets::TeamTickets;
use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::cluster_stop::StopOptions;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::locks::MutexExt;
use pitlane_model::notice::ChannelName;
use pitlane_model::rounds::Round;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::rules::{AutomationMode, Rules};
use pitlane_model::seen::PortError;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::{LetterPorts, LiveQueries};
use pitlane_reconcile::delivery::{NoticeChannels, NoticeDelivery};
use pitlane_reconcile::{Reconciler, TurnOffset};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::status_page::LeaderHandles;
use super::store_handles::StoreHandles;
use super::{Adapters, ClusterContext, notify};

/// Whether this instance decides for one cluster, and the loop that does so.
pub(crate) struct Leadership {
    context: ClusterContext,
    snapshot: watch::Sender<Arc<TurnSnapshot>>,
    /// Sends notices directly, bypassing the outbox, with or without the lease.
    pub direct_delivery: Arc<NoticeDelivery>,
    /// What is needed to send letters to customers under the current configuration.
    pub mailing: watch::Sender<Option<Arc<LetterPorts>>>,
    current: Mutex<CurrentSetup>,
}

/// The current configuration, and the running loop if there is one.
struct CurrentSetup {
    adapters: Adapters,
    rules: Rules,
    channels: NoticeChannels,
    term: Option<LeaderTerm>,
}

/// One period in which this instance holds the lease, with the reconcile loop that runs during it.
#[derive(Clone)]
pub(crate) struct LeaderTerm {
    pub reconciler: Arc<Reconciler>,
    delivery: Arc<NoticeDelivery>,
    stored: StoreHandles,
    /// The number of wake-up requests for the cluster at the time when this instance took the lease.
    wakes: u64,
}

impl Leadership {
    /// Creates the leadership state without starting a loop.
    pub(crate) fn new(context: ClusterContext, adapters: Adapters, rules: Rules, channels: NoticeChannels) -> Self {
        let direct_delivery = Arc::new(notify::build_notice_delivery(channels.clone(), &context, &context.stored));
        let mailing = watch::Sender::new(adapters.letter_ports());
        let current = Mutex::new(CurrentSetup { adapters, rules, channels, term: None });
        Self {
            context,
            snapshot: watch::Sender::new(Arc::new(TurnSnapshot::before_first_turn())),
            direct_delivery,
            mailing,
            current,
        }
    }

    /// Creates the reconcile loop for a new term, the period in which this instance leads. The loop writes through
    /// `store_handles`. `wake_count` is the number of wake-up requests for the cluster so far.
    pub(crate) fn start_term(&self, store_handles: StoreHandles, wake_count: u64) -> LeaderTerm {
        let mut current = self.lock_setup();
        // Discard the previous loop's observations, so that they are not mistaken for this loop's.
        self.clear_observations(None);
        let spread = self
            .context
            .cluster
            .as_ref()
            .map_or_else(TurnOffset::default, |name| TurnOffset::from_cluster_name(name.as_str()));
        let ports = current.adapters.ports_with_store(&store_handles);
        let reconciler = Reconciler::new(ports, current.rules.clone(), self.context.wake.clone())
            .with_command_run(self.context.command.clone())
            .with_fleet_records(self.context.fleet_records.clone());
        let reconciler = Arc::new(reconciler.with_turn_offset(spread).with_snapshot_channel(self.snapshot.clone()));
        let delivery = Arc::new(notify::build_notice_delivery(current.channels.clone(), &self.context, &store_handles));
        let term = LeaderTerm { reconciler, delivery, stored: store_handles, wakes: wake_count };
        current.term = Some(term.clone());
        drop(current);
        self.context.metrics.set_leading(true);
        term
    }

    /// Records that this instance no longer leads the cluster. Call it once the lease is lost or released.
    pub(crate) fn end_term(&self) {
        self.lock_setup().term = None;
        self.context.metrics.set_leading(false);
        self.clear_observations(Some("the lease of the cluster ended".to_owned()));
    }

    /// Clears the observations from the snapshot that the front ends display. The stored state stays in the snapshot,
    /// because outdated data is more useful than an empty view.
    fn clear_observations(&self, failure_reason: Option<String>) {
        self.snapshot.send_modify(|snapshot| {
            let state = snapshot.state.clone();
            *snapshot = Arc::new(TurnSnapshot { state, failing: failure_reason, ..TurnSnapshot::before_first_turn() });
        });
    }

    /// Sets what the front ends display while no loop runs in this instance.
    pub(crate) fn publish_snapshot(&self, snapshot: TurnSnapshot) {
        self.snapshot.send_replace(Arc::new(snapshot));
    }

    /// Displays why the cluster's state is unknown, while no loop runs in this instance.
    pub(crate) fn publish_failure(&self, why: String) {
        self.snapshot.send_modify(|snapshot| Arc::make_mut(snapshot).failing = Some(why));
    }

    pub(crate) fn subscribe_snapshot(&self) -> watch::Receiver<Arc<TurnSnapshot>> {
        self.snapshot.subscribe()
    }

    /// The number of wake-up requests for the cluster when this instance began to lead, or `None` if it does not lead.
    pub(crate) fn wake_count_at_term_start(&self) -> Option<u64> {
        self.lock_setup().term.as_ref().map(|term| term.wakes)
    }

    /// The handles for acting as the leader; `None` without the lease or in observe mode.
    pub(crate) fn leader_handles(&self) -> Option<LeaderHandles> {
        let current = self.lock_setup();
        let term = current.term.as_ref().filter(|_| current.rules.mode != AutomationMode::Observe)?;
        Some(LeaderHandles {
            store: term.stored.store.clone(),
            notify: current.rules.notify.clone(),
            delivery: term.reconciler.notice_delivery_wake_signal(),
        })
    }

    /// The store through which the journal may be written; `None` without the lease.
    pub(crate) fn leader_store(&self) -> Option<Arc<dyn pitlane_ports::StorePort>> {
        self.lock_setup().term.as_ref().map(|term| term.stored.store.clone())
    }

    /// The channels that page people; none in observe mode.
    pub(crate) fn paging_channels(&self) -> Vec<ChannelName> {
        let rules = &self.lock_setup().rules;
        if rules.mode == AutomationMode::Observe { Vec::new() } else { rules.notify.page.clone() }
    }

    /// Applies a new configuration to the running loop from its next turn on, and to all later loops.
    pub(crate) fn replace_config(&self, adapters: Adapters, rules: Rules, channels: NoticeChannels) {
        let mut current = self.lock_setup();
        self.mailing.send_replace(adapters.letter_ports());
        self.direct_delivery.replace_channels(channels.clone());
        if let Some(term) = &current.term {
            term.reconciler.replace_inputs(adapters.ports_with_store(&term.stored), rules.clone());
            term.delivery.replace_channels(channels.clone());
        }
        current.adapters = adapters;
        current.rules = rules;
        current.channels = channels;
    }

    pub(crate) fn ticket_system(&self) -> Option<Arc<TeamTickets>> {
        self.lock_setup().adapters.ticket_system()
    }

    pub(crate) fn bmc_adapter(&self) -> Option<Arc<BmcAdapter>> {
        self.lock_setup().adapters.bmcs.clone()
    }

    fn lock_setup(&self) -> MutexGuard<'_, CurrentSetup> {
        self.current.lock_ignoring_poison()
    }
}

impl LeaderTerm {
    /// Spawns the term's reconcile loop and its notice delivery.
    pub(crate) fn spawn_tasks(&self, leadership: &Leadership, stop: &CancellationToken) -> JoinSet<()> {
        let span = leadership.context.tracing_span();
        let reconciler = self.reconciler.clone();
        let delivery = self.delivery.clone();
        let wake = self.reconciler.notice_delivery_wake_signal();
        let mut tasks = JoinSet::new();
        let ends = stop.clone();
        tasks.spawn(async move { delivery.run_delivery_loop(wake, ends).await });
        let ends = stop.clone();
        tasks.spawn(async move { reconciler.run(ends).await }.instrument(span));
        tasks
    }
}

#[async_trait]
impl LiveQueries for Leadership {
    async fn preview_cluster_stop(&self, options: StopOptions) -> Result<StopPreview, PortError> {
        self.reconciler_for_queries().preview_cluster_stop(options).await
    }

    async fn plan_round_or_explain_mistake(&self, file: &RoundFile) -> Result<Result<Round, String>, PortError> {
        self.reconciler_for_queries().plan_round_or_explain_mistake(file).await
    }

    async fn assess_drain(&self, node: &NodeName, shut_down: &BTreeSet<GuestId>) -> Result<VerdictWithPlan, PortError> {
        self.reconciler_for_queries().assess_drain(node, shut_down).await
    }

    async fn assess_nodes(&self, nodes: &[NodeName]) -> Result<Vec<VerdictWithPlan>, PortError> {
        self.reconciler_for_queries().assess_nodes(nodes).await
    }

    async fn query_recovery_view(&self, query: &RecoveryQuery) -> Result<RecoveryView, PortError> {
        self.reconciler_for_queries().query_recovery_view(query).await
    }
}

impl Leadership {
    /// Checks the clock of an instance without the lease. Such an instance still timestamps what operators submit, but
    /// runs no turns that would check its clock.
    pub(crate) async fn correct_clock_if_due(&self) {
        self.reconciler_for_queries().correct_clock_if_due().await;
    }

    /// The running reconciler or, without the lease, a temporary one that can only read.
    pub(super) fn reconciler_for_queries(&self) -> Arc<Reconciler> {
        let current = self.lock_setup();
        match &current.term {
            Some(term) => term.reconciler.clone(),
            None => Arc::new(
                Reconciler::new(
                    current.adapters.ports_with_store(&self.context.stored),
                    current.rules.clone(),
                    Arc::default(),
                )
                .with_command_run(self.context.command.clone())
                .with_fleet_records(self.context.fleet_records.clone()),
            ),
        }
    }
}
