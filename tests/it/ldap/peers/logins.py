"""People log in: at each application, by each of their names, and with a password that has expired."""

from concurrent.futures import ThreadPoolExecutor

import ldap3

from cluster import RADIUS_SECRET, Person, PhoneProvider
from directories import ActiveDirectory, connect
from host import BALANCER, NODES, attempt, wait_until
from recipes import Apache, Jndi, Ldap3, Ldapsearch, Pam

FRONT = "ldaps://mfa.example.org"
INVALID_CREDENTIALS = 49
# A slow machine may spread the binds of a burst.
LONGEST_BURST = "60s"


def bind(name, password, url=FRONT):
    """Returns the answer to one bind on a new connection."""
    # Only binds from one address share an approval. Linux would send each from the address of its node.
    connection = connect(url, name, password, source=BALANCER)
    connection.bind()
    answer = connection.result
    connection.unbind()
    assert answer["result"] in (0, INVALID_CREDENTIALS), (name, answer)
    return answer


def binds(name, password, url=FRONT):
    return bind(name, password, url)["result"] == 0


def each_application_logs_somebody_in(cluster, directory):
    for kind in (Ldapsearch, Apache, Pam, Ldap3, Jndi):
        application, person = kind(directory), Person(cluster, kind.__name__.lower())
        typed = person.with_passcode()
        assert application.log_in(person, typed), person.attempts()
        assert not application.log_in(person, typed), "a passcode works once"
        assert not application.log_in(person, f"wrong,{person.passcodes[0]}")
        assert directory.wrong_passwords(person) == 1
        assert person.answers("approve", lambda: application.log_in(person, person.password)), person.attempts()
        other = Person(cluster, f"not{person.name}")
        assert not other.answers("decline", lambda: application.log_in(other, other.password))
        print(f"  {kind.__name__}: in by passcode and by app; not by a used passcode, a wrong password or a denial")
    accepted = [cluster.sample(node, 'watchword_ldap_binds_total{result="accepted"}') for node in (0, 1)]
    assert all(accepted), f"HAProxy uses both nodes: {accepted}"


def a_call_and_a_reply_by_sms_let_somebody_in(cluster, directory):
    provider, person = PhoneProvider(cluster), Person(cluster, "called", app=False)
    for number, way in [("+493022730000", "call"), ("+4915120000000", "reply")]:
        cluster.cli("method", "add", person.name, "phone", "--number", number, "--by", way)
    # Each bind must ask, whichever window an earlier check has left.
    cluster.edit_client("--burst", "0s")
    for typed, behaviour, is_accepted in [("", "#", True), (",call", "9#", False), (",text", provider.REPLY, True)]:
        provider.will(behaviour)
        assert binds(person.dn, person.password + typed) == is_accepted, (typed, person.attempts())


def a_remembered_login_still_asks_the_directory(cluster, directory):
    person = Person(cluster, "remembered", app=False)
    cluster.edit_client("--remember", "1h")
    typed = person.with_passcode()
    assert not binds(person.dn, person.password)
    assert binds(person.dn, typed) and binds(person.dn, typed) and binds(person.dn, person.password), person.attempts()
    assert not binds(person.dn, "wrong") and directory.wrong_passwords(person) == 1
    assert directory.admin.delete(person.dn)
    assert not binds(person.dn, typed) and not binds(person.dn, person.password)
    cluster.edit_client("--remember", "0s")


def each_name_is_the_same_person_as_over_radius(cluster, directory):
    person = Person(cluster, "spelled", surname="Müller, Dr.", app=False)
    for name in directory.usual_names(person):
        typed = person.with_passcode()
        assert binds(name, typed), (name, person.attempts())
    request = f'User-Name = "{person.name}", User-Password = "%s", Message-Authenticator = 0x00'
    for typed, reply in [(typed, "Access-Reject"), (person.with_passcode(), "Access-Accept")]:
        done = attempt("radclient", "-t", "20", f"{NODES[1]}:1812", "auth", RADIUS_SECRET, input=request % typed)
        assert f"Received {reply}" in done.stdout, done
    assert not binds(person.dn, typed), "RADIUS has used this passcode"


def no_name_passes_as_a_stranger(cluster, directory):
    person = Person(cluster, "disguised", surname="Müller, Dr.", app=False)
    stranger = directory.add_person("stranger", "Smith", "Known-to-1-directory")
    cluster.edit_client("--require-user-match", "no")
    # A node would fetch somebody new from a synchronised unit.
    assert directory.synchronised_unit or binds(stranger, "Known-to-1-directory")
    for name in directory.usual_names(person) + directory.odd_names(person):
        assert not binds(name, person.password), name
        # This also ends the count of failures, so that no lock-out refuses the next name.
        assert binds(person.dn, person.with_passcode()), person.attempts()
    cluster.edit_client("--require-user-match", "yes")


def the_directory_sees_one_wrong_password_for_each_attempt(cluster, directory):
    person = Person(cluster, "clumsy", password="With-1-comma,inside", app=False)
    assert not binds(person.dn, f"{person.password},{person.wrong_passcode}")
    assert directory.wrong_passwords(person) == 0
    for count, typed in enumerate(["wrong", "wrong again,123456", "still wrong,push"], start=1):
        assert not binds(person.dn, typed)
        assert directory.wrong_passwords(person) == count, typed
    assert binds(person.dn, person.with_passcode()), person.attempts()


def a_refusal_looks_like_the_directorys_own(cluster, directory):
    person = Person(cluster, "refused", app=False)
    own = bind(person.dn, "wrong", directory.url)
    # At one node, which learns the directory's words from the first of these.
    for typed in ["wrong too", f"{person.password},{person.wrong_passcode}"]:
        answer = bind(person.dn, typed, f"ldaps://{NODES[0]}")
        assert answer == own, (typed, answer, own)


def a_connection_has_only_the_rights_of_its_last_bind(cluster, directory):
    person = Person(cluster, "rebinding", app=False)
    connection = connect(FRONT)
    for name, password, may_read in [
        (person.dn, person.password, False),
        (directory.lookup, directory.lookup_password, True),
        (person.dn, f"{person.password},{person.wrong_passcode}", False),
        (person.dn, person.with_passcode(), True),
        (directory.lookup, "wrong", False),
    ]:
        assert connection.rebind(name, password) == may_read, (name, password, connection.result)
        assert connection.search(person.dn, "(objectClass=*)", ldap3.BASE) == may_read, (name, connection.result)


def a_burst_at_both_nodes_asks_once(cluster, directory):
    person = Person(cluster, "busy")

    def burst():
        with ThreadPoolExecutor(6) as pool:
            return list(pool.map(lambda node: binds(person.dn, person.password, f"ldaps://{node}"), NODES * 3))

    cluster.edit_client("--burst", LONGEST_BURST)
    assert person.answers("approve", burst) == [True] * 6, person.attempts()
    assert binds(person.dn, person.password) and not person.questions()
    assert not binds(person.dn, "wrong")
    wait_until("each bind has its record", lambda: sum(record["accepted"] for record in person.attempts()) == 7)


def an_expired_password_is_changed(cluster, directory):
    person, new = Person(cluster, "expired"), "A-new-passw0rd"
    if isinstance(directory, ActiveDirectory):
        change_as_a_vpn_gateway_does(directory, person, new)
    else:
        cluster.edit_client("--burst", LONGEST_BURST)
        change_with_openldaps_tools(directory, person, new)
    person.password = new
    assert binds(person.dn, person.with_passcode()), person.attempts()


def change_as_a_vpn_gateway_does(directory, person, new):
    directory.change(person.dn, pwdLastSet=0)
    own = bind(person.dn, person.password, directory.url)
    assert "data 773" in own["message"], own
    for typed in (person.password, f"{person.password},{person.passcodes[0]}"):
        assert bind(person.dn, typed) == own
    gateway = connect(FRONT, directory.lookup, directory.lookup_password)
    assert gateway.bind() and gateway.extend.microsoft.modify_password(person.dn, new, person.password), gateway.result


def change_with_openldaps_tools(directory, person, new):
    def tool(name, typed, *more):
        return attempt(name, "-x", "-H", FRONT, "-D", person.dn, "-w", typed, "-e", "ppolicy", *more)

    relax_rules = ("1.3.6.1.4.1.4203.666.5.12", True, None)
    long_ago = {"pwdChangedTime": [(ldap3.MODIFY_REPLACE, ["20200101000000Z"])]}
    assert directory.admin.modify(person.dn, long_ago, controls=[relax_rules]), directory.admin.result
    done = tool("ldapwhoami", person.password)
    assert done.returncode == INVALID_CREDENTIALS and "Password expired" in done.stderr, done

    # After a reset, OpenLDAP accepts the bind, and allows nothing but the change.
    directory.change(person.dn, userPassword=person.password, pwdReset="TRUE")
    done = tool("ldappasswd", person.with_passcode(), "-a", person.password, "-s", "For-a-m0ment")
    assert done.returncode == 0 and "Password must be changed" in done.stderr, done

    # PAM binds once for the login, and again for the change.
    directory.change(person.dn, pwdReset="TRUE")
    steps, answers = ["authenticate", "chauthtok"], ["For-a-m0ment", new, new]
    pam = Pam(directory)
    done = person.answers("approve", lambda: pam.pamtester(person, steps, answers))
    assert done.returncode == 0, done


def health_checks_pass_and_make_no_noise(cluster, directory):
    down = [line for line in open("haproxy.log") if "is DOWN" in line and "timeout" not in line]
    assert not down, down
    assert cluster.sample(0, 'watchword_ldap_binds_total{result="anonymous"}') > 0
    for node in cluster.nodes:
        noise = [line for line in open(node.log) if " WARN " in line and "front_ldap" in line]
        assert not noise, noise
