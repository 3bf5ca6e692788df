//! A provider that makes calls and asks the nodes what to say.

use std::net::SocketAddr;

use crate::{Certificates, Process, script};

/// A running provider. It has the account `mfa` with the password `secret`.
pub struct VoiceService {
    process: Process,
    /// The address that accepts requests for calls.
    pub address: SocketAddr,
}

impl VoiceService {
    /// Starts a provider that trusts `certificates`.
    pub fn start(certificates: &Certificates) -> Self {
        let mut command = script("provider/voice_service.js");
        command.env("NODE_EXTRA_CA_CERTS", certificates.authority());
        let process = Process::spawn("voice service", &mut command);
        let port: u16 = process
            .wait_for_output("its port", |line| line.strip_prefix("listens on ")?.parse().ok());
        Self { process, address: SocketAddr::from(([127, 0, 0, 1], port)) }
    }

    /// Sets how the user reacts to the next call.
    pub fn will(&mut self, manner: &str) {
        self.process.write(&format!("{manner}\n"));
    }

    /// Waits until the nodes have told it to say or play this.
    pub fn hears(&self, said: &str) {
        self.process.wait_for_output(said, |line| line.contains(said).then_some(()));
    }
}
