"""Reads the cluster before anything is changed, and refuses one that may matter to somebody."""
import dataclasses
import logging
import pathlib
import sys
from typing import Any

from cluster import Cluster
from judging import Failure
from node.system import FIRST_ID, LAST_ID
from operator_host import OperatorHost

CONTENT_BY_ROLE = {"shared": {"images"}, "local": {"images", "rootdir"}, "backup": {"backup"}, "zfs": {"images"}}


class Refusal(Exception):
    """Why the suite does not start, and what to do."""


@dataclasses.dataclass(frozen=True)
class Survey:
    cluster_name: str
    has_ceph: bool
    has_virtualization: bool
    has_shared_containers: bool
    # An earlier run was killed before it could clean up.
    has_leftovers: bool
    versions: dict[str, str]


def survey_cluster(cluster: Cluster, pitlane: OperatorHost) -> Survey:
    try:
        program_version = pitlane.read_version()
    except (OSError, Failure) as error:
        raise Refusal(f"{pitlane.program} does not run ({error}); install pitlane, or name it with --pitlane") from error
    try:
        nodes = cluster.call_everywhere("survey", storages=list(cluster.site.storages.values()))
    except Failure as error:
        raise Refusal(f"{error}\nEvery node must run Proxmox VE, and let root log in by SSH without a question.") from error
    first = nodes[cluster.nodes[0]]
    obstacles = list_mismatches(cluster, nodes) + list_foreign_property(nodes)
    if obstacles:
        raise Refusal("\n".join(f"- {obstacle}" for obstacle in obstacles))

    has_virtualization = all(node["has_virtualization"] for node in nodes.values())
    storages = (f"{role}: {first['storages'][name]['type']}" for role, name in cluster.site.storages.items())
    versions = {"pitlane": program_version, "nodes": str(len(nodes))}
    for part in first["versions"]:
        versions[part] = ", ".join(sorted({node["versions"].get(part, "none") for node in nodes.values()}))
    versions |= {"storages": ", ".join(storages), "VMs": "KVM" if has_virtualization else "emulated",
                 "poll interval": f"{cluster.site.poll_seconds} s"}
    return Survey(
        cluster_name=first["cluster_name"],
        has_ceph=first["has_ceph"],
        has_virtualization=has_virtualization,
        has_shared_containers="rootdir" in first["storages"][cluster.site.storages["shared"]]["content"],
        has_leftovers=first["has_pool"],
        versions=versions,
    )


def confirm(cluster_name: str) -> None:
    if not sys.stdin.isatty():
        raise Refusal("there is no terminal to ask at; add --yes if this cluster is disposable")
    try:
        answer = input(f"If the cluster is disposable, type its name ({cluster_name}): ")
    except EOFError:
        answer = ""
    if answer.strip() != cluster_name:
        raise Refusal("that is not the cluster's name")


def open_log(output: pathlib.Path) -> None:
    try:
        output.mkdir(mode=0o700, parents=True, exist_ok=True)
        logging.basicConfig(filename=output / "suite.log", level=logging.INFO, format="%(asctime)s %(message)s", force=True)
    except OSError as error:
        raise Refusal(f"{output} cannot be written ({error.strerror}); choose another --output") from error


def list_mismatches(cluster: Cluster, nodes: dict[str, Any]) -> list[str]:
    """Where the site file does not describe the cluster."""
    site = cluster.site
    mismatches = []
    for name, node in nodes.items():
        if node["name"] != name:
            mismatches.append(f"{site.addresses[name]} is {node['name']}, not {name}; correct `nodes`")
        if sorted(node["members"]) != sorted(nodes):
            mismatches.append(f"the cluster of {name} has the members {', '.join(node['members']) or 'none'}; `nodes` must list these")
        elif sorted(node["online"]) != sorted(nodes):
            mismatches.append(f"{name} does not see all members online; repair the cluster first")
        for role, storage in site.storages.items():
            if storage not in node["storages"]:
                mismatches.append(f"{name} has no active storage {storage}; correct `storages.{role}`")
            elif lack := find_lack(node["storages"][storage], role):
                mismatches.append(f"{storage} {lack}; name another storage as `storages.{role}`")
        if site.spare_bridge and site.spare_bridge not in node["bridges_without_address"]:
            mismatches.append(f"{name} has no bridge {site.spare_bridge} without an address; correct `spare_bridge`")
    return list(dict.fromkeys(mismatches))


def find_lack(storage: dict[str, Any], role: str) -> str | None:
    if bool(storage["shared"]) != (role in ("shared", "backup")):
        return "is shared" if storage["shared"] else "is not shared"
    if role == "zfs" and storage["type"] != "zfspool":
        return "is no ZFS pool"
    missing = CONTENT_BY_ROLE[role] - set(storage["content"].split(","))
    return f"lacks the content type {' and '.join(sorted(missing))}" if missing else None


def list_foreign_property(nodes: dict[str, Any]) -> list[str]:
    """What the suite would endanger or remove. Its own pool marks what an earlier run has left."""
    first = next(iter(nodes.values()))
    is_continued = first["has_pool"]
    found = []
    foreign_guests = [guest for guest in first["guests"] if not (is_continued and FIRST_ID <= guest <= LAST_ID)]
    if foreign_guests:
        guests = ", ".join(map(str, foreign_guests))
        found.append(f"the cluster has guests of its own ({guests}), and the suite cuts power; use a cluster without guests")
    if is_continued:
        return found
    if first["has_pitlane_user"]:
        found.append("pitlane is set up here, and the suite would remove its access; run pitlane init root@NODE --undo first")
    volumes = sorted({volume for node in nodes.values() for volume in node["volumes"]})
    if volumes:
        found.append(f"the suite would delete {', '.join(volumes)}, because it uses the IDs {FIRST_ID} to {LAST_ID}; move them away")
    if first["maintenance"] or first["noout"]:
        found.append("HA maintenance mode or Ceph's noout is set, and the suite would clear it; end that maintenance first")
    return found
