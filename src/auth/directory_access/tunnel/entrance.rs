//! The end of a tunnel at the node that cannot reach the directory.

use std::io;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, ReadHalf, WriteHalf};
use watchword_base::connect::{Dial, Wire};
use watchword_base::{compiled_here, random};
use watchword_core::node::NodeId;
use zeroize::Zeroizing;

use super::{CHUNK_BYTES, READ_WAIT, TunnelId, TunnelRequest, WRITE_WAIT};
use crate::directory_access::DirectoryAccess;
use crate::directory_access::health::Tracker;

/// One open tunnel. It does not keep a stopped node alive.
struct Entrance {
    access: Weak<DirectoryAccess>,
    helper: NodeId,
    id: TunnelId,
}

impl DirectoryAccess {
    /// Opens connections through the helpers of `tracker`.
    pub(in crate::directory_access) fn tunnel_dial(
        self: &Arc<Self>,
        tracker: &Arc<Tracker>,
    ) -> Dial {
        let access = Arc::downgrade(self);
        let tracker = Arc::downgrade(tracker);
        Arc::new(move |host, port| {
            let access = access.upgrade();
            let tracker = tracker.upgrade();
            Box::pin(async move {
                let access = access.ok_or(io::ErrorKind::NotConnected)?;
                let tracker = tracker.ok_or(io::ErrorKind::NotConnected)?;
                access.open_tunnel(&tracker, &host, port).await
            })
        })
    }

    async fn open_tunnel(
        self: &Arc<Self>,
        tracker: &Tracker,
        host: &str,
        port: u16,
    ) -> io::Result<Wire> {
        let mut asked = Vec::new();
        let mut reason = "no other node reaches it".to_owned();
        while let Some(helper) = tracker.next_helper(&asked).await {
            asked.push(helper);
            let id = random::bytes().map_err(io::Error::other)?;
            let revision = tracker.directory.revision;
            let open =
                TunnelRequest::Open { directory: tracker.id, revision, host: host.into(), port };
            let Err(failure) = self.ask_exit(helper, id, open, tracker.timeout()).await else {
                let (near, far) = tokio::io::duplex(CHUNK_BYTES);
                tokio::spawn(Entrance { access: Arc::downgrade(self), helper, id }.run(far));
                return Ok(Box::new(near));
            };
            reason = format!("asked through node {helper}: {}", failure.reason);
            if failure.needs_help {
                tracker.forget_peer(helper);
            }
        }
        Err(io::Error::other(reason))
    }
}

impl Entrance {
    /// Passes bytes on until both directions have ended. The end of either one ends the other.
    #[compiled_here]
    async fn run(self, wire: DuplexStream) {
        let (reader, mut writer) = tokio::io::split(wire);
        let sending = async {
            self.note(self.send(reader).await);
            self.note(self.ask(TunnelRequest::Close, Duration::ZERO).await.map(drop));
        };
        let receiving = async {
            self.note(self.receive(&mut writer).await);
            self.note(writer.shutdown().await);
        };
        futures::future::join(sending, receiving).await;
    }

    async fn send(&self, mut reader: ReadHalf<DuplexStream>) -> io::Result<()> {
        let mut buffer = Zeroizing::new(vec![0; CHUNK_BYTES]);
        let mut number = 0;
        loop {
            let length = reader.read(&mut buffer).await?;
            if length == 0 {
                return Ok(());
            }
            let bytes = Zeroizing::new(buffer.get(..length).unwrap_or_default().to_vec());
            self.ask(TunnelRequest::Write(number, bytes), WRITE_WAIT).await?;
            number += 1;
        }
    }

    async fn receive(&self, writer: &mut WriteHalf<DuplexStream>) -> io::Result<()> {
        let mut number = 0;
        while let Some(bytes) = self.ask(TunnelRequest::Read(number), READ_WAIT).await? {
            writer.write_all(&bytes).await?;
            number += 1;
        }
        Ok(())
    }

    async fn ask(&self, request: TunnelRequest, work: Duration) -> io::Result<Option<Vec<u8>>> {
        let access = self.access.upgrade().ok_or(io::ErrorKind::NotConnected)?;
        let answer = access.ask_exit(self.helper, self.id, request, work).await;
        answer.map_err(|failure| io::Error::other(failure.reason))
    }

    /// The user of the connection sees only that it has ended.
    fn note(&self, result: io::Result<()>) {
        if let Err(error) = result {
            tracing::debug!(helper = self.helper, %error, "a tunnel to a directory has ended");
        }
    }
}
