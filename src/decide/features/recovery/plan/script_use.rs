//! Whether the script `pitlane-restore` may be used, and what it reports of a job.

use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::recovery::{JobRun, NodeRestoreJobs, RestoreJobStatus};
use pitlane_model::seen::UnseenReason;

use crate::gate::ensure_orders_act;
use crate::view::{DecisionView, Reading};

pub(crate) const OBSERVE_ONLY: &str =
    "pitlane changes nothing in mode observe; set another mode, or paste the plan's commands";

/// Why pitlane only prints commands, if it does.
pub(crate) fn why_script_is_not_used(view: &DecisionView) -> Option<Message> {
    if !view.rules.recovery.has_restore_key {
        Some(message!(
            "pitlane has no key for pitlane-restore; set hand.restore_key ([pitlane init root@NODE --restore-key] \
             makes it), or paste the plan's commands"
        ))
    } else if ensure_orders_act(view.rules).is_err() {
        Some(OBSERVE_ONLY.into())
    } else {
        None
    }
}

/// This turn's reading of the node's jobs.
pub(crate) fn read_jobs_of<'a>(node: &NodeName, view: &DecisionView<'a>) -> Result<&'a NodeRestoreJobs, UnseenReason> {
    view.seen.restore_jobs.get(node).ok_or(UnseenReason::NotAsked)?.fresh_value(view.now, view.rules.limits.fresh_for.0)
}

pub(crate) fn reported_status<'a>(run: &JobRun, view: &DecisionView<'a>) -> Option<&'a RestoreJobStatus> {
    read_jobs_of(&run.current.node, view).if_known("the job has not ended")?.jobs.get(&run.current.id)
}
