//! Reads which modules of a folder use which others, from the paths that their code names.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{find_files, read_file, relative_path, repo_root};

/// For each module, the other modules that it uses, each with one file that does so.
pub(super) type Dependencies = BTreeMap<String, BTreeMap<String, String>>;

/// The modules directly in `folder`, such as `src/decide/rules`, with the names that each takes from that folder.
pub(super) fn read_dependencies(folder: &str) -> Dependencies {
    let root: String = folder.split('/').skip(2).flat_map(|name| [name, "::"]).collect();
    let mut dependencies = Dependencies::new();
    for path in find_files(&repo_root().join(folder), &[".rs"]) {
        let file = relative_path(&path);
        let below = file[folder.len() + 1..].trim_end_matches(".rs").trim_end_matches("/mod");
        let module_path: Vec<&str> = below.split('/').collect();
        let module = module_path[0];
        if ["lib", "mod"].contains(&module) || is_test_file(&file) {
            continue;
        }
        let code = strip_comments_and_tests(&read_file(&path));
        let others = find_root_names(&code, &root, module_path.len()).into_iter().filter(|name| *name != module);
        dependencies.entry(module.to_owned()).or_default().extend(others.map(|name| (name.to_owned(), file.clone())));
    }
    dependencies
}

fn is_test_file(file: &str) -> bool {
    file.ends_with("tests.rs") || file.ends_with("/fixture.rs") || file.contains("/tests/")
}

pub(super) fn assert_no_circle(folder: &str) {
    let dependencies = read_dependencies(folder);
    let circles = dependencies.keys().filter_map(|module| find_shortest_circle(&dependencies, module));
    let shortest = circles.min_by_key(Vec::len).unwrap_or_default();
    assert!(shortest.is_empty(), "modules form a circle:\n{}", shortest.join("\n"));
}

/// Keeps the code that follows `#[cfg(test)] mod tests;`, because that line stands above a file's imports.
pub(super) fn strip_comments_and_tests(text: &str) -> String {
    let mut code = text.to_owned();
    if let Some((before, rest)) = text.split_once("#[cfg(test)]\nmod tests {") {
        let after = rest.split_once("\n}").map_or("", |(_, after)| after);
        code = format!("{before}{after}");
    }
    code.lines().filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n")
}

/// The names that the code takes from the module `crate::{root}`. Its own module is `depth` levels below that.
fn find_root_names<'a>(code: &'a str, root: &str, depth: usize) -> BTreeSet<&'a str> {
    let mut names = BTreeSet::new();
    for prefix in [format!("crate::{root}"), "super::".repeat(depth)] {
        for (at, _) in code.match_indices(&prefix) {
            if !code[..at].ends_with(|c| is_name_character(c) || c == ':') {
                names.extend(first_segments(&code[at + prefix.len()..]));
            }
        }
    }
    names.retain(|name| !["", "super"].contains(name));
    names
}

/// `a` for a text that begins with `a::b`; `a` and `d` for one that begins with `{a::{b, c}, d}`.
fn first_segments(text: &str) -> Vec<&str> {
    if !text.starts_with('{') {
        return text.split(|c| !is_name_character(c)).take(1).collect();
    }
    let mut segments = Vec::new();
    let mut nesting = 0;
    for (at, character) in text.char_indices() {
        match character {
            '{' => nesting += 1,
            '}' if nesting == 1 => break,
            '}' => nesting -= 1,
            _ => {}
        }
        if nesting == 1 && matches!(character, '{' | ',') {
            segments.extend(first_segments(text[at + 1..].trim_start()));
        }
    }
    segments
}

fn is_name_character(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// The fewest uses that lead from `start` back to it, each as a line of the failure message.
fn find_shortest_circle(dependencies: &Dependencies, start: &str) -> Option<Vec<String>> {
    let mut reached = BTreeSet::new();
    let mut queue = VecDeque::from([(start, Vec::new())]);
    while let Some((module, uses_so_far)) = queue.pop_front() {
        for (other, file) in dependencies.get(module).into_iter().flatten() {
            let mut uses = uses_so_far.clone();
            uses.push(format!("{file} uses {other}"));
            if other == start {
                return Some(uses);
            }
            if reached.insert(other) {
                queue.push_back((other, uses));
            }
        }
    }
    None
}

#[test]
fn every_form_of_a_path_is_understood() {
    for (code, depth, expected) in [
        ("fn f(case: crate::case::Case, other: some_crate::Other)", 1, vec!["case"]),
        ("use crate::{\n    api::{rounds, views},\n    ids as names,\n};", 1, vec!["api", "ids"]),
        ("use super::{case, wait::Wait};", 1, vec!["case", "wait"]),
        ("use super::plan::RoundPlan; use super::super::case::Case;", 2, vec!["case"]),
        ("use super::super::plan::RoundPlan;", 3, vec![]),
        ("// crate::api\n#[cfg(test)]\nmod tests;\nuse crate::ids;", 1, vec!["ids"]),
        ("#[cfg(test)]\nmod tests {\n    use crate::api;\n}\nuse crate::ids;", 1, vec!["ids"]),
    ] {
        let code = strip_comments_and_tests(code);
        assert_eq!(Vec::from_iter(find_root_names(&code, "", depth)), expected, "{code}");
    }
    let code = "use crate::rules::{ha, placement::Need}; use crate::view::Reading; use super::super::gate::Intent;";
    assert_eq!(Vec::from_iter(find_root_names(code, "rules::", 1)), ["ha", "placement"]);
}
