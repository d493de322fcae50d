//! Gives the program the commit that it is built from, for `pitlane --version`.

use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=src/build.rs");
    // Sources without a repository of their own may lie inside another one, whose commit says nothing about them.
    let commit = Path::new(".git").exists().then(read_commit).flatten();
    println!("cargo::rustc-env=PITLANE_COMMIT={}", commit.as_deref().unwrap_or("commit unknown"));
}

fn read_commit() -> Option<String> {
    // A commit or a checkout changes one of these. Cargo would rebuild every time for a file that does not exist.
    for name in ["HEAD", "refs/heads", "reftable"] {
        let path = run_git(&["rev-parse", "--git-path", name])?;
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    run_git(&["rev-parse", "--short=12", "HEAD"])
}

fn run_git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
