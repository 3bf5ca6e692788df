//! Replaces the push services of Apple and Google, which cannot run here.

use crate::{Certificates, Process, script};

/// Both at one address, with the keys `apple.p8` and `google.json` beside the certificates.
pub struct PushClouds {
    process: Process,
    /// `https://HOST:PORT`.
    pub address: String,
}

impl PushClouds {
    pub fn start(certificates: &Certificates) -> Self {
        let mut command = script("provider/push_clouds.js");
        command.args(["", "server.pem", "server.key"].map(|name| certificates.path(name)));
        let process = Process::spawn("push services", &mut command);
        let address = process.wait_for_output("its address", |line| {
            line.strip_prefix("listens at ").map(str::to_owned)
        });
        Self { process, address }
    }

    /// Waits until `service` has got a push for `device`, and returns it.
    pub fn told(&self, service: &str, device: &str) -> serde_json::Value {
        self.process.wait_for_output(&format!("a push by {service}"), |line| {
            let told: serde_json::Value = serde_json::from_str(line).ok()?;
            (told["by"] == service && told["device"] == device).then_some(told)
        })
    }

    /// Returns its output.
    pub fn output(&self) -> String {
        self.process.output()
    }
}
