//! The types that are stored, served by the API or printed as whole JSON documents.

use serde_json::Value;

use crate::api::call_catalog::ExternalCall;
use crate::api::customers::CustomerLedgerRow;
use crate::api::recovery::{BackupOption, RestoreTestPlan};
use crate::api::rounds::ScheduleView;
use crate::api::views::{CaseListEntry, ClusterSummary, JournalLine, NodeSummary, OwedView, PartHistory};
use crate::impl_to_json;
use crate::journal::JournalEvent;
use crate::rules::Policy;
use crate::state::TurnDecision;
use crate::verdict::Verdict;

impl_to_json!(Value, usize);

/// Calls `$implement!` with every type that is both written and read as JSON. `pitlane-readers` has the readers.
#[macro_export]
macro_rules! with_json_documents {
    ($implement:ident) => {
        $implement!(
            // Types that the store keeps in database tables of their own.
            $crate::case::Case,
            $crate::alert::labels::Labels,
            $crate::rates::MeasuredMigration,
            $crate::journal::JournalEntry,
            $crate::notice::Notice,
            $crate::pause::OperatorPause,
            $crate::request::OperatorRequest,
            $crate::request::RequestReply,
            $crate::step::StepOutcome,
            $crate::step::WorkOrder,
            // Types that the store keeps as generic records, by kind and key.
            $crate::api::drill::OwedDrillTicket,
            $crate::api::drill::ReceivedDrillAlert,
            $crate::customers::AnswerHistory,
            $crate::customers::AnswerLink,
            $crate::recovery::CardCounts,
            $crate::patches::ClusterPatchState,
            $crate::recovery::ClusterSetup,
            $crate::attendance::Attendance,
            $crate::cluster_stop::ClusterStop,
            $crate::customers::CustomerLetter,
            $crate::recovery::GuestRecoveryInfo,
            $crate::recovery::GuestTakeover,
            $crate::guest_watch::GuestWatch,
            $crate::fan_watch::KnownFanSource,
            $crate::customers::LinkOpened,
            $crate::monitor::record::LogReadTimes,
            $crate::monitor::record::MonitorRecord,
            $crate::patches::NodePackages,
            $crate::status_page::ObservedDays,
            $crate::status_page::OperatorShift,
            $crate::recovery::Outage,
            $crate::need::PagedNeed,
            $crate::recovery::PastRestoreTest,
            $crate::status_page::maintenance::PublicMaintenance,
            $crate::access::ReportedAccessLoss,
            $crate::recovery::RestoreTest,
            $crate::recovery::RestoreTestLedger,
            $crate::rounds::Round,
            $crate::customers::RoundOwnerHints,
            $crate::rounds::schedule::ScheduleLedger,
            $crate::status_page::SentReminder,
            $crate::status_page::StatusPost,
            $crate::status_page::StatusWithdrawal,
            $crate::cluster_stop::StopOrder,
            $crate::recovery::VendorCase,
            $crate::webhook::WebhookAlert,
            // The static copy of the status page stores this type in its state file.
            $crate::status_page::StatusPageData,
            // Bodies of API requests.
            $crate::status_page::PostDraft,
            $crate::api::customers::RecordedAnswer,
            $crate::request::RequestKind,
            $crate::rules::rounds::RoundFile,
            $crate::status_page::ShiftDraft,
            $crate::status_page::WithdrawalDraft,
            // Bodies of API responses.
            $crate::api::cluster_stop::ClusterStopView,
            $crate::api::cluster_stop::StopPreview,
            $crate::api::conversation::ConversationView,
            $crate::api::conversation::StoredPhoto,
            $crate::api::drill::DrillRequest,
            $crate::api::drill::DrillResult,
            $crate::api::views::ActiveConfig,
            $crate::webhook::WebhookAlertList,
            $crate::report::CaseReport,
            $crate::report::CaseReportList,
            $crate::api::views::CaseView,
            $crate::api::customers::CustomerData,
            $crate::api::customers::CustomerLedger,
            $crate::customers::CustomerRoute,
            $crate::api::hardware::HardwareReport,
            $crate::api::customers::LetterPreview,
            $crate::api::recovery::MonthlyRecoveryReport,
            $crate::api::patches::PatchReport,
            $crate::api::views::RecordedTurn,
            $crate::api::recovery::RecoveryView,
            $crate::api::views::RequestReceipt,
            $crate::api::views::RequestStatus,
            $crate::report::RoundReport,
            $crate::api::rounds::RoundView,
            $crate::api::views::ServiceStatus,
            $crate::api::status_page::StatusPageView,
            $crate::api::views::UnreadableDeliveries,
            $crate::api::views::VerdictWithPlan,
        );
    };
}

with_json_documents!(impl_to_json);

// Items of lists in API responses.
impl_to_json!(CaseListEntry, ClusterSummary, JournalLine, NodeSummary, OwedView, PartHistory);
impl_to_json!(ScheduleView);

// Types that are only printed as JSON and never read back.
impl_to_json!(
    BackupOption,
    CustomerLedgerRow,
    ExternalCall,
    JournalEvent,
    Policy,
    RestoreTestPlan,
    TurnDecision,
    Verdict
);
