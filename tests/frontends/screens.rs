//! Keeps the manual's screens true. A screen is a `console` block whose first line is `# pitlane …`, followed by all that
//! the command prints in 100 columns. `PITLANE_BLESS=1` rewrites the screens that differ.

use std::fs;
use std::path::Path;
use std::sync::LazyLock;

use regex::Regex;

pub const SCREEN_COLUMNS: &str = "100";

/// Dates, times of day, durations, plan hashes, pitlane's version and the number of its checks.
static CHANGING_PARTS: LazyLock<Regex> = LazyLock::new(|| {
    let patterns = [
        // A move that HA makes between two polls has no duration.
        r" within (\d+[hms])+|, as it was",
        r"\d{4}-\d\d-\d\d",
        r"\d\d:\d\d(:\d\d)?",
        r"\b(\d+[dhms])+\b",
        // A line may be wrapped before the unit.
        r"\b\d+\s+(min|s)\b",
        r"\b[0-9a-f]{12}\b",
        r"pitlane \d+\.\d+\.\d+",
        r"\d+ pass, \d+ n/a",
    ];
    Regex::new(&patterns.join("|")).expect("a pattern")
});

/// `page` is a path from the top of the project.
#[track_caller]
pub fn assert_page_shows_screen(page: &str, command: &str, printed: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(page);
    let text = fs::read_to_string(&path).expect("the page");
    let prompt = format!("# {command}\n");
    let (before, rest) = text.split_once(&prompt).unwrap_or_else(|| panic!("{page} has no screen of `{command}`"));
    let (screen, after) = rest.split_once("```").expect("the end of the block");
    if list_stable_words(screen) == list_stable_words(printed) {
        return;
    }

    assert!(
        std::env::var_os("PITLANE_BLESS").is_some(),
        "{page} shows\n{screen}\nbut `{command}` prints\n{printed}\nPITLANE_BLESS=1 rewrites the page."
    );
    let indent = before.rsplit('\n').next().unwrap_or_default();
    let lines: String = printed.lines().map(|line| format!("{indent}{line}").trim_end().to_owned() + "\n").collect();
    fs::write(&path, format!("{before}{prompt}{lines}{indent}```{after}")).expect("writable");
}

/// The words of a screen without what changes from run to run. That includes the order in which guests arrive.
fn list_stable_words(screen: &str) -> Vec<String> {
    let masked = CHANGING_PARTS.replace_all(screen, "…");
    let mut lines: Vec<&str> = masked.lines().map(str::trim).collect();
    let is_progress = |line: &str| line.starts_with("…  ");
    lines.chunk_by_mut(|line, next| is_progress(line) && is_progress(next)).for_each(<[&str]>::sort_unstable);

    lines.iter().flat_map(|line| line.split_whitespace()).map(str::to_owned).collect()
}

#[test]
fn screens_may_differ_only_in_times_and_in_the_order_of_progress() {
    let words = list_stable_words;
    let screen = "10:00:01  301 is back within 5s.\n10:00:02  302 is back.\nDone.";
    assert_eq!(words(screen), words("11:30:00  302 is back.\n11:30:09  301 is back within 1m4s.\nDone."));
    assert_eq!(words("It took 13 s;\n  none failed."), words("It took 9\n  s; none failed."));
    assert_ne!(words(screen), words("10:00:01  301 is back within 5s.\nDone."));
    assert_ne!(words(screen), words(&screen.replace("302", "303")));
}
