//! The domain in a typed name, and the realms that an upgrade keeps.

use watchword_api::{self as api, UpgradeEnd};

use crate::harness::{
    Accepted, Nas, Outcome as _, Rejected, Scene, User, assert_says, flow, flow_at_level,
    flow_of_three_at_level, press, text, texts,
};

/// A gateway that has checked the password, and lets unknown users pass.
async fn gateway(at: &Scene) -> Nas {
    at.client_with("vpn", |it| {
        it.first_factor = text("none");
        it.require_user_match = Some(false);
    })
    .await
}

#[test]
fn a_name_in_another_domain_is_neither_the_user_nor_unknown() {
    flow(async |at| {
        let (vpn, jo) = (gateway(&at).await, at.user("jo@example.org").with_hotp().await);
        for typed in ["jo@other.example", "OTHER\\jo"] {
            assert_eq!(vpn.login(typed, &jo.passcode(0)).await, Rejected, "{typed}");
            assert_eq!(at.last_reason().await, "unknown domain");
        }
        assert_eq!(vpn.login("mo@other.example", "anything").await, Accepted);
        at.set("user.realms", "other=example.org").await;
        assert_eq!(vpn.login("OTHER\\jo", &jo.passcode(0)).await, Accepted);
    });
}

/// Jo signs in under two names for her domain, as the release allows.
async fn with_two_realms(at: &Scene) -> (Nas, User) {
    let (vpn, jo) = (gateway(at).await, at.user("jo@example.org").with_hotp().await);
    for (counter, typed) in [(0, "CONTOSO\\jo"), (1, "jo@other.example")] {
        assert_eq!(vpn.login(typed, &jo.passcode(counter)).await, Accepted, "{typed}");
    }
    (vpn, jo)
}

async fn assert_only_contoso_is_kept(vpn: &Nas, jo: &User) {
    assert_eq!(vpn.login("CONTOSO\\jo", &jo.passcode(2)).await, Accepted);
    assert_eq!(vpn.login("jo@other.example", &jo.passcode(3)).await, Rejected);
}

#[test]
fn an_upgrade_is_not_finished_before_its_realms_are_chosen() {
    flow_of_three_at_level(3, async |at| {
        let (vpn, jo) = with_two_realms(&at).await;
        let finish = async |keep_realms| {
            at.perform(api::FinishUpgrade { body: UpgradeEnd { keep_realms } }).await
        };
        let refused = finish(None).await.expect_err("no choice").to_string();
        assert!(refused.contains("contoso=example.org,other.example=example.org"), "{refused}");
        finish(texts(&["=example.org"])).await.expect_err("no realm");
        assert!(!at.is_upgraded());
        finish(texts(&["contoso=example.org"])).await.done();
        assert_only_contoso_is_kept(&vpn, &jo).await;
    });
}

#[test]
fn the_console_asks_which_realms_to_keep() {
    flow_of_three_at_level(3, async |at| {
        let (vpn, jo) = with_two_realms(&at).await;
        let mut tab = at.console("olga", "owner", &[]).await;
        tab.open("/nodes/upgrade").await;
        assert_says(&tab, "other.example=example.org (1 sign-in)");
        press(&mut tab, "Finish upgrade", &[("keep_realms", "contoso=example.org")]).await;
        assert_only_contoso_is_kept(&vpn, &jo).await;
    });
}

#[test]
fn upstream_server_signs_in_no_namesake_of_another_domain() {
    flow(async |at| {
        // It accepts every name, and knows a guest by a name in another domain.
        let reply = |name: &str, _: &str| {
            let user_name = watchword_radius::attribute::AttributeType::USER_NAME;
            Some(Vec::from_iter(
                (name == "guest").then(|| (user_name, b"jo@other.example".to_vec())),
            ))
        };
        at.directory(reply).await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("corp");
            it.second_factor = text("none");
            it.require_user_match = Some(false);
        });
        let vpn = vpn.await;
        at.user("jo").await;
        at.edit_user("jo", |it| it.mail = text("jo.doe@example.org")).await.done();
        for typed in ["jo@other.example", "OTHER\\jo", "guest"] {
            assert_eq!(vpn.login(typed, "secret").await, Rejected, "{typed}");
        }
        at.set("user.realms", "contoso").await;
        for typed in ["jo", "jo@example.org", "EXAMPLE\\jo", "CONTOSO\\jo"] {
            assert_eq!(vpn.login(typed, "secret").await, Accepted, "{typed}");
        }
    });
}

#[test]
fn upgrade_lists_the_domains_that_an_upstream_server_can_no_longer_use() {
    flow_at_level(5, async |at| {
        at.directory(|_, _| Some(Vec::new())).await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("corp");
            it.second_factor = text("none");
        });
        let vpn = vpn.await;
        at.user("jo").await;
        at.set("user.realms", "contoso").await;
        assert_eq!(vpn.login("CONTOSO\\jo", "secret").await, Accepted);
        at.set("user.realms", "fabrikam").await;
        let effects = at.perform(api::PreviewUpgrade {}).await.done().effects;
        let unknown = effects.iter().find(|it| it.code == api::UpgradeEffectCode::DomainUnknown);
        assert_eq!(unknown.map(|it| it.affected.join(", ")).as_deref(), Some("contoso"));
    });
}
