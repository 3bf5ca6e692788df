"""What users and programs do, once each. A function fails if it does not get the answer that it should."""

import base64
import hashlib
import random
import re
import secrets
import socket
import time
import zlib
from concurrent.futures import ThreadPoolExecutor
from subprocess import run as run_process
from urllib.parse import parse_qs, urlencode, urlsplit

import requests
import zeep
from browser import Browser
from company import CALLBACK, NODES, PASSWORD, RADSEC_PROXY, SECRET, SITE, URL
from directories import connect
from host import AUTHORITY, BALANCER, DEADLINE, run, write

API = f"{URL}/MultiFactorAuthWebServiceSdk"
# How long a slow user takes, in seconds.
PAUSE = 30


class WrongAccept(Exception):
    """Not even a restart excuses this."""


def any_node():
    return random.choice(list(NODES.values()))


def radius(attributes, server=None, kind="auth"):
    """Returns radclient's account of the reply. It repeats the request, as a gateway does."""
    lines = attributes if server else f"{attributes}, Packet-Src-IP-Address = 127.0.0.2"
    command = ["radclient", "-x", "-r", "16", "-t", "5", server or any_node(), kind, SECRET]
    return run_process(command, input=lines, capture_output=True, text=True, check=False).stdout.partition("Received ")[2]


def access_request(user, typed, state="", server=None):
    state = state and f", State = {state}"
    return radius(f'User-Name = "{user.name}", User-Password = "{typed}", Message-Authenticator = 0x00{state}', server)


def expect(code, reply):
    if reply.startswith("Access-Accept") and code != "Access-Accept":
        raise WrongAccept(reply)
    assert reply.startswith(code), f"expected {code}: {reply or 'no reply'}"


def call(method, url, key, **options):
    answer = requests.request(method, url, headers={"Authorization": f"Bearer {key}"}, timeout=DEADLINE, **options)
    answer.raise_for_status()
    return answer.json() if answer.content else None


def vpn_with_accounting(_, user):
    expect("Access-Accept", access_request(user, f"{PASSWORD},{user.passcode()}"))
    session = f'User-Name = "{user.name}", Acct-Session-Id = "{secrets.token_hex(8)}"'
    for status in "Start", "Stop":
        expect("Accounting-Response", radius(f"{session}, Acct-Status-Type = {status}", kind="acct"))


def replayed_passcode(_, user):
    typed = f"{PASSWORD},{user.passcode()}"
    expect("Access-Accept", access_request(user, typed))
    expect("Access-Reject", access_request(user, typed))


def mistyped_password(_, user):
    expect("Access-Reject", access_request(user, f"correct hoarse,{user.passcode()}"))
    expect("Access-Accept", access_request(user, f"{PASSWORD},{user.passcode()}"))


def slow_passcode(_, user):
    reply = access_request(user, PASSWORD)
    expect("Access-Challenge", reply)
    time.sleep(PAUSE)
    expect("Access-Accept", access_request(user, user.passcode(), re.search(r"State = (\w+)", reply)[1]))


def unanswered_prompt(_, user):
    expect("Access-Challenge", access_request(user, PASSWORD))


def push(_, user, pause=0):
    with ThreadPoolExecutor(1) as pool:
        reply = pool.submit(access_request, user, PASSWORD)
        time.sleep(pause)
        user.phone("approve")
        expect("Access-Accept", reply.result())


def slow_push(company, user):
    push(company, user, PAUSE)


def ignored_push(company, user):
    expect("Access-Reject", access_request(user, PASSWORD))
    # The same user can get this job each time, and would be locked out without a successful sign-in between.
    push(company, user)


def radsec(_, user):
    expect("Access-Accept", access_request(user, f"{PASSWORD},{user.passcode()}", server=RADSEC_PROXY))


def wifi(_, user):
    config = write(f"{user.name}.eap", f"""network={{
key_mgmt=WPA-EAP\neap=TTLS\nphase2="auth=PAP"\nca_cert="{AUTHORITY}"
identity="{user.name}"\npassword="{PASSWORD},{user.passcode()}"\n}}""")
    run("eapol_test", "-c", config, "-a", any_node(), "-A", "127.0.0.2", "-s", SECRET, "-M", secrets.token_bytes(6).hex(":"))


def ldap(company, user):
    directory = company.directory
    connection = connect(f"ldaps://{BALANCER}", directory.lookup, directory.lookup_password)
    try:
        assert connection.bind() and connection.search(directory.base, f"(uid={user.name})"), connection.result
        assert connection.rebind(user.dn, f"{PASSWORD},{user.passcode()}"), connection.result
    finally:
        connection.unbind()


def windows_logon(company, user):
    answer = requests.post(f"{URL}/privacyidea/{company.windows_key}/validate/check",
                           {"user": user.name, "pass": user.passcode()}, timeout=DEADLINE)
    answer.raise_for_status()
    assert answer.json()["result"]["value"] is True, answer.text


def rest_api(company, user):
    body = {"username": user.name, "password": PASSWORD}
    opened = call("POST", f"{API}/v1/authentications", company.api_key, json=body)
    ended = call("POST", f"{API}/v1/authentications/{opened['id']}/answers", company.api_key, json={"answer": user.passcode()})
    assert ended["status"] == "accepted", ended


def adfs(company, user):
    """The calls of the adapter."""
    sign_in = {"username": user.name, "sign_in": secrets.token_hex(16)}
    call("GET", f"{API}/v1/choices", company.adfs_key, params=sign_in)
    ended = call("POST", f"{API}/v1/authentications", company.adfs_key, json={"username": user.name, "passcode": user.passcode()})
    assert ended["status"] == "accepted", ended
    call("POST", f"{API}/v1/redemptions", company.adfs_key, json=sign_in | {"attempt": ended["attempt"]})


def soap(company, user):
    with requests.Session() as session:
        session.auth = ("script", company.api_key)
        service = zeep.Client(f"{API}/PfWsSdk.asmx?WSDL", transport=zeep.Transport(session=session)).service
        assert service.UserExists(user.name)["UserExistsResult"]


def scim(company, _):
    body = {"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": f"guest-{secrets.token_hex(4)}"}
    guest = call("POST", f"{URL}/scim/v2/Users", company.scim_token, json=body)
    found = call("GET", f"{URL}/scim/v2/Users", company.scim_token, params={"filter": f'userName eq "{body["userName"]}"'})
    assert [one["id"] for one in found["Resources"]] == [guest["id"]], found


def openid_connect(company, user):
    verifier = secrets.token_urlsafe(32)
    challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).rstrip(b"=")
    with Browser() as browser:
        issuer = browser.get(f"{URL}/sso/.well-known/openid-configuration", timeout=DEADLINE).json()
        query = {"client_id": "chat", "redirect_uri": CALLBACK, "response_type": "code", "scope": "openid",
                 "code_challenge": challenge, "code_challenge_method": "S256"}
        browser.sign_in(f"{issuer['authorization_endpoint']}?{urlencode(query)}", user)
    form = {"grant_type": "authorization_code", "code": parse_qs(urlsplit(browser.url).query)["code"],
            "code_verifier": verifier, "redirect_uri": CALLBACK}
    tokens = requests.post(issuer["token_endpoint"], form, auth=("chat", company.oidc_secret), timeout=DEADLINE).json()
    assert call("GET", issuer["userinfo_endpoint"], tokens["access_token"])["sub"]


def saml(_, user):
    request = f"""<AuthnRequest xmlns="urn:oasis:names:tc:SAML:2.0:protocol" ID="_{secrets.token_hex(16)}" Version="2.0"
        IssueInstant="{time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}"><Issuer
        xmlns="urn:oasis:names:tc:SAML:2.0:assertion">payroll</Issuer></AuthnRequest>"""
    query = urlencode({"SAMLRequest": base64.b64encode(zlib.compress(request.encode(), wbits=-15))})
    with Browser() as browser:
        browser.sign_in(f"{URL}/sso/saml/sign-in?{query}", user)
    assert b"status:Success" in base64.b64decode(browser.reply()["SAMLResponse"])


def entra(company, user):
    with Browser() as browser:
        browser.open(f"{URL}/sso/entra/authorize", company.entra.request(user))
        browser.submit("/sign-in/verify")
        browser.fill("answer", answer=user.passcode())
    assert "id_token" in browser.reply(), browser.reply()


def forward_auth(_, user):
    with Browser() as browser:
        browser.sign_in(f"{SITE}/", user)
        for _ in range(10):
            browser.open(f"{SITE}/")
            assert browser.page.headers["Content-Type"] == "image/gif", browser.url


def portal(_, user):
    with Browser() as browser:
        browser.sign_in(f"{URL}/MultiFactorAuth/", user)
        assert any(form.action.endswith("/sign-out") for form in browser.forms), browser.url


def abandoned_page(_, user):
    with Browser() as browser:
        browser.enter_password(f"{URL}/MultiFactorAuth/", user)


def silent_connection(*_):
    """The node must close it."""
    with socket.create_connection((any_node(), random.choice([8443, 636, 2083])), timeout=2 * DEADLINE) as connection:
        while connection.recv(1024):
            pass


def directory_change(company, user):
    connection = connect(company.directory.url, f"cn=admin,{company.directory.base}", "admin")
    assert connection.bind() and connection.modify(user.dn, {"sn": [("MODIFY_REPLACE", [secrets.token_hex(4)])]})
    connection.unbind()


WITH_TOKEN = [vpn_with_accounting, replayed_passcode, mistyped_password, slow_passcode, unanswered_prompt, radsec, wifi, ldap,
              windows_logon, rest_api, adfs, soap, scim, openid_connect, saml, entra, forward_auth, portal, abandoned_page,
              silent_connection, directory_change]
WITH_PHONE = [push, slow_push, ignored_push]
