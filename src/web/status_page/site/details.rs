//! The detail pages of a maintenance and of an incident.

use maud::{Markup, html};
use pitlane_model::status_page::maintenance::{MaintenanceChange, MaintenanceStage, PublicMaintenance};
use pitlane_model::status_page::{PromisedUpdate, StatusIncident};
use pitlane_model::time::{Time, age_at};

use super::{SiteFile, SiteRenderer, incident_path, maintenance_path};

pub(crate) fn render_maintenance_page(view: &SiteRenderer, work: &PublicMaintenance) -> SiteFile {
    let (words, latest) = (view.words, &work.latest);
    let main = html! {
        div.head { h1 { (words.maintenance_title(work)) } (view.render_maintenance_tag(work)) }
        section.card {
            (view.render_progress_steps(work))
            p.big { (words.describe_stage(latest.stage)) }
            @if !latest.stage.is_over() { (view.render_freshness(PromisedUpdate::for_maintenance(work, view.now))) }
        }
        section.card {
            dl.facts {
                @if latest.stage != MaintenanceStage::Postponed { (render_time_range(view, latest.begins, view.expected_end(work))) }
                dt { (view.translate_key("status.you_notice")) } dd { (words.describe_harm(latest)) }
            }
            @if !latest.stage.is_over() { div.row { a.btn href={ (work.case) ".ics" } { (view.translate_key("status.add_to_calendar")) } } }
        }
        section.card {
            h2 { (view.translate_key("status.timeline")) }
            ol.list { @for update in work.updates().rev() { li {
                small { (view.page_layout().render_moment(update.at)) } br;
                b { (words.describe_change(update)) } " "
                @if update.change == MaintenanceChange::Effect { (words.describe_harm(update)) }
                @else if !update.stage.is_over() { (words.describe_schedule(update).unwrap_or_default()) }
            } } }
        }
    };
    view.render_page_file(&maintenance_path(work), &words.maintenance_title(work), main)
}

pub(crate) fn render_incident_page(view: &SiteRenderer, incident: &StatusIncident) -> SiteFile {
    let title = view.words.post_title(incident.latest);
    let main = html! {
        div.head { h1 { (title) } (view.render_incident_tag(incident)) }
        @if incident.latest.is_open() { section.card { (view.render_incident_outlook(incident)) (view.render_freshness(incident.promised_update(view.now))) } }
        section.card { dl.facts {
            (render_time_range(view, incident.began, incident.resolved_at()))
            dt { (view.translate_key("status.services")) } dd { (view.words.service_list(incident.latest)) }
        } }
        section.card { h2 { (view.translate_key("status.timeline")) } (view.render_posts(&incident.posts, usize::MAX)) }
    };
    view.render_page_file(&incident_path(incident), &title, main)
}

fn render_time_range(view: &SiteRenderer, begins: Time, ends: Option<Time>) -> Markup {
    html! {
        dt { (view.translate_key("status.when")) }
        dd { @match ends {
            Some(ends) => { b { (view.page_layout().render_time_window(begins, ends)) } br; (view.words.language.format_duration(age_at(ends, begins))) }
            None => { b { (view.page_layout().render_moment(begins)) } }
        } }
    }
}
