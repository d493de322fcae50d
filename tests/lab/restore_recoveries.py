"""Recoveries by pitlane-restore: which guests it takes, what it may then do to them, and the failback."""
import itertools
import json

from restore_cluster import CONTAINER, VM, find_backup, step

START = step("start")
PARK = step("park-config", node="pve1", suffix="202608110300-0")
UNPARK = {**PARK, "step": "unpark-config"}
MOVE = step("move-config", to="pve2", **{"from": "pve1"})
RESTORE = [find_backup(), step("restore", storage="local")]
MIGRATE = step("migrate", to="pve1", how="online-with-local-disks", storages={"a": "b", "c": "d"})
DETACH = step("detach-disks", keys=["scsi0"], protected=False)
REPLICATION = "local: 101-0\n\ttarget pve2\n\nlocal: 1011-0\n\ttarget pve2\n"
PARKED = "pve/nodes/pve1/qemu-server/101.conf.parked-202608110300-0"


def attach(key, volume, options=None):
    return step("attach-disks", disks=[{"key": key, "volume": volume, "options": options}], protected=False)


def replace(key, old, new, options=None):
    return step("replace-drive", old_volume=old, new={"key": key, "volume": new, "options": options})


def test_restore_and_failback(cluster):
    config = VM + "cipassword: secret\nide0: shared:iso/ä.iso,media=cdrom\nide1: local:iso/b.iso,media=cdrom\nscsi1: shared:vm-101-disk-1,backup=0,size=1G\n"
    cluster.reset(config=config, offline=["pve1"])
    cluster.write(cluster.config_path("pve1"), config.replace("secret", "newer"))
    cluster.write("pve/firewall/101.fw", "current rules\n")
    cluster.write("faults/backup-has-firewall")
    status = cluster.succeeds([
        step("assert-node-offline", node="pve1"), step("assert-disk-unchanged", node="pve1", key="scsi0", volume="local:vm-101-disk-0"),
        PARK, step("clear-cloudinit", storage="local"), *RESTORE, attach("scsi1", "shared:vm-101-disk-1", "import-from=/dev/sda"),
        step("eject-images", kept=["shared:iso/ä.iso"]), step("show-changes", outage="202608110300", parked_on="pve1"), START])
    started = cluster.read("started")
    cluster.check("as started", all(line in started for line in ("scsi1: shared:vm-101-disk-1,backup=0\n", "ä.iso", "ide1: none", "vmbr0")), started)
    cluster.check("the changes", "> ide1: none,media=cdrom" in status["lines"] and "secret" not in str(status), status)
    cluster.check("what stays", cluster.read("pve/firewall/101.fw") == "current rules\n" and cluster.read(PARKED))
    cluster.set_members()
    cluster.refuses("not-ours", "not from pve3", [{**MIGRATE, "to": "pve3"}])
    cluster.succeeds([step("eject-cd", key="ide0"), MIGRATE])
    cluster.check("the migration", cluster.calls("qm migrate") == ["qm migrate 101 pve1 --online --with-local-disks --targetstorage a:b,c:d"])
    cluster.refuses("not-ours", "is back", [START], node="pve1")


def test_old_cloudinit_drive(cluster):
    free = [step("free-old-cloudinit", storage="local")]
    for volume in ("pve1/local:vm-101-cloudinit", "pve2/local:vm-101-cloudinit", "pve2/local:vm-101-disk-0", "pve2/local:vm-102-cloudinit"):
        cluster.write("volumes/" + volume)
    cluster.refuses("not-ours", "not on another node", free, node="pve1")
    cluster.refuses("not-ours", "not on another node", free, guest=102)
    cluster.write(cluster.config_path("pve1"), VM + "lock: migrate\n")
    cluster.refuses("busy", "is locked", free)
    cluster.write(cluster.config_path("pve1"), VM)
    for shared in ("dir: local\n\tshared 1\n", "dir: local\n\tshared\n", "rbd: local\n\tpool vms\n"):
        cluster.write("pve/storage.cfg", shared)
        cluster.refuses("not-allowed", "not known to be local", free)
    cluster.write("pve/storage.cfg", "dir: local\n\tcontent images\n")
    cluster.succeeds(free)
    cluster.succeeds(free)
    cluster.check("only that drive is freed", cluster.calls("pvesm free") == ["pvesm free local:vm-101-cloudinit"])


def test_guest_of_healthy_node(cluster):
    cluster.write("running/101", "pve1")
    cluster.write("pve/replication.cfg", REPLICATION)
    for node in ("pve1", "pve2"):
        for one in (PARK, MOVE, step("stop", node="pve1"), step("disable-replication", job="101-0")):
            cluster.refuses("node-online", "pve1 is online", [one], node=node)
    for one in (START, MIGRATE, DETACH, step("unlock"), attach("scsi1", "shared:vm-102-disk-0"), step("eject-cd", key="ide0"),
                step("eject-images", kept=[]), step("forget-volume", volume="a:b"), replace("efidisk0", "a:b", "a:1"),
                step("show-changes", outage="1", parked_on=None)):
        cluster.refuses("not-ours", "was not taken", [one], node="pve1")
    cluster.refuses("would-overwrite", "has the ID", RESTORE)
    cluster.refuses("not-ours", "was not taken", [step("restore", storage="local")], guest=102)
    cluster.refuses("guest-runs", "pve1", [step("assert-stopped", node="pve1")])
    cluster.refuses("node-online", "pve1", [step("assert-node-offline", node="pve1")])
    # A node that was removed from the cluster is not listed.
    cluster.succeeds([step("assert-node-offline", node="pve9")])
    # Ceph's volumes have no device file.
    cluster.write(cluster.config_path("pve1"), VM.replace("local:", "shared:") + "ide0: local:iso/gone.iso,media=cdrom\n")
    cluster.write("volumes/shared/shared:vm-101-disk-0")
    cluster.refuses("node-online", "can read all disks", [step("stop", node="pve1")], node="pve1")


def test_conditions_of_a_takeover(cluster):
    cluster.set_members(["pve1", "pve3"], quorate=0)
    cluster.refuses("no-quorum", "pve2", [MOVE])
    cluster.set_members(["pve1"])
    cluster.refuses("guest-changed", "scsi0", [step("assert-disk-unchanged", node="pve1", key="scsi0", volume="local:vm-101-disk")])
    cluster.refuses("config-gone", "not on pve1", [MOVE], kind="lxc")
    cluster.refuses("not-allowed", "runs the job", [{**MOVE, "to": "pve3"}])
    cluster.write(PARKED, "name: earlier\n")
    cluster.refuses("would-overwrite", "exists already", [PARK])
    cluster.remove(PARKED)
    cluster.write("volumes/pve2/local:vm-101-cloudinit")
    cluster.refuses("would-overwrite", "pvesm free local:vm-101-cloudinit", [step("clear-cloudinit", storage="local")])
    cluster.write("pve/ha/resources.cfg", "vm: 100\n\tstate ignored\n\nvm: 101\n")
    cluster.refuses("ha-guest", "managed by HA", [MOVE])
    cluster.write("pve/ha/resources.cfg", "vm: 101\n\tstate ignored\n")
    cluster.write("pve/ha/manager_status", '{"service_status":{"vm:101":{}}}')
    cluster.refuses("ha-guest", "not yet released", [MOVE])
    cluster.write("pve/ha/manager_status", '{"service_status":{}}')
    cluster.succeeds([MOVE])
    cluster.refuses("config-gone", "not on pve1", [{**MOVE, "to": "pve3"}], node="pve3")


def test_conditions_of_a_start(cluster):
    cluster.write("volumes/pve2/local:vm-101-disk-0", "replica")
    cluster.set_members(["pve1"])
    cluster.succeeds([MOVE])
    cluster.set_members()
    cluster.refuses("node-online", "from which guest 101 was taken", [START])
    cluster.set_members(["pve1"], quorate=0)
    cluster.refuses("no-quorum", "pve2", [START])
    cluster.set_members(["pve1"])
    cluster.write("pve/ha/resources.cfg", "vm: 101\n")
    cluster.refuses("ha-guest", "HA", [START])
    cluster.remove("pve/ha/resources.cfg")
    cluster.write(cluster.config_path("pve2"), VM.replace("uuid=6", "uuid=7"))
    cluster.refuses("not-ours", "is not the guest that was taken", [START])
    cluster.write(cluster.config_path("pve2"), VM)
    cluster.succeeds([START, START])
    cluster.refuses("guest-runs", "running", [DETACH])
    cluster.refuses("node-online", "is not stopped", [step("stop", node="pve2")])
    cluster.refuses("guest-runs", "running", [{**PARK, "node": "pve2"}])
    cluster.remove("running/101")
    cluster.refuses("not-ours", "is finished", [DETACH])
    mark = json.loads(cluster.read("pve/priv/pitlane-restore/101.json"))
    cluster.write("pve/priv/pitlane-restore/101.json", json.dumps({**mark, "taken_at": mark["taken_at"] - 8 * 86400}))
    cluster.refuses("not-ours", "last 7 days", [START])
    cluster.set_members()
    cluster.succeeds([MIGRATE])


def test_replica_and_adjustments(cluster):
    cluster.reset(offline=["pve1"], config=VM + "efidisk0: local:vm-101-disk-2,efitype=4m\nide2: local:vm-101-cloudinit,media=cdrom\nlock: backup\n"
                  "protection: 1\nscsi1: local:vm-101-disk-1\n")
    cluster.write("pve/replication.cfg", REPLICATION)
    same_age = step("assert-replica-consistent", job="101-0", datasets=["tank/a", "tank/b"])
    cluster.write("snapshots/tank/a", "tank/a@__replicate_101-0_100__\ntank/a@__replicate_101-0_200__")
    said = cluster.refuses("replica-unusable", "cannot be read", [same_age])
    cluster.check("the missing replica is reported", said["missing_replica"] == "tank/b", said)
    for snapshot, words in (("101-1_200", "has no snapshot"), ("101-0_100", "different times")):
        cluster.write("snapshots/tank/b", "tank/b@__replicate_%s__" % snapshot)
        cluster.refuses("replica-unusable", words, [same_age])
    cluster.write("snapshots/tank/b", "tank/b@__replicate_101-0_200__")
    adjustments = [step("unlock"), step("detach-disks", keys=["scsi1"], protected=True), replace("efidisk0", "local:vm-101-disk-2", "shared:1", "efitype=4m"),
                   replace("ide2", "local:vm-101-cloudinit", "shared:cloudinit"),
                   *(step("forget-volume", volume="local:vm-101-disk-%d" % n) for n in (1, 2))]
    cluster.succeeds([same_age, MOVE, *adjustments])
    once = cluster.read(cluster.config_path("pve2"))
    cluster.succeeds([step("disable-replication", job="101-0"), *adjustments])
    cluster.check("adjusted once", once == cluster.read(cluster.config_path("pve2")) and "protection: 1" in once and once.count("shared:") == 2
                  and not any(key in once for key in ("unused", "scsi1", "lock")), once)
    cluster.check("replication is disabled without a step", cluster.calls("pvesr") == ["pvesr disable 101-0"], cluster.calls("pvesr"))
    cluster.refuses("guest-changed", "cloud-init", [{**DETACH, "keys": ["ide2"]}])
    cluster.refuses("guest-changed", "not a CD drive", [step("eject-cd", key="scsi0")])
    cluster.refuses("guest-changed", "not a cloud-init drive", [replace("scsi0", "local:vm-101-disk-0", "local:cloudinit")])
    cluster.refuses("would-overwrite", "is intact", [replace("ide2", "shared:vm-101-cloudinit", "local:cloudinit")])
    cluster.write("faults/set-fails")
    cluster.result(cluster.begin(cluster.job([DETACH])))
    cluster.check("protected after a failure", "protection: 1" in cluster.read(cluster.config_path("pve2")))
    cluster.set_members()
    cluster.refuses("would-overwrite", "replication job 101-0", [MIGRATE])


def test_dead_storage(cluster):
    cluster.reset("lxc", CONTAINER + "mp0: shared:subvol-101-disk-1,mp=/a,backup=0\nprotection: 1\n")
    cluster.write("running/101", "pve1")
    cluster.write("faults/storage-down-local")
    cluster.write("faults/ignores-stop")
    cluster.refuses("node-online", "is not taken", [PARK])
    cluster.refuses("guest-runs", "pve1", [step("stop", node="pve1"), PARK], node="pve1")
    cluster.remove("faults/ignores-stop")
    cluster.succeeds([step("stop", node="pve1"), step("assert-stopped", node="pve1"), PARK], node="pve1")
    cluster.succeeds([find_backup(), step("restore", storage="scratch")])
    cluster.refuses("guest-changed", "was not mp0", [attach("mp0", "shared:subvol-102-disk-0")])
    cluster.succeeds([attach("mp0", "shared:subvol-101-disk-1"), START])
    cluster.check("as started", "mp=/a" in cluster.read("started") and "protection: 1" in cluster.read("started"), cluster.read("started"))


def test_failed_restore(cluster):
    park_remainder = step("park-config", node="pve2", suffix="failed-202608110300-1")
    for has_returned in (False, True):
        cluster.reset(offline=["pve1"])
        cluster.write("faults/restore-fails")
        cluster.check("it fails", cluster.result(cluster.begin(cluster.job([PARK, *RESTORE, START])))["steps_done"] == 2)
        cluster.remove("faults/restore-fails")
        cluster.refuses("guest-changed", "empty remainder", [START])
        cluster.refuses("would-overwrite", "has the ID", [UNPARK])
        cluster.set_members([] if has_returned else ["pve1"])
        cluster.succeeds([step("assert-stopped", node="pve2"), park_remainder])
        if has_returned:
            cluster.refuses("node-online", "pve1", RESTORE)
            cluster.succeeds([UNPARK, START], node="pve1")
            cluster.check("it runs as it was", cluster.read("started") == VM)
            cluster.refuses("node-online", "can read all disks", [step("stop", node="pve1")], node="pve1")
        else:
            cluster.succeeds([UNPARK])
            cluster.succeeds([PARK, *RESTORE, START], node="pve3")


def test_put_back_after_a_lost_restore(cluster):
    cluster.set_members(["pve1"])
    cluster.write("pve/firewall/101.fw", "current rules\n")
    cluster.write("faults/backup-has-firewall")
    cluster.write("faults/restore-hangs")
    job = cluster.begin(cluster.job([PARK, *RESTORE, START]))
    cluster.wait_for_file("restoring")
    cluster.ask("restore-cancel " + job["id"])
    cluster.check("a recovery is not cancelled", cluster.look()["jobs"][job["id"]]["state"] == "running")
    cluster.kill_unit()
    cluster.check("it is lost", cluster.result(job)["state"] == "lost")
    cluster.succeeds([step("park-config", node="pve2", suffix="failed-202608110300-1"), UNPARK])
    cluster.check("all is as before", cluster.read(cluster.config_path("pve1")) == VM and cluster.read("pve/firewall/101.fw") == "current rules\n")


def test_put_back_after_the_target_died(cluster):
    cluster.reset(offline=["pve1"])
    cluster.succeeds([PARK])
    cluster.write(cluster.config_path("pve2"), "lock: create\n")
    cluster.set_members(["pve2"])
    cluster.succeeds([step("park-config", node="pve2", suffix="failed-202608110300-1")], node="pve1")
    cluster.refuses("node-online", "pve1", RESTORE, node="pve3")
    cluster.succeeds([UNPARK, START], node="pve1")
    cluster.check("it runs as it was", cluster.read("started") == VM)


def test_file_that_a_person_parked(cluster):
    cluster.remove(cluster.config_path("pve1"))
    cluster.write(PARKED, VM)
    cluster.refuses("node-online", "pve1", RESTORE)
    cluster.set_members(["pve1"])
    cluster.succeeds([*RESTORE, START])


def test_healthy_guest_with_a_mark_is_not_stopped(cluster):
    stop = step("stop", node="pve2")
    cluster.set_members(["pve1"])
    cluster.succeeds([PARK, *RESTORE])
    cluster.write("running/101", "pve2")
    cluster.refuses("node-online", "is not stopped", [stop])
    cluster.remove("running/101")
    cluster.succeeds([START])
    cluster.remove("running/101")
    # A person has stopped it, in order to have another backup restored.
    cluster.succeeds([stop, {**PARK, "node": "pve2", "suffix": "202608110300-1"}])


def test_killed_at_every_change_of_a_recovery(cluster):
    finish = [step("detach-disks", keys=["scsi1"], protected=False), START]
    for point in itertools.count(2):
        cluster.reset(config=VM + "protection: 1\nscsi1: local:vm-101-disk-1\n", offline=["pve1"])
        cluster.write("pve/firewall/101.fw", "current rules\n")
        cluster.write("faults/backup-has-firewall")
        if cluster.result(cluster.begin(cluster.job([PARK, *RESTORE, *finish]), KILL_UNIT_AT=str(point)))["state"] != "lost":
            return cluster.check("it was killed", point > 20, point)
        rest = [] if cluster.read(PARKED) else [PARK]
        rest += [] if cluster.read(cluster.config_path("pve2")) else RESTORE
        cluster.succeeds([START] if cluster.read("running/101") else rest + finish)
        cluster.check("killed at %d" % point, len(cluster.calls("qm create")) == len(cluster.calls("qm start")) == 1
                      and "protection: 1" in cluster.read("started") and cluster.read("pve/firewall/101.fw") == "current rules\n", cluster.calls(""))


def test_start_at_boot_waits_for_the_start(cluster):
    for kind in ("qemu", "lxc"):
        cluster.reset(kind, offline=["pve1"])
        cluster.succeeds([PARK, *RESTORE])
        cluster.check("off from the first moment", "onboot: 0" in cluster.read("restored"))
        cluster.write("faults/start-fails")
        cluster.result(cluster.begin(cluster.job([START])))
        cluster.check("off after a failed start", "onboot: 0" in cluster.read(cluster.config_path("pve2")))
        cluster.remove("faults/start-fails")
        status = cluster.succeeds([step("show-changes", outage="202608110300", parked_on="pve1"), START])
        cluster.check("on at the start", "onboot: 1" in cluster.read("started") and "> onboot: 0" not in status["lines"], status)


def test_start_at_boot_is_otherwise_unchanged(cluster):
    without = VM.replace("onboot: 1\n", "")
    cluster.reset(config=without, offline=["pve1"])
    cluster.succeeds([PARK, *RESTORE])
    cluster.succeeds([START])
    cluster.check("a guest without it", "onboot" not in cluster.read("started"))
    cluster.reset(offline=["pve1"])
    cluster.succeeds([PARK, *RESTORE, step("assert-node-offline", node="pve1")])
    cluster.check("a guest that stays off", "onboot: 1" in cluster.read("restored"))
    cluster.reset(offline=["pve1"])
    cluster.write(cluster.config_path("pve1"), without)
    cluster.succeeds([PARK, *RESTORE])
    cluster.set_members()
    cluster.succeeds([step("park-config", node="pve2", suffix="failed-202608110300-1")])
    cluster.succeeds([UNPARK, START], node="pve1")
    cluster.check("a file that is put back", cluster.read("started") == without)


def test_start_at_boot_outlasts_a_killed_start(cluster):
    for point in itertools.count(2):
        cluster.reset(offline=["pve1"])
        cluster.succeeds([PARK, *RESTORE])
        if cluster.result(cluster.begin(cluster.job([START]), KILL_UNIT_AT=str(point)))["state"] != "lost":
            return cluster.check("it was killed", point > 4, point)
        if not cluster.read("running/101"):
            cluster.succeeds([START])
        cluster.check("killed at %d" % point, "onboot: 1" in cluster.read(cluster.config_path("pve2")))


def test_failed_failback_of_a_container(cluster):
    cluster.reset("lxc", offline=["pve1"])
    cluster.succeeds([PARK, *RESTORE, START])
    cluster.set_members()
    cluster.write("faults/migration-fails")
    restart = [{**MIGRATE, "how": "restart"}]
    status = cluster.result(cluster.begin(cluster.job(restart)))
    cluster.check("it runs again", "migration aborted" in status["reason"] and cluster.read("running/101") == "pve2", status)
    cluster.remove("running/101")
    cluster.result(cluster.begin(cluster.job(restart)))
    cluster.check("one that was stopped stays so", not cluster.read("running/101"))
