"""Blocking a user ends that user's sessions at strongSwan and hostapd, and nothing else does."""

import re
import time

from host import wait_until
from hostapd import Hostapd
from strongswan import StrongSwan
from three_nodes import ADDRESSES

# A session must end within this time after the block. A session that must stay is watched as long.
LIMIT_SECONDS = 5


class Site:
    """The gateways send all sign-ins to the first node, and count the Disconnect-Requests that arrive."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.vpn = self.add(StrongSwan("ikev2", ADDRESSES[:1], accounting=True), "strongswan")
        self.anonymous_vpn = self.add(StrongSwan("ikev2-anon", ADDRESSES[:1], outer_identity="anonymous"), "strongswan")
        self.switch = self.add(Hostapd("hostapd", ADDRESSES[:1]), "hostapd")
        self.gateways = [self.vpn, self.switch]
        self.bystander = self.connected_user("bea", self.gateways)

    def add(self, gateway, preset):
        self.cluster.add_application(gateway, *gateway.OPTIONS, "--disconnect", preset)
        gateway.nft("add table ip test; add chain ip test input { type filter hook input priority 0; }; "
                    "add rule ip test input udp dport 3799 counter")
        return gateway

    def connected_user(self, name, gateways, **options):
        (user,) = self.cluster.add_users([name], has_password=True)
        self.cluster.settle()
        for gateway in gateways:
            assert gateway.connect(user, **options) and gateway.has_session(user), f"{name} cannot connect to {gateway.name}"
        self.wait_for_status(user, gateways, "connected")
        return user

    def statuses(self, user):
        return sorted((one["application"], one["status"]) for one in self.cluster.json("user", "connections", user.name))

    def wait_for_status(self, user, gateways, status):
        expected = sorted((gateway.name, status) for gateway in gateways)
        try:
            wait_until(f"{user.name} has the connections {expected}", lambda: self.statuses(user) == expected)
        except AssertionError as error:
            raise AssertionError(self.statuses(user)) from error

    def block(self, user):
        """Returns the time at which the command started."""
        start = time.monotonic()
        self.cluster.cli("user", "block", user.name, "--reason", "lost laptop")
        return start

    def assert_disconnected(self, user, gateways, start, title):
        seconds = {}

        def all_have_ended():
            for gateway in gateways:
                if gateway.name not in seconds and not gateway.has_session(user):
                    seconds[gateway.name] = time.monotonic() - start
            return len(seconds) == len(gateways)

        wait_until(f"the sessions of {user.name} end", all_have_ended)
        print(f"{title}: " + ", ".join(f"{name} ended the session after {value:.2f} s" for name, value in seconds.items()))
        assert max(seconds.values()) <= LIMIT_SECONDS, seconds
        self.wait_for_status(user, gateways, "disconnected")
        self.assert_connected(self.bystander, self.gateways)

    def assert_connected(self, user, gateways):
        for gateway in gateways:
            assert gateway.has_session(user), f"{user.name} lost the session at {gateway.name}"
            assert gateway is self.switch or gateway.carries_traffic(user), f"the tunnel of {user.name} carries no traffic"


def count_requests(gateway):
    return int(re.search(r"udp dport 3799 counter packets (\d+)", gateway.nft("list table ip test"))[1])


def a_block_ends_the_sessions(site):
    user = site.connected_user("bob", site.gateways)
    site.assert_connected(user, site.gateways)
    site.assert_disconnected(user, site.gateways, site.block(user), "block")
    assert not site.vpn.carries_traffic(user), "the tunnel still carries traffic"


def accounting_stop_removes_the_connection(site):
    user = site.connected_user("stella", [site.vpn])
    start = time.monotonic()
    site.vpn.sign_out(user)
    wait_until("the connection leaves the list", lambda: site.statuses(user) == [])
    print(f"accounting: the connection left the list {time.monotonic() - start:.2f} s after the user signed out")


def a_lockout_ends_nothing(site):
    """A wrong password comes from another device. Unfamiliar locations are locked out at half the threshold."""
    before = [count_requests(gateway) for gateway in site.gateways]
    for name, threshold, lockout in ("lena", "2", "unfamiliar_lockout"), ("lars", "1", "password_lockout"):
        site.cluster.cli("settings", "set", "lockout.password_failures", threshold)
        user = site.connected_user(name, site.gateways)
        assert not site.switch.connect(user, password="wrong-password")
        site.cluster.settle()
        assert lockout in site.cluster.cli("user", "show", name), f"{name} is not locked out"
        time.sleep(LIMIT_SECONDS)
        site.assert_connected(user, site.gateways)
        site.wait_for_status(user, site.gateways, "connected")
        assert [count_requests(gateway) for gateway in site.gateways] == before, "a Disconnect-Request was sent"
        print(f"{lockout}: no Disconnect-Request was sent, and both sessions are up")


def hostapd_ends_a_session_with_an_anonymous_outer_identity(site):
    for method in "ttls-pap", "peap-gtc":
        user, other = (site.connected_user(f"{name}-{method}", [site.switch], method=method, outer_identity="anonymous")
                       for name in ("anna", "otto"))
        site.assert_disconnected(user, [site.switch], site.block(user), f"anonymous outer identity, {method}")
        site.assert_connected(other, [site.switch])


def strongswan_gets_no_request_for_an_anonymous_outer_identity(site):
    """strongSwan ends all tunnels of an EAP identity, and all users share this one."""
    gateway = site.anonymous_vpn
    user, other = (site.connected_user(name, [gateway]) for name in ("anton", "olga"))
    assert gateway.charon.swanctl("--list-sas").stdout.count("EAP: 'anonymous'") == 2
    site.block(user)
    site.wait_for_status(user, [gateway], "unidentified")
    time.sleep(LIMIT_SECONDS)
    for connected in user, other:
        site.assert_connected(connected, [gateway])
    assert count_requests(gateway) == 0, "a Disconnect-Request was sent"
    print("anonymous outer identity, strongSwan: unidentified; no Disconnect-Request was sent, and both tunnels are up")


def a_block_ends_the_sessions_when_the_leader_dies(site):
    """The leader answered the sign-ins, and the gateways drop its Disconnect-Requests."""
    user = site.connected_user("karl", site.gateways)
    for gateway in site.gateways:
        gateway.nft(f"insert rule ip test input ip saddr {ADDRESSES[0]} udp dport 3799 drop")
    before = [count_requests(gateway) for gateway in site.gateways]
    assert site.cluster.json("status")["leader"] == 1, "the first node is no longer the leader"
    start = site.block(user)
    leader = site.cluster.running["node1"].process
    leader.kill()
    leader.wait()
    print(f"the leader was killed {time.monotonic() - start:.2f} s after the block started")
    assert [count_requests(gateway) for gateway in site.gateways] == before, "a request arrived before the leader died"
    site.assert_disconnected(user, site.gateways, start, "block, leader killed")


def only_blocked_users_are_disconnected(cluster):
    site = Site(cluster)
    a_block_ends_the_sessions(site)
    accounting_stop_removes_the_connection(site)
    a_lockout_ends_nothing(site)
    hostapd_ends_a_session_with_an_anonymous_outer_identity(site)
    strongswan_gets_no_request_for_an_anonymous_outer_identity(site)
    a_block_ends_the_sessions_when_the_leader_dies(site)
