"""The simulated Proxmox VE in kubernetes-lab: the chart's values for it, and what its API shows."""
import json
import pathlib
import shutil
import ssl
import urllib.request

import yaml
from chart_user import paste

FIRST_NODE = "192.0.2.11"
CA_FILE = pathlib.Path("/etc/pve/pve-root-ca.pem")


def grant_access(image: str) -> dict:
    """Puts the files `proxmox` and `hand` into the working directory, and returns the values that use them."""
    paste("pitlane init root@%s --yes --config init/pitlane.yaml" % FIRST_NODE)
    for name in ("proxmox", "hand"):
        shutil.copy("init/secrets/" + name, name)

    found = yaml.safe_load(pathlib.Path("init/pitlane.yaml").read_text())
    repository, tag = image.split(":")
    return {
        "image": {"repository": repository, "tag": tag},
        "config": {
            "mode": "approve",
            "self": {"outside": True},
            # One guest at a time, so that a drain has a middle.
            "packing": {"slots_out": 1},
            "proxmox": found["proxmox"] | {"token_file": "secrets/proxmox", "ca_file": "files/pve-root-ca.pem"},
            "hand": found["hand"] | {"key": "secrets/hand", "known_hosts": "files/known_hosts"},
            "ceph": found["ceph"],
        },
        "files": {
            "pve-root-ca.pem": CA_FILE.read_text(),
            "known_hosts": pathlib.Path("init/known_hosts").read_text(),
        },
    }


def read_api(path: str) -> list[dict]:
    token = pathlib.Path("proxmox").read_text().strip()
    request = urllib.request.Request("https://%s:8006/api2/json%s" % (FIRST_NODE, path), headers={"Authorization": "PVEAPIToken=" + token})
    with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=CA_FILE), timeout=10) as answer:
        return json.load(answer)["data"]


def list_guests(node: str) -> list[int]:
    return sorted(guest["vmid"] for guest in read_api("/cluster/resources?type=vm") if guest["node"] == node)


def list_migrated_guests() -> list[int]:
    """One entry for each migration that has begun."""
    return sorted(int(task["id"]) for task in read_api("/cluster/tasks") if task["type"].endswith("migrate"))
