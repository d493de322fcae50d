//! Enforces the project's conventions: layering, purity, file sizes, and that documents refer only to things that
//! exist.

mod decide_floors;
mod manual;
mod model_floors;
mod module_graph;
mod readings;
mod statements;
mod stories;
mod suggested_commands;
mod supplied_files;
mod wording;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The hard limit. Consider splitting a file from 400 lines on.
const MAX_LINES: usize = 500;

/// The crates of ours that each layer may depend on. The compiler keeps the code to its manifest; this keeps the manifests.
const LAYERS: [(&str, &[&str]); 15] = [
    ("macros", &[]),
    ("model", &["macros"]),
    ("planner", &[]),
    ("decide", &["model", "planner"]),
    ("readers", &["model"]),
    ("ports", &["model", "readers"]),
    ("reconcile", &["model", "readers", "decide", "ports"]),
    ("files", &[]),
    ("net", &["model", "files"]),
    ("adapters", &["model", "files", "readers", "ports", "net"]),
    ("sim", &["model", "ports"]),
    ("config", &["model", "files", "planner"]),
    ("web", &["model", "files", "readers", "ports"]),
    ("cli", &["model", "files", "readers", "planner", "ports", "decide", "config", "net"]),
    ("stories", &["model", "decide", "readers", "ports", "reconcile", "adapters", "sim", "config", "cli", "web"]),
];

const PURE_LAYERS: [&str; 3] = ["model", "planner", "decide"];

/// The libraries that the pure layers may depend on.
const PURE_CRATES: [&str; 13] = [
    "deb-version",
    "hex",
    "percent-encoding",
    "serde",
    "serde_json",
    "serde_variant",
    "jiff",
    "regex",
    "strsim",
    "thiserror",
    "sha2",
    "schemars",
    "smol_str",
];

fn repo_root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// All files below `dir` whose name has one of these endings, sorted.
fn find_files(dir: &Path, endings: &[&str]) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let Ok(entries) = fs::read_dir(dir) else { return found };
    for entry in entries.map(|entry| entry.expect("an entry is readable").path()) {
        if entry.is_dir() {
            found.extend(find_files(&entry, endings));
        } else if endings.iter().any(|ending| entry.to_string_lossy().ends_with(ending)) {
            found.push(entry);
        }
    }
    found.sort();
    found
}

fn read_file(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|why| panic!("{}: {why}", path.display()))
}

/// The file's code without its unit tests and comments.
fn production_code(text: &str) -> String {
    let code = text.split("\n#[cfg(test)]").next().unwrap_or(text);
    code.lines().map(|line| line.split("//").next().unwrap_or("")).collect::<Vec<_>>().join("\n")
}

fn relative_path(path: &Path) -> String {
    path.strip_prefix(repo_root()).unwrap_or(path).display().to_string()
}

/// The identifiers that follow `prefix` in the text. With `crate::`, these are the modules that it uses.
fn names_after_prefix<'a>(text: &'a str, prefix: &str) -> BTreeSet<&'a str> {
    text.match_indices(prefix)
        .filter(|(at, _)| !text[..*at].ends_with(|c: char| c.is_alphanumeric() || c == '_' || c == '$'))
        .map(|(at, _)| {
            let rest = &text[at + prefix.len()..];
            &rest[..rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len())]
        })
        .filter(|word| !word.is_empty())
        .collect()
}

/// The names under `[dependencies]` in a layer's manifest.
fn layer_dependencies(layer: &str) -> Vec<String> {
    let manifest = read_file(&repo_root().join("src").join(layer).join("Cargo.toml"));
    let section = manifest.lines().skip_while(|line| *line != "[dependencies]").skip(1);
    section
        .take_while(|line| !line.starts_with('['))
        .filter_map(|line| line.split(['.', ' ']).next())
        .filter(|name| !name.is_empty() && !name.starts_with('#'))
        .map(str::to_owned)
        .collect()
}

#[test]
fn each_layer_uses_only_what_lies_below_it() {
    let mut violations = Vec::new();
    for (layer, allowed) in LAYERS {
        for dependency in layer_dependencies(layer) {
            let is_allowed = match dependency.strip_prefix("pitlane-") {
                Some(other) => allowed.contains(&other),
                None => !PURE_LAYERS.contains(&layer) || PURE_CRATES.contains(&dependency.as_str()),
            };
            if !is_allowed {
                violations.push(format!("src/{layer}/Cargo.toml depends on {dependency}"));
            }
        }
    }
    assert!(violations.is_empty(), "layers are crossed:\n{}", violations.join("\n"));
}

#[test]
fn no_adapter_knows_another() {
    let mut violations = Vec::new();
    for path in find_files(&repo_root().join("src/adapters"), &[".rs"]) {
        let name = relative_path(&path);
        let own = name.split('/').nth(2).unwrap_or_default().trim_end_matches(".rs").to_owned();
        for other in names_after_prefix(&production_code(&read_file(&path)), "crate::") {
            // These modules are shared utilities, not adapters of an outside system.
            let tool =
                ["capture", "child", "helper_calls", "sent_secrets", "smtp", "template", "text"].contains(&other);
            if other != own && own != "lib" && !tool {
                violations.push(format!("{name} uses adapters::{other}"));
            }
        }
    }
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn deciding_is_pure() {
    let forbidden = [
        "async ",
        "Timestamp::now",
        "Time::now",
        "SystemTime",
        "Instant::",
        "std::env",
        "std::fs",
        "std::net",
        "std::process",
        "std::thread",
        "rand::",
        "tokio",
        "println!",
        "unsafe ",
    ];
    let mut violations = Vec::new();
    for layer in PURE_LAYERS {
        for path in find_files(&repo_root().join("src").join(layer), &[".rs"]) {
            // Unit tests may use randomness, in a file or folder of their own as well as inline.
            if path.ends_with("tests.rs") {
                continue;
            }
            let is_in_test_folder = relative_path(&path).contains("/tests/");
            // `IpAddr` is a plain value and is allowed, unlike the rest of `std::net`.
            let text = production_code(&read_file(&path)).replace("std::net::IpAddr", "std::IpAddr");
            for word in forbidden {
                let is_allowed = is_in_test_folder && word == "rand::";
                if text.contains(word) && !is_allowed {
                    violations.push(format!("{} contains {word}", relative_path(&path)));
                }
            }
        }
    }
    assert!(violations.is_empty(), "not pure:\n{}", violations.join("\n"));
}

#[test]
fn files_can_be_read_in_one_sitting() {
    let mut violations = Vec::new();
    for dir in ["src", "tests"] {
        for path in find_files(&repo_root().join(dir), &[".rs"]) {
            let lines = read_file(&path).lines().count();
            if lines > MAX_LINES {
                violations.push(format!("{} has {lines} lines", relative_path(&path)));
            }
        }
    }
    assert!(violations.is_empty(), "more than {MAX_LINES} lines:\n{}", violations.join("\n"));
}

#[test]
fn every_module_says_what_it_is_for() {
    let mut violations = Vec::new();
    for path in find_files(&repo_root().join("src"), &[".rs"]) {
        let name = relative_path(&path);
        let tests = name.ends_with("/tests.rs") || name.contains("/tests/");
        if !tests && !read_file(&path).starts_with("//!") {
            violations.push(relative_path(&path));
        }
    }
    assert!(violations.is_empty(), "no opening comment:\n{}", violations.join("\n"));
}

/// Whether the file exists and, if a heading is given as a link anchor, contains that heading.
fn is_valid_link_target(file: &Path, heading: Option<&str>) -> bool {
    let Some(heading) = heading else { return file.exists() };
    let link = |line: &str| -> String {
        let kept = line.to_lowercase().replace(' ', "-");
        kept.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
    };
    let headings = |text: String| {
        let lines = text
            .lines()
            .filter_map(|line| line.trim_start_matches('#').strip_prefix(' ').filter(|_| line.starts_with('#')));
        lines.map(link).any(|known| known == heading)
    };
    file.exists() && headings(read_file(file))
}

/// Every `docs/PAGE.md#heading` in the source must exist, because users follow these references.
#[test]
fn messages_name_pages_that_exist() {
    let mut violations = Vec::new();
    for path in find_files(&repo_root().join("src"), &[".rs"]) {
        for rest in read_file(&path).split("docs/").skip(1) {
            let end = rest.find(|c: char| !c.is_ascii_alphanumeric() && !"-._#/".contains(c)).unwrap_or(rest.len());
            let named = rest[..end].trim_end_matches('.');
            let (page, heading) = named.split_once('#').map_or((named, None), |(a, b)| (a, Some(b)));
            if page.ends_with(".md") && !is_valid_link_target(&repo_root().join("docs").join(page), heading) {
                violations.push(format!("{}: docs/{named}", relative_path(&path)));
            }
        }
    }
    assert!(violations.is_empty(), "messages name what is not there:\n{}", violations.join("\n"));
}

#[test]
fn documents_name_what_exists() {
    let mut violations = Vec::new();
    let mut documents = find_files(&repo_root().join("docs"), &[".md"]);
    documents.extend(["README.md", "CHANGELOG.md"].map(|name| repo_root().join(name)));
    documents.extend(find_files(&repo_root().join(".github"), &[".md"]));
    documents.extend(find_files(&repo_root().join("src"), &["/README.md"]));
    let test_folders = ["tests", "tests/end_to_end", "tests/frontends", "tests/generated", "tests/leases"];
    documents.extend(test_folders.map(|folder| repo_root().join(folder).join("README.md")));

    for document in documents {
        let text = read_file(&document);
        for (number, line) in text.lines().enumerate() {
            for quoted in line.split('`').skip(1).step_by(2) {
                let first = quoted.split('/').next().unwrap_or_default();
                let looks_like_a_path = ["src", "tests", "docs", "policies", "helm", ".ci"].contains(&first)
                    && quoted.contains('/')
                    && !quoted.contains([' ', '<', '*', '…', '{']);
                if looks_like_a_path && !repo_root().join(quoted.trim_end_matches('/')).exists() {
                    violations.push(format!("{}:{}: {quoted}", relative_path(&document), number + 1));
                }
            }
            for link in line.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
                let (target, heading) = link.split_once('#').map_or((link, None), |(a, b)| (a, Some(b)));
                let near = match target {
                    "" => document.clone(),
                    _ => document.parent().unwrap_or(Path::new("")).join(target),
                };
                if !link.contains("://") && !is_valid_link_target(&near, heading) {
                    violations.push(format!("{}:{}: link to {link}", relative_path(&document), number + 1));
                }
            }
        }
    }
    assert!(violations.is_empty(), "documents name what is not there:\n{}", violations.join("\n"));
}

#[test]
fn the_top_level_stays_small() {
    let known: BTreeSet<&str> = [
        "Cargo.toml",
        "Cargo.lock",
        "src",
        "policies",
        "tests",
        "helm",
        "docs",
        "README.md",
        "LICENSE",
        "CHANGELOG.md",
        "deny.toml",
        "rustfmt.toml",
        "clippy.toml",
        "target",
    ]
    .into();
    let entries = fs::read_dir(repo_root()).expect("the top level is readable");
    let strange: Vec<String> = entries
        .map(|entry| entry.expect("an entry is readable").file_name().to_string_lossy().into_owned())
        .filter(|name| !name.starts_with('.') && !known.contains(name.as_str()))
        .collect();
    assert!(strange.is_empty(), "new at the top level: {strange:?}");
}
