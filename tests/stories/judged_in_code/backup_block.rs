//! Runs the recovery commands that select a guest's backup in a real bash, with a `pvesm` stub that mimics the real
//! output.

use std::process::Command;

use pitlane::model::ids::GuestId;

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;

/// VM 101 was created on 4 January at 20:00 UTC.
const SETTING: &str =
    "nodes 3\nbegins 2026-01-05T08:00:00Z\nrecovery\nvm 101 on pve2 disk 8\nmade 101 12h\nct 102 on pve2 disk 8\n";
const NODE_DEATH_EVENTS: &str = "at 6m dies pve2\nat 8m recovery off pve2 X\nuntil 9m";
const CANNOT_LIST_BACKUPS: &str = "lacks VM.Backup\n";
const VERIFICATIONS: &str = r#"[{"volid":"pbs:backup/vm/101/2026-01-05T03:00:00Z","verification":{"state":"failed"}}]"#;
const OWN_CONFIG: &str = "name: shop\nsmbios1: uuid=00000065-0000-4000-8000-000000000000";
const OTHER_GUEST_CONFIG: &str = "name: payroll\nsmbios1: uuid=9f553843-0ff2-4693-96c8-770d97ac9457";

/// Runs the guest's recovery commands up to the first one that changes anything, and returns their output. Each backup
/// is given as its name below `pbs:backup/`, its size and its guest configuration.
async fn run_backup_search(setting: &str, guest: u32, backups: &[(&str, u64, &str)]) -> String {
    let script = pitlane_stories::script::parse_story_script(&format!("{SETTING}{setting}{NODE_DEATH_EVENTS}"))
        .expect("a script");
    let mut teller = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("a setting");
    teller.run_until(&script.until).await.expect("a story");
    let block = teller.restore_commands_of(GuestId(guest)).await.expect("a plan");
    let search = block
        .iter()
        .skip_while(|line| !line.contains("pvesm list"))
        .take_while(|line| line.contains("backup") && !line.contains("restore"));
    let search: Vec<_> = search.map(String::as_str).collect();
    let mut rows = String::new();
    let mut configurations = String::new();
    for (name, size, configuration) in backups {
        rows += &format!("pbs:backup/{name} pbs-vm  backup {size:>12} {guest}\n");
        configurations += &format!("pbs:backup/{name}) echo '{configuration}' ;;\n");
    }
    let shell = format!(
        "pvesm() {{ if [ $1 = list ]; then echo 'Volid Format Type Size VMID\n{rows}'; else case $2 in {configurations} esac; fi; }}\n\
         pvesh() {{ echo '{VERIFICATIONS}'; }}\n\
         set -e; trap 'echo \"STOPPED at: $BASH_COMMAND\"' ERR\n{}\necho \"takes $backup\"",
        search.join("\n")
    );
    // Use a time zone two hours east of UTC, because vzdump file names are in local time.
    let done = Command::new("bash").args(["-c", &shell]).env("TZ", "EET-2").output().expect("bash");
    String::from_utf8_lossy(&[done.stdout, done.stderr].concat()).into_owned()
}

#[tokio::test]
async fn without_a_list_the_block_shows_and_takes_the_guests_own_newest_finished_backup() {
    let backups = [
        ("vm/101/2026-01-04T21:00:00Z", 8 << 30, OWN_CONFIG),
        ("vm/101/2026-01-05T01:00:00Z", 8 << 30, OWN_CONFIG),
        ("vm/101/2026-01-05T02:00:00Z", 8 << 30, OTHER_GUEST_CONFIG),
        ("vm/101/2026-01-05T03:00:00Z", 8 << 30, OWN_CONFIG),
        ("vm/101/2026-01-05T07:00:00Z", 1, OWN_CONFIG),
    ];
    let own = "pbs:backup/vm/101/2026-01-05T01:00:00Z";
    assert_eq!(
        run_backup_search(CANNOT_LIST_BACKUPS, 101, &backups).await,
        format!("Backup: {own}, name: shop\ntakes {own}\n")
    );
}

#[tokio::test]
async fn without_a_list_the_block_takes_no_backup_that_is_older_than_the_guest() {
    for (name, is_taken) in [
        ("vm/101/2026-01-04T19:59:59Z", false),
        ("vm/101/2026-01-04T20:00:01Z", true),
        ("vzdump-qemu-101-2026_01_04-21_59_59.vma.zst", false),
        ("vzdump-qemu-101-2026_01_04-22_00_01.vma.zst", true),
    ] {
        let out = run_backup_search(CANNOT_LIST_BACKUPS, 101, &[(name, 700, OWN_CONFIG)]).await;
        let end =
            if is_taken { format!("takes pbs:backup/{name}\n") } else { "STOPPED at: test -n \"$backup\"\n".into() };
        assert!(out.ends_with(&end), "{name}: {out}");
    }
}

#[tokio::test]
async fn a_block_stops_at_a_listed_backup_with_another_guests_configuration() {
    let container = |address: &str| format!("hostname: ct102\nnet0: name=eth0,hwaddr={address}");
    for (guest, name, own, other) in [
        (101, "vm/101/2026-01-05T01:00:00Z", OWN_CONFIG.to_owned(), OTHER_GUEST_CONFIG.to_owned()),
        (102, "ct/102/2026-01-05T01:00:00Z", container("BC:24:11:01:00:66"), container("BC:24:11:7A:03:1C")),
    ] {
        assert_eq!(run_backup_search("", guest, &[(name, 700, &own)]).await, format!("takes pbs:backup/{name}\n"));
        let out = run_backup_search("", guest, &[(name, 700, &other)]).await;
        assert!(out.starts_with("STOPPED at: backup_is_of_this_guest=") && !out.contains("takes"), "{out}");
    }
}

#[tokio::test]
async fn without_a_list_a_backup_that_failed_its_restore_test_is_the_last_choice() {
    let setting = format!(
        "{CANNOT_LIST_BACKUPS}restore-script\nrecovery rate pbs 2000\nrestore-tests skip 102\nrestore 101 fails-at 10\n"
    );
    let rejected = ("vm/101/2026-01-05T01:00:00Z", 8 << 30, OWN_CONFIG);
    let older = ("vm/101/2026-01-04T21:00:00Z", 8 << 30, OWN_CONFIG);
    for backups in [&[older, rejected][..], &[rejected]] {
        let out = run_backup_search(&setting, 101, backups).await;
        assert!(out.ends_with(&format!("takes pbs:backup/{}\n", backups[0].0)), "{out}");
    }
}
