//! Accounting and alerts at the syslog server.

use std::time::Duration;

use serde_json::{Value, json};
use watchword_admin::BackgroundTask;
use watchword_radius::attribute::AttributeType as Type;
use watchword_radius::request::Request;

use crate::harness::{Nas, Scene, flow, flow_of_three};

const START: u32 = 1;
const STOP: u32 = 2;
const INTERIM: u32 = 3;
const MOMENT: Duration = Duration::from_millis(200);
/// Longer than a node keeps a record.
const DELIVERY: Duration = Duration::from_secs(5);

async fn start(at: &Scene, task: BackgroundTask) {
    for node in at.nodes() {
        node.run(async move |node| drop(tokio::spawn(node.admin.run(task)))).await;
    }
}

fn request(vpn: &Nas, status: u32, attributes: &[(Type, &[u8])]) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut request = Request::accounting(&mut bytes, vpn.next_identifier(), [0; 16]);
    request.attributes.push_u32(Type::ACCT_STATUS_TYPE, status).expect("fits");
    for (kind, value) in attributes {
        request.attributes.push(*kind, value).expect("fits");
    }
    request.sign(vpn.secret()).0.to_vec()
}

/// Whether the node answers at once.
async fn is_answered(vpn: &Nas, request: &[u8]) -> bool {
    vpn.accounting().send_bytes(request);
    vpn.receive_bytes(MOMENT, request[1]).await.is_some()
}

fn contents(messages: Vec<(String, Value)>) -> Vec<Value> {
    messages.into_iter().map(|(_, content)| content).collect()
}

#[test]
fn a_session_reaches_syslog_once_and_only_with_the_secret() {
    flow(async |at| {
        let syslog = at.syslog_server().await;
        start(&at, BackgroundTask::Syslog).await;
        let vpn = at.client("vpn").await;
        let session: [(Type, &[u8]); 5] = [
            (Type::USER_NAME, b"jo"),
            (Type::ACCT_SESSION_ID, b"0A17"),
            (Type::NAS_IDENTIFIER, b"asa-1"),
            (Type::CALLING_STATION_ID, b"198.51.100.7"),
            (Type::FRAMED_IP_ADDRESS, &[10, 8, 0, 2]),
        ];
        assert!(is_answered(&vpn, &request(&vpn, START, &session)).await, "it is off by default");
        at.set("syslog.accounting", "1").await;
        at.wait(DELIVERY).await;

        let entries = at.entries();
        let totals: [(Type, &[u8]); 6] = [
            (Type::ACCT_SESSION_TIME, &[0, 0, 0, 90]),
            (Type::ACCT_INPUT_OCTETS, &[0, 0, 0, 5]),
            (Type::ACCT_INPUT_GIGAWORDS, &[0, 0, 0, 1]),
            (Type::ACCT_OUTPUT_OCTETS, &[0, 0, 0, 7]),
            (Type::ACCT_TERMINATE_CAUSE, &[0, 0, 0, 4]),
            (Type::FRAMED_IPV6_PREFIX, &[0, 32, 0x20, 0x01, 0x0d, 0xb8]),
        ];
        let stop = request(&vpn, STOP, &[&session[..], &totals[..]].concat());
        for sent in
            [&request(&vpn, START, &session), &request(&vpn, INTERIM, &session), &stop, &stop]
        {
            assert!(is_answered(&vpn, sent).await);
        }
        let stranger = vpn.knowing("another secret, long enough");
        assert!(!is_answered(&stranger, &request(&stranger, START, &session)).await);
        at.wait(DELIVERY).await;

        let mut received = contents(syslog.messages("accounting"));
        let statuses: Vec<_> = received.iter().map(|it| it["status"].clone()).collect();
        assert_eq!(statuses, ["start", "interim", "stop"]);
        assert_eq!(at.entries(), entries);
        let mut last = received.remove(2);
        assert!(last["time"].take().is_string());
        let address = vpn.address();
        let expected = json!({
            "time": null, "status": "stop", "client": "vpn", "username": "jo", "session": "0A17",
            "gateway": {"address": address, "name": "asa-1", "label": format!("asa-1 ({address})")},
            "remote": "198.51.100.7", "framed_address": "10.8.0.2", "framed_ipv6": "2001:db8::/32",
            "seconds": 90, "bytes_in": (1_u64 << 32) + 5, "bytes_out": 7, "cause": "idle_timeout",
        });
        assert_eq!(last, expected);
    });
}

#[test]
fn any_bytes_in_a_packet_stay_text_in_one_message() {
    flow(async |at| {
        let syslog = at.syslog_server().await;
        at.set("syslog.accounting", "1").await;
        start(&at, BackgroundTask::Syslog).await;
        let vpn = at.client("vpn").await;
        let parts = [
            "\n<86>1 - - - - accounting - {}",
            "\"},\"x\":{",
            "\\",
            "\0\x1b",
            "\u{202e}\u{85}",
            "ü",
        ];
        let mut random = fastrand::Rng::with_seed(48);
        let mut names = Vec::new();
        for _ in 0..40 {
            let name = [(); 3].map(|()| parts[random.usize(..parts.len())]).concat();
            let noise: Vec<_> = (0..random.usize(1..24)).map(|_| random.u8(..)).collect();
            let mut attributes = vec![(Type::USER_NAME, name.as_bytes())];
            let noisy = [
                Type::ACCT_SESSION_ID,
                Type::NAS_IDENTIFIER,
                Type::CALLING_STATION_ID,
                Type::FRAMED_IP_ADDRESS,
                Type::FRAMED_IPV6_PREFIX,
                Type::ACCT_INPUT_OCTETS,
                Type::ACCT_DELAY_TIME,
                Type::ACCT_TERMINATE_CAUSE,
            ];
            attributes.extend(noisy.map(|kind| (kind, noise.as_slice())));
            assert!(is_answered(&vpn, &request(&vpn, STOP, &attributes)).await);
            names.push(name);
        }
        at.wait(DELIVERY).await;
        let received = contents(syslog.messages("accounting"));
        let received: Vec<_> = received.iter().filter_map(|it| it["username"].as_str()).collect();
        assert_eq!(received, names);
        let is_unsafe =
            |letter: char| letter != '\n' && (letter.is_control() || letter == '\u{202e}');
        assert!(!syslog.text().contains(is_unsafe));
    });
}

#[test]
fn accounting_is_answered_while_the_server_is_down_and_sent_later() {
    flow(async |at| {
        let syslog = at.syslog_server().await;
        at.set("syslog.accounting", "1").await;
        at.set("syslog.server", "syslog:515").await;
        start(&at, BackgroundTask::Syslog).await;
        let vpn = at.client("vpn").await;
        assert!(is_answered(&vpn, &request(&vpn, START, &[(Type::USER_NAME, b"jo")])).await);
        at.wait(2 * DELIVERY).await;
        assert_eq!(syslog.messages("accounting"), []);
        at.set("syslog.server", "syslog").await;
        at.wait(DELIVERY).await;
        assert_eq!(syslog.messages("accounting").len(), 1);
    });
}

#[test]
fn a_node_that_stops_sends_what_waits_or_counts_it() {
    flow(async |at| {
        let syslog = at.syslog_server().await;
        at.set("syslog.accounting", "1").await;
        let vpn = at.client("vpn").await;
        let stop_after_two_records = async || {
            for status in [START, STOP] {
                let sent = request(&vpn, status, &[(Type::USER_NAME, b"jo")]);
                assert!(is_answered(&vpn, &sent).await);
            }
            at.run(async |node| {
                let began = tokio::time::Instant::now();
                let lost = node.admin.flush_accounting().await;
                assert!(began.elapsed() < Duration::from_secs(4));
                lost
            })
            .await
        };
        assert_eq!(stop_after_two_records().await, 0);
        assert_eq!(syslog.messages("accounting").len(), 2);
        at.cut("syslog");
        assert_eq!(stop_after_two_records().await, 2);
    });
}

#[test]
#[ignore = "slow"]
fn a_node_without_a_quorum_sends_accounting_and_its_alert() {
    flow_of_three(async |at| {
        let syslog = at.syslog_server().await;
        at.set("syslog.accounting", "1").await;
        at.set("syslog.alerts", "1").await;
        start(&at, BackgroundTask::Syslog).await;
        start(&at, BackgroundTask::Alerts).await;
        let lonely = at.node((at.leader().number() + 1) % 3);
        let vpn = at.client("vpn").await.at(lonely.number());
        at.settle().await;
        let statuses = |code: &str| -> Vec<_> {
            let alerts = contents(syslog.messages("alert"));
            alerts.iter().filter(|it| it["code"] == code).map(|it| it["status"].clone()).collect()
        };
        let wait_for_messages = async |count: usize| {
            for _ in 0..60 {
                if ["node_disconnected", "node_down"].iter().all(|it| statuses(it).len() >= count) {
                    return;
                }
                at.wait(DELIVERY).await;
            }
        };

        lonely.cut_off();
        wait_for_messages(1).await;
        assert!(is_answered(&vpn, &request(&vpn, START, &[(Type::USER_NAME, b"jo")])).await);
        at.wait(DELIVERY).await;
        let accounting = syslog.messages("accounting");
        let [(header, _)] = accounting.as_slice() else { panic!("{accounting:?}") };
        assert!(header.contains(&format!(" node-{} ", lonely.node_id())), "{header}");
        assert_eq!(statuses("node_disconnected"), ["firing"], "{}", syslog.text());
        assert_eq!(statuses("node_down"), ["firing"]);

        lonely.reconnect();
        wait_for_messages(2).await;
        assert_eq!(statuses("node_disconnected"), ["firing", "resolved"]);
        assert_eq!(statuses("node_down"), ["firing", "resolved"]);
    });
}
