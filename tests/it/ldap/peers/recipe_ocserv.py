"""ocserv with the recipe of docs/applications/radius.md, and users who answer its prompts in OpenConnect."""

import re
import socket
import subprocess
import time
from pathlib import Path

import sign_ins
from host import (
    AUTHORITY,
    DEADLINE,
    NODES,
    SCRATCH,
    Daemon,
    attempt,
    run,
    wait_until,
    write,
)
from installation import PEERS, install
from recipes import block

from cluster import RADIUS_SECRET

PAGE = "applications/radius.md"
CLIENT = ["openconnect", "--authenticate", "--cafile", AUTHORITY, "127.0.0.1", "--user"]
# The recipe's third node, which this cluster does not have.
SILENT_NODE = "10.0.0.13"


def users_sign_in_to_the_vpn(cluster, _directory):
    # The cluster has written vpn.secret. On one host, a datagram comes from the address that it goes to.
    run("sh", "-ec", block("ocserv", "sh", PAGE).replace("192.0.2.10", " --address ".join(NODES)))
    install("gateways")
    run("cp", "-a", PEERS / "gateways/etc/radcli", "/etc")
    radcli = block("ocserv", "radcli", PAGE)
    ocserv = start(radcli)
    tom, pia = sign_ins.new_users(cluster)
    sign_ins.give_local_passwords(cluster, tom, pia)

    passcode = tom.passcodes.pop(0)
    assert log_in(tom, passcode), tom.attempts()
    assert not log_in(tom)
    sign_ins.assert_denied(tom, "passcode used already", lambda: log_in(tom, passcode))
    print("  ocserv: a passcode is allowed; the password alone and the used passcode are denied")
    slow_push_delays_no_other_user(pia, tom)

    ocserv.stop()
    run("ip", "address", "add", SILENT_NODE, "dev", "lo")
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind((SILENT_NODE, 1812))
        start(radcli.replace(",".join([*NODES, SILENT_NODE]), ",".join([SILENT_NODE, *NODES])))
        assert log_in(tom, tom.passcodes.pop(0)), tom.attempts()
        assert silent.recv(4096, socket.MSG_DONTWAIT)
    print("  ocserv: a sign-in fails over when the first node does not respond")


def slow_push_delays_no_other_user(slow, other):
    screen = Path("openconnect.log")
    with screen.open("w") as log:
        client = subprocess.Popen([*CLIENT, slow.name], stdin=subprocess.PIPE, stdout=log, stderr=log, text=True,
                                  start_new_session=True)
    print(slow.password, file=client.stdin, flush=True)
    wait_until("OpenConnect shows the number", lambda: "then press Enter" in screen.read_text())
    approval = time.monotonic() + sign_ins.SLOW_APPROVAL
    assert log_in(other, other.passcodes.pop(0)), other.attempts()
    time.sleep(max(0, approval - time.monotonic()))
    slow.phone("approve", "--number", re.search(r"app with (\d+)", screen.read_text())[1])
    client.communicate("\n", DEADLINE)
    assert "COOKIE=" in screen.read_text(), slow.attempts()
    print(f"  ocserv: a push approved after {sign_ins.SLOW_APPROVAL} s is allowed, and another user signs in meanwhile")


def start(radcli):
    write("/etc/radcli/radiusclient.conf", radcli)
    write("/etc/radcli/servers", block("ocserv", "radcli-servers", PAGE).replace("SECRET", RADIUS_SECRET))
    # With several authentication processes, only some users would notice that one of them is blocked.
    config = write("ocserv.conf", block("ocserv", "ocserv", PAGE) + f"""sec-mod-scale = 1
listen-host = 127.0.0.1
tcp-port = 443
run-as-user = nobody
run-as-group = nogroup
socket-file = /run/ocserv-socket
server-cert = {SCRATCH}/server.pem
server-key = {SCRATCH}/server.key
device = vpns
ipv4-network = 10.2.0.0/24
""")
    return Daemon("ocserv", ["ocserv", "-f", "-d", "1", "-c", config], ("127.0.0.1", 443))


def log_in(person, *answers):
    """Enters the password and the answers. The client gives up at any further prompt."""
    done = attempt(*CLIENT, person.name, input="".join(f"{line}\n" for line in (person.password, *answers)))
    assert "Enter your passcode" in done.stderr, done
    return "COOKIE=" in done.stdout
