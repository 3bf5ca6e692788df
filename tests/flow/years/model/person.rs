//! A user's account, and what the user knows and holds.

use std::collections::{BTreeMap, BTreeSet};

use watchword_base::clock;
use watchword_core::time::Timestamp;

use super::App;
use super::outage::VerifiedPassword;
use crate::years::calendar::{DAY_MS, HOUR_MS, is_ahead};
use crate::years::token::Token;

/// The company's `user.inactive_days`.
pub(crate) const INACTIVE_DAYS: u64 = 30;
/// The manual disables an inactive user "up to a day late". The model makes no claim between these two.
const MAYBE_INACTIVE_MS: u64 = INACTIVE_DAYS * DAY_MS - HOUR_MS;
const INACTIVE_MS: u64 = (INACTIVE_DAYS + 1) * DAY_MS + HOUR_MS;

#[derive(Clone)]
pub(crate) struct Person {
    pub(crate) name: String,
    pub(crate) password: String,
    pub(crate) former_password: Option<String>,
    /// What the node may use while the directory is down.
    pub(crate) verified: Option<VerifiedPassword>,
    pub(crate) source: Source,
    pub(crate) is_administrator: bool,
    pub(crate) groups: BTreeSet<&'static str>,
    pub(crate) token: Option<Token>,
    /// Whether the user has ever had a method.
    pub(crate) has_enrolled: bool,
    pub(crate) is_deleted: bool,
    pub(crate) is_disabled: bool,
    pub(crate) blocked_until: Option<Timestamp>,
    pub(crate) valid_until: Option<Timestamp>,
    /// The latest sign-in, use of a grant, or unlock.
    pub(crate) last_active: Timestamp,
    pub(crate) exempt_until: BTreeMap<App, Timestamp>,
    pub(crate) bypass: Option<Exception>,
    pub(crate) pass: Option<Exception>,
    /// What the help desk read out for the latest pass.
    pub(crate) pass_code: String,
    pub(crate) leave: Option<Leave>,
    /// The passcode that the mail client has saved with the password.
    pub(crate) saved_passcode: Option<String>,
}

/// Who checks the password.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Source {
    Local,
    /// The directory that has an outage plan.
    Ldap,
    Radius,
}

/// A bypass or a temporary access pass.
#[derive(Clone, Copy)]
pub(crate) struct Exception {
    pub(crate) issued: Timestamp,
    pub(crate) until: Timestamp,
    pub(crate) uses_left: u32,
}

#[derive(Clone, Copy)]
pub(crate) struct Leave {
    pub(crate) until: Timestamp,
    /// Whether the user's devices keep using their grants.
    pub(crate) stays_online: bool,
}

impl Person {
    pub(crate) fn new(name: &str, password: &str, source: Source) -> Self {
        Self {
            name: name.to_owned(),
            password: password.to_owned(),
            former_password: None,
            verified: None,
            source,
            is_administrator: false,
            groups: BTreeSet::new(),
            token: None,
            has_enrolled: false,
            is_deleted: false,
            is_disabled: false,
            blocked_until: None,
            valid_until: None,
            last_active: clock::now(),
            exempt_until: BTreeMap::new(),
            bypass: None,
            pass: None,
            pass_code: String::new(),
            leave: None,
            saved_passcode: None,
        }
    }

    pub(crate) fn is_in_good_standing(&self) -> bool {
        !(self.is_deleted
            || self.is_disabled
            || is_ahead(self.blocked_until)
            || self.has_expired()
            || self.is_inactive())
    }

    pub(crate) fn has_expired(&self) -> bool {
        self.valid_until.is_some() && !is_ahead(self.valid_until)
    }

    pub(crate) fn idle_ms(&self) -> u64 {
        clock::now().ms_since(self.last_active)
    }

    pub(crate) fn is_inactive(&self) -> bool {
        self.idle_ms() >= INACTIVE_MS
    }

    /// Whether the manual leaves open if the user is inactive. Actors and checks leave such a user alone.
    pub(crate) fn may_be_inactive(&self) -> bool {
        (MAYBE_INACTIVE_MS..INACTIVE_MS).contains(&self.idle_ms())
    }

    /// Whether the user may try to sign in today.
    pub(crate) fn is_present(&self) -> bool {
        !(self.is_deleted || is_ahead(self.leave.map(|it| it.until)) || self.may_be_inactive())
    }

    /// Whether the user's devices use their grants.
    pub(crate) fn is_online(&self) -> bool {
        self.leave.is_none_or(|leave| leave.stays_online || !is_ahead(Some(leave.until)))
    }
}

impl Exception {
    /// One that was issued just now.
    pub(crate) fn new(seconds: u64, uses: u32) -> Self {
        let issued = clock::now();
        Self { issued, until: issued.plus_ms(seconds * 1000), uses_left: uses }
    }

    pub(crate) fn is_usable(&self) -> bool {
        self.uses_left > 0 && is_ahead(Some(self.until))
    }
}
