//! Programs that deliver texts: a short message service centre, and Kannel, a gateway from HTTP to
//! such a centre.

use std::fs;
use std::net::SocketAddr;
use std::process::Command;
use std::time::Instant;

use serde_json::Value;
use tempfile::TempDir;

use crate::{Certificates, Process, free_port, get, may_look_again, script};

/// A running centre: node-smpp with our own script. It has the account `mfa` with the password
/// `secret`.
pub struct Smsc {
    process: Process,
    /// Its address.
    pub address: SocketAddr,
}

/// A running gateway with the same account.
pub struct Kannel {
    _smsbox: Process,
    _bearerbox: Process,
    /// The address that accepts texts by HTTP.
    pub address: SocketAddr,
    _dir: TempDir,
}

impl Smsc {
    /// Starts a centre.
    pub fn start() -> Self {
        Self::spawn(&mut script("provider/smsc.js"))
    }

    /// Starts a centre that uses TLS.
    pub fn by_tls(certificates: &Certificates) -> Self {
        let files = ["server.pem", "server.key"].map(|name| certificates.path(name));
        Self::spawn(script("provider/smsc.js").args(files))
    }

    fn spawn(command: &mut Command) -> Self {
        let process = Process::spawn("smsc", command);
        let port: u16 = process
            .wait_for_output("its port", |line| line.strip_prefix("listens on ")?.parse().ok());
        Self { process, address: SocketAddr::from(([127, 0, 0, 1], port)) }
    }

    /// Sends a text from a phone.
    pub fn reply(&mut self, number: &str, text: &str) {
        self.process.write(&format!("{number} {text}\n"));
    }

    /// Returns the texts that it has accepted so far.
    pub fn texts(&self) -> Vec<Value> {
        let lines = self.process.output();
        lines.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
    }

    /// Waits for text number `number`, counted from zero.
    pub fn text(&self, number: usize) -> Value {
        self.process.wait_for_output("a text", |line| {
            let text: Value = serde_json::from_str(line).ok()?;
            (text["number"] == number + 1).then_some(text)
        })
    }
}

impl Kannel {
    /// Starts a gateway that sends texts to `smsc`.
    pub fn start(smsc: &Smsc) -> Self {
        let dir = tempfile::Builder::new().prefix("kannel-").tempdir().expect("a directory");
        let [admin, boxes, address] = [free_port(), free_port(), free_port()];
        let core = format!(
            "group = core\nadmin-port = {}\nadmin-interface = 127.0.0.1\nadmin-password = secret\nsmsbox-port = {}\n\
             smsbox-interface = 127.0.0.1\nbox-allow-ip = 127.0.0.1\nlog-level = 1\n\n\
             group = smsc\nsmsc = smpp\nhost = 127.0.0.1\nport = {}\nsmsc-username = mfa\nsmsc-password = secret\n\
             system-type = \"\"\ntransceiver-mode = true\n",
            admin.port(),
            boxes.port(),
            smsc.address.port()
        );
        let sms = format!(
            "group = smsbox\nbearerbox-host = 127.0.0.1\nsendsms-port = {}\nsendsms-interface = 127.0.0.1\nlog-level = 1\n\n\
             group = sendsms-user\nusername = mfa\npassword = secret\nuser-allow-ip = 127.0.0.1\n",
            address.port()
        );
        let start = |name: &str, text: &str| {
            let conf = dir.path().join(name);
            // Both programs read the whole file.
            fs::write(&conf, text).expect("written");
            Process::spawn(name, Command::new(format!("/usr/sbin/{name}")).arg(conf))
        };
        let all = format!("{core}\n{sms}");
        let bearerbox = start("bearerbox", &all);
        bearerbox.wait_for_listener(boxes);
        let begun = Instant::now();
        while !get(admin, "/status.txt?password=secret").1.contains("(online ") {
            assert!(may_look_again(begun), "Kannel never connects to the SMSC");
        }
        let smsbox = start("smsbox", &all);
        smsbox.wait_for_listener(address);
        Self { _smsbox: smsbox, _bearerbox: bearerbox, address, _dir: dir }
    }
}
