//! The page of one maintenance, and of one incident.

use maud::{Markup, html};
use pitlane_model::maintenance::{Change, Maintenance, Stage};
use pitlane_model::news::{Incident, Promise};
use pitlane_model::time::{Time, age};

use super::{File, View, incident_path, work_path};

pub fn maintenance(view: &View, work: &Maintenance) -> File {
    let (words, latest) = (view.words, &work.latest);
    let main = html! {
        div.head { h1 { (words.work_title(work)) } (view.work_tag(work)) }
        section.card {
            (view.steps(work))
            p.big { (words.stage(latest.stage)) }
            @if !latest.stage.over() { (view.freshness(Promise::of(work, view.now))) }
        }
        section.card {
            dl.facts {
                @if latest.stage != Stage::Postponed { (when(view, latest.begins, view.work_ends(work))) }
                dt { (view.text("status.you_notice")) } dd { (words.harm(latest)) }
            }
            @if !latest.stage.over() { div.row { a.btn href={ (work.case) ".ics" } { (view.text("status.add_to_calendar")) } } }
        }
        section.card {
            h2 { (view.text("status.timeline")) }
            ol.list { @for update in work.updates().rev() { li {
                small { (view.frame().moment(update.at)) } br;
                b { (words.change(update)) } " "
                @if update.change == Change::Effect { (words.harm(update)) }
                @else if !update.stage.over() { (words.schedule(update).unwrap_or_default()) }
            } } }
        }
    };
    view.page(&work_path(work), &words.work_title(work), main)
}

pub fn incident(view: &View, incident: &Incident) -> File {
    let title = view.words.title(incident.latest);
    let main = html! {
        div.head { h1 { (title) } (view.incident_tag(incident)) }
        @if incident.latest.open() { section.card { (view.outlook(incident)) (view.freshness(incident.promise(view.now))) } }
        section.card { dl.facts {
            (when(view, incident.began, incident.ended()))
            dt { (view.text("status.services")) } dd { (view.words.services(incident.latest)) }
        } }
        section.card { h2 { (view.text("status.timeline")) } (view.posts(&incident.posts, usize::MAX)) }
    };
    view.page(&incident_path(incident), &title, main)
}

fn when(view: &View, begins: Time, ends: Option<Time>) -> Markup {
    html! {
        dt { (view.text("status.when")) }
        dd { @match ends {
            Some(ends) => { b { (view.frame().window(begins, ends)) } br; (view.words.language.duration(age(ends, begins))) }
            None => { b { (view.frame().moment(begins)) } }
        } }
    }
}
