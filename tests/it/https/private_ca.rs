//! The ACME servers that companies run themselves: step-ca, as Caddy has it built in, and Vault.
//!
//! They validate only at the ports 80 and 443, so their tests run in namespaces.

use std::path::Path;
use std::process::Command;

use serde_json::json;

use super::NAME;
use crate::harness::{
    Certificates, Directory, Node, Outcome, Process, free_port, run, sh, write_secret,
};

/// A name that leads to an address at which nobody listens.
pub(super) const CLOSED: &str = "closed.example.org";

pub(super) struct PrivateCa {
    _process: Process,
    /// Has the root certificate of its server.
    files: Certificates,
    directory: String,
}

impl PrivateCa {
    pub(super) fn caddy() -> Self {
        let (files, address) = (Certificates::new(), free_port());
        let own =
            json!({ "certificate": files.path("server.pem"), "key": files.path("server.key") });
        let server = json!({
            "listen": [address.to_string()],
            "automatic_https": { "disable": true },
            "tls_connection_policies": [{}],
            "routes": [{ "handle": [{ "handler": "acme_server" }] }],
        });
        let config = json!({
            "admin": { "disabled": true },
            "apps": {
                "pki": { "certificate_authorities": { "local": { "install_trust": false } } },
                "tls": { "certificates": { "load_files": [own] } },
                "http": { "servers": { "ca": server } },
            },
        });
        write_secret(&files.path("caddy.json"), &config.to_string());
        let mut command = peer("proxies/bin/caddy", &files);
        command.args(["run", "--config"]).arg(files.path("caddy.json"));
        let process = Process::spawn("Caddy", &mut command);
        process.wait_for_listener(address);
        let directory = format!("https://{address}/acme/local/directory");
        Self { _process: process, files, directory }
    }

    /// Starts Vault with a role that has the default key type, which is RSA.
    pub(super) fn vault() -> Self {
        let (files, [address, management]) = (Certificates::new(), [(); 2].map(|()| free_port()));
        let listener = json!({
            "address": address.to_string(),
            "tls_cert_file": files.path("server.pem"),
            "tls_key_file": files.path("server.key"),
        });
        let config = json!({ "listener": { "tcp": listener } });
        write_secret(&files.path("vault.json"), &config.to_string());
        let mut command = peer("vault/bin/vault", &files);
        command.args(["server", "-dev", "-dev-root-token-id=root", "-dev-no-store-token"]);
        command.arg(format!("-dev-listen-address={management}"));
        command.arg("-config").arg(files.path("vault.json"));
        let process = Process::spawn("Vault", &mut command);
        process.wait_for_output("its token", |line| line.contains("Root Token").then_some(()));
        let headers = ["Replay-Nonce", "Link", "Location"];
        let mount = json!({ "max_lease_ttl": "8760h", "allowed_response_headers": headers });
        // By default Vault does not validate names that lead to the loopback device.
        let acme = json!({ "enabled": true, "challenge_permitted_ip_ranges": ["127.0.0.0/8"] });
        for (path, body) in [
            ("sys/mounts/pki", json!({ "type": "pki", "config": mount })),
            ("pki/root/generate/internal", json!({ "common_name": "Vault", "ttl": "8760h" })),
            ("pki/config/cluster", json!({ "path": format!("https://{address}/v1/pki") })),
            (
                "pki/roles/web",
                json!({ "allowed_domains": "example.org", "allow_subdomains": true }),
            ),
            ("pki/config/acme", acme),
        ] {
            let mut curl = Command::new("curl");
            curl.args(["--silent", "--fail-with-body", "--noproxy", "*"]);
            curl.args(["--header", "X-Vault-Token: root", "--data", &body.to_string()]);
            run(curl.arg(format!("http://{management}/v1/{path}")), "").done();
        }
        let directory = format!("https://{address}/v1/pki/roles/web/acme/directory");
        Self { _process: process, files, directory }
    }

    /// Runs `certificate order` for this CA.
    pub(super) fn order(&self, node: &Node, arguments: &[&str]) -> Outcome {
        let root = self.files.authority();
        let ca = ["--directory", self.directory.as_str(), "--ca-file", root.as_str()];
        node.cli(&[&["certificate", "order", "--accept-terms"][..], &ca[..], arguments].concat())
    }
}

/// Starts a node to which [`NAME`] leads. Call it only in namespaces: it covers `/etc/hosts`.
pub(super) fn node_at_standard_ports() -> Node {
    let directory = Directory::for_peers();
    let hosts = format!("127.0.0.1 localhost {NAME}\n127.0.0.2 {CLOSED}\n");
    sh(&format!("mount --bind {} /etc/hosts", directory.write_file("hosts", &hosts).display()));
    let file = std::fs::read_to_string(directory.config()).expect("its file");
    let https = "[https]\nlisten = \"127.0.0.1:443\"\nchallenge_listen = \"127.0.0.1:80\"";
    directory.write_file("watchword.toml", &format!("{file}\n{https}\n"));
    directory.cli(&["init"]).done();
    directory.serve()
}

/// An installed program that keeps its data beside `files`, and knows of no HTTP proxy.
fn peer(program: &str, files: &Certificates) -> Command {
    let peers = Path::new(env!("CARGO_MANIFEST_DIR")).join("target/peers");
    let mut command = Command::new(peers.join(program));
    command.env_clear().env("HOME", files.path(""));
    command
}
