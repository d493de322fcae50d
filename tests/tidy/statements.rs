//! Refuses statements that bind or assign unrelated values as a tuple. It reads text, so it also sees inside macros.

use super::{find_files, read_file, relative_path, repo_root};

#[test]
fn a_statement_binds_one_value() {
    let mut violations = Vec::new();
    for dir in ["src", "tests"] {
        for path in find_files(&repo_root().join(dir), &[".rs"]) {
            let lines = find_tuple_statements(&read_file(&path));
            violations.extend(lines.iter().map(|line| format!("{}:{line}", relative_path(&path))));
        }
    }
    assert!(violations.is_empty(), "write one statement for each value:\n{}", violations.join("\n"));
}

#[test]
fn only_a_tuple_that_is_built_to_be_taken_apart_is_refused() {
    let cases = [
        ("let (a, mut b) = (x, y);", true),
        ("let (a, b): (u8, Vec<_>) =\n    (f(x, y), vec![0; 3]);", true),
        ("    (self.a, *b) = (\") \\\" (\", y);", true),
        ("@let (a, b) = (')', y);", true),
        ("let (a, b) = split(x, y);", false),
        ("let (a, b) = (x, y).swapped();", false),
        ("let (Some(a), Some(b)) = (x, y) else { return };", false),
        ("let pair = (x, y);", false),
        ("(a, b) => (x, y),", false),
    ];
    for (code, is_refused) in cases {
        assert_eq!(find_tuple_statements(code) == [1], is_refused, "{code}");
    }
}

/// The numbers of the lines on which such a statement begins.
fn find_tuple_statements(code: &str) -> Vec<usize> {
    let line_starts = std::iter::once(0).chain(code.match_indices('\n').map(|(at, _)| at + 1));
    (1..)
        .zip(line_starts)
        .filter(|(_, start)| begins_with_tuple_statement(&code[*start..]))
        .map(|(line, _)| line)
        .collect()
}

fn begins_with_tuple_statement(code: &str) -> bool {
    let pattern = code.trim_start_matches([' ', '@']).trim_start_matches("let ");
    let Some((annotation, value)) = skip_tuple(pattern).and_then(|rest| rest.split_once('=')) else { return false };
    let is_assigned = annotation == " " || annotation.starts_with(':');
    is_assigned && skip_tuple(value.trim_start()).is_some_and(|rest| rest.starts_with(';'))
}

/// The code after the tuple that it begins with, if it begins with one.
fn skip_tuple(code: &str) -> Option<&str> {
    let mut rest = code.strip_prefix('(')?.chars();
    let mut depth = 1;
    let mut has_comma = false;
    let mut is_in_string = false;
    while depth > 0 {
        match rest.next()? {
            '\\' => _ = rest.next(),
            '"' => is_in_string = !is_in_string,
            _ if is_in_string => {}
            '\'' if rest.clone().nth(1) == Some('\'') => _ = rest.nth(1),
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            ',' if depth == 1 => has_comma = true,
            _ => {}
        }
    }
    has_comma.then_some(rest.as_str())
}
