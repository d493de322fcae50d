//! Extracts from a task's log why it failed. The exit status is generic ("migration aborted"), and the useful line is
//! further up.

use pitlane_model::observed::TaskLog;

use super::log_values::split_timestamp_secs_and_rest;

/// The maximum length of a failure reason. A paging notice has room for one sentence.
const REASON_CHARS_MAX: usize = 200;
/// Errors that only say that something failed. The line before them gives the cause.
const VAGUE_ERRORS: [&str; 2] = ["check log", "remote command failed with exit code"];

/// Phrases that tools print when they fail, in lower case.
const FAILURE_PHRASES: [&str; 14] = [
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
/// An error may quote a failed command. This many lines above the error are searched for the command's own output.
const OUTPUT_LINES: usize = 6;

/// The last specific error in the log, if there is one.
pub fn parse_failure_reason(log: &TaskLog) -> Option<String> {
    let lines: Vec<&str> = log.lines.iter().map(|line| split_timestamp_secs_and_rest(line).1.trim()).collect();
    let error = find_most_specific_error(&lines)?;

    let reason = match shorten_quoted_command(error) {
        Some(short) => clean_error_text(output_of_failed_command(&lines).unwrap_or(short.as_str())),
        None => clean_error_text(error),
    };
    (!reason.is_empty()).then_some(reason)
}

fn find_most_specific_error<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let mut first_vague = None;
    for (at, &line) in lines.iter().enumerate().rev() {
        let Some(text) = error_text(line) else { continue };
        if !text.chars().any(char::is_alphanumeric) {
            continue;
        }
        if !is_vague_error(text) {
            return Some(text);
        }
        first_vague = Some((at, text));
    }

    // A log without an error line has only the task's exit status.
    let Some((at, vague)) = first_vague else {
        return lines.iter().rev().copied().find_map(task_error_text);
    };

    match lines[..at].last() {
        Some(&above) if looks_like_error(above) => Some(above),
        _ => Some(vague),
    }
}

/// Shortens `copying failed - command 'a | b' failed: exit code 255` to `copying failed - a command failed: exit code
/// 255`. `None` if the text quotes no command.
fn shorten_quoted_command(text: &str) -> Option<String> {
    let (before, rest) = text.split_once("command '")?;
    let (_, how) = rest.rsplit_once("' failed: ")?;
    Some(format!("{before}a command failed: {how}"))
}

fn output_of_failed_command<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let at = lines.iter().position(|line| error_text(line).and_then(shorten_quoted_command).is_some())?;
    let above = lines[..at].iter().rev().take(OUTPUT_LINES).filter(|line| shorten_quoted_command(line).is_none());
    above.copied().find(|line| {
        let line = line.to_lowercase();
        FAILURE_PHRASES.iter().any(|phrase| line.contains(phrase))
    })
}

/// Extracts `no room` from `ERROR: migration aborted (duration 00:00:01): no room`.
fn error_text(line: &str) -> Option<&str> {
    let text = line.strip_prefix("ERROR: ")?;
    match text.strip_prefix("migration aborted (duration ") {
        Some(rest) => rest.split_once("): ").map(|(_, why)| why),
        None => Some(text).filter(|text| !text.starts_with("migration finished with problems")),
    }
}

fn is_vague_error(text: &str) -> bool {
    VAGUE_ERRORS.iter().any(|phrase| text.contains(phrase))
}

/// Whether the line comes from the other node (`[pve3] …`) or reports a failure, for example of a volume.
fn looks_like_error(line: &str) -> bool {
    line.starts_with('[') || line.starts_with("can't ") || line.contains("error") || line.contains("failed")
}

fn task_error_text(line: &str) -> Option<&str> {
    line.strip_prefix("TASK ERROR: ")
}

/// Removes Proxmox's source location and a redundant prefix, rewrites `[node] …` as `… on node`, and limits the length.
fn clean_error_text(text: &str) -> String {
    let text = text.strip_prefix("Problem found while scanning volumes - ").unwrap_or(text);
    let text = text.split(" at /usr/share/perl5/").next().unwrap_or(text);
    let text = match text.strip_prefix('[').and_then(|rest| rest.split_once("] ")) {
        Some((node, rest)) => format!("{} on {node}", rest.trim()),
        None => text.trim().to_owned(),
    };
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(REASON_CHARS_MAX).collect()
}
