//! How the kinds of job differ, and why.

use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub(crate) struct JobLimits {
    /// How long a node may be without an answer before the feature stops waiting quietly.
    pub(super) silence_max: Duration,
    /// The wait before an unlisted job is sent again.
    pub(super) resend_after: Duration,
    /// `None` if only time ends the attempts.
    pub(super) failed_calls_max: Option<u32>,
    /// Whether a job that its node has forgotten is sent again.
    pub(super) may_run_twice: bool,
}

impl JobLimits {
    /// A refresh installs nothing. It takes seconds, but may have to wait for Proxmox's own, and apt tries a silent mirror
    /// for minutes. The time counts from the last result of any node.
    pub(crate) const REFRESH: Self = Self::for_repeatable_job(Duration::from_secs(15 * 60));

    /// A check only reads. A node refuses it while an earlier run hangs, so it is not asked in every turn. After two
    /// minutes the round says why it has no result; the round's own time limit halts it.
    pub(crate) const OWN_CHECK: Self =
        Self { resend_after: Duration::from_secs(30), ..Self::for_repeatable_job(Duration::from_secs(120)) };

    /// A download installs nothing, and is requested and refused like a check. The node's script limits its time.
    pub(crate) const DOWNLOAD: Self = Self::OWN_CHECK;

    /// Guests are down, so operators are paged early and offered the printed commands instead.
    pub(crate) const RECOVERY: Self = Self::for_job_that_runs_once(Duration::from_secs(60));

    /// How long a planned test waits for its node's list of jobs. Its job is not sent yet, so giving up leaves nothing
    /// behind, and another node can take the test.
    pub(crate) const PLANNED_RESTORE_TEST: Self = Self::for_job_that_runs_once(Duration::from_secs(30));

    /// The time counts from the test's time limit, because until then its job may still make a copy.
    pub(crate) const RESTORE_TEST: Self = Self::for_job_that_runs_once(Duration::from_secs(600));

    /// The script removes only a copy that it has marked as its own. A copy that stays only takes room, so several
    /// attempts are made before operators are told.
    pub(crate) const COPY_REMOVAL: Self = Self::for_repeatable_job(Duration::from_secs(1800));

    /// The guests run, so a short outage of SSH need not end the operator's order.
    pub(crate) const FAILBACK: Self = Self::for_job_that_runs_once(Duration::from_secs(300));

    /// An upgrade, a script or a reboot. It may take the node down, so the round says how long that may last. Its calls are
    /// steps of a case, whose pauses grow after each failure: eight take about ten minutes.
    pub(crate) const fn for_node_work(back_within: Duration) -> Self {
        Self { failed_calls_max: Some(8), ..Self::for_job_that_runs_once(back_within) }
    }

    /// A node lists a job as soon as it has accepted it, so the next turn may repeat the call.
    const fn for_job_that_runs_once(silence_max: Duration) -> Self {
        Self { silence_max, resend_after: Duration::ZERO, failed_calls_max: None, may_run_twice: false }
    }

    const fn for_repeatable_job(silence_max: Duration) -> Self {
        Self { may_run_twice: true, ..Self::for_job_that_runs_once(silence_max) }
    }
}
