//! No order of changes gives a token key a second life.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use watchword_core::command::{
    AddDevice, AdvanceDevice, DeleteUser, ImportDevice, NewDevice, RestoreUser, RevokeDevice,
};
use watchword_core::factor::Algorithm;
use watchword_core::fingerprint::SecretFingerprint;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::user::device::{Kind, Oath};
use watchword_core::user::import::{Fingerprint, ImportMark, UsedUp};
use watchword_core::{Applied, Command, Refusal, State};

use crate::common::*;

const KEY: SecretFingerprint = SecretFingerprint([7; 16]);

#[derive(Clone, Copy, Debug)]
enum Step {
    Add(u8),
    Revive(u8),
    Use,
    Revoke,
    Delete(u8),
    Restore(u8),
    Restart,
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = (0..7, 1..=3_u8).prop_map(|(kind, user)| match kind {
        0 => Step::Add(user),
        1 => Step::Revive(user),
        2 => Step::Use,
        3 => Step::Revoke,
        4 => Step::Delete(user),
        5 => Step::Restore(user),
        _ => Step::Restart,
    });
    prop::collection::vec(step, 1..40)
}

fn token(n: u8, counter: u64) -> NewDevice {
    let key = sealed_under(1).with_fingerprint(Some(KEY));
    NewDevice { kind: Kind::hotp(key, Algorithm::Sha1, 6, counter), ..hotp_device(n) }
}

fn mark(n: u8) -> ImportMark {
    ImportMark { was_in_use: false, ..ImportMark::in_use(Fingerprint([n; 32])) }
}

fn revival(user: u8, device: NewDevice) -> Command {
    let mark = mark(device.id.0[0]);
    ImportDevice { user: Some(user_id(user)), device, mark, pin: None, revives: true }.into()
}

fn company(level: u32) -> Replica {
    let mut replica = Replica::at_level(level);
    for n in 1..=3 {
        assert_eq!(replica.apply(new_user(n, &format!("user{n}"), Vec::new())), Applied::Done);
    }
    replica
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn one_token_has_a_key_its_counter_never_falls_and_only_a_revival_ends_a_revocation(steps in steps()) {
        let mut replica = company(FEATURE_LEVEL);
        let mut used = 0;
        let mut is_revoked = false;
        let mut went_with_user = false;
        for (n, step) in (1..).zip(steps) {
            let live = replica.state.devices().next().map(|(id, _)| id);
            let command: Command = match (step, live) {
                (Step::Add(user), _) => AddDevice { user: Some(user_id(user)), device: token(n, 0) }.into(),
                (Step::Revive(user), _) => revival(user, token(n, 0)),
                (Step::Use, Some(device)) => {
                    used += 1;
                    let used = UsedUp { counter: used, second: 0 };
                    AdvanceDevice { device, mark: mark(n), used, drift: None, codes: [].into() }.into()
                }
                (Step::Revoke, Some(device)) => RevokeDevice { device }.into(),
                (Step::Delete(user), _) => DeleteUser { user: user_id(user) }.into(),
                (Step::Restore(user), _) => RestoreUser { user: user_id(user), name: None }.into(),
                (Step::Use | Step::Revoke | Step::Restart, _) => {
                    replica.state = State::decode(&replica.state.encode().unwrap()).unwrap();
                    continue;
                }
            };
            let is_done = replica.apply(command) == Applied::Done;
            match step {
                Step::Revoke if is_done => is_revoked = true,
                Step::Revive(_) if is_done => is_revoked = false,
                Step::Add(user) if !is_done => {
                    let is_there = replica.state.user(user_id(user)).is_some();
                    prop_assert!(is_revoked || went_with_user || live.is_some() || !is_there);
                }
                Step::Add(_) => prop_assert!(!went_with_user),
                _ => {}
            }
            let has_token = replica.state.device_count() > 0;
            let is_deleted_now = matches!(step, Step::Delete(_)) && live.is_some() && used > 0;
            went_with_user = !has_token && (went_with_user || is_deleted_now);
            prop_assert!(replica.state.device_count() <= usize::from(!is_revoked));
            for (_, device) in replica.state.devices() {
                prop_assert_eq!(device.oath().unwrap().used_up().counter, used);
            }
        }
    }
}

#[test]
fn a_counter_that_is_a_time_step_stays_used_up_in_a_totp_token() {
    let mut replica = company(FEATURE_LEVEL);
    let step = replica.step();
    replica.apply(revival(1, token(1, step + 1)));
    replica.apply(RevokeDevice { device: device_id(1) }.into());
    let key = sealed_under(1).with_fingerprint(Some(KEY));
    let totp = NewDevice { kind: Kind::totp(key, Algorithm::Sha1, 8, 30), ..totp_device(2) };
    assert_eq!(replica.apply(revival(2, totp)), Applied::Done);
    let oath = replica.state.device(device_id(2)).unwrap().oath();
    assert!(matches!(oath, Some(Oath::Totp(totp)) if totp.last_step == Some(step)));
}

#[test]
fn a_seal_with_a_fingerprint_needs_the_level_at_which_every_node_opens_it() {
    let add = AddDevice { user: Some(user_id(1)), device: token(1, 0) };
    assert_eq!(company(5).apply(add.into()), Applied::Refused(Refusal::FeatureDisabled(6)));
}
