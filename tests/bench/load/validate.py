#!/usr/bin/python3
"""The load of privacyidea.sh: HOTP sign-ins at URL/validate/check, on connections that stay open.

    validate.py URL CA_FILE USERS.CSV IN_FLIGHT SECONDS

Prints sign-ins per second, and the median and the 99th percentile in microseconds. It keeps the counters in USERS.counters for the next
run. Any answer but an accept ends it with an error.
"""

import asyncio
import base64
import csv
import hmac
import itertools
import json
import re
import ssl
import statistics
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit


def hotp(key, counter):
    digest = hmac.digest(key, counter.to_bytes(8, "big"), "sha1")
    offset = digest[-1] & 15
    number = int.from_bytes(digest[offset : offset + 4], "big") & 0x7FFFFFFF
    return f"{number % 1_000_000:06}"


async def sign_in(url, tls, keys, counters, deadline):
    """Signs in the users of `keys` in turn, and returns the seconds that each sign-in took."""
    reader, writer = await asyncio.open_connection(url.hostname, url.port, ssl=tls)
    head = f"POST {url.path}/validate/check HTTP/1.1\r\nHost: {url.netloc}\r\nContent-Type: application/x-www-form-urlencoded\r\n"
    times = []
    for name, key in itertools.cycle(keys):
        start = time.monotonic()
        if start >= deadline:
            break
        counter = counters.get(name, 0)
        form = f"user={name}&pass={hotp(key, counter)}"
        counters[name] = counter + 1
        writer.write(f"{head}Content-Length: {len(form)}\r\n\r\n{form}".encode())
        headers = await reader.readuntil(b"\r\n\r\n")
        length = re.search(rb"content-length: *(\d+)", headers, re.IGNORECASE)
        body = await reader.readexactly(int(length[1]))
        if not headers.startswith(b"HTTP/1.1 200") or json.loads(body)["result"]["value"] is not True:
            raise RuntimeError(f"{name} was not accepted: {(headers + body).decode()}")
        times.append(time.monotonic() - start)
    writer.close()
    return times


async def main(url, ca_file, users_file, in_flight, seconds):
    users = csv.DictReader(users_file.read_text().splitlines())
    keys = [(user["username"], base64.b32decode(user["hotp_key"])) for user in users]
    counters_file = users_file.with_suffix(".counters")
    counters = json.loads(counters_file.read_text()) if counters_file.exists() else {}
    tls = ssl.create_default_context(cafile=ca_file)
    start = time.monotonic()
    connections = [sign_in(url, tls, keys[first::in_flight], counters, start + seconds) for first in range(in_flight)]
    times = list(itertools.chain.from_iterable(await asyncio.gather(*connections)))
    rate = len(times) / (time.monotonic() - start)
    counters_file.write_text(json.dumps(counters))
    percentiles = statistics.quantiles(times, n=100)
    print(f"{rate:.1f} {percentiles[49] * 1e6:.0f} {percentiles[98] * 1e6:.0f}")


if __name__ == "__main__":
    if len(sys.argv) != 6:
        sys.exit(__doc__)
    asyncio.run(main(urlsplit(sys.argv[1]), sys.argv[2], Path(sys.argv[3]), int(sys.argv[4]), float(sys.argv[5])))
