//! Chooses the member that answers for the cluster in an observation.
//!
//! The members are asked in order. One that hangs or returns an error must not hide the others, so after a short wait
//! the next one is asked in parallel.

use futures::{StreamExt, stream::FuturesUnordered};
use pitlane_model::ids::NodeName;
use pitlane_model::seen::PortError;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Time;
use tokio::time::timeout;

use super::{
    calls,
    client::{MemberRoute, PveResponse},
    endpoint::PveEndpoint,
    error::PveError,
    observe::ObservationReader,
    views,
    wire::ClusterStatusResponse,
};

/// The observation's deadline divided by this number is how long a member may take before the next member is asked too.
/// Healthy members answer within a tenth of a second.
const HEAD_START_DIVISOR: u32 = 5;

/// A member and its cluster status, with which an observation starts.
pub(super) struct ChosenMember {
    pub member: NodeName,
    pub status: ClusterStatusResponse,
    pub at: Time,
}

impl ObservationReader<'_> {
    /// Returns the first member whose status passes `is_acceptable`. If none does, returns the first member that
    /// answered.
    pub(super) async fn choose_member(
        &self,
        route: &MemberRoute,
        is_acceptable: impl Fn(&ClusterStatusResponse) -> bool,
    ) -> Result<ChosenMember, PortError> {
        let endpoints = self.pve.client.ordered_endpoints(route);
        let mut left = endpoints.iter();
        let mut asked = FuturesUnordered::new();
        let mut other = None;
        let mut failures = Vec::new();
        loop {
            if let Some(endpoint) = left.next() {
                asked.push(async move { (endpoint, self.read_member_status(endpoint, route).await) });
            }
            let wait = if left.len() == 0 {
                self.pve.observation_timeout
            } else {
                self.pve.observation_timeout / HEAD_START_DIVISOR
            };
            let Ok(answer) = timeout(wait, asked.next()).await else { continue };
            match answer {
                Some((_, Ok(start))) if is_acceptable(&start.status) => {
                    if start.status.reported_quorum() != Some(false) {
                        self.pve.client.set_observed_member(&start.member);
                    }
                    return Ok(start);
                }
                Some((_, Ok(start))) => other = other.or(Some(start)),
                Some((endpoint, Err(why))) => {
                    self.pve.client.demote_unresponsive_endpoint(endpoint);
                    failures.push((endpoint.node.as_str(), why));
                }
                None if failures.is_empty() && other.is_none() => {
                    return Err(self.pve.client.no_endpoint_error(calls::cluster_status().to_string()).into());
                }
                None => return other.ok_or_else(|| combine_member_errors(&failures)),
            }
        }
    }

    /// Reads the cluster status from this member, and checks that the member is the configured one.
    pub(super) async fn read_member_status(
        &self,
        endpoint: &PveEndpoint,
        route: &MemberRoute,
    ) -> Result<ChosenMember, PortError> {
        let at = self.pve.clock.now();
        let answer =
            self.call_before_deadline(calls::cluster_status(), &route.restricted_to_node(&endpoint.node)).await;
        let PveResponse { value: status, via, .. } = answer.map_err(port_error_without_member_name)?;
        self.pve.discover_members(&status);
        // Check which node answered. With a wrongly configured name or a load balancer, it could be the node that is
        // under maintenance.
        let local = status.member_rows().find(|row| views::is_flag_set(row.local)).and_then(|row| row.name.as_deref());
        if let Some(name) = local.filter(|name| *name != via) {
            let why = format!("the address configured for {via} is answered by {name}");
            return Err(PortError::NotConfigured(format!("{why}; give each node its own address")));
        }
        // A member without corosync can answer as a node of its own. Its view must not replace the cluster's.
        if status.cluster_row().is_none() && self.pve.client.endpoints().iter().any(|other| other.node != via) {
            return Err(PortError::Refused("it answers as a standalone node; check corosync on it".to_owned()));
        }
        Ok(ChosenMember { member: NodeName::from(via), status, at })
    }
}

/// Converts the error without naming the member, so that equal reasons of several members can be merged.
fn port_error_without_member_name(error: PveError) -> PortError {
    match error {
        PveError::Unreachable { attempts, .. } => {
            PortError::Unreachable(format_list(attempts.iter().map(|attempt| &attempt.failure)))
        }
        PveError::Connection { source, .. } => PortError::Unreachable(source.failure.to_string()),
        PveError::TooSlow { deadline, .. } => {
            PortError::TooSlow(format!("no answer within {} s", deadline.as_secs_f32()))
        }
        other => other.into(),
    }
}

/// Combines the members' errors, listing each reason once. The first error decides the kind.
fn combine_member_errors(failures: &[(&str, PortError)]) -> PortError {
    let mut reasons: Vec<(&str, Vec<&str>)> = Vec::new();
    for (member, why) in failures {
        match reasons.iter_mut().find(|(text, _)| *text == why.message()) {
            Some((_, members)) => members.push(member),
            None => reasons.push((why.message(), vec![member])),
        }
    }
    let each: Vec<String> = reasons.iter().map(|(why, members)| format!("{}: {why}", format_list(members))).collect();
    let each = each.join("; ");
    match failures.first().map(|(_, why)| why) {
        Some(PortError::TooSlow(_)) => PortError::TooSlow(format!("no node answers ({each})")),
        Some(PortError::Refused(_)) => PortError::Refused(each),
        Some(PortError::BadResponse(_)) => PortError::BadResponse(each),
        Some(PortError::NotConfigured(_)) => PortError::NotConfigured(each),
        _ => PortError::Unreachable(format!("no node answers ({each})")),
    }
}
