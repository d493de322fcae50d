//! Backups, replication and processors of the nodes that are judged.
//!
//! Listing backups is slow and grows with their number, so it is asked for every few minutes at most. What could not be
//! read is tried again sooner, but not each turn: a backup server in trouble is not helped by more of us.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use futures::{StreamExt, stream};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Observed, Survey, Wish};
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::time::age;

use super::{Reconciler, World};

/// A backup that ended a moment ago is seen after this time.
const REREAD_AFTER: Duration = Duration::from_secs(300);
/// The same where something could not be read.
const REREAD_UNREAD_AFTER: Duration = Duration::from_secs(60);

/// A container that is sent to a node without its storage stays down, so this part of a survey is read apart, and often.
const STORAGES_REREAD_AFTER: Duration = Duration::from_secs(30);
/// The other readings of the look grow old meanwhile.
const STORAGES_WITHIN: Duration = Duration::from_secs(8);
const STORAGES_AT_ONCE: usize = 16;

impl Reconciler {
    /// For a process without turns, which has no wills: the next verdict on this node has its slow lists, too.
    pub async fn survey_patiently(&self, node: &NodeName) {
        let survey = self.inputs().world.pve.survey_patiently(node, &[node.clone()].into()).await;
        self.shown
            .send_modify(|shown| drop(Arc::make_mut(shown).observed.surveys.insert(node.clone(), survey)));
    }
}

pub(super) async fn surveys(
    world: &World,
    wish: &Wish,
    before: &Observed,
    limit: Duration,
) -> BTreeMap<NodeName, Survey> {
    let now = world.clock.now();
    let answers = wish.surveys.iter().map(|node| async move {
        let recent = before.surveys.get(node).filter(|survey| {
            age(now, survey.asked_at) < if complete(survey) { REREAD_AFTER } else { REREAD_UNREAD_AFTER }
        });
        let survey = match recent {
            Some(survey) => with_current_storages(survey.clone(), world, wish).await,
            None => match tokio::time::timeout(limit, world.pve.survey(node, &wish.avoid)).await {
                Ok(survey) => survey,
                Err(_) => blind(now, limit),
            },
        };
        (node.clone(), survey)
    });
    join_all(answers).await.into_iter().collect()
}

async fn with_current_storages(mut survey: Survey, world: &World, wish: &Wish) -> Survey {
    let (now, until) = (world.clock.now(), tokio::time::Instant::now() + STORAGES_WITHIN);
    let mut readings = Vec::new();
    for (node, seen) in &mut survey.machines {
        let Seen::Known { value: machine, at } = seen else { continue };
        if age(now, *at) < STORAGES_REREAD_AFTER {
            continue;
        }
        readings.push(async move {
            // A node that was not asked in time has not shown that its storages hang.
            if tokio::time::Instant::now() + STORAGES_WITHIN / 2 < until {
                let down = tokio::time::timeout_at(until, world.pve.storages_down(node, &wish.avoid)).await;
                machine.update_storages(
                    down.unwrap_or_else(|_| Err(Trouble::TooSlow(format!("{node}'s storages")))),
                );
                *at = now;
            }
        });
    }
    stream::iter(readings).buffer_unordered(STORAGES_AT_ONCE).count().await;
    survey
}

fn complete(survey: &Survey) -> bool {
    let known = |store: &pitlane_model::observed::Store| !matches!(store.backups, Seen::Unknown { .. });
    survey.replicas.any_age().is_some()
        && survey.stores.any_age().is_some_and(|stores| stores.values().all(known))
        && survey.machines.values().all(|machine| machine.any_age().is_some())
}

fn blind(at: pitlane_model::time::Time, limit: Duration) -> Survey {
    let why = Trouble::TooSlow(format!("Proxmox did not answer within {} s", limit.as_secs()));
    Survey { asked_at: at, replicas: why.clone().into(), stores: why.into(), machines: BTreeMap::new() }
}
