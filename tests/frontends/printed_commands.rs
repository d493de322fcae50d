//! Checks the commands that pitlane prints for operators to paste in an emergency. Each must match Proxmox's published
//! schema, need no `ssh` between members, and stay on one line whatever a guest is named.

use std::fs;
use std::path::Path;

use pitlane::model::ids::GuestId;
use pitlane::model::observed::{GuestKind, PowerState};
use pitlane::model::owed::undo_commands::commands_to_undo;
use pitlane::model::owed::{GuestDebt, GuestLocation, Owed};
use serde_json::{Value, json};

fn read_repo_file(name: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(name)).expect(name)
}

/// How a `pvesh create` command violates the schema, or `None` if it is valid.
fn find_schema_violation(line: &str, methods: &[Value]) -> Option<String> {
    let command = line.split('#').next().unwrap_or_default();
    let words: Vec<&str> = command.split_whitespace().skip(2).collect();
    let (path, given) = words.split_first()?;
    let fits = |template: &str| {
        let parts: Vec<_> = template.split('/').collect();
        let steps: Vec<_> = path.split('/').collect();
        parts.len() == steps.len() && parts.iter().zip(steps).all(|(part, step)| part.starts_with('{') || *part == step)
    };
    let called = |method: &&Value| method["method"] == "POST" && method["path"].as_str().is_some_and(fits);
    let Some(method) = methods.iter().find(called) else { return Some(format!("no such call: {path}")) };
    let parameters = method["params"].as_array().expect("parameters");
    for pair in given.chunks(2) {
        let [name, value] = pair else { return Some(format!("{pair:?} has no value")) };
        let known = parameters.iter().find(|known| known["name"].as_str() == name.strip_prefix("--"));
        match known {
            None => return Some(format!("{name} is unknown")),
            Some(known) if known["type"] == "boolean" && !["0", "1"].contains(value) => {
                return Some(format!("{name} is a boolean"));
            }
            Some(_) => {}
        }
    }
    let needed = parameters.iter().filter(|known| known["optional"] != true).filter_map(|known| known["name"].as_str());
    let lacks = |name: &&str| {
        !method["path"].as_str().is_some_and(|path| path.contains(&format!("{{{name}}}")))
            && !given.contains(&format!("--{name}").as_str())
    };
    needed.filter(lacks).map(|name| format!("--{name} is missing")).next()
}

fn schema_methods() -> Vec<Value> {
    let mut schema: Value = serde_json::from_str(&read_repo_file("tests/data/pve/schema.json")).expect("JSON");
    serde_json::from_value(schema["methods"].take()).expect("a list")
}

/// Builds the debt from JSON, in the form in which an older version stored it.
fn sample_guest_debt(kind: GuestKind, was: PowerState, ha: bool, at: GuestLocation) -> GuestDebt {
    let debt = json!({"name": "web\nreboot", "kind": kind, "home": "pve2", "was": was, "ha": ha, "at": at});
    serde_json::from_value(debt).expect("a debt")
}

#[test]
fn the_undo_commands_fit_the_schema_for_each_kind_of_guest() {
    let methods = schema_methods();
    let mut owed = Owed::default();
    let mut id = 100;
    let places = [
        GuestLocation::Away { node: "pve3".into() },
        GuestLocation::ShutDown,
        GuestLocation::Leaving { to: None, since: "2026-03-01T10:00:00Z".parse().expect("a time") },
    ];
    for kind in [GuestKind::Qemu, GuestKind::Lxc] {
        for was in [PowerState::Running, PowerState::Stopped] {
            for (ha, at) in places.iter().flat_map(|at| [(false, at), (true, at)]) {
                id += 1;
                owed.guests.insert(GuestId(id), sample_guest_debt(kind, was, ha, at.clone()));
            }
        }
    }
    let lines = commands_to_undo(&"pve2".into(), &owed);
    assert_eq!(lines.len(), owed.guests.len());
    let commands: Vec<&String> = lines.iter().filter(|line| line.starts_with("pvesh create")).collect();
    assert!(commands.len() >= 8, "{lines:#?}");
    for line in &lines {
        assert!(!line.contains("ssh ") && !line.contains('\n'), "{line}");
        assert!(line.starts_with('#') || line.starts_with("pvesh create"), "{line}");
    }
    for line in commands {
        assert_eq!(find_schema_violation(line, &methods), None, "{line}");
    }
}

#[test]
fn the_recovery_guides_commands_fit_the_schema_and_need_no_ssh() {
    let methods = schema_methods();
    let card = read_repo_file("docs/how-to/troubleshooting.md");
    let pasted = card.split("```").skip(1).step_by(2).flat_map(str::lines);
    let commands: Vec<&str> = pasted.filter(|line| line.starts_with("pvesh create")).collect();
    assert!(commands.len() >= 3, "{commands:?}");
    for line in commands {
        assert_eq!(find_schema_violation(line, &methods), None, "{line}");
    }
    assert!(!card.lines().any(|line| line.starts_with("ssh ")));
}
