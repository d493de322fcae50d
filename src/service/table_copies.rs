//! Logs what was read of the configured tables, and maintains their last good copies when a configuration is loaded.

use pitlane_config::{ClusterConfig, TableCopy};

/// The copy of the customer list is saved whenever that list is read, which also happens between reloads.
pub(super) fn log_tables_and_keep_copies(config: &ClusterConfig) {
    for table in &config.tables.reports {
        if table.is_readable() {
            tracing::info!("{table}");
        } else {
            tracing::warn!("{table}");
        }
    }
    let machines = TableCopy::of_machines(&config.state);
    let results = [
        config.tables.good_machine_table.as_ref().map(|bytes| machines.save(bytes)),
        config.jobs.machines_file.is_none().then(|| machines.delete()),
        config.customers.is_none().then(|| TableCopy::of_customers(&config.state).delete()),
    ];
    for why in results.into_iter().flatten().filter_map(Result::err) {
        tracing::warn!("the copy of a table in {} cannot be updated: {why}", config.state.display());
    }
}
