//! Tests the key `hand.restore_key`.

use super::{SSH_KEY, load_config_and_format_mistakes, load_config_with_files};

const FILES: [(&str, &str); 2] = [("work", SSH_KEY), ("restore", SSH_KEY)];

fn config_with_key(line: &str) -> String {
    format!(
        "state: state\nhand:\n  members: [{{node: pve1, address: 192.0.2.11}}]\n  known_hosts: ssh\n  key: ssh\n  \
         work_key: work\n  {line}\n"
    )
}

#[test]
fn the_key_is_the_opt_in() {
    for (line, expected) in [("", false), ("restore_key: restore", true)] {
        let config = load_config_with_files(&config_with_key(line), &FILES).unwrap_or_else(|all| panic!("{all}"));
        assert_eq!(config.rules.recovery.has_restore_key, expected);
    }
}

#[test]
fn the_key_must_exist_and_differ_from_the_others() {
    for (file, words) in [("ssh", "make another key"), ("work", "make another key"), ("absent", "absent")] {
        let mistakes = load_config_and_format_mistakes(&config_with_key(&format!("restore_key: {file}")), &FILES);
        assert!(mistakes.contains("hand.restore_key") && mistakes.contains(words), "{mistakes}");
    }
}
