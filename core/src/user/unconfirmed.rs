//! The changes of users that no later decision has repeated.
//!
//! A row that disables a disabled user changes nothing, but no undo or revert of the first change may override
//! it. So an import must record the row. This table lets it do so once for each change, not once for each night.

use std::sync::Arc;

use super::User;
use super::restriction::is_earlier;
use crate::command::ChangeUser;
use crate::id::{GroupId, UserId};
use crate::state::State;

/// Tells one file of users from another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileDigest(pub [u8; 16]);

/// A change that may have taken access away.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Narrowing {
    /// The user was disabled.
    Disabled,
    /// The end date was brought forward.
    EndDate,
    /// The user has left this group, or has joined it.
    Membership(GroupId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Unconfirmed {
    pub(crate) narrowing: Narrowing,
    /// The file that has made it.
    pub(crate) file: Option<FileDigest>,
}

impl State {
    /// The changes of `user` that `file` must confirm if it agrees with them. Its own are not among them, because
    /// importing a file again is no new decision.
    pub fn unconfirmed_changes(
        &self,
        user: UserId,
        file: FileDigest,
    ) -> impl Iterator<Item = Narrowing> {
        let all = self.unconfirmed.get(&user).into_iter().flat_map(|all| all.iter());
        all.filter(move |change| change.file != Some(file)).map(|change| change.narrowing)
    }

    /// Follows an `edit` of the user who was `old`.
    pub(crate) fn note_unconfirmed(
        &mut self,
        edit: &ChangeUser,
        old: &User,
        file: Option<FileDigest>,
    ) {
        let Some(new) = self.user(edit.user) else { return };
        if !self.remembers_restrictions() {
            return;
        }
        let mut decided = Vec::new();
        let mut made = Vec::new();
        if edit.change.enabled.is_some() {
            decided.push(Narrowing::Disabled);
        }
        if old.enabled && !new.enabled {
            made.push(Narrowing::Disabled);
        }
        if edit.change.valid_until.is_some() {
            decided.push(Narrowing::EndDate);
        }
        if is_earlier(new.profile.valid_until, old.profile.valid_until) {
            made.push(Narrowing::EndDate);
        }
        decided.extend(edit.change.confirmed_group.iter().filter_map(|name| self.membership(name)));
        let regrouped = new.groups_beyond(Some(old)).chain(old.groups_beyond(Some(new)));
        made.extend(regrouped.filter_map(|name| self.membership(name)));

        let mut all = self.unconfirmed.get(&edit.user).map_or_default(|all| all.to_vec());
        all.retain(|it| !decided.contains(&it.narrowing) && !made.contains(&it.narrowing));
        all.extend(made.into_iter().map(|narrowing| Unconfirmed { narrowing, file }));
        if all.is_empty() {
            self.unconfirmed.remove(&edit.user);
        } else {
            self.unconfirmed.insert(edit.user, Arc::from(all));
        }
    }

    fn membership(&self, group: &str) -> Option<Narrowing> {
        self.group_by_name(group).map(|(id, _)| Narrowing::Membership(id))
    }
}
