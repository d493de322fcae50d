//! `pitlane init` installs the scripts for restores and updates only on request, each with a key that can be renewed.

use std::fs;
use std::process::Command;

use pitlane::model::ids::NodeName;

use super::init::{create_site_with_member, run_on_member, run_pitlane_init, run_script};
use std::os::unix::fs::PermissionsExt as _;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn backups_are_set_up_by_default_and_the_restore_key_only_on_request() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    let endpoint = &site.api.endpoints[&NodeName::from("pve1")];
    let set_up = async |options: &[&str]| {
        // With the restore script it is too long for an argument.
        site.write_file("setup.sh", &run_pitlane_init(&site, &[&["--print"], options].concat()).await.1);
        site.write_file("answer", &run_on_member(&root, &format!("sh -s <{}", site.path("setup.sh").display())));
        let _ = fs::remove_file(site.path("new/pitlane.yaml"));
        let (code, _, err) = run_pitlane_init(&site, &["--endpoint", endpoint, "--answer", "answer"]).await;
        assert_eq!(code, Some(0), "{err}");
        (fs::read_to_string(site.path("new/pitlane.yaml")).expect("it was written"), err)
    };
    let script = root.join("usr/local/sbin/pitlane-restore");
    let keys = root.join("etc/pve/priv/authorized_keys");
    let count_restore_keys =
        || fs::read_to_string(&keys).expect("there").matches("/pitlane-restore\" ssh-ed25519").count();

    let (config, told) = set_up(&[]).await;
    for words in [
        "The backups on pbs are listed through the helper.",
        "acl update /datastore/pbs DatastoreAudit",
        "--restore-key",
    ] {
        assert!(told.contains(words), "{words} is not in {told}");
    }
    assert!(config.contains("\n# backup_servers:") && !config.contains("restore_key"), "{config}");
    assert!(!script.exists() && count_restore_keys() == 0);

    let token_file = "new/secrets/backup-server-10.99.9.1";
    site.write_file(token_file, "pitlane@pbs!audit:secret\n");
    // A later run without the option keeps the key.
    for options in [&["--restore-key"][..], &[]] {
        let (config, told) = set_up(options).await;
        assert!(config.contains("\nbackup_servers:\n  - {server: \"10.99.9.1\""), "{config}");
        assert!(config.contains("\n  restore_key: secrets/restore\n") && count_restore_keys() == 1, "{config}");
        assert!(told.contains("The backups on pbs are listed with the Backup Server's token."), "{told}");
    }
    assert_eq!(fs::metadata(site.path(token_file)).expect("there").permissions().mode() & 0o077, 0);
    let modules = root.join("usr/local/lib/site_perl");
    let usage =
        Command::new(&script).arg("--unknown").env("PERL5LIB", &modules).env("PITLANE_RESTORE_ROOT", &root).output();
    let usage = usage.expect("it is installed");
    assert!(String::from_utf8_lossy(&usage.stderr).starts_with("pitlane-restore: usage:"), "{usage:?}");

    run_on_member(&root, &run_pitlane_init(&site, &["--undo", "--print"]).await.1);
    assert!(!script.exists() && !modules.join("PitlaneRestore").exists() && count_restore_keys() == 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_update_key_is_authorized_only_on_request_and_can_be_added_later() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    let endpoint = &site.api.endpoints[&NodeName::from("pve1")];
    let set_up = async |options: &[&str]| {
        site.write_file("setup.sh", &run_pitlane_init(&site, &[&["--print"], options].concat()).await.1);
        site.write_file("answer", &run_on_member(&root, &format!("sh -s <{}", site.path("setup.sh").display())));
        let (code, _, err) = run_pitlane_init(&site, &["--endpoint", endpoint, "--answer", "answer"]).await;
        assert_eq!(code, Some(0), "{err}");
        err
    };
    let read = |name: &str| fs::read_to_string(site.path(name)).expect(name);
    let script = root.join("usr/local/sbin/pitlane-work");
    let keys = "member/etc/pve/priv/authorized_keys";
    let count_update_keys = || read(keys).matches("/pitlane-work\" ssh-ed25519").count();

    let told = set_up(&[]).await;
    assert!(told.contains("again with --update-key") && !script.exists() && count_update_keys() == 0, "{told}");

    // A later run adds only the key, and leaves the token and the operator's configuration alone.
    let config = read("new/pitlane.yaml");
    let token = read("new/secrets/proxmox");
    let keys_before = read(keys);
    let told = set_up(&["--update-key"]).await;
    assert!(told.contains("write `work_key: secrets/work` under `hand:`") && count_update_keys() == 1, "{told}");
    assert_eq!((read("new/pitlane.yaml"), read("new/secrets/proxmox")), (config, token));
    assert!(read("new/pitlane.yaml.new").contains("\n  work_key: secrets/work\n"));
    let job = Command::new(&script).args(["work-show", "a"]).env("PITLANE_WORK_ROOT", &root).output();
    assert!(String::from_utf8_lossy(&job.expect("it is installed").stdout).contains(r#""state":"none""#));

    // Without the option the script is updated and the key is kept, even one whose public half is gone.
    let private_key = read("new/secrets/work");
    fs::remove_file(&script).expect("it is installed");
    fs::remove_file(site.path("new/secrets/work.pub")).expect("it was made");
    set_up(&[]).await;
    assert!(script.exists() && count_update_keys() == 1 && read("new/secrets/work") == private_key);

    // A renewed key is added, and the older one is named with its options.
    site.write_file(
        keys,
        &read(keys).replace(
            "restrict,command=\"/usr/local/sbin/pitlane-work",
            "restrict,from=\"192.0.2.5\",command=\"/usr/local/sbin/pitlane-work",
        ),
    );
    fs::remove_file(site.path("new/secrets/work")).expect("it was made");
    let script_with_new_key = run_pitlane_init(&site, &["--print", "--update-key"]).await.1;
    let told = String::from_utf8(run_script(&root, &script_with_new_key).stderr).expect("text");
    let older: Vec<&str> = told.lines().filter(|line| line.contains("command=")).collect();
    assert!(matches!(older[..], [line] if line.contains("from=\"192.0.2.5\"")) && count_update_keys() == 2, "{told}");

    // A key that was revoked stays revoked.
    let keys_with_update_key = read(keys);
    site.write_file(keys, &keys_before);
    set_up(&[]).await;
    assert_eq!(count_update_keys(), 0);

    site.write_file(keys, &keys_with_update_key);
    site.write_file("answer", &run_on_member(&root, &run_pitlane_init(&site, &["--undo", "--print"]).await.1));
    let (code, _, err) = run_pitlane_init(&site, &["--undo", "--answer", "answer"]).await;
    assert_eq!(code, Some(0), "{err}");
    assert!(!script.exists() && count_update_keys() == 0 && !site.path("new/secrets/work").exists());
}
