//! Browsers in which a user need not show the second factor again.
//!
//! Such a browser has a random secret in a cookie, and the state has its digest. It replaces the
//! second factor of one user at one client, and nothing else. [`crate::access::revocation`] says when
//! it ends early.

use std::sync::Arc;

use crate::campaign::Standing;
use crate::expiring::{Expiring, ExpiringTable};
use crate::factor::Factor;
use crate::id::{BrowserId, ClientId, UserId};
use crate::limits::USER_BROWSERS_MAX;
use crate::login::attempt::Asker;
use crate::login::browser::Browser;
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use crate::user::User;

/// SHA-256 of a browser's secret. It is not keyed, so it outlasts a new data key.
pub type BrowserDigest = [u8; 32];

/// One remembered browser.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RememberedBrowser {
    /// Its id.
    pub id: BrowserId,
    /// For whom it counts.
    pub user: UserId,
    /// Where it counts.
    pub client: ClientId,
    /// The digest of its secret.
    pub digest: BrowserDigest,
    /// Number of the attempt in which the user showed the second factor.
    pub attempt: u64,
    /// That factor. The browser counts only while the client takes it.
    pub factor: Factor,
    /// What the browser said about itself then.
    pub browser: Browser,
    /// The address from which it came then.
    pub from: Arc<str>,
    /// When it was remembered.
    pub since: Timestamp,
    /// When it ends. Logins do not extend this.
    pub until: Timestamp,
    /// When it last replaced a second factor.
    pub used: Option<Timestamp>,
}

/// All remembered browsers.
pub type RememberedBrowsers = ExpiringTable<Arc<RememberedBrowser>>;

impl Expiring for Arc<RememberedBrowser> {
    type Key = (UserId, BrowserId);
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.until, (self.user, self.id))
    }
}

impl RememberedBrowsers {
    /// Those of `user`. Some may have expired.
    pub(crate) fn of(&self, user: UserId) -> impl Iterator<Item = &RememberedBrowser> {
        let all = self.iter_from((user, BrowserId([0; 16])));
        all.map(Arc::as_ref).take_while(move |browser| browser.user == user)
    }

    /// Adds `new`, in place of any that the same login has added. If its user has too many then, the
    /// one goes that was idle longest.
    pub(crate) fn remember(&mut self, new: RememberedBrowser) {
        self.forget_expired(new.since);
        self.forget_of(new.user, |earlier| earlier.attempt == new.attempt);
        let idlest = self.of(new.user).min_by_key(|one| one.used.unwrap_or(one.since));
        if let Some(id) = idlest.map(|one| one.id)
            && self.of(new.user).count() >= USER_BROWSERS_MAX
        {
            self.remove(&(new.user, id));
        }
        self.insert(Arc::new(new));
    }

    /// Records that the browser with this digest has replaced a second factor.
    pub(crate) fn note_use(&mut self, user: UserId, digest: &BrowserDigest, now: Timestamp) {
        let id = self.of(user).find(|one| one.digest == *digest).map(|one| one.id);
        if let Some(browser) = id.and_then(|id| self.record_mut(&(user, id))) {
            Arc::make_mut(browser).used = Some(now);
        }
    }

    /// Ends all browsers of `user`.
    pub(crate) fn end_all_of(&mut self, user: UserId) {
        self.forget_of(user, |_| true);
    }

    /// Ends all browsers that count at `client`.
    pub(crate) fn end_all_at(&mut self, client: ClientId) {
        self.retain(|browser| browser.client != client);
    }

    /// Removes those browsers of `user` that `is_meant` picks.
    pub(crate) fn forget_of(
        &mut self,
        user: UserId,
        is_meant: impl Fn(&RememberedBrowser) -> bool,
    ) {
        let meant = self.of(user).filter(|one| is_meant(one));
        self.remove_all(meant.map(|one| (user, one.id)).collect());
    }

    /// Removes those that have expired at `now`.
    pub(crate) fn forget_expired(&mut self, now: Timestamp) {
        self.evict_while(|_, until| until <= now);
    }

    /// Ends those that a clock has dated while it ran ahead: they would last too long.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        self.retain(|browser| !shift.is_ahead(browser.since));
        self.rewrite(|browser| {
            let used = browser.used.map(|used| shift.moment(used));
            Arc::new(RememberedBrowser { used, ..RememberedBrowser::clone(browser) })
        });
    }
}

impl State {
    /// The browsers that are remembered.
    pub fn remembered_browsers(&self) -> &RememberedBrowsers {
        &self.browsers
    }

    /// The browsers that replace the second factor of `user` at `now`, each at its client.
    pub fn browsers_of(
        &self,
        user: UserId,
        now: Timestamp,
    ) -> impl Iterator<Item = &RememberedBrowser> {
        self.browsers.of(user).filter(move |browser| {
            let both = self.client(browser.client).zip(self.user(user));
            browser.until > now
                && both.is_some_and(|(client, user)| {
                    client.policy.second_factor_for(user).allows(browser.factor)
                        && !self.has_outlived_method(browser, user, now)
                })
        })
    }

    /// Whether a campaign has ended a method with which `browser` may have been remembered.
    fn has_outlived_method(
        &self,
        browser: &RememberedBrowser,
        user: &User,
        now: Timestamp,
    ) -> bool {
        let asker = Asker::Client(browser.client);
        let methods = self.devices_of(user).chain(self.app_tokens_for(asker, user));
        let mut alike = methods.filter(|(_, method)| method.factor() == browser.factor);
        alike.any(|(_, method)| {
            let campaign = self.barring_campaign(asker, user, method, now);
            // Somebody who is not done may have come under the campaign after its deadline.
            campaign.is_some_and(|(_, campaign)| {
                browser.since < campaign.deadline
                    || campaign.standing(self.method_kinds(user)) != Some(Standing::Done)
            })
        })
    }

    /// Whether the browser with this digest replaces the second factor of `user` at `client`.
    pub fn remembers_browser(
        &self,
        (user, client): (UserId, ClientId),
        digest: &BrowserDigest,
        now: Timestamp,
    ) -> bool {
        self.browsers_of(user, now).any(|one| one.client == client && one.digest == *digest)
    }
}
