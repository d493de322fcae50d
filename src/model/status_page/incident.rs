//! Incidents of the status page. They are not stored but derived from their posts.

use super::maintenance::EtaStatus;
use super::{Impact, PromisedUpdate, StatusPost, TURN_MAX};
use crate::time::{Time, time_after};

#[derive(Clone, Debug)]
pub struct StatusIncident<'a> {
    /// The posts, oldest first, without those that were corrected.
    pub posts: Vec<&'a StatusPost>,
    pub latest: &'a StatusPost,
    pub began: Time,
}

impl<'a> StatusIncident<'a> {
    pub(super) fn from_posts(posts: Vec<&'a StatusPost>) -> Option<Self> {
        let began = posts.iter().filter_map(|post| post.began).fold(posts.first()?.at, Time::min);
        let latest = *posts.last()?;
        Some(Self { posts, latest, began })
    }

    pub fn id(&self) -> &'a str {
        self.latest.incident.as_str()
    }

    /// When the incident was resolved. A later post-mortem does not change this time.
    pub fn resolved_at(&self) -> Option<Time> {
        self.posts.iter().rev().take_while(|post| !post.is_open()).last().map(|post| post.at.max(self.began))
    }

    pub fn worst_impact(&self) -> Impact {
        self.posts.iter().map(|post| post.impact).fold(self.latest.impact, Impact::max)
    }

    pub fn promised_update(&self, now: Time) -> Option<PromisedUpdate> {
        let deadline = |by| if self.latest.next_by_pitlane { time_after(by, TURN_MAX) } else { by };
        self.latest.next.map(|by| PromisedUpdate { by, late: now > deadline(by) })
    }

    /// The expected end, unless that estimate has already passed.
    pub fn expected_end(&self, now: Time) -> Option<Time> {
        self.latest.ends.filter(|ends| *ends >= now)
    }

    /// Compares the current estimate of the end with the first one.
    pub fn eta_status(&self, now: Time) -> EtaStatus {
        match self.expected_end(now) {
            None => EtaStatus::Unknown,
            ends if ends > self.posts.iter().find_map(|post| post.ends) => EtaStatus::Late,
            Some(_) => EtaStatus::OnTime,
        }
    }
}
