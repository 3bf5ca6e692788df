//! Who may see whom. Every user and group in an answer has passed here.
//!
//! | bound as | finds by name | lists | groups |
//! |---|---|---|---|
//! | nobody | nobody | nobody | none |
//! | a user | that user | nobody | the user's, without their other members |
//! | a lookup account | any user | the users who may use the application | all |

use std::sync::Arc;

use watchword_auth::Bound;
use watchword_auth::own_directory::is_spelling_of;
use watchword_core::State;
use watchword_core::client::Client;
use watchword_core::group::{Group, GroupEntry};
use watchword_core::id::{GroupId, UserId};
use watchword_core::login::access::policy;
use watchword_core::login::attempt::Reason;
use watchword_core::time::Timestamp;
use watchword_core::user::UserEntry;

use crate::Refusal;

/// The users and groups, as one connection may see them.
#[derive(Clone, Copy)]
pub(crate) struct View<'a> {
    pub(crate) state: &'a State,
    pub(crate) client: &'a Client,
    pub(crate) bound: Option<&'a Bound>,
    pub(crate) now: Timestamp,
    pub(crate) offers_tls: bool,
    /// Whether a user who may not use the application has groups, too. No response is written from
    /// such a view.
    pub(crate) shows_all_groups: bool,
}

impl<'a> View<'a> {
    /// Whether the application gets groups and lists. One from an earlier release does not: groups
    /// that it has never found might grant rights there.
    pub(super) fn allows_listing(&self) -> bool {
        self.client.ldap().is_some_and(|ldap| ldap.allows_listing)
    }

    /// Refuses an anonymous connection, which must not learn whether a user exists.
    pub(super) fn require_bind(&self) -> Result<(), Refusal> {
        if self.bound.is_some() { Ok(()) } else { Err(Refusal::NotLookupAccount) }
    }

    /// Refuses a connection that may not list users. An empty list would be a lie, and an
    /// application that synchronises would delete everybody.
    pub(super) fn require_listing(&self) -> Result<(), Refusal> {
        if !self.is_lookup_account() {
            return Err(Refusal::Listing);
        }
        if self.allows_listing() { Ok(()) } else { Err(Refusal::ListingOff) }
    }

    /// A user whom the request has named.
    pub(super) fn named_user(&self, id: UserId) -> Option<UserEntry<'a>> {
        self.bound.filter(|bound| bound.is_lookup_account() || bound.user == Some(id))?;
        Some((id, self.state.user(id)?))
    }

    /// A user for a list.
    pub(super) fn listed_user(&self, id: UserId) -> Option<UserEntry<'a>> {
        self.named_user(id).filter(|user| self.may_use_application(*user))
    }

    pub(super) fn group(&self, id: GroupId) -> Option<GroupEntry<'a>> {
        let group = self.state.group(id).filter(|_| self.allows_listing())?;
        let is_own = self.own_user().is_some_and(|(_, user)| user.is_in(&group.name));
        (self.is_lookup_account() || is_own).then_some((id, group))
    }

    /// The groups whose name is `folded`. Several may differ only in case.
    pub(super) fn groups_named(&self, folded: &str) -> Vec<GroupEntry<'a>> {
        let named = self.state.groups().filter(|(_, group)| is_spelling_of(&group.name, folded));
        named.filter_map(|(id, _)| self.group(id)).collect()
    }

    /// The groups that the entries show for `user`. Every attribute, filter and compare that is about
    /// membership asks this, so they cannot disagree.
    pub(super) fn groups_of<'u>(&self, user: UserEntry<'u>) -> &'u [Arc<str>] {
        if self.shows_all_groups || self.may_use_application(user) {
            &user.1.profile.groups
        } else {
            &[]
        }
    }

    pub(super) fn is_member(&self, user: UserEntry<'_>, group: &Group) -> bool {
        self.groups_of(user).contains(&group.name)
    }

    /// The members that the entry of `group` lists.
    pub(super) fn members<'v>(&'v self, group: &'v Group) -> impl Iterator<Item = UserId> + 'v {
        let visible: Box<dyn Iterator<Item = UserEntry<'v>>> = if self.is_lookup_account() {
            Box::new(self.state.members_of(&group.name))
        } else {
            Box::new(self.own_user().into_iter())
        };
        visible.filter(move |user| self.is_member(*user, group)).map(|(id, _)| id)
    }

    /// A block or a lock does not count: it passes, but the application may delete whom it misses.
    pub(super) fn is_disabled(&self, (id, user): UserEntry<'_>) -> bool {
        let admitted = policy::admit(user, self.now, self.client.policy.exemptions.disabled);
        matches!(admitted, Err(Reason::UserDisabled | Reason::AccountEnded))
            || self.state.is_inactive((id, user), self.now)
    }

    pub(super) fn may_use_application(&self, user: UserEntry<'_>) -> bool {
        !self.is_disabled(user) && self.client.is_open_to(user.1)
    }

    fn is_lookup_account(&self) -> bool {
        self.bound.is_some_and(Bound::is_lookup_account)
    }

    fn own_user(&self) -> Option<UserEntry<'a>> {
        self.named_user(self.bound?.user?)
    }
}
