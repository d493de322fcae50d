//! An incident is not stored: it follows from its posts.

use super::{Impact, Post, Promise};
use crate::maintenance::Eta;
use crate::time::Time;

#[derive(Clone, Debug)]
pub struct Incident<'a> {
    /// Oldest first, without those that were corrected.
    pub posts: Vec<&'a Post>,
    pub latest: &'a Post,
    pub began: Time,
}

impl<'a> Incident<'a> {
    pub(super) fn of(posts: Vec<&'a Post>) -> Option<Self> {
        let (began, latest) = (posts.first()?.at, *posts.last()?);
        Some(Self { posts, latest, began })
    }

    pub fn id(&self) -> &'a str {
        self.latest.incident.as_str()
    }

    /// A later post-mortem does not move it.
    pub fn ended(&self) -> Option<Time> {
        self.posts.iter().rev().take_while(|post| !post.open()).last().map(|post| post.at.max(self.began))
    }

    pub fn worst(&self) -> Impact {
        self.posts.iter().map(|post| post.impact).fold(self.latest.impact, Impact::max)
    }

    pub fn promise(&self, now: Time) -> Option<Promise> {
        self.latest.next.map(|by| Promise { by, late: now > by })
    }

    /// The expected end. An estimate that has passed says nothing.
    pub fn ends(&self, now: Time) -> Option<Time> {
        self.latest.ends.filter(|ends| *ends >= now)
    }

    /// Measured against the first estimate.
    pub fn eta(&self, now: Time) -> Eta {
        match self.ends(now) {
            None => Eta::Unknown,
            ends if ends > self.posts.iter().find_map(|post| post.ends) => Eta::Late,
            Some(_) => Eta::OnTime,
        }
    }
}
