//! What a blocking check has prevented. The report uses it to explain why a node had to wait.

use super::Wait;

impl Wait {
    /// What would have happened without the check; `None` if there is nothing to add to the message.
    pub(crate) fn prevented_harm(&self) -> Option<&'static str> {
        use Wait::*;
        Some(match self {
            CannotSee { .. } | NoQuorum { .. } | NoPgsCounted { .. } | HostUnknown { .. } => {
                "the node would have been emptied without knowing whether that is safe"
            }
            QuorumAtRisk { .. } | TwoNodesOnly => {
                "the others would have lost their majority: HA would have fenced them, \
                 and every guest would have stopped"
            }
            HaDisarmed | HaDead { .. } | HaNoCandidate { .. } | HaGuestInError { .. } | HaRuleBroken { .. } => {
                "HA would not have moved its guests, and they would have been switched off with the node"
            }
            HaOverfills { .. } | NoTarget { .. } => {
                "a guest would have been sent to a node that cannot run it, or that runs out of memory and kills guests"
            }
            Unmovable { .. } | ContainerRestarts { .. } | ShutsDown { .. } => {
                "a guest would have been stopped, and nobody had agreed to that"
            }
            GuestLocked { .. } | BackupRunning { .. } | ForeignMove { .. } => {
                "somebody else's work on a guest would have been broken off, or the move would have failed at its lock"
            }
            CephNoQuorum { .. } | MonQuorumAtRisk { .. } => {
                "Ceph's monitors would have lost their majority, and all disk I/O would have stalled"
            }
            CephHealth { .. } | PgsUnclean { .. } | OsdsDown { .. } => {
                "data that was already degraded would have lost this node's copies too"
            }
            NotOkToStop { .. } | TooFewCopies { .. } | DisksNeeded { .. } | NoSpareCopy { .. } => {
                "data would have had too few copies, and the guests that use it would have stalled"
            }
            NodeServesStorage { .. } | GuestServesStorage { .. } => "running guests would have lost their storage",
            NodesOut { .. }
            | HelperLimit { .. }
            | DomainOut { .. }
            | SharedBudgetSpent { .. }
            | NoSpareCapacity { .. }
            | NoSpareQuorum { .. } => {
                "two nodes would have been out at once, and a third failure would have found no room"
            }
            TooManyAlarms { .. } | CorrelatedAlarms { .. } => {
                "guests would have been moved between nodes that all have the same problem"
            }
            DailyDrainLimit { .. } | NodeDrainLimit { .. } => {
                "guests would have been moved again and again for something that moving them does not fix"
            }
            OutsideWindow { .. } => {
                "guests would have been moved at an hour at which nobody is there to look after them"
            }
            ChannelOnNode { .. } => "no notification could have been delivered while the node was out",
            MissingPrivilege { .. } => {
                "guests that the API token cannot list would have been switched off with the node"
            }
            ForeignMaintenance { .. } | ForeignNoout { .. } | ForeignFlag { .. } => {
                "two people's work would have met on one node, and the first to end would have undone the other's"
            }
            _ => return None,
        })
    }
}
