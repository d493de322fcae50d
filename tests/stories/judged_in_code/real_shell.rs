//! Runs the printed recovery commands in a real bash, with the stubs of `tests/lab/member-shell`, and compares them
//! with Proxmox's schema and recordings.
//!
//! A directory that enforces the rules of the cluster file system stands in for `/etc/pve`. To use a real one, set
//! `PITLANE_PMXCFS` to a program that mounts a fresh one there and then runs its arguments.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use pitlane::model::ids::GuestId;
use serde_json::Value;

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;

const REPO_ROOT: &str = env!("CARGO_MANIFEST_DIR");
const SETUP_LINES: &str = "nodes 3\nbegins 2026-01-05T08:00:00Z\nrecovery\nsize pve3 gib 512\nvm 140 on pve2\nvm 141 on pve2 disk 8\ndisk 141 gib 8\nreplica 141 on pve3\n\
                      vm 142 on pve2 disk 4\nct 143 on pve2 disk 8\n";
const NODE_DEATH_EVENTS: &str = "at 1m dies pve2\nat 3m recovery off pve2 X\nuntil 4m";
const STORAGE_LOSS_EVENTS: &str = "at 1m recovery begin pve2 local-lvm\nuntil 2m";

/// Plays the story and returns the printed command blocks, keyed by guest ID, or by `trial` for the restore test.
async fn command_blocks(story: &str) -> BTreeMap<String, String> {
    let script = pitlane_stories::script::parse_story_script(&format!("{SETUP_LINES}{story}")).expect("a script");
    let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("a setting");
    runner.run_until(&script.until).await.expect("a story");
    let trial = runner.recovery_view(None).await.expect("cards").trial.expect("a trial");
    let mut all = BTreeMap::from([(
        "trial".to_owned(),
        trial.steps[0].commands.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"),
    )]);
    for guest in 140..144 {
        all.insert(guest.to_string(), runner.restore_commands_of(GuestId(guest)).await.expect("a plan").join("\n"));
    }
    all
}

/// Runs the script in bash and returns its output. In the script, `run_block NAME` runs the named block.
fn run_in_bash(blocks: &BTreeMap<String, String>, script: &str) -> String {
    let dir = tempfile::tempdir().expect("a directory");
    let real = std::env::var("PITLANE_PMXCFS").ok();
    let files = if real.is_some() { "/etc/pve" } else { "pve" };
    for (name, block) in blocks {
        fs::write(dir.path().join(name), block.replace("/etc/pve/.members", "members").replace("/etc/pve", files))
            .expect("written");
    }
    let script = format!("cd \"$0\" || exit; exec 2>&1; FILES={files}; . \"$1\"\n{script}");
    let mut bash = Command::new(real.unwrap_or("env".to_owned()));
    let done = bash
        .args(["bash", "-c", &script])
        .arg(dir.path())
        .arg(Path::new(REPO_ROOT).join("tests/lab/member-shell"))
        .output()
        .expect("bash");
    String::from_utf8_lossy(&done.stdout).into_owned()
}

#[tokio::test]
async fn each_guest_starts_once_however_many_people_paste_its_block() {
    for (story, guests) in [
        (NODE_DEATH_EVENTS, "140 141 142 143"),
        (STORAGE_LOSS_EVENTS, "141 142 143"),
        (&format!("lacks VM.Backup\n{NODE_DEATH_EVENTS}"), "142 143"),
    ] {
        let script = format!(
            "for id in {guests}; do run_block $id & run_block $id & run_block $id & wait; run_block $id; done; files"
        );
        let out = run_in_bash(&command_blocks(story).await, &script);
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
    let dead = command_blocks(NODE_DEATH_EVENTS).await;
    let alive = command_blocks(STORAGE_LOSS_EVENTS).await;
    let unproved = command_blocks("at 1m dies pve2\nuntil 3m").await;
    for (blocks, change, guest, says) in [
        (&dead, "HOST=pve1", 140, "STOPPED at: test \"$(hostname"),
        (&dead, "members 1", 140, "STOPPED at: test \"$(grep -c '\"pve2"),
        (&dead, "TORN=vm-141-disk-0", 141, "STOPPED at: test \"$(copied"),
        (&dead, "zfs() { false; }", 141, "STOPPED at: test -n"),
        (&dead, "unset -f pvesr", 141, "STOPPED at: pvesr"),
        (&dead, "pvesm() { echo Volid; }", 142, "STOPPED at: test -n \"$backup"),
        (
            &dead,
            "printf 'scsi0: ceph:a\\nunused0: local-lvm:vm-142-disk-0\\n' >$FILES/nodes/pve2/qemu-server/142.conf",
            142,
            "pitlane recovery failed 142 --reason 'disks[scsi0: ceph:a]'\nSTOPPED at: false",
        ),
        (&alive, "STATUS=running", 142, "STOPPED at: grep -q '\"status"),
        (&unproved, "", 140, "unchanged"),
    ] {
        let out = run_in_bash(
            blocks,
            &format!("{change}\nbefore=$(files); run_block {guest}; test \"$before\" = \"$(files)\" && echo unchanged"),
        );
        assert!(out.contains(says) && out.ends_with("unchanged\n") && !out.contains("started"), "{change}: {out}");
    }
}

#[tokio::test]
async fn a_parked_file_goes_back_only_while_its_id_is_free() {
    let mut blocks = command_blocks(NODE_DEATH_EVENTS).await;
    let returned =
        NODE_DEATH_EVENTS.replace("until 4m", "at 4m recovery paste 142 ends-at qmrestore\nat 6m boots pve2\nuntil 9m");
    blocks.insert("home".into(), self::command_blocks(&returned).await["142"].clone());
    let free = run_in_bash(&blocks, "qmrestore() { false; }; run_block 142; HOST=pve2; run_block home; files");
    assert!(free.contains("started 142\n") && free.contains("file pve2/qemu-server/142.conf\n"), "{free}");
    let taken = run_in_bash(&blocks, "run_block 142; HOST=pve2; run_block home");
    assert!(taken.matches("started 142").count() == 1 && taken.contains("File exists"), "{taken}");
}

#[tokio::test]
async fn a_restore_test_copy_starts_isolated_from_the_real_guest() {
    let out = run_in_bash(
        &command_blocks("until 1m").await,
        "run_block trial; cat $FILES/nodes/pve3/qemu-server/9000142.conf; files",
    );
    assert!(out.contains("started 9000142\nname: copy\ntags: pitlane-restore-test\nfile "), "{out}");
    assert!(out.contains("file pve2/qemu-server/142.conf\n"), "{out}");
    let raw = run_in_bash(
        &command_blocks("until 1m").await,
        "BACKED_UP='lxc.mount.entry: /srv a none bind'; run_block trial",
    );
    assert!(raw.contains("STOPPED at: test -z") && !raw.contains("started"), "{raw}");
}

#[tokio::test]
async fn a_restore_test_copy_starts_without_images_and_snippets() {
    let backup = "BACKED_UP=$'ide2: local:iso/a.iso,media=cdrom\\nide3: local-lvm:vm-9000142-cloudinit,media=cdrom\\ncicustom: user=local:a\\nprotection: 1'";
    let script = format!("{backup}; run_block trial; cat $FILES/nodes/pve3/qemu-server/9000142.conf");
    let out = run_in_bash(&command_blocks("until 1m").await, &script);
    let drives = "ide2: none,media=cdrom\nide3: local-lvm:vm-9000142-cloudinit,media=cdrom\n";
    assert!(out.contains("started 9000142\n") && out.contains(drives), "{out}");
    assert!(!out.contains("protection") && !out.contains("cicustom"), "{out}");
}

#[tokio::test]
async fn a_guest_that_drops_a_disk_keeps_its_protection_however_its_block_ends() {
    let blocks =
        command_blocks(&format!("config 140 shared-root\nconfig 140 disk scsi1 gib 8 no-backup\n{NODE_DEATH_EVENTS}"))
            .await;
    let paste = |before: &str, protection: &str| {
        let file = format!("scsi1: local-lvm:vm-140-disk-0,backup=0\\n{protection}");
        let write = format!("printf '{file}' >$FILES/nodes/pve2/qemu-server/140.conf");
        run_in_bash(&blocks, &format!("{write}; {before}\nrun_block 140; cat $FILES/nodes/*/qemu-server/140.conf"))
    };
    assert_eq!(paste("", ""), "started 140\n");
    // The guest was protected after pitlane read its configuration.
    assert_eq!(paste("", "protection: 1\\n"), "started 140\nprotection: 1\n");
    let stopped = paste(r#"qm() { [ "$3" != --delete ] && guest qemu-server "$@"; }"#, "protection: 1\\n");
    assert!(stopped.contains("STOPPED at") && stopped.ends_with("protection: 1\n"), "{stopped}");
}

#[tokio::test]
async fn a_restore_shows_which_settings_it_has_undone_before_the_start() {
    let changed = "printf 'memory: 8192\\nname: copy\\n[old]\\ncores: 7\\n' >>$FILES/nodes/pve2/qemu-server/142.conf";
    let backup = "BACKED_UP=$'memory: 4096\\nide2: local:iso/a.iso,media=cdrom'";
    let out = run_in_bash(&command_blocks(NODE_DEATH_EVENTS).await, &format!("{changed}; {backup}; run_block 142"));
    assert!(out.contains("\n< memory: 8192\n") && out.contains("\n> memory: 4096\n"), "{out}");
    assert!(!out.contains("name: copy") && !out.contains("cores") && out.ends_with("started 142\n"), "{out}");
}

#[tokio::test]
async fn an_old_cloudinit_drive_is_freed_only_while_no_guest_has_the_id() {
    let setting = "config 142 shared-root\nconfig 142 shared-cloudinit\n";
    let parked = NODE_DEATH_EVENTS.replace("until 4m", "at 4m recovery paste 142 ends-at qmrestore\nuntil 5m");
    let mut all = command_blocks(&format!("{setting}{NODE_DEATH_EVENTS}")).await;
    all.insert("parked".into(), command_blocks(&format!("{setting}{parked}")).await["142"].clone());
    let script = "echo 'scsi1: local-lvm:vm-142-disk-0' >>$FILES/nodes/pve2/qemu-server/142.conf
        echo ceph-vm:vm-142-cloudinit >volumes; BACKED_UP='ide3: ceph-vm:vm-142-cloudinit,media=cdrom'
        run_block 142; run_block 142; run_block parked";
    let out = run_in_bash(&all, script);
    assert_eq!(
        (out.matches("freed ceph-vm:vm-142-cloudinit").count(), out.matches("started 142").count()),
        (1, 1),
        "{out}"
    );
    assert!(out.contains("STOPPED at: test -z \"$(find"), "{out}");
}

#[test]
fn a_restore_tests_duration_is_parsed_as_the_shell_prints_it() {
    let read = |text| pitlane::model::typed_time::read_duration(text).ok().map(|took| took.0.as_secs());
    let printed = ["0m2.202s", "0m2,202s", "75m0.000s", "0m0.4s", "1.5h", "12m30s"];
    assert_eq!(printed.map(read), [3, 3, 4500, 1, 5400, 750].map(Some));
    for wrong in ["2.5", ".5s", "1m.5s", "2.s", "1.5m3s", "1.2.3s", "1.5e9s", "TIME"] {
        assert_eq!(read(wrong), None, "{wrong}");
    }
}

#[tokio::test]
async fn a_guest_is_adopted_as_on_the_recorded_cluster() {
    let recorded =
        fs::read_to_string(format!("{REPO_ROOT}/tests/data/pve/recordings/node-death-adopt-and-park-timeline.json"))
            .expect("a recording");
    let blocks = command_blocks(NODE_DEATH_EVENTS).await;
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

/// Proxmox's programs take the parameters of the matching API calls as options, so the schema applies to them.
#[test]
fn every_option_in_the_stories_is_in_proxmoxs_schema() {
    let schema: Value =
        serde_json::from_str(&fs::read_to_string(format!("{REPO_ROOT}/tests/data/pve/schema.json")).expect("a schema"))
            .expect("JSON");
    let stories = pitlane_stories::list_stories()
        .into_iter()
        .filter(|story| story.history_file().to_string_lossy().contains("/recovery-"));
    let printed: String = stories.map(|story| fs::read_to_string(story.history_file()).expect("a history")).collect();
    assert!(
        printed.lines().all(|line| !line.replace("enforce", "").contains("force") || line.contains("pvesr delete"))
    );
    for (command, method, path) in [
        ("qmrestore ", "POST", "/nodes/{node}/qemu"),
        ("pct restore ", "POST", "/nodes/{node}/lxc"),
        ("qm set ", "PUT", "/nodes/{node}/qemu/{vmid}/config"),
        ("pct set ", "PUT", "/nodes/{node}/lxc/{vmid}/config"),
        ("pvesr delete ", "DELETE", "/cluster/replication/{id}"),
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
            uses.flat_map(|rest| rest.split([' ', ')', ';'])).filter_map(|word| word.strip_prefix("--")).collect();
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
