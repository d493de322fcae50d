//! Reads the descriptions of backups, one at a time, as a part of the recovery catalog's renewal. A new backup is thus
//! stored together with its description, and its guest's status does not turn yellow in between.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use pitlane_decide::recovery::{self, DescriptionRead, DescriptionSource};
use pitlane_model::recovery::{BackupDescription, RecoveryCatalog};
use pitlane_model::rules::Rules;
use pitlane_model::seen::PortError;
use pitlane_model::turn_snapshot::TurnSnapshot;
use tokio::time::Instant;

use super::Ports;
use super::recovery::run_on_blocking_thread;
use super::restore_jobs::missing_key;

/// Renewals are at least 50 s apart outside an outage, so this is at most two reads a second.
pub const DESCRIPTIONS_PER_RENEWAL_MAX: usize = 100;
/// No read begins after this time, because the renewal's other readings wait to be stored.
const READING_TIME_MAX: Duration = Duration::from_secs(25);

pub(super) struct DescribedCatalog {
    pub(super) catalog: RecoveryCatalog,
    /// How long it is until the next read is due; `None` if nothing is left to read.
    pub(super) next_due_in: Option<Duration>,
}

impl DescribedCatalog {
    fn unfinished(catalog: RecoveryCatalog) -> Self {
        Self { catalog, next_due_in: Some(Duration::ZERO) }
    }
}

/// Adds the descriptions that are due. `is_for_outage_only` postpones those of guests that are not down. When
/// `interruption` completes, the running read is dropped, and does not count as a failure.
pub(super) async fn add_backup_descriptions(
    mut catalog: RecoveryCatalog,
    ports: &Ports,
    snapshot: &Arc<TurnSnapshot>,
    rules: &Arc<Rules>,
    is_for_outage_only: bool,
    interruption: impl Future<Output = ()>,
) -> Result<DescribedCatalog, PortError> {
    let mut interruption = pin!(interruption);
    let now = snapshot.observed.at;
    let deadline = Instant::now() + READING_TIME_MAX;
    let mut reads_left = DESCRIPTIONS_PER_RENEWAL_MAX;
    loop {
        let snapshot = Arc::clone(snapshot);
        let rules = Arc::clone(rules);
        let (pruned, plan) = run_on_blocking_thread(move || {
            let plan = recovery::plan_description_reads(&mut catalog, &snapshot.state, &snapshot.observed, &rules);
            (catalog, plan)
        })
        .await?;
        catalog = pruned;
        let reads_left_before = reads_left;
        for read in &plan.reads {
            if reads_left == 0 || Instant::now() >= deadline || (!read.is_for_outage && is_for_outage_only) {
                return Ok(DescribedCatalog::unfinished(catalog));
            }
            // An earlier read may just have found that the whole storage fails.
            if read.time_until_due(&catalog.cluster.description_failures, now).is_zero() {
                let answer = tokio::select! {
                    biased;
                    () = &mut interruption => return Ok(DescribedCatalog::unfinished(catalog)),
                    answer = read_description(ports, read) => answer,
                };
                recovery::record_description(&mut catalog, read, answer, now);
                reads_left -= 1;
            }
        }
        if reads_left == reads_left_before {
            return Ok(DescribedCatalog { catalog, next_due_in: plan.next_due_in });
        }
    }
}

async fn read_description(ports: &Ports, read: &DescriptionRead) -> Result<BackupDescription, Vec<PortError>> {
    let mut errors = Vec::new();
    for source in &read.sources {
        let answer = match (source, &ports.restore) {
            (DescriptionSource::Api(node), _) => ports.pve.read_backup_description(node, read.kind, &read.volume).await,
            (DescriptionSource::Script(node), Some(script)) => {
                script.describe_backup(node, read.kind, &read.volume).await
            }
            (DescriptionSource::Script(_), None) => Err(missing_key()),
        };
        match answer {
            Ok(description) => return Ok(description),
            Err(error) => errors.push(error),
        }
        // A storage that hangs would hang the other nodes too.
        if matches!(errors.last(), Some(PortError::TooSlow(_))) {
            break;
        }
    }
    Err(errors)
}
