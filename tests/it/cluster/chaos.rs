//! Logins while nodes fail: each packet goes to any of the nodes, some replies are lost, and the
//! leader is killed.
//!
//! `WATCHWORD_CHAOS_LOGINS` sets how many logins there are.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use watchword_radius::packet::Code;

use crate::harness::{DEADLINE, KEY, Nas, Node, Question, SECRET, Sent};

/// Threads that log users in. They mostly wait for lost replies, so a long run has more of them.
const WORKERS: RangeInclusive<usize> = 8..=32;
const LOGINS_OF_WORKER: usize = 250;
/// The users of each thread.
const USERS: usize = 40;
/// One reply in this many is lost.
const LOST: u64 = 5;
/// One passcode in this many is tried again in a new request.
const REUSED: u64 = 10;
/// How long a NAS waits before it sends the same packet to another node.
const RETRANSMISSION: Duration = Duration::from_millis(300);
/// Logins between two kills.
const KILL_EVERY: usize = 600;

/// Makes numbers that only need to look random.
struct Prng(u64);

impl Prng {
    fn roll(&mut self, sides: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 % sides
    }
}

/// A NAS behind a load balancer that sends its packets to any node.
pub(crate) struct Client {
    nas: Nas,
    dice: Prng,
    /// The latest request with each identifier, and its answer.
    told: HashMap<u8, (Sent, Option<Code>)>,
}

impl Client {
    /// Makes client number `number`. Each one makes other random choices.
    pub(crate) fn new(number: usize, servers: &[SocketAddr]) -> Self {
        let dice = Prng(0x9e37_79b9_7f4a_7c15 ^ (number as u64 + 1));
        Self { nas: Nas::at("127.0.0.1", servers[0], SECRET), dice, told: HashMap::new() }
    }

    fn any_of(&mut self, servers: &[SocketAddr]) -> SocketAddr {
        servers[self.dice.roll(servers.len() as u64) as usize]
    }

    /// Asks until an answer arrives. Every answer to the same request must be the same.
    fn ask(&mut self, servers: &[SocketAddr], question: &Question) -> Code {
        let first = self.any_of(servers);
        self.ask_first(first, servers, question)
    }

    /// The same, but it asks `first` before the other nodes.
    pub(crate) fn ask_first(
        &mut self,
        first: SocketAddr,
        servers: &[SocketAddr],
        question: &Question,
    ) -> Code {
        let sent = self.nas.sealed(question);
        let identifier = sent.bytes[1];
        let bytes = sent.bytes.clone();
        self.told.insert(identifier, (sent, None));
        let (begun, mut server) = (Instant::now(), first);
        loop {
            assert!(begun.elapsed() < DEADLINE, "no answer, whichever node is asked");
            self.nas.send_to(&bytes, server);
            if let Some(code) = self.listen(identifier) {
                return code;
            }
            server = self.any_of(servers);
        }
    }

    /// Listens for a while. Returns the answer to `identifier`, unless the answer is lost.
    fn listen(&mut self, identifier: u8) -> Option<Code> {
        let begun = Instant::now();
        loop {
            let left =
                RETRANSMISSION.checked_sub(begun.elapsed()).filter(|left| !left.is_zero())?;
            let bytes = self.nas.receive_any(left)?;
            let (sent, told) = self.told.get_mut(&bytes[1]).expect("it was asked");
            let code = self.nas.verified(sent, &bytes).code;
            assert_eq!(*told.get_or_insert(code), code, "one request, one verdict");
            let is_lost = self.dice.roll(LOST) == 0;
            if bytes[1] == identifier && !is_lost {
                return Some(code);
            }
        }
    }
}

/// Logs in the users of one thread. Returns how many requests it has made.
fn work(worker: usize, logins: usize, servers: &[SocketAddr], done: &AtomicUsize) -> u64 {
    let mut client = Client::new(worker, servers);
    let mut requests = 0;
    for login in 0..logins {
        let user = format!("user{}", worker * USERS + login % USERS);
        let question = Question::login(&user, &KEY.of(&user).passcode((login / USERS) as u64));
        assert_eq!(client.ask(servers, &question), Code::AccessAccept, "{user}, login {login}");
        requests += 1;
        if client.dice.roll(REUSED) == 0 {
            assert_eq!(client.ask(servers, &question), Code::AccessReject, "{user}, used");
            requests += 1;
        }
        done.fetch_add(1, Ordering::Relaxed);
    }
    requests
}

#[test]
fn logins_survive_the_death_of_leaders_and_none_is_doubled() {
    let logins = std::env::var("WATCHWORD_CHAOS_LOGINS").ok();
    let logins: usize = logins.map_or(2_000, |logins| logins.parse().expect("a number"));
    let workers = (logins / LOGINS_OF_WORKER).clamp(*WORKERS.start(), *WORKERS.end());
    let per_worker = logins.div_ceil(workers);
    let mut nodes: Vec<Node> = Node::three().into();
    nodes[0].add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    let rows = (0..workers * USERS)
        .map(|user| format!("user{user},{}\n", KEY.of(&format!("user{user}")).0));
    nodes[0].import(&format!("username,hotp_key\n{}", rows.collect::<String>()));
    nodes[0].cli(&["settings", "set", "attempts.kept", "1000000"]).done();
    let servers: Vec<SocketAddr> = nodes.iter().map(|node| node.radius).collect();
    let (done, failed) = (AtomicUsize::new(0), AtomicBool::new(false));
    let mut kills = 0;
    let requests: u64 = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..workers)
            .map(|worker| {
                let (servers, done, failed) = (&servers, &done, &failed);
                scope.spawn(move || {
                    let work = || work(worker, per_worker, servers, done);
                    let worked = std::panic::catch_unwind(std::panic::AssertUnwindSafe(work));
                    failed.fetch_or(worked.is_err(), Ordering::Relaxed);
                    worked
                })
            })
            .collect();
        // The leader is killed again and again, and restarts while the others continue.
        let mut next = KILL_EVERY;
        while workers.iter().any(|worker| !worker.is_finished()) && !failed.load(Ordering::Relaxed)
        {
            if done.load(Ordering::Relaxed) < next {
                std::thread::park_timeout(Duration::from_millis(5));
                continue;
            }
            next += KILL_EVERY;
            let status = nodes[0].cli(&["status", "--format", "json"]).json();
            let leader = status["leader"].as_u64().map_or(0, |leader| leader as usize - 1);
            let killed = nodes.remove(leader);
            nodes.insert(leader, killed.kill().serve());
            kills += 1;
        }
        let worked = workers.into_iter().map(|worker| worker.join().expect("it was caught"));
        worked.map(|worked| worked.expect("a worker saw nothing wrong")).sum()
    });
    assert!(kills > 0, "somebody was killed");
    // There is one attempt for each request, however often the client sent it, and all nodes have
    // the same attempts.
    for node in &nodes {
        node.wait_for_status("all attempts", |status| status["attempts"] == requests);
    }
    println!("{logins} logins, {requests} requests, the leader killed {kills} times");
}
