//! Makes one observation of the cluster.
//!
//! It finds a member with quorum and reads all cluster-wide facts from it, plus a second snapshot from another member.
//! It then reads the details of the requested nodes, and then of the requested guests. One deadline covers everything:
//! what has not arrived by then is unknown, and the rest stays known. An idle observation takes four calls. Readings
//! are dated just before their request, so that their age is never understated.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{ClusterSnapshot, CorosyncVotes, HaRules, HaScheduler, HaView, PveView, TokenPrivileges};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, timeout, timeout_at};

use super::{
    calls,
    client::{MemberRoute, PveResponse},
    error::{PveError, PveRefusal},
    ha_rules::{self, HaResponses},
    manager,
    member_choice::ChosenMember,
    observe_details::{NodeReadings, WantedDetails},
    proxmox::ProxmoxAdapter,
    request::PveCall,
    snapshot, views,
    votes::{CLIENTS_TIMEOUT, VotesReader},
    wire::{HaGroupRow, HaRuleRow},
};

/// The deadline for reading the Proxmox release of the HA master node. It is short because the release only makes a
/// forecast more accurate.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(2);

/// A reading, and the time at which it was requested.
pub(super) type TimedReading<T> = Result<(T, Time), PortError>;

pub(super) async fn observe_cluster(
    pve: &ProxmoxAdapter,
    wanted: WantedDetails<'_>,
    avoided_nodes: &BTreeSet<NodeName>,
) -> PveView {
    ObservationReader::new(pve, avoided_nodes).read_view(wanted).await
}

/// Reads only HA's rules, for the recovery cards; an idle observation does not include them.
pub(super) async fn read_ha_rules(
    pve: &ProxmoxAdapter,
    avoided_nodes: &BTreeSet<NodeName>,
) -> Result<HaRules, PortError> {
    let reader = ObservationReader::new(pve, avoided_nodes);
    let (mut rules, _) = reader.read_rules_and_groups(&reader.route).await?;
    if !rules.resources.is_empty() {
        let release = reader.call_before_deadline(calls::api_version(), &reader.route).await?.value;
        rules.datacenter.counts_managed_only = ha_rules::scheduler_counts_only_ha_guests(&release.version);
    }
    Ok(rules)
}

pub(super) async fn find_endpoint_failure(pve: &ProxmoxAdapter, node: &NodeName) -> Option<PortError> {
    let endpoint = pve.client.find_needed_endpoint(node)?;
    let reader = ObservationReader::new(pve, &BTreeSet::new());
    reader.read_member_status(&endpoint, &reader.route).await.err()
}

pub(super) struct ObservationReader<'a> {
    pub(super) pve: &'a ProxmoxAdapter,
    pub(super) route: MemberRoute,
    until: Instant,
}

impl<'a> ObservationReader<'a> {
    pub(super) fn new(pve: &'a ProxmoxAdapter, avoided_nodes: &BTreeSet<NodeName>) -> Self {
        Self {
            pve,
            route: MemberRoute::excluding_nodes(avoided_nodes),
            until: Instant::now() + pve.observation_timeout,
        }
    }

    pub(super) async fn call_before_deadline<T: DeserializeOwned>(
        &self,
        call: PveCall<T>,
        route: &MemberRoute,
    ) -> Result<PveResponse<T>, PveError> {
        let late = || PveError::TooSlow { call: call.to_string(), deadline: self.pve.observation_timeout };
        // A timeout would still begin the call. Doing that for hundreds of guests can take so long that the loop drops
        // all that was read.
        if Instant::now() >= self.until {
            return Err(late());
        }
        timeout_at(self.until, self.pve.client.send_call(&call, route)).await.unwrap_or_else(|_| Err(late()))
    }

    async fn read_view(&self, wanted: WantedDetails<'_>) -> PveView {
        let include_details = !wanted.nodes.is_empty();
        let chosen_member =
            match self.choose_member(&self.route, |status| status.reported_quorum() != Some(false)).await {
                Ok(chosen_member) => chosen_member,
                Err(why) => {
                    let mut view = view_with_all_facts_unknown(&self.explain_avoided_nodes(why), include_details);
                    let nodes = self.read_nodes(None, wanted).await;
                    self.add_node_and_guest_details(&mut view, nodes, wanted).await;
                    return view;
                }
            };

        let through = self.route.restricted_to_node(chosen_member.member.as_str());
        let ((mut view, nodes), ha_rules, votes, privileges) = tokio::join!(
            self.read_state_in_order(&chosen_member, &through, wanted),
            self.read_if_wanted(include_details, self.read_rules_and_groups(&through)),
            self.read_if_wanted(include_details, self.read_votes(&through, &chosen_member)),
            self.read_privileges(&through),
        );
        view.votes = votes;
        view.privileges = observation_from_reading(privileges);
        view.ha_rules = self.add_scheduler_counting_mode(ha_rules, &view.ha, &view.first, &through).await;

        self.add_node_and_guest_details(&mut view, nodes, wanted).await;
        self.complete_cluster_tasks(&mut view).await;
        view
    }

    /// Reads the cluster's tasks, then its lists and HA, then the nodes. A migration that ends meanwhile therefore
    /// shows in at least one of them.
    async fn read_state_in_order(
        &self,
        chosen_member: &ChosenMember,
        through: &MemberRoute,
        wanted: WantedDetails<'_>,
    ) -> (PveView, NodeReadings) {
        let include_details = !wanted.nodes.is_empty();
        let quorate = chosen_member.status.reported_quorum() != Some(false);
        let tasks = self.read_if_wanted(include_details, self.read_cluster_tasks(through)).await;

        let read_lists_then_nodes = async {
            let (first, ha) = tokio::join!(
                self.read_snapshot(chosen_member),
                self.read_ha_status(through, quorate, &chosen_member.member)
            );
            let first = observation_from_reading(first);
            let nodes = self.read_nodes(first.last_value(), wanted).await;
            (first, observation_from_reading(ha), nodes)
        };
        let read_second = self.read_if_wanted(include_details, self.read_second_snapshot(&chosen_member.member));
        let ((first, ha, nodes), second) = tokio::join!(read_lists_then_nodes, read_second);
        (PveView { first, second, tasks, ha, ..PveView::default() }, nodes)
    }

    /// "No node answers" would mislead if a node that may well answer was left out.
    fn explain_avoided_nodes(&self, error: PortError) -> PortError {
        let explain = |why: &str| {
            format!(
                "pitlane does not ask {} (being checked or in maintenance), and {}; if their addresses are wrong, list \
                 the nodes under proxmox.endpoints",
                pitlane_model::text::words::format_list(self.route.avoid.iter()),
                why.replacen("no node answers", "no other node answers", 1)
            )
        };
        match error {
            error if self.route.avoid.is_empty() => error,
            PortError::Unreachable(why) => PortError::Unreachable(explain(&why)),
            PortError::TooSlow(why) => PortError::TooSlow(explain(&why)),
            other => other,
        }
    }

    async fn read_if_wanted<T>(&self, wanted: bool, reading: impl Future<Output = TimedReading<T>>) -> Seen<T> {
        if wanted { observation_from_reading(reading.await) } else { Seen::NotAsked }
    }

    async fn read_snapshot(&self, chosen_member: &ChosenMember) -> TimedReading<ClusterSnapshot> {
        let through = self.route.restricted_to_node(chosen_member.member.as_str());
        let resources = self.call_before_deadline(calls::cluster_resources(), &through).await?.value;
        Ok((snapshot::build_snapshot(&chosen_member.member, &chosen_member.status, &resources)?, chosen_member.at))
    }

    /// Reads another member's snapshot, whether or not that member has quorum.
    async fn read_second_snapshot(&self, first_member: &NodeName) -> TimedReading<ClusterSnapshot> {
        let mut route = self.route.clone();
        route.avoid.insert(first_member.to_string());
        let allowed = self.pve.client.endpoints().iter().any(|endpoint| route.allows_endpoint(endpoint));
        if !allowed && self.pve.client.endpoints().iter().any(|endpoint| self.route.avoid.contains(&endpoint.node)) {
            return Err(PortError::Unreachable(format!(
                "pitlane does not ask {} (being checked or in maintenance), which leaves only {first_member} of the \
                 nodes in proxmox.endpoints",
                pitlane_model::text::words::format_list(self.route.avoid.iter())
            )));
        }
        if !allowed {
            let why = format!("no node other than {first_member} may be queried; add one to proxmox.endpoints");
            return Err(PortError::NotConfigured(why));
        }
        let explain = |why: &str| {
            // Sorted, so that the text stays the same from poll to poll.
            let mut tried = self.pve.client.ordered_endpoints(&route);
            tried.sort_by(|one, other| one.node.cmp(&other.node));
            format!(
                "{first_member} answers, but a second node has to confirm what it reports, and {}; tried {}; if these \
                 addresses are wrong, list the nodes under proxmox.endpoints",
                why.replacen("no node answers", "no other node answers", 1),
                pitlane_model::text::words::format_list(tried.iter().map(|endpoint| &endpoint.base))
            )
        };
        let second_member = self.choose_member(&route, |_| true).await.map_err(|error| match error {
            PortError::Unreachable(why) => PortError::Unreachable(explain(&why)),
            PortError::TooSlow(why) => PortError::TooSlow(explain(&why)),
            other => other,
        })?;
        self.read_snapshot(&second_member).await
    }

    async fn read_ha_status(&self, route: &MemberRoute, quorate: bool, member: &NodeName) -> TimedReading<HaView> {
        if !quorate {
            return Err(PortError::Refused(format!("{member} has no quorum, so it shows HA's old state")));
        }
        let at = self.pve.clock.now();
        let status = self.call_before_deadline(calls::ha_manager_status(), route).await?.value;
        Ok((manager::ha_view_from_status(status)?, at))
    }

    pub(super) async fn read_rules_and_groups(&self, route: &MemberRoute) -> TimedReading<HaRules> {
        let at = self.pve.clock.now();
        let resources = self.call_before_deadline(calls::ha_resources(), route).await?.value;
        // 8.x has only groups and 9.x ends up with only rules; during the upgrade a cluster may have both.
        let (rules, has_rules) = match self.call_before_deadline(calls::ha_rules(), route).await {
            Ok(answer) => (answer.value, true),
            Err(PveError::NotImplemented { .. }) => (Vec::new(), false),
            Err(e) => return Err(e.into()),
        };
        let grouped = resources.iter().any(|resource| resource.group.is_some());
        let groups = if !has_rules || grouped { self.read_ha_groups(route).await? } else { Vec::new() };
        let options = self.call_before_deadline(calls::cluster_options(), route).await?.value;
        let members = if rules.iter().any(HaRuleRow::is_avoiding_nodes) {
            self.read_member_names(route).await?
        } else {
            Vec::new()
        };
        Ok((ha_rules::build_ha_rules(&HaResponses { resources, rules, groups, options, members }), at))
    }

    async fn read_member_names(&self, route: &MemberRoute) -> Result<Vec<NodeName>, PveError> {
        let status = self.call_before_deadline(calls::cluster_status(), route).await?.value;
        Ok(status.member_rows().filter_map(|row| row.name.as_deref()).map(NodeName::from).collect())
    }

    /// Records in `rules` whether HA's basic scheduler counts all guests or only HA-managed ones. That depends on the
    /// Proxmox release of the HA master node. If the release cannot be read quickly, the scheduler is assumed to count
    /// all guests, as in releases since March 2026.
    async fn add_scheduler_counting_mode(
        &self,
        mut rules: Seen<HaRules>,
        ha: &Seen<HaView>,
        cluster: &Seen<ClusterSnapshot>,
        route: &MemberRoute,
    ) -> Seen<HaRules> {
        let master = ha.last_value().filter(|ha| ha.is_in_use()).and_then(|ha| ha.master.as_ref());
        let online = |node: &&NodeName| cluster.last_value().is_some_and(|cluster| cluster.is_online(node));
        let Some(master) = master.filter(online) else { return rules };
        if let Seen::Known { value, .. } = &mut rules
            && value.datacenter.scheduler == HaScheduler::Basic
            && let version_call = self.call_before_deadline(calls::node_version(master.as_str()), route)
            && let Ok(Ok(release)) = timeout(RELEASE_TIMEOUT, version_call).await
        {
            value.datacenter.counts_managed_only = ha_rules::scheduler_counts_only_ha_guests(&release.value.version);
        }
        rules
    }

    async fn read_ha_groups(&self, route: &MemberRoute) -> Result<Vec<HaGroupRow>, PveError> {
        match self.call_before_deadline(calls::ha_groups(), route).await {
            Ok(answer) => Ok(answer.value),
            Err(e) if e.refusal_reason() == Some(PveRefusal::GroupsAreRules) => Ok(Vec::new()),
            Err(e) => Err(e),
        }
    }

    async fn read_votes(&self, route: &MemberRoute, chosen_member: &ChosenMember) -> TimedReading<CorosyncVotes> {
        let at = self.pve.clock.now();
        let members = self.call_before_deadline(calls::cluster_members(), route).await?;
        let qdevice = self.call_before_deadline(calls::qdevice_status(), route).await?;
        let reader = VotesReader {
            client: &self.pve.client,
            members: &members.value,
            avoided: &route.avoid,
            offline: chosen_member.status.offline_members(),
            until: self.until.min(Instant::now() + CLIENTS_TIMEOUT),
        };
        Ok((reader.complete_votes(qdevice).await, at))
    }

    async fn read_privileges(&self, route: &MemberRoute) -> TimedReading<TokenPrivileges> {
        let at = self.pve.clock.now();
        let permissions = self.call_before_deadline(calls::token_permissions(), route).await?;
        Ok((views::build_privileges(&permissions.value), at))
    }
}

pub(super) fn observation_from_reading<T>(reading: TimedReading<T>) -> Seen<T> {
    match reading {
        Ok((value, at)) => Seen::known(value, at),
        Err(why) => Seen::Unknown { why },
    }
}

/// Returns the view for a cluster in which no member answered: everything requested is unknown, for the same reason.
fn view_with_all_facts_unknown(why: &PortError, include_details: bool) -> PveView {
    let mut view = PveView {
        first: why.clone().into(),
        ha: why.clone().into(),
        privileges: why.clone().into(),
        ..PveView::default()
    };
    if include_details {
        view.second = why.clone().into();
        view.ha_rules = why.clone().into();
        view.votes = why.clone().into();
    }
    view
}
