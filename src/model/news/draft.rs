//! From what a person writes to a post. The console, the API and a laptop without a service all use this.

use std::time::Duration;

use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use super::post::too_long;
use super::{Impact, NAME_MAX, Post, Progress, Sentence, Shift, Site, TEXT_MAX};
use crate::ids::Person;
use crate::plain::one_line;
use crate::time::{Period, Time, after};
use crate::words::list;

const NEXT_WITHIN: Duration = Duration::from_secs(15 * 60);
/// A time of day that is further ahead has more likely just passed.
const CLOCK_AHEAD_MAX: Duration = Duration::from_secs(20 * 3600);

/// What it leaves out stays as in the incident's last post.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Draft {
    /// An id, or `new`. Without it: the only open incident, or a new one if none is open.
    pub incident: Option<String>,
    pub corrects: Option<String>,
    pub say: Option<Sentence>,
    pub text: String,
    pub title: Option<String>,
    pub impact: Option<Impact>,
    pub services: Vec<String>,
    /// `2h`, `16:30` or `unknown`.
    pub eta: Option<String>,
    /// `15m` or `14:20`.
    pub next: Option<String>,
    pub lead: Option<String>,
    /// Publish it although it contains the name of a node, a guest or a customer.
    pub allow_names: bool,
}

impl Draft {
    /// # Errors
    /// All mistakes, each with the field's name and a remedy.
    pub fn post(&self, site: &Site, id: String, now: Time) -> Result<Post, Vec<String>> {
        let mut mistakes = Vec::new();
        let before = self.continues(site).map_err(|why| mistakes.push(why)).unwrap_or_default();
        let corrected = before.filter(|_| self.corrects.is_some());
        let zone = site.settings.provider.zone.time_zone();
        let mut time = |field: &str, text: &str| {
            future(text, now, zone).map_err(|why| mistakes.push(format!("{field}: {why}"))).ok()
        };
        let next = match &self.next {
            Some(text) => time("next", text),
            None => corrected.and_then(|post| post.next).or(Some(after(now, NEXT_WITHIN))),
        };
        let ends = match self.eta.as_deref() {
            Some("unknown") => None,
            Some(text) => time("eta", text),
            None => before.and_then(|post| post.ends).filter(|ends| *ends > now),
        };
        let services = match before {
            Some(post) if self.services.is_empty() => post.services.clone(),
            _ => self.known_services(&site.settings.services, &mut mistakes),
        };
        let after_the_last = before.map_or(now, |post| after(post.order, Duration::from_millis(1)).max(now));
        let lead = corrected.map_or_else(|| site.lead(now), |post| post.lead.as_deref());
        let mut post = Post {
            incident: before.map_or(&id, |post| &post.incident).clone(),
            id,
            at: corrected.map_or(now, |post| post.at),
            order: corrected.map_or(after_the_last, |post| post.order),
            title: line(self.title.as_deref()).or_else(|| before?.title.clone()),
            progress: self
                .say
                .and_then(Sentence::progress)
                .or(before.map(|post| post.progress))
                .unwrap_or(Progress::Investigating),
            impact: self.impact.or(before.map(|post| post.impact)).unwrap_or(Impact::Partial),
            services,
            say: self.say.or(corrected.and_then(|post| post.say)),
            text: paragraphs(&self.text),
            ends,
            next,
            lead: line(self.lead.as_deref()).or_else(|| line(lead)),
            corrects: corrected.map(|post| post.id.clone()),
            by: None,
        };
        if !post.open() {
            (post.ends, post.next) = (None, None);
        }
        if post.say.is_none() && post.text.is_empty() {
            mistakes.push("text: it is empty; write a text, or choose a prepared sentence".to_owned());
        }
        mistakes.extend(post.mistakes());
        if mistakes.is_empty() { Ok(post) } else { Err(mistakes) }
    }

    /// The post that it follows or corrects. `None`: it opens an incident.
    fn continues<'a>(&self, site: &'a Site) -> Result<Option<&'a Post>, String> {
        let unknown =
            |field: &str, id: &str| format!("{field}: there is no {id:?}; `pitlane news` shows the ids");
        let incidents = site.incidents();
        if let Some(id) = &self.corrects {
            let post = incidents.iter().flat_map(|incident| &incident.posts).find(|post| post.id == *id);
            return post.map(|post| Some(*post)).ok_or_else(|| unknown("corrects", id));
        }
        let open: Vec<_> = site.open_incidents().collect();
        match (self.incident.as_deref(), open.as_slice()) {
            (Some("new"), _) => Ok(None),
            (Some(id), _) => {
                let incident = incidents.iter().find(|incident| incident.id() == id);
                incident.map(|incident| Some(incident.latest)).ok_or_else(|| unknown("incident", id))
            }
            (None, []) if matches!(self.say, None | Some(Sentence::Known | Sentence::Found)) => Ok(None),
            (None, []) => Err("incident: none is open; name one by its id, or write new".to_owned()),
            (None, [only]) => Ok(Some(only.latest)),
            (None, several) => {
                let wording = site.settings.wording();
                let named = several.iter().map(|one| format!("{} ({})", one.id(), wording.title(one.latest)));
                Err(format!("incident: {} are open; name one, or write new", list(named)))
            }
        }
    }

    /// As the page spells them, in its order.
    fn known_services(&self, known: &[String], mistakes: &mut Vec<String>) -> Vec<String> {
        let among =
            |all: &[String], name: &str| all.iter().any(|one| one.to_lowercase() == name.to_lowercase());
        let unknown = self.services.iter().filter(|name| !among(known, name));
        mistakes.extend(
            unknown.map(|name| format!("services: there is no {name:?}; the page has {}", list(known))),
        );
        known.iter().filter(|name| among(&self.services, name)).cloned().collect()
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ShiftDraft {
    pub lead: String,
    pub note: String,
}

impl ShiftDraft {
    /// # Errors
    /// All mistakes.
    pub fn shift(&self, id: String, by: Person, at: Time) -> Result<Shift, Vec<String>> {
        let (lead, note) = (one_line(&self.lead), paragraphs(&self.note));
        let empty =
            lead.is_empty().then(|| "lead: it is empty; write the name that customers see".to_owned());
        let mistakes = [empty, too_long("lead", &lead, NAME_MAX), too_long("note", &note, TEXT_MAX)];
        let mistakes: Vec<String> = mistakes.into_iter().flatten().collect();
        if mistakes.is_empty() { Ok(Shift { id, at, lead, note, by }) } else { Err(mistakes) }
    }
}

/// `15m` from now, or the next `14:20` in that zone.
fn future(text: &str, now: Time, zone: &TimeZone) -> Result<Time, String> {
    if let Some(span) = text.trim().parse::<Period>().ok().filter(|span| !span.0.is_zero()) {
        return Ok(after(now, span.0));
    }
    let clock = jiff::civil::Time::strptime("%H:%M", text.trim()).map_err(|_| {
        format!("{text:?} is no time; write a duration such as 15m, or a time of day such as 14:20")
    })?;
    let today = zone.to_datetime(now).date();
    let days = [today].into_iter().chain(today.tomorrow());
    let next = days.filter_map(|day| zone.to_timestamp(day.to_datetime(clock)).ok()).find(|at| *at > now);
    next.filter(|at| *at < after(now, CLOCK_AHEAD_MAX)).ok_or_else(|| {
        format!("{text} has passed in the time zone of the page; for tomorrow write a duration such as 23h")
    })
}

fn line(text: Option<&str>) -> Option<String> {
    text.map(one_line).filter(|line| !line.is_empty())
}

fn paragraphs(text: &str) -> String {
    text.lines().filter_map(|text| line(Some(text))).collect::<Vec<_>>().join("\n")
}
