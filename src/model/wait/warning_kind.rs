//! What happens to a warning if nobody reads it.

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WarningKind {
    /// The work goes on, also in mode `act` and under a standing approval.
    Harmless,
    /// The work goes on only after a person's approval, or with a consent that names this very thing.
    NeedsPerson,
    /// The work waits, whoever has approved it. A wait that is never a warning has this kind.
    MustEndFirst,
}
