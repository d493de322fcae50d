//! The top modules of `src/model` stand on floors. None uses a higher floor, and none is part of a circle.

use super::module_graph::{assert_no_circle, read_dependencies, strip_comments_and_tests};
use super::{read_file, repo_root};

/// The name and the modules of each floor, lowest first.
const FLOORS: [(&str, &str); 4] = [
    (
        "values",
        "as_text calendar clock console_page debian_version disk_identity flat_enum harm helper_job ids \
         in_band in_place_kind json local_time locks message on_off part_identity part_place record revision roles \
         seen serial_number text time timeline typed_time",
    ),
    (
        "readings and rules",
        "access alert ceph_codes certificate_pin fan_watch fault machines monitor need notice observed people rates \
         rules server_identity settings webhook",
    ),
    (
        "stored records",
        "assessment attendance call case cluster_stop conversation customers guest_watch job_note journal observation \
         owed patches pause plan proof recovery request rounds state status_page step step_key verdict wait",
    ),
    ("views", "api documents node_state report turn_snapshot"),
];

#[test]
fn every_module_is_on_one_floor() {
    let mut listed: Vec<&str> = FLOORS.iter().flat_map(|(_, modules)| modules.split(' ')).collect();
    listed.sort_unstable();
    let existing: Vec<String> = read_dependencies("src/model").into_keys().collect();
    assert_eq!(existing, listed, "the top modules of src/model, and those in FLOORS");
}

#[test]
fn no_module_uses_a_higher_floor() {
    let mut violations = Vec::new();
    for (module, used) in read_dependencies("src/model") {
        let Some(own_floor) = find_floor(&module) else { continue };
        for (other, file) in used {
            if let Some(floor) = find_floor(&other).filter(|floor| *floor > own_floor) {
                violations.push(format!("{file} ({}) uses {other} ({})", FLOORS[own_floor].0, FLOORS[floor].0));
            }
        }
    }
    assert!(violations.is_empty(), "move the type down, or its user up:\n{}", violations.join("\n"));
}

#[test]
fn no_modules_form_a_circle() {
    assert_no_circle("src/model");
}

/// A name in the root would hide which module it comes from.
#[test]
fn the_root_only_declares_modules() {
    let root = strip_comments_and_tests(&read_file(&repo_root().join("src/model/lib.rs")));
    for line in root.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        assert!(line.trim_start_matches("pub ").starts_with("mod "), "src/model/lib.rs: {line}");
    }
}

fn find_floor(module: &str) -> Option<usize> {
    FLOORS.iter().position(|(_, modules)| modules.split(' ').any(|name| name == module))
}
