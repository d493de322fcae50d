//! The stories that an unoptimised build plays, because all of them would take too long.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::Path;

use pitlane_stories::StoryFiles;

use super::recorded_minutes;

const STORIES_APART: usize = 20;
/// A story's cost follows its simulated time.
const MINUTES_MAX: u64 = 180;
/// From the alert to the node's return.
const WHOLE_REPAIR: &str = "fan-repair-sends-three-notifications";

/// Cargo tells a test no profile, and some optimised ones have debug assertions.
pub(crate) fn is_build_unoptimized() -> bool {
    let program = std::env::current_exe().expect("the test knows its own file");
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().expect("it is in cargo's target folder");
    program.strip_prefix(target).is_ok_and(|below| below.starts_with("debug"))
}

/// Takes the first short story of each folder, and every twentieth after it.
pub(crate) fn take_sample(all: Vec<StoryFiles>) -> Vec<StoryFiles> {
    let mut by_feature: BTreeMap<&Path, Vec<&StoryFiles>> = BTreeMap::new();
    let (whole_repair, others): (Vec<&StoryFiles>, Vec<&StoryFiles>) =
        all.iter().partition(|story| story.name == WHOLE_REPAIR);
    assert_eq!(whole_repair.len(), 1, "there is no story {WHOLE_REPAIR}");

    for story in others.into_iter().filter(|story| recorded_minutes(story) <= MINUTES_MAX) {
        by_feature.entry(&story.folder).or_default().push(story);
    }
    let sampled = by_feature.into_values().flat_map(|stories| stories.into_iter().step_by(STORIES_APART));
    let sample: Vec<StoryFiles> = sampled.chain(whole_repair).cloned().collect();

    // The test harness would hide `eprintln!`.
    let count = format!("{} of {} stories", sample.len(), all.len());
    writeln!(std::io::stderr(), "Playing {count}. For all: cargo test --profile sim --test stories")
        .expect("the error output is open");
    sample
}
