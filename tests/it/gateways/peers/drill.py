"""One failover drill with eight real gateways. Its report must match what the users saw."""

import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from freeradius import FreeRadius
from host import wait_until
from hostapd import Hostapd
from pam_radius import PamRadius
from strongswan import StrongSwan
from three_nodes import ADDRESSES

KINDS = {"pam": PamRadius, "ikev2": StrongSwan, "hostapd": Hostapd, "proxy": FreeRadius}
DRILL_SECONDS = 180
# Between two sign-ins at one gateway.
PAUSE_SECONDS = 6
# No sign-in starts in the last seconds, so that all end during the drill.
QUIET_SECONDS = 20
# All requests of a proxy are ignored, so a second user fails before the proxy gives up on the first.
MAX_FAILURES = {PamRadius: 1, StrongSwan: 1, Hostapd: 1, FreeRadius: 2}


class SignIn(NamedTuple):
    is_accepted: bool
    seconds: float


class Subject:
    """A gateway with its application and users. The silenced node is its first server."""

    def __init__(self, cluster, name, kind, server_count):
        self.gateway = kind(f"{name}-{server_count}", ADDRESSES[:server_count])
        self.name, self.server_count, self.sign_ins = self.gateway.name, server_count, []
        cluster.add_application(self.gateway, *kind.OPTIONS, "--timeout", f"{self.gateway.timeout}s")
        names = [f"{self.name}-user{number}" for number in range(DRILL_SECONDS // PAUSE_SECONDS)]
        self.users = cluster.add_users(names, kind.NEEDS_PASSWORD)
        cluster.settle()
        assert self.gateway.sign_in(self.users.pop(0)), f"the sign-in at {self.name} failed before the drill"
        print(f"{self.name} at {self.gateway.address} works before the drill")

    def sign_users_in(self, drill_start, is_quiet):
        while not is_quiet.is_set():
            user, start = self.users.pop(0), time.monotonic()
            sign_in = SignIn(self.gateway.sign_in(user), time.monotonic() - start)
            self.sign_ins.append(sign_in)
            outcome = "accepted" if sign_in.is_accepted else "failed"
            # One write, because the threads print at the same time.
            print(f"{start - drill_start:5.1f} s: {user.name} {outcome} after {sign_in.seconds:.1f} s\n", end="")
            is_quiet.wait(PAUSE_SECONDS)

    def failures(self):
        return sum(not sign_in.is_accepted for sign_in in self.sign_ins)

    def find_problems(self, reported):
        expected = "did_not_fail_over" if self.server_count == 1 else "failed_over"
        if reported["verdict"] != expected:
            yield f"the verdict is {reported['verdict']}, not {expected}"
        if reported["failed_sign_ins"] != self.failures():
            yield f"{reported['failed_sign_ins']} failed sign-ins are reported, but users saw {self.failures()}"
        if self.failures() > MAX_FAILURES[type(self.gateway)]:
            yield f"{self.failures()} sign-ins failed"
        if [sign_in.is_accepted for sign_in in self.sign_ins[-3:]] != [True] * 3:
            yield "it did not work again during the drill"


def run_drill(cluster, subjects):
    cluster.cli("drill", "start", "--node", "1", "--for", f"{DRILL_SECONDS}s")
    start, is_quiet = time.monotonic(), threading.Event()
    cluster.settle()
    with ThreadPoolExecutor(len(subjects)) as pool:
        loads = [pool.submit(subject.sign_users_in, start, is_quiet) for subject in subjects]
        time.sleep(DRILL_SECONDS - QUIET_SECONDS)
        is_quiet.set()
    for load in loads:
        load.result()
    running = cluster.json("drill", "show")
    assert "ended" not in running, f"the drill ended before the last sign-in: {running}"
    wait_until("the drill ends", lambda: "ended" in cluster.json("drill", "show"))
    return cluster.json("drill", "show")


def print_table(subjects, reported):
    row = "{:<11}{:<19}{:>8}{:>9}{:>8}{:>13} |{:>10}{:>8}{:>9}".format
    print(row("gateway", "verdict", "seconds", "delayed", "failed", "interrupted", "sign-ins", "failed", "longest"))
    for subject in subjects:
        one = reported[subject.name]
        print(row(subject.name, one["verdict"], one.get("seconds", "-"), one["delayed_sign_ins"], one["failed_sign_ins"],
                  one["interrupted_sign_ins"], len(subject.sign_ins), subject.failures(),
                  f"{max(sign_in.seconds for sign_in in subject.sign_ins):.1f} s"))


def verdicts_match_what_users_saw(cluster):
    subjects = [Subject(cluster, name, kind, count) for name, kind in KINDS.items() for count in (1, 2)]
    idle = Subject(cluster, "idle", PamRadius, 1)
    expected = {(subject.name, subject.gateway.address) for subject in [*subjects, idle]}
    wait_until("all gateways are listed",
               lambda: {(one["application"], one["address"]) for one in cluster.json("gateway", "list")["gateways"]} == expected)

    report = run_drill(cluster, subjects)
    assert sorted((one["application"], one["address"]) for one in report["gateways"]) == sorted(expected), report
    reported = {one["application"]: one for one in report["gateways"]}
    print_table(subjects, reported)
    print(f"{idle.name}: {reported[idle.name]['verdict']}")
    problems = [f"{subject.name}: {problem}" for subject in subjects for problem in subject.find_problems(reported[subject.name])]
    assert not problems, "\n".join(problems)
    assert reported[idle.name]["verdict"] == "sent_nothing", report
    assert report["ending"] == "completed", report
    assert report["failed_sign_ins"] == sum(subject.failures() for subject in subjects), report
    assert idle.gateway.sign_in(idle.users.pop(0)), "the silenced node does not answer after the drill"
