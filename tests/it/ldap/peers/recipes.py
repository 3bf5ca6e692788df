"""HAProxy and the applications, each configured with the lines of docs/applications/ldap-recipes.md.

`log_in` returns whether an application lets somebody in. Anything but a plain yes or no is an error.
"""

import base64
import http.client
import re
from pathlib import Path

from directories import ActiveDirectory
from host import AUTHORITY, BALANCER, DEADLINE, ROOT, SCRATCH, Daemon, attempt, run, write

# Unpacked by tests/run: an installation would change how this machine logs people in.
NSLCD = ROOT / "target/peers/nslcd"


def block(heading, language, page="applications/ldap-recipes.md"):
    section = (ROOT / "docs" / page).read_text().split(f"\n## {heading}\n")[1]
    return section.split(f"```{language}\n")[1].split("```")[0]


def adapt(text, directory):
    """Replaces what the manual tells its readers to replace."""
    for old, new in [("cn=lookup,dc=example,dc=org", directory.lookup), ("LOOKUP_PASSWORD", directory.lookup_password),
                     ("cn=staff,dc=example,dc=org", directory.group), ("dc=example,dc=org", directory.base)]:
        text = text.replace(old, new)
    return re.sub(r"(?<=[(?])uid\b", directory.name_attribute, text)


def start_haproxy():
    config = block("HAProxy", "haproxy").replace("bind :", f"bind {BALANCER}:")
    config = re.sub(r".*node3.*\n", "", config)
    # As on a host of its own, both nodes see the balancer's address.
    config = re.sub(r"(?m)^ *server .*", rf"\g<0> source {BALANCER}", config)
    # The other ways in which load balancers check a server.
    config += """
backend ldap-check
    option ldap-check
    server node1 10.0.0.11:389 check inter 500ms
backend connect-check
    server plain 10.0.0.11:389 check inter 500ms
    server tls 10.0.0.11:636 check inter 500ms
    server handshake 10.0.0.11:636 check inter 500ms ssl verify none
"""
    return Daemon("haproxy", ["/usr/sbin/haproxy", "-db", "-f", write("haproxy.cfg", config)], (BALANCER, 636))


class Ldapsearch:
    def __init__(self, directory):
        self.line = adapt(block("ldapsearch", "sh").replace("uid=jo,ou=people,dc=example,dc=org", '"$1"'), directory)

    def log_in(self, person, typed):
        line = self.line.replace("=jo)", f"={person.name})")
        done = attempt("sh", "-c", line, "sh", person.dn, input=f"{typed}\n")
        assert done.returncode == 49 or "# numEntries: 1" in done.stdout, done
        return done.returncode == 0


class Apache:
    def __init__(self, directory, recipe=None):
        modules = ["mpm_event", "authn_core", "authn_file", "authz_core", "auth_basic", "ldap", "authnz_ldap"]
        lines = [f"LoadModule {name}_module /usr/lib/apache2/modules/mod_{name}.so" for name in modules]
        Path("/run/www").mkdir(exist_ok=True)
        write("/run/www/page", "Welcome")
        run("chmod", "-R", "a+rX", "/run/www")
        self.config = write("apache.conf", "\n".join(lines) + f"""
ServerName localhost
Listen 127.0.0.1:80
User nobody
Group nogroup
DefaultRuntimeDir /run
PidFile /run/apache.pid
ErrorLog {SCRATCH}/apache.log
DocumentRoot /run/www
StartServers 1
""" + (recipe or adapt(block("Apache", "apache"), directory)))

    def log_in(self, person, typed):
        # A new Apache each time, because its cache would answer for the nodes.
        apache = Daemon("apache", ["/usr/sbin/apache2", "-DFOREGROUND", "-f", self.config], ("127.0.0.1", 80))
        try:
            status = self.get(person.name, typed)
            assert status in (200, 401), status
            # A browser sends the same password and passcode for each picture on the page.
            assert status == 401 or self.get(person.name, typed) == 200
            return status == 200
        finally:
            apache.stop()

    @staticmethod
    def get(name, typed):
        browser = http.client.HTTPConnection("127.0.0.1", timeout=DEADLINE)
        credentials = base64.b64encode(f"{name}:{typed}".encode()).decode()
        browser.request("GET", "/page", headers={"Authorization": f"Basic {credentials}", "Connection": "close"})
        return browser.getresponse().status


class Pam:
    nslcd = None

    def __init__(self, directory):
        heading = "Linux logins: libpam-ldapd"
        config = adapt(block(heading, "nslcd"), directory)
        if isinstance(directory, ActiveDirectory):
            config += block(heading, "nslcd-active-directory").replace("S-1-5-21-1-2-3", directory.sid(directory.base))
        write("/etc/nslcd.conf", config)
        module = next(NSLCD.rglob("pam_ldap.so"))
        write("/etc/pam.d/test", "".join(f"{step} required {module}\n" for step in ("auth", "account", "password")))
        # A host has only one.
        Pam.nslcd = Pam.nslcd or Daemon("nslcd", [NSLCD / "usr/sbin/nslcd", "--debug"], "/run/nslcd/socket")

    def log_in(self, person, typed):
        done = self.pamtester(person, ["authenticate", "acct_mgmt"], [typed])
        assert done.returncode == 0 or "pamtester: Authentication failure" in done.stderr, done
        return done.returncode == 0

    @staticmethod
    def pamtester(person, steps, answers):
        return attempt("pamtester", "test", person.name, *steps, input="".join(f"{line}\n" for line in answers))


class Ldap3:
    def __init__(self, directory):
        self.program = {}
        exec(adapt(block("Python: ldap3", "python"), directory), self.program)

    def log_in(self, person, typed):
        return self.program["log_in"](person.name, typed)


class Jndi:
    def __init__(self, directory):
        run("keytool", "-importcert", "-noprompt", "-file", AUTHORITY, "-keystore", "trust", "-storepass", "public")
        run("javac", write("Login.java", adapt(block("Java: JNDI", "java"), directory) + """
class Main {
    public static void main(String[] arguments) throws Exception {
        System.out.print(Login.logIn(arguments[0], arguments[1]));
    }
}
"""))

    def log_in(self, person, typed):
        trust = ["-Djavax.net.ssl.trustStore=trust", "-Djavax.net.ssl.trustStorePassword=public"]
        return run("java", "-XX:TieredStopAtLevel=1", *trust, "Main", person.name, typed) == "true"
