//! Story tests: each plays an incident from a script and compares the history that pitlane writes, word for word.
//!
//! Each folder here is one story, with a three-line `README.md`, a `script` and the expected `history`.
//! `PITLANE_BLESS=1` rewrites the histories; review the diff as you would an incident report. `PITLANE_STORE=sqlite` or
//! `PITLANE_STORE=postgres` uses a real store and must give the same histories. `STORY=TEXT` runs only the stories
//! whose name contains the text.

mod alarm_events;
mod backup_block;
mod backup_commands;
mod calendar_commands;
mod ceph_commands;
mod clock;
mod cluster_needs_commands;
mod crash;
pub mod crash_injection;
mod customers;
mod events;
mod expired_steps;
mod external_events;
mod giving_back;
mod guest_programs;
mod ha_commands;
mod hardware_events;
pub mod harness;
mod infrastructure_commands;
mod learning;
mod makespan;
mod notice_contents;
pub mod operator;
mod parallel_drains;
mod people;
mod placement_commands;
mod power;
mod real_shell;
mod recovery;
mod recovery_execution;
mod remarks;
mod restore_script;
mod restore_tests;
mod root_shell;
mod round_forecast;
mod rounds;
pub mod script;
pub mod setup;
mod status_page_fire;
mod status_page_history;
mod status_page_withdrawal;
pub mod story_store;
mod update_schedules;
mod watchdog;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

fn story_folders() -> Vec<PathBuf> {
    let here = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stories");
    let entries = fs::read_dir(&here).expect("the folder of stories is readable");
    let mut all: Vec<PathBuf> =
        entries.map(|entry| entry.expect("an entry is readable").path()).filter(|path| path.is_dir()).collect();
    all.sort();
    all
}

fn read_file(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|why| panic!("{}: {why}", path.display()))
}

/// Every story produces its expected history.
#[test]
fn stories() {
    let only = std::env::var("STORY").unwrap_or_default();
    let _database = story_store::database_if_selected();
    let selected: Vec<PathBuf> =
        story_folders().into_iter().filter(|folder| story_name(folder).contains(&only)).collect();
    assert!(!selected.is_empty(), "no story was told");
    let failures = check_in_parallel(&selected, |folder| history_diff(folder));
    assert!(
        failures.is_empty(),
        "{} of {} stories are told differently:\n{}",
        failures.len(),
        selected.len(),
        failures.join("\n")
    );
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

fn story_name(folder: &Path) -> String {
    folder.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// Plays the story. Returns a failure message if it fails or its history differs from the expected one.
fn history_diff(folder: &Path) -> Option<String> {
    let name = story_name(folder);
    assert_eq!(read_file(&folder.join("README.md")).trim_end().lines().count(), 3, "{name}: a README has three lines");
    let script =
        script::parse_story_script(&read_file(&folder.join("script"))).unwrap_or_else(|why| panic!("{name}: {why}"));
    let history = match harness::play_story(&script) {
        Ok(history) => history,
        Err(why) => return Some(format!("{name}: {why}")),
    };
    let file = folder.join("history");
    if std::env::var_os("PITLANE_BLESS").is_some() {
        fs::write(&file, &history).expect("the history is writable");
    } else if read_file(&file) != history {
        let actual_file = std::env::temp_dir().join(format!("{name}.history"));
        fs::write(&actual_file, &history).expect("the temporary folder is writable");
        return Some(format!("{name}: diff {} {}", file.display(), actual_file.display()));
    }
    None
}
