"""The first drain from the installed package: apt install, init, drain and done at a real pseudo-terminal, with no file edited.

Each scenario runs this file again in the sandbox tests/end_to_end/pages/machine, which has its own network and plays the nodes,
with a real sshd for each. The test program serves the simulated cluster there, and pitlane's host is a Debian chroot.
"""
import contextlib
import json
import os
import pathlib
import pty
import re
import select
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Callable, Iterator

import debian_system
import labkit
import served_proxmox
from checks import check, finish

TOP = pathlib.Path(__file__).resolve().parents[2]
PAGES = TOP / "tests/end_to_end/pages"
SUITE = "bookworm"
# What the package needs and recommends.
INCLUDED = "adduser,procps,openssh-client"
SERVING_TEST = "end_to_end::pages::served::long_the_cluster_stays_safe_until_the_input_ends"
SCENARIOS = ("without-service", "service-in-the-middle")
# The shipped policy soaks for ten minutes.
OUTPUT_SECONDS = 25 * 60
# Whatever a command starts ends with it.
ALONE = ["unshare", "--mount", "--pid", "--fork", "--kill-child"]


def check_first_drain(package: pathlib.Path | None) -> None:
    run_scenarios(__file__, SCENARIOS, package)


def run_scenarios(script: str, scenarios: tuple[str, ...], package: pathlib.Path | None) -> None:
    """Runs the scenarios side by side. Without a package, each makes one of the program that PITLANE_PROGRAM names."""
    kept = labkit.cache_directory("first-drain", INCLUDED)
    debian_system.archive(SUITE, kept, INCLUDED)
    test_program = build_test_program()
    environment = dict(os.environ)
    if package is None:
        environment["PITLANE_PROGRAM"] = os.path.abspath(environment["PITLANE_PROGRAM"])
    with tempfile.TemporaryDirectory(prefix="first-drain-") as top:
        # The sandbox has another home, and so another cache directory.
        shutil.copy(kept / (SUITE + ".tar"), top)
        runs = {}
        for scenario in scenarios:
            sandbox = pathlib.Path(top, scenario)
            sandbox.mkdir()
            command = [str(PAGES / "machine"), str(sandbox), sys.executable, "-B", script, scenario, top, test_program]
            command += [str(package.resolve())] if package else []
            with open(sandbox.with_suffix(".log"), "w") as log:
                runs[scenario] = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        for scenario, run in runs.items():
            code = run.wait()
            print("### %s\n%s" % (scenario, pathlib.Path(top, scenario + ".log").read_text()), flush=True)
            check("the scenario " + scenario, code == 0, "exit code %d" % code)


def build_test_program() -> str:
    command = ["cargo", "test", "--workspace", "--locked", "--profile", "sim", "--no-run", "--test", "all", "--message-format", "json"]
    lines = subprocess.run(command, cwd=TOP, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()
    return next(made["executable"] for made in map(json.loads, lines) if made.get("executable") and made["target"]["name"] == "all")


def read_version(sources: pathlib.Path) -> str:
    return tomllib.loads((sources / "Cargo.toml").read_text())["workspace"]["package"]["version"]


class Host(debian_system.System):
    """pitlane's host. It reaches only ports 22 and 8006 of the nodes, where its root may log in."""

    def __init__(self, top: pathlib.Path, scenario: str) -> None:
        directory = top / (scenario + "-host")
        directory.mkdir()
        super().__init__(SUITE, directory, top, INCLUDED)
        shutil.copytree(pathlib.Path.home() / ".ssh", self.path("root/.ssh"), dirs_exist_ok=True)
        shutil.copy("/etc/ssh/ssh_known_hosts", self.path("etc/ssh"))

    def build_command(self, user: str | None, *command: str) -> list[str]:
        return [str(PAGES / "separate-host"), *ALONE, "--mount-proc=%s/proc" % self.root, *self.argv(user, *command)]

    def package_program(self, program: pathlib.Path, sources: pathlib.Path) -> pathlib.Path:
        """A package with the real installation scripts of `sources`, and a link to a copy of `program`."""
        version = read_version(sources)
        environment = os.environ | {"PITLANE_PROGRAM": str(program), "PITLANE_SOURCE": str(sources), "PITLANE_VERSION": version}
        subprocess.run([PAGES / "build-release"], cwd=pathlib.Path.home(), env=environment, check=True)
        shutil.copytree("/usr/lib/pitlane-under-test", self.path("usr/lib/pitlane-under-test"), dirs_exist_ok=True)
        [package] = (pathlib.Path.home() / "target/release-files").glob("pitlane_%s-*.deb" % version)
        return package

    def start_service(self, *parent: str) -> subprocess.Popen[bytes]:
        """Runs the unit's command as the unit's user, because a chroot has no running systemd."""
        unit = dict(re.findall(r"^(\w+)=(.*)$", self.path("usr/lib/systemd/system/pitlane.service").read_text(), re.MULTILINE))
        self.works("install", "-d", "-o", unit["User"], "/run/" + unit["RuntimeDirectory"])
        return subprocess.Popen(self.build_command(unit["User"], *parent, *unit["ExecStart"].split()), cwd="/")

    def read_configuration(self) -> dict[pathlib.Path, bytes]:
        return {path: path.read_bytes() for path in self.path("etc/pitlane").rglob("*") if path.is_file()}


class Terminal:
    """One command that root types on the host."""

    def __init__(self, host: Host, line: str) -> None:
        print("# " + line, flush=True)
        self.line = line
        self.shown = ""
        self.read_until = 0
        self.keyboard, device = pty.openpty()
        command = host.build_command(None, "HOME=/root", "TERM=dumb", *line.split())
        self.process = subprocess.Popen(command, stdin=device, stdout=device, stderr=device, cwd="/", start_new_session=True)
        os.close(device)
        self.deadline = time.monotonic() + OUTPUT_SECONDS

    def read_more(self) -> bool:
        """Returns False when the command has closed the terminal."""
        if not select.select([self.keyboard], [], [], max(0, self.deadline - time.monotonic()))[0]:
            raise labkit.Trouble("%s does not end" % self.line)
        try:
            text = os.read(self.keyboard, 4096).decode(errors="replace").replace("\r", "")
        except OSError:
            return False
        print(text, end="", flush=True)
        self.shown += text
        return bool(text)

    def wait_for(self, pattern: str) -> None:
        while not (found := re.compile(pattern).search(self.shown, self.read_until)):
            if not self.read_more():
                raise labkit.Trouble("%s ended without %s" % (self.line, pattern))
        self.read_until = found.end()

    def answer_yes(self, prompt: str) -> None:
        self.wait_for(re.escape(prompt))
        os.write(self.keyboard, b"y\n")

    def check_end(self, *phrases: str) -> None:
        while self.read_more():
            pass
        os.close(self.keyboard)
        check(self.line + " succeeds", self.process.wait() == 0, self.shown)
        for phrase in phrases:
            check("%s says: %s" % (self.line, phrase), phrase in self.shown, self.shown)


def kill_service(service: subprocess.Popen[bytes]) -> None:
    """Kills the child of unshare, which would outlive it: a change of the user cancels --kill-child."""
    check("the service still runs", service.poll() is None)
    subprocess.run(["pkill", "-KILL", "--parent", str(service.pid)], check=True)
    service.wait()


def type_install(host: Host, package: pathlib.Path | None) -> None:
    package = package or host.package_program(pathlib.Path(os.environ["PITLANE_PROGRAM"]), TOP)
    shutil.copy(package, host.root)
    Terminal(host, "apt install --no-install-recommends -y /" + package.name).check_end()


def type_init(host: Host, offers_repairs: bool = True) -> None:
    init = Terminal(host, "pitlane init root@192.0.2.11")
    init.answer_yes("[y/N]")
    init.answer_yes("outside the cluster?")
    if offers_repairs:
        init.wait_for("Mail relay for automatic repairs")
        os.write(init.keyboard, b"none\n")
    init.check_end("pitlane drain NODE")

    # The token for served_proxmox.
    shutil.copy(host.path("etc/pitlane/secrets/proxmox"), "proxmox")


def type_four_commands(host: Host, package: pathlib.Path | None, scenario: str) -> None:
    starts_service = scenario == "service-in-the-middle"
    type_install(host, package)
    type_init(host)
    configuration = host.read_configuration()

    drain = Terminal(host, "pitlane drain pve3")
    drain.answer_yes("Drain pve3? [y/N]")
    # At the first arrival the drain may be all but over.
    labkit.wait_for("the first migration", 180, served_proxmox.list_migrated_guests)
    service = host.start_service() if starts_service else None
    drain.wait_for(r"\d\d:\d\d:\d\d.*\b30[12]\b")
    drain.check_end("Safe to power off", "pitlane done pve3")
    check("every answer is understood", "invalid answer" not in drain.shown, drain.shown)
    check("the drain says whether a service watches", ("No service" in drain.shown) != starts_service, drain.shown)

    Terminal(host, "pitlane done pve3").check_end("back in service")
    check("no file was changed", host.read_configuration() == configuration)
    if service:
        kill_service(service)


@contextlib.contextmanager
def serve_cluster(test_program: str) -> Iterator[subprocess.Popen[bytes]]:
    command = [test_program, "--ignored", "--exact", SERVING_TEST]
    with subprocess.Popen(command, env=os.environ | {"PITLANE_TEST_SERVE": "yes"}, stdin=subprocess.PIPE) as cluster:
        # The cluster writes this file last.
        labkit.wait_for("the simulated cluster", 60, pathlib.Path("/etc/pve/ceph.conf").exists)
        yield cluster
    check("the cluster is as it was", cluster.returncode == 0)


def run_scenario_in_sandbox(play: Callable[[Host, pathlib.Path | None, str], None]) -> None:
    scenario, top, test_program, *packages = sys.argv[1:]
    with serve_cluster(test_program):
        play(Host(pathlib.Path(top), scenario), pathlib.Path(packages[0]) if packages else None, scenario)
    finish(scenario)


if __name__ == "__main__":
    labkit.main("first_drain", lambda: run_scenario_in_sandbox(type_four_commands))
