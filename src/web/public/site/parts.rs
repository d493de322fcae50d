//! Parts that several public pages have.

use maud::{Markup, html};
use pitlane_model::maintenance::{Eta, Maintenance, Stage};
use pitlane_model::news::{Incident, Level, Post, Promise};
use pitlane_model::time::Time;

use super::View;
use crate::console::Mark;

const STEPS: [Stage; 5] = [Stage::Announced, Stage::Moving, Stage::Working, Stage::Checking, Stage::Done];

pub fn mark(level: Level) -> Mark {
    match level {
        Level::Works => Mark::Good,
        Level::Watching | Level::Maintenance => Mark::Work,
        Level::Slow | Level::Partial => Mark::Know,
        Level::Down => Mark::Stop,
    }
}

impl View<'_> {
    /// When the page was made, and when the next one comes. With both, a reader can see that a copy is stale.
    pub fn freshness(&self, promise: Option<Promise>) -> Markup {
        let language = self.words.language;
        let updated =
            language.say("status.updated", &[("time", &language.moment(self.now, self.words.zone()))]);
        html! {
            @match promise {
                Some(late) if late.late => { p { b { (self.words.promise(late, self.now)) } } p.dim { (updated) } }
                Some(next) => { p { (self.words.promise(next, self.now)) } p.dim { (updated) } }
                None => { p.dim { (updated) " " (self.text("status.hourly")) } }
            }
        }
    }

    /// A step that was skipped gets no tick: urgent work was never announced.
    pub fn steps(&self, work: &Maintenance) -> Markup {
        let stage = work.latest.stage;
        let reached = |step| work.updates().any(|update| update.stage == step);
        let here = STEPS.iter().position(|step| *step == stage);
        html! { @if let Some(here) = here { ol.five { @for (n, step) in STEPS.into_iter().enumerate() {
            @if reached(step) && (n < here || stage == Stage::Done) { li.past { (self.words.step(step)) } }
            @else if n == here { li.here aria-current="step" { (self.words.step(step)) } }
            @else { li { (self.words.step(step)) } }
        } } } }
    }

    /// The expected end, unless it is unknown or has passed without news.
    pub fn work_ends(&self, work: &Maintenance) -> Option<Time> {
        let late = Promise::of(work, self.now).is_some_and(|promise| promise.late);
        let unknown = work.latest.stage.under_way() && work.latest.eta == Eta::Unknown;
        (!late && !unknown).then_some(work.latest.ends)
    }

    pub fn work_tag(&self, work: &Maintenance) -> Markup {
        match work.latest.stage {
            stage if stage.under_way() => {
                self.eta(self.work_ends(work).map_or(Eta::Unknown, |_| work.latest.eta))
            }
            Stage::Done => Mark::Good.tag(&self.words.step(Stage::Done)),
            stage => Mark::Quiet.tag(&self.words.step(stage)),
        }
    }

    pub fn incident_tag(&self, incident: &Incident) -> Markup {
        match incident.latest.level() {
            level @ (Level::Works | Level::Watching) => {
                mark(level).tag(&self.words.progress(incident.latest.progress))
            }
            _ => self.eta(incident.eta(self.now)),
        }
    }

    fn eta(&self, eta: Eta) -> Markup {
        match eta {
            Eta::OnTime => Mark::Work.tag(self.text("status.eta.on_time")),
            Eta::Late => Mark::Know.tag(self.text("status.eta.late")),
            Eta::Unknown => Mark::Blind.tag(self.text("status.eta.unknown")),
        }
    }

    /// The end of an open incident, and who is in charge.
    pub fn outlook(&self, incident: &Incident) -> Markup {
        html! { p.whole {
            @if incident.latest.level() > Level::Watching { b { (self.words.ends(incident.ends(self.now), self.now)) } " " }
            @if let Some(lead) = self.site.lead(self.now) { (self.words.lead(lead)) }
        } }
    }

    /// Newest first, so many at most.
    pub fn posts(&self, posts: &[&Post], max: usize) -> Markup {
        html! { ol.list.whole { @for post in posts.iter().rev().take(max) { li {
            small {
                (self.frame().moment(post.at)) " · " (self.words.progress(post.progress))
                @if let Some(lead) = &post.lead { " · " (lead) }
                @if post.corrects.is_some() { " · " (self.text("status.incident.corrected")) }
            }
            @for paragraph in self.words.paragraphs(post) { p { (paragraph) } }
        } } } }
    }
}
