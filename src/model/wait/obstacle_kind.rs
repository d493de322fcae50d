//! What a reason against a node's drain means for a rolling update.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObstacleKind {
    /// It lasts until a person changes the node or its guests.
    OfNode,
    /// It lasts until a person changes pitlane's setup.
    OfSetup,
    /// The other nodes lack votes, daemons or copies.
    Redundancy,
    /// No other node takes one of the guests, or the required spare capacity is lacking.
    MissingTarget,
    /// A guest needs attention, which it can get while the other nodes are updated.
    GuestState,
    /// It passes by itself, or is never a reason against a drain. The plan only warns of it.
    Temporary,
}
