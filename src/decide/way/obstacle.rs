//! A no of one guest, with what would let it go.

use pitlane_model::ids::GuestId;
use pitlane_model::wait::Wait;

/// Why a guest cannot move, and what would let it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Obstacle {
    pub why: String,
    /// Empty: the usual advice.
    pub help: String,
}

impl Obstacle {
    pub fn new(why: impl Into<String>, help: impl Into<String>) -> Self {
        Self { why: why.into(), help: help.into() }
    }

    pub fn wait(self, guest: GuestId) -> Wait {
        Wait::Unmovable { guest, help: self.special_help(), why: self.why }
    }

    /// `None`: the usual advice.
    pub fn special_help(&self) -> Option<String> {
        (!self.help.is_empty()).then(|| self.help.clone())
    }
}
