"""The two directories. Each knows how its own people, password rules and errors look."""

import ssl
import subprocess

import ldap3
from ldap3.protocol.formatters.formatters import format_sid, format_uuid_le
from ldap3.utils.dn import escape_rdn

from host import AUTHORITY, ROOT, SCRATCH, Daemon, write

# Every byte occurs in it, and it is longer than a buffer or a TLS record.
PHOTO = bytes(range(256)) * 300


def connect(url, name=None, password=None, source=None):
    """Returns an open connection that has sent nothing yet."""
    server = ldap3.Server(url, tls=ldap3.Tls(validate=ssl.CERT_NONE), get_info=ldap3.NONE)
    connection = ldap3.Connection(
        server, name, password, auto_referrals=False, auto_range=False, receive_timeout=60, source_address=source
    )
    connection.open()
    return connection


class Directory:
    def sign_in(self, name, password):
        self.admin = connect(self.url, name, password)
        assert self.admin.bind(), self.admin.result

    def add(self, dn, classes, **attributes):
        assert self.admin.add(dn, classes, attributes), self.admin.result

    def change(self, dn, verb=ldap3.MODIFY_REPLACE, **attributes):
        changes = {name: [(verb, [value])] for name, value in attributes.items()}
        assert self.admin.modify(dn, changes), self.admin.result

    def read(self, dn, attribute):
        assert self.admin.search(dn, "(objectClass=*)", ldap3.BASE, attributes=[attribute]), self.admin.result
        return self.admin.response[0]["raw_attributes"].get(attribute) or []


class OpenLdap(Directory):
    """Watchword's users are added by hand, and tied to their entries by name alone."""

    url = "ldaps://127.0.0.1:1636"
    domain, base = "example.org", "dc=example,dc=org"
    lookup, lookup_password = f"cn=lookup,{base}", "reads-the-directory"
    group, crowd = f"cn=staff,{base}", f"ou=people,{base}"
    name_attribute = "uid"
    authority = AUTHORITY
    synchronised_unit = None
    # Sorted by cn with caseIgnoreOrderingMatch (RFC 2891), and ManageDsaIT (RFC 3296).
    controls = [("1.2.840.113556.1.4.473", True, b"\x30\x10\x30\x0e\x04\x02cn\x80\x082.5.13.3"),
                ("2.16.840.1.113730.3.4.2", True, None)]

    def __init__(self):
        (SCRATCH / "slapd").mkdir()
        schemas = [f"include /etc/ldap/schema/{name}.schema" for name in ("core", "cosine", "inetorgperson", "nis")]
        config = write("slapd.conf", "\n".join(schemas) + f"""
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
moduleload sssvlv
TLSCertificateFile {SCRATCH}/server.pem
TLSCertificateKeyFile {SCRATCH}/server.key
database mdb
suffix {self.base}
directory {SCRATCH}/slapd
rootdn cn=admin,{self.base}
rootpw admin
limits users size.prtotal=unlimited
access to attrs=userPassword by self write by anonymous auth
access to * by users read by anonymous auth
overlay sssvlv
overlay ppolicy
ppolicy_default cn=policy,{self.base}
ppolicy_use_lockout
""")
        command = ["/usr/sbin/slapd", "-f", config, "-d", "stats", "-h", self.url]
        Daemon("slapd", command, ("127.0.0.1", 1636))
        self.sign_in(f"cn=admin,{self.base}", "admin")
        self.add(self.base, "domain")
        self.add(f"ou=people,{self.base}", "organizationalUnit")
        self.add(f"cn=policy,{self.base}", ["device", "pwdPolicy"], pwdAttribute="userPassword", pwdLockout="TRUE",
                 pwdMaxFailure=20, pwdMustChange="TRUE", pwdMaxAge=86400)
        self.add(self.lookup, ["organizationalRole", "simpleSecurityObject"], userPassword=self.lookup_password)
        self.add(self.group, "groupOfNames", member=self.lookup)
        for number in range(400):
            self.add(f"uid=crowd{number},ou=people,{self.base}", "inetOrgPerson", cn=f"Crowd {number}", sn="Müller")
        self.next_number = 10000

    def add_person(self, name, surname, password):
        dn = f"uid={name},ou=people,{self.base}"
        self.next_number += 1
        self.add(dn, ["inetOrgPerson", "posixAccount"], cn=name, sn=surname, userPassword=password, jpegPhoto=PHOTO,
                 uidNumber=self.next_number, gidNumber=100, homeDirectory=f"/home/{name}")
        self.change(self.group, ldap3.MODIFY_ADD, member=dn)
        return dn

    def usual_names(self, person):
        return [person.dn, person.dn.upper().replace(",", ", ")]

    def odd_names(self, person):
        escaped = "".join(f"\\{byte:02x}" for byte in person.name.encode())
        firsts = [f"userid={person.name}", f"0.9.2342.19200300.100.1.1={person.name}", f"uid={escaped}"]
        return [f"{first},ou=people,{self.base}" for first in firsts]

    def wrong_passwords(self, person):
        return len(self.read(person.dn, "pwdFailureTime"))


class ActiveDirectory(Directory):
    """The domain of harness/domain/company.py. Watchword's users are synchronised from it."""

    url = "ldaps://dc1.lab.test"
    domain, base = "lab.test", "DC=lab,DC=test"
    lookup, lookup_password = "reader@lab.test", "The-Passw0rd-of-reader"
    group, crowd = f"CN=Pilot,OU=Groups,{base}", f"OU=Support,OU=Staff,{base}"
    name_attribute = "sAMAccountName"
    authority = f"{SCRATCH}/domain/ca.pem"
    synchronised_unit = "Contractors"
    # Sorted by cn (RFC 2891), names with GUID and SID, and security descriptors without the audit list.
    controls = [("1.2.840.113556.1.4.473", True, b"\x30\x06\x30\x04\x04\x02cn"),
                ("1.2.840.113556.1.4.529", True, None), ("1.2.840.113556.1.4.801", True, b"\x30\x03\x02\x01\x07")]

    def __init__(self, more_settings=""):
        controller = ROOT / "tests/it/harness/domain/run"
        # No deadline: the first test provisions the domain.
        subprocess.run([controller, "copy", "lab", "domain"], check=True, stdout=subprocess.DEVNULL)
        with open("domain/smb.conf", "a") as settings:
            settings.write(more_settings)
        Daemon("samba", [controller, "serve", SCRATCH / "domain"], ("127.0.0.11", 636))
        with open("/etc/hosts", "a") as hosts:
            hosts.write("127.0.0.11 dc1.lab.test\n")
        self.sign_in("Administrator@lab.test", "The-Passw0rd-of-Administrator")
        # People may change a password on the day on which they got it.
        self.change(self.base, minPwdAge=0)

    def add_person(self, name, surname, password):
        # Neither the entry's name nor the principal name tells the account's name.
        dn = f"CN={escape_rdn(surname)} {name[::-1]},OU=Contractors,{self.base}"
        self.add(dn, "user", sAMAccountName=name, userPrincipalName=f"mueller.{name}@lab.test", jpegPhoto=PHOTO,
                 displayName=f"{name} Müller", unicodePwd=self.encode(password), userAccountControl=512)
        self.change(self.group, ldap3.MODIFY_ADD, member=dn)
        return dn

    @staticmethod
    def encode(password):
        return f'"{password}"'.encode("utf-16-le")

    def sid(self, dn):
        return format_sid(self.read(dn, "objectSid")[0])

    def usual_names(self, person):
        name = person.name
        return [person.dn, person.dn.lower(), f"mueller.{name}@lab.test", f"{name}@LAB.TEST", f"LAB\\{name}"]

    def odd_names(self, person):
        """MS-ADTS section 5.1.1.1.1."""
        guid = format_uuid_le(self.read(person.dn, "objectGUID")[0])
        canonical = self.read(person.dn, "canonicalName")[0].decode()
        sid = self.sid(person.dn)
        return [f"{person.name} Müller", canonical, guid, f"<GUID={guid[1:-1]}>", sid, f"<SID={sid}>",
                f"{person.name}@LAB", f"lab.test\\{person.name}", person.name]

    def wrong_passwords(self, person):
        return int(self.read(person.dn, "badPwdCount")[0])
