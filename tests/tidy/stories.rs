//! Keeps the stories easy to find and to read: by their name alone, in the folder of their feature, and with their claim.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use pitlane_stories::list_stories;

use super::{read_file, repo_root};

/// The stories and subfolders of one folder.
const MAX_ENTRIES: usize = 150;

/// `STORY=` and the reports of failures know a story only by its name.
#[test]
fn no_two_stories_share_a_name() {
    let mut by_name = BTreeMap::new();
    for story in list_stories() {
        let earlier = by_name.insert(story.name.clone(), story.script_file());
        assert_eq!(earlier, None, "rename {}", story.script_file().display());
    }
}

#[test]
fn stories_are_grouped_in_small_folders() {
    let groups = BTreeSet::from_iter(list_stories().into_iter().map(|story| story.folder));
    for group in groups {
        assert!(!group.ends_with("tests/stories"), "move each story in tests/stories into the folder of its feature");

        let entries = fs::read_dir(&group).expect("a folder of stories is readable");
        let names: BTreeSet<_> = entries.map(|entry| entry.expect("an entry").path().with_extension("")).collect();
        assert!(names.len() <= MAX_ENTRIES, "{} has {} entries; split it as src does", group.display(), names.len());
    }
}

#[test]
fn every_story_states_its_claim() {
    for story in list_stories() {
        let name = &story.name;
        let script = read_file(&story.script_file());
        let comment_count = script.lines().take_while(|line| line.starts_with("# ")).count();
        assert_eq!(comment_count, 3, "{name}: a story begins with three lines of comment and an empty line");

        let has_claim = script.lines().any(|line| line.starts_with("expect "));
        assert!(has_claim, "{name} needs an `expect` line, see src/stories/README.md");
    }
}

/// Operators must be able to look up every check, and each must have a story that tests it.
#[test]
fn every_check_is_in_the_reference_and_has_a_story() {
    let source = read_file(&repo_root().join("src/model/verdict.rs"));
    let (_, names) = source.split_once("impl fmt::Display for CheckName").expect("checks have names");
    let names: BTreeSet<&str> = names.split("=> \"").skip(1).filter_map(|rest| rest.split('"').next()).collect();

    let reference = read_file(&repo_root().join("docs/reference/preflight-checks.md"));
    let documented = reference.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next()).collect();
    assert_eq!(names, documented, "the checks, and those in docs/reference/preflight-checks.md");

    let scripts: String = list_stories().iter().map(|story| read_file(&story.script_file())).collect();
    let tested =
        scripts.lines().filter_map(|line| line.strip_prefix("# Tests the check ")?.strip_suffix('.')).collect();
    assert_eq!(names, tested, "the checks, and those that a story names with \"# Tests the check NAME.\"");
}
