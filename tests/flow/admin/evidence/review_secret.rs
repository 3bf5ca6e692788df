//! A revert revokes the secrets that the suspect has set, and no other.

use watchword_api::{self as api, ClientProtocol, OidcClientChange};
use watchword_core::sha256::sha256;

use super::review::revert_all;
use super::{office, session};
use crate::harness::{Accepted, Outcome as _, SECRET, Scene, flow, press, texts};

fn rotation(name: &str) -> api::RenewSecret {
    api::RenewSecret { name: name.to_owned() }
}

/// Whether the OpenID Connect client `wiki` takes this secret.
fn wiki_takes(at: &Scene, secret: &str) -> bool {
    at.look(|state| {
        let stored = state.client_by_name("wiki").and_then(|(_, wiki)| wiki.oidc()?.secret);
        stored.expect("a secret").takes(&sha256(secret), state.time())
    })
}

async fn add_wiki(at: &Scene) -> String {
    let redirect_uris = texts(&["https://wiki.example.org/back"]);
    let oidc = OidcClientChange { redirect_uris, ..OidcClientChange::default() };
    at.add_web_client("wiki", ClientProtocol::Oidc(oidc), |_| {}).await.1.expect("a secret")
}

#[test]
fn revert_revokes_the_suspects_secrets_and_keeps_the_real_ones() {
    flow(async |at| {
        let (vpn, jo) = office(&at).await;
        let real = add_wiki(&at).await;
        let mallory = session(&at, "mallory", "administrator").await;
        let shared =
            at.perform_as(&mallory, rotation("vpn")).await.done().secret.expect("a secret");
        let client =
            at.perform_as(&mallory, rotation("wiki")).await.done().secret.expect("a secret");
        assert_eq!(vpn.knowing(&shared).login("jo", &jo.both(1)).await, Accepted);
        revert_all(&at).await;
        assert_eq!(vpn.knowing(&shared).try_login("jo", &jo.both(2)).await, None);
        assert_eq!(vpn.knowing(SECRET).login("jo", &jo.both(2)).await, Accepted);
        assert_eq!([wiki_takes(&at, &client), wiki_takes(&at, &real)], [false, true]);
    });
}

#[test]
fn revert_revokes_a_suspects_secret_that_a_later_rotation_has_kept() {
    flow(async |at| {
        let (vpn, jo) = office(&at).await;
        let mallory = session(&at, "mallory", "administrator").await;
        let revocation = api::RevokeSecret { name: "vpn".to_owned() };
        let hers = at.perform_as(&mallory, revocation).await.done().secret.expect("a secret");
        assert_eq!(vpn.try_login("jo", &jo.both(1)).await, None);
        let new = at.perform(rotation("vpn")).await.done().secret.expect("a secret");
        assert_eq!(vpn.knowing(&hers).login("jo", &jo.both(1)).await, Accepted);
        revert_all(&at).await;
        assert_eq!(vpn.knowing(&hers).try_login("jo", &jo.both(2)).await, None);
        assert_eq!(vpn.knowing(&new).login("jo", &jo.both(2)).await, Accepted);
    });
}

#[test]
fn console_revokes_the_previous_or_the_current_secret_at_once() {
    flow(async |at| {
        let first = add_wiki(&at).await;
        let second = at.perform(rotation("wiki")).await.done().secret.expect("a secret");
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open("/applications/named/wiki/previous-secret").await;
        press(&mut tab, "Revoke previous secret", &[]).await;
        assert_eq!([wiki_takes(&at, &first), wiki_takes(&at, &second)], [false, true]);
        tab.open("/applications/named/wiki/secret").await;
        press(&mut tab, "Generate secret", &[("old", "revoke")]).await;
        assert!(!wiki_takes(&at, &second));
    });
}

#[test]
fn revert_revokes_a_suspects_client_secret_that_a_later_rotation_has_kept() {
    flow(async |at| {
        add_wiki(&at).await;
        let mallory = session(&at, "mallory", "administrator").await;
        let revocation = api::RevokeSecret { name: "wiki".to_owned() };
        let hers = at.perform_as(&mallory, revocation).await.done().secret.expect("a secret");
        let new = at.perform(rotation("wiki")).await.done().secret.expect("a secret");
        assert!(wiki_takes(&at, &hers));
        revert_all(&at).await;
        assert_eq!([wiki_takes(&at, &hers), wiki_takes(&at, &new)], [false, true]);
    });
}
