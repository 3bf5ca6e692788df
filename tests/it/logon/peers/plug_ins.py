"""The requests of privacyIDEA's plug-ins go to the real server and to the nodes, set up as docs/applications/windows-logon.md says."""

import json
import re
import ssl
import urllib.error
import urllib.request
from pathlib import Path
from urllib.parse import urlencode

from host import AUTHORITY, BALANCER, DEADLINE, SCRATCH, Daemon, run, wait_until, write
from nodes import ADDRESSES, Person, Sms, block
from real_server import PrivacyIdea

people = {}


class Watchword:
    key = None

    def __init__(self, origin=f"https://{ADDRESSES[1]}:8443"):
        self.url = f"{origin}/privacyidea/{self.key}"

    def approve(self, person, shown):
        person.approve(shown)

    def decline(self, person):
        person.phone("decline")


def send(url, body=None, kind="application/x-www-form-urlencoded"):
    """Returns the status and the body, which is None if it is empty."""
    request = urllib.request.Request(url, body and body.encode(), {"Content-Type": kind})
    tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=AUTHORITY))
    try:
        response = urllib.request.build_opener(tls, urllib.request.ProxyHandler({})).open(request, timeout=DEADLINE)
    except urllib.error.HTTPError as error:
        response = error
    text = response.read()
    return response.status, json.loads(text) if text.startswith(b"{") else text or None


def check(server, user, typed, transaction=None, **more):
    fields = {"pass": typed, "transaction_id": transaction, "user": user, **more}
    return send(f"{server.url}/validate/check", urlencode({name: value for name, value in fields.items() if value is not None}))


def poll(server, transaction):
    return send(f"{server.url}/validate/polltransaction?transaction_id={transaction}")


def transaction_of(answer):
    return answer[1]["detail"]["transaction_id"]


def as_plug_ins_read(answer):
    """Each field that the credential provider or the PAM module reads. Of texts and ids, only the type counts."""
    status, body = answer
    result, detail = body["result"], body["detail"] or {}
    kind = lambda record, name: type(record[name]).__name__ if name in record else None
    # Plug-ins know only the types push, smartphone, webauthn and passkey.
    challenge = lambda one: (one["type"].replace("hotp", "totp"), one["client_mode"], kind(one, "message"), kind(one, "serial"),
                             one.get("image"), one["transaction_id"] == detail["transaction_id"])
    return {
        "HTTP": status,
        **{name: result.get(name) for name in ["authentication", "status", "value"]},
        "error": "error" in result and (result["error"]["code"], kind(result["error"], "message")),
        **{name: kind(detail, name) for name in ["message", "transaction_id"]},
        "multi_challenge": [challenge(one) for one in detail.get("multi_challenge", [])],
        **{name: detail.get(name) for name in ["preferred_client_mode", "challenge_status", "username", "passkey",
                                               "enroll_via_multichallenge", "enroll_via_multichallenge_optional"]},
        **{name: body.get(name) for name in ["auth_items", "versionnumber"]},
    }


def journey(server):
    """Yields each step with its answer."""
    jo, mo = people["jo"], people["mo"]
    yield "a passcode", check(server, "jo", jo.passcodes[0])
    yield "the same again", check(server, "jo", jo.passcodes[0])
    yield "a wrong passcode", check(server, "jo", jo.wrong_passcode)
    yield "with a realm", check(server, "jo", jo.passcodes[1], realm="corp")
    yield "with an empty transaction", check(server, "jo", jo.passcodes[2], "")
    yield "in JSON", send(f"{server.url}/validate/check", json.dumps({"user": "jo", "pass": jo.passcodes[3]}), "application/json")
    yield "by GET", send(f"{server.url}/validate/check?user=jo&pass={jo.passcodes[4]}")
    yield "an unknown user", check(server, "nobody", "123456")
    yield "no user", check(server, None, "123456")
    yield "a user without a method", check(server, "kim", "")

    yield "token: an empty pass", (asked := check(server, "jo", ""))
    token = transaction_of(asked)
    yield "token: a poll", poll(server, token)
    yield "token: a wrong passcode", check(server, "jo", jo.wrong_passcode, token)
    yield "token: Enter alone", check(server, "jo", "", token)
    yield "token: another user", check(server, "mo", mo.passcodes[0], token)
    yield "token: the passcode", check(server, "jo", jo.passcodes[5], token)
    yield "token: the next passcode, too", check(server, "jo", jo.passcodes[6], token)
    yield "token: an invented transaction", check(server, "jo", jo.passcodes[6], "01234567890123456789")

    yield "SMS: an empty pass", (asked := check(server, "sam", ""))
    sms, passcode = transaction_of(asked), Sms.passcode()
    yield "SMS: a wrong passcode", check(server, "sam", f"{(int(passcode) + 1) % 10**6:06}", sms)
    yield "SMS: the passcode", check(server, "sam", passcode, sms)
    yield "SMS: the same again", check(server, "sam", passcode, sms)

    yield "app: an empty pass", (asked := check(server, "mo", ""))
    push = transaction_of(asked)
    yield "app: a poll", poll(server, push)
    yield "app: Enter too early", check(server, "mo", "", push)
    server.approve(mo, asked[1]["detail"]["message"])
    yield "app: a poll after the approval", poll(server, push)
    yield "app: the id in the path", send(f"{server.url}/validate/polltransaction/{push}")
    yield "app: another user", check(server, "jo", "", push)
    yield "app: the last check", check(server, "mo", "", push)
    yield "app: a poll after it", poll(server, push)
    yield "app: the last check again", check(server, "mo", "", push)
    push = transaction_of(check(server, "mo", ""))
    server.decline(mo)
    yield "app: a poll after a denial", poll(server, push)
    yield "app: a check after a denial", check(server, "mo", "", push)
    yield "app: a passcode instead", check(server, "mo", mo.passcodes[0], transaction_of(check(server, "mo", "")))
    yield "a poll for an invented transaction", poll(server, "01234567890123456789")
    yield "a poll for nothing", send(f"{server.url}/validate/polltransaction")


def the_manuals_commands_give_a_key(nodes):
    for name, *methods in [("jo", "token"), ("mo", "token", "app"), ("sam", "sms"), ("kim",)]:
        people[name] = Person(nodes, name, *methods)
        print(f"    added {name}")
    nodes.cli("settings", "set", "app.url", "https://mfa.example.org")
    printed = run("sh", "-ec", block("applications/windows-logon.md", "Add the application", "sh"))
    Watchword.key = re.search(r"wwk_\S+", printed)[0]
    # The script in the manual sets the values that the command prints.
    script = block("applications/windows-logon.md", "Set up Windows", "powershell")
    values = nodes.cli("application", "show", "windows").split("APPLICATION SETTING")[1]
    for name, value in re.findall(r"^ +(\w+) += '(.*)'$", script, re.M):
        assert re.search(rf"^\W*{name}\W+{value.lstrip('/')}\b", values, re.M), (name, value, values)


def the_answers_agree_with_privacyideas(_):
    real = []
    for step, answer in journey(PrivacyIdea(people)):
        real.append((step, as_plug_ins_read(answer)))
        print(f"    privacyIDEA answered: {step}")
    for (step, expected), (_, answer) in zip(real, journey(Watchword()), strict=True):
        assert as_plug_ins_read(answer) == expected, (step, as_plug_ins_read(answer), expected)
        print(f"    {step}: both {expected['authentication'] or expected['error'][0]}")


def what_is_not_served_gets_an_error_that_plug_ins_can_read(_):
    origin, url = f"https://{ADDRESSES[1]}:8443", Watchword().url
    unserved = ["validate/initialize", "validate/triggerchallenge", "auth", "token/"]
    keyless = ["validate/check", "privacyidea/validate/check", f"privacyidea/{Watchword.key[:-1]}/validate/check"]
    for url, code in [(f"{url}/{path}", 601) for path in unserved] + [(f"{origin}/{path}", 4033) for path in keyless]:
        _, body = send(url, "user=jo&pass=")
        assert body["result"]["error"]["code"] == code and "wwk_" not in json.dumps(body), (url, body)


def a_login_goes_on_at_another_node_when_its_node_dies(nodes):
    first, fallback = Watchword(f"https://{ADDRESSES[0]}:8443"), Watchword()
    asked = check(first, "mo", "")
    nodes.kill(0)
    wait_until("another node leads", lambda: check(fallback, "kim", "")[0] == 200)
    people["mo"].approve(asked[1]["detail"]["message"])
    wait_until("the poll succeeds", lambda: (poll(fallback, transaction_of(asked))[1] or {}).get("result", {}).get("value"))
    for expected in "ACCEPT", "REJECT":
        assert check(fallback, "mo", "", transaction_of(asked))[1]["result"]["authentication"] == expected


def the_manuals_proxies_pass_requests_on(_):
    run("sh", "-ec", "cp server.pem /etc/ssl/mfa/proxy.pem; cp server.key /etc/ssl/mfa/proxy.pem.key")
    # The nodes know the proxy at 127.0.0.1. Both proxies log each request, as Debian's do.
    fitted = lambda heading, kind: block("cluster/reverse-proxy.md", heading, kind).replace("nodes.example.org", "mfa.example.org")
    folders = "".join(f"{use}_temp_path {SCRATCH};" for use in ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"])
    nginx = f"""daemon off; master_process off; pid {SCRATCH}/nginx.pid; events {{}}
        http {{ access_log /dev/stderr; proxy_bind 127.0.0.1; {folders} {fitted("nginx", "nginx")} }}"""
    haproxy = fitted("HAProxy", "haproxy").replace(
        "defaults\n", "defaults\n    log stderr format raw daemon\n    option httplog\n    source 127.0.0.1\n")
    for name, command in [("nginx", ["-e", "stderr", "-c", write("nginx.conf", nginx)]),
                          ("haproxy", ["-db", "-f", write("haproxy.cfg", haproxy)])]:
        proxy = Daemon(name, [f"/usr/sbin/{name}", *command], (BALANCER, 443))
        # The first node is down, so nginx has an error to log.
        for _ in ADDRESSES:
            assert check(Watchword("https://mfa.example.org"), "jo", "")[1]["result"]["authentication"] == "CHALLENGE"
        send("https://mfa.example.org/logged")
        wait_until("the proxy logs", lambda: "/logged" in proxy.log.read_text())
        proxy.stop()


def a_node_without_a_quorum_answers_without_a_body(nodes):
    Path("records.log").write_text(nodes.cli("audit", "--format", "json") + nodes.cli("sign-ins", "--format", "json"))
    nodes.kill(2)
    nodes.wait_for_health(1, is_ready=False)
    assert poll(Watchword(), "1") == check(Watchword(), "jo", people["jo"].passcodes[7]) == (503, None)


def the_key_is_in_no_log_record_or_metric(_):
    metrics = run("curl", "-f", f"{ADDRESSES[1]}:7480/metrics")
    assert 'watchword_privacyidea_requests_total{result="wrong_key"} 3' in metrics, metrics
    # The first part of a key is its id, which is public.
    secret = Watchword.key.split("_", 2)[2][:-1]
    for name, text in [("metrics", metrics), *((log.name, log.read_text()) for log in SCRATCH.glob("*.log"))]:
        assert secret not in text, name


CHECKS = [
    the_manuals_commands_give_a_key,
    the_answers_agree_with_privacyideas,
    what_is_not_served_gets_an_error_that_plug_ins_can_read,
    a_login_goes_on_at_another_node_when_its_node_dies,
    the_manuals_proxies_pass_requests_on,
    a_node_without_a_quorum_answers_without_a_body,
    the_key_is_in_no_log_record_or_metric,
]
