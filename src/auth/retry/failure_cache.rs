//! Wrong passwords that a client sends again because it got no reply.
//!
//! After a wrong password, a directory may delay its answer for longer than the client waits. The
//! client then sends the same password in a new request. If the directory checked it again, one
//! typing error would count twice, there and here, until the account is locked. So the new request
//! gets the answer of the first one.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use watchword_base::clock;
use watchword_core::command::Decision;
use watchword_core::id::UserId;
use watchword_core::login::attempt::{Reason, Verdict};
use watchword_core::user::name::UserName;

use crate::reply::challenge::challenged_client;
use crate::{Credential, Request};

/// After this time, the client may have given up on the answer.
pub(crate) const SLOW: Duration = Duration::from_secs(1);
/// How long the client may send the same password again.
const LIFETIME: Duration = Duration::from_secs(30);
/// How many refusals are remembered at most.
const REFUSALS_MAX: usize = 65_536;

/// Passwords that a directory has refused slowly.
#[derive(Default)]
pub(crate) struct FailureCache {
    /// Its key never leaves this process, so nobody can find a password by its hash.
    hasher: RandomState,
    refused: Mutex<HashMap<u64, (Decision, Duration)>>,
}

impl FailureCache {
    /// Remembers the decision on `request`, for which a directory was asked, if it was a wrong
    /// password and the decision `took` long.
    pub(crate) fn record(
        &self,
        request: &Request,
        user: Option<UserId>,
        took: Duration,
        decision: Decision,
    ) {
        let is_wrong = decision.verdict == Verdict::Refused(Reason::PasswordWrong);
        let Some(key) = self.key(request, user).filter(|_| is_wrong && took >= SLOW) else {
            return;
        };
        // Perhaps the directory was only slow. Then the next login must ask it again.
        let lasts =
            if request.directory_answers.is_unanswered() { request.timeout } else { LIFETIME };
        let now = clock::monotonic();
        let mut refused = self.refused.lock().unwrap_or_else(PoisonError::into_inner);
        refused.retain(|_, (_, until)| now < *until);
        if refused.len() < REFUSALS_MAX {
            refused.insert(key, (decision, now + lasts));
        }
    }

    /// The decision on the same user and password a moment ago, if they were refused. `user` looks
    /// the user up. Most logins do not need that, because nobody was refused.
    pub(crate) fn find(
        &self,
        request: &Request,
        user: impl FnOnce() -> Option<UserId>,
    ) -> Option<Decision> {
        let refused = || self.refused.lock().unwrap_or_else(PoisonError::into_inner);
        if refused().is_empty() {
            return None;
        }
        let key = self.key(request, user())?;
        let (decision, until) = refused().get(&key).copied()?;
        // The attributes of the directory's reply were for the first request.
        let again = Decision { repeated: true, has_reply: false, ..decision };
        (clock::monotonic() < until).then_some(again)
    }

    /// Equal for requests with the same client, user and typed text. `None` for an answer to a
    /// question, which is shown to the directory only once anyway.
    fn key(&self, request: &Request, user: Option<UserId>) -> Option<u64> {
        let Credential::Typed(typed) = &request.credential else { return None };
        if typed.is_empty() || request.challenge.is_some() {
            return None;
        }
        // Two users may share a name, and one user may have several.
        let name = match user {
            Some(_) => None,
            None => Some(UserName::canonical(&request.username).ok()?),
        };
        let who = (user, name);
        Some(self.hasher.hash_one((challenged_client(request).0, who, typed.as_slice())))
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::client::{ClientPolicy, FirstFactor};
    use watchword_core::id::RequestId;
    use watchword_core::login::attempt::Asker;
    use zeroize::Zeroizing;

    use super::*;
    use crate::Requester;

    fn request(username: &str, typed: &str) -> Request {
        let policy = ClientPolicy::new(FirstFactor::local());
        let requester = Requester { asker: Asker::AdminTest, revision: 0, policy, timeout: SLOW };
        let credential = Credential::Typed(Zeroizing::new(typed.as_bytes().to_vec()));
        Request::new(RequestId([1; 16]), requester, username, credential)
    }

    fn decision(reason: Reason) -> Decision {
        let verdict = Verdict::Refused(reason);
        Decision { verdict, attempt: 7, repeated: false, has_reply: true }
    }

    #[test]
    fn what_was_refused_late_is_refused_again_without_the_directory() {
        let (failure_cache, first) = (FailureCache::default(), request("jo", "a guess"));
        failure_cache.record(&first, None, SLOW / 2, decision(Reason::PasswordWrong));
        assert_eq!(failure_cache.find(&first, || None), None, "the client has heard that");
        failure_cache.record(&first, None, SLOW, decision(Reason::DirectoryLocked));
        assert_eq!(failure_cache.find(&first, || None), None, "no guess is counted by that");
        failure_cache.record(&first, None, SLOW, decision(Reason::PasswordWrong));
        let again =
            Decision { repeated: true, has_reply: false, ..decision(Reason::PasswordWrong) };
        assert_eq!(failure_cache.find(&request("CORP\\Jo", "a guess"), || None), Some(again));
        assert_eq!(failure_cache.find(&request("jo", "another"), || None), None);
        assert_eq!(failure_cache.find(&request("mo", "a guess"), || None), None);
        let answer = Request { challenge: Some([1].into()), ..request("jo", "a guess") };
        assert_eq!(failure_cache.find(&answer, || None), None, "it answers a question");
    }
}
