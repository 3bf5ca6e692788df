//! `serve`: runs a node.

use std::io;
use std::path::Path;
use std::time::Duration;

use clap::Args;
use metrics_exporter_prometheus::PrometheusHandle;
use rustix::process::{Resource, Rlimit};
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::signal::unix::{SignalKind, signal};
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_node::config::Config;
use watchword_node::setup_stage::Stage;
use watchword_node::{
    Mode, NodeError, Running, StartupHealth, StopSignal, bootstrap, logging, metrics,
};

use crate::host::node_runtime;
use crate::watchdog;
use watchword_base::error_chain::chain;
use watchword_keys::identity::Identity;

/// How long a node that has stopped waits for work that hangs, such as a question to another service. What matters has ended by then.
const HANGING: Duration = Duration::from_secs(5);

/// Replication takes about a quarter of a busy node's processor time.
const CORES_PER_RAFT_THREAD: usize = 4;

/// How often to check whether a full disk has space again.
const ROOM_PAUSE: Duration = Duration::from_secs(2);
/// What the log and the health check say meanwhile.
const DISK_FULL: &str = "the disk with the node's data is full; free some space";

#[derive(Args)]
#[command(after_help = "Example:\n  watchword serve --config /etc/watchword/watchword.toml")]
pub(crate) struct ServeArgs {
    #[command(flatten)]
    pub(crate) node: NodeArgs,
    /// Run a removed node in read-only mode, so that local commands can read its data
    #[arg(long)]
    read_only: bool,
    /// Confirm that the data directory was moved here after the node stopped, so that it lacks nothing
    #[arg(long, conflicts_with = "read_only")]
    moved: bool,
    /// Stop when standard input is closed
    #[arg(long, hide = true)]
    while_stdin_open: bool,
    /// Check whether the node is initialised and return the result as the exit status
    #[arg(long, hide = true)]
    is_made: bool,
}

pub(crate) fn serve(args: &ServeArgs) -> Done {
    if args.is_made {
        return is_made(&args.node.config);
    }
    let config = Config::read(&args.node.config)?;
    logging::start(&config.log)?;
    if args.moved {
        watchword_node::declare_move(&config)?;
    }
    let mode = if args.read_only { Mode::ReadOnly } else { Mode::Member };
    run(&config, &args.node.config, mode, args.while_stdin_open)
}

/// Fails if the node of `file` does not exist yet, and cannot create itself. All other problems are reported when the node
/// starts.
fn is_made(file: &Path) -> Done {
    let Ok(Config { data_dir, bootstrap: None, .. }) = Config::read(file) else { return Ok(()) };
    match Stage::of(&data_dir) {
        Ok(Stage::Empty | Stage::Begun(_)) => Err(NodeError::NoNode(data_dir).into()),
        Ok(Stage::Made(_)) | Err(_) => Ok(()),
    }
}

/// Runs the node of `file` with `config`, until a signal stops it. At SIGHUP the node reads the
/// file again.
pub(crate) fn run(config: &Config, file: &Path, mode: Mode, while_stdin_open: bool) -> Done {
    leave_no_core_file()?;
    // Others may be able to enter the data directory, if it is the root of a volume.
    rustix::process::umask(rustix::fs::Mode::RWXG | rustix::fs::Mode::RWXO);
    // Each connection needs a file descriptor. The soft limit exists for programs that use
    // select(), and this program does not.
    let Rlimit { maximum, .. } = rustix::process::getrlimit(Resource::Nofile);
    rustix::process::setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum })?;
    let recorder = metrics::install()?;
    // A witness has little to do, and the allocator keeps free memory for each thread.
    let (runtime, raft_runtime) = if Identity::is_witness_in(&config.data_dir) {
        (Builder::new_multi_thread().worker_threads(1).enable_all().build()?, None)
    } else {
        (node_runtime()?, Some(raft_runtime()?))
    };
    let raft = raft_runtime.as_ref().map(|runtime| runtime.handle().clone());
    let done = runtime.block_on(async {
        // Catch signals from here on, so that the node also stops properly during the start.
        let mut stop = StopSignal::new()?;
        let mut hangup = signal(SignalKind::hangup())?;
        // If a file reaches its size limit, the write should fail as on a full disk, and the store
        // reports that. Without a handler, the signal would end the process first.
        let _no_room = signal(SignalKind::from_raw(rustix::process::Signal::XFSZ.as_raw()))?;
        let started = start(config, &recorder, mode, &mut stop, raft.as_ref()).await?;
        let Some(node) = started else { return Ok(()) };
        // Not earlier: replaying a long log may keep the runtime busy.
        watchdog::start(raft)?;
        node.announce();
        notify(&[sd_notify::NotifyState::Ready]);
        let mut stdin_closed = std::pin::pin!(async {
            match while_stdin_open {
                true => stdin_closed().await,
                false => std::future::pending().await,
            }
        });
        let signal = loop {
            tokio::select! {
                signal = stop.received() => break signal,
                () = stdin_closed.as_mut() => break "end of standard input",
                _ = hangup.recv() => reload(&node, file),
                reason = node.failed() => {
                    // The process must end with a failure, so that the service manager starts it
                    // again.
                    tracing::error!(reason, "the node cannot go on and stops");
                    return Err(Failure::new(format!("the node cannot continue: {reason}")));
                }
            }
        };
        tracing::info!(signal, "stopping");
        notify(&[sd_notify::NotifyState::Stopping]);
        node.stop().await?;
        tracing::info!("stopped");
        Ok::<_, Failure>(())
    });
    if let Some(raft_runtime) = raft_runtime {
        raft_runtime.shutdown_timeout(HANGING);
    }
    runtime.shutdown_timeout(HANGING);
    done
}

/// The runtime for Raft and the peer connections, so that heartbeats do not wait behind sign-ins.
fn raft_runtime() -> io::Result<Runtime> {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let threads = cores.div_ceil(CORES_PER_RAFT_THREAD);
    Builder::new_multi_thread()
        .worker_threads(threads)
        .thread_name("watchword-raft")
        .enable_all()
        .build()
}

/// Starts the node. If the disk is full, waits for space, because a service manager may give up
/// after a few restarts. `None`: a signal has stopped it meanwhile.
async fn start(
    config: &Config,
    recorder: &PrometheusHandle,
    mode: Mode,
    stop: &mut StopSignal,
    raft_runtime: Option<&Handle>,
) -> Result<Option<Running>, Failure> {
    let mut health = StartupHealth::default();
    if mode == Mode::Member {
        tokio::select! {
            created = bootstrap::create_node(config, &mut health) => created?,
            signal = stop.received() => {
                tracing::info!(signal, "stopped before it was started");
                return Ok(None);
            }
        }
    }
    loop {
        match Running::start(config, recorder.clone(), mode, &mut health, raft_runtime.cloned())
            .await
        {
            Err(error) if error.is_disk_full() => {
                let (error, again) = (chain(&error), ROOM_PAUSE);
                tracing::error!(error, ?again, "{DISK_FULL}");
                health.report(config.metrics.listen, DISK_FULL).await;
            }
            started => return Ok(Some(started?)),
        }
        if let Ok(signal) = tokio::time::timeout(ROOM_PAUSE, stop.received()).await {
            tracing::info!(signal, "stopped before it was started");
            return Ok(None);
        }
    }
}

/// Applies the present content of `file` to `node`. If it is not valid, logs the reason and changes
/// nothing.
fn reload(node: &Running, file: &Path) {
    // systemd needs both values; one without the other counts as a failure.
    if let Ok(begun) = sd_notify::NotifyState::monotonic_usec_now() {
        notify(&[sd_notify::NotifyState::Reloading, begun]);
    }
    if let Err(error) = node.reload(file) {
        tracing::error!(error = chain(&error), "invalid configuration; keeping the old one");
    }
    notify(&[sd_notify::NotifyState::Ready]);
}

/// Prevents core files: they would write the keys and passwords in this process's memory to a disk.
pub(crate) fn leave_no_core_file() -> io::Result<()> {
    let none = Rlimit { current: Some(0), maximum: Some(0) };
    Ok(rustix::process::setrlimit(Resource::Core, none)?)
}

/// Waits until standard input ends, on a thread that does not keep the process alive.
async fn stdin_closed() {
    let (closed, wait) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        let copied = io::copy(&mut io::stdin(), &mut io::sink());
        drop(closed.send(copied));
    });
    drop(wait.await);
}

/// Notifies systemd, if it has started this process.
fn notify(state: &[sd_notify::NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(state) {
        tracing::warn!(%error, "cannot notify systemd");
    }
}
