//! `pitlane files` writes the files embedded in the program, so that no source checkout is needed. It overwrites an
//! edited file only with `--force`.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};

use super::run_pitlane;

#[test]
fn embedded_files_are_listed_written_and_valid() {
    let dir = tempfile::tempdir().expect("a directory");
    let (code, out, err) = run_pitlane(dir.path(), &["files"]);
    assert_eq!(code, 0, "{err}");
    assert!(out.contains("policies/fan.yaml") && out.contains("A fan that fails"), "{out}");
    let (_, out, _) = run_pitlane(dir.path(), &["--json", "files"]);
    let listed: Vec<serde_json::Value> = serde_json::from_str(&out).expect("JSON");
    assert_eq!(fs::read_dir(dir.path()).expect("there").count(), 0, "a list writes nothing");

    let (code, out, err) = run_pitlane(dir.path(), &["files", "etc"]);
    assert_eq!(code, 0, "{out}{err}");
    assert!(out.contains(&format!("{} files written to etc.", listed.len())), "{out}");
    for file in &listed {
        let path = dir.path().join("etc").join(file["path"].as_str().expect("a path"));
        assert!(fs::metadata(&path).is_ok_and(|file| file.len() > 0), "{}", path.display());
    }
    let helper = fs::metadata(dir.path().join("etc/pitlane-hand")).expect("written");
    assert_eq!(helper.permissions().mode() & 0o700, 0o700);
    let modules = concat!(env!("CARGO_MANIFEST_DIR"), "/src/adapters/helper/PitlaneRestore");
    for module in fs::read_dir(modules).expect("there") {
        let path = dir.path().join("etc/PitlaneRestore").join(module.expect("readable").file_name());
        assert!(path.exists(), "{} is not written", path.display());
    }
    let (code, out, err) = run_pitlane(dir.path(), &["policy", "test", "etc/policies"]);
    assert_eq!(code, 0, "{out}{err}");
    let schema = fs::read_to_string(dir.path().join("etc/schemas/pitlane.json")).expect("written");
    assert_eq!(schema, run_pitlane(dir.path(), &["config", "schema"]).1);
}

#[test]
fn a_file_that_somebody_changed_is_replaced_only_by_force() {
    let dir = tempfile::tempdir().expect("a directory");
    let at = |name: &str| dir.path().join(name);
    assert_eq!(run_pitlane(dir.path(), &["files", "."]).0, 0);
    fs::write(at("policies/fan.yaml"), "mine\n").expect("ours");
    fs::write(at("elsewhere"), "elsewhere\n").expect("ours");
    fs::remove_file(at("pitlane.service")).expect("ours");
    symlink("elsewhere", at("pitlane.service")).expect("ours");
    fs::remove_file(at("policies/psu.yaml")).expect("ours");

    let (code, out, _) = run_pitlane(dir.path(), &["files", "."]);
    assert_eq!(code, 3, "{out}");
    assert!(out.contains("policies/fan.yaml: differs") && out.contains("--force"), "{out}");
    assert!(out.contains("1 files written to ."), "what is missing comes: {out}");
    assert_eq!(fs::read_to_string(at("policies/fan.yaml")).expect("there"), "mine\n");

    let (code, out, _) = run_pitlane(dir.path(), &["--json", "files", ".", "--force"]);
    let report: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!((code, report["written"].as_array().map(Vec::len)), (0, Some(2)), "{out}");
    assert!(fs::read_to_string(at("policies/fan.yaml")).expect("there").contains("policy: fan"));
    assert_eq!(fs::read_to_string(at("elsewhere")).expect("there"), "elsewhere\n", "no link is followed");
}

#[test]
fn what_cannot_be_written_is_named_with_a_remedy_and_the_rest_is_written() {
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("policies"), "").expect("ours");
    fs::create_dir(dir.path().join("pitlane.service")).expect("ours");
    let (code, out, _) = run_pitlane(dir.path(), &["files", "."]);
    assert_eq!(code, 1, "{out}");
    for words in [
        "policies/fan.yaml: not written: ",
        "a file has the name of a directory on this path",
        "pitlane.service: not written: ",
        "a directory has the name of this file",
    ] {
        assert!(out.contains(words), "{words} is not in\n{out}");
    }
    assert!(dir.path().join("pitlane-hand").exists(), "{out}");
    let (code, _, err) = run_pitlane(dir.path(), &["files", "--force"]);
    assert!(code == 2 && err.contains("DIR"), "{code} {err}");
}

#[test]
fn a_name_from_the_list_prints_that_file_and_writes_nothing() {
    let dir = tempfile::tempdir().expect("a directory");
    for (name, contents) in [
        ("round.example.yaml", include_str!("../../src/assets/round.example.yaml")),
        ("prometheus/alertmanager.yaml", include_str!("../../src/assets/prometheus/alertmanager.yaml")),
        ("hardware.rules.yaml", include_str!("../../src/assets/prometheus/hardware.rules.yaml")),
    ] {
        let (code, out, err) = run_pitlane(dir.path(), &["files", name]);
        assert_eq!((code, out.as_str()), (0, contents), "{err}");
    }
    for (name, problem) in [("round.exmaple.yaml", "no file round.exmaple.yaml"), ("pitlane.json", "several files")] {
        let (code, _, err) = run_pitlane(dir.path(), &["files", name]);
        assert!(code == 2 && err.contains(problem), "{code} {err}");
    }
    assert_eq!(std::fs::read_dir(dir.path()).expect("readable").count(), 0);
}

mod real {
    use super::*;

    #[test]
    #[ignore = "needs Perl: tests/run real_modules"]
    fn the_written_restore_script_finds_its_modules() {
        let dir = tempfile::tempdir().expect("a directory");
        let (code, out, err) = run_pitlane(dir.path(), &["files", "etc"]);
        assert_eq!(code, 0, "{out}{err}");

        let restore = std::process::Command::new(dir.path().join("etc/pitlane-restore")).output().expect("it runs");
        assert_eq!(restore.status.code(), Some(2), "with all its modules it prints its usage: {restore:?}");
    }
}
