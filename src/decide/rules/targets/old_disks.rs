//! Whether a migration would overwrite the disks that a guest has left on a node.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::ReplicationJob;

use super::obstacle::MigrationObstacle;

pub(crate) fn find_disabled_replication_to<'a>(
    node: &NodeName,
    jobs: impl IntoIterator<Item = &'a ReplicationJob>,
) -> Option<MigrationObstacle> {
    let job = &jobs.into_iter().find(|job| job.disabled && job.target.as_ref() == Some(node))?.job;
    Some(MigrationObstacle::new(
        format!(
            "a migration would run the disabled replication job {job} and overwrite the old disks there, which may hold \
             the only copy of data"
        ),
        format!("save what you need from the old disks on {node}; pvesr enable {job} then gives them up"),
    ))
}
