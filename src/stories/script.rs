//! Parses a story's script. It has one command per line: first the setup, then the timed events.
//!
//! - `nodes 3`: pve1 to pve3 with 128 GiB each; also `nodes 3 gib 32`.
//! - `ceph 2`: two OSDs per host. pitlane reaches them through the helper, unless `ceph client` follows.
//! - `vm 101 on pve2 gib 8 ha`, or `ct` or `stopped` instead of `vm`. Further properties are `cpus N`, `device X`,
//!   `cdrom X`, `disk N` (local, in GiB), `lock X`, `template` and `deaf`.
//! - `mode act`; also `observe` and `approve`. `mode approve for psu` sets it for one policy.
//! - `at 10m alarm pve2 FAN3`: an alarm starts to fire.
//! - `after handed-over 5m …`: an event that long after the phase was first entered.
//! - `until closed`; also `until 2h`, and `until cluster-stopped` for a phase of the cluster's stop.
//! - `expect guest 101 runs on pve2`: a claim, see [`crate::claims`].

use std::time::Duration;

use pitlane_model::time::Period;

use crate::claims::{StoryClaim, parse_claim};
use crate::cluster_stop::PHASE_PREFIX;

#[derive(Clone, Debug, Default)]
pub struct StoryScript {
    /// The lines that set up the cluster and the rules, split into words.
    pub setup_lines: Vec<Vec<String>>,
    pub events: Vec<ScriptEvent>,
    pub until: StoryEnd,
    pub claims: Vec<StoryClaim>,
}

#[derive(Clone, Debug)]
pub struct ScriptEvent {
    pub when: EventTime,
    pub words: Vec<String>,
}

#[derive(Clone, Debug)]
pub enum EventTime {
    /// This long after the story's start.
    At(Duration),
    /// This long after the named phase was first entered.
    After(String, Duration),
}

#[derive(Clone, Debug, Default)]
pub enum StoryEnd {
    #[default]
    Closed,
    At(Duration),
    /// When the named phase is first entered.
    Phase(String),
}

/// Parses a script; `#` starts a comment.
pub fn parse_story_script(text: &str) -> Result<StoryScript, String> {
    let mut script = StoryScript::default();
    for (number, line) in text.lines().enumerate() {
        let words = split_words(line.split('#').next().unwrap_or_default());
        let wrong = |why: &str| format!("script:{}: {why}: {line}", number + 1);
        match words.first().map(String::as_str) {
            None => {}
            Some("at") => {
                let when = EventTime::At(parse_duration(words.get(1)).ok_or_else(|| wrong("when?"))?);
                script.events.push(ScriptEvent { when, words: words[2..].to_vec() });
            }
            Some("after") => {
                let phase = words.get(1).ok_or_else(|| wrong("after what?"))?.clone();
                let when = EventTime::After(phase, parse_duration(words.get(2)).ok_or_else(|| wrong("when?"))?);
                script.events.push(ScriptEvent { when, words: words[3..].to_vec() });
            }
            Some("until") => {
                script.until = match words.get(1).map(String::as_str) {
                    Some("closed") => StoryEnd::Closed,
                    Some(phase) if phase.starts_with(PHASE_PREFIX) => StoryEnd::Phase(phase.to_owned()),
                    _ => StoryEnd::At(parse_duration(words.get(1)).ok_or_else(|| wrong("until when?"))?),
                };
            }
            Some("expect") => script.claims.push(parse_claim(line, &words[1..]).map_err(|why| wrong(&why))?),
            Some(_) => script.setup_lines.push(words),
        }
    }
    Ok(script)
}

fn parse_duration(word: Option<&String>) -> Option<Duration> {
    word?.parse::<Period>().ok().map(|period| period.0)
}

/// Splits a line at whitespace, keeping text in double quotes together.
fn split_words(line: &str) -> Vec<String> {
    let mut words = Vec::new();
    for (part, text) in line.split('"').enumerate() {
        if part % 2 == 1 {
            words.push(text.to_owned());
        } else {
            words.extend(text.split_whitespace().map(str::to_owned));
        }
    }
    words
}
