//! The format of calendar test files. A test gives a time, whether the calendar is open then, and when it next opens or
//! closes.

use pitlane_model::ids::CalendarName;
use schemars::JsonSchema;
use serde::Deserialize;

use super::mistakes::Mistakes;
use super::reader::parse_document;
use super::section::SectionChecker;
use super::wall_time::WallTime;

/// `NAME.calendar.test.yaml` beside `NAME.calendar.yaml`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "pitlane calendar test")]
pub struct CalendarTests {
    /// The calendar that is tested.
    pub calendar: CalendarName,
    #[schemars(length(min = 1))]
    pub tests: Vec<CalendarTestCase>,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CalendarCase")]
pub struct CalendarTestCase {
    pub name: String,
    /// What the clocks of the calendar's zone show.
    pub at: WallTime,
    pub expect: ExpectedOpening,
}

/// What is given is compared, what is left out is not.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ExpectedHour")]
pub struct ExpectedOpening {
    pub open: Option<bool>,
    /// When it opens next.
    pub opens: Option<WallTime>,
    /// When it closes, if it is open.
    pub closes: Option<WallTime>,
}

pub fn parse_calendar_tests(text: &str, mistakes: &mut Mistakes) -> Option<CalendarTests> {
    let before = mistakes.as_slice().len();
    let document = parse_document::<CalendarTests>(text, mistakes)?;
    report_tests_without_expectations(&mut SectionChecker::for_document(&document, mistakes), "{open: true}");
    document.deserialize_if_valid(mistakes).filter(|_| mistakes.as_slice().len() == before)
}

/// Reports every test without an expectation, because such a test cannot fail.
pub(crate) fn report_tests_without_expectations(checker: &mut SectionChecker, example: &str) {
    for i in 0..checker.get_list("tests").len() {
        let key = format!("tests.{i}.expect");
        if checker.has_valid_value(&key) && checker.child_keys(&key).is_empty() {
            checker.report_mistake(
                &key,
                format!("this test expects nothing and cannot fail; write for example {example}"),
            );
        }
    }
}
