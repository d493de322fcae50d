//! Removes what is private from a capture. The first pass finds the identifiers, and the second replaces them
//! everywhere, so that links still lead to their resources and a disk is the same in every source.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::LazyLock;

use regex::{Captures, Regex};
use serde_json::Value;

use super::fields::{AnswerSubject, FieldKind, classify_field};
use super::pseudonyms::{Pseudonyms, is_safe_word};
use super::{CapturedAnswer, CapturedAnswers, HardwareCapture};

const REMOVED: &str = "(removed)";
/// The start of a range that is reserved for tests.
const FIRST_ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 18, 0, 1);

static IPV4_ADDRESS: LazyLock<Regex> = LazyLock::new(|| compile_pattern(r"[0-9]{1,3}(?:\.[0-9]{1,3}){3}"));
/// A MAC address or another number in groups, each of which would pass for a small number.
static GROUPED_NUMBER: LazyLock<Regex> =
    LazyLock::new(|| compile_pattern(r"[[:xdigit:]]{4}(?:[.-][[:xdigit:]]{4}){2,}"));
/// The first group of each is an identifier, or several with dots between them.
static IDENTIFIER_PATTERNS: LazyLock<[Regex; 8]> = LazyLock::new(|| {
    [
        // A UUID, a MAC address, and a WWN or GUID.
        r"([[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12})",
        r"([[:xdigit:]]{2}(?:[:-][[:xdigit:]]{2}){5,})",
        r"([[:xdigit:]]{12,})",
        // The host of a URL, or of a Ceph monitor.
        r"(?:://|[ ,]mon\.)([[:alnum:].-]+)",
        // The serial number in udev's link to a disk, which may be gone.
        r"(?:ata|nvme|scsi|usb)-[^ ]*_([[:alnum:]-]{5,}?)(?:_[0-9]+)?(?:-part[0-9]+|-0:0| |$)",
        // The serial number and the hosts in Ceph's `MODEL_SERIAL (HOST:sdb); daemons`.
        r"([[:alnum:]-]+) \([^ ]*\); daemons",
        r"[(,]([[:alnum:].-]+):[a-z]",
        // smartctl's text.
        r"(?i)(?:serial number|logical unit id): *([[:alnum:]_-]+)",
    ]
    .map(compile_pattern)
});

fn compile_pattern(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the patterns are constant")
}

/// What the configuration knows to be private, in case an answer repeats it.
#[derive(Default)]
pub struct PrivateValues {
    /// Hosts and users.
    pub names: Vec<String>,
    pub secrets: Vec<String>,
}

impl HardwareCapture {
    pub fn anonymize(&mut self, private: &PrivateValues) {
        let mut identifiers = BTreeSet::new();
        for name in &private.names {
            collect_identifiers(FieldKind::Host, name, &mut identifiers);
        }
        self.rewrite_texts(&mut |kind, text| {
            let secrets = private.secrets.iter().filter(|secret| !secret.is_empty());
            let text = secrets.fold(text.to_owned(), |text, secret| text.replace(secret.as_str(), REMOVED));
            collect_identifiers(kind, &text, &mut identifiers);
            text
        });
        let pseudonyms = Pseudonyms::new(&identifiers, pitlane_ports::random_hex::<16>());
        let mut addresses = BTreeMap::new();
        self.rewrite_texts(&mut |kind, text| match kind {
            FieldKind::Unknown if is_safe_word(text) => pseudonyms.replace_identifiers(text),
            FieldKind::Secret | FieldKind::Unknown => REMOVED.to_owned(),
            // Pseudonyms replace only ASCII letters and digits.
            FieldKind::Identifier | FieldKind::Host if !text.is_ascii() => REMOVED.to_owned(),
            FieldKind::Figure => pseudonyms.replace_identifiers(text),
            FieldKind::Prose => replace_addresses(&pseudonyms.replace_unknown_words(text), &mut addresses),
            FieldKind::Identifier | FieldKind::Host | FieldKind::Description => {
                replace_addresses(&pseudonyms.replace_identifiers(text), &mut addresses)
            }
        });
    }

    fn rewrite_texts(&mut self, rewrite: &mut Rewrite<'_>) {
        self.node = rewrite(FieldKind::Host, self.node.as_str()).into();
        if let Some(answers) = &mut self.proxmox {
            rewrite_answers(answers, |_| AnswerSubject::Disks, rewrite);
        }
        if let Some(bmc) = &mut self.bmc {
            bmc.system = bmc.system.as_deref().map(|id| rewrite(FieldKind::Description, id));
            rewrite_answers(&mut bmc.answers, AnswerSubject::of_redfish_path, rewrite);
        }
    }
}

type Rewrite<'a> = dyn FnMut(FieldKind, &str) -> String + 'a;

fn rewrite_answers(answers: &mut CapturedAnswers, subject_of: fn(&str) -> AnswerSubject, rewrite: &mut Rewrite<'_>) {
    for (request, mut answer) in std::mem::take(answers) {
        match &mut answer {
            CapturedAnswer::Http { status, body } => {
                let subject = if *status < 300 { subject_of(&request) } else { AnswerSubject::Other };
                rewrite_json(subject, FieldKind::Unknown, body, rewrite);
            }
            CapturedAnswer::TooLarge { .. } => {}
            CapturedAnswer::Failed { why } => *why = rewrite(FieldKind::Prose, why),
            CapturedAnswer::Program { stdout, stderr, .. } => {
                *stdout = rewrite_program_output(&request, stdout, rewrite);
                *stderr = rewrite(FieldKind::Prose, stderr);
            }
        }
        answers.insert(rewrite(FieldKind::Description, &request), answer);
    }
}

fn rewrite_json(subject: AnswerSubject, kind: FieldKind, value: &mut Value, rewrite: &mut Rewrite<'_>) {
    match value {
        _ if kind == FieldKind::Secret => *value = REMOVED.into(),
        Value::String(text) => *text = rewrite(kind, text),
        Value::Number(number) if kind == FieldKind::Identifier => *value = rewrite(kind, &number.to_string()).into(),
        Value::Array(items) => items.iter_mut().for_each(|item| rewrite_json(subject, kind, item, rewrite)),
        Value::Object(fields) => {
            let path = fields.get("@odata.id").and_then(Value::as_str);
            let subject = path.map_or(subject, AnswerSubject::of_redfish_path);
            // A server's SKU may be its serial number. That of a part is its model, which must stay readable.
            let repeats_model = ["Model", "PartNumber"].iter().any(|name| fields.get(*name) == fields.get("SKU"));
            let is_sku_a_model = repeats_model || fields.contains_key("CapacityBytes");
            for (name, mut field) in std::mem::take(fields) {
                let kind =
                    if is_sku_a_model && name == "SKU" { FieldKind::Figure } else { subject.classify_field(&name) };
                rewrite_json(subject, kind, &mut field, rewrite);
                let may_be_identifier = name.contains(|c: char| c.is_ascii_digit());
                fields.insert(if may_be_identifier { rewrite(FieldKind::Description, &name) } else { name }, field);
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// The output of FreeIPMI is either readings and codes, or lines of the form `name: value`.
fn rewrite_program_output(command: &str, output: &str, rewrite: &mut Rewrite<'_>) -> String {
    if ["ipmi-sensors", "ipmi-chassis", "ipmi-raw", "ipmi-sel"].iter().any(|program| command.starts_with(program)) {
        return rewrite(FieldKind::Figure, output);
    }
    let rewrite_line = |line: &str| match line.split_once(':') {
        Some((name, value)) => format!("{name}: {}\n", rewrite(classify_field(name), value.trim())),
        None => format!("{}\n", rewrite(FieldKind::Prose, line)),
    };
    output.lines().map(rewrite_line).collect()
}

fn collect_identifiers(kind: FieldKind, text: &str, found: &mut BTreeSet<String>) {
    match kind {
        FieldKind::Secret | FieldKind::Unknown | FieldKind::Figure => {}
        _ if text.parse::<Ipv4Addr>().is_ok() => {}
        FieldKind::Identifier => found.extend([text.to_owned()]),
        FieldKind::Host => found.extend(text.split(['.', '@', '!']).map(str::to_owned)),
        FieldKind::Description | FieldKind::Prose => {
            for groups in IDENTIFIER_PATTERNS.iter().flat_map(|pattern| pattern.captures_iter(text)) {
                collect_identifiers(FieldKind::Host, &groups[1], found);
            }
            if kind == FieldKind::Prose {
                found.extend(GROUPED_NUMBER.find_iter(text).map(|number| number.as_str().to_owned()));
            }
            let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != ':');
            let words = words.flat_map(|word| [word, word.trim_matches(':')]);
            found.extend(words.filter(|word| word.parse::<Ipv6Addr>().is_ok()).map(str::to_owned));
        }
    }
}

fn replace_addresses(text: &str, replaced: &mut BTreeMap<String, Ipv4Addr>) -> String {
    let replace = |found: &Captures<'_>| {
        let next = Ipv4Addr::from_bits(FIRST_ADDRESS.to_bits() + replaced.len() as u32);
        replaced.entry(found[0].to_owned()).or_insert(next).to_string()
    };
    IPV4_ADDRESS.replace_all(text, replace).into_owned()
}
