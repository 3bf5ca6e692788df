#!/usr/bin/env python3
"""What it costs to let a site go on alone.

  tests/bench/distance/alone.py target/dist/watchword

Two nodes stand at the head office, and the branch's deputy is 20 ms away. The network is that of sites.py.

Flushes: one login after the other at the deputy, each by an odd time step, with the feature on and off in turn.
strace counts the syncs of all three nodes. The times come from further logins without strace.

Cuts: a login goes to the deputy every 100 ms. The figure is the time from the cut until the first accept arrives.

Hand-in: the deputy accepts 100,000 logins alone, and the link comes back. One user at each site logs in again and
again. Their waits are compared with those of the ten seconds before the cut.

It takes about five minutes, and needs root, namespaces, /dev/net/tun and strace.
"""

import argparse
import itertools
import os
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
from sites import CLIENTS, RADIUS_SECRET, UNSHARE, Node, Person, Switch, address, passcode, radius, seconds_of, token_key

DEPUTY = 3
SYNCS = "fsync,fdatasync,sync_file_range,msync,syncfs"
DEADLINE_SECONDS = 600
# With the widest window, a token has this many odd steps at a time, and some to spare.
WINDOW, STEPS_PER_TOKEN = 10, 7


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("program", nargs="?", default="target/debug/watchword")
    parser.add_argument("--only", choices=["flushes", "cuts", "hand-in"], action="append")
    parser.add_argument("--round-trip-ms", type=float, default=20)
    parser.add_argument("--samples", type=int, default=5, help="cuts, and pairs of runs with the feature on and off")
    parser.add_argument("--logins", type=int, default=100_000, help="logins in the journal")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    return parser.parse_args()


def wait_until(what, holds):
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not holds():
        if time.monotonic() > deadline:
            sys.exit(f"waited in vain until {what}")
        time.sleep(0.1)


class Company:
    def __init__(self, program, root, tokens):
        self.root, self.switch = root, Switch(DEPUTY)
        config = '[raft]\npromote_after = "100ms"\n[metrics]\nlisten = "0.0.0.0:7480"\n'
        self.nodes = [Node(program, root, number, config) for number in range(1, DEPUTY + 1)]
        self.office, self.deputy = self.nodes[0], self.nodes[-1]
        self.form()
        cli = self.office.cli
        rows = [f"user{number},{token_key(f'user{number}')},\n" for number in range(tokens)] + [f"{name},,{token_key(name)}\n" for name in ["alice", "bob"]]
        (root / "users.csv").write_text("username,totp_key,hotp_key\n" + "".join(rows))
        (root / "secret").write_bytes(RADIUS_SECRET)
        cli("user", "import", root / "users.csv")
        cli("application", "add", "radius", "gateway", "--address", f"{address(CLIENTS)}/32", "--secret-file", root / "secret",
            "--first-factor", "none")
        cli("settings", "set", "totp.window_steps", WINDOW)
        cli("settings", "set", "totp.drift_steps_max", 0)
        self.turns, self.last_steps = itertools.cycle(range(tokens)), [0] * tokens

    def form(self):
        self.office.cli("init", "--site", "Office")
        for node in self.nodes:
            if node is not self.office:
                token = self.office.cli("token", "create").split()[0]
                site = "Branch" if node is self.deputy else "Office"
                node.cli("join", f"{self.office.address}:7400", "--token", token, "--site", site, "--no-serve")
            node.start("serve")
            node.wait_until(lambda status: status["ready"])
        self.office.wait_until(lambda status: len(status["voters"]) == len(self.nodes))

    def gauge(self, name):
        """One of the deputy's metrics; None if it has no such metric."""
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://{self.deputy.address}:7480/metrics") as answer:
            found = re.search(rf"^watchword_{name}\{{.*\}} (\d+)$", answer.read().decode(), re.MULTILINE)
        return found and int(found[1])

    def allow_alone(self):
        self.office.cli("site", "enable-offline", "Branch", "--hours", 8)
        wait_until("the deputy holds its lease", lambda: self.gauge("lease_end_timestamp_seconds"))
        # Then it claims the tokens.
        time.sleep(3)

    def forbid_alone(self):
        self.office.cli("site", "disable-offline", "Branch")
        wait_until("the deputy has given its lease back", lambda: self.gauge("site_alone") is None)

    def wait_until_back(self):
        wait_until("the deputy is back", lambda: not self.gauge("site_alone"))

    def log_in(self, **options):
        """Logs the next user in at the deputy, by an odd step."""
        number = next(self.turns)
        oldest = int(time.time()) // 30 - WINDOW + 2
        step = self.last_steps[number] = max(oldest | 1, self.last_steps[number] + 2)
        radius(self.deputy, f"user{number}", passcode(f"user{number}", step), "accept", **options)


def syncs_during(company, action):
    """Returns how often each node has synced."""
    files = [company.root / f"{node.number}.strace" for node in company.nodes]
    tracers = [
        subprocess.Popen(["strace", "-f", "-e", f"trace={SYNCS}", "-o", file, "-p", str(node.process.pid)],
                         stderr=subprocess.PIPE)
        for node, file in zip(company.nodes, files)]
    for tracer in tracers:
        if b"attached" not in (said := tracer.stderr.readline()):
            sys.exit(said.decode())
    action()
    for tracer in tracers:
        tracer.send_signal(signal.SIGINT)
        tracer.communicate()
    return [len(re.findall(r"^\d+ +\w+\(", file.read_text(), re.MULTILINE)) for file in files]


def flushes(company, args, logins=50):
    def sample():
        syncs = syncs_during(company, lambda: [company.log_in() for _ in range(logins)])
        seconds = statistics.median(seconds_of(company.log_in) for _ in range(logins))
        return syncs[-1] / logins, sum(syncs) / logins, seconds * 1000

    samples = {"off": [], "on": []}
    for _ in range(args.samples):
        company.forbid_alone()
        samples["off"].append(sample())
        company.allow_alone()
        samples["on"].append(sample())
    for feature, rows in samples.items():
        at_deputy, in_all, milliseconds = map(statistics.median, zip(*rows))
        print(f"a login with the feature {feature}: {at_deputy:.2f} syncs at the deputy, {in_all:.2f} at all nodes, "
              f"{milliseconds:.1f} ms")


def cuts(company, args):
    def probe(accepted):
        try:
            company.log_in(timeout=2)
            accepted.append(time.monotonic())
        except TimeoutError:
            pass

    waits = []
    for sample in range(args.samples):
        # The deputy checks its link once a second. The cuts fall on different parts of that second.
        time.sleep(2 + sample / args.samples)
        company.switch.isolated, begun, accepted = DEPUTY, time.monotonic(), []
        with ThreadPoolExecutor(32) as pool:
            probes = []
            wait_until("the deputy accepts a login", lambda: accepted or probes.append(pool.submit(probe, accepted)))  # noqa: B023
        for done in probes:
            done.result()
        waits.append(min(accepted) - begun)
        company.switch.isolated = None
        company.wait_until_back()
    print(f"from the cut to the first login accepted alone: {statistics.median(waits):.1f} s "
          f"({min(waits):.1f} to {max(waits):.1f} s in {len(waits)} cuts)")


def waits_during(company, people, action):
    """Returns the waits of one user at each site, in milliseconds."""
    is_over = threading.Event()

    def keep_logging_in(node, person):
        waits = []
        while not waits or not is_over.wait(0.02):
            waits.append(1000 * seconds_of(radius, node, person.name, person.passcode(), "accept"))
        return waits

    with ThreadPoolExecutor() as pool:
        loops = [pool.submit(keep_logging_in, *pair) for pair in zip([company.office, company.deputy], people)]
        try:
            action()
        finally:
            is_over.set()
    return [loop.result() for loop in loops]


def hand_in(company, args):
    people = [Person("alice"), Person("bob")]
    before = waits_during(company, people, lambda: time.sleep(10))
    company.switch.isolated = DEPUTY
    wait_until("the deputy is alone", lambda: company.gauge("site_alone"))
    with ThreadPoolExecutor(64) as pool:
        seconds = seconds_of(lambda: list(pool.map(lambda _: company.log_in(), range(args.logins))))
    print(f"the deputy accepts {args.logins:,} logins alone in {seconds:.0f} s; "
          f"{company.gauge('deputy_waiting_logins'):,} wait in its journal", flush=True)
    company.switch.isolated = None
    company.wait_until_back()
    begun = time.monotonic()
    during = waits_during(company, people, lambda: wait_until(
        "the journal is handed in", lambda: company.gauge("deputy_waiting_logins") == 0))
    print(f"it hands them in within {time.monotonic() - begun:.1f} s")
    for place, *both in zip(["head office", "branch"], before, during):
        for when, waits in zip(["before", "during"], both):
            print(f"  other logins at the {place}, {when}: median {statistics.median(waits):.1f} ms, "
                  f"longest {max(waits):.0f} ms, of {len(waits)}")


def main():
    args = arguments()
    if not args.inside:
        sys.exit(subprocess.run([*UNSHARE, sys.executable, *sys.argv, "--inside"], check=False).returncode)
    os.umask(0o077)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as root:
        company = Company(os.path.abspath(args.program), Path(root), 1_000 + args.logins // STEPS_PER_TOKEN)
        company.switch.distant, company.switch.delay = DEPUTY, args.round_trip_ms / 2000
        company.allow_alone()
        for name, measure in {"flushes": flushes, "cuts": cuts, "hand-in": hand_in}.items():
            if not args.only or name in args.only:
                measure(company, args)
                sys.stdout.flush()


if __name__ == "__main__":
    main()
