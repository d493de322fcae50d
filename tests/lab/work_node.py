"""What both parts of work-test ask of a node. Proxmox cannot be installed here: pvecm and the files in /etc/pve are stand-ins."""
import abc
import contextlib
import hashlib
import json
import pathlib

import labkit
from checks import check

TOP = pathlib.Path(__file__).resolve().parents[2]
SCRIPT_SOURCES = TOP / "src/adapters/helper"
# The one file that a node gets.
SCRIPT = "".join(path.read_text() for path in (SCRIPT_SOURCES / "pitlane-work", *sorted(SCRIPT_SOURCES.glob("PitlaneWork/*.pm"))))
OLD, NEW = "7.0.9-1-pve", "7.0.14-2-pve"
PVECM = "#!/bin/sh\necho 'Quorate:          %s'\n"
HA_STATUS = '{"node_status":{"pve1":"%s","pve2":"maintenance"},"node_request":{"pve1":{"maintenance":1}}}'
EMPTIED_MEMBER = {
    "usr/local/bin/pvecm": PVECM % "Yes", "etc/pve/.members": '{"nodename":"pve1"}',
    "etc/pve/ha/resources.cfg": "vm: 100\n\tstate started\n", "etc/pve/ha/manager_status": HA_STATUS % "maintenance",
}


class Node(abc.ABC):
    root: pathlib.Path

    @abc.abstractmethod
    def ask(self, request):
        """The finished process of one request."""

    def write(self, files):
        """None removes a file."""
        for name, text in files.items():
            if text is None:
                (self.root / name).unlink()
            else:
                labkit.put(self.root / name, text, 0o755 if text.startswith("#!") else 0o644)

    @contextlib.contextmanager
    def having(self, files):
        before = {name: (self.root / name).read_text() if (self.root / name).exists() else None for name in files}
        self.write(files)
        yield
        self.write(before)

    def script(self, name, commands, kind="script"):
        """Installs a script or a check; returns the words that ask for it."""
        text = "#!/bin/sh\n%s\n" % commands
        self.write({"etc/pitlane-work/%ss/%s" % (kind, name): text})
        return "%s %s %s" % (kind, name, hashlib.sha256(text.encode()).hexdigest())

    def answer(self, request):
        done = self.ask(request)
        if done.returncode or done.stderr:
            raise labkit.Trouble("%s: exit %d: %s" % (request, done.returncode, done.stderr))
        return json.loads(done.stdout or "null")

    def sees(self, what, **expected):
        look = self.answer("work-look")
        found = {key: look[key] for key in expected}
        check(what, json.dumps(found, sort_keys=True) == json.dumps(expected, sort_keys=True), found)
        return look

    def upgrade(self, kind="upgrade"):
        return kind + " " + self.answer("work-look")["upgrade"]["hash"]

    def refuses(self, work, words):
        done = self.ask("work-begin unused " + work)
        refused = done.returncode == 3 and done.stderr.startswith("pitlane-work: refused: ") and words in done.stderr
        check("refused: " + words, refused and not (self.root / "var/lib/pitlane-work/works/unused").exists(), done)

    def refuses_upgrade(self, words):
        upgrade = self.answer("work-look")["upgrade"]
        check("work-look says: " + words, words in (upgrade["refusal"] or ""), upgrade)
        self.refuses("upgrade " + upgrade["hash"], words)
