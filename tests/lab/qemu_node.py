"""pve3 of the sandbox tests/end_to_end/pages/machine as an emulated server: Debian with its kernel, systemd, sshd and PAM, and a
simulated BMC behind /dev/ipmi0. It has no FreeIPMI, but a repository with it. Needs root, and no KVM.
"""
import hashlib
import os
import pathlib
import shlex
import shutil
import signal
import subprocess

import debian_system
import labkit

HERE = pathlib.Path(__file__).resolve().parent
SUITE = "trixie"
INCLUDED = "linux-image-amd64,systemd-sysv,udev,dbus,libpam-systemd,openssh-server,perl,curl,iproute2,procps"
REPOSITORY = "srv/debian"
DOWNLOAD = ("--customize-hook=mkdir -p $1/%s/partial && chroot $1 apt-get install --download-only --no-install-recommends --yes"
            " -o Dir::Cache::archives=/%s freeipmi-tools" % (REPOSITORY, REPOSITORY))
KEPT = labkit.cache_directory("qemu-node", INCLUDED, DOWNLOAD)
NAME, ADDRESS = "pve3", "192.0.2.13"
# The sandbox's loopback, as the guest sees it.
SANDBOX = "10.0.2.2"
BOOT_SECONDS = 900
# Without timers, an idle node writes nothing to its journal.
KERNEL_OPTIONS = ("root=/dev/vda rw console=ttyS0 quiet mitigations=off systemd.mask=timers.target"
                  " systemd.default_timeout_start_sec=%d systemd.getty_auto=no systemd.ssh_auto=no" % BOOT_SECONDS)

FILES = {
    "etc/hostname": NAME + "\n",
    "etc/hosts": "127.0.0.1 localhost %s\n" % NAME,
    "etc/fstab": "cluster /etc/pve 9p trans=virtio,ro 0 0\n",
    "etc/ssh/sshd_config.d/cluster.conf": "AuthorizedKeysFile /etc/pve/priv/authorized_keys\nStrictModes no\n",
    "etc/systemd/network/lab.network": "[Match]\nType=ether\n[Network]\nAddress=10.0.2.15/24\nGateway=%s\n" % SANDBOX,
    # The second source fails, like Proxmox's enterprise repository without a subscription.
    "etc/apt/sources.list": "deb [trusted=yes] copy:/%s ./\ndeb copy:/srv/enterprise ./\n" % REPOSITORY,
}


def prepare() -> pathlib.Path:
    """Returns the system's archive. The first call needs Debian's mirror."""
    return debian_system.archive(SUITE, KEPT, INCLUDED, [DOWNLOAD])


class QemuNode:
    def __init__(self, directory: pathlib.Path, archive: pathlib.Path) -> None:
        self.directory = directory
        self.root = directory / "root"
        self.qemu: subprocess.Popen[bytes] | None = None
        [self.bmc_port] = labkit.free_ports(1)

        self.root.mkdir(parents=True)
        subprocess.run(["tar", "-C", self.root, "-xpf", archive], check=True)
        self.write_system_files()
        self.write_package_list()
        subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", self.root, directory / "disk", "2G"], check=True, stdout=subprocess.DEVNULL)

        # QEMU takes over the address of the sandbox's own sshd for this member.
        os.kill(int(pathlib.Path("/run/sshd-%s.pid" % NAME).read_text()), signal.SIGTERM)
        self.run_bmc_lab("up", "--only", "ipmi", "--power", "on", "--qemu-port", str(self.bmc_port))

    def write_system_files(self) -> None:
        for path, text in FILES.items():
            labkit.put(self.root / path, text)
        (self.root / "etc/pve").mkdir()
        subprocess.run(["chroot", self.root, "systemctl", "enable", "systemd-networkd"], check=True, capture_output=True)
        for key in pathlib.Path("/etc/ssh").glob("ssh_host_ed25519_key*"):
            shutil.copy(key, self.root / "etc/ssh")

        # Proxmox's and Ceph's programs ask the simulated cluster, as those of the other members do.
        tools = self.root / "usr/local/bin"
        for tool in ("ceph", "ha-manager", "pvecm"):
            shutil.copy(HERE / "bin/sim-tool", tools / tool)
        shutil.copy("/usr/bin/pvesh", tools)

    def join_cluster(self) -> None:
        """Tells those programs where the simulated cluster is served."""
        cluster = pathlib.Path("/var/lib/members", NAME, "sim").read_text().replace("127.0.0.1", SANDBOX)
        self.run("printf %%s %s >/usr/local/bin/sim" % shlex.quote(cluster)).check_returncode()

    def write_package_list(self) -> None:
        entries = []
        for package in sorted((self.root / REPOSITORY).glob("*.deb")):
            content = package.read_bytes()
            fields = subprocess.check_output(["dpkg-deb", "--field", package], text=True)
            entries.append("%sFilename: %s\nSize: %d\nSHA256: %s\n" % (fields, package.name, len(content), hashlib.sha256(content).hexdigest()))
        labkit.put(self.root / REPOSITORY / "Packages", "\n".join(entries))

    def run_bmc_lab(self, *words: str) -> None:
        subprocess.run([HERE / "bmc-lab", *words, "--dir", self.directory / "bmc"], check=True, stdout=subprocess.DEVNULL)

    def switch_on(self) -> None:
        """Returns when root can log in."""
        [kernel] = self.root.glob("boot/vmlinuz-*")
        [initrd] = self.root.glob("boot/initrd.img-*")
        options = [
            "-nodefaults", "-display", "none", "-machine", "q35", "-m", "1024", "-serial", "file:%s/console" % self.directory,
            "-kernel", str(kernel), "-initrd", str(initrd), "-append", KERNEL_OPTIONS,
            "-drive", "file=%s/disk,format=raw,if=virtio,cache=unsafe" % self.directory,
            "-nic", "user,model=virtio-net-pci,hostfwd=tcp:%s:22-:22" % ADDRESS,
            "-virtfs", "local,path=/etc/pve,mount_tag=cluster,security_model=none,readonly=on,multidevs=remap",
            # Without "reconnect", QEMU 7.2 connects before the BMC has its interface, and crashes.
            "-chardev", "socket,id=link,host=127.0.0.1,port=%d,reconnect=1" % self.bmc_port,
            "-device", "ipmi-bmc-extern,id=bmc,chardev=link", "-device", "isa-ipmi-kcs,bmc=bmc",
        ]
        self.qemu = subprocess.Popen(["qemu-system-x86_64", *options], stdin=subprocess.DEVNULL)
        labkit.wait_for("the node to boot", BOOT_SECONDS, self.has_booted)

    def has_booted(self) -> bool:
        assert self.qemu
        if self.qemu.poll() is not None:
            raise labkit.Trouble("QEMU has ended with %d:\n%s" % (self.qemu.returncode, (self.directory / "console").read_text(errors="replace")))
        return self.run("systemctl is-system-running --wait; test -c /dev/ipmi0").returncode == 0

    def switch_off(self) -> None:
        assert self.qemu
        self.run("systemctl poweroff")
        self.qemu.wait(timeout=BOOT_SECONDS)

    def run(self, command: str) -> subprocess.CompletedProcess[str]:
        return run_over_ssh(command, pathlib.Path.home() / ".ssh/id_ed25519")

    def read_journal(self) -> list[str]:
        """Leaves out the kernel's remarks on the emulator's speed, and journald's on this call."""
        lines = self.run("journalctl --sync; journalctl --quiet --boot").stdout.splitlines()
        lines = [line for line in lines if "request to sync journal" not in line]
        return [line for line in lines if " kernel: " not in line or "ipmi" in line.lower()]


def run_over_ssh(command: str, key: pathlib.Path) -> subprocess.CompletedProcess[str]:
    """Each key logs in once for each boot."""
    options = ["BatchMode=yes", "ConnectTimeout=30", "IdentitiesOnly=yes", "ControlMaster=auto", "ControlPersist=yes",
               "ControlPath=/run/ssh-" + key.name]
    ssh = ["ssh", "-i", str(key), *("-o" + option for option in options), "root@" + ADDRESS, command]
    return subprocess.run(ssh, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=BOOT_SECONDS)
