#!/usr/bin/env python3
"""What distance costs: the round trips of logins and pages, and the traffic of idle nodes.

  tests/bench/distance/sites.py target/dist/watchword PATH/TO/AN/EARLIER/watchword

Each node has a network namespace with a TUN device. This program is the switch between them: it
delays and counts the packets from node to node. The clients stand beside each node, without delay.

Round trips: three nodes. Each action is timed with and without the delay. The difference of the
medians, divided by the round trip, is the number of round trips that the action waits for.

Traffic: a cluster with the default heartbeat grows, and is left alone at each size. The figures
are IP packets with their headers, in both directions together.

It takes under three minutes, and needs root, namespaces, /dev/net/tun and openssl.
"""

import argparse
import base64
import collections
import fcntl
import hashlib
import hmac
import http.client
import itertools
import json
import os
import select
import socket
import ssl
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
from pathlib import Path

# The last byte of the clients' address. That of a node is its number.
CLIENTS = 254
TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001
DEADLINE_SECONDS = 90
# As the first process of its own namespaces, a measurement takes its nodes and devices with it when it ends.
UNSHARE = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
PASSWORD = "correct horse"
# A hash of it that takes no time to compare.
PASSWORD_HASH = "$argon2id$v=19$m=8,t=1,p=1$YmVuY2gtc2FsdA$aos39jD/nEfh7JOd1W78zsLKuoP+B3578zNxzrZsKls"
RADIUS_SECRET = b"bench-secret-0123456789"
CONSOLE_PAGES = ["", "people", "people/named/alice", "sign-ins", "applications", "settings", "nodes", "audit"]


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("programs", nargs="*", default=["target/debug/watchword"], help="one column for each")
    parser.add_argument("--only", choices=["round-trips", "traffic"])
    parser.add_argument("--round-trip-ms", type=float, default=200)
    parser.add_argument("--samples", type=int, default=3)
    parser.add_argument("--nodes", type=int, nargs="+", default=[3, 7, 15], help="the sizes for the traffic")
    parser.add_argument("--settle", type=float, default=30, help="seconds from the last join until the count begins")
    parser.add_argument("--seconds", type=float, default=20, help="how long the traffic is counted")
    parser.add_argument("--pairs", action="store_true", help="list the traffic of each pair of nodes")
    parser.add_argument("--figures", type=Path, help="add the main round trips to this file, for all.sh")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    return parser.parse_args()


def run(*command):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))}:\n{done.stdout}{done.stderr}")
    return done.stdout


def address(host):
    return f"10.9.0.{host}"


class Switch:
    def __init__(self, nodes):
        self.delay = 0
        # If there is a distant node, only its packets are delayed. Those of an isolated node are dropped.
        self.distant = self.isolated = None
        self.bytes = collections.Counter()
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        self.devices = {host: self.plug_in(host) for host in [*range(1, nodes + 1), CLIENTS]}
        threading.Thread(target=self.forward, daemon=True).start()

    @staticmethod
    def plug_in(host):
        device, name = os.open("/dev/net/tun", os.O_RDWR), f"host{host}"
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_NO_PI))
        ip = ["ip"]
        if host != CLIENTS:
            run("sh", "-ec", f"ip netns add {name}; ip link set {name} netns {name}")
            ip += ["-n", name]
        run(*ip, "address", "add", f"{address(host)}/24", "dev", name)
        for link in ["lo", name]:
            run(*ip, "link", "set", link, "up")
        return device

    def forward(self):
        delayed = collections.deque()
        while True:
            timeout = max(0, delayed[0][0] - time.monotonic()) if delayed else None
            for device in select.select(self.devices.values(), [], [], timeout)[0]:
                packet = os.read(device, 65536)
                source, target = packet[15], packet[19]
                if packet[0] >> 4 != 4 or target not in self.devices:
                    continue
                if CLIENTS in (source, target) or self.distant not in (None, source, target):
                    os.write(self.devices[target], packet)
                elif self.isolated not in (source, target):
                    self.bytes[min(source, target), max(source, target)] += len(packet)
                    delayed.append((time.monotonic() + self.delay, target, packet))
            while delayed and delayed[0][0] <= time.monotonic():
                _, target, packet = delayed.popleft()
                os.write(self.devices[target], packet)


class Node:
    def __init__(self, program, root, number, more_config):
        self.program, self.number, self.address = program, number, address(number)
        self.config, self.log = root / str(number) / "watchword.toml", root / f"{number}.log"
        self.config.parent.mkdir()
        self.config.write_text(
            f'data_dir = "data"\n[key]\nkey_file = "data.key"\n[peers]\nlisten = "{self.address}:7400"\n'
            f'[radius]\nlisten = ["{self.address}:1812"]\naccounting = []\n{more_config}')

    def cli(self, *words):
        return run(self.program, *words, "--config", self.config)

    def start(self, *words):
        command = ["ip", "netns", "exec", f"host{self.number}", self.program, *words, "--config", self.config]
        with self.log.open("a") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def status(self):
        command = [self.program, "status", "--format", "json", "--config", self.config]
        return json.loads(subprocess.run(command, capture_output=True, check=False).stdout or "null")

    def wait_until(self, holds):
        deadline = time.monotonic() + DEADLINE_SECONDS
        while not ((status := self.status()) and holds(status)):
            if self.process.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"node {self.number} does not get ready: {status}\n{self.log.read_text()}")
            time.sleep(0.3)


class Cluster:
    def __init__(self, program, root, more_config=""):
        self.program, self.root, self.more_config = program, root, more_config
        self.nodes = [Node(program, root, 1, more_config)]
        self.first = self.nodes[0]
        self.first.cli("init")
        self.first.start("serve")
        self.first.wait_until(lambda status: status["ready"])

    def grow(self, size):
        # One after the other, so that each node gets its number as its id.
        for number in range(len(self.nodes) + 1, size + 1):
            node = Node(self.program, self.root, number, self.more_config)
            token = self.first.cli("token", "create").split()[0]
            node.cli("join", f"{self.first.address}:7400", "--token", token, "--no-serve")
            node.start("serve")
            self.nodes.append(node)
        for node in self.nodes:
            node.wait_until(lambda status: status["ready"] and len(status["voters"]) >= min(size - 1 + size % 2, 7))


class Person:
    """A user with an HOTP token."""

    def __init__(self, name):
        self.name, self.counter = name, itertools.count()

    def passcode(self):
        return passcode(self.name, next(self.counter))


def token_key(name):
    """In base32. No two tokens can have the same key."""
    return base64.b32encode(hashlib.sha1(name.encode()).digest()).decode()


def passcode(name, counter):
    digest = hmac.digest(base64.b32decode(token_key(name)), struct.pack(">Q", counter), "sha1")
    return f"{(struct.unpack_from('>I', digest, digest[-1] & 15)[0] & 0x7FFFFFFF) % 10**6:06}"


def radius(node, name, typed, expected, state=None, timeout=DEADLINE_SECONDS):
    """Sends an Access-Request (RFC 2865), and returns the State of the reply."""
    authenticator, block = os.urandom(16), typed.encode().ljust(-(-len(typed) // 16) * 16, b"\0")
    hidden = b""
    for at in range(0, len(block), 16):
        pad = hashlib.md5(RADIUS_SECRET + (hidden[-16:] or authenticator)).digest()
        hidden += bytes(one ^ other for one, other in zip(block[at:at + 16], pad))
    # Without a session of its own, a login that follows at once would count as a repetition.
    attributes = [(1, name.encode()), (2, hidden), (44, authenticator.hex().encode()), (24, state), (80, bytes(16))]
    body = b"".join(bytes([kind, len(value) + 2]) + value for kind, value in attributes if value)
    packet = struct.pack(">BBH", 1, 0, 20 + len(body)) + authenticator + body
    with socket.socket(type=socket.SOCK_DGRAM) as gateway:
        gateway.settimeout(timeout)
        gateway.sendto(packet[:-16] + hmac.digest(RADIUS_SECRET, packet, "md5"), (node.address, 1812))
        reply = gateway.recv(4096)
    if reply[0] != {"accept": 2, "challenge": 11}[expected]:
        sys.exit(f"{name} gets the RADIUS code {reply[0]} in place of {expected}")
    rest = reply[20:]
    while rest and rest[0] != 24:
        rest = rest[rest[1]:]
    return rest[2:rest[1]] if rest else None


class Browser:
    def __init__(self, node, root):
        self.cookies, self.origin = {}, f"https://{node.address}:8443"
        self.connection = http.client.HTTPSConnection(
            node.address, 8443, context=ssl.create_default_context(cafile=root / "ca.pem"))

    def open(self, path, **form):
        """Opens a page or sends a form, follows redirections, and returns the page."""
        headers = {"cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items() if value)}
        if form:
            headers |= {"content-type": "application/x-www-form-urlencoded", "origin": self.origin}
        self.connection.request("POST" if form else "GET", path, urllib.parse.urlencode(form) or None, headers)
        answer = self.connection.getresponse()
        page = answer.read().decode()
        self.cookies |= (line.split(";")[0].split("=", 1) for line in answer.headers.get_all("set-cookie", []))
        if answer.status == 303:
            return self.open(answer.headers["location"])
        if answer.status != 200:
            sys.exit(f"{path}: {answer.status}\n{page}")
        return page

    def sign_in(self, site, person):
        self.open(f"{site}/sign-in", username=person.name, password=PASSWORD)
        if "Sign out" not in (page := self.open(f"{site}/sign-in/next", answer=person.passcode())):
            sys.exit(f"{person.name} is not signed in:\n{page}")


def found_company(program, root):
    """Returns three nodes with a gateway, an owner, alice with a token, and bob with a phone."""
    names = ",".join(f"IP:{address(node)}" for node in [1, 2, 3])
    certify = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"]
    run(*certify, "-subj", "/CN=authority", "-keyout", root / "ca.key", "-out", root / "ca.pem")
    run(*certify, "-subj", "/CN=server", "-keyout", root / "server.key", "-out", root / "server.pem",
        "-CA", root / "ca.pem", "-CAkey", root / "ca.key",
        "-addext", f"subjectAltName={names}", "-addext", "basicConstraints=critical,CA:FALSE")
    cluster = Cluster(program, root, '[raft]\nprofile = "wan"\npromote_after = "100ms"\n[https]\nlisten = "0.0.0.0:8443"\n'
                      f'certificate_file = "{root}/server.pem"\nkey_file = "{root}/server.key"\n')
    cluster.grow(3)
    cli = cluster.first.cli
    rows = [f'{name},"{PASSWORD_HASH}",{key}\n' for name, key in [("owner", token_key("owner")), ("alice", token_key("alice")), ("bob", "")]]
    (root / "users.csv").write_text("username,password_hash,hotp_key\n" + "".join(rows))
    (root / "secret").write_bytes(RADIUS_SECRET)
    cli("user", "import", root / "users.csv")
    cli("admin", "add", "owner", "--role", "owner")
    cli("application", "add", "radius", "gateway", "--address", f"{address(CLIENTS)}/32", "--secret-file", root / "secret")
    cli("settings", "set", "invitation.needs_password", "0")
    code = json.loads(cli("method", "invite", "bob", "--format", "json"))["code"]
    run(program, "phone", "activate", code, "--server", f"https://{address(1)}:8443", "--ca-file", root / "ca.pem",
        "--file", root / "phone.json")
    return cluster


def seconds_of(action, *arguments):
    begun = time.monotonic()
    action(*arguments)
    return time.monotonic() - begun


def round_trips(program, root, args):
    """Returns the round trips of each action, at the leader and at a follower."""
    switch, cluster = Switch(3), found_company(program, root)
    owner, alice = Person("owner"), Person("alice")

    def challenge(node):
        radius(node, "alice", alice.passcode(), "accept", radius(node, "alice", PASSWORD, "challenge"))

    def push(node):
        approve = [program, "phone", "approve", "--file", root / "phone.json", "--server", f"https://{node.address}:8443"]
        with subprocess.Popen(approve, stdout=subprocess.DEVNULL):
            # The phone waits before the login comes.
            time.sleep(0.5)
            return seconds_of(radius, node, "bob", PASSWORD, "accept")

    def portal(node):
        browser = Browser(node, root)
        browser.open("/MultiFactorAuth/")
        return seconds_of(browser.sign_in, "/MultiFactorAuth", alice)

    def medians(node):
        def median(timed):
            return statistics.median(timed() for _ in range(args.samples))

        times = {
            "a passcode": median(lambda: seconds_of(radius, node, "alice", PASSWORD + alice.passcode(), "accept")),
            "password, then passcode": median(lambda: seconds_of(challenge, node)),
            "a push": median(lambda: push(node)),
            "portal: sign-in and first page": median(lambda: portal(node)),
        }
        console = Browser(node, root)
        console.sign_in("/admin", owner)
        for page in CONSOLE_PAGES:
            times[f"console: /{page}"] = median(lambda page=page: seconds_of(console.open, f"/admin/{page}"))
        return times

    leader = cluster.first.status()["leader"]
    places = [cluster.nodes[leader - 1], cluster.nodes[leader % 3]]
    near = [medians(node) for node in places]
    switch.delay = args.round_trip_ms / 2000
    # The nodes measure the new distance, and adapt their time-outs.
    time.sleep(3)
    far = [medians(node) for node in places]
    if cluster.first.status()["leader"] != leader:
        sys.exit("another node leads by now, so the figures are void; try again on a quieter machine")
    return {action: [(one[action] - other[action]) / (2 * switch.delay) for one, other in zip(far, near)]
            for action in near[0]}


def traffic(program, root, args):
    """Returns megabytes a day: for each size of the cluster, in all and for some of its parts."""
    # After a join the nodes compare their states twice, and then no more. That must be over before the count.
    config = '[raft]\npromote_after = "100ms"\ncompare_every = "4s"\n'
    switch, cluster = Switch(max(args.nodes)), Cluster(program, root, config)
    figures = {}
    for size in sorted(args.nodes):
        cluster.grow(size)
        time.sleep(args.settle)
        before, begun = switch.bytes.copy(), time.monotonic()
        time.sleep(args.seconds)
        counted, days = switch.bytes.copy() - before, (time.monotonic() - begun) / 86400
        pairs = {pair: counted[pair] / days / 1e6 for pair in itertools.combinations(range(1, size + 1), 2)}
        status = cluster.first.status()
        leader, followers = status["leader"], set(status["voters"]) - {status["leader"]}
        learners = set(range(1, size + 1)) - set(status["voters"])
        parts = {
            "all together": [sum(pairs.values())],
            "the leader and a follower": [pairs[min(leader, node), max(leader, node)] for node in followers],
            "two followers": [pairs[pair] for pair in itertools.combinations(sorted(followers), 2)],
            "a learner, with all others": [sum(pairs[pair] for pair in pairs if node in pair) for node in learners],
        }
        if args.pairs:
            parts |= {f"node {one} and node {other}": [megabytes] for (one, other), megabytes in pairs.items()}
        figures |= {f"{size} nodes: {part}": [max(values)] for part, values in parts.items() if values}
    return figures


def print_table(heading, programs, columns):
    print(f"\n{heading}")
    for number, program in enumerate(programs, 1):
        print(f"  ({number}) {program}")
    print(" " * 40 + "".join(f"({number})".rjust(16) for number in range(1, len(programs) + 1)))
    for row in dict.fromkeys(itertools.chain(*columns)):
        cells = (" / ".join(f"{figure:,.1f}" for figure in column.get(row, [])) for column in columns)
        print(row.ljust(40) + "".join(cell.rjust(16) for cell in cells))


def record(file, programs, columns):
    """Adds round trips at a follower, those of the first program beside each other's. report.py describes the file."""
    actions = {"a passcode": "a login", "portal: sign-in and first page": "the portal's sign-in", "console: /": "the console's overview"}
    with file.open("a") as figures:
        for program, theirs in zip(programs[1:], columns[1:]):
            peer = Path(program.removesuffix("/watchword")).name
            for action, work in actions.items():
                print(f"{work} at a distant follower", "round trips", peer, columns[0][action][1], theirs[action][1], sep="\t", file=figures)


MEASUREMENTS = {
    "round-trips": (round_trips, "Round trips, at the leader / at a follower"),
    "traffic": (traffic, "Idle traffic in MB a day; of several pairs or learners, the one with the most"),
}


def main():
    args = arguments()
    if args.inside:
        name, program = args.inside
        os.umask(0o077)
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as root:
            print(json.dumps(MEASUREMENTS[name][0](os.path.abspath(program), Path(root), args)))
        return
    started = {
        name: [subprocess.Popen([*UNSHARE, sys.executable, *sys.argv, "--inside", name, program], stdout=subprocess.PIPE)
               for program in args.programs]
        for name in MEASUREMENTS if args.only in (None, name)
    }
    results = {name: [process.communicate()[0] for process in processes] for name, processes in started.items()}
    for name, columns in results.items():
        print_table(MEASUREMENTS[name][1], args.programs, [json.loads(column or "{}") for column in columns])
    if not all(itertools.chain(*results.values())):
        sys.exit("a measurement has failed")
    if args.figures and "round-trips" in results:
        record(args.figures, args.programs, [json.loads(column) for column in results["round-trips"]])


if __name__ == "__main__":
    main()
