//! Contract tests that need root, or a program such as PostgreSQL, curl or Perl. `tests/run real` runs them.

mod amtool;
mod dpkg_versions;
mod episode_cache;
mod exporters;
mod helm_pod;
mod postgres_connections;
mod postgres_records;
mod postgres_retention;
mod postgres_schedules;
mod postgres_store;
mod promtool;
mod recorded_servers;
mod restore_script;
mod sim_ceph;
mod sim_shell;
mod stores;
pub mod tls_certificates;
mod webhook_alerts;
