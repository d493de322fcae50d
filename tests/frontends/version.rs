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
    let is_commit = |name: &str| {
        let kind = Command::new("git").current_dir(root).args(["cat-file", "-t", name]).output();
        kind.is_ok_and(|kind| kind.stdout == b"commit\n")
    };
    if root.join(".git").exists() && is_commit("HEAD") {
        assert!(is_commit(commit), "{version}");
    } else {
        assert_eq!(commit, "commit unknown");
    }
}
