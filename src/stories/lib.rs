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

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

fn repo_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this crate is in src/stories")
}

/// The folders of all stories, sorted by the story's name, whatever its feature. Panics if there is none.
pub fn story_folders() -> Vec<PathBuf> {
    let mut stories = find_stories(&repo_root().join("tests/stories"));
    assert!(!stories.is_empty(), "there are no stories");

    stories.sort_by(|left, right| left.file_name().cmp(&right.file_name()));
    stories
}

/// A history alone also marks a story, so that one which has lost its script fails instead of being skipped.
fn find_stories(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("a folder of stories is readable");
    let paths = entries.map(|entry| entry.expect("an entry is readable").path());
    let mut stories: Vec<PathBuf> = paths.filter(|path| path.is_dir()).flat_map(|path| find_stories(&path)).collect();

    if folder.join("script").exists() || folder.join("history").exists() {
        stories.push(folder.to_owned());
    }
    stories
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
