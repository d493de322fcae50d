"""pitlane-arm-ha, after the mark that pitlane-hand leaves for it."""
import copy
import subprocess
from functools import partial

from helper_member import FAKE, HAND, HEALTHY_HA, MEMBERS, check, equal

SCRIPT = HAND.with_name("pitlane-arm-ha")
ARM = "ha-manager crm-command arm-ha"
DISARM = "ha-manager crm-command disarm-ha ignore"
DISARMED = {**HEALTHY_HA, "disarm": {"mode": "ignore", "state": "disarmed"}}
# Takes the request as HA's manager would.
HA_MANAGER = FAKE + '[ "$2" != arm-ha ] || echo {} >"$PITLANE_HAND_ROOT/etc/pve/ha/manager_status"\n'
# A connection to the first is refused, as by a node that is on. The second cannot be connected to at all.
ON, OFF = "127.0.0.9", "224.0.0.1"


def placement_groups(state):
    return {"pg_ready": True, "pg_summary": {"num_pg_by_state": [{"name": "active+clean", "num": 30}, {"name": state, "num": 3}]}}


class Boot:
    """pve1 at its boot after a stop with a deadline. pve2 has booted too."""

    def __init__(self, member, address_of_pve3=OFF, is_pve3_back=True):
        self.member, self.mark = member, member.pve / "priv/pitlane-arm-at-boot"
        members = copy.deepcopy(MEMBERS)
        members["nodelist"]["pve3"]["ip"] = address_of_pve3
        member.state(".members", members)
        (member.pve / "priv").mkdir()
        member.state("priv/pitlane-cluster-stop", "")
        check("disarm until the boot", member, "ha disarm-until-boot", 0, [DISARM])

        member.state("ha/manager_status", DISARMED)
        member.tool("ha-manager", HA_MANAGER)
        member.tool("pvesh", FAKE.replace("${2:+-$2}", ""))
        member.tool("ceph", FAKE.replace("$1${2:+-$2}", "$3"))
        member.answer("pvesh.get", [{"content": "images", "active": 1}, {"content": "backup", "active": 0}])
        member.answer("ceph.pg", placement_groups("active+undersized"))
        (member.root / "proc").mkdir()
        self.set_uptime(20)
        for node in ("pve2", "pve3") if is_pve3_back else ("pve2",):
            (self.mark / ("booted-" + node)).touch()

    def set_uptime(self, secs):
        (self.member.root / "uptime").write_text("%d.00 0.00\n" % secs)
        (self.member.root / "uptime").replace(self.member.root / "proc/uptime")

    def run(self, *events):
        """Plays the next event whenever the script begins to wait. Returns what it said, whether HA was asked to arm, and
        whether the mark is left."""
        member = self.member
        said, remaining = [], list(events)
        (member.bin / "timeout").unlink()
        with subprocess.Popen(["timeout", "60", SCRIPT], env=member.environment(), stdout=subprocess.PIPE, text=True) as script:
            for line in script.stdout or ():
                said.append(line.strip())
                if line.startswith("waiting"):
                    remaining.pop(0)()
        return said, ARM in (member.fakes / "calls").read_text(), self.mark.exists()


def arming_at_boot(new):
    armed = "HA is armed"
    equal("all is back", Boot(new()).run(), ([armed], True, False))

    boot = Boot(new(), is_pve3_back=False)
    equal("a late node", boot.run((boot.mark / "booted-pve3").touch), (["waiting for pve3", armed], True, False))
    boot = Boot(new(), is_pve3_back=False)
    equal("a dead node", boot.run(lambda: boot.set_uptime(320)), (["waiting for pve3", armed], True, False))
    boot = Boot(new(), address_of_pve3=ON, is_pve3_back=False)
    said, *outcome = boot.run(lambda: boot.set_uptime(320))
    equal("a node that has kept its power", ("pve3 is on" in said[-1], outcome), (True, [False, True]))

    boot = Boot(new())
    boot.member.answer("ceph.pg", placement_groups("unknown"))
    outcome = boot.run(lambda: boot.member.answer("ceph.pg", placement_groups("active+clean")))
    equal("Ceph is late", outcome, (["waiting for Ceph", armed], True, False))
    boot = Boot(new())
    boot.member.answer("pvesh.get", [{"content": "rootdir", "active": 0}])
    equal("a dead storage", boot.run(lambda: boot.set_uptime(320)), (["waiting for a storage", armed], True, False))

    for request in ("ha disarm", "ha disarm-until-boot"):
        boot = Boot(new(), is_pve3_back=False)
        said, *outcome = boot.run(partial(boot.member.run, request), partial(boot.set_uptime, 320))
        equal("a second stop: " + request, ("stays disarmed" in said[-1], outcome), (True, [False, request != "ha disarm"]))
    boot = Boot(new(), is_pve3_back=False)
    equal("pitlane arms HA first", boot.run(partial(boot.member.run, "ha arm")), (["waiting for pve3", armed], True, False))
    for has_booted in (False, True):
        boot = Boot(new())
        if has_booted:
            (boot.mark / "booted-pve1").touch()
        check("arm", boot.member, "ha arm", 0, [ARM])
        equal("the mark stays only for a script that will remove it", boot.mark.exists(), has_booted)

    boot = Boot(new())
    boot.member.state("ha/manager_status", {**HEALTHY_HA, "disarm": {"mode": "freeze", "state": "disarmed"}})
    equal("a person's disarming stays", boot.run()[1:], (False, False))

    boot = Boot(new())
    (boot.member.pve / "ha/manager_status").unlink()
    boot.member.state("ha/crm_commands", "disarm-ha ignore\n")
    outcome = boot.run(lambda: (boot.member.pve / "ha/crm_commands").unlink())
    equal("the power failed before HA had disarmed", outcome, (["waiting for HA to arm", armed], True, False))


def lrm_at_shutdown(new):
    """Killing an LRM that has its watchdog would reset the node."""
    idle = {"mode": "disarm", "state": "wait_for_agent_lock"}
    for what, status, lrm, system, is_ended in (
        ("idle", DISARMED, idle, "stopping", True),
        ("still at work", DISARMED, {**idle, "state": "active"}, "stopping", False),
        ("HA has just been armed", HEALTHY_HA, idle, "stopping", False),
        ("only the unit is stopped", DISARMED, idle, "running", False),
    ):
        member = new()
        member.state("ha/manager_status", status)
        (member.pve / "nodes/pve1").mkdir(parents=True)
        member.state("nodes/pve1/lrm_status", lrm)
        member.tool("systemctl", FAKE)
        member.answer("systemctl.is-system-running", system + "\n")
        member.answer("calls", "")

        subprocess.run([SCRIPT, "shutdown"], env=member.environment(), capture_output=True, check=True)
        equal("the LRM at a shutdown: " + what, "systemctl kill" in (member.fakes / "calls").read_text(), is_ended)
