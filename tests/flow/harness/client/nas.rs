//! A client: it asks any node from a host of its own, as a VPN gateway does.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::sleep;
use turmoil::net::UdpSocket;
use watchword_radius::packet::Code;
use watchword_radius::secret::Secret;
use watchword_sim::environment::host::{ACCOUNTING, RADIUS};

use crate::harness::drive::TICK;
use crate::harness::scene::Scene;
use crate::harness::{Answer, Question, SECRET, Sent};

/// How long a client waits for an answer, and how long it listens to check that none comes.
const TIMEOUT: Duration = Duration::from_secs(120);
const SILENCE: Duration = Duration::from_secs(1);
/// Longer than a node tries to get a decision.
const DECIDING: Duration = Duration::from_secs(12);
/// How long it waits before it sends the request again.
const RETRANSMISSION: Duration = Duration::from_secs(1);

/// The bytes of a packet, and the host and port that they go to.
type Datagram = (Vec<u8>, String, u16);

/// A client whose requests go to one of the nodes.
#[derive(Clone)]
pub(crate) struct Nas {
    scene: Scene,
    secret: Rc<Secret>,
    port: u16,
    line: Rc<NasChannel>,
}

/// What the client's host shares with the test.
struct NasChannel {
    address: String,
    next_identifier: Cell<u8>,
    outgoing: mpsc::UnboundedSender<Datagram>,
    incoming: Rc<RefCell<Vec<Vec<u8>>>>,
}

impl Nas {
    /// Starts a client that knows [`SECRET`], on a new host called `name`.
    pub(crate) async fn start(scene: &Scene, name: &str) -> Self {
        let (outgoing, waiting) = mpsc::unbounded_channel();
        let (waiting, incoming) = (Rc::new(RefCell::new(Some(waiting))), Rc::default());
        let (host, arrived) = (name.to_owned(), Rc::clone(&incoming));
        let address = scene.drive(move |sim| {
            sim.host(host.as_str(), move || {
                let waiting = waiting.take().expect("it is started once");
                carry(waiting, Rc::clone(&arrived))
            });
            sim.lookup(host).to_string()
        });
        let address = address.await;
        let line = NasChannel { address, next_identifier: Cell::new(0), outgoing, incoming };
        let scene = scene.clone();
        Self { scene, secret: secret(SECRET), port: RADIUS, line: Rc::new(line) }
    }

    /// The address that it sends from.
    pub(crate) fn address(&self) -> &str {
        &self.line.address
    }

    /// The same client, but it asks another node, counted from zero.
    pub(crate) fn at(&self, node: usize) -> Self {
        Self { scene: self.scene.node(node), ..self.clone() }
    }

    /// The same client, but with another secret.
    pub(crate) fn knowing(&self, text: &str) -> Self {
        Self { secret: secret(text), ..self.clone() }
    }

    /// The same client, but it sends to the accounting port.
    pub(crate) fn accounting(&self) -> Self {
        Self { port: ACCOUNTING, ..self.clone() }
    }

    /// The client's secret.
    pub(crate) fn secret(&self) -> &Secret {
        &self.secret
    }

    /// Logs in with a signed request.
    pub(crate) async fn login(&self, user: &str, typed: &str) -> Code {
        self.ask(&Question::login(user, typed)).await.code
    }

    /// Asks one question.
    pub(crate) async fn ask(&self, question: &Question) -> Answer {
        let sent = self.send(question);
        self.receive(&sent).await
    }

    /// Logs in at a node that may stay silent. `None`: it does.
    pub(crate) async fn try_login(&self, user: &str, typed: &str) -> Option<Code> {
        self.try_to_receive(&self.send(&Question::login(user, typed))).await.map(|it| it.code)
    }

    /// Waits for the answer to `sent` for as long as a node may try to decide it.
    pub(crate) async fn try_to_receive(&self, sent: &Sent) -> Option<Answer> {
        self.receive_within(DECIDING, sent).await
    }

    /// Asks all questions at once; the answers are in the order of the questions.
    pub(crate) async fn ask_all(&self, questions: &[Question]) -> Vec<Answer> {
        let sent: Vec<_> = questions.iter().map(|question| self.send(question)).collect();
        let mut answers = Vec::new();
        for sent in &sent {
            answers.push(self.receive(sent).await);
        }
        answers
    }

    /// Encodes a question, with a new identifier and a new Request Authenticator.
    pub(crate) fn sealed(&self, question: &Question) -> Sent {
        question.sealed(self.next_identifier(), &self.secret)
    }

    /// Returns an identifier that the client has not used recently.
    pub(crate) fn next_identifier(&self) -> u8 {
        let identifier = self.line.next_identifier.get();
        self.line.next_identifier.set(identifier.wrapping_add(1));
        identifier
    }

    /// Sends a question. [`receive`](Self::receive) waits for the answer.
    pub(crate) fn send(&self, question: &Question) -> Sent {
        let sent = self.sealed(question);
        self.send_bytes(&sent.bytes);
        sent
    }

    /// Sends any bytes.
    pub(crate) fn send_bytes(&self, bytes: &[u8]) {
        let datagram = (bytes.to_vec(), self.scene.host().name.clone(), self.port);
        self.line.outgoing.send(datagram).expect("its host runs");
    }

    /// Waits for the answer to `sent`.
    pub(crate) async fn receive(&self, sent: &Sent) -> Answer {
        let answer = self.receive_within(TIMEOUT, sent).await;
        answer.expect("an answer comes")
    }

    /// Sends the same bytes again and again until they are answered.
    pub(crate) async fn ask_again(&self, sent: &Sent) -> Answer {
        for _ in 0..TIMEOUT.as_secs() {
            self.send_bytes(&sent.bytes);
            if let Some(answer) = self.receive_within(RETRANSMISSION, sent).await {
                return answer;
            }
        }
        panic!("no answer, however often it is asked for")
    }

    /// Returns the answer to `sent`, if it has arrived or does so in time.
    pub(crate) async fn receive_within(&self, timeout: Duration, sent: &Sent) -> Option<Answer> {
        let bytes = self.receive_bytes(timeout, sent.expected.identifier).await?;
        Some(sent.verified(&bytes, &self.secret))
    }

    /// Returns the next datagram with this identifier, if one arrives in time.
    pub(crate) async fn receive_bytes(&self, timeout: Duration, identifier: u8) -> Option<Vec<u8>> {
        let mut left = timeout;
        loop {
            let found = {
                let mut incoming = self.line.incoming.borrow_mut();
                let found = incoming.iter().position(|bytes| bytes[1] == identifier);
                found.map(|found| incoming.remove(found))
            };
            if found.is_some() || left.is_zero() {
                return found;
            }
            sleep(TICK).await;
            left = left.saturating_sub(TICK);
        }
    }

    /// Sends bytes and checks that the node drops them: it counts them under `cause` and does not
    /// answer.
    pub(crate) async fn assert_dropped(&self, bytes: &[u8], cause: &str) {
        let before = self.scene.dropped(cause);
        self.send_bytes(bytes);
        self.assert_silence(cause).await;
        assert_eq!(self.scene.dropped(cause), before + 1, "{cause}");
    }

    /// Checks that no unexpected datagram has arrived, and that none arrives within a second.
    pub(crate) async fn assert_silence(&self, why: &str) {
        sleep(SILENCE).await;
        assert!(self.line.incoming.borrow().is_empty(), "an answer in spite of {why}");
    }
}

fn secret(text: &str) -> Rc<Secret> {
    Rc::new(Secret::new(text.as_bytes()).expect("a secret"))
}

/// The software of the client's host: it carries datagrams in both directions.
async fn carry(
    mut waiting: mpsc::UnboundedReceiver<Datagram>,
    arrived: Rc<RefCell<Vec<Vec<u8>>>>,
) -> turmoil::Result {
    let socket = UdpSocket::bind(("0.0.0.0", 1645)).await?;
    let mut buffer = vec![0; 4096];
    loop {
        tokio::select! {
            biased;
            Some((bytes, host, port)) = waiting.recv() => {
                // A dead node does not answer.
                drop(socket.send_to(&bytes, (host.as_str(), port)).await);
            }
            received = socket.recv_from(&mut buffer) => {
                let (length, _) = received?;
                arrived.borrow_mut().push(buffer[..length].to_vec());
            }
        }
    }
}
