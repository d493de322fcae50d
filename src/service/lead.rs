//! A cluster's lease: asked for while another instance has it, renewed while this one has it, given up at the end. Only while
//! it is held does a loop run here, and that loop knows no other lease. `docs/decisions/leases.md` is the protocol.

use std::sync::Arc;
use std::time::{Duration, Instant};

use pitlane_model::case::Case;
use pitlane_model::seen::Trouble;
use pitlane_model::shown::Shown;
use pitlane_model::time::Period;
use pitlane_ports::{Lease, LeaseCheck, Leases as _, Meter as _, Renewed};
use tokio::task::JoinSet;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::{error, info, warn};

use super::ClusterContext;
use super::leadership::Leadership;
use super::lease_watch::{LeaseState, LeaseWatch};
use super::stored::Shared;

/// The stored state of a quiet cluster that another instance leads is read again after this.
const LOAD_QUIET_EVERY: Duration = Duration::from_secs(60);

/// The members are asked only after a start, or after the machine's clock was set.
const CLOCK_CHECK_EVERY: Duration = Duration::from_secs(5);

/// Takes the cluster whenever it is free, and looks after it as long as it is held.
pub async fn lead(
    shared: Shared,
    mut leases: LeaseWatch,
    leadership: Arc<Leadership>,
    context: ClusterContext,
    stop: CancellationToken,
) {
    let clock_checks = stop.clone().run_until_cancelled_owned(check_clock_in_standby(leadership.clone()));
    tokio::spawn(clock_checks);
    let mut standby =
        Standby { shared: &shared, leadership: &leadership, context: &context, logged: None, loaded: None };
    loop {
        let state = tokio::select! {
            () = stop.cancelled() => return,
            state = leases.next(&shared.cluster) => state,
        };
        match state {
            Ok(LeaseState { holder: Some(holder), wakes }) => standby.stand_by(holder, wakes).await,
            // The state may be a moment old: the database decides which instance is first.
            Ok(LeaseState { holder: None, wakes }) => {
                match shared.database.leases().take(&shared.cluster).await {
                    Ok(Some(lease)) => {
                        (standby.logged, standby.loaded) = (None, None);
                        look_after(&shared, &leadership, lease, wakes, &stop).await;
                    }
                    Ok(None) => {}
                    Err(trouble) => standby.cannot(&trouble),
                }
            }
            Err(trouble) => standby.cannot(&trouble),
        }
        // A sign of life: here is no loop that gives one.
        context.meter.begins();
    }
}

/// Beside the watch on the lease, so that members that hang do not delay a takeover.
async fn check_clock_in_standby(leadership: Arc<Leadership>) {
    loop {
        if leadership.shown().borrow().led_by.is_some() {
            leadership.check_clock().await;
        }
        tokio::time::sleep(CLOCK_CHECK_EVERY).await;
    }
}

/// Another instance has the lease, or the database cannot be asked.
struct Standby<'a> {
    shared: &'a Shared,
    leadership: &'a Leadership,
    context: &'a ClusterContext,
    /// The last line in the log about who has the lease, so that it is not repeated.
    logged: Option<String>,
    /// `None`: nothing that is stored is shown, or it may be wrong.
    loaded: Option<ShownState>,
}

/// What is shown of a cluster that another instance looks after.
struct ShownState {
    at: Instant,
    wakes: u64,
    /// A case is open: its phase and its words change at any time.
    busy: bool,
}

impl ShownState {
    fn good(&self, wakes: u64) -> bool {
        !self.busy && self.wakes == wakes && self.at.elapsed() < LOAD_QUIET_EVERY
    }
}

impl Standby<'_> {
    /// Shows what is stored, and who looks after it.
    async fn stand_by(&mut self, holder: String, wakes: u64) {
        if self.logged.as_ref() == Some(&holder)
            && self.loaded.as_ref().is_some_and(|loaded| loaded.good(wakes))
        {
            return;
        }
        let at = Instant::now();
        let state = match self.context.stored.store.load().await {
            Ok(state) => state,
            Err(trouble) => return self.cannot(&trouble),
        };
        if self.logged.as_ref() != Some(&holder) {
            let cluster = &self.shared.cluster;
            info!("instance {holder} looks after cluster {cluster}; this one waits beside it");
            self.logged = Some(holder.clone());
        }
        self.loaded = Some(ShownState { at, wakes, busy: state.cases.iter().any(Case::open) });
        let now = self.context.clock.now();
        self.leadership.show(Shown::of_another(holder, state, now, Period(LOAD_QUIET_EVERY)));
    }

    fn cannot(&mut self, trouble: &Trouble) {
        let cluster = &self.shared.cluster;
        let why = format!("whether cluster {cluster} is looked after cannot be asked: {trouble}");
        if self.logged.as_ref() != Some(&why) {
            error!("{why}");
            self.logged = Some(why.clone());
        }
        self.loaded = None;
        self.leadership.fails(why);
    }
}

/// Why a term came to its end.
enum TermEnd {
    Stopping,
    Lost(String),
    /// One of its tasks ended by itself: a mistake in this program.
    Broken,
}

/// `wakes`: how often it had been woken, asked before the lease was taken. The first turn hears of all that.
async fn look_after(
    shared: &Shared,
    leadership: &Leadership,
    lease: Arc<dyn Lease>,
    wakes: u64,
    stop: &CancellationToken,
) {
    let cluster = &shared.cluster;
    let stored = match shared.under(lease.clone() as Arc<dyn LeaseCheck>) {
        Ok(stored) => stored,
        Err(why) => return leadership.fails(why),
    };
    let term = lease.fence().map(|fence| fence.term).unwrap_or_default();
    info!("this instance looks after cluster {cluster} now (term {term})");
    let lasts = shared.database.leases().lasts();
    // Not a child of `stop`: the lease is renewed until the last turn has ended.
    let ends = CancellationToken::new();
    let mut tasks = leadership.start(stored, wakes).begin(leadership, &ends);
    let working = async {
        tokio::select! {
            () = stop.cancelled() => TermEnd::Stopping,
            _ = tasks.join_next() => TermEnd::Broken,
        }
    };
    let mut end = renewing(&*lease, lasts, working).await.unwrap_or_else(TermEnd::Lost);
    ends.cancel();
    if matches!(end, TermEnd::Stopping)
        && let Err(why) = renewing(&*lease, lasts, all(&mut tasks)).await
    {
        end = TermEnd::Lost(why);
    }
    // What still runs ends here: it could neither write nor do anything.
    tasks.abort_all();
    all(&mut tasks).await;
    leadership.end();
    match end {
        TermEnd::Stopping => info!("cluster {cluster} is given up"),
        TermEnd::Lost(why) => return error!("the lease of cluster {cluster} is lost: {why}"),
        TermEnd::Broken => {
            error!(
                "the loop of cluster {cluster} ended by itself; the cluster is given up, and asked for again"
            );
        }
    }
    // Between turns, and while no renewal is under way.
    if let Err(trouble) = lease.give_up().await {
        warn!("cluster {cluster} could not be given up ({trouble}); it is free when its lease is over");
    }
    if matches!(end, TermEnd::Broken) {
        // A waiting instance may take the lease first.
        sleep(lasts).await;
    }
}

async fn all(tasks: &mut JoinSet<()>) {
    while tasks.join_next().await.is_some() {}
}

/// Renews until `work` is done. A renewal that was sent is waited for, whatever else happens.
///
/// # Errors
/// Renewing is of no more use, and why.
async fn renewing<T>(lease: &dyn Lease, lasts: Duration, work: impl Future<Output = T>) -> Result<T, String> {
    let mut work = std::pin::pin!(work);
    let mut pause = lasts / 3;
    loop {
        tokio::select! {
            done = &mut work => return Ok(done),
            () = sleep(pause) => {}
        }
        match lease.renew().await {
            Ok(Renewed::Still) => pause = lasts / 3,
            Ok(Renewed::Lost) => return Err("another instance may have it".to_owned()),
            Err(trouble) if lease.left().is_zero() => return Err(trouble.to_string()),
            Err(trouble) => {
                warn!("a lease could not be renewed: {trouble}");
                pause = lasts / 15;
            }
        }
    }
}
