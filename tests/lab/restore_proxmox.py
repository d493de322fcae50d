"""Stand-ins for qm, pct, pvesh, pvesm, pvesr and zfs, for restore-test. They print what Proxmox VE 9.2 prints, and have its traps.

The cluster is a directory: pve/ (the cluster file system), volumes/NODE/VOLUME, backups/, running/ID, and faults/NAME.
What would harm a real cluster is written to the file `violations`.
"""
import fcntl
import json
import os
import re
import signal
import sys
import time

TOP, NODE = os.path.split(os.environ.get("PITLANE_RESTORE_ROOT", ""))
DISK = re.compile(r"(scsi|ide|sata|virtio|efidisk|tpmstate|mp|unused)\d+|rootfs")
UNSAFE = re.compile(r"^((net|hostpci|usb|virtiofs|dev)\d+|hookscript|args|cicustom|ivshmem|lxc\.(mount|hook|net|apparmor|cgroup)\S*):|^\[|: /|-101-", re.MULTILINE)


def read(path):
    if not os.path.exists(os.path.join(TOP, path)):
        return None
    with open(os.path.join(TOP, path)) as file:
        return file.read()


def write(path, text, mode="w"):
    os.makedirs(os.path.dirname(os.path.join(TOP, path)), exist_ok=True)
    with open(os.path.join(TOP, path), mode) as file:
        file.write(text)


def remove(path):
    if read(path) is not None:
        os.unlink(os.path.join(TOP, path))


def names_in(path):
    return sorted(os.listdir(os.path.join(TOP, path))) if os.path.isdir(os.path.join(TOP, path)) else []


def has_fault(name):
    return read("faults/" + name) is not None


def fail(text):
    print(text, file=sys.stderr)
    sys.exit(255)


def volume_path(volume):
    return "volumes/%s/%s" % ("shared" if volume.startswith("shared:") else NODE, volume)


def volumes_of(guest):
    return [name for place in (NODE, "shared") for name in names_in("volumes/" + place) if "-%s-" % guest in name]


def options_of(arguments):
    return {key[2:]: value for key, value in zip(arguments[::2], arguments[1::2])}


def read_backup(volume):
    return json.loads(read("backups/" + volume.split("/")[-1]))["config"]


def list_backups():
    if has_fault("storage-down-backups"):
        fail("storage 'backups' is not online")
    return [json.loads(read("backups/" + name))["row"] for name in names_in("backups")]


def parse(text):
    return dict(line.split(": ", 1) for line in text.split("\n[")[0].splitlines() if ": " in line and line[0] != "#")


class Guest:
    def __init__(self, program, guest):
        self.id, self.is_container = guest, program == "pct"
        self.path = self.path_on(NODE)

    def path_on(self, node):
        return "pve/nodes/%s/%s/%s.conf" % (node, "lxc" if self.is_container else "qemu-server", self.id)

    def settings(self):
        text = read(self.path)
        return parse(text) if text is not None else fail("Configuration file '%s' does not exist" % self.path)

    def save(self, settings, notes=None, sections=""):
        notes = "".join(re.findall(r"^#.*\n", read(self.path), re.MULTILINE)) if notes is None else notes
        write(self.path, notes + "".join("%s: %s\n" % pair for pair in sorted(settings.items())) + sections)

    def allocate(self, storage, name=None):
        prefix = "%s:%s-%s-" % (storage, "subvol" if self.is_container else "vm", self.id)
        volume = prefix + (name or next("disk-%d" % n for n in range(99) if read(volume_path(prefix + "disk-%d" % n)) is None))
        write(volume_path(volume), "new")
        return volume

    def restore(self, backup, options):
        if has_fault("stranger-takes-id"):
            write(self.path, read("faults/stranger-takes-id"))
        if any(read(self.path_on(node)) is not None for node in names_in("pve/nodes")):
            fail("unable to restore VM %s - VM %s already exists on node '%s'" % (self.id, self.id, NODE))
        write(self.path, "lock: create\n")
        lock_path = "%s/run/lock/%s" % (NODE, ("lxc/pve-config-%s.lock" if self.is_container else "qemu-server/lock-%s.conf") % self.id)
        write(lock_path, "")
        fcntl.flock(os.open(os.path.join(TOP, lock_path), os.O_RDONLY), fcntl.LOCK_EX)
        print("recovering backed-up configuration from '%s'" % backup if self.is_container else "restore vma archive: vma extract", flush=True)
        if not self.is_container:
            write(self.path, "memory: 128\n")
        text, storage, made = read_backup(backup), options.pop("storage"), []
        settings = parse(text)
        for key, value in list(settings.items()):
            if DISK.fullmatch(key) and "backup=0" in value:
                del settings[key]
            elif DISK.fullmatch(key) and value.startswith("local:") and "iso/" not in value:
                made.append(self.allocate(storage, "cloudinit" if "cloudinit" in value else None))
                settings[key] = ",".join([made[-1], *value.split(",")[1:]])
        if has_fault("backup-has-firewall"):
            write("pve/firewall/%s.fw" % self.id, "old rules\n")
        self.copy_data(made)
        if has_fault("memory-fills-during-restore"):
            write(NODE + "/proc/meminfo", "MemAvailable: 1024 kB\n")
        if options.pop("unique", None) and self.is_container:
            options = {key: value for key, value in options.items() if not key.startswith("net")}
        notes = "#%s\n" % options.pop("description") if "description" in options else ""
        settings.update(options)
        unused = [volume for volume in volumes_of(self.id) if volume not in str(settings) and not self.is_container]
        settings.update({"unused%d" % n: volume for n, volume in enumerate(unused)})
        self.save(settings, notes, "".join(text.partition("\n[")[1:]))
        write("restored", read(self.path))

    def copy_data(self, volumes):
        def clean_up(*_):
            for volume in volumes:
                remove(volume_path(volume))
            if self.is_container:
                remove(self.path)
            fail("command 'vma extract' failed: exit code 1")

        signal.signal(signal.SIGTERM, clean_up)
        print(read("faults/restore-output") or "progress 40% (read 429522944 bytes, duration 1 sec)", flush=True)
        write("restoring", "")
        while has_fault("restore-hangs"):
            time.sleep(0.02)
        if has_fault("restore-fails"):
            write(volume_path("shared:vm-%s-disk-7" % self.id), "a stranger's")
            clean_up()

    def set(self, arguments):
        settings = self.settings()
        for key, value in options_of(arguments).items():
            changed = value if key == "delete" else key
            if settings.get("protection") == "1" and DISK.fullmatch(changed) and (key == "delete" or self.is_container):
                fail("can't remove drive '%s' - protection mode enabled" % changed)
            if key != "protection" and has_fault("set-fails"):
                fail("storage is not online")
            old = settings.pop(changed, "").split(",")[0]
            if "cloudinit" in old or changed.startswith("unused"):
                remove(volume_path(old))
            elif DISK.fullmatch(changed) and "-%s-" % self.id in old:
                settings[next("unused%d" % n for n in range(99) if "unused%d" % n not in settings)] = old
            new = re.match(r"(\w+):(1|cloudinit)\b(.*)", value)
            if key != "delete":
                settings[key] = self.allocate(new[1], new[2].strip("1")) + new[3] if new else value
        self.save(settings)

    def start(self):
        if self.settings().get("lock") or has_fault("start-fails") or read("running/" + self.id):
            fail("start failed: QEMU exited with code 1")
        if self.id != "101" and UNSAFE.search(re.sub(r"(?m)^#.*\n", "", read(self.path))):
            write("violations", "started a copy that is not isolated:\n" + read(self.path), "a")
        write("started", read(self.path))
        write("running/" + self.id, NODE)

    def destroy(self):
        settings = self.settings()
        if settings.get("lock") or settings.get("protection") == "1" or read("running/" + self.id):
            fail("VM %s is locked, protected or running - destroy failed" % self.id)
        for volume in volumes_of(self.id):
            if volume in read(self.path) and not has_fault("destroy-leaves-volumes"):
                remove(volume_path(volume))
        remove(self.path)


def run_guest_command(program, verb, guest, rest):
    if verb == "create":
        guest.restore(rest[1], options_of(rest[2:]))
    elif verb == "restore":
        guest.restore(rest[0], options_of(rest[1:]))
    elif verb == "status":
        guest.settings()
        print("status: " + ("running" if read("running/" + guest.id) == NODE else "stopped"))
    elif verb == "stop":
        if not has_fault("ignores-stop"):
            remove("running/" + guest.id)
    elif verb == "unlock":
        guest.save({key: value for key, value in guest.settings().items() if key != "lock"})
    elif verb == "set":
        guest.set(rest)
    elif verb == "migrate":
        if has_fault("migration-fails"):
            if "--restart" in rest:
                remove("running/" + guest.id)
            fail("migration aborted")
        os.rename(os.path.join(TOP, guest.path), os.path.join(TOP, guest.path_on(rest[0])))
    elif verb in ("exec", "cmd"):
        write("asked", "")
        if has_fault("silent-agent") or not read("running/" + guest.id):
            fail("QEMU guest agent is not running")
    elif verb in ("start", "destroy") and not rest:
        getattr(guest, verb)()
    else:
        write("violations", "unknown command: %s %s %s\n" % (program, verb, rest), "a")


def run_storage_command(verb, name, rest):
    if verb == "extractconfig":
        print(read_backup(name) or fail("wrong signature in manifest"))
    elif has_fault("storage-down-" + name.split(":")[0]):
        fail("storage '%s' is not online" % name.split(":")[0])
    elif verb == "status":
        print("Name Type Status Total (KiB) Used (KiB) Available (KiB) %%\n%s dir active 209715200 104857600 104857600 50.00%%" % rest[0])
    elif "backup" in rest:
        for row in list_backups():
            print("%(volid)s vma backup %(size)s %(vmid)s" % row)
    elif verb == "path":
        print("rbd:pool/" + name if name.startswith("shared:") else os.path.join(TOP, volume_path(name)))
    elif verb == "free":
        remove(volume_path(name))
    else:
        print("Volid Format  Type      Size VMID")
        for volume in names_in(os.path.dirname(volume_path(name + ":"))):
            if volume.startswith(name + ":") and (not rest or "-%s-" % rest[1] in volume):
                print("%s raw     images    1073741824 %s" % (volume, volume.split("-")[1]))


def main(program, *arguments):
    write("calls", " ".join([program, *arguments]) + "\n", "a")
    if any(word in ("--force", "--purge", "--destroy-unreferenced-disks", "--skiplock") for word in arguments):
        write("violations", " ".join(arguments), "a")
    if program in ("qm", "pct"):
        verb, guest, *rest = arguments[arguments[0] == "guest":]
        run_guest_command(program, verb, Guest(program, guest), rest)
    elif program == "qmrestore":
        Guest("qm", arguments[1]).restore(arguments[0], options_of(arguments[2:]))
    elif program == "hostname":
        print(NODE)
    elif program == "pvesm":
        run_storage_command(arguments[0], arguments[1], arguments[2:])
    elif program == "pvesr":
        write("pve/replication.cfg", read("pve/replication.cfg").replace(": %s\n" % arguments[1], ": %s\n\tdisable\n" % arguments[1]))
    elif program == "zfs":
        print(read("snapshots/" + arguments[-1]) or fail("cannot open '%s': dataset does not exist" % arguments[-1]))
    elif arguments[1].endswith("/content"):
        print(json.dumps(list_backups()))
    elif arguments[1] == "/nodes/%s/status" % NODE:
        available = int(read(NODE + "/proc/meminfo").split()[1]) << 10
        print(json.dumps({"memory": {"total": 64 << 30, "used": (64 << 30) - available}}))
    else:
        print(json.dumps({"status": "running" if read("running/" + arguments[1].split("/")[4]) else "stopped"}))


if __name__ == "__main__":
    main(*sys.argv[1:])
