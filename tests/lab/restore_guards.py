"""The same cases for pitlane-restore and for the printed commands.

tests/data/restore-blocks has each job, and the block that pitlane prints for it. A unit test of the printer keeps the blocks current.
"""
import json

from restore_cluster import CONFIGS, CONTAINER, HERE, VM

BLOCKS = HERE.parent / "data/restore-blocks"
HA = "vm: 100\n\tstate ignored\n\nvm: 101\n%s\nvm: 1011\n\tstate ignored\n"


def run_both_ways(cluster, name, refusal=None, current=None, backup=None, files=None):
    """Runs the job and then the block, each on a fresh cluster. Returns for each the files before and after, and what was started."""
    job, results = json.loads((BLOCKS / (name + ".json")).read_text()), []
    for way in ("script", "block"):
        cluster.reset(job["kind"], backup, offline=["pve1"])
        for path, text in {cluster.config_path("pve1"): current or CONFIGS[job["kind"]], **(files or {})}.items():
            cluster.write(path, text)
        before = cluster.guest_files()
        if way == "script":
            said = cluster.result(cluster.begin(job))
            is_expected = (said["state"], said["refusal"]) == ("failed" if refusal else "succeeded", refusal)
        else:
            said = cluster.paste((BLOCKS / (name + ".txt")).read_text())
            is_expected = "STOPPED at" in said.stdout if refusal else not said.returncode and not said.stderr
        started = cluster.read("started")
        cluster.check("%s of %s, refusal %s" % (way, name, refusal), is_expected and bool(started) != bool(refusal), (said, files))
        results.append((before, cluster.guest_files(), started or ""))
    return results


def check_refused_early(cluster, name, refusal, **case):
    for before, after, _ in run_both_ways(cluster, name, refusal, **case):
        cluster.check("%s changes nothing: %s" % (name, case), before == after, after)


def check_started(cluster, name, has=(), lacks=(), **case):
    for _, _, started in run_both_ways(cluster, name, **case):
        cluster.check("%s has %s and lacks %s" % (name, has, lacks),
                      all(text in started for text in has) and not any(text in started for text in lacks), started)


def test_guard_against_ha(cluster):
    resources, ignored = "pve/ha/resources.cfg", HA % "\tcomment a\n\tstate ignored\n"
    check_refused_early(cluster, "move-vm", "ha-guest", files={resources: HA % ""})
    check_refused_early(cluster, "restore-container", "ha-guest", files={resources: "ct: 101\n\tcomment state ignored\n\tstate stopped\n"})
    check_refused_early(cluster, "move-vm", "ha-guest", files={resources: ignored, "pve/ha/manager_status": '{"service_status":{"vm:101":{}}}'})
    check_started(cluster, "move-vm", files={resources: ignored})
    check_started(cluster, "move-vm", files={resources: "vm: 1011\n\tstate started\n"})


def test_guard_against_replication(cluster):
    """The job that the plan knows, 101-0, is gone."""
    jobs = "local: 101-1\n{0}\ttarget pve2\n\nlocal: 1011-0\n\ttarget pve2\n\nlocal: 101-2\n{0}\ttarget pve3\n"
    for name in ("move-vm", "restore-vm"):
        for _, after, _ in run_both_ways(cluster, name, files={"pve/replication.cfg": jobs.format("")}):
            cluster.check("the guest's jobs are disabled", after["pve/replication.cfg"] == jobs.format("\tdisable\n"), after)


def test_guard_against_unplanned_disks(cluster):
    for current in (VM.replace("disk-0", "disk-01"), VM + "virtio1: size=2G,file=shared2:vm-101-disk-1\n"):
        check_refused_early(cluster, "move-vm", "disks-differ", current=current)
    found = cluster.result(cluster.begin(json.loads((BLOCKS / "move-vm.json").read_text())))["found_disks"]
    cluster.check("the disks are reported", found[1:] == [{"key": "virtio1", "volume": "shared2:vm-101-disk-1", "options": "size=2G"}], found)
    said = cluster.paste((BLOCKS / "move-vm.txt").read_text()).stdout
    cluster.check("the block reports them", "failed 101 --reason 'disks[scsi0: " in said and "|virtio1: size=2G,file=shared2:vm-101-disk-1]'" in said, said)
    check_started(cluster, "move-vm", current=VM + "scsi1: shared:vm-101-disk-1\nide2: local:iso/a.iso,media=cdrom\n\n[old]\nscsi2: local:a\n")


def test_guard_against_restoring_without_a_new_disk(cluster):
    job = json.loads((BLOCKS / "restore-vm.json").read_text())
    job["guards"]["movable_disks"] = {"volumes": ["local:vm-101-disk-0"], "storages": []}
    cluster.reset("qemu", None, offline=["pve1"])
    cluster.write(cluster.config_path("pve1"), VM + "scsi1: shared:vm-101-disk-1\n")
    said = cluster.result(cluster.begin(job))
    cluster.check("the disks are reported", said["refusal"] == "disks-differ" and len(said["found_disks"]) == 2, said)
    cluster.check("the file stays", cluster.read(cluster.config_path("pve1")) is not None, said)


def test_guard_against_dropping_a_shared_bind_mount(cluster):
    added = "mp0: /mnt/nas,mp=/data/new,shared=1\n"
    others = "mp1: /srv/a,mp=/a,shared=1\nmp2: /srv/b,mp=/data,shared=1\nmp3: /srv/c,mp=/c\n"
    check_started(cluster, "restore-container", backup=CONTAINER + "mp1: local:subvol-101-disk-1,mp=/data\n",
                  current=CONTAINER + added + others, has=(added,), lacks=("/srv",))


def test_guard_against_dropping_a_shared_physical_disk(cluster):
    shared = "scsi1: /dev/mapper/lun,backup=0,shared=1\n"
    check_started(cluster, "restore-vm", backup=VM, current=VM + shared + "scsi2: /dev/sdz\n", has=(shared,), lacks=("/dev/sdz",))


def test_guard_against_full_storage(cluster):
    """Each storage has 100 GiB free, and a test keeps 20."""
    check_refused_early(cluster, "test-vm", "no-space", backup=VM + "scsi1: local:vm-101-disk-1,size=80G\n")
    check_started(cluster, "test-vm", backup=VM + "scsi1: local:vm-101-disk-1,size=79G\nscsi2: local:vm-101-disk-2,backup=0,size=9T\n")
    check_refused_early(cluster, "restore-vm", "no-space", backup=VM + "sata1: local:vm-101-disk-1,size=0.5T\n")
    check_refused_early(cluster, "restore-container", "no-space", backup=CONTAINER + "mp0: local:subvol-101-disk-1,mp=/a,size=102400M\n")


def test_guard_against_full_memory(cluster):
    """Each node has 16 GiB available, and a test keeps 2."""
    check_refused_early(cluster, "test-vm", "no-memory", backup=VM + "memory: 14337\n")
    check_refused_early(cluster, "restore-vm", "no-memory", backup=VM + "memory: current=16385\n")
    check_refused_early(cluster, "move-vm", "no-memory", current=VM + "memory: 16385\n")
    check_started(cluster, "restore-vm", backup=VM + "memory: 16384\n")
    for name in ("test-container", "restore-vm"):
        run_both_ways(cluster, name, "no-memory", files={"faults/memory-fills-during-restore": ""})


def test_guard_against_old_devices(cluster):
    old = "hostpci0: 0000:03:00.0\nhostpci1: 0000:04:00.0\nusb0: host=1-2\nargs: -a\nserial0: /dev/ttyS0\nserial1: socket\n"
    check_started(cluster, "restore-vm", backup=VM + old, current=VM + "hostpci1: mapping=gpu\nhostpci10: 05:00\n\n[old]\nusb0: host=1-2\n",
                  has=("hostpci1: mapping=gpu", "serial1", "scsi0", "vmbr0"), lacks=("0000:0", "hostpci10", "usb0", "args", "ttyS0"))
    kept = "mp1: /mnt/nas,mp=/b,shared=1\n"
    old = "mp0: /srv/customers,mp=/a\ndev0: /dev/kvm\nlxc.mount.entry: /srv a none bind\nlxc.idmap: u 0 1000 1\nmp2: local:subvol-101-disk-1,mp=/c\n"
    check_started(cluster, "restore-container", backup=CONTAINER + kept + old, current=CONTAINER + kept,
                  has=(kept, "lxc.idmap", "mp2", "rootfs"), lacks=("/srv", "dev0"))


def test_guard_against_copies_that_reach_production(cluster):
    unsafe = "scsi1: /mnt/nas/db data.raw\nscsi2: shared:vm-9000101-disk-5\nide2: local:iso/a.iso,media=cdrom\nfuture0: 1\n\n[PENDING]\nnet1: virtio\n"
    check_started(cluster, "test-vm", backup=VM + unsafe, has=("scsi0: scratch:", "ide2: none", "agent"),
                  lacks=("scsi1", "scsi2", "future0", "net", "onboot: 1"))
    check_started(cluster, "test-container", backup=CONTAINER + "lxc.apparmor.profile: unconfined\nlxc.cgroup2.devices.allow: a\nlxc.idmap: u 0 1 1\n",
                  has=("rootfs", "lxc.idmap"), lacks=("apparmor", "cgroup2", "net0"))
    for backup in (CONTAINER + "lxc.include: /etc/lxc/nas.conf\n", CONTAINER.replace("local:", "/srv/")):
        run_both_ways(cluster, "test-container", "not-isolated", backup=backup)
    for path, text in (("pve/ha/resources.cfg", "vm: 9000101\n"), ("pve/firewall/9000101.fw", ""), ("volumes/pve2/scratch:vm-9000101-disk-0", "")):
        check_refused_early(cluster, "test-vm", "would-overwrite", files={path: text})


def test_guard_against_removing_a_guest_in_use(cluster):
    removal = (BLOCKS / "test-vm-removal.txt").read_text()
    path = cluster.config_path("pve2", 9000101)
    cluster.paste((BLOCKS / "test-vm.txt").read_text())
    copy = cluster.read(path)
    for config, resources in ((copy.replace("pitlane-restore-test", "shop"), ""), (copy + "net0: virtio,bridge=vmbr0\n", ""),
                              (copy + "scsi1: shared:vm-9000101-disk-1\n", ""), (copy, "vm: 9000101\n")):
        cluster.write(path, config)
        cluster.write("pve/ha/resources.cfg", resources)
        said = cluster.paste(removal)
        cluster.check("the guest stays", "STOPPED at" in said.stdout and cluster.read(path) == config, (said, config))
    cluster.write("pve/ha/resources.cfg")
    said = cluster.paste(removal)
    cluster.check("the copy is removed", not said.returncode and cluster.read(path) is None, said)


def test_guard_against_blaming_the_backup(cluster):
    check_refused_early(cluster, "test-vm", "backup-storage-away", files={"faults/storage-down-backups": ""})
    for output, refusal in (("Error: connection reset", "backup-storage-away"), ("write failed: No space left on device", "no-space")):
        run_both_ways(cluster, "test-vm", refusal, files={"faults/restore-fails": "", "faults/restore-output": output})

    job = json.loads((BLOCKS / "test-vm.json").read_text())
    cluster.reset(job["kind"], offline=["pve1"])
    cluster.write(cluster.config_path("pve1"), CONFIGS[job["kind"]])
    cluster.write("faults/restore-fails", "")
    cluster.write("faults/restore-output", "Error: error extracting archive - No space left on device (os error 28)")
    said = cluster.result(cluster.begin(job))
    cluster.check("a full volume is not a full storage", said["refusal"] is None and "--rootfs" in said["reason"], said)


def test_guard_settings_are_announced_and_validated(cluster):
    cluster.check("announced", json.loads(cluster.ask("restore-features").stdout) == {"guards": True})
    for guards in ([], {"keep_free_space_mib": -1}, {"keep_free_space_mib": 0, "unknown": 1}):
        cluster.refuses("not-allowed", "`guards`", [{"step": "start"}], guards=guards)
