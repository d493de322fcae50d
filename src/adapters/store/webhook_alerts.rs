//! Stores the reports of other monitoring systems. An alert's record and its episodes change in one transaction, and
//! the record's row lock orders concurrent reports from all instances.

use pitlane_model::record::{Record, RecordFilter};
use pitlane_model::time::{Time, age_at};
use pitlane_model::webhook::{ReportEffect, WebhookAlert, WebhookReport};

use super::documents::{DECISION_HISTORY, from_json};
use super::error::StoreError;
use super::sql::SqlTransaction;
use super::{episodes, records};

/// A lost compare-and-swap leaves the row locked by this transaction, so the next attempt succeeds. A third is needed
/// only if the row was pruned in between.
const ATTEMPTS_MAX: usize = 3;

pub(super) fn apply_report(
    tx: &mut dyn SqlTransaction,
    report: &WebhookReport,
    now: Time,
) -> Result<ReportEffect, StoreError> {
    let name = format!("the webhook alert {}", report.id);
    for _ in 0..ATTEMPTS_MAX {
        let document = records::load_documents(tx, WebhookAlert::KIND, &RecordFilter::Key(report.id.clone()))?.pop();
        let stored: Option<WebhookAlert> = document.as_deref().map(|text| from_json(&name, text)).transpose()?;
        let applied = report.apply_to(stored.as_ref(), now);
        let Some(alert) = applied.alert else { return Ok(applied.effect) };
        if records::compare_and_save_record(tx, document.as_deref(), &alert.to_write())? {
            episodes::replace_episodes(tx, applied.episodes)?;
            return Ok(applied.effect);
        }
    }
    Err(StoreError::invalid_document(name, "it keeps changing"))
}

/// Deletes up to `limit` records of alerts that do not fire, once no decision looks back to their last report or end.
pub(super) fn prune_resolved_alerts(tx: &mut dyn SqlTransaction, now: Time, limit: usize) -> Result<(), StoreError> {
    let documents = records::load_documents(tx, WebhookAlert::KIND, &RecordFilter::All)?;
    let expired = documents.iter().filter_map(|document| {
        let alert: WebhookAlert = from_json(WebhookAlert::KIND, document).ok()?;
        let last_change = match &alert.firing {
            Some(firing) => firing.ended_at?.max(alert.reported_at),
            None => alert.reported_at,
        };
        (age_at(now, last_change) > DECISION_HISTORY).then(|| (document, alert.to_removal()))
    });
    for (document, removal) in expired.take(limit) {
        records::compare_and_save_record(tx, Some(document), &removal)?;
    }
    Ok(())
}
