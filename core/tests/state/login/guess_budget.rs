//! A year of guessing, and a year of honest mistakes, at the default settings.

use watchword_core::client::FirstFactor;
use watchword_core::command::{
    AddClient, Finding, FirstProof, LoginClaim, NewDevice, Proof, ResetGuesses, ResyncDevice, Typed,
};
use watchword_core::factor::Passcode;
use watchword_core::login::attempt::{Asker, Reason, Verdict};
use watchword_core::login::lockout::denied_input::DENIED_INPUTS_MAX;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::device::Oath;
use watchword_core::{Applied, Entry};

use crate::common::*;

const MINUTE_MS: u64 = 60_000;
/// What a year can refund at the default settings.
const REFUNDS_MAX: u32 = 46;
const HOME: &str = "192.0.2.7";

/// Alice at a VPN. She signs in with her first token.
struct Year {
    replica: Replica,
    client_revision: u64,
    requests: u64,
}

impl Year {
    fn new(tokens: Vec<NewDevice>) -> Self {
        let mut replica = Replica::default();
        assert_eq!(replica.apply(new_user(1, "alice", tokens)), Applied::Done);
        let vpn = put_client(1, "vpn", "10.0.0.0/8", policy(FirstFactor::None, true));
        assert_eq!(replica.apply(AddClient(vpn).into()), Applied::Done);
        Self { client_revision: replica.index(), replica, requests: 0 }
    }

    fn claim(&mut self, finding: Finding, typed: Typed) -> LoginClaim {
        self.requests += 1;
        LoginClaim {
            asker: Asker::Client(client_id(1)),
            client_revision: self.client_revision,
            remote: HOME.into(),
            typed,
            ..conclude(self.requests, finding)
        }
    }

    /// The token's next passcode, or its next two.
    fn right(&mut self, typed: Typed) -> LoginClaim {
        let next = match self.replica.state.device(device_id(1)).and_then(|it| it.oath()) {
            Some(Oath::Hotp(token)) => token.next_counter,
            Some(Oath::Totp(token)) => {
                self.replica.step().saturating_add_signed(token.drift.into())
            }
            None => panic!("Alice has a token"),
        };
        let moving_factor = next + u64::from(typed == Typed::TwoPasscodes);
        let second = Proof::Passcode { device: device_id(1), moving_factor };
        self.claim(Finding::proven(FirstProof::Signed, second), typed)
    }

    fn wrong(&mut self, typed: Typed) {
        let claim = self.claim(Finding::Failed(Reason::PasscodeWrong), typed);
        self.replica.decide(claim);
    }

    /// Gives her first token a clock that is so many steps behind.
    fn with_drift(mut self, behind: u64) -> Self {
        if behind > 0 {
            let first = self.replica.step() - behind - 1;
            let resync = ResyncDevice { device: device_id(1), first };
            assert_eq!(self.replica.apply(resync.into()), Applied::Done);
            self.replica.now += MINUTE_MS;
        }
        self
    }

    fn spent(&self) -> u32 {
        self.replica.state.guesses(user_id(1)).map_or(0, |guesses| guesses.spent)
    }

    fn is_alarmed(&self) -> bool {
        let guesses = self.replica.state.guesses(user_id(1));
        guesses.is_some_and(|guesses| guesses.are_suspicious(Timestamp(self.replica.now)))
    }

    /// Whether a single passcode would get in now, if it were right.
    fn takes_a_guess(&mut self) -> bool {
        let entry =
            Entry { time: Timestamp(self.replica.now), command: self.right(Typed::Plain).into() };
        let applied = self.replica.state.clone().apply(u64::MAX, &entry);
        matches!(applied, Applied::Concluded(it) if matches!(it.verdict, Verdict::Accepted(_)))
    }

    /// Alice signs in, with two passcodes if one is refused for the budget. Says whether she needed them.
    #[track_caller]
    fn sign_in(&mut self) -> bool {
        let one = self.right(Typed::Plain);
        let mut verdict = self.replica.verdict(one);
        let needs_two = verdict == Verdict::Refused(Reason::GuessBudgetSpent);
        if needs_two {
            let two = self.right(Typed::TwoPasscodes);
            verdict = self.replica.verdict(two);
        }
        assert!(matches!(verdict, Verdict::Accepted(_)), "{verdict:?}");
        needs_two
    }
}

/// How a guesser spends a day. He sends Alice's own address.
#[derive(Clone, Copy, Debug)]
enum Strategy {
    /// Nine guesses every quarter of an hour, so that nothing locks.
    Patient,
    /// So many, a second before Alice's sign-in clears the failures.
    BeforeSignIn(usize),
    /// He locks her, so that the help desk unlocks her.
    Unlocks,
    /// One guess a second before Alice's sign-in, every so many days, so that it passes for her mistake.
    AsMistake(u64),
}

/// The guesses in a year that would have got in if they had been right.
fn guesses_with_a_chance(mut year: Year, strategy: Strategy) -> u32 {
    let start = year.replica.now;
    let mut guesses = 0;
    let (rounds, size) = match strategy {
        Strategy::Patient => (90, 9),
        Strategy::BeforeSignIn(size) => (1, size),
        Strategy::Unlocks => (1, 10),
        Strategy::AsMistake(_) => (1, 1),
    };
    let days = if let Strategy::AsMistake(days) = strategy { days } else { 1 };
    for day in (0..365).filter(|day| day % days == 0) {
        'day: for round in 0..rounds {
            year.replica.now = start + day * DAY_MS + round * 15 * MINUTE_MS;
            for _ in 0..size {
                if !year.takes_a_guess() {
                    break 'day;
                }
                guesses += 1;
                year.wrong(Typed::Plain);
            }
        }
        if let Strategy::Unlocks = strategy {
            assert_eq!(year.replica.apply(unblock(1)), Applied::Done);
        }
        year.replica.now += 1_000;
        year.sign_in();
    }
    guesses
}

/// The guesses that a node compares although they come as part of a wrong password.
fn blind_guesses(mut year: Year) -> u32 {
    let mut guesses = 0;
    while year.replica.state.compares_blindly(user_id(1)) {
        year.wrong(Typed::BlindGuess);
        year.replica.now += 15 * MINUTE_MS;
        guesses += 1;
    }
    assert!(!year.sign_in(), "a stranger can make these, so they take no passcode away");
    guesses
}

#[test]
#[expect(clippy::disallowed_types, reason = "chances are no part of the state")]
fn a_guesser_with_the_password_has_less_than_a_tenth_of_a_percent_in_a_year() {
    let passcode = Passcode::parse("123456").expect("a passcode");
    let typos = passcode.neighbours().count() as f64;
    assert_eq!(typos, 59.0);
    let strategies = [
        Strategy::Patient,
        Strategy::BeforeSignIn(1),
        Strategy::BeforeSignIn(9),
        Strategy::Unlocks,
        Strategy::AsMistake(5),
    ];
    // Each user with the drift of the first token, and the number of passcodes that are valid at a time.
    for (name, tokens, behind, valid) in [
        ("TOTP", vec![totp_device(1)], 0, 3.0),
        ("TOTP one step behind", vec![totp_device(1)], 1, 4.0),
        ("TOTP far behind", vec![totp_device(1)], 40, 6.0),
        ("HOTP", vec![hotp_device(1)], 0, 10.0),
        ("two TOTP and HOTP", vec![totp_device(1), totp_device(2), hotp_device(3)], 0, 16.0),
    ] {
        let year = || Year::new(tokens.clone()).with_drift(behind);
        let count = tokens.len() as f64;
        // Guesses that look like typing errors or stale passcodes are free.
        let free = (valid * typos + 500.0 * count) / 1e6;
        // Nodes that compare copies of a guess at once may be in neighbouring time steps.
        let each = (valid + count) / 1e6 / (1.0 - free);
        // Only the lockout limits guesses of two passcodes.
        let of_two = 10.0 * 96.0 * 365.0 * each / 1e6;
        let blind = blind_guesses(year());
        let as_password = f64::from(blind) * valid / 1e6;
        let all = strategies.map(|strategy| guesses_with_a_chance(year(), strategy));
        // No strategy gets more than the whole budget after a year of refunds.
        let state = year().replica.state;
        let cost = state.passcode_cost(state.user(user_id(1)).expect("alice"));
        let most = (100 + REFUNDS_MAX).div_ceil(cost);
        assert!(all.iter().all(|guesses| *guesses <= most), "{name}: {all:?}");
        let percent = 100.0 * (f64::from(most) * each + as_password + of_two);
        println!("{name}: {all:?} guesses, at most {most} and {blind} blind ones: {percent:.3} %");
        assert!(all[0] >= 20 && percent <= 0.1, "{name}: {percent} %");
    }
}

#[test]
fn refunds_add_up_to_less_than_half_a_budget_in_a_year() {
    let mut year = Year::new(vec![totp_device(1)]);
    let mut mistake = |days| {
        year.replica.now += days * DAY_MS;
        let before = year.spent();
        year.wrong(Typed::Plain);
        year.sign_in();
        u32::from(year.spent() == before && year.replica.state.guesses_left(user_id(1)) > 0)
    };
    assert_eq!((0..50).map(|_| mistake(15)).sum::<u32>(), 0);
    let refunds: u32 = (0..365 / 8).map(|_| mistake(8)).sum();
    assert!((30..=REFUNDS_MAX).contains(&refunds), "{refunds}");
}

#[test]
fn thirty_years_of_corrected_mistakes_raise_no_alarm_and_leave_half_the_budget() {
    for token in [totp_device(1), hotp_device(1)] {
        let mut year = Year::new(vec![token]);
        for month in 0..360 {
            year.replica.now += 31 * DAY_MS;
            year.wrong(Typed::Plain);
            assert!(!year.is_alarmed(), "month {month}");
            year.replica.now += MINUTE_MS;
            assert!(!year.sign_in());
        }
        assert_eq!(year.spent(), 50);
    }
}

#[test]
fn patient_guesser_is_noticed() {
    let guesses_until_alarm = |days, is_before_sign_in| {
        let mut year = Year::new(vec![totp_device(1)]);
        (1..100).find(|_| {
            year.replica.now += days * DAY_MS;
            year.wrong(Typed::Plain);
            if is_before_sign_in {
                year.sign_in();
            }
            year.is_alarmed()
        })
    };
    assert_eq!([1, 7, 30].map(|days| guesses_until_alarm(days, false)), [5, 5, 6].map(Some));
    assert_eq!(guesses_until_alarm(1, true), Some(32));
}

#[test]
fn repeat_is_free_only_if_it_had_no_new_chance() {
    let mut year = Year::new(vec![totp_device(1)]);
    let mark = [7; 4];
    year.wrong(Typed::Guess(mark));
    year.replica.now += 5_000;
    year.wrong(Typed::Guess(mark));
    assert_eq!(year.spent(), 1, "another node has compared a copy meanwhile");
    year.replica.now += MINUTE_MS;
    year.wrong(Typed::Repeat(mark));
    assert_eq!(year.spent(), 1);
    year.wrong(Typed::Guess(mark));
    assert_eq!(year.spent(), 2, "a node that is behind has compared it with other steps");
}

#[test]
fn denied_inputs_are_bounded_and_only_those_in_use_stay() {
    let mut year = Year::new(vec![totp_device(1)]);
    let saved = [0xff; 4];
    let marks = |year: &Year| -> Vec<_> {
        let all = year.replica.state.denied_inputs(user_id(1));
        all.into_iter().flat_map(|all| all.iter().map(|input| input.mark)).collect()
    };
    year.wrong(Typed::Guess(saved));
    for day in 0..100 {
        year.replica.now += DAY_MS;
        year.wrong(Typed::Mistake([day; 4]));
        assert!(marks(&year).contains(&saved));
        year.wrong(Typed::Repeat(saved));
    }
    assert_eq!((marks(&year).len(), year.spent()), (DENIED_INPUTS_MAX, 1));
    year.replica.now += 90 * DAY_MS;
    year.sign_in();
    assert_eq!(year.replica.state.denied_inputs(user_id(1)), None);
}

#[test]
fn a_user_who_gets_one_code_in_five_wrong_is_never_locked_out() {
    // Four sign-ins a day, and one wrong code before the first.
    let days_with_two = |mistake| {
        let mut year = Year::new(vec![totp_device(1)]);
        let days = (0..365).filter(|day| {
            year.replica.now = START + day * DAY_MS;
            year.wrong(mistake);
            (0..4).fold(false, |_, _| {
                year.replica.now += 120 * MINUTE_MS;
                year.sign_in()
            })
        });
        days.count()
    };
    let (typos, random) = (days_with_two(Typed::NoGuess), days_with_two(Typed::Plain));
    println!(
        "days that need two passcodes: {typos} after typing errors, {random} after random codes"
    );
    assert_eq!((typos, random), (0, 266));
}

#[test]
fn two_passcodes_must_both_be_unused_and_only_a_reset_brings_single_ones_back() {
    let mut year = Year::new(vec![hotp_device(1)]);
    while year.takes_a_guess() {
        year.wrong(Typed::Plain);
        year.replica.now += 15 * MINUTE_MS;
    }
    assert!(year.sign_in());
    let after_used = LoginClaim { typed: Typed::TwoPasscodes, ..year.right(Typed::Plain) };
    assert_eq!(year.replica.verdict(after_used), Verdict::Refused(Reason::GuessBudgetSpent));
    let reset = ResetGuesses { user: user_id(1), reason: "new password".into() };
    assert_eq!(year.replica.apply(reset.into()), Applied::Done);
    assert!(!year.sign_in());
}
