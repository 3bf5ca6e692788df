//! Tests what happens to logins when RADIUS servers fail.

use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::net::UdpSocket;
use watchword_core::directory::{Probe, RadiusTransport};
use watchword_core::sealed::Sealed;
use watchword_radius::reply::Reply as ReplyPacket;

use super::*;
use crate::Relayed;

/// The time-out in these tests.
pub(super) const TIMEOUT: Duration = Duration::from_millis(400);
pub(super) const SECRET: &[u8] = b"far";

/// Starts a server that answers Status-Server at once, and each login with this code after this
/// delay. `None`: it never answers logins. Returns its port, and the number of logins that it has
/// received; resent packets do not count.
pub(super) async fn server(answer: Option<(Duration, Code)>) -> (u16, Arc<AtomicUsize>) {
    let socket = Arc::new(UdpSocket::bind("127.0.0.1:0").await.expect("a port"));
    let port = socket.local_addr().expect("an address").port();
    let logins = Arc::<AtomicUsize>::default();
    let seen = logins.clone();
    tokio::spawn(async move {
        let (mut buffer, mut known) = ([0; 4096], Vec::new());
        while let Ok((length, from)) = socket.recv_from(&mut buffer).await {
            let request = buffer[..length].to_vec();
            let code = Packet::parse(&request).expect("well formed").code;
            let (pause, code) = match (code, answer) {
                (Code::AccessRequest, _) if known.contains(&request) => continue,
                (Code::AccessRequest, answer) => {
                    known.push(request.clone());
                    seen.fetch_add(1, Ordering::Relaxed);
                    let Some(answer) = answer else { continue };
                    answer
                }
                _ => (Duration::ZERO, Code::AccessAccept),
            };
            let socket = socket.clone();
            tokio::spawn(async move {
                tokio::time::sleep(pause).await;
                let (mut buffer, request) = (Vec::new(), Packet::parse(&request).expect("is"));
                let reply = ReplyPacket::start(&mut buffer, code, &request);
                let secret = Secret::new(SECRET).expect("a secret");
                drop(socket.send_to(reply.sign(&secret).expect("fits"), from).await);
            });
        }
    });
    (port, logins)
}

fn target(host: &str, ports: &[u16]) -> RadiusDirectory {
    let server = |port: &u16| RadiusServer { host: host.into(), port: *port, signs: false };
    let target = RadiusTarget {
        servers: ports.iter().map(server).collect(),
        transport: RadiusTransport::Udp(Sealed::new(&[])),
        require_message_authenticator: Requirement::Auto,
        probe: Probe::Status,
        accounting_port: None,
        timeout_ms: u64::try_from(TIMEOUT.as_millis()).expect("short"),
    };
    let secret = Secret::new(SECRET).expect("a secret");
    RadiusDirectory::new("far".into(), &target, &Transport::Udp(secret))
}

/// A login with a password.
pub(super) fn question(relayed: &Relayed) -> Question<'_> {
    Question {
        entry: None,
        name: "jo",
        password: Some(b"a password"),
        relayed,
        continuation: None,
        is_stranger: false,
        cluster: ClusterId([1; 16]),
    }
}

async fn login(target: &RadiusDirectory) -> Result<Answer, DirectoryError> {
    target
        .check(&question(&Relayed::default()), &VendorSecrets::default())
        .await
        .map(|reply| reply.answer)
}

#[tokio::test]
async fn a_server_that_delays_its_rejects_sees_the_password_alone_and_once() {
    let delayed = Some((3 * TIMEOUT, Code::AccessReject));
    let ((first, seen), (second, others)) = (server(delayed).await, server(delayed).await);
    let target = target("127.0.0.1", &[first, second]);
    assert_eq!(login(&target).await.ok(), Some(Answer::Wrong));
    assert_eq!((seen.load(Ordering::Relaxed), others.load(Ordering::Relaxed)), (1, 0));
}

#[tokio::test]
async fn a_server_that_answers_nothing_but_probes_is_asked_last() {
    let accepts = Some((Duration::ZERO, Code::AccessAccept));
    let ((first, seen), (second, _)) = (server(None).await, server(accepts).await);
    let target = target("127.0.0.1", &[first, second]);
    let silent = login(&target).await;
    assert!(silent.is_err_and(|error| error.is_unanswered()));
    for _ in 0..3 {
        assert_eq!(login(&target).await.ok(), Some(Answer::Right));
    }
    assert_eq!(seen.load(Ordering::Relaxed), 1, "a probe does not clear what logins have shown");
}

#[tokio::test]
async fn a_wrong_secret_is_called_so() {
    let (port, _) = server(Some((Duration::ZERO, Code::AccessAccept))).await;
    let mut target = target("127.0.0.1", &[port]);
    let address = RadiusServer { host: "127.0.0.1".into(), port, signs: false };
    let transport = Transport::Udp(Secret::new(b"another").expect("a secret"));
    let (probe, requirement) = (Probe::Login, Requirement::Auto);
    target.servers =
        vec![Arc::new(Server::new(0, &address, probe, requirement, transport, TIMEOUT))];
    let error = login(&target).await.expect_err("nothing is believed");
    let error = watchword_base::error_chain::chain(&error);
    assert!(error.contains("shared secrets match"), "{error}");
}
