"""A Linux host with pam_radius, where pamtester signs users in."""

from host import attempt, write
from hosts import SECRET, Host


class PamRadius(Host):
    # The timeout for each server in Debian's sample file. The module does not retransmit by default.
    TIMEOUT = 3
    OPTIONS = ("--first-factor", "none")
    NEEDS_PASSWORD = False

    def __init__(self, name, servers):
        super().__init__(name)
        self.timeout = self.TIMEOUT * len(servers)
        config = write(f"{name}.conf", "".join(f"{server}:1812 {SECRET} {self.TIMEOUT}\n" for server in servers))
        # The tests have their own copy of /etc.
        write(f"/etc/pam.d/{name}", f"auth required pam_radius_auth.so conf={config}\n")

    def sign_in(self, user):
        done = attempt(*self.at("pamtester", self.name, user.name, "authenticate"), input=f"{user.passcode()}\n")
        return done.returncode == 0
