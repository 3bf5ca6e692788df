//! A mail server that prints the mails that it gets: Nodemailer's.

use std::net::SocketAddr;
use std::process::Command;

use crate::{Certificates, Process, script};

/// A running server.
pub struct Mailbox {
    process: Process,
    /// Its address.
    pub address: SocketAddr,
}

impl Mailbox {
    /// Starts a service that grants access tokens for a guarded server, and returns its URL. It
    /// writes `google.json` beside the certificates.
    pub fn identity_service(certificates: &Certificates) -> (Process, String) {
        let mut command = script("provider/identity_service.js");
        command.args(["", "server.pem", "server.key"].map(|name| certificates.path(name)));
        let process = Process::spawn("the identity service", &mut command);
        let url = process
            .wait_for_output("its URL", |line| line.strip_prefix("listens at ").map(str::to_owned));
        (process, url)
    }

    /// Starts a server that needs neither a password nor TLS.
    pub fn start() -> Self {
        Self::spawn(&mut script("provider/mailbox.js"))
    }

    /// Starts a server with the account `mfa` and the password `secret`, which uses TLS: `starttls`
    /// or `tls`.
    pub fn guarded(certificates: &Certificates, security: &str) -> Self {
        let files = ["server.pem", "server.key"].map(|name| certificates.path(name));
        Self::spawn(script("provider/mailbox.js").args(files).arg(security))
    }

    fn spawn(command: &mut Command) -> Self {
        let process = Process::spawn("the mail server", command);
        let port: u16 = process
            .wait_for_output("its port", |line| line.strip_prefix("listens on ")?.parse().ok());
        Self { process, address: SocketAddr::from(([127, 0, 0, 1], port)) }
    }

    /// Waits for a line of a mail that contains `text`, and returns it.
    pub fn line(&self, text: &str) -> String {
        self.process.wait_for_output(text, |line| line.contains(text).then(|| line.to_owned()))
    }

    /// Waits until `count` lines of the mails contain `text`. Returns how many do.
    pub fn wait_for(&self, count: usize, text: &str) -> usize {
        let found = |lines: &[String]| lines.iter().filter(|line| line.contains(text)).count();
        self.process.wait_for_lines(text, |lines| found(lines) >= count);
        self.process.output().lines().filter(|line| line.contains(text)).count()
    }
}
