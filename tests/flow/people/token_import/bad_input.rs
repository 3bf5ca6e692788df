//! Files that must not be imported as they are.

use data_encoding::HEXLOWER;
use watchword_api::{self as api, DryRun, EntryOutcome, ImportRow, TokenImport, UserSpec};

use super::{Token, company, export, file, import, outcomes, yaml};
use crate::harness::{Outcome as _, flow, text};

#[test]
#[ignore = "slow"]
fn one_unknown_owner_at_the_end_of_a_long_file_stops_all_of_it() {
    flow(async |at| {
        let names: Vec<_> = (0..101).map(|number| format!("user{number}")).collect();
        let row = |name: &String| {
            let user = UserSpec { username: name.clone(), ..UserSpec::default() };
            ImportRow { user, device: None, phone: None }
        };
        let body = names.iter().map(row).collect();
        at.perform(api::ImportUsers { query: Default::default(), body }).await.done();
        let owners = names.iter().map(String::as_str).cycle().take(1_010).chain(["nobody"]);
        let tokens: Vec<_> = (0..).zip(owners).map(|(n, owner)| Token::hotp(n, owner, 0)).collect();

        let report = import(&at, export(&tokens)).await;
        assert!(at.view("user0").await.devices.is_empty());
        assert_eq!(report.refusal, text("cannot import the file because 1 entry is invalid"));
        assert_eq!(report.entries[1_010].remarks, ["user \"nobody\" not found"]);

        let report = import(&at, TokenImport { skip_bad: true, ..export(&tokens) }).await;
        assert_eq!((report.count(EntryOutcome::Added), report.refusal), (1_010, None));
        assert_eq!(at.view("user100").await.devices.len(), 10);
    });
}

#[test]
fn a_file_that_is_cut_short_or_has_one_key_for_two_people_changes_nothing() {
    flow(async |at| {
        company(&at, &["ann", "ben"]).await;
        let whole = yaml(&[Token::hotp(1, "ann", 0), Token::hotp(2, "ben", 0)]);
        let body = file("tokens.yaml", &whole[..whole.len() - 60]);
        let said = at.perform(api::ImportTokenFiles { query: DryRun::default(), body }).await;
        assert!(said.refused().starts_with("import failed"));

        let report =
            import(&at, export(&[Token::hotp(1, "ann", 0), Token::hotp(1, "ben", 0)])).await;
        assert_eq!(outcomes(&report), ["added", "bad"]);
        assert!(
            report.entries[1].remarks[0].starts_with("duplicate of the secret key in line 1"),
            "{report:?}"
        );
        assert!(at.view("ann").await.devices.is_empty());
    });
}

#[test]
fn a_token_without_its_counter_is_refused_and_a_better_export_is_named() {
    flow(async |at| {
        at.user("ann").await;
        let row = format!("ann@corp, T1, {}, hotp, 6, None\n", HEXLOWER.encode(&[7; 20]));
        let report = import(&at, file("tokens.csv", &row)).await;
        assert_eq!(outcomes(&report), ["bad"]);
        assert!(report.warnings.concat().contains("--format pi"), "{report:?}");
    });
}

#[test]
fn an_export_that_hides_which_tokens_are_disabled_must_be_confirmed() {
    flow(async |at| {
        at.user("ann").await;
        let row = format!("ann@corp, T1, {}, totp, 6, 30\n", HEXLOWER.encode(&[7; 20]));
        let report = import(&at, TokenImport { skip_bad: true, ..file("tokens.csv", &row) }).await;
        assert!(report.refusal.is_some_and(|why| why.contains("lost tokens")));
        assert!(at.view("ann").await.devices.is_empty());

        let confirmed = TokenImport { assume_active: true, ..file("tokens.csv", &row) };
        assert_eq!(import(&at, confirmed).await.refusal, None);
        assert_eq!(at.view("ann").await.devices.len(), 1);
    });
}

#[test]
fn a_list_of_uris_must_be_confirmed_too() {
    flow(async |at| {
        at.user("ann").await;
        // multiOTP prints this for a disabled user as well.
        let uri = "otpauth://totp/multiOTP:ann?secret=ORGLTKP3HVKYG5COUPWOTNGYDHMQXXXC\n";
        let report = import(&at, file("tokens.txt", uri)).await;
        assert!(report.refusal.is_some_and(|why| why.contains("lost tokens")));
        assert!(at.view("ann").await.devices.is_empty());

        import(&at, TokenImport { assume_active: true, ..file("tokens.txt", uri) }).await;
        assert_eq!(at.view("ann").await.devices.len(), 1);
    });
}

#[test]
fn a_pin_whose_hash_would_exhaust_a_node_is_refused() {
    flow(async |at| {
        at.user("ann").await;
        let costing = |cost: &str| Token {
            pin_hash: format!("$argon2id$v=19${cost}$MDEyMzQ1Njc4OWFiY2RlZg${}", "A".repeat(43)),
            ..Token::hotp(1, "ann", 0)
        };
        let greedy = [costing("m=4194304,t=9,p=4")];
        let report = import(&at, export(&greedy)).await;
        assert_eq!(outcomes(&report), ["bad"]);
        assert!(
            report.entries[0].remarks[0].starts_with("invalid PIN hash (the password hash exceeds")
        );
        import(&at, TokenImport { without_pins: true, ..export(&greedy) }).await;
        let ann = at.view("ann").await;
        assert_eq!((ann.devices.len(), ann.has_pin), (1, false));

        import(&at, export(&[Token { number: 2, ..costing("m=65536,t=9,p=4") }])).await;
        assert!(at.view("ann").await.has_pin, "these are privacyIDEA's own parameters");
    });
}

#[test]
fn namesakes_in_two_realms_do_not_become_one_user() {
    flow(async |at| {
        at.user("ann").await;
        let tokens = [Token::hotp(1, "ann@partners", 0), Token::hotp(2, "ann@corp", 0)];
        assert_eq!(outcomes(&import(&at, export(&tokens)).await), ["bad", "bad"]);
        let report = import(&at, TokenImport { realm: text("corp"), ..export(&tokens) }).await;
        assert_eq!(outcomes(&report), ["left-out", "added"]);
    });
}
