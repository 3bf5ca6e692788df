"""FreeRADIUS as a proxy, with radclient as the RADIUS client behind it."""

from pathlib import Path

from host import SCRATCH, attempt, wait_until, write
from hosts import SECRET, Host, spawn


class FreeRadius(Host):
    OPTIONS = ("--first-factor", "none")
    NEEDS_PASSWORD = False
    # The proxy retransmits only when its client does, and waits for response_window after the last time: 10 + 20 seconds.
    timeout = 30

    def __init__(self, name, servers):
        super().__init__(name)
        Path(name).mkdir()
        # The timers are those of Debian's proxy.conf.
        homes = "".join(f"""home_server node{number} {{; type = auth; ipaddr = {server}; port = 1812; secret = {SECRET}
            response_window = 20; zombie_period = 40; revive_interval = 120
            status_check = status-server; check_interval = 30; check_timeout = 4; num_answers_to_alive = 3; }}
            """ for number, server in enumerate(servers))
        members = "".join(f"home_server = node{number}; " for number in range(len(servers)))
        write(f"{name}/radiusd.conf", f"""libdir = /usr/lib/freeradius; max_request_time = 30; proxy_requests = yes
            log {{; destination = stdout; auth = yes; }}
            thread pool {{; start_servers = 1; min_spare_servers = 1; }}
            client local {{; ipaddr = 127.0.0.1; secret = {SECRET}; }}
            {homes}
            home_server_pool nodes {{; type = fail-over; {members}}}
            realm watchword {{; auth_pool = nodes; }}
            modules {{; }}
            server default {{
                listen {{; type = auth; ipaddr = 127.0.0.1; port = 1812; }}
                authorize {{; update control {{; &Proxy-To-Realm := watchword; }}; }}
            }}; """.replace("; ", "\n"))
        _, log = spawn(name, self.at("freeradius", "-f", "-l", "stdout", "-d", SCRATCH / name))
        wait_until(f"{name} is ready", lambda: "Ready to process requests" in log.read_text())

    def sign_in(self, user):
        """By default, radclient sends a request three times, and waits 5 seconds each time."""
        request = f"User-Name={user.name},User-Password={user.passcode()},Message-Authenticator=0x00"
        done = attempt(*self.at("radclient", "127.0.0.1", "auth", SECRET), input=request)
        return "Received Access-Accept" in done.stdout
