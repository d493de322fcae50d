//! Every question and order for Request Tracker's REST 2.0: a closed list.

use pitlane_model::reach::{Call, Effect, System};
use pitlane_net::http::encoded;
use reqwest::Method;

/// One call below `REST/2.0/`.
#[derive(Clone, Copy, Debug)]
pub enum ApiCall<'a> {
    Version,
    Queue(&'a str),
    Search,
    Read(&'a str),
    Comments(&'a str),
    Create,
    /// Status, subject or our field.
    Change(&'a str),
    Comment(&'a str),
}

impl ApiCall<'_> {
    pub fn method(self) -> Method {
        match self {
            Self::Version | Self::Queue(_) | Self::Search | Self::Read(_) | Self::Comments(_) => Method::GET,
            Self::Create | Self::Comment(_) => Method::POST,
            Self::Change(_) => Method::PUT,
        }
    }

    pub fn path(self) -> String {
        match self {
            Self::Version => "rt".to_owned(),
            Self::Queue(name) => format!("queue/{}", encoded(name)),
            Self::Search => "tickets".to_owned(),
            Self::Create => "ticket".to_owned(),
            Self::Read(number) | Self::Change(number) => format!("ticket/{}", encoded(number)),
            Self::Comments(number) => format!("ticket/{}/attachments", encoded(number)),
            Self::Comment(number) => format!("ticket/{}/comment", encoded(number)),
        }
    }

    fn needs(self) -> (&'static str, Effect) {
        match self {
            Self::Version => ("anybody who is logged in", Effect::Read),
            Self::Queue(_) => ("SeeQueue, SeeCustomField", Effect::Read),
            Self::Search | Self::Read(_) => ("ShowTicket, SeeCustomField", Effect::Read),
            Self::Comments(_) => ("ShowTicket, ShowTicketComments", Effect::Read),
            Self::Create => ("CreateTicket, ModifyCustomField", Effect::Tell),
            Self::Change(_) => ("ModifyTicket, ModifyCustomField", Effect::Tell),
            Self::Comment(_) => ("CommentOnTicket", Effect::Tell),
        }
    }

    /// What pitlane can say to Request Tracker.
    pub fn statement() -> Vec<Call> {
        let all = [
            ApiCall::Version,
            ApiCall::Queue("QUEUE"),
            ApiCall::Search,
            ApiCall::Read("TICKET"),
            ApiCall::Comments("TICKET"),
            ApiCall::Create,
            ApiCall::Change("TICKET"),
            ApiCall::Comment("TICKET"),
        ];
        let describe = |call: ApiCall| {
            let (needs, effect) = call.needs();
            let path = format!("/REST/2.0/{}", call.path());
            Call::new(System::RequestTracker, call.method(), path, effect, needs)
        };
        all.map(describe).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_with_a_space_is_one_segment() {
        assert_eq!(ApiCall::Queue("Hard ware/ü").path(), "queue/Hard%20ware%2F%C3%BC");
    }
}
