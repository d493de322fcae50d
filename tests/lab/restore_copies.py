"""Restore tests by pitlane-restore: the choice of the backup, isolation, and the removal of nothing but its own copy."""
import itertools
import os
import signal
import time

from restore_cluster import CONFIGS, CONTAINER, UUID, VM, find_backup, step

COPY = 9000101
RESTORE = [find_backup(), step("restore-copy", storage="scratch")]
REMOVE = [step("remove-copy")]
TEST = [*RESTORE, step("isolate-copy"), step("eject-images", kept=[]), step("start-copy"), step("ask-agent", seconds=0), *REMOVE]
WAITING_TEST = [*TEST[:-2], step("ask-agent", seconds=600), *REMOVE]
TIED_VM = VM + """args: -chardev socket
cicustom: user=local:snippets/a
hookscript: local:snippets/hook
hostpci0: 0000:01:00.0
ide0: local:iso/debian.iso,media=cdrom
ide2: local:vm-101-cloudinit,media=cdrom
ivshmem: size=1
later-feature: 1
net1: e1000=BC:24:11:00:00:03
protection: 1
scsi1: shared:vm-101-disk-1,size=1G
scsi2: /dev/disk/by-id/x
serial0: socket
serial1: /dev/ttyS0
tags: customer-acme
usb0: host=1-1
virtiofs0: data

[PENDING]
net2: virtio=BC:24:11:00:00:04,bridge=vmbr0
"""


def check_nothing_left(cluster, before):
    cluster.check("nothing is left", cluster.guest_files() == before and not cluster.look()["copies"], (cluster.guest_files(), cluster.look()))


def run_clean_test(cluster, steps=TEST):
    before = cluster.guest_files()
    status = cluster.result(cluster.begin(cluster.job(steps, copy=COPY)))
    check_nothing_left(cluster, before)
    return status


def begin_and_hold(cluster, fault):
    """Begins a test, and returns when it hangs in the restore or waits for the agent."""
    cluster.write("faults/" + fault)
    job = cluster.begin(cluster.job(WAITING_TEST, copy=COPY))
    cluster.wait_for_file("restoring" if fault == "restore-hangs" else "asked")
    return job


def lose_job(cluster, fault):
    job = begin_and_hold(cluster, fault)
    cluster.kill_unit()
    cluster.check("the job is lost", cluster.result(job)["state"] == "lost" and cluster.look()["copies"] == {str(COPY): job["id"]})


def test_copy_of_vm(cluster):
    cluster.reset(config=TIED_VM)
    cluster.write("volumes/shared/shared:vm-101-disk-1")
    status = run_clean_test(cluster)
    cluster.check("the report", (status["state"], status["backup"], status["percent"]) == ("succeeded", cluster.backup, 100)
                  and None not in (status["restore_millis"], status["boot_millis"]), status)
    restored, started = cluster.read("restored").split("\n[")[0], cluster.read("started")
    cluster.check("harmless as restored", "bridge" not in restored and restored.count("link_down=1") == 2
                  and all(line in restored for line in ("onboot: 0", "protection: 0", "tags: pitlane-restore-test")), restored)
    keys = " ".join(line.split(":")[0] for line in started.splitlines()[1:])
    cluster.check("as started", keys == "agent ide0 ide2 name onboot protection scsi0 serial0 smbios1 tags" and "ide0: none" in started, started)


def test_copy_of_container(cluster):
    cluster.reset("lxc", CONTAINER + "dev0: /dev/kvm\nmp0: /srv,mp=/srv\nlxc.idmap: u 0 100000 65536\nlxc.apparmor.profile: unconfined\n")
    cluster.check("it answers", run_clean_test(cluster)["boot_millis"] is not None)
    cluster.check("cards and ID map", "bridge" not in cluster.read("restored") and "lxc.idmap" in cluster.read("started"), cluster.read("restored"))
    for line in ("lxc.mount.entry: /srv srv none bind", "lxc.hook.start: /bin/x", "lxc.net.1.type: phys", "lxc.include: /etc/x"):
        cluster.reset("lxc", CONTAINER + line + "\n")
        cluster.refuses("not-isolated", line.split(":")[0], TEST, copy=COPY)


def test_boot_not_seen(cluster):
    for config, words in ((VM, "did not answer"), (VM.replace("agent: 1", "agent: enabled=0,fstrim_cloned_disks=1"), "no guest agent"),
                          (VM + "template: 1\n", "template")):
        cluster.reset(config=config)
        cluster.write("faults/silent-agent")
        status = run_clean_test(cluster)
        cluster.check(words, (status["state"], status["boot_millis"]) == ("succeeded", None) and words in status["reason"], status)


def test_choice_of_backup(cluster):
    older, stranger = cluster.add_backup(VM, day=5), cluster.add_backup("name: other\n", day=11)
    unusable = [cluster.add_backup(VM, day=12, size=1), cluster.add_backup(VM, day=13, subtype="lxc"), cluster.add_backup(VM, day=14, vmid=102)]
    said = cluster.refuses("backup-unusable", "another guest", [find_backup(identifiers=[UUID], not_before="2026-08-10T00:00:01Z")])
    cluster.check("the other guest's backup is reported", said["reason"].startswith(said["backup_of_other_guest"] + " "), said)
    unreadable = cluster.add_backup("", day=15)
    for search, expected in (({}, stranger), ({"identifiers": [UUID.upper()]}, cluster.backup), ({"volume": older}, older)):
        cluster.check(search, cluster.succeeds([find_backup(**search)])["backup"] == expected)
    for volume in unusable:
        status = cluster.refuses("backup-unusable", "does not list", [find_backup(volume=volume)])
        cluster.check("a missing backup is not named", not status.get("backup"), status)
    status = cluster.refuses("backup-unusable", "cannot be read", [find_backup(volume=unreadable)])
    cluster.check("an unreadable backup is named", status.get("backup") == unreadable, status)
    cluster.succeeds([find_backup(identifiers=[UUID], not_before="2026-08-10T00:00:00Z")])


def test_choice_among_failed_backups(cluster):
    rejected = cluster.add_backup(VM, day=11)
    broken = cluster.add_backup(VM, day=12, verification={"state": "failed"})
    for search, expected in (({}, rejected), ({"avoided": [rejected]}, cluster.backup), ({"avoided": [rejected, cluster.backup]}, rejected),
                             ({"volume": broken}, broken)):
        cluster.check(search, cluster.succeeds([find_backup(**search)])["backup"] == expected)


def test_id_in_use(cluster):
    for words, path, text in (
        ("a guest on pve3", "pve/nodes/pve3/lxc/%d.conf", ""), ("parked", "pve/nodes/pve3/lxc/%d.conf.parked-1-0", ""),
        ("the volume", "volumes/pve2/scratch:vm-%d-cloudinit", ""), ("the volume", "volumes/shared/shared:vm-%d-disk-3", ""),
        ("HA resource", "pve/ha/resources.cfg", "vm: %d\n\tstate ignored\n"), ("replication", "pve/replication.cfg", "local: %d-0\n"),
        ("backup job", "pve/jobs.cfg", "vzdump: daily\n\tvmid 100,%d\n"), ("firewall", "pve/firewall/%d.fw", ""),
        ("pool", "pve/user.cfg", "pool:acme::100,%d::\n"), ("permission", "pve/user.cfg", "acl:1:/vms/%d:ann@pve:PVEVMUser:\n"),
    ):
        cluster.reset()
        cluster.write(path.replace("%d", str(COPY)), text.replace("%d", str(COPY)))
        cluster.refuses("would-overwrite", words, TEST, copy=COPY)
    cluster.refuses("would-overwrite", "itself", TEST, copy=101)
    cluster.reset()
    cluster.set_members(quorate=0)
    cluster.refuses("no-quorum", "pve2", TEST, copy=COPY)


def test_stranger_takes_id(cluster):
    for config in ("lock: create\n", "memory: 128\n", "name: theirs\n"):
        cluster.reset()
        cluster.write("faults/stranger-takes-id", config)
        before = {**cluster.guest_files(), cluster.config_path("pve2", COPY): config}
        status = cluster.result(cluster.begin(cluster.job(TEST, copy=COPY)))
        cluster.check("the race is lost", status["refusal"] == "would-overwrite" and "already exists" in status["reason"], status)
        check_nothing_left(cluster, before)


def test_steps_out_of_order(cluster):
    cluster.refuses("backup-unusable", "has not chosen", TEST[1:], copy=COPY)
    cluster.refuses("not-isolated", "net0", [*RESTORE, step("start-copy")], copy=COPY)
    cluster.succeeds(REMOVE, copy=COPY)
    cluster.write(cluster.config_path("pve2", COPY), "tags: pitlane-restore-test\n")
    for one in TEST[2:]:
        cluster.refuses("not-ours", str(COPY), [one], copy=COPY)
    cluster.refuses("not-ours", "101", REMOVE, copy=101, node="pve1")


def test_failures(cluster):
    for kind in CONFIGS:
        cluster.reset(kind)
        cluster.write("faults/restore-fails")
        before = {**cluster.guest_files(), "volumes/shared/shared:vm-%d-disk-7" % COPY: "a stranger's"}
        status = cluster.result(cluster.begin(cluster.job(TEST, copy=COPY)))
        cluster.check("the restore fails", (status["state"], status["refusal"], status["steps_done"]) == ("failed", None, 1), status)
        check_nothing_left(cluster, before)
    for fault, state in (("start-fails", "failed"), ("destroy-leaves-volumes", "succeeded"), ("storage-down-shared", "succeeded"),
                         ("storage-down-scratch", "failed")):
        cluster.reset()
        cluster.write("faults/" + fault)
        cluster.check(fault, run_clean_test(cluster)["state"] == state)


def test_volume_that_appears_during_the_restore(cluster):
    job = begin_and_hold(cluster, "restore-hangs")
    cluster.write("volumes/shared/shared:vm-%d-disk-0" % COPY, "a stranger's")
    cluster.remove("faults/restore-hangs")
    cluster.check("it stays", cluster.result(job)["state"] == "succeeded" and "unused0" in cluster.read("restored")
                  and cluster.read("volumes/shared/shared:vm-%d-disk-0" % COPY))


def test_progress(cluster):
    disk = "restore proxmox backup image: pbs-restore\nprogress %d%% (read %d bytes, zeroes = 0%% (0 bytes), duration 1 sec)\n"
    for output, percent in (("", 40), (disk % (100, 1024) + "restore image complete (bytes=1024, duration=1s)\n" + disk % (66, 2048), 75)):
        cluster.reset()
        cluster.write("faults/restore-output", output)
        job = begin_and_hold(cluster, "restore-hangs")
        status = cluster.look()["jobs"][job["id"]]
        cluster.check("percent", (status["state"], status["percent"]) == ("running", percent), status)
        cluster.remove("faults/restore-hangs")
        cluster.result(job)


def test_cancel_shutdown_and_kill(cluster):
    for kind, fault in itertools.product(CONFIGS, ("restore-hangs", "silent-agent")):
        for ending in ("cancelled", "lost", "killed"):
            cluster.reset(kind)
            before = cluster.guest_files()
            if ending == "killed":
                lose_job(cluster, fault)
                cluster.succeeds(REMOVE, copy=COPY)
            else:
                job = begin_and_hold(cluster, fault)
                if ending == "cancelled":
                    cluster.ask("restore-cancel " + job["id"])
                else:
                    os.kill(int(cluster.read("pve2/unit.pid")), signal.SIGTERM)
                cluster.check(ending, cluster.result(job)["state"] == ending)
            check_nothing_left(cluster, before)


def test_copy_that_a_person_changed(cluster):
    path = cluster.config_path("pve2", COPY)
    lose_job(cluster, "silent-agent")
    config = cluster.read(path)
    cluster.refuses("not-ours", "has not made", [step("start-copy")], copy=COPY)
    cluster.write("pve/ha/resources.cfg", "vm: %d\n" % COPY)
    cluster.refuses("ha-guest", "HA", REMOVE, copy=COPY)
    cluster.remove("pve/ha/resources.cfg")
    cluster.remove("running/%d" % COPY)
    for lines in ("scsi5: shared:vm-%d-disk-0\n" % COPY, "\n[before]\nvmstate: shared:vm-%d-state-a\n" % COPY):
        cluster.write(path, config + lines)
        cluster.refuses("not-ours", "shared:vm", REMOVE, copy=COPY)
    cluster.write(path, config.split("\n", 1)[1])
    cluster.refuses("not-ours", "so it stays", REMOVE, copy=COPY)

    cluster.reset()
    lose_job(cluster, "restore-hangs")
    os.utime(cluster.top / path, (time.time() + 3600,) * 2)
    cluster.refuses("not-ours", "so it stays", REMOVE, copy=COPY)


def test_killed_at_every_change_of_a_test(cluster):
    for point in itertools.count(2):
        cluster.reset()
        before = cluster.guest_files()
        job = cluster.begin(cluster.job(TEST, copy=COPY), KILL_UNIT_AT=str(point))
        if cluster.result(job)["state"] != "lost":
            return cluster.check("it was killed", point > 20, point)
        cluster.begin(job)
        cluster.succeeds(REMOVE, copy=COPY)
        check_nothing_left(cluster, before)
        cluster.check("at most one restore", len(cluster.calls("qm create")) <= 1)


def test_lost_quorum_is_not_blamed_on_the_backup(cluster):
    cluster.write("faults/restore-hangs")
    cluster.write("faults/restore-fails")
    job = cluster.begin(cluster.job([find_backup(), step("restore-copy", storage="scratch")], copy=990000))
    cluster.wait_for_file("restoring")
    cluster.set_members(quorate=0)
    cluster.remove("faults/restore-hangs")
    status = cluster.result(job)
    cluster.check("it is a refusal", status["refusal"] == "no-quorum", status)
    cluster.check("the copy stays owed", "990000" in cluster.look()["copies"])
