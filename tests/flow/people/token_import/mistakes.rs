//! Files that would lock somebody out, or let in somebody else, if they were taken as they are.

use data_encoding::BASE32_NOPAD;
use watchword_sim::cluster_setup::cheap_hash;

use super::{Token, company, export, file, import, next_step, outcomes};
use crate::harness::{Accepted, Outcome as _, Rejected, flow};

#[test]
fn the_hash_of_the_empty_pin_demands_no_pin() {
    flow(async |at| {
        let vpn = company(&at, &["ann"]).await;
        let token = Token { pin_hash: cheap_hash("").done(), ..Token::hotp(1, "ann", 0) };
        import(&at, export(std::slice::from_ref(&token))).await;
        assert_eq!(vpn.login("ann", &token.passcode(0)).await, Accepted);
    });
}

#[test]
fn two_people_of_a_file_do_not_become_one_user() {
    flow(async |at| {
        let vpn = company(&at, &["ann", "jose"]).await;
        for [own, other] in [["ann@north.example", "ann@south.example"], ["jose", "josé"]] {
            let tokens = [(1, own), (2, other)]
                .map(|(number, name)| Token::hotp(number, &format!("{name}@corp"), 0));
            let report = import(&at, export(&tokens)).await;
            assert!(report.refusal.is_some(), "{report:?}");
            assert_eq!(vpn.login(own, &tokens[1].passcode(0)).await, Rejected);
        }
    });
}

#[test]
fn a_later_export_brings_the_drift_that_belongs_to_its_last_step() {
    flow(async |at| {
        let vpn = company(&at, &["ann"]).await;
        let step = next_step(&at).await;
        let token = Token { kind: "totp", ..Token::hotp(1, "ann", 0) };
        import(&at, export(std::slice::from_ref(&token))).await;
        let later = Token { counter: step + 8, info: &["timeShift: '240.0'"], ..token.clone() };
        import(&at, export(&[later])).await;
        assert_eq!(vpn.login("ann", &token.passcode(step + 8)).await, Rejected);
        assert_eq!(vpn.login("ann", &token.passcode(step + 9)).await, Accepted);
    });
}

#[test]
fn a_makers_file_adds_no_second_copy_of_an_imported_token() {
    flow(async |at| {
        company(&at, &["ann"]).await;
        let token = Token::hotp(1, "ann", 57);
        let table = format!("serial,hotp_key\n1001,{}\n", BASE32_NOPAD.encode(&token.key()));
        import(&at, export(&[token])).await;
        assert_ne!(outcomes(&import(&at, file("tokens.csv", &table)).await), ["added"]);
    });
}
