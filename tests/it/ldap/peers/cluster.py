"""Two nodes with the LDAP front, set up as the manual says, and the people who log in through them."""

import base64
import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from host import AUTHORITY, BALANCER, NODES, ROOT, SCRATCH, Daemon, attempt, run, wait_until, write

RADIUS_SECRET = "a-secret-of-the-tests"


class Cluster:
    def __init__(self, watchword, directory):
        self.watchword, self.directory = watchword, directory
        self.configs = [self.configure(address) for address in NODES]
        self.cli("init")
        self.nodes = [self.start(0, "serve")]
        self.nodes.append(self.start(1, "join", f"{NODES[0]}:7400", "--token", self.json("token", "create")["token"]))
        self.cli("directory", "connect", directory.domain, "--name", "corp", "--server", directory.url,
                 "--ca-file", directory.authority, "--account", directory.lookup, input=directory.lookup_password)
        if directory.synchronised_unit:
            self.cli("sync", "add", "corp")
            self.cli("sync", "rule", "add", "corp", "--ou", directory.synchronised_unit, "--no-preview")
        # On one host, a connection comes from the address that it goes to.
        addresses = [f"--address={address}" for address in [BALANCER, *NODES]]
        self.cli("application", "add", "ldap", "wiki", *addresses, "--lookup-account", directory.lookup)
        self.cli("application", "add", "radius", "vpn", *addresses, "--first-factor", "corp",
                 "--secret-file", write("vpn.secret", RADIUS_SECRET))

    @staticmethod
    def configure(address):
        Path(address).mkdir()
        return write(f"{address}/watchword.toml", f"""data_dir = "data"
key.key_file = "data.key"
peers.listen = "{address}:7400"
radius = {{ listen = ["{address}:1812"], accounting = [] }}
metrics.listen = "{address}:7480"
https = {{ listen = "{address}:8443", certificate_file = "{SCRATCH}/server.pem", key_file = "{SCRATCH}/server.key" }}
ldap = {{ listen = ["{address}:389"], tls_listen = ["{address}:636"] }}
""")

    def start(self, number, *command):
        address = NODES[number]
        node = Daemon(f"node{number + 1}", [self.watchword, *command, "--config", self.configs[number]], (address, 7480))
        wait_until("the node is ready", lambda: attempt("curl", "-f", f"{address}:7480/health/ready").returncode == 0)
        return node

    def cli(self, *arguments, node=0, input=""):
        return run(self.watchword, *arguments, "--config", self.configs[node], input=input)

    def json(self, *arguments, node=0):
        return json.loads(self.cli(*arguments, "--format", "json", node=node))

    def settle(self):
        """Waits until the second node knows what the first has changed."""
        applied = self.json("status")["applied"]
        wait_until("the second node catches up", lambda: self.json("status", node=1)["applied"] >= applied)

    def edit_client(self, *options):
        self.cli("application", "edit", "wiki", *options)
        self.settle()

    def sample(self, node, name):
        lines = run("curl", "-f", f"{NODES[node]}:7480/metrics").splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name))


class PhoneProvider:
    """The provider of harness/provider/voice_service.js, which also plays the person at the phone."""

    URL = f"https://{NODES[0]}:8443"
    REPLY = f"{URL}/MultiFactorAuthMobile/v1/text"

    def __init__(self, cluster):
        env = os.environ | {"NODE_PATH": f"{ROOT}/target/peers/node/node_modules", "NODE_EXTRA_CA_CERTS": AUTHORITY}
        self.process = subprocess.Popen(["node", ROOT / "tests/it/harness/provider/voice_service.js"], env=env, text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        url = f"http://127.0.0.1:{self.process.stdout.readline().split()[-1]}/{{account}}"
        account = ["--account", "mfa", "--password-file", write("provider.secret", "secret"), "--sender", "+49302273"]
        cluster.cli("settings", "set", "app.url", self.URL)
        cluster.cli("provider", "add", "voice", "calls", "--url", f"{url}/Calls.json", *account)
        cluster.cli("provider", "add", "http", "texts", "--like", "twilio", "--url", f"{url}/Messages.json", *account)

    def will(self, behaviour):
        print(behaviour, file=self.process.stdin, flush=True)


class Person:
    """Somebody new, with a token. Each check has its own people, so that none meets another's burst or lock-out."""

    def __init__(self, cluster, name, surname="Müller", password=None, app=True):
        self.cluster, self.name = cluster, name
        self.password = password or f"Grüße-{os.urandom(4).hex()}-1"
        self.dn = cluster.directory.add_person(name, surname, self.password)
        if cluster.directory.synchronised_unit:
            cluster.cli("sync", "run", "corp")
        else:
            cluster.cli("user", "import", "-", input=f"username\n{name}\n")
        key = base64.b32encode(os.urandom(20)).decode()
        cluster.cli("method", "add", name, "hotp", "--key", key)
        self.passcodes = run("oathtool", "--hotp", "--base32", "--window=200", key).split()
        self.wrong_passcode = next(code for code in (f"{n:06}" for n in range(999)) if code not in self.passcodes)
        if app:
            cluster.cli("settings", "set", "invitation.needs_password", "0")
            code = cluster.json("method", "invite", name)["code"]
            self.phone("activate", code, "--server", f"https://{NODES[0]}:8443", "--ca-file", AUTHORITY)
        cluster.settle()

    def with_passcode(self):
        return f"{self.password},{self.passcodes.pop(0)}"

    def phone(self, *arguments):
        return run(self.cluster.watchword, "phone", *arguments, "--file", f"{self.name}.phone")

    def questions(self, wait="0s"):
        return json.loads(self.phone("logins", "--wait", wait, "--format", "json"))

    def answers(self, answer, log_in):
        """Returns the result of `log_in`, which must wait until the phone has given this answer."""
        with ThreadPoolExecutor() as pool:
            login = pool.submit(log_in)
            wait_until("the phone rings", lambda: login.done() or self.questions("1s"))
            assert not login.done(), f"{self.name} was not asked: {login.result()}"
            self.phone(answer)
            return login.result()

    def attempts(self):
        return self.cluster.json("sign-ins", "--user", self.name, "--limit", "100")
