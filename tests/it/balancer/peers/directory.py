"""Samba's Active Directory on the nodes' network, and a gateway whose user has a password there."""

import base64
import json
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

from clients import Gateway
from host import ROOT, SCRATCH, Daemon, run, wait_until, write
from network import HERE, HOSTS, NODE_NAMES, cli, shown

CONTROLLER = "10.0.0.2"
# No host has it, so the switch loses what is sent there. The sender gets no error.
NOWHERE = "02:00:00:00:00:99"


def start_directory():
    """Starts a domain controller, and adds it as the directory corp, with the default time-out."""
    script = ROOT / "tests/it/harness/domain/run"
    # No deadline: the first test provisions the domain.
    copied = subprocess.run([script, "copy", "lab", "domain"], check=True, stdout=subprocess.PIPE, text=True)
    run("ip", "address", "add", f"{CONTROLLER}/24", "dev", "switch")
    with open("domain/smb.conf", "a") as settings:
        settings.write(f"interfaces = {CONTROLLER}/24\n")
    Daemon("samba", [script, "serve", SCRATCH / "domain"], (CONTROLLER, 636))
    cli("directory", "add", "ldap", "corp", "--server", f"ldaps://{CONTROLLER}", "--fingerprint", copied.stdout.split()[-1],
        "--base", "DC=lab,DC=test", "--filter", "(sAMAccountName={user})", "--account", "reader@lab.test",
        "--account-password-file", write("reader.secret", "The-Passw0rd-of-reader"))


def as_administrator(tool, *arguments, input=""):
    return run(tool, "-x", "-H", f"ldaps://{CONTROLLER}", "-D", "Administrator@lab.test", "-w", "The-Passw0rd-of-Administrator",
               *arguments, input=input, env={"LDAPTLS_REQCERT": "never"})


def attribute_of(user, name):
    found = as_administrator("ldapsearch", "-LLL", "-o", "ldif-wrap=no", "-b", "DC=lab,DC=test", f"(sAMAccountName={user})", name)
    return found.split(f"{name}: ")[1].splitlines()[0]


def replace_attribute(user, name, value):
    change = f"changetype: modify\nreplace: {name}\n{name}:: {base64.b64encode(value).decode()}\n"
    as_administrator("ldapmodify", input=f"dn: {attribute_of(user, 'distinguishedName')}\n{change}")


def wrong_passwords(user):
    """How many the domain has counted."""
    return int(attribute_of(user, "badPwdCount"))


def drop_packets(node, to=None):
    """Loses all that the node sends to the host `to`, or else to the controller."""
    address = HOSTS[to] if to else CONTROLLER
    run("ip", "-n", node, "neighbour", "replace", address, "lladdr", NOWHERE, "dev", "eth0", "nud", "permanent")


def pass_packets(node):
    run("ip", "-n", node, "neighbour", "flush", "dev", "eth0", "nud", "permanent")


class DomainGateway(Gateway):
    """The gateway vpn, at which alice types her domain password and a passcode."""

    def __init__(self):
        super().__init__("vpn", user="alice")
        cli("application", "add", "radius", "vpn", "--address", HOSTS["vpn"], "--secret-file", "vpn.secret", "--first-factor", "corp")

    def both_factors(self):
        return f"The-Passw0rd-of-alice,{self.passcodes.pop(0)}"


class Employee(Gateway):
    """Another user of the domain at the gateway vpn, with a token."""

    def __init__(self, user):
        super().__init__("vpn", user=user)
        self.password = f"The-Passw0rd-of-{user}"

    def both_factors(self):
        return f"{self.password},{self.passcodes.pop(0)}"


def start_pager():
    """Adds a webhook for alerts, and returns the list of what it receives."""
    received = []

    class Pager(BaseHTTPRequestHandler):
        def do_POST(self):
            received.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass

    server = HTTPServer((HERE, 0), Pager)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    cli("provider", "add", "webhook", "pager", "--url-file", write("pager.secret", f"http://{HERE}:{server.server_port}/"))
    return received


def ready_users():
    return {user["username"] for user in shown("directory", "outage", "users", "corp", "--status", "ready")}


def emergency():
    return shown("directory", "outage", "show", "corp").get("emergency", {})


def follow_outage_plan(alice):
    """All nodes lose the directory, which has a plan. They reach it at first."""
    bob, carol, dave, erin, frank = map(Employee, ["bob", "carol", "dave", "erin", "frank"])
    planned = {"alice", "bob", "carol", "dave", "frank"}
    cli("group", "add", "on-call")
    for name in planned:
        cli("group", "add-member", "on-call", name)
    pages = start_pager()
    cli("directory", "outage", "set", "corp", "--group", "on-call", "--application", "vpn", "--start", "automatic")
    for user in alice, bob, carol, dave, erin, frank:
        user.log_in()
    wait_until("the hashes are stored", lambda: ready_users() == planned)
    print("drill:", cli("directory", "outage", "drill", "corp", "alice", input=alice.both_factors() + "\n").splitlines()[-1])

    replace_attribute("bob", "userAccountControl", b"514")
    assert "Received Access-Reject" in bob.ask(bob.both_factors())
    cli("user", "disable", "frank")
    old_password, carol.password = carol.password, "The-new-Passw0rd-of-hers"
    replace_attribute("carol", "unicodePwd", f'"{carol.password}"'.encode("utf-16-le"))
    carol.log_in()
    cli("user", "exempt", "dave", "--application", "vpn", "--until", "2h", "--reason", "lost token")
    assert "Received Access-Accept" in dave.ask(dave.password)
    # Hashes are made in the order of the sign-ins, so erin's shows that carol's is done.
    cli("group", "add-member", "on-call", "erin")
    erin.log_in()
    wait_until("the new hashes are stored", lambda: "erin" in ready_users())
    cli("group", "remove-member", "on-call", "erin")
    assert ready_users() == {"alice", "carol", "dave"}, ready_users()
    print("ready before the outage:", *sorted(ready_users()))

    for name in NODE_NAMES:
        drop_packets(name)
    wait_until("the emergency starts", emergency)
    first = shown("sign-ins", "--limit", "1")[-1]["number"]
    for who, user, typed, gets_in in [
        ("planned, with password and passcode", alice, alice.both_factors(), True),
        ("not in the plan", erin, erin.both_factors(), False),
        ("disabled in the directory", bob, bob.both_factors(), False),
        ("disabled in Watchword", frank, frank.both_factors(), False),
        ("with the old password", carol, f"{old_password},{carol.passcodes.pop(0)}", False),
        ("with the new password", carol, carol.both_factors(), True),
        ("exempt, without a second factor", dave, dave.password, False),
        ("exempt, with a passcode", dave, dave.both_factors(), True),
    ]:
        said = user.ask(typed, tries=2)
        answer = said.split("Received ")[1].split()[0] if "Received " in said else "no answer"
        assert (answer == "Access-Accept") == gets_in, (who, said)
        print(f"{user.user}, {who}: {answer}")
    later = [one for one in shown("sign-ins", "--limit", "100") if one["number"] > first]
    allowed = sorted(one["username"] for one in later if one["accepted"])
    assert allowed == ["alice", "carol", "dave"], later

    def emergency_pages():
        return [page for page in pages if "directory_emergency" in json.dumps(page)]

    wait_until("somebody is paged", emergency_pages)
    print("paged:", emergency_pages()[0]["text"])

    for name in NODE_NAMES:
        pass_packets(name)
    wait_until("the emergency ends", lambda: emergency().get("end_cause") == "returned")
    erin.log_in()
    print("the directory is back: the emergency has ended, and erin signs in")
