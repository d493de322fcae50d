//! Parses an `expect` line.

use std::time::Duration;

use pitlane_model::time::Period;

use super::facts::{FactKind, FactPattern};
use super::{Moment, StoryClaim, TimeLimit};

/// `words` are those that follow `expect` in `line`.
pub(crate) fn parse_claim(line: &str, words: &[String]) -> Result<StoryClaim, String> {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let line = line.trim().to_owned();
    if let Some((pattern, count)) = parse_final_state(&words) {
        return Ok(StoryClaim { line, pattern, count, limits: Vec::new() });
    }
    let mut clauses = words.chunk_by(|_, next| !matches!(*next, "before" | "after" | "within"));
    let (occurrence, count) = split_off_count(clauses.next().ok_or("expect what?")?);
    let pattern = parse_occurrence(occurrence)?;
    let limits = clauses.map(parse_time_limit).collect::<Result<_, _>>()?;
    Ok(StoryClaim { line, pattern, count, limits })
}

fn parse_final_state(words: &[&str]) -> Option<(FactPattern, Option<usize>)> {
    let exists = |kind, fields: &[(&str, &str)]| Some((FactPattern::new(kind, fields), None));
    match *words {
        ["guest", id, "runs", "on", node] => {
            exists(FactKind::Guest, &[("guest", id), ("state", "running"), ("node", node)])
        }
        ["guest", id, "is", state, "on", node] => {
            exists(FactKind::Guest, &[("guest", id), ("state", state), ("node", node)])
        }
        ["guest", id, "has", count, unit @ ("gib" | "devices")] => {
            exists(FactKind::Guest, &[("id", id), (unit, count)])
        }
        ["disk", id, key, "is", data] => exists(FactKind::Disk, &[("guest", id), ("key", key), ("data", data)]),
        ["disk", id, key, "is", data, "on", storage] => {
            exists(FactKind::Disk, &[("guest", id), ("key", key), ("data", data), ("storage", storage)])
        }
        ["volume", volume, "is", listed] => exists(FactKind::Volume, &[("volume", volume), ("listed", listed)]),
        ["case", id, "is", phase] => exists(FactKind::Case, &[("id", id), ("phase", phase)]),
        ["case", id, "waits", reason] => exists(FactKind::Case, &[("id", id), ("wait", reason)]),
        ["cluster", "is", phase] => exists(FactKind::Cluster, &[("phase", phase)]),
        ["cluster", "waits", reason] => exists(FactKind::Cluster, &[("wait", reason)]),
        ["stop", "is", "ordered", "by", people] => exists(FactKind::Cluster, &[("ordered_by", people)]),
        ["ha", "is", state] => exists(FactKind::Cluster, &[("ha", state)]),
        ["node", node, "is", power] => exists(FactKind::Node, &[("node", node), ("power", power)]),
        ["round", number, "is", state] => exists(FactKind::Round, &[("number", number), ("state", state)]),
        ["request", number, reply] => exists(FactKind::Request, &[("number", number), ("reply", reply)]),
        ["held", flag, "on", node] => exists(FactKind::Held, &[("flag", flag), ("node", node)]),
        ["no", "guest", "was", "harmed"] => Some((FactPattern::new(FactKind::Harm, &[]), Some(0))),
        ["nothing", "held"] => Some((FactPattern::new(FactKind::Held, &[]), Some(0))),
        ["guests", "as", "before"] => Some((FactPattern::new(FactKind::Guest, &[("changed", "true")]), Some(0))),
        ["cases", count] => Some((FactPattern::new(FactKind::Case, &[]), Some(count.parse().ok()?))),
        ["rounds", count] => Some((FactPattern::new(FactKind::Round, &[]), Some(count.parse().ok()?))),
        _ => None,
    }
}

fn split_off_count<'a>(words: &'a [&'a str]) -> (&'a [&'a str], Option<usize>) {
    match words {
        ["never", occurrence @ ..] => (occurrence, Some(0)),
        // This number is the guest.
        ["migrate", _] | [] => (words, None),
        [occurrence @ .., last] => last.parse().map_or((words, None), |count| (occurrence, Some(count))),
    }
}

fn parse_occurrence(words: &[&str]) -> Result<FactPattern, String> {
    let new = FactPattern::new;
    let (mut pattern, mut rest) = match *words {
        ["did", "anything", ref rest @ ..] => (new(FactKind::Did, &[]), rest),
        ["did", action, ref rest @ ..] => (new(FactKind::Did, &[("action", action)]), rest),
        ["migrate", "any", ref rest @ ..] => (new(FactKind::Migrate, &[]), rest),
        ["migrate", guest, ref rest @ ..] => (new(FactKind::Migrate, &[("guest", guest)]), rest),
        ["paged", ref rest @ ..] => (new(FactKind::Paged, &[]), rest),
        ["told", ref rest @ ..] => (new(FactKind::Told, &[]), rest),
        ["journal", event, ref rest @ ..] => (new(FactKind::Journal, &[("noted", event)]), rest),
        ["waits", reason, ref rest @ ..] => (new(FactKind::Waits, &[("wait", reason)]), rest),
        ["warned", "anything", ref rest @ ..] => (new(FactKind::Warned, &[]), rest),
        ["warned", reason, ref rest @ ..] => (new(FactKind::Warned, &[("wait", reason)]), rest),
        ["shown", answer, ref rest @ ..] => (new(FactKind::Shown, &[("answer", answer)]), rest),
        ["says", text] if !text.is_empty() => return Ok(text_pattern(FactKind::Says, text)),
        _ => return Err("no such claim".to_owned()),
    };
    loop {
        rest = match *rest {
            [] => return Ok(pattern),
            ["about", text] => return Ok(FactPattern { text: text.to_owned(), ..pattern }),
            [key @ ("from" | "to"), node, ref more @ ..] => {
                pattern.fields.push((key.to_owned(), node.to_owned()));
                more
            }
            [field, ref more @ ..] => {
                let (key, value) = field.split_once('=').ok_or_else(|| format!("{field} is not KEY=VALUE"))?;
                pattern.fields.push((key.to_owned(), value.to_owned()));
                more
            }
        };
    }
}

fn text_pattern(kind: FactKind, text: &str) -> FactPattern {
    FactPattern { kind, fields: Vec::new(), text: text.to_owned() }
}

fn parse_time_limit(words: &[&str]) -> Result<(TimeLimit, Moment), String> {
    let (limit, moment) = match words {
        ["before", moment @ ..] => (TimeLimit::Before, moment),
        ["after", moment @ ..] => (TimeLimit::After, moment),
        ["within", span, "of", moment @ ..] => (TimeLimit::Within(parse_span(span).ok_or("within how long?")?), moment),
        _ => return Err("write: within 2m of MOMENT".to_owned()),
    };
    let moment = match *moment {
        [word] if !matches!(word, "paged" | "told") => {
            parse_span(word).map_or_else(|| Moment::First(text_pattern(FactKind::Event, word)), Moment::At)
        }
        _ => Moment::First(parse_occurrence(moment)?),
    };
    Ok((limit, moment))
}

fn parse_span(word: &str) -> Option<Duration> {
    word.parse::<Period>().ok().map(|period| period.0)
}
