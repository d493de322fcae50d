"""The package upgrades release 1.2.0 in the middle of a drain, with that release's helper in place.

The old program is built once from git's history, unoptimised, and kept in the tests' cache. Its own `init` and service make the
configuration, the helper and the store. The sandbox is that of first_drain.py.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import first_drain
import labkit
import served_proxmox
from checks import check
from first_drain import PAGES, TOP, Host, Terminal

RELEASED_COMMIT = "83923627"
HELPER = pathlib.Path("/usr/local/sbin/pitlane-hand")
HELPER_SOURCE = "src/adapters/helper/pitlane-hand"
CONFIG = "etc/pitlane/pitlane.yaml"
GUESTS = [301, 302]


def build_release() -> pathlib.Path:
    """Returns a directory with the release's program, and the sources that its package needs."""
    kept = labkit.cache_directory("released-program", RELEASED_COMMIT)
    if (kept / "pitlane").exists():
        return kept

    archive = subprocess.run(["git", "archive", RELEASED_COMMIT], cwd=TOP, stdout=subprocess.PIPE, check=False)
    if archive.returncode != 0:
        raise labkit.Trouble("the upgrade needs the commit %s; use a clone with the whole history" % RELEASED_COMMIT)

    with tempfile.TemporaryDirectory(prefix="released-program-") as sources:
        subprocess.run(["tar", "-C", sources, "-x"], input=archive.stdout, check=True)
        subprocess.run(["cargo", "build", "--locked", "--package", "pitlane", "--target-dir", "target"], cwd=sources, check=True)
        shutil.copytree(pathlib.Path(sources, "src"), kept / "src", dirs_exist_ok=True)
        shutil.copy(pathlib.Path(sources, "Cargo.toml"), kept)
        labkit.put(kept / "pitlane", pathlib.Path(sources, "target/debug/pitlane").read_bytes(), mode=0o755)
    return kept


def check_upgrade(package: pathlib.Path | None) -> None:
    # The sandbox has another home, and so another cache directory.
    os.environ["PITLANE_TEST_RELEASE"] = str(build_release())
    first_drain.run_scenarios(__file__, ("upgrade",), package)


def replace_once(path: pathlib.Path, pattern: str, replacement: str) -> None:
    text, count = re.subn(pattern, replacement, path.read_text(), flags=re.MULTILINE)
    if count != 1:
        raise labkit.Trouble("%s has %s %d times" % (path, pattern, count))
    path.write_text(text)


def list_nodes_with_noout() -> list[str]:
    osd_map = json.loads(subprocess.check_output(["ceph", "osd", "dump", "--format", "json"]))
    return [node for node, flags in osd_map["crush_node_flags"].items() if "noout" in flags]


def has_helper_of(sources: pathlib.Path) -> bool:
    return HELPER.read_text().strip() == (sources / HELPER_SOURCE).read_text().strip()


def is_service_ready() -> bool:
    command = [str(PAGES / "separate-host"), "curl", "--fail", "--noproxy", "*", "--max-time", "5", "http://127.0.0.1:9690/readyz"]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def start_ready_service(host: Host) -> subprocess.Popen[bytes]:
    service = host.start_service()
    labkit.wait_for("the service", 120, is_service_ready)
    return service


def is_safe_to_power_off(host: Host) -> bool:
    command = host.build_command(None, "HOME=/root", "pitlane", "show", "pve3", "--json")
    return "Ok" in json.loads(subprocess.check_output(command, cwd="/"))["safe_to_power_off"]


def set_release_up(host: Host, release: pathlib.Path) -> None:
    first_drain.type_install(host, host.package_program(release / "pitlane", release))
    Terminal(host, "pitlane --version").check_end("pitlane 1.2.0 ")

    first_drain.type_init(host, offers_repairs=False)

    # One guest at a time, so that the drain has a middle.
    with host.path(CONFIG).open("a") as config:
        config.write("\npacking: {slots_out: 1}\n")
    replace_once(host.path("etc/pitlane/policies/manual.yaml"), "soak: 10m", "soak: 10s")


def leave_drain_unfinished(host: Host) -> None:
    """The service ends before the installation, however long that takes, so that the new one has a guest left to move."""
    service = start_ready_service(host)
    drain = Terminal(host, "pitlane drain pve3 --yes")
    labkit.wait_for("the first migration", 180, served_proxmox.list_migrated_guests)
    drain.check_end()
    first_drain.kill_service(service)
    check("the release's service has ended", not is_service_ready())

    begun = served_proxmox.list_migrated_guests()
    check("the release has begun one of two migrations", len(begun) == 1, begun)
    check("the release has set noout", list_nodes_with_noout() == ["pve3"])


def check_handover_and_return(host: Host, round_trips: int) -> None:
    # Only watches: a second `drain` could hide that the service has forgotten the first.
    labkit.wait_for("the end of the drain", 300, lambda: is_safe_to_power_off(host))
    check("pve3 is empty", not served_proxmox.list_guests("pve3"))
    check("pve3 has noout", list_nodes_with_noout() == ["pve3"])

    Terminal(host, "pitlane done pve3").check_end("back in service")
    check("the guests are back", served_proxmox.list_guests("pve3") == GUESTS)
    check("noout is cleared", not list_nodes_with_noout())

    migrated = served_proxmox.list_migrated_guests()
    check("no migration was repeated", migrated == sorted(GUESTS * 2 * round_trips), migrated)


def update_helper(host: Host) -> None:
    """The changelog's step."""
    Terminal(host, "pitlane init root@%s --yes" % served_proxmox.FIRST_NODE).check_end()
    check("init has replaced the helper", has_helper_of(TOP))


def upgrade_during_drain(host: Host, package: pathlib.Path | None, _scenario: str) -> None:
    release = pathlib.Path(os.environ["PITLANE_TEST_RELEASE"])
    set_release_up(host, release)
    configuration = host.read_configuration()
    leave_drain_unfinished(host)

    first_drain.type_install(host, package)
    Terminal(host, "pitlane --version").check_end("pitlane %s " % first_drain.read_version(TOP))
    service = start_ready_service(host)
    check_handover_and_return(host, round_trips=1)
    check("the configuration is the release's", host.read_configuration() == configuration)
    check("the helper is the release's", has_helper_of(release))

    update_helper(host)
    Terminal(host, "pitlane drain pve3 --yes --when-clear").check_end()
    check_handover_and_return(host, round_trips=2)
    first_drain.kill_service(service)


if __name__ == "__main__":
    labkit.main("package_upgrade", lambda: first_drain.run_scenario_in_sandbox(upgrade_during_drain))
