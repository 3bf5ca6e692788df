//! Takes a user away from a source.

use super::put_source::authorize_source;
use crate::access::actor::Actor;
use crate::access::owner::is_owner;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, RecordDigest, RecordVersion, Refusal};
use crate::id::UserId;
use crate::state::State;
use crate::user::Block;

/// Takes a user away from a source. The user keeps everything, and a leaver is blocked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnlinkUser {
    /// The user.
    pub user: UserId,
}

impl UnlinkUser {
    /// The permission that it needs, besides that to edit all users.
    pub const PERMISSION: Permission = Permission::EditDirectories;
}

impl Apply for UnlinkUser {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let user = state.user(self.user).ok_or(Refusal::UserUnknown)?;
        user.link.as_ref().ok_or(Refusal::NotLinked)?;
        state.unlink(self.user, at);
        Ok(())
    }
}

impl Audited for UnlinkUser {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_source(state, actor)?;
        state.check_permission(actor, Permission::EditUsers, Some(self.user))
    }

    fn action(&self) -> &'static str {
        "user.unlink"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::user(state, self.user)
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::User(self.user, Some(version)))
    }
}

impl State {
    /// Removes the link of a user, and what the source's list of problems says about the person.
    ///
    /// A leaver is blocked. Being disabled is not enough: some clients exempt disabled users, and a
    /// new source could link a namesake to the leaver's methods.
    pub(in crate::command) fn unlink(&mut self, id: UserId, at: Moment) {
        self.forget_candidates(id);
        let marks_leavers = self.rules().links_by_identity;
        let Some((source, object)) = self.link(id).map(|link| (link.source, link.object)) else {
            return;
        };
        if let Some(user) = self.user_mut(id).filter(|user| user.is_leaver()) {
            user.was_leaver |= marks_leavers;
            let (reason, by) = ("had left when the link to the source ended".into(), "sync".into());
            user.block = Some(Box::new(Block { reason, by, since: at.now, until: None }));
        }
        // Without its source, the address would look as if an administrator had entered it.
        if self.rules().has_attributes {
            let mail = self.user(id).map(|user| &user.profile.mail);
            let is_vouched =
                self.source(source).zip(mail).is_some_and(|(it, mail)| it.vouches_for(mail));
            self.user_mut(id).into_iter().for_each(|user| user.has_unvouched_mail = !is_vouched);
        }
        self.set_link(id, None);
        // The source's date would now end the account, and an owner must have none.
        if is_owner(self.grants(id))
            && let Some(user) = self.user_mut(id).filter(|user| user.end_date().is_some())
        {
            user.profile.valid_until = None;
        }
        self.disown_phones(id);
        self.list_problem(source, object, None);
    }

    /// Refuses to change by hand what the source of a user owns.
    ///
    /// # Errors
    /// Names the source, and `what` it owns.
    pub fn check_unlinked(&self, id: UserId, what: &str) -> Result<(), Refusal> {
        match self.link(id) {
            Some(link) => Err(Refusal::OwnedBySource {
                name: self.source_name(link.source),
                what: what.into(),
            }),
            None => Ok(()),
        }
    }
}
