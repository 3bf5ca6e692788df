//! Whom a farm lets in, and what its pages may know.

use serde_json::json;
use watchword_api::{self as api, PolicyChange, ReturnAddress};

use super::{Farm, farm_spec};
use crate::harness::{Outcome as _, flow, text, texts};

#[test]
fn a_bypass_counts_at_ad_fs_only_after_the_password() {
    flow(async |at| {
        let first = Farm::add(&at, "first", false).await;
        let second = Farm::add(&at, "second", true).await;
        at.user("jo").with_hotp().await;
        at.bypass("jo", None).await.done();
        assert_eq!(first.login(&at, "jo", None).await["status"], "open");
        assert_eq!(first.login(&at, "jo", text("1")).await["status"], "refused");
        assert_eq!(second.login(&at, "jo", None).await["status"], "accepted");
    });
}

#[test]
fn no_rule_lets_a_bare_name_in_at_ad_fs() {
    flow(async |at| {
        let none = PolicyChange::default;
        let waivers = [
            PolicyChange { require_user_match: Some(false), ..none() },
            PolicyChange { trusted_networks: texts(&["192.0.2.0/24"]), ..none() },
            PolicyChange { remember_seconds: Some(3_600), ..none() },
            PolicyChange { exempt: text("disabled"), ..none() },
        ];
        for (number, policy) in waivers.into_iter().enumerate() {
            let name = format!("farm{number}");
            let body = farm_spec(&name, false, policy.clone());
            let error = at.perform(api::AddApplication { body }).await.refused();
            assert!(error.contains("always verifies the password first"), "{error}");
            at.perform(api::AddApplication { body: farm_spec(&name, true, policy) }).await.done();
            let protocol = Some(farm_spec(&name, false, none()).protocol);
            let body = api::ClientEdit { protocol, ..api::ClientEdit::default() };
            at.perform(api::EditApplication { name, body }).await.refused();
        }
    });
}

#[test]
fn the_adapter_learns_what_to_offer_and_to_say_and_other_programs_do_not() {
    flow(async |at| {
        let farm = Farm::add(&at, "farm", false).await;
        let jo = at.user("jo@example.org").with_hotp().await;
        at.add_codes("jo", 2).await;
        at.user("mo").await;
        assert_eq!(farm.choices(&at, "jo", "").await["ways"], json!(["codes", "passcode"]));
        assert_eq!(farm.choices(&at, "jo@example.org", "").await["namesake"], false);
        assert_eq!(farm.choices(&at, "jo@partner.example", "").await["namesake"], true);
        assert_eq!(farm.choices(&at, "mo", "").await, farm.choices(&at, "nobody", "").await);
        for name in ["mo", "nobody"] {
            assert_eq!(farm.login(&at, name, None).await["advice"], "enrol");
        }
        assert_eq!(farm.login(&at, "jo", Some(jo.wrong_passcode(0))).await["advice"], "wrong");

        let shop = Farm { secret: at.shop_key(&["logins.decide"]).await };
        assert_eq!(shop.login(&at, "mo", None).await.get("advice"), None);
        at.edit_client("shop", |policy| policy.first_factor = text("local")).await.done();
        assert_eq!(shop.choices(&at, "jo", "").await.get("ways"), None);
    });
}

#[test]
fn the_portal_leads_back_only_to_a_farm() {
    flow(async |at| {
        Farm::add(&at, "farm", false).await;
        for (host, is_farm) in [("fs.example.org", true), ("fs.example.net", false)] {
            let query = ReturnAddress { url: format!("https://{host}/adfs/ls/?wa=wsignin1.0") };
            assert_eq!(at.perform(api::CheckReturnAddress { query }).await.done().allowed, is_farm);
        }
    });
}
