//! An owner who can sign in remains, whatever the way.

use watchword_core::client::{CONSOLE, ClientPolicy, FirstFactor, SecondFactor, Source};
use watchword_core::command::{
    AddDevice, AddDirectory, AddProvider, AnswerChallenge, AssignDevice, ChallengeReport,
    DeleteUser, DisownLogin, DisputeChange, EditClient, ErasePerson, LoseDevice, NewDevice,
    PutClient, RemoveClient, RemoveProvider, RevokeDevice,
};
use watchword_core::factor::Factor;
use watchword_core::id::{ChallengeId, ProviderId};
use watchword_core::user::device::{Contact, Kind, Passkey};
use watchword_core::{Applied, Command, Refusal};

use crate::access::revocation::{block, depose, edit, grant, root, set};
use crate::change::refuses;
use crate::common::*;
use crate::login::challenge::{open, with_app};

fn console(policy: ClientPolicy) -> Command {
    EditClient(PutClient { id: CONSOLE, name: "console".into(), policy, ..put_program(0) }).into()
}

fn give_bob_a_token() -> Command {
    AddDevice { user: Some(user_id(2)), device: totp_device(20) }.into()
}

/// Alice is an owner with this device. Bob is one, too, but he has no second factor.
fn owners(device: NewDevice) -> Replica {
    let mut replica = Replica::default();
    for command in [
        set("app.url", "https://mfa.example.org"),
        AddProvider(put_provider(3, "texts", smpp())).into(),
        new_user(1, "alice", vec![device]),
        new_user(2, "bob", Vec::new()),
        grant(1, "owner", &[]),
        grant(2, "owner", &[]),
    ] {
        replica.change(&root(), command);
    }
    replica
}

fn passkey() -> NewDevice {
    let (credential, public_key) = ([1; 16].into(), [2; 77].into());
    let passkey =
        Passkey { credential, public_key, counter: 0, transports: [].into(), traits: None };
    NewDevice { kind: Kind::Passkey(Box::new(passkey)), ..totp_device(1) }
}

#[test]
fn no_change_leaves_the_cluster_without_an_owner_who_can_sign_in() {
    let (user, device, token) = (user_id(1), device_id(1), || numbered(1, "23087"));
    let second_factor = SecondFactor::Only([Factor::Totp].into());
    let only_totp = ClientPolicy { second_factor, ..policy(FirstFactor::local(), true) };
    for (method, change) in [
        (token(), depose(1)),
        (token(), block(1)),
        (token(), edit(1, |it| it.enabled = Some(false))),
        (token(), edit(1, |it| it.password = Some(None))),
        (token(), DeleteUser { user }.into()),
        (token(), ErasePerson { user }.into()),
        (token(), RevokeDevice { device }.into()),
        (token(), LoseDevice { device }.into()),
        (token(), AssignDevice { device, user: None }.into()),
        (token(), console(only_totp)),
        (phone_device(1, Contact::Text), RemoveProvider { provider: ProviderId([3; 16]) }.into()),
        (passkey(), set("app.url", "https://login.example.org")),
    ] {
        let mut replica = owners(method);
        let signed = replica.signed(&root(), change.clone());
        refuses(&mut replica, signed, Refusal::OwnersShutOut);
        replica.change(&root(), give_bob_a_token());
        replica.change(&root(), change);
    }
    owners(passkey()).change(&root(), set("app.url", "https://mfa.example.org:8443"));
}

#[test]
fn the_console_keeps_the_directory_that_has_the_owners_password() {
    let mut replica = owners(hotp_device(1));
    let corp = FirstFactor::Sources([Source::Directory(directory_id(4))].into());
    replica.change(&root(), AddDirectory(put_directory(4, "corp")));
    replica.change(&root(), console(policy(corp, true)));
    replica.change(&root(), edit(1, |it| it.password = Some(None)));
    let local = console(policy(FirstFactor::local(), true));
    for change in [local, RemoveClient { client: CONSOLE }.into()] {
        let signed = replica.signed(&root(), change);
        refuses(&mut replica, signed, Refusal::OwnersShutOut);
    }
}

#[test]
fn the_last_owner_is_not_blocked_by_her_own_report() {
    let in_the_portal = |replica: &mut Replica| {
        let alice = replica.sign_in(CONSOLE, 50);
        let (user, session, reason) = (user_id(1), access_id(50), "login 0".into());
        replica.change(&alice, DisownLogin { user, session, reason });
    };
    let in_the_app = |replica: &mut Replica| {
        assert!(matches!(replica.apply(open(3, 3).into()), Applied::Opened(_)));
        let (challenge, answer) = (ChallengeId([3; 16]), ChallengeReport::Fraud(device_id(9)));
        replica.apply(AnswerChallenge { challenge, answer, sms: None }.into());
    };
    let by_a_link = |replica: &mut Replica| {
        let alice = replica.sign_in(CONSOLE, 50);
        replica.change(&alice, RevokeDevice { device: device_id(2) });
        let notice = replica.index();
        assert_eq!(replica.apply(DisputeChange { notice }.into()), Applied::Done);
    };
    let reports: [fn(&mut Replica); 3] = [in_the_portal, in_the_app, by_a_link];
    let others = [new_user(2, "bob", Vec::new()), grant(2, "owner", &[]), give_bob_a_token()];
    for (way, report) in reports.into_iter().enumerate() {
        // She is alone, or Bob cannot sign in, or he can.
        for (steps, is_spared) in [(0, true), (2, true), (3, false)] {
            let mut replica = with_app();
            replica.change(&root(), grant(1, "owner", &[]));
            replica.change(&root(), set("fraud.block_days", "7"));
            others[..steps].iter().for_each(|step| replica.change(&root(), step.clone()));
            report(&mut replica);
            assert_eq!(replica.state.is_admitted(user_id(1)), is_spared, "{way}, {steps}");
        }
    }
}

#[test]
fn apply_refuses_denied_networks_that_shut_owners_out_only_from_level_five() {
    let denied_networks = ["0.0.0.0/0", "::/0"].map(|it| it.parse().expect("a network")).into();
    let deny_all = console(ClientPolicy { denied_networks, ..policy(FirstFactor::local(), true) });
    let with_owner = |level| {
        let mut replica = Replica::at_level(level);
        replica.change(&root(), new_user(1, "alice", vec![hotp_device(1)]));
        replica.change(&root(), grant(1, "owner", &[]));
        replica
    };
    let mut released = with_owner(4);
    released.change(&root(), deny_all.clone());
    assert!(released.state.owners_who_can_sign_in(&released.state).is_empty(), "a node sees it");

    let mut newest = with_owner(5);
    let signed = newest.signed(&root(), deny_all);
    refuses(&mut newest, signed, Refusal::OwnersShutOut);
}
