"""Three nodes behind HAProxy, a directory with its users, and an application at each front."""

import base64
import hmac
import json
import os
import re
import time
from pathlib import Path

import entra
from directories import OpenLdap
from host import AUTHORITY, BALANCER, SCRATCH, Daemon, attempt, run, wait_until, write
from ldap3 import MODIFY_ADD

NODES = {"node1": "10.0.0.11", "node2": "10.0.0.12", "node3": "10.0.0.13"}
URL = "https://mfa.example.org"
# A site behind nginx, and the address at which the applications for OpenID Connect and SAML would get their users back.
SITE, CALLBACK = "https://127.0.0.1:9443", "https://app.example.org/callback"
RADSEC_PROXY = "127.0.0.1:11812"
PASSWORD, SECRET = "correct horse", "the-secret-of-the-gateway"
# Each kind of request takes a free user. The crowd signs in at a fixed rate, with passcodes alone.
TOKEN_USERS, PHONE_USERS, CROWD = 120, 30, 5000


class User:
    def __init__(self, name):
        self.name, self.key, self.counter = name, os.urandom(20), 0
        self.dn, self.upn = f"uid={name},ou=people,{OpenLdap.base}", f"{name}@example.org"

    def passcode(self):
        """RFC 4226, section 5.3."""
        digest = hmac.digest(self.key, self.counter.to_bytes(8), "sha1")
        self.counter += 1
        return f"{(int.from_bytes(digest[digest[-1] & 15:][:4]) & 0x7fffffff) % 10**6:06}"

    def phone(self, *arguments):
        return run("watchword", "phone", *arguments, "--file", f"{self.name}.phone")


class Company:
    def __init__(self, watchword, disk):
        """`disk` is a folder for the nodes' data. The scratch folder is in memory, where a sync costs nothing."""
        self.disk = disk
        Path("bin").mkdir()
        Path("bin/watchword").symlink_to(watchword)
        os.environ.update(PATH=f"{SCRATCH}/bin:{os.environ['PATH']}:/usr/sbin", REQUESTS_CA_BUNDLE=AUTHORITY)
        run("ip", "address", "add", NODES["node3"], "dev", "lo")
        self.running = {}
        self.start_nodes()
        self.start_proxies()
        self.add_users()
        self.add_applications()
        self.cli("backup-schedule", "set", "--hours", "1", "--keep", "2", "--passphrase-file", write("passphrase", SECRET))
        print("the company is set up")

    def cli(self, *arguments, node="node1", input=""):
        return run("watchword", *arguments, "--config", f"{node}/watchword.toml", input=input)

    def shown(self, *arguments, node="node1"):
        return json.loads(self.cli(*arguments, "--format", "json", node=node))

    def start_nodes(self):
        certificate = f'certificate_file = "{SCRATCH}/server.pem", key_file = "{SCRATCH}/server.key"'
        for node, address in NODES.items():
            Path(node).mkdir()
            write(f"{node}/watchword.toml", f"""data_dir = "{self.disk}/{node}"
key.key_file = "data.key"
peers.listen = "{address}:7400"
radius = {{ listen = ["{address}:1812"], accounting = ["{address}:1813"] }}
metrics.listen = "{address}:7480"
https = {{ listen = "{address}:8443", {certificate} }}
radsec = {{ listen = ["{address}:2083"], {certificate} }}
""")
        self.cli("init")
        self.start("node1", "serve")
        for node in ["node2", "node3"]:
            self.start(node, "join", f"{NODES['node1']}:7400", "--token", self.shown("token", "create")["token"])
        wait_until("all nodes vote", lambda: len(self.shown("status")["voters"]) == 3)
        self.cli("settings", "set", "app.url", URL)
        self.cli("certificate", "upload", "server.pem", "--key-file", "server.key")
        self.cli("settings", "set", "ldap.tls_port", "636")

    def start(self, node, *command):
        command = ["watchword", *command, "--config", f"{node}/watchword.toml"]
        self.running[node] = Daemon(node, command, (NODES[node], 7480))
        wait_until(f"{node} is ready", lambda: attempt("curl", "-f", f"{NODES[node]}:7480/health/ready").returncode == 0)

    def restart_leader(self):
        statuses = {node: self.shown("status", node=node) for node in NODES}
        leader = next(node for node, status in statuses.items() if status["leader"] == status["node"])
        begun = time.monotonic()
        self.running[leader].stop()
        self.start(leader, "serve")
        print(f"{leader}, the leader, restarted in {time.monotonic() - begun:.1f} s")

    def start_proxies(self):
        def section(port, node_port):
            servers = (f"  server {node} {address}:{node_port} check port 7480 inter 1s\n" for node, address in NODES.items())
            return f"listen port{port}\n  bind {BALANCER}:{port}\n  option httpchk GET /health/ready\n{''.join(servers)}"

        defaults = "defaults\n  mode tcp\n  timeout connect 5s\n  timeout client 5m\n  timeout server 5m\n  option redispatch\n"
        Daemon("haproxy", ["haproxy", "-db", "-f", write("haproxy.cfg", defaults + section(443, 8443) + section(636, 636))],
               (BALANCER, 443))
        folders = " ".join(f"{kind}_temp_path {SCRATCH};" for kind in ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"])
        Daemon("nginx", ["nginx", "-e", "stderr", "-c", write("nginx.conf", f"""daemon off; user root; pid {SCRATCH}/nginx.pid;
events {{}}
http {{ access_log off; {folders} ssl_certificate {SCRATCH}/server.pem; ssl_certificate_key {SCRATCH}/server.key;
server {{ listen 127.0.0.1:9444 ssl; root {entra.DOCUMENTS}; default_type application/json; }}
server {{
  listen 127.0.0.1:9443 ssl;
  location / {{ auth_request /.watchword/auth; error_page 401 = /.watchword/sign-in; empty_gif; }}
  location ^~ /.watchword/ {{
    proxy_pass https://{BALANCER}/sso/proxy/nginx/; proxy_set_header X-Original-URL {SITE}$request_uri;
    proxy_set_header Content-Length ""; proxy_pass_request_body off; proxy_http_version 1.1; proxy_buffer_size 12k;
}} }} }}""")], ("127.0.0.1", 9443))

    def start_radsec_proxy(self):
        servers = "".join(f"server {node} {{\n host {address}\n type tls\n secret radsec\n CertificateNameCheck off\n}}\n"
                          for node, address in NODES.items())
        config = write("radsecproxy.conf", f"""ListenUDP {RADSEC_PROXY}
tls default {{\n CACertificateFile {AUTHORITY}\n CertificateFile {SCRATCH}/server.pem\n CertificateKeyFile {SCRATCH}/server.key\n}}
client 127.0.0.1 {{\n type udp\n secret {SECRET}\n}}
{servers}realm * {{\n{"".join(f" server {node}{os.linesep}" for node in NODES)}}}
""")
        # It listens for UDP only, which cannot be probed.
        Daemon("radsecproxy", ["radsecproxy", "-f", "-c", config], (BALANCER, 443))

    def add_users(self):
        self.directory = OpenLdap()
        self.token_users = [User(f"token{number}") for number in range(TOKEN_USERS)]
        self.phone_users = [User(f"phone{number}") for number in range(PHONE_USERS)]
        self.owner = User("owner")
        for user in [*self.token_users, *self.phone_users]:
            self.directory.add(user.dn, "inetOrgPerson", cn=user.name, sn="Doe", mail=user.upn, userPassword=PASSWORD)
            self.directory.change(self.directory.group, MODIFY_ADD, member=user.dn)
        rows = [f"{user.name},,{base64.b32encode(user.key).decode()}\n" for user in self.token_users]
        rows += [f"{user.name},,\n" for user in self.phone_users]
        rows += [f"owner,{PASSWORD},{base64.b32encode(self.owner.key).decode()}\n"]
        self.cli("user", "import", "-", input="".join(["username,password,hotp_key\n", *rows]))
        self.cli("user", "import", write("crowd.csv", run("watchword", "bench", "users", "--count", str(CROWD), "--kind", "hotp")))
        self.cli("admin", "add", "owner", "--role", "owner")
        self.cli("directory", "connect", "example.org", "--name", "corp", "--server", self.directory.url, "--ca-file", AUTHORITY,
                 "--account", self.directory.lookup, "--account-password-file", write("reader", self.directory.lookup_password),
                 "--sign-in", "no")
        self.cli("sync", "add", "corp", "--attribute", "principal=mail")
        self.cli("group", "sync", "corp", self.directory.group)
        self.cli("sync", "rule", "add", "corp", "--ou", "people", "--no-preview")
        self.cli("sync", "run", "corp", "--link")
        self.cli("settings", "set", "invitation.needs_password", "0")
        for user in self.phone_users:
            user.phone("activate", self.shown("method", "invite", user.name)["code"], "--server", URL, "--ca-file", AUTHORITY)

    def add_applications(self):
        def add(kind, name, *options):
            return self.cli("application", "add", kind, name, *options)

        def key(text):
            return re.search(r"wwk_\S+", text)[0]

        staff = ["--first-factor", "corp", "--allow-group", "staff"]
        gateway = ["--secret-file", write("secret", SECRET)]
        add("radius", "vpn", "--address", "127.0.0.2", *gateway, *staff, "--timeout", "70s", "--eap", "ttls-pap")
        add("radius", "crowd", "--address", "10.0.0.0/24", *gateway, "--first-factor", "none")
        add("radsec", "proxy", "--certificate-name", "mfa.example.org", "--ca-file", AUTHORITY, *staff)
        self.start_radsec_proxy()
        add("ldap", "wiki", "--address", "10.0.0.0/24", "--lookup-account", self.directory.lookup, *staff)
        add("privacyidea", "windows", "--address", "10.0.0.0/24")
        self.windows_key = key(self.cli("key", "add", "windows"))
        add("sdk", "shop", *staff)
        self.api_key = key(self.cli("key", "add", "shop", "--permission", "logins.decide", "--permission", "users.see"))
        self.cli("settings", "set", "soap.enabled", "1")
        self.scim_token = key(self.cli("scim", "add", "partner"))
        self.cli("application", "edit", "portal", "--first-factor", "corp")
        self.oidc_secret = self.shown("application", "add", "oidc", "chat", "--redirect-uri", CALLBACK, *staff)["oidc"]["secret"]
        add("saml", "payroll", "--entity-id", "payroll", "--consumer-url", CALLBACK, *staff)
        add("forward-auth", "intranet", "--site", SITE, *staff)
        add("adfs", "farm", "--federation-service", "fs.example.org")
        self.adfs_key = key(self.cli("key", "add", "farm"))
        microsoft = self.shown("application", "add", "entra", "microsoft", "--app-id", entra.APP_ID, "--tenant", entra.TENANT,
                               "--cloud", entra.CLOUD, "--cloud-ca-file", AUTHORITY)
        self.entra = entra.Entra(microsoft["entra"]["client_id"])

    def logged_errors(self):
        lines = (line for node in self.running.values() for line in node.log.read_text().splitlines())
        return [line for line in lines if " ERROR " in line or "panicked" in line]
