//! Who may change what, and what the history says of it.

use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::command::{
    AddClient, ChangeUser, DeleteUser, Finding, GrantBypass, NewPassword, PutRole, RemoveRole,
    UserChange,
};
use watchword_core::history::record::{Event, Record};
use watchword_core::id::UserId;
use watchword_core::login::attempt::{Reason, Verdict};
use watchword_core::sealed::Sealed;
use watchword_core::{Applied, Command, Refusal, State};

use crate::access::revocation::{block, depose, grant, root};
use crate::change::refuses;
use crate::common::*;

fn by(actor: &Actor, request: u64, command: Command) -> Command {
    change_by(actor.clone(), request, command)
}

fn administrator(user: UserId) -> Actor {
    Actor::Administrator { user, through: "".into() }
}

/// Alice (user 1) and three others, in groups.
fn office() -> Replica {
    let mut replica = Replica::with_alice();
    for (n, name, group) in [(2, "bob", "sales"), (3, "carol", "sales"), (4, "dave", "lab")] {
        assert_eq!(replica.apply(new_user(n, name, vec![])), Applied::Done);
        let change = UserChange { groups: Some([group.into()].into()), ..UserChange::default() };
        let change = ChangeUser { user: user_id(n), change }.into();
        assert_eq!(replica.apply(change), Applied::Done);
    }
    replica
}

/// The events that were told since the last call.
fn events(state: &mut State) -> Vec<Event> {
    let told = state.take_records().into_iter();
    let records = told.map(|one| Record::decode(&one.bytes).expect("a record"));
    records
        .filter_map(|record| match record {
            Record::Event(event) => Some(*event),
            _ => None,
        })
        .collect()
}

#[test]
fn a_change_happens_once_whoever_asks_again() {
    let mut replica = office();
    events(&mut replica.state);
    let add = || by(&root(), 7, new_user(9, "eve", vec![]));
    assert_eq!(replica.apply(add()), Applied::Done);
    assert_eq!(replica.apply(DeleteUser { user: user_id(9) }.into()), Applied::Done);
    assert_eq!(replica.apply(add()), Applied::Done, "as before");
    assert_eq!(replica.state.user(user_id(9)), None);
    assert_eq!(events(&mut replica.state).len(), 1);
    // What was refused has not happened, and may happen yet.
    refuses(
        &mut replica,
        by(&root(), 8, new_user(9, "bob", vec![])),
        Refusal::UserExists("bob".into()),
    );
    assert_eq!(replica.apply(by(&root(), 8, new_user(9, "eve", vec![]))), Applied::Done);
}

#[test]
fn after_a_right_is_taken_away_it_allows_nothing() {
    let mut replica = office();
    let alice = administrator(user_id(1));
    refuses(&mut replica, by(&alice, 1, block(2)), Refusal::NotPermitted(Permission::HelpUsers));
    assert_eq!(replica.apply(grant(1, "helpdesk", &[])), Applied::Done);
    assert_eq!(replica.apply(by(&alice, 2, block(2))), Applied::Done);
    assert_eq!(replica.apply(depose(1)), Applied::Done);
    refuses(&mut replica, by(&alice, 3, block(3)), Refusal::NotPermitted(Permission::HelpUsers));
    // Somebody who may not log in can do nothing either.
    assert_eq!(replica.apply(grant(1, "administrator", &[])), Applied::Done);
    assert_eq!(replica.apply(block(1)), Applied::Done);
    refuses(&mut replica, by(&alice, 4, block(3)), Refusal::NoAdministrator);
}

#[test]
fn a_role_for_groups_covers_their_users_and_nothing_else() {
    let mut replica = office();
    let alice = administrator(user_id(1));
    assert_eq!(replica.apply(grant(1, "administrator", &["sales"])), Applied::Done);
    assert_eq!(replica.apply(by(&alice, 1, block(2))), Applied::Done);
    let denied = |permission| Refusal::NotPermitted(permission);
    refuses(&mut replica, by(&alice, 2, block(4)), denied(Permission::HelpUsers));
    let regroup = UserChange { groups: Some(["lab".into()].into()), ..UserChange::default() };
    let regroup = ChangeUser { user: user_id(2), change: regroup }.into();
    refuses(&mut replica, by(&alice, 3, regroup), denied(Permission::EditUsers));
    let client = put_client(
        1,
        "vpn",
        "192.0.2.1/32",
        policy(watchword_core::client::FirstFactor::local(), true),
    );
    refuses(&mut replica, by(&alice, 4, AddClient(client).into()), denied(Permission::EditClients));
}

#[test]
fn nobody_but_an_owner_touches_an_administrator() {
    let mut replica = office();
    assert_eq!(replica.apply(grant(1, "helpdesk", &[])), Applied::Done);
    assert_eq!(replica.apply(grant(2, "auditor", &[])), Applied::Done);
    assert_eq!(replica.apply(grant(3, "owner", &[])), Applied::Done);
    let denied = Refusal::NotPermitted(Permission::EditAdministrators);
    refuses(&mut replica, by(&administrator(user_id(1)), 1, block(2)), denied.clone());
    refuses(&mut replica, by(&administrator(user_id(1)), 2, grant(1, "owner", &[])), denied);
    assert_eq!(replica.apply(by(&administrator(user_id(3)), 3, block(2))), Applied::Done);
}

#[test]
fn there_is_always_an_owner_once_there_was_one() {
    let mut replica = office();
    assert_eq!(replica.apply(grant(1, "owner", &[])), Applied::Done);
    let disable = UserChange { enabled: Some(false), ..UserChange::default() };
    let disable = ChangeUser { user: user_id(1), change: disable }.into();
    let delete = Command::from(DeleteUser { user: user_id(1) });
    for last in [depose(1), grant(1, "auditor", &[]), disable, delete.clone()] {
        refuses(&mut replica, last, Refusal::LastOwner);
    }
    refuses(&mut replica, grant(2, "owner", &["sales"]), Refusal::OwnerLimited);
    assert_eq!(replica.apply(grant(2, "owner", &[])), Applied::Done);
    assert_eq!(replica.apply(delete), Applied::Done);
    refuses(&mut replica, depose(2), Refusal::LastOwner);
}

#[test]
fn roles_of_ones_own_can_be_made_and_removed() {
    let mut replica = office();
    let put =
        |name: &str| PutRole { name: name.into(), permissions: vec![Permission::EditUsers] }.into();
    refuses(&mut replica, put("owner"), Refusal::RoleBuiltIn("owner".into()));
    refuses(&mut replica, grant(1, "hr", &[]), Refusal::RoleUnknown("hr".into()));
    assert_eq!(replica.apply(put("hr")), Applied::Done);
    let allowed = replica.state.role("hr").expect("a role");
    assert!(allowed.contains(&Permission::SeeUsers), "who changes users may see them");
    assert_eq!(replica.apply(grant(1, "hr", &[])), Applied::Done);
    let remove = Command::from(RemoveRole { name: "hr".into() });
    refuses(&mut replica, remove.clone(), Refusal::RoleInUse("hr".into()));
    assert_eq!(replica.apply(depose(1)), Applied::Done);
    assert_eq!(replica.apply(remove), Applied::Done);
}

#[test]
fn the_history_names_who_what_and_the_values_and_no_secret() {
    let mut replica = office();
    events(&mut replica.state);
    let secret = Sealed::new(b"a new hash that nobody may see");
    let change = UserChange {
        full_name: Some("Alice Smith".into()),
        password: Some(Some(NewPassword::new(secret))),
        ..UserChange::default()
    };
    let change = ChangeUser { user: user_id(1), change }.into();
    assert_eq!(replica.apply(by(&root(), 1, change)), Applied::Done);
    let [event] = &events(&mut replica.state)[..] else { panic!("one event") };
    assert_eq!((&*event.by, &*event.action, &*event.about), ("root", "user.edit", "alice"));
    let said = format!("{event:?}");
    assert!(said.contains("Alice Smith") && said.contains("(secret)"), "{said}");
    assert!(!said.contains("nobody may see") && !said.contains("97, 32, 110"), "{said}");
}

#[test]
fn equal_states_have_equal_histories_and_a_snapshot_goes_on_with_them() {
    let mut replica = office();
    for request in 0..5 {
        replica.apply(by(&root(), request, block(2)));
    }
    let told = replica.state.take_records();
    assert_eq!(replica.state.history().next(), told.last().expect("records").number + 1);
    let mut copy = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    let digest =
        told.iter().fold(Default::default(), |digest: watchword_core::history::Digest, one| {
            digest.after(&one.bytes)
        });
    assert_eq!((copy.history().digest(), copy.history().next()), (digest, told.len() as u64));
    assert_eq!(copy.take_records(), []);
}

#[test]
fn the_last_owner_cannot_be_blocked_and_a_lock_takes_no_role_away() {
    let mut replica = office();
    let alice = administrator(user_id(1));
    assert_eq!(replica.apply(grant(1, "owner", &[])), Applied::Done);
    refuses(&mut replica, block(1), Refusal::LastOwner);
    // Somebody who is blocked is no owner who could stand in.
    assert_eq!(replica.apply(grant(2, "owner", &[])), Applied::Done);
    assert_eq!(replica.apply(block(2)), Applied::Done);
    refuses(&mut replica, block(1), Refusal::LastOwner);
    let wrong = |n| conclude(n, Finding::Failed(Reason::PasswordWrong));
    let verdicts: Vec<_> = (100..120).map(|n| replica.verdict(wrong(n))).collect();
    assert_eq!(verdicts.last(), Some(&Verdict::Refused(Reason::PasswordLocked)));
    assert_eq!(replica.apply(by(&alice, 1, block(3))), Applied::Done);
}

#[test]
fn a_help_desk_helps_no_administrator_and_not_itself() {
    let mut replica = office();
    let alice = administrator(user_id(1));
    assert_eq!(replica.apply(grant(1, "helpdesk", &[])), Applied::Done);
    let bypass = |user| {
        let (reason, by) = ("forgot".into(), "test".into());
        GrantBypass { user: user_id(user), reason, by, for_ms: 60_000 }.into()
    };
    assert_eq!(replica.apply(by(&alice, 1, bypass(2))), Applied::Done);
    let denied = Refusal::NotPermitted(Permission::EditAdministrators);
    refuses(&mut replica, by(&alice, 2, bypass(1)), denied);
}
