//! An application that has stored `password,passcode` sends it again and again, and locks nobody out.

use watchword_api::UserState;

use crate::harness::{Accepted, Rejected, flow};

const PASSWORD: &str = "correct horse";
/// More than the failures that lock a user.
const REPEATS: usize = 12;

#[test]
fn a_passcode_that_an_application_has_accepted_is_no_guess_there() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let (cloud, vpn) =
            (at.ldap_application("cloud", "10.0.0.1", |_| {}).await, at.client("vpn").await);
        let appended = format!("{PASSWORD}{}", jo.passcode(1));
        assert!(cloud.binds("jo", &jo.both(0)).await && cloud.binds("jo", &appended).await);
        // The token moves on, until it no longer recognises those two as its own.
        for counter in (9..60).step_by(8) {
            assert_eq!(vpn.login("jo", &jo.both(counter)).await, Accepted);
        }
        at.restart().await;
        for _ in 0..REPEATS {
            assert!(!cloud.binds("jo", &jo.both(0)).await && !cloud.binds("jo", &appended).await);
            assert_eq!(vpn.login("jo", &jo.both(41)).await, Rejected);
        }
        assert_eq!(at.view("jo").await.state, UserState::Enabled);
        assert_eq!(at.count("passcode used already").await, 3 * REPEATS);

        // Elsewhere it is a wrong passcode, unless the same input was denied before.
        for _ in 0..REPEATS {
            assert_eq!(vpn.login("jo", &jo.both(0)).await, Rejected);
        }
        let state = UserState::Enabled;
        assert_eq!(at.view("jo").await.state, state);
    });
}
