//! The end of a tunnel at the helper.

use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use watchword_base::connect::Wire;
use watchword_base::error_chain::chain;

use super::{CHUNK_BYTES, READ_WAIT, TunnelId, TunnelRequest, WRITE_WAIT};
use crate::directory_access::DirectoryAccess;
use crate::directory_access::peer::Failure;

/// How many tunnels a node holds for all others.
const EXITS_MAX: usize = 1_024;
/// After so long without a request, the other node counts as gone. It always has a read waiting.
const ABANDONED: Duration = Duration::from_secs(30);

/// The connections that this node holds for others.
#[derive(Default)]
pub(in crate::directory_access) struct TunnelExits(Mutex<BTreeMap<TunnelId, Arc<Exit>>>);

struct Exit {
    reader: tokio::sync::Mutex<Direction<ReadHalf<Wire>>>,
    writer: tokio::sync::Mutex<Direction<WriteHalf<Wire>>>,
    was_used: AtomicBool,
    closed: CancellationToken,
}

struct Direction<T> {
    wire: T,
    /// The number of its next request.
    next: u64,
}

impl DirectoryAccess {
    /// Does what another node asks of its tunnel. Only a read has bytes for an answer.
    pub(in crate::directory_access) async fn serve_exit(
        &self,
        id: TunnelId,
        request: TunnelRequest,
    ) -> Result<Option<Vec<u8>>, Failure> {
        let served = match request {
            TunnelRequest::Open { directory, revision, host, port } => {
                let tracker = self.tracker_to_help(directory, revision).await;
                let tracker = tracker.map_err(Failure::declined)?;
                let wire =
                    self.directories.dial_server(directory, &tracker.directory, &host, port).await;
                wire.and_then(|wire| self.exits.add(id, wire)).map(|()| None)
            }
            TunnelRequest::Read(number) => self.exits.read(id, number).await,
            TunnelRequest::Write(number, bytes) => {
                self.exits.write(id, number, &bytes).await.map(|()| None)
            }
            TunnelRequest::Close => {
                self.exits.close(id);
                Ok(None)
            }
        };
        served.map_err(|error| {
            self.exits.close(id);
            // This node may still reach the directory's other servers.
            Failure { needs_help: false, ..Failure::declined(chain(&error)) }
        })
    }
}

impl TunnelExits {
    fn add(self: &Arc<Self>, id: TunnelId, wire: Wire) -> io::Result<()> {
        let mut all = self.all();
        if all.contains_key(&id) {
            return Err(io::ErrorKind::ConnectionReset.into());
        }
        if all.len() >= EXITS_MAX {
            return Err(io::Error::other("it holds too many connections for other nodes"));
        }
        let (reader, writer) = tokio::io::split(wire);
        let exit = Arc::new(Exit {
            reader: Direction { wire: reader, next: 0 }.into(),
            writer: Direction { wire: writer, next: 0 }.into(),
            was_used: AtomicBool::new(true),
            closed: CancellationToken::new(),
        });
        all.insert(id, exit.clone());
        let exits = self.clone();
        tokio::spawn(async move {
            exit.closed.run_until_cancelled(exit.until_abandoned()).await;
            exits.close(id);
        });
        Ok(())
    }

    async fn read(&self, id: TunnelId, number: u64) -> io::Result<Option<Vec<u8>>> {
        let exit = self.find(id)?;
        let mut reader = exit.reader.lock().await;
        let mut bytes = Vec::with_capacity(CHUNK_BYTES);
        let reading = timeout(READ_WAIT, reader.take_turn(number)?.read_buf(&mut bytes));
        let result = exit.closed.run_until_cancelled(reading).await;
        match result {
            None | Some(Ok(Ok(0))) => Ok(None),
            Some(Ok(Err(error))) => Err(error),
            Some(Ok(Ok(_)) | Err(_)) => Ok(Some(bytes)),
        }
    }

    async fn write(&self, id: TunnelId, number: u64, bytes: &[u8]) -> io::Result<()> {
        let exit = self.find(id)?;
        let mut writer = exit.writer.lock().await;
        timeout(WRITE_WAIT, writer.take_turn(number)?.write_all(bytes)).await?
    }

    fn find(&self, id: TunnelId) -> io::Result<Arc<Exit>> {
        let exit = self.all().get(&id).cloned().ok_or(io::ErrorKind::NotConnected)?;
        exit.was_used.store(true, Ordering::Relaxed);
        Ok(exit)
    }

    fn close(&self, id: TunnelId) {
        if let Some(exit) = self.all().remove(&id) {
            exit.closed.cancel();
        }
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<TunnelId, Arc<Exit>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Exit {
    async fn until_abandoned(&self) {
        while self.was_used.swap(false, Ordering::Relaxed) {
            sleep(ABANDONED).await;
        }
    }
}

impl<T> Direction<T> {
    /// The connection, unless the request with this number has come before.
    fn take_turn(&mut self, number: u64) -> io::Result<&mut T> {
        if number != self.next {
            return Err(io::ErrorKind::ConnectionReset.into());
        }
        self.next += 1;
        Ok(&mut self.wire)
    }
}
