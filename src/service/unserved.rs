//! Clusters of a fleet that are not served, since their state cannot be used: every request is answered with the reason, the metrics
//! are those of a loop that never turns, and people are paged. The other clusters go on.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use axum::http::StatusCode;
use axum::{Json, Router};
use pitlane_adapters::store;
use pitlane_cli::Stop;
use pitlane_config::{Config, Service, state_of};
use pitlane_model::ids::ClusterName;
use pitlane_model::rules::Mode;
use pitlane_model::shared::Place;
use pitlane_model::shown::Shown;
use pitlane_ports::Fleet;
use pitlane_reconcile::delivery::Delivery;
use pitlane_reconcile::last_word;
use pitlane_web::Member;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::running::FleetParts;
use super::{SystemClock, failed, notify};
use crate::service::telemetry::Metrics;

/// What of it can be reached.
///
/// # Errors
/// Its numbers cannot be registered.
pub fn member(name: &ClusterName, mode: Mode, why: &str) -> Result<Member, Stop> {
    let body = serde_json::json!({ "error": format!("cluster {name} is not served: {why}") });
    let surface =
        Router::new().fallback(move || async move { (StatusCode::SERVICE_UNAVAILABLE, Json(body)) });
    let shown = Shown { failing: Some(why.to_owned()), ..Shown::nothing() };
    let (_, shown) = watch::channel(Arc::new(shown));
    let metrics = Metrics::of(Some(name.as_str())).map_err(|e| failed("metrics", e))?;
    Ok(Member { mode, surface, shown, registry: metrics.registry() })
}

/// Pages through the channels of the cluster's own file. A cluster without a file has none.
///
/// # Errors
/// A matter of configuration.
pub fn wake(service: &Service, fleet_parts: &FleetParts, stop: &CancellationToken) -> Result<(), Stop> {
    for (name, why) in fleet_parts.broken.iter() {
        let Ok(config) = service.cluster(Some(name)) else { continue };
        if config.rules.mode == Mode::Observe {
            continue;
        }
        let name = ClusterName(name.clone());
        let channels = notify::channels(config, Some(&name))?;
        let metrics = fleet_parts.metrics.clone();
        let count_result = Arc::new(move |_: &_, sent: &Result<_, _>| metrics.notice(sent));
        let clock = Arc::new(SystemClock);
        let delivery =
            Delivery::new(fleet_parts.refused.outbox.clone(), channels, clock.clone(), count_result);
        let (why, to, stop) = (why.clone(), config.rules.notify.page.clone(), stop.clone());
        tokio::spawn(async move {
            tokio::select! {
                () = stop.cancelled() => {}
                () = last_word::not_served(&name, &why, to, &delivery, &*clock) => {}
            }
        });
    }
    Ok(())
}

/// States of clusters that no file names, most likely because it was renamed: what they hold would be forgotten without a word.
pub fn left_behind(state: &Path, clusters: &[Config]) -> BTreeMap<String, String> {
    let Ok(dirs) = std::fs::read_dir(state_of(state, "")) else { return BTreeMap::new() };
    let mut left = BTreeMap::new();
    for dir in dirs.filter_map(|dir| Some(dir.ok()?.path())) {
        let Some(name) = dir.file_name().and_then(|name| name.to_str()) else { continue };
        let named = clusters.iter().any(|config| config.cluster.as_deref() == Some(name));
        if named || store::nothing_left(&dir).is_ok() {
            continue;
        }
        let why = format!(
            "its state lies in {} and no file names it; put {name}.yaml back, or move the directory away if nothing is held \
             there (pitlane owed --offline)",
            dir.display()
        );
        tracing::error!("cluster {name} is not served: {why}");
        left.insert(name.to_owned(), why);
    }
    left
}

/// A cluster that left holds places in shared budgets, if a node of it was out: no other process would ever give them back.
/// Where the files of other instances may be newer than ours, and name it, this is only logged.
pub async fn gone(service: &Service, fleet_parts: &FleetParts, places: &dyn Fleet, only_instance: bool) {
    let here = |place: &Place| {
        let name = place.cluster.as_str();
        fleet_parts.broken.contains_key(name) || service.cluster(Some(name)).is_ok()
    };
    let abandoned = match places.places().await {
        Ok(places) => places.into_iter().filter(|place| !here(place)),
        Err(trouble) => return tracing::warn!("the places in shared budgets cannot be read: {trouble}"),
    };
    for place in abandoned {
        let Place { budget, cluster, node, .. } = &place;
        let holds = format!("cluster {cluster}, which no file names, holds a place in {budget} for {node}");
        if !only_instance {
            tracing::warn!("{holds}; if it is gone for good, docs/FLEET.md says how to free it");
            continue;
        }
        match places.release(&place).await {
            Ok(()) => tracing::info!("{holds}; it is given back"),
            Err(trouble) => tracing::warn!("{holds}; it cannot be given back: {trouble}"),
        }
    }
}
