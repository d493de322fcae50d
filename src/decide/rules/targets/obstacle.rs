//! The reason why a guest cannot migrate, with its remedy.

use pitlane_model::ids::GuestId;
use pitlane_model::wait::{GuestWait, Wait};

/// Why a guest cannot migrate, and what would allow it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MigrationObstacle {
    pub why: String,
    /// The remedy; empty if the standard advice applies.
    pub help: String,
}

impl MigrationObstacle {
    pub(crate) fn new(why: impl Into<String>, help: impl Into<String>) -> Self {
        Self { why: why.into(), help: help.into() }
    }

    pub(crate) fn into_wait(self, guest: GuestId) -> Wait {
        GuestWait::Unmovable { guest, help: self.specific_remedy(), why: self.why }.into()
    }

    /// The remedy for this obstacle, or `None` if the standard advice applies.
    pub(crate) fn specific_remedy(&self) -> Option<String> {
        (!self.help.is_empty()).then(|| self.help.clone())
    }
}
