#!/usr/bin/python3
"""The load of eap.sh: devices that log in by EAP-TTLS with PAP, over TLS 1.2 with X25519 and AES-128-GCM.

    logins PORT SECRET USERS.CSV PASSWORD IN_FLIGHT SECONDS   logins, seconds, its own processor seconds, rounds of a login
    abandon PORT SECRET COUNT IN_FLIGHT                       begins handshakes, and leaves each after the server's signature

A real supplicant spends more on a handshake than the server does, so it would be the limit. This one has the least TLS that
works: it keeps one ephemeral key, and does not look at the certificate. It does verify each RADIUS reply, the server's Finished, and
the keys in the Access-Accept. So a server can skip nothing. Any other answer, or none, ends the program with an error.
"""

import csv
import hmac
import itertools
import os
import socket
import struct
import sys
import time
from hashlib import md5, sha256

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

ACCESS_ACCEPT, ACCESS_CHALLENGE = 2, 11
STATE, VENDOR_SPECIFIC, EAP_MESSAGE = 24, 26, 79
# User-Name, and a Framed-MTU of 1400.
COMMON = b"\x01\x0banonymous\x0c\x06\0\0\x05\x78"
MS_MPPE_RECV_KEY, MS_MPPE_SEND_KEY = b"\0\0\x01\x37\x11", b"\0\0\x01\x37\x10"
TTLS, HAS_LENGTH, HAS_MORE = 21, 0x80, 0x40
CHANGE_CIPHER_SPEC, HANDSHAKE, APPLICATION_DATA = b"\x14\x03\x03", b"\x16\x03\x03", b"\x17\x03\x03"
SERVER_HELLO, SERVER_KEY_EXCHANGE = 2, 12
KEY = X25519PrivateKey.generate()


def sized(data, size):
    return len(data).to_bytes(size, "big") + data


# No session; ECDHE_RSA with AES_128_GCM_SHA256; no compression. The extensions: X25519, uncompressed points, RSA-PSS with SHA-256,
# the extended master secret, and secure renegotiation.
HELLO = bytes.fromhex("00 0002c02f 0100") + sized(bytes.fromhex("000a00040002001d 000b00020100 000d000400020804 00170000 ff01000100"), 2)
CLIENT_KEY_EXCHANGE = b"\x10" + sized(sized(KEY.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw), 1), 3)


def prf(secret, seed, length):
    """RFC 5246 section 5."""
    output, chain = b"", seed
    while len(output) < length:
        chain = hmac.digest(secret, chain, "sha256")
        output += hmac.digest(secret, chain + seed, "sha256")
    return output[:length]


def parts(data, head, size):
    """Splits records or handshake messages. The last `size` of their `head` bytes are the length."""
    at = 0
    while at < len(data):
        end = at + head + int.from_bytes(data[at + head - size:at + head], "big")
        yield data[at], data[at + head:end]
        at = end


def avp(code, value):
    """RFC 5281 section 10.1."""
    return struct.pack("!II", code, 0x40000008 + len(value)) + value + bytes(-len(value) % 4)


def tls(name, password):
    """Yields the device's flights, and is sent the server's. Yields the last together with the keys for the gateway."""
    random = os.urandom(32)
    hello = b"\x01" + sized(b"\x03\x03" + random + HELLO, 3)
    flight = b"".join(body for _, body in parts((yield HANDSHAKE + sized(hello, 2), None), 5, 2))
    messages = dict(parts(flight, 4, 3))
    server_random = messages[SERVER_HELLO][2:34]
    shared = KEY.exchange(X25519PublicKey.from_public_bytes(messages[SERVER_KEY_EXCHANGE][4:36]))
    transcript = sha256(hello + flight + CLIENT_KEY_EXCHANGE)
    master = prf(shared, b"extended master secret" + transcript.digest(), 48)
    block = prf(master, b"key expansion" + server_random + random, 40)
    cipher = AESGCM(block[:16])

    def sealed(kind, number, plain):
        number = number.to_bytes(8, "big")
        return kind + sized(number + cipher.encrypt(block[32:36] + number, plain, number + kind + len(plain).to_bytes(2, "big")), 2)

    finished = b"\x14" + sized(prf(master, b"client finished" + transcript.digest(), 12), 3)
    transcript.update(finished)
    flight = yield HANDSHAKE + sized(CLIENT_KEY_EXCHANGE, 2) + CHANGE_CIPHER_SPEC + b"\0\x01\x01" + sealed(HANDSHAKE, 0, finished), None
    finished = AESGCM(block[16:32]).decrypt(block[36:] + flight[-40:-32], flight[-32:], bytes(8) + HANDSHAKE + b"\0\x10")
    assert finished[4:] == prf(master, b"server finished" + transcript.digest(), 12), "a wrong Finished"
    credentials = avp(1, name) + avp(2, password + bytes(-len(password) % 16))
    yield sealed(APPLICATION_DATA, 1, credentials), prf(master, b"ttls keying material" + random + server_random, 64)


class Gateway:
    """One socket. Each login in flight is a generator that yields requests, and is sent their replies."""

    def __init__(self, port, secret):
        self.secret, self.rounds = secret.encode(), 0
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
        self.socket.connect(("127.0.0.1", int(port)))
        self.socket.settimeout(30)
        self.identifiers, self.waiting = itertools.cycle(range(256)), {}

    def run(self, logins, in_flight):
        for login in itertools.islice(logins, in_flight):
            self.send(login, next(login))
        while self.waiting:
            reply = self.socket.recv(4096)
            login, authenticator = self.waiting.pop(reply[1])
            assert reply[4:20] == md5(reply[:4] + authenticator + reply[20:] + self.secret).digest(), "a forged reply"
            try:
                self.send(login, login.send((reply, authenticator)))
            except StopIteration:
                if login := next(logins, None):
                    self.send(login, next(login))

    def send(self, login, attributes):
        identifier = next(number for number in self.identifiers if number not in self.waiting)
        authenticator = os.urandom(16)
        head = struct.pack("!BBH", 1, identifier, 38 + len(attributes)) + authenticator + b"\x50\x12"
        self.socket.send(head + hmac.digest(self.secret, head + bytes(16) + attributes, "md5") + attributes)
        self.waiting[identifier] = login, authenticator
        self.rounds += 1

    def log_in(self, name=b"", password=b"", abandons=False):
        device, keys, received = tls(name, password), None, b""
        identifier, response, state = 0, b"\x01anonymous", b""
        while True:
            eap = struct.pack("!BBH", 2, identifier, 4 + len(response)) + response
            reply, authenticator = yield COMMON + bytes([EAP_MESSAGE, 2 + len(eap)]) + eap + state
            if keys:
                assert reply[0] == ACCESS_ACCEPT, f"{name.decode()} is refused"
                assert self.key(reply, MS_MPPE_RECV_KEY, authenticator) + self.key(reply, MS_MPPE_SEND_KEY, authenticator) == keys
                return
            assert reply[0] == ACCESS_CHALLENGE, "a handshake is refused"
            eap = b""
            for kind, value in attributes(reply):
                if kind == EAP_MESSAGE:
                    eap += value
                elif kind == STATE:
                    state = bytes([STATE, 2 + len(value)]) + value
            identifier, method, flags = eap[1], eap[4], eap[5]
            assert method == TTLS, f"the server proposes method {method}"
            received += eap[10 if flags & HAS_LENGTH else 6:]
            if received and abandons:
                return
            flight = b""
            if not flags & HAS_MORE:
                (flight, keys), received = device.send(received or None), b""
            response = bytes([TTLS, 0]) + flight

    def key(self, reply, which, authenticator):
        """RFC 2548 section 2.4.2."""
        value = next(value for kind, value in attributes(reply) if kind == VENDOR_SPECIFIC and value.startswith(which))
        chain, plain = authenticator + value[6:8], b""
        for at in range(8, len(value), 16):
            mask, chain = md5(self.secret + chain).digest(), value[at:at + 16]
            plain += (int.from_bytes(mask, "big") ^ int.from_bytes(chain, "big")).to_bytes(16, "big")
        return plain[1:1 + plain[0]]


def attributes(packet):
    at = 20
    while at < len(packet):
        yield packet[at], packet[at + 2:at + packet[at + 1]]
        at += packet[at + 1]


def logins(port, secret, users, password, in_flight, seconds):
    gateway, count = Gateway(port, secret), 0
    with open(users) as file:
        names = [row["username"].encode() for row in csv.DictReader(file)]
    begun, used = time.monotonic(), time.process_time()

    def each():
        nonlocal count
        while time.monotonic() - begun < float(seconds):
            count += 1
            yield gateway.log_in(names[count % len(names)], password.encode())

    gateway.run(each(), int(in_flight))
    print(count, time.monotonic() - begun, time.process_time() - used, gateway.rounds / count)


def abandon(port, secret, count, in_flight):
    gateway = Gateway(port, secret)
    gateway.run((gateway.log_in(abandons=True) for _ in range(int(count))), int(in_flight))


if len(sys.argv) < 2 or sys.argv[1] not in ("logins", "abandon"):
    sys.exit(__doc__)
globals()[sys.argv[1]](*sys.argv[2:])
