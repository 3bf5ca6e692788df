#!/usr/bin/env python3
"""The load of ldap.sh. Each command checks every answer, and prints its figures on one line.

    binds URL USERS.CSV PASSWORD [COUNTER]   each user binds once, with this HOTP passcode if any: median in microseconds
    searches URL FILTER CONNECTIONS SECONDS  searches a second, and the share of the time that this program was busy
    idle URL CONNECTIONS                     holds connections that have bound and searched, then uses each again
    read URL BASE MB_PER_SECOND              reads a large result, at most so fast unless 0: megabytes, seconds

Python is fast enough, because the requests are made beforehand, and the answers are compared or counted, not decoded.
"""

import base64
import csv
import resource
import select
import socket
import ssl
import statistics
import sys
import time
from pathlib import Path

from validate import hotp

PEOPLE = "ou=people,dc=example,dc=org"
BIND_RESPONSE, SEARCH_DONE = 0x61, 0x65
TLS = ssl.create_default_context()
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE


def element(tag, *parts):
    content = b"".join(part.encode() if isinstance(part, str) else part for part in parts)
    length = bytes([len(content)]) if len(content) < 128 else b"\x82" + len(content).to_bytes(2, "big")
    return bytes([tag]) + length + content


def message(tag, *parts):
    """Each request waits for its answer, so all can have the same id."""
    return element(0x30, element(2, b"\x01"), element(tag, *parts))


def success(tag):
    return message(tag, element(10, b"\0"), element(4), element(4))


def bind(dn, password):
    return message(0x60, element(2, b"\x03"), element(4, dn), element(0x80, password))


def search(base, condition):
    """`condition` is ATTRIBUTE=VALUE, or ATTRIBUTE=BEGINNING*."""
    name, value = condition.split("=")
    if value.endswith("*"):
        condition = element(0xA4, element(4, name), element(0x30, element(0x80, value[:-1])))
    else:
        condition = element(0xA3, element(4, name), element(4, value))
    no_limits = [element(10, b"\0"), element(2, b"\0"), element(2, b"\0"), element(1, b"\0")]
    return message(0x63, element(4, base), element(10, b"\x02"), *no_limits, condition, element(0x30))


def connect(url):
    connection = socket.create_connection(("127.0.0.1", int(url.rsplit(":", 1)[1])))
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return TLS.wrap_socket(connection) if url.startswith("ldaps") else connection


def receive(connection):
    data = connection.recv(1 << 16)
    assert data, "the server has closed the connection"
    return data


BOUND = success(BIND_RESPONSE)


def exchange(connection, request, expected=BOUND):
    connection.sendall(request)
    answer = receive(connection)
    assert answer == expected, answer


def as_reader(url):
    connection = connect(url)
    exchange(connection, bind("cn=reader,dc=example,dc=org", "reader"))
    return connection


def result(connection, request):
    connection.sendall(request)
    answer, done = bytearray(), success(SEARCH_DONE)
    while not answer.endswith(done):
        answer += receive(connection)
    assert len(answer) > len(done), "the search finds nothing"
    return answer


def binds(url, users, password, counter=None):
    connection, times = connect(url), []
    for user in csv.DictReader(Path(users).read_text().splitlines()):
        typed = password if counter is None else f"{password},{hotp(base64.b32decode(user['hotp_key']), int(counter))}"
        request = bind(f"uid={user['username']},{PEOPLE}", typed)
        begun = time.perf_counter()
        exchange(connection, request)
        times.append(time.perf_counter() - begun)
    print(round(statistics.median(times) * 1e6))


def searches(url, condition, count, seconds):
    request, poll = search(PEOPLE, condition), select.epoll()
    connections = {connection.fileno(): connection for connection in (as_reader(url) for _ in range(int(count)))}
    expected, *_ = [result(connection, request) for connection in connections.values()]
    received, done = dict.fromkeys(connections, 0), 0
    begun, busy = time.perf_counter(), time.process_time()
    for connection in connections.values():
        poll.register(connection, select.EPOLLIN)
        connection.sendall(request)
    while (elapsed := time.perf_counter() - begun) < float(seconds):
        for number, _ in poll.poll():
            data = receive(connections[number])
            assert expected.startswith(data, received[number]), data
            received[number] += len(data)
            if received[number] == len(expected):
                received[number], done = 0, done + 1
                connections[number].sendall(request)
    print(round(done / elapsed), round((time.process_time() - busy) / elapsed, 2))


def idle(url, count):
    request, connections = search(PEOPLE, "uid=bench00000*"), []
    for _ in range(int(count)):
        connections.append(as_reader(url))
        result(connections[-1], request)
    time.sleep(3)
    for connection in connections:
        result(connection, search(PEOPLE, "uid=bench0000001"))


def read(url, base, megabytes_per_second):
    connection, pace, done = as_reader(url), float(megabytes_per_second) * 1e6, success(SEARCH_DONE)
    connection.sendall(search(base, "objectClass=device"))
    begun, size, tail = time.perf_counter(), 0, b""
    while tail != done:
        data = receive(connection)
        size, tail = size + len(data), (tail + data[-len(done):])[-len(done):]
        if pace and (early := size / pace - (time.perf_counter() - begun)) > 0.5:
            time.sleep(early)
    print(round(size / 1e6), round(time.perf_counter() - begun, 1))


commands = {command.__name__: command for command in (binds, searches, idle, read)}
if len(sys.argv) < 3 or sys.argv[1] not in commands:
    sys.exit(__doc__)
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
commands[sys.argv[1]](*sys.argv[2:])
