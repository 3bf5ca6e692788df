//! The network of `demo --sites`, in which a newcomer can cut one site off without root.
//!
//! Each node advertises an address at which this process listens and passes the bytes on. The nodes
//! are not told of a cut: their bytes get lost. All of them call from 127.0.0.1, so `/proc` tells
//! from which process a connection comes.

use std::convert::Infallible;
use std::net::{Ipv4Addr, SocketAddr};
use std::{fs, io};

use axum::Router;
use axum::routing::post;
use hyper::StatusCode;
use hyper::header::{HeaderMap, ORIGIN};
use tokio::io::{copy, copy_bidirectional, sink};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::watch;

/// Where the nodes themselves listen, each at the port that it advertises.
const BEHIND: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 2);

/// Carries the traffic between the nodes until it is dropped.
pub(super) struct Network {
    /// Has its own thread, because the demo blocks while it starts the nodes.
    runtime: Runtime,
    /// The ids of the processes that are cut off.
    cut_off: watch::Sender<Vec<u32>>,
}

impl Network {
    pub(super) fn new() -> io::Result<Self> {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        Ok(Self { runtime, cut_off: watch::Sender::default() })
    }

    /// Passes the connections of `listener` on to a node. Returns where that node must listen.
    pub(super) fn attach(
        &self,
        listener: std::net::TcpListener,
        is_at_branch: bool,
    ) -> io::Result<SocketAddr> {
        let node = SocketAddr::from((BEHIND, listener.local_addr()?.port()));
        let port = Port { node, is_at_branch, cut_off: self.cut_off.subscribe() };
        listener.set_nonblocking(true)?;
        let _inside = self.runtime.enter();
        let listener = TcpListener::from_std(listener)?;
        tokio::spawn(async move {
            let Err(error) = port.serve(listener).await;
            tracing::error!(%error, %node, "the demo's network no longer reaches a node");
        });
        Ok(node)
    }

    /// The route `/link`, which cuts the processes of the `branch` off or brings them back.
    pub(super) fn routes(&self, branch: Vec<u32>) -> Router {
        let cut_off = self.cut_off.clone();
        let switch = move |headers: HeaderMap, order: String| async move {
            if headers.contains_key(ORIGIN) {
                return (StatusCode::FORBIDDEN, "the link cannot be changed from a browser\n");
            }
            let (processes, said) = match order.as_str() {
                "down" => (branch, "the link is down\n"),
                "up" => (Vec::new(), "the link is up\n"),
                _ => return (StatusCode::BAD_REQUEST, "send `down` or `up`\n"),
            };
            cut_off.send_replace(processes);
            (StatusCode::OK, said)
        };
        Router::new().route("/link", post(switch))
    }
}

/// The way to one node.
#[derive(Clone)]
struct Port {
    node: SocketAddr,
    is_at_branch: bool,
    cut_off: watch::Receiver<Vec<u32>>,
}

impl Port {
    async fn serve(self, listener: TcpListener) -> io::Result<Infallible> {
        loop {
            let (caller, _) = listener.accept().await?;
            let port = self.clone();
            tokio::spawn(async move {
                if let Err(error) = port.carry(caller).await {
                    tracing::debug!(%error, "a connection between two nodes has ended");
                }
            });
        }
    }

    async fn carry(mut self, mut caller: TcpStream) -> io::Result<()> {
        let (node, ports) = (self.node, [caller.peer_addr()?.port(), self.node.port()]);
        let pass_on = async {
            let mut node = TcpStream::connect(node).await?;
            caller.set_nodelay(true)?;
            node.set_nodelay(true)?;
            copy_bidirectional(&mut caller, &mut node).await.map(drop)
        };
        tokio::select! {
            biased;
            cut = self.cut(ports) => cut?,
            ended = pass_on => return ended,
        }
        let mut nowhere = sink();
        tokio::select! {
            given_up = copy(&mut caller, &mut nowhere) => given_up.map(drop),
            _ = self.cut_off.wait_for(Vec::is_empty) => Ok(()),
        }
    }

    /// Waits until the connection between these `ports` crosses a cut.
    async fn cut(&mut self, ports: [u16; 2]) -> io::Result<()> {
        loop {
            let branch = self.cut_off.borrow_and_update().clone();
            if !branch.is_empty() && comes_from(&branch, ports)? != self.is_at_branch {
                return Ok(());
            }
            self.cut_off.changed().await.map_err(io::Error::other)?;
        }
    }
}

/// Whether one of the `processes` has made the connection from the first port to the second.
fn comes_from(processes: &[u32], ports: [u16; 2]) -> io::Result<bool> {
    let host = u32::from_ne_bytes(Ipv4Addr::LOCALHOST.octets());
    let [from, to] = ports.map(|port| format!("{host:08X}:{port:04X}"));
    let table = fs::read_to_string("/proc/net/tcp")?;
    // The columns are described in proc_net(5).
    let socket = table.lines().find_map(|line| {
        let mut columns = line.split_whitespace().skip(1);
        let is_it = columns.next()? == from && columns.next()? == to;
        columns.nth(6).filter(|_| is_it).map(|inode| format!("socket:[{inode}]"))
    });
    let socket = socket.ok_or(io::ErrorKind::NotConnected)?;
    // A process that was killed has no files, and a running one closes some meanwhile.
    let folders = processes.iter().filter_map(|id| fs::read_dir(format!("/proc/{id}/fd")).ok());
    let mut files = folders.flatten().filter_map(|file| fs::read_link(file.ok()?.path()).ok());
    Ok(files.any(|file| file.as_os_str() == socket.as_str()))
}
