//! A refusal names its field, so the console needs none of its words to place it.

use super::{assert_mistake, owner, send, value};
use crate::harness::flow;

#[test]
fn a_refused_value_is_marked_and_stays_in_its_field() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.set("app.url", "https://mfa.example.org").await;
        at.user("jo").with_hotp().await;
        let mail = [("host", "mail"), ("sender", "mfa@example.org")];
        let smpp = [("name", "sms"), ("host", "smpp.example.org")];
        for (page, valid, field, wrong) in [
            ("/people/add", &[][..], "username", "jo"),
            ("/people/add", &[], "username", &"k".repeat(300)),
            ("/people/add", &[("username", "kim")], "mail", "kim.example.org"),
            ("/people/named/jo/phone", &[], "number", "12"),
            ("/mail-server", &mail, "ehlo", "two words"),
            ("/providers/add?kind=smpp", &smpp, "host", "smpp.example.org:port"),
            ("/providers/add?kind=smpp", &smpp, "authorities", "no PEM"),
            ("/providers/add?kind=smpp", &smpp, "timeout", "99"),
            ("/providers/add?kind=webhook", &[("name", "chat")], "url", "chat.example.org"),
            ("/certificate/address", &[], "address", "https://mfa.example.org/portal"),
            (
                "/backups/schedule",
                &[("passphrase", "a long one"), ("again", "a long one")],
                "keep",
                "0",
            ),
            ("/backups/schedule", &[], "keep", "many"),
        ] {
            tab.open(page).await;
            send(&mut tab, &[&[(field, wrong)], valid].concat()).await;
            assert_mistake(&tab, field, "");
            assert_eq!(value(&tab, field), wrong, "{page}");
        }
    });
}

#[test]
fn a_value_that_a_refusal_only_quotes_is_not_marked() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        tab.open("/people/add").await;
        send(&mut tab, &[("username", "kim"), ("full_name", "kim"), ("mail", "kim")]).await;
        assert_mistake(&tab, "mail", "\"kim\"");
    });
}
