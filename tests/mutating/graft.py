"""One build that holds all mutants, each asleep: every function with mutants chooses its body by the number in PITLANE_MUTANT.

Works in a copy of the tree, and never writes to the tree itself. A mutant that does not compile is taken out (there is nothing to notice), one that
cannot be expressed so is "not tried"; neither is ever counted as noticed. One build for all,
because a build for each takes minutes.
"""

import json
import os
import shutil
import subprocess

import rust
from draw import CRATES

SWITCH = """//! Which mutant is awake: only in the copy that is tested.
use std::sync::OnceLock;

pub fn awake() -> u32 {
    static NUMBER: OnceLock<u32> = OnceLock::new();
    *NUMBER.get_or_init(|| std::env::var("PITLANE_MUTANT").ok().and_then(|n| n.parse().ok()).unwrap_or(0))
}
"""
# As the tests are run every day: with the checks of a debug build and its samples. Optimised a little, or the stories take minutes.
PROFILE = {"opt-level": "1", "debug-assertions": "true", "overflow-checks": "true", "codegen-units": "16"}
# A crate shows its errors only when the crates below it compile, so each needs attempts of its own.
ATTEMPTS_MAX = 12 * len(CRATES)


def copied(root, tree):
    """Brings the copy up to date, file by file: what is the same is not touched, or all would be built anew."""
    listed = subprocess.run(["git", "ls-files", "-co", "--exclude-standard", "-z"], cwd=root, check=True, capture_output=True)
    names = {name for name in listed.stdout.decode().split("\0") if name and os.path.isfile(os.path.join(root, name))}
    for folder, _, files in os.walk(tree):
        for file in files:
            path = os.path.join(folder, file)
            if os.path.relpath(path, tree) not in names | {crate + "mutant.rs" for crate in CRATES}:
                os.remove(path)
    for name in names:
        if not (name.startswith(CRATES) and name.endswith(".rs")):
            with open(os.path.join(root, name), "rb") as file:
                put(tree, name, file.read())
            shutil.copymode(os.path.join(root, name), os.path.join(tree, name))
    return sorted(names)


def put(tree, name, content):
    path = os.path.join(tree, name)
    if os.path.exists(path):
        with open(path, "rb") as file:
            if file.read() == content:
                return
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(content)


def with_switch(name, text):
    """The text of a file as it is written to the copy: a crate's root also declares the module that says which mutant is active."""
    return text + b"\nmod mutant;\n" if name in [crate + "lib.rs" for crate in CRATES] else text


class Grafted:
    """The mutants of one file in it: the text, and where in it (in bytes) each arm and each function is."""

    def __init__(self, text, numbered):
        mask, groups, self.refused = rust.masked(text), {}, {}
        spans = sorted({mutant.whole for mutant in numbered.values()}, key=lambda span: (span[0], -span[1]))
        outer = [span for i, span in enumerate(spans) if not any(other[1] >= span[1] for other in spans[:i])]
        for number, mutant in numbered.items():
            span = next(span for span in outer if span[0] <= mutant.span[0] and mutant.span[1] <= span[1])
            braces = rust.body(mask, *span)
            why = "its body was not found" if braces is None else rust.why_not(mask, span[0], braces[0])
            if why:
                self.refused[number] = why
            else:
                groups.setdefault(braces, []).append(number)
        out, done, self.arms, self.functions = b"", 0, [], []
        for (start, end), numbers in sorted(groups.items()):
            out += text[done:start].encode() + b"{ match crate::mutant::awake() {\n"
            began = len(out)
            for number in numbers:
                mutant, arm = numbered[number], len(out)
                changed = text[start : mutant.span[0]] + mutant.new + " " + text[mutant.span[1] : end]
                out += f"{number} => {changed}\n".encode()
                self.arms.append((arm, len(out), number))
            out += f"_ => {text[start:end]}\n}} }}".encode()
            self.functions.append((began, len(out), numbers))
            done = end
        self.text = out + text[done:].encode()

    def arm(self, at):
        """The mutant in whose body this byte is."""
        return [number for start, end, number in self.arms if start <= at < end]

    def function(self, at):
        """All mutants of the function in which this byte is."""
        return [number for start, end, numbers in self.functions if start <= at < end for number in numbers]


def build(root, tree, target, mutants, known):
    """Builds with as many of these as compile (of some it is known that they do not). Answers the test programs, the numbered mutants in it, and why others are not."""
    copied(root, tree)
    for crate in CRATES:
        put(tree, crate + "mutant.rs", SWITCH.encode())
    numbered = dict(enumerate(mutants, 1))
    alive = {number: mutant for number, mutant in numbered.items() if mutant.id not in known}
    dropped = {mutant.id: known[mutant.id] for mutant in mutants if mutant.id in known}
    sources = {}
    for folder in CRATES:
        for path, _, files in os.walk(os.path.join(root, folder)):
            for file in (file for file in files if file.endswith(".rs")):
                name = os.path.relpath(os.path.join(path, file), root)
                with open(os.path.join(root, name), encoding="utf-8") as opened:
                    sources[name] = opened.read()
    for _ in range(ATTEMPTS_MAX):
        grafted = {}
        for name, text in sources.items():
            grafted[name] = Grafted(text, {n: mutant for n, mutant in alive.items() if mutant.file == name})
            put(tree, name, with_switch(name, grafted[name].text))
            for number, why in grafted[name].refused.items():
                dropped[alive.pop(number).id] = f"not tried: {why}"
        programs, errors = compiled(tree, target)
        if programs:
            return programs, alive, dropped
        # A wrong body makes errors in the right ones, too: a whole function is blamed only when no body of one is.
        blamed = {}
        for look in (Grafted.arm, Grafted.function):
            for text, places in [] if blamed else errors:
                for name, at in places:
                    blamed |= {number: text for number in look(grafted[name], at)} if name in grafted else {}
        if not blamed:
            raise SystemExit("mutants: the copy does not compile, and no mutant is to blame:\n" + "\n".join(text for text, _ in errors))
        for number, text in blamed.items():
            dropped[alive.pop(number).id] = "does not compile: " + text.strip().splitlines()[0]
        print(f"mutants: {len(blamed)} do not compile, {len(alive)} left", flush=True)
    raise SystemExit(f"mutants: after {ATTEMPTS_MAX} attempts the copy still does not compile")


def compiled(tree, target):
    """The test programs by package or target, or the compiler's errors: each a text and the places (file, byte) that it is about."""
    command = ["cargo", "test", "--workspace", "--locked", "--release", "--lib", "--test", "*", "--no-run", "--message-format=json"]
    for key, value in PROFILE.items():
        command += ["--config", f"profile.release.{key}={value}"]
    # Some lints are errors only because the mutated code is certain to fail when it runs.
    environment = dict(os.environ, CARGO_TARGET_DIR=target, CARGO_TERM_COLOR="never", RUSTFLAGS="--cap-lints=allow")
    ran = subprocess.run(command, cwd=tree, env=environment, capture_output=True, check=False)
    programs, errors = {}, []
    for line in ran.stdout.decode().splitlines():
        message = json.loads(line) if line.startswith("{") else {}
        if message.get("reason") == "compiler-artifact" and message.get("executable") and message["profile"]["test"]:
            programs[message["target"]["name"].replace("_", "-")] = message["executable"]
        if message.get("reason") == "compiler-message" and message["message"]["level"] == "error":
            places = [place for span in message["message"]["spans"] if span["is_primary"] for place in chain(span)]
            errors.append((message["message"]["rendered"] or message["message"]["message"], places))
    if ran.returncode == 0 and programs:
        return programs, []
    return None, errors or [(ran.stderr.decode(), [])]


def chain(span):
    """The place of an error, and those of the macros it came through."""
    while span:
        yield span["file_name"], span["byte_start"]
        span = (span.get("expansion") or {}).get("span")
