//! Keys of programs and sessions of people.

use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::Grant;
use watchword_core::client::{
    CONSOLE, CONSOLE_NAME, ClientPolicy, FirstFactor, RememberRule, Scope, SecondFactor,
};
use watchword_core::command::{
    AddClient, AddKey, ChangeUser, ClientFields, EditClient, EndAccess, EndSessions, Finding,
    FirstProof, GrantRoles, LoginClaim, NewPassword, OpenSession, PutClient, RemoveClient,
    UserChange,
};
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::sealed::Sealed;
use watchword_core::{Applied, Command, Refusal};

use crate::common::*;

fn refused(refusal: Refusal) -> Applied {
    Applied::Refused(refusal)
}

/// A program with a key for `permissions`, besides Alice.
fn with_key(permissions: Vec<Permission>) -> Replica {
    let mut replica = Replica::with_alice();
    assert_eq!(replica.apply(AddClient(put_program(41)).into()), Applied::Done);
    assert_eq!(replica.apply(Command::AddKey(new_key(42, 41, permissions))), Applied::Done);
    replica
}

fn program() -> Actor {
    Actor::Application { client: client_id(41), key: access_id(42) }
}

#[test]
fn a_key_allows_what_it_was_made_for_until_it_ends() {
    let mut replica = with_key(vec![Permission::EditUsers]);
    assert_eq!(replica.apply(change_by(program(), 1, new_user(7, "eve", vec![]))), Applied::Done);
    let remove = change_by(program(), 2, RemoveClient { client: client_id(41) }.into());
    let missing = refused(Refusal::NotPermitted(Permission::EditClients));
    assert_eq!(replica.apply(remove), missing);
    assert_eq!(replica.apply(EndAccess { access: access_id(42) }.into()), Applied::Done);
    let add = change_by(program(), 3, new_user(8, "kim", vec![]));
    assert_eq!(replica.apply(add), refused(Refusal::AccessUnknown));
    // A key that has an end counts until then.
    let key = new_key(42, 41, vec![Permission::EditUsers]);
    let key = AddKey { digest: [43; 32], for_ms: Some(60_000), ..key };
    assert_eq!(replica.apply(Command::AddKey(key)), Applied::Done);
    assert_eq!(replica.apply(change_by(program(), 4, new_user(8, "kim", vec![]))), Applied::Done);
    replica.now += 60_000;
    let add = change_by(program(), 5, new_user(9, "lee", vec![]));
    assert_eq!(replica.apply(add), refused(Refusal::AccessUnknown));
}

#[test]
fn nobody_makes_a_key_for_what_they_may_not_do() {
    let mut replica = with_key(vec![Permission::EditClients]);
    let greedy = Command::AddKey(new_key(43, 41, vec![Permission::BackUp]));
    let missing = refused(Refusal::NotPermitted(Permission::BackUp));
    assert_eq!(replica.apply(change_by(program(), 1, greedy)), missing);
    let modest = Command::AddKey(new_key(43, 41, vec![Permission::SeeClients]));
    assert_eq!(replica.apply(change_by(program(), 2, modest)), Applied::Done);
    // The keys go with the program.
    assert_eq!(replica.apply(RemoveClient { client: client_id(41) }.into()), Applied::Done);
    assert_eq!(replica.state.accesses().iter().count(), 0);
}

#[test]
fn a_session_needs_a_login_and_ends_with_its_user() {
    let mut replica = with_key(Vec::new());
    let session = |n: u8, attempt| {
        OpenSession {
            id: access_id(n),
            digest: [n; 32],
            user: user_id(1),
            attempt,
            from: "192.0.2.7".into(),
            for_ms: 60_000,
            client: CONSOLE,
            replaces: None,
        }
        .into()
    };
    assert_eq!(replica.apply(session(50, 0)), refused(Refusal::SignInUnknown));
    // She has shown both factors to a gateway, not to the nodes.
    let elsewhere = replica.decide(conclude(1, passcode(1, 3))).attempt;
    assert_eq!(replica.apply(session(50, elsewhere)), refused(Refusal::SignInUnknown));
    let attempt = sign_in(&mut replica);
    assert_eq!(replica.apply(session(50, attempt)), Applied::Done);
    assert_eq!(replica.apply(session(50, attempt)), Applied::Done, "as before");
    // If the first answer was lost, she asks again. Only one session counts.
    assert_eq!(replica.apply(session(49, attempt)), Applied::Done);
    assert_eq!(replica.state.accesses().sessions_of(user_id(1)).count(), 1);
    assert_eq!(replica.apply(session(50, attempt)), Applied::Done);
    let role = Grant { role: "administrator".into(), groups: [].into(), via: None };
    let grant = GrantRoles { user: user_id(1), grants: vec![role] }.into();
    assert_eq!(replica.apply(grant), Applied::Done);
    let alice = || Actor::Session { user: user_id(1), session: access_id(50) };
    assert_eq!(replica.apply(change_by(alice(), 1, new_user(7, "eve", vec![]))), Applied::Done);
    // Somebody else's session is none of hers.
    let other = Actor::Session { user: user_id(7), session: access_id(50) };
    let add = change_by(other, 2, new_user(8, "kim", vec![]));
    assert_eq!(replica.apply(add), refused(Refusal::AccessUnknown));
    assert_eq!(replica.apply(EndSessions { user: user_id(1) }.into()), Applied::Done);
    let add = change_by(alice(), 3, new_user(8, "kim", vec![]));
    assert_eq!(replica.apply(add), refused(Refusal::AccessUnknown));
    assert_eq!(replica.apply(session(52, attempt)), refused(Refusal::SignInUnknown));
    let end = EndAccess { access: access_id(50) }.into();
    assert_eq!(replica.apply(end), refused(Refusal::AccessUnknown), "it has ended");
    // A login lets in once, and not an hour later.
    replica.now += 3_600_000;
    assert_eq!(replica.apply(session(51, attempt)), refused(Refusal::SignInUnknown));
}

/// Alice signs in to the nodes' own pages. Returns the number of the attempt.
fn sign_in(replica: &mut Replica) -> u64 {
    let hash = NewPassword { is_temporary: false, hash: Sealed::new(b"sealed"), nt_hash: None };
    let change = UserChange { password: Some(Some(hash)), ..UserChange::default() };
    assert_eq!(replica.apply(ChangeUser { user: user_id(1), change }.into()), Applied::Done);
    let password = replica.state.user(user_id(1)).and_then(|user| user.password.clone());
    let first = FirstProof::Password { revision: password.expect("a password").revision };
    let Finding::Proven { second, .. } = passcode(1, 4) else { panic!("a passcode") };
    let login = conclude(2, Finding::proven(first, second));
    let decision = replica.decide(LoginClaim { asker: Asker::Client(CONSOLE), ..login });
    assert!(matches!(decision.verdict, Verdict::Accepted(_)), "{decision:?}");
    decision.attempt
}

/// The client `console`, by which administrators sign in, with this first factor.
fn put_console(first_factor: FirstFactor) -> PutClient {
    let fields = ClientFields::Sdk;
    let put = put_client(41, CONSOLE_NAME, "::/0", policy(first_factor, true));
    PutClient { id: CONSOLE, fields, ..put }
}

#[test]
fn only_who_may_change_administrators_decides_how_they_sign_in() {
    let mut replica = Replica::with_alice();
    let grant = |role: &str| {
        let grants = vec![Grant { role: role.into(), groups: [].into(), via: None }];
        GrantRoles { user: user_id(1), grants }.into()
    };
    assert_eq!(replica.apply(grant("administrator")), Applied::Done);
    let alice = || Actor::Administrator { user: user_id(1), through: "".into() };
    let missing = refused(Refusal::NotPermitted(Permission::EditAdministrators));
    let put = || put_console(FirstFactor::local());
    let changes = || {
        [EditClient(put()).into(), RemoveClient { client: CONSOLE }.into(), AddClient(put()).into()]
    };
    for (request, change) in (1..).zip(changes()) {
        assert_eq!(replica.apply(change_by(alice(), request, change)), missing);
    }
    assert_eq!(
        replica.apply(change_by(alice(), 4, AddClient(put_program(41)).into())),
        Applied::Done
    );
    assert_eq!(replica.apply(grant("owner")), Applied::Done);
    for (request, change) in (5..).zip(changes()) {
        assert_eq!(replica.apply(change_by(alice(), request, change)), Applied::Done);
    }
}

#[test]
fn no_program_stands_between_administrators_and_the_nodes() {
    let mut replica = Replica::with_alice();
    // Nobody else could have checked the password.
    let edit = EditClient(put_console(FirstFactor::None)).into();
    assert_eq!(replica.apply(edit), refused(Refusal::ConsoleNeedsBoth));
    // Nor does anything replace the second factor: somebody else may be able to change that.
    let changes: [fn(&mut ClientPolicy); 6] = [
        |policy| policy.second_factor = SecondFactor::None,
        |policy| policy.second_factor_of = [("staff".into(), SecondFactor::None)].into(),
        |policy| policy.trusted_networks = ["192.0.2.0/24".parse().expect("a network")].into(),
        |policy| policy.remembering = Some(RememberRule { for_ms: 60_000, scope: Scope::User }),
        |policy| policy.exemptions.undelivered = true,
        |policy| policy.require_user_match = false,
    ];
    for change in changes {
        let mut put = put_console(FirstFactor::local());
        change(&mut put.policy);
        assert_eq!(replica.apply(EditClient(put).into()), refused(Refusal::ConsoleNeedsBoth));
    }
    let key = AddKey { client: CONSOLE, ..new_key(42, 41, vec![Permission::LogUsersIn]) };
    let no_keys = refused(Refusal::ClientHasNoKeys(CONSOLE_NAME.into()));
    assert_eq!(replica.apply(Command::AddKey(key)), no_keys);
}

#[test]
fn a_restored_cluster_keeps_the_keys_and_ends_the_access_of_people() {
    let mut replica = with_key(vec![Permission::EditUsers]);
    let attempt = sign_in(&mut replica);
    let session = OpenSession {
        id: access_id(50),
        digest: [50; 32],
        user: user_id(1),
        attempt,
        from: "192.0.2.7".into(),
        for_ms: 3_600_000,
        client: CONSOLE,
        replaces: None,
    };
    assert_eq!(replica.apply(Command::OpenSession(session)), Applied::Done);
    let restored = restored_now(replica.state, replica.now);
    let left: Vec<_> = restored.accesses().iter().map(|(id, _)| id).collect();
    assert_eq!(left, [access_id(42)], "she may have signed out since the backup");
    assert_eq!(restored.accesses().sessions_of(user_id(1)).count(), 0);
}
