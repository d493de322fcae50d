"""helper-test's checks of the verb links."""
import json
from collections.abc import Callable

from helper_member import FAILED, USAGE, Member, check, equal

PORT = {"device/id": "", "speed": "10000", "bonding_slave/ad_aggregator_id": "1", "bonding_slave/mii_status": "up"}
INTERFACES = {
    "nic0": PORT, "nic1": PORT,
    "virtio0": {"device/id": "", "speed": "-1"},
    "nic0v0": {"device/physfn": ""},
    "bond0": {"bonding/slaves": "nic0 nic1", "bonding/ad_aggregator": "1", "lower_nic0": "", "lower_nic1": ""},
    "vmbr0": {"bridge/id": "", "lower_bond0": "", "lower_tap100i0": ""},
    "vmbr0v5": {"bridge/id": "", "lower_bond0": ""},
    "vmbr1": {"bridge/id": "", "lower_tap100i0": ""},
    "tap100i0": {},
}


def links(new: Callable[[], Member]) -> None:
    member = new()

    def write(files: dict[str, str]) -> None:
        for name, text in files.items():
            path = member.root / "sys/class/net" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text + "\n")

    def read() -> object:
        return json.loads(check("links", member, "links", 0, logs=False).stdout)

    check("links takes no argument", member, "links pve1", USAGE)
    check("no interface at all is no answer", member, "links", FAILED, says="cannot be read", logs=False)

    for name, files in INTERFACES.items():
        write({f"{name}/{file}": text for file, text in {"flags": "0x1003", "carrier": "1", **files}.items()})
    healthy = {"node": "pve1", "bridges": ["vmbr0"], "ports": ["nic0", "nic1", "virtio0"],
               "speeds_mbit": {"nic0": 10000, "nic1": 10000}, "bonds": {"bond0": ["nic0", "nic1"]}}
    equal("all cables are in", read(), healthy)

    write({"nic0/speed": "1000", "nic1/bonding_slave/ad_aggregator_id": "2"})
    equal("a slow port, and one in another aggregator", read(),
          healthy | {"speeds_mbit": {"nic0": 1000, "nic1": 10000}, "bonds": {"bond0": ["nic0"]}})

    # Outside LACP, the kernel leaves the bond's aggregator empty, and prints N/A for that of each port.
    write({"bond0/bonding/ad_aggregator": "", "nic0/speed": "10000"})
    write({f"{port}/bonding_slave/ad_aggregator_id": "N/A" for port in ("nic0", "nic1")})
    equal("an active-backup bond", read(), healthy)
    write({"nic1/bonding_slave/mii_status": "down"})
    equal("a port that its bond has given up", read(), healthy | {"bonds": {"bond0": ["nic0"]}})

    write({"nic0/carrier": "0", "nic1/carrier": "0"})
    equal("a guest gives its bridge no link", read(),
          healthy | {"bridges": [], "ports": ["virtio0"], "speeds_mbit": {}, "bonds": {"bond0": []}})

    (member.root / "run/openvswitch").mkdir(parents=True)
    (member.root / "run/openvswitch/db.sock").touch()
    member.tool("ovs-vsctl", "#!/bin/sh\necho 'ovs-vsctl: database connection failed (Connection refused)' >&2\nexit 1\n")
    check("a silent Open vSwitch is no answer", member, "links", FAILED, says="cannot be read", logs=False)
