//! Plays stories: runs the real loop against the simulated cluster, as a script says. Only tests and benchmarks use
//! this crate. It is apart from them so that it is optimised, and so that a story runs without building the program.

mod alarm_events;
mod backup_commands;
mod calendar_commands;
mod ceph_commands;
pub mod claims;
mod clock;
mod cluster_needs_commands;
mod cluster_stop;
pub mod crash_injection;
mod crash_points;
mod crashing_store;
mod customers;
pub mod events;
mod external_events;
mod guest_change_commands;
mod guest_life_commands;
mod guest_programs;
mod ha_commands;
mod hardware_events;
pub mod harness;
mod history;
mod infrastructure_commands;
pub mod listed_volumes;
mod node_change_commands;
mod notice_contents;
mod old_page;
pub mod operator;
mod people;
mod placement_commands;
pub mod postgres;
mod power;
mod recovery;
mod recovery_execution;
mod remarks;
mod restore_script;
mod restore_tests;
mod root_shell;
mod rounds;
mod safety_facts;
pub mod script;
pub mod setup;
pub mod shortcut_judge;
mod stop_trouble_commands;
mod store_snapshot;
pub mod story_store;
mod unreported_guests;
mod update_schedules;
mod ups;
pub mod views;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

fn repo_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this crate is in src/stories")
}

/// The two files of a story, `NAME.story` and `NAME.history`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StoryFiles {
    pub name: String,
    pub folder: PathBuf,
}

impl StoryFiles {
    pub fn script_file(&self) -> PathBuf {
        self.folder.join(format!("{}.story", self.name))
    }

    pub fn history_file(&self) -> PathBuf {
        self.folder.join(format!("{}.history", self.name))
    }
}

/// All stories, sorted by name, whatever their feature. Panics if there is none.
pub fn list_stories() -> Vec<StoryFiles> {
    let mut stories = BTreeSet::new();
    collect_stories(&repo_root().join("tests/stories"), &mut stories);
    assert!(!stories.is_empty(), "there are no stories");
    Vec::from_iter(stories)
}

/// A history alone also marks a story, so that one which has lost its script fails instead of being skipped.
fn collect_stories(folder: &Path, stories: &mut BTreeSet<StoryFiles>) {
    for entry in fs::read_dir(folder).expect("a folder of stories is readable") {
        let path = entry.expect("an entry is readable").path();
        if path.is_dir() {
            collect_stories(&path, stories);
        } else if path.extension().is_some_and(|extension| extension == "story" || extension == "history") {
            let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            stories.insert(StoryFiles { name, folder: folder.to_owned() });
        }
    }
}

/// Runs the check on all items in parallel and collects the failure messages. It uses one thread per core, or two if
/// the stories wait for a database.
pub fn check_in_parallel<T: Sync>(all: &[T], what: impl Fn(&T) -> Option<String> + Sync) -> Vec<String> {
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let threads = if story_store::database_if_selected().is_some() { cores * 2 } else { cores };
    let next = AtomicUsize::new(0);
    let failures = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                while let Some(one) = all.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let found = what(one);
                    failures.lock().expect("no thread panics with the list in hand").extend(found);
                }
            });
        }
    });
    failures.into_inner().expect("no thread panics with the list in hand")
}
