"""The hosts of docs/cluster/load-balancers.md, each in a network namespace, and the nodes on them."""

import json
import os
import re
from pathlib import Path

from host import BALANCER, NODES, ROOT, SCRATCH, Daemon, attempt, run, wait_until, write

# The test itself has this address. It plays the applications and browsers.
HERE = "10.0.0.1"
HOSTS = {"lb1": "10.0.0.5", "lb2": "10.0.0.6", "vpn": "10.0.0.21", "wifi": "10.0.0.22",
         "node1": "10.0.0.11", "node2": "10.0.0.12", "node3": "10.0.0.13"}
NODE_NAMES = ["node1", "node2", "node3"]


def block(heading, language):
    """The first block of code in a section of the manual."""
    section = (ROOT / "docs/cluster/load-balancers.md").read_text().split(f"\n## {heading}\n")[1]
    return section.split(f"```{language}\n")[1].split("```")[0]


def at(name, *command):
    return ["nsenter", f"--net=/run/netns/{name}", *map(str, command)]


def build(watchword):
    Path("bin").mkdir()
    Path("bin/watchword").symlink_to(watchword)
    os.environ.update(PATH=f"{SCRATCH}/bin:{os.environ['PATH']}:/usr/sbin", WATCHWORD_CONFIG=f"{SCRATCH}/node1/watchword.toml")
    lines = [f"address delete {address}/32 dev lo" for address in [BALANCER, *NODES]]
    lines += ["link add switch type bridge", f"address add {HERE}/24 dev switch", "link set switch up"]
    for name in HOSTS:
        lines += [f"netns add {name}", f"link add {name} type veth peer eth0 netns {name}", f"link set {name} master switch up"]
    run("ip", "-batch", "-", input="\n".join(lines))
    for name, address in HOSTS.items():
        run("ip", "-n", name, "-batch", "-", input=f"address add {address}/24 dev eth0\nlink set eth0 up\nlink set lo up")


def cli(*arguments, node="node1", input=""):
    return run("watchword", *arguments, "--config", f"{node}/watchword.toml", input=input)


def shown(*arguments, node="node1"):
    return json.loads(cli(*arguments, "--format", "json", node=node))


class Nodes:
    """Three nodes with the manual's file, or with that file less the PROXY protocol."""

    def __init__(self, proxy_protocol):
        sections = block("The PROXY protocol", "toml")
        if not proxy_protocol:
            sections = re.sub(r"proxy_protocol_from.*\n", "", sections)
        sections = sections.replace("[radius]\n", block("keepalived", "toml"))
        certificate = f'certificate_file = "{SCRATCH}/server.pem"\nkey_file = "{SCRATCH}/server.key"\n'
        sections = re.sub(r"\[(radsec|https)]\n", lambda head: head[0] + certificate, sections)
        for name in NODE_NAMES:
            Path(name).mkdir()
            own = f'data_dir = "data"\nkey.key_file = "data.key"\npeers.listen = "{HOSTS[name]}:7400"\n'
            write(f"{name}/watchword.toml", own + sections)
        self.running = {}
        cli("init")
        self.start("node1", "serve")
        for name in NODE_NAMES[1:]:
            self.start(name, "join", f"{HOSTS['node1']}:7400", "--token", shown("token", "create")["token"])
        wait_until("all nodes vote", lambda: len(shown("status")["voters"]) == 3)
        print("the nodes run")

    def start(self, name, *command):
        command = at(name, "watchword", *command, "--config", f"{SCRATCH}/{name}/watchword.toml")
        self.running[name] = Daemon(name, command, f"{SCRATCH}/{name}/data/admin.sock")
        wait_until(f"{name} is ready", lambda: attempt(*at(name, "curl", "-f", "127.0.0.1:7480/health/ready")).returncode == 0)

    def errors(self):
        """How many PROXY protocol headers the running nodes have found fault with."""
        lines = "".join(run(*at(name, "curl", "-f", "127.0.0.1:7480/metrics")) for name in NODE_NAMES).splitlines()
        return sum(int(line.split()[-1]) for line in lines if line.startswith("watchword_proxy_protocol_errors_total"))

    def wait_for_log(self, text):
        wait_until(f"a node logs: {text}", lambda: any(text in node.log.read_text() for node in self.running.values()))
