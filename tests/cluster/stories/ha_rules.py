"""A drain of guests whose places HA's rules decide."""
from judging import NotRun, expect, narrate, wait_until
from scene import Guest, Scene


def ha_rules(scene: Scene) -> None:
    """One guest prefers the node, one avoids another, and two are kept together, one of which is kept apart from a fifth."""
    options = scene.cluster.call(scene.node, "list_options_of_node_rules")
    if "affinity" not in options:
        raise NotRun("HA has no rules that avoid nodes" if options else "HA has no rules")
    avoided_node, twins_node = scene.cluster.nodes[:2]
    preferring, avoiding, first, second = (scene.add_vm(has_ha=True) for _ in range(4))
    twin = scene.add_vm(has_ha=True, home=twins_node)
    scene.create_guests()
    scene.add_ha_rule("prefers", preferring, node=scene.node)
    scene.add_ha_rule("avoids", avoiding, node=avoided_node, is_negative=True)
    scene.add_ha_rule("together", first, second)
    scene.add_ha_rule("apart", first, twin, is_negative=True)
    scene.set_up_pitlane()

    others = set(scene.cluster.nodes) - {scene.node}
    allowed = {preferring.id: others, avoiding.id: others - {avoided_node}}
    allowed |= {guest.id: others - {twins_node} for guest in (first, second)}
    expect_plan_to_name(scene, allowed)
    scene.drain_with_killed_command()
    expect_arrivals(scene, allowed, first, second)

    scene.finish_with_killed_done()
    scene.expect_all_as_before()
    scene.expect_one_round_trip()


def expect_plan_to_name(scene: Scene, allowed: dict[int, set[str]]) -> None:
    plan = wait_until("pitlane has a plan", lambda: scene.pitlane.read("check", scene.node, path="plan"))
    named = {int(guest): set(nodes) for guest, nodes in plan["ha"].items()}
    expect("the plan names the nodes that HA's rules allow", named == allowed, named)
    doubts = [warning for warning in plan["warnings"] if warning["wait"] == "ha-rules-not-understood"]
    expect("pitlane understands the rules", not doubts, doubts)


def expect_arrivals(scene: Scene, named: dict[int, set[str]], first: Guest, second: Guest) -> None:
    places = scene.locate_guests()
    expect("every guest is on a node that the plan named", all(places[guest] in nodes for guest, nodes in named.items()), places)
    expect("the partners are on one node", places[first.id] == places[second.id], places)
    narrate("every guest is on a node that the plan named")
