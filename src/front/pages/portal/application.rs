//! The applications of a person, and which method to add for them.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use watchword_api::{AccountView, ListOwnApplications, Offer, OwnApplication};
use watchword_sign_in::{Page, PageError, Visitor};

use crate::portal::activity::LoginRow;
use crate::portal::signed_in_user::AccountExt;

/// Of methods that fit equally well, the first is recommended.
const BEST_FIRST: [Offer; 6] =
    [Offer::App, Offer::Passkey, Offer::Authenticator, Offer::Text, Offer::Call, Offer::Token];
/// Names that a page spells out.
const NAMES_MAX: usize = 3;

/// The applications that ask a person for a second factor.
pub(crate) struct Applications(Vec<OwnApplication>);

impl Applications {
    pub(crate) async fn of(visitor: &Visitor) -> Result<Self, PageError> {
        Ok(Self(visitor.call(ListOwnApplications {}).await?))
    }

    /// The names of those for which the person should add a method. The nodes do not know who
    /// uses what. So somebody who can enter one hears only of others that they have tried.
    pub(crate) fn needing_a_method(&self, account: &AccountView, logins: &[LoginRow]) -> String {
        let enters_none = self.0.iter().all(|one| !one.is_ready);
        names(self.0.iter().filter(|one| {
            let is_tried = logins
                .iter()
                .any(|login| login.view.test.is_none() && login.view.application == one.name);
            let can_help = BEST_FIRST.iter().any(|offer| account.may(offer) && takes(one, *offer));
            !one.is_ready && one.waits_until.is_none() && can_help && (enters_none || is_tried)
        }))
    }

    /// The names of those that do not take this method.
    pub(crate) fn refusing(&self, offer: Offer) -> String {
        names(self.0.iter().filter(|one| !takes(one, offer)))
    }

    /// Which of these methods opens the most applications, above all those that are closed today.
    pub(crate) fn recommended(&self, is_choice: impl Fn(Offer) -> bool) -> Option<Offer> {
        BEST_FIRST.into_iter().filter(|offer| is_choice(*offer)).min_by_key(|offer| {
            let opened = || self.0.iter().filter(|one| takes(one, *offer));
            Reverse((opened().filter(|one| !one.is_ready).count(), opened().count()))
        })
    }
}

fn takes(application: &OwnApplication, offer: Offer) -> bool {
    application.takes.iter().any(|name| name == offer.name())
}

/// The name of an application on a page. The built-in ones have theirs in its language.
pub(crate) fn shown_name(page: &Page, application: &str) -> String {
    match application {
        "portal" => page.say("Account portal"),
        "console" => page.say("Admin console"),
        other => other.to_owned(),
    }
}

fn names<'a>(applications: impl Iterator<Item = &'a OwnApplication>) -> String {
    listed(applications.map(|one| one.name.clone()))
}

/// A list without any word of a language. Empty if there are no names.
pub(crate) fn listed(names: impl Iterator<Item = String>) -> String {
    let all: BTreeSet<_> = names.collect();
    let more = (all.len() > NAMES_MAX).then(|| "…".to_owned());
    all.into_iter().take(NAMES_MAX).chain(more).collect::<Vec<_>>().join(", ")
}
