//! How far a letter has come, and which of the customer's routes is tried next.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::directory::Route;
use crate::notice::{ChannelName, retry_at};
use crate::time::{Time, age};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LetterDelivery {
    /// Channels that run on the node in question. A letter may be lost in their queue, so it takes another route as well.
    pub aboard: BTreeSet<ChannelName>,
    pub tries: Vec<RouteTry>,
    /// Every route was tried, and none is enough.
    pub exhausted: bool,
    /// It is tried no more: it was accepted, replaced by a newer letter, or given up.
    pub ended: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RouteTry {
    pub route: Route,
    pub first_at: Time,
    pub last_at: Time,
    pub count: u32,
    pub outcome: RouteOutcome,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RouteOutcome {
    /// By the relay or gateway. That is not delivery.
    Accepted,
    /// The address is refused for good.
    Bounced(String),
    /// It may work later, or may have arrived.
    Failed(String),
}

impl<E: std::error::Error> From<Result<(), E>> for RouteOutcome {
    fn from(sent: Result<(), E>) -> Self {
        sent.map_or_else(|why| Self::Failed(why.to_string()), |()| Self::Accepted)
    }
}

/// What a letter needs next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach<'a> {
    Send(&'a Route),
    /// A route has failed, and still has time.
    Wait,
    Exhausted,
    Done,
}

impl LetterDelivery {
    pub fn next<'a>(&self, routes: &'a [Route], give_way_after: Duration, now: Time) -> Reach<'a> {
        if self.accepted_at().is_some() {
            return Reach::Done;
        }
        let mut again = None;
        for route in routes.iter().filter(|route| !self.bounces(route)) {
            let Some(last) = self.tries.iter().find(|last| &last.route == route) else {
                return Reach::Send(route);
            };
            if last.outcome == RouteOutcome::Accepted {
                continue;
            }
            // A try that is dated ahead is from before the clock was set back.
            let due = now >= retry_at(last.last_at, last.count) || last.last_at > now;
            again = again.or(due.then_some(route));
            if age(now, last.first_at) < give_way_after && !self.aboard.contains(&route.channel) {
                return again.map_or(Reach::Wait, Reach::Send);
            }
        }
        again.map_or(Reach::Exhausted, Reach::Send)
    }

    pub fn tried(&mut self, route: &Route, outcome: RouteOutcome, now: Time) {
        match self.tries.iter_mut().find(|last| &last.route == route) {
            Some(last) => {
                (last.first_at, last.last_at) = (last.first_at.min(now), now);
                (last.count, last.outcome) = (last.count.saturating_add(1), outcome);
            }
            None => self.tries.push(RouteTry {
                route: route.clone(),
                first_at: now,
                last_at: now,
                count: 1,
                outcome,
            }),
        }
    }

    /// Mail to this address bounced after the relay had accepted it. The letter takes its next route.
    pub fn came_back(&mut self, address: &str, why: &str) {
        for last in self.tries.iter_mut().filter(|last| last.route.address == address) {
            (last.outcome, self.ended) = (RouteOutcome::Bounced(why.to_owned()), false);
        }
    }

    /// By a channel that does not run on the node.
    pub fn accepted_at(&self) -> Option<Time> {
        let enough = |last: &&RouteTry| {
            last.outcome == RouteOutcome::Accepted && !self.aboard.contains(&last.route.channel)
        };
        self.tries.iter().find(enough).map(|last| last.last_at)
    }

    pub fn bounced(&self) -> impl Iterator<Item = &RouteTry> {
        self.tries.iter().filter(|last| matches!(last.outcome, RouteOutcome::Bounced(_)))
    }

    /// Another relay would accept the same dead address, and hide that it is dead.
    fn bounces(&self, route: &Route) -> bool {
        self.bounced().any(|last| last.route.address == route.address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Duration = Duration::from_secs(300);

    fn at(secs: i64) -> Time {
        Time::from_second(secs).expect("a time")
    }

    fn routes() -> [Route; 3] {
        [("mail", "a@example.org"), ("spare", "a@example.org"), ("sms", "+44")]
            .map(|(channel, address)| Route { channel: channel.into(), address: address.to_owned() })
    }

    #[test]
    fn a_route_that_fails_is_tried_again_and_then_gives_way() {
        let (routes, mut delivery) = (routes(), LetterDelivery::default());
        delivery.tried(&routes[0], RouteOutcome::Failed("451".into()), at(0));
        let next = [1, 5, 300].map(|secs| delivery.next(&routes, PATIENCE, at(secs)));
        assert_eq!(next, [Reach::Wait, Reach::Send(&routes[0]), Reach::Send(&routes[1])]);
        assert_eq!(
            delivery.next(&routes[..1], PATIENCE, at(300)),
            Reach::Send(&routes[0]),
            "the only one is tried on"
        );
    }

    #[test]
    fn a_dead_address_is_not_given_to_another_relay() {
        let (routes, mut delivery) = (routes(), LetterDelivery::default());
        delivery.tried(&routes[0], RouteOutcome::Bounced("550".into()), at(0));
        assert_eq!(delivery.next(&routes, PATIENCE, at(0)), Reach::Send(&routes[2]));
        assert_eq!(delivery.next(&routes[..2], PATIENCE, at(0)), Reach::Exhausted);
    }

    #[test]
    fn a_channel_on_the_node_is_not_enough() {
        let routes = routes();
        let mut delivery = LetterDelivery { aboard: ["mail".into()].into(), ..LetterDelivery::default() };
        delivery.tried(&routes[0], RouteOutcome::Accepted, at(0));
        assert_eq!(delivery.next(&routes[..1], PATIENCE, at(900)), Reach::Exhausted);
        assert_eq!(delivery.next(&routes, PATIENCE, at(0)), Reach::Send(&routes[1]));
        delivery.tried(&routes[1], RouteOutcome::Accepted, at(0));
        assert_eq!(delivery.next(&routes, PATIENCE, at(0)), Reach::Done);
    }
}
