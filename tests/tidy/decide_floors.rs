//! The folders of `src/decide` are floors. So are the features, and the subjects of the recovery.

use super::module_graph::{assert_no_circle, read_dependencies};
use super::{read_file, repo_root};

const FEATURES: &str = "src/decide/features";

/// Each folder with its modules, lowest first. A module may use only those before it.
const ORDERED_FOLDERS: [(&str, &str); 3] = [
    ("src/decide", "view rules gate features turn"),
    (
        FEATURES,
        "case_context notices guest_watch cluster_stop status_page customers recovery preflight cases rounds monitor \
         fan_watch patches learning",
    ),
    (
        "src/decide/features/recovery",
        "guest_identity plan steps notices printed execution power failback restore_tests readiness outage instructions",
    ),
];

#[test]
fn each_module_uses_only_those_below_it() {
    let mut violations = Vec::new();
    for (folder, modules) in ORDERED_FOLDERS {
        let order: Vec<&str> = modules.split(' ').collect();
        let dependencies = read_dependencies(folder);
        assert_eq!(dependencies.len(), order.len(), "{folder} has {:?}", dependencies.keys());
        for (index, module) in order.iter().enumerate() {
            // This also refuses a name from the folder's own file, which would hide the module that it comes from.
            let higher = dependencies[*module].iter().filter(|(other, _)| !order[..index].contains(&other.as_str()));
            violations.extend(higher.map(|(other, file)| format!("{file} uses {other}")));
        }
    }
    assert!(violations.is_empty(), "move what is used down, or its user up:\n{}", violations.join("\n"));
}

#[test]
fn the_modules_of_the_other_large_folders_form_no_circle() {
    for folder in ["src/decide/rules", "src/decide/features/cases", "src/decide/turn"] {
        assert_no_circle(folder);
    }
}

/// So the `pub use` lines of its `mod.rs` name everything below it that other features can use.
#[test]
fn a_feature_keeps_its_modules_private() {
    for feature in read_dependencies(FEATURES).into_keys() {
        let root = repo_root().join(FEATURES).join(&feature).join("mod.rs");
        if root.exists() {
            let is_exported = |line: &str| line.starts_with("pub") && line.contains(" mod ");
            assert!(!read_file(&root).lines().any(is_exported), "{feature} exports a whole module");
        }
    }
}
