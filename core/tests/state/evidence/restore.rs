//! A deleted user can be restored for 30 days.

use watchword_core::client::PORTAL;
use watchword_core::command::{
    AdvanceMeasuredTime, AssignDevice, CorrectTime, DeleteUser, ErasePerson, RestoreUser,
};
use watchword_core::login::attempt::{Reason, Verdict};
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, Refusal, State};

use super::administrator;
use crate::access::revocation::{block, grant, root};
use crate::change::refuses;
use crate::common::*;

fn delete() -> Command {
    DeleteUser { user: user_id(1) }.into()
}

fn restore(name: Option<&str>) -> Command {
    let name = name.map(|name| UserName::canonical(name).expect("a name"));
    RestoreUser { user: user_id(1), name }.into()
}

#[test]
fn restored_user_has_methods_and_counters_but_no_session() {
    let mut replica = Replica::with_alice();
    replica.sign_in(PORTAL, 1);
    let step = replica.step();
    replica.decide(conclude(100, passcode(2, step)));
    replica.change(&root(), delete());
    assert_eq!(replica.apply(conclude(101, passcode(1, 1)).into()), Applied::Stale);

    replica.state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    replica.change(&root(), restore(None));
    assert!(
        replica
            .state
            .accesses()
            .get(access_id(1))
            .is_none_or(|it| !it.is_open(Timestamp(replica.now)))
    );
    let used = Verdict::Refused(Reason::PasscodeUsed);
    assert_eq!(replica.verdict(conclude(102, passcode(1, 0))), used);
    assert_eq!(replica.verdict(conclude(103, passcode(2, step))), used);
    assert!(matches!(replica.verdict(conclude(104, passcode(1, 1))), Verdict::Accepted(_)));
}

#[test]
fn restored_user_stays_blocked() {
    let mut replica = Replica::with_alice();
    for command in [block(1), delete(), restore(None)] {
        replica.change(&root(), command);
    }
    assert_eq!(replica.verdict(conclude(1, passcode(1, 0))), Verdict::Refused(Reason::UserBlocked));
}

#[test]
fn name_and_hardware_token_stay_with_their_new_owner() {
    let mut replica = Replica::default();
    replica.apply(new_user(1, "alice", vec![numbered(1, "S1"), numbered(2, "S2")]));
    replica.change(&root(), delete());
    replica.change(&root(), new_user(2, "alice", Vec::new()));
    replica.change(&root(), AssignDevice { device: device_id(1), user: Some(user_id(2)) });
    refuses(&mut replica, restore(None), Refusal::UserExists("alice".into()));

    replica.change(&root(), restore(Some("alice.miller")));
    let owners = [1, 2].map(|n| replica.state.device(device_id(n)).and_then(|token| token.user));
    assert_eq!(owners, [Some(user_id(2)), Some(user_id(1))]);
}

#[test]
fn user_is_purged_after_30_days_or_by_erasure() {
    let mut replica = Replica::with_alice();
    replica.change(&root(), delete());
    let mut erased = replica.clone();
    erased.change(&root(), ErasePerson { user: user_id(1) });
    refuses(&mut erased, restore(None), Refusal::NotRestorable);

    replica.now += 400 * DAY_MS;
    replica.apply(AdvanceMeasuredTime { to: Timestamp(replica.now) }.into());
    replica.now -= 400 * DAY_MS;
    replica.apply(CorrectTime.into());
    replica.pass_days(29);
    assert_eq!(replica.clone().apply(restore(None)), Applied::Done, "despite the wrong clock");
    replica.pass_days(1);
    refuses(&mut replica, restore(None), Refusal::NotRestorable);
    assert_eq!(replica.state.deleted_users().count(), 0);
}

#[test]
fn only_an_owner_restores_an_administrator() {
    let mut replica = Replica::with_alice();
    for command in [
        new_user(2, "adam", Vec::new()),
        grant(2, "administrator", &[]),
        grant(1, "helpdesk", &[]),
        delete(),
    ] {
        replica.change(&root(), command);
    }
    let attempt = replica.signed(&administrator(2), restore(None));
    assert!(matches!(replica.apply(attempt), Applied::Refused(Refusal::NotPermitted(_))));
    replica.change(&root(), restore(None));
    assert_eq!(replica.state.grants(user_id(1)).len(), 1);
}

#[test]
fn token_works_after_a_deletion_under_a_wrong_clock() {
    let mut replica = Replica::with_alice();
    replica.now += 400 * DAY_MS;
    replica.decide(conclude(1, passcode(2, replica.step())));
    replica.change(&root(), delete());
    replica.now -= 400 * DAY_MS;
    replica.apply(CorrectTime.into());
    replica.change(&root(), restore(None));
    assert!(matches!(
        replica.verdict(conclude(2, passcode(2, replica.step()))),
        Verdict::Accepted(_)
    ));
}
