//! Story tests: each plays an incident from a script and compares the history that pitlane writes, word for word.
//!
//! A story is two files in the folder of its feature: the script `NAME.story`, and the expected `NAME.history`.
//! `PITLANE_BLESS=1` rewrites the histories; review the diff as you would an incident report. `PITLANE_STORE=sqlite` or
//! `PITLANE_STORE=postgres` uses a real store and must give the same histories. `STORY=TEXT` runs only the stories
//! whose name contains the text; commas separate several texts. `PITLANE_FACTS=1` prints the facts that `expect` lines
//! can refer to. Without `STORY`, an unoptimised build plays only a sample.

mod changed_lines;
mod claim_forms;
mod sample;

use std::cmp::Reverse;
use std::fs;
use std::path::Path;
use std::sync::Mutex;
use std::time::Instant;

use pitlane_stories::harness::play_story;
use pitlane_stories::harness::{PlayedStory, play_story_with_views};
use pitlane_stories::script::parse_story_script;
use pitlane_stories::{StoryFiles, check_in_parallel, list_stories, story_store};

use self::changed_lines::ChangedLines;

#[test]
fn every_story_has_its_expected_history() {
    let only = std::env::var("STORY").unwrap_or_default();
    let _database = story_store::database_if_selected();
    let mut selected = selected_stories(&only);
    if only.is_empty() && sample::is_build_unoptimized() {
        selected = sample::take_sample(selected);
    }
    // A long story that starts last would leave the other cores idle.
    selected.sort_by_cached_key(|story| Reverse(recorded_minutes(story)));
    let changed_lines = Mutex::default();
    let failures = check_in_parallel(&selected, |story| history_diff(story, &changed_lines));
    assert!(
        failures.is_empty(),
        "{} of {} stories are told differently:\n{}{}",
        failures.len(),
        selected.len(),
        changed_lines.into_inner().expect("no thread panics with it").render_summary(),
        failures.join("\n")
    );
}

/// The stories whose name contains one of the comma-separated parts, or all if there is no part. Each part must match.
fn selected_stories(only: &str) -> Vec<StoryFiles> {
    let parts: Vec<&str> = only.split(',').map(str::trim).filter(|part| !part.is_empty()).collect();
    let mut stories = list_stories();
    for part in &parts {
        assert!(stories.iter().any(|story| story.name.contains(part)), "no story's name contains {part}");
    }
    stories.retain(|story| parts.is_empty() || parts.iter().any(|part| story.name.contains(part)));
    stories
}

fn read_file(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|why| panic!("{}: {why}", path.display()))
}

/// The simulated time of the history's last entry. A history with dates, which only the longest stories have, and one
/// that is not yet recorded count as endless.
fn recorded_minutes(story: &StoryFiles) -> u64 {
    let history = fs::read_to_string(story.history_file()).unwrap_or_default();
    let minutes = history.lines().filter_map(|line| {
        let mut fields = line.split(':').map(|field| field.parse::<u64>().ok());
        Some(fields.next()?? * 60 + fields.next()??)
    });
    minutes.max().unwrap_or(u64::MAX)
}

/// The judge of the views takes longer than the story itself. So it sees only every fourth story, unless
/// `PITLANE_VIEWS` or `STORY` is set.
fn are_views_judged(name: &str) -> bool {
    let is_asked_for = ["PITLANE_VIEWS", "STORY"].iter().any(|variable| std::env::var_os(variable).is_some());
    is_asked_for || name.bytes().map(usize::from).sum::<usize>() % 4 == 0
}

/// Plays the story. Returns a failure message if it fails or its history differs from the expected one.
fn history_diff(story: &StoryFiles, changed_lines: &Mutex<ChangedLines>) -> Option<String> {
    let name = &story.name;
    let script = parse_story_script(&read_file(&story.script_file())).unwrap_or_else(|why| panic!("{name}: {why}"));
    let play = if are_views_judged(name) { play_story_with_views } else { play_story };
    let began = Instant::now();
    let PlayedStory { history, facts, failures, turns, simulated } = match play(&script) {
        Ok(played) => played,
        Err(why) => return Some(format!("{name}: {why}")),
    };
    let hours = simulated.as_secs_f64() / 3600.0;
    println!("{:7.3} s {turns:6} turns {hours:7.1} h  {name}", began.elapsed().as_secs_f64());
    if std::env::var_os("PITLANE_FACTS").is_some() {
        for fact in &facts {
            println!("{name}: {fact}");
        }
    }
    if !failures.is_empty() {
        return Some(format!("{name}: {}\n{history}", failures.join("\n")));
    }
    let file = story.history_file();
    if std::env::var_os("PITLANE_BLESS").is_some() {
        fs::write(&file, &history).expect("the history is writable");
        return None;
    }
    let recorded = read_file(&file);
    if recorded == history {
        return None;
    }
    changed_lines.lock().expect("no thread panics with it").add_history(&recorded, &history);
    let kept = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("test-logs/failed/histories");
    let actual_file = kept.join(name);
    fs::create_dir_all(&kept).and_then(|()| fs::write(&actual_file, &history)).expect("target is writable");
    Some(format!("{name}: diff {} {}", file.display(), actual_file.display()))
}
