//! One node: its directory, its file, its process, and the commands of an operator.

use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use serde_json::Value;
use tempfile::TempDir;

use super::free_port;
use super::{
    Certificates, Outcome, Process, SECRET, get, may_look_again, program, release, run, watchword,
};

/// A node's directory: its file, its data and its key. Removed when dropped.
pub struct Directory {
    dir: TempDir,
    /// The release that runs the node.
    program: PathBuf,
}

/// A running node. When this is dropped, the process is killed and the directory removed.
pub struct Node {
    // This field comes first, so that the process has ended before its directory is removed.
    process: Process,
    directory: Directory,
    pub radius: SocketAddr,
    pub accounting: SocketAddr,
    /// The address for RADIUS over TLS, if the node serves it.
    pub radsec: Option<SocketAddr>,
    /// The address for apps, if the node serves them.
    pub https: Option<SocketAddr>,
    pub metrics: SocketAddr,
}

impl Directory {
    /// Makes a directory. Its file lets the system choose every port.
    #[expect(clippy::new_without_default, reason = "it creates files")]
    pub fn new() -> Self {
        let dir = tempfile::Builder::new().prefix("watchword-it-").tempdir().expect("a directory");
        let directory = Self { dir, program: program().into() };
        directory.write_file(
            "watchword.toml",
            "data_dir = \"data\"\n\n[key]\nkey_file = \"data.key\"\n\n\
             [peers]\nlisten = \"127.0.0.1:0\"\n\n\
             [radius]\nlisten = [\"127.0.0.1:0\"]\naccounting = [\"127.0.0.1:0\"]\n\n[metrics]\nlisten = \"127.0.0.1:0\"\n\n\
             [log]\nformat = \"json\"\n",
        );
        directory
    }

    /// Makes a directory for a node that other nodes can reach. The node keeps its addresses when
    /// it starts again.
    pub fn for_peers() -> Self {
        let directory = Self::new();
        let text = fs::read_to_string(directory.config()).expect("its file");
        // This sets the ports for peers and for RADIUS, which come first in the file.
        let text =
            (0..2).fold(text, |text, _| text.replacen("127.0.0.1:0", &free_port().to_string(), 1));
        let text = format!("{text}\n[raft]\npromote_after = \"100ms\"\n");
        directory.write_file("watchword.toml", &text);
        directory
    }

    /// Uses another release for the node and its commands from now on.
    pub fn with_release(self, program: &Path) -> Self {
        Self { program: program.to_owned(), ..self }
    }

    /// Returns the address for peers.
    pub fn peers(&self) -> String {
        let text = fs::read_to_string(self.config()).expect("its file");
        let (_, rest) = text.split_once("[peers]\nlisten = \"").expect("a section");
        rest.split_once('"').expect("an address").0.to_owned()
    }

    /// The same after `init`.
    pub fn initialised() -> Self {
        let directory = Self::new();
        let made = directory.cli(&["init"]);
        assert!(made.stderr.is_empty(), "nothing to warn of: {made}");
        made.done();
        directory
    }

    /// Makes the node show the certificate called `shown`, and serve RADIUS over TLS.
    pub fn with_radsec(self, certificates: &Certificates, shown: &str) -> Self {
        self.with_tls("radsec", "[\"127.0.0.1:0\"]", certificates, shown)
    }

    /// Makes the node serve apps.
    pub fn with_https(self, certificates: &Certificates) -> Self {
        self.with_tls("https", "\"127.0.0.1:0\"", certificates, "server")
    }

    /// Makes the node serve LDAP: with StartTLS at `plain`, and with TLS from the start at `tls`.
    pub fn with_ldap(
        self,
        certificates: &Certificates,
        plain: SocketAddr,
        tls: SocketAddr,
    ) -> Self {
        let listen = format!("[\"{plain}\"]\ntls_listen = [\"{tls}\"]");
        self.with_tls("ldap", &listen, certificates, "server")
    }

    fn with_tls(
        self,
        section: &str,
        listen: &str,
        certificates: &Certificates,
        shown: &str,
    ) -> Self {
        let text = fs::read_to_string(self.config()).expect("its file");
        let [certificate, key] =
            ["pem", "key"].map(|kind| certificates.path(&format!("{shown}.{kind}")));
        let section = format!(
            "\n[{section}]\nlisten = {listen}\ncertificate_file = {certificate:?}\nkey_file = {key:?}\n"
        );
        self.write_file("watchword.toml", &(text + &section));
        self
    }

    /// Removes everything except the node's file, as if the disk were new.
    pub fn wipe(&self) {
        fs::remove_dir_all(self.path("data")).expect("removed");
        fs::remove_file(self.path("data.key")).expect("removed");
    }

    /// Gives the node another address for peers, and returns it.
    pub fn move_peers(&self) -> String {
        let address = free_port().to_string();
        self.move_peers_to(&address);
        address
    }

    /// Gives the node this address for peers.
    pub fn move_peers_to(&self, address: &str) {
        let text = fs::read_to_string(self.config()).expect("its file");
        self.write_file("watchword.toml", &text.replacen(&self.peers(), address, 1));
    }

    /// Makes the node also look for the other nodes at `addresses`.
    pub fn search(&self, addresses: &[String]) {
        let text = fs::read_to_string(self.config()).expect("its file");
        let search = format!("search = {addresses:?}\n\n[radius]");
        self.write_file("watchword.toml", &text.replacen("\n[radius]", &search, 1));
    }

    /// The same, for a node that is about to be started.
    pub fn searching(self, addresses: &[String]) -> Self {
        self.search(addresses);
        self
    }

    /// Waits until the node's status `holds`.
    pub fn wait_for_status(&self, what: &str, holds: impl Fn(&Value) -> bool) {
        self.wait_for(&["status"], what, holds);
    }

    /// Repeats a command until its output `holds`.
    fn wait_for(&self, command: &[&str], what: &str, holds: impl Fn(&Value) -> bool) {
        let begun = Instant::now();
        loop {
            let shown = self.cli(&[command, &["--format", "json"]].concat()).json();
            if holds(&shown) {
                return;
            }
            assert!(may_look_again(begun), "{what}: {shown}");
        }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn config(&self) -> PathBuf {
        self.path("watchword.toml")
    }

    /// Writes a file that only its owner may read.
    pub fn write_file(&self, name: &str, text: &str) -> PathBuf {
        let path = self.path(name);
        write_secret(&path, text);
        path
    }

    /// A command of the program for this node.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = release(&self.program);
        command.args(arguments).arg("--config").arg(self.config()).current_dir(self.dir.path());
        command
    }

    /// Runs a command of the program for this node.
    pub fn cli(&self, arguments: &[&str]) -> Outcome {
        run(&mut self.command(arguments), "")
    }

    /// Runs a command that needs no node.
    pub fn plain(&self, arguments: &[&str]) -> Outcome {
        run(watchword().args(arguments), "")
    }

    /// Runs the node and waits until it is ready.
    pub fn serve(self) -> Node {
        self.serve_by(|command| command)
    }

    /// The same, with a change to the command that runs the node.
    pub fn serve_by(self, change: impl FnOnce(&mut Command) -> &mut Command) -> Node {
        self.start_by(change).ready()
    }

    /// The same, without waiting until it is ready.
    pub fn start_by(self, change: impl FnOnce(&mut Command) -> &mut Command) -> Node {
        self.run(&["serve"], change)
    }

    /// Joins the cluster of `other` and waits until the node is ready.
    pub fn join(self, other: &Node, token: &str) -> Node {
        let arguments = ["join", &other.directory.peers(), "--token", token];
        self.run(&arguments, |command| command).ready()
    }

    fn run(self, arguments: &[&str], change: impl FnOnce(&mut Command) -> &mut Command) -> Node {
        let mut command = self.command(arguments);
        let process = Process::spawn("the node", change(&mut command));
        self.started(process)
    }

    /// Waits until the node in `process` has started, and returns it.
    pub fn started(self, process: Process) -> Node {
        let started = process.wait_for_error("that it has started", |line| {
            let line: Value = serde_json::from_str(line).ok()?;
            (line["message"] == "node started").then_some(line)
        });
        let maybe = |name: &str| {
            let text = started[name].as_str().expect("an address");
            // The text is an address, or a list with one address.
            text.parse().ok().or_else(|| text.strip_prefix('[')?.strip_suffix(']')?.parse().ok())
        };
        let address = |name: &str| maybe(name).expect("an address");
        let (radius, metrics) = (address("radius"), address("metrics"));
        let (accounting, radsec) = (address("accounting"), maybe("radsec"));
        let https = started["https"].as_str().map(|text| text.parse().expect("an address"));
        Node { process, directory: self, radius, accounting, radsec, https, metrics }
    }
}

impl Node {
    /// Starts a new node, and waits until it is ready.
    pub fn start() -> Self {
        Directory::initialised().serve()
    }

    /// Waits until the node is ready. In a cluster it may have to wait for an election.
    pub fn ready(self) -> Self {
        let begun = Instant::now();
        while get(self.metrics, "/health/ready") != (200, "ready\n".to_owned()) {
            assert!(may_look_again(begun), "it never gets ready\n{}", self.process);
        }
        self
    }

    pub fn directory(&self) -> &Directory {
        &self.directory
    }

    pub fn process(&self) -> &Process {
        &self.process
    }

    /// Kills the process. Returns the directory.
    pub fn kill(self) -> Directory {
        let Self { mut process, directory, .. } = self;
        process.kill();
        directory
    }

    /// Stops the node in the regular way. Returns the directory and the whole log.
    pub fn stop(self) -> (Directory, String) {
        let Self { mut process, directory, .. } = self;
        process.signal("TERM");
        let status = process.wait();
        assert!(status.success(), "a clean end: {status}\n{process}");
        (directory, process.errors())
    }

    /// Waits until the node ends by itself, and expects a failure. Returns the directory and the
    /// whole log.
    pub fn fail(self) -> (Directory, String) {
        let Self { mut process, directory, .. } = self;
        let status = process.wait();
        assert_eq!(status.code(), Some(1), "a failure: {status}\n{process}");
        (directory, process.errors())
    }

    /// Starts three nodes, all of which vote.
    pub fn three() -> [Self; 3] {
        Self::three_by(|directory| directory)
    }

    /// The same, with a change to their files.
    pub fn three_by(change: impl Fn(Directory) -> Directory) -> [Self; 3] {
        let directory = change(Directory::for_peers());
        directory.cli(&["init"]).done();
        let first = directory.serve();
        let token = first.token(&["--uses", "2"]);
        let second = change(Directory::for_peers()).join(&first, &token);
        let third = change(Directory::for_peers()).join(&first, &token);
        for node in [&first, &second, &third] {
            node.wait_for_voters(3);
        }
        [first, second, third]
    }

    /// Makes a new join token.
    pub fn token(&self, arguments: &[&str]) -> String {
        let made = [&["token", "create", "--format", "json"], arguments].concat();
        let made = self.cli(&made).json();
        made["token"].as_str().expect("a token").to_owned()
    }

    /// Waits until the node knows this many voters, and no change of them is under way.
    pub fn wait_for_voters(&self, count: usize) {
        self.wait_for_status("voters", |status| {
            status["voters"].as_array().is_some_and(|voters| voters.len() == count)
                && status["failure_tolerance"] == (count - 1) / 2
        });
    }

    /// Waits until the node's status `holds`.
    pub fn wait_for_status(&self, what: &str, holds: impl Fn(&Value) -> bool) {
        self.directory.wait_for_status(what, holds);
    }

    /// Waits until the node's list of members `holds`.
    pub fn wait_for_members(&self, what: &str, holds: impl Fn(&Value) -> bool) {
        self.directory.wait_for(&["members"], what, holds);
    }

    /// Each node notes its first backup in the log, which is quiet only afterwards.
    pub fn wait_for_first_backups(&self) {
        self.directory().wait_for(&["backup-schedule", "show"], "no backup is due", |shown| {
            shown["nodes"].as_array().is_some_and(|all| all.iter().all(|it| it["is_due"] == false))
        });
    }

    /// Runs a command for this node.
    pub fn cli(&self, arguments: &[&str]) -> Outcome {
        self.directory.cli(arguments)
    }

    /// Runs a command for this node with standard input.
    pub fn cli_with(&self, arguments: &[&str], input: &str) -> Outcome {
        run(&mut self.directory.command(arguments), input)
    }

    /// Starts a command for this node. The test can watch it.
    pub fn spawn(&self, arguments: &[&str]) -> Process {
        Process::spawn(&arguments.join(" "), &mut self.directory.command(arguments))
    }

    /// Adds a RADIUS client with [`SECRET`].
    pub fn add_client(&self, name: &str, address: &str, policy: &[&str]) {
        let secret = self.directory.write_file(&format!("{name}.secret"), SECRET);
        let secret = secret.to_str().expect("UTF-8");
        let fixed =
            ["application", "add", "radius", name, "--address", address, "--secret-file", secret];
        self.cli(&[&fixed[..], policy].concat()).done();
    }

    /// Adds users by CSV, and expects that all are new and valid.
    pub fn import(&self, csv: &str) {
        let said = self.cli_with(&["user", "import", "-"], csv).done();
        let rows = csv.lines().count() - 1;
        // The node may be of an earlier release, which has other words.
        let said = said.replace("0 there already, 0 bad", "0 already present, 0 rejected");
        assert_eq!(said, format!("{rows} added, 0 already present, 0 rejected"));
    }

    /// Returns a user, as `user show` prints it.
    pub fn user(&self, name: &str) -> Value {
        self.cli(&["user", "show", name, "--format", "json"]).json()
    }

    /// Returns the latest attempts, oldest first: the user name, whether it was accepted, and the
    /// reason.
    pub fn attempts(&self) -> Vec<(String, bool, String)> {
        let attempts = self.cli(&["sign-ins", "--limit", "1000", "--format", "json"]).json();
        let text = |value: &Value| value.as_str().expect("text").to_owned();
        let attempts = attempts.as_array().expect("a list").iter();
        attempts
            .map(|attempt| {
                let accepted = attempt["accepted"].as_bool().expect("yes or no");
                (text(&attempt["username"]), accepted, text(&attempt["reason"]))
            })
            .collect()
    }

    /// Returns the reason of the latest attempt.
    pub fn last_reason(&self) -> String {
        self.attempts().pop().expect("there is an attempt").2
    }

    /// Returns every sample of `/metrics` by name and labels.
    pub fn samples(&self) -> BTreeMap<String, f64> {
        let (status, text) = get(self.metrics, "/metrics");
        assert_eq!(status, 200);
        let samples = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
        samples
            .map(|line| {
                let (name, value) = line.rsplit_once(' ').expect("a name and a value");
                (name.to_owned(), value.parse().expect("a number"))
            })
            .collect()
    }

    /// Returns how many packets the node has dropped for `cause`.
    pub fn dropped(&self, cause: &str) -> u64 {
        self.sample(&format!("watchword_radius_dropped_total{{cause=\"{cause}\"}}"))
    }

    /// Returns one sample, or zero if it does not exist yet.
    pub fn sample(&self, name: &str) -> u64 {
        self.samples().get(name).map_or(0, |&value| value as u64)
    }

    /// Waits until a sample is at least `least`.
    pub fn wait_for_sample(&self, name: &str, least: u64) {
        let begun = Instant::now();
        while self.sample(name) < least {
            assert!(may_look_again(begun), "{name} never gets to {least}\n{}", self.process);
        }
    }
}

/// Writes a file that only its owner may read.
pub fn write_secret(path: &Path, text: &str) {
    if path.exists() {
        fs::remove_file(path).expect("an old file goes");
    }
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    file.and_then(|mut file| file.write_all(text.as_bytes())).expect("a file is written");
}
