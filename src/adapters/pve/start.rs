//! Which member speaks for the cluster in a round of questions.
//!
//! The members are asked one after the other. One that hangs or answers with an error must not hide the others, so the next one
//! is asked beside it after a while.

use futures::{StreamExt, stream::FuturesUnordered};
use pitlane_model::ids::NodeName;
use pitlane_model::seen::Trouble;
use pitlane_model::time::Time;
use pitlane_model::words::list;
use tokio::time::timeout;

use super::{
    calls,
    client::{Answer, Route},
    endpoint::Endpoint,
    error::PveError,
    look::Round,
    views,
    wire::ClusterStatus,
};

/// Of the time for a look a member has this part for itself. Healthy ones answer within a tenth of a second.
const SHARE: u32 = 5;

/// A member's answer to "who is there", from which a round starts.
pub(super) struct Start {
    pub member: NodeName,
    pub status: ClusterStatus,
    pub at: Time,
}

impl Round<'_> {
    /// The first member whose answer is `good`; if none is, the first that answered.
    pub(super) async fn start(
        &self,
        route: &Route,
        good: impl Fn(&ClusterStatus) -> bool,
    ) -> Result<Start, Trouble> {
        let endpoints = self.pve.client.in_order(route);
        let mut left = endpoints.iter();
        let mut asked = FuturesUnordered::new();
        let mut other = None;
        let mut silent = Vec::new();
        loop {
            if let Some(endpoint) = left.next() {
                asked.push(async move { (endpoint, self.status(endpoint, route).await) });
            }
            let patience = if left.len() == 0 { self.pve.look_within } else { self.pve.look_within / SHARE };
            let Ok(answer) = timeout(patience, asked.next()).await else { continue };
            match answer {
                Some((_, Ok(start))) if good(&start.status) => return Ok(start),
                Some((_, Ok(start))) => other = other.or(Some(start)),
                Some((endpoint, Err(why))) => {
                    self.pve.client.ask_last(endpoint);
                    silent.push((endpoint.node.as_str(), why));
                }
                None if silent.is_empty() && other.is_none() => {
                    return Err(self.pve.client.nobody_to_ask(calls::cluster_status().to_string()).into());
                }
                None => return other.ok_or_else(|| together(&silent)),
            }
        }
    }

    /// Asks this member who is there.
    async fn status(&self, endpoint: &Endpoint, route: &Route) -> Result<Start, Trouble> {
        let at = self.pve.clock.now();
        let answer = self.ask(calls::cluster_status(), &route.only_through(&endpoint.node)).await;
        let Answer { value: status, via, .. } = answer.map_err(reason)?;
        self.pve.meet(&status);
        // A wrong name or a balancer in between would lead us through the very node that is being serviced.
        let local = status.members().find(|row| views::is(row.local)).and_then(|row| row.name.as_deref());
        if let Some(name) = local.filter(|name| *name != via) {
            let why = format!("the address configured for {via} is answered by {name}");
            return Err(Trouble::NotConfigured(format!("{why}; give each member its own address")));
        }
        Ok(Start { member: NodeName(via), status, at })
    }
}

/// Without the member's name, so that the same reason of several is told once.
fn reason(error: PveError) -> Trouble {
    match error {
        PveError::Unreachable { attempts, .. } => {
            Trouble::Unreachable(list(attempts.iter().map(|attempt| &attempt.failure)))
        }
        PveError::Connection { source, .. } => Trouble::Unreachable(source.failure.to_string()),
        PveError::TooSlow { deadline, .. } => {
            Trouble::TooSlow(format!("no answer within {} s", deadline.as_secs_f32()))
        }
        other => other.into(),
    }
}

/// Every member's reason, each reason once. The first one says of which kind it is.
fn together(silent: &[(&str, Trouble)]) -> Trouble {
    let mut reasons: Vec<(&str, Vec<&str>)> = Vec::new();
    for (member, why) in silent {
        match reasons.iter_mut().find(|(text, _)| *text == why.text()) {
            Some((_, members)) => members.push(member),
            None => reasons.push((why.text(), vec![member])),
        }
    }
    let each: Vec<String> =
        reasons.iter().map(|(why, members)| format!("{}: {why}", list(members))).collect();
    let each = each.join("; ");
    match silent.first().map(|(_, why)| why) {
        Some(Trouble::TooSlow(_)) => Trouble::TooSlow(format!("no member answers ({each})")),
        Some(Trouble::Refused(_)) => Trouble::Refused(each),
        Some(Trouble::Nonsense(_)) => Trouble::Nonsense(each),
        Some(Trouble::NotConfigured(_)) => Trouble::NotConfigured(each),
        _ => Trouble::Unreachable(format!("no member answers ({each})")),
    }
}
