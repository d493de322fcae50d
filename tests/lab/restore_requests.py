"""The requests of pitlane-restore: odd, repeated and simultaneous ones, the limits of a key, and the records of jobs."""
import itertools
import json

from restore_cluster import find_backup, step
from restore_copies import COPY, REMOVE, TEST

OFFLINE = [step("assert-node-offline", node="pve1")]


def test_odd_requests(cluster):
    for request in ("", "restore-look; id", "restore-cancel ../x", "restore-cancel a\n", "in-unit " + "0" * 32, "--tests-only restore-look"):
        done = cluster.ask(request)
        cluster.check(repr(request), done.returncode == 2 and done.stderr.startswith("pitlane-restore: usage: "), done)
    for text, words in (("[", "not a JSON object"), (" " * 70_000, "longer than"), (json.dumps(cluster.job(OFFLINE, id="../x")), "valid `id`"),
                        (json.dumps(cluster.job(OFFLINE, node="pve3")), "not for this node")):
        done = cluster.ask("restore-begin", text)
        cluster.check(words, done.returncode == 3 and words in done.stderr, done)
    cluster.check("none is recorded", cluster.look() == {"restore": 1, "node": "pve2", "jobs": {}, "copies": {}})


def test_invalid_jobs(cluster):
    def replace(key, volume, options=None):
        return step("replace-drive", old_volume="local:vm-101-disk-1", new={"key": key, "volume": volume, "options": options})

    invalid_steps = [
        *(step("restore", storage=name) for name in ("--force", "a b", "a\n", "../a", "", "ä", None, ["a"])),
        *(step("park-config", node="pve1", suffix=suffix) for suffix in ("0/../../100.conf", "0.conf", "")),
        *(find_backup(volume=volume) for volume in ("/etc/shadow", "backups:/etc/shadow", "backups:backup/../../x", "-")),
        *(step("detach-disks", keys=[key], protected=False) for key in ("unused0", "net0", "scsi0,unused0", "rootfs")),
        step("detach-disks", keys=[], protected="no"), step("move-config", to="pve2", **{"from": ".."}), find_backup(identifiers=[""]),
        find_backup(not_before="yesterday"), step("disable-replication", job="102-0"), step("start", force=True), step("destroy"),
        step("assert-replica-consistent", job="101-0", datasets=["-r"]), step("migrate", to="pve1", how="online", storages={"a": "b --force"}),
        replace("scsi0", "local:1"), replace("efidisk0", "shared:vm-102-disk-0"), replace("efidisk0", "local:1", "import-from=/dev/sda"),
        replace("args", "local:1"), step("eject-cd", key="hookscript"), step("remove-copy"), "start",
    ]
    jobs = [cluster.job([*OFFLINE, invalid]) for invalid in invalid_steps]
    jobs += [cluster.job(OFFLINE, guest=guest) for guest in ("101", 99, -101, 101.5, None, 10**9)]
    jobs += [cluster.job([]), cluster.job(OFFLINE, kind="vm"), cluster.job(OFFLINE, more=1), cluster.job(OFFLINE * 201),
             cluster.job([step("start")], copy=COPY), cluster.job(TEST + TEST, copy=COPY), cluster.job(TEST, copy="../1")]
    for job in jobs:
        cluster.begin(job)
    reported = cluster.look()["jobs"]
    for job in jobs:
        status = reported[job["id"]]
        cluster.check(job, (status["state"], status["refusal"], status["steps_done"]) == ("failed", "not-allowed", 0), status)
    cluster.check("no unit starts", cluster.read("pve2/unit.pid") is None)


def test_limits_of_the_key(cluster):
    cluster.refuses("not-allowed", "limited to restore tests", OFFLINE, options=["--tests-only"])
    cluster.check("the limit is reported", '"tests_only":true' in cluster.ask("restore-look", options=["--tests-only"]).stdout)
    cluster.refuses("not-allowed", "only on a b, not on scratch", TEST, options=["--scratch-storage=a", "--scratch-storage=b"], copy=COPY)
    job = cluster.begin(cluster.job(TEST, copy=COPY), options=["--tests-only", "--scratch-storage=scratch"])
    cluster.check("a test within the limits", cluster.result(job)["state"] == "succeeded")
    cluster.check("a misspelt limit allows nothing", cluster.ask("restore-look", options=["--test-only"]).returncode == 2)


def test_an_id_runs_once(cluster):
    cluster.write("faults/restore-hangs")
    job = cluster.begin(cluster.job(TEST, copy=COPY))
    cluster.wait_for_file("restoring")
    cluster.begin(job)
    cluster.refuses("busy", job["id"], REMOVE, copy=COPY)
    cluster.refuses("busy", job["id"], TEST, copy=COPY + 1)
    cluster.refuses("node-online", "pve1", OFFLINE)
    cluster.remove("faults/restore-hangs")
    first = cluster.result(job)
    cluster.ask("restore-cancel " + job["id"])
    cluster.check("one restore", cluster.result(cluster.begin(job)) == first and len(cluster.calls("qm create")) == 1, cluster.calls(""))
    cluster.ask("restore-cancel late")
    cluster.check("cancelled before it began", cluster.result(cluster.begin({**job, "id": "late"}))["state"] == "cancelled")


def test_killed_caller(cluster):
    for point in itertools.count(1):
        cluster.reset()
        job = cluster.job([find_backup()])
        cluster.ask("restore-begin", json.dumps(job), KILL_AT=str(point))
        status = cluster.result(cluster.begin(job))
        cluster.check("killed at %d" % point, status["state"] == "succeeded" and len(cluster.calls("pvesh")) == 1, status)
        if cluster.read("pve2/killed") is None:
            return cluster.check("it was killed", point > 3)


def test_long_job_is_reported_after_many_short_ones(cluster):
    cluster.write("faults/restore-hangs")
    job = cluster.begin(cluster.job(TEST, copy=COPY))
    cluster.wait_for_file("restoring")
    for number in range(2, 110):
        cluster.write("pve2/var/lib/pitlane-restore/jobs/short-%d/number" % number, str(number))
    cluster.remove("faults/restore-hangs")
    cluster.check("its result is reported", cluster.result(job)["state"] == "succeeded" and job["id"] in cluster.look()["jobs"])


def test_old_records(cluster):
    records = "pve2/var/lib/pitlane-restore/"
    for number in range(1, 1011):
        cluster.write(records + "jobs/old-%d/number" % number, str(number))
    cluster.write(records + "copies/%d" % COPY, json.dumps({"id": COPY, "job": "old-2"}))
    cluster.result(cluster.begin(cluster.job(OFFLINE)))
    kept = [number for number in range(1, 14) if cluster.read(records + "jobs/old-%d/number" % number)]
    cluster.check("the oldest go, but not one with a copy", kept == [2, 12, 13], kept)
    cluster.check("the newest are reported", len(cluster.look()["jobs"]) == 100 and "old-12" not in cluster.look()["jobs"])
    cluster.check("a repeated one is reported again", cluster.result(cluster.begin(cluster.job(OFFLINE, id="old-12")))["state"] == "lost")
