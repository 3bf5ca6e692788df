//! Passwords that are set in the directory.

use watchword_core::client::PORTAL;

use super::*;

fn alice(password_changed: u64) -> Vec<SourcePerson> {
    vec![SourcePerson { password_changed: Some(Timestamp(password_changed)), ..person(1, "alice") }]
}

#[test]
fn new_password_in_the_directory_ends_the_sessions() {
    // Zero: the user must change the password, or it was never changed.
    for (before, after, stays) in
        [(7, 7, true), (0, 0, true), (7, 8, false), (7, 0, false), (0, 7, false), (7, 6, false)]
    {
        let mut replica = with_sources();
        replica.change(&root(), new_user(1, "alice", vec![hotp_device(1)]));
        replica.sign_in(PORTAL, 1);
        let has_session = |replica: &Replica| {
            let session = replica.state.accesses().get(access_id(1));
            session.is_some_and(|session| session.is_open(replica.state.time()))
        };
        assert_eq!(replica.run(alice(before)), [SyncEffect::Linked]);
        assert!(has_session(&replica), "the first reading is no change");
        replica.run(alice(after));
        assert_eq!(has_session(&replica), stays, "{before} to {after}");
    }
}
