//! The format of policy test files: alerts with labels and times, and the expected decision.
//!
//! This module only parses them; the decisions come from the same pure code that the service runs.

use std::collections::BTreeMap;

use pitlane_model::ids::{NodeName, PolicyName};
use pitlane_model::rules::FaultResponse;
use pitlane_model::time::Period;
use schemars::JsonSchema;
use serde::Deserialize;

use super::calendar_test::report_tests_without_expectations;
use super::mapping::MappingSettings;
use super::mistakes::Mistakes;
use super::reader::parse_document;
use super::section::SectionChecker;
use super::wall_time::WallTime;

/// `NAME.test.yaml` beside `NAME.yaml`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "pitlane policy test")]
#[schemars(rename = "PolicyTests")]
pub struct PolicyTestFile {
    /// The policy that is tested. All policies of its directory are in force, as in service.
    pub policy: PolicyName,
    /// The cluster's members.
    #[schemars(length(min = 1))]
    pub members: Vec<NodeName>,
    #[serde(default)]
    pub mapping: MappingSettings,
    #[schemars(length(min = 1))]
    pub tests: Vec<PolicyTestCase>,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "PolicyCase")]
pub struct PolicyTestCase {
    pub name: String,
    #[schemars(length(min = 1))]
    pub alerts: Vec<TestAlert>,
    /// What the clocks show when the test begins, in the zone of the policy's calendar, or UTC if it has none;
    /// `2026-01-01 00:00` UTC if not given.
    pub begins: Option<WallTime>,
    /// When the decision is asked for, counted as `from` is.
    pub at: Period,
    pub expect: ExpectedDecision,
}

/// One label set and when it fired.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ToldAlert")]
pub struct TestAlert {
    pub labels: BTreeMap<String, String>,
    #[schemars(length(min = 1))]
    pub fires: Vec<FiringInterval>,
}

/// From when to when, counted from the test's beginning; without `to` it fires still.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Firing")]
pub struct FiringInterval {
    pub from: Period,
    pub to: Option<Period>,
}

/// What is given is compared, what is left out is not.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Expected")]
pub struct ExpectedDecision {
    pub node: Option<NodeName>,
    pub class: Option<String>,
    pub component: Option<String>,
    /// What the policy answers with: drain, in_place, page or record.
    pub action: Option<FaultResponse>,
    /// Believed, so that the case goes on.
    pub confirmed: Option<bool>,
    /// No fault comes of any of the alerts.
    pub unplaced: Option<bool>,
    /// Whether the policy's calendar lets work begin at that time; a policy without one always does.
    pub window: Option<ExpectedWindow>,
    /// When it would begin, where the window is closed.
    pub opens: Option<WallTime>,
    /// Words that the reason contains.
    pub why: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ExpectedWindow {
    Open,
    Closed,
}

pub fn parse_policy_tests(text: &str, mistakes: &mut Mistakes) -> Option<PolicyTestFile> {
    let before = mistakes.as_slice().len();
    let document = parse_document::<PolicyTestFile>(text, mistakes)?;
    let file = &mut SectionChecker::for_document(&document, mistakes);
    report_tests_without_expectations(file, "{confirmed: true}");
    for i in 0..file.get_list("tests").len() {
        for j in 0..file.get_list(&format!("tests.{i}.alerts")).len() {
            let fires = format!("tests.{i}.alerts.{j}.fires");
            for k in 0..file.get_list(&fires).len() {
                let period = |key: &str| file.get::<Period>(&format!("{fires}.{k}.{key}"));
                if let (Some(from), Some(to)) = (period("from"), period("to"))
                    && to <= from
                {
                    let text = format!("it ends before it begins; write more than {from}");
                    file.report_mistake(&format!("{fires}.{k}.to"), text);
                }
            }
        }
    }
    document.deserialize_if_valid(mistakes).filter(|_| mistakes.as_slice().len() == before)
}
