"""Three nodes, each on its own host, with their applications and users."""

import base64
import json
import os

import network
from host import run, wait_until, write
from hosts import SECRET
from supplicant import NAME

ADDRESSES = [network.HOSTS[name] for name in network.NODE_NAMES]
PASSWORD = "correct-horse-battery"


class User:
    """A user with an HOTP token."""

    def __init__(self, name):
        self.name, self.key, self.counter = name, base64.b32encode(os.urandom(20)).decode(), -1

    def passcode(self):
        self.counter += 1
        return run("oathtool", "--hotp", "--base32", f"--counter={self.counter}", self.key).strip()


class Cluster(network.Nodes):
    """Commands go to the second node, which no test silences or kills."""

    def __init__(self):
        super().__init__(proxy_protocol=False)
        self.cli("settings", "set", "notify.changes_by_others", "0")
        self.cli("settings", "set", "app.url", f"https://{NAME}")
        self.cli("certificate", "upload", "server.pem", "--key-file", "server.key")

    def cli(self, *arguments, input=""):
        return network.cli(*arguments, node="node2", input=input)

    def json(self, *arguments):
        return json.loads(self.cli(*arguments, "--format", "json"))

    def add_application(self, host, *options):
        self.cli("application", "add", "radius", host.name, "--address", host.address,
                 "--secret-file", write("secret", SECRET), *options)

    def add_users(self, names, has_password):
        users = [User(name) for name in names]
        password = f"{PASSWORD},yes" if has_password else ","
        rows = "".join(f"{user.name},{user.key},{password}\n" for user in users)
        self.cli("user", "import", "-", input=f"username,hotp_key,password,mschap\n{rows}")
        return users

    def settle(self):
        """Waits until all nodes have applied the changes made so far."""
        applied = self.json("status")["applied"]
        wait_until("the nodes catch up",
                   lambda: all(network.shown("status", node=name)["applied"] >= applied for name in network.NODE_NAMES))
