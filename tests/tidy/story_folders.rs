//! Keeps the stories easy to find: by their name alone, and in the folder of their feature.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use pitlane_stories::story_folders;

const MAX_ENTRIES: usize = 150;

/// `STORY=` and the reports of failures know a story only by its name.
#[test]
fn no_two_stories_share_a_name() {
    let stories = story_folders();
    let mut by_name = BTreeMap::new();
    for story in &stories {
        let earlier = by_name.insert(story.file_name(), story);
        assert_eq!(earlier, None, "rename {}", story.display());
    }
}

#[test]
fn stories_are_grouped_in_small_folders() {
    let stories = story_folders();
    let groups: BTreeSet<&Path> = stories.iter().filter_map(|story| story.parent()).collect();
    for group in groups {
        assert!(!group.ends_with("tests/stories"), "move each story in tests/stories into the folder of its feature");

        let entries = fs::read_dir(group).expect("a folder of stories is readable").count();
        assert!(entries <= MAX_ENTRIES, "{} has {entries} entries; split it as src does", group.display());
    }
}
