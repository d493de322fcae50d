//! Ties a decision to what the person saw. A page puts the revision of the thing that a form changes into the form, and
//! the decision is refused if a fact that it depends on has changed since.

use std::fmt::{self, Debug};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::ids::{GuestId, NodeName, Person};
use crate::message::{JoinMessages, Message, message};
use crate::time::Time;

/// The HTTP header in which a program sends a revision. A form sends it in the field [`REVISION_FIELD`].
pub const REVISION_HEADER: &str = "pitlane-revision";
pub const REVISION_FIELD: &str = "revision";

/// A digest guards against oversights, not against its sender, who could also leave the revision out.
const DIGEST_BYTES: usize = 5;
const SEPARATOR: &str = ".";

/// The digests of the facts that a person saw. Clients pass it on unchanged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Revision(String);

/// The part of a subject that a fact is about. Each request depends on some of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FactTopic {
    /// Which one it is, or that there is none.
    Identity,
    Phase,
    /// The date, the length, and whether it is an emergency.
    Timing,
    Approval,
    /// What customers were asked, and have answered.
    Answers,
    /// The pauses or halts in force.
    Halts,
    Posts,
    Guests,
    Guest(GuestId),
    Node(NodeName),
    Setting(&'static str),
}

/// Who last decided something about a subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastDecision {
    pub by: Person,
    pub at: Time,
}

/// What is true of the thing that a decision changes, such as a case or the pause. A fact must not contain what changes
/// with every turn, such as a reading or a forecast.
#[derive(Clone, Debug)]
pub struct SubjectFacts {
    subject: Message,
    facts: Vec<Fact>,
    last_decision: Option<LastDecision>,
}

#[derive(Clone, Debug)]
struct Fact {
    topic: FactTopic,
    digest: String,
    description: Message,
}

impl Revision {
    /// Enough for a fact about each of a thousand guests.
    pub const LENGTH_MAX: usize = 16_000;

    /// # Errors
    /// The text cannot be a revision.
    pub fn parse(text: &str) -> Result<Self, String> {
        let is_digest = |part: &str| part.len() == 2 * DIGEST_BYTES && part.bytes().all(|c| c.is_ascii_hexdigit());
        if text.len() <= Self::LENGTH_MAX && text.split(SEPARATOR).all(is_digest) {
            Ok(Self(text.to_owned()))
        } else {
            Err("this is not a revision; copy one from `revisions` in the status, or leave it out".to_owned())
        }
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    fn contains(&self, digest: &str) -> bool {
        self.0.split(SEPARATOR).any(|part| part == digest)
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl SubjectFacts {
    /// `subject` is what a refusal calls the thing, such as "case 3".
    pub fn new(subject: impl Into<Message>) -> Self {
        Self { subject: subject.into(), facts: Vec::new(), last_decision: None }
    }

    /// `description` says what is true now. A refusal shows it if `value` has changed. A fact that no longer holds must
    /// still be added, with a value such as `None`.
    #[must_use]
    pub fn with_fact(mut self, topic: FactTopic, value: &dyn Debug, description: impl Into<Message>) -> Self {
        let digest = compute_digest(&(self.subject.as_str(), &topic, value));
        self.facts.push(Fact { digest, topic, description: description.into() });
        self
    }

    #[must_use]
    pub fn with_last_decision(self, last_decision: Option<&LastDecision>) -> Self {
        Self { last_decision: last_decision.cloned(), ..self }
    }

    /// Keeps the facts that one request depends on.
    #[must_use]
    pub fn limited_to(mut self, topics: &[FactTopic]) -> Self {
        self.facts.retain(|fact| topics.contains(&fact.topic));
        self
    }

    pub fn revision(&self) -> Revision {
        let digests = self.facts.iter().map(|fact| fact.digest.clone()).chain([compute_digest(&self.last_decision)]);
        Revision(digests.collect::<Vec<_>>().join(SEPARATOR))
    }

    /// A request without a revision passes, because its sender did not say what they saw.
    ///
    /// # Errors
    /// What has changed since `shown`, and by whom.
    pub fn ensure_unchanged(&self, shown: Option<&Revision>) -> Result<(), Message> {
        let Some(shown) = shown else { return Ok(()) };
        let changes: Vec<_> = self.facts.iter().filter(|fact| !shown.contains(&fact.digest)).collect();
        if changes.is_empty() {
            return Ok(());
        }
        let changes = changes.iter().map(|fact| &fact.description).join_messages("; ");
        let is_seen = shown.contains(&compute_digest(&self.last_decision));
        let author = match self.last_decision.as_ref().filter(|_| !is_seen) {
            Some(LastDecision { by, at }) => message!(", last by {by} at {}", *at),
            None => Message::new(),
        };
        Err(message!("{} was changed after you looked at it{author}: {changes}. Look at it again", self.subject))
    }
}

/// `Debug` may differ between releases. A page that an earlier release rendered is then refused, which is safe.
fn compute_digest(value: &dyn Debug) -> String {
    hex::encode(&Sha256::digest(format!("{value:?}"))[..DIGEST_BYTES])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn facts(phase: &str, timing: &str, by: &str) -> SubjectFacts {
        SubjectFacts::new("case 1")
            .with_fact(FactTopic::Phase, &phase, format!("it is {phase}"))
            .with_fact(FactTopic::Timing, &timing, format!("it begins {timing}"))
            .with_last_decision(Some(&LastDecision { by: by.into(), at: Time::UNIX_EPOCH }))
    }

    #[test]
    fn a_refusal_names_what_has_changed_and_who_changed_it() {
        let shown = facts("preparing", "in May", "day").revision();
        let refusal = facts("preparing", "at once", "night").ensure_unchanged(Some(&shown)).expect_err("it changed");
        assert_eq!(
            refusal,
            "case 1 was changed after you looked at it, last by night at 1970-01-01T00:00:00Z: it begins at once. \
             Look at it again"
        );
    }

    #[test]
    fn nobody_is_named_for_a_change_that_pitlane_made() {
        let shown = facts("preparing", "in May", "day").revision();
        let refusal = facts("draining", "in May", "day").ensure_unchanged(Some(&shown)).expect_err("it changed");
        assert_eq!(refusal, "case 1 was changed after you looked at it: it is draining. Look at it again");
    }

    #[test]
    fn only_the_facts_that_a_request_depends_on_count() {
        let shown = facts("preparing", "in May", "day").revision();
        let changed = facts("draining", "in May", "night");
        assert_eq!(changed.ensure_unchanged(None), Ok(()));
        assert_eq!(changed.limited_to(&[FactTopic::Timing]).ensure_unchanged(Some(&shown)), Ok(()));
    }

    #[test]
    fn only_a_list_of_digests_is_a_revision() {
        let revision = facts("preparing", "in May", "day").revision();
        assert_eq!(Revision::parse(revision.as_str()), Ok(revision));
        for text in ["", "7", "0123456789.", "012345678x", &"0123456789.".repeat(2_000)] {
            assert!(Revision::parse(text).is_err(), "{text}");
        }
    }
}
