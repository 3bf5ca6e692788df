//! Pebble, the test authority of Let's Encrypt. Each name leads to 127.0.0.1 for it.

use std::io;
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::process::Command;
use std::thread;
use std::time::Instant;

use serde_json::{Value, json};
use watchword_core::directory::Trust;

use super::authority;
use crate::harness::{
    Certificates, Node, Outcome, Process, free_port, may_look_again, run, write_secret,
};

pub(super) struct Pebble {
    process: Process,
    _dns: Process,
    /// Has the root certificate of its server.
    pub(super) files: Certificates,
    pub(super) directory: String,
    management: SocketAddr,
}

impl Pebble {
    /// Starts one that checks names at `checked`, in place of port 80 and port 443. `more` has
    /// further keys for its file.
    pub(super) fn start(checked: SocketAddr, more: Value) -> Self {
        Self::start_at("127.0.0.1", None, checked, more)
    }

    /// Starts one that is called `host`, and asks `name_server` for challenges.
    pub(super) fn with_dns(host: &str, name_server: SocketAddr) -> Self {
        Self::start_at(host, Some(name_server), free_port(), json!({}))
    }

    fn start_at(
        host: &str,
        name_server: Option<SocketAddr>,
        checked: SocketAddr,
        more: Value,
    ) -> Self {
        let (files, [address, management, dns, dns_management]) =
            (Certificates::new(), [(); 4].map(|()| free_port()));
        files.issue("server", &["127.0.0.1", host]);
        let mut command = Command::new("pebble-challtestsrv");
        command.args(["-http01", "", "-https01", "", "-tlsalpn01", "", "-defaultIPv6", ""]);
        command.args(["-dns01", &dns.to_string(), "-management", &dns_management.to_string()]);
        let names = Process::spawn("Pebble's DNS", &mut command);
        names.wait_for_datagrams(dns);
        let mut config = json!({
            "listenAddress": address.to_string(),
            "managementListenAddress": management.to_string(),
            "certificate": files.path("server.pem"),
            "privateKey": files.path("server.key"),
            "httpPort": checked.port(),
            "tlsPort": checked.port(),
        });
        for (key, value) in more.as_object().expect("an object") {
            config[key] = value.clone();
        }
        write_secret(&files.path("pebble.json"), &json!({ "pebble": config }).to_string());
        let mut command = Command::new("pebble");
        command.arg("-strict").arg("-config").arg(files.path("pebble.json"));
        command.args(["-dnsserver", &name_server.unwrap_or(dns).to_string()]);
        // It refuses this share of all nonces, in percent, and checks the names for each order.
        command.envs([
            ("PEBBLE_WFE_NONCEREJECT", "15"),
            ("PEBBLE_AUTHZREUSE", "0"),
            ("PEBBLE_VA_NOSLEEP", "1"),
        ]);
        let process = Process::spawn("Pebble", &mut command);
        process.wait_for_listener(address);
        process.wait_for_listener(management);
        Self {
            process,
            _dns: names,
            files,
            directory: format!("https://{host}:{}/dir", address.port()),
            management,
        }
    }

    /// Runs `certificate order` for this authority.
    pub(super) fn order(&self, node: &Node, arguments: &[&str]) -> Outcome {
        let root = self.files.authority();
        let order = [
            "certificate",
            "order",
            "--accept-terms",
            "--directory",
            &self.directory,
            "--ca-file",
            &root,
        ];
        node.cli(&[&order[..], arguments].concat())
    }

    /// Trusts the certificates that it issues.
    pub(super) fn trust(&self) -> Trust {
        let url = format!("https://{}/roots/0", self.management);
        let arguments = ["--silent", "--noproxy", "*", "--cacert", &self.files.authority(), &url];
        authority(&run(Command::new("curl").args(arguments), "").done())
    }

    /// How many accounts, orders and certificates it has made, by its log.
    pub(super) fn made(&self) -> [usize; 3] {
        let log = self.process.output();
        ["accounts in memory", "orders in the db", "Issued certificate serial"]
            .map(|it| log.matches(it).count())
    }
}

/// The port at which the authority checks. A connection waits until the test leads it to a node.
pub(super) struct CheckedPort(TcpListener);

impl CheckedPort {
    pub(super) fn new() -> Self {
        Self(TcpListener::bind("127.0.0.1:0").expect("a port"))
    }

    pub(super) fn address(&self) -> SocketAddr {
        self.0.local_addr().expect("an address")
    }

    /// Waits until the authority connects.
    pub(super) fn wait(&self) -> TcpStream {
        let begun = Instant::now();
        self.0.set_nonblocking(true).expect("it need not wait");
        loop {
            if let Ok((stream, _)) = self.0.accept() {
                self.0.set_nonblocking(false).expect("it waits");
                return stream;
            }
            assert!(may_look_again(begun), "the authority never checks");
        }
    }

    /// Leads the connection that is `waiting`, and all later ones, to `node`.
    pub(super) fn lead_to(self, node: SocketAddr, waiting: Option<TcpStream>) {
        thread::spawn(move || {
            for outer in waiting.into_iter().chain(self.0.incoming().flatten()) {
                let Ok(inner) = TcpStream::connect(node) else { continue };
                for (from, to) in [(&outer, &inner), (&inner, &outer)] {
                    let [mut from, mut to] = [from, to].map(|it| it.try_clone().expect("a copy"));
                    // Either side may end its connection at any time.
                    thread::spawn(move || {
                        io::copy(&mut from, &mut to).and(to.shutdown(Shutdown::Write))
                    });
                }
            }
        });
    }
}
