"""Makes the suite's guests, and reads and changes their data. They need no download: the node has all that they consist of."""
import hashlib
import os
import pathlib
import re
import shutil
import sys
import tempfile

from .state import is_container, list_configs
from .system import NAME, NODE, PVE, read_file, run

DISK_BYTES = 16 * 2**20

# A whole operating system: it idles, and powers off when the power button is pressed. The ports are those of QEMU's ACPI.
BOOT_SECTOR = bytes.fromhex(
    "ba0206 b80001 ef"  # enable the button's event: write 0x100 to port 0x602
    "fb f4"  # sleep until the next timer interrupt
    "ba0006 ed f6c401 74f6"  # sleep again unless port 0x600 shows the event
    "ba0406 b80020 ef ebed"  # power off: write 0x2000 to port 0x604
).ljust(510, b"\0") + b"\x55\xaa"
# It only sleeps.
DEAF_BOOT_SECTOR = bytes.fromhex("fb f4 ebfc").ljust(510, b"\0") + b"\x55\xaa"
CONTAINER_INIT = "#!/bin/sh\ntrap exit PWR TERM\nwhile :; do /bin/sleep 3600 & wait; done\n"


def create_pool() -> None:
    run("pveum", "pool", "add", NAME, "--comment", "made and removed by tests/cluster/run")


def create_vm(guest: int, storage: str, bridge: str | None, use_kvm: bool, ignores_shutdown: bool, memory_mib: int,
              image: str | None) -> str:
    """Starts it, and returns the checksum of its disk. That does not hold for an `image`."""
    boot_sector = DEAF_BOOT_SECTOR if ignores_shutdown else BOOT_SECTOR
    data = boot_sector + os.urandom(DISK_BYTES - len(boot_sector))
    with tempfile.NamedTemporaryFile(suffix=".raw") as own_image:
        pathlib.Path(own_image.name).write_bytes(data)
        network = ["--net0", f"virtio,bridge={bridge}"] if bridge else []
        run("qm", "create", guest, "--name", f"{NAME}-{guest}", "--pool", NAME, "--onboot", 1, "--memory", memory_mib,
            "--kvm", int(use_kvm), "--scsihw", "virtio-scsi-pci", "--scsi0", f"{storage}:0,import-from={image or own_image.name}",
            "--boot", "order=scsi0", "--tablet", 0, *network)
    run("qm", "start", guest)
    return hashlib.sha256(data).hexdigest()


def create_container(guest: int, storage: str, bridge: str | None) -> str:
    """Makes it of the node's own shell, starts it, and returns the checksum of its data file."""
    data = os.urandom(2**20)
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory, "root")
        for name in ("sbin", "etc", "proc", "sys", "dev"):
            (root / name).mkdir(parents=True)
        programs = ["/bin/sh", "/bin/sleep"]
        for file in {*programs, *re.findall(r"(/\S+) \(0x", run("ldd", *programs))}:
            (root / file[1:]).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, root / file[1:])
        (root / "sbin/init").write_text(CONTAINER_INIT)
        (root / "sbin/init").chmod(0o755)
        (root / "data").write_bytes(data)
        template = shutil.make_archive(f"{directory}/template", "gztar", root)
        network = ["--net0", f"name=eth0,bridge={bridge}"] if bridge else []
        run("pct", "create", guest, template, "--hostname", f"{NAME}-{guest}", "--pool", NAME, "--onboot", 1, "--memory", 64,
            "--ostype", "unmanaged", "--rootfs", f"{storage}:0.0625", "--unprivileged", 1, *network)
    run("pct", "start", guest)
    return hashlib.sha256(data).hexdigest()


def configure_vm(guest: int, options: dict[str, object]) -> None:
    run("qm", "set", guest, *(word for name, value in options.items() for word in (f"--{name}", value)))


def switch_vm_off_for_good(guest: int) -> None:
    configure_vm(guest, {"onboot": 0})
    run("qm", "stop", guest)


def add_to_ha(guest: int) -> None:
    run("ha-manager", "add", guest, "--state", "started")


def add_ha_rule(name: str, guests: list[int], nodes: list[str], is_negative: bool) -> None:
    """A rule about nodes if it names any, and else one between its VMs. Older releases have no `affinity` for the first."""
    options = ["--resources", ",".join(f"vm:{guest}" for guest in guests)]
    if nodes:
        options += ["--nodes", ",".join(nodes)]
    if is_negative or not nodes:
        options += ["--affinity", "negative" if is_negative else "positive"]
    run("ha-manager", "rules", "add", "node-affinity" if nodes else "resource-affinity", f"{NAME}-{name}", *options)


def back_up(guest: int, storage: str) -> None:
    run("vzdump", guest, "--storage", storage, "--mode", "stop" if is_container(guest) else "snapshot", "--compress", "zstd")


def add_disk(guest: int, storage: str) -> None:
    run("qm", "set", guest, "--scsi1", f"{storage}:0.0625")


def write_to_disk(guest: int) -> str:
    """Writes through the running VM, as its own system would. Returns the new checksum."""
    before = checksum_guest(guest)
    megabyte = int(before, 16) % 15 + 1
    pattern = int(before[:2], 16)
    run("pvesh", "create", f"/nodes/{NODE}/qemu/{guest}/monitor", "--command", f'qemu-io -d scsi0 "write -f -P {pattern} {megabyte}M 1M"')
    os.sync()
    after = checksum_guest(guest)
    if after == before:
        sys.exit(f"the write did not reach the disk of guest {guest}")
    return after


def replicate(guest: int, target: str) -> None:
    """The job's schedule is rare, so that only the story decides what the replica holds."""
    job = f"{guest}-0"
    if f": {job}\n" not in read_file(PVE / "replication.cfg"):
        run("pvesr", "create-local-job", job, target, "--schedule", "*-01-01 00:00")
    run("pvesr", "run", "--id", job)


def find_volume(guest: int) -> str:
    return re.findall(r"^scsi0: ([^,\s]+)", read_file(list_configs()[guest]), re.MULTILINE)[0]


def checksum_guest(guest: int) -> str:
    if is_container(guest):
        init = run("lxc-info", "--name", guest, "--pid", "--no-humanize").strip()
        return hashlib.sha256(pathlib.Path(f"/proc/{init}/root/data").read_bytes()).hexdigest()
    return checksum_volume(find_volume(guest))


def checksum_volume(volume: str) -> str:
    with tempfile.NamedTemporaryFile() as copy:
        run("qemu-img", "convert", "--force-share", "-O", "raw", run("pvesm", "path", volume).strip(), copy.name)
        return hashlib.sha256(pathlib.Path(copy.name).read_bytes()[:DISK_BYTES]).hexdigest()
