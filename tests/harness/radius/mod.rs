//! A NAS that uses our own codec. It does what no foreign client can do: it repeats the same
//! bytes, sends from another address, or builds special packets.

pub mod chap;
pub(crate) mod packet;

use std::io::ErrorKind;
use std::net::{SocketAddr, UdpSocket};
use std::time::{Duration, Instant};

use watchword_radius::packet::Code;
use watchword_radius::secret::Secret;

use super::{Answer, DEADLINE, Node, Question, SECRET, Sent};

/// How long a NAS waits for a datagram before it sends its request again.
const RETRANSMISSION: Duration = Duration::from_millis(50);

/// One NAS: a socket and a shared secret.
pub struct Nas {
    socket: UdpSocket,
    server: SocketAddr,
    secret: Secret,
    next_identifier: u8,
}

/// Returns only the code of the answer.
pub fn code_of(nas: &mut Nas, question: &Question) -> Code {
    nas.ask(question).code
}

impl Nas {
    /// Makes a NAS for `node` at 127.0.0.1 with [`SECRET`].
    pub fn new(node: &Node) -> Self {
        Self::at("127.0.0.1", node.radius, SECRET)
    }

    /// Makes a NAS that sends from `address`.
    pub fn at(address: &str, server: SocketAddr, secret: &str) -> Self {
        let socket = UdpSocket::bind((address, 0)).expect("a port");
        socket.set_read_timeout(Some(DEADLINE)).expect("a timeout is set");
        let secret = Secret::new(secret.as_bytes()).expect("a secret");
        Self { socket, server, secret, next_identifier: 0 }
    }

    /// Logs in with a signed request.
    pub fn login(&mut self, user: &str, password: &str) -> Code {
        self.ask(&Question::login(user, password)).code
    }

    /// Encodes a question, with a new identifier and a new Request Authenticator.
    pub fn sealed(&mut self, question: &Question) -> Sent {
        let identifier = self.next_identifier;
        self.next_identifier = identifier.wrapping_add(1);
        question.sealed(identifier, &self.secret)
    }

    /// Sends any bytes.
    pub fn send(&self, bytes: &[u8]) {
        self.socket.send_to(bytes, self.server).expect("the datagram is sent");
    }

    /// Sends bytes to another node.
    pub fn send_to(&self, bytes: &[u8], server: SocketAddr) {
        self.socket.send_to(bytes, server).expect("the datagram is sent");
    }

    /// Returns the next datagram, if one comes in time. It need not answer the latest request.
    pub fn receive_any(&self, limit: Duration) -> Option<Vec<u8>> {
        self.socket.set_read_timeout(Some(limit)).expect("a timeout is set");
        let mut buffer = [0; 4096];
        let length = self.socket.recv(&mut buffer).ok()?;
        Some(buffer[..length].to_vec())
    }

    /// Waits for the answer to `sent`.
    pub fn receive(&self, sent: &Sent) -> Answer {
        let mut answers = self.receive_all(std::slice::from_ref(sent));
        answers.pop().expect("there is an answer")
    }

    /// Asks one question.
    pub fn ask(&mut self, question: &Question) -> Answer {
        let sent = self.sealed(question);
        self.send(&sent.bytes);
        self.receive(&sent)
    }

    /// Waits until the node has read everything that anybody has sent to it so far. It answers a
    /// Status-Server only after that.
    pub fn wait_for_turn(&mut self) {
        let status = self.sealed(&Question::status());
        let other = UdpSocket::bind((self.socket.local_addr().expect("bound").ip(), 0));
        let other = other.expect("a port");
        other.set_read_timeout(Some(DEADLINE)).expect("a timeout is set");
        other.send_to(&status.bytes, self.server).expect("the datagram is sent");
        other.recv(&mut [0; 4096]).expect("an answer comes");
    }

    /// Sends `sent` again and again, like a NAS, until the answer comes. Ignores all other answers.
    pub fn ask_again(&self, sent: &Sent) -> Answer {
        let begun = Instant::now();
        self.socket.set_read_timeout(Some(RETRANSMISSION)).expect("a timeout is set");
        let mut buffer = [0; 4096];
        let answer = loop {
            assert!(begun.elapsed() < DEADLINE, "no answer, however often it is asked for");
            // No answer has come for a while, so it is time to send the request again.
            let Ok(length) = self.socket.recv(&mut buffer) else {
                self.send(&sent.bytes);
                continue;
            };
            if buffer[1] == sent.expected.identifier {
                break self.verified(sent, &buffer[..length]);
            }
        };
        self.socket.set_read_timeout(Some(DEADLINE)).expect("a timeout is set");
        answer
    }

    /// Asks all questions at once; the answers are in the order of the questions.
    pub fn ask_all(&mut self, questions: &[Question]) -> Vec<Answer> {
        assert!(questions.len() <= 256, "each needs an identifier");
        let sent: Vec<Sent> = questions.iter().map(|question| self.sealed(question)).collect();
        sent.iter().for_each(|sent| self.send(&sent.bytes));
        self.receive_all(&sent)
    }

    /// Waits for the answers to all of `sent`, in any order.
    pub fn receive_all(&self, sent: &[Sent]) -> Vec<Answer> {
        let mut answers: Vec<Option<Answer>> = vec![None; sent.len()];
        let mut buffer = [0; 4096];
        while answers.iter().any(Option::is_none) {
            let length = self.socket.recv(&mut buffer).expect("an answer comes");
            let bytes = &buffer[..length];
            let place = sent.iter().position(|sent| sent.expected.identifier == bytes[1]);
            let place = place.expect("the answer is to one of the questions");
            assert_eq!(answers[place], None, "each question is answered once");
            answers[place] = Some(self.verified(&sent[place], bytes));
        }
        answers.into_iter().flatten().collect()
    }

    /// Checks a reply to `sent`.
    pub fn verified(&self, sent: &Sent, bytes: &[u8]) -> Answer {
        sent.verified(bytes, &self.secret)
    }

    /// Sends bytes that the node must drop for `cause`. Checks that the node counts them, and that
    /// no answer has come before the answer to a later question.
    #[track_caller]
    pub fn assert_dropped(&self, node: &Node, bytes: &[u8], cause: &str) {
        let before = node.dropped(cause);
        self.send(bytes);
        let name = format!("watchword_radius_dropped_total{{cause=\"{cause}\"}}");
        node.wait_for_sample(&name, before + 1);
        assert_eq!(node.dropped(cause), before + 1, "{cause}");
        self.assert_silence(cause);
    }

    /// Checks that nothing has arrived.
    #[track_caller]
    pub fn assert_silence(&self, why: &str) {
        self.socket.set_nonblocking(true).expect("is set");
        let received = self.socket.recv(&mut [0; 4096]);
        self.socket.set_nonblocking(false).expect("is set");
        let kind = received.as_ref().err().map(std::io::Error::kind);
        assert_eq!(kind, Some(ErrorKind::WouldBlock), "an answer in spite of {why}");
    }
}
