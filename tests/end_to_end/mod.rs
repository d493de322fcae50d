//! Real parts: Ceph, sshd, a BMC with Prometheus and Alertmanager behind it, and the program itself. They come
//! from `tests/lab`; where one is not installed, its script says what to install and the test fails with those
//! words. Nothing here is skipped.

mod alertmanager_real;
mod away;
mod bmc_real;
mod ceph_key;
mod ceph_real;
mod ceph_verdict;
mod certificate_pins;
mod chain;
mod customers;
mod disk;
mod doctor;
mod fan_story;
mod first_verdict;
mod flapping;
mod fleet;
mod hardship;
mod helper_real;
mod helpers;
mod init;
mod instances;
mod kills;
pub mod lab;
mod network;
mod pages;
mod postgres_tls;
mod proxy;
mod recovery;
mod redmine_real;
mod rights;
mod rounds;
mod rt_real;
mod seats;
mod shell;
pub mod site;
mod smtp_real;
mod sources;
mod stopping;
