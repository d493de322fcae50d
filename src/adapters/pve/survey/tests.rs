use pitlane_model::ids::GuestId;

use super::*;

fn stores_from_json(json: &str) -> Vec<StorageDefinition> {
    serde_json::from_str::<Vec<wire::StorageConfigRow>>(json)
        .expect("rows")
        .iter()
        .map(storage_definition_from_row)
        .collect()
}

#[test]
fn storages_on_the_same_server_or_ceph_have_the_same_base() {
    let all = stores_from_json(
        r#"[{"storage":"vm","type":"rbd","content":"images"},
            {"storage":"fs","type":"cephfs","content":"backup"},
            {"storage":"far","type":"rbd","content":"images","monhost":"192.0.2.9"},
            {"storage":"nas","type":"nfs","content":"images","server":"192.0.2.7","export":"/a"},
            {"storage":"pbs","type":"pbs","content":"backup","server":"192.0.2.7"},
            {"storage":"local","type":"dir","content":"backup","path":"/var/lib/vz"}]"#,
    );
    assert_eq!(all[0].base, all[1].base);
    assert_ne!(all[0].base, all[2].base);
    assert_eq!(all[3].base, all[4].base);
    assert_eq!((all[5].shared, &all[5].base), (false, &None));
}

#[test]
fn a_shared_storage_is_asked_at_a_member_that_stays() {
    let online: BTreeSet<NodeName> = ["pve1", "pve2"].map(NodeName::from).into();
    let leaving = NodeName::from("pve1");
    let other = NodeName::from("pve2");
    let mut all = stores_from_json(
        r#"[{"storage":"a","type":"pbs"},{"storage":"b","type":"dir"},{"storage":"c","type":"dir","nodes":"pve3"}]"#,
    );
    assert_eq!(choose_member_to_read_storage(&leaving, &all[0], &online, 0), Some(&other));
    let three: BTreeSet<NodeName> = ["pve1", "pve2", "pve3"].map(NodeName::from).into();
    assert_ne!(
        choose_member_to_read_storage(&leaving, &all[0], &three, 0),
        choose_member_to_read_storage(&leaving, &all[0], &three, 1),
        "they take turns"
    );
    assert_eq!(choose_member_to_read_storage(&leaving, &all[1], &online, 0), Some(&leaving));
    assert_eq!(choose_member_to_read_storage(&leaving, &all[2], &online, 0), None);
    all[0].nodes = [leaving.clone()].into();
    assert_eq!(choose_member_to_read_storage(&leaving, &all[0], &online, 0), Some(&leaving));
}

#[test]
fn other_nodes_local_storages_are_read_on_those_nodes() {
    let online: BTreeSet<NodeName> = ["pve1", "pve2", "pve3"].map(NodeName::from).into();
    let rows = stores_from_json(
        r#"[{"storage":"local","type":"dir"},{"storage":"pbs","type":"pbs"},{"storage":"old","type":"dir","nodes":"pve3"}]"#,
    );
    let names = ["local", "pbs", "old"].map(str::to_owned);
    let all: BTreeMap<String, StorageDefinition> = names.iter().cloned().zip(rows).collect();
    let others: BTreeMap<String, StorageDefinition> =
        local_storages_of_other_nodes(&"pve1".into(), &names, &all, &online).into_iter().collect();
    assert_eq!(others.keys().collect::<Vec<_>>(), ["local@pve2", "local@pve3"]);
    assert_eq!(choose_member_to_read_storage(&"pve1".into(), &others["local@pve2"], &online, 0), Some(&"pve2".into()));
    assert_eq!(choose_member_to_read_storage(&"pve1".into(), &all["old"], &online, 0), Some(&"pve3".into()));
}

#[test]
fn shared_storages_are_spread_over_the_members() {
    let online: BTreeSet<NodeName> = ["pve1", "pve2", "pve3"].map(NodeName::from).into();
    let leaving = "pve1".into();
    let two = "pve2".into();
    let three = "pve3".into();
    // Shared storages are assigned to the members in rotation. The local storages listed between them must not
    // affect that rotation.
    let all = stores_from_json(
        r#"[{"storage":"a","type":"pbs"},{"storage":"own","type":"dir"},{"storage":"b","type":"pbs"},
            {"storage":"c","type":"pbs"},{"storage":"far","type":"dir","nodes":"pve9"},{"storage":"d","type":"pbs"}]"#,
    );
    let named: Vec<(&str, &StorageDefinition)> = ["a", "own", "b", "c", "far", "d"].into_iter().zip(&all).collect();
    let (groups, unlistable) = storages_by_member_and_unlistable(&leaving, &named, &online);
    let expected = [(&leaving, vec!["own"]), (&two, vec!["a", "c"]), (&three, vec!["b", "d"])];
    assert_eq!((groups, unlistable), (expected.into(), vec!["far"]));
}

#[test]
fn a_hanging_list_leaves_time_for_the_later_ones() {
    let now = Instant::now();
    let until = now + Duration::from_secs(9);
    let second = deadline_for_next_read(now, until, 3);
    assert_eq!(second - now, Duration::from_secs(3));
    assert_eq!(deadline_for_next_read(second, until, 2) - second, Duration::from_secs(3));
    assert_eq!(deadline_for_next_read(until, until, 1), until, "the end stays the end");
}

#[test]
fn a_backup_has_its_verification() {
    let rows = r#"[{"volid":"pbs:backup/vm/101/2026-01-01T01:00:00Z","vmid":"101","ctime":1767229200,"size":5,
        "verification":{"state":"failed","upid":"UPID:pbs1:00000715:000DDC2D:00000007:6955D4A0:verify:main:root@pam:"}},{"volid":"pbs:backup/other.tar","ctime":1}]"#;
    let rows: Vec<wire::BackupRow> = serde_json::from_str(rows).expect("rows");
    let found: Vec<GuestBackup> = rows.iter().filter_map(backup_from_row).collect();
    assert_eq!(found.len(), 1);
    assert_eq!((found[0].guest, found[0].bytes, found[0].verified), (GuestId(101), 5, Some(false)));
    assert_eq!(found[0].verified_at.map(|at| at.as_second()), Some(0x6955_D4A0));
}
