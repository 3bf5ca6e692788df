//! Tests the client with a centre that answers as the test requires.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use watchword_base::connect::over_tcp;
use zeroize::Zeroizing;

use super::*;

const BIND: u32 = 9;
const SUBMIT: u32 = 4;
const UNBIND: u32 = 6;
/// This bit marks the answer to each of these requests.
const ANSWER: u32 = 0x8000_0000;
const THROTTLED: u32 = 0x58;

/// A received message.
struct Said {
    id: u32,
    number: u32,
    body: Vec<u8>,
}

async fn hear(session: &mut TcpStream) -> Said {
    let mut header = [0; 4];
    for part in &mut header {
        *part = session.read_u32().await.expect("a header");
    }
    let [length, id, _, number] = header;
    let mut body = vec![0; length as usize - 16];
    session.read_exact(&mut body).await.expect("a body");
    Said { id, number, body }
}

async fn say(session: &mut TcpStream, id: u32, status: u32, number: u32, body: &[u8]) {
    let length = u32::try_from(body.len()).expect("short") + 16;
    let header = [length, id, status, number].map(u32::to_be_bytes);
    session.write_all(&[header.as_flattened(), body].concat()).await.expect("written");
}

#[tokio::test]
async fn a_centre_may_issue_a_long_password_be_busy_and_end_a_session() {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let (news, _) = mpsc::channel(1);
    let password = "longer than eight letters";
    let carrier = SmppCarrier::new(
        ("127.0.0.1".into(), port),
        None,
        Some(("an account of the centre's".into(), Zeroizing::new(password.to_owned()))),
        "Example".into(),
        Duration::from_secs(5),
        &Connectors::new(over_tcp(), None, news),
    );
    let carrier = carrier.expect("a client");
    let begins = async || {
        let (mut session, _) = listener.accept().await.expect("a session");
        let bind = hear(&mut session).await;
        assert_eq!(bind.id, BIND);
        let expected = format!("an account of the centre's\0{password}\0");
        assert!(bind.body.starts_with(expected.as_bytes()));
        say(&mut session, ANSWER | BIND, 0, bind.number, b"centre\0").await;
        session
    };
    let is_busy = async {
        let mut session = begins().await;
        let text = hear(&mut session).await;
        assert_eq!(text.id, SUBMIT);
        say(&mut session, ANSWER | SUBMIT, THROTTLED, text.number, b"").await;
        session
    };
    let sms = Sms::new("+493022730000".into(), "123456".to_owned());
    let (sent, mut session) = tokio::join!(carrier.text(&sms), is_busy);
    assert_eq!(sent.expect_err("it is busy").fault(), Fault::NOT_NOW);
    say(&mut session, UNBIND, 0, 7, b"").await;
    let answer = hear(&mut session).await;
    assert_eq!((answer.id, answer.number), (ANSWER | UNBIND, 7));
    assert_eq!(session.read(&mut [0]).await.expect("an end"), 0, "the session is over");
    let takes = async {
        let mut session = begins().await;
        let text = hear(&mut session).await;
        say(&mut session, ANSWER | SUBMIT, 0, text.number, b"1\0").await;
    };
    let (sent, ()) = tokio::join!(carrier.text(&sms), takes);
    sent.expect("it is taken in another session");
}
