//! Components shared by several public pages.

use maud::{Html, html};
use pitlane_model::status_page::maintenance::{EtaStatus, MaintenanceStage, PublicMaintenance};
use pitlane_model::status_page::{Level, PromisedUpdate, StatusIncident, StatusPost};
use pitlane_model::time::Time;

use super::SiteRenderer;
use crate::console::StatusMark;

const STEPS: [MaintenanceStage; 5] = [
    MaintenanceStage::Announced,
    MaintenanceStage::Moving,
    MaintenanceStage::Working,
    MaintenanceStage::Checking,
    MaintenanceStage::Done,
];
/// Every node of a rolling update passes the middle steps, so they are shown as one.
const ROLLING_STEPS: [MaintenanceStage; 3] =
    [MaintenanceStage::Announced, MaintenanceStage::Working, MaintenanceStage::Done];

pub(crate) fn status_mark_for_service_level(level: Level) -> StatusMark {
    match level {
        Level::Works => StatusMark::Good,
        Level::Watching | Level::Maintenance => StatusMark::Working,
        Level::Slow | Level::Partial => StatusMark::Warning,
        Level::Down => StatusMark::Stop,
    }
}

impl SiteRenderer<'_> {
    /// Shows when the page was rendered and when the next update is due, so that a reader can recognize a stale copy.
    pub(crate) fn render_last_and_next_update_times(&self, promise: Option<PromisedUpdate>) -> Html {
        let language = self.words.language;
        let updated = language
            .render_text("status.updated", &[("time", &language.format_date_time(self.now, self.words.time_zone()))]);
        html! {
            @match promise {
                Some(late) if late.late => { p { b { (self.words.describe_promise(late, self.now)) } } p.dim { (updated) } }
                Some(next) => { p { (self.words.describe_promise(next, self.now)) } p.dim { (updated) } }
                None => { p.dim { (updated) " " (self.translate_key("status.hourly")) } }
            }
        }
    }

    /// Renders the stages of a maintenance as a progress bar. A skipped stage gets no tick; urgent work, for example,
    /// is never announced.
    pub(crate) fn render_progress_steps(&self, maintenance: &PublicMaintenance) -> Html {
        let (steps, stage) = match maintenance.latest.stage {
            stage if !maintenance.latest.rolling => (&STEPS[..], stage),
            stage => (&ROLLING_STEPS[..], if stage.is_under_way() { MaintenanceStage::Working } else { stage }),
        };
        let reached = |step| maintenance.updates().any(|update| update.stage == step);
        let here = steps.iter().position(|step| *step == stage);
        html! { @if let Some(here) = here { ol.five { @for (n, step) in steps.iter().copied().enumerate() {
            @if reached(step) && (n < here || stage == MaintenanceStage::Done) { li.past { (self.words.step_label(step, maintenance)) } }
            @else if n == here { li.here aria-current="step" { (self.words.step_label(step, maintenance)) } }
            @else { li { (self.words.step_label(step, maintenance)) } }
        } } } }
    }

    /// The expected end of a maintenance. `None` if it is unknown, or if the promised update is overdue.
    pub(crate) fn expected_end(&self, maintenance: &PublicMaintenance) -> Option<Time> {
        let late = PromisedUpdate::for_maintenance(maintenance, self.now).is_some_and(|promise| promise.late);
        let unknown = maintenance.latest.stage.is_under_way() && maintenance.latest.eta == EtaStatus::Unknown;
        (!late && !unknown).then_some(maintenance.latest.ends)
    }

    pub(crate) fn render_maintenance_tag(&self, maintenance: &PublicMaintenance) -> Html {
        match maintenance.latest.stage {
            stage if stage.is_under_way() => self
                .render_eta_tag(self.expected_end(maintenance).map_or(EtaStatus::Unknown, |_| maintenance.latest.eta)),
            MaintenanceStage::Done => StatusMark::Good.render_tag(&self.words.stage_label(MaintenanceStage::Done)),
            stage => StatusMark::Idle.render_tag(&self.words.stage_label(stage)),
        }
    }

    pub(crate) fn render_incident_tag(&self, incident: &StatusIncident) -> Html {
        match incident.latest.service_level() {
            level @ (Level::Works | Level::Watching) => {
                status_mark_for_service_level(level).render_tag(&self.words.progress_label(incident.latest.progress))
            }
            _ => self.render_eta_tag(incident.eta_status(self.now)),
        }
    }

    fn render_eta_tag(&self, eta: EtaStatus) -> Html {
        match eta {
            EtaStatus::OnTime => StatusMark::Working.render_tag(self.translate_key("status.eta.on_time")),
            EtaStatus::Late => StatusMark::Warning.render_tag(self.translate_key("status.eta.late")),
            EtaStatus::Unknown => StatusMark::Unknown.render_tag(self.translate_key("status.eta.unknown")),
        }
    }

    /// Shows the expected end of an open incident, and the name of the operator in charge.
    pub(crate) fn render_expected_end_and_shift_lead(&self, incident: &StatusIncident) -> Html {
        html! { p.whole {
            @if incident.latest.service_level() > Level::Watching { b { (self.words.describe_expected_end(incident.expected_end(self.now), self.now)) } " " }
            @if let Some(lead) = self.site.shift_lead_name(self.now) { (self.words.describe_shift_lead(lead)) }
        } }
    }

    /// Renders at most `max_posts` posts, newest first.
    pub(crate) fn render_posts(&self, posts: &[&StatusPost], max_posts: usize) -> Html {
        html! { ol.list.whole { @for post in posts.iter().rev().take(max_posts) { li {
            small {
                (self.page_layout().render_moment(post.at)) " · " (self.words.progress_label(post.progress))
                @if let Some(lead) = &post.lead { " · " (lead) }
                @if post.corrects.is_some() { " · " (self.translate_key("status.incident.corrected")) }
            }
            @for paragraph in self.words.post_paragraphs(post) { p { (paragraph) } }
        } } } }
    }
}
