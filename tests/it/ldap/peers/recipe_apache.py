"""Apache with the recipe for the built-in directory, and what that directory says about a disabled member."""

import base64
import hashlib

import ldap3
import sign_ins
from directories import connect
from host import BALANCER, run, write
from recipes import Apache, block

from cluster import Person

HEADING = "Apache with the built-in directory"
GROUP = "cn=staff,ou=groups,dc=watchword"
LOOKUP, LOOKUP_PASSWORD = "uid=svc-intranet,ou=people,dc=watchword", "reads-the-built-in-directory"


def only_enabled_members_are_allowed(cluster, _directory):
    cluster.cli("user", "add", "svc-intranet", "--password", input=f"{LOOKUP_PASSWORD}\n")
    cluster.cli("group", "add", "staff")
    run("sh", "-ec", block(HEADING, "sh").replace("192.0.2.30", BALANCER))
    member, leaver, outsider = (local_user(cluster, name) for name in ("mia", "leo", "otto"))
    cluster.cli("group", "add-member", "staff", member.name, leaver.name)
    cluster.settle()

    recipe = block(HEADING, "apache").replace("LOOKUP_PASSWORD", LOOKUP_PASSWORD)
    apache = Apache(None, recipe)
    sign_ins.passcode_works_for_one_sign_in("Apache", member, apache.log_in)
    assert not apache.log_in(outsider, outsider.with_passcode())
    assert outsider.attempts()[0]["accepted"], "the bind succeeds, and Apache checks the group"
    print("  Apache: a user outside the group is denied")

    assert all(membership(leaver).values()), membership(leaver)
    cluster.cli("user", "disable", leaver.name)
    cluster.settle()
    assert not apache.log_in(leaver, leaver.with_passcode())
    assert not any(membership(leaver).values()), membership(leaver)
    # Where something else checks the password, no bind denies the user, and only the group does.
    digest = base64.b64encode(hashlib.sha1(b"from-a-file").digest()).decode()
    users = write("htpasswd", "".join(f"{user.name}:{{SHA}}{digest}\n" for user in (member, leaver)))
    apache = Apache(None, recipe.replace("AuthBasicProvider ldap", f"AuthBasicProvider file\nAuthUserFile {users}"))
    assert apache.log_in(member, "from-a-file") and not apache.log_in(leaver, "from-a-file")
    print("  Apache: a disabled user is no member for Require ldap-group, compare or filters")


def local_user(cluster, name):
    person = Person(cluster, name, app=False)
    # A different password shows that the external directory is not asked.
    person.password += "-local"
    person.dn = f"uid={name},ou=people,dc=watchword"
    cluster.cli("user", "edit", name, "--password", input=f"{person.password}\n")
    return person


def membership(person):
    """Returns the answer to each way in which an application can ask whether `person` is in the group."""
    lookup = connect("ldaps://mfa.example.org", LOOKUP, LOOKUP_PASSWORD)
    assert lookup.bind(), lookup.result
    answers = {}
    for entry, attribute, value in [(GROUP, "member", person.dn), (GROUP, "uniqueMember", person.dn),
                                    (GROUP, "memberUid", person.name), (person.dn, "memberOf", GROUP)]:
        answers[f"compare {attribute}"] = lookup.compare(entry, attribute, value)
        name = entry.split(",")[0]
        answers[f"filter {attribute}"] = lookup.search("dc=watchword", f"(&({name})({attribute}={value}))", ldap3.SUBTREE)
    lookup.unbind()
    return answers
