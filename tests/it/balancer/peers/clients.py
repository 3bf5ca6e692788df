"""Clients of each protocol. Each has a user of its own, and asks the balanced address."""

import base64
import contextlib
import hashlib
import json
import os
import re
import socket
import ssl
import threading
import time

from host import AUTHORITY, BALANCER, DEADLINE, attempt, run, wait_until, write
from network import HERE, at, cli, shown

NAME = "mfa.example.org"
PASSWORD = "correct horse"


class Client:
    """`log_in` makes one login, and fails unless it is accepted."""

    def __init__(self, name, user=None):
        self.name, self.user, self.logins, self.failure = name, user or f"{name}-user", 0, None
        key = base64.b32encode(os.urandom(20)).decode()
        cli("user", "import", "-", input=f"username,password,hotp_key\n{self.user},{PASSWORD},{key}\n")
        self.passcodes = run("oathtool", "--hotp", "--base32", "--window=9999", key).split()

    def both_factors(self):
        return f"{PASSWORD},{self.passcodes.pop(0)}"

    def recorded(self):
        """The client and the address of each attempt of its user."""
        return {(one["client"], one["remote"]) for one in shown("sign-ins", "--user", self.user, "--limit", "1000")}

    def recorded_gateways(self):
        """The gateway's address in each attempt of its user that has one."""
        attempts = shown("sign-ins", "--user", self.user, "--limit", "1000")
        return {one["gateway"]["address"] for one in attempts if "gateway" in one}


class Gateway(Client):
    """FreeRADIUS's radclient on a host of its own. vpn signs and needs a passcode; wifi does neither."""

    def __init__(self, name, user=None):
        super().__init__(name, user)
        self.secret = f"the-secret-of-{name}"
        write(f"{name}.secret", self.secret)

    def send(self, kind, port, attributes, tries=5):
        command = at(self.name, "radclient", "-r", tries, "-t", 2, f"{BALANCER}:{port}", kind, self.secret)
        done = attempt(*command, input=attributes)
        return done.stdout + done.stderr

    def ask(self, typed, tries=5):
        signature = ",Message-Authenticator=0x00" if self.name == "vpn" else ""
        return self.send("auth", 1812, f'User-Name={self.user},User-Password="{typed}"{signature}', tries)

    def log_in(self):
        said = self.ask(self.both_factors() if self.name == "vpn" else PASSWORD)
        assert "Received Access-Accept" in said, said


class Radsec(Client):
    def __init__(self):
        super().__init__("radsec")
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=gateway",
            "-addext", "basicConstraints=CA:FALSE", "-keyout", "gateway.key", "-out", "gateway.pem")
        digest = run("openssl", "x509", "-in", "gateway.pem", "-noout", "-fingerprint", "-sha256").split("=")[1].strip()
        cli("application", "add", "radsec", self.name, "--fingerprint", digest, "--first-factor", "none")
        self.tls = ssl.create_default_context(cafile=AUTHORITY)
        self.tls.load_cert_chain("gateway.pem", "gateway.key")

    def log_in(self):
        authenticator, passcode = os.urandom(16), self.passcodes.pop(0).encode().ljust(16, b"\0")
        hidden = bytes(a ^ b for a, b in zip(passcode, hashlib.md5(b"radsec" + authenticator).digest()))
        attributes = b"".join(bytes([kind, len(value) + 2]) + value for kind, value in [(1, self.user.encode()), (2, hidden)])
        with self.tls.wrap_socket(socket.create_connection((BALANCER, 2083), DEADLINE), server_hostname=NAME) as stream:
            stream.sendall(bytes([1, 0, 0, 20 + len(attributes)]) + authenticator + attributes)
            reply = stream.recv(4096)
            with contextlib.suppress(OSError):
                stream.unwrap()
        assert reply[:1] == b"\2", reply


class Ldap(Client):
    def __init__(self, address=HERE):
        super().__init__("ldap")
        cli("application", "add", "ldap", self.name, "--address", address)

    def log_in(self):
        run("ldapwhoami", "-x", "-H", f"ldaps://{NAME}", "-D", f"uid={self.user},ou=people,dc=watchword", "-w", self.both_factors())


class Https(Client):
    """Windows logon, whose key counts only from its client's addresses."""

    def __init__(self, address=HERE):
        super().__init__("https")
        cli("application", "add", "privacyidea", self.name, "--address", address)
        self.key = re.search(r"wwk_\S+", cli("key", "add", self.name))[0]

    def log_in(self):
        said = run("curl", "--cacert", AUTHORITY, "--data", f"user={self.user}&pass={self.passcodes.pop(0)}",
                   f"https://{NAME}/privacyidea/{self.key}/validate/check")
        assert json.loads(said)["result"].get("value") is True, said


class Load:
    """Each of `clients` logs in again and again, until the block ends. No login may fail."""

    def __init__(self, clients):
        self.clients, self.is_over = clients, False
        self.threads = [threading.Thread(target=self.repeat, args=[client], daemon=True) for client in clients]

    def repeat(self, client):
        try:
            while not self.is_over:
                client.log_in()
                client.logins += 1
                time.sleep(0.2)
        except Exception as failure:
            client.failure = failure

    def check(self):
        for client in self.clients:
            if client.failure:
                raise AssertionError(f"a login at {client.name} has failed") from client.failure

    def goes_on(self):
        """Waits until each client has logged in three more times."""
        for client, before in [(client, client.logins) for client in self.clients]:
            wait_until(f"{client.name} logs in", lambda: self.check() or client.logins >= before + 3)

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.goes_on()
        return self

    def __exit__(self, failure, *_):
        self.is_over = True
        if not failure:
            for thread in self.threads:
                thread.join()
            self.check()
            print("no login has failed:", ", ".join(f"{client.logins} at {client.name}" for client in self.clients))
