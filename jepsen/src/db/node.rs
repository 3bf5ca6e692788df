//! One node of the cluster under test: its configuration, its process, its logs.
//!
//! This module knows only what an administrator of one host knows. Which nodes form a cluster, and
//! which one leads, is the business of [`super`].

use std::fs::{self, OpenOptions};
use std::io::Write;
use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result, bail};

use super::Timing;
use super::certificate::Certificate;
use crate::client::admin::Admin;
use crate::lab::{Lab, Process};
use crate::site::Site;
use crate::wait;

/// How long a node may take until its socket answers: a debug build replays a log slowly.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// How long an administrator's command may take: a change of the members waits until it is
/// complete.
pub(super) const ORDER_TIMEOUT: Duration = Duration::from_secs(30);
/// How long an orderly stop may take.
const STOP_TIMEOUT: Duration = Duration::from_secs(15);
/// Number of entries after which a node takes a snapshot. It keeps half as many entries before it.
pub(super) const SNAPSHOT_AFTER: u64 = 300;
const RADIUS_PORT: u16 = 1812;
const LDAP_PORT: u16 = 389;
const METRICS_PORT: u16 = 7480;
const PEERS_PORT: u16 = 7400;
const HTTPS_PORT: u16 = 8443;

/// A node.
pub(super) struct Node {
    host: usize,
    name: String,
    site: Option<Site>,
    address: IpAddr,
    /// The directory on the disk that faults can hit.
    disk: PathBuf,
    config: PathBuf,
    logs: PathBuf,
    program: PathBuf,
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    process: Option<Process>,
    starts: usize,
    is_drained: bool,
    /// Address and token of a join that has not certainly succeeded. Each start repeats it, because
    /// only the same command can finish an interrupted join.
    joining: Option<(String, String)>,
    id: Option<u64>,
    /// Whether the cluster no longer relies on its store, because a fault has damaged it or its
    /// member was removed.
    is_forfeit: bool,
    /// Whether a copy was kept of a store that did not open.
    is_kept: bool,
    /// Unexpected events: the node ended by itself, or did not start or stop.
    surprises: Vec<String>,
}

impl Node {
    /// Writes the node's configuration. `dir` is for files of the harness, which no fault of the
    /// node's disk hits.
    pub(super) fn new(
        lab: &Lab,
        host: usize,
        dir: &Path,
        program: &Path,
        certificate: &Certificate,
        timing: Timing,
        site: Option<Site>,
    ) -> Result<Self> {
        let name = lab.name(host)?.to_owned();
        let dir = dir.join(&name);
        let (disk, logs) = (lab.disk(host)?.root().to_owned(), dir.clone());
        fs::create_dir_all(&logs)?;
        let node = Self {
            host,
            name,
            site,
            address: lab.address(host)?.into(),
            disk,
            config: dir.join("watchword.toml"),
            logs,
            program: program.to_owned(),
            inner: Mutex::default(),
        };
        write_private(&node.config, &node.file(certificate, timing))?;
        Ok(node)
    }

    /// The node's configuration.
    fn file(&self, shown: &Certificate, timing: Timing) -> String {
        let raft = match timing {
            Timing::Default => String::new(),
            Timing::Hurried => format!(
                "\n[raft]\npromote_after = \"500ms\"\nsnapshot_after = {SNAPSHOT_AFTER}\n\
                 compare_every = \"2s\"\n"
            ),
        };
        let (data, key) = (self.data(), self.disk.join("data.key"));
        let address = self.address;
        let of_full_node = format!(
            "[key]\nkey_file = {key:?}\n\n\
             [radius]\nlisten = [\"{address}:{RADIUS_PORT}\"]\n\n\
             [ldap]\nlisten = [\"{address}:{LDAP_PORT}\"]\ntls_listen = []\n\n\
             [https]\nlisten = \"{address}:{HTTPS_PORT}\"\n\
             certificate_file = {certificate:?}\nkey_file = {certificate_key:?}\n\n",
            certificate = shown.file,
            certificate_key = shown.key,
        );
        let of_full_node = if self.is_witness() { "" } else { &of_full_node };
        format!(
            "data_dir = {data:?}\n\n{of_full_node}\
             [peers]\nlisten = \"{address}:{PEERS_PORT}\"\nadvertise = \"{peers}\"\n\n\
             [metrics]\nlisten = \"{address}:{METRICS_PORT}\"\n\n\
             [log]\nformat = \"json\"\n{raft}",
            peers = self.peers(),
        )
    }

    /// Whether it is a witness.
    pub(super) fn is_witness(&self) -> bool {
        self.site.as_ref().is_some_and(|site| site.is_witness)
    }

    /// The flags of `init` and `join` that say where it stands, and what it is.
    fn placement(&self) -> Vec<&str> {
        let site = self.site.iter().flat_map(|site| ["--name", &self.name, "--site", site.name]);
        site.chain(self.is_witness().then_some("--witness")).collect()
    }

    /// Counts how often `text` is in the logs of all its starts.
    pub(super) fn times_logged(&self, text: &str) -> Result<u64> {
        let starts = self.inner().starts;
        let count = |start| {
            let log = fs::read(self.log(start))?;
            anyhow::Ok(String::from_utf8_lossy(&log).matches(text).count() as u64)
        };
        (1..=starts).map(count).sum()
    }

    /// What it has logged since its latest start.
    pub(super) fn last_log(&self) -> Result<String> {
        let start = self.inner().starts;
        Ok(fs::read_to_string(self.log(start))?)
    }

    /// The log of its start with this number.
    fn log(&self, start: usize) -> PathBuf {
        self.logs.join(format!("start-{start:03}.log"))
    }

    /// The name of a host, such as `n1` for host 0.
    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// The directory of its store.
    pub(super) fn store(&self) -> PathBuf {
        self.data().join("raft")
    }

    /// Starts it with a damaged store. Returns its last message if it ended, or `None` if it
    /// serves.
    pub(super) fn start_damaged(&self, lab: &Lab) -> Result<Option<String>> {
        self.forfeit();
        self.try_start(lab)
    }

    /// The cluster no longer relies on its store: from now on the node may refuse to start, until
    /// the store is wiped.
    pub(super) fn forfeit(&self) {
        self.inner().is_forfeit = true;
    }

    /// The address for its peers.
    pub(super) fn peers(&self) -> SocketAddr {
        SocketAddr::new(self.address, PEERS_PORT)
    }

    /// The address for clients.
    pub(super) fn radius(&self) -> SocketAddr {
        SocketAddr::new(self.address, RADIUS_PORT)
    }

    /// The address for applications that bind.
    pub(super) fn ldap(&self) -> SocketAddr {
        SocketAddr::new(self.address, LDAP_PORT)
    }

    /// The address for apps.
    pub(super) fn https(&self) -> String {
        format!("https://{}:{HTTPS_PORT}", self.address)
    }

    /// The address of its health port.
    pub(super) fn metrics(&self) -> SocketAddr {
        SocketAddr::new(self.address, METRICS_PORT)
    }

    /// Its data directory.
    pub(super) fn data(&self) -> PathBuf {
        self.disk.join("data")
    }

    /// Its backup folder, in the default place.
    pub(super) fn backups(&self) -> PathBuf {
        self.disk.join("data-backups")
    }

    /// Its configuration file.
    pub(super) fn config(&self) -> &Path {
        &self.config
    }

    /// Returns the command line for it.
    pub(super) fn admin(&self) -> Admin {
        Admin::new(&self.program, &self.config)
    }

    /// Returns its id in the cluster, once it is known.
    pub(super) fn id(&self) -> Option<u64> {
        self.inner().id
    }

    /// Returns the id of its process, if it runs.
    pub(super) fn pid(&self) -> Option<u32> {
        let mut inner = self.inner();
        let process = inner.process.as_mut()?;
        process.is_alive().ok()?.then(|| process.pid())
    }

    /// Makes it the first node of a new cluster.
    pub(super) fn init(&self) -> Result<()> {
        let made =
            self.admin().without_timeout().run(&[vec!["init"], self.placement()].concat())?;
        made.error().map_or(Ok(()), |error| bail!("init: {error}"))
    }

    /// Has it join a cluster when it starts next.
    pub(super) fn will_join(&self, address: SocketAddr, token: &str) {
        self.inner().joining = Some((address.to_string(), token.to_owned()));
    }

    /// Whether it will join a cluster, or was interrupted in a join.
    pub(super) fn is_joining(&self) -> bool {
        self.inner().joining.is_some()
    }

    /// Starts it, and waits until its socket answers. If it runs already, it returns to service,
    /// unless its store has failed.
    pub(super) fn start(&self, lab: &Lab) -> Result<()> {
        let Some(said) = self.try_start(lab)? else { return self.learn_id() };
        let mut inner = self.inner();
        // A join may find no node that can admit it. But a store must open, unless a fault has
        // damaged it.
        if inner.joining.is_none() && !inner.is_forfeit {
            let surprise = format!("start {} was refused: {said}", inner.starts);
            inner.surprises.push(surprise);
            if !std::mem::replace(&mut inner.is_kept, true)
                && let Err(error) = copy_files(&self.store(), &self.logs.join("refused"))
            {
                inner.surprises.push(format!("its store could not be kept: {error:#}"));
            }
        }
        bail!("{} ended at once and said: {said}", self.name)
    }

    /// Whether it has ended by itself, or its store has failed. The calling fault explains this, so
    /// it is no surprise.
    pub(super) fn take_end(&self) -> Result<bool> {
        if self.pid().is_some() {
            let has_given_up = self.has_given_up();
            if has_given_up {
                self.kill()?;
            }
            return Ok(has_given_up);
        }
        Ok(self.inner().process.take().is_some())
    }

    /// Returns the unexpected events.
    pub(super) fn surprises(&self) -> Vec<String> {
        let mut inner = self.inner();
        inner.note_end();
        inner.surprises.clone()
    }

    /// Starts it. Returns its last message if it ended at once, or `None` if it answers.
    fn try_start(&self, lab: &Lab) -> Result<Option<String>> {
        if self.pid().is_some() {
            if !self.has_given_up() {
                if self.inner().is_drained {
                    self.order(&["drain", "--undo"])?;
                    self.inner().is_drained = false;
                }
                return Ok(None);
            }
            // If a fault had broken the disk, `take_end` would have ended the process before.
            let surprise = format!("start {}: its store has failed", self.inner().starts);
            self.inner().surprises.push(surprise);
            self.kill()?;
        }
        let log = self.spawn(lab)?;
        // Meanwhile other threads may use `inner`.
        let answers = self.wait_until_it_answers();
        let mut inner = self.inner();
        if let Err(error) = &answers
            && inner.joining.is_none()
        {
            let surprise = format!("start {}: {error:#}", inner.starts);
            inner.surprises.push(surprise);
        }
        if answers? {
            inner.joining = None;
            return Ok(None);
        }
        inner.process = None;
        let said = fs::read_to_string(log)?;
        Ok(Some(said.lines().last().unwrap_or("nothing").to_owned()))
    }

    /// Starts its process, and returns the path of its log.
    fn spawn(&self, lab: &Lab) -> Result<PathBuf> {
        let mut inner = self.inner();
        inner.note_end();
        inner.is_drained = false;
        inner.starts += 1;
        let log = self.log(inner.starts);
        let mut command = lab.command(self.host, &self.program)?;
        match &inner.joining {
            Some((address, token)) => {
                command.args(["join", address, "--token", token]).args(self.placement())
            }
            None => command.arg("serve"),
        };
        command.arg("--config").arg(&self.config).env_remove("WATCHWORD_CONFIG");
        inner.process = Some(Process::start(command, &log)?);
        Ok(log)
    }

    /// Whether its process still runs although its replica has stopped for good, for example after
    /// a failed write. An administrator would restart it then.
    fn has_given_up(&self) -> bool {
        let status = self.admin().json(&["status"]);
        status.is_ok_and(|status| status.get("fault").is_some_and(|fault| !fault.is_null()))
    }

    /// Waits until it answers. Returns `false` if it has ended.
    fn wait_until_it_answers(&self) -> Result<bool> {
        let socket = self.data().join("admin.sock");
        let answers = wait::until(START_TIMEOUT, || {
            // A node that has ended will not answer any more.
            if self.pid().is_none() {
                return Ok(false);
            }
            UnixStream::connect(&socket)?;
            anyhow::Ok(true)
        });
        answers.with_context(|| format!("{} does not answer", self.name))
    }

    fn learn_id(&self) -> Result<()> {
        let status = self.admin().json(&["status"])?;
        self.inner().id = status.get("node").and_then(serde_json::Value::as_u64);
        Ok(())
    }

    /// Drains it, so that clients use other nodes.
    pub(super) fn drain(&self) -> Result<()> {
        self.inner().is_drained = true;
        self.order(&["drain"])
    }

    /// Runs a command that must succeed.
    pub(super) fn order(&self, arguments: &[&str]) -> Result<()> {
        let said = self.admin().run_for(arguments, "", ORDER_TIMEOUT)?;
        match said.error() {
            None => Ok(()),
            Some(error) => bail!("{} on {}: {error}", arguments.join(" "), self.name),
        }
    }

    /// Kills it.
    pub(super) fn kill(&self) -> Result<()> {
        let mut inner = self.inner();
        inner.note_end();
        inner.process.take().map_or(Ok(()), |mut process| process.kill().map(drop))
    }

    /// Stops it in an orderly way.
    pub(super) fn stop(&self) -> Result<()> {
        let mut inner = self.inner();
        inner.note_end();
        let Some(mut process) = inner.process.take() else { return Ok(()) };
        drop(inner);
        let surprise = match process.terminate(STOP_TIMEOUT)? {
            Some(status) if status.success() => return Ok(()),
            Some(status) => format!("was stopped by SIGTERM and ended with {status}"),
            None => {
                process.kill()?;
                format!("did not stop within {STOP_TIMEOUT:?} of SIGTERM, and was killed")
            }
        };
        self.inner().surprises.push(surprise.clone());
        bail!("{} {surprise}", self.name)
    }

    /// Empties its disk, so that the host is like a new machine.
    pub(super) fn wipe(&self) -> Result<()> {
        self.kill()?;
        for entry in fs::read_dir(&self.disk)? {
            let path = entry?.path();
            // Leave the files of the file system itself, such as `lost+found`.
            if path == self.data() || path == self.backups() {
                fs::remove_dir_all(path)?;
            } else if path.is_file() {
                fs::remove_file(path)?;
            }
        }
        let mut inner = self.inner();
        inner.id = None;
        inner.is_forfeit = false;
        Ok(())
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Inner {
    /// Returns how it ended, if it has ended by itself.
    fn end(&mut self) -> Option<String> {
        Some(self.process.as_mut()?.ended().ok()??.to_string())
    }

    /// Records an end that nobody has caused.
    fn note_end(&mut self) {
        if let Some(end) = self.end() {
            self.surprises.push(format!("start {} ended by itself: {end}", self.starts));
            self.process = None;
        }
    }
}

/// Copies the files below a directory.
fn copy_files(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir_all(to).with_context(|| to.display().to_string())?;
    for entry in fs::read_dir(from).with_context(|| from.display().to_string())? {
        let path = entry?.path();
        let copy = path.file_name().map(|name| to.join(name)).context("a name")?;
        if path.is_dir() {
            copy_files(&path, &copy)?;
        } else {
            fs::copy(&path, &copy).with_context(|| path.display().to_string())?;
        }
    }
    Ok(())
}

/// Writes a file that only its owner can read. The product insists on that.
pub(super) fn write_private(path: &Path, text: &str) -> Result<()> {
    let mut file = OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(path)
        .with_context(|| path.display().to_string())?;
    Ok(file.write_all(text.as_bytes())?)
}
