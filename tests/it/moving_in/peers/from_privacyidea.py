"""privacyIDEA makes tokens, accepts a passcode of each, and exports them: once in each of its four formats."""

import re

from host import write
from oath_token import Token
from real_server import PrivacyIdea

# real_server has put the package on the path.
from privacyidea.cli.pitokenjanitor.utils.findtokens import findtokens

KINDS = ["pi", "yaml", "pskc", "csv"]
TOKENS = {
    "totp": dict(type="totp"),
    "hotp": dict(type="hotp"),
    "sha256": dict(type="totp", hashlib="sha256", otplen=8, timeStep=60),
    "pin": dict(type="hotp", pin="4711"),
    "disabled": dict(type="hotp"),
}
# Two formats have neither PINs nor the tokens' states. The import must say so, and name a better export.
INCOMPLETE = ["pskc", "csv"]


def move(new):
    names = [f"{kind}.{name}" for kind in KINDS for name in TOKENS]
    old = ExportingPrivacyIdea(dict.fromkeys(names))
    new.add_users(names)
    print("privacyIDEA runs")
    for kind in KINDS:
        move_once(old, new, kind)


def move_once(old, new, kind):
    names = ["totp", "hotp", "sha256"] if kind in INCOMPLETE else TOKENS
    tokens = {name: old.make_token(f"{kind}.{name}", **TOKENS[name]) for name in names}
    pins, used = {name: TOKENS[name].get("pin", "") for name in names}, {}
    # Those that depend on the time are used last and tried first, so that their passcodes do not expire in between.
    names = sorted(names, key=lambda name: tokens[name].kind == "hotp")
    for name in reversed(names):
        used[name] = pins[name] + tokens[name].next_passcode()
        assert old.accepts(tokens[name], used[name]), name
    if "disabled" in tokens:
        old.post("/token/disable", serial=tokens["disabled"].serial)
    key = old.export(kind, f"export.{kind}")
    flags = ["--key-file", write("export.key", key)] if key else []
    # The CSV file has no counter, so its HOTP token is a bad entry.
    flags += ["--skip-bad"] if kind == "csv" else []
    flags += ["--assume-active"] if kind in INCOMPLETE else []
    warnings = new.import_tokens(f"privacyIDEA, {kind}", f"export.{kind}", *flags)
    assert ("--format pi" in warnings) == (kind in INCOMPLETE), warnings
    for name in names:
        token = tokens[name]
        if kind == "pskc":
            # This format has no owners either.
            new.cli("method", "assign", token.serial, token.owner)
        if name == "disabled":
            new.assert_refused(token.owner, token.next_passcode(), "user has no device")
            print("  a disabled token stays off")
        elif (kind, name) == ("csv", "hotp"):
            new.assert_refused(token.owner, used[name], "user has no device")
            print(f"  hotp: left out, because the file has no counter; {used[name]}, accepted there, is refused")
        else:
            new.assert_goes_on(name, token, used[name], pins[name])
        old.delete(token)


class ExportingPrivacyIdea(PrivacyIdea):
    def enrol(self, _person):
        """Its people begin without tokens."""

    def make_token(self, owner, **options):
        detail = self.post("/token/init", genkey=1, user=owner, **options)["detail"]
        token = Token(owner, detail["googleurl"]["value"])
        token.serial = detail["serial"]
        return token

    def accepts(self, token, typed):
        return self.post("/validate/check", user=token.owner, **{"pass": typed})["result"]["value"]

    def export(self, kind, path):
        """Exports all tokens. Returns the key of the file, if it has one."""
        # The command `pi-tokenjanitor find`. As a process it may need longer to start than a passcode is good.
        with self.app.app_context():
            done = self.app.test_cli_runner().invoke(findtokens, ["export", "--format", kind, "--file", path])
        assert done.exit_code == 0, (done.output, done.exception)
        key = re.search(r":\n\n\t(\S+)\n", done.output)
        return key and key[1]

    def delete(self, token):
        assert self.client.delete(f"/token/{token.serial}", headers=self.headers).json["result"]["value"] == 1
