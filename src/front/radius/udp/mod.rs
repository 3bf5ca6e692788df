//! RADIUS over UDP: receives datagrams, has them answered, and sends the replies.
//!
//! Requests that arrive together mostly get into the log together, so their replies are ready at
//! the same time, too. Such a batch shares one task, one wake-up, and one system call in each
//! direction. No request waits for a batch to fill, and no reply waits for another decision.

use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;

use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_base::balancer::header;
use watchword_base::{clock, compiled_here, log_throttle};
use watchword_radius::packet::PACKET_BYTES_MAX;

use self::backlog::Backlog;
use self::socket::{Answer, DatagramPath, Inbox, ReplySocket};
use super::handler::{CheckedRequest, Disposition, Endpoint, RadiusHandler};

mod backlog;
mod socket;

/// The most datagrams in a batch. Larger batches would save little more, and leave other cores
/// without work.
const BATCH: usize = 8;
/// Batches taken in a row before other tasks get a turn.
const BURST: usize = 8;
/// With more requests in progress, other tasks get a turn after each batch. An overloaded node must
/// finish the requests that it has begun, and leave the others where they are cheap to drop.
const BUSY: usize = 256;
/// A packet, behind a load balancer's header.
const DATAGRAM_BYTES_MAX: usize = header::BYTES_MAX + PACKET_BYTES_MAX;

/// A bound socket that is not yet served.
pub struct UdpListener {
    socket: Arc<ReplySocket>,
    endpoint: Endpoint,
}

impl UdpListener {
    /// Binds `address`. `endpoint` says what clients ask there.
    ///
    /// # Errors
    /// When the address cannot be bound.
    pub fn bind(address: SocketAddr, endpoint: Endpoint) -> io::Result<Self> {
        Ok(Self { socket: Arc::new(ReplySocket::bind(address)?), endpoint })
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
        handler: Arc<RadiusHandler>,
        stop: CancellationToken,
        tasks: TaskTracker,
    ) {
        if let Some(Err(error)) = stop.run_until_cancelled(self.receive(&handler, &tasks)).await {
            tracing::error!(%error, "the RADIUS socket failed");
        }
    }

    async fn receive(&self, handler: &Arc<RadiusHandler>, tasks: &TaskTracker) -> io::Result<()> {
        let (mut inbox, mut in_a_row, mut backlog) = (Inbox::new(), 0, None);
        loop {
            self.socket.readable().await?;
            let received = self.socket.try_receive(&mut inbox).inspect_err(report_unreceived);
            let is_drained = received.is_ok() && !inbox.is_full();
            if is_drained {
                backlog = None;
            } else if let Some(arrival) = inbox.latest_arrival() {
                let now = clock::monotonic();
                if backlog.get_or_insert(Backlog::begin(arrival, now)).is_stale(arrival, now) {
                    inbox.drain().flatten().for_each(|(_, path)| handler.shed(path.client));
                    // Dropping is cheap, and must outpace the arrivals. So it is no part of a burst.
                    tokio::task::coop::consume_budget().await;
                    continue;
                }
            }
            self.handle(handler, tasks, &mut inbox);
            in_a_row = if is_drained { 0 } else { in_a_row + 1 };
            if in_a_row == BURST || handler.working() > BUSY {
                in_a_row = 0;
                tokio::task::yield_now().await;
            }
        }
    }

    fn handle(&self, handler: &Arc<RadiusHandler>, tasks: &TaskTracker, inbox: &mut Inbox) {
        let spawn = |batch| tasks.spawn(answer_all(handler.clone(), self.socket.clone(), batch));
        let mut batch = Vec::new();
        for (datagram, path) in inbox.drain().flat_map(|it| it.inspect_err(report_unreceived)) {
            match handler.receive(datagram, path.client, path.asked, self.endpoint) {
                Disposition::Dropped => {}
                Disposition::Answer(reply) => match self.socket.try_answer((reply, path)) {
                    Err(error) if error.kind() != io::ErrorKind::WouldBlock => {
                        report_unsent(&error, path);
                    }
                    // If the socket's buffer is full, this reply is lost. The client asks again.
                    Ok(()) | Err(_) => {}
                },
                // A TLS handshake computes for so long that it would hold the others up.
                Disposition::Checked(checked) if checked.is_eap_round() => {
                    spawn(vec![(checked, path)]);
                }
                Disposition::Checked(checked) => batch.push((checked, path)),
            }
        }
        if !batch.is_empty() {
            spawn(batch);
        }
    }
}

/// Works on all requests of a batch at once, and sends each reply as soon as it is ready.
async fn answer_all(
    handler: Arc<RadiusHandler>,
    socket: Arc<ReplySocket>,
    batch: Vec<(CheckedRequest, DatagramPath)>,
) {
    let begin = |(checked, path)| (Box::pin(handler.answer(checked)), path);
    let mut open: Vec<_> = batch.into_iter().map(begin).collect();
    while !open.is_empty() {
        send_all(&socket, &next_answers(&mut open).await).await;
    }
}

/// Waits until some of the `open` requests have ended, removes them, and returns their replies.
///
/// It polls all of them each time. For so few, that is cheaper than a waker for each.
async fn next_answers<F>(open: &mut Vec<(F, DatagramPath)>) -> Vec<Answer>
where
    F: Future<Output = Option<Arc<[u8]>>> + Unpin,
{
    poll_fn(|context| {
        let (before, mut answers) = (open.len(), Vec::new());
        open.retain_mut(|(request, path)| {
            let Poll::Ready(reply) = Pin::new(request).poll(context) else { return true };
            answers.extend(reply.map(|reply| (reply, *path)));
            false
        });
        if open.len() < before { Poll::Ready(answers) } else { Poll::Pending }
    })
    .await
}

async fn send_all(socket: &ReplySocket, mut answers: &[Answer]) {
    while let Some((_, path)) = answers.first() {
        let sent = socket.answer(answers).await.inspect_err(|error| report_unsent(error, *path));
        answers = answers.get(sent.unwrap_or(1)..).unwrap_or_default();
    }
}

fn report_unreceived(error: &io::Error) {
    // A refusal says that an earlier reply went to a closed port. Only its client is affected.
    if error.kind() != io::ErrorKind::ConnectionRefused {
        log_throttle::once_a_second("radius_receive", |suppressed| {
            tracing::error!(%error, suppressed, "cannot receive RADIUS");
        });
    }
}

/// RADIUS allows for lost replies: the client asks again.
fn report_unsent(error: &io::Error, path: DatagramPath) {
    log_throttle::once_a_second("radius_send", |suppressed| {
        let DatagramPath { client: to, asked: from } = path;
        tracing::warn!(%error, %to, %from, suppressed, "cannot send a RADIUS reply");
    });
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn no_reply_waits_for_the_other_requests_of_its_batch() {
        let path = |port| DatagramPath {
            client: ([127, 0, 0, 1], port).into(),
            asked: [127, 0, 0, 1].into(),
        };
        let answer = move |port: u16| -> Answer { (port.to_be_bytes().into(), path(port)) };
        let mut open = Vec::new();
        let [slow, one, dropped, other] = [0, 1, 2, 3].map(|port| {
            let (decide, decided) = oneshot::channel();
            open.push((Box::pin(async { decided.await.ok() }), path(port)));
            decide
        });
        one.send(answer(1).0).expect("it waits");
        other.send(answer(3).0).expect("it waits");
        assert_eq!(next_answers(&mut open).await, [answer(1), answer(3)]);
        drop(dropped);
        assert_eq!(next_answers(&mut open).await, []);
        tokio::spawn(async move { slow.send(answer(0).0) });
        assert_eq!(next_answers(&mut open).await, [answer(0)]);
        assert!(open.is_empty());
    }
}
