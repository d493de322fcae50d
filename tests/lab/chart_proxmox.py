"""The chart's values for the simulated Proxmox VE in kubernetes-lab."""
import pathlib
import shutil

import yaml
from chart_user import paste
from served_proxmox import CA_FILE, FIRST_NODE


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
