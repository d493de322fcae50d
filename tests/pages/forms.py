#!/usr/bin/env python3
"""Every form of the demo's pages, in each of several states, against the table of what the forms are tied to.

Each form that is tied to a revision must have one. It is sent with that of something else, and from its old page after
a colleague has changed its subject. Both must be refused. A tied route that no state offers fails the test.

usage: forms.py PITLANE
"""

import re
import sys
from urllib.parse import urlencode
from urllib.request import Request

from form_walk import FormWalk, wait_for
from walk import demo

# The tied routes that the demo cannot offer, each with the tests that cover it.
COVERED_ELSEWHERE = {
    # The demo has no webhook for other monitoring systems.
    "/alerts/resolve": "form_ties.rs: an_old_page_cannot_resolve_a_newer_firing",
    # No scenario makes the job of a guest's recovery fail.
    "/recovery/N/retry": "form_ties.rs: the_retry_of_a_recovery_carries_the_revision_of_its_guest, "
    "and the story old-page-cannot-retry-a-newer-failure-of-a-guest",
}


def pause_twice(walk: FormWalk) -> None:
    walk.ask(ask="pause", reason="five minutes")
    wait_for(lambda: walk.find_form("/", "/resume"))
    walk.look("/")
    walk.ask(ask="pause", reason="move nothing")
    walk.send_old_forms("/resume")
    walk.decide("/", "/resume")


def post_news(walk: FormWalk) -> None:
    assert not walk.submit("/news/post", {"incident": "new", "say": "known"})
    walk.look("/news")
    walk.decide("/news", "/post", text="It is worse.", impact="down")
    walk.send_old_forms("/post", "/preview", "/withdraw")


def change_schedule(walk: FormWalk) -> None:
    walk.look("/schedules/monthly")
    walk.decide("/schedules/monthly", "/schedules", soak="6m")
    walk.send_old_forms("/schedules", "/remove")


def plan_maintenance(walk: FormWalk) -> None:
    walk.look("/nodes/pve5")
    walk.decide("/nodes/pve5", "/drain", at="2026-03-25T22:00")
    case = f"/cases/{wait_for(lambda: walk.call('status')['cases'])[0]['id']}"
    walk.send_old_forms("/drain")
    wait_for(lambda: walk.find_form(case, "/approve"))
    walk.look(case)
    walk.decide(case, "/drain", at="2026-04-01T22:00")
    walk.send_old_forms("/approve", "/abort", "/proceed", "/drain")
    walk.decide(case, "/approve")
    customer = wait_for(lambda: walk.call(f"{case[1:]}/customers")["customers"])[0]["id"]
    page = f"{case}/customers/{customer}"
    wait_for(lambda: walk.find_form(page, "/answer"))
    walk.look(case, page)
    links = wait_for(lambda: [mail["link"] for mail in walk.call("demo/mails")["mails"] if customer in mail["to"]])
    customer_pages = {link: walk.send(Request(link))[2] for link in links}
    walk.decide(page, "/answer", answer="later")
    walk.send_old_forms(f"{page}/answer", f"/customers/{customer}/forget", "/proceed")
    answers = [agree_from_old_page(walk, link, old_page) for link, old_page in customer_pages.items()]
    assert any("was given after you opened this page" in answer for answer in answers), "the objection was replaced"
    walk.look(case)
    walk.ask(ask="schedule", node="pve5", reason="", yes=False, at="2026-04-02T22:00:00Z")
    walk.send_old_forms("/abort")
    walk.ask(ask="abort", case=int(case.rpartition("/")[2]), reason="another time")


def agree_from_old_page(walk: FormWalk, link: str, old_page: str) -> str:
    hidden = dict(re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', old_page))
    return walk.send(Request(link, urlencode(hidden | {"answer": "read"}).encode()))[2]


def plan_update(walk: FormWalk) -> None:
    update = "/rounds/april"
    walk.decide("/rounds", "/rounds", round="april", work="reboot", at="2026-03-20T22:00")
    wait_for(lambda: walk.find_form(update, "/approve"))
    walk.look(update)
    walk.decide(update, "/reschedule", at="2026-03-21T22:00")
    walk.send_old_forms("/approve", "/reschedule")
    walk.decide(update, "/approve")
    wait_for(lambda: walk.find_form(f"{update}/customers", "/customers"))
    walk.look(f"{update}/customers")
    ledger = walk.call(f"{update[1:]}/customers")
    walk.decide(f"/cases/{ledger['case']}/customers/{ledger['customers'][0]['id']}", "/answer", answer="later")
    walk.send_old_forms("/customers")
    walk.decide(update, "/stop")


def halt_update(walk: FormWalk) -> None:
    walk.play("break-update")
    update = walk.play("rolling-update")
    wait_for(lambda: walk.play("skip", time="3m") and re.search(r"The update of pve. failed", walk.browse(update)[2]))
    walk.look(update)
    walk.decide(update, "/skip")
    walk.send_old_forms("/again", "/skip")
    name = update.rpartition("/")[2]
    walk.ask(ask="round", do="pause", round=name, reason="coffee")
    wait_for(lambda: walk.find_form(update, "/resume"))
    walk.look(update)
    walk.ask(ask="round", do="pause", round=name, reason="the new kernel corrupts data")
    walk.send_old_forms("/resume")
    walk.decide(update, "/stop")
    wait_for(lambda: walk.play("skip", time="3m") and not walk.call("status")["cases"])


def recover_guests(walk: FormWalk) -> None:
    plan = "/recovery/pve3"
    with_backup, without_backup = "304", "307"
    walk.look(plan)
    walk.play("kill-node", node="pve3")
    walk.send_old_forms("/begin")
    wait_for(lambda: walk.find_form(plan, "/choose"))
    walk.look(plan)
    walk.decide(plan, "/choose", guest=with_backup)
    walk.send_old_forms("/choose", "/failed", "/skip", guest=with_backup)
    walk.look(plan)
    walk.decide(plan, "/approve")
    walk.skip_time_until("10m", lambda: list_open_guests(walk, "pve3") == [without_backup] and walk.find_form(plan, "/power-on"))
    walk.look(plan)
    walk.decide(plan, "/skip", guest=without_backup)
    walk.send_old_forms("/done", "/power-on")


def list_open_guests(walk: FormWalk, node: str) -> list[str]:
    lines = walk.call(f"recovery?node={node}")["plan"]["lines"]
    return [str(line["guest"]) for line in lines if line["state"] != "done"]


def repair_dead_node(walk: FormWalk) -> None:
    case = f"/cases/{walk.call('recovery?node=pve3')['plan']['case']}"
    walk.skip_time_until("1m", lambda: walk.find_form(case, "/done"))
    walk.look(case)
    walk.decide(case, "/done")
    walk.send_old_forms("/retire")
    walk.play("revive-node", node="pve3")
    walk.skip_time_until("30m", lambda: not walk.call("status")["cases"])


def move_guests_back(walk: FormWalk) -> None:
    plan = "/recovery/pve3"
    wait_for(lambda: walk.find_form(plan, "/failback"))
    walk.look(plan)
    walk.play("fail-back", node="pve3")
    walk.send_old_forms("/failback")
    walk.look(plan)
    walk.decide(plan, "/close")
    walk.send_old_forms("/close")


def replace_disk(walk: FormWalk) -> None:
    case = walk.play("break-disk", node="pve1")
    walk.decide(case, "/approve")
    walk.skip_time_until("1m", lambda: walk.find_form(case, "/heal"))
    walk.look(case)
    walk.decide(case, "/done")
    walk.send_old_forms("/done", "/accept", "/heal")


def lose_quorum(walk: FormWalk) -> None:
    walk.play("lose-quorum")
    wait_for(lambda: walk.find_form("/", "/pve4/off"))
    walk.look("/")
    walk.decide("/", "/pve4/off", text="5N81-4D4W")
    walk.send_old_forms("/pve4/off")


PLAYS = (
    pause_twice,
    post_news,
    change_schedule,
    plan_maintenance,
    plan_update,
    halt_update,
    recover_guests,
    repair_dead_node,
    move_guests_back,
    replace_disk,
    lose_quorum,
)


def list_coverage_faults(walk: FormWalk) -> list[str]:
    tied = {route for route, tie in walk.ties.items() if tie == "revision" and not route.startswith("/api/")}
    expected = tied - COVERED_ELSEWHERE.keys()
    routes_by_fault = {
        "was never offered; play a state that offers it": expected - walk.offered,
        "was never refused with the revision of something else": walk.offered - walk.refused_foreign,
        "was never refused from an old page; let a colleague change its subject": walk.offered - walk.refused_old,
        "is offered or not tied; remove it from COVERED_ELSEWHERE": COVERED_ELSEWHERE.keys() - (tied - walk.offered),
    }
    return [f"{route} {fault}" for fault, routes in routes_by_fault.items() for route in sorted(routes)]


def main(program: str) -> None:
    with demo(program) as (base, token):
        walk = FormWalk(base, token)
        for play in PLAYS:
            print(f"forms: {play.__name__}", flush=True)
            play(walk)
    for route, tests in COVERED_ELSEWHERE.items():
        print(f"forms: {route} is left to {tests}")
    walk.faults += list_coverage_faults(walk)
    for fault in walk.faults:
        print(f"forms: {fault}")
    print(f"forms: {len(walk.refused_foreign) + len(walk.refused_old)} passed, {len(walk.faults)} failed")
    sys.exit(1 if walk.faults else 0)


if __name__ == "__main__":
    main(sys.argv[1])
