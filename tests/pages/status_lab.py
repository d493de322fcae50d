"""A real pitlane with a status page, as docs/how-to/status-page.md sets it up. Its cluster does not answer, as in a fire."""

import hashlib
import json
import re
import subprocess
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from email.message import Message
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped, import-not-found, unused-ignore]

MANUAL = Path(__file__).parents[2] / "docs/how-to/status-page.md"
PATIENCE = 120
TOKEN = "operate"


def until(what: str, holds: Callable[[], Any]) -> Any:
    end = time.monotonic() + PATIENCE
    while not (found := holds()):
        assert time.monotonic() < end, f"not within {PATIENCE} s: {what}"
        time.sleep(0.1)
    return found


def fetch(url: str, headers: dict[str, str] | None = None, method: str = "GET") -> tuple[int, Message, bytes]:
    request = urllib.request.Request(url, headers=headers or {}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            return answer.status, answer.headers, answer.read()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.headers, refusal.read()


def text(url: str) -> str:
    return fetch(url)[2].decode()


def files(site: Path) -> dict[str, bytes]:
    """Without the hidden ones in which rsync collects a transfer."""
    paths = {str(path.relative_to(site)): path for path in site.rglob("*") if path.is_file()}
    return {name: path.read_bytes() for name, path in paths.items() if "/." not in f"/{name}"}


class Lab:
    def __init__(self, program: str, root: Path) -> None:
        self.program, self.root, self.web = Path(program).resolve(), root, root / "web"
        self.web.mkdir()
        self.paged: list[str] = []
        self.process: subprocess.Popen[bytes] | None = None
        self.console = self.public = ""
        self.elsewhere = self.serve_elsewhere()
        self.copy = f"{self.elsewhere}/web"
        tokens = [{"name": "alice", "role": "operate", "sha256": hashlib.sha256(TOKEN.encode()).hexdigest()}]
        (root / "tokens.yaml").write_text(json.dumps({"tokens": tokens}))
        (root / "token").write_text(TOKEN)
        (root / "pve").write_text("pitlane@pve!main=00000000-0000-0000-0000-000000000000")
        self.config: dict[str, Any] = {
            "mode": "approve",
            "state": "state",
            "kill_file": "stop",
            "ceph": {"setup": "none"},
            # That server speaks no TLS, so the cluster stays unseen.
            "proxmox": {"token_file": "pve", "endpoints": [{"node": "pve1", "url": self.elsewhere.replace("http", "https")}]},
            "http": {"listen": "127.0.0.1:0", "tokens_file": "tokens.yaml"},
            "notify": {"channels": {"pager": {"webhook": self.elsewhere}}, "page": ["pager"]},
            "public": {**self.section("status page"), **self.section("copy by rsync"), "listen": "127.0.0.1:0"},
        }

    def serve_elsewhere(self) -> str:
        """The web server of the copy, which is also the pager."""
        paged = self.paged

        class Handler(SimpleHTTPRequestHandler):
            def do_POST(self) -> None:
                paged.append(self.rfile.read(int(self.headers["content-length"])).decode())
                self.send_response(204)
                self.end_headers()

            def log_message(self, *_: Any, **__: Any) -> None:
                pass

        class Server(ThreadingHTTPServer):
            def handle_error(self, *_: Any, **__: Any) -> None:
                """Clients are killed here."""

        server = Server(("127.0.0.1", 0), partial(Handler, directory=self.root))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return f"http://127.0.0.1:{server.server_port}"

    def block(self, title: str) -> str:
        """A block of the manual, with directories in place of the other site."""
        block = MANUAL.read_text().split(f"\n# {title}\n")[1].split("```")[0]
        block = block.replace("https://status.example.net", self.copy).replace("status.example.net:/srv/status", str(self.web))
        block = block.replace("git@git.example.net:", f"{self.root}/")
        assert "example.net" not in block, block
        return block

    def section(self, title: str) -> Any:
        return yaml.safe_load(self.block(title))["public"]

    def save(self) -> None:
        (self.root / "pitlane.yaml").write_text(yaml.safe_dump(self.config))

    def start(self) -> None:
        self.save()
        log = self.root / "log"
        with log.open("w") as file:
            command = [str(self.program), "run", "--config", "pitlane.yaml"]
            process = self.process = subprocess.Popen(command, cwd=self.root, stderr=file, env={}, umask=0o077)
        until("it starts", lambda: process.poll() is not None or re.search(r"serves \S+\n", log.read_text()))
        assert process.poll() is None, log.read_text()
        self.public, self.console = (f"http://{at}" for at in re.findall(r"(?:pages are at|serves) (\S+)", log.read_text()))
        until("the first page", lambda: fetch(self.public)[0] == 200)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def shell(self, script: str, code: int = 0, laptop: bool = False) -> str:
        """On a laptop there is neither the service's address nor a token."""
        env = {"PATH": f"{self.program.parent}:/usr/bin:/bin", "HOME": str(self.root), "PITLANE_CONFIG": "none.yaml"}
        if not laptop:
            env |= {"PITLANE_URL": self.console, "PITLANE_TOKEN_FILE": "token"}
        done = subprocess.run(["sh", "-ec", script], cwd=self.root, env=env, capture_output=True, text=True, check=False)
        assert done.returncode == code, f"{script}: {done}"
        return done.stdout + done.stderr

    def pushed(self, words: str) -> None:
        """Until the copy says this, and has the same files as the service."""
        until(f"the copy says {words!r}", lambda: words in text(f"{self.copy}/"))
        compare = ["diff", "-rq", "-x", ".*", f"{self.root}/state/public/site/", str(self.web)]
        until("the push ends", lambda: subprocess.run(compare, capture_output=True, check=False).returncode == 0)
