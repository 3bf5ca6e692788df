"""Dovecot with the LDAP recipe, and IMAP clients."""

import imaplib
import itertools
import socket
from pathlib import Path

import sign_ins
from host import DEADLINE, SCRATCH, Daemon, run, write
from installation import add_ldap_application, folder_of_nobody, install
from recipes import adapt, block


def users_open_their_mailboxes(cluster, directory):
    add_ldap_application(cluster, "Dovecot")
    start(directory)
    tom, pia = sign_ins.new_users(cluster)
    sign_ins.passcode_works_for_one_sign_in("Dovecot", tom, log_in)
    typed = tom.with_passcode()
    assert all(log_in(tom, typed) for _ in range(3)), tom.attempts()
    print("  Dovecot: three connections share one passcode")
    sign_ins.slow_push_delays_no_other_user("Dovecot", pia, tom, log_in)


def start(directory):
    install("dovecot")
    for account in ("dovecot", "dovenull"):
        run("sh", "-c", f"id {account} || useradd --system --no-log-init --user-group {account}")
    Path("/etc/dovecot").mkdir(exist_ok=True)
    write("/etc/dovecot/dovecot-ldap.conf.ext", adapt(block("Dovecot", "dovecot-ldap"), directory))
    config = write("dovecot.conf", f"""protocols = imap
listen = 127.0.0.1
ssl = no
disable_plaintext_auth = no
log_path = /dev/stderr
state_dir = {SCRATCH}/dovecot-state
mail_location = maildir:~/Maildir
userdb {{
  driver = static
  args = uid=nobody gid=nogroup home={folder_of_nobody("mail")}/%u allow_all_users=yes
}}
""" + block("Dovecot", "dovecot"))
    Daemon("dovecot", ["dovecot", "-F", "-c", config], ("127.0.0.1", 143))
    print("Dovecot runs")


class Client(imaplib.IMAP4):
    """Each has its own IP address, because Dovecot delays sign-ins from an address that has just failed."""

    numbers = itertools.count(1)

    def _create_socket(self, timeout):
        return socket.create_connection((self.host, self.port), timeout, (f"127.0.1.{next(self.numbers)}", 0))


def log_in(person, typed):
    with Client("127.0.0.1", timeout=DEADLINE) as client:
        try:
            client.authenticate("PLAIN", lambda _: f"\0{person.name}\0{typed}".encode())
        except Client.error as error:
            assert "AUTHENTICATIONFAILED" in str(error), error
            return False
        assert client.select("INBOX")[0] == "OK"
        return True
