//! The file formats of the offline planner. Its input file is called an instance, and its output is a plan.
//!
//! An instance is first parsed by serde alone, which is fast but stops at the first mistake. Only after a mistake is it
//! parsed again, slowly, to report all mistakes with line and column.

mod convert;
mod plan_output;
mod wire;

use pitlane_planner::PlannerInstance;
pub use plan_output::plan_to_json;
use wire::InstanceFile;

use super::mistakes::{Mistake, Mistakes, SourcePosition};
use super::reader::parse_document;
use super::yaml_tree;

/// The most mistakes reported for one file; that is enough to show a pattern.
const MAX_REPORTED_MISTAKES: usize = 40;

/// The size limit, in bytes, for parsing a file a second time to locate all its mistakes. That parse needs forty times
/// the file's size in memory. For a larger file only serde's first error is reported.
const REPARSE_BYTES_MAX: usize = 8 << 20;

/// # Errors
/// All mistakes in the instance, with their positions.
pub fn parse_planner_instance(text: &str, file_name: &str) -> Result<PlannerInstance, Mistakes> {
    let mut mistakes = Mistakes::for_file(file_name);
    let wrong = match serde_json::from_str(text) {
        Err(error) => find_all_mistakes(text, &error),
        Ok(file) => match convert::convert_instance(&file) {
            Ok(instance) => return Ok(instance),
            Err(wrong) => {
                let small = text.len() <= REPARSE_BYTES_MAX;
                let root = small.then(|| yaml_tree::parse_yaml(text, &mut Mistakes::default())).flatten();
                let place =
                    |path: &str| root.as_ref().map_or(SourcePosition::START, |root| root.nearest_node(path).place);
                wrong.iter().map(|one| (place(&one.path), format!("{}: {}", one.path, one.text))).collect()
            }
        },
    };
    let more = wrong.len().saturating_sub(MAX_REPORTED_MISTAKES);
    let last = wrong.iter().take(MAX_REPORTED_MISTAKES).map(|(place, _)| *place).max().unwrap_or(SourcePosition::START);
    wrong.into_iter().take(MAX_REPORTED_MISTAKES).for_each(|(place, text)| mistakes.add_mistake(place, text));
    if more > 0 {
        mistakes.add_mistake(last, format!("and {more} more of the kind"));
    }
    mistakes.into_result(None)
}

/// Finds all mistakes in a text that serde rejected, by parsing it a second time.
fn find_all_mistakes(text: &str, error: &serde_json::Error) -> Vec<(SourcePosition, String)> {
    let place = SourcePosition { line: error.line().max(1), column: error.column().max(1) };
    if !matches!(error.classify(), serde_json::error::Category::Data) {
        let said = error.to_string();
        let said = said.split(" at line ").next().unwrap_or(&said);
        return vec![(place, format!("this is not JSON: {said}; write a pitlane-plan-instance/1 as JSON"))];
    }
    if text.len() > REPARSE_BYTES_MAX {
        return vec![(place, error.to_string())];
    }
    let mut all = Mistakes::default();
    parse_document::<InstanceFile>(text, &mut all);
    // The schema check rejects every null, but the planner's input allows null in some places, so drop those mistakes.
    // If no mistake remains, report serde's error. Only serde checks two-element lists such as a guest's disks, which
    // the schema cannot describe.
    let is_allowed_null =
        |mistake: &Mistake| mistake.is_null_value && NULLABLE_PATHS.iter().any(|path| mistake.key_path.contains(path));
    let mistakes_found = all.as_slice().iter().filter(|one| !is_allowed_null(one));
    let mistakes_found: Vec<_> = mistakes_found.map(|one| (one.place, one.text.clone())).collect();
    if mistakes_found.is_empty() { vec![(place, error.to_string())] } else { mistakes_found }
}

/// Fragments of the key paths at which null is allowed.
const NULLABLE_PATHS: [&str; 5] = ["params.max_parallel", ".storages.", ".allowed", ".prefer", ".home"];

#[cfg(test)]
mod tests;
