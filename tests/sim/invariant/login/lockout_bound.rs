//! The nodes compare no more wrong passcodes or passwords of a user than the limit, even if clients
//! send them to many nodes at once. No node accepts a login of a locked user, but wrong passwords lock
//! only the logins that still need their password checked. A passcode that is sent again is no new guess.

use std::collections::{BTreeMap, BTreeSet};

use watchword_core::login::attempt::{Attempt, Reason, Verdict};
use watchword_front_radius::request_id;
use watchword_radius::packet::Packet;

use crate::history::{Class, History, Login, PasscodeEntry, Person};
use crate::invariant::{Invariant, Moment};
use crate::peer::directory::folded;

pub(crate) struct LockoutBound {
    limit: u64,
    next: u64,
    /// Failed passcodes and passwords since the last accept, by user name.
    failures: BTreeMap<String, [u64; 2]>,
    /// The events since which a user is certainly locked, for passcodes and for passwords.
    locked: BTreeMap<String, [Option<usize>; 2]>,
    /// The passcodes of tokens that were denied as wrong, by user.
    denied: BTreeSet<(usize, PasscodeEntry)>,
}

impl LockoutBound {
    /// Makes the invariant for a cluster that locks a user after `limit` failures.
    pub(crate) fn new(limit: u64) -> Self {
        Self {
            limit,
            next: 0,
            failures: BTreeMap::new(),
            locked: BTreeMap::new(),
            denied: BTreeSet::new(),
        }
    }

    /// Whether the wrong passcode of `attempt` was certainly never denied before.
    fn is_new_guess(&mut self, history: &History, name: &str, attempt: &Attempt) -> bool {
        let Some(login) = radius_login_of(history, name, attempt) else {
            // At other fronts, only a victim's passcodes all differ.
            return history.people.iter().any(|one| one.name == name && one.class == Class::Victim);
        };
        let input = (login.person, login.typed);
        let is_in_bind = |other: &Login| other.is_bind && (other.person, other.typed) == input;
        login.typed == PasscodeEntry::Wrong
            || (self.denied.insert(input) && !history.logins.iter().any(is_in_bind))
    }
}

impl Invariant for LockoutBound {
    fn name(&self) -> &'static str {
        "failures never exceed the limit"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        let Some(furthest) = moment.furthest() else { return Ok(()) };
        for (number, attempt) in furthest.state.attempts().iter_from(self.next) {
            self.next = number + 1;
            let name = folded(&attempt.username);
            // `Managed`: an administrator who allows logins again also resets the failures.
            // `Known`: the user may be unknown at first.
            let is_counted = |one: &Person| !matches!(one.class, Class::Managed | Class::Known);
            if moment.history.people.iter().any(|one| one.name == name && !is_counted(one)) {
                continue;
            }
            if attempt.verdict == Verdict::Refused(Reason::PasscodeWrong)
                && !self.is_new_guess(moment.history, &name, attempt)
            {
                continue;
            }
            let failures = self.failures.entry(name.clone()).or_default();
            match attempt.verdict {
                Verdict::Accepted(_) => *failures = [0; 2],
                Verdict::Refused(Reason::PasscodeWrong) => failures[0] += 1,
                Verdict::Refused(Reason::PasswordWrong) => failures[1] += 1,
                Verdict::Refused(_) => {}
            }
            if failures.iter().any(|count| *count > self.limit) {
                return Err(format!(
                    "attempt {number}: {failures:?} wrong passcodes and passwords of {name} were \
                     compared; {} lock",
                    self.limit
                ));
            }
            for (count, since) in failures.iter().zip(self.locked.entry(name).or_default()) {
                if *count == self.limit {
                    since.get_or_insert(moment.history.events.len());
                }
            }
        }
        for number in moment.accepted() {
            let login = &moment.history.logins[number];
            let name = moment.history.name(login);
            let [passcodes, passwords] = self.locked.get(name).copied().unwrap_or_default();
            if passcodes.is_some_and(|since| login.sent >= since)
                || passwords.is_some_and(|since| tries_password_after(moment.history, login, since))
            {
                return Err(format!("login {number} was accepted, though {name} was locked"));
            }
        }
        Ok(())
    }
}

/// The RADIUS request of the user `name` that `attempt` answers.
fn radius_login_of<'a>(history: &'a History, name: &str, attempt: &Attempt) -> Option<&'a Login> {
    let client = attempt.asker.client()?;
    history.packets.iter().find_map(|(number, bytes)| {
        let login = &history.logins[*number];
        let is_it = history.name(login) == name
            && request_id(&Packet::parse(bytes).ok()?, client, [0; 16]) == attempt.request;
        is_it.then_some(login)
    })
}

/// Whether the password of `login` was certainly checked after the event `since`. The answer to a
/// challenge relies on the password of an earlier request.
fn tries_password_after(history: &History, login: &Login, since: usize) -> bool {
    let may_have_begun_it = |earlier: &Login| {
        (earlier.nas, earlier.person, earlier.session) == (login.nas, login.person, login.session)
            && earlier.typed == PasscodeEntry::Nothing
            && earlier.sent < since
    };
    login.password.is_some() && login.sent >= since && !history.logins.iter().any(may_have_begun_it)
}
