//! Test files of calendars: a time, and whether it is open then, and until or from when. Only the format is read here.

use pitlane_model::ids::CalendarName;
use schemars::JsonSchema;
use serde::Deserialize;

use super::mistakes::Mistakes;
use super::reader::read;
use super::section::Section;
use super::wall::Wall;

/// `NAME.calendar.test.yaml` beside `NAME.calendar.yaml`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "pitlane calendar test")]
pub struct CalendarTests {
    /// The calendar that is tested.
    pub calendar: CalendarName,
    #[schemars(length(min = 1))]
    pub tests: Vec<CalendarCase>,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CalendarCase {
    pub name: String,
    /// What the clocks of the calendar's zone show.
    pub at: Wall,
    pub expect: ExpectedHour,
}

/// What is given is compared, what is left out is not.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ExpectedHour {
    pub open: Option<bool>,
    /// When it opens next.
    pub opens: Option<Wall>,
    /// When it closes, if it is open.
    pub closes: Option<Wall>,
}

/// Reads one test file.
pub fn parse(text: &str, mistakes: &mut Mistakes) -> Option<CalendarTests> {
    let before = mistakes.list().len();
    let document = read::<CalendarTests>(text, mistakes)?;
    each_expects(&mut Section::of(&document, mistakes), "{open: true}");
    document.value(mistakes).filter(|_| mistakes.list().len() == before)
}

/// A test that expects nothing cannot fail.
pub fn each_expects(file: &mut Section, example: &str) {
    for i in 0..file.list("tests").len() {
        let key = format!("tests.{i}.expect");
        if file.has(&key) && file.keys(&key).is_empty() {
            file.wrong(
                &key,
                format!("this test expects nothing and cannot fail; write for example {example}"),
            );
        }
    }
}
