//! Reads the body of a report, and names all of its mistakes at once.

use pitlane_model::monitor::reading::PartClass;
use pitlane_model::text::sanitize::{is_deceptive_char, join_into_one_line};
use pitlane_model::webhook::{ReportSequence, ReportedProblem, ReportedSeverity, ReportedState, WebhookReport};
use serde_json::{Map, Value};

/// The maximum size of a body. A report takes a few hundred bytes; the rest is room for a check's long output.
pub const REPORT_BYTES_MAX: usize = 64 * 1024;

const FIELDS: [&str; 11] =
    ["source", "key", "state", "host", "address", "kind", "part", "severity", "text", "sequence", "cluster"];
/// The kinds that the manual lists for the shipped policies.
const KNOWN_KINDS: [&str; 10] =
    ["fan", "psu", "temperature", "ecc", "disk", "raid", "zfs", "storage-controller", "nic", "bmc"];
const WORD_CHARS_MAX: usize = 63;
/// Enough for a host name and a service name together. A key is indexed, and PostgreSQL limits that to 2,700 bytes.
const KEY_CHARS_MAX: usize = 512;
const NAME_CHARS_MAX: usize = 255;
const TEXT_CHARS_MAX: usize = 1000;
const QUOTED_CHARS_MAX: usize = 40;
const UNKNOWN_FIELDS_NAMED_MAX: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParsedReport {
    pub report: WebhookReport,
    /// The cluster of a fleet that the sender names.
    pub cluster: Option<String>,
}

impl ParsedReport {
    /// What the sender should know about a report that is valid, but probably has no effect.
    pub fn describe_warning(&self) -> Option<String> {
        let ReportedState::Bad(problem) = &self.report.state else { return None };
        (!KNOWN_KINDS.contains(&problem.kind.as_str())).then(|| {
            let kind = quote_value(&problem.kind);
            let known = KNOWN_KINDS.join(", ");
            format!(
                "kind is {kind}, so the alert starts nothing unless a policy matches it; the known kinds are {known}"
            )
        })
    }
}

/// Gives a class of `monitor.ignore` the name that policies match.
fn normalize_kind(written: &str) -> String {
    let kind = written.to_ascii_lowercase();
    let class = serde_json::from_value::<PartClass>(Value::from(kind.as_str()));
    class.map_or(kind, |class| class.alarm_class().to_owned())
}

/// # Errors
/// The mistakes, each on one line.
pub fn parse_report(body: &[u8]) -> Result<ParsedReport, Vec<String>> {
    // A check's output in another encoding must not cost the alert.
    let fields = match serde_json::from_str(&pitlane_files::decode_text_lossy(body)) {
        Ok(Value::Object(fields)) => fields,
        Ok(_) => return Err(vec!["the body is not a JSON object; send one object for each alert".to_owned()]),
        Err(error) => return Err(vec![format!("the body is not JSON: {error}")]),
    };
    let mut reader = FieldReader { fields: &fields, mistakes: Vec::new() };
    let source = reader.read_word("source");
    reader.require_field("source", "the monitoring system's name, such as zabbix");
    let key = reader.read_name("key", KEY_CHARS_MAX);
    reader.require_field("key", "what identifies the alert in each of its reports");
    let state = reader.read_choice("state", &["bad", "good", "unknown"]);
    reader.require_field("state", "bad, good or unknown");
    let state = match state {
        Some("good") => ReportedState::Good,
        Some("unknown") => ReportedState::Unknown,
        _ => ReportedState::Bad(reader.read_problem(state.is_some())),
    };
    let sequence = reader.read_sequence();
    let cluster = reader.read_name("cluster", NAME_CHARS_MAX);
    reader.report_unknown_fields();
    match (source, key) {
        (Some(source), Some(key)) if reader.mistakes.is_empty() => {
            Ok(ParsedReport { report: WebhookReport { id: format!("{source}:{key}"), state, sequence }, cluster })
        }
        _ => Err(reader.mistakes),
    }
}

struct FieldReader<'a> {
    fields: &'a Map<String, Value>,
    mistakes: Vec<String>,
}

impl FieldReader<'_> {
    fn read_problem(&mut self, needs_host: bool) -> ReportedProblem {
        if needs_host {
            self.require_field("host", "the name of the node or of its BMC");
        }
        let severity = self.read_choice("severity", &ReportedSeverity::ALL.map(ReportedSeverity::name));
        let severity = ReportedSeverity::ALL.into_iter().find(|known| Some(known.name()) == severity);
        ReportedProblem {
            host: self.read_name("host", NAME_CHARS_MAX).unwrap_or_default(),
            address: self.read_name("address", NAME_CHARS_MAX),
            kind: self.read_word("kind").map_or_else(|| "unknown".to_owned(), |kind| normalize_kind(&kind)),
            part: self.read_shortened_line("part", NAME_CHARS_MAX),
            severity: severity.unwrap_or(ReportedSeverity::Warning),
            text: self.read_shortened_line("text", TEXT_CHARS_MAX),
        }
    }

    /// The field's value. `null` and blank text count as absent, because senders fill fields from optional macros.
    fn given_value(&self, field: &str) -> Option<&Value> {
        let is_blank = |value: &Value| value.is_null() || value.as_str().is_some_and(|text| text.trim().is_empty());
        self.fields.get(field).filter(|value| !is_blank(value))
    }

    fn require_field(&mut self, field: &str, meaning: &str) {
        if self.given_value(field).is_none() {
            self.mistakes.push(format!("{field} is missing; write {meaning}"));
        }
    }

    fn read_text(&mut self, field: &str) -> Option<String> {
        match self.given_value(field)? {
            Value::String(text) => Some(text.trim().to_owned()),
            Value::Number(number) => Some(number.to_string()),
            _ => {
                self.mistakes.push(format!("{field} is not text; write it in double quotes"));
                None
            }
        }
    }

    /// Reads text that identifies something. It is refused rather than changed, so that two names never become one.
    fn read_name(&mut self, field: &str, chars_max: usize) -> Option<String> {
        let name = self.read_text(field)?;
        if name.chars().count() > chars_max || name.contains(is_deceptive_char) {
            self.mistakes
                .push(format!("{field} is {}; write one line of at most {chars_max} characters", quote_value(&name)));
        }
        Some(name)
    }

    fn read_word(&mut self, field: &str) -> Option<String> {
        let word = self.read_text(field)?;
        if word.len() > WORD_CHARS_MAX || !word.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c)) {
            let allowed = format!("at most {WORD_CHARS_MAX} letters, digits, dots, - and _");
            self.mistakes.push(format!("{field} is {}; write {allowed}", quote_value(&word)));
        }
        Some(word)
    }

    fn read_shortened_line(&mut self, field: &str, chars_max: usize) -> String {
        join_into_one_line(&self.read_text(field).unwrap_or_default()).chars().take(chars_max).collect()
    }

    fn read_choice(&mut self, field: &str, choices: &[&'static str]) -> Option<&'static str> {
        let written = self.read_text(field)?;
        let choice = choices.iter().copied().find(|choice| choice.eq_ignore_ascii_case(&written));
        if choice.is_none() {
            self.mistakes.push(format!("{field} is {}; write one of {}", quote_value(&written), choices.join(", ")));
        }
        choice
    }

    fn read_sequence(&mut self) -> Option<ReportSequence> {
        let written = self.read_text("sequence")?;
        let number = ReportSequence::parse(&written);
        if number.is_none() {
            self.mistakes.push(format!(
                "sequence is {}; write a number from 0, or a time such as 2026-03-30T07:00:00Z",
                quote_value(&written)
            ));
        }
        number
    }

    fn report_unknown_fields(&mut self) {
        let unknown: Vec<&String> = self.fields.keys().filter(|name| !FIELDS.contains(&name.as_str())).collect();
        for name in unknown.iter().take(UNKNOWN_FIELDS_NAMED_MAX) {
            self.mistakes.push(format!(
                "there is no field {}; the fields are {}",
                quote_value(name),
                FIELDS.join(", ")
            ));
        }
        if unknown.len() > UNKNOWN_FIELDS_NAMED_MAX {
            self.mistakes.push(format!("{} more fields are unknown", unknown.len() - UNKNOWN_FIELDS_NAMED_MAX));
        }
    }
}

/// The beginning of a sender's value, quoted and with control characters escaped.
fn quote_value(text: &str) -> String {
    let shown: String = text.chars().take(QUOTED_CHARS_MAX).collect();
    format!("{shown:?}{}", if shown.len() < text.len() { "…" } else { "" })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn all_mistakes_are_named_at_once() {
        let body = json!({"source": "a:b", "key": "x\ny", "state": "bad", "severity": "high", "part": [], "sequence": -1, "hots": 1});
        let mistakes = parse_report(body.to_string().as_bytes()).expect_err("it has mistakes");
        let subjects: Vec<&str> = mistakes.iter().map(|line| line.split(';').next().unwrap_or_default()).collect();
        let expected = [
            r#"source is "a:b""#,
            r#"key is "x\ny""#,
            "host is missing",
            r#"severity is "high""#,
            "part is not text",
            r#"sequence is "-1""#,
            r#"there is no field "hots""#,
        ];
        assert_eq!(subjects, expected);
    }

    #[test]
    fn only_good_is_good_and_it_needs_nothing_but_its_key() {
        let state = |state: &str| {
            let body = json!({"source": "icinga", "key": 7, "state": state, "severity": "none"});
            parse_report(body.to_string().as_bytes()).ok().map(|parsed| (parsed.report.id, parsed.report.state))
        };
        assert_eq!(state("good"), Some(("icinga:7".to_owned(), ReportedState::Good)));
        assert_eq!(state("UNKNOWN"), Some(("icinga:7".to_owned(), ReportedState::Unknown)));
        for other in ["", "ok", "DOWNTIMESTART", "ACKNOWLEDGEMENT"] {
            assert_eq!(state(other), None, "{other}");
        }
    }

    #[test]
    fn a_kind_has_both_spellings_and_an_unknown_one_gets_a_warning() {
        let spellings =
            [("Power-Supply", "psu"), ("psu", "psu"), ("memory", "ecc"), ("zfs-pool", "zfs"), ("system", "bmc")];
        for (written, kind) in spellings.into_iter().chain([("nic", "nic"), ("gpu", "gpu")]) {
            let body = json!({"source": "s", "key": "k", "state": "bad", "host": "pve1", "kind": written});
            let parsed = parse_report(body.to_string().as_bytes()).expect("a report");
            assert!(matches!(&parsed.report.state, ReportedState::Bad(problem) if problem.kind == kind), "{written}");
            assert_eq!(parsed.describe_warning().is_some(), kind == "gpu", "{written}");
        }
    }

    #[test]
    fn a_body_saved_on_windows_is_read() {
        let text = format!("\u{feff}{}\r\n", json!({"source": "s", "key": "k", "state": "good"}));
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for body in [text.into_bytes(), utf16] {
            assert_eq!(parse_report(&body).expect("a report").report.id, "s:k");
        }
    }

    #[test]
    fn odd_or_long_text_costs_no_alert() {
        let head = br#"{"source": "s", "key": "k", "state": "bad", "host": "pve1", "text": "a\u0000\nb "#;
        let body = [&head[..], &[0xb0], "C".repeat(5000).as_bytes(), b"\"}"].concat();
        let ReportedState::Bad(problem) = parse_report(&body).expect("a report").report.state else {
            panic!("not bad")
        };
        assert!(problem.text.starts_with("a b \u{fffd}C") && problem.text.chars().count() == TEXT_CHARS_MAX);
        assert_eq!((problem.kind.as_str(), problem.severity), ("unknown", ReportedSeverity::Warning));
    }
}
