//! Sessions, invitations, bypasses, codes and join tokens end with the rights behind them.

use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::Grant;
use watchword_core::client::{CONSOLE, ClientPolicy, FirstFactor, PORTAL, RememberRule, Scope};
use watchword_core::command::{
    AddClient, AddKey, BeginEnrolment, BlockUser, Change, ChangeSettings, ChangeUser, DeleteUser,
    DisownLogin, EnableFeature, EndAccess, EndSessions, ErasePerson, Finding, FirstProof,
    GrantBypass, GrantRoles, LoginClaim, NewMethod, OpenSession, Proof, PutRole, Recover,
    RemoveClient, ReplaceCodes, UserChange,
};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::id::ClientId;
use watchword_core::login::attempt::Asker;
use watchword_core::settings::Setting;
use watchword_core::{Applied, Command, Refusal, State};

use crate::common::*;
use crate::login::challenge::{activate, invite};

/// The user at the help desk.
const DESK: u8 = 2;

pub(crate) fn root() -> Actor {
    Actor::Local { node: 1, name: "root".into() }
}

fn desk() -> Actor {
    Actor::Administrator { user: user_id(DESK), through: "".into() }
}

fn program() -> Actor {
    Actor::Application { client: client_id(41), key: access_id(42) }
}

impl Replica {
    /// Puts a command into its envelope, as a new request of `actor`.
    pub(crate) fn signed(&self, actor: &Actor, command: impl Into<Command>) -> Command {
        let (request, since) = (request_id(1_000_000 + self.index()), self.index());
        let (actor, command) = (actor.clone(), Box::new(command.into()));
        Change {
            request,
            since,
            actor,
            from: "".into(),
            command,
            origin: Default::default(),
            file: None,
            job: None,
            ticket: None,
        }
        .into()
    }

    /// Makes a change that must succeed.
    #[track_caller]
    pub(crate) fn change(&mut self, actor: &Actor, command: impl Into<Command>) {
        let change = self.signed(actor, command);
        assert_eq!(self.apply(change.clone()), Applied::Done, "{change:?}");
    }

    /// Logs Alice in at `client` with her password and her HOTP token. Returns the attempt.
    pub(crate) fn log_in(&mut self, client: ClientId) -> u64 {
        let password = self.state.user(user_id(1)).and_then(|user| user.password.clone());
        let first = FirstProof::Password { revision: password.expect("a password").revision };
        let moving_factor = self.state.attempts().next();
        let second = Proof::Passcode { device: device_id(1), moving_factor };
        let login = conclude(self.index(), Finding::proven(first, second));
        let client_revision = self.state.client(client).expect("a client").revision;
        self.decide(LoginClaim { asker: Asker::Client(client), client_revision, ..login }).attempt
    }

    /// Opens session `n` of Alice at `client`.
    pub(crate) fn sign_in(&mut self, client: ClientId, n: u8) -> Actor {
        let (id, user, attempt) = (access_id(n), user_id(1), self.log_in(client));
        let (digest, from, for_ms) = ([n; 32], "".into(), 3_600_000);
        let open = OpenSession { id, digest, user, attempt, from, for_ms, client, replaces: None };
        assert_eq!(self.apply(open.into()), Applied::Done);
        Actor::Session { user, session: id }
    }
}

pub(crate) fn grant(user: u8, role: &str, groups: &[&str]) -> Command {
    let groups = groups.iter().map(|group| (*group).into()).collect();
    GrantRoles { user: user_id(user), grants: vec![Grant { role: role.into(), groups, via: None }] }
        .into()
}

pub(crate) fn depose(user: u8) -> Command {
    GrantRoles { user: user_id(user), grants: Vec::new() }.into()
}

pub(crate) fn edit(user: u8, change: impl FnOnce(&mut UserChange)) -> Command {
    let mut edit = ChangeUser { user: user_id(user), change: UserChange::default() };
    change(&mut edit.change);
    edit.into()
}

pub(crate) fn block(user: u8) -> Command {
    let (reason, by) = ("laptop stolen".into(), "test".into());
    BlockUser { user: user_id(user), reason, by, for_ms: None }.into()
}

pub(crate) fn bypass(user: u8) -> Command {
    let (reason, by) = ("phone at home".into(), "test".into());
    GrantBypass { user: user_id(user), reason, by, for_ms: 120_000 }.into()
}

pub(crate) fn set(key: &str, text: &str) -> Command {
    let changes = vec![(key.into(), Some(Setting::parse(key, text).expect("a value")))];
    ChangeSettings { by: "test".into(), if_revision: None, changes }.into()
}

fn role(permission: Permission) -> Command {
    PutRole { name: "desk".into(), permissions: vec![permission] }.into()
}

/// Alice in sales, a help desk for sales, and a program that helps everybody.
fn office() -> Replica {
    let mut replica = Replica::with_alice();
    replica.allow_code_alone();
    for command in [
        edit(1, |it| it.groups = Some(["sales".into()].into())),
        new_user(DESK, "desk", Vec::new()),
        role(Permission::EditUsers),
        grant(DESK, "desk", &["sales"]),
        AddClient(put_program(41)).into(),
        new_key(42, 41, vec![Permission::HelpUsers]).into(),
    ] {
        replica.change(&root(), command);
    }
    replica
}

/// Invites Alice and grants her a bypass. Then takes the state through a snapshot.
fn help(replica: &mut Replica, issuer: &Actor) {
    replica.change(issuer, invite(7));
    replica.change(issuer, bypass(1));
    replica.state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
}

/// Whether Alice has an invitation, and whether she has a bypass.
fn helped(state: &State) -> [bool; 2] {
    let bypass = state.user(user_id(1)).and_then(|user| user.bypass_at(state.time()));
    [state.activations().invites(user_id(1), state.time()), bypass.is_some()]
}

fn has_session(state: &State, n: u8) -> bool {
    state.valid_access(access_id(n), state.time()).is_some()
}

#[test]
fn an_invitation_and_a_bypass_end_with_the_right_to_issue_them() {
    for (issuer, change) in [
        (desk(), grant(1, "owner", &[])),
        (desk(), edit(1, |it| it.groups = Some(["board".into()].into()))),
        (desk(), depose(DESK)),
        (desk(), grant(DESK, "desk", &["lab"])),
        (desk(), role(Permission::SeeUsers)),
        (desk(), block(DESK)),
        (desk(), edit(DESK, |it| it.enabled = Some(false))),
        (desk(), DeleteUser { user: user_id(DESK) }.into()),
        (desk(), ErasePerson { user: user_id(DESK) }.into()),
        (program(), grant(1, "auditor", &[])),
        (program(), EndAccess { access: access_id(42) }.into()),
        (program(), RemoveClient { client: client_id(41) }.into()),
    ] {
        let mut replica = office();
        help(&mut replica, &issuer);
        replica.change(&root(), change.clone());
        assert_eq!(helped(&replica.state), [false; 2], "{change:?}");
        assert_eq!(replica.apply(activate(7, 9)), Applied::Refused(Refusal::ActivationUnknown));
    }
}

#[test]
fn an_invitation_and_a_bypass_stay_while_their_issuer_has_the_right() {
    for (issuer, change) in [
        (root(), grant(1, "owner", &[])),
        (desk(), grant(DESK, "helpdesk", &[])),
        (desk(), EndSessions { user: user_id(DESK) }.into()),
        (desk(), set("bypass.seconds", "60")),
        (program(), depose(DESK)),
    ] {
        let mut replica = office();
        help(&mut replica, &issuer);
        replica.change(&root(), change.clone());
        assert_eq!(helped(&replica.state), [true; 2], "{change:?}");
    }
}

#[test]
fn what_was_issued_before_the_upgrade_ends_with_a_first_role() {
    let mut replica = Replica::with_alice_at(2);
    help(&mut replica, &root());
    replica.change(&root(), EnableFeature { level: FEATURE_LEVEL });
    assert_eq!(helped(&replica.state), [true; 2]);
    replica.change(&root(), grant(1, "owner", &[]));
    assert_eq!(helped(&replica.state), [false; 2]);
}

#[test]
fn nothing_outlasts_the_key_that_has_issued_it() {
    let mut replica = office();
    replica.change(&root(), EndAccess { access: access_id(42) });
    let key = new_key(42, 41, vec![Permission::HelpUsers]);
    replica.change(&root(), AddKey { digest: [43; 32], for_ms: Some(60_000), ..key });
    help(&mut replica, &program());
    replica.now += 60_000;
    assert_eq!(replica.apply(activate(7, 9)), Applied::Refused(Refusal::ActivationUnknown));
    assert_eq!(helped(&replica.state), [false; 2]);
}

#[test]
fn a_join_token_ends_with_the_role_of_its_issuer() {
    let mut replica = office();
    for command in [grant(1, "owner", &[]), grant(DESK, "owner", &[]), create_token(1, 1)] {
        replica.change(&root(), command);
    }
    replica.change(&desk(), create_token(2, 1));
    replica.change(&root(), grant(DESK, "administrator", &[]));
    let left: Vec<_> = replica.state.nodes().tokens().map(|(id, _)| id).collect();
    assert_eq!(left, [token_id(1)]);
}

#[test]
fn a_first_role_ends_the_portal_sessions_and_the_codes_that_others_have_seen() {
    for (issuer, stays) in [(desk(), false), (root(), true)] {
        let mut replica = office();
        replica.change(&issuer, ReplaceCodes { user: user_id(1), device: codes_device(12) });
        replica.sign_in(PORTAL, 50);
        replica.sign_in(CONSOLE, 51);
        replica.change(&root(), grant(1, "owner", &[]));
        let state = &replica.state;
        assert_eq!(state.device(device_id(12)).is_some(), stays);
        assert_eq!([has_session(state, 50), has_session(state, 51)], [false, stays]);
    }
}

#[test]
fn an_own_bypass_ends_when_the_portal_no_longer_offers_it() {
    for (change, stays) in [
        (set("portal.name", "Example"), true),
        (set("portal.open", "0"), false),
        (edit(1, |it| it.groups = Some([].into())), false),
    ] {
        let mut replica = office();
        replica.change(&root(), set("portal.offers:sales", "bypass"));
        let alice = replica.sign_in(PORTAL, 50);
        replica.change(&alice, bypass(1));
        replica.change(&root(), change.clone());
        assert_eq!(helped(&replica.state), [false, stays], "{change:?}");
    }
}

/// Alice has a session, a remembered login, an invitation and a bypass.
fn with_all_ways_in() -> (Replica, Actor) {
    let mut replica = office();
    let remembering = Some(RememberRule { for_ms: 3_600_000, scope: Scope::Client });
    let policy = ClientPolicy { remembering, ..policy(FirstFactor::local(), true) };
    replica.change(&root(), AddClient(put_client(5, "vpn", "192.0.2.0/24", policy)));
    replica.log_in(client_id(5));
    let session = replica.sign_in(CONSOLE, 50);
    help(&mut replica, &root());
    assert_eq!(ways_in(&replica.state), [true; 4]);
    (replica, session)
}

fn ways_in(state: &State) -> [bool; 4] {
    let [invitation, bypass] = helped(state);
    [has_session(state, 50), state.recent_logins().iter().next().is_some(), invitation, bypass]
}

#[test]
fn blocking_or_disabling_ends_every_temporary_way_in_for_good() {
    let enable = |enabled| edit(1, |it| it.enabled = Some(enabled));
    let (replica, alice) = with_all_ways_in();
    let report = DisownLogin { user: user_id(1), session: access_id(50), reason: "login 0".into() };
    for (actor, shut_out, let_in) in [
        (root(), block(1), unblock(1)),
        (root(), enable(false), enable(true)),
        (alice, report.into(), unblock(1)),
    ] {
        let mut replica = replica.clone();
        replica.change(&root(), set("fraud.block_days", "7"));
        replica.change(&actor, shut_out.clone());
        replica.change(&root(), let_in);
        assert_eq!(ways_in(&replica.state), [false; 4], "{shut_out:?}");
    }
}

#[test]
fn a_method_on_trial_ends_when_the_portal_closes() {
    let mut replica = office();
    let alice = replica.sign_in(PORTAL, 50);
    let (user, session, method) = (user_id(1), access_id(50), NewMethod::App([7; 32]));
    replica.change(&alice, BeginEnrolment { user, session, method, replaces: Vec::new() });
    replica.change(&root(), set("portal.open:sales", "0"));
    assert_eq!(replica.apply(activate(7, 9)), Applied::Refused(Refusal::ActivationUnknown));
}

#[test]
fn a_disabled_user_can_be_invited_in_advance() {
    let mut replica = office();
    let enable = |enabled| edit(1, |it| it.enabled = Some(enabled));
    for command in [enable(false), invite(7), enable(false), enable(true), activate(7, 9)] {
        assert_eq!(replica.apply(command), Applied::Done);
    }
}

#[test]
fn nothing_temporary_outlives_a_restore_or_the_loss_of_a_majority() {
    let (mut replica, _) = with_all_ways_in();
    replica.change(&root(), create_token(1, 1));
    let restored = restored_now(replica.state.clone(), replica.now);
    assert_eq!(replica.apply(Recover { node: 1 }.into()), Applied::Done);
    for state in [&restored, &replica.state] {
        assert_eq!((ways_in(state), state.nodes().tokens().count()), ([false; 4], 0));
    }
}
