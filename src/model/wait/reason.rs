//! What every wait declares about itself, in attributes on its variant. Their values are Rust expressions, in which the
//! variant's fields are references. Where an answer depends on a field, call a function.
//!
//! - `#[says(…)]`: what stands in the way. It takes the arguments of `message!`, or a message or string.
//! - `#[remedy(…)]`: what a person can do, in the same form. The variable `case` is a [`CaseArgument`].
//! - `#[prevents(…)]`, if the wait blocks a verdict: what would have happened without the check.
//! - `#[wait(…)]` has these settings, of which the first three are required:
//!   - `by`: a [`ResolvedBy`].
//!   - `obstacle`: an [`ObstacleKind`].
//!   - `warning`: a [`WarningKind`]. A comment above the attribute says why a warning is harmless.
//!   - `key`: the fields that tell two waits of this name apart, without measurements. It takes a template of
//!     `format!`, or an optional string. Keys are stored, so their text must not change.
//!   - `journaled = false`: see [`super::Wait::is_omitted_from_journal`].

use std::fmt;

pub(super) use pitlane_macros::Reason;

use super::{ObstacleKind, ResolvedBy, WarningKind};
use crate::ids::CaseId;
use crate::message::{Message, ToMessage};

/// The waits of one subject.
pub(super) trait Reason: ToMessage {
    fn remedy(&self, case: CaseArgument) -> Message;
    fn prevented_harm(&self) -> Option<&'static str>;
    fn resolved_by(&self) -> ResolvedBy;
    fn obstacle_kind(&self) -> ObstacleKind;
    fn warning_kind(&self) -> WarningKind;
    fn key_suffix(&self) -> Option<String>;
    fn is_journaled(&self) -> bool;
}

/// The case argument of a command in a remedy: a case number or a placeholder.
#[derive(Clone, Copy)]
pub(super) enum CaseArgument {
    Number(CaseId),
    /// The word `CASE`, for remedies that are shown without a case.
    Placeholder,
}

impl fmt::Display for CaseArgument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(case) => write!(f, "{case}"),
            Self::Placeholder => f.write_str("CASE"),
        }
    }
}
