//! Who can lock a user out by wrong passwords, and what such a lock stops.

use proptest::prelude::*;
use watchword_core::Applied;
use watchword_core::client::FirstFactor;
use watchword_core::command::{
    AddClient, ChangeSettings, DeleteUser, EnableFeature, Finding, FirstProof, LoginClaim, Proof,
    Typed,
};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::login::access::{Origin, Situation};
use watchword_core::login::attempt::{Asker, Reason, Verdict};
use watchword_core::login::lockout::admission::Entrance;
use watchword_core::login::memory::habits::FAMILIAR_ORIGINS_MAX;
use watchword_core::settings::Value;
use watchword_core::time::{DAY_MS, Timestamp};

use crate::common::*;

const HOME: &str = "192.0.2.7";
const ELSEWHERE: &str = "198.51.100.7";
const QUIET_MS: u64 = 15 * 60_000;

/// Alice, who has signed in at a VPN from home.
struct Vpn(Replica);

impl Vpn {
    fn at_level(level: u32) -> Self {
        let mut vpn = Self(Replica::with_alice_at(level));
        let put = put_client(1, "vpn", "10.0.0.0/8", policy(FirstFactor::local(), true));
        assert_eq!(vpn.0.apply(AddClient(put).into()), Applied::Done);
        assert_eq!(vpn.sign_in(HOME), Ok(()));
        vpn
    }

    fn claim(&self, remote: &str, finding: Finding) -> LoginClaim {
        let client_revision = self.0.state.client(client_id(1)).expect("the VPN").revision;
        let (asker, remote) = (Asker::Client(client_id(1)), remote.into());
        LoginClaim { asker, client_revision, remote, ..conclude(self.0.index(), finding) }
    }

    fn sign_in(&mut self, remote: &str) -> Result<(), Reason> {
        self.0.now += 30_000;
        let alice = self.0.state.user(user_id(1)).expect("alice");
        let revision = alice.password.as_ref().expect("a password").revision;
        let second = Proof::Passcode { device: device_id(2), moving_factor: self.0.step() };
        let claim = self.claim(remote, Finding::proven(FirstProof::Password { revision }, second));
        match self.0.verdict(claim) {
            Verdict::Accepted(_) => Ok(()),
            Verdict::Refused(reason) => Err(reason),
        }
    }

    fn admits(&self, remote: &str, entrance: Entrance) -> bool {
        let (origin, now) = (Origin { entrance, ..Origin::signed(remote) }, Timestamp(self.0.now));
        let situation = Situation::at(&self.0.state, client_id(1), Some(user_id(1)), origin, now);
        situation.expect("alice at the VPN").early_denial().is_none()
    }

    /// Sends a wrong password, as a node would. Says whether it was compared.
    fn guess(&mut self, remote: &str, typed: Typed) -> bool {
        let is_compared = self.admits(remote, Entrance::Password);
        if is_compared {
            let claim = self.claim(remote, Finding::Failed(Reason::PasswordWrong));
            self.0.decide(LoginClaim { typed, ..claim });
        }
        is_compared
    }

    fn guesses(&mut self, remote: &str, typed: Typed) -> usize {
        (0..30).take_while(|_| self.guess(remote, typed)).count()
    }
}

#[test]
fn a_stranger_gets_half_of_the_tries_and_the_user_still_signs_in() {
    let mut vpn = Vpn::at_level(FEATURE_LEVEL);
    assert_eq!(vpn.guesses(ELSEWHERE, Typed::Plain), 5);
    assert_eq!(vpn.sign_in(ELSEWHERE), Err(Reason::PasswordLocked));
    assert!(vpn.admits(ELSEWHERE, Entrance::PasskeyAndPassword));
    assert_eq!(vpn.sign_in("192.0.2.99"), Ok(()));
}

#[test]
fn a_full_lock_stops_passwords_but_no_passkey_and_no_session() {
    let mut vpn = Vpn::at_level(FEATURE_LEVEL);
    assert_eq!(vpn.guesses(HOME, Typed::Plain), 10);
    let entrances =
        [Entrance::Password, Entrance::PasskeyAndPassword, Entrance::Session, Entrance::Proven];
    assert_eq!(entrances.map(|it| vpn.admits(HOME, it)), [false, false, true, true]);
}

#[test]
fn the_same_wrong_password_counts_once() {
    let mut vpn = Vpn::at_level(FEATURE_LEVEL);
    for mark in [1, 2, 3].repeat(20) {
        assert!(vpn.guess(ELSEWHERE, Typed::Password([mark; 4])));
    }
    assert_eq!(vpn.guesses(ELSEWHERE, Typed::Plain), 2);
}

#[test]
fn a_phone_with_an_old_password_locks_only_itself() {
    let (mut vpn, phone) = (Vpn::at_level(FEATURE_LEVEL), "00-10-A4-23-19-C0");
    assert_eq!(vpn.sign_in(phone), Ok(()));
    assert_eq!(vpn.guesses(phone, Typed::Response), 5);
    assert_eq!(vpn.sign_in(HOME), Ok(()));
}

#[test]
fn an_upgrade_knows_the_origins_of_earlier_sign_ins() {
    let mut vpn = Vpn::at_level(3);
    assert_eq!(Vpn(vpn.0.clone()).guesses(ELSEWHERE, Typed::Plain), 10, "as released");
    assert_eq!(vpn.0.apply(EnableFeature { level: FEATURE_LEVEL }.into()), Applied::Done);
    assert_eq!(vpn.guesses(ELSEWHERE, Typed::Plain), 5);
    assert_eq!(vpn.sign_in(HOME), Ok(()));
}

#[test]
fn origins_are_bounded_and_go_with_their_user() {
    let mut vpn = Vpn::at_level(FEATURE_LEVEL);
    (0..20).for_each(|network| assert_eq!(vpn.sign_in(&format!("10.0.{network}.1")), Ok(())));
    let origins = |vpn: &Vpn| vpn.0.state.habits(user_id(1)).map(|habits| habits.origins.len());
    assert_eq!(origins(&vpn), Some(FAMILIAR_ORIGINS_MAX));
    assert_eq!(vpn.0.apply(DeleteUser { user: user_id(1) }.into()), Applied::Done);
    assert_eq!(origins(&vpn), None);
}

#[test]
fn an_inactive_user_is_refused_until_an_unlock() {
    let mut vpn = Vpn::at_level(FEATURE_LEVEL);
    let changes = vec![("user.inactive_days".into(), Some(Value::Integer(90)))];
    let set = ChangeSettings { by: "test".into(), if_revision: None, changes };
    assert_eq!(vpn.0.apply(set.into()), Applied::Done);
    for (days, expected) in [(90, Ok(())), (90, Ok(())), (91, Err(Reason::Inactive))] {
        vpn.0.now += days * DAY_MS;
        assert_eq!(vpn.sign_in(HOME), expected);
    }
    assert_eq!(vpn.0.apply(unblock(1)), Applied::Done);
    assert_eq!(vpn.sign_in(HOME), Ok(()));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// A directory forgets its count only after a quiet time, whatever the origins are.
    #[test]
    fn all_origins_together_stay_within_the_limit(
        tries in prop::collection::vec((any::<bool>(), prop_oneof![Just(0), 0..QUIET_MS * 5 / 4]), 80)
    ) {
        let mut vpn = Vpn::at_level(FEATURE_LEVEL);
        let (mut count, mut last) = (0, 0);
        for (is_home, pause_ms) in tries {
            vpn.0.now += pause_ms;
            if vpn.guess(if is_home { HOME } else { ELSEWHERE }, Typed::Plain) {
                count = if vpn.0.now - last >= QUIET_MS { 1 } else { count + 1 };
                last = vpn.0.now;
                prop_assert!(count <= 10);
            }
        }
    }
}
