"""hostapd as an 802.1X switch port on a veth pair, and a wpa_supplicant with its own MAC address for each sign-in."""

import itertools
import re
import time

from host import AUTHORITY, DEADLINE, SCRATCH, run, wait_until, write
from hosts import SECRET, Host, spawn, unpacked
from supplicant import METHODS, NAME
from three_nodes import PASSWORD


class Hostapd(Host):
    OPTIONS = ("--eap", "ttls-pap,peap-gtc")
    NEEDS_PASSWORD = True
    # hostapd retransmits after 3, 9 and 21 seconds, and changes servers after 45. Neither it nor wpa_supplicant
    # ever reports a timeout: they restart EAP every 30 seconds. So the user gives up after this time.
    timeout = 55

    def __init__(self, name, servers):
        super().__init__(name)
        self.devices, self.device_numbers = {}, itertools.count(1)
        self.ip("link add port type veth peer cable", "link set port up", "link set cable up")
        listed = "".join(f"auth_server_addr={server}\nauth_server_port=1812\nauth_server_shared_secret={SECRET}\n"
                         for server in servers)
        # hostapd takes only one address in radius_das_client. With 0.0.0.0, it accepts all nodes.
        config = write(f"{name}.conf", f"""interface=port
driver=wired
ctrl_interface={SCRATCH}/{name}
ieee8021x=1
own_ip_addr={self.address}
{listed}
radius_das_port=3799
radius_das_client=0.0.0.0 {SECRET}
radius_das_require_event_timestamp=1
radius_das_require_message_authenticator=1
""")
        _, log = spawn(name, self.at(*unpacked("usr/sbin/hostapd"), "-t", config))
        wait_until(f"{name} is ready", lambda: "AP-ENABLED" in log.read_text())

    def connect(self, user, password=PASSWORD, method="ttls-pap", outer_identity=None):
        number = next(self.device_numbers)
        interface, mac = f"device{number}", f"02:00:00:00:00:{number:02x}"
        self.ip(f"link add {interface} link cable address {mac} type macvlan mode private", f"link set {interface} up")
        eap, phase2 = METHODS[method]
        config = write(f"{self.name}-{interface}.conf", f"""ap_scan=0
network={{
key_mgmt=IEEE8021X
eapol_flags=0
eap={eap}
phase2="{phase2}"
anonymous_identity="{outer_identity or user.name}"
identity="{user.name}"
password="{password},{user.passcode()}"
ca_cert="{AUTHORITY}"
domain_match="{NAME}"
}}
""")
        command = self.at(*unpacked("sbin/wpa_supplicant"), "-t", "-D", "wired", "-i", interface, "-c", config)
        supplicant, log = spawn(f"{self.name}-{interface}", command)
        deadline = time.monotonic() + self.timeout
        wait_until(f"{user.name} gets a result at {self.name}",
                   lambda: re.search("CTRL-EVENT-EAP-(SUCCESS|FAILURE)", log.read_text()) or time.monotonic() > deadline)
        is_connected = "CTRL-EVENT-EAP-SUCCESS" in log.read_text()
        # It sends no EAPOL-Logoff when it is killed, so the session stays.
        supplicant.kill()
        supplicant.wait(DEADLINE)
        if is_connected:
            self.devices[user.name] = mac
        return is_connected

    def sign_in(self, user):
        return self.connect(user)

    def has_session(self, user):
        station = run(*unpacked("usr/sbin/hostapd_cli"), "-p", SCRATCH / self.name, "-i", "port", "sta", self.devices[user.name])
        return "[AUTHORIZED]" in station
