//! Entries that were deleted and created again, as in a rebuilt directory: the same people, with new ids.
//!
//! A newcomer with a leaver's name may be another person, who must inherit nothing. So an administrator
//! decides, by the rules in [`identity`](super::identity). Below feature level 6, the leaver waits meanwhile.

use super::{Linking, ListedProblem, PersonProblem, Presence, SourcePerson, Standing, SyncSource};
use crate::id::{ObjectId, SourceId, UserId};
use crate::state::State;
use crate::user::UserEntry;
use crate::user::name_index::FullName;

impl State {
    /// The old id of the user whose entry `newcomer` seems to replace, if that user has methods to lose.
    pub fn predecessor(&self, source: SourceId, newcomer: &SourcePerson) -> Option<ObjectId> {
        let (id, user) = self.account_holder(source, newcomer)?;
        let link = user.link.as_deref().filter(|link| link.object != newcomer.object)?;
        (self.rules().relinks_entries && self.is_replaced_at(id, &newcomer.dn))
            .then_some(link.object)
    }

    /// How many waiting leavers of a directory have a new entry with their name. The list of problems
    /// is limited, so there may be more.
    pub fn recreated_count(&self, source: SourceId) -> usize {
        self.recreated(source).count()
    }

    /// Whether a leaver waits who has a [`State::predecessor`]'s methods to lose.
    pub(crate) fn awaits_relinking(&self, source: SourceId) -> bool {
        self.rules().relinks_entries
            && self.recreated(source).any(|(id, newcomer)| self.is_replaced_at(id, &newcomer.dn))
    }

    /// The leaver who gets the entry of `newcomer`.
    pub(super) fn user_to_relink(
        &self,
        id: SourceId,
        source: &SyncSource,
        newcomer: &SourcePerson,
    ) -> Option<UserEntry<'_>> {
        if self.links_by_identity() {
            return self.proven_former_account(id, source, newcomer);
        }
        if source.relinking == Linking::Off || newcomer.presence != Presence::Active {
            return None;
        }
        self.account_holder(id, newcomer).filter(|&(user, _)| {
            self.is_waiting_in(id, user) && source.relinking.covers(self, user)
        })
    }

    fn recreated(&self, source: SourceId) -> impl Iterator<Item = (UserId, &ListedProblem)> {
        self.source_problems(source).filter_map(move |(_, listed)| {
            let PersonProblem::WaitingNamesake(name) = &listed.problem else { return None };
            let name = FullName::canonical(name).ok()?;
            let holder =
                self.holders(name.bare()).find(|&user| self.is_waiting_in(source, user))?;
            Some((holder, &**listed))
        })
    }

    /// The user of `source` who has the account name of `person`. An email address never counts.
    pub(super) fn account_holder(
        &self,
        source: SourceId,
        person: &SourcePerson,
    ) -> Option<UserEntry<'_>> {
        let account = person.names.iter().find(|name| name.has_netbios_domain());
        let account = account.or(person.names.first())?;
        self.holders(account.bare()).filter_map(|id| self.entry(id)).find(|(_, user)| {
            user.link.as_ref().is_some_and(|link| link.source == source)
                && user.account_name().is_some_and(|name| name.may_be(account))
        })
    }

    fn is_waiting_in(&self, source: SourceId, user: UserId) -> bool {
        self.link(user).is_some_and(|link| {
            link.source == source
                && link.scim.is_none()
                && matches!(link.standing, Standing::Waiting { .. })
        })
    }

    fn is_replaced_at(&self, user: UserId, dn: &str) -> bool {
        let is_same_place = |old: &str| !old.is_empty() && old.eq_ignore_ascii_case(dn);
        self.link(user).is_some_and(|link| is_same_place(&link.dn)) && !self.needs_method(user)
    }
}
