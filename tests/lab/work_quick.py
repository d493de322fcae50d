"""pitlane-work on files in a temporary directory, which the real apt and dpkg-query read. No work starts: systemd-run only fails."""
import fcntl
import os
import subprocess

from checks import check
from work_node import EMPTIED_MEMBER, HA_STATUS, NEW, OLD, PVECM, SCRIPT, Node

STATUS, SOURCES = "var/lib/dpkg/status", "etc/apt/sources.list"
LISTS = "var/lib/apt/lists/mirror.invalid_pve_dists_trixie_"
OFFERS = LISTS + "main_binary-amd64_Packages"
PACKAGE = "Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: test\nDescription: test\n%s\n\n"


def installed(name, status="install ok installed"):
    return PACKAGE % (name, "1", "Status: " + status)


def offered(more="Installed-Size: 1", name="tool", version="2"):
    return PACKAGE % (name, version, "Filename: %s.deb\nSize: 1000\n%s" % (name, more))


class Directory(Node):
    def __init__(self, root):
        self.root = root
        for name in ("etc/apt/apt.conf.d", "etc/apt/preferences.d", "etc/apt/sources.list.d", "var/cache/apt/archives/partial"):
            (root / name).mkdir(parents=True)
        self.write({
            **EMPTIED_MEMBER, "usr/local/sbin/pitlane-work": SCRIPT,
            "usr/local/bin/systemd-run": "#!/bin/sh\necho no systemd here >&2\nexit 1\n",
            "proc/sys/kernel/hostname": "pve1.example.org\n", "proc/sys/kernel/osrelease": OLD, "proc/sys/kernel/random/boot_id": "b1\n",
            "proc/uptime": "1234.56 99.00\n", "proc/net/unix": "", "etc/os-release": "VERSION_CODENAME=trixie\n", "boot/vmlinuz-" + OLD: "",
            "apt.conf": 'Dir "%s"; Dir::Cache { pkgcache ""; srcpkgcache ""; };'
                        'APT { Architecture "amd64"; Architectures "amd64"; };\n' % root,
            SOURCES: "deb [trusted=yes] http://mirror.invalid/pve trixie main\n", STATUS: installed("tool"), OFFERS: offered(),
        })

    def ask(self, request, *arguments):
        env = {"PATH": "%s/usr/local/bin:/usr/bin:/bin" % self.root, "PITLANE_WORK_ROOT": self.root, "APT_CONFIG": self.root / "apt.conf",
               "DPKG_ADMINDIR": self.root / "var/lib/dpkg", "SSH_ORIGINAL_COMMAND": request}
        return subprocess.run([self.root / "usr/local/sbin/pitlane-work", *arguments], env=env, cwd=self.root, capture_output=True,
                              text=True, timeout=60)

    def accepts(self, what, work):
        done = self.ask("work-begin unused " + work)
        check(what, done.returncode == 1 and done.stderr.endswith("did not start. no systemd here\n"), done)


def requests(node):
    digest = "a" * 64
    for request in (
        "", "show", "maintenance on pve1", "in-unit a", "work-look now", "work-look\n", "work-look; true", "work-show", "work-show ..",
        "work-show a/b", "work-show -a", "work-show *", "work-show $(true)", "work-show ä", "work-show " + "a" * 64, "work-show\ta",
        "work-look" + " " * 1000, "work-begin a reboot --force", "work-begin a poweroff", "work-begin a upgrade",
        "work-begin a upgrade a" + digest, "work-begin a upgrade " + "g" * 64, "work-begin a script ../a " + digest,
        "work-begin a script b %s c" % digest, "work-begin a refresh now", "work-begin a download tool", "work-begin a in-place", "work-begin a check " + digest,
        "work-begin a check ../scripts/b " + digest,
    ):
        done = node.ask(request)
        check(repr(request), done.returncode == 2 and done.stderr.startswith("pitlane-work: usage: ") and not done.stdout, done)
    check("an unknown work", node.answer(" work-show  " + "a" * 63) == {"state": "none", "code": None, "lines": []})
    check("arguments count first", '"none"' in node.ask("work-begin a reboot", "work-show", "a").stdout)


def readings(node):
    files = sorted(node.root.rglob("*"))
    node.sees("a plain node", work=1, node="pve1", boot_id="b1", uptime=1234, kernel=OLD, next_kernel=OLD, pinned_kernel=None,
              new_microcode=False, suite="trixie", repository_problems=[], packages={"tool": "1"}, held=[], broken=[], guests=[],
              bridges=[], dkms=[], names_pinned=False, scripts={}, works={})
    check("looking leaves no file", files == sorted(node.root.rglob("*")))
    node.write({STATUS: installed("tool", "hold ok installed") + installed("gone", "deinstall ok config-files"),
                "var/lib/dkms/nvidia/1/source": "", "var/lib/dkms/mok.pub": ""})
    look = node.sees("held and removed packages, DKMS", held=["tool"], packages={"tool": "1"}, broken=[], dkms=["nvidia"],
                     dkms_kernels={"nvidia": []})
    check("a held package stays", look["upgrade"]["installs"] == {}, look)


def dkms(node):
    """The tree is that of DKMS 3.4.3."""
    tree = node.root / "var/lib/dkms/r8168"
    node.write({"var/lib/dkms/r8168/8.055/%s/x86_64/module/r8168.ko" % kernel: "" for kernel in (OLD, NEW)})
    for kernel in (OLD, "6.8.12-1-pve"):
        (tree / ("kernel-%s-x86_64" % kernel)).symlink_to("8.055/%s/x86_64" % kernel)
    node.sees("neither a module that is only built nor a dead link counts", dkms=["r8168"], dkms_kernels={"r8168": [OLD]})
    (tree / ("kernel-%s-x86_64" % NEW)).symlink_to("8.055/%s/x86_64" % NEW)
    node.sees("a module of two kernels", dkms_kernels={"r8168": [NEW, OLD]})


def download_size(node):
    check("a package that is not cached", node.answer("work-look")["upgrade"]["download_bytes"] == 1000)
    node.write({"var/cache/apt/archives/tool_2_all.deb": "x" * 1000})
    check("a cached package", node.answer("work-look")["upgrade"]["download_bytes"] == 0)


def kept_back(node):
    before = node.answer("work-look")["upgrade"]
    check("nothing is kept back", before["kept_back"] == {}, before)
    node.write({
        STATUS: "".join(map(installed, ("tool", "manager", "server", "library", "phased", "plugin")))
        + installed("held", "hold ok installed") + installed("held-and-current", "hold ok installed"),
        OFFERS: offered() + offered("Depends: server (>= 2)", "manager") + offered("Depends: library (>= 2)", "server")
        + offered(name="held") + offered("Depends: held (>= 2)", "plugin") + offered("Phased-Update-Percentage: 0", "phased"),
        "etc/apt/apt.conf.d/phasing": 'APT::Get::Never-Include-Phased-Updates "true";\n',
    })
    files = sorted(node.root.rglob("*"))
    upgrade = node.answer("work-look")["upgrade"]
    reasons = {name: package["reason"] for name, package in upgrade["kept_back"].items()}
    check("each package has its reason", reasons == {
        "manager": "dependency", "server": "dependency", "plugin": "dependency", "held": "hold", "phased": "phasing"}, upgrade)
    server = upgrade["kept_back"]["server"]
    check("the unmet dependency is named", server["candidate"] == "2" and "library (>= 2)" in server["unmet"], server)
    check("the rest is installed under the same hash", upgrade["hash"] == before["hash"] and not upgrade["refusal"], upgrade)
    check("asking why leaves no file", files == sorted(node.root.rglob("*")))


def kernels(node):
    pin, grub = "etc/kernel/proxmox-boot-pin", "etc/default/grub"
    node.write({"boot/vmlinuz-" + NEW: "", "boot/vmlinuz-8.0.0-1-pve.dpkg-new": "", grub: "GRUB_DEFAULT=0\n"})
    for files, next_kernel, pinned in (
        ({}, NEW, None), ({pin: OLD + "\n"}, OLD, OLD), ({pin: NEW, "etc/kernel/next-boot-pin": OLD}, OLD, OLD),
        ({pin: "5.0.0-1-pve"}, None, "5.0.0-1-pve"), ({grub: 'GRUB_DEFAULT="1>2"\n'}, None, None),
        ({grub + ".d/pin.cfg": 'GRUB_DEFAULT="gnulinux-advanced-ab>gnulinux-%s-advanced-ab"\n' % OLD}, OLD, OLD),
        ({grub: "GRUB_DEFAULT=saved\n", "boot/grub/grubenv": "saved_entry=gnulinux-%s-advanced-ab\nnext_entry=\n" % OLD}, OLD, OLD),
        ({"boot/vmlinuz-7.1.0-1-amd64": "", "etc/kernel/proxmox-boot-uuids": ""}, NEW, None),
    ):
        with node.having(files):
            node.sees("what boots with %s" % files, next_kernel=next_kernel, pinned_kernel=pinned)


def sources(node):
    both = ["http://mirror.invalid/pve trixie " + component for component in ("extra", "main")]
    node.write({SOURCES: "deb http://me:secret@mirror.invalid/pve/ trixie main extra\ndeb-src http://other.invalid trixie main\n"})
    node.sees("a .list", repositories=both, repository_problems=["the lists of %s were never fetched" % both[0]])
    stanza = "Types: deb\nURIs: http://mirror.invalid/pve\nSuites: %s\nComponents: main extra\nEnabled: %s\n\n"
    node.write({SOURCES: None, SOURCES + ".d/pve.sources": stanza % ("trixie", "yes") + stanza % ("sid", "no"),
                LISTS + "Release": "Origin: Proxmox\nCodename: trixie\nSHA256:\n %s 0 extra/binary-amd64/Packages\n" % ("0" * 64)})
    node.sees("a .sources, with an empty list", repositories=both, repository_problems=[])
    for files, words in (({"etc/os-release": "VERSION_CODENAME=bookworm\n"}, "is for trixie, but this system is bookworm"),
                         ({SOURCES: "deb %s\n" % both[1]}, "multiple times"), ({SOURCES: "nonsense here\n"}, "E: Type 'nonsense'")):
        with node.having(files):
            problems = node.answer("work-look")["repository_problems"]
            check(words, words in str(problems), problems)
    node.write({LISTS + "Release": None, OFFERS: None})
    node.sees("no lists", lists_age=None)


def network(node):
    for link, files in {
        "nic0": "device/id", "bond0": "lower_nic0", "vmbr0": "bridge/id lower_bond0 lower_ln_zone", "ln_zone": "",
        "bond0.5": "lower_bond0", "tap100i0": "",
        "vmbr0v5": "bridge/id lower_bond0.5", "vmbr1": "bridge/id lower_tap100i0", "vmbr1.7": "lower_vmbr1",
        "vnet7": "bridge/id lower_vmbr1.7", "vmbr0.8": "lower_vmbr0", "vnet8": "bridge/id lower_vmbr0.8",
    }.items():
        node.write({"sys/class/net/%s/%s" % (link, name): "1\n" for name in ["flags", "carrier", *files.split()]})
    node.write({"usr/local/lib/systemd/network/50-pmx-nic0.link": "[Link]\nName=nic0\n"})
    node.sees("bonds and VLANs", bridges=["vmbr0", "vnet8"], names_pinned=True)
    node.write({"sys/class/net/nic0/carrier": "0\n", "sys/class/net/eno2/device/id": "", "sys/class/net/eno2/flags": "0x1003\n"})
    node.sees("no cable, and a card without a pin", bridges=[], names_pinned=False)


def state_of_the_node(node):
    resources, status, pid_file = "etc/pve/ha/resources.cfg", "etc/pve/ha/manager_status", "run/qemu-server/1000.pid"
    guests = {pid_file: "77\n", "proc/77/cmdline": "/usr/bin/kvm\0-pidfile\0/var/%s\0" % pid_file,
              "proc/net/unix": "00000000: 00000002 00000000 00010000 0001 01 4711 @/var/lib/lxc/101/command\n"}
    for files, words in (
        ({"usr/local/bin/pvecm": PVECM % "No"}, "has no quorum"), ({"usr/local/bin/pvecm": "#!/bin/false\n"}, "whether it has quorum"),
        ({status: HA_STATUS % "online"}, "pve1 is not in HA maintenance"), ({status: "{"}, "status cannot be read"),
        ({resources: None, "etc/pve/.members": None}, "resources cannot be read"), (guests, "guests run here: 101 1000"),
        ({"proc/net/unix": None}, "whether guests run"), ({pid_file: ""}, "whether guests run"),
        ({STATUS: installed("tool", "install ok unpacked")}, "dpkg is broken"), ({"var/lib/dpkg/updates/0001": ""}, "dpkg is broken"),
    ):
        with node.having(files):
            node.refuses("reboot", words)
    for files in ({}, {resources: None, status: None}, {resources: "\n", status: HA_STATUS % "online"}, {pid_file: "78\n"}):
        with node.having(files):
            node.accepts("no refusal with %s" % files, "reboot")
    for name in ("var/lib/dpkg/lock-frontend", "var/lib/apt/lists/lock"):
        with open(node.root / name, "w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            node.refuses("reboot", "apt or dpkg holds /" + name)
    with node.having(guests):
        node.sees("guests", guests=[101, 1000])
    with node.having({"proc/net/unix": None}):
        node.sees("unknown guests", guests=None)


def upgrades(node):
    approved = node.upgrade()
    node.accepts("the approved upgrade", approved)
    with node.having({OFFERS: offered(version="3")}):
        node.refuses(approved, "the upgrade has another hash")
    with node.having({OFFERS: offered("Installed-Size: 999999999999")}):
        node.refuses_upgrade("too little space in /:")
    with node.having({OFFERS: "nonsense\n"}):
        node.refuses_upgrade("the simulation failed")
    with node.having({"usr/local/bin/apt-get": "#!/bin/sh\n/usr/bin/apt-get \"$@\" | sed 's/will be/shall be/'\n"}):
        node.refuses_upgrade("apt's lists do not match its counts")
    for name in ("pve-manager", "ceph-osd", "corosync", "proxmox-kernel-%s-signed" % OLD, "proxmox-kernel-6.8.4-2-pve"):
        with node.having({STATUS: installed("tool") + installed(name), OFFERS: offered("Priority: required\nConflicts: " + name)}):
            if "6.8.4" in name:
                node.refuses(approved, "the upgrade has another hash")
                node.accepts("an old kernel may go", node.upgrade())
            else:
                node.refuses_upgrade("would remove " + name)


def configuration_files(node):
    """The real dpkg upgrades a package with the options that pitlane-work gives to apt-get."""
    node.write({"usr/local/bin/apt-get": '#!/bin/sh\necho "$@" >>%s/apt-calls\nexec /usr/bin/apt-get "$@"\n' % node.root})
    node.upgrade()
    words = (node.root / "apt-calls").read_text().split()
    options = {word.split("=", 1)[1] for word in words if word.startswith("Dpkg::Options::=")}
    system, names = node.root / "system", ("changed", "deleted", "untouched")
    node.write({"system/var/lib/dpkg/status": ""})

    def install(version):
        node.write({"package/DEBIAN/control": "Package: tool\nVersion: %s\nArchitecture: all\nMaintainer: none\nDescription: a\n" % version,
                    "package/DEBIAN/conffiles": "".join("/etc/%s\n" % name for name in names),
                    **{"package/etc/" + name: version for name in names}})
        for command in (["dpkg-deb", "--root-owner-group", "--build", "package", "tool.deb"],
                        ["dpkg", "--root=%s" % system, "--log=dpkg.log", "--force-not-root", "--force-bad-path", *options, "-i", "tool.deb"]):
            subprocess.run(command, cwd=node.root, check=True, capture_output=True, stdin=subprocess.DEVNULL)

    install("1")
    node.write({"system/etc/changed": "ours", "system/etc/deleted": None})
    install("2")
    files = {path.name: path.read_text() for path in (system / "etc").iterdir() if path.name in names}
    check("what root changed or deleted stays so", files == {"changed": "ours", "untouched": "2"}, files)


def efi_partitions(node):
    kernel, device, filler = "proxmox-kernel-" + NEW, node.root / "dev/disk/by-uuid/AAAA-0001", node.root / "filler"
    node.write({OFFERS: offered("Depends: " + kernel) + offered(name=kernel), "etc/kernel/proxmox-boot-uuids": "AAAA-0001\nAAAA-0002\n",
                device: "", filler: ""})
    os.truncate(device, 64 << 20)
    os.truncate(filler, 30 << 20)
    node.refuses_upgrade("AAAA-0001 cannot be read")
    for bits, free in (("32", 32), ("16", 33)):
        subprocess.run(["mkfs.vfat", "-F", bits, device], check=True, capture_output=True)
        node.accepts("room on FAT" + bits, node.upgrade())
        subprocess.run(["mcopy", "-i", device, filler, "::"], check=True)
        node.refuses_upgrade("too little space in the EFI partition AAAA-0001: %d MB free" % free)


def scripts(node):
    work, path = node.script("bios", "true"), node.root / "etc/pitlane-work/scripts/bios"
    path.with_name("link").symlink_to("bios")
    node.sees("only scripts that may run", scripts={"bios": work[-64:]})
    node.accepts("the approved script", work)
    node.refuses(work.replace("bios", "other"), "there is no script other")
    node.refuses(work.replace("bios", "link"), "is a symbolic link")
    node.refuses("script bios " + "0" * 64, "the script bios has another hash")
    for place, mode, words in ((path, 0o775, "bios is not root's alone"), (path.parent, 0o757, "scripts is not root's alone"),
                               (path.parents[1], 0o775, "work is not root's alone"), (path, 0o644, "not an executable file")):
        place.chmod(mode)
        node.refuses(work, words)
        place.chmod(0o755)


TESTS = (requests, readings, dkms, download_size, kept_back, kernels, sources, network, state_of_the_node, upgrades, configuration_files,
         efi_partitions, scripts)
