"""nginx, HAProxy and keepalived, each configured with the lines of docs/cluster/load-balancers.md."""

import re
import subprocess

from clients import PASSWORD, Gateway, Https, Ldap, Load, Radsec
from directory import DomainGateway, drop_packets, follow_outage_plan, pass_packets, start_directory, wrong_passwords
from host import BALANCER, ROOT, SCRATCH, Daemon, run, wait_until, write
from network import HERE, HOSTS, NODE_NAMES, Nodes, at, block, cli, shown

# Unpacked by tests/run: an installation would add a service.
KEEPALIVED = ROOT / "target/peers/keepalived/usr/sbin/keepalived"


def start_nginx(stream, name="lb1"):
    head = f"""load_module /usr/lib/nginx/modules/ngx_stream_module.so;
        daemon off; pid {SCRATCH}/{name}.pid; error_log stderr warn; worker_processes 2; events {{}}\n"""
    command = at(name, "nginx", "-e", "stderr", "-c", write(f"{name}.conf", head + stream))
    return Daemon(f"nginx-{name}", command, (HOSTS[name], 443))


def start_keepalived(name, config):
    pids = [f"--{option}={SCRATCH}/keepalived-{name}.{option}" for option in ["pid", "vrrp_pid"]]
    command = at(name, KEEPALIVED, "--dont-fork", "--log-console", "--no-syslog", "--vrrp", *pids, "-f", write(f"{name}.vrrp", config))
    with open(f"keepalived-{name}.log", "a") as log:
        return subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True)


def give_address(name):
    run("ip", "-n", name, "address", "add", f"{BALANCER}/24", "dev", "eth0")


def holders():
    return [name for name in HOSTS if f"{BALANCER}/" in run("ip", "-n", name, "-brief", "address")]


def add_gateways(heading):
    gateways = [Gateway("vpn"), Gateway("wifi")]
    run("sh", "-ec", block(heading, "sh"))
    return gateways


def settle():
    applied = shown("status")["applied"]
    for name in NODE_NAMES:
        wait_until(f"{name} catches up", lambda: shown("status", node=name)["applied"] >= applied)


def restart_each(nodes, clients, stopped=lambda name: None):
    settle()
    with Load(clients) as load:
        for name in NODE_NAMES:
            nodes.running[name].stop()
            stopped(name)
            load.goes_on()
            nodes.start(name, "serve")
            load.goes_on()
            print(f"{name} has restarted")


def check_records(clients, address_of):
    for client in clients:
        recorded = client.recorded()
        assert recorded == {(client.name, address_of(client))}, (client.name, recorded)
        if isinstance(client, (Gateway, Radsec)):
            assert client.recorded_gateways() == {address_of(client)}, client.name
        print(f"all records of {client.user} have the client {client.name} and the address {address_of(client)}")


def real_address(client):
    return HOSTS.get(client.name, HERE)


def check_redundancy(clients):
    """After one sign-in each, no gateway depends on the node that happened to answer it."""
    for client in clients:
        client.log_in()

    def is_covered():
        listed = shown("gateway", "list")
        return len([it for it in listed["gateways"] if it.get("via")]) == len(clients) and not listed["risks"]

    wait_until("each gateway reaches several nodes", is_covered)
    print("no gateway is said to depend on one node")


def check_gateways(vpn, wifi):
    said = vpn.ask(PASSWORD)
    assert "Received Access-Challenge" in said, said
    wifi.log_in()
    for gateway in vpn, wifi:
        said = gateway.send("acct", 1813, "Acct-Status-Type=Start,Acct-Session-Id=1")
        assert "Received Accounting-Response" in said, said
    print("the password is enough at wifi, and not at vpn; both get their accounting answered")


def nginx():
    nodes, stream = Nodes(proxy_protocol=True), block("nginx", "nginx")
    give_address("lb1")
    balancer = start_nginx(stream)
    vpn, wifi = add_gateways("The PROXY protocol")
    clients = [vpn, wifi, Radsec(), Ldap(), Https()]
    settle()
    check_redundancy([vpn, wifi])
    restart_each(nodes, clients)
    check_gateways(vpn, wifi)
    check_records(clients, real_address)
    assert nodes.errors() == 0

    balancer.stop()
    start_nginx(stream.replace("proxy_protocol on;", ""))
    assert "Received" not in wifi.ask(PASSWORD, tries=2)
    nodes.wait_for_log(f"{HOSTS['lb1']} is listed in [radius] proxy_protocol_from but did not send a PROXY protocol header")
    print("the log explains a missing header")


def nginx_plain():
    nodes, stream = Nodes(proxy_protocol=False), block("nginx", "nginx")
    give_address("lb1")
    balancer = start_nginx(stream.replace("proxy_protocol on;", ""))
    vpn, wifi = add_gateways("Without the PROXY protocol")
    clients = [vpn, wifi, Radsec(), Ldap(HOSTS["lb1"]), Https(HOSTS["lb1"])]
    restart_each(nodes, clients)
    check_gateways(vpn, wifi)
    check_records(clients, lambda _: HOSTS["lb1"])

    balancer.stop()
    start_nginx(stream)
    assert "Received" not in wifi.ask(PASSWORD, tries=2)
    nodes.wait_for_log(f"{HOSTS['lb1']} sent a PROXY protocol header but is not listed in [radius] proxy_protocol_from")
    print("the log explains an unexpected header")


def haproxy():
    nodes = Nodes(proxy_protocol=True)
    give_address("lb1")
    command = at("lb1", "haproxy", "-db", "-f", write("haproxy.cfg", block("HAProxy", "haproxy")))
    log = Daemon("haproxy", command, (BALANCER, 443)).log

    def wait_for(name, state, sections):
        for section in sections:
            states = lambda: re.findall(rf"Server {section}/{name} is (UP|DOWN)", log.read_text())
            wait_until(f"{section}/{name} is {state}", lambda: states()[-1:] == [state])

    def was_told(name):
        # The node has said so itself, before its ports were closed.
        for section in "ldaps", "https":
            assert re.search(rf"{section}/{name} is DOWN, reason: Layer7", log.read_text()), (section, name)

    clients = [Radsec(), Ldap(), Https()]
    settle()
    check_redundancy(clients[:1])
    restart_each(nodes, clients, was_told)
    with Load(clients) as load:
        for command, state in [(["drain"], "DOWN"), (["drain", "--undo"], "UP")]:
            cli(*command, node="node2")
            wait_for("node2", state, ["https", "ldaps", "radsec"])
            load.goes_on()
            print(f"after {' '.join(command)}, node2 is {state} at all three ports")
    check_records(clients, real_address)
    assert nodes.errors() == 0
    noise = [line for node in nodes.running.values() for line in open(node.log) if " WARN " in line and "front_" in line]
    assert not noise, noise


def keepalived():
    nodes, config = Nodes(proxy_protocol=True), block("keepalived", "keepalived")
    gateways = add_gateways("The PROXY protocol")
    running = [start_keepalived(name, config) for name in NODE_NAMES]
    wait_until("a node has the address", lambda: len(holders()) == 1)
    print(f"{holders()[0]} has the address")
    settle()
    check_redundancy(gateways)

    def has_moved(name):
        assert name not in holders(), f"{name} has stopped, and still has the address"

    restart_each(nodes, gateways, has_moved)
    for process in running:
        process.terminate()
        process.wait()

    # pgrep must see only the nginx of its own host, and here all hosts share their processes.
    write("/run/has-nginx", "#!/bin/sh\nexec pgrep --ns $$ --nslist net -x nginx >/dev/null\n")
    run("chmod", "755", "/run/has-nginx")
    config = re.sub(r'script ".*"', 'script "/run/has-nginx" root', config)
    balancers = {name: start_nginx(block("nginx", "nginx"), name) for name in ["lb1", "lb2"]}
    for name in balancers:
        start_keepalived(name, config)
    wait_until("a balancer has the address", lambda: holders() in (["lb1"], ["lb2"]))
    with Load(gateways) as load:
        [first] = holders()
        balancers.pop(first).stop()
        wait_until("the other balancer has the address", lambda: holders() == list(balancers))
        load.goes_on()
        print(f"the address has moved from {first} to {holders()[0]}")
    check_records(gateways, real_address)


def lost_directory():
    Nodes(proxy_protocol=False)
    start_directory()
    vpn = DomainGateway()
    settle()
    for name in NODE_NAMES:
        start_keepalived(name, block("keepalived", "keepalived"))
    wait_until("a node has the address", lambda: len(holders()) == 1)
    [holder] = holders()
    others = [name for name in NODE_NAMES if name != holder]

    def directory(name):
        return shown("status", node=name)["directories"][0]

    def health(name):
        return run(*at(name, "curl", "--silent", "127.0.0.1:7480/health/radius")).strip()

    with Load([vpn]) as load:
        drop_packets(holder)
        wait_until("another node helps", lambda: "via_node" in directory(holder))
        for _ in range(10):
            load.goes_on()
        print(f"{holder} has the address, and says:", *re.findall(r"corp: .*", cli("status", node=holder)))
        assert holders() == [holder]
    assert "Received Access-Reject" in vpn.ask("a guess,123456")
    assert wrong_passwords("alice") == 1
    print("the domain has counted a wrong password once")
    with Load([vpn]) as load:
        pass_packets(holder)
        wait_until("the directory is back", lambda: directory(holder)["state"] == "reachable")
        load.goes_on()
        print(f"{holder} asks the directory itself again")

    # Only a follower reaches the directory, and the holder does not reach that node.
    central = next(name for name in others if shown("status", node=name)["role"] != "leader")
    drop_packets(holder, to=central)
    for name in NODE_NAMES:
        if name != central:
            drop_packets(name)
    vpn.ask(vpn.both_factors(), tries=1)
    wait_until("the holder steps back", lambda: "cannot reach directory" in health(holder))
    wait_until("the address moves", lambda: holders() in [[name] for name in others])
    vpn.log_in()
    print(f"without a helper, {holder} says '{health(holder)}', and {holders()[0]} serves")

    pass_packets(holder)
    for name in NODE_NAMES:
        drop_packets(name)
    wait_until("all nodes know", lambda: all(directory(name)["state"] == "unreachable" for name in NODE_NAMES))
    wait_until("all nodes stay", lambda: all(health(name) == "ready" for name in NODE_NAMES) and len(holders()) == 1)
    print("no node reaches the directory, and all pass their health checks")

    for name in NODE_NAMES:
        pass_packets(name)
    wait_until("the directory is back", lambda: all(directory(name)["state"] == "reachable" for name in NODE_NAMES))
    follow_outage_plan(vpn)


JOURNEYS = {"nginx": nginx, "nginx-plain": nginx_plain, "haproxy": haproxy, "keepalived": keepalived, "directory": lost_directory}
