//! Chooses the next login. The users take turns, no user has two logins at the same time, and no
//! passcode is used twice.

use std::collections::VecDeque;

/// One login: a user's number and the counter or time step of the passcode. It exists once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Login {
    /// Place in [`super::users::Users::all`].
    pub user: u32,
    /// The counter or time step of the passcode.
    pub moving_factor: u64,
}

/// Why there is no login to start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NoLogin {
    /// The requested number of logins has started.
    Done,
    /// All users are logging in; the next free one can log in again.
    Busy,
    /// Every user that is not logging in has used the current time step.
    StepUsedUp,
}

/// The users that may log in, in turn, and the first unused counter or step of each.
///
/// A passcode counts as used when its login starts. The result does not matter: a server may have
/// accepted the passcode and not answered.
pub(super) struct Pool {
    ready: VecDeque<u32>,
    next: Vec<u64>,
    budget: Option<u64>,
}

impl Pool {
    /// `next` holds the first unused counter or step of each user.
    pub(super) fn new(next: Vec<u64>) -> Self {
        let mut ready: Vec<u32> = (0..u32::try_from(next.len()).unwrap_or(u32::MAX)).collect();
        // Users with the lowest counter or time step come first. This continues the order of an
        // earlier run, and prefers users who have not used the current time step.
        // Among equals the order is scattered: neighbours in the file may be neighbours in the
        // server's memory, and real users do not log in by the alphabet.
        let scattered = |user: u32| user.wrapping_mul(0x9e37_79b9);
        ready.sort_by_key(|&user| (next.get(user as usize).copied(), scattered(user)));
        Self { ready: ready.into(), next, budget: None }
    }

    /// Allows `budget` more logins that count; `None`: any number.
    pub(super) fn allow(&mut self, budget: Option<u64>) {
        self.budget = budget;
    }

    /// Returns the next login. `step` is the current time step, for TOTP. `counts`: whether the
    /// login uses the budget.
    pub(super) fn take(&mut self, step: Option<u64>, counts: bool) -> Result<Login, NoLogin> {
        if counts && self.budget == Some(0) {
            return Err(NoLogin::Done);
        }
        let &user = self.ready.front().ok_or(NoLogin::Busy)?;
        let next = self.next.get_mut(user as usize).ok_or(NoLogin::Busy)?;
        let moving_factor = step.unwrap_or(*next);
        if moving_factor < *next {
            return Err(NoLogin::StepUsedUp);
        }
        *next = moving_factor.saturating_add(1);
        self.ready.pop_front();
        if counts {
            self.budget = self.budget.map(|left| left.saturating_sub(1));
        }
        Ok(Login { user, moving_factor })
    }

    /// Call this when a login has ended, with any result. Its user may log in again later.
    pub(super) fn give_back(&mut self, login: Login) {
        self.ready.push_back(login.user);
    }

    /// How many users could log in at once at `step`.
    pub(super) fn available(&self, step: Option<u64>) -> usize {
        step.map_or(self.ready.len(), |step| self.next.iter().filter(|&&next| next <= step).count())
    }

    /// The first unused counter or step of each user.
    pub(super) fn next(&self) -> &[u64] {
        &self.next
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn login(user: u32, moving_factor: u64) -> Result<Login, NoLogin> {
        Ok(Login { user, moving_factor })
    }

    #[test]
    fn users_take_turns_and_count_on() {
        let mut pool = Pool::new(vec![5, 5]);
        let first = pool.take(None, true).expect("ready");
        assert_eq!(first, Login { user: 0, moving_factor: 5 });
        assert_eq!(pool.take(None, true), login(1, 5));
        assert_eq!(pool.take(None, true), Err(NoLogin::Busy));
        pool.give_back(first);
        assert_eq!(pool.take(None, true), login(0, 6));
        assert_eq!(pool.next(), [7, 6]);
    }

    #[test]
    fn whoever_has_used_least_is_first() {
        let mut pool = Pool::new(vec![9, 8, 9]);
        assert_eq!(pool.take(None, true), login(1, 8));
        assert_eq!(pool.take(None, true), login(0, 9));
    }

    #[test]
    fn neighbours_in_the_file_do_not_follow_each_other() {
        let order = Vec::from(Pool::new(vec![0; 10_000]).ready);
        assert!(order.windows(2).all(|pair| pair[0].abs_diff(pair[1]) > 1_000));
    }

    #[test]
    fn a_time_step_is_used_once() {
        let mut pool = Pool::new(vec![101, 0]);
        assert_eq!((pool.available(Some(100)), pool.available(Some(101))), (1, 2));
        let first = pool.take(Some(100), true).expect("ready");
        assert_eq!(first, Login { user: 1, moving_factor: 100 });
        pool.give_back(first);
        assert_eq!(pool.take(Some(100), true), Err(NoLogin::StepUsedUp));
        assert_eq!(pool.take(Some(101), true), login(0, 101));
        assert_eq!(pool.take(Some(101), true), login(1, 101));
    }

    #[test]
    fn the_budget_is_for_logins_that_count() {
        let mut pool = Pool::new(vec![0; 9]);
        pool.allow(Some(1));
        assert!(pool.take(None, false).is_ok());
        assert!(pool.take(None, true).is_ok());
        assert_eq!(pool.take(None, true), Err(NoLogin::Done));
    }
}
