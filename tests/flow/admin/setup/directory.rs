//! A directory that is added by hand: its form, and the offer to use it for portal and console.

use watchword_api::{self as api, DirectoryView, Security};

use super::{PASSWORD, heading, input, owner, send};
use crate::harness::{Outcome as _, Pages, Scene, flow};

async fn shown(at: &Scene, name: &str) -> DirectoryView {
    at.perform(api::ShowDirectory { name: name.to_owned() }).await.done().record
}

#[test]
fn a_new_directory_is_offered_for_portal_and_console_and_the_owner_still_gets_in() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        tab.open("/directories/add?kind=radius").await;
        send(&mut tab, &[("name", "old"), ("servers", "192.0.2.9"), ("secret", "a long secret")])
            .await;
        assert_eq!(heading(&tab), "Set up sync and sign-in for old", "{}", tab.page.text());
        assert!(!tab.page.text().contains("Sync users"), "a RADIUS server lists nobody");

        at.directory(|_, password| (password == "known there").then(Default::default)).await;
        let jo = at.user("jo").with_hotp().await;
        tab.open("/directories/named/corp/use").await;
        send(&mut tab, &[]).await;
        at.browser(Pages::Portal).sign_in("jo", "known there", &jo.passcode(0)).await;
        let form = format!("username=ann&password={PASSWORD}");
        let asked = at.browser(Pages::Console).send("/sign-in", &form).await;
        assert!(asked.text.contains("Enter your code"), "{asked:?}");
    });
}

#[test]
fn a_directory_that_gives_no_people_yet_says_where_to_go_on() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        tab.open("/directories/add").await;
        let account = [("account", "cn=reader"), ("password", "hush"), ("by", "(uid={user})")];
        let place = [("name", "corp"), ("servers", "dc1"), ("base", "dc=corp")];
        send(&mut tab, &[account, place].concat()).await;
        tab.open("/directories").await;
        let links = tab.page.all("a");
        let link = links.iter().find(|link| link.text() == "Set up user sync").expect("a link");
        let to = link.get("href");
        tab.open(&to).await;
        assert_eq!(heading(&tab), "Set up sync and sign-in for corp");
    });
}

#[test]
fn the_form_of_a_directory_needs_no_scheme_and_changes_only_what_was_touched() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        tab.open("/directories/add").await;
        let account = [("account", "cn=reader"), ("password", "hush"), ("by", "(uid={user})")];
        send(&mut tab, &[&account[..], &[("name", "corp"), ("servers", "dc1\ndc2:3269")]].concat())
            .await;
        assert!(input(&tab, "base").has("aria-invalid"), "{}", tab.page.text());
        send(&mut tab, &[("base", "dc=corp")]).await;
        let added = shown(&at, "corp").await;
        assert_eq!(added.servers, ["ldaps://dc1:636", "ldaps://dc2:3269"]);

        tab.open("/directories/named/corp/edit").await;
        send(&mut tab, &[("encryption", "starttls"), ("timeout", "7")]).await;
        assert!(input(&tab, "password").has("aria-invalid"), "a new port: {}", tab.page.text());
        send(&mut tab, &[("password", "hush"), ("skip-test", "yes")]).await;
        let edited = shown(&at, "corp").await;
        assert_eq!(edited.servers, ["ldap://dc1:389", "ldap://dc2:3269"]);
        assert_eq!(edited.timeout_ms, 7_000);
        let ldap = edited.ldap.expect("LDAP");
        assert_eq!(ldap.security, [Security::StartTls; 2]);
        assert_eq!(ldap.filter.as_deref(), Some("(uid={user})"));
        assert_eq!(ldap.account.as_deref(), Some("cn=reader"));

        let fingerprint = "ab".repeat(32);
        tab.open("/directories/named/corp/edit").await;
        let bind = [("bind", "template"), ("template", "{user}@corp"), ("skip-test", "yes")];
        let trust = [("trust", "fingerprints"), ("fingerprints", fingerprint.as_str())];
        send(&mut tab, &[&bind[..], &trust].concat()).await;
        let ldap = shown(&at, "corp").await.ldap.expect("LDAP");
        assert_eq!((ldap.template.as_deref(), ldap.base), (Some("{user}@corp"), None));
        assert_eq!(ldap.fingerprints, [fingerprint]);
    });
}
