//! An exhaustive model check of the lease protocol in `docs/development/decisions/leases.md`: two instances, one database, two
//! cases, and every possible order of events. That page also lists what the model leaves out.
//!
//! This models the protocol, not the code. It shows that the rules are sufficient and that each is necessary. To see
//! the state counts, run:
//!
//! `cargo test --release --test all leases:: -- --nocapture`

mod explore;
mod lease_requests;
mod moves;
mod necessity;
mod residual_risk;
mod rules;
mod state;
mod sufficiency;
mod turns;
