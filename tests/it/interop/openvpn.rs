//! OpenVPN and its RADIUS plug-in, up to a tunnel. The plug-in does not support challenges, so the
//! passcode follows the password.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::harness::{
    Certificates, Directory, KEY, Node, Process, SECRET, can_tunnel, in_namespaces, sh,
    write_secret,
};

/// The addresses of the server: in the network between the two, and in the tunnel.
const OUTSIDE: &str = "10.99.0.1";
const INSIDE: &str = "10.8.0.1";

fn server(dir: &Path, node: &Node, certificates: &Certificates) -> Process {
    let path = dir.display();
    let plugin = format!(
        "NAS-Identifier=OpenVpn\nService-Type=5\nFramed-Protocol=1\nNAS-Port-Type=5\nNAS-IP-Address=127.0.0.1\n\
         OpenVPNConfig={path}/server.conf\nsubnet=255.255.255.0\noverwriteccfiles=true\n\
         server\n{{\n\tacctport={}\n\tauthport={}\n\tname=127.0.0.1\n\tretry=1\n\twait=10\n\tsharedsecret={SECRET}\n}}\n",
        node.accounting.port(),
        node.radius.port(),
    );
    let config = format!(
        "local {OUTSIDE}\nport 1194\nproto udp\ndev tun\nca {ca}\ncert {certificate}\nkey {key}\ndh none\n\
         topology subnet\nserver 10.8.0.0 255.255.255.0\nverify-client-cert none\nusername-as-common-name\n\
         client-config-dir {path}/ccd\nstatus {path}/status.log\n\
         plugin /usr/lib/openvpn/radiusplugin.so {path}/plugin.cnf\nverb 3\n",
        ca = certificates.authority(),
        certificate = certificates.path("server.pem").display(),
        key = certificates.path("server.key").display(),
    );
    fs::create_dir(dir.join("ccd")).expect("a directory");
    fs::write(dir.join("plugin.cnf"), plugin).expect("written");
    fs::write(dir.join("server.conf"), config).expect("written");
    let mut openvpn = Command::new("openvpn");
    let server = Process::spawn(
        "openvpn's server",
        openvpn.current_dir(dir).args(["--config", "server.conf"]),
    );
    server.wait_for_output("that it is ready", |line| {
        line.contains("Initialization Sequence Completed").then_some(())
    });
    server
}

/// A node at the well-known ports of RADIUS. The plug-in accepts no port above 32767.
fn at_well_known_ports() -> Node {
    let directory = Directory::initialised();
    let config = fs::read_to_string(directory.config()).expect("it is there");
    let any = "[\"127.0.0.1:0\"]";
    let config = config.replacen(any, "[\"127.0.0.1:1812\"]", 1);
    let config = config.replacen(any, "[\"127.0.0.1:1813\"]", 1);
    fs::write(directory.config(), config).expect("written");
    directory.serve()
}

/// Runs the client in the namespace on the other side. The user jo types `password`.
fn client(dir: &Path, certificates: &Certificates, password: &str) -> Process {
    write_secret(&dir.join("jo"), &format!("jo\n{password}\n"));
    let mut client = Command::new("ip");
    client
        .args(["netns", "exec", "client", "openvpn", "--client", "--dev", "tun", "--proto", "udp"]);
    client.args(["--remote", OUTSIDE, "1194", "--nobind", "--ca", &certificates.authority()]);
    client.args(["--auth-user-pass", "jo", "--auth-nocache", "--verb", "3"]);
    Process::spawn("openvpn's client", client.current_dir(dir))
}

#[test]
fn a_tunnel_comes_up_for_a_right_passcode_alone() {
    if can_tunnel() {
        in_namespaces(a_tunnel_comes_up);
    }
}

fn a_tunnel_comes_up() {
    for command in [
        "ip netns add client",
        "ip link add veth0 type veth peer name veth1 netns client",
        &format!("ip addr add {OUTSIDE}/24 dev veth0"),
        "ip link set veth0 up",
        "ip -n client addr add 10.99.0.2/24 dev veth1",
        "ip -n client link set veth1 up",
    ] {
        sh(command);
    }
    let (node, certificates) = (at_well_known_ports(), Certificates::new());
    node.add_client("vpn", "127.0.0.1", &[]);
    node.import(&format!("username,password,hotp_key\njo,correct horse,{}\n", KEY.0));
    let dir = tempfile::tempdir().expect("a directory");
    let _server = server(dir.path(), &node, &certificates);

    let typed = format!("correct horse{}", KEY.wrong_passcode(0));
    let refused = client(dir.path(), &certificates, &typed);
    refused
        .wait_for_output("that it was refused", |line| line.contains("AUTH_FAILED").then_some(()));
    drop(refused);
    assert_eq!(node.last_reason(), "wrong passcode");

    let typed = format!("correct horse{}", KEY.passcode(0));
    let tunnel = client(dir.path(), &certificates, &typed);
    tunnel.wait_for_output("that the tunnel is up", |line| {
        line.contains("Initialization Sequence Completed").then_some(())
    });
    sh(&format!("ip netns exec client ping -c 1 -W 10 {INSIDE}"));
    let started = "watchword_radius_accounting_total{status=\"start\",handled=\"noted\"}";
    assert_eq!(node.sample(started), 1, "the session was told of");
}
