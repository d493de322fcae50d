//! Places in the budgets that clusters share. A claim holds the budget's row while it counts, so that of several at the same
//! time no more are granted than there are places; and the lease of its cluster, as everything that decides.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::ids::ClusterName;
use pitlane_model::seen::Trouble;
use pitlane_model::shared::Place;
use pitlane_ports::{Claimed, Fleet, LeaseCheck};

use super::cluster::Cluster;
use super::conn::{Conn, Failure, READ};
use super::pool::{DEADLINE, Pool, attempt};
use crate::store::places;
use crate::store::sql::{Access, Database as _, Transaction, query};

/// Made by [`PostgresFleet::budgets`](super::PostgresFleet::budgets).
#[derive(Clone)]
pub struct PostgresBudgets {
    pub(super) pool: Arc<Pool>,
    pub(super) lease: Arc<dyn LeaseCheck>,
}

impl PostgresBudgets {
    fn of(&self, cluster: &ClusterName) -> Cluster {
        Cluster { pool: Arc::clone(&self.pool), name: cluster.clone(), lease: Arc::clone(&self.lease) }
    }
}

/// Writes the row even if it is there: so it is held, and the count comes after every claim before this one.
const HOLD: &str =
    "INSERT INTO budgets (budget) VALUES (?2) ON CONFLICT (budget) DO UPDATE SET budget = excluded.budget";

#[async_trait]
impl Fleet for PostgresBudgets {
    async fn places(&self) -> Result<Vec<Place>, Trouble> {
        let (pool, doing) = (&self.pool, "reading the shared budgets");
        Ok(attempt!(pool, DEADLINE, doing, conn => all(conn))?)
    }

    async fn claim(&self, place: &Place, max: u32) -> Result<Claimed, Trouble> {
        let (cluster, place) = (self.of(&place.cluster), place.clone());
        let claim = move |tx: &mut dyn Transaction| {
            tx.write(query!(HOLD, &place.budget.0))?;
            places::claim(tx, &place, max)
        };
        Ok(cluster.run(Access::Decide, "taking a place in a shared budget", claim).await?)
    }

    async fn release(&self, place: &Place) -> Result<(), Trouble> {
        let (cluster, place) = (self.of(&place.cluster), place.clone());
        let release = move |tx: &mut dyn Transaction| places::release(tx, &place);
        Ok(cluster.run(Access::Decide, "giving a place in a shared budget back", release).await?)
    }
}

async fn all(conn: &Conn) -> Result<Vec<Place>, Failure> {
    Ok(places::read(&conn.whole(READ, vec![places::all()]).await?[0])?)
}
