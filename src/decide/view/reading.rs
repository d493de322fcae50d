//! The only ways to go on without a reading. Prefer `?`, which waits for it.
//!
//! `clippy.toml` refuses the methods that drop an error silently, and `tests/tidy/readings.rs` the patterns that do.
//! Each `why_safe` tells the reader why no harm follows if the reading is unknown.

#![allow(clippy::disallowed_methods)]

use std::num::{ParseFloatError, ParseIntError, TryFromIntError};

use core::net::AddrParseError;
use pitlane_model::seen::Seen;

/// A result that fails if something could not be read, directly or in what it was derived from.
pub(crate) trait Reading<T>: Sized {
    /// For texts, summaries and forecasts, never to justify an action.
    fn for_display(self) -> Option<T>;

    fn if_known(self, _why_safe: &'static str) -> Option<T> {
        self.for_display()
    }

    fn or_assume(self, value: T, why_safe: &'static str) -> T {
        self.if_known(why_safe).unwrap_or(value)
    }

    /// `false` if the reading is unknown.
    #[allow(clippy::wrong_self_convention, reason = "it takes `self`, as `is_ok_and` does")]
    fn is_known_and(self, why_safe: &'static str, condition: impl FnOnce(T) -> bool) -> bool {
        self.if_known(why_safe).is_some_and(condition)
    }
}

impl<T, E> Reading<T> for Result<T, E> {
    fn for_display(self) -> Option<T> {
        self.ok()
    }
}

/// Like [`Reading`], but the value may have any age, and may come from a member without quorum.
pub(crate) trait LastReading<T> {
    fn last_for_display(&self) -> Option<&T>;

    fn last_known(&self, _why_safe: &'static str) -> Option<&T> {
        self.last_for_display()
    }
}

impl<T> LastReading<T> for Seen<T> {
    fn last_for_display(&self) -> Option<&T> {
        self.last_value()
    }
}

/// A result whose type of error cannot stand for an unknown reading, so that dropping it needs no reason.
pub(crate) trait ConversionResult<T>: Sized {
    fn into_option(self) -> Option<T>;

    fn or_fallback(self, value: T) -> T {
        self.into_option().unwrap_or(value)
    }
}

impl<T, E: ConversionError> ConversionResult<T> for Result<T, E> {
    fn into_option(self) -> Option<T> {
        self.ok()
    }
}

trait ConversionError {}

impl ConversionError for AddrParseError {}
impl ConversionError for ParseFloatError {}
impl ConversionError for ParseIntError {}
impl ConversionError for TryFromIntError {}
impl ConversionError for jiff::Error {}
/// The error of a binary search.
impl ConversionError for usize {}
