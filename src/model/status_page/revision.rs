//! The facts about an incident that a further post, a correction or a withdrawal depends on.

use super::{StatusIncident, StatusPageData};
use crate::ids::Person;
use crate::message::message;
use crate::revision::{FactTopic, SubjectFacts};

impl StatusPageData {
    /// The incident that has this post, also if the post was corrected since. An incident has the ID of its first post.
    pub fn find_incident_of_post(&self, post_id: &str) -> Option<StatusIncident<'_>> {
        let post = self.posts.iter().find(|post| post.id == post_id || post.incident == post_id)?;
        self.incidents().into_iter().find(|incident| incident.id() == post.incident)
    }

    /// `author` wrote the newest post. The page's data has no authors, and the revision does not depend on them.
    pub fn facts_of_incident(&self, incident: &StatusIncident, author: Option<&Person>) -> SubjectFacts {
        let by = author.map(|author| format!(" by {author}")).unwrap_or_default();
        let newest = incident.latest;
        let text = self.settings.default_wording().post_paragraphs(newest).join(" ");
        let description = message!(
            "its newest post, written{by} at {}, has the progress {} and the impact {}, and says “{text}”",
            newest.at,
            newest.progress.name(),
            newest.impact.name()
        );
        let post_ids: Vec<&str> = incident.posts.iter().map(|post| post.id.as_str()).collect();
        SubjectFacts::new("the incident").with_fact(FactTopic::Posts, &post_ids, description)
    }
}
