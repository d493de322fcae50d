//! `docs` holds only the manual, so editing it never changes the program. What the program embeds or the packages
//! install is in `src/assets` and `src/packaging`.

use std::process::Command;

use super::{find_files, read_file, relative_path, repo_root};

#[test]
fn docs_holds_only_pages_and_pictures() {
    let is_picture = |name: &str| name.starts_with("docs/pictures/") && name.ends_with(".png");
    let files = find_files(&repo_root().join("docs"), &[""]);
    let names = files.iter().map(|path| relative_path(path));
    let others: Vec<String> = names.filter(|name| !name.ends_with(".md") && !is_picture(name)).collect();
    assert!(others.is_empty(), "move these to src/assets or src/packaging:\n{}", others.join("\n"));
}

#[test]
fn the_program_embeds_nothing_from_docs() {
    let mut violations = Vec::new();
    for path in find_files(&repo_root().join("src"), &[".rs"]) {
        let name = relative_path(&path);
        if !name.contains("/tests") && is_embedding_from_docs(&read_file(&path)) {
            violations.push(name);
        }
    }
    assert!(violations.is_empty(), "these embed from docs instead of src/assets:\n{}", violations.join("\n"));
}

/// Unit tests may compare the manual with the code, so they do not count.
fn is_embedding_from_docs(source: &str) -> bool {
    let code = source.split("\n#[cfg(test)]\nmod tests {").next().unwrap_or(source);
    let calls = ["include!", "include_str!", "include_bytes!"].into_iter().flat_map(|name| code.split(name).skip(1));
    calls.filter_map(|call| call.split(';').next()).any(|arguments| arguments.contains("/docs"))
}

#[test]
fn embedding_is_found_in_macros_and_not_in_messages_or_tests() {
    assert!(is_embedding_from_docs("include_bytes!(\"../docs/a.png\");"));
    assert!(is_embedding_from_docs("\n#[cfg(test)]\nmod tests;\ninclude_str!(concat!(\n\"../docs/\", $name));"));
    assert!(!is_embedding_from_docs("(include_str!(\"../assets/a\"), \"see docs/a.md\");"));
    assert!(!is_embedding_from_docs("\n#[cfg(test)]\nmod tests { include_str!(\"../docs/a.md\"); }"));
}

#[test]
fn the_links_of_the_installed_manual_lead_to_installed_files() {
    let dir = tempfile::tempdir().expect("a directory");
    let staged = dir.path().join("manual");
    let status = Command::new(repo_root().join("src/packaging/stage-manual")).arg(&staged).status();
    assert!(status.expect("it starts").success());
    assert!(staged.join("docs/prometheus/pitlane.rules.yaml").exists(), "operators rely on the installed paths");
    let mut broken = Vec::new();
    for page in find_files(&staged, &[".md"]) {
        for target in read_file(&page).split("](").skip(1).filter_map(|link| link.split([')', '#']).next()) {
            if !target.contains("://") && !page.with_file_name(target).exists() {
                broken.push(format!("{}: {target}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "links to what is not installed:\n{}", broken.join("\n"));
}
