//! Our silences in Alertmanager. They are gossiped between the members of a pair, so one that answers is enough to set
//! one; each is asked what it knows, and of two versions of one silence the younger counts.
//!
//! A silence is searched by its mark before it is set, so a process that restarts before the answer sets no second one.
//! What somebody else set or changed is never touched. Nothing is asked of a second member when the first may have done
//! it all the same.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures::future::join_all;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::silence::{CREATED_BY, Silence, SilenceMark, SilenceMatcher, Silenced, SilencesView};
use pitlane_model::time::Time;
use pitlane_net::http::Failure;
use pitlane_ports::EndSilence;
use reqwest::{RequestBuilder, StatusCode, Url};
use serde::Deserialize;
use serde_json::{Value, json};

use super::calls::ApiCall;
use super::error::PollError;
use super::poll::{Alertmanagers, Member, named, refusal};

/// Of ours. A cluster has one for each node that is out; the ended ones of some days beside them.
const OURS_MAX: usize = 1_000;

/// As the API lists it. What else it tells is none of our business.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Wire {
    id: String,
    status: Status,
    updated_at: Time,
    starts_at: Time,
    ends_at: Time,
    matchers: Vec<SilenceMatcher>,
}

#[derive(Debug, Deserialize)]
struct Status {
    state: State,
}

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum State {
    Active,
    Pending,
    Expired,
}

/// One of ours, as the member with the youngest version of it tells.
struct OwnSilence {
    wire: Wire,
    shown: Silenced,
    /// Indices of the members that list it: only these can change it.
    known_to: Vec<usize>,
}

/// What all members that answer know of ours, by id.
struct Found {
    own: BTreeMap<String, OwnSilence>,
    /// Indices of the members that answered.
    answered: Vec<usize>,
    silent: Vec<String>,
}

impl Alertmanagers {
    pub(super) async fn list_silences(&self) -> Seen<SilencesView> {
        let at = self.clock.now();
        match self.in_time(self.find()).await {
            Ok(found) => {
                let mut silences: Vec<Silenced> = found.own.into_values().map(|own| own.shown).collect();
                silences.sort_by_key(|silence| (!silence.active, std::cmp::Reverse(silence.ends_at)));
                silences.truncate(OURS_MAX);
                Seen::known(SilencesView { silences, silent: found.silent }, at)
            }
            Err(trouble) => trouble.into(),
        }
    }

    async fn in_time<T>(&self, what: impl Future<Output = Result<T, Trouble>>) -> Result<T, Trouble> {
        let limit = self.client.deadline;
        let done = tokio::time::timeout(limit, what).await;
        done.unwrap_or_else(|_| Err(PollError::from(Failure::TooSlow(limit)).into()))
    }

    pub(super) async fn set_silence(&self, silence: &Silence, until: Time) -> Result<(), Trouble> {
        let set = async {
            let wanted = silence.matchers();
            let Found { own, answered, .. } = self.find().await?;
            let mine = own.into_values().filter(|own| {
                let same = wanted.iter().all(|matcher| own.wire.matchers.contains(matcher));
                own.is_ours_and_active() && own.shown.mark == silence.mark && same
            });
            match mine.max_by_key(|own| own.wire.ends_at) {
                Some(own) => self.extend(&own, silence, until).await,
                None => self.create(&answered, silence, &wanted, until).await,
            }
        };
        self.in_time(set).await
    }

    pub(super) async fn end(&self, which: &EndSilence) -> Result<(), Trouble> {
        let end = async {
            let found = self.find().await?;
            let meant = |own: &&OwnSilence| match which {
                EndSilence::Of(mark) => own.shown.mark == *mark,
                EndSilence::Id(id) => own.shown.id == *id,
            };
            for own in found.own.values().filter(|own| own.is_ours_and_active()).filter(meant) {
                self.at_one(&own.known_to, ApiCall::End(&own.shown.id), None).await?;
            }
            Ok(())
        };
        self.in_time(end).await
    }

    /// The same id, the same matchers in the same order, the same start: anything else would be another silence.
    async fn extend(&self, own: &OwnSilence, silence: &Silence, until: Time) -> Result<(), Trouble> {
        let Wire { id, starts_at, matchers, .. } = &own.wire;
        let body = json!({
            "id": id, "matchers": matchers, "startsAt": starts_at.to_string(), "endsAt": until.to_string(),
            "createdBy": CREATED_BY, "comment": silence.comment(),
        });
        self.at_one(&own.known_to, ApiCall::Silence, Some(body)).await
    }

    async fn create(
        &self,
        answered: &[usize],
        silence: &Silence,
        matchers: &[SilenceMatcher],
        until: Time,
    ) -> Result<(), Trouble> {
        let now = self.clock.now();
        let body = json!({
            "matchers": matchers, "startsAt": now.to_string(), "endsAt": until.to_string(),
            "createdBy": CREATED_BY, "comment": silence.comment(),
        });
        self.at_one(answered, ApiCall::Silence, Some(body)).await
    }

    /// Sends to the first member that can be reached. After an error answer no other member is tried: the call may have taken effect.
    async fn at_one(&self, members: &[usize], call: ApiCall<'_>, body: Option<Value>) -> Result<(), Trouble> {
        let mut silent = Vec::new();
        for member in members.iter().filter_map(|n| self.members.get(*n)) {
            let mut request = self.client.request(call.method(), url(member, call)?);
            if let Some(body) = &body {
                request = request.json(body);
            }
            match self.say(request).await {
                Ok(_) => return Ok(()),
                Err(PollError::Call(failure)) if failure.certainly_not_sent() => {
                    silent.push(format!("{}: {failure}", member.name));
                }
                Err(error) => {
                    let trouble = Trouble::from(error);
                    let text = format!("{}: {}", member.name, trouble.text());
                    return Err(named(trouble, text));
                }
            }
        }
        Err(Trouble::Unreachable(silent.join("; ")))
    }

    async fn find(&self) -> Result<Found, Trouble> {
        // A member that hangs must leave time for the calls to the others.
        let limit = self.client.deadline / 3;
        let reads = self.members.iter().map(|member| async move {
            let answer = tokio::time::timeout(limit, self.ask_silences(member)).await;
            answer.unwrap_or(Err(Failure::TooSlow(limit).into()))
        });
        let answers = join_all(reads).await;
        let mut found = Found { own: BTreeMap::new(), answered: Vec::new(), silent: Vec::new() };
        let mut last = None;
        for (n, answer) in answers.into_iter().enumerate() {
            match answer {
                Ok(list) => {
                    found.answered.push(n);
                    list.into_iter().for_each(|(wire, shown)| join(&mut found.own, n, wire, shown));
                }
                Err(error) => {
                    let trouble = Trouble::from(error);
                    found.silent.push(format!("{}: {}", self.members[n].name, trouble.text()));
                    last = Some(trouble);
                }
            }
        }
        match last {
            Some(trouble) if found.answered.is_empty() => Err(named(trouble, found.silent.join("; "))),
            _ => Ok(found),
        }
    }

    /// The body of a good answer.
    async fn say(&self, request: RequestBuilder) -> Result<Bytes, PollError> {
        let answer = self.client.send(request).await?;
        match answer.status() {
            StatusCode::OK => Ok(answer.into_body()),
            status => Err(refusal(status, answer.body())),
        }
    }

    /// Those of one member that bear a mark of ours.
    async fn ask_silences(&self, member: &Member) -> Result<Vec<(Wire, Silenced)>, PollError> {
        let url = url(member, ApiCall::Silences).map_err(|_| PollError::Url(member.api.clone()))?;
        let body = self.say(self.client.request(ApiCall::Silences.method(), url)).await?;
        ours_in(&body).map_err(|why| PollError::Garbled(format!("no list of silences: {why}")))
    }
}

impl OwnSilence {
    fn is_ours_and_active(&self) -> bool {
        self.shown.active && !self.shown.edited
    }
}

fn url(member: &Member, call: ApiCall<'_>) -> Result<Url, Trouble> {
    call.url(&member.api).ok_or_else(|| Trouble::NotConfigured(format!("{} cannot be asked", member.name)))
}

/// Somebody else's may look as they like; one of ours that cannot be read leaves the list with a hole.
fn ours_in(body: &[u8]) -> Result<Vec<(Wire, Silenced)>, serde_json::Error> {
    let list: Vec<Value> = serde_json::from_slice(body)?;
    let mut own = Vec::new();
    for item in list {
        let text = |key: &str| item[key].as_str().unwrap_or_default().to_owned();
        let (created_by, comment) = (text("createdBy"), text("comment"));
        if SilenceMark::read(&created_by, &comment, &[]).is_none() {
            continue;
        }
        let wire: Wire = serde_json::from_value(item)?;
        // It becomes a part of an address.
        if !wire.id.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-') {
            return Err(serde::de::Error::custom(format!("{:?} is no id of a silence", wire.id)));
        }
        if let Some((mark, edited)) = SilenceMark::read(&created_by, &comment, &wire.matchers) {
            let active = wire.status.state != State::Expired;
            let shown = Silenced { id: wire.id.clone(), mark, edited, active, ends_at: wire.ends_at };
            own.push((wire, shown));
        }
    }
    Ok(own)
}

fn join(all: &mut BTreeMap<String, OwnSilence>, member: usize, wire: Wire, shown: Silenced) {
    match all.get_mut(&wire.id) {
        None => _ = all.insert(wire.id.clone(), OwnSilence { wire, shown, known_to: vec![member] }),
        Some(known) => {
            known.known_to.push(member);
            if wire.updated_at > known.wire.updated_at {
                (known.wire, known.shown) = (wire, shown);
            }
        }
    }
}
