//! The delivery state of a letter, and which of the customer's routes is tried next.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::directory::CustomerRoute;
use crate::notice::{ChannelName, next_retry_time};
use crate::time::{Time, age_at};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LetterDelivery {
    /// Channels that run on the node under maintenance. A letter may be lost in their queue, so it is also sent by
    /// another route.
    #[serde(rename = "aboard")]
    pub channels_on_node: BTreeSet<ChannelName>,
    pub tries: Vec<RouteAttempt>,
    /// Every route was tried, but the letter was not accepted by any channel that runs outside the node under
    /// maintenance.
    pub exhausted: bool,
    /// No more attempts are made: the letter was accepted, replaced by a newer one, or given up.
    pub ended: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RouteAttempt {
    pub route: CustomerRoute,
    pub first_at: Time,
    pub last_at: Time,
    pub count: u32,
    pub outcome: RouteOutcome,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RouteOutcome {
    /// The relay or gateway accepted the letter, which does not prove that it was delivered.
    Accepted,
    /// The address was permanently rejected.
    Bounced(String),
    /// The channel refuses pitlane or the letter, which says nothing about the address. The next route is tried at
    /// once, and this one again later, because an operator can fix the cause.
    Refused(String),
    /// A temporary failure: a retry may succeed, and the letter may even have arrived.
    Failed(String),
}

impl<E: std::error::Error> From<Result<(), E>> for RouteOutcome {
    fn from(sent: Result<(), E>) -> Self {
        sent.map_or_else(|why| Self::Failed(why.to_string()), |()| Self::Accepted)
    }
}

/// The next step in the delivery of a letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeliveryStep<'a> {
    Send(&'a CustomerRoute),
    /// A route has failed, but will be retried before the next one is used.
    Wait,
    Exhausted,
    Done,
}

impl LetterDelivery {
    pub fn next_step<'a>(&self, routes: &'a [CustomerRoute], fallback_delay: Duration, now: Time) -> DeliveryStep<'a> {
        if self.accepted_by_channel_at().is_some() {
            return DeliveryStep::Done;
        }
        let mut again = None;
        for route in routes.iter().filter(|route| !self.has_address_bounced(route)) {
            let Some(last) = self.tries.iter().find(|last| &last.route == route) else {
                return DeliveryStep::Send(route);
            };
            if last.outcome == RouteOutcome::Accepted {
                continue;
            }
            // An attempt dated in the future was made before the clock was set back.
            let due = now >= next_retry_time(last.last_at, last.count) || last.last_at > now;
            again = again.or(due.then_some(route));
            let may_pass_soon =
                !matches!(last.outcome, RouteOutcome::Refused(_)) && age_at(now, last.first_at) < fallback_delay;
            if may_pass_soon && !self.channels_on_node.contains(&route.channel) {
                return again.map_or(DeliveryStep::Wait, DeliveryStep::Send);
            }
        }
        again.map_or(DeliveryStep::Exhausted, DeliveryStep::Send)
    }

    pub fn record_attempt(&mut self, route: &CustomerRoute, outcome: RouteOutcome, now: Time) {
        match self.tries.iter_mut().find(|last| &last.route == route) {
            Some(last) => {
                last.first_at = last.first_at.min(now);
                last.last_at = now;
                last.count = last.count.saturating_add(1);
                last.outcome = outcome;
            }
            None => {
                self.tries.push(RouteAttempt { route: route.clone(), first_at: now, last_at: now, count: 1, outcome })
            }
        }
    }

    /// Records that mail to `address` bounced after the relay had accepted it. The letter then takes its next route.
    pub fn record_late_bounce(&mut self, address: &str, reason: &str) {
        for last in self.tries.iter_mut().filter(|last| last.route.address == address) {
            last.outcome = RouteOutcome::Bounced(reason.to_owned());
            self.ended = false;
        }
    }

    /// When the letter was accepted by a channel. Channels that run on the node under maintenance do not count.
    pub fn accepted_by_channel_at(&self) -> Option<Time> {
        let enough = |last: &&RouteAttempt| {
            last.outcome == RouteOutcome::Accepted && !self.channels_on_node.contains(&last.route.channel)
        };
        self.tries.iter().find(enough).map(|last| last.last_at)
    }

    pub fn bounced_attempts(&self) -> impl Iterator<Item = &RouteAttempt> {
        self.tries.iter().filter(|last| matches!(last.outcome, RouteOutcome::Bounced(_)))
    }

    /// Whether mail to the route's address bounced on any channel. Such an address is not tried again, because another
    /// relay would accept it and hide the problem.
    fn has_address_bounced(&self, route: &CustomerRoute) -> bool {
        self.bounced_attempts().any(|last| last.route.address == route.address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GIVE_WAY_AFTER: Duration = Duration::from_secs(300);

    fn test_time_at_second(secs: i64) -> Time {
        Time::from_second(secs).expect("a time")
    }

    fn test_routes() -> [CustomerRoute; 3] {
        [("mail", "a@example.org"), ("spare", "a@example.org"), ("sms", "+44")]
            .map(|(channel, address)| CustomerRoute { channel: channel.into(), address: address.to_owned() })
    }

    #[test]
    fn a_failing_route_is_retried_before_the_next_is_used() {
        let routes = test_routes();
        let mut delivery = LetterDelivery::default();
        delivery.record_attempt(&routes[0], RouteOutcome::Failed("451".into()), test_time_at_second(0));
        let next = [1, 5, 300].map(|secs| delivery.next_step(&routes, GIVE_WAY_AFTER, test_time_at_second(secs)));
        assert_eq!(next, [DeliveryStep::Wait, DeliveryStep::Send(&routes[0]), DeliveryStep::Send(&routes[1])]);
        assert_eq!(
            delivery.next_step(&routes[..1], GIVE_WAY_AFTER, test_time_at_second(300)),
            DeliveryStep::Send(&routes[0]),
            "the only one is tried on"
        );
    }

    #[test]
    fn a_dead_address_is_not_given_to_another_relay() {
        let routes = test_routes();
        let mut delivery = LetterDelivery::default();
        delivery.record_attempt(&routes[0], RouteOutcome::Bounced("550".into()), test_time_at_second(0));
        assert_eq!(delivery.next_step(&routes, GIVE_WAY_AFTER, test_time_at_second(0)), DeliveryStep::Send(&routes[2]));
        assert_eq!(delivery.next_step(&routes[..2], GIVE_WAY_AFTER, test_time_at_second(0)), DeliveryStep::Exhausted);
    }

    #[test]
    fn a_relay_that_refuses_pitlane_gives_way_at_once_and_is_tried_again() {
        let routes = test_routes();
        let mut delivery = LetterDelivery::default();
        delivery.record_attempt(&routes[0], RouteOutcome::Refused("504".into()), test_time_at_second(0));
        assert_eq!(delivery.next_step(&routes, GIVE_WAY_AFTER, test_time_at_second(0)), DeliveryStep::Send(&routes[1]));
        let alone = [0, 5].map(|secs| delivery.next_step(&routes[..1], GIVE_WAY_AFTER, test_time_at_second(secs)));
        assert_eq!(alone, [DeliveryStep::Exhausted, DeliveryStep::Send(&routes[0])]);
        assert_eq!(delivery.bounced_attempts().count(), 0);
    }

    #[test]
    fn a_channel_on_the_node_is_not_enough() {
        let routes = test_routes();
        let mut delivery = LetterDelivery { channels_on_node: ["mail".into()].into(), ..LetterDelivery::default() };
        delivery.record_attempt(&routes[0], RouteOutcome::Accepted, test_time_at_second(0));
        assert_eq!(delivery.next_step(&routes[..1], GIVE_WAY_AFTER, test_time_at_second(900)), DeliveryStep::Exhausted);
        assert_eq!(delivery.next_step(&routes, GIVE_WAY_AFTER, test_time_at_second(0)), DeliveryStep::Send(&routes[1]));
        delivery.record_attempt(&routes[1], RouteOutcome::Accepted, test_time_at_second(0));
        assert_eq!(delivery.next_step(&routes, GIVE_WAY_AFTER, test_time_at_second(0)), DeliveryStep::Done);
    }
}
