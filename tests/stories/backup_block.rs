//! The commands that find a block's backup, in a real bash, with a `pvesm` that prints what the real one prints.

use std::process::Command;

use pitlane::model::ids::GuestId;

use crate::stories::deadly::Scythe;
use crate::stories::harness::Teller;

/// Machine 101 was made on 4 January at 20:00 UTC.
const SETTING: &str = "nodes 3\nbegins 2026-01-05T08:00:00Z\nrecovery\nvm 101 on pve2 disk 8\nmade 101 12h\nct 102 on pve2 disk 8\n";
const DEAD: &str = "at 1m dies pve2\nat 3m recovery off pve2 X\nuntil 4m";
const UNLISTED: &str = "lacks VM.Backup\n";
const OWN: &str = "name: shop\nsmbios1: uuid=00000065-0000-4000-8000-000000000000";
const OTHER: &str = "name: payroll\nsmbios1: uuid=9f553843-0ff2-4693-96c8-770d97ac9457";

/// Runs the guest's block up to its first change. `backups`: name below `pbs:backup/`, size, configuration.
async fn find(setting: &str, guest: u32, backups: &[(&str, u64, &str)]) -> String {
    let script = crate::stories::script::parse(&format!("{SETTING}{setting}{DEAD}")).expect("a script");
    let mut teller = Teller::new(&script, Scythe::idle()).expect("a setting");
    teller.run(&script.until).await.expect("a story");
    let block = teller.commands_of(GuestId(guest)).await.expect("a plan");
    let search = block
        .iter()
        .skip_while(|line| !line.contains("pvesm list"))
        .take_while(|line| line.contains("backup") && !line.contains("restore"));
    let search: Vec<_> = search.map(String::as_str).collect();
    let (mut rows, mut configurations) = (String::new(), String::new());
    for (name, size, configuration) in backups {
        rows += &format!("pbs:backup/{name} pbs-vm  backup {size:>12} {guest}\n");
        configurations += &format!("pbs:backup/{name}) echo '{configuration}' ;;\n");
    }
    let shell = format!(
        "pvesm() {{ if [ $1 = list ]; then echo 'Volid Format Type Size VMID\n{rows}'; else case $2 in {configurations} esac; fi; }}\n\
         set -e; trap 'echo \"STOPPED at: $BASH_COMMAND\"' ERR\n{}\necho \"takes $backup\"",
        search.join("\n")
    );
    // Two hours east of UTC.
    let done = Command::new("bash").args(["-c", &shell]).env("TZ", "EET-2").output().expect("bash");
    String::from_utf8_lossy(&[done.stdout, done.stderr].concat()).into_owned()
}

#[tokio::test]
async fn without_a_list_the_block_shows_and_takes_the_guests_own_newest_finished_backup() {
    let backups = [
        ("vm/101/2026-01-04T21:00:00Z", 8 << 30, OWN),
        ("vm/101/2026-01-05T01:00:00Z", 8 << 30, OWN),
        ("vm/101/2026-01-05T02:00:00Z", 8 << 30, OTHER),
        ("vm/101/2026-01-05T07:00:00Z", 1, OWN),
    ];
    let own = "pbs:backup/vm/101/2026-01-05T01:00:00Z";
    assert_eq!(find(UNLISTED, 101, &backups).await, format!("Backup: {own}, name: shop\ntakes {own}\n"));
}

#[tokio::test]
async fn without_a_list_the_block_takes_no_backup_that_is_older_than_the_guest() {
    for (name, is_taken) in [
        ("vm/101/2026-01-04T19:59:59Z", false),
        ("vm/101/2026-01-04T20:00:01Z", true),
        ("vzdump-qemu-101-2026_01_04-21_59_59.vma.zst", false),
        ("vzdump-qemu-101-2026_01_04-22_00_01.vma.zst", true),
    ] {
        let out = find(UNLISTED, 101, &[(name, 700, OWN)]).await;
        let end = if is_taken {
            format!("takes pbs:backup/{name}\n")
        } else {
            "STOPPED at: test -n \"$backup\"\n".into()
        };
        assert!(out.ends_with(&end), "{name}: {out}");
    }
}

#[tokio::test]
async fn a_block_stops_at_a_listed_backup_with_another_guests_configuration() {
    let container = |address: &str| format!("hostname: ct102\nnet0: name=eth0,hwaddr={address}");
    for (guest, name, own, other) in [
        (101, "vm/101/2026-01-05T01:00:00Z", OWN.to_owned(), OTHER.to_owned()),
        (102, "ct/102/2026-01-05T01:00:00Z", container("BC:24:11:01:00:66"), container("BC:24:11:7A:03:1C")),
    ] {
        assert_eq!(find("", guest, &[(name, 700, &own)]).await, format!("takes pbs:backup/{name}\n"));
        let out = find("", guest, &[(name, 700, &other)]).await;
        assert!(out.starts_with("STOPPED at: backup_is_of_this_guest=") && !out.contains("takes"), "{out}");
    }
}
