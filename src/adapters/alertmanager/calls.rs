//! The complete list of calls that pitlane makes to Alertmanager's API.

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use reqwest::{Method, Url};

/// One call below `/api/v2/`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum AlertmanagerCall<'a> {
    /// Lists the firing alerts.
    Alerts,
    /// Raises the alert of a drill.
    PostTestAlert,
    /// Lists the names of the configured receivers.
    Receivers,
    Silences,
    /// Creates a silence, or extends one that pitlane created.
    SetSilence,
    /// Ends pitlane's silence with this ID.
    EndSilence(&'a str),
}

impl AlertmanagerCall<'_> {
    pub(crate) fn http_method(self) -> Method {
        match self {
            Self::Alerts | Self::Receivers | Self::Silences => Method::GET,
            Self::SetSilence | Self::PostTestAlert => Method::POST,
            Self::EndSilence(_) => Method::DELETE,
        }
    }

    /// The URL of this call; `None` if a silence ID is not safe to put in a path.
    pub(crate) fn request_url(self, api_base: &Url) -> Option<Url> {
        match self {
            Self::Alerts | Self::PostTestAlert => api_base.join("alerts").ok(),
            Self::Receivers => api_base.join("receivers").ok(),
            Self::Silences | Self::SetSilence => api_base.join("silences").ok(),
            // An ID is a UUID; other characters could change the path.
            Self::EndSilence(id) if id.chars().all(|c| c.is_ascii_alphanumeric() || c == '-') => {
                api_base.join(&format!("silence/{id}")).ok()
            }
            Self::EndSilence(_) => None,
        }
    }

    /// Returns every call that pitlane can make to Alertmanager.
    pub(crate) fn list_possible_calls() -> Vec<ExternalCall> {
        let api = Url::parse("http://alertmanager/api/v2/").expect("an address");
        let describe = |call: AlertmanagerCall| {
            let effect = if call.http_method() == Method::GET { CallEffect::Read } else { CallEffect::Change };
            let path = call.request_url(&api).map(|url| url.path().to_owned()).unwrap_or_default();
            let needs = match call {
                _ if effect == CallEffect::Read => "reading below /api/v2",
                AlertmanagerCall::PostTestAlert => {
                    "optional; only in a drill, with alertmanager.receiver and no scrape job for pitlane"
                }
                _ => "writing below /api/v2; only with alertmanager.silences",
            };
            ExternalCall::new(ExternalSystem::Alertmanager, call.http_method(), path, effect, needs)
        };
        [
            AlertmanagerCall::Alerts,
            AlertmanagerCall::PostTestAlert,
            AlertmanagerCall::Receivers,
            AlertmanagerCall::Silences,
            AlertmanagerCall::SetSilence,
            AlertmanagerCall::EndSilence("ID"),
        ]
        .map(describe)
        .into()
    }
}
