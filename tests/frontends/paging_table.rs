//! Generates the manual's table of everything that pages from the comments of [`PageCause`]. `PITLANE_BLESS=1` rewrites
//! it.

use std::fs;
use std::path::Path;

use pitlane_config::schema_of;
use pitlane_model::need::PageCause;

use super::generated_pages::assert_page_is_current;

const PAGE: &str = "docs/integrations/notifications.md";
const HEADER: &str = "| you are paged when | the problem ends when |\n|---|---|\n";

#[test]
fn the_manual_lists_every_cause_of_a_page() {
    let schema = serde_json::json!(schema_of::<PageCause>());
    let causes = schema["oneOf"].as_array().expect("one schema for each cause");
    let rows = causes.iter().map(|cause| {
        let comment = cause["description"].as_str().unwrap_or_else(|| panic!("{cause} has no comment"));
        let (when, end) = comment.split_once("\n\n").unwrap_or_else(|| panic!("{cause} does not say what ends it"));
        format!("| {} | {} |\n", when.replace('\n', " "), end.replace('\n', " "))
    });
    let table: String = rows.collect();

    let published = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(PAGE)).expect("the page");
    let (before, rest) = published.split_once(HEADER).expect("the table's header");
    let after: String = rest.split_inclusive('\n').skip_while(|line| line.starts_with('|')).collect();
    assert_page_is_current(PAGE, &format!("{before}{HEADER}{table}{after}"));
}
