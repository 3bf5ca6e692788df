//! The relay between two ends in memory, on a clock that the tests control.

use std::pin::pin;

use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};
use watchword_base::ber::{element, tag};
use watchword_harness::ldap_message::{message, present, search};

use super::*;

const LIMIT: usize = 1_000;
/// What a connection holds that nobody reads.
const PIPE_BYTES: usize = 4_096;

struct Rig {
    relay: Relay,
    application: DuplexStream,
    directory: DuplexStream,
}

impl Rig {
    fn new() -> Self {
        let ((application, front), (back, directory)) = (duplex(PIPE_BYTES), duplex(PIPE_BYTES));
        let mut relay = Relay::new(Box::new(front));
        relay.attach(Box::new(back));
        Self { relay, application, directory }
    }

    /// A rig in which the search with ID 1 has reached the directory.
    async fn searching() -> Self {
        let mut rig = Self::new();
        rig.pass(&searching(1)).await;
        rig
    }

    async fn pass(&mut self, sent: &[u8]) {
        self.application.write_all(sent).await.expect("sent");
        let bytes = self.relay.next_request(LIMIT).await.expect("a request");
        self.relay.forward(&Request::read(&bytes).expect("valid"), &bytes).expect("a new ID");
        assert_eq!(relaying(&mut self.relay, read(&mut self.directory, sent.len())).await, sent);
    }

    /// Closes the relay, and returns all that the application has not read yet.
    async fn rest(mut self, closing: &Closing) -> Vec<u8> {
        self.relay.close(closing.notice()).await;
        let mut rest = Vec::new();
        self.application.read_to_end(&mut rest).await.expect("an end");
        rest
    }
}

/// Runs `work` while the relay relays.
async fn relaying<T>(relay: &mut Relay, work: impl Future<Output = T>) -> T {
    tokio::select! {
        done = work => done,
        ended = relay.next_request(LIMIT) => panic!("the relay has returned {ended:?}"),
    }
}

async fn read(stream: &mut DuplexStream, count: usize) -> Vec<u8> {
    let mut bytes = vec![0; count];
    stream.read_exact(&mut bytes).await.expect("enough bytes");
    bytes
}

/// Returns when nothing else can happen: the clock stands still until then.
async fn standstill() {
    tokio::time::sleep(Duration::from_millis(1)).await;
}

fn searching(id: u32) -> Vec<u8> {
    message(id, &search("dc=example", 2, &present("cn"), &[]))
}

fn entry(id: u32, bytes: usize) -> Vec<u8> {
    message(id, &element(tag::SEARCH_ENTRY, &[1, 2, 3, 4, 5, 6, 7].repeat(bytes / 7)))
}

fn done(id: u32) -> Vec<u8> {
    message(id, &element(tag::SEARCH_DONE, &[10, 1, 0, 4, 0, 4, 0]))
}

#[tokio::test(start_paused = true)]
async fn a_huge_entry_waits_at_the_directory_until_its_reader_is_ready() {
    let Rig { mut relay, mut application, mut directory } = Rig::searching().await;
    let result = [entry(1, 2 << 20), entry(1, 70), done(1)].concat();
    let mut sending = pin!(directory.write_all(&result));
    tokio::select! {
        _ = &mut sending => panic!("the relay has taken a result that nobody reads"),
        () = relaying(&mut relay, standstill()) => {}
    }
    assert!(relay.application.queued() <= SCRATCH_BYTES);
    let reading = async { tokio::join!(sending, read(&mut application, result.len())).1 };
    assert!(relaying(&mut relay, reading).await == result, "other bytes have arrived");
    assert!(relay.is_settled() && relay.application.queued() == 0);
}

#[tokio::test(start_paused = true)]
async fn a_response_of_the_front_comes_between_two_of_the_directory() {
    let Rig { mut relay, mut application, mut directory } = Rig::searching().await;
    let (first, own) = (entry(1, 700), done(2));
    directory.write_all(&first[..100]).await.expect("sent");
    relaying(&mut relay, standstill()).await;
    relay.respond(&own);
    directory.write_all(&[&first[100..], &first].concat()).await.expect("sent");
    let expected = [&first[..], &own, &first].concat();
    assert_eq!(relaying(&mut relay, read(&mut application, expected.len())).await, expected);
}

#[tokio::test(start_paused = true)]
async fn requests_wait_at_the_application_while_the_directory_does_not_read() {
    let Rig { mut relay, mut application, directory: _directory } = Rig::new();
    let requests: Vec<u8> = (1..10_000).flat_map(searching).collect();
    let forwarding = async {
        while let Ok(bytes) = relay.next_request(LIMIT).await {
            relay.forward(&Request::read(&bytes).expect("valid"), &bytes).expect("a new ID");
        }
    };
    tokio::select! {
        _ = application.write_all(&requests) => panic!("the relay has taken all requests"),
        () = forwarding => panic!("the relay has ended"),
        () = standstill() => {}
    }
}

#[tokio::test(start_paused = true)]
async fn a_directory_that_dies_leaves_no_answer_that_looks_whole() {
    let whole = entry(1, 700);
    for sent in [whole.len(), 100, 3] {
        let mut rig = Rig::searching().await;
        rig.directory.write_all(&whole[..sent]).await.expect("sent");
        rig.directory.shutdown().await.expect("closed");
        let closing = rig.relay.next_request(LIMIT).await.expect_err("the end");
        assert!(matches!(closing, Closing::DirectoryFailed), "{closing}");
        let notice = closing.notice().expect("a notice");
        let expected = match sent {
            3 => notice,
            // A notice would become a part of the entry.
            100 => whole[..100].to_vec(),
            _ => [whole.clone(), notice].concat(),
        };
        assert_eq!(rig.rest(&closing).await, expected, "after {sent} bytes");
    }
}

#[tokio::test(start_paused = true)]
async fn an_idle_connection_ends_as_silently_as_the_directory_has_ended_it() {
    let mut rig = Rig::new();
    rig.directory.shutdown().await.expect("closed");
    let closing = rig.relay.next_request(LIMIT).await.expect_err("the end");
    assert!(matches!(closing, Closing::DirectoryClosed), "{closing}");
    assert_eq!(rig.rest(&closing).await, b"");
}

#[tokio::test(start_paused = true)]
async fn the_directorys_own_notice_is_the_only_one() {
    let mut rig = Rig::searching().await;
    let notice = Closing::TooMany.notice().expect("a notice");
    rig.directory.write_all(&notice).await.expect("sent");
    rig.directory.shutdown().await.expect("closed");
    let closing = rig.relay.next_request(LIMIT).await.expect_err("the end");
    assert!(matches!(closing, Closing::DirectoryFailed), "{closing}");
    assert_eq!(rig.rest(&closing).await, notice);
}

#[tokio::test(start_paused = true)]
async fn a_bind_gets_only_a_connection_on_which_nothing_else_can_come() {
    let mut answered = Rig::searching().await;
    answered.directory.write_all(&done(1)).await.expect("sent");
    assert!(matches!(answered.relay.detach().await, Ok(Some(_))));
    assert_eq!(read(&mut answered.application, done(1).len()).await, done(1));

    let mut unanswered = Rig::searching().await;
    assert!(matches!(unanswered.relay.detach().await, Ok(None)));
    assert!(!unanswered.relay.is_attached());

    let mut abandoned = Rig::searching().await;
    abandoned.pass(&message(2, &element(tag::ABANDON_REQUEST, &[1]))).await;
    assert!(abandoned.relay.is_settled());
    assert!(matches!(abandoned.relay.detach().await, Ok(None)));

    let mut half_answered = Rig::searching().await;
    half_answered.directory.write_all(&entry(1, 700)[..100]).await.expect("sent");
    assert!(matches!(half_answered.relay.detach().await, Err(Closing::Stalled)));
}

#[tokio::test(start_paused = true)]
async fn an_id_is_not_used_twice_at_once() {
    let (mut rig, again) = (Rig::searching().await, searching(1));
    let forwarded = rig.relay.forward(&Request::read(&again).expect("valid"), &again);
    assert!(matches!(forwarded, Err(Closing::Malformed)));
}

#[tokio::test(start_paused = true)]
async fn what_cannot_become_a_request_ends_the_connection() {
    for (sent, expected) in [
        (&b"\x30\x84\x7f\xff\xff\xff"[..], Closing::TooLong(LIMIT)),
        (b"\x30\x80\x02\x01\x01", Closing::Malformed),
        (b"\x30\x88\xff\xff\xff\xff\xff\xff\xff\xff", Closing::Malformed),
        (b"GET / HTTP/1.1\r\n", Closing::Malformed),
        (b"\x16\x03\x01", Closing::UnexpectedTls),
        (b"\x30\x0c\x02\x01", Closing::Stalled),
    ] {
        let mut rig = Rig::new();
        rig.application.write_all(sent).await.expect("sent");
        let closing = rig.relay.next_request(LIMIT).await.expect_err("the end");
        assert_eq!(closing.to_string(), expected.to_string());
    }
}
