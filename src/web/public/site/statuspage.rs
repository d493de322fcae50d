//! The files of Statuspage's public API v2, so that dashboards and bots that know it read this page, too.

use pitlane_model::hex;
use pitlane_model::maintenance::{Harm, Maintenance, Stage};
use pitlane_model::news::{Impact, Incident, Level, Progress};
use pitlane_model::time::Time;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::{File, View, incident_path, work_path};

/// As many as Statuspage lists.
const LISTED_MAX: usize = 50;

pub fn files(view: &View) -> Vec<File> {
    let (site, provider) = (view.site, &view.site.settings.provider);
    let components = components(view);
    let of_incident = |one: &Incident| incident(view, one, &components);
    let of_work = |one: &Maintenance| maintenance(view, one, &components);
    let incidents: Vec<_> = view.incidents.iter().take(LISTED_MAX).map(of_incident).collect();
    let unresolved: Vec<_> = view.incidents.iter().filter(|one| one.latest.open()).map(of_incident).collect();
    let works: Vec<_> = site.maintenances.iter().rev().take(LISTED_MAX).map(of_work).collect();
    let active: Vec<_> = site.under_way().map(of_work).collect();
    let upcoming: Vec<_> = site.planned().map(of_work).collect();
    let current: Vec<_> = active.iter().chain(&upcoming).collect();
    let indicator = match site.level(None) {
        Level::Works => "none",
        Level::Watching | Level::Maintenance | Level::Slow => "minor",
        Level::Partial => "major",
        Level::Down => "critical",
    };
    let status = json!({"indicator": indicator, "description": view.words.headline(site.level(None))});
    let page = json!({
        "id": page_id(view), "name": provider.name, "url": provider.url, "time_zone": provider.zone, "updated_at": view.now,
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

pub fn status(stage: Stage) -> &'static str {
    match stage {
        Stage::Announced | Stage::Postponed => "scheduled",
        Stage::Moving | Stage::Working => "in_progress",
        Stage::Checking => "verifying",
        Stage::Done | Stage::Cancelled => "completed",
    }
}

/// The same for the same page and name, and different between pages.
fn id(view: &View, name: &str) -> String {
    let hash = Sha256::digest(format!("{} {name}", view.site.settings.provider.site()));
    hex::encode(&hash[..6])
}

fn page_id(view: &View) -> String {
    id(view, "page")
}

fn components(view: &View) -> Vec<Value> {
    let component = |(position, name): (usize, &String)| {
        let status = match view.site.level(Some(name)) {
            Level::Works | Level::Watching => "operational",
            Level::Maintenance => "under_maintenance",
            Level::Slow => "degraded_performance",
            Level::Partial => "partial_outage",
            Level::Down => "major_outage",
        };
        // Clients expect a date of creation, and services have none.
        json!({
            "id": id(view, &format!("service {name}")), "page_id": page_id(view), "name": name, "status": status,
            "position": position, "created_at": Time::UNIX_EPOCH, "updated_at": view.now, "description": null,
            "showcase": true, "start_date": null, "group": false, "group_id": null, "only_show_if_degraded": false,
        })
    };
    (1..).zip(&view.site.settings.services).map(component).collect()
}

fn update(id: &str, incident: &str, status: &str, body: &str, at: Time) -> Value {
    json!({
        "id": id, "incident_id": incident, "status": status, "body": body, "created_at": at, "updated_at": at,
        "display_at": at, "affected_components": null,
    })
}

fn incident(view: &View, incident: &Incident, components: &[Value]) -> Value {
    let (latest, words) = (incident.latest, view.words);
    let impact = match incident.worst() {
        Impact::Slow => "minor",
        Impact::Partial => "major",
        Impact::Down => "critical",
    };
    let posts = incident.posts.iter().rev();
    let updates: Vec<_> = posts
        .map(|post| update(&post.id, &post.incident, post.progress.name(), &words.whole_post(post), post.at))
        .collect();
    let affected: Vec<_> = components
        .iter()
        .filter(|one| one["name"].as_str().is_some_and(|name| latest.affects(name)))
        .collect();
    let monitoring = incident.posts.iter().find(|post| post.progress == Progress::Monitoring);
    json!({
        "id": incident.id(), "page_id": page_id(view), "name": words.title(latest), "status": latest.progress,
        "impact": impact, "shortlink": view.link(&incident_path(incident)), "created_at": incident.began,
        "started_at": incident.began, "updated_at": latest.at, "monitoring_at": monitoring.map(|post| post.at),
        "resolved_at": incident.ended(), "incident_updates": updates, "components": affected,
    })
}

fn maintenance(view: &View, work: &Maintenance, components: &[Value]) -> Value {
    let (latest, words, own) = (&work.latest, view.words, id(view, &format!("maintenance {}", work.case)));
    let impact = match latest.harm {
        Harm::Nothing => "none",
        Harm::Restart => "minor",
        Harm::Off => "major",
    };
    let numbered = work.updates().enumerate();
    let mut updates: Vec<_> = numbered
        .map(|(n, one)| {
            update(&format!("{own}{n}"), &own, status(one.stage), &words.whole_update(one), one.at)
        })
        .collect();
    updates.reverse();
    json!({
        "id": own, "page_id": page_id(view), "name": words.work_title(work), "status": status(latest.stage),
        "impact": impact, "shortlink": view.link(&work_path(work)), "created_at": work.earlier.first().unwrap_or(latest).at,
        "started_at": latest.begins, "updated_at": latest.at, "monitoring_at": null,
        "resolved_at": latest.stage.over().then_some(latest.at), "scheduled_for": latest.begins,
        "scheduled_until": latest.ends, "incident_updates": updates, "components": components.first().as_slice(),
    })
}
