//! The types of the model that are read as whole JSON documents.

use pitlane_model::api::conversation::ConversationView;
use pitlane_model::api::demo::{DemoMails, DemoOutcome, DemoScenario};
use pitlane_model::api::rounds::{RoundView, ScheduleView};
use pitlane_model::api::sessions::{SessionSelector, SessionSummary};
use pitlane_model::api::views::{CaseListEntry, ClusterSummary, NodeSummary, OwedView, VerdictWithPlan};
use pitlane_model::status_page::StatusPost;
use serde_json::Value;

use crate::impl_from_json;

impl_from_json!(Value, usize);

pitlane_model::with_json_documents!(impl_from_json);

// Lists in API responses.
impl_from_json!(Vec<CaseListEntry>, Vec<ClusterSummary>, Vec<OwedView>, Vec<RoundView>, Vec<StatusPost>);
impl_from_json!(Vec<ConversationView>, Vec<NodeSummary>);
impl_from_json!(Vec<ScheduleView>, Vec<VerdictWithPlan>);

// The demo and sessions.
impl_from_json!(DemoScenario, DemoOutcome, DemoMails, SessionSelector, Vec<SessionSummary>);
