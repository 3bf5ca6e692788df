"""Sites that use docs/web/openid-connect.md, and users who sign in to them on Watchword's page."""

import re
import time
from urllib.parse import urljoin

import sign_ins
from host import AUTHORITY, BALANCER, NODES, Daemon, run, write
from recipes import block

from cluster import Person

PAGE = "web/openid-connect.md"
SITE = "127.0.0.1"


def set_up(cluster, heading, name):
    """Publishes port 8000 as https://`name`, and adds the application. Returns the recipe's settings for the site."""
    with open("/etc/hosts", "a") as hosts:
        hosts.write(f"{SITE} {name}\n")
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
        "-keyout", "site.pem.key", "-out", "site.pem", "-CA", AUTHORITY, "-CAkey", "ca.key",
        "-addext", f"subjectAltName=DNS:{name}", "-addext", "basicConstraints=CA:FALSE")
    config = write("https.cfg", f"""defaults
    timeout connect 5s
    timeout client 2m
    timeout server 2m
listen nodes
    bind {BALANCER}:443
    server node1 {NODES[0]}:8443
    server node2 {NODES[1]}:8443
listen site
    mode http
    bind {SITE}:443 ssl crt site.pem
    http-request set-header X-Forwarded-Proto https
    server site {SITE}:8000
""")
    Daemon("https", ["haproxy", "-db", "-f", config], (SITE, 443))
    cluster.cli("settings", "set", "app.url", "https://mfa.example.org")
    cluster.cli("group", "add", "staff")
    secret = re.search(r"shown only now: (\w+)", run("sh", "-ec", f"exec 2>&1\n{block(heading, 'sh', PAGE)}"))[1]
    return block(heading, "python", PAGE).replace('"SECRET"', f'"{secret}"')


def users_sign_in(what, cluster, begin, signed_in_user):
    """`begin` returns a new browser at Watchword's page. `signed_in_user` asks the site whose session a browser has."""
    tom, pia = sign_ins.new_users(cluster)
    otto = Person(cluster, "otto", app=False)
    cluster.cli("group", "add-member", "staff", tom.name, pia.name)
    sign_ins.give_local_passwords(cluster, tom, pia, otto)

    def enter(person, passcode=None):
        browser = begin()
        browser.submit(username=person.name, password=person.password)
        if passcode:
            browser.submit(answer=passcode)
        return browser

    passcode = tom.passcodes.pop(0)
    assert signed_in_user(enter(tom, passcode)) == tom.name, tom.attempts()
    browser = enter(tom)
    assert browser.form_with("answer") and not signed_in_user(browser)
    sign_ins.assert_denied(tom, "passcode used already", lambda: signed_in_user(enter(tom, passcode)))
    print(f"  {what}: a passcode is allowed; the password alone and the used passcode are denied")

    browser = enter(otto)
    assert "does not have access to this application" in browser.page.text and not signed_in_user(browser)
    print(f"  {what}: a user outside the allowed group is denied")

    browser = enter(pia)
    approval = time.monotonic() + sign_ins.SLOW_APPROVAL
    assert pia.questions("10s"), pia.attempts()
    assert signed_in_user(enter(tom, tom.passcodes.pop(0))) == tom.name, tom.attempts()
    time.sleep(max(0, approval - time.monotonic()))
    pia.phone("approve", "--number", re.search(r'id="number">(\d+)', browser.page.text)[1])
    browser.open(urljoin(browser.page.url, re.search(r'href="([^"]*)">I have confirmed', browser.page.text)[1]))
    assert signed_in_user(browser) == pia.name, pia.attempts()
    print(f"  {what}: a push approved after {sign_ins.SLOW_APPROVAL} s is allowed, and another user signs in meanwhile")
