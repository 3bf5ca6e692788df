//! The mail server's page, and the forms of other providers.

use watchword_api::{self as api, ProviderView};

use super::{assert_mistake, assert_says, owner, send, value};
use crate::harness::{Outcome as _, Scene, flow};

async fn providers(at: &Scene) -> Vec<ProviderView> {
    at.perform(api::ListProviders {}).await.done()
}

#[test]
fn each_mistake_about_a_mail_server_names_its_field_until_the_test_mail_arrives() {
    flow(async |at| {
        let (mut tab, server) = (owner(&at).await, at.mail_server().await);
        at.perform(api::RemoveProvider { name: "mail".to_owned() }).await.done();
        tab.open("/mail-server").await;
        let account = [("account", "mfa"), ("password", "hush"), ("sender", "IT")];
        send(&mut tab, &account).await;
        assert_mistake(&tab, "host", "Enter the server's hostname");
        send(&mut tab, &[("host", "mail"), ("port", "26"), ("to", "unknown@example.org")]).await;
        assert_mistake(&tab, "sender", "not a valid email address");
        send(&mut tab, &[("sender", "mfa@example.org")]).await;
        assert_mistake(&tab, "host", "Settings saved, but the test email failed");
        send(&mut tab, &[("port", "25")]).await;
        assert_mistake(&tab, "security", "not support STARTTLS; check the port and encryption");
        send(&mut tab, &[("security", "none")]).await;
        assert_mistake(&tab, "account", "does not offer password authentication");
        assert_eq!(value(&tab, "password"), "hush");
        send(&mut tab, &[("account", ""), ("password", "")]).await;
        assert_mistake(&tab, "to", "no such user");
        send(&mut tab, &[("to", "ann@example.org")]).await;
        assert_says(&tab, "Test email sent to ann@example.org");
        assert_eq!(
            (server.recipients(), providers(&at).await.len()),
            (vec!["ann@example.org".into()], 1)
        );

        tab.open("/mail-server/test").await;
        send(&mut tab, &[("to", "jo@example.org")]).await;
        assert_eq!(server.recipients().len(), 2);
        tab.open("/providers").await;
        assert!(!tab.page.text().contains("mail:25"));
        tab.open("/mail-server/remove").await;
        send(&mut tab, &[]).await;
        assert_says(&tab, "Server type");
    });
}

#[test]
fn the_form_shows_a_mail_server_as_it_was_saved_but_for_its_secret() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        tab.open("/mail-server").await;
        let fingerprint = "ab".repeat(32);
        let typed = [
            ("kind", "microsoft"),
            ("mailbox", "mfa@example.org"),
            ("tenant", "example.org"),
            ("client", "an-application"),
            ("sender", "mfa@example.org"),
            ("ehlo", "mfa.example.org"),
            ("timeout", "9"),
            ("fingerprints", fingerprint.as_str()),
        ];
        send(&mut tab, &[&typed[..], &[("client-secret", "hush")]].concat()).await;
        assert_says(&tab, "smtp.office365.com:587");
        tab.open("/mail-server/edit?name=mail").await;
        for (name, wanted) in typed {
            assert_eq!(value(&tab, name), wanted, "{name}");
        }
        assert!(!tab.page.0.contains("hush"));
        // An empty box must not replace the secret.
        send(&mut tab, &[("timeout", "5")]).await;
        assert_mistake(&tab, "client-secret", "required for authentication");
        assert_eq!(providers(&at).await[0].timeout_ms, 9_000);
    });
}

#[test]
fn providers_are_added_by_their_controls() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        tab.open("/providers/add?kind=smpp").await;
        let account = [("name", "centre"), ("account", "mfa"), ("password", "hush")];
        send(&mut tab, &[&account[..], &[("host", "2001:db8::1"), ("port", "70000")]].concat())
            .await;
        assert_mistake(&tab, "port", "1 to 65535");
        send(&mut tab, &[("port", "2776"), ("fingerprints", "abc")]).await;
        assert_mistake(&tab, "fingerprints", "Invalid SHA-256 fingerprint");
        assert_eq!(value(&tab, "password"), "hush");
        send(&mut tab, &[("fingerprints", ""), ("timeout", "7")]).await;
        let added = &providers(&at).await[0];
        assert_eq!(
            (&*added.address, added.timeout_ms, added.tls),
            ("[2001:db8::1]:2776", 7_000, true)
        );

        tab.open("/providers/add?kind=http").await;
        let json = r#"{"to": "{to}", "body": "{text}"}"#;
        // Without script, the fields that do not apply are sent, too.
        let request = [("url", "https://sms.example/send"), ("json", json), ("form", "a={to}")];
        send(&mut tab, &[&request[..], &[("name", "centre")]].concat()).await;
        assert_mistake(&tab, "name", "already exists");
        send(&mut tab, &[("name", "web")]).await;
        assert_mistake(&tab, "url", "must contain {to} and {text}");
        send(&mut tab, &[("body", "json")]).await;
        assert_says(&tab, "Provider added");

        tab.open("/providers/add?kind=twilio").await;
        send(
            &mut tab,
            &[&account[1..], &[("name", "twilio"), ("sender", "+15005550006")]].concat(),
        )
        .await;
        assert_says(&tab, "Messages.json");
    });
}
