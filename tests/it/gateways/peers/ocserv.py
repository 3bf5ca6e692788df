"""ocserv with RADIUS authentication, and users who answer its challenges in openconnect."""

import subprocess
from pathlib import Path

from host import AUTHORITY, DEADLINE, SCRATCH, Daemon, wait_until, write
from hosts import PACKAGES, SECRET, Host, spawn, unpacked
from nodes import Person
from supplicant import NAME
from three_nodes import ADDRESSES, PASSWORD


class Ocserv(Host):
    def __init__(self, cluster):
        super().__init__("ocserv")
        radcli = write("radiusclient.conf", f"""authserver {ADDRESSES[0]}
acctserver {ADDRESSES[0]}
servers {write("radcli-servers", f"{ADDRESSES[0]} {SECRET}")}
dictionary {PACKAGES}/etc/radcli/dictionary
default_realm
radius_timeout 10
radius_retries 3
bindaddr *
""")
        # Its workers run as nobody, and must reach its socket.
        Path("/run/ocserv").mkdir()
        Path("/run/ocserv").chmod(0o755)
        config = write("ocserv.conf", f"""auth = "radius[config={radcli}]"
tcp-port = 443
run-as-user = nobody
run-as-group = nogroup
socket-file = /run/ocserv/socket
server-cert = {SCRATCH}/server.pem
server-key = {SCRATCH}/server.key
max-ban-score = 0
device = vpns
ipv4-network = 10.2.0.0/24
""")
        Daemon("ocserv", self.at(*unpacked("usr/sbin/ocserv"), "-f", "-d", 1, "-c", config), (self.address, 443))
        cluster.add_application(self, "--timeout", "30s", "--number-matching", "yes")

    def sign_in(self, name, prompt, answer):
        """Enters the password, waits for `prompt`, and enters what `answer` returns for the text on the screen."""
        command = [*unpacked("usr/sbin/openconnect"), "--authenticate", "--cafile", AUTHORITY, "--user", name,
                   "--resolve", f"{NAME}:{self.address}", NAME]
        client, log = spawn("openconnect", command, stdin=subprocess.PIPE)
        print(PASSWORD, file=client.stdin, flush=True)
        wait_until(f"openconnect shows: {prompt}", lambda: prompt in log.read_text())
        client.communicate(f"{answer(log.read_text())}\n", DEADLINE)
        return client.returncode == 0 and "COOKIE=" in log.read_text()


def count_accepted(what, total, sign_in):
    accepted = 0
    for number in range(1, total + 1):
        accepted += sign_in()
        if number % 5 == 0:
            print(f"{what}: {accepted} of {number} accepted")
    assert accepted == total, f"{total - accepted} of {total} sign-ins failed"


def passcodes_are_accepted_at_the_prompt(cluster):
    """ocserv cuts the State attribute at its first zero byte."""
    gateway = Ocserv(cluster)
    (user,) = cluster.add_users(["paula"], has_password=True)
    cluster.settle()
    count_accepted("passcodes", 50, lambda: gateway.sign_in(user.name, "Enter your passcode", lambda _: user.passcode()))


def number_matching_accepts_an_empty_answer(cluster):
    """ocserv sends the empty answer as an unsigned request with a User-Password of length zero."""
    gateway, user = Ocserv(cluster), Person(cluster, "nora", "app")
    cluster.cli("user", "edit", user.name, "--password", input=f"{PASSWORD}\n")
    cluster.settle()

    def approve(screen):
        user.approve(screen[screen.index("Approve in your app"):])
        return ""

    def decline(_):
        user.phone("decline")
        return ""

    count_accepted("number matching", 5, lambda: gateway.sign_in(user.name, "then press Enter", approve))
    assert not gateway.sign_in(user.name, "then press Enter", decline), "an empty answer was accepted after a denial"
    print("number matching: an empty answer is rejected after a denial in the app")
