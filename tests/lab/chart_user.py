"""A person with a terminal in kubernetes-lab, who pastes the commands of the chart's README and notes."""
import json
import os
import pathlib
import re
import shlex
import subprocess

import labkit

TOP = pathlib.Path(__file__).resolve().parents[2]
COMMAND_SECONDS = 300
POD_SECONDS = 180


class Readme:
    """The blocks of commands in helm/README.md. It remembers which were taken, so that none stays untested."""

    def __init__(self) -> None:
        _, *sections = (TOP / "helm/README.md").read_text().split("\n## ")
        self.blocks = {text.splitlines()[0]: re.findall(r"^```sh\n(.*?)^```", text, re.MULTILINE | re.DOTALL) for text in sections}
        self.unused = {heading for heading, blocks in self.blocks.items() if blocks}

    def take(self, heading: str) -> list[str]:
        self.unused.discard(heading)
        return self.blocks[heading]


def try_commands(commands: str, is_shown: bool = True) -> subprocess.CompletedProcess[str]:
    """Runs shell commands until one fails. A failure is always shown."""
    helm = 'helm() { %s helm "$@"; }\n' % shlex.quote(str(TOP / "tests/lab/tool"))
    done = subprocess.run(["bash", "-euo", "pipefail", "-c", helm + commands], timeout=COMMAND_SECONDS,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    if is_shown or done.returncode != 0:
        print("$ %s\n%s" % (commands.strip(), done.stdout.rstrip()), flush=True)
    return done


def paste(commands: str, is_shown: bool = True) -> str:
    done = try_commands(commands, is_shown)
    if done.returncode != 0:
        raise labkit.Trouble("exit code %d from: %s" % (done.returncode, commands))
    return done.stdout


def run_pitlane(arguments: str, is_shown: bool = True) -> str:
    return paste("kubectl exec -i pitlane-0 -- pitlane --token-file /dev/stdin %s <token" % arguments, is_shown)


def find_note_commands(output: str) -> list[str]:
    """The indented lines of the notes, which helm prints after an installation or an upgrade."""
    return re.findall(r"^  (\S.*)$", output.split("\nNOTES:\n")[1], re.MULTILINE)


def get_object(kind: str, name: str) -> dict:
    """Empty if it does not exist."""
    command = ["kubectl", "get", kind, name, "--ignore-not-found", "--output", "json"]
    return json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout or "{}")


def get_uid(kind: str, name: str) -> str:
    return get_object(kind, name)["metadata"]["uid"]


def create_object(manifest: dict) -> None:
    subprocess.run(["kubectl", "create", "--filename", "-"], input=json.dumps(manifest), text=True, check=True)


def wait_for_pod(what: str, condition) -> None:
    """Waits for a pod of the newest revision, whose container's status meets the condition."""
    def is_there() -> bool:
        # A missing pod or status raises KeyError, which counts as not yet.
        stateful_set = get_object("statefulset", "pitlane")
        pod = get_object("pod", "pitlane-0")
        if stateful_set["status"]["observedGeneration"] != stateful_set["metadata"]["generation"]:
            return False
        if "deletionTimestamp" in pod["metadata"]:
            return False
        if pod["metadata"]["labels"]["controller-revision-hash"] != stateful_set["status"]["updateRevision"]:
            return False
        return condition(pod["status"]["containerStatuses"][0])

    labkit.wait_for(what, POD_SECONDS, is_there)


def wait_for_ready_pod() -> None:
    wait_for_pod("a ready pod", lambda container: container["ready"])


def wait_for_crashing_pod() -> None:
    wait_for_pod("a pod that crashes", lambda container: container["restartCount"] > 0 and not container["ready"])


def write_values(values: dict) -> None:
    pathlib.Path("values.yaml").write_text(json.dumps(values))


def enter_working_directory(directory: pathlib.Path) -> None:
    """It has the chart where a checkout has it."""
    directory.mkdir()
    (directory / "helm").symlink_to(TOP / "helm")
    os.chdir(directory)
    os.environ["HELM_CACHE_HOME"] = str(directory / "helm-cache")
