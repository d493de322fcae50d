"""What a story works with: the guests that it makes, and the steps and claims that several stories share."""
import dataclasses
from collections.abc import Iterator
from typing import Any

from admission import Survey
from cluster import Cluster, Task, map_at_once
from judging import NotRun, expect, narrate, wait_until
from node.system import VM_MEMORY_MIB
from operator_host import OperatorHost


@dataclasses.dataclass
class Guest:
    id: int
    is_container: bool
    storage: str
    has_ha: bool
    home: str
    # Of the data that the guest must have.
    checksum: str = ""
    ignores_shutdown: bool = False
    memory_mib: int = VM_MEMORY_MIB
    # A file on its node that a VM boots in place of the suite's boot sector.
    image: str | None = None


class Scene:
    def __init__(self, name: str, cluster: Cluster, pitlane: OperatorHost, survey: Survey, guest_ids: Iterator[int]) -> None:
        self.name = name
        self.cluster = cluster
        self.pitlane = pitlane
        self.survey = survey
        self.guest_ids = guest_ids
        self.site = cluster.site
        # The node that is drained or fails.
        self.node = cluster.nodes[-1]
        self.login = cluster.login(cluster.nodes[0])
        self.guests: list[Guest] = []
        self.parts_not_run: dict[str, str] = {}

    def require(self, *, storages: tuple[str, ...] = (), commands: tuple[str, ...] = ()) -> None:
        missing = [f"storages.{role}" for role in storages if role not in self.site.storages]
        missing += [f"commands.{name}" for name in commands if name not in self.site.commands]
        if missing:
            raise NotRun(f"the site file has no {', '.join(missing)}")

    def add_vm(self, storage_role: str = "shared", *, has_ha: bool = False, home: str | None = None) -> Guest:
        self.guests.append(Guest(next(self.guest_ids), False, self.site.storages[storage_role], has_ha, home or self.node))
        return self.guests[-1]

    def add_container(self, storage_role: str) -> Guest:
        self.guests.append(Guest(next(self.guest_ids), True, self.site.storages[storage_role], False, self.node))
        return self.guests[-1]

    def create_guests(self) -> None:
        def create(guest: Guest) -> None:
            settings = {"guest": guest.id, "storage": guest.storage, "bridge": self.site.spare_bridge}
            if guest.is_container:
                guest.checksum = self.cluster.call(guest.home, "create_container", **settings)
            else:
                settings |= {"use_kvm": self.survey.has_virtualization, "ignores_shutdown": guest.ignores_shutdown}
                settings |= {"memory_mib": guest.memory_mib, "image": guest.image}
                guest.checksum = self.cluster.call(guest.home, "create_vm", **settings)
            if guest.has_ha:
                self.cluster.call(guest.home, "add_to_ha", guest=guest.id)

        map_at_once(lambda index: create(self.guests[index]), range(len(self.guests)))
        wait_until(f"the guests {', '.join(str(guest.id) for guest in self.guests)} run", self.are_guests_home)
        if any(guest.has_ha for guest in self.guests):
            wait_until("HA has taken its guests over", lambda: self.cluster.call(self.node, "is_ha_settled"))
        self.cluster.ignore_past_tasks()

    def add_ha_rule(self, name: str, *guests: Guest, node: str | None = None, is_negative: bool = False) -> None:
        ids = [guest.id for guest in guests]
        self.cluster.call(self.node, "add_ha_rule", name=name, guests=ids, nodes=[node] if node else [], is_negative=is_negative)

    def set_up_pitlane(self, **sections: Any) -> None:
        self.pitlane.init(self.login)
        self.pitlane.configure(self.name, **sections)

    def start_with_service(self, **sections: Any) -> None:
        self.create_guests()
        self.set_up_pitlane(**sections)
        self.pitlane.start_service()

    def list_drain_words(self) -> list[str]:
        """A busy node may answer too late for the first verdict. The drain then begins with the next."""
        return ["drain", self.node, "--yes", "--when-clear"]

    def drain_with_killed_command(self) -> None:
        self.pitlane.start(*self.list_drain_words(), "--wait")
        self.wait_for_first_migration()
        self.pitlane.kill()
        self.pitlane.run(*self.list_drain_words(), "--wait")
        self.expect_node_drained()

    def finish_with_killed_done(self) -> None:
        tries_before = len(self.list_migrations())
        self.pitlane.start("done", self.node, "--wait")
        wait_until("a guest is on its way home", lambda: len(self.list_migrations()) > tries_before)
        self.pitlane.kill()
        self.pitlane.run("done", self.node, "--wait")

    def locate_guests(self) -> dict[int, str | None]:
        seen = self.cluster.observe()
        return {guest.id: seen.find_settled_node(guest.id) for guest in self.guests}

    def are_guests_home(self) -> bool:
        return self.locate_guests() == {guest.id: guest.home for guest in self.guests}

    def are_guests_away(self) -> bool:
        return not {None, self.node} & set(self.locate_guests().values())

    def list_migrations(self) -> list[Task]:
        """Failed ones too, because a story that allows no migration allows no try either."""
        return self.cluster.list_tasks("qmigrate", "vzmigrate")

    def wait_for_first_migration(self) -> None:
        wait_until("a migration has begun", self.list_migrations)

    def wait_until_safe_to_power_off(self) -> None:
        claim = f"pitlane calls {self.node} safe to power off"
        wait_until(claim, lambda: self.pitlane.read("show", self.node, path="safe_to_power_off.Ok"))
        self.expect_node_drained()

    def expect_node_drained(self) -> None:
        expect(f"every guest runs once, away from {self.node}", self.are_guests_away(), self.locate_guests())
        if any(guest.has_ha for guest in self.guests):
            in_maintenance = self.cluster.observe().list_nodes_in_maintenance()
            expect(f"only {self.node} is in HA maintenance mode", in_maintenance == {self.node}, in_maintenance)
        if self.survey.has_ceph:
            noout = self.cluster.read_noout()
            expect(f"only {self.node} has noout", noout == [self.node], noout)
        narrate(f"{self.node} is empty")

    def expect_data_intact(self) -> None:
        places = self.locate_guests()
        for guest in self.guests:
            node = places[guest.id]
            expect(f"guest {guest.id} runs once", node)
            checksum = self.cluster.call(str(node), "checksum_guest", guest=guest.id)
            expect(f"guest {guest.id} has its data on {node}", checksum == guest.checksum)
        narrate("the checksums match")

    def expect_all_as_before(self) -> None:
        wait_until("every guest runs at home, and only there", self.are_guests_home)
        wait_until("no node is in HA maintenance mode", lambda: not self.cluster.observe().list_nodes_in_maintenance())
        if self.survey.has_ceph:
            wait_until("noout is cleared", lambda: not self.cluster.read_noout())
        self.expect_data_intact()

    def expect_one_round_trip(self) -> None:
        """A repeated step would show as a further migration, and a VM that did not move live as a stop."""
        migrated = sorted(task.guest for task in self.list_migrations())
        drained = [guest.id for guest in self.guests if guest.home == self.node]
        expect("each guest migrated once away and once back", migrated == sorted(2 * drained), migrated)
        self.expect_no_vm_stopped()

    def expect_no_vm_stopped(self) -> None:
        stops = self.cluster.list_tasks("qmshutdown", "qmstop", "qmreset", "qmreboot")
        expect("no VM was stopped", not stops, stops)
