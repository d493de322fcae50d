//! Recovery: how each guest is restored when its node or storage has failed. pitlane plans and tracks the recovery.
//! Operators run its steps as printed commands, or approve that the script `pitlane-restore` runs them.

mod backup_choice;
mod backup_description;
mod card;
pub mod config_patterns;
pub mod copy_guards;
mod execution;
mod execution_event;
mod failback;
mod failed_attempts;
mod finding;
mod guard_settings;
mod history;
mod losses;
mod outage;
mod outage_states;
mod outside_cause;
mod power;
mod promises;
mod recovery_info;
mod recovery_needs;
mod renumbered_disks;
mod request;
mod restore_job;
mod restore_plan;
mod restore_progress;
mod restore_step;
mod revision;
mod step_guard;
mod stored_outage;
mod takeover;
mod test_events;
mod test_ledger;
mod test_result;
mod vendor;
mod volume_fate;

pub use backup_choice::{
    AUTOMATIC_BACKUP_CHOICE, BackupRejection, BackupRejectionCause, BackupRejections, OperatorBackupChoice,
};
pub use backup_description::{BackupContent, BackupDescription, DescriptionFailure};
pub use card::{FoundBackup, LastBackup, RecoverabilityCard, ReplicaState, ReplicaSummary, RestoreTime};
pub use execution::{
    AutomaticRecoveryStage, BackupStorageWait, GuestExecution, JobFailure, JobPurpose, JobRun, OutageExecution,
    ParkedConfig, RecoveryApproval,
};
pub use execution_event::ExecutionEvent;
pub use failback::{Failback, FailbackEvent, FailbackMigration, FailbackOrder, FailbackRequests};
pub use failed_attempts::{FailedAttempt, FailedAttempts};
pub use finding::{CardColour, CardCounts, FindingKind, ReadinessCounts, RecoveryFinding, RedCause};
pub use guard_settings::{GuardSettings, MovableDisks, RECOVERY_SPACE_RESERVE};
pub use history::{GuestHistory, KnownGuest, VolumeOrigin};
pub use losses::{LostDisk, RecoveryLosses};
pub use outage::{GuestOutcome, GuestRestore, Outage, OutcomeMethod, RefutedEvidence, RestoreResult};
pub use outage_states::{NodeAvailability, OutageResponse};
pub use outside_cause::OutsideCause;
pub use power::{
    PowerCall, PowerCallOutcome, PowerCallReport, PowerOrder, PowerOrderState, PowerReading, format_power_command,
    power_state_name,
};
pub use recovery_info::{BackupCopy, ClusterSetup, GuestRecoveryInfo, RecoveryCatalog};
pub use recovery_needs::RecoveryNeeds;
pub use request::RecoveryRequest;
pub use restore_job::{
    NodeRestoreJobs, RestoreCallAction, RestoreJob, RestoreJobState, RestoreJobStatus, RestoreRefusal,
};
pub use restore_plan::{DataState, RestoreMethod, RestorePlan, StartDoubt};
pub use restore_progress::RestoreProgress;
pub use restore_step::{BackupSearch, DiskEntry, MigrationMode, RestoreStep};
pub use step_guard::StepGuard;
pub use takeover::{GuestTakeover, SignsOfLife};
pub use test_events::{RestoreTestChange, RestoreTestEvent};
pub use test_ledger::{CopyMaker, CopyRemoval, Postponement, RestoreTestLedger, SpentTest, TestCopy, TestCopyPhase};
pub use test_result::{AutomaticTestDetails, PastRestoreTest, RestoreTest, RestoreTestResult};
pub use vendor::{VendorCase, VendorEntry};
pub use volume_fate::{BackupMatch, VolumeFate};
