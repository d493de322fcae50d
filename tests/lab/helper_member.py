"""A simulated cluster member for helper-test, and the checks of one request to it."""
import json
import pathlib
import shutil
import subprocess
import tempfile

HAND = pathlib.Path(__file__).resolve().parents[2] / "src/adapters/helper/pitlane-hand"
SHELL = shutil.which("dash") or "/bin/sh"
CHANGES = ("ha-manager crm-command", "ceph osd set-group", "ceph osd unset-group", "ceph mgr fail", "vzdump")
USAGE, REFUSED, FAILED, LATE = 2, 3, 1, 4

# Answers from NAME.VERB (a file per tool and third word), its exit code from NAME.VERB.rc, a hang when NAME.VERB.hang is there.
# Like Ceph's client, it reads commands from its input if it is given none, and then prints only the answers of those that work.
FAKE = """#!/bin/sh
echo "${0##*/} $*" >>"$FAKES/calls"
if [ "$*" = '--connect-timeout 5 --format json' ]; then
    while read -r command; do answer=$("$0" $command IN-BATCH) && echo "$answer"; done
    exit 0
fi
key="$FAKES/${0##*/}.$1${2:+-$2}"
[ ! -e "$key.hang" ] || exec sleep 60
[ ! -e "$key.err" ] || cat "$key.err" >&2
[ ! -e "$key" ] || cat "$key"
[ ! -e "$key.rc" ] || exit "$(cat "$key.rc")"
"""
# The real timeout with a second instead of fifteen, so that a hang costs a second; it insists on being called as written.
FAKE_TIMEOUT = """#!/bin/sh
case $4 in pvesh) most=122 ;; flock) most=400 ;; *) most=15 ;; esac
echo "$3" >>"$FAKES/limits"
[ "$1 $2" = "-k 2" ] && [ "$3" -gt 0 ] && [ "$3" -le $most ] || { echo "timeout called as: $*" >&2; exit 99; }
shift 3
exec %s -k 1 1 "$@"
""" % shutil.which("timeout")

TREE = {"nodes": [{"id": -1, "name": "default", "type": "root", "children": [-2, -3]},
                  {"id": -2, "name": "node1", "type": "host"}, {"id": -3, "name": "node2", "type": "host"},
                  {"id": 0, "name": "osd.0", "type": "osd"}, {"id": 1, "name": "osd.1", "type": "osd"},
                  {"id": 2, "name": "osd.2", "type": "osd"}], "stray": []}
MGRS = {"active_name": "node1", "standbys": [{"name": "node2"}]}
MEMBERS = {"nodename": "pve1", "version": 4, "cluster": {"name": "lab", "version": 3, "nodes": 3, "quorate": 1},
           "nodelist": {n: {"id": i, "online": 1, "ip": "192.0.2.%d" % i} for i, n in enumerate(("pve1", "pve2", "pve3"), 1)}}
HEALTHY_HA = {"master_node": "pve1", "node_request": {"pve2": {}},
              "node_status": {"pve1": "online", "pve2": "online", "pve3": "online"}}
QUORUM = "Cluster information\n-------------------\nName:             lab\n\nQuorate:          %s\n\nExpected votes:   3\nFlags:            %s\n"

passed = 0
failed: list[str] = []


class Member:
    """One simulated cluster member: its state files and its tools."""

    def __init__(self, top):
        self.dir = pathlib.Path(tempfile.mkdtemp(dir=top))
        self.bin, self.root, self.fakes = (self.dir / d for d in ("bin", "root", "fakes"))
        self.pve = self.root / "etc/pve"
        self.system_path = "/usr/sbin:/usr/bin:/sbin:/bin"
        for d in (self.bin, self.fakes, self.pve / "ha"):
            d.mkdir(parents=True)
        for tool in ("ha-manager", "pvecm", "ceph", "logger", "vzdump"):
            self.tool(tool, FAKE)
        self.tool("timeout", FAKE_TIMEOUT)
        self.state(".members", MEMBERS)
        self.state("ha/manager_status", HEALTHY_HA)
        self.state("ceph.conf", "")
        self.answer("pvecm.status", QUORUM % ("Yes", "Quorate"))
        self.answer("ceph.osd-tree", TREE)
        self.answer("ceph.osd-dump", {"epoch": 7, "crush_node_flags": {}})
        self.answer("ceph.mgr-dump", MGRS)
        self.answer("ceph.osd-ok-to-stop", {"ok_to_stop": True, "num_ok_pgs": 33})

    def tool(self, name, text):
        (self.bin / name).write_text(text)
        (self.bin / name).chmod(0o755)

    def answer(self, key, value):
        (self.fakes / key).write_text(value if isinstance(value, str) else json.dumps(value))

    def state(self, path, value):
        (self.pve / path).write_text(value if isinstance(value, str) else json.dumps(value))

    def environment(self):
        return {"PATH": "%s:%s" % (self.bin, self.system_path), "FAKES": str(self.fakes), "PITLANE_HAND_ROOT": str(self.root)}

    def run(self, request=None, argv=(), stdin=""):
        env = self.environment()
        if request is not None:
            env["SSH_ORIGINAL_COMMAND"] = request
        (self.fakes / "calls").unlink(missing_ok=True)
        cwd = self.dir / "cwd"  # a directory with a telling name, so that a glob that is expanded shows
        (cwd / "show").mkdir(parents=True, exist_ok=True)
        done = subprocess.run([SHELL, str(HAND), *argv], env=env, cwd=cwd, input=stdin, capture_output=True, text=True, timeout=30)
        calls = self.fakes / "calls"
        self.calls = calls.read_text().splitlines() if calls.exists() else []
        self.ceph_clients = [c for c in self.calls if c.startswith("ceph ") and not c.endswith("IN-BATCH")]
        self.changes = [c for c in self.calls if c.startswith(CHANGES)]
        return done


def check(what, member, request, code, changes=(), says="", logs=True, **kw):
    """Run one request and hold exit code, changing calls and words against what they must be."""
    done = member.run(request, **kw)
    wrong = []
    if done.returncode != code:
        wrong.append("exit %d, not %d" % (done.returncode, code))
    if member.changes != list(changes):
        wrong.append("changed %s, not %s" % (member.changes, list(changes)))
    if says not in done.stderr:
        wrong.append("did not say %r" % says)
    if code == REFUSED and (not done.stderr.startswith("pitlane-hand: refused: ") or done.stderr.count("\n") != 1):
        wrong.append("a refusal is one line")
    is_logged = any(c.startswith("logger -t pitlane-hand") for c in member.calls)
    if code in (0, REFUSED, FAILED) and is_logged != logs:
        wrong.append("logged" if is_logged else "nothing logged")
    report(what, "; ".join(wrong) and "; ".join(wrong) + "; stderr: " + done.stderr.strip())
    return done


def report(what, wrong):
    global passed
    if wrong:
        failed.append(what)
        print("FAILED  %s: %s" % (what, wrong))
    else:
        passed += 1


def equal(what, got, want):
    report(what, "" if got == want else "%r is not %r" % (got, want))
