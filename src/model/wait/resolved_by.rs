//! Who or what has to act before a wait ends. The command line, a case's time limit, notices, metrics and pages all use
//! this classification.

/// Who or what ends a wait.
///
/// The order of the variants matters. If a verdict has several reasons with different variants, the one that is
/// declared last applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ResolvedBy {
    /// pitlane continues without help, and there is nothing that a person needs to do.
    Itself,
    /// Something that is under way has to end: a backup, a migration, Ceph's recovery, a read, or a budget's period.
    Time,
    /// The wait ends when the mode is changed from `observe` to another one. Operators are not called, because they
    /// chose that mode.
    ModeChange,
    /// The wait ends when the technician finishes the work on the node or its disks. Operators are not called, because
    /// the case's time box already limits this work.
    Technician,
    /// An operator has to act.
    Operator,
    /// Another node has to return. This outranks `Operator`, because most other reasons (quorum, OSDs, capacity)
    /// disappear when that node is back.
    OtherCase,
}
