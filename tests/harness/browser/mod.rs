//! Browsers, and the services that push to them.

pub mod passkey;

use std::net::SocketAddr;
use std::process::Command;
use std::time::Instant;

use serde_json::{Value, json};
use tempfile::TempDir;

use super::{Certificates, Process, free_port, may_look_again, run, script};

/// A user's Firefox, and a push service for it.
pub struct Browser {
    process: Process,
    /// The address of the push service.
    pub service: SocketAddr,
    _profile: TempDir,
}

/// A push service that decrypts the pushes that it gets.
pub struct PushService {
    _process: Process,
    /// Its address.
    pub address: SocketAddr,
}

impl Browser {
    /// Starts a browser that trusts `certificates`.
    pub fn start(certificates: &Certificates) -> Self {
        Self::speaking("en", certificates)
    }

    /// The same, but the browser's language is `language`.
    pub fn speaking(language: &str, certificates: &Certificates) -> Self {
        let profile = tempfile::Builder::new().prefix("firefox-").tempdir().expect("a directory");
        let store = format!("sql:{}", profile.path().display());
        let certutil = |arguments: &[&str]| {
            let mut command = Command::new("certutil");
            run(command.args(arguments).args(["-d", &store]), "").done();
        };
        certutil(&["-N", "--empty-password"]);
        certutil(&["-A", "-n", "ca", "-t", "C,,", "-i", &certificates.authority()]);
        let service = free_port();
        let mut command = script("browser/browser.js");
        command.arg(profile.path()).arg(service.port().to_string()).arg(language);
        command.env("HOME", profile.path());
        let process = Process::spawn("Firefox", &mut command);
        process.wait_for_output("that it is ready", |line| (line == "ready").then_some(()));
        Self { process, service, _profile: profile }
    }

    /// Does one step, and waits until it is done.
    pub fn does(&mut self, step: &str) {
        let done = format!("done {step}");
        // The same step may have been done before.
        let before = self.process.output().lines().filter(|line| *line == done).count();
        self.process.write(&format!("{step}\n"));
        let count = |lines: &[String]| lines.iter().filter(|line| **line == done).count();
        self.process.wait_for_lines(&done, |lines| count(lines) > before);
    }

    /// Returns how many pushes the push service has got.
    pub fn pushes(&self) -> usize {
        self.process.output().lines().filter(|line| line.starts_with("pushed ")).count()
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // Firefox is another process, which the script ends.
        self.process.end_input();
        self.process.wait();
    }
}

impl PushService {
    /// Starts a push service.
    pub fn start() -> Self {
        let address = free_port();
        let process = Process::spawn(
            "web-push-testing",
            script("browser/push_service.js").arg(address.port().to_string()),
        );
        process.wait_for_listener(address);
        Self { _process: process, address }
    }

    /// Sends it a request.
    pub fn ask(&self, path: &str, body: &Value) -> Value {
        let url = format!("http://{}/{path}", self.address);
        let answer = curl(&[&url, "--json", &body.to_string()]);
        serde_json::from_str::<Value>(&answer).map_or(Value::Null, |answer| answer["data"].clone())
    }

    /// Waits until the app with this subscription has got `count` pushes, and returns them.
    pub fn told(&self, subscription: &Value, count: usize) -> Vec<Value> {
        let asked = json!({"clientHash": subscription["clientHash"]});
        let begun = Instant::now();
        loop {
            let said = self.ask("get-notifications", &asked);
            let told = said["messages"].as_array().expect("a list");
            if told.len() >= count {
                return told.clone();
            }
            assert!(may_look_again(begun), "{count} pushes: {told:?}");
        }
    }
}

/// Returns what curl downloads.
pub fn curl(arguments: &[&str]) -> String {
    run(
        Command::new("curl").args(["--silent", "--show-error", "--fail-with-body"]).args(arguments),
        "",
    )
    .done()
}
