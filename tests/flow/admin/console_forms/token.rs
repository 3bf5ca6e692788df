//! Tokens, from the maker's file to their deletion.

use data_encoding::{BASE32_NOPAD, BASE64};
use watchword_api::{self as api, ExportedToken, TokenQuery};
use watchword_core::factor::{Algorithm, Generator};
use watchword_import::{PskcSecret, read_pskc, write_pskc};

use super::{assert_mistake, assert_says, follow, owner, send, upload, value};
use crate::harness::{Accepted, Outcome as _, Rejected, Tab, flow, text};
use crate::people::token_import::{Token, yaml};

/// The key of RFC 4226, appendix D.
const KEY: &[u8] = b"the key of token A/1";

/// The serial numbers on the page.
fn serials(tab: &Tab) -> Vec<String> {
    let rows = tab.page.all("tr");
    rows.iter().filter_map(|row| Some(row.all("td").first()?.text())).collect()
}

#[test]
#[ignore = "slow"]
fn a_token_is_imported_handed_out_resynchronised_taken_back_and_deleted() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        let vpn = at.client_with("vpn", |policy| policy.first_factor = text("none")).await;
        at.user("jo").await;
        let token = ExportedToken {
            id: String::new(),
            serial: "A/1".to_owned(),
            label: String::new(),
            username: None,
            kind: "hotp".to_owned(),
            key: BASE64.encode(KEY).into(),
            algorithm: Algorithm::Sha1,
            digits: 6,
            period_seconds: None,
            counter: Some(0),
            drift_steps: 0,
            last_step: None,
        };
        let file = write_pskc(&[token], b"from the maker").done();
        tab.open("/tokens").await;
        follow(&mut tab, "Import tokens").await;
        upload(&mut tab, &file, &[]).await;
        assert_mistake(&tab, "password", "The file is encrypted");
        upload(&mut tab, &file, &[("password", "a guess"), ("check", "yes")]).await;
        assert_mistake(&tab, "password", "Incorrect password or key");
        assert_eq!(value(&tab, "check"), "yes");
        upload(&mut tab, "<html></html>", &[("password", "from the maker")]).await;
        assert_mistake(&tab, "file", "no KeyContainer");
        upload(&mut tab, &file, &[]).await;
        assert_says(&tab, "1 method will be added");
        upload(&mut tab, &file, &[]).await;
        assert_says(&tab, "1 method added");

        follow(&mut tab, "View tokens").await;
        follow(&mut tab, "Assign A/1").await;
        send(&mut tab, &[]).await;
        assert_mistake(&tab, "user", "Select a user");
        send(&mut tab, &[("user", "jo")]).await;
        assert_says(&tab, "Token A/1 assigned to jo");
        let passcode = |counter| Generator::new(KEY, Algorithm::Sha1, 6).passcode(counter);
        assert_eq!(vpn.login("jo", &passcode(0)).await, Accepted);
        follow(&mut tab, "Resync").await;
        send(&mut tab, &[("first", &passcode(4)), ("second", "000000")]).await;
        assert_mistake(&tab, "second", "");
        send(&mut tab, &[("second", &passcode(5))]).await;
        assert_says(&tab, "Token A/1 resynchronised");
        assert_eq!(vpn.login("jo", &passcode(6)).await, Accepted);

        let mut other = tab.clone();
        other.open("/tokens/download").await;
        send(&mut other, &[("passphrase", "for the safe"), ("again", "for the safe")]).await;
        let exported = read_pskc(&other.page.0, Some(PskcSecret::Password(b"for the safe"))).done();
        assert!(exported.iter().any(|(_, row)| row.as_ref().done().device.serial == "A/1"));

        follow(&mut tab, "Unassign").await;
        assert_says(&tab, "jo will no longer be able to sign in with this token");
        send(&mut tab, &[]).await;
        assert_eq!(vpn.login("jo", "162583").await, Rejected);
        follow(&mut tab, "Delete").await;
        send(&mut tab, &[]).await;
        assert_says(&tab, "No hardware tokens yet");
    });
}

#[test]
#[ignore = "slow"]
fn a_long_table_is_imported_and_then_found_page_by_page() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("jo").in_groups(&["sales"]).await;
        at.user("mo").await;
        let row = |number: u32, name: &str| {
            let key = BASE32_NOPAD.encode(format!("the key of {number:09}").as_bytes());
            format!("T{number:04},{key},{name}\n")
        };
        let mut file = "serial,totp_key,username\nbroken,tooshort,\n".to_owned();
        file.extend([row(2000, "jo"), row(2001, "mo"), row(2002, "nobody")]);
        file.extend((0..1_010).map(|number| row(number, "")));
        tab.open("/tokens/import").await;
        upload(&mut tab, &file, &[]).await;
        assert_says(&tab, "1,012 methods will be added");
        upload(&mut tab, &file, &[]).await;
        assert_says(&tab, "1,012 methods added");
        assert_says(&tab, "0 existing, 0 skipped, 2 invalid");
        assert_says(&tab, "User \"nobody\" not found");

        tab.open("/tokens?q=t00").await;
        let mut seen = serials(&tab);
        while tab.page.text().contains("Next page") {
            assert!(tab.page.0.len() < 30_000, "{}", tab.page.0.len());
            follow(&mut tab, "Next page").await;
            seen.extend(serials(&tab));
        }
        assert_eq!(seen, (0..100).map(|number| format!("T{number:04}")).collect::<Vec<_>>());
        for (query, found) in [
            ("q=T0500", &["T0500"][..]),
            ("q=Jo", &["T2000"]),
            ("where=people", &["T2000", "T2001"]),
            ("q=T2&where=stock", &[]),
        ] {
            tab.open(&format!("/tokens?{query}")).await;
            assert_eq!(serials(&tab), found, "{query}");
        }

        let body = api::GrantView { role: "helpdesk".to_owned(), groups: vec!["sales".to_owned()] };
        let desk = at.user("desk").with_password("horse").with_hotp().await;
        at.perform(api::AddAdministrator { user: "desk".to_owned(), body }).await.done();
        let query = TokenQuery { in_stock: Some(false), ..TokenQuery::default() };
        assert_eq!(at.perform(api::FindTokens { query }).await.done().items.len(), 2);
        tab.go(tab.to("/sign-in", text("username=desk&password=horse"))).await;
        tab.go(tab.to("/sign-in/next", Some(format!("answer={}", desk.passcode(0))))).await;
        for (query, found) in [("where=people", &["T2000"][..]), ("q=mo", &[]), ("q=T2001", &[])] {
            tab.open(&format!("/tokens?{query}")).await;
            assert_eq!(serials(&tab), found, "a help desk for one group: {query}");
        }
    });
}

#[test]
fn the_preview_of_an_export_says_what_stays_behind_and_offers_what_it_needs() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("jo").await;
        let disabled = Token { is_active: false, ..Token::hotp(2, "jo", 0) };
        let file = yaml(&[Token::hotp(1, "jo", 7), disabled, Token::hotp(3, "kim@partners", 0)]);
        tab.open("/tokens/import").await;
        upload(&mut tab, &file, &[]).await;
        for words in [
            "Cannot import the file",
            "\" not found",
            "Marked as disabled in the file",
            "counter 7",
        ] {
            assert_says(&tab, words);
        }
        upload(&mut tab, &file, &[("realm", "corp")]).await;
        assert_says(&tab, "1 method will be added");
        assert!(at.view("jo").await.devices.is_empty());
        upload(&mut tab, &file, &[]).await;
        assert_says(&tab, "1 method added");

        let file = yaml(&[Token::hotp(2, "jo", 0)]);
        follow(&mut tab, "Import another file").await;
        upload(&mut tab, &file, &[]).await;
        assert_says(&tab, "Restore These entries were deleted");
        upload(&mut tab, &file, &[("revive", "T2")]).await;
        upload(&mut tab, &file, &[]).await;
        assert_eq!(at.view("jo").await.devices.len(), 2);

        let file = format!("serial,totp_key,username\nS1,{},jo\n", BASE32_NOPAD.encode(&KEY[..10]));
        follow(&mut tab, "Import another file").await;
        upload(&mut tab, &file, &[("short", "yes")]).await;
        upload(&mut tab, &file, &[]).await;
        follow(&mut tab, "View tokens").await;
        assert_says(&tab, "1 token has a secret key shorter than 128 bits");
        follow(&mut tab, "View tokens").await;
        assert_eq!(serials(&tab), ["jo"]);
    });
}

#[test]
fn an_import_of_authenticator_apps_leads_to_their_owners() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("jo").await;
        let file = "issuer,username,algorithm,digits,period,secret\n\
                    example.org,jo,SHA1,6,30,ORGLTKP3HVKYG5COUPWOTNGYDHMQXXXC\n";
        tab.open("/tokens/import").await;
        upload(&mut tab, file, &[]).await;
        upload(&mut tab, file, &[]).await;
        assert_says(&tab, "1 method added");
        follow(&mut tab, "View users").await;
        assert_says(&tab, "jo");
    });
}
