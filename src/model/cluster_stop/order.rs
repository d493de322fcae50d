//! What a person or a UPS asks for, and the times that follow from a deadline.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::ids::{NodeName, Person};
use crate::message::{Message, message};
use crate::record::Record;
use crate::time::{Period, Time, time_after, time_before};

/// Half of this is for the nodes, and disarming HA can take a third of the rest.
pub const DEADLINE_MIN: Period = Period::mins(3);
pub const DEADLINE_MAX: Period = Period::hours(24);
/// How long a node without guests is given to shut down. Proxmox needs 20 to 30 s.
pub const NODE_OFF_TIME: Duration = Duration::from_secs(45);
/// How long a forced stop, or a node's last seconds of power, are allowed for.
const MARGIN: Duration = Duration::from_secs(15);
/// The longest that the guests wait for HA and `noout` if there is a deadline. Disarming takes about 15 s.
const FLAGS_TIME_MAX: Duration = Duration::from_secs(60);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "do")]
pub enum ClusterRequest {
    Stop(StopOptions),
    /// Takes the stop back from any phase. The caller has confirmed that the nodes in `without` are off.
    Start {
        #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
        without: BTreeSet<NodeName>,
    },
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopOptions {
    #[serde(default)]
    pub power_off: bool,
    /// Every node has been told to shut down before this time, whatever stands in the way. It implies `power_off`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub within: Option<Period>,
}

impl StopOptions {
    pub fn powers_off(self) -> bool {
        self.power_off || self.within.is_some()
    }

    /// How long a command waits for a loop that gives no sign of life. Its caller needs the rest for a fallback.
    pub fn stall_time_max(self) -> Option<Period> {
        self.within.map(|within| Period(within.0 / 6))
    }

    /// # Errors
    /// No stop can keep the deadline, or it is so long that it is probably a mistake.
    pub fn validate(self) -> Result<(), Message> {
        match self.within {
            Some(within) if within < DEADLINE_MIN => Err(message!(
                "--within {within} is too short: disarming HA and switching the nodes off take up to 2m. Give at least \
                 {DEADLINE_MIN}"
            )),
            Some(within) if within > DEADLINE_MAX => {
                Err(message!("--within {within} is too long; give at most {DEADLINE_MAX}, or use --power-off"))
            }
            Some(_) | None => Ok(()),
        }
    }

    /// The command that gives this order.
    pub fn to_command(self) -> Message {
        match self.within {
            Some(within) => message!("[pitlane cluster stop --within {within}]"),
            None if self.power_off => message!("[pitlane cluster stop --power-off]"),
            None => message!("[pitlane cluster stop]"),
        }
    }
}

/// As a record of its own, it is an order that waits for a second person. Only the turn writes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopOrder {
    pub by: Person,
    pub second: Option<Person>,
    pub at: Time,
    pub options: StopOptions,
}

impl Record for StopOrder {
    const KIND: &'static str = "cluster-stop-order";

    fn key(&self) -> String {
        "first".to_owned()
    }
}

/// The moments at which a stop with a deadline no longer waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopDeadline {
    /// HA's guests are shut down even if HA is still armed, and the nodes even if `noout` is not set.
    pub flags_set_by: Time,
    /// A guest that has had its time is stopped by force, and one that cannot be asked is left to its node.
    pub guests_off_by: Time,
    /// Every node is told to shut down, unless a guest that is still within its time needs it.
    pub nodes_told_by: Time,
    /// The deadline itself.
    pub nodes_off_by: Time,
}

impl StopDeadline {
    /// `node_groups` is the number of groups of nodes that go off one after the other.
    pub fn new(ordered_at: Time, within: Period, node_groups: u32) -> Self {
        let time_for_nodes = (NODE_OFF_TIME * node_groups + MARGIN * 2).min(within.0 / 2);
        let time_for_guests = within.0 - time_for_nodes;
        let nodes_off_by = time_after(ordered_at, within.0);

        Self {
            flags_set_by: time_after(ordered_at, FLAGS_TIME_MAX.min(time_for_guests / 3)),
            guests_off_by: time_after(ordered_at, time_for_guests),
            nodes_told_by: time_before(nodes_off_by, NODE_OFF_TIME + MARGIN),
            nodes_off_by,
        }
    }

    /// The moment at which no guest keeps a node from being told any longer.
    pub fn last_order_at(&self) -> Time {
        time_before(self.nodes_off_by, MARGIN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::age_at;

    #[test]
    fn the_nodes_get_at_most_half_of_the_time() {
        let secs_after_order = |within, node_groups| {
            let deadline = StopDeadline::new(Time::UNIX_EPOCH, within, node_groups);
            let moments =
                [deadline.flags_set_by, deadline.guests_off_by, deadline.nodes_told_by, deadline.nodes_off_by];
            moments.map(|at| age_at(at, Time::UNIX_EPOCH).as_secs())
        };

        assert_eq!(secs_after_order(Period::mins(8), 1), [60, 405, 420, 480]);
        assert_eq!(secs_after_order(Period::mins(8), 2), [60, 360, 420, 480]);
        assert_eq!(secs_after_order(DEADLINE_MIN, 2), [30, 90, 120, 180]);
    }
}
