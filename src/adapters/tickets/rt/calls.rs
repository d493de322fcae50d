//! The complete list of calls that pitlane makes to Request Tracker's REST 2.0 API.

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_net::http::percent_encode;
use reqwest::Method;

/// One call below `REST/2.0/`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum RtCall<'a> {
    Version,
    Queue(&'a str),
    Search,
    Read(&'a str),
    Comments(&'a str),
    Create,
    /// Changes a ticket's status, subject or correlation field.
    Change(&'a str),
    Comment(&'a str),
}

impl RtCall<'_> {
    pub(crate) fn http_method(self) -> Method {
        match self {
            Self::Version | Self::Queue(_) | Self::Search | Self::Read(_) | Self::Comments(_) => Method::GET,
            Self::Create | Self::Comment(_) => Method::POST,
            Self::Change(_) => Method::PUT,
        }
    }

    pub(crate) fn path(self) -> String {
        match self {
            Self::Version => "rt".to_owned(),
            Self::Queue(name) => format!("queue/{}", percent_encode(name)),
            Self::Search => "tickets".to_owned(),
            Self::Create => "ticket".to_owned(),
            Self::Read(number) | Self::Change(number) => format!("ticket/{}", percent_encode(number)),
            Self::Comments(number) => format!("ticket/{}/attachments", percent_encode(number)),
            Self::Comment(number) => format!("ticket/{}/comment", percent_encode(number)),
        }
    }

    fn required_rights_and_effect(self) -> (&'static str, CallEffect) {
        match self {
            Self::Version => ("anybody who is logged in", CallEffect::Read),
            Self::Queue(_) => ("SeeQueue, SeeCustomField", CallEffect::Read),
            Self::Search | Self::Read(_) => ("ShowTicket, SeeCustomField", CallEffect::Read),
            Self::Comments(_) => ("ShowTicket, ShowTicketComments", CallEffect::Read),
            Self::Create => ("CreateTicket, ModifyCustomField", CallEffect::Tell),
            Self::Change(_) => ("ModifyTicket, ModifyCustomField", CallEffect::Tell),
            Self::Comment(_) => ("CommentOnTicket", CallEffect::Tell),
        }
    }

    /// Lists the calls that pitlane can make to Request Tracker.
    pub(crate) fn list_possible_api_calls() -> Vec<ExternalCall> {
        let all = [
            RtCall::Version,
            RtCall::Queue("QUEUE"),
            RtCall::Search,
            RtCall::Read("TICKET"),
            RtCall::Comments("TICKET"),
            RtCall::Create,
            RtCall::Change("TICKET"),
            RtCall::Comment("TICKET"),
        ];
        let describe = |call: RtCall| {
            let (needs, effect) = call.required_rights_and_effect();
            let path = format!("/REST/2.0/{}", call.path());
            ExternalCall::new(ExternalSystem::RequestTracker, call.http_method(), path, effect, needs)
        };
        all.map(describe).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_with_a_space_is_one_segment() {
        assert_eq!(RtCall::Queue("Hard ware/ü").path(), "queue/Hard%20ware%2F%C3%BC");
    }
}
