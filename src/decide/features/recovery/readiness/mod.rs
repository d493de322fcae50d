//! Whether each guest could be recovered, known before anything fails. `catalog` saves the recovery info that a dead
//! node cannot provide, and `cards` judges it.
//!
//! In: readings of guests, storages and backups. Out: the catalog, a card for each guest, and alerts about red cards.
//! It may use every module of the recovery except `outage` and `instructions`.

mod card_cache;
mod cards;
mod catalog;
mod catalog_lists;
mod data_loss;
mod findings;
mod node_loss_texts;
mod red_cards;
mod verdict;

pub use card_cache::{CardCache, CardWork};
pub(super) use cards::guest_cards;
pub(super) use catalog::updated_catalog;
pub use catalog::{CatalogReadPlan, CatalogReadings};
pub use catalog_lists::has_current_backup_lists;
pub(super) use node_loss_texts::node_loss_advice;
pub(super) use red_cards::{alert_on_red_cards, record_card_counts};
pub(crate) use verdict::guest_cards_for_verdict;
