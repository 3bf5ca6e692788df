//! The cluster under test, from the administrator's point of view: create, start, break, repair.
//!
//! Everything uses the product's own command line and its health port. A node has the number of its
//! host, from 0. The product's own ids change when a node is replaced, and only this module knows
//! them.

pub(crate) mod backup;
mod certificate;
mod deputy;
mod digest;
mod directory;
mod node;
mod system;

use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use serde_json::Value;

pub use deputy::Deputy;
pub use digest::Position;
pub use directory::Directory;

use crate::client::admin::Admin;
use crate::client::metrics;
use crate::client::phone::Phone;
use crate::client::program::Program;
use crate::lab::Lab;
use crate::site::Site;
use crate::wait;
use certificate::Certificate;
use node::Node;

/// The secret that clients and providers share with the cluster.
pub const SECRET: &str = "a-secret-of-the-laboratory";
/// The address of the nodes for apps and providers. The harness does not resolve this name, but
/// uses its own list of nodes.
pub const APP_URL: &str = "https://watchword.example.org";
/// The client that uses the API for programs.
const PROGRAM: &str = "shop";
/// The runner's own address in the laboratory.
const CONTROL: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 254);
/// Number of wrong passcodes that lock a user.
pub const LOCKOUT_LIMIT: u64 = 5;
/// How far a token's counter may be ahead of the last one that a node has accepted.
pub const HOTP_LOOK_AHEAD: u64 = 50;
/// How long the cluster may take until it is ready.
const FORM_TIMEOUT: Duration = Duration::from_secs(60);

/// Settings that differ from the defaults, with the reasons.
const SETTINGS: [(&str, &str); 11] = [
    // Phones enrol without a browser.
    ("invitation.needs_password", "0"),
    // The harness skips counters whose outcome is unknown, and a token must tolerate some of them.
    ("hotp.look_ahead", "50"),
    // A clock that jumps must not end a lock or a challenge. That would be correct, but look like
    // an anomaly.
    ("lockout.minutes", "10080"),
    ("lockout.reset_minutes", "10080"),
    ("challenge.seconds", "600"),
    ("app.seconds", "600"),
    ("call.seconds", "600"),
    // The record of attempts must keep everything of a run.
    ("attempts.kept", "1048576"),
    ("lockout.passcode_failures", "5"),
    // With that look-ahead, a few wrong passcodes would use up the default.
    ("lockout.guess_budget", "1000000"),
    ("app.url", APP_URL),
];

/// The section `[raft]` of the nodes' files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Timing {
    /// There is none.
    Default,
    /// New nodes vote sooner, because a run is short. Comparisons of states come earlier, and
    /// snapshots come so often that nodes need them to catch up.
    Hurried,
}

/// The cluster.
pub struct Db {
    timing: Timing,
    lab: Arc<Lab>,
    nodes: Vec<Node>,
    sites: Vec<Site>,
    program: PathBuf,
    dir: PathBuf,
    certificate: Certificate,
}

impl Db {
    /// Makes a cluster of `program` on the first `hosts` of `lab`, but does not start it. Configuration and
    /// logs are below `dir`.
    ///
    /// # Errors
    /// When the files cannot be written.
    pub fn new(
        lab: Arc<Lab>,
        hosts: usize,
        program: &Path,
        dir: &Path,
        timing: Timing,
        sites: Vec<Site>,
    ) -> Result<Self> {
        fs::create_dir_all(dir)?;
        let addresses = (0..hosts).map(|host| Ok(lab.address(host)?.into()));
        let certificate = Certificate::make(dir, &addresses.collect::<Result<Vec<_>>>()?)?;
        let nodes = (0..hosts).map(|host| {
            let site = sites.iter().find(|site| site.hosts.contains(&host)).cloned();
            Node::new(&lab, host, dir, program, &certificate, timing, site)
        });
        let nodes = nodes.collect::<Result<_>>()?;
        Ok(Self {
            timing,
            lab,
            nodes,
            sites,
            program: program.to_owned(),
            dir: dir.to_owned(),
            certificate,
        })
    }

    /// Creates the cluster. Then all nodes vote, and the clients of the harness may ask them.
    ///
    /// # Errors
    /// When a step fails.
    pub fn setup(&self) -> Result<()> {
        let (first, others) = self.nodes.split_first().context("a cluster has a node")?;
        first.init()?;
        first.start(&self.lab)?;
        let admin = first.admin().without_timeout();
        wait::until(FORM_TIMEOUT, || self.ready(0))?;
        // While the node is alone, because later each command takes several round trips.
        self.add_client(&admin)?;
        self.add_program(&admin)?;
        for (key, value) in SETTINGS {
            let set = admin.run(&["settings", "set", key, value])?;
            set.error().map_or(Ok(()), |error| Err(anyhow!("settings set {key}: {error}")))?;
        }
        for node in others {
            let witness = node.is_witness().then_some("--witness");
            let create: Vec<_> = ["token", "create"].into_iter().chain(witness).collect();
            node.will_join(first.peers(), text(&admin.json(&create)?, "token")?);
        }
        // At the same time: a node that joins waits by itself until it can.
        self.on_each(&(1..self.hosts()).collect::<Vec<_>>(), |host| {
            self.node(host)?.start(&self.lab)
        })?;
        let voters = self.hosts();
        wait::until(FORM_TIMEOUT, || self.has_voters(voters)).context("the cluster did not form")
    }

    fn add_client(&self, admin: &Admin) -> Result<()> {
        let (secret, from) = (self.secret_file(), self.control().to_string());
        node::write_private(Path::new(&secret), SECRET)?;
        let added = admin.run(&[
            "application",
            "add",
            "radius",
            "jepsen",
            "--address",
            &from,
            "--secret-file",
            &secret,
            "--first-factor",
            "none",
            "--require-message-authenticator",
            "yes",
            "--number-matching",
            "yes",
        ])?;
        added.error().map_or(Ok(()), |error| Err(anyhow!("application add: {error}")))
    }

    /// Adds a program that authenticates users over the API, and keeps its key.
    fn add_program(&self, admin: &Admin) -> Result<()> {
        let add = ["application", "add", "sdk", PROGRAM, "--first-factor", "none"];
        let added = admin.run(&[&add[..], &["--number-matching", "yes"]].concat())?;
        added.error().map_or(Ok(()), |error| Err(anyhow!("application add: {error}")))?;
        let key = admin.run(&["key", "add", PROGRAM])?;
        key.error().map_or(Ok(()), |error| Err(anyhow!("key add: {error}")))?;
        let header = format!("Authorization: Bearer {}", key.stdout.trim());
        node::write_private(&self.program_key(), &header)
    }

    fn program_key(&self) -> PathBuf {
        self.dir.join("program.key")
    }

    /// The file that contains [`SECRET`].
    pub fn secret_file(&self) -> String {
        self.dir.join("shared.secret").display().to_string()
    }

    /// The timing in the nodes' files.
    pub fn timing(&self) -> Timing {
        self.timing
    }

    /// How many nodes serve clients. They have the first hosts.
    pub fn size(&self) -> usize {
        self.nodes.iter().filter(|node| !node.is_witness()).count()
    }

    /// How many nodes there are, a witness included.
    pub fn hosts(&self) -> usize {
        self.nodes.len()
    }

    /// The name of a host, such as `n1` for host 0.
    pub fn name(&self, host: usize) -> &str {
        self.nodes.get(host).map_or("?", Node::name)
    }

    /// The address from which the clients send.
    pub fn control(&self) -> IpAddr {
        CONTROL.into()
    }

    /// The RADIUS addresses of the nodes, by host.
    pub fn radius(&self) -> Vec<SocketAddr> {
        self.nodes.iter().take(self.size()).map(Node::radius).collect()
    }

    /// The LDAP address of the node on `host`.
    ///
    /// # Errors
    /// When there is no such host.
    pub fn ldap(&self, host: usize) -> Result<SocketAddr> {
        Ok(self.node(host)?.ldap())
    }

    /// The HTTPS address of the node on `host`, for apps and providers.
    ///
    /// # Errors
    /// When there is no such host.
    pub fn https(&self, host: usize) -> Result<String> {
        Ok(self.node(host)?.https())
    }

    /// The HTTPS certificate of all nodes.
    pub fn certificate(&self) -> &Path {
        &self.certificate.file
    }

    /// Makes the phone of a user, without a key yet.
    pub fn phone(&self, user: &str) -> Phone {
        Phone::new(self.program.clone(), self.dir.join(format!("{user}.phone")))
    }

    /// The program that has its users authenticated by the node on `host`.
    ///
    /// # Errors
    /// When there is no such host.
    pub fn program(&self, host: usize) -> Result<Program> {
        Ok(Program::new(&self.https(host)?, self.certificate(), &self.program_key()))
    }

    /// The command line for the node on `host`.
    ///
    /// # Errors
    /// When there is no such host.
    pub fn admin(&self, host: usize) -> Result<Admin> {
        Ok(self.node(host)?.admin())
    }

    /// Adds users from the rows of a CSV file. The first row has the names of the columns.
    ///
    /// # Errors
    /// When a row is refused.
    pub fn import(&self, rows: &str) -> Result<()> {
        let admin = self.admin(0)?.without_timeout();
        let added = admin.run_with(&["user", "import", "-"], rows)?;
        added.error().map_or(Ok(()), |error| Err(anyhow!("user import: {error}")))
    }

    /// Unexpected events: nodes that ended by themselves, or did not start.
    pub fn surprises(&self) -> Vec<String> {
        let of = |node: &Node| {
            let surprises = node.surprises().into_iter();
            surprises.map(|what| format!("{}: {what}", node.name())).collect::<Vec<_>>()
        };
        self.nodes.iter().flat_map(of).collect()
    }

    /// Returns the leader, according to the nodes that answer.
    pub fn leading(&self) -> Option<usize> {
        let all: Vec<usize> = (0..self.size()).collect();
        let leads = |host: usize| {
            let samples = metrics::samples(self.node(host)?.metrics())?;
            let of = |name: &str| samples.get(name).copied().unwrap_or(0.0);
            Ok((of("watchword_is_leader") > 0.0).then(|| of("watchword_raft_term")))
        };
        let terms = self.ask_each(&all, leads);
        let leaders = terms.into_iter().filter_map(|(host, term)| Some((host, term.ok()??)));
        leaders.max_by(|one, other| one.1.total_cmp(&other.1)).map(|(host, _)| host)
    }

    /// Returns the status of a node.
    ///
    /// # Errors
    /// When it does not answer.
    pub fn status(&self, host: usize) -> Result<Value> {
        self.admin(host)?.json(&["status"])
    }

    /// Returns by how many seconds the clock of `host` is ahead.
    ///
    /// # Errors
    /// When there is no such host.
    pub fn clock_error(&self, host: usize) -> Result<f64> {
        self.lab.clock(host)?.offset()
    }

    /// Checks that the node says that it can commit.
    ///
    /// # Errors
    /// The reason why it cannot.
    pub fn ready(&self, host: usize) -> Result<()> {
        let node = self.node(host)?;
        metrics::ready(node.metrics()).map_err(|why| anyhow!("{}: {why}", node.name()))
    }

    /// Does something with several nodes at once; returns the first failure.
    fn on_each(&self, hosts: &[usize], act: impl Fn(usize) -> Result<()> + Sync) -> Result<()> {
        self.ask_each(hosts, act).into_iter().try_for_each(|(_, done)| done)
    }

    fn ask_each<T: Send>(
        &self,
        hosts: &[usize],
        ask: impl Fn(usize) -> Result<T> + Sync,
    ) -> Vec<(usize, Result<T>)> {
        let ask = &ask;
        thread::scope(|scope| {
            let asked: Vec<_> =
                hosts.iter().map(|&host| (host, scope.spawn(move || ask(host)))).collect();
            let joined = asked.into_iter().map(|(host, thread)| {
                (host, thread.join().unwrap_or_else(|_| Err(anyhow!("a thread panicked"))))
            });
            joined.collect()
        })
    }

    /// Checks that this many nodes vote, according to each of them, and that all are ready.
    fn has_voters(&self, count: usize) -> Result<()> {
        for host in 0..self.size() {
            let status = self.status(host)?;
            let voters = status.get("voters").and_then(Value::as_array).map_or(0, Vec::len);
            if voters != count {
                bail!("{} sees {voters} voters", self.name(host));
            }
            self.ready(host)?;
        }
        Ok(())
    }

    fn node(&self, host: usize) -> Result<&Node> {
        self.nodes.get(host).with_context(|| format!("there is no host {host}"))
    }
}

fn text<'a>(value: &'a Value, field: &str) -> Result<&'a str> {
    value.get(field).and_then(Value::as_str).with_context(|| format!("no {field:?} in {value}"))
}
