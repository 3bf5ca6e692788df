//! What comes along with a token.

use watchword_api::{self as api, AuditQuery, DryRun, PageQuery, TokenImport};
use watchword_core::factor::{Algorithm, Generator};
use watchword_sim::cluster_setup::cheap_hash;

use super::{Token, company, export, home, import, next_step, outcomes, passcode};
use crate::harness::{Accepted, Outcome as _, Rejected, flow, text};

const KEY: &[u8] = b"12345678901234567890";

#[test]
fn owner_counter_drift_hash_function_and_phone_come_along() {
    flow(async |at| {
        let vpn = company(&at, &["ann", "ben", "eve"]).await;
        let step = next_step(&at).await;
        let info = &["hashlib: sha256", "timeShift: '120.0'", "timeStep: '30'"];
        let ann = Token { kind: "totp", info, ..Token::hotp(1, "ann", step + 4) };
        let ben = Token::hotp(2, "ben", 57);
        let eve = Token { kind: "sms", info: &["phone: 0171 2345678"], ..Token::hotp(3, "eve", 0) };
        let push = Token { kind: "push", ..Token::hotp(4, "eve", 0) };
        let body =
            TokenImport { country: text("de"), ..export(&[ann.clone(), ben.clone(), eve, push]) };

        let (entries, query) = (at.entries(), DryRun { dry_run: true });
        let preview = at.perform(api::ImportTokenFiles { query, body: body.clone() }).await.done();
        assert_eq!(outcomes(&preview), ["added", "added", "added", "left-out"]);
        assert_eq!(preview.entries[0].description, "TOTP, SHA-256, 6 digits, 30 s, drift +4");
        assert_eq!(preview.entries[3].remarks, ["push tokens work only with the legacy server"]);
        assert_eq!(at.entries(), entries, "a preview changes nothing");
        assert_eq!(outcomes(&import(&at, body).await), outcomes(&preview));

        assert_eq!(vpn.login("ben", &ben.passcode(56)).await, Rejected);
        assert_eq!(vpn.login("ben", &ben.passcode(57)).await, Accepted);
        let of_ann = Generator::new(&ann.key(), Algorithm::Sha256, 6);
        assert_eq!(vpn.login("ann", &of_ann.passcode(step + 4)).await, Rejected);
        assert_eq!(vpn.login("ann", &of_ann.passcode(step + 5)).await, Accepted);
        assert_eq!(at.view("eve").await.devices[0].number, text("+491712345678"));
    });
}

#[test]
fn phone_that_was_revoked_here_does_not_come_along() {
    flow(async |at| {
        company(&at, &["eve"]).await;
        let phone = serde_json::json!({ "number": "+491712345678", "contact": "text" });
        let body = serde_json::from_value(phone);
        let add = api::AddPhone { user: "eve".to_owned(), body: body.expect("a phone") };
        at.perform(add).await.done();
        at.revoke_first_device("eve").await;
        let info = &["phone: '+491712345678'"];
        import(&at, export(&[Token { kind: "sms", info, ..Token::hotp(3, "eve", 0) }])).await;
        assert!(at.view("eve").await.devices.is_empty());
    });
}

#[test]
fn no_time_step_up_to_the_import_counts_although_the_file_has_no_last_step() {
    flow(async |at| {
        let vpn = company(&at, &["ann", "ben"]).await;
        let step = next_step(&at).await;
        for (user, key, drift) in [("ann", KEY, 0), ("ben", &KEY[1..], 3)] {
            import(&at, home(user, key, &format!("\" TIME_SKEW {drift}\n"))).await;
            for used in [step + drift - 1, step + drift] {
                assert_eq!(vpn.login(user, &passcode(key, used)).await, Rejected, "{user}");
            }
            assert_eq!(vpn.login(user, &passcode(key, step + drift + 1)).await, Accepted, "{user}");
        }
    });
}

#[test]
fn an_imported_pin_is_needed_before_or_after_the_passcode() {
    flow(async |at| {
        let vpn = company(&at, &["ann", "cy"]).await;
        at.user("ben").with_password("horse").await;
        at.set_pin("cy", "4711").await.done();
        let with_pin = |number, owner: &str, pin: &str| Token {
            pin_hash: cheap_hash(pin).done(),
            ..Token::hotp(number, owner, 0)
        };
        let [ann, ben, cy] =
            [with_pin(1, "ann", "grün"), with_pin(2, "ben", "13579"), with_pin(3, "cy", "2580")];
        let report = import(&at, export(&[ann.clone(), ben.clone(), cy.clone()])).await;
        assert!(report.warnings.concat().contains("before or after the passcode"), "{report:?}");
        assert_eq!(report.entries[2].remarks, ["PIN not imported: the user already has a PIN"]);
        at.rekey().await;

        for typed in [ann.passcode(0), format!("blau{}", ann.passcode(0))] {
            assert_eq!(vpn.login("ann", &typed).await, Rejected, "{typed}");
        }
        assert_eq!(vpn.login("ann", &format!("grün{}", ann.passcode(1))).await, Accepted);
        assert_eq!(vpn.login("ann", &format!("{}grün", ann.passcode(2))).await, Accepted);
        assert_eq!(vpn.login("cy", &format!("{}4711", cy.passcode(0))).await, Accepted);
        let gate = at.client("gate").await;
        assert_eq!(gate.login("ben", &format!("horse,13579{}", ben.passcode(0))).await, Accepted);
        assert_eq!(gate.login("ben", &format!("horse{}13579", ben.passcode(1))).await, Accepted);

        let query =
            AuditQuery { user: text("ann"), action: text("device.add"), ..Default::default() };
        let changes = at.perform(api::ListChanges { query }).await.done().items;
        let pin = changes[0].fields.iter().find(|field| field.field == "pin.hash");
        assert_eq!(pin.and_then(|field| field.after.as_deref()), Some("(secret)"));
    });
}

#[test]
fn a_scratch_code_counts_once_also_after_a_new_data_key() {
    flow(async |at| {
        let vpn = company(&at, &[]).await;
        at.user("ann").with_password("horse").await;
        import(&at, home("ann", KEY, "11112222\n33334444\n55556666\n")).await;
        assert_eq!(vpn.login("ann", "11112222").await, Accepted);
        at.rekey().await;
        assert_eq!(vpn.login("ann", "11112222").await, Rejected);
        assert_eq!(vpn.login("ann", "11112223").await, Rejected);
        assert_eq!(at.client("gate").await.login("ann", "horse33334444").await, Accepted);
        at.restore(at.backup().await).await;
        assert_eq!(at.view("ann").await.devices[1].codes_left, Some(0));
    });
}

#[test]
fn a_short_key_comes_only_if_allowed_and_its_owner_is_listed() {
    flow(async |at| {
        let vpn = company(&at, &["ann", "ben"]).await;
        let (step, short) = (next_step(&at).await, &KEY[..10]);
        import(&at, home("ben", KEY, "")).await;
        let skipping = TokenImport { skip_bad: true, ..home("ann", short, "11112222\n") };
        let report = import(&at, skipping).await;
        assert_eq!(outcomes(&report), ["bad", "left-out"]);
        assert_eq!(
            report.entries[0].remarks,
            ["the secret key is only 80 bits long; allow short keys to import it"]
        );

        import(&at, TokenImport { allow_short_keys: true, ..home("ann", short, "") }).await;
        assert_eq!(vpn.login("ann", &passcode(short, step + 1)).await, Accepted);
        let listed = at.perform(api::ListShortKeys { query: PageQuery::default() }).await.done();
        let owners: Vec<_> = listed.items.into_iter().map(|found| found.username).collect();
        assert_eq!(owners, [text("ann")]);
    });
}
