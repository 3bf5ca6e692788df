//! The forms for allowed groups, expiry dates and shared policies.

use watchword_api::{self as api, ClientView};

use super::{assert_mistake, assert_says, follow, form, owner, send, value};
use crate::harness::{Outcome as _, Scene, flow};

async fn shown(at: &Scene, name: &str) -> ClientView {
    at.perform(api::ShowApplication { name: name.to_owned() }).await.done().record
}

#[test]
fn a_gateway_from_the_catalogue_is_limited_to_a_group() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("jo").in_groups(&["VPN-Users"]).await;
        tab.open("/applications/add?entry=fortigate").await;
        send(&mut tab, &[("name", "vpn"), ("addresses", "192.0.2.8"), ("scope", "groups")]).await;
        assert_mistake(&tab, "groups", "Select a group");
        send(&mut tab, &[("groups", "VPN-Users")]).await;
        assert_eq!(shown(&at, "vpn").await.allowed_groups, ["VPN-Users"]);

        tab.open("/applications/named/vpn/edit").await;
        send(&mut tab, &[("groups", "")]).await;
        assert_mistake(&tab, "groups", "Select a group");
        send(&mut tab, &[("scope", "everybody")]).await;
        assert_says(&tab, "User access All users");
    });
}

#[test]
fn a_policy_is_copied_edited_and_assigned_to_two_applications() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.client("east").await;
        at.client("west").await;
        tab.open("/applications/named/east").await;
        follow(&mut tab, "Copy to shared policy").await;
        assert_eq!(value(&tab, "from"), "east");
        send(&mut tab, &[("name", "Remote access")]).await;

        follow(&mut tab, "Edit").await;
        let networks = [("trusted_networks", "10.0.0.1"), ("until-trusted_networks", "2001-01-01")];
        send(&mut tab, &networks).await;
        assert_mistake(&tab, "until-trusted_networks", "today or a later date");
        send(&mut tab, &[("until-trusted_networks", "2999-03-31")]).await;
        assert_says(&tab, "10.0.0.1/32 (until 31 Mar 2999)");
        follow(&mut tab, "Edit").await;
        send(&mut tab, &[("trusted_networks", "10.0.0.1\n10.0.0.2")]).await;
        assert_says(&tab, "10.0.0.1/32 (until 31 Mar 2999), 10.0.0.2/32");

        follow(&mut tab, "Assign to applications").await;
        send(&mut tab, &[("applications", "east"), ("applications", "west")]).await;
        assert_says(&tab, "Used by east and west.");

        tab.open("/applications/named/west/edit").await;
        assert!(!form(&tab).text().contains("Trusted networks"));
        send(&mut tab, &[("shared_policy", "")]).await;
        let west = shown(&at, "west").await;
        assert_eq!((west.shared_policy, west.expiries.len()), (None, 1));
    });
}

#[test]
fn narrowed_network_keeps_its_date_until_the_date_is_cleared() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.client("vpn").await;
        let mut save = async |typed: &[(&str, &str)]| {
            tab.open("/applications/named/vpn/edit").await;
            send(&mut tab, typed).await;
            let dates = shown(&at, "vpn").await.expiries;
            let dates = Vec::from_iter(dates.iter().map(|it| format!("{it} {}", it.until)));
            (dates, tab.page.text())
        };
        save(&[("trusted_networks", "10.1.0.0/24"), ("until-trusted_networks", "2999-03-31")])
            .await;
        let (dates, page) = save(&[("trusted_networks", "10.1.0.0/25")]).await;
        assert_eq!(dates, ["trusted network 10.1.0.0/25 2999-03-31"], "{page}");

        let narrowed = ("trusted_networks", "10.1.0.0/26");
        let (_, page) = save(&[narrowed, ("until-network-10.1.0.0%2F25", "2998-01-31")]).await;
        assert!(page.contains("network is no longer listed"), "{page}");
        let other_date = [narrowed, ("disabled", "yes"), ("until-disabled", "2998-01-31")];
        let (dates, page) = save(&other_date).await;
        let expected = ["trusted network 10.1.0.0/26 2999-03-31", "disabled users 2998-01-31"];
        assert_eq!(dates, expected, "{page}");
        let (dates, page) = save(&[("until-network-10.1.0.0%2F26", "")]).await;
        assert_eq!(dates, ["disabled users 2998-01-31"], "{page}");
    });
}

#[test]
fn rules_that_turn_mfa_off_for_strangers_are_saved_only_after_a_confirmation() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.client("vpn").await;
        let body = api::SharedPolicySpec { name: "remote".to_owned(), ..Default::default() };
        at.perform(api::AddPolicy { body }).await.done();
        let policy =
            async || at.perform(api::ShowPolicy { name: "remote".to_owned() }).await.done().record;
        let risky = [("trusted_networks", "10.0.0.0/8\n0.0.0.0/0"), ("unknown", "yes")];
        let new =
            [("name", "wifi"), ("addresses", "192.0.2.99"), ("secret", "a long shared secret")];
        for (page, typed) in [
            ("/applications/add?kind=radius", &new[..]),
            ("/applications/named/vpn/edit", &[][..]),
            ("/policies/named/remote/edit", &[][..]),
        ] {
            tab.open(page).await;
            let mut typed = [typed, &risky[..]].concat();
            send(&mut tab, &typed).await;
            assert_says(&tab, "not saved: with these rules, anyone who is not a Watchword user");
            typed.push(("accept-unknown-users", "yes"));
            send(&mut tab, &typed).await;
            assert_says(&tab, "not saved: with these rules, everyone in the very large network");
            assert!(policy().await.rules.require_user_match);
            typed.push(("accept-network-0-0-0-0-0", "yes"));
            send(&mut tab, &typed).await;
        }
        let rules = ClientView::from(policy().await.rules);
        for saved in [shown(&at, "wifi").await, shown(&at, "vpn").await, rules] {
            assert_eq!((saved.require_user_match, saved.trusted_networks.len()), (false, 2));
        }

        // What is there already needs no second confirmation.
        tab.open("/applications/named/vpn/edit").await;
        send(&mut tab, &[("timeout", "45")]).await;
        assert_says(&tab, "Application saved");
    });
}
