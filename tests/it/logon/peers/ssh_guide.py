"""A real sshd and sudo, set up by the lines of docs/applications/ssh.md. All changes stay in this process's namespaces."""

import os
import pty
import re
import select
from pathlib import Path

from host import DEADLINE, ROOT, Daemon, run
from nodes import Person, Sms, block

# Unpacked by tests/run: an installation would start a service.
PACKAGES = ROOT / "target/peers/sshd"
PASSWORD = "correct horse"
ASKS_PASSWORD = r"[Pp]assword.*: $"
ASKS_PASSCODE = r"Enter your passcode: $"
ASKS_APP = r"Approve in your app with \d\d, then press Enter. Or type a passcode: $"
people, daemons = {}, []


class Terminal:
    """A command that a person runs."""

    def __init__(self, *command):
        self.screen, self.unread = "", ""
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            os.execvp(command[0], command)

    def read(self):
        assert select.select([self.fd], [], [], DEADLINE)[0], f"timed out: {self.screen}"
        try:
            text = os.read(self.fd, 4096).decode()
        except OSError:
            text = ""
        self.screen, self.unread = self.screen + text, self.unread + text
        return text

    def sees(self, pattern):
        while not (found := re.search(pattern, self.unread)):
            assert self.read(), f"no {pattern!r} in {self.screen!r}"
        self.unread = self.unread[found.end():]
        return found[0]

    def answers(self, pattern, typed):
        self.sees(pattern)
        os.write(self.fd, f"{typed}\n".encode())
        return self

    def approves(self, person):
        person.approve(self.sees(ASKS_APP))
        os.write(self.fd, b"\n")
        return self

    def end(self):
        while self.read():
            pass
        return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])

    def is_in_as(self, name):
        assert self.end() == 0 and f"({name})" in self.unread, self.screen
        print("   ", " | ".join(line.strip() for line in self.screen.splitlines() if line.strip()))

    def is_refused(self):
        assert self.end() != 0 and "uid=" not in self.screen, self.screen


def ssh(name, key="key"):
    options = ["StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "LogLevel=ERROR", "NumberOfPasswordPrompts=1",
               "IdentitiesOnly=yes", "IdentityAgent=none"]
    return Terminal("ssh", "-F", "none", "-i", key, *(f"-o{option}" for option in options), f"{name}@127.0.0.1", "id")


def sudo(name, *options):
    return Terminal("setpriv", "--reuid", name, "--regid", name, "--init-groups", "--reset-env", "sudo", "-k", *options, "id")


def follow(heading):
    """Runs the lines of a section. Installing and reloading are the only ones that need a real host."""
    lines = block("applications/ssh.md", heading, "sh")
    run("bash", "-ec", f"umask 022; apt-get() {{ :; }}; systemctl() {{ :; }}; {lines}")


def give_credentials(name):
    run("sh", "-ec", f"install -D -o {name} -m 600 key.pub /run/home/{name}/.ssh/authorized_keys; chown -R {name} /run/home/{name}")
    run("chpasswd", input=f"{name}:{PASSWORD}\n")


def start_sshd():
    while daemons:
        daemons.pop().stop()
    daemons.append(Daemon("sshd", ["/usr/sbin/sshd", "-De"], ("127.0.0.1", 22)))


def the_host_is_set_up_by_the_guide(nodes):
    run("sh", "-ec", f"""
        umask 022
        mount -t overlay overlay -o lowerdir={PACKAGES}/usr:/usr /usr
        mount -t tmpfs tmpfs /var/log
        cp -r {PACKAGES}/etc/pam.d {PACKAGES}/etc/sudoers* /etc
        cp /usr/share/openssh/sshd_config /etc/ssh
        mkdir -p /etc/ssh/sshd_config.d /run/sshd /run/home
        ssh-keygen -q -N '' -t ed25519 -f key
        ssh-keygen -q -N '' -t ed25519 -f other-key
        rm -f /etc/ssh/ssh_host_*
        ssh-keygen -q -N '' -t ed25519 -f /etc/ssh/ssh_host_ed25519_key
        echo HOME=/run/home >/etc/default/useradd
        echo 'Defaults passwd_tries=1, !mail_badpass, !lecture' >/etc/sudoers.d/tests
        id sshd || useradd --system sshd""")
    for name, method in [("jo", "app"), ("mo", "token"), ("sam", "sms")]:
        people[name] = Person(nodes, name, method)
    for heading in ["Add the application", "List the RADIUS servers", "Keep emergency access", "SSH with a key", "sudo"]:
        follow(heading)
    for name in ["jo", "mo", "sam", "stranger"]:
        run("useradd", "--create-home", "--groups", "sudo", name)
    for name in ["jo", "mo", "sam", "stranger", "rescue"]:
        give_credentials(name)
    start_sshd()


def ssh_takes_a_key_and_each_second_factor(_):
    jo, mo = people["jo"], people["mo"]
    ssh("jo").approves(jo).is_in_as("jo")
    login = ssh("mo").answers(ASKS_PASSCODE, mo.passcodes[0])
    login.is_in_as("mo")
    assert mo.passcodes[0] not in login.screen, "the passcode is hidden"
    ssh("sam").answers("Enter the passcode that was sent to .*: $", Sms.passcode()).is_in_as("sam")


def ssh_takes_neither_factor_alone(_):
    jo, mo = people["jo"], people["mo"]
    for passcode in [mo.passcodes.pop(0), mo.wrong_passcode, ""]:
        ssh("mo").answers(ASKS_PASSCODE, passcode).is_refused()
    ssh("stranger").is_refused()
    ssh("jo", "other-key").is_refused()
    assert not jo.is_asked()
    login = ssh("jo")
    login.sees(ASKS_APP)
    jo.phone("decline")
    os.write(login.fd, b"\n")
    login.is_refused()


def sudo_takes_the_password_and_a_second_factor(_):
    jo, mo = people["jo"], people["mo"]
    sudo("jo").answers(ASKS_PASSWORD, PASSWORD).approves(jo).is_in_as("root")
    sudo("jo").answers(ASKS_PASSWORD, "wrong").is_refused()
    assert not jo.is_asked()
    sudo("mo", "-i").answers(ASKS_PASSWORD, PASSWORD).answers(ASKS_PASSCODE, mo.wrong_passcode).is_refused()
    sudo("mo", "-i").answers(ASKS_PASSWORD, PASSWORD).answers(ASKS_PASSCODE, mo.passcodes.pop(0)).is_in_as("root")


def ssh_takes_a_password_in_place_of_the_key(_):
    Path("/etc/pam.d/sshd.bak").replace("/etc/pam.d/sshd")
    follow("SSH with a password")
    start_sshd()
    jo = people["jo"]
    ssh("jo").answers(ASKS_PASSWORD, "wrong").is_refused()
    assert not jo.is_asked()
    ssh("jo").answers(ASKS_PASSWORD, PASSWORD).approves(jo).is_in_as("jo")
    ssh("rescue").answers(ASKS_PASSWORD, "wrong").is_refused()
    ssh("rescue").answers(ASKS_PASSWORD, PASSWORD).is_in_as("rescue")
    Path("/etc/pam.d/sshd.bak").replace("/etc/pam.d/sshd")
    follow("SSH with a key")
    start_sshd()


def the_next_node_answers_for_one_that_is_down(nodes):
    nodes.kill(0)
    ssh("mo").answers(ASKS_PASSCODE, people["mo"].passcodes.pop(0)).is_in_as("mo")


def without_a_quorum_only_the_rescue_account_gets_in(nodes):
    nodes.kill(2)
    for login in [ssh("mo"), sudo("mo").answers(ASKS_PASSWORD, PASSWORD)]:
        login.is_refused()
    ssh("rescue", "other-key").is_refused()
    ssh("rescue").is_in_as("rescue")
    sudo("rescue").answers(ASKS_PASSWORD, "wrong").is_refused()
    sudo("rescue").answers(ASKS_PASSWORD, PASSWORD).is_in_as("root")


CHECKS = [
    the_host_is_set_up_by_the_guide,
    ssh_takes_a_key_and_each_second_factor,
    ssh_takes_neither_factor_alone,
    sudo_takes_the_password_and_a_second_factor,
    ssh_takes_a_password_in_place_of_the_key,
    the_next_node_answers_for_one_that_is_down,
    without_a_quorum_only_the_rescue_account_gets_in,
]
