//! How old a list of parts may be, and what is said about one that is too old or unreadable.

use std::time::Duration;

use pitlane_model::observed::{PartKind, PartSource};
use pitlane_model::seen::{PortError, Seen, UnseenReason};
use pitlane_model::time::{Period, Time, age_at};
use pitlane_model::wait::{AccessWait, ReadingSource, Wait};

/// How long Proxmox's parts list stays valid. It is read once a minute, and this allows for two missed reads.
const PROXMOX_FRESH_FOR: Duration = Duration::from_secs(150);

/// How long a BMC's parts list stays valid. A slow BMC takes seven minutes to deliver a list, and the next read begins
/// only after that.
const BMC_FRESH_FOR: Duration = Duration::from_secs(900);

/// The age from which messages mention how old a parts list is. A younger list is as fresh as can be expected.
const MENTION_AGE_FROM: Duration = Duration::from_secs(120);

/// How long a list from this source stays valid.
pub(crate) fn max_age_of_parts_list(source: PartSource) -> Duration {
    match source {
        PartSource::Proxmox => PROXMOX_FRESH_FOR,
        PartSource::Bmc => BMC_FRESH_FOR,
    }
}

/// A suffix such as `, read 4m ago` for an old list, and an empty string for a recent one.
pub(crate) fn format_reading_age_suffix<T>(reading: &Seen<T>, now: Time) -> String {
    let old = reading.observed_at().map(|at| age_at(now, at)).filter(|age| *age >= MENTION_AGE_FROM);
    old.map(|age| format!(", read {} ago", Period::secs(age.as_secs() / 60 * 60))).unwrap_or_default()
}

/// The wait for when a source cannot report parts of this `kind`, although it lists other kinds.
pub(crate) fn unreadable_kind_wait(source: PartSource, kind: PartKind, why: &str) -> Wait {
    let why = UnseenReason::Unknown(PortError::Refused(format!("{kind}: {why}")));
    AccessWait::CannotSee { source: reading_source(source), why }.into()
}

pub(crate) fn reading_source(source: PartSource) -> ReadingSource {
    match source {
        PartSource::Proxmox => ReadingSource::Inventory,
        PartSource::Bmc => ReadingSource::Bmc,
    }
}

/// The reason given when the BMC's list predates `event` and the next list is still being read.
pub(crate) fn outdated_bmc_list_reason(event: &str) -> UnseenReason {
    UnseenReason::Unknown(PortError::NotYet(format!("the BMC was last read before {event}")))
}
