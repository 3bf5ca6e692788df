"""strongSwan as an IKEv2 gateway with eap-radius, and one client host that has the tunnels of all its users."""

import shutil

from host import AUTHORITY, attempt
from hosts import SECRET, Host
from ikev2 import Charon
from supplicant import NAME
from three_nodes import PASSWORD


class StrongSwan(Host):
    # MS-CHAPv2 cannot carry a passcode.
    OPTIONS = ("--eap", "mschapv2,ttls-mschapv2", "--second-factor", "none")
    NEEDS_PASSWORD = True
    # By default, eap-radius sends a request four times, and waits 2, 2.8, 3.9 and 5.5 seconds.
    timeout = 15

    def __init__(self, name, servers, accounting=False, outer_identity=None):
        """strongSwan's client has no setting for an outer identity. So the gateway sets it, and the client uses EAP-TTLS."""
        super().__init__(name)
        self.method, self.tunnels = "ttls" if outer_identity else "mschapv2", {}
        listed = "".join(f"node{number} {{; address = {server}; secret = {SECRET}; preference = {10 - number}; }}; "
                         for number, server in enumerate(servers))
        settings = f"""eap-radius {{; accounting = {"yes" if accounting else "no"}
            servers {{; {listed}}}
            dae {{; enable = yes; secret = {SECRET}; }}; }}"""
        self.charon = Charon(name, "eap-radius", settings.replace("; ", "\n"), self.at())
        shutil.copy("server.pem", self.charon.folder / "x509")
        shutil.copy("server.key", self.charon.folder / "private")
        self.charon.load(f"""connections {{; vpn {{; pools = clients; unique = never
            local {{; auth = pubkey; certs = server.pem; id = {NAME}; }}
            remote {{; auth = eap-radius; eap_id = {outer_identity or "%any"}; }}
            children {{; inside {{; local_ts = 10.1.0.0/24; esp_proposals = aes128gcm16; }}; }}; }}; }}
            pools {{; clients {{; addrs = 10.2.0.0/24; }}; }}; """)
        self.client_host = Host(f"{name}-pc")
        self.client = Charon(self.client_host.name, "eap-mschapv2 eap-ttls", enter=self.client_host.at())
        shutil.copy(AUTHORITY, self.client.folder / "x509ca")

    def connect(self, user):
        """Each user's tunnel leads to another address behind the gateway, so that a ping tests only that tunnel."""
        name = user.name
        inside = self.tunnels.setdefault(name, f"10.1.0.{len(self.tunnels) + 1}")
        self.ip(f"address replace {inside} dev lo")
        self.client.load(f"""connections {{; {name} {{; remote_addrs = {self.address}; vips = 0.0.0.0
            local {{; auth = eap-{self.method}; id = {name}; eap_id = {name}; aaa_id = {NAME}; }}
            remote {{; auth = pubkey; id = {NAME}; }}
            children {{; {name} {{; remote_ts = {inside}; esp_proposals = aes128gcm16; }}; }}; }}; }}
            secrets {{; eap-user {{; id = {name}; secret = "{PASSWORD}"; }}; }}; """)
        return self.client.swanctl("--initiate", "--child", name, "--timeout", "50").returncode == 0

    def sign_out(self, user):
        done = self.client.swanctl("--terminate", "--ike", user.name)
        assert done.returncode == 0, done

    def sign_in(self, user):
        is_connected = self.connect(user)
        if is_connected:
            self.sign_out(user)
        return is_connected

    def has_session(self, user):
        done = self.charon.swanctl("--list-sas")
        assert done.returncode == 0, done
        return f"remote '{user.name}'" in done.stdout

    def carries_traffic(self, user):
        return attempt(*self.client_host.at("ping", "-c", 1, "-w", 5, self.tunnels[user.name])).returncode == 0
