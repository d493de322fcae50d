"""What a node's own exporter reads: files in place of the kernel's, and the smartmon scripts in front of a stand-in for smartctl."""
import os
import pathlib
import subprocess
import sys

import labkit
from alarms import host

NODE = "pve1"
COLLECTORS = (*host.COLLECTORS, "zfs")
SMARTCTL = """#!/bin/sh
case $* in
-V) echo 'smartctl 7.3 2022-02-28 r5338' ;;
--scan-open) printf '/dev/sda -d sat\\n/dev/sdb -d sat\\n/dev/bus/0 -d sat+megaraid,1\\n' ;;
*)
    printf 'smartctl 7.3\\nCopyright\\n\\nSMART support is: Available\\nSMART support is: Enabled\\n'
    case $* in
    *sdb*) verdict=PASSED ;;
    *) verdict=$VERDICT ;;
    esac
    case $* in
    *-H* | *--health*) echo "SMART overall-health self-assessment test result: $verdict" ;;
    esac
    ;;
esac
"""


def write_kernel_files(lab: labkit.Lab, is_broken: bool) -> None:
    home = host.folder(lab, NODE)
    host.fan(lab, NODE, 2, 0 if is_broken else 8000, alarm=is_broken)
    processor = home / "sys/class/hwmon/hwmon1"
    host.put(processor / "name", "coretemp")
    host.put(processor / "temp1_crit_alarm", int(is_broken))
    host.memory(lab, NODE, "ue" if is_broken else "ok", 5)
    host.raid(lab, NODE, "failed" if is_broken else "ok")
    host.nic(lab, NODE, "eno2", "down" if is_broken else "up")
    host.put(home / "proc/spl/kstat/zfs/rpool/state", "DEGRADED" if is_broken else "ONLINE")


def run_smartmon(lab: labkit.Lab, script: pathlib.Path, is_broken: bool) -> str:
    """If they are broken, /dev/sda and a disk behind a RAID controller fail."""
    folder = lab.dir / "smartmon"
    labkit.put(folder / "smartctl", SMARTCTL, 0o755)
    # smartmon.sh does not search the PATH.
    labkit.put(folder / script.name, script.read_text().replace("/usr/sbin/smartctl", "smartctl"))
    environment = os.environ | {"PATH": "%s:%s" % (folder, os.environ["PATH"]), "VERDICT": "FAILED!" if is_broken else "PASSED"}
    interpreter = sys.executable if script.suffix == ".py" else "bash"
    return subprocess.run([interpreter, folder / script.name], env=environment, capture_output=True, text=True, check=True).stdout
