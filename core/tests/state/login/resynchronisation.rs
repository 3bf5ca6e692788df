//! Resynchronisation between logins: what was accepted once is never accepted again.

use std::collections::BTreeSet;

use crate::common::*;
use proptest::prelude::*;
use proptest::sample::Index;
use watchword_core::Applied;
use watchword_core::command::ResyncDevice;
use watchword_core::login::attempt::Verdict;
use watchword_core::user::device::Oath;

/// Counters or time steps of alice's two tokens, each with the token's number.
type Accepted = BTreeSet<(u8, u64)>;

/// The passcode that somebody types.
#[derive(Clone, Debug)]
enum Shown {
    /// A passcode that is this far behind or ahead of the one that the token should show.
    Near(i64),
    /// A passcode that was accepted before.
    Again(Index),
}

/// A step of the test.
#[derive(Clone, Debug)]
enum Step {
    LogIn(u8, Shown),
    /// Resynchronises a token with this passcode and the next one.
    Resynchronise(u8, Shown),
    /// This many milliseconds pass. A new leader's clock may be behind the old one's.
    Wait(i64),
}

fn step() -> impl Strategy<Value = Step> {
    let shown = || {
        prop_oneof![
            4 => (-3..4i64).prop_map(Shown::Near),
            1 => (-150..150i64).prop_map(Shown::Near),
            2 => any::<Index>().prop_map(Shown::Again),
        ]
    };
    prop_oneof![
        4 => (1..=2u8, shown()).prop_map(|(token, shown)| Step::LogIn(token, shown)),
        2 => (1..=2u8, shown()).prop_map(|(token, shown)| Step::Resynchronise(token, shown)),
        3 => (-60_000..120_000i64).prop_map(Step::Wait),
        1 => (0..3_600_000i64).prop_map(Step::Wait),
    ]
}

/// Returns the counter or time step of the passcode.
fn moving_factor(replica: &Replica, token: u8, shown: &Shown, accepted: &Accepted) -> u64 {
    let device = replica.state.device(device_id(token)).expect("alice's");
    let expected = match device.oath().expect("a token") {
        Oath::Hotp(hotp) => hotp.next_counter,
        Oath::Totp(totp) => replica.step().saturating_add_signed(totp.drift.into()),
    };
    let earlier: Vec<u64> =
        accepted.iter().filter(|(of, _)| *of == token).map(|(_, factor)| *factor).collect();
    match shown {
        Shown::Near(ahead) => expected.saturating_add_signed(*ahead),
        Shown::Again(_) if earlier.is_empty() => expected,
        Shown::Again(which) => *which.get(&earlier),
    }
}

proptest! {
    /// The entries contain any passcodes, even those that a node would have refused.
    #[test]
    fn no_resynchronisation_lets_a_passcode_in_again(
        steps in prop::collection::vec(step(), 1..100),
    ) {
        let mut replica = Replica::with_alice();
        let mut accepted = Accepted::new();
        for (request, step) in (1..).zip(&steps) {
            let (token, first, count) = match step {
                Step::Wait(ms) => {
                    replica.now = replica.now.saturating_add_signed(*ms);
                    continue;
                }
                Step::LogIn(token, shown) => {
                    let factor = moving_factor(&replica, *token, shown, &accepted);
                    let verdict = replica.verdict(conclude(request, passcode(*token, factor)));
                    (*token, factor, u64::from(matches!(verdict, Verdict::Accepted(_))))
                }
                Step::Resynchronise(token, shown) => {
                    let first = moving_factor(&replica, *token, shown, &accepted);
                    let resync = ResyncDevice { device: device_id(*token), first }.into();
                    (*token, first, if replica.apply(resync) == Applied::Done { 2 } else { 0 })
                }
            };
            for factor in first..first + count {
                prop_assert!(accepted.insert((token, factor)), "token {token}: {factor} again");
            }
        }
    }
}
