"""Samba's Active Directory on the nodes' network, and a gateway whose user has a password there."""

import subprocess

from clients import Gateway
from host import ROOT, SCRATCH, Daemon, run, write
from network import HOSTS, cli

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


def wrong_passwords(user):
    """How many the domain has counted."""
    found = run("ldapsearch", "-x", "-LLL", "-H", f"ldaps://{CONTROLLER}", "-b", "DC=lab,DC=test", "-D", "Administrator@lab.test",
                "-w", "The-Passw0rd-of-Administrator", f"(sAMAccountName={user})", "badPwdCount", env={"LDAPTLS_REQCERT": "never"})
    return int(found.split("badPwdCount: ")[1].split()[0])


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
