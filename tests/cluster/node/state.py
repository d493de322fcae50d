"""What a node shows. Nothing here changes it."""
import glob
import json
import os
import pathlib
import re
from typing import Any

from .system import FILES, FIRST_COPY_ID, JOB_RECORDS, LAST_ID, NAME, NODE, PVE, has_ceph, is_ours, read_api, read_file, read_json, run


def survey(storages: list[str]) -> dict[str, Any]:
    members = read_json(PVE / ".members")
    active = {row["storage"]: row for row in read_api(f"/nodes/{NODE}/storage") if row["active"] and row["storage"] in storages}
    versions = {"Proxmox VE": run("pveversion").split("/")[1], "kernel": os.uname().release, "QEMU": run("kvm", "--version").split()[3]}
    if has_ceph():
        versions["Ceph"] = run("ceph", "--version").split()[2]
    if any(row["type"] == "zfspool" for row in active.values()):
        versions["ZFS"] = run("zfs", "--version").split()[0]
    bridges = json.loads(run("ip", "-json", "address", "show", "type", "bridge"))
    return {
        "name": NODE,
        "cluster_name": members.get("cluster", {}).get("name", ""),
        "members": list(members.get("nodelist", {})),
        "online": list_online_members(),
        "guests": sorted(map(int, read_json(PVE / ".vmlist").get("ids", {}))),
        "has_pool": f"pool:{NAME}:" in read_file(PVE / "user.cfg"),
        "has_pitlane_user": "user:pitlane@pve:" in read_file(PVE / "user.cfg"),
        "has_ceph": has_ceph(),
        "has_virtualization": bool(re.search(r"\b(vmx|svm)\b", read_file("/proc/cpuinfo"))),
        "storages": {name: {key: row[key] for key in ("type", "shared", "content")} for name, row in active.items()},
        "volumes": [volume for storage in active for volume in list_volumes(storage)],
        "bridges_without_address": [bridge["ifname"] for bridge in bridges if "ifname" in bridge and not has_address(bridge)],
        "maintenance": list_nodes_in_maintenance(),
        "noout": read_noout(),
        "versions": versions,
    }


def has_address(interface: dict[str, Any]) -> bool:
    return any(address["scope"] == "global" for address in interface["addr_info"])


def read_state() -> dict[str, Any]:
    """Reads only files, because it is asked every second and each of Proxmox's commands takes about that long."""
    configs = list_configs()
    locked = [guest for guest, file in configs.items() if re.search(r"^lock:", read_file(file), re.MULTILINE)]
    return {
        "boot_id": read_file("/proc/sys/kernel/random/boot_id").strip(),
        "online": list_online_members(),
        "maintenance": list_nodes_in_maintenance(),
        "processes": sorted(find_guest_processes()),
        "configured": sorted(configs),
        "busy": sorted({*locked, *list_guests_with_running_task()}),
        "tasks": list_tasks("index") + list_tasks("active"),
        "task_errors": read_task_errors(),
        "installations": len(read_file(FILES / "installations").splitlines()),
    }


def list_online_members() -> list[str]:
    members = read_json(PVE / ".members")
    if not members.get("cluster", {}).get("quorate"):
        return []
    return sorted(name for name, member in members["nodelist"].items() if member["online"])


def list_nodes_in_maintenance() -> list[str]:
    status = read_json(PVE / "ha/manager_status")
    requested = {node for node, wishes in status.get("node_request", {}).items() if wishes.get("maintenance")}
    return sorted(requested | {node for node, state in status.get("node_status", {}).items() if state == "maintenance"})


def list_configs() -> dict[int, pathlib.Path]:
    files = map(pathlib.Path, glob.glob(f"{PVE}/nodes/{NODE}/*/*.conf"))
    return {int(file.stem): file for file in files if is_ours(file.stem)}


def is_container(guest: int) -> bool:
    return list_configs()[guest].parent.name == "lxc"


def find_guest_processes() -> dict[int, int]:
    """Proxmox's own lists leave out a process whose configuration has left the node."""
    processes = {}
    for file in glob.glob("/proc/[0-9]*/cmdline"):
        found = re.search(r"\0-pidfile\0[^\0]*/qemu-server/(\d+)\.pid\0|lxc-start\0-F\0-n\0(\d+)\0", read_file(file))
        if found and is_ours(guest := found[1] or found[2]):
            processes[int(guest)] = int(file.split("/")[2])
    return processes


def list_tasks(file: str) -> list[str]:
    upids = re.findall(r"^UPID:\S+", read_file(f"/var/log/pve/tasks/{file}"), re.MULTILINE)
    return [upid for upid in upids if is_ours(upid.split(":")[6])]


def read_task_errors() -> dict[str, str]:
    """The last line of a failed migration says only that it was aborted, so the log's first error is preferred."""
    errors = {}
    lists = read_file("/var/log/pve/tasks/index") + read_file("/var/log/pve/tasks/active")
    for upid, status in re.findall(r"^(UPID:\S+) (?:[01] )?[0-9A-F]{8} (.+)$", lists, re.MULTILINE):
        fields = upid.split(":")
        if is_ours(fields[6]) and status != "OK" and not status.startswith("WARNINGS"):
            # Logs are sorted into folders by the last digit of their task's start time.
            first_error = re.search(r"ERROR: (.+)", read_file(f"/var/log/pve/tasks/{fields[4][-1]}/{upid}"))
            errors[upid] = first_error[1] if first_error else status
    return errors


def list_guests_with_running_task() -> list[int]:
    """A task's ID holds the ID and the start time of its process."""
    guests = []
    for fields in (upid.split(":") for upid in list_tasks("active")):
        status = read_file(f"/proc/{int(fields[2], 16)}/stat").rpartition(")")[2].split()
        if status and status[0] != "Z" and int(status[19]) == int(fields[3], 16):
            guests.append(int(fields[6]))
    return guests


def list_volumes(storage: str) -> list[str]:
    return [row["volid"] for row in read_api(f"/nodes/{NODE}/storage/{storage}/content") if is_ours(row.get("vmid"))]


def has_finished_booting() -> bool:
    """The last unit starts the guests that start at boot."""
    return run("systemctl", "is-active", "pveproxy", "pve-guests", may_fail=True).split() == ["active", "active"]


def is_ha_settled() -> bool:
    states = read_json(PVE / "ha/manager_status").get("service_status", {})
    manager = read_json(PVE / f"nodes/{NODE}/lrm_status")
    return manager.get("state") == "active" and all(states.get(name, {}).get("running") for name in list_ha_resources())


def is_ha_armed() -> bool:
    return "disarm" not in read_json(PVE / "ha/manager_status")


def can_disarm_ha() -> bool:
    return "disarm-ha" in run("ha-manager", "help", may_fail=True)


def list_ha_resources() -> list[str]:
    resources = re.findall(r"^(vm|ct): *(\d+)", read_file(PVE / "ha/resources.cfg"), re.MULTILINE)
    return [f"{kind}:{guest}" for kind, guest in resources if is_ours(guest)]


def list_ha_rules() -> list[str]:
    return re.findall(rf"^\S+: *({NAME}-\S+)", read_file(PVE / "ha/rules.cfg"), re.MULTILINE)


def list_options_of_node_rules() -> list[str]:
    """Empty on Proxmox VE 8, which has groups instead of rules."""
    module = "PVE::HA::Rules::NodeAffinity"
    return run("perl", f"-M{module}", "-e", f'print join(" ", keys %{{{module}->options()}})', may_fail=True).split()


def read_noout() -> list[str]:
    if not has_ceph():
        return []
    osd_map = json.loads(run("ceph", "osd", "dump", "--format", "json"))
    flags = osd_map["crush_node_flags"] | {f"osd.{osd['osd']}": osd["state"] for osd in osd_map["osds"]} | {"cluster": osd_map["flags_set"]}
    return sorted(name for name, set_flags in flags.items() if "noout" in set_flags)


def list_traces_of_pitlane() -> list[str]:
    """Names only, because the lines themselves hold secrets."""
    traces = [f"{NODE}: {path}" for path in run("find", "/etc/", "/usr/local", "/var/lib", "-ignore_readdir_race", "-maxdepth", 4,
                                                "-iname", "*pitlane*", "-prune", may_fail=True).splitlines() if path not in JOB_RECORDS]
    for file in ("user.cfg", "priv/token.cfg", "priv/authorized_keys"):
        lines = [line for line in read_file(PVE / file).splitlines() if "pitlane" in line.lower()]
        if lines:
            traces.append(f"{len(lines)} lines of {file}")
    if has_ceph() and "client.pitlane" in run("ceph", "auth", "ls"):
        traces.append("Ceph's key client.pitlane")
    return traces


def list_remains_of_copies(storage: str) -> list[str]:
    guests = [f"guest {guest}" for guest in {*list_configs(), *find_guest_processes()} if guest >= FIRST_COPY_ID]
    copy_ids = [str(guest) for guest in range(FIRST_COPY_ID, LAST_ID + 1)]
    return guests + [volume for volume in list_volumes(storage) if any(guest in volume for guest in copy_ids)]
