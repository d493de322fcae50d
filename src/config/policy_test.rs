//! Test files of policies: alerts as labels and times, and the decision that is expected of them.
//!
//! Only the format is read here; the answers come from the same pure code that decides in service.

use std::collections::BTreeMap;

use pitlane_model::ids::{NodeName, PolicyName};
use pitlane_model::rules::Response;
use pitlane_model::time::Period;
use schemars::JsonSchema;
use serde::Deserialize;

use super::calendar_test::each_expects;
use super::mapping::MappingSettings;
use super::mistakes::Mistakes;
use super::reader::read;
use super::section::Section;
use super::wall::Wall;

/// `NAME.test.yaml` beside `NAME.yaml`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "pitlane policy test")]
pub struct PolicyTests {
    /// The policy that is tested. All policies of its directory are in force, as in service.
    pub policy: PolicyName,
    /// The cluster's members.
    #[schemars(length(min = 1))]
    pub members: Vec<NodeName>,
    #[serde(default)]
    pub mapping: MappingSettings,
    #[schemars(length(min = 1))]
    pub tests: Vec<PolicyCase>,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PolicyCase {
    pub name: String,
    #[schemars(length(min = 1))]
    pub alerts: Vec<ToldAlert>,
    /// What the clocks show when the test begins, in the zone of the policy's calendar, or UTC if it has none;
    /// `2026-01-01 00:00` UTC if not given.
    pub begins: Option<Wall>,
    /// When the decision is asked for, counted as `from` is.
    pub at: Period,
    pub expect: Expected,
}

/// One label set and when it fired.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ToldAlert {
    pub labels: BTreeMap<String, String>,
    #[schemars(length(min = 1))]
    pub fires: Vec<Firing>,
}

/// From when to when, counted from the test's beginning; without `to` it fires still.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Firing {
    pub from: Period,
    pub to: Option<Period>,
}

/// What is given is compared, what is left out is not.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Expected {
    pub node: Option<NodeName>,
    pub class: Option<String>,
    pub component: Option<String>,
    /// What the policy answers with: drain, in_place, page or record.
    pub action: Option<Response>,
    /// Believed, so that the case goes on.
    pub confirmed: Option<bool>,
    /// No fault comes of any of the alerts.
    pub unplaced: Option<bool>,
    /// Whether the policy's calendar lets work begin at that time; a policy without one always does.
    pub window: Option<ExpectedWindow>,
    /// When it would begin, where the window is closed.
    pub opens: Option<Wall>,
    /// Words that the reason contains.
    pub why: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ExpectedWindow {
    Open,
    Closed,
}

/// Reads one test file.
pub fn parse(text: &str, mistakes: &mut Mistakes) -> Option<PolicyTests> {
    let before = mistakes.list().len();
    let document = read::<PolicyTests>(text, mistakes)?;
    let file = &mut Section::of(&document, mistakes);
    each_expects(file, "{confirmed: true}");
    for i in 0..file.list("tests").len() {
        for j in 0..file.list(&format!("tests.{i}.alerts")).len() {
            let fires = format!("tests.{i}.alerts.{j}.fires");
            for k in 0..file.list(&fires).len() {
                let period = |key: &str| file.get::<Period>(&format!("{fires}.{k}.{key}"));
                if let (Some(from), Some(to)) = (period("from"), period("to"))
                    && to <= from
                {
                    let text = format!("it ends before it begins; write more than {from}");
                    file.wrong(&format!("{fires}.{k}.to"), text);
                }
            }
        }
    }
    document.value(mistakes).filter(|_| mistakes.list().len() == before)
}
