//! Accounting: what clients report about sessions, and which directory gets the report.

use std::time::Duration;

use watchword_api::{self as api, DirectoryEdit, DirectoryFields, RadiusEdit};
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;
use watchword_radius::request::{MessageAuthenticatorRule, Request, SentRequest};

use crate::harness::{Nas, Outcome as _, Question, Scene, flow, text, texts};

/// How long a client waits for an answer.
const TIMEOUT: Duration = Duration::from_secs(20);
/// Values of Acct-Status-Type (RFC 2866 section 5.1).
const START: u32 = 1;
const STOP: u32 = 2;

/// A report of `vpn` about a session.
fn about_session(vpn: &Nas, status: u32) -> (Vec<u8>, SentRequest) {
    let mut bytes = Vec::new();
    let mut request = Request::accounting(&mut bytes, vpn.next_identifier(), [0; 16]);
    let attributes = &mut request.attributes;
    attributes.push_u32(AttributeType::ACCT_STATUS_TYPE, status).expect("fits");
    attributes.push_text(AttributeType::ACCT_SESSION_ID, "0002").expect("fits");
    let (_, sent) = request.sign(vpn.secret());
    (bytes, sent)
}

/// Waits until the node acknowledges the report.
async fn acknowledged(vpn: &Nas, (bytes, sent): &(Vec<u8>, SentRequest)) {
    vpn.send_bytes(bytes);
    let reply = vpn.receive_bytes(TIMEOUT, sent.identifier).await.expect("an answer comes");
    let reply = sent.verify_reply(&reply, vpn.secret(), MessageAuthenticatorRule::Optional);
    assert_eq!(reply.expect("it is authentic").code, Code::AccountingResponse);
}

/// A client whose reports go to the directory. The directory's first server does not run.
async fn vpn_that_passes_on(at: &Scene) -> Nas {
    at.directory(|_, _| None).await;
    let radius = RadiusEdit {
        servers: texts(&["radsec://vpn", "radsec://corp"]),
        accounting_port: Some(1813),
        ..RadiusEdit::default()
    };
    let edit =
        DirectoryEdit { fields: Some(DirectoryFields::Radius(radius)), ..DirectoryEdit::default() };
    at.perform(api::EditDirectory { name: "corp".to_owned(), body: edit }).await.done();
    at.client_with("vpn", |it| it.first_factor = text("corp")).await.accounting()
}

fn counted(at: &Scene, handled: &str, status: &str) -> u64 {
    at.counted(&format!(
        "watchword_radius_accounting_total{{status=\"{status}\",handled=\"{handled}\"}}"
    ))
}

#[test]
fn accounting_is_taken_note_of_where_nobody_else_wants_it() {
    flow(async |at| {
        let vpn = at.client("vpn").await.accounting();
        let before = at.entries();
        for status in [START, STOP] {
            acknowledged(&vpn, &about_session(&vpn, status)).await;
        }
        assert_eq!((counted(&at, "noted", "start"), counted(&at, "noted", "stop")), (1, 1));
        assert_eq!(at.entries(), before, "it costs no log entry");

        let (wrong, _) = about_session(&vpn.knowing("another secret"), STOP);
        vpn.assert_dropped(&wrong, "bad_request_authenticator").await;
        let status = vpn.ask(&Question::status()).await;
        assert_eq!(status.code, Code::AccountingResponse);
    });
}

#[test]
fn each_port_takes_what_it_is_for() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let (stop, _) = about_session(&vpn, STOP);
        vpn.assert_dropped(&stop, "unsupported_code").await;
        let login = vpn.sealed(&Question::login("jo", "correct horse"));
        vpn.accounting().assert_dropped(&login.bytes, "unsupported_code").await;
    });
}

#[test]
fn what_nobody_has_taken_is_not_acknowledged_and_the_next_server_is_told() {
    flow(async |at| {
        let vpn = vpn_that_passes_on(&at).await;
        acknowledged(&vpn, &about_session(&vpn, START)).await;
        assert_eq!(counted(&at, "passed_on", "start"), 1);
        at.cut("corp");
        let (stop, _) = about_session(&vpn, STOP);
        vpn.send_bytes(&stop);
        at.wait(TIMEOUT).await;
        vpn.assert_silence("nobody's taking it").await;
        assert_eq!(at.dropped("not_passed_on"), 1);
        assert_eq!(counted(&at, "passed_on", "stop"), 0);
    });
}
