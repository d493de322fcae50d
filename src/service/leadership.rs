//! Which instance decides for a cluster: this one, in a loop that holds the lease, or another one.
//!
//! Each lease has a loop of its own that knows nothing of the loop before it, as after a restart, and ends with the lease. The
//! adapters and the state that is shown outlast it.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use pitlane_model::ids::NodeName;
use pitlane_model::notice::ChannelName;
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::round::{Round, RoundFile};
use pitlane_model::rules::{Mode, Rules};
use pitlane_model::seen::Trouble;
use pitlane_model::shown::{Judged, Shown};
use pitlane_ports::{Looker, Mailing};
use pitlane_reconcile::delivery::{Channels, Delivery};
use pitlane_reconcile::{Reconciler, Spread};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::public::Leader;
use super::stored::Stored;
use super::{ClusterContext, Outside, notify};

/// Whether this instance decides for one cluster, and the loop that does so.
pub struct Leadership {
    context: ClusterContext,
    shown: watch::Sender<Arc<Shown>>,
    /// Sends notices to people without the outbox, with or without the lease.
    pub last_words: Arc<Delivery>,
    /// Of the configuration in force.
    pub mailing: watch::Sender<Option<Arc<Mailing>>>,
    current: Mutex<CurrentSetup>,
}

/// The configuration in force, and the loop that runs.
struct CurrentSetup {
    outside: Outside,
    rules: Rules,
    channels: Channels,
    term: Option<Term>,
}

/// A loop, from the moment at which the right was taken to its end.
#[derive(Clone)]
pub struct Term {
    pub reconciler: Arc<Reconciler>,
    delivery: Arc<Delivery>,
    stored: Stored,
    /// How often the cluster had been woken before.
    wakes: u64,
}

impl Leadership {
    /// No loop runs yet.
    pub fn new(context: ClusterContext, outside: Outside, rules: Rules, channels: Channels) -> Self {
        let last_words = Arc::new(notify::delivery(channels.clone(), &context, &context.stored));
        let mailing = watch::Sender::new(outside.mailing());
        let current = Mutex::new(CurrentSetup { outside, rules, channels, term: None });
        Self { context, shown: watch::Sender::new(Arc::new(Shown::nothing())), last_words, mailing, current }
    }

    /// Begins to look after the cluster, by the right that `stored` has. `wakes`: how often other instances had woken it before.
    pub fn start(&self, stored: Stored, wakes: u64) -> Term {
        let mut current = self.current();
        // What an earlier loop saw must not be taken for what this one has seen.
        self.forget(None);
        let spread =
            self.context.cluster.as_ref().map_or_else(Spread::default, |name| Spread::of(name.as_str()));
        let world = current.outside.world(&stored);
        let reconciler = Reconciler::new(world, current.rules.clone(), self.context.wake.clone());
        let reconciler = Arc::new(reconciler.spread(spread).showing(self.shown.clone()));
        let delivery = Arc::new(notify::delivery(current.channels.clone(), &self.context, &stored));
        let term = Term { reconciler, delivery, stored, wakes };
        current.term = Some(term.clone());
        drop(current);
        self.context.metrics.leads(true);
        term
    }

    /// The right is over.
    pub fn end(&self) {
        self.current().term = None;
        self.context.metrics.leads(false);
        self.forget(Some("the lease of the cluster ended".to_owned()));
    }

    /// Nothing is seen here. What is stored was so when it was last read, and is more than nothing.
    fn forget(&self, failing: Option<String>) {
        self.shown.send_modify(|shown| {
            let state = shown.state.clone();
            *shown = Arc::new(Shown { state, failing, ..Shown::nothing() });
        });
    }

    /// What faces see while there is no loop here.
    pub fn show(&self, shown: Shown) {
        self.shown.send_replace(Arc::new(shown));
    }

    /// Why nothing is known of the cluster, while there is no loop here.
    pub fn fails(&self, why: String) {
        self.shown.send_modify(|shown| Arc::make_mut(shown).failing = Some(why));
    }

    pub fn shown(&self) -> watch::Receiver<Arc<Shown>> {
        self.shown.subscribe()
    }

    /// Is the cluster looked after here? Then, how often it had been woken before.
    pub fn leads(&self) -> Option<u64> {
        self.current().term.as_ref().map(|term| term.wakes)
    }

    /// `None` without the lease, and in mode observe.
    pub fn leader(&self) -> Option<Leader> {
        let current = self.current();
        let term = current.term.as_ref().filter(|_| current.rules.mode != Mode::Observe)?;
        Some(Leader {
            store: term.stored.store.clone(),
            notify: current.rules.notify.clone(),
            delivery: term.reconciler.delivery(),
        })
    }

    /// The channels that page people; none in mode observe.
    pub fn pages(&self) -> Vec<ChannelName> {
        let rules = &self.current().rules;
        if rules.mode == Mode::Observe { Vec::new() } else { rules.notify.page.clone() }
    }

    /// From the next turn on this counts, and for every loop that begins later.
    pub fn replace(&self, outside: Outside, rules: Rules, channels: Channels) {
        let mut current = self.current();
        self.mailing.send_replace(outside.mailing());
        self.last_words.replace(channels.clone());
        if let Some(term) = &current.term {
            term.reconciler.replace(outside.world(&term.stored), rules.clone());
            term.delivery.replace(channels.clone());
        }
        (current.outside, current.rules, current.channels) = (outside, rules, channels);
    }

    fn current(&self) -> MutexGuard<'_, CurrentSetup> {
        // A panic elsewhere does not make a configuration wrong.
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Term {
    /// Its turns and its deliveries.
    pub fn begin(&self, leadership: &Leadership, stop: &CancellationToken) -> JoinSet<()> {
        let span = leadership.context.span();
        let (reconciler, delivery, wake) =
            (self.reconciler.clone(), self.delivery.clone(), self.reconciler.delivery());
        let mut tasks = JoinSet::new();
        let ends = stop.clone();
        tasks.spawn(async move { delivery.run(wake, ends).await });
        let ends = stop.clone();
        tasks.spawn(async move { reconciler.run(ends).await }.instrument(span));
        tasks
    }
}

#[async_trait]
impl Looker for Leadership {
    async fn plan_round(&self, file: &RoundFile) -> Result<Result<Round, String>, Trouble> {
        self.looker().plan_round(file).await
    }

    async fn judge(&self, node: &NodeName) -> Result<Judged, Trouble> {
        self.looker().judge(node).await
    }

    async fn recovery(&self, query: &RecoveryQuery) -> Result<RecoveryView, Trouble> {
        self.looker().recovery(query).await
    }
}

impl Leadership {
    /// For an instance without the lease: it dates requests and posts, and has no turns that would check its clock.
    pub async fn check_clock(&self) {
        self.looker().check_clock().await;
    }

    /// An instance without the lease may look, and nothing more.
    fn looker(&self) -> Arc<Reconciler> {
        let current = self.current();
        match &current.term {
            Some(term) => term.reconciler.clone(),
            None => Arc::new(Reconciler::new(
                current.outside.world(&self.context.stored),
                current.rules.clone(),
                Arc::default(),
            )),
        }
    }
}
