//! Which events an application with a back-channel logout URI must be told of.

use watchword_core::State;
use watchword_core::command::{
    DeleteUser, EditClient, EndAccess, EndClientSession, EndSessions, NewPassword, RemoveClient,
    RevokeDevice, SettleLogouts,
};
use watchword_core::limits::USER_CLIENT_SESSIONS_MAX;
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;
use watchword_core::web::PendingLogout;

use super::client_session::{ONLINE, enter};
use super::*;
use crate::access::revocation::{block, edit};

/// Gives the wiki a back-channel logout URI, and these allowed groups.
fn listening(groups: &[&str]) -> EditClient {
    EditClient(wiki_with(|_, web| {
        web.groups = groups.iter().map(|&group| group.into()).collect();
        oidc_of(web).backchannel_logout_uri = "https://app.example.org/logout".into();
    }))
}

/// Alice has entered the wiki, which listens, and the canteen, which does not.
fn entered() -> Replica {
    let mut replica = company();
    replica.change(&root(), listening(&[]));
    assert_eq!(replica.open_web(WIKI, (replica.password(), TOKEN), 50, None), Applied::Done);
    replica.by_session(CANTEEN);
    for command in [enter(WIKI, 0, ONLINE), enter(CANTEEN, 1, 62)] {
        assert_eq!(replica.apply(command.into()), Applied::Done);
    }
    replica
}

/// All that waits. None of it is for another application than the wiki.
fn pending(state: &State) -> Vec<PendingLogout> {
    let found: Vec<_> = state.logouts().pending_at(client_id(WIKI)).collect();
    assert_eq!(state.logouts().pending_count(), found.len());
    found
}

/// The logout of Alice's first session, if that has ended just now.
fn logout(state: &State) -> PendingLogout {
    PendingLogout { client: client_id(WIKI), user: user_id(1), sid: SID, since: state.time() }
}

#[test]
fn what_ends_a_session_queues_its_logout_also_after_it_has_expired() {
    let (replica, user) = (entered(), user_id(1));
    let password = NewPassword::new(Sealed::new(b"another"));
    let endings: [Command; 6] = [
        block(1),
        edit(1, |it| it.enabled = Some(false)),
        edit(1, |it| it.password = Some(Some(password))),
        RevokeDevice { device: device_id(2) }.into(),
        EndSessions { user }.into(),
        DeleteUser { user }.into(),
    ];
    for ending in endings {
        for hours in [0, 13] {
            let mut replica = replica.clone();
            replica.now += hours * HOUR;
            replica.change(&root(), ending.clone());
            assert_eq!(pending(&replica.state), [logout(&replica.state)], "{ending:?} {hours}");
        }
    }
}

#[test]
fn signing_out_queues_only_that_session_and_a_step_up_or_a_revocation_none() {
    let mut replica = entered();
    assert_eq!(replica.open_web(WIKI, (replica.password(), PASSKEY), 52, None), Applied::Done);
    let mut other = enter(WIKI, 2, 63);
    other.assurance.sid = access_id(52);
    assert_eq!(replica.apply(other.into()), Applied::Done);

    let shown = (FirstProof::Session { sid: SID }, PASSKEY);
    assert_eq!(replica.open_web(VAULT, shown, 51, Some(50)), Applied::Done);
    let revocation = EndClientSession { session: access_id(ONLINE) };
    assert_eq!(replica.apply(revocation.into()), Applied::Done);
    assert!(pending(&replica.state).is_empty());

    assert_eq!(replica.apply(EndAccess { access: access_id(51) }.into()), Applied::Done);
    assert_eq!(pending(&replica.state), [logout(&replica.state)]);
}

#[test]
fn the_oldest_of_too_many_sessions_is_logged_out_rather_than_forgotten() {
    let mut replica = entered();
    let most = u8::try_from(USER_CLIENT_SESSIONS_MAX).expect("they are few");
    for n in 101..=100 + most {
        assert!(pending(&replica.state).is_empty(), "before session {n}");
        // The earlier session has expired, so the limit on open ones ends none.
        replica.now += 13 * HOUR;
        let attempt = replica.state.attempts().next();
        assert_eq!(replica.open_web(WIKI, (replica.password(), PASSKEY), n, None), Applied::Done);
        let mut command = enter(WIKI, attempt, n);
        (command.assurance.sid, command.grant) = (access_id(n), None);
        assert_eq!(replica.apply(command.into()), Applied::Done);
    }
    assert_eq!(pending(&replica.state), [logout(&replica.state)]);
    replica.change(&root(), block(1));
    assert_eq!(pending(&replica.state).len(), USER_CLIENT_SESSIONS_MAX + 1);
}

#[test]
fn a_logout_waits_until_it_is_settled_or_nobody_listens() {
    let mut replica = entered();
    replica.change(&root(), block(1));
    let waiting = logout(&replica.state);
    let earlier = PendingLogout { since: Timestamp(waiting.since.0 - 1), ..waiting };
    assert_eq!(replica.apply(SettleLogouts(vec![earlier]).into()), Applied::Done);
    assert_eq!(pending(&replica.state), [waiting], "an earlier delivery does not count");

    let endings: [Command; 2] =
        [EditClient(usual(WIKI)).into(), RemoveClient { client: client_id(WIKI) }.into()];
    for ending in endings {
        let mut replica = replica.clone();
        replica.change(&root(), ending.clone());
        assert!(pending(&replica.state).is_empty(), "{ending:?}");
    }
    for _copy in 0..2 {
        assert_eq!(replica.apply(SettleLogouts(vec![waiting]).into()), Applied::Done);
        assert!(pending(&replica.state).is_empty());
    }
}

#[test]
fn losing_access_to_an_application_queues_its_logout_at_once() {
    let mut replica = entered();
    replica.change(&root(), listening(&["sales"]));
    assert_eq!(pending(&replica.state), [logout(&replica.state)]);
    let left: Vec<_> = replica.state.client_sessions().iter().map(|it| it.client).collect();
    assert_eq!(left, [client_id(CANTEEN)]);
}

#[test]
fn sessions_and_their_logouts_outlast_a_snapshot() {
    let reload = |replica: &mut Replica| {
        let bytes = replica.state.encode().expect("it encodes");
        replica.state = State::decode(&bytes).expect("it decodes");
        assert_eq!(replica.state.encode().expect("it encodes"), bytes);
    };
    let mut replica = entered();
    reload(&mut replica);
    replica.change(&root(), block(1));
    reload(&mut replica);
    assert_eq!(pending(&replica.state), [logout(&replica.state)]);
}

#[test]
fn correction_leaves_no_time_ahead_in_a_session_at_an_application() {
    let mut replica = company();
    replica.change(&root(), listening(&[]));
    replica.jump_ahead();
    assert_eq!(replica.open_web(WIKI, (replica.password(), TOKEN), 50, None), Applied::Done);
    assert_eq!(replica.apply(enter(WIKI, 0, ONLINE).into()), Applied::Done);
    replica.correct_time();
    assert!(!replica.has_time_ahead());
}
