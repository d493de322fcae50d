"""Changes to the node itself. Each is noted in a file first, so that any later run can undo it."""
import hashlib
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from .system import APT_SOURCE, FILES, INTERFACES, NAME, run

UNUSED_BRIDGE = "vmbr987"
HANG_SECONDS_MAX = 180


def reboot() -> None:
    run("systemd-run", "--on-active=1", "--timer-property=AccuracySec=1", "systemctl", "reboot")


def remove_bridge_at_boot(bridge: str) -> None:
    """Gives it another name. Its ports then stay up, so that no check of the hardware notices the damage instead."""
    renamed, count = re.subn(rf"\b{re.escape(bridge)}\b", UNUSED_BRIDGE, INTERFACES.read_text())
    if not count:
        sys.exit(f"{INTERFACES} does not define {bridge}")
    FILES.mkdir(exist_ok=True)
    shutil.copy(INTERFACES, FILES)
    INTERFACES.write_text(renamed)


def disable_ha_daemon_at_boot() -> None:
    FILES.mkdir(exist_ok=True)
    (FILES / "ha-daemon-disabled").touch()
    run("systemctl", "disable", "pve-ha-lrm")


def repair_node() -> None:
    if (FILES / "interfaces").exists():
        shutil.copy(FILES / "interfaces", INTERFACES)
        run("ifreload", "-a")
        (FILES / "interfaces").unlink()
    if (FILES / "ha-daemon-disabled").exists():
        run("systemctl", "enable", "--now", "pve-ha-lrm")
        (FILES / "ha-daemon-disabled").unlink()


def disarm_watchdog() -> None:
    """Without HA guests, the daemons do not arm it again after a restart."""
    run("systemctl", "restart", "pve-ha-lrm", "pve-ha-crm")


def hang_cluster_file_system() -> None:
    """Root's keys are in /etc/pve, so no new SSH login works meanwhile. A timer ends it if the suite cannot."""
    run("systemd-run", f"--on-active={HANG_SECONDS_MAX}", "--timer-property=AccuracySec=1", "pkill", "-CONT", "-x", "pmxcfs")
    run("pkill", "-STOP", "-x", "pmxcfs")


def resume_cluster_file_system() -> bool:
    """Returns whether it still hung."""
    was_stopped = run("ps", "-o", "state=", "-C", "pmxcfs").split() == ["T"]
    run("pkill", "-CONT", "-x", "pmxcfs")
    return was_stopped


def publish_package() -> bool:
    """Installs version 1 of an empty package, and offers version 2. Returns whether apt can read all its repositories."""
    repository = FILES / "repository"
    repository.mkdir(parents=True, exist_ok=True)
    run("dpkg", "--install", build_package(1, repository, "true"))
    package = build_package(2, repository, f"echo installed >>{FILES}/installations")
    (FILES / "installations").unlink(missing_ok=True)
    content = package.read_bytes()
    entry = f"Filename: {package.name}\nSize: {len(content)}\nSHA256: {hashlib.sha256(content).hexdigest()}\n"
    (repository / "Packages").write_text(run("dpkg-deb", "--field", package) + entry)
    APT_SOURCE.write_text(f"Types: deb\nURIs: file:{repository}\nSuites: ./\nTrusted: yes\n")
    return subprocess.run(["apt-get", "update", "--error-on=any"], stdout=sys.stderr, check=False).returncode == 0


def build_package(version: int, repository: pathlib.Path, after_installation: str) -> pathlib.Path:
    package = repository / f"{NAME}_{version}_all.deb"
    with tempfile.TemporaryDirectory() as directory:
        control = pathlib.Path(directory, "DEBIAN")
        control.mkdir()
        control.chmod(0o755)
        fields = {"Package": NAME, "Version": version, "Architecture": "all", "Maintainer": NAME, "Description": "counts its installations"}
        (control / "control").write_text("".join(f"{name}: {value}\n" for name, value in fields.items()))
        (control / "postinst").write_text(f"#!/bin/sh\n{after_installation}\n")
        (control / "postinst").chmod(0o755)
        run("dpkg-deb", "--build", directory, package)
    return package
