//! Clusters of a fleet that cannot be served because their state is unusable. Every request is answered with the
//! reason, their metrics show a loop that never runs, and operators are paged. The other clusters keep running.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use axum::http::StatusCode;
use axum::{Json, Router};
use pitlane_adapters::store;
use pitlane_cli::CliError;
use pitlane_config::{ClusterConfig, ServiceConfig, cluster_state_dir};
use pitlane_model::ids::ClusterName;
use pitlane_model::rules::AutomationMode;
use pitlane_model::rules::shared_budget::BudgetSlot;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::SharedBudgetPort;
use pitlane_reconcile::delivery::NoticeDelivery;
use pitlane_reconcile::store_outage_alerts;
use pitlane_web::FleetMember;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::running::FleetParts;
use super::{SystemClock, command_failed_error, notify};
use crate::service::telemetry::ServiceMetrics;

/// A stand-in for the cluster in the fleet's router, which answers every request with 503 and the reason.
///
/// # Errors
/// Its metrics cannot be registered.
pub(crate) fn placeholder_for_unserved_cluster(
    name: &ClusterName,
    mode: AutomationMode,
    reason: &str,
) -> Result<FleetMember, CliError> {
    let body = serde_json::json!({ "error": format!("cluster {name} is not served: {reason}") });
    let router = Router::new().fallback(move || async move { (StatusCode::SERVICE_UNAVAILABLE, Json(body)) });
    let last_turn = TurnSnapshot { failing: Some(reason.to_owned()), ..TurnSnapshot::before_first_turn() };
    let (_, last_turn) = watch::channel(Arc::new(last_turn));
    let metrics = ServiceMetrics::for_cluster(Some(name.as_str())).map_err(|e| command_failed_error("metrics", e))?;
    Ok(FleetMember { mode, router, last_turn, registry: metrics.registry() })
}

/// Pages the operators of each unserved cluster through that cluster's own channels, if it has a configuration file.
///
/// # Errors
/// A channel's configuration is invalid.
pub(crate) fn start_paging_about_unserved_clusters(
    service: &ServiceConfig,
    fleet_parts: &FleetParts,
    stop: &CancellationToken,
) -> Result<(), CliError> {
    for (name, why) in fleet_parts.broken.iter() {
        let Ok(config) = service.find_cluster(Some(name)) else { continue };
        if config.rules.mode == AutomationMode::Observe {
            continue;
        }
        let name = ClusterName(name.clone());
        let channels = notify::build_channels(config, Some(&name))?;
        let metrics = fleet_parts.metrics.clone();
        let count_result = Arc::new(move |_: &_, sent: &Result<_, _>| metrics.count_notice_attempt(sent));
        let clock = Arc::new(SystemClock);
        let delivery = NoticeDelivery::new(fleet_parts.refused.outbox.clone(), channels, clock.clone(), count_result);
        let why = why.clone();
        let to = config.rules.notify.page.clone();
        let stop = stop.clone();
        tokio::spawn(async move {
            tokio::select! {
                () = stop.cancelled() => {}
                () = store_outage_alerts::page_operators_about_unserved_cluster(&name, &why, to, &delivery, &*clock) => {}
            }
        });
    }
    Ok(())
}

/// Finds state directories whose cluster has no configuration file, most likely because it was renamed. Without this
/// check, nobody would notice the debts stored there. Returns an error message for each directory, keyed by cluster
/// name.
pub(crate) fn orphaned_state_errors_by_cluster(
    fleet_state_dir: &Path,
    clusters: &[ClusterConfig],
) -> BTreeMap<String, String> {
    let Ok(dirs) = std::fs::read_dir(cluster_state_dir(fleet_state_dir, "")) else { return BTreeMap::new() };
    let mut left = BTreeMap::new();
    for dir in dirs.filter_map(|dir| Some(dir.ok()?.path())) {
        let Some(name) = dir.file_name().and_then(|name| name.to_str()) else { continue };
        let named = clusters.iter().any(|config| config.cluster.as_deref() == Some(name));
        if named || store::fail_if_unmigrated_sqlite_store_exists(&dir).is_ok() {
            continue;
        }
        let why = format!(
            "its state is in {} and no file names it; put {name}.yaml back, or move the directory away if nothing is \
             held there (pitlane owed --offline)",
            dir.display()
        );
        tracing::error!("cluster {name} is not served: {why}");
        left.insert(name.to_owned(), why);
    }
    left
}

/// Releases the shared budget slots of clusters that are no longer configured, because nothing else would release them.
/// If several instances share the database, the slots are only logged. Another instance may have a newer configuration
/// that includes those clusters.
pub(crate) async fn release_orphaned_slots(
    service: &ServiceConfig,
    fleet_parts: &FleetParts,
    budgets: &dyn SharedBudgetPort,
    is_only_instance: bool,
) {
    let here = |slot: &BudgetSlot| {
        let name = slot.cluster.as_str();
        fleet_parts.broken.contains_key(name) || service.find_cluster(Some(name)).is_ok()
    };
    let abandoned = match budgets.list_slots().await {
        Ok(budgets) => budgets.into_iter().filter(|slot| !here(slot)),
        Err(error) => return tracing::warn!("the slots in shared budgets cannot be read: {error}"),
    };
    for slot in abandoned {
        let BudgetSlot { budget, cluster, node, .. } = &slot;
        let holds = format!("cluster {cluster}, which no file names, holds a slot in {budget} for {node}");
        if !is_only_instance {
            tracing::warn!("{holds}; if it is gone for good, docs/reference/multi-cluster.md says how to free it");
            continue;
        }
        match budgets.release_slot(&slot).await {
            Ok(()) => tracing::info!("{holds}; it is released"),
            Err(error) => tracing::warn!("{holds}; it cannot be released: {error}"),
        }
    }
}
