#!/usr/bin/env python3
"""A node joins over a slow link that fails twice on the way.

Nodes 1 and 2 stand on one side of the link, node 3 on the other. The link is a pair of TUN devices
with this program in between, so the kernel's TCP runs over it. Its queue holds 1,000 packets, as
that of a cheap router does. When a third and two thirds of the snapshot have arrived, a fault
happens. Between the faults, a gateway at node 3's site logs users in at node 1, over the same link.

The run fails if the link has carried more than 1.3 times the snapshot's size until node 3 has it
(IP headers, heartbeats and all), if `status` shows no progress, or if a login fails.

Needs root, namespaces and /dev/net/tun.
"""

import argparse
import fcntl
import json
import os
import queue
import struct
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

NEAR, FAR = "10.9.0.1", "10.9.0.2"
ON_FAR_HOST = ["ip", "netns", "exec", "far"]
QUEUE_PACKETS = 1000
CUT_SECONDS = 15
STALL_SECONDS = 120
RATIO_MAX = 1.3
TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--program", default="target/debug/watchword")
    parser.add_argument("--far-program", help="an earlier release for node 3")
    parser.add_argument("--users", type=int, default=200_000)
    parser.add_argument("--mbit", type=float, default=2)
    parser.add_argument("--round-trip-ms", type=float, default=150)
    parser.add_argument("--fault", choices=["cut", "restart", "leader", "none"], default="cut",
                        help="cut the link, kill node 3, or have the other node lead")
    parser.add_argument("--archive", action="store_true", help="go on until node 3 has the archive too")
    return parser.parse_args()


def run(*command):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))}:\n{done.stdout}{done.stderr}")
    return done.stdout


class Link:
    def __init__(self, mbit, round_trip_ms):
        self.seconds_per_byte, self.delay = 8 / (mbit * 1e6), round_trip_ms / 2000
        self.is_cut = False
        self.bytes = {"out": 0, "back": 0}
        near, far = self.device("near"), self.device("far")
        run("sh", "-ec", f"""
            mount -t tmpfs tmpfs /run; ip netns add far; ip link set far netns far
            ip link set lo up; ip address add {NEAR} peer {FAR} dev near; ip link set near up
            ip -n far link set lo up; ip -n far address add {FAR} peer {NEAR} dev far; ip -n far link set far up""")
        for direction, source, sink in [("out", near, far), ("back", far, near)]:
            packets = queue.Queue(QUEUE_PACKETS)
            threading.Thread(target=self.admit, args=(direction, source, packets), daemon=True).start()
            threading.Thread(target=self.deliver, args=(packets, sink), daemon=True).start()

    @staticmethod
    def device(name):
        device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_NO_PI))
        return device

    def admit(self, direction, source, packets):
        busy_until = 0
        while True:
            packet = os.read(source, 65536)
            self.bytes[direction] += len(packet)
            if not self.is_cut and not packets.full():
                busy_until = max(busy_until, time.monotonic()) + len(packet) * self.seconds_per_byte
                packets.put((busy_until + self.delay, packet))

    def deliver(self, packets, sink):
        while True:
            due, packet = packets.get()
            time.sleep(max(0, due - time.monotonic()))
            if not self.is_cut:
                os.write(sink, packet)


class Node:
    def __init__(self, root, number, program):
        self.program, self.dir = os.path.abspath(program), root / str(number)
        self.host, address = (ON_FAR_HOST, FAR) if number == 3 else ([], NEAR)
        self.peers, self.radius = f"{address}:740{number}", f"{address}:181{number}"
        self.config = self.dir / "watchword.toml"
        self.dir.mkdir()
        self.config.write_text(
            f'data_dir = "data"\n[key]\nkey_file = "data.key"\n[peers]\nlisten = "{self.peers}"\n'
            f'[radius]\nlisten = ["{self.radius}"]\naccounting = []\n[metrics]\nlisten = "127.0.0.1:0"\n')

    def command(self, *words):
        return [*self.host, self.program, *words, "--config", self.config]

    def cli(self, *words):
        return run(*self.command(*words))

    def start(self, *words):
        with open(self.dir / "log", "a") as log:
            self.process = subprocess.Popen(self.command(*words), stdout=log, stderr=log)

    def restart(self):
        self.process.kill()
        self.process.wait()
        self.start("serve")

    def status(self):
        if self.process.poll() is not None:
            sys.exit((self.dir / "log").read_text())
        asked = subprocess.run(self.command("status", "--format", "json"), capture_output=True, check=False)
        return json.loads(asked.stdout) if asked.returncode == 0 else None

    def wait_until(self, holds):
        while not ((status := self.status()) and holds(status)):
            time.sleep(0.5)
        return status


def found_cluster(root, args):
    """Returns nodes 1 and 2. Both have all users in a snapshot, and have purged their logs."""
    # An earlier release can join only a cluster that it has founded, and whose upgrade is not finished.
    first, second = Node(root, 1, args.far_program or args.program), Node(root, 2, args.program)
    users = run(first.program, "bench", "users", "--count", args.users, "--kind", "hotp")
    (root / "users.csv").write_text(users)
    (root / "some.csv").write_text("".join(users.splitlines(True)[:1001]))
    (root / "secret").write_text("bench-secret-0123456789\n")
    first.cli("init")
    first.start("serve")
    first.wait_until(lambda status: status["ready"])
    first.cli("application", "add", "radius", "gateway", "--address", f"{FAR}/32",
              "--secret-file", root / "secret", "--first-factor", "none")
    first.cli("user", "import", root / "users.csv")
    imported = first.status()["applied"]
    with first.config.open("a") as config:
        config.write(f"[raft]\nsnapshot_after = {max(100, imported // 2)}\n")
    first.program = second.program
    first.restart()
    first.wait_until(lambda status: status["ready"] and status["snapshot"] > 0)
    second.start("join", first.peers, "--token", first.cli("token", "create").split()[0])
    second.wait_until(lambda status: status["ready"] and len(status["voters"]) == 2)
    return first, second


def log_in(root, node):
    report = run(*ON_FAR_HOST, node.program, "bench", "radius", "--server", node.radius,
                 "--secret-file", root / "secret", "--users-file", root / "some.csv",
                 "--in-flight", 1, "--seconds", 10, "--warm-up", "0s", "--timeout", "3s")
    print(f"logins over the link meanwhile:\n{report}", flush=True)


def measure(root, args):
    link = Link(args.mbit, args.round_trip_ms)
    near = found_cluster(root, args)
    far = Node(root, 3, args.far_program or args.program)
    print(f"{args.users} users, {args.mbit:g} Mbit/s, {args.round_trip_ms:g} ms", flush=True)
    far.start("join", near[0].peers, "--token", near[0].cli("token", "create").split()[0])
    begun = time.monotonic()

    def say(text):
        print(f"{time.monotonic() - begun:4.0f} s  {text}", flush=True)

    def fault():
        if args.fault == "cut":
            say(f"the link is cut for {CUT_SECONDS} s")
            link.is_cut = True
            threading.Timer(CUT_SECONDS, setattr, (link, "is_cut", False)).start()
        elif args.fault == "restart":
            say("node 3 is killed and started again")
            far.restart()
        elif args.fault == "leader":
            say(near[near[0].status()["leader"] - 1].cli("transfer").strip())

    def follow(kind, is_done, events):
        """Prints what `status` shows of a transfer until it is done. Returns the last of that."""
        last, progress_at, said_at = None, time.monotonic(), 0
        while not ((status := far.status()) and is_done(status)):
            # A node of an earlier release shows nothing.
            if status and "transfers" not in status:
                status = near[0].status()
            shown = [one for one in (status or {}).get("transfers", []) if (one["kind"], one["to"]) == (kind, 3)]
            now = time.monotonic()
            for transfer in shown:
                if last is None or transfer["done"] != last["done"]:
                    last, progress_at = transfer, now
                if now - said_at >= 10:
                    said_at = now
                    say(f"status: {transfer['summary']}")
                if events and transfer["percent"] >= events[0][0]:
                    events.pop(0)[1]()
            if now - progress_at > STALL_SECONDS:
                sys.exit(f"no progress for {STALL_SECONDS} s: {status}\n{(far.dir / 'log').read_text()}")
            time.sleep(1)
        return last

    events = [(33, fault), (45, lambda: log_in(root, near[0])), (66, fault)]
    snapshot = follow("snapshot", lambda status: status["snapshot"] > 0, events)
    out, back = link.bytes["out"], link.bytes["back"]
    if snapshot is None or events:
        sys.exit("`status` has shown too little progress; take more users or a slower link")
    ratio = (out + back) / snapshot["total"]
    say(f"node 3 has the snapshot of {snapshot['total'] / 1e6:.1f} MB; the link has carried {out / 1e6:.1f} MB "
        f"to it and {back / 1e6:.1f} MB back: {ratio:.2f} times its size")
    status = far.wait_until(lambda status: status["ready"] and len(status["voters"]) == 3)
    say(f"node 3 is ready and votes, with {status['users']} users")
    if args.archive:
        far.wait_until(lambda status: status["transfers"])
        follow("archive", lambda status: not status["transfers"], events=[(33, fault), (45, lambda: log_in(root, near[0]))])
        say(far.cli("audit", "verify").strip())
    if ratio > RATIO_MAX:
        sys.exit(f"that is more than {RATIO_MAX} times")


def main():
    args = arguments()
    if os.getpid() != 1:
        # As the first process of its own namespaces, it takes nodes and devices with it when it ends.
        namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        os.execvp("unshare", ["unshare", *namespaces, sys.executable, *sys.argv])
    os.umask(0o077)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as root:
        measure(Path(root), args)


if __name__ == "__main__":
    main()
