//! What `restore --until` keeps of later changes. `evidence/intruder/rewind.rs` has the generated histories.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use watchword_core::client::{ClientPolicy, FirstFactor, SecondFactor};
use watchword_core::command::{
    AddClient, AddDevice, AddGroup, ChangeNames, DeleteUser, EditClient, ErasePerson, NewDevice,
    NoteExposure, PutClient, Reinstate, Reseal, ResealedSecret, RetireKeys, RevokeDevice,
    ScheduleBackups, StopBackups,
};
use watchword_core::data_key::Secret;
use watchword_core::exposure::ExposedSecret;
use watchword_core::factor::{Algorithm, Factor};
use watchword_core::fingerprint::SecretFingerprint;
use watchword_core::group::is_weaker;
use watchword_core::id::GroupId;
use watchword_core::login::attempt::Verdict;
use watchword_core::rewind::{UserLoss, Withheld};
use watchword_core::sealed::Sealed;
use watchword_core::user::device::Kind;
use watchword_core::user::name_index::FullName;
use watchword_core::{Applied, State};

use crate::access::revocation::{edit, root};
use crate::common::*;

impl Replica {
    /// Makes `changes`, and goes back to the time before them.
    pub(crate) fn rewind_after(&mut self, changes: impl FnOnce(&mut Self)) {
        let earlier = self.state.clone();
        changes(self);
        self.state = self.state.clone().rewound(earlier);
    }

    /// Gives back all that can return.
    pub(crate) fn reinstate_all(&mut self) {
        let items = self.state.withheld().filter(|(_, item)| item.can_return());
        for item in items.map(|(id, _)| id).collect::<Vec<_>>() {
            self.change(&root(), Reinstate { item });
        }
    }

    /// Replaces the data key by key `n`.
    fn rotate(&mut self, n: u8) {
        let generation = self.state.data_keys().generation + 1;
        let holders: Vec<_> = self.state.nodes().full().map(|(id, _)| id).collect();
        let watchword_core::Command::UseKey(mut use_key) = use_key(n, generation, &holders) else {
            panic!("a rotation")
        };
        use_key.fingerprint_key = Some(sealed_under(n));
        assert_eq!(self.apply(use_key.into()), Applied::Done);
        self.finish_rotation(n);
    }

    fn finish_rotation(&mut self, n: u8) {
        let resealed = |(secret, old): (Secret, &Sealed)| {
            let new = Sealed::new(&[sealed_under(n).as_bytes(), old.as_bytes()].concat());
            ResealedSecret { secret, old: old.clone(), new }
        };
        let items = self.state.secrets().map(resealed).collect();
        assert_eq!(self.apply(Reseal { items }.into()), Applied::Done);
        let generation = self.state.data_keys().generation;
        assert_eq!(self.apply(RetireKeys { generation }.into()), Applied::Done);
    }
}

fn withheld(state: &State) -> Vec<Withheld> {
    state.withheld().map(|(_, item)| item.clone()).collect()
}

fn alice_lost(loss: UserLoss) -> Withheld {
    Withheld::User(user_id(1), loss)
}

/// An HOTP token. All of these have the same key.
fn token(n: u8) -> NewDevice {
    let key = sealed_under(1).with_fingerprint(Some(SecretFingerprint([7; 16])));
    NewDevice { kind: Kind::hotp(key, Algorithm::Sha1, 6, 0), ..hotp_device(n) }
}

fn vpn(secret: u8) -> PutClient {
    let mut put = put_client(1, "vpn", "10.0.0.0/8", policy(FirstFactor::local(), true));
    let seal = Sealed::new(&[secret]).with_fingerprint(Some(SecretFingerprint([secret; 16])));
    radius_fields(&mut put).secret = seal;
    put
}

fn accepts(replica: &mut Replica, device: u8, counter: u64) -> bool {
    let claim = conclude(replica.index(), passcode(device, counter));
    matches!(replica.apply(claim.into()), Applied::Concluded(it) if matches!(it.verdict, Verdict::Accepted(_)))
}

#[test]
fn revoked_token_of_deleted_user_returns_without_its_used_passcodes() {
    let mut replica = Replica::default();
    replica.change(&root(), new_user(1, "alice", vec![token(1)]));
    replica.rewind_after(|replica| {
        assert!(accepts(replica, 1, 0) && accepts(replica, 1, 1));
        replica.change(&root(), RevokeDevice { device: device_id(1) });
        replica.change(&root(), DeleteUser { user: user_id(1) });
    });
    let losses = [UserLoss::Deleted(None), UserLoss::Method(device_id(1))].map(alice_lost);
    assert_eq!(withheld(&replica.state), losses);
    assert_eq!((replica.state.user_count(), replica.state.device_count()), (0, 0));

    replica.reinstate_all();
    assert!(!accepts(&mut replica, 1, 1));
    assert!(accepts(&mut replica, 1, 2));
    assert_eq!(withheld(&replica.state), []);
}

#[test]
fn token_that_was_added_later_is_gone_and_continues_if_it_is_added_again() {
    let mut replica = Replica::default();
    replica.change(&root(), new_user(1, "alice", Vec::new()));
    replica.rewind_after(|replica| {
        replica.change(&root(), AddDevice { user: Some(user_id(1)), device: token(1) });
        assert!(accepts(replica, 1, 0));
    });
    let alice = replica.state.user(user_id(1)).expect("alice");
    assert!(alice.devices.is_empty() && alice.has_enrolled);
    replica.change(&root(), AddDevice { user: Some(user_id(1)), device: token(2) });
    assert!(!accepts(&mut replica, 2, 0));
    assert!(accepts(&mut replica, 2, 1));
}

#[test]
fn erasure_during_the_review_removes_what_is_withheld() {
    let mut replica = Replica::with_alice();
    replica.rewind_after(|it| it.change(&root(), RevokeDevice { device: device_id(2) }));
    assert!(replica.state.stored_device(device_id(2)).is_some());
    replica.change(&root(), ErasePerson { user: user_id(1) });
    assert_eq!(withheld(&replica.state), []);
    assert_eq!(replica.state.secrets().count(), 0);
}

#[test]
fn later_pin_works_in_neither_version_and_the_token_alone_is_not_enough() {
    let set_pin =
        |it: &mut Replica| it.change(&root(), edit(1, |it| it.pin = Some(Some(new_pin()))));
    for had_pin in [true, false] {
        let mut replica = Replica::with_alice();
        if had_pin {
            set_pin(&mut replica);
        }
        replica.rewind_after(set_pin);
        replica.reinstate_all();
        assert_eq!(withheld(&replica.state), [alice_lost(UserLoss::Pin)]);
        assert!(replica.state.user(user_id(1)).expect("alice").pin.is_none());
        assert!(!accepts(&mut replica, 1, 0));
    }
}

#[test]
fn password_is_required_if_either_version_requires_it() {
    let with = |first_factor: &FirstFactor| {
        put_client(1, "vpn", "10.0.0.0/8", policy(first_factor.clone(), true))
    };
    let user_source = FirstFactor::UserSource(State::default().user_sources());
    let all = [FirstFactor::None, FirstFactor::local(), user_source];
    for earlier in &all {
        for last in all.iter().filter(|last| *last != earlier) {
            let mut replica = Replica::default();
            replica.change(&root(), AddClient(with(earlier)));
            replica.rewind_after(|it| it.change(&root(), EditClient(with(last))));
            let first_factor = |it: &Replica| {
                it.state.client(client_id(1)).expect("the application").policy.first_factor.clone()
            };
            assert_ne!(first_factor(&replica), FirstFactor::None, "{earlier:?}, {last:?}");
            replica.reinstate_all();
            assert_eq!(first_factor(&replica), *earlier);
        }
    }
}

#[test]
fn removed_alias_stays_removed_until_it_is_reinstated() {
    let mut replica = Replica::with_alice();
    let alias = FullName::canonical("root").expect("a name");
    let names = |add, remove| ChangeNames { user: user_id(1), add, remove };
    let aliases = |it: &Replica| it.state.user(user_id(1)).expect("alice").aliases().count();
    replica.change(&root(), names(vec![alias.clone()], vec![]));
    replica.rewind_after(|it| it.change(&root(), names(vec![], vec![alias.clone()])));
    assert_eq!(withheld(&replica.state), [alice_lost(UserLoss::Alias(alias))]);
    assert_eq!(aliases(&replica), 0);
    replica.reinstate_all();
    assert_eq!(aliases(&replica), 1);
}

#[test]
fn application_with_replaced_secret_is_withheld_and_follows_a_new_data_key() {
    let mut replica = Replica::default();
    replica.change(&root(), AddClient(vpn(1)));
    replica.rewind_after(|it| it.change(&root(), EditClient(vpn(2))));
    assert_eq!(replica.state.clients().count(), 0);
    assert_eq!(withheld(&replica.state), [Withheld::Application(client_id(1))]);

    replica.rotate(2);
    replica.reinstate_all();
    let secret = replica.state.secret(Secret::ClientSecret(client_id(1))).expect("a secret");
    assert!(replica.state.client(client_id(1)).is_some());
    assert!(replica.state.data_keys().is_current(secret));
}

#[test]
fn later_rotation_replaces_no_secret_and_is_unfinished_again() {
    let mut replica = Replica::with_alice();
    replica.change(&root(), AddClient(vpn(1)));
    replica.rotate(1);
    replica.rewind_after(|it| it.rotate(2));
    assert_eq!(withheld(&replica.state), []);
    let keys = *replica.state.data_keys();
    assert_eq!((keys.current, keys.is_settled), (sealed_under(2).key(), false));
    replica.finish_rotation(2);
}

#[test]
fn recovery_key_that_was_replaced_later_counts_in_neither_version() {
    let schedule = |n| ScheduleBackups {
        every_hours: 6,
        keep: 4,
        passphrase: Some(sealed_under(n)),
        is_generated: false,
    };
    let mut replica = Replica::default();
    replica.change(&root(), schedule(1));
    replica.rewind_after(|it| it.change(&root(), StopBackups {}));
    assert!(replica.state.backup_schedule().is_some());
    replica.rewind_after(|it| it.change(&root(), schedule(2)));
    assert!(replica.state.awaits_default_backups());
}

#[test]
fn later_group_that_only_requires_more_stays_with_its_members() {
    let mut replica = Replica::with_alice();
    replica.change(&root(), AddClient(vpn(1)));
    let passkey = SecondFactor::Only([Factor::Passkey].into());
    replica.rewind_after(|replica| {
        let group = AddGroup { id: GroupId([1; 16]), name: "at risk".into(), origin: None };
        replica.change(&root(), group);
        let mut put = vpn(1);
        put.policy.second_factor_of = [("at risk".into(), passkey.clone())].into();
        replica.change(&root(), EditClient(put));
        replica.change(&root(), edit(1, |it| it.groups = Some(["at risk".into()].into())));
    });
    let required = |state: &State| {
        let policy = &state.client(client_id(1)).expect("vpn").policy;
        policy.second_factor_for(state.user(user_id(1)).expect("alice")).clone()
    };
    assert_eq!(required(&replica.state), passkey);
    replica.reinstate_all();
    assert_eq!(required(&replica.state), SecondFactor::Any);
}

#[test]
fn exposed_secret_is_listed_across_a_new_data_key_until_it_is_replaced() {
    let mut replica = Replica::with_alice();
    replica.change(&root(), AddClient(vpn(1)));
    replica.change(&root(), AddClient(put_program(41)));
    replica.change(&root(), new_key(42, 41, Vec::new()));
    assert_eq!(replica.state.exposed_secrets(), []);
    assert_eq!(replica.apply(NoteExposure.into()), Applied::Done);
    replica.change(&root(), new_key(43, 41, Vec::new()));
    replica.change(&root(), RevokeDevice { device: device_id(1) });
    replica.change(&root(), EditClient(vpn(2)));
    replica.rotate(2);
    let sealed = [Secret::UserPassword(user_id(1)), Secret::DeviceKey(device_id(2))];
    let [password, token] = sealed.map(ExposedSecret::Sealed);
    let key = ExposedSecret::ApiKey(access_id(42));
    assert_eq!(replica.state.exposed_secrets(), [key, password, token]);
}

const GROUPS: [&str; 3] = ["a", "b", "c"];

fn methods() -> impl Strategy<Value = SecondFactor> {
    let only = |factors: &[Factor]| SecondFactor::Only(factors.into());
    prop::sample::select(vec![
        SecondFactor::None,
        SecondFactor::Any,
        only(&[Factor::Totp]),
        only(&[Factor::App]),
        only(&[Factor::App, Factor::Totp]),
        only(&[Factor::App, Factor::Text]),
    ])
}

fn policies() -> impl Strategy<Value = ClientPolicy> {
    let groups = prop::sample::subsequence(GROUPS.to_vec(), 0..=3).prop_shuffle();
    (methods(), groups, [methods(), methods(), methods()]).prop_map(|(default, groups, own)| {
        let second_factor_of = groups.into_iter().map(Into::into).zip(own).collect();
        ClientPolicy { second_factor: default, second_factor_of, ..vpn(1).policy }
    })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn no_user_gets_weaker_methods_than_either_policy_allows(old in policies(), new in policies()) {
        let mut replica = Replica::default();
        for (n, name) in (1..).zip(GROUPS) {
            replica.change(&root(), AddGroup { id: GroupId([n; 16]), name: name.into(), origin: None });
        }
        for n in 0..8 {
            let groups = (0..3).filter(|bit| n & (1 << bit) != 0).map(|bit| GROUPS[bit].into());
            replica.change(&root(), new_user(n, &format!("user{n}"), Vec::new()));
            replica.change(&root(), edit(n, |it| it.groups = Some(groups.collect())));
        }
        replica.change(&root(), AddClient(PutClient { policy: old.clone(), ..vpn(1) }));
        let edit = EditClient(PutClient { policy: new.clone(), ..vpn(1) });
        replica.rewind_after(|it| it.change(&root(), edit));

        let result = &replica.state.client(client_id(1)).expect("vpn").policy;
        let mut was_narrowed = false;
        for (_, user) in replica.state.users_after(None) {
            let [old, new, result] = [&old, &new, result].map(|it| it.second_factor_for(user));
            prop_assert!(!is_weaker(result, old) && !is_weaker(result, new), "{result:?}");
            was_narrowed |= is_weaker(old, new);
        }
        prop_assert_eq!(*result != old, was_narrowed);
    }
}
