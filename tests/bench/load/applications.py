#!/usr/bin/python3
"""The load of applications.sh.

    add SOCKET COUNT KIND...       adds applications of these kinds in turn
    sign-in PORT USERS.CSV COUNT   each of the gateways that `add` has made signs one user in, 32 at a time: seconds in all
    saml-request ENTITY_ID         prints an AuthnRequest for a URL
"""

import asyncio
import base64
import csv
import hashlib
import hmac
import http.client
import ipaddress
import itertools
import json
import os
import socket
import sys
import time
import zlib
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import quote

from validate import hotp

SECRET = b"bench-secret-0123456789"
IN_FLIGHT = 32
ACCESS_REQUEST, ACCESS_ACCEPT = 1, 2
USER_NAME, USER_PASSWORD, MESSAGE_AUTHENTICATOR = 1, 2, 80


def address(number):
    return str(ipaddress.ip_address("127.1.0.0") + number)


def application(kind, number):
    site = f"https://site-{number}.example.org"
    protocols = {
        "radius": {"radius": {"addresses": [address(number)], "secret": SECRET.decode()}},
        "ldap": {"ldap": {"addresses": [address(number)]}},
        "oidc": {"oidc": {"redirect_uris": [site]}},
        "saml": {"saml": {"entity_id": site, "consumer_urls": [site]}},
        "forward-auth": {"forward-auth": {"sites": [site]}},
    }
    policy = {"first_factor": "none"} if kind == "radius" else {}
    return {"name": f"{kind}-{number}", "protocol": protocols[kind], "policy": policy}


def add(path, count, *kinds):
    connection = http.client.HTTPConnection("watchword")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(path)
    for number, kind in zip(range(int(count)), itertools.cycle(kinds)):
        body = json.dumps(application(kind, number))
        connection.request("POST", "/MultiFactorAuthWebServiceSdk/v1/applications", body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        answer = response.read().decode()
        if response.status >= http.client.BAD_REQUEST:
            sys.exit(f"{body}: {answer}")


def access_request(user):
    authenticator = os.urandom(16)
    passcode = hotp(base64.b32decode(user["hotp_key"]), 0).encode().ljust(16, b"\0")
    hidden = bytes(one ^ other for one, other in zip(passcode, hashlib.md5(SECRET + authenticator).digest(), strict=True))
    values = [(USER_NAME, user["username"].encode()), (USER_PASSWORD, hidden), (MESSAGE_AUTHENTICATOR, bytes(16))]
    attributes = b"".join(bytes([kind, len(value) + 2]) + value for kind, value in values)
    packet = bytes([ACCESS_REQUEST, 0]) + (20 + len(attributes)).to_bytes(2, "big") + authenticator + attributes
    return packet[:-16] + hmac.digest(SECRET, packet, "md5")


async def send_all(port, requests):
    loop = asyncio.get_running_loop()
    for number, request in requests:
        with socket.socket(type=socket.SOCK_DGRAM) as gateway:
            gateway.setblocking(False)
            gateway.bind((address(number), 0))
            gateway.sendto(request, ("127.0.0.1", port))
            reply = await asyncio.wait_for(loop.sock_recv(gateway, 4096), 60)
        if reply[0] != ACCESS_ACCEPT:
            sys.exit(f"gateway {number} got a reply with code {reply[0]}")


def sign_in(port, users_file, count):
    users = itertools.islice(csv.DictReader(Path(users_file).read_text().splitlines()), int(count))
    requests = enumerate([access_request(user) for user in users])

    async def send():
        await asyncio.gather(*(send_all(int(port), requests) for _ in range(IN_FLIGHT)))

    start = time.monotonic()
    asyncio.run(send())
    print(f"{time.monotonic() - start:.3f}")


def saml_request(entity_id):
    request = (
        '<AuthnRequest xmlns="urn:oasis:names:tc:SAML:2.0:protocol" ID="_bench" Version="2.0" '
        f'IssueInstant="{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}">'
        f'<Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion">{entity_id}</Issuer></AuthnRequest>'
    )
    print(quote(base64.b64encode(zlib.compress(request.encode(), wbits=-15)), safe=""))


commands = {"add": add, "sign-in": sign_in, "saml-request": saml_request}
if len(sys.argv) < 3 or sys.argv[1] not in commands:
    sys.exit(__doc__)
commands[sys.argv[1]](*sys.argv[2:])
