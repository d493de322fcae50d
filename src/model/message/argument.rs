//! How the arguments of `message!` become spans.

use std::fmt;
use std::ops::Deref;

use super::{Message, Span, SuggestedCommand};
use crate::ids::{GuestId, NodeName};
use crate::text::words::LISTED_MAX;
use crate::time::{Period, Time, format_timestamp};

/// A value that has more to say to a front end than its text.
pub trait ToMessage {
    fn to_message(&self) -> Message;
}

impl<T: ToMessage + ?Sized> From<&T> for Message {
    fn from(value: &T) -> Self {
        value.to_message()
    }
}

impl<T: ToMessage + ?Sized> ToMessage for &T {
    fn to_message(&self) -> Message {
        T::to_message(self)
    }
}

impl<T: ToMessage + ?Sized> ToMessage for &mut T {
    fn to_message(&self) -> Message {
        T::to_message(self)
    }
}

impl<T: ToMessage + ?Sized> ToMessage for Box<T> {
    fn to_message(&self) -> Message {
        T::to_message(self)
    }
}

impl ToMessage for Message {
    fn to_message(&self) -> Message {
        self.clone()
    }
}

impl ToMessage for str {
    fn to_message(&self) -> Message {
        Message::from(self.to_owned())
    }
}

impl ToMessage for String {
    fn to_message(&self) -> Message {
        Message::from(self.clone())
    }
}

impl ToMessage for GuestId {
    fn to_message(&self) -> Message {
        Message::from_span(self.to_string(), Span::Guest { id: *self })
    }
}

impl ToMessage for NodeName {
    fn to_message(&self) -> Message {
        Message::from_span(self.as_str(), Span::Node)
    }
}

impl ToMessage for Period {
    fn to_message(&self) -> Message {
        Message::from_span(self.to_string(), Span::Duration { period: *self })
    }
}

impl ToMessage for Time {
    fn to_message(&self) -> Message {
        Message::from(*self)
    }
}

impl From<Time> for Message {
    fn from(at: Time) -> Self {
        Self::from_span(format_timestamp(at), Span::Instant { at })
    }
}

impl From<SuggestedCommand> for Message {
    fn from(command: SuggestedCommand) -> Self {
        Self::from_span(command.to_string(), Span::Command { command })
    }
}

/// Like [`crate::text::words::format_guest_ids`], with a span for each guest.
pub fn name_guests(ids: &[GuestId]) -> Message {
    match ids {
        [] => Message::from("guests none"),
        [only] => Message::from("guest ") + only,
        [first @ .., last] if first.len() <= LISTED_MAX => {
            Message::from("guests ") + first.iter().join_messages(", ") + " and " + last
        }
        _ => {
            let listed = ids[..LISTED_MAX].iter().join_messages(", ");
            Message::from("guests ") + listed + format!(" and {} more", ids.len() - LISTED_MAX)
        }
    }
}

pub trait JoinMessages {
    fn join_messages(self, separator: &str) -> Message;
}

impl<I: Iterator<Item: Into<Message>>> JoinMessages for I {
    fn join_messages(self, separator: &str) -> Message {
        let mut joined = Message::new();
        for (index, part) in self.enumerate() {
            if index > 0 {
                joined.push(separator);
            }
            joined.push(part);
        }
        joined
    }
}

/// An argument of `message!`. If its type is not [`ToMessage`], the call of `to_message_part` goes on to
/// [`PlainArgument`] through `Deref`.
#[doc(hidden)]
pub struct Argument<'a, T: ?Sized>(PlainArgument<'a, T>);

#[doc(hidden)]
pub struct PlainArgument<'a, T: ?Sized>(&'a T);

impl<'a, T: ?Sized> Argument<'a, T> {
    pub fn new(value: &'a T) -> Self {
        Self(PlainArgument(value))
    }
}

impl<T: ToMessage + ?Sized> Argument<'_, T> {
    pub fn to_message_part(&self) -> Message {
        self.0.0.to_message()
    }
}

impl<T: fmt::Display + ?Sized> PlainArgument<'_, T> {
    pub fn to_message_part(&self) -> Message {
        Message::from(self.0.to_string())
    }
}

impl<'a, T: ?Sized> Deref for Argument<'a, T> {
    type Target = PlainArgument<'a, T>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}
