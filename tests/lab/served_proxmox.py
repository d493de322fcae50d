"""What the API of the simulated Proxmox VE shows in a sandbox. The token is the file `proxmox` in the working directory."""
import json
import pathlib
import ssl
import urllib.request

FIRST_NODE = "192.0.2.11"
CA_FILE = pathlib.Path("/etc/pve/pve-root-ca.pem")


def read_api(path: str) -> list[dict]:
    token = pathlib.Path("proxmox").read_text().strip()
    request = urllib.request.Request("https://%s:8006/api2/json%s" % (FIRST_NODE, path), headers={"Authorization": "PVEAPIToken=" + token})
    tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=CA_FILE))
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)
    with without_proxy.open(request, timeout=10) as answer:
        return json.load(answer)["data"]


def list_guests(node: str) -> list[int]:
    return sorted(guest["vmid"] for guest in read_api("/cluster/resources?type=vm") if guest["node"] == node)


def list_migrated_guests() -> list[int]:
    """One entry for each migration that has begun."""
    return sorted(int(task["id"]) for task in read_api("/cluster/tasks") if task["type"].endswith("migrate"))
