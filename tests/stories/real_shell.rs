//! The printed commands in a real bash, among the stand-ins of `tests/lab/member-shell`; and held against Proxmox's schema and recordings.
//!
//! The files lie in a directory that keeps the rules of the cluster file system. `PITLANE_PMXCFS` may name a program that runs its
//! arguments with a fresh, real one mounted at its usual place.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use pitlane::model::ids::GuestId;
use serde_json::Value;

use crate::stories::deadly::Scythe;
use crate::stories::harness::Teller;

const TOP: &str = env!("CARGO_MANIFEST_DIR");
const GUESTS: &str = "nodes 3\nbegins 2026-01-05T08:00:00Z\nrecovery\nsize pve3 gib 512\nvm 140 on pve2\nvm 141 on pve2 disk 8\ndisk 141 gib 8\nreplica 141 on pve3\n\
                      vm 142 on pve2 disk 4\nct 143 on pve2 disk 8\n";
const DEAD: &str = "at 1m dies pve2\nat 3m recovery off pve2 X\nuntil 4m";
const ALIVE: &str = "at 1m recovery begin pve2 local-lvm\nuntil 2m";

/// Guest, or `trial` → its block.
async fn blocks(story: &str) -> BTreeMap<String, String> {
    let script = crate::stories::script::parse(&format!("{GUESTS}{story}")).expect("a script");
    let mut teller = Teller::new(&script, Scythe::idle()).expect("a setting");
    teller.run(&script.until).await.expect("a story");
    let trial = teller.recovery(None).await.expect("cards").trial.expect("a trial");
    let mut all = BTreeMap::from([("trial".to_owned(), trial.steps[0].commands.join("\n"))]);
    for guest in 140..144 {
        all.insert(guest.to_string(), teller.commands_of(GuestId(guest)).await.expect("a plan").join("\n"));
    }
    all
}

/// What the shell prints. `paste NAME` in the script runs a block.
fn shell(blocks: &BTreeMap<String, String>, script: &str) -> String {
    let (dir, real) = (tempfile::tempdir().expect("a directory"), std::env::var("PITLANE_PMXCFS").ok());
    let files = if real.is_some() { "/etc/pve" } else { "pve" };
    for (name, block) in blocks {
        fs::write(
            dir.path().join(name),
            block.replace("/etc/pve/.members", "members").replace("/etc/pve", files),
        )
        .expect("written");
    }
    let script = format!("cd \"$0\" || exit; exec 2>&1; FILES={files}; . \"$1\"\n{script}");
    let mut bash = Command::new(real.unwrap_or("env".to_owned()));
    let done = bash
        .args(["bash", "-c", &script])
        .arg(dir.path())
        .arg(Path::new(TOP).join("tests/lab/member-shell"))
        .output()
        .expect("bash");
    String::from_utf8_lossy(&done.stdout).into_owned()
}

#[tokio::test]
async fn each_guest_starts_once_however_many_people_paste_its_block() {
    for (story, guests) in
        [(DEAD, "140 141 142 143"), (ALIVE, "141 142 143"), (&format!("lacks VM.Backup\n{DEAD}"), "142 143")]
    {
        let script = format!(
            "for id in {guests}; do paste $id & paste $id & paste $id & wait; paste $id; done; files"
        );
        let out = shell(&blocks(story).await, &script);
        for id in guests.split(' ') {
            assert_eq!(out.matches(&format!("started {id}\n")).count(), 1, "{id}: {out}");
        }
        for line in [
            "restored pbs:backup/vm/142/2026-01-05T01:00:00Z\n",
            "restored pbs:backup/ct/143/2026-01-05T01:00:00Z\n",
            "file pve2/qemu-server/142.conf.parked-",
            "file pve3/lxc/143.conf\n",
        ] {
            assert!(out.contains(line), "{line}: {out}");
        }
    }
}

#[tokio::test]
async fn a_block_changes_no_file_when_its_plan_no_longer_holds() {
    let (dead, alive, unproved) =
        (blocks(DEAD).await, blocks(ALIVE).await, blocks("at 1m dies pve2\nuntil 3m").await);
    for (blocks, change, guest, says) in [
        (&dead, "HOST=pve1", 140, "STOPPED at: test \"$(hostname"),
        (&dead, "members 1", 140, "STOPPED at: grep -q '\"pve2"),
        (&dead, "TORN=vm-141-disk-0", 141, "STOPPED at: test \"$(copied"),
        (&dead, "zfs() { false; }", 141, "STOPPED at: test -n"),
        (&dead, "unset -f pvesr", 141, "STOPPED at: pvesr"),
        (&dead, "pvesm() { echo Volid; }", 142, "STOPPED at: test -n \"$backup"),
        (
            &dead,
            "printf 'scsi0: ceph:a\\nunused0: local-lvm:vm-142-disk-0\\n' >$FILES/nodes/pve2/qemu-server/142.conf",
            142,
            "STOPPED at: grep -qF",
        ),
        (&alive, "STATUS=running", 142, "STOPPED at: grep -q '\"status"),
        (&unproved, "", 140, "unchanged"),
    ] {
        let out = shell(
            blocks,
            &format!(
                "{change}\nbefore=$(files); paste {guest}; test \"$before\" = \"$(files)\" && echo unchanged"
            ),
        );
        assert!(
            out.contains(says) && out.ends_with("unchanged\n") && !out.contains("started"),
            "{change}: {out}"
        );
    }
}

#[tokio::test]
async fn a_parked_file_goes_back_only_while_its_id_is_free() {
    let mut blocks = blocks(DEAD).await;
    let returned =
        DEAD.replace("until 4m", "at 4m recovery paste 142 ends-at qmrestore\nat 6m boots pve2\nuntil 9m");
    blocks.insert("home".into(), self::blocks(&returned).await["142"].clone());
    let free = shell(&blocks, "qmrestore() { false; }; paste 142; HOST=pve2; paste home; files");
    assert!(free.contains("started 142\n") && free.contains("file pve2/qemu-server/142.conf\n"), "{free}");
    let taken = shell(&blocks, "paste 142; HOST=pve2; paste home");
    assert!(taken.matches("started 142").count() == 1 && taken.contains("File exists"), "{taken}");
}

#[tokio::test]
async fn a_trial_copy_starts_without_any_tie_to_the_real_guests_world() {
    let out = shell(
        &blocks("until 1m").await,
        "paste trial; cat $FILES/nodes/pve3/qemu-server/9000142.conf; files",
    );
    assert!(out.contains("started 9000142\nname: copy\nmp1: tank:subvol-1-disk-1,mp=/b\nfile "), "{out}");
    assert!(out.contains("file pve2/qemu-server/142.conf\n"), "{out}");
    let raw = shell(&blocks("until 1m").await, "RAW='lxc.mount.entry: /srv a none bind'; paste trial");
    assert!(raw.contains("STOPPED at: test -z") && !raw.contains("started"), "{raw}");
}

#[tokio::test]
async fn a_guest_is_adopted_as_on_the_recorded_cluster() {
    let recorded = fs::read_to_string(format!(
        "{TOP}/tests/data/pve/recordings/node-death-adopt-and-park-timeline.json"
    ))
    .expect("a recording");
    let blocks = blocks(DEAD).await;
    let acts: Vec<_> = blocks["140"]
        .lines()
        .map(str::trim)
        .filter(|line| line.starts_with("mv ") || line.starts_with("qm "))
        .collect();
    let park = blocks["142"]
        .lines()
        .map(str::trim)
        .find(|line| line.starts_with("mv "))
        .and_then(|line| line.split("-2026").next());
    for command in [acts.join(" && ").as_str(), park.expect("it parks")] {
        assert!(recorded.contains(&format!("pve3# {command};")), "{command}");
    }
}

/// Proxmox's programs take the parameters of their API calls as options.
#[test]
fn every_option_in_the_stories_is_in_proxmoxs_schema() {
    let schema: Value = serde_json::from_str(
        &fs::read_to_string(format!("{TOP}/tests/data/pve/schema.json")).expect("a schema"),
    )
    .expect("JSON");
    let stories = crate::stories::folders()
        .into_iter()
        .filter(|folder| folder.to_string_lossy().contains("/recovery-"));
    let printed: String =
        stories.map(|folder| fs::read_to_string(folder.join("history")).expect("a history")).collect();
    assert!(!printed.contains("force"));
    for (command, method, path) in [
        ("qmrestore ", "POST", "/nodes/{node}/qemu"),
        ("pct restore ", "POST", "/nodes/{node}/lxc"),
        ("qm set ", "PUT", "/nodes/{node}/qemu/{vmid}/config"),
        ("qm migrate ", "POST", "/nodes/{node}/qemu/{vmid}/migrate"),
        ("pct migrate ", "POST", "/nodes/{node}/lxc/{vmid}/migrate"),
        ("pvesm list ", "GET", "/nodes/{node}/storage/{storage}/content"),
        ("ha-manager set ", "PUT", "/cluster/ha/resources/{sid}"),
    ] {
        let call = schema["methods"]
            .as_array()
            .into_iter()
            .flatten()
            .find(|call| call["path"] == path && call["method"] == method)
            .expect(path);
        let uses = printed.lines().filter_map(|line| Some(line.split_once(command)?.1));
        let options: Vec<_> =
            uses.flat_map(|rest| rest.split([' ', ')'])).filter_map(|word| word.strip_prefix("--")).collect();
        assert!(!options.is_empty(), "no story prints {command}");
        for option in options {
            let family = format!("{}[n]", option.trim_end_matches(char::is_numeric));
            assert!(
                call["params"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .any(|param| param["name"] == option || param["name"] == family),
                "{command}--{option}"
            );
        }
    }
}
