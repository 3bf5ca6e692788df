//! The same file, an older one or a newer one is imported after the first.

use watchword_api::{self as api, TokenImport};

use super::{Token, company, export, home, import, next_step, outcomes, passcode};
use crate::harness::{Accepted, Outcome as _, Rejected, flow};

const KEY: &[u8] = b"12345678901234567890";

#[test]
fn a_second_import_moves_a_counter_forward_and_never_back() {
    flow(async |at| {
        let vpn = company(&at, &["ann"]).await;
        let at_counter = |counter| Token::hotp(1, "ann", counter);
        let token = at_counter(5);
        import(&at, export(&[at_counter(5)])).await;
        assert_eq!(vpn.login("ann", &token.passcode(5)).await, Accepted);
        for counter in [5, 2] {
            let report = import(&at, export(&[at_counter(counter)])).await;
            assert_eq!(vpn.login("ann", &token.passcode(5)).await, Rejected);
            assert_eq!(outcomes(&report), ["exists"]);
            assert!(report.refusal.is_some_and(|why| why.starts_with("nothing to import")));
        }
        // The old server has gone on, and has then switched the token off because its user has moved.
        let moved = export(&[Token { is_active: false, ..at_counter(9) }]);
        let report = import(&at, TokenImport { revive: vec!["T1".to_owned()], ..moved }).await;
        assert_eq!(outcomes(&report), ["updated"]);
        assert_eq!(
            report.entries[0].remarks,
            ["marked as disabled in the file, but remains enabled in Watchword"]
        );
        assert_eq!(vpn.login("ann", &token.passcode(8)).await, Rejected);
        assert_eq!(vpn.login("ann", &token.passcode(9)).await, Accepted);
    });
}

#[test]
fn a_deleted_token_comes_back_only_by_name_and_without_its_used_passcodes() {
    flow(async |at| {
        let vpn = company(&at, &["ann"]).await;
        let tokens = [Token::hotp(1, "ann", 0)];
        import(&at, export(&tokens)).await;
        assert_eq!(vpn.login("ann", &tokens[0].passcode(0)).await, Accepted);
        at.revoke_first_device("ann").await;
        at.rekey().await;
        at.restore(at.backup().await).await;

        let report = import(&at, export(&tokens)).await;
        assert_eq!(outcomes(&report), ["left-out"]);
        assert_eq!(report.entries[0].revive_as.as_deref(), Some("T1"));
        import(&at, TokenImport { revive: vec!["T1".to_owned()], ..export(&tokens) }).await;
        assert_eq!(vpn.login("ann", &tokens[0].passcode(0)).await, Rejected);
        assert_eq!(vpn.login("ann", &tokens[0].passcode(1)).await, Accepted);
    });
}

#[test]
fn a_disabled_token_stays_off_also_if_an_older_file_has_it_on() {
    flow(async |at| {
        let vpn = company(&at, &["ann"]).await;
        let lost = Token::hotp(1, "ann", 0);
        // Nobody has to add the people who have left.
        let off =
            [lost.clone(), Token::hotp(2, "gone", 0)].map(|it| Token { is_active: false, ..it });
        let report = import(&at, export(&off)).await;
        assert_eq!((outcomes(&report), report.refusal), (vec!["left-out"; 2], None));
        assert_eq!(outcomes(&import(&at, export(std::slice::from_ref(&lost))).await), ["left-out"]);
        assert_eq!(vpn.login("ann", &lost.passcode(0)).await, Rejected);
    });
}

#[test]
fn no_import_revives_a_used_scratch_code() {
    flow(async |at| {
        let vpn = company(&at, &["ann", "ben"]).await;
        let first = || home("ann", KEY, "11112222\n33334444\n55556666\n");
        import(&at, first()).await;
        assert_eq!(vpn.login("ann", "11112222").await, Accepted);
        // The old server has accepted the second code since.
        let report = import(&at, home("ann", KEY, "11112222\n55556666\n")).await;
        assert_eq!(outcomes(&report), ["exists", "updated"]);
        import(&at, first()).await;
        for used in ["11112222", "33334444"] {
            assert_eq!(vpn.login("ann", used).await, Rejected, "{used}");
        }
        assert_eq!(vpn.login("ann", "55556666").await, Accepted);

        let with_new_token = import(&at, home("ann", &KEY[2..], "11112222\n")).await;
        assert_eq!(outcomes(&with_new_token), ["added", "left-out"]);

        at.perform(api::DeleteUser { user: "ann".to_owned(), query: Default::default() })
            .await
            .done();
        at.user("ann").await;
        let report = import(&at, TokenImport { revive: vec!["ann".to_owned()], ..first() }).await;
        assert_eq!(outcomes(&report), ["added", "left-out"]);

        import(&at, home("ben", &KEY[1..], "")).await;
        import(&at, home("ben", &KEY[1..], "77778888\n")).await;
        assert_eq!(vpn.login("ben", "77778888").await, Rejected, "an earlier file had none left");
    });
}

#[test]
fn a_second_import_uses_up_the_present_step_if_the_file_has_no_last_one() {
    flow(async |at| {
        let vpn = company(&at, &["ann"]).await;
        import(&at, home("ann", KEY, "")).await;
        let step = next_step(&at).await;
        assert!(import(&at, home("ann", KEY, "")).await.refusal.is_some());
        assert_eq!(vpn.login("ann", &passcode(KEY, step)).await, Rejected);
        assert_eq!(vpn.login("ann", &passcode(KEY, step + 1)).await, Accepted);
    });
}

#[test]
fn a_better_export_hands_out_the_stock_of_an_earlier_one_but_no_token_that_was_taken_back() {
    flow(async |at| {
        let vpn = company(&at, &["ann"]).await;
        let lost = Token { is_active: false, ..Token::hotp(2, "ann", 0) };
        let tokens = [Token::hotp(1, "ann", 0), lost];
        let all_on = [Token::hotp(1, "ann", 4), Token::hotp(2, "ann", 0)];
        import(&at, TokenImport { into_stock: true, ..export(&all_on) }).await;
        assert_eq!(outcomes(&import(&at, export(&tokens)).await), ["added", "left-out"]);
        assert_eq!(vpn.login("ann", &tokens[0].passcode(3)).await, Rejected);
        assert_eq!(vpn.login("ann", &tokens[0].passcode(4)).await, Accepted);
        let stock = at.perform(api::ListStock { query: api::PageQuery::default() }).await.done();
        assert_eq!(stock.total, Some(0));

        let body = api::Assignment { username: None };
        at.perform(api::AssignToken { id: "T1".to_owned(), body }).await.done();
        assert_eq!(outcomes(&import(&at, export(&tokens)).await), ["exists", "left-out"]);
    });
}
