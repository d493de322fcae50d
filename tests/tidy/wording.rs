//! Keeps metaphors that an operator would have to learn out of messages, policies and the manual.

use regex::Regex;

use super::{find_files, read_file, relative_path, repo_root};

/// Each banned expression, as a regular expression, with what to write instead.
const BANNED_EXPRESSIONS: [(&str, &str); 8] = [
    ("last wills?", "saved configuration"),
    ("aboard", "on the node"),
    ("way home", "failback"),
    ("witness(es)?", "evidence, or the name of the source"),
    ("believed", "confirmed"),
    ("mend(s|ed|ing)?", "fix"),
    ("red cards?", "recovery status red"),
    ("the hand", "the helper"),
];

/// Finds banned expressions in prose. Keys such as `came-aboard`, `hand.key` or `{witness}` are not prose, and neither
/// is Markdown's inline code or the target of a link.
struct MetaphorFinder {
    not_prose: Regex,
    banned: Vec<(Regex, &'static str)>,
}

impl MetaphorFinder {
    fn new() -> Self {
        let compile = |pattern: &str| Regex::new(pattern).expect("the pattern is valid");
        // ASCII word boundaries, because Unicode ones make the search many times slower.
        let as_whole_words = |expression: &str| compile(&format!(r"(?i-u)\b{}\b", expression.replace(' ', r"\s+")));
        Self {
            not_prose: compile(r"`[^`\n]+`|(?-u:\{[\w:?]*\})|\]\([^)\s]*\)|(?-u:\w+([-_./]\w+)+)"),
            banned: BANNED_EXPRESSIONS.iter().map(|(banned, instead)| (as_whole_words(banned), *instead)).collect(),
        }
    }

    fn describe_findings(&self, text: &str) -> Vec<String> {
        let prose = self.not_prose.replace_all(text, "_");
        let mut findings = Vec::new();
        for (banned, instead) in &self.banned {
            findings.extend(banned.find_iter(&prose).map(|found| format!("{:?}: write {instead}", found.as_str())));
        }
        findings
    }
}

/// The string literals of Rust code outside its test module, without those that are a single lowercase word: these are
/// stored or published keys.
fn sentences_in_code(code: &str) -> Vec<String> {
    let compile = |pattern: &str| Regex::new(pattern).expect("the pattern is valid");
    static PATTERNS: std::sync::OnceLock<[Regex; 3]> = std::sync::OnceLock::new();
    let [test_module, token, escape] = PATTERNS.get_or_init(|| {
        [
            compile(r"\n#\[cfg\(test\)\]\n(pub(\(\w+\))? )?mod \w+ \{"),
            // Comments and characters are matched too, so that a quote in them does not start a string.
            compile(r##"(?s)//[^\n]*|'(?:\\.|[^\\'])'|r#"(.*?)"#|(?-u:\b)r"([^"]*)"|"((?:\\.|[^"\\])*)""##),
            compile(r"\\[n\n]"),
        ]
    });
    let production = test_module.find(code).map_or(code, |found| &code[..found.start()]);
    token
        .captures_iter(production)
        .filter_map(|groups| groups.iter().skip(1).flatten().next())
        .filter(|literal| !literal.as_str().chars().all(|character| character.is_ascii_lowercase()))
        .map(|literal| escape.replace_all(literal.as_str(), " ").into_owned())
        .collect()
}

fn is_test_file(path: &str) -> bool {
    path.split('/').any(|name| name.starts_with("tests") || name.ends_with("_tests.rs"))
}

#[test]
fn messages_use_no_private_metaphors() {
    let finder = MetaphorFinder::new();
    let mut findings = Vec::new();
    for file in find_files(&repo_root().join("src"), &[".rs"]) {
        let path = relative_path(&file);
        if !is_test_file(&path) {
            for sentence in sentences_in_code(&read_file(&file)) {
                findings.extend(finder.describe_findings(&sentence).iter().map(|found| format!("{path}: {found}")));
            }
        }
    }
    assert!(findings.is_empty(), "\n{}", findings.join("\n"));
}

#[test]
fn policies_and_the_manual_use_no_private_metaphors() {
    let finder = MetaphorFinder::new();
    let root = repo_root();
    let mut files = vec![root.join("README.md"), root.join("helm/README.md")];
    files.extend(find_files(&root.join("policies"), &[".yaml"]));
    files.extend(find_files(&root.join("docs"), &[".md"]));
    files.extend(find_files(&root.join("src/assets"), &[".yaml"]));
    let mut findings = Vec::new();
    // The API description consists of published keys, such as `witness`.
    let exempt = [root.join("docs/development"), root.join("src/assets/openapi.yaml")];
    for file in files.iter().filter(|file| !exempt.iter().any(|path| file.starts_with(path))) {
        let path = relative_path(file);
        findings.extend(finder.describe_findings(&read_file(file)).iter().map(|found| format!("{path}: {found}")));
    }
    assert!(findings.is_empty(), "\n{}", findings.join("\n"));
}

#[test]
fn metaphors_are_found_in_sentences_and_not_in_keys() {
    let finder = MetaphorFinder::new();
    let count = |code: &str| sentences_in_code(code).iter().flat_map(|text| finder.describe_findings(text)).count();
    for sentence in ["\"Mend it\"", "\"the way \\\n    home\"", "'\"'; \"x\\nRed cards\"", "\"ask the hand.\""] {
        assert_eq!(count(sentence), 1, "{sentence}");
    }
    for harmless in [
        "\"aboard\", \"came-aboard\", \"Evidence: {witness}\"",
        "\"set the hand.key, before the hand-over; we recommend it\"",
        "// \"mend it\"",
        "\n#[cfg(test)]\nmod tests { \"mend it\" }",
    ] {
        assert_eq!(count(harmless), 0, "{harmless}");
    }
}
