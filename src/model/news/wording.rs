//! Incidents and maintenances in one language. Pages, feeds and the command line say the same.

use jiff::tz::TimeZone;

use super::{Level, PageSettings, Post, Progress, Promise, Sentence};
use crate::maintenance::{Change, Eta, Harm, Maintenance, Stage, Update};
use crate::texts::{Language, SERVICE_NAME, clock};
use crate::time::Time;

#[derive(Clone, Copy)]
pub struct Wording<'a> {
    pub settings: &'a PageSettings,
    pub language: &'a Language,
}

impl<'a> Wording<'a> {
    pub fn zone(&self) -> &'a TimeZone {
        self.settings.provider.zone.time_zone()
    }

    fn of(&self, group: &str, name: &str) -> String {
        self.language.say(&format!("status.{group}.{name}"), &[])
    }

    pub fn headline(&self, level: Level) -> String {
        self.of("all", level.name())
    }

    pub fn level(&self, level: Level) -> String {
        self.of("service", level.name())
    }

    pub fn progress(&self, progress: Progress) -> String {
        self.of("incident", progress.name())
    }

    /// As it is configured, unless the language has a name for it.
    pub fn service(&self, name: &'a str) -> &'a str {
        match self.language.texts.get(&format!("{SERVICE_NAME}{name}")) {
            Some(translated) => translated,
            None if name == self.settings.language.text("status.servers") => {
                self.language.text("status.servers")
            }
            None => name,
        }
    }

    pub fn services(&self, post: &Post) -> String {
        let names = if post.services.is_empty() { &self.settings.services } else { &post.services };
        names.iter().map(|name| self.service(name)).collect::<Vec<_>>().join(", ")
    }

    pub fn title(&self, post: &Post) -> String {
        post.title.clone().unwrap_or_else(|| {
            self.language.say("status.incident.title", &[("services", &self.services(post))])
        })
    }

    pub fn sentence(&self, sentence: Sentence, services: &str) -> String {
        self.language.say(&format!("status.say.{}", sentence.name()), &[("services", services)])
    }

    /// The prepared sentence, then the author's own paragraphs.
    pub fn paragraphs(&self, post: &Post) -> Vec<String> {
        let prepared = post.say.map(|sentence| self.sentence(sentence, &self.services(post)));
        prepared.into_iter().chain(post.text.lines().map(str::to_owned)).collect()
    }

    /// For feeds, where each entry has to stand alone.
    pub fn whole_post(&self, post: &Post) -> String {
        let mut all = self.paragraphs(post);
        all.extend(post.ends.map(|ends| self.ends(Some(ends), post.at)));
        all.extend(post.next.map(|by| self.promise(Promise { by, late: false }, post.at)));
        all.extend(post.lead.as_deref().map(|name| self.lead(name)));
        all.join("\n")
    }

    pub fn lead(&self, name: &str) -> String {
        self.language.say("status.lead", &[("name", name)])
    }

    /// With its date, unless that is the date of `now`.
    pub fn time(&self, at: Time, now: Time) -> String {
        let day = |at| self.zone().to_datetime(at).date();
        if day(at) == day(now) { clock(at, self.zone()) } else { self.language.moment(at, self.zone()) }
    }

    pub fn promise(&self, promise: Promise, now: Time) -> String {
        let key = if promise.late { "status.next_late" } else { "status.next" };
        self.language.say(key, &[("time", &self.time(promise.by, now))])
    }

    pub fn ends(&self, ends: Option<Time>, now: Time) -> String {
        match ends {
            Some(ends) => self.language.say("status.ends", &[("time", &self.time(ends, now))]),
            None => self.language.say("status.ends_unknown", &[]),
        }
    }

    pub fn work_title(&self, work: &Maintenance) -> String {
        self.of("work", if work.latest.emergency { "urgent" } else { "title" })
    }

    pub fn step(&self, stage: Stage) -> String {
        self.of("step", stage_name(stage))
    }

    pub fn stage(&self, stage: Stage) -> String {
        self.of("work", stage_name(stage))
    }

    /// What is new in an update.
    pub fn change(&self, update: &Update) -> String {
        match update.change {
            Change::Stage => self.stage(update.stage),
            Change::Moved => self.of("work", "moved"),
            Change::Effect => self.of("work", "effect"),
            Change::Late => self.of("work", "late"),
        }
    }

    pub fn harm(&self, update: &Update) -> String {
        let name = match update.harm {
            Harm::Nothing => "nothing",
            Harm::Restart => "restart",
            Harm::Off => "off",
        };
        match update.stage {
            Stage::Cancelled => self.of("harmed", "nothing"),
            Stage::Done => self.of("harmed", name),
            _ => self.of("harm", name),
        }
    }

    /// What an update says about the time.
    pub fn schedule(&self, update: &Update) -> Option<String> {
        match update.stage {
            Stage::Postponed => None,
            stage if stage.under_way() && update.eta == Eta::Unknown => {
                let promise = self.promise(Promise { by: update.ends, late: false }, update.at);
                Some(format!("{} {promise}", self.ends(None, update.at)))
            }
            stage if stage.under_way() => Some(self.ends(Some(update.ends), update.at)),
            _ => Some(self.language.window(update.begins, update.ends, self.zone())),
        }
    }

    /// For feeds.
    pub fn whole_update(&self, update: &Update) -> String {
        let parts = [self.change(update), self.harm(update)].into_iter().chain(self.schedule(update));
        parts.collect::<Vec<_>>().join("\n")
    }
}

fn stage_name(stage: Stage) -> &'static str {
    match stage {
        Stage::Announced => "announced",
        Stage::Postponed => "postponed",
        Stage::Moving => "moving",
        Stage::Working => "working",
        Stage::Checking => "checking",
        Stage::Done => "done",
        Stage::Cancelled => "cancelled",
    }
}
