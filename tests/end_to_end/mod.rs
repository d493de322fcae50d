//! Tests with real components: Ceph, sshd, a BMC with Prometheus and Alertmanager, and the pitlane binary. The scripts
//! in `tests/lab` start them. If one is not installed, the test is not skipped: it fails with the script's message on
//! what to install. Every test is marked `#[ignore]`, with the stage that runs it. The names of the slow tests begin
//! with `long_`, which leaves them to `tests/run --long`.

mod alarm_chain;
mod alertmanager_real;
mod backups;
mod bmc_power;
mod bmc_real;
mod ceph_cold_start;
mod ceph_key;
mod ceph_real;
mod ceph_verdict;
mod certificate_pins;
mod cluster_suite;
mod command_kills;
mod customers;
mod database_outage;
mod disk;
mod doctor;
mod failover;
mod fan_story;
mod first_verdict;
mod flapping;
mod fleet;
pub mod helper_labs;
mod helper_real;
mod host_failures;
pub mod init;
mod init_cluster_stop;
mod init_host;
mod init_monitor;
mod instances;
mod kills;
pub mod lab;
mod monitor;
mod monitor_disks;
mod monitoring_systems;
mod network;
mod notice_links;
pub mod pages;
mod postgres_tls;
mod proxmox_9_3;
mod proxy;
pub mod recovery;
mod recovery_power;
mod redmine_real;
mod restore_access;
mod rights;
mod rounds;
mod rt_real;
mod shell;
mod sign_in;
pub mod site;
mod smtp_real;
mod stopping;
mod unreachable_services;
pub mod ups;
