//! People with several names, and people with one name in two domains.

use watchword_core::command::{AddUser, ChangeNames, ChangeUser, DeleteUser, Finding, UserChange};
use watchword_core::id::UserId;
use watchword_core::limits::USER_NAMES_MAX;
use watchword_core::login::attempt::{Acceptance, Reason, Verdict};
use watchword_core::user::name::{NameError, UserName};
use watchword_core::user::name_index::FullName;
use watchword_core::{Applied, Command, Refusal, State};

use crate::change::refuses;
use crate::common::*;

fn full(name: &str) -> FullName {
    FullName::canonical(name).expect("a name")
}

/// Adds user `n`, whom others see as `shown`, with a HOTP device and further names.
pub(crate) fn named(n: u8, shown: &str, names: &[&str]) -> Command {
    let Command::AddUser(user) = new_user(n, "x", vec![hotp_device(n + 10)]) else {
        panic!("another command");
    };
    let name = match full(shown) {
        name if name.has_domain() => name.to_user_name(),
        name => name.bare().clone(),
    };
    AddUser { name, aliases: names.iter().map(|name| full(name)).collect(), ..user }.into()
}

pub(crate) fn rename(n: u8, add: &[&str], remove: &[&str]) -> Command {
    let all = |names: &[&str]| names.iter().map(|name| full(name)).collect();
    ChangeNames { user: user_id(n), add: all(add), remove: all(remove) }.into()
}

/// Ann in domain a (user 1), and Ann in domain b (user 2).
fn two_anns() -> Replica {
    let mut replica = Replica::default();
    assert_eq!(replica.apply(named(1, "ann", &["ann@a.example"])), Applied::Done);
    assert_eq!(replica.apply(named(2, "ann@b.example", &[])), Applied::Done);
    replica
}

fn found(state: &State, name: &str) -> Result<Option<UserId>, NameError> {
    state.find_user(name)
}

#[test]
fn two_people_of_one_name_are_told_apart_by_their_domains() {
    let replica = two_anns();
    let state = &replica.state;
    for (typed, user) in [
        ("ann@a.example", 1),
        ("ANN@A.Example.", 1),
        ("A\\Ann", 1),
        ("ann@b.example", 2),
        ("b\\ann", 2),
    ] {
        assert_eq!(found(state, typed), Ok(Some(user_id(user))), "{typed}");
    }
    assert_eq!(found(state, "ann"), Err(NameError::Shared));
    assert!(state.shares_name(user_id(1)) && state.shares_name(user_id(2)));
    let copy = State::decode(&state.encode().expect("encodes")).expect("decodes");
    assert_eq!(copy.digest().expect("digest"), state.digest().expect("digest"));
    assert_eq!(found(&copy, "b\\ann"), Ok(Some(user_id(2))));
}

#[test]
fn nobody_loses_a_name_to_somebody_else() {
    let mut replica = Replica::with_alice();
    // Nobody knows the domain of this Alice. It may be the same.
    let unknown = Refusal::NameShared { name: "alice@b.example".into(), other: "alice".into() };
    refuses(&mut replica, named(2, "alice@b.example", &[]), unknown.clone());
    refuses(&mut replica, new_user(2, "alice", vec![]), Refusal::UserExists("alice".into()));
    assert_eq!(replica.apply(rename(1, &["alice@a.example", "al"], &[])), Applied::Done);
    let same = Refusal::UserExists("a\\alice".into());
    refuses(&mut replica, named(2, "A\\alice", &[]), same);
    assert_eq!(replica.apply(named(2, "alice@b.example", &["bob"])), Applied::Done);
    let taken = |name: &str| Refusal::UserExists(name.into());
    refuses(&mut replica, rename(2, &["al"], &[]), taken("al"));
    refuses(&mut replica, rename(2, &["alice"], &[]), taken("alice"));
    refuses(&mut replica, rename(1, &["alice@b.example"], &[]), taken("alice@b.example"));
    refuses(&mut replica, new_user(3, "bob", vec![]), taken("bob"));
    let needed = Refusal::NameNeeded("alice@a.example".into());
    refuses(&mut replica, rename(1, &[], &["alice@a.example"]), needed);
    // All or nothing: the first name is fine.
    refuses(&mut replica, rename(2, &["bobby", "al"], &[]), taken("al"));
    let change = UserChange {
        name: Some(UserName::canonical("al").expect("a name")),
        ..UserChange::default()
    };
    let change = ChangeUser { user: user_id(2), change }.into();
    refuses(&mut replica, change, taken("al"));
}

#[test]
fn names_come_and_go() {
    let mut replica = Replica::with_alice();
    assert_eq!(replica.apply(rename(1, &["al", "CORP\\asmith"], &[])), Applied::Done);
    let names = |state: &State| {
        state
            .user(user_id(1))
            .expect("a user")
            .aliases()
            .map(ToString::to_string)
            .collect::<Vec<_>>()
    };
    assert_eq!(names(&replica.state), ["al", "corp\\asmith"]);
    for typed in ["alice", "al", "asmith", "asmith@corp.example"] {
        assert_eq!(found(&replica.state, typed), Ok(Some(user_id(1))), "{typed}");
    }
    assert_eq!(replica.apply(rename(1, &[], &["al"])), Applied::Done);
    assert_eq!(found(&replica.state, "al"), Ok(None));
    refuses(&mut replica, rename(1, &[], &["al"]), Refusal::NameUnknown("al".into()));
    refuses(&mut replica, rename(1, &[], &["alice"]), Refusal::NameUnknown("alice".into()));
    refuses(&mut replica, rename(9, &["x"], &[]), Refusal::UserUnknown);
    let many: Vec<_> = (0..USER_NAMES_MAX).map(|n| format!("alias{n}")).collect();
    let many: Vec<_> = many.iter().map(String::as_str).collect();
    let applied = replica.apply(rename(1, &many, &[]));
    assert!(matches!(applied, Applied::Refused(Refusal::TooMany { .. })), "{applied:?}");
    assert_eq!(replica.apply(DeleteUser { user: user_id(1) }.into()), Applied::Done);
    assert_eq!(replica.apply(new_user(2, "asmith", vec![])), Applied::Done);
}

#[test]
fn failures_and_decisions_belong_to_the_person() {
    let mut replica = Replica::with_alice();
    assert_eq!(replica.apply(rename(1, &["al"], &[])), Applied::Done);
    let login = |request, name: &str, finding| {
        let mut login = conclude(request, finding);
        login.username = name.into();
        login
    };
    let limit = replica.state.settings().passcode_limits().failures;
    for n in 0..limit {
        let name = if n % 2 == 0 { "al" } else { "alice" };
        replica.decide(login(n, name, Finding::Failed(Reason::PasscodeWrong)));
    }
    let right = replica.verdict(login(1_000, "al", passcode(1, 0)));
    assert_eq!(right, Verdict::Refused(Reason::PasscodeLocked));
}

#[test]
fn a_login_by_a_name_that_has_become_two_peoples_is_examined_again() {
    let mut replica = Replica::with_alice();
    assert_eq!(replica.apply(rename(1, &["alice@a.example"], &[])), Applied::Done);
    let accepted = Verdict::Accepted(Acceptance::Passcode(device_id(1)));
    assert_eq!(replica.verdict(conclude(1, passcode(1, 0))), accepted);
    assert_eq!(replica.apply(named(2, "alice@b.example", &[])), Applied::Done);
    let login = Command::from(conclude(2, passcode(1, 1)));
    assert_eq!(replica.apply(login), Applied::Stale);
    let mut login = conclude(3, passcode(1, 1));
    login.username = "alice@a.example".into();
    assert_eq!(replica.verdict(login), accepted);
    // It stays refused as long as it is two people's.
    let mut nobodys = conclude(4, Finding::Failed(Reason::NameShared));
    nobodys.user = None;
    assert_eq!(replica.verdict(nobodys.clone()), Verdict::Refused(Reason::NameShared));
    assert_eq!(replica.apply(DeleteUser { user: user_id(2) }.into()), Applied::Done);
    nobodys.request = request_id(5);
    assert_eq!(replica.apply(Command::from(nobodys)), Applied::Stale);
}

#[test]
fn further_names_wait_for_their_feature_level() {
    let mut replica = Replica::with_alice_at(1);
    refuses(&mut replica, rename(1, &["al"], &[]), Refusal::FeatureDisabled(2));
    refuses(&mut replica, named(2, "bob", &["b"]), Refusal::FeatureDisabled(2));
}
