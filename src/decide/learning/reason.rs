//! Why a task failed, from its log. Its exit status is two words for everybody ("migration aborted"), and the line that
//! helps stands somewhere above.

use pitlane_model::observed::TaskLog;

use super::words::stamped;

/// A page has room for one sentence.
const CHARS_MAX: usize = 200;
/// Errors that only say that there was one: the line before them tells which.
const VAGUE: [&str; 2] = ["check log", "remote command failed with exit code"];

/// What tools print when they fail, in lower case.
const CAUSES: [&str; 14] = [
    "already exists",
    "no space",
    "out of space",
    "insufficient",
    "quota",
    "denied",
    "refused",
    "not found",
    "no such",
    "does not exist",
    "unable to",
    "cannot",
    "can't",
    "error",
];
/// A failed command's own output stands at most so many lines above the error that quotes the command.
const OUTPUT_LINES: usize = 6;

/// The last error that says something; `None`: the log has none.
pub fn reason(log: &TaskLog) -> Option<String> {
    let lines: Vec<&str> = log.lines.iter().map(|line| stamped(line).1.trim()).collect();
    let errors = lines.iter().enumerate().rev().filter_map(|(at, line)| Some((at, error(line)?)));
    let errors = errors.filter(|(_, text)| text.chars().any(char::is_alphanumeric));
    let specific = errors.clone().find(|(_, text)| !vague(text)).map(|(_, text)| text);
    let before = || {
        errors.clone().next_back().and_then(|(at, text)| {
            let above = at.checked_sub(1).and_then(|above| lines.get(above)).copied();
            above.filter(|line| complains(line)).or(Some(text))
        })
    };
    let text = specific.or_else(before).or_else(|| lines.iter().rev().find_map(|line| last_word(line)))?;
    let text = match without_command(text) {
        Some(short) => output_of_failed_command(&lines).map_or_else(|| clean(&short), clean),
        None => clean(text),
    };
    (!text.is_empty()).then_some(text)
}

/// `copying failed - command 'a | b' failed: exit code 255`: `copying failed - a command failed: exit code 255`. `None`: it
/// quotes no command.
fn without_command(text: &str) -> Option<String> {
    let (before, rest) = text.split_once("command '")?;
    let (_, how) = rest.rsplit_once("' failed: ")?;
    Some(format!("{before}a command failed: {how}"))
}

fn output_of_failed_command<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let at = lines.iter().position(|line| error(line).and_then(without_command).is_some())?;
    let above = lines[..at].iter().rev().take(OUTPUT_LINES).filter(|line| without_command(line).is_none());
    above.copied().find(|line| {
        let line = line.to_lowercase();
        CAUSES.iter().any(|words| line.contains(words))
    })
}

/// `ERROR: migration aborted (duration 00:00:01): no room`: `no room`.
fn error(line: &str) -> Option<&str> {
    let text = line.strip_prefix("ERROR: ")?;
    match text.strip_prefix("migration aborted (duration ") {
        Some(rest) => rest.split_once("): ").map(|(_, why)| why),
        None => Some(text).filter(|text| !text.starts_with("migration finished with problems")),
    }
}

fn vague(text: &str) -> bool {
    VAGUE.iter().any(|words| text.contains(words))
}

/// Of the other node (`[pve3] …`), or about a volume.
fn complains(line: &str) -> bool {
    line.starts_with('[') || line.starts_with("can't ") || line.contains("error") || line.contains("failed")
}

fn last_word(line: &str) -> Option<&str> {
    line.strip_prefix("TASK ERROR: ")
}

/// Without the place in Proxmox's own source, the other node's name, and what an error repeats of itself.
fn clean(text: &str) -> String {
    let text = text.strip_prefix("Problem found while scanning volumes - ").unwrap_or(text);
    let text = text.split(" at /usr/share/perl5/").next().unwrap_or(text);
    let text = match text.strip_prefix('[').and_then(|rest| rest.split_once("] ")) {
        Some((node, rest)) => format!("{} on {node}", rest.trim()),
        None => text.trim().to_owned(),
    };
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(CHARS_MAX).collect()
}
