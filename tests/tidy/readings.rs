//! Refuses the ways to drop an unknown reading that `src/decide/clippy.toml` cannot name.

use regex::Regex;

use super::{find_files, read_file, relative_path, repo_root};

/// How the comment begins that says why going on is safe.
const REASON: &str = "// If unknown, ";

const DROPPING_PATTERNS: [&str; 5] = [
    r"\blet\s[^=;]*\b(Ok\(|Seen::Known)",
    r"\bmatches!\([^;{]*\bOk\(",
    r"\bErr\((_\w*|\.\.)\)",
    r"\.or_else\(\|_\w*\|",
    r"\bview(\.\w+\([^()]*)?\)\s*\.into_iter\(\)\s*\.flat",
];

#[test]
fn a_pattern_that_drops_a_reading_says_why_and_the_gate_drops_none() {
    let patterns = dropping_patterns();
    let exits = format!(r"\b(Reading|LastReading|ConversionResult|disallowed_methods)\b|{REASON}");
    let exits = Regex::new(&exits).expect("a valid pattern");
    let mut violations = Vec::new();
    for path in find_files(&repo_root().join("src/decide"), &[".rs"]) {
        let name = relative_path(&path);
        if name.ends_with("tests.rs") || name.contains("/tests/") || name.ends_with("/fixture.rs") {
            continue;
        }
        let text = read_file(&path);
        let code = text.split("\n#[cfg(test)]\nmod tests {").next().unwrap_or(&text);
        for line in find_unexplained_lines(code, &patterns) {
            violations.push(format!("{name}:{line}: use `?`, or write `{REASON}…` above it"));
        }
        let is_gate = name.starts_with("src/decide/gate/") || name.starts_with("src/decide/rules/targets/");
        if is_gate && exits.is_match(code) {
            violations.push(format!("{name}: the gate refuses what is unknown, and assumes nothing"));
        }
    }
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn only_a_pattern_without_a_reason_is_refused() {
    let patterns = dropping_patterns();
    let cases = [
        ("if let Ok(ha) = view.ha_status() {", true),
        ("let (Some(a), Ok(b)) = (a, view.cluster()) else { return };", true),
        ("let Seen::Known { value, .. } = seen else { return };", true),
        ("matches!(\n    find(view),\n    Ok(None)\n)", true),
        ("Err(_) => return Ok(()),", true),
        ("view.all_faults().into_iter().flatten()", true),
        ("// Another comment.\nlet Ok(a) = b else { return };", true),
        ("// If unknown, nothing\n// begins.\nif a\n    && let Ok(b) = c", false),
        ("let result = Ok(view.cluster()?);", false),
        ("Err(wait) => return Err(wait),", false),
    ];
    for (code, is_refused) in cases {
        assert_eq!(!find_unexplained_lines(code, &patterns).is_empty(), is_refused, "{code}");
    }
}

fn dropping_patterns() -> Regex {
    Regex::new(&DROPPING_PATTERNS.join("|")).expect("the patterns are valid")
}

fn find_unexplained_lines(code: &str, patterns: &Regex) -> Vec<usize> {
    let lines: Vec<&str> = code.lines().map(str::trim).collect();
    let without_comments: Vec<&str> = lines.iter().map(|line| if line.starts_with("//") { "" } else { line }).collect();
    let code = without_comments.join("\n");
    let numbers = patterns.find_iter(&code).map(|found| code[..found.start()].matches('\n').count() + 1);
    numbers.filter(|number| !has_reason(&lines[..*number])).collect()
}

/// Whether a reason stands above the last line, or above the condition that this line continues.
fn has_reason(lines: &[&str]) -> bool {
    let above = lines.iter().rev().skip_while(|line| line.starts_with("&&") || line.starts_with("||")).skip(1);
    above.take_while(|line| line.starts_with("//")).any(|line| line.starts_with(REASON))
}
