//! The detail pages of a maintenance and of an incident.

use maud::{Html, html};
use pitlane_model::status_page::maintenance::{MaintenanceChange, MaintenanceStage, PublicMaintenance};
use pitlane_model::status_page::{PromisedUpdate, StatusIncident};
use pitlane_model::time::{Time, age_at};

use super::{SiteFile, SiteRenderer, incident_path, maintenance_path};

pub(crate) fn render_maintenance_page(renderer: &SiteRenderer, maintenance: &PublicMaintenance) -> SiteFile {
    let words = renderer.words;
    let latest = &maintenance.latest;
    let main = html! {
        div.head { h1 { (words.maintenance_title(maintenance)) } (renderer.render_maintenance_tag(maintenance)) }
        section.card {
            (renderer.render_progress_steps(maintenance))
            p.big { (words.describe_stage(latest)) }
            @if !latest.stage.is_over() { (renderer.render_last_and_next_update_times(PromisedUpdate::for_maintenance(maintenance, renderer.now))) }
        }
        section.card {
            dl.facts {
                @if latest.stage != MaintenanceStage::Postponed { (render_time_range(renderer, latest.begins, renderer.expected_end(maintenance))) }
                dt { (renderer.translate_key("status.you_notice")) } dd { (words.describe_harm(latest)) }
            }
            @if !latest.stage.is_over() { div.row { a.btn href={ (maintenance.case) ".ics" } { (renderer.translate_key("status.add_to_calendar")) } } }
        }
        section.card {
            h2 { (renderer.translate_key("status.timeline")) }
            ol.list { @for update in maintenance.updates().rev() { li {
                small { (renderer.page_layout().render_moment(update.at)) } br;
                b { (words.describe_change(update)) } " "
                @if update.change == MaintenanceChange::Effect { (words.describe_harm(update)) }
                @else if !update.stage.is_over() { (words.describe_schedule(update).unwrap_or_default()) }
            } } }
        }
    };
    renderer.render_page_file(&maintenance_path(maintenance), &words.maintenance_title(maintenance), main)
}

pub(crate) fn render_incident_page(renderer: &SiteRenderer, incident: &StatusIncident) -> SiteFile {
    let title = renderer.words.post_title(incident.latest);
    let main = html! {
        div.head { h1 { (title) } (renderer.render_incident_tag(incident)) }
        @if incident.latest.is_open() { section.card { (renderer.render_expected_end_and_shift_lead(incident)) (renderer.render_last_and_next_update_times(incident.promised_update(renderer.now))) } }
        section.card { dl.facts {
            (render_time_range(renderer, incident.began, incident.resolved_at()))
            dt { (renderer.translate_key("status.services")) } dd { (renderer.words.format_affected_services(incident.latest)) }
        } }
        section.card { h2 { (renderer.translate_key("status.timeline")) } (renderer.render_posts(&incident.posts, usize::MAX)) }
    };
    renderer.render_page_file(&incident_path(incident), &title, main)
}

/// Takes the place of the incident's page, which old links still reach and which cannot be deleted from the static copy.
pub(crate) fn render_withdrawn_incident_page(renderer: &SiteRenderer, incident_id: &str) -> SiteFile {
    let title = renderer.translate_key("status.incident.withdrawn");
    let main = html! { h1 { (title) } section.card { p { (renderer.translate_key("status.incident.mistake")) } } };
    renderer.render_page_file(&format!("i/{incident_id}.html"), title, main)
}

fn render_time_range(renderer: &SiteRenderer, begins: Time, ends: Option<Time>) -> Html {
    html! {
        dt { (renderer.translate_key("status.when")) }
        dd { @match ends {
            Some(ends) => { b { (renderer.page_layout().render_time_window(begins, ends)) } br; (renderer.words.language.format_duration(age_at(ends, begins))) }
            None => { b { (renderer.page_layout().render_moment(begins)) } }
        } }
    }
}
