//! Tests that the program says which sources it was built from.

use std::path::Path;
use std::process::Command;

use super::run_pitlane;

#[test]
fn the_version_names_a_commit_of_this_repository() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let (code, version, _) = run_pitlane(root, &["--version"]);
    assert_eq!(code, 0);
    assert_eq!(run_pitlane(root, &["version"]).1, version);
    let commit = version.strip_prefix(concat!("pitlane ", env!("CARGO_PKG_VERSION"), " (")).expect(&version);
    let commit = commit.strip_suffix(")\n").expect(&version);
    if root.join(".git").exists() {
        let kind = Command::new("git").current_dir(root).args(["cat-file", "-t", commit]).output().expect("git");
        assert_eq!(String::from_utf8_lossy(&kind.stdout), "commit\n", "{version}");
    } else {
        assert_eq!(commit, "commit unknown");
    }
}
