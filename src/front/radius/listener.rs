//! Receives datagrams, and sends the replies.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::handler::{Endpoint, Exchanges, Received};
use super::socket::{Buffer, Path, Socket};
use watchword_base::compiled_here;
use watchword_base::log_throttle;

/// Datagrams taken in a row before other tasks get a turn.
const BURST: usize = 64;

/// A bound socket that is not yet served.
pub struct Listener {
    socket: Arc<Socket>,
    endpoint: Endpoint,
}

impl Listener {
    /// Binds `address`. `endpoint` says what clients ask there.
    ///
    /// # Errors
    /// When the address cannot be bound.
    pub fn bind(address: SocketAddr, endpoint: Endpoint) -> io::Result<Self> {
        Ok(Self { socket: Arc::new(Socket::bind(address)?), endpoint })
    }

    /// The address, with the port that the system chose if none was asked for.
    ///
    /// # Errors
    /// When the system does not say.
    pub fn local_address(&self) -> io::Result<SocketAddr> {
        self.socket.local_address()
    }

    /// Receives until `stop`; requests under way are tracked by `tasks`.
    #[compiled_here]
    pub async fn serve(
        self,
        exchanges: Arc<Exchanges>,
        stop: CancellationToken,
        tasks: TaskTracker,
    ) {
        let mut buffer = Buffer::default();
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                ready = self.socket.readable() => {
                    if let Err(error) = ready {
                        tracing::error!(%error, "the RADIUS socket failed");
                        return;
                    }
                }
            }
            for _ in 0..BURST {
                match self.socket.try_receive(&mut buffer) {
                    Ok((datagram, path)) => self.handle(&exchanges, &tasks, datagram, path),
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                    // An earlier reply went to a closed port. Only its client is affected.
                    Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => {}
                    Err(error) => {
                        log_throttle::once_a_second("radius_receive", |suppressed| {
                            tracing::error!(%error, suppressed, "cannot receive RADIUS");
                        });
                        break;
                    }
                }
            }
            tokio::task::yield_now().await;
        }
    }

    fn handle(&self, exchanges: &Arc<Exchanges>, tasks: &TaskTracker, datagram: &[u8], path: Path) {
        match exchanges.receive(datagram, path.client, self.endpoint) {
            Received::Dropped => {}
            Received::Answer(reply) => {
                // If the socket's buffer is full, this reply is lost. The client asks again.
                send_now(&self.socket, &reply, path);
            }
            Received::Checked(checked) => {
                let (exchanges, socket) = (exchanges.clone(), self.socket.clone());
                tasks.spawn(async move {
                    if let Some(reply) = exchanges.answer(checked).await
                        && !send_now(&socket, &reply, path)
                    {
                        report(socket.answer(&reply, path).await, path);
                    }
                });
            }
        }
    }
}

/// Sends without waiting; false when the socket's buffer is full.
fn send_now(socket: &Socket, reply: &[u8], path: Path) -> bool {
    match socket.try_answer(reply, path) {
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => false,
        sent => {
            report(sent, path);
            true
        }
    }
}

/// Logs a reply that could not be sent. RADIUS allows for lost replies: the client asks again.
fn report(sent: io::Result<()>, path: Path) {
    if let Err(error) = sent {
        log_throttle::once_a_second("radius_send", |suppressed| {
            let Path { client: to, asked: from } = path;
            tracing::warn!(%error, %to, %from, suppressed, "cannot send a RADIUS reply");
        });
    }
}
