//! Recovery: how each guest is restored when its node or storage has failed. pitlane plans and tracks the recovery.
//! Operators run its steps as printed commands, or approve that the script `pitlane-restore` runs them.

mod card;
mod execution;
mod execution_event;
mod execution_view;
mod failback;
mod finding;
mod history;
mod losses;
mod monthly_report;
mod outage;
mod outage_states;
mod power;
mod readiness;
mod recovery_info;
mod request;
mod restore_job;
mod restore_plan;
mod restore_progress;
mod restore_step;
mod rules;
mod stored_outage;
mod test_events;
mod test_ledger;
mod test_result;
mod test_rules;
mod test_schedule;
mod text;
mod vendor;
mod view;

pub use card::{FoundBackup, LastBackup, RecoverabilityCard, ReplicaState, ReplicaSummary, RestoreTime};
pub use execution::{GuestExecution, JobFailure, JobPurpose, JobRun, OutageExecution, ParkedConfig};
pub use execution_event::ExecutionEvent;
pub use execution_view::{
    AutomaticRecoveryStage, GuestExecutionView, RecoveryApproval, RecoveryApprovalView, RecoveryOffer,
};
pub use failback::{Failback, FailbackEvent, FailbackMigration};
pub use finding::{CardColour, CardCounts, FindingKind, RecoveryFinding, explain_red_count};
pub use history::{GuestHistory, KnownGuest};
pub use losses::{LostDisk, RecoveryLosses};
pub use monthly_report::{
    MonthlyRecoveryReport, MonthlyReportInputs, ReportMonth, ReportedGuest, ReportedOutage, ReportedTest,
    describe_test_result,
};
pub use outage::{GuestOutcome, GuestRestore, Outage, RestoreResult};
pub use outage_states::{NodeAvailability, OutageResponse};
pub use power::{
    PowerCall, PowerCallOutcome, PowerCallReport, PowerControl, PowerOffer, PowerOrder, PowerOrderState, PowerReading,
    format_power_command, power_state_name,
};
pub use readiness::{DataLoss, DataLossOutlook, ReadinessCounts, RecoveryOutlook};
pub use recovery_info::{BackupCopy, ClusterSetup, GuestRecoveryInfo, RecoveryCatalog};
pub use request::RecoveryRequest;
pub use restore_job::{
    NodeRestoreJobs, RestoreCall, RestoreCallAction, RestoreJob, RestoreJobState, RestoreJobStatus, RestoreRefusal,
};
pub use restore_plan::{DataState, RestoreMethod, RestorePlan, StartDoubt};
pub use restore_progress::RestoreProgress;
pub use restore_step::{BackupSearch, DiskEntry, MigrationMode, RestoreStep};
pub use rules::{DeclaredRate, RecoveryRules};
pub use test_events::{RestoreTestChange, RestoreTestEvent};
pub use test_ledger::{CopyMaker, CopyRemoval, Postponement, RestoreTestLedger, SpentTest, TestCopy, TestCopyPhase};
pub use test_result::{AutomaticTestDetails, PastRestoreTest, RestoreTest, RestoreTestResult};
pub use test_rules::RestoreTestRules;
pub use test_schedule::{NextRestoreTest, RestoreTestSchedule, RestoreTestStage, RunningRestoreTest, UntestableGuest};
pub use vendor::{VendorCase, VendorEntry};
pub use view::{
    GuestCard, GuestRestoreState, GuestRestoreView, NodeOffEvidence, RecoveryAction, RecoveryInstruction, RecoveryPlan,
    RecoveryQuery, RecoveryView, RestoreTestPlan, group_guests_by_finding,
};
