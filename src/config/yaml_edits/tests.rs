use super::*;

#[test]
fn a_value_is_set_and_everything_else_stays() {
    for (before, after) in [
        ("mode: act", "mode: act\nhand: {work_key: secrets/work}\n"),
        ("mode: act\r\n# the end\r\n", "mode: act\r\nhand: {work_key: secrets/work}\r\n# the end\r\n"),
        ("hand: {key: k} # ours\n", "hand: {work_key: secrets/work, key: k} # ours\n"),
        ("hand: {}\n", "hand: {work_key: secrets/work}\n"),
        ("hand:   # später\nmode: act\n", "hand: {work_key: secrets/work}   # später\nmode: act\n"),
        ("hand:\n  work_key: 'é'  # old\n", "hand:\n  work_key: secrets/work  # old\n"),
        (
            "hand:\n    members:\n    - node: a\n# gone\n\n      port: 1\n\n# Ceph\nceph: {}\n",
            "hand:\n    members:\n    - node: a\n# gone\n\n      port: 1\n    work_key: secrets/work\n\n# Ceph\nceph: {}\n",
        ),
        ("---\na: [\n  1\n]\n...\n", "---\na: [\n  1\n]\nhand: {work_key: secrets/work}\n...\n"),
    ] {
        let edited = with_yaml_value(before, &["hand", "work_key"], &json!("secrets/work"));
        assert_eq!(edited.as_deref(), Some(after), "{before}");
    }
}

#[test]
fn an_edit_that_would_say_something_else_is_refused() {
    for text in ["hand: text\n", "hand:\n  work_key: [a]\n", "hand:\n  work_key: >\n    folded\n", "hand: ["] {
        assert_eq!(with_yaml_value(text, &["hand", "work_key"], &json!("secrets/work")), None, "{text}");
    }
}

#[test]
fn a_list_gets_one_more_item() {
    for (before, after) in [
        ("all: [a]\n", "all: [a, {node: \"101\"}]\n"),
        ("all:\n- node: a-b\n  port: 1\nnext: 1\n", "all:\n- node: a-b\n  port: 1\n- {node: \"101\"}\nnext: 1\n"),
        ("all:\n  - {node: a} # first", "all:\n  - {node: a} # first\n  - {node: \"101\"}\n"),
    ] {
        let edited = with_yaml_list_item(before, &["all"], &json!({"node": "101"}));
        assert_eq!(edited.as_deref(), Some(after), "{before}");
    }
}

#[test]
fn text_from_outside_stays_text_and_a_long_group_is_broken_into_lines() {
    let value = json!({"user": "a, b: #c\n", "no": "no", "port": 25, "to": ["x".repeat(80)]});

    let edited = with_yaml_value("mode: act\n", &["smtp"], &value).expect("it reads back");

    assert!(edited.contains("\nsmtp:\n  user: \"a, b: #c\\n\"\n  \"no\": \"no\"\n  port: 25\n"), "{edited}");
}

#[test]
fn only_what_differs_is_changed() {
    let old = json!({"host": "a", "user": "ann", "to": ["x", "y"]});
    let new = json!({"host": "a", "port": 25, "to": ["y", "z"]});
    for (before, after) in [
        (
            "smtp: {host: 'a', user: ann, to: [x, \"y\"], own: 1}\n",
            "smtp: {port: 25, host: 'a', to: [\"y\", z], own: 1}\n",
        ),
        ("smtp: {to: [x, y], user: \"a,}\"} # ours\n", "smtp: {port: 25, to: [y, z]} # ours\n"),
        (
            "smtp:\r\n  user: ann\r\n  # Why.\r\n  to:\r\n  - x # gone\r\n  - y # stays\r\nmode: act\r\n",
            "smtp:\r\n  # Why.\r\n  to:\r\n  - y # stays\r\n  - z\r\n  port: 25\r\nmode: act\r\n",
        ),
    ] {
        assert_eq!(with_yaml_change(before, &["smtp"], &old, &new).as_deref(), Some(after), "{before}");
    }
}

#[test]
fn a_group_goes_with_its_last_key() {
    let text = "proxmox:\n  token_file: t\n  fingerprints:\n    pve5: [AB]\n";
    let edited = with_yaml_change(text, &["proxmox", "fingerprints", "pve5"], &json!(["AB"]), &Value::Null);
    assert_eq!(edited.as_deref(), Some("proxmox:\n  token_file: t\n"));
}
