//! Files of the offline planner: an instance is read, a plan is written.
//!
//! Large instances are read by serde alone, which is fast and stops at the first mistake. Only when something is wrong is
//! the file read again, slowly, so that all mistakes come out at once, each with its line and column.

mod convert;
mod wire;
mod written;

use pitlane_planner::Instance;
use wire::InstanceFile;
pub use written::plan as plan_file;

use super::mistakes::{Mistakes, Place};
use super::reader::read;
use super::tree;

/// Told of one file, at most: whoever has made more of them sees the pattern.
const TOLD_MAX: usize = 40;

/// A tree with places takes forty times the memory of its text. Of a larger file the first mistake is told, in serde's words.
const SLOWLY_MAX: usize = 8 << 20;

/// Reads an instance.
///
/// # Errors
/// All that is wrong, with places.
pub fn instance(text: &str, name: &str) -> Result<Instance, Mistakes> {
    let mut mistakes = Mistakes::of(name);
    let wrong = match serde_json::from_str(text) {
        Err(error) => slowly(text, &error),
        Ok(file) => match convert::instance(&file) {
            Ok(instance) => return Ok(instance),
            Err(wrong) => {
                let small = text.len() <= SLOWLY_MAX;
                let root = small.then(|| tree::parse(text, &mut Mistakes::default())).flatten();
                let place = |path: &str| root.as_ref().map_or(Place::START, |root| root.at(path).place);
                wrong.iter().map(|one| (place(&one.path), format!("{}: {}", one.path, one.text))).collect()
            }
        },
    };
    let more = wrong.len().saturating_sub(TOLD_MAX);
    let last = wrong.iter().take(TOLD_MAX).map(|(place, _)| *place).max().unwrap_or(Place::START);
    wrong.into_iter().take(TOLD_MAX).for_each(|(place, text)| mistakes.add(place, text));
    if more > 0 {
        mistakes.add(last, format!("and {more} more of the kind"));
    }
    mistakes.or(None)
}

/// Everything that is wrong with a text that serde refused.
fn slowly(text: &str, error: &serde_json::Error) -> Vec<(Place, String)> {
    let place = Place { line: error.line().max(1), column: error.column().max(1) };
    if !matches!(error.classify(), serde_json::error::Category::Data) {
        let said = error.to_string();
        let said = said.split(" at line ").next().unwrap_or(&said);
        return vec![(place, format!("this is no JSON: {said}; write a pitlane-plan-instance/1 as JSON"))];
    }
    if text.len() > SLOWLY_MAX {
        return vec![(place, error.to_string())];
    }
    let mut all = Mistakes::default();
    read::<InstanceFile>(text, &mut all);
    // Configuration files have no nulls, instances do. And serde sees what the schema cannot say: pairs.
    let null = |text: &str| text.ends_with("found nothing") && NULLABLE.iter().any(|key| text.contains(key));
    let told = all.list().iter().filter(|one| !null(&one.text));
    let told: Vec<_> = told.map(|one| (one.place, one.text.clone())).collect();
    if told.is_empty() { vec![(place, error.to_string())] } else { told }
}

/// Where null may stand.
const NULLABLE: [&str; 5] = ["params.max_parallel", ".storages.", ".allowed", ".prefer", ".home"];

#[cfg(test)]
mod tests;
