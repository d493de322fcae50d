"""Removes what the stories have made or left."""
import concurrent.futures
import glob
import os
import pathlib
import shutil
import signal

from .state import (
    find_guest_processes,
    is_container,
    is_ha_armed,
    list_configs,
    list_guests_with_running_task,
    list_ha_resources,
    list_ha_rules,
    list_nodes_in_maintenance,
    list_volumes,
    read_noout,
)
from .system import APT_SOURCE, FILES, JOB_RECORDS, NAME, NODE, PVE, is_ours, read_file, run, wait_for


def release_guests_from_ha() -> None:
    if not is_ha_armed():
        run("ha-manager", "crm-command", "arm-ha")
        wait_for("HA is armed", is_ha_armed)
    for rule in list_ha_rules():
        run("ha-manager", "rules", "remove", rule)
    for resource in list_ha_resources():
        run("ha-manager", "remove", resource)


def await_idle_guests() -> None:
    def is_idle() -> bool:
        jobs = run("systemctl", "list-units", "--state=running,activating", "--no-legend", "pitlane-work*", "pitlane-restore*")
        return not jobs and not list_guests_with_running_task()

    wait_for("no task works on the guests", is_idle)


def remove_guests() -> None:
    configs = list_configs()
    for guest, process in find_guest_processes().items():
        if guest not in configs:
            os.kill(process, signal.SIGKILL)
    with concurrent.futures.ThreadPoolExecutor() as threads:
        list(threads.map(remove_guest, configs))
    for parked in glob.glob(f"{PVE}/nodes/{NODE}/*/*.conf.parked*"):
        if is_ours(pathlib.Path(parked).name.partition(".")[0]):
            os.unlink(parked)


def remove_guest(guest: int) -> None:
    tool = "pct" if is_container(guest) else "qm"
    if "\nlock:" in "\n" + read_file(list_configs()[guest]):
        run(tool, "unlock", guest)
    if guest in find_guest_processes():
        run(tool, "stop", guest)
    run(tool, "destroy", guest, "--purge", 1)


def clear_flags() -> None:
    for node in list_nodes_in_maintenance():
        run("ha-manager", "crm-command", "node-maintenance", "disable", node)
    wait_for("HA maintenance mode has ended", lambda: not list_nodes_in_maintenance())
    for name in read_noout():
        run("ceph", "osd", *(["unset", "noout"] if name == "cluster" else ["unset-group", "noout", name]))


def remove_volumes_and_files(storages: list[str]) -> None:
    for storage in storages:
        for volume in list_volumes(storage):
            run("pvesm", "free", volume)
    if (FILES / "repository").exists():
        run("dpkg", "--purge", NAME)
        APT_SOURCE.unlink(missing_ok=True)
        for index in glob.glob(f"/var/lib/apt/lists/*{NAME}*"):
            os.unlink(index)
    for directory in (str(FILES), *JOB_RECORDS):
        shutil.rmtree(directory, ignore_errors=True)


def remove_pool() -> None:
    if f"pool:{NAME}:" in read_file(PVE / "user.cfg"):
        run("pveum", "pool", "delete", NAME)
