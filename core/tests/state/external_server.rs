//! What the state takes and records about webhooks and mail servers, at each feature level.

use watchword_core::access::actor::Actor;
use watchword_core::command::{AddProvider, ChangeSettings};
use watchword_core::directory::Trust;
use watchword_core::history::record::Record;
use watchword_core::provider::{Body, Gateway};
use watchword_core::settings::Value;
use watchword_core::{Applied, Command};

use crate::common::*;

fn set_webhook(url: &str) -> Command {
    let changes = vec![("alert.webhook".into(), Some(Value::Text(url.into())))];
    ChangeSettings { by: "test".into(), if_revision: None, changes }.into()
}

/// Makes a change, and returns its records as text.
fn recorded(replica: &mut Replica, command: Command) -> String {
    let change = change_by(Actor::Node(1), replica.index(), command);
    assert_eq!(replica.apply(change), Applied::Done);
    let records = replica.state.take_records();
    let records = records.iter().map(|record| Record::decode(&record.bytes).expect("a record"));
    format!("{:?}", records.collect::<Vec<_>>())
}

#[test]
fn the_history_has_no_key_that_is_part_of_a_url() {
    let mut replica = Replica::default();
    let long = format!("https://jo:hush@hooks.example.org/{}?sig=hush", "x".repeat(300));
    let url = "https://hooks.example.org/hush/{to}/{text}".into();
    let gateway = Gateway::Http { url, body: Body::None, trust: Trust::System };
    for command in [
        set_webhook("https://hooks.example.org/hush"),
        // Only the secret part changes, and that is a change, too.
        set_webhook(&long),
        AddProvider(put_provider(1, "texts", gateway)).into(),
    ] {
        let text = recorded(&mut replica, command);
        assert!(text.contains("https://hooks.example.org/(secret)"), "{text}");
        assert!(!text.contains("hush"), "{text}");
    }
}

#[test]
fn nodes_of_the_last_release_take_and_record_the_same() {
    let mut replica = Replica::at_level(2);
    let text = recorded(&mut replica, set_webhook("https://hooks.example.org/hush"));
    assert!(text.contains("/hush"), "their digests of the history would differ: {text}");
    let long = set_webhook(&format!("https://hooks.example.org/{}", "x".repeat(300)));
    assert!(matches!(replica.apply(long), Applied::Refused(_)));
}
