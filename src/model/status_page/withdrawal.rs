//! Withdraws an incident or a post that was published by mistake.
//!
//! The stored posts stay as they are. In public each withdrawn post is replaced by a tombstone: a post with the same ID
//! and no content. Files are never deleted from the static copy, so the tombstone overwrites the post's file there.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::post::length_error;
use super::{Impact, Progress, StatusPageData, StatusPost, TEXT_MAX};
use crate::ids::Person;
use crate::record::Record;
use crate::text::sanitize::join_into_one_line;
use crate::time::Time;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct WithdrawalDraft {
    /// The ID of an incident or of a post.
    pub id: String,
    pub reason: String,
}

/// What operators keep of a withdrawal; it is not published. Any instance may create it, once. After that only the
/// leader writes it, to set `in_journal`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusWithdrawal {
    /// The ID of the post. If it equals `incident`, the whole incident is withdrawn, with any later posts.
    pub id: String,
    pub incident: String,
    pub at: Time,
    /// `None` if it was withdrawn in a static copy, which cannot prove who did it.
    pub by: Option<Person>,
    pub reason: String,
    /// The withdrawn posts, oldest first.
    pub posts: Vec<StatusPost>,
    pub in_journal: bool,
}

impl WithdrawalDraft {
    /// Finds the posts that the draft withdraws.
    ///
    /// # Errors
    /// Returns all mistakes, each with the field's name and a remedy.
    pub fn to_withdrawal(
        &self,
        site: &StatusPageData,
        by: Option<Person>,
        now: Time,
    ) -> Result<StatusWithdrawal, Vec<String>> {
        let reason = join_into_one_line(&self.reason);
        let empty = reason.is_empty().then(|| "reason: it is empty; write why it is withdrawn".to_owned());
        let mistakes: Vec<String> = empty.into_iter().chain(length_error("reason", &reason, TEXT_MAX)).collect();
        match find_posts_to_withdraw(site, &self.id) {
            Ok((incident, posts)) if mistakes.is_empty() => {
                Ok(StatusWithdrawal { id: self.id.clone(), incident, at: now, by, reason, posts, in_journal: false })
            }
            found => Err(found.err().into_iter().chain(mistakes).collect()),
        }
    }
}

/// Returns the incident's ID and the posts. A correction takes its earlier versions with it; they would reappear otherwise.
fn find_posts_to_withdraw(site: &StatusPageData, id: &str) -> Result<(String, Vec<StatusPost>), String> {
    let incidents = site.incidents();
    if incidents.iter().any(|incident| incident.id() == id) {
        return Ok((id.to_owned(), site.posts.iter().filter(|post| post.incident == id).cloned().collect()));
    }
    let Some(post) = incidents.iter().flat_map(|incident| &incident.posts).find(|post| post.id == id) else {
        return Err(if site.withdrawn.iter().any(|tombstone| tombstone.id == id) {
            format!("id: {id} is already withdrawn")
        } else {
            format!("id: the status page has no incident or post {id:?}; `pitlane news` shows the ids")
        });
    };
    let earlier = |later: &&StatusPost| site.posts.iter().find(|post| later.corrects.as_ref() == Some(&post.id));
    // The limit ends a circle of corrections, which a damaged copy could contain.
    let mut versions: Vec<StatusPost> =
        std::iter::successors(Some(*post), earlier).take(site.posts.len()).cloned().collect();
    let incident = &post.incident;
    if versions.iter().any(|version| version.id == *incident) {
        return Err(format!(
            "id: {id} is the first post of incident {incident}; withdraw the whole incident by that id, or correct the post"
        ));
    }
    versions.reverse();
    Ok((incident.clone(), versions))
}

impl StatusWithdrawal {
    /// The withdrawal that a tombstone from a static copy stands for. `post` is the stored post, if there is one.
    pub fn from_tombstone(tombstone: &StatusPost, post: Option<&StatusPost>) -> Self {
        let post = post.unwrap_or(tombstone);
        Self {
            id: post.id.clone(),
            incident: post.incident.clone(),
            at: tombstone.order,
            by: None,
            reason: "withdrawn in a static copy, which keeps no name and no reason".to_owned(),
            posts: vec![post.clone()],
            in_journal: false,
        }
    }

    pub fn is_of_whole_incident(&self) -> bool {
        self.id == self.incident
    }

    pub fn covers_post(&self, post: &StatusPost) -> bool {
        post.incident == self.id || self.posts.iter().any(|withdrawn| withdrawn.id == post.id)
    }

    pub fn to_tombstones(&self) -> Vec<StatusPost> {
        self.posts.iter().map(|post| post.to_tombstone(self.at)).collect()
    }

    /// Such as "incident 4f1c9a0b77e2".
    pub fn describe_subject(&self) -> String {
        if self.is_of_whole_incident() {
            format!("incident {}", self.id)
        } else {
            format!("post {} of incident {}", self.id, self.incident)
        }
    }
}

impl Record for StatusWithdrawal {
    const KIND: &'static str = "status-withdrawal";

    fn key(&self) -> String {
        self.id.clone()
    }

    fn is_unfinished_work(&self) -> bool {
        !self.in_journal
    }
}

impl StatusPost {
    /// A tombstone corrects itself, so an older pitlane on a laptop hides it too.
    pub fn is_tombstone(&self) -> bool {
        self.corrects.as_ref() == Some(&self.id)
    }

    /// The tombstone keeps `at` and `began`, which name the history page to overwrite.
    /// Its `order` is the time of the withdrawal.
    fn to_tombstone(&self, withdrawn_at: Time) -> Self {
        Self {
            id: self.id.clone(),
            incident: self.incident.clone(),
            at: self.at,
            began: self.began,
            order: withdrawn_at,
            title: None,
            progress: Progress::Resolved,
            impact: Impact::Slow,
            services: Vec::new(),
            say: None,
            text: String::new(),
            ends: None,
            next: None,
            next_by_pitlane: false,
            revised_end: None,
            lead: None,
            corrects: Some(self.id.clone()),
            by: None,
        }
    }
}

impl StatusPageData {
    /// Adds tombstones, and removes the posts that they stand for. The tombstone of an incident's first post also
    /// stands for all its other posts.
    pub(super) fn apply_tombstones(&mut self, tombstones: Vec<StatusPost>) {
        let mut all: BTreeMap<String, StatusPost> = BTreeMap::new();
        for tombstone in std::mem::take(&mut self.withdrawn).into_iter().chain(tombstones) {
            all.entry(tombstone.id.clone()).or_insert_with(|| tombstone.to_tombstone(tombstone.order));
        }
        for post in &self.posts {
            if let Some(withdrawn_at) = all.get(&post.incident).map(|first| first.order) {
                all.entry(post.id.clone()).or_insert_with(|| post.to_tombstone(withdrawn_at));
            }
        }
        self.posts.retain(|post| !all.contains_key(&post.id));
        self.withdrawn = all.into_values().collect();
    }

    /// The IDs of the incidents that were withdrawn as a whole.
    pub fn withdrawn_incident_ids(&self) -> BTreeSet<&str> {
        let first_posts = self.withdrawn.iter().filter(|tombstone| tombstone.opens_incident());
        first_posts.map(|tombstone| tombstone.id.as_str()).collect()
    }

    /// Everything that a merge into another copy or into the service has to carry.
    pub fn posts_and_tombstones(&self) -> impl Iterator<Item = &StatusPost> {
        self.posts.iter().chain(&self.withdrawn)
    }
}
