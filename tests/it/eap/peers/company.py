"""Three nodes behind the balancer, set up for EAP, and the places where passwords are kept."""

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import directories
import nodes
from balancer import SECRET, Balancer
from host import AUTHORITY, BALANCER, SCRATCH, attempt, run, wait_until, write
from supplicant import METHODS, NAME


class Company:
    def __init__(self, watchword, directory):
        self.nodes, self.balancer = nodes.Nodes(watchword), Balancer()
        print("the nodes run")
        self.upload_certificate()
        self.directory = directory(self.nodes)
        self.nodes.cli("application", "add", "radius", "gateway", "--address", BALANCER, "--secret-file", write("secret", SECRET),
                       "--first-factor", self.directory.name, "--timeout", "60s", "--eap", ",".join(METHODS))
        print(f"passwords are checked by {self.directory.title}")

    def upload_certificate(self):
        """RSA and an intermediate certificate, as companies have them: the chain needs several fragments."""
        new = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes"]
        run(*new, "-subj", "/CN=Issuing CA", "-keyout", "issuing.key", "-out", "issuing.pem", "-CA", AUTHORITY, "-CAkey", "ca.key")
        run(*new, "-subj", f"/CN={NAME}", "-keyout", "eap.key", "-out", "eap.pem", "-CA", "issuing.pem", "-CAkey", "issuing.key",
            "-addext", f"subjectAltName=DNS:{NAME}", "-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=serverAuth")
        chain = write("chain.pem", Path("eap.pem").read_text() + Path("issuing.pem").read_text())
        self.nodes.cli("settings", "set", "app.url", f"https://{NAME}")
        self.nodes.cli("certificate", "upload", chain, "--key-file", "eap.key")

    def edit_client(self, *options):
        self.nodes.cli("application", "edit", "gateway", *options)
        self.settle()

    def settle(self):
        """Waits until all nodes know what one has changed."""
        applied = self.nodes.json("status")["applied"]
        for config in self.nodes.configs:
            wait_until("a node catches up", lambda: self.nodes.json("status", "--config", config)["applied"] >= applied)


class Person(nodes.Person):
    """Somebody new, with a password in the company's directory."""

    def __init__(self, company, name, *methods):
        super().__init__(company.nodes, name, *methods)
        self.nodes, self.password = company.nodes, f"Grüße-{os.urandom(4).hex()}-x"
        company.directory.add(name, self.password)
        company.settle()

    def with_passcode(self):
        return f"{self.password},{self.passcodes.pop(0)}"

    def answers(self, answer, log_in):
        """Returns the result of `log_in`, which must wait until the app has given this answer."""
        with ThreadPoolExecutor() as pool:
            login = pool.submit(log_in)
            wait_until("the app asks", lambda: login.done() or self.is_asked())
            assert not login.done(), f"{self.name} was not asked: {self.reasons()}\n{login.result()}"
            self.phone(answer)
            return login.result()

    def reasons(self):
        return [one["reason"] for one in self.nodes.json("sign-ins", "--user", self.name, "--limit", "1000")]

    def assert_last_reason(self, reason):
        # The node that lists the attempts may learn of one a moment after the gateway.
        try:
            wait_until(reason, lambda: self.reasons()[-1:] == [reason])
        except AssertionError as error:
            raise AssertionError(self.reasons()) from error

    def failures(self):
        user = self.nodes.json("user", "show", self.name)
        return user["password_failures"] + user["passcode_failures"]


class Local:
    name, title, checks_mschapv2 = "local", "the nodes", True

    def __init__(self, nodes):
        self.nodes = nodes

    def add(self, name, password):
        self.nodes.cli("user", "edit", name, "--password", "--mschap", "yes", input=f"{password}\n")


class Ldap:
    name, title, checks_mschapv2 = "ldap", "OpenLDAP", False

    def __init__(self, nodes, server=directories.OpenLdap):
        self.server = server()
        nodes.cli("directory", "connect", self.server.domain, "--name", "ldap", "--server", self.server.url,
                  "--ca-file", self.server.authority, "--account", self.server.lookup, input=self.server.lookup_password)

    def add(self, name, password):
        self.server.add_person(name, "Müller", password)


class Domain(Ldap):
    """The nodes ask the controller's own winbind. tests/it/directory has a host that is a member."""

    name, title, checks_mschapv2 = "winbind", "Samba's Active Directory, through winbind", True

    def __init__(self, nodes):
        settings = "server services = s3fs, rpc, ldap, cldap, kdc, winbindd, dns\nntlm auth = mschapv2-and-ntlmv2-only\n"
        super().__init__(nodes, lambda: directories.ActiveDirectory(settings))
        wait_until("winbind answers", lambda: attempt("wbinfo", "--ping-dc").returncode == 0)
        helper = write("ntlm_auth", f'#!/bin/sh\nexec /usr/bin/ntlm_auth --configfile={SCRATCH}/domain/smb.conf "$@"\n')
        os.chmod(helper, 0o755)
        nodes.cli("directory", "add", "winbind", self.name, "--domain", "LAB", "--ntlm-auth", helper, "--timeout", "20s")
