//! Renders the files of Atlassian Statuspage's public API v2, so that dashboards and bots built for it can read this
//! page.

use pitlane_model::harm::GuestHarm;
use pitlane_model::status_page::maintenance::{MaintenanceStage, PublicMaintenance};
use pitlane_model::status_page::{Impact, Level, Progress, StatusIncident};
use pitlane_model::time::Time;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::{SiteFile, SiteRenderer, incident_path, maintenance_path};

/// The most entries in one list. Statuspage's API has the same limit.
const LISTED_MAX: usize = 50;

pub(crate) fn render_statuspage_files(renderer: &SiteRenderer) -> Vec<SiteFile> {
    let site = renderer.site;
    let provider = &renderer.site.settings.provider;
    let components = components_json(renderer);
    let of_incident = |one: &StatusIncident| incident_json(renderer, one, &components);
    let of_work = |one: &PublicMaintenance| maintenance_json(renderer, one, &components);
    let incidents: Vec<_> = renderer.incidents.iter().take(LISTED_MAX).map(of_incident).collect();
    let unresolved: Vec<_> = renderer.incidents.iter().filter(|one| one.latest.is_open()).map(of_incident).collect();
    let works: Vec<_> = site.maintenances.iter().rev().take(LISTED_MAX).map(of_work).collect();
    let active: Vec<_> = site.running_maintenances().map(of_work).collect();
    let upcoming: Vec<_> = site.planned_maintenances().map(of_work).collect();
    let current: Vec<_> = active.iter().chain(&upcoming).collect();
    let indicator = match site.service_status_level(None) {
        Level::Works => "none",
        Level::Maintenance => "maintenance",
        Level::Watching | Level::Slow => "minor",
        Level::Partial => "major",
        Level::Down => "critical",
    };
    let status =
        json!({"indicator": indicator, "description": renderer.words.headline(site.service_status_level(None))});
    let page = json!({
        "id": statuspage_page_id(renderer), "name": provider.name, "url": provider.url, "time_zone": provider.zone, "updated_at": renderer.now,
    });
    let summary = json!({
        "page": page, "status": status, "components": components, "incidents": unresolved, "scheduled_maintenances": current,
    });
    let files = [
        ("summary", summary),
        ("status", json!({"page": page, "status": status})),
        ("components", json!({"page": page, "components": components})),
        ("incidents", json!({"page": page, "incidents": incidents})),
        ("incidents/unresolved", json!({"page": page, "incidents": unresolved})),
        ("scheduled-maintenances", json!({"page": page, "scheduled_maintenances": works})),
        ("scheduled-maintenances/active", json!({"page": page, "scheduled_maintenances": active})),
        ("scheduled-maintenances/upcoming", json!({"page": page, "scheduled_maintenances": upcoming})),
    ];
    files.into_iter().map(|(name, json)| (format!("api/v2/{name}.json"), json.to_string())).collect()
}

pub(crate) fn statuspage_maintenance_status(stage: MaintenanceStage) -> &'static str {
    match stage {
        MaintenanceStage::Announced | MaintenanceStage::Postponed => "scheduled",
        MaintenanceStage::Moving | MaintenanceStage::Working => "in_progress",
        MaintenanceStage::Checking => "verifying",
        MaintenanceStage::Done | MaintenanceStage::Cancelled => "completed",
    }
}

/// Derives an ID that is stable for one status page and name, and differs between status pages.
fn statuspage_object_id(renderer: &SiteRenderer, object_name: &str) -> String {
    let hash = Sha256::digest(format!("{} {object_name}", renderer.site.settings.provider.site_id()));
    hex::encode(&hash[..6])
}

fn statuspage_page_id(renderer: &SiteRenderer) -> String {
    statuspage_object_id(renderer, "page")
}

fn components_json(renderer: &SiteRenderer) -> Vec<Value> {
    // Clients take the time since these two as a component's history.
    let observed_since = renderer.site.observed.since.unwrap_or(renderer.now);
    let start_date = renderer.words.time_zone().to_datetime(observed_since).date();
    let component = |(position, name): (usize, &String)| {
        let status = match renderer.site.service_status_level(Some(name)) {
            Level::Works | Level::Watching => "operational",
            Level::Maintenance => "under_maintenance",
            Level::Slow => "degraded_performance",
            Level::Partial => "partial_outage",
            Level::Down => "major_outage",
        };
        json!({
            "id": statuspage_object_id(renderer, &format!("service {name}")), "page_id": statuspage_page_id(renderer), "name": name, "status": status,
            "position": position, "created_at": observed_since, "updated_at": renderer.now, "description": null,
            "showcase": true, "start_date": start_date, "group": false, "group_id": null, "only_show_if_degraded": false,
        })
    };
    (1..).zip(&renderer.site.settings.services).map(component).collect()
}

fn incident_update_json(id: &str, incident_id: &str, status: &str, body: &str, at: Time) -> Value {
    json!({
        "id": id, "incident_id": incident_id, "status": status, "body": body, "created_at": at, "updated_at": at,
        "display_at": at, "affected_components": null,
    })
}

fn incident_json(renderer: &SiteRenderer, incident: &StatusIncident, components: &[Value]) -> Value {
    let latest = incident.latest;
    let words = renderer.words;
    let impact = match incident.worst_impact() {
        Impact::Slow => "minor",
        Impact::Partial => "major",
        Impact::Down => "critical",
    };
    let posts = incident.posts.iter().rev();
    let updates: Vec<_> = posts
        .map(|post| {
            incident_update_json(&post.id, &post.incident, post.progress.name(), &words.full_post_text(post), post.at)
        })
        .collect();
    let affected: Vec<_> =
        components.iter().filter(|one| one["name"].as_str().is_some_and(|name| latest.affects_service(name))).collect();
    let monitoring = incident.posts.iter().find(|post| post.progress == Progress::Monitoring);
    json!({
        "id": incident.id(), "page_id": statuspage_page_id(renderer), "name": words.post_title(latest), "status": latest.progress,
        "impact": impact, "shortlink": renderer.absolute_url(&incident_path(incident)), "created_at": incident.began,
        "started_at": incident.began, "updated_at": latest.at, "monitoring_at": monitoring.map(|post| post.at),
        "resolved_at": incident.resolved_at(), "incident_updates": updates, "components": affected,
    })
}

fn maintenance_json(renderer: &SiteRenderer, maintenance: &PublicMaintenance, components: &[Value]) -> Value {
    let latest = &maintenance.latest;
    let words = renderer.words;
    let own = statuspage_object_id(renderer, &format!("maintenance {}", maintenance.case));
    let impact = match latest.harm {
        GuestHarm::Nothing => "none",
        GuestHarm::Restart => "minor",
        GuestHarm::Off => "major",
    };
    let numbered = maintenance.updates().enumerate();
    let mut updates: Vec<_> = numbered
        .map(|(n, one)| {
            incident_update_json(
                &format!("{own}{n}"),
                &own,
                statuspage_maintenance_status(one.stage),
                &words.full_update_text(one),
                one.at,
            )
        })
        .collect();
    updates.reverse();
    json!({
        "id": own, "page_id": statuspage_page_id(renderer), "name": words.maintenance_title(maintenance), "status": statuspage_maintenance_status(latest.stage),
        "impact": impact, "shortlink": renderer.absolute_url(&maintenance_path(maintenance)), "created_at": maintenance.earlier.first().unwrap_or(latest).at,
        "started_at": latest.begins, "updated_at": latest.at, "monitoring_at": null,
        "resolved_at": latest.stage.is_over().then_some(latest.at), "scheduled_for": latest.begins,
        "scheduled_until": latest.ends, "incident_updates": updates, "components": components.first().as_slice(),
    })
}
