//! Throttles an origin from which many different names fail the first factor.
//!
//! A lockout stops many passwords for one name, but not one password for many names. So each node
//! refuses such an origin before any directory, hash or log entry. Users who are known there go on: a
//! stranger must not be able to block an office.
//!
//! An origin is only what a client says about its user. An LDAP bind has none.

use std::net::{IpAddr, Ipv6Addr};

use smol_str::{SmolStr, ToSmolStr, format_smolstr};
use watchword_base::{clock, log_throttle};
use watchword_core::client::FirstFactor;
use watchword_core::command::Finding;
use watchword_core::id::UserId;
use watchword_core::limits::TEXT_BYTES_MAX;
use watchword_core::login::attempt::{Asker, Reason};
use watchword_core::state::State;
use watchword_core::user::name::UserName;

use crate::examine::Examination;
use crate::limit::refusal_batch::next_batch;
use crate::observe::metrics::count_throttled;
use crate::reply::challenge::{ChallengeToken, challenged_client};
use crate::request::login_context::UserLookup;
use crate::{Error, Limits, Outcome, Request};

/// One user's failures never throttle an origin, whatever the setting says.
const NAMES_MIN: usize = 2;

/// Whom a request names. All spellings of one name are equal.
#[derive(Hash)]
enum Name {
    User(UserId),
    Unknown(SmolStr),
}

impl Name {
    fn of(request: &Request, user: Option<UserId>) -> Self {
        let typed = || {
            let name = UserName::canonical(&request.username);
            Self::Unknown(name.map_or_else(|_| request.username.clone(), |name| name.text()))
        };
        user.map_or_else(typed, Self::User)
    }
}

impl Limits {
    /// The origins that this node throttles now, in order.
    pub fn throttled_origins(&self) -> Vec<SmolStr> {
        let limit = self.decider.look(names_limit);
        limit.map_or_else(Vec::new, |limit| self.failed_names.origins_at(limit, clock::monotonic()))
    }

    /// Whether `request` must be refused unexamined.
    pub(crate) fn is_throttled(&self, request: &Request) -> Result<bool, Error> {
        if self.failed_names.is_empty() {
            return Ok(false);
        }
        let Some((place, limit)) = guarded_place(request).zip(self.decider.look(names_limit))
        else {
            return Ok(false);
        };
        if self.failed_names.count(&origin_of(place), clock::monotonic()) < limit {
            return Ok(false);
        }
        Ok(!self.is_more_than_a_guess(request)?)
    }

    /// Refuses a throttled request.
    pub(crate) async fn throttle(&self, request: &Request) -> Outcome {
        count_throttled();
        log_throttle::once_a_second("password spray", |suppressed| {
            let address = request.remote.as_str();
            tracing::warn!(address, suppressed, "sign-in throttled: too many usernames failed");
        });
        // As other refusals do. An answer at once would only bring the next guess sooner.
        next_batch().await;
        Outcome::Reject {
            reason: Reason::Throttled,
            attempt: Outcome::NO_ATTEMPT,
            repeated: false,
            reply_attributes: None,
        }
    }

    /// Counts the name of `request` against its origin, or takes it off if the password was right.
    pub(crate) fn track_spray(&self, request: &Request, examination: &Examination) {
        let user = examination.user();
        if matches!(examination, Examination::Conclude { finding: Finding::Failed(reason), .. }
            if fails_first_factor(*reason))
        {
            self.count_failed_name(request, user);
        } else if examination.reveals_success()
            // A directory may ask its question before it has checked anything.
            && !matches!(examination, Examination::DirectoryChallenge { .. })
            && !self.failed_names.is_empty()
            && let Some(place) = guarded_place(request)
        {
            self.failed_names.remove(&origin_of(place), &Name::of(request, user));
        }
    }

    fn count_failed_name(&self, request: &Request, user: Option<UserId>) {
        let Some((place, limit)) = guarded_place(request).zip(self.decider.look(names_limit))
        else {
            return;
        };
        if !user.is_some_and(|user| self.is_known(request, user)) {
            let name = Name::of(request, user);
            self.failed_names.add(origin_of(place), &name, limit, clock::monotonic());
        }
    }

    /// Whether the request continues a sign-in, comes from its user's usual place, or shows a passkey.
    fn is_more_than_a_guess(&self, request: &Request) -> Result<bool, Error> {
        let is_ours = |token: &[u8]| {
            ChallengeToken::open(&self.keys, challenged_client(request), token).is_some()
        };
        let waits = |state: &State| state.open_challenges().of_request(request.id).is_some();
        if request.challenge.as_deref().is_some_and(is_ours) || self.decider.look(waits) {
            return Ok(true);
        }
        let now = clock::now();
        match self.decider.look(|state| UserLookup::in_state(state, request, now)) {
            // A copy of a request gets the same decision.
            UserLookup::Decided(_) => Ok(true),
            UserLookup::Unknown => Ok(false),
            UserLookup::User(context) => {
                Ok(self.is_known(request, context.id)
                    || self.factors.has_fresh_passkey(&context)?)
            }
        }
    }

    fn is_known(&self, request: &Request, user: UserId) -> bool {
        self.decider.look(|state| {
            let origin = request.situation(state, None, state.time()).origin;
            state.is_known(request.asker, user, origin)
        })
    }
}

/// How many failed names throttle an origin. `None`: nothing does.
fn names_limit(state: &State) -> Option<usize> {
    let names = usize::try_from(state.settings().spray_names()).ok()?;
    (names > 0).then_some(names.max(NAMES_MIN))
}

/// Where the user is, if the request is a sign-in whose password Watchword has yet to check.
fn guarded_place(request: &Request) -> Option<&str> {
    let tries_password = matches!(request.asker, Asker::Client(_))
        && request.policy.first_factor != FirstFactor::None
        && request.first_shown.is_none();
    request.place().filter(|_| tries_password && !request.is_remote_the_client)
}

/// An IPv4 address, an IPv6 /64, or a station. One host can use all addresses of its /64.
fn origin_of(place: &str) -> SmolStr {
    match place.parse::<IpAddr>().map(|address| address.to_canonical()) {
        Ok(IpAddr::V4(address)) => address.to_smolstr(),
        Ok(IpAddr::V6(address)) => {
            format_smolstr!("{}/64", Ipv6Addr::from_bits(address.to_bits() >> 64 << 64))
        }
        Err(_) => place[..place.floor_char_boundary(TEXT_BYTES_MAX)].into(),
    }
}

/// Whether anybody can get this refusal, without knowing a password.
fn fails_first_factor(reason: Reason) -> bool {
    matches!(
        reason,
        Reason::PasswordWrong
            | Reason::PasswordMissing
            | Reason::NotInDirectory
            | Reason::PasswordLocked
            | Reason::PasscodeLocked
            | Reason::DirectoryLocked
            | Reason::UserUnknown
            | Reason::UserNameMalformed
            | Reason::DomainUnknown
            | Reason::NameShared
            | Reason::EntryMismatch
            | Reason::UserDisabled
            | Reason::UserBlocked
            | Reason::AccountEnded
            | Reason::Inactive
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_is_an_address_a_prefix_or_a_station() {
        assert_eq!(origin_of("::ffff:192.0.2.7"), "192.0.2.7");
        assert_eq!(origin_of("2001:db8:0:1:a:b:c:d"), "2001:db8:0:1::/64");
        assert_eq!(origin_of("00-10-A4-23-19-C0"), "00-10-A4-23-19-C0");
        assert_eq!(origin_of(&"pc.".repeat(1_000)).len(), TEXT_BYTES_MAX);
    }
}
