//! One look at the cluster.
//!
//! Flow: a member with quorum is found → it is asked for everything that concerns the cluster, and another member for its own
//! opinion → the wished nodes are asked about themselves, then the wished guests are read. All within one deadline: what has not
//! come by then is unknown, and the rest stays known. A quiet look is four calls. Caveat: readings are dated by the moment
//! before the question, so their age is never understated.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{HaRules, HaScheduler, HaView, Opinion, Privileges, PveView, Votes};
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::time::Time;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, timeout, timeout_at};

use super::{
    calls,
    client::{Answer, Route},
    error::{PveError, Refusal},
    manager, opinion,
    proxmox::Proxmox,
    request::Call,
    start::Start,
    views,
    wire::HaGroup,
};

/// Nobody waits longer for a detail of the forecast.
const RELEASE_WITHIN: Duration = Duration::from_secs(2);

/// A reading and when it was true.
pub(super) type Found<T> = Result<(T, Time), Trouble>;

pub(super) async fn look(
    pve: &Proxmox,
    nodes: &BTreeSet<NodeName>,
    guests: &BTreeSet<GuestId>,
    avoid: &BTreeSet<NodeName>,
) -> PveView {
    let route = Route::avoiding(avoid.iter().map(NodeName::as_str));
    let round = Round { pve, route, until: Instant::now() + pve.look_within };
    let mut view = round.cluster(!nodes.is_empty()).await;
    if !nodes.is_empty() || !guests.is_empty() {
        round.closer(&mut view, nodes, guests).await;
    }
    view
}

/// HA's rules alone, for the recovery cards: a quiet look does not read them.
pub(super) async fn read_ha_rules(pve: &Proxmox, avoid: &BTreeSet<NodeName>) -> Result<HaRules, Trouble> {
    let route = Route::avoiding(avoid.iter().map(NodeName::as_str));
    let round = Round { pve, route, until: Instant::now() + pve.look_within };
    let (mut rules, _) = round.ha_rules(&round.route).await?;
    if !rules.resources.is_empty() {
        let release = round.ask(calls::version(), &round.route).await?.value;
        rules.datacenter.counts_managed_only = views::counts_managed_only(&release.version);
    }
    Ok(rules)
}

pub(super) struct Round<'a> {
    pub(super) pve: &'a Proxmox,
    pub(super) route: Route,
    until: Instant,
}

impl Round<'_> {
    pub(super) async fn ask<T: DeserializeOwned>(
        &self,
        call: Call<T>,
        route: &Route,
    ) -> Result<Answer<T>, PveError> {
        let late = || PveError::TooSlow { call: call.to_string(), deadline: self.pve.look_within };
        timeout_at(self.until, self.pve.client.run(&call, route)).await.unwrap_or_else(|_| Err(late()))
    }

    async fn cluster(&self, deep: bool) -> PveView {
        let start = match self.start(&self.route, |status| status.quorate() != Some(false)).await {
            Ok(start) => start,
            Err(why) => return blind(&why, deep),
        };
        let through = self.route.only_through(start.member.as_str());
        let quorate = start.status.quorate() != Some(false);
        let (first, second, ha, ha_rules, votes, privileges) = tokio::join!(
            self.opinion(&start),
            self.when(deep, self.second(&start.member)),
            self.ha(&through, quorate, &start.member),
            self.when(deep, self.ha_rules(&through)),
            self.when(deep, self.votes(&through)),
            self.privileges(&through),
        );
        let (first, ha) = (seen(first), seen(ha));
        let ha_rules = self.counted(ha_rules, &ha, &first, &through).await;
        PveView { first, second, ha, ha_rules, votes, privileges: seen(privileges), ..PveView::default() }
    }

    async fn when<T>(&self, wanted: bool, reading: impl Future<Output = Found<T>>) -> Seen<T> {
        if wanted { seen(reading.await) } else { Seen::NotAsked }
    }

    async fn opinion(&self, start: &Start) -> Found<Opinion> {
        let through = self.route.only_through(start.member.as_str());
        let resources = self.ask(calls::cluster_resources(), &through).await?.value;
        Ok((opinion::opinion(&start.member, &start.status, &resources)?, start.at))
    }

    /// Another member's opinion, whatever it thinks of the quorum.
    async fn second(&self, first: &NodeName) -> Found<Opinion> {
        let mut route = self.route.clone();
        route.avoid.insert(first.0.clone());
        let allowed = self.pve.client.endpoints().iter().any(|endpoint| route.allows(endpoint));
        if !allowed {
            let why =
                format!("beside {first} no other member may be asked; name one more in the configuration");
            return Err(Trouble::NotConfigured(why));
        }
        self.opinion(&self.start(&route, |_| true).await?).await
    }

    async fn ha(&self, through: &Route, quorate: bool, member: &NodeName) -> Found<HaView> {
        if !quorate {
            return Err(Trouble::Refused(format!("{member} has no quorum, so it shows HA's old state")));
        }
        let at = self.pve.clock.now();
        let status = self.ask(calls::ha_manager_status(), through).await?.value;
        Ok((manager::ha(status)?, at))
    }

    async fn ha_rules(&self, through: &Route) -> Found<HaRules> {
        let at = self.pve.clock.now();
        let resources = self.ask(calls::ha_resources(), through).await?.value;
        // 8.x has no rules and 9.x ends with having no groups; in between a cluster may have both.
        let (rules, has_rules) = match self.ask(calls::ha_rules(), through).await {
            Ok(answer) => (answer.value, true),
            Err(PveError::NotImplemented { .. }) => (Vec::new(), false),
            Err(e) => return Err(e.into()),
        };
        let grouped = resources.iter().any(|resource| resource.group.is_some());
        let groups = if !has_rules || grouped { self.ha_groups(through).await? } else { Vec::new() };
        let options = self.ask(calls::cluster_options(), through).await?.value;
        Ok((views::ha_rules(&resources, &rules, &groups, &options), at))
    }

    /// Whom the basic scheduler counts depends on the release of the master, which is the one that chooses. Where that cannot
    /// be seen at once, it counts as releases since March 2026 do.
    async fn counted(
        &self,
        mut rules: Seen<HaRules>,
        ha: &Seen<HaView>,
        cluster: &Seen<Opinion>,
        through: &Route,
    ) -> Seen<HaRules> {
        let master = ha.any_age().filter(|ha| ha.in_use()).and_then(|ha| ha.master.as_ref());
        let online = |node: &&NodeName| cluster.any_age().is_some_and(|cluster| cluster.online(node));
        let Some(master) = master.filter(online) else { return rules };
        if let Seen::Known { value, .. } = &mut rules
            && value.datacenter.scheduler == HaScheduler::Basic
            && let version_call = self.ask(calls::node_version(master.as_str()), through)
            && let Ok(Ok(release)) = timeout(RELEASE_WITHIN, version_call).await
        {
            value.datacenter.counts_managed_only = views::counts_managed_only(&release.value.version);
        }
        rules
    }

    async fn ha_groups(&self, through: &Route) -> Result<Vec<HaGroup>, PveError> {
        match self.ask(calls::ha_groups(), through).await {
            Ok(answer) => Ok(answer.value),
            Err(e) if e.refusal() == Some(Refusal::GroupsAreRules) => Ok(Vec::new()),
            Err(e) => Err(e),
        }
    }

    async fn votes(&self, through: &Route) -> Found<Votes> {
        let at = self.pve.clock.now();
        let members = self.ask(calls::cluster_members(), through).await?;
        let qdevice = self.ask(calls::qdevice(), through).await?;
        Ok((views::votes(&members.value, &qdevice.value), at))
    }

    async fn privileges(&self, through: &Route) -> Found<Privileges> {
        let at = self.pve.clock.now();
        let permissions = self.ask(calls::permissions(), through).await?;
        Ok((views::privileges(&permissions.value), at))
    }
}

pub(super) fn seen<T>(found: Found<T>) -> Seen<T> {
    match found {
        Ok((value, at)) => Seen::known(value, at),
        Err(why) => Seen::Unknown { why },
    }
}

/// Nobody could be asked: everything that was wanted is unknown, for the same reason.
fn blind(why: &Trouble, deep: bool) -> PveView {
    let mut view = PveView {
        first: why.clone().into(),
        ha: why.clone().into(),
        privileges: why.clone().into(),
        ..PveView::default()
    };
    if deep {
        view.second = why.clone().into();
        view.ha_rules = why.clone().into();
        view.votes = why.clone().into();
    }
    view
}
