//! The accounts with which applications search.

use std::time::Duration;

use watchword_api::{self as api, BlockSpec};

use super::PASSWORD;
use crate::admin::owner::appoint;
use crate::harness::*;

async fn with_lookup_account(at: &Scene) -> LdapApplication {
    at.user("svc").with_password(PASSWORD).await;
    at.ldap_application("wiki", "10.0.0.1", |it| it.lookup_accounts = texts(&["svc"])).await
}

#[test]
fn a_lookup_account_is_one_user_at_one_client_and_writes_no_entry() {
    flow(async |at| {
        let wiki = with_lookup_account(&at).await;
        let git = at.ldap_application("git", "10.0.0.2", |_| {}).await;
        let before = at.entries();
        for name in ["svc", "UID=Svc,ou=people,dc=watchword"].repeat(10) {
            assert!(wiki.binds(name, PASSWORD).await, "{name}");
        }
        assert!(at.entries() < before + 10 && at.attempts().await.is_empty());
        assert!(!git.binds("svc", PASSWORD).await);

        at.edit_user("svc", |it| it.username = text("svc.old")).await.done();
        at.user("svc").with_password(PASSWORD).await;
        assert!(!wiki.binds("svc", PASSWORD).await);
        assert!(wiki.binds("svc.old", PASSWORD).await);
        let body = BlockSpec { reason: "leaked".to_owned(), ..BlockSpec::default() };
        at.perform(api::BlockUser { user: "svc.old".to_owned(), body }).await.done();
        assert!(!wiki.binds("svc.old", PASSWORD).await);
    });
}

#[test]
fn a_lookup_account_that_gets_a_role_needs_a_second_factor() {
    flow(async |at| {
        let wiki = with_lookup_account(&at).await;
        appoint(&at, "svc", "owner").await;
        assert!(!wiki.binds("svc", PASSWORD).await);
        assert_eq!(at.last_reason().await, "user has no device");
    });
}

#[test]
fn guesses_at_a_lookup_account_are_recorded_and_slowed_down_but_lock_nothing() {
    flow(async |at| {
        let wiki = with_lookup_account(&at).await;
        for _ in 0..5 {
            assert!(!wiki.binds("svc", "a guess").await);
        }
        let begun = tokio::time::Instant::now();
        futures::future::join_all((0..7).map(|_| wiki.binds("svc", "a guess"))).await;
        assert!(begun.elapsed() >= Duration::from_secs(6), "{:?}", begun.elapsed());
        assert_eq!(at.count("wrong password").await, 12);
        assert!(wiki.binds("svc", PASSWORD).await);
    });
}
