//! An import disables whom and what its file disables, and enables nothing again.

use data_encoding::BASE64;
use serde_json::json;
use watchword_api::TokenImport;

use super::{Token, company, export, file, import, outcomes};
use crate::harness::{Accepted, Rejected, Scene, flow, flow_at_both_levels};

fn is_enabled(at: &Scene, name: &str) -> bool {
    at.look(|state| state.named(name).expect(name).1.enabled)
}

fn freeipa(locked: &[&str]) -> TokenImport {
    let key = BASE64.encode(b"the key of ann's token");
    let mut text = format!(
        "dn: ipatokenUniqueID=T1,cn=otp,dc=example\nobjectClass: ipatokenHOTP\n\
         ipatokenUniqueID: T1\nipatokenOTPkey:: {key}\nipatokenOTPdigits: 6\n\
         ipatokenHOTPcounter: 0\nipatokenOwner: uid=ann,cn=users,dc=example\n\n"
    );
    for name in locked {
        text += &format!("dn: uid={name},cn=users,dc=example\nnsAccountLock: TRUE\n\n");
    }
    file("otp.ldif", &text)
}

fn keycloak(disabled: &[&str]) -> TokenImport {
    let credential = json!({
        "type": "otp",
        "secretData": json!({ "value": "the key of ann's token" }).to_string(),
        "credentialData": json!({ "subType": "hotp", "counter": 0 }).to_string(),
    });
    let is_enabled = |name| !disabled.contains(&name);
    let users = json!([
        { "username": "ann", "enabled": is_enabled("ann"), "credentials": [credential] },
        { "username": "ben", "enabled": is_enabled("ben") },
        { "username": "gone", "enabled": is_enabled("gone") },
    ]);
    file("realm.json", &json!({ "realm": "corp", "users": users }).to_string())
}

#[test]
fn a_disabled_user_is_disabled_with_or_without_a_token_and_no_file_enables_them() {
    let exports: [fn(&[&str]) -> TokenImport; 2] = [freeipa, keycloak];
    for export in exports {
        flow_at_both_levels(async move |at| {
            company(&at, &["ann", "ben"]).await;
            assert_eq!(
                outcomes(&import(&at, export(&["ben", "gone"])).await),
                ["added", "updated"]
            );
            assert!(is_enabled(&at, "ann") && !is_enabled(&at, "ben"));
            import(&at, TokenImport { revive: vec!["ann".to_owned()], ..export(&["ann"]) }).await;
            assert!(is_enabled(&at, "ann"));
            import(&at, export(&["ann"])).await;
            import(&at, export(&[])).await;
            assert!(!is_enabled(&at, "ann") && !is_enabled(&at, "ben"));
            assert_eq!(at.view("ann").await.devices.len(), 1, "a disabled user keeps the methods");
        });
    }
}

#[test]
fn a_token_that_a_later_file_disables_is_revoked_and_stays_out() {
    flow_at_both_levels(async |at| {
        let vpn = company(&at, &["ann"]).await;
        let token = Token::hotp(1, "ann", 0);
        import(&at, export(std::slice::from_ref(&token))).await;
        assert_eq!(vpn.login("ann", &token.passcode(0)).await, Accepted);
        let lost = Token { is_active: false, ..token.clone() };
        assert_eq!(outcomes(&import(&at, export(&[lost])).await), ["updated"]);
        assert_eq!(
            outcomes(&import(&at, export(std::slice::from_ref(&token))).await),
            ["left-out"]
        );
        assert_eq!(vpn.login("ann", &token.passcode(1)).await, Rejected);
    });
}

#[test]
fn a_disabled_token_is_revoked_although_the_file_has_other_parameters() {
    flow(async |at| {
        company(&at, &["ann"]).await;
        import(&at, export(&[Token::hotp(1, "ann", 0)])).await;
        let lost =
            Token { is_active: false, info: &["hashlib: sha256"], ..Token::hotp(1, "ann", 0) };
        import(&at, export(&[lost])).await;
        assert!(at.view("ann").await.devices.is_empty());
    });
}
