//! When pitlane last looked after each piece of approved work. People undo or finish work while pitlane is away, and
//! a store may come back from a snapshot. In both cases these times are old, and the stored approval starts nothing.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ids::CaseId;
use crate::record::Record;
use crate::time::{Period, Time};

/// How long an approval lasts while nothing looks after its work. A reboot or an upgrade of pitlane takes less.
pub const UNATTENDED_MAX: Period = Period::hours(1);
/// How often a time is renewed, so that a turn that only waits need not write.
pub const ATTENDANCE_STORED_EVERY: Period = Period::mins(5);

/// Names a piece of work that goes on by a stored approval.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct WorkKey(String);

impl WorkKey {
    pub fn of_case(id: CaseId) -> Self {
        Self(format!("case-{id}"))
    }

    pub fn of_running_round() -> Self {
        Self("round".to_owned())
    }

    /// All recoveries and failbacks, because a turn attends to all of them or to none.
    pub fn of_recoveries() -> Self {
        Self("recoveries".to_owned())
    }
}

/// The loop writes this record, and so does the restore of a backup. Work without an entry is new, or was stored by
/// version 1.1.0 or older, and counts as attended.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attendance {
    pub attended_at: BTreeMap<WorkKey, Time>,
}

impl Attendance {
    /// For a store that is known to come from the past, however recent.
    pub fn of_restored_store(open_cases: impl Iterator<Item = CaseId>) -> Self {
        let work = open_cases.map(WorkKey::of_case).chain([WorkKey::of_running_round(), WorkKey::of_recoveries()]);
        Self { attended_at: work.map(|work| (work, Time::UNIX_EPOCH)).collect() }
    }
}

impl Record for Attendance {
    const KIND: &'static str = "attendance";

    fn key(&self) -> String {
        "work".to_owned()
    }
}
