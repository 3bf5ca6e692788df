#!/usr/bin/python3
"""A client that is generated from our WSDL calls every operation. The effects must show in the API and the audit.

Usage: WATCHWORD_CONFIG=FILE clients.py zeep|mono PROGRAM https://HOST:PORT CA_FILE
"""

import json
import os
import subprocess
import sys
import tempfile
import threading
import xml.etree.ElementTree
from pathlib import Path

import requests
import zeep
import zeep.helpers

CLIENT, PROGRAM, SERVER, AUTHORITY = sys.argv[1:]
URL = SERVER + "/MultiFactorAuthWebServiceSdk/PfWsSdk.asmx"
USER, BY, PASSWORD = "ann@example.org", "CORP\\desk", "correct horse"


class Fault(Exception):
    """The generated client has thrown an exception."""


def session():
    made = requests.Session()
    made.trust_env, made.verify = False, AUTHORITY
    return made


class Zeep:
    def __init__(self, _folder):
        self.session = session()
        self.service = zeep.Client(URL + "?WSDL", transport=zeep.Transport(session=self.session)).service

    def call(self, key, method, *arguments):
        self.session.auth = ("service", key)
        try:
            reply = zeep.helpers.serialize_object(self.service[method](*arguments), dict)
        except zeep.exceptions.Fault as fault:
            raise Fault(fault.message) from None
        return [self.plain(value) for value in reply.values()] if isinstance(reply, dict) else [reply]

    @staticmethod
    def plain(value):
        """zeep wraps a list into its element, and reads an empty text as None."""
        if not isinstance(value, dict):
            return value
        if len(value) == 1:
            return [Zeep.plain(item) for item in next(iter(value.values()))]
        return {name: "" if field is None else field for name, field in value.items()}


class Mono:
    def __init__(self, folder):
        # Mono keeps the authorities that it trusts below this folder.
        options = {"cwd": folder, "env": {"PATH": os.environ["PATH"], "HOME": folder, "LANG": "C.UTF-8"}}
        sources = ["PfWsSdk.cs", Path(__file__).resolve().with_name("Bridge.cs")]
        for command in (
            ["cert-sync", "--quiet", "--user", AUTHORITY],
            ["wsdl", "-nologo", "-out:PfWsSdk.cs", URL + "?WSDL"],
            ["mcs", "-warnaserror", "-r:System.Web.Services", "-r:System.Web.Extensions", "-out:bridge.exe", *sources],
        ):
            subprocess.run(command, check=True, **options)
        bridge = ["mono", "bridge.exe", SERVER + "/phonefactorwebservicesdk/pfwssdk.asmx"]
        self.bridge = subprocess.Popen(bridge, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8", **options)

    def call(self, *call):
        print(json.dumps(call), file=self.bridge.stdin, flush=True)
        reply = json.loads(self.bridge.stdout.readline())
        if isinstance(reply, dict):
            raise Fault(reply["fault"])
        return reply


def watchword(*arguments):
    done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert done.returncode == 0, (arguments, done.stderr)
    return done.stdout.strip()


def add_program(name, policy, *permissions):
    watchword("application", "add", "sdk", name, "--number-matching", "no", *policy)
    return watchword("key", "add", name, *(word for one in permissions for word in ("--permission", one)))


class Story:
    """The life of one user."""

    def __init__(self, folder):
        watchword("settings", "set", "soap.enabled", "1")
        self.key = add_program("scripts", ["--first-factor", "none"], "users.edit", "logins.decide")
        self.password_key = add_program("website", [], "logins.decide")
        self.api_key = add_program("checks", [], "users.edit", "changes.see", "logins.see")
        self.client = {"zeep": Zeep, "mono": Mono}[CLIENT](folder)
        self.phone = ["--file", folder + "/phone.json"]
        self.called, self.audited = set(), 0

    def api(self, path, method="GET", body=None):
        headers = {"Authorization": "Bearer " + self.api_key}
        return session().request(method, f"{SERVER}/MultiFactorAuthWebServiceSdk/v1{path}", json=body, headers=headers).json()

    def user(self):
        return self.api("/users/ann")

    def call(self, method, *arguments, audit=(), key=None):
        """Returns the result and the outputs. The audit must have got just these actions."""
        reply = self.client.call(key or self.key, method, *arguments)
        changes = self.api("/events?by=scripts")["items"][self.audited :]
        self.audited += len(changes)
        assert [change["action"] for change in changes] == list(audit), (method, reply, changes)
        assert all((change["actor"], change["from"]) == ("application", "127.0.0.1") for change in changes), changes
        self.called.add(method)
        print(f"{method}: {reply[0]}", *(["- audit:", *audit] if audit else []), flush=True)
        return reply

    def done(self, method, *arguments, **options):
        """Expects success. Returns the outputs."""
        result, *outputs, error = self.call(method, *arguments, **options)
        assert result is True and error["Code"] == 0, (method, result, error)
        return outputs

    def answered(self, answer, after_seconds, call):
        """Makes a call, while the user answers in the app."""
        phone = threading.Timer(after_seconds, watchword, ["phone", answer, *self.phone])
        phone.start()
        reply = call()
        phone.join()
        return reply

    def connect(self):
        assert self.call("TestSecurity") == ["secure"]
        assert self.call("TestMasterConnection_2") == ["connected"]
        self.done("TestMasterConnection")
        for key, words in (("wrong", ("HTTP status", "key is missing or wrong")), (self.password_key, ("permission",))):
            try:
                raise AssertionError(self.client.call(key, "UserExists", USER))
            except Fault as fault:
                assert any(one in str(fault) for one in words), fault

    def add(self):
        name = {"FirstName": "Änn", "LastName": "<Doe>&Co", "EmailAddress": USER, "UserGroup": "staff"}
        modes = {"Mode": "voiceCall", "PinMode": "standard", "SmsDirection": "twoWay", "SmsMode": "otp", "PhoneAppMode": "standard"}
        settings = {**name, **modes, "CountryCode": "1", "Phone": "2025550123", "Enabled": True, "PinChangeRequired": False}
        assert self.call("UserExists", USER)[0] is False
        self.done("AddUser_3", USER, settings, False, BY, audit=["user.add", "user.edit"])
        user = self.user()
        assert (user["full_name"], user["method"], user["devices"][0]["number"]) == ("Änn <Doe>&Co", "call", "+12025550123"), user
        assert self.call("UserExists", USER)[0] is True
        (read,) = self.done("GetUserSettings_3", USER)
        assert all(read[field] == value for field, value in settings.items() if field != "SmsDirection"), read

    def change(self):
        self.done("ChangeUserInformation", USER, {"FirstName": "Ann", "LastName": "Doe"}, BY, audit=["user.edit"])
        assert (self.user()["full_name"], self.user()["mail"]) == ("Ann Doe", USER)
        phone = {"CountryCode": "49", "Phone": "1712345678", "BackupCountryCode": "49", "BackupPhone": "3022730000", "BackupExtension": "12"}
        self.done("ChangePhone", USER, phone, False, BY, audit=["device.add", "device.add", "device.revoke"])
        assert [device["number"] for device in self.user()["devices"]] == ["+491712345678", "+493022730000"]
        assert self.done("GetPhone", USER) == [{**phone, "Extension": ""}]
        self.done("ChangeMode_2", USER, "smsText", False, BY, audit=["device.add", "user.edit"])
        assert self.user()["method"] == "text"
        for method, arguments, action, state in (
            ("Disable", [], "user.edit", "disabled"),
            ("Enable", [False], "user.edit", "enabled"),
            ("BlockUser", ["lost phone"], "user.block", "blocked"),
            ("UnblockUser", ["found it"], "user.unblock", "enabled"),
        ):
            self.done(method, USER, *arguments, BY, audit=[action])
            assert self.user()["state"] == state

    def find(self):
        names = ["ann*", False, "", False, "doe", False, None, False]
        rows, is_complete = self.done("FindUsers", *names, "", "standard", False, True, True, 10)
        assert is_complete and [(row["Username"], row["Phone"]) for row in rows] == [("ann", "1712345678")], rows
        modes = ["smsText", True, "standard", True, "oneWay", True, "otp", True, "standard", False]
        assert self.done("FindUsers_4", *names, "staff", True, "", *modes, "allUsers", None, True, False, 10) == [rows, True]

    def log_in(self):
        login = ["pfsdk", "198.51.100.7", "Password reset", True]
        for method in ("OneTimeBypass", "OneTimeBypass_2"):
            self.done(method, USER, "phone at home", 15, BY, audit=["user.bypass"])
            assert self.user()["bypass_detail"] == f"phone at home (for {BY}), by scripts"
            _, number = self.done("PfAuthUser_4", USER, *login)
            attempt = self.api("/attempts")["items"][-1]
            assert (str(attempt["number"]), attempt["client"], attempt["remote"]) == (number, "scripts", login[1]), attempt

        code = self.api("/users/ann/enrolments", "POST", {})["code"]
        watchword("phone", "activate", code, "--server", SERVER, "--ca-file", AUTHORITY, "--label", "Ann's phone", *self.phone)
        # After 15 seconds, the answer begins with spaces.
        self.answered("approve", 17, lambda: self.done("PfAuthUser_5", USER, *login, "phoneApp", "", "", ""))
        self.done("ChangeMode_2", USER, "phoneApp", False, BY, audit=["user.edit"])
        result, call_result, _, error = self.answered("decline", 0, lambda: self.call("PfAuthUser_4", USER, *login))
        assert (result, call_result["Code"], error["Code"]) == (False, 12, 12), error

        self.api("/users/ann", "PATCH", {"password": PASSWORD})

        def combined(password):
            return self.call("CombinedAuthUser_4", USER, password, "userportal", *login, key=self.password_key)[:3]

        assert self.answered("approve", 0, lambda: combined(PASSWORD)) == [True, True, True]
        assert combined("wrong horse") == [False, False, False]
        assert [attempt["accepted"] for attempt in self.api("/attempts?client=website")["items"] if not attempt["continued"]] == [True, False]

    def leave(self):
        self.done("ChangePin", USER, {"Pin": "8305", "PinChangeRequired": True}, False, BY, audit=["user.pin"])
        assert self.user()["has_pin"] and self.user()["pin_expired"]
        modes = [self.done("GetUserSettings" + version, USER)[0]["Mode"] for version in ("", "_2", "_3")]
        assert modes == ["voiceCall", "phoneApp", "phoneApp"], modes
        ((app,),) = self.done("GetUserDevices", USER)
        assert app["DeviceName"] == "Ann's phone"
        self.done("DeleteUserDevice", app["UserDeviceId"], BY, audit=["device.revoke"])
        assert all(device["kind"] != "app" for device in self.user()["devices"])
        self.done("DeleteUser", USER, BY, audit=["user.delete"])
        assert self.user()["status"] == 404
        result, settings, error = self.call("GetUserSettings", USER)
        assert (result, settings, error["Code"]) == (False, None, 404), error


def main():
    with tempfile.TemporaryDirectory() as folder:
        story = Story(folder)
        for chapter in (story.connect, story.add, story.change, story.find, story.log_in, story.leave):
            chapter()
    wsdl = xml.etree.ElementTree.fromstring(session().get(URL + "?WSDL").content)
    declared = {operation.get("name") for operation in wsdl.findall("{*}portType/{*}operation")}
    assert declared == story.called and len(declared) == 27, declared ^ story.called
    print(f"{CLIENT} has called all {len(declared)} operations; the audit has {story.audited} changes by the key")


main()
