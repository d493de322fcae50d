"""Runs pitlane as an operator does: its commands, its service, a monitoring system that sends alerts, and a pager.

It gets a configuration, a store and a home directory of its own, so an installation on this host is not touched.
"""
import http.server
import json
import os
import pathlib
import shutil
import socket
import subprocess
import threading
import urllib.request
from typing import Any

import yaml
from judging import STEP_SECONDS, Failure, expect, log, narrate, wait_until

EXIT_REFUSED = 3
EXIT_UNKNOWN = 4
REASON_CHARACTERS_MAX = 300

# The shipped policies, with seconds in place of minutes and hours. A webhook's fan has no sensor that pitlane could read.
HEALTH_CHECKS = ["alerts_clear", "node_services", "time_sync", "osds_up", "pgs_clean", "inventory"]
DRAIN = {"respond": {"action": "drain", "mode": "approve", "containers": "ask"}, "work_order": {"title": "{{ node }}: repair"}}
POLICIES = [
    DRAIN | {"policy": "manual", "match": [], "prove": {"soak": "10s", "checks": HEALTH_CHECKS},
             "confirm": {"steady_for": "0s", "or_episodes": 1, "within": "10s", "clears_after": "0s"}},
    DRAIN | {"policy": "fan", "match": ['alarm_class="fan"'], "prove": {"soak": "20s", "checks": HEALTH_CHECKS},
             "confirm": {"steady_for": "20s", "or_episodes": 3, "within": "20s", "clears_after": "30m"}},
]


class Pager(http.server.HTTPServer):
    """Receives pitlane's notifications on loopback."""

    class Handler(http.server.BaseHTTPRequestHandler):
        server: "Pager"

        def do_POST(self) -> None:
            notice = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            log.info("notification (%s) %s: %s", notice["urgency"], notice["id"], notice["title"])
            self.server.notices.append(notice)
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_: Any) -> None:
            pass

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.notices: list[dict[str, Any]] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def take_pages(self) -> list[str]:
        """The texts of the pages that have arrived since the last call."""
        taken, self.notices = self.notices, []
        return [f"{notice['title']}\n{notice['body']}" for notice in taken if notice["urgency"] == "page"]


class OperatorHost:
    def __init__(self, program: str, private: pathlib.Path, output: pathlib.Path, poll_seconds: int) -> None:
        self.program = find_program(program)
        self.directory = private
        self.poll_seconds = poll_seconds
        self.config = private / "etc/pitlane.yaml"
        self.log_file = output / "pitlane.log"
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("PITLANE_")}
        self.environment |= {"HOME": str(private), "PITLANE_CONFIG": str(self.config)}
        self.pager = Pager()
        self.listen = f"127.0.0.1:{find_free_port()}"
        self.story = ""
        self.has_access = False
        self.initial_config: dict[str, Any] = {}
        self.alert_token = ""
        # The service, or a command that works without it.
        self.process: subprocess.Popen[bytes] | None = None
        self.started: list[subprocess.Popen[bytes]] = []

    def attempt(self, *words: object) -> subprocess.CompletedProcess[str]:
        try:
            return subprocess.run([self.program, *map(str, words)], env=self.environment, stdin=subprocess.DEVNULL, capture_output=True,
                                  text=True, errors="replace", timeout=2 * STEP_SECONDS, start_new_session=True, check=False)
        except subprocess.TimeoutExpired as error:
            raise Failure(f"{format_command(words)} does not end") from error

    def run(self, *words: object, exit_codes: tuple[int, ...] = (0,)) -> subprocess.CompletedProcess[str]:
        narrate(format_command(words))
        result = self.attempt(*words)
        log.info("exit code %d\n%s%s", result.returncode, result.stdout, result.stderr)
        if result.returncode not in exit_codes:
            errors = [line for line in result.stderr.splitlines() if line.startswith("pitlane: ")]
            reason = errors[-1] if errors else " ".join(result.stdout.split())[:REASON_CHARACTERS_MAX]
            raise Failure(f"{format_command(words)} exits with {result.returncode}: {reason}")
        if result.returncode == EXIT_REFUSED:
            narrate("pitlane refuses")
        return result

    def read(self, *words: object, path: str) -> Any:
        """One field of a command's JSON, such as `plan.since`; None if it is missing. It never stands in for what the nodes show."""
        try:
            value = json.loads(self.attempt("--json", *words).stdout)
        except json.JSONDecodeError:
            return None
        for key in path.split("."):
            value = value.get(key) if isinstance(value, dict) else None
        return value

    def read_version(self) -> str:
        result = self.attempt("--version")
        expect("--version succeeds", result.returncode == 0)
        return result.stdout.strip().removeprefix("pitlane ")

    def start(self, *words: object) -> None:
        """Runs a command in the background, until `kill`."""
        self.process = self.start_beside_service(*words)

    def start_beside_service(self, *words: object) -> subprocess.Popen[bytes]:
        """Runs a command in the background that `kill` leaves alone. It ends with its story."""
        narrate(format_command(words) + " &")
        with self.log_file.open("a") as output:
            print(f"--- {self.story}: {format_command(words)}", file=output, flush=True)
            self.started.append(subprocess.Popen([self.program, *map(str, words)], env=self.environment, stdin=subprocess.DEVNULL,
                                                 stdout=output, stderr=output, start_new_session=True))
        return self.started[-1]

    def expect_command_to_succeed(self) -> None:
        wait_until("the command has ended", lambda: self.process and self.process.poll() is not None)
        expect("it has succeeded; see pitlane.log", self.process and self.process.returncode == 0)

    def stop_everything(self) -> None:
        self.stop()
        while self.started:
            self.started[-1].kill()
            self.started.pop().wait()

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def kill(self) -> None:
        """As with `kill -9`, the programs that pitlane has started run on."""
        expect("pitlane still runs when it is to be killed", self.is_running())
        narrate("kill -9")
        self.stop()

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def start_service(self) -> None:
        self.start("run")
        wait_until("the service reads the cluster", self.is_service_ready)

    def is_service_ready(self) -> bool:
        expect("the service runs; see pitlane.log", self.is_running())
        try:
            self.send_http("/readyz")
        except Failure:
            return False
        return True

    def kill_and_restart_service(self) -> None:
        self.kill()
        self.start_service()

    def list_init_words(self, login: str) -> list[str]:
        return ["init", login, "--yes", "--runs-on", "outside", "--restore-key", "--update-key", "--cluster-stop"]

    def init(self, login: str) -> None:
        if not self.has_access:
            self.run(*self.list_init_words(login))
            self.initial_config = yaml.safe_load(self.config.read_text())
            self.has_access = True

    def configure(self, name: str, **sections: Any) -> None:
        """Adds to what `init` wrote. Each story has an empty store, so that a failed one does not fail the next."""
        policies = self.config.with_name("suite-policies")
        policies.mkdir(exist_ok=True)
        for policy in POLICIES:
            (policies / f"{policy['policy']}.yaml").write_text(yaml.safe_dump(policy))
        channels = {"pager": {"webhook": f"http://127.0.0.1:{self.pager.server_port}/"}}
        config = self.initial_config | {
            "mode": "approve",
            "state": str(self.directory / name),
            "kill_file": str(self.directory / "stop"),
            "policies": str(policies),
            "http": self.initial_config["http"] | {"listen": self.listen},
            "notify": {"channels": channels, "page": ["pager"], "tell": ["pager"]},
            "monitor": {"webhook": True},
            "limits": {"turn_busy": f"{self.poll_seconds}s", "turn_quiet": "15s"},
        }
        self.config.write_text(yaml.safe_dump(config | sections))
        self.pager.take_pages()

    def remove_access(self, login: str) -> None:
        """Without its configuration, pitlane does not insist on undoing an unfinished story's changes first."""
        self.config.unlink(missing_ok=True)
        self.has_access = False
        self.run("init", login, "--undo", "--yes")

    def create_alert_token(self) -> None:
        result = self.attempt("token", "add", "monitoring", "--role", "alerts")
        expect("pitlane token add succeeds", result.returncode == 0, result.stderr.strip())
        self.alert_token = result.stdout.strip()

    def report_fan(self, node: str, state: str) -> None:
        alert = {"source": "suite", "key": "fan", "state": state, "host": node, "kind": "fan", "part": "FAN1"}
        self.send_http("/alerts/webhook", json.dumps(alert).encode())

    def send_http(self, path: str, body: bytes | None = None, token: str = "") -> str:
        headers = {"Authorization": f"Bearer {token or self.alert_token}", "Content-Type": "application/json"} if body or token else {}
        without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        url = f"http://{self.listen}{path}"
        try:
            with without_proxy.open(urllib.request.Request(url, body, headers), timeout=30) as response:
                return response.read().decode()
        except OSError as error:
            raise Failure(f"the service does not answer {url} ({error})") from error

    def list_secrets(self) -> list[str]:
        """Every long word of the tokens and keys."""
        files = [*self.config.with_name("secrets").glob("*"), *self.directory.glob(".pitlane-token")]
        texts = [self.alert_token, *(file.read_text(errors="replace") for file in files if file.is_file())]
        return [word for text in texts for word in text.replace("=", " ").split() if len(word) >= 24]


def find_program(program: str) -> str:
    return os.path.abspath(shutil.which(program) or program)


def format_command(words: tuple[object, ...]) -> str:
    return " ".join(["pitlane", *map(str, words)])


def find_free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return listener.getsockname()[1]
