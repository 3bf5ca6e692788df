"""Hosts on the switch of the load balancer tests, and the programs that are unpacked for them."""

import itertools
import subprocess

import network
from host import ROOT, SCRATCH, run

PACKAGES = ROOT / "target/peers/gateways"
SECRET = "the-secret-of-the-gateways"


def unpacked(program):
    libraries = f"{PACKAGES}/usr/lib/x86_64-linux-gnu:{PACKAGES}/lib/x86_64-linux-gnu"
    return ["env", f"LD_LIBRARY_PATH={libraries}", f"{PACKAGES}/{program}"]


def spawn(name, command, stdin=subprocess.DEVNULL):
    """Starts a program that has no stream socket for `Daemon` to wait for. Returns the process and its log."""
    path = SCRATCH / f"{name}.log"
    with open(path, "w") as log:
        return subprocess.Popen(command, stdin=stdin, stdout=log, stderr=log, text=True, start_new_session=True), path


class Host:
    """A network namespace with its own IP address. The name can have up to 15 characters."""

    numbers = itertools.count(101)

    def __init__(self, name):
        self.name, self.address = name, f"10.0.0.{next(self.numbers)}"
        run("ip", "-batch", "-", input=f"""netns add {name}
            link add name {name} type veth peer eth0 netns {name}
            link set dev {name} master switch up""")
        self.ip(f"address add {self.address}/24 dev eth0", "link set eth0 up", "link set lo up")

    def at(self, *command):
        return network.at(self.name, *command)

    def ip(self, *commands):
        run("ip", "-n", self.name, "-batch", "-", input="\n".join(commands))

    def nft(self, commands):
        return run(*self.at(*unpacked("usr/sbin/nft"), commands))
