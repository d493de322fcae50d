//! The front page: a headline, current incidents and maintenance, the services, planned work and recent events.

use maud::{Html, html};
use pitlane_model::status_page::HISTORY_DAYS;
use pitlane_model::status_page::maintenance::MaintenanceStage;

use super::day_bars::{render_day_bars, render_day_legend};
use super::parts::status_mark_for_service_level;
use super::{SiteFile, SiteRenderer, history, incident_path, maintenance_path};

/// The most posts shown for each open incident; its detail page has all.
const POSTS_SHOWN: usize = 3;
const PAST_SHOWN: usize = 5;

pub(crate) fn render_front_page(renderer: &SiteRenderer) -> SiteFile {
    let SiteRenderer { site, words, now, .. } = *renderer;
    let level = site.service_status_level(None);
    let past = history::collect_past_events(renderer);
    let next_update = site.next_promised_update(now);
    let main = html! {
        section class={ "call " (status_mark_for_service_level(level).css_class()) } { (status_mark_for_service_level(level).render_icon()) div {
            h1 { (words.headline(level)) }
            @if let (None, Some(work)) = (site.open_incidents().next(), site.running_maintenances().next()) {
                p { (words.describe_stage(&work.latest)) }
            }
            (renderer.render_last_and_next_update_times(next_update))
        } }
        @for incident in site.open_incidents() { section.card {
            div.head { h2 { a href=(incident_path(&incident)) { (words.post_title(incident.latest)) } } (renderer.render_incident_tag(&incident)) }
            (renderer.render_expected_end_and_shift_lead(&incident))
            @if let Some(own) = incident.promised_update(now).filter(|own| Some(*own) != next_update) { p { (words.describe_promise(own, now)) } }
            (renderer.render_posts(&incident.posts, POSTS_SHOWN))
        } }
        @for work in site.running_maintenances() { section.card {
            div.head { h2 { a href=(maintenance_path(work)) { (words.maintenance_title(work)) } } (renderer.render_maintenance_tag(work)) }
            (renderer.render_progress_steps(work))
            p { (words.describe_expected_end(renderer.expected_end(work), now)) " " (words.describe_harm(&work.latest)) }
        } }
        (render_service_list(renderer))
        (render_planned_work(renderer))
        @if !past.is_empty() { section.card {
            h2 { (renderer.translate_key("status.before")) }
            (history::render_event_list(&past[..past.len().min(PAST_SHOWN)], ""))
        } }
    };
    renderer.render_page_file("index.html", &words.headline(level), main)
}

fn render_service_list(renderer: &SiteRenderer) -> Html {
    html! { section.card {
        div.head {
            h2 { (renderer.translate_key("status.services")) }
            small { (renderer.words.language.render_text("status.last_days", &[("n", &HISTORY_DAYS.to_string())])) }
        }
        ul.list { @for service in &renderer.site.settings.services { li {
            @let level = renderer.site.service_status_level(Some(service));
            div.head { b { (renderer.words.service_name(service)) } (status_mark_for_service_level(level).render_inline(&renderer.words.level_label(level))) }
            (render_day_bars(renderer, service))
        } } }
        (render_day_legend(renderer))
    } }
}

fn render_planned_work(renderer: &SiteRenderer) -> Html {
    // A rolling update that has begun still has nodes to come, perhaps in later nights.
    let is_rolling = renderer.site.running_maintenances().any(|work| work.latest.rolling);
    let none_planned = if is_rolling { "status.rolling.none_planned" } else { "status.none_planned" };
    html! { section.card {
        h2 { (renderer.translate_key("status.planned")) }
        @if renderer.site.planned_maintenances().next().is_none() { p.dim { (renderer.translate_key(none_planned)) } }
        @else { ul.list { @for work in renderer.site.planned_maintenances() { li {
            b { a href=(maintenance_path(work)) { (renderer.words.maintenance_title(work)) } } br;
            @if work.latest.stage == MaintenanceStage::Postponed { (renderer.words.describe_stage(&work.latest)) }
            @else { (renderer.page_layout().render_time_window(work.latest.begins, work.latest.ends)) }
            br; small { (renderer.words.describe_harm(&work.latest)) }
        } } } }
    } }
}
