"""Reads the site file, and names all its mistakes at once."""
import dataclasses
import pathlib
import re
import sys

try:
    import yaml
except ImportError:
    print("The suite needs PyYAML: apt install python3-yaml", file=sys.stderr)
    sys.exit(2)

STORAGE_ROLES = ("shared", "local", "backup", "zfs")
COMMAND_PAIRS = (("power_off", "power_on"), ("cut_network", "restore_network"))
COMMAND_NAMES = tuple(name for pair in COMMAND_PAIRS for name in pair)
SECTIONS = ("nodes", "storages", "spare_bridge", "commands", "poll_seconds")
DEFAULT_POLL_SECONDS = 5
# Names and addresses become arguments of ssh and of the site's commands.
PLAIN_WORD = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.:-]*")
FILE_BYTES_MAX = 64 * 1024


class SiteFileError(Exception):
    """One line for each mistake."""


@dataclasses.dataclass(frozen=True)
class Site:
    addresses: dict[str, str]
    storages: dict[str, str]
    spare_bridge: str | None
    commands: dict[str, str]
    poll_seconds: int


def read_site_file(path: pathlib.Path) -> Site:
    try:
        with path.open("rb") as file:
            content = file.read(FILE_BYTES_MAX + 1)
        if len(content) > FILE_BYTES_MAX:
            raise SiteFileError(f"{path}: a site file has at most {FILE_BYTES_MAX // 1024} KiB")
        # Text that is copied from a web page has no-break spaces, at which neither YAML nor a shell splits words.
        document = yaml.compose(content.replace("\N{NO-BREAK SPACE}".encode(), b" "), yaml.SafeLoader)
    except OSError as error:
        raise SiteFileError(f"{path}: {error.strerror}; start from site.example.yaml") from error
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        raise SiteFileError(f"{path}:{line}: {error.problem}; indent with spaces, and quote a value that begins with a sign") from error
    except yaml.YAMLError as error:
        raise SiteFileError(f"{path}: this is not text in UTF-8; save it with that encoding") from error
    reader = SiteReader()
    site = reader.read_site(document or yaml.compose("{}"))
    if reader.mistakes:
        raise SiteFileError("\n".join(f"{path}:{line}: {text}" for line, text in sorted(reader.mistakes)))
    return site


class SiteReader:
    """Works on YAML's nodes instead of its values, because they know their lines."""

    def __init__(self) -> None:
        self.mistakes: list[tuple[int, str]] = []

    def complain(self, place: yaml.Node, text: str) -> None:
        self.mistakes.append((place.start_mark.line + 1, text))

    def read_site(self, document: yaml.Node) -> Site:
        sections = self.read_mapping(document, "the file", SECTIONS)
        nodes = self.read_mapping(sections.get("nodes"), "nodes")
        if len(nodes) < 3:
            self.complain(sections.get("nodes", document), "`nodes` needs at least three lines such as `pve1: 192.0.2.11`")
        storages = self.read_mapping(sections.get("storages"), "storages", STORAGE_ROLES)
        if "shared" not in storages:
            self.complain(sections.get("storages", document), "`storages` needs `shared`, a storage that all nodes share")
        bridge = sections.get("spare_bridge")
        return Site(
            addresses={node: self.read_word(address, f"the address of {node}") for node, address in nodes.items()},
            storages={role: self.read_word(name, f"the storage `{role}`") for role, name in storages.items()},
            spare_bridge=self.read_word(bridge, "`spare_bridge`") if bridge else None,
            commands=self.read_commands(sections.get("commands")),
            poll_seconds=self.read_poll_seconds(sections.get("poll_seconds")),
        )

    def read_poll_seconds(self, place: yaml.Node | None) -> int:
        if place is None:
            return DEFAULT_POLL_SECONDS
        if place.value in [str(seconds) for seconds in range(1, 11)]:
            return int(place.value)
        self.complain(place, "`poll_seconds` must be a whole number from 1 to 10")
        return DEFAULT_POLL_SECONDS

    def read_commands(self, section: yaml.Node | None) -> dict[str, str]:
        commands = self.read_mapping(section, "commands", COMMAND_NAMES)
        for name, command in commands.items():
            if not isinstance(command, yaml.ScalarNode) or "{node}" not in command.value:
                self.complain(command, f"`{name}` must be one shell command that contains {{node}}")
        for pair in COMMAND_PAIRS:
            given = [name for name in pair if name in commands]
            if len(given) == 1:
                self.complain(commands[given[0]], f"give both `{pair[0]}` and `{pair[1]}`, or neither")
        return {name: command.value for name, command in commands.items()}

    def read_mapping(self, section: yaml.Node | None, what: str, known_keys: tuple[str, ...] = ()) -> dict[str, yaml.Node]:
        if section is None or section.value == "":
            return {}
        if not isinstance(section, yaml.MappingNode):
            self.complain(section, f"{what} must consist of lines `name: value`, as in site.example.yaml")
            return {}
        entries = {}
        for key, value in section.value:
            name = self.read_word(key, f"a name in {what}")
            if name in entries:
                self.complain(key, f"`{name}` is given twice; remove one")
            elif known_keys and name not in known_keys:
                self.complain(key, f"`{name}` is unknown; write one of {', '.join(known_keys)}")
            else:
                entries[name] = value
        return entries

    def read_word(self, place: yaml.Node, what: str) -> str:
        if isinstance(place, yaml.ScalarNode) and PLAIN_WORD.fullmatch(place.value):
            return place.value
        self.complain(place, f"{what} must be one word of letters, digits and the signs _ . : -")
        return ""
