"""Three nodes that take the tokens, and a gateway that asks them in turn."""

import itertools

from host import attempt, wait_until, write
from nodes import ADDRESSES, Nodes

SECRET = "the-secret-of-the-gateway"


class NewServer(Nodes):
    def __init__(self, watchword):
        super().__init__(watchword)
        self.turns = itertools.cycle(ADDRESSES)
        # On one host, a datagram comes from the address that it goes to.
        self.cli("application", "add", "radius", "gateway", *(f"--address={address}" for address in ADDRESSES),
                 "--secret-file", write("secret", SECRET), "--first-factor", "none")

    def add_users(self, names):
        self.cli("user", "import", "-", input="\n".join(["username", *names]))

    def import_tokens(self, title, *arguments):
        done = attempt("watchword", "method", "import", *arguments)
        assert done.returncode == 0, done
        print(f"{title}: {done.stdout.splitlines()[-1]}", *done.stderr.splitlines(), sep="\n  ")
        return done.stderr

    def accepts(self, name, typed):
        request = f'User-Name="{name}",User-Password="{typed}",Message-Authenticator=0x00'
        said = attempt("radclient", "-r", "1", "-t", "30", next(self.turns), "auth", SECRET, input=request).stdout
        assert "Received Access-Accept" in said or "Received Access-Reject" in said, said
        return "Received Access-Accept" in said

    def attempts(self, name):
        return self.json("sign-ins", "--user", name)

    def assert_refused(self, name, typed, reason):
        before = len(self.attempts(name))
        assert not self.accepts(name, typed), f"{name} is let in"
        wait_until("the attempt is listed", lambda: len(self.attempts(name)) > before)
        assert self.attempts(name)[-1]["reason"] == reason, self.attempts(name)

    def assert_goes_on(self, title, token, used, pin=""):
        """The passcode that the old server has accepted counts no more, and the token's next one does."""
        self.assert_refused(token.owner, used, "passcode used already")
        typed = pin + token.next_passcode()
        assert self.accepts(token.owner, typed), self.attempts(token.owner)
        print(f"  {title}: {used}, accepted there, is refused (passcode used already); the next, {typed}, is accepted")
