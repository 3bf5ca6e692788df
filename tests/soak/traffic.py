"""The day's work, all at once: each kind of request at a steady pace, a crowd of sign-ins, backups and an open console."""

import collections
import itertools
import json
import queue
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import fronts
import requests
from browser import Browser
from company import NODES, URL

# Seconds from one request of a kind to the next.
PACE = 6
# Sign-ins a second. In a quarter of an hour, they fill the nodes' caches and cause a snapshot.
CROWD_RATE = 300
# Until the balancer and the gateways have noticed a restart, in seconds.
SETTLING = 10
CONSOLE_PAGES = ["", "people", "sign-ins", "audit", "nodes", "reports", "security", "applications/named/vpn"]


class Traffic:
    def __init__(self, company):
        self.company = company
        self.done, self.interrupted, self.failures = collections.Counter(), collections.Counter(), []
        self.restart_from = self.restart_until = float("inf")
        self.token_users, self.phone_users = queue.SimpleQueue(), queue.SimpleQueue()
        for free, users in (self.token_users, company.token_users), (self.phone_users, company.phone_users):
            for user in users:
                free.put(user)
        self.console = Browser()
        self.console.sign_in(f"{URL}/admin/", company.owner)
        self.console_pages = itertools.cycle(CONSOLE_PAGES)
        for view in "overview", "sign-ins", "nodes":
            threading.Thread(target=self.watch, args=[view], daemon=True).start()

    def run(self, seconds, with_restart):
        """Returns when all requests have ended."""
        with ThreadPoolExecutor(200) as pool:
            tasks = [pool.submit(self.attempt, self.crowd, seconds)]
            # The slowest request, an ignored push notification, takes a minute.
            rounds = range(max(int((seconds - 60) / PACE), 4))
            for number in rounds:
                if with_restart and number == len(rounds) // 2:
                    tasks.append(pool.submit(self.restart))
                if number == len(rounds) // 4:
                    tasks += [pool.submit(self.attempt, job) for job in (self.backup, self.full_sync)]
                tasks.append(pool.submit(self.attempt, self.console_page))
                jobs = [(job, self.token_users) for job in fronts.WITH_TOKEN] + [(job, self.phone_users) for job in fronts.WITH_PHONE]
                for job, users in jobs:
                    tasks.append(pool.submit(self.as_user, job, users))
                    time.sleep(PACE / len(jobs))
            for task in tasks:
                task.result()

    def as_user(self, job, users):
        user = users.get()
        self.attempt(job, self.company, user)
        users.put(user)

    def attempt(self, job, *arguments):
        begun, name = time.monotonic(), job.__name__.replace("_", " ")
        try:
            job(*arguments)
            self.done[name] += 1
        except Exception as error:  # noqa: BLE001 - each is reported at the end, so that one does not waste the hour
            met_restart = begun < self.restart_until and time.monotonic() > self.restart_from
            if met_restart and job != self.crowd and not isinstance(error, fronts.WrongAccept):
                self.interrupted[name] += 1
            else:
                self.failures.append(f"{name} failed: {error!r:.500}")
                print(self.failures[-1])

    def restart(self):
        self.restart_from = time.monotonic()
        self.company.restart_leader()
        self.restart_until = time.monotonic() + SETTLING

    def crowd(self, seconds):
        """The generator fails at a wrong reply. Its retries outlast the restart."""
        servers = [word for address in NODES.values() for word in ("--server", f"{address}:1812")]
        command = ["watchword", "bench", "radius", *servers, "--secret-file", "secret", "--users-file", "crowd.csv",
                   "--rate", str(CROWD_RATE), "--seconds", str(int(seconds)), "--timeout", "3s", "--retries", "8", "--format", "json"]
        ended = subprocess.run(command, capture_output=True, text=True, check=False)
        assert ended.returncode == 0, ended.stderr
        report = json.loads(ended.stdout)["runs"][0]
        assert report["accepts"] == report["logins"] and report["timeouts"] == 0, report
        print(f"the crowd: {report['accepts']} sign-ins, p99 {report['latency_us']['p99'] / 1000:.0f} ms")

    def backup(self):
        self.company.cli("backup", f"{self.company.disk}/{time.monotonic_ns()}.backup", "--passphrase-file", "passphrase")

    def full_sync(self):
        self.company.cli("sync", "run", "corp", "--full")

    def console_page(self):
        page = self.console.get(f"{URL}/admin/{next(self.console_pages)}", allow_redirects=False, timeout=60)
        assert page.status_code == 200, (page.url, page.status_code)

    def watch(self, view):
        """Keeps a live view open. Like the console's script, it connects again when the stream ends."""
        while True:
            try:
                with requests.get(f"{URL}/admin/live/{view}", cookies=self.console.cookies, stream=True, timeout=60) as stream:
                    for line in stream.iter_lines():
                        self.done[f"update of the live view {view}"] += line.startswith(b"data:")
            except requests.RequestException:
                self.interrupted[f"update of the live view {view}"] += 1
            time.sleep(2)

    def print_counts(self):
        print(f"{'':40}{'done':>8}{'interrupted':>13}")
        for name in sorted(self.done | self.interrupted):
            print(f"{name:40}{self.done[name]:8}{self.interrupted[name]:13}")

    def faults(self):
        return self.failures + [f"no {name} arrived" for name, count in self.done.items() if count == 0]
