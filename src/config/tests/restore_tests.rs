//! Tests the section `recovery.tests`.

use pitlane_model::time::Period;

use super::{assert_each_edit_causes_one_mistake, load_config_and_format_mistakes, load_config_with_files};

const CONFIG: &str = concat!(
    "policies: ",
    env!("CARGO_MANIFEST_DIR"),
    r#"/../../policies
state: state
proxmox:
  endpoints: [{node: pve1, url: "https://192.0.2.11:8006"}]
  token_file: token
ceph: {setup: none}
hand:
  members: [{node: pve1, address: 192.0.2.11}]
  key: ssh
  known_hosts: ssh
  restore_key: restore-key
recovery:
  tests:
    storage: scratch
    storage_by_node: {pve2: local-zfs}
    when: nights
    every: 14d
    per_day: 3
    keep_free_space: 1GiB
    slowest_rate: 50MiB
    first_id: 9000
    last_id: 9099
"#
);

const FILES: [(&str, &str); 2] =
    [("restore-key", super::SSH_KEY), ("token", "pitlane@pve!main=00000000-0000-0000-0000-000000000000\n")];

#[test]
fn the_settings_reach_the_rules() {
    let config = load_config_with_files(CONFIG, &FILES).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let tests = config.rules.recovery.tests.expect("the section");
    assert_eq!(
        ["pve1", "pve2"].map(|node| tests.scratch_storage_of(&node.into()).cloned()),
        ["scratch", "local-zfs"].map(|name| Some(name.to_owned()))
    );
    assert_eq!((tests.every, tests.keep_free_space), (Period::hours(14 * 24), 1 << 30));
    assert_eq!(tests.time_limit_for(3000 << 20), Period::mins(15 + 1 + 3).0);
}

#[test]
fn each_mistake_is_reported_with_its_remedy() {
    let edits = [
        ("  restore_key: restore-key\n", "", "need the script pitlane-restore; set hand.restore_key"),
        ("    storage: scratch\n    storage_by_node: {pve2: local-zfs}\n", "", "name the scratch storage"),
        ("storage: scratch", "storage: /mnt/x", "recovery.tests.storage: \"/mnt/x\" is not a storage ID"),
        ("pve2: local-zfs", "pve2: a b", "storage_by_node.pve2: \"a b\" is not a storage ID"),
        ("when: nights", "when: night", "there is no calendar night; did you mean nights?"),
        ("when: nights", "when: weekends", "put weekends.calendar.yaml into"),
        ("every: 14d", "every: 5m", "write 1h to 1y"),
        ("per_day: 3", "per_day: 0", "per_day"),
        ("per_day: 3", "perday: 3", "per_day"),
        ("50MiB", "0MiB", "write for example 20MiB"),
        ("last_id: 9099", "last_id: 8000", "there is no ID from 9000 to 8000"),
        ("first_id: 9000", "first_id: 7", "first_id"),
    ];
    assert_each_edit_causes_one_mistake(CONFIG, &edits, |text| load_config_and_format_mistakes(text, &FILES));
}

#[test]
fn mistakes_name_the_configuration_file_although_the_policies_are_read_first() {
    let file_blamed_for = |old: &str, new: &str| {
        let mistakes = load_config_and_format_mistakes(&CONFIG.replace(old, new), &FILES);
        mistakes.split(':').next().and_then(|path| path.rsplit('/').next()).map(str::to_owned)
    };
    let own_file = file_blamed_for("per_day: 3", "perday: 3");
    assert_eq!(file_blamed_for("when: nights", "when: night"), own_file);
    assert_eq!(file_blamed_for("  restore_key: restore-key\n", ""), own_file);
}
