//! Evidence: protected logs, reports for any period, reverting a misuse, and restoring a user.

mod mfa_notice;
mod report;
mod restore;
mod retention;
pub(super) mod review;
mod review_secret;
mod review_source;

use watchword_api::{self as api, AuditQuery, SignIn};

use crate::admin::owner::{PASSWORD, appoint};
use crate::harness::{Accepted, Nas, Outcome as _, Scene, User, text};

/// Adds a user with a role, and returns the secret of a session.
pub(crate) async fn session(at: &Scene, name: &str, role: &str) -> String {
    let passcode = Some(at.user(name).with_password(PASSWORD).with_hotp().await.passcode(0));
    appoint(at, name, role).await;
    let username = name.to_owned();
    at.sign_in(SignIn { username, password: text(PASSWORD), passcode, ..SignIn::default() }).await
}

/// Jo has signed in to the VPN once.
async fn office(at: &Scene) -> (Nas, User) {
    let vpn = at.client("vpn").await;
    let jo = at.user("jo").with_password("correct horse").with_hotp().await;
    assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
    (vpn, jo)
}

async fn changes(at: &Scene, action: &str) -> Vec<api::AuditView> {
    let query = AuditQuery { action: text(action), ..AuditQuery::default() };
    at.perform(api::ListChanges { query }).await.done().items
}
