//! The domain in a typed name.

use watchword_api::{self as api};

use crate::harness::{Accepted, Nas, Outcome as _, Rejected, Scene, flow, flow_at_level, text};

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
