//! A minimal RADIUS server. It tests the load generator, and shows the highest rate that the
//! generator can reach.
//!
//! It knows the shared secret, but no users. The test decides what it answers.

use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use watchword_radius::packet::{Code, PACKET_BYTES_MAX, Packet};
use watchword_radius::reply::Reply;
use watchword_radius::secret::Secret;

/// What the responder does with one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reaction {
    /// A correct reply.
    Reply(Code),
    /// Two correct replies.
    Twice(Code, Code),
    /// A reply whose last byte is wrong.
    Forged,
    /// No reply.
    Silence,
}

/// Answers on a loopback port until it is dropped.
pub(super) struct Responder {
    pub address: SocketAddr,
    is_over: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Responder {
    /// Starts a server. `decide` gets each request and its sender, and returns the answer.
    pub(super) fn start(
        secret: &[u8],
        mut decide: impl FnMut(&Packet<'_>, SocketAddr) -> Reaction + Send + 'static,
    ) -> Self {
        let socket = UdpSocket::bind("127.0.0.1:0").expect("socket");
        socket.set_read_timeout(Some(Duration::from_millis(20))).expect("timeout");
        let address = socket.local_addr().expect("address");
        let secret = Secret::new(secret).expect("secret");
        let is_over = Arc::new(AtomicBool::new(false));
        let over = is_over.clone();
        let work = move || {
            let mut buffer = [0; PACKET_BYTES_MAX];
            while !over.load(Ordering::Relaxed) {
                let Ok((length, client)) = socket.recv_from(&mut buffer) else { continue };
                let request = Packet::parse(&buffer[..length]).expect("well formed");
                answer(&socket, client, &request, &secret, decide(&request, client));
            }
        };
        Self { address, is_over, thread: Some(std::thread::spawn(work)) }
    }
}

fn answer(
    socket: &UdpSocket,
    client: SocketAddr,
    request: &Packet<'_>,
    secret: &Secret,
    answer: Reaction,
) {
    let mut buffer = Vec::new();
    let mut send = |code, is_forged: bool| {
        let mut bytes =
            Reply::start(&mut buffer, code, request).sign(secret).expect("fits").to_vec();
        if let Some(last) = bytes.last_mut() {
            *last ^= u8::from(is_forged);
        }
        // The client may be gone.
        let _ = socket.send_to(&bytes, client);
    };
    match answer {
        Reaction::Reply(code) => send(code, false),
        Reaction::Twice(one, two) => {
            send(one, false);
            send(two, false);
        }
        Reaction::Forged => send(Code::AccessAccept, true),
        Reaction::Silence => {}
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // If the thread has panicked, the message was already printed. A second panic would
            // hide it.
            let _ = thread.join();
        }
    }
}
