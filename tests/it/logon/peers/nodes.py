"""Three nodes at the addresses that the manual uses, a provider of SMS, and the people who log in."""

import base64
import json
import os
import queue
import re
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qs

from host import AUTHORITY, DEADLINE, NODES, ROOT, SCRATCH, Daemon, attempt, run, wait_until, write

ADDRESSES = [*NODES, "10.0.0.13"]
SMS_URL = "http://127.0.0.1:8025/"


def block(page, heading, language):
    """The first block of code in a section of the manual."""
    section = (ROOT / "docs" / page).read_text().split(f"\n## {heading}\n")[1]
    return section.split(f"```{language}\n")[1].split("```")[0]


class Sms(BaseHTTPRequestHandler):
    sent = queue.Queue()

    def do_POST(self):
        self.sent.put(parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())["text"][0])
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass

    @classmethod
    def passcode(cls):
        return re.search(r"\d{6,}", cls.sent.get(timeout=DEADLINE))[0]


class Nodes:
    def __init__(self, watchword):
        run("ip", "address", "add", ADDRESSES[2], "dev", "lo")
        # The manual's commands go to the second node, which the checks stop last.
        self.configs = [self.configure(address) for address in ADDRESSES]
        Path("bin").mkdir()
        Path("bin/watchword").symlink_to(watchword)
        os.environ.update(PATH=f"{SCRATCH}/bin:{os.environ['PATH']}:/usr/sbin", WATCHWORD_CONFIG=self.configs[1])
        self.cli("init", "--config", self.configs[0])
        self.running = [self.start(0, "serve")]
        for number in 1, 2:
            token = self.json("token", "create", "--config", self.configs[0])["token"]
            self.running.append(self.start(number, "join", f"{ADDRESSES[0]}:7400", "--token", token))
        wait_until("all nodes vote", lambda: len(self.json("status")["voters"]) == 3)
        threading.Thread(target=HTTPServer(("127.0.0.1", 8025), Sms).serve_forever, daemon=True).start()
        self.cli("provider", "add", "http", "sms", "--url", SMS_URL, "--form", "to={to}&text={text}")
        self.cli("settings", "set", "notify.changes_by_others", "0")

    @staticmethod
    def configure(address):
        Path(address).mkdir()
        return write(f"{address}/watchword.toml", f"""data_dir = "data"
key.key_file = "data.key"
peers.listen = "{address}:7400"
radius = {{ listen = ["{address}:1812"], accounting = [] }}
metrics.listen = "{address}:7480"

[https]
listen = "{address}:8443"
certificate_file = "{SCRATCH}/server.pem"
key_file = "{SCRATCH}/server.key"
proxies = ["127.0.0.1"]
""")

    def start(self, number, *command):
        address = ADDRESSES[number]
        node = Daemon(f"node{number + 1}", ["watchword", *command, "--config", self.configs[number]], (address, 7480))
        self.wait_for_health(number, is_ready=True)
        print(f"node {number + 1} is ready")
        return node

    def wait_for_health(self, number, is_ready):
        url = f"{ADDRESSES[number]}:7480/health/ready"
        wait_until("the node's health changes", lambda: (attempt("curl", "-f", url).returncode == 0) == is_ready)

    def kill(self, number):
        self.running[number].process.kill()
        self.running[number].process.wait()

    def cli(self, *arguments, input=""):
        return run("watchword", *arguments, input=input)

    def json(self, *arguments):
        return json.loads(self.cli(*arguments, "--format", "json"))


class Person:
    """A new user with these `methods`: token, app or sms."""

    def __init__(self, nodes, name, *methods):
        self.name, self.methods, self.key = name, methods, os.urandom(20)
        key = base64.b32encode(self.key).decode()
        self.passcodes = run("oathtool", "--hotp", "--base32", "--window=50", key).split()
        self.wrong_passcode = next(code for code in (f"{n:06}" for n in range(99)) if code not in self.passcodes)
        nodes.cli("user", "import", "-", input=f"username\n{name}\n")
        if "token" in methods:
            nodes.cli("method", "add", name, "hotp", "--key", key)
        if "sms" in methods:
            nodes.cli("method", "add", name, "phone", "--number", "+493022730000", "--by", "text")
        if "app" in methods:
            nodes.cli("settings", "set", "invitation.needs_password", "0")
            code = nodes.json("method", "invite", name)["code"]
            self.phone("activate", code, "--server", f"https://{ADDRESSES[1]}:8443", "--ca-file", AUTHORITY)

    def phone(self, *arguments):
        return run("watchword", "phone", *arguments, "--file", f"{self.name}.phone")

    def approve(self, shown):
        """Approves with the number in the text that the login shows."""
        self.phone("approve", "--number", re.search(r"with (\d\d)", shown)[1])

    def is_asked(self):
        return bool(json.loads(self.phone("logins", "--wait", "0s", "--format", "json")))
