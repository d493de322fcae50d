//! Manages pitlane's silences in Alertmanager. Redundant instances share silences, so one reachable instance is enough
//! to create a silence. All instances are read, and if they list different versions of a silence, the newer one counts.
//!
//! Each of pitlane's silences has a mark in its comment. It is looked up by that mark before it is created, so a
//! process that restarts before the response arrives does not create a duplicate. Silences that somebody else created
//! or edited are never touched. A request is not repeated on a second instance if the first may have carried it out.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures::future::join_all;
use pitlane_model::alert::silence::{
    CREATED_BY, DesiredSilence, ListedSilence, SilenceMark, SilenceMatcher, SilencesView,
};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use pitlane_net::http::HttpCallError;
use pitlane_ports::SilenceSelector;
use reqwest::{RequestBuilder, StatusCode, Url};
use serde::Deserialize;
use serde_json::{Value, json};

use super::calls::AlertmanagerCall;
use super::error::PollError;
use super::poll::{AlertmanagerInstance, Alertmanagers, error_from_status, with_error_text};

/// The limit on how many of pitlane's own silences are listed. A cluster has one for each node that is out of service,
/// plus the expired ones of the last few days.
const MAX_OWN_SILENCES: usize = 1_000;

/// A silence as the API lists it, reduced to the fields that pitlane uses.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct RawSilence {
    id: String,
    status: RawSilenceStatus,
    updated_at: Time,
    starts_at: Time,
    ends_at: Time,
    matchers: Vec<SilenceMatcher>,
}

#[derive(Debug, Deserialize)]
struct RawSilenceStatus {
    state: RawSilenceState,
}

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum RawSilenceState {
    Active,
    Pending,
    Expired,
}

/// One of our silences, in the newest version that any instance lists.
struct OwnSilence {
    raw: RawSilence,
    summary: ListedSilence,
    /// The indices of the instances that list the silence; only they can change it.
    known_to: Vec<usize>,
}

/// Our silences by ID, merged from all instances that answered.
struct FoundSilences {
    own: BTreeMap<String, OwnSilence>,
    /// The indices of the instances that answered.
    answered: Vec<usize>,
    failures: Vec<String>,
}

impl Alertmanagers {
    pub(super) async fn list_silences(&self) -> Seen<SilencesView> {
        let at = self.clock.now();
        match self.with_timeout(self.find_own_silences()).await {
            Ok(found) => {
                let mut silences: Vec<ListedSilence> = found.own.into_values().map(|own| own.summary).collect();
                silences.sort_by_key(|silence| (!silence.active, std::cmp::Reverse(silence.ends_at)));
                silences.truncate(MAX_OWN_SILENCES);
                Seen::known(SilencesView { silences, silent: found.failures }, at)
            }
            Err(error) => error.into(),
        }
    }

    async fn with_timeout<T>(&self, operation: impl Future<Output = Result<T, PortError>>) -> Result<T, PortError> {
        let limit = self.client.deadline;
        let done = tokio::time::timeout(limit, operation).await;
        done.unwrap_or_else(|_| Err(PollError::from(HttpCallError::TooSlow(limit)).into()))
    }

    pub(super) async fn set_silence(&self, silence: &DesiredSilence, until: Time) -> Result<(), PortError> {
        let set = async {
            let wanted = silence.matchers();
            let FoundSilences { own, answered, .. } = self.find_own_silences().await?;
            let mine = own.into_values().filter(|own| {
                let same = wanted.iter().all(|matcher| own.raw.matchers.contains(matcher));
                own.is_ours_and_active() && own.summary.mark == silence.mark && same
            });
            match mine.max_by_key(|own| own.raw.ends_at) {
                Some(own) => self.extend_silence(&own, silence, until).await,
                None => self.create_silence(&answered, silence, &wanted, until).await,
            }
        };
        self.with_timeout(set).await
    }

    pub(super) async fn end_matching_silences(&self, selector: &SilenceSelector) -> Result<(), PortError> {
        let end = async {
            let found = self.find_own_silences().await?;
            let is_selected = |own: &&OwnSilence| match selector {
                SilenceSelector::Mark(mark) => own.summary.mark == *mark,
                SilenceSelector::Id(id) => own.summary.id == *id,
            };
            for own in found.own.values().filter(|own| own.is_ours_and_active()).filter(is_selected) {
                self.send_to_one_instance(&own.known_to, AlertmanagerCall::EndSilence(&own.summary.id), None).await?;
            }
            Ok(())
        };
        self.with_timeout(end).await
    }

    /// Moves the end of a silence to `until`. The ID, the start and the order of the matchers are kept, because
    /// Alertmanager would otherwise create a new silence.
    async fn extend_silence(
        &self,
        existing: &OwnSilence,
        silence: &DesiredSilence,
        until: Time,
    ) -> Result<(), PortError> {
        let RawSilence { id, starts_at, matchers, .. } = &existing.raw;
        let body = json!({
            "id": id, "matchers": matchers, "startsAt": starts_at.to_string(), "endsAt": until.to_string(),
            "createdBy": CREATED_BY, "comment": silence.render_comment(),
        });
        self.send_to_one_instance(&existing.known_to, AlertmanagerCall::SetSilence, Some(body)).await
    }

    async fn create_silence(
        &self,
        instance_indices: &[usize],
        silence: &DesiredSilence,
        matchers: &[SilenceMatcher],
        until: Time,
    ) -> Result<(), PortError> {
        let now = self.clock.now();
        let body = json!({
            "matchers": matchers, "startsAt": now.to_string(), "endsAt": until.to_string(),
            "createdBy": CREATED_BY, "comment": silence.render_comment(),
        });
        self.send_to_one_instance(instance_indices, AlertmanagerCall::SetSilence, Some(body)).await
    }

    /// Sends the call to the first reachable instance. After an error response no other instance is tried, because the
    /// call may have taken effect.
    pub(super) async fn send_to_one_instance(
        &self,
        instance_indices: &[usize],
        call: AlertmanagerCall<'_>,
        body: Option<Value>,
    ) -> Result<(), PortError> {
        let mut silent = Vec::new();
        for instance in instance_indices.iter().filter_map(|n| self.instances.get(*n)) {
            let mut request = self.client.build_request(call.http_method(), call_url(instance, call)?);
            if let Some(body) = &body {
                request = request.json(body);
            }
            match self.send_request(request).await {
                Ok(_) => return Ok(()),
                Err(PollError::Call(failure)) if failure.was_certainly_not_sent() => {
                    silent.push(format!("{}: {failure}", instance.name));
                }
                Err(error) => {
                    let trouble = PortError::from(error);
                    let text = format!("{}: {}", instance.name, trouble.message());
                    return Err(with_error_text(trouble, text));
                }
            }
        }
        Err(PortError::Unreachable(silent.join("; ")))
    }

    async fn find_own_silences(&self) -> Result<FoundSilences, PortError> {
        // Wait for only a third of the deadline, so that a hanging instance leaves time for calls to the others.
        let limit = self.client.deadline / 3;
        let reads = self.instances.iter().map(|member| async move {
            let answer = tokio::time::timeout(limit, self.fetch_own_silences(member)).await;
            answer.unwrap_or(Err(HttpCallError::TooSlow(limit).into()))
        });
        let answers = join_all(reads).await;
        let mut found = FoundSilences { own: BTreeMap::new(), answered: Vec::new(), failures: Vec::new() };
        let mut last = None;
        for (n, answer) in answers.into_iter().enumerate() {
            match answer {
                Ok(list) => {
                    found.answered.push(n);
                    list.into_iter().for_each(|(raw, shown)| merge_silence(&mut found.own, n, raw, shown));
                }
                Err(error) => {
                    let trouble = PortError::from(error);
                    found.failures.push(format!("{}: {}", self.instances[n].name, trouble.message()));
                    last = Some(trouble);
                }
            }
        }
        match last {
            Some(trouble) if found.answered.is_empty() => Err(with_error_text(trouble, found.failures.join("; "))),
            _ => Ok(found),
        }
    }

    /// Sends a request and returns the body of a 200 response.
    async fn send_request(&self, request: RequestBuilder) -> Result<Bytes, PollError> {
        let answer = self.client.send(request).await?;
        match answer.status() {
            StatusCode::OK => Ok(answer.into_body()),
            status => Err(error_from_status(status, answer.body())),
        }
    }

    /// Returns the silences on one Alertmanager instance whose comment marks them as created by pitlane.
    async fn fetch_own_silences(
        &self,
        instance: &AlertmanagerInstance,
    ) -> Result<Vec<(RawSilence, ListedSilence)>, PollError> {
        let url =
            call_url(instance, AlertmanagerCall::Silences).map_err(|_| PollError::Url(instance.api_url.clone()))?;
        let body = self.send_request(self.client.build_request(AlertmanagerCall::Silences.http_method(), url)).await?;
        parse_own_silences(&body).map_err(|why| PollError::BadResponse(format!("no list of silences: {why}")))
    }
}

impl OwnSilence {
    fn is_ours_and_active(&self) -> bool {
        self.summary.active && !self.summary.edited
    }
}

fn call_url(instance: &AlertmanagerInstance, call: AlertmanagerCall<'_>) -> Result<Url, PortError> {
    call.request_url(&instance.api_url)
        .ok_or_else(|| PortError::NotConfigured(format!("{} cannot be asked", instance.name)))
}

/// Parses pitlane's own silences from a list, and skips all others whatever their format. An unreadable silence of
/// pitlane's is an error, because the result would be incomplete.
fn parse_own_silences(body: &[u8]) -> Result<Vec<(RawSilence, ListedSilence)>, serde_json::Error> {
    let list: Vec<Value> = serde_json::from_slice(body)?;
    let mut own = Vec::new();
    for item in list {
        let text = |key: &str| item[key].as_str().unwrap_or_default().to_owned();
        let created_by = text("createdBy");
        let comment = text("comment");
        if SilenceMark::parse_mark_and_detect_matcher_edit(&created_by, &comment, &[]).is_none() {
            continue;
        }
        let raw: RawSilence = serde_json::from_value(item)?;
        // The ID becomes part of a URL.
        if !raw.id.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-') {
            return Err(serde::de::Error::custom(format!("{:?} is not a valid silence id", raw.id)));
        }
        if let Some((mark, edited)) =
            SilenceMark::parse_mark_and_detect_matcher_edit(&created_by, &comment, &raw.matchers)
        {
            let active = raw.status.state != RawSilenceState::Expired;
            let shown = ListedSilence { id: raw.id.clone(), mark, edited, active, ends_at: raw.ends_at };
            own.push((raw, shown));
        }
    }
    Ok(own)
}

fn merge_silence(
    silences_by_id: &mut BTreeMap<String, OwnSilence>,
    instance_index: usize,
    raw: RawSilence,
    summary: ListedSilence,
) {
    match silences_by_id.get_mut(&raw.id) {
        None => _ = silences_by_id.insert(raw.id.clone(), OwnSilence { raw, summary, known_to: vec![instance_index] }),
        Some(known) => {
            known.known_to.push(instance_index);
            if raw.updated_at > known.raw.updated_at {
                known.raw = raw;
                known.summary = summary;
            }
        }
    }
}
