//! The second half of a look: wished nodes and guests, in full.
//!
//! A node is asked about itself through another member, because the cluster's list lags and remembers the dead. Guests on a wished
//! node are found in the node's own list, which saves a question each.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::PoisonError,
};

use futures::{StreamExt, future::join_all, stream};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestDetail, LiveState, NodeDetail, Opinion, PveView, Replica};
use pitlane_model::seen::{Seen, Trouble};
use tokio::sync::OnceCell;

use super::{
    calls::{self, GuestAt, GuestKind, TaskFilter},
    classify::is_guest_elsewhere,
    detail::{self, NodeAnswers},
    error::{PveError, Refusal},
    look::{Found, Round, seen},
    survey,
    wire::Preconditions,
};

/// Guests read side by side; the two places at every node are the real limit.
const GUESTS_AT_ONCE: usize = 16;

/// Rows of a node's task list: some hours of a busy node.
const TASKS_MAX: u32 = 100;

/// What a node that was asked about itself says of its guests.
pub(super) type Lives = BTreeMap<NodeName, Result<BTreeMap<GuestId, LiveState>, Trouble>>;

/// Replication jobs of each node's guests: asked for once a look, and only where a guest has disks of its own node.
type Jobs = BTreeMap<NodeName, OnceCell<Result<Vec<Replica>, Trouble>>>;

/// What is known when guests are read.
struct Before<'a> {
    opinion: Option<&'a Opinion>,
    lives: &'a Lives,
    jobs: Jobs,
}

impl Round<'_> {
    pub(super) async fn closer(
        &self,
        view: &mut PveView,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
    ) {
        let opinion = view.first.any_age();
        let reads: Vec<_> = nodes.iter().map(|name| self.node(name, opinion)).collect();
        let mut lives = Lives::new();
        let mut details = BTreeMap::<NodeName, Seen<NodeDetail>>::new();
        for (name, found) in nodes.iter().zip(join_all(reads).await) {
            let (detail, live) = match found {
                Ok(((detail, live), at)) => (Seen::known(detail, at), Ok(live)),
                Err(why) => (Seen::Unknown { why: why.clone() }, Err(why)),
            };
            lives.insert(name.clone(), live);
            details.insert(name.clone(), detail);
        }
        let members = opinion.into_iter().flat_map(|opinion| opinion.nodes.keys());
        let jobs = members.map(|name| (name.clone(), OnceCell::new())).collect();
        let mut found = self.guests(&Before { opinion, lives: &lives, jobs }, nodes, guests).await;
        let unlisted: Vec<GuestId> = guests.iter().filter(|id| !found.contains_key(id)).copied().collect();
        for (id, why) in self.unlisted(view, &unlisted, &lives).await {
            found.insert(id, Seen::Unknown { why });
        }
        view.nodes = details;
        view.guests = found;
    }

    /// The guests on the wished nodes and those wished for, as far as the cluster's list places them.
    async fn guests(
        &self,
        before: &Before<'_>,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
    ) -> BTreeMap<GuestId, Seen<GuestDetail>> {
        // Loops and no closures: the compiler cannot yet tell that a closure's future may be sent.
        let mut reads = Vec::new();
        for (id, guest) in before.opinion.map(|opinion| &opinion.guests).into_iter().flatten() {
            if nodes.contains(&guest.node) || guests.contains(id) {
                reads.push(self.placed_guest(*id, guest, before));
            }
        }
        stream::iter(reads).buffer_unordered(GUESTS_AT_ONCE).collect().await
    }

    async fn placed_guest(
        &self,
        id: GuestId,
        guest: &Guest,
        before: &Before<'_>,
    ) -> (GuestId, Seen<GuestDetail>) {
        let found = match before.lives.get(&guest.node) {
            // A node that does not answer for itself does not answer for its guests; one wait is enough.
            Some(Err(why)) => Err(why.clone()),
            Some(Ok(live)) => self.guest(id, guest, live.get(&id).cloned(), before).await,
            None => self.guest(id, guest, None, before).await,
        };
        // A migration can end between the cluster's list and this question.
        let found = found.map_err(|why| match is_guest_elsewhere(why.text()) {
            true => Trouble::NotYet(format!("guest {id} has just left {}", guest.node)),
            false => why,
        });
        (id, seen(found))
    }

    async fn node(
        &self,
        name: &NodeName,
        opinion: Option<&Opinion>,
    ) -> Found<(NodeDetail, BTreeMap<GuestId, LiveState>)> {
        offline(name, opinion)?;
        let node = name.as_str();
        let at = self.pve.clock.now();
        let tasks = TaskFilter { limit: Some(TASKS_MAX), ..TaskFilter::default() };
        // The clock first: what comes after it may wait for a place at the node.
        let time = self.ask(calls::node_time(node), &self.route).await?.value;
        let clock_read = self.pve.clock.now();
        let (qemu, lxc, tasks, services, version) = tokio::try_join!(
            self.ask(calls::guests(node, GuestKind::Qemu), &self.route),
            self.ask(calls::guests(node, GuestKind::Lxc), &self.route),
            self.ask(calls::tasks(node, &tasks), &self.route),
            self.ask(calls::node_services(node), &self.route),
            self.ask(calls::node_version(node), &self.route),
        )?;
        let answers = NodeAnswers {
            qemu: qemu.value,
            lxc: lxc.value,
            tasks: tasks.value,
            services: services.value,
            time,
            version: version.value,
        };
        let detail = detail::node(name, &answers, clock_read);
        let mut ahead = self.pve.clocks_ahead.lock().unwrap_or_else(PoisonError::into_inner);
        ahead.insert(name.clone(), detail.clock_ahead);
        Ok(((detail, answers.live()), at))
    }

    async fn guest(
        &self,
        id: GuestId,
        guest: &Guest,
        live: Option<LiveState>,
        before: &Before<'_>,
    ) -> Found<GuestDetail> {
        offline(&guest.node, before.opinion)?;
        let at_node = GuestAt { node: guest.node.as_str(), kind: guest.kind, vmid: id.0 };
        let at = self.pve.clock.now();
        // A live migration keeps the hardware that the guest was started with, whatever was set since.
        let migrates_live =
            guest.kind == GuestKind::Qemu && guest.power != pitlane_model::observed::Power::Stopped;
        let config =
            if migrates_live { calls::guest_running_config(at_node) } else { calls::guest_config(at_node) };
        let config = self.ask(config, &self.route).await?.value;
        let preconditions = self.preconditions(at_node).await?;
        let live = match live {
            // The list does not say whether a locked machine runs, or stands still since its migration broke off.
            Some(live) if live.lock.is_none() || live.qemu.is_some() || guest.kind == GuestKind::Lxc => live,
            _ => detail::live(guest.kind, &self.ask(calls::guest_current(at_node), &self.route).await?.value),
        };
        let none = BTreeMap::new();
        let storages =
            before.opinion.and_then(|o| o.nodes.get(&guest.node)).map_or(&none, |node| &node.storages);
        let mut detail = detail::guest(guest.kind, Some(live), &config, preconditions.as_ref(), storages);
        if !detail.local_disks.is_empty()
            && let Some(jobs) = before.jobs.get(&guest.node)
        {
            let jobs = jobs.get_or_init(|| self.jobs(&guest.node)).await.as_ref().map_err(Trouble::clone)?;
            detail.replicas = jobs.iter().filter(|job| job.guest == id).cloned().collect();
        }
        Ok((detail, at))
    }

    async fn jobs(&self, node: &NodeName) -> Result<Vec<Replica>, Trouble> {
        match self.ask(calls::replication_jobs(node.as_str()), &self.route).await {
            Ok(answer) => Ok(answer.value.iter().filter_map(survey::replica).collect()),
            Err(PveError::NotImplemented { .. }) => Ok(Vec::new()),
            Err(e) => Err(e.into()),
        }
    }

    async fn preconditions(&self, at: GuestAt<'_>) -> Result<Option<Preconditions>, Trouble> {
        match self.ask(calls::preconditions(at), &self.route).await {
            Ok(answer) => Ok(Some(answer.value)),
            // 8.x has none for containers; a locked guest has none at all, and its lock is told elsewhere.
            Err(PveError::NotImplemented { .. }) => Ok(None),
            Err(e) if matches!(e.refusal(), Some(Refusal::Locked)) => Ok(None),
            Err(e) => Err(e.into()),
        }
    }
}

/// A question to an offline node waits up to half a minute for nothing.
fn offline(node: &NodeName, opinion: Option<&Opinion>) -> Result<(), Trouble> {
    match opinion {
        Some(opinion) if opinion.quorate && !opinion.online(node) => {
            Err(Trouble::Unreachable(format!("{node} is offline, says {}", opinion.member)))
        }
        _ => Ok(()),
    }
}
