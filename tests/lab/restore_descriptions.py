"""The request restore-describe of pitlane-restore."""
from restore_cluster import CONTAINER, UUID, VM

MAP = "#qmdump#map:scsi0:drive-scsi0:local:raw:\n"


def test_description_has_no_secrets(cluster):
    vm = ("#note: secret\n" + VM.replace(UUID, UUID + ",serial=secret") + "args: -spice password=secret\ncipassword: secret\n"
          "hostpci0: 0000:03:00.0\nlater-key: secret\nmemory: 4096\nsshkeys: secret\n[special:cloudinit]\nnet1: secret\n" + MAP)
    container = (CONTAINER + "env: A=secret\nlxc.environment = A=secret\nlxc.hook.pre-start: /bin/sh /root/up secret\n"
                 "lxc.mount.entry: //nas/a a cifs password=secret,optional 0 0\nmp0: /srv,mp=/srv\n")
    for kind, config, wanted in (
            ("qemu", vm, ["scsi0: local:vm-101-disk-0,size=1G\n", UUID, "args: \n", "hostpci0: 0000:03:00.0\n", "memory: 4096\n", MAP]),
            ("lxc", container, ["hwaddr=BC:24:11:00:00:02", "/bin/sh /root/up\n", "//nas/a a cifs optional\n", "mp0: /srv,mp=/srv\n"])):
        cluster.reset(kind, config)
        before = cluster.guest_files()
        done = cluster.ask("restore-describe", cluster.backup, options=["--tests-only"])
        cluster.check(kind + " is described", (done.returncode, done.stderr) == (0, "") and all(text in done.stdout for text in wanted), done)
        cluster.check(kind + " shows no secret", "secret" not in done.stdout, done)
        cluster.check("nothing changes", cluster.guest_files() == before and not cluster.look()["jobs"])


def test_description_needs_a_readable_backup(cluster):
    for volume in ("", "--help", "/a/file", "local:vm-101-disk-0", "backups:backup/../x", cluster.backup + "\nmore"):
        done = cluster.ask("restore-describe", volume)
        cluster.check(repr(volume), done.returncode == 3 and not cluster.calls("pvesm"), done)
    done = cluster.ask("restore-describe", cluster.add_backup("", day=11))
    cluster.check("Proxmox's reason is given", (done.returncode, done.stdout) == (1, "") and "wrong signature" in done.stderr, done)
