//! Turns the edits of one record into the ordinary commands that revert them.

use std::sync::Arc;

use super::form::{Form, user_field};
use super::slots::Slots;
use super::{EXISTS, Edit, NextStep, RecordKey, SlotKind};
use crate::command::{
    BlockUser, ChangeUser, Command, EndAccess, Refusal, RemoveCampaign, RemoveClient,
    RemoveDirectory, RemoveGroup, RemoveOutagePlan, RemovePolicy, RemoveProvider, RemoveRole,
    RemoveSource, RestoreUser, RevokeDevice, RevokeToken, UserChange,
};
use crate::state::State;

/// The reason that commands get which need one.
pub(super) const REASON: &str = "change reverted after a review";

/// What reverts some edits.
#[derive(Default)]
pub(crate) struct Undo {
    pub(crate) commands: Vec<Command>,
    /// What is left to an administrator.
    pub(crate) steps: Vec<NextStep>,
}

impl Undo {
    pub(super) fn push(&mut self, command: impl Into<Command>) {
        self.commands.push(command.into());
    }
}

impl State {
    /// What reverts those of `edits` that concern `record` and are still in effect. `by` names the reviewer.
    pub(crate) fn undo(
        &self,
        record: &RecordKey,
        edits: &[Edit],
        by: &Arc<str>,
    ) -> Result<Undo, Refusal> {
        let edits = edits.iter().filter(|edit| edit.slot.record == *record);
        let mut undo = Undo::default();
        let present = Form::of(self, record);
        if let Some(edit) = edits.clone().find(|edit| edit.slot.field == EXISTS) {
            match (edit.is_creation(), present) {
                (true, Some(_)) => self.undo_creation(record, by, &mut undo),
                (false, None) => self.undo_deletion(record, &mut undo),
                (true, None) if self.is_restorable(record) => {
                    undo.steps.push(NextStep::RestoreUser)
                }
                (true, None) | (false, Some(_)) => {}
            }
            return Ok(undo);
        }
        let Some(present) = present else {
            // A restore would bring the edits back.
            if self.is_restorable(record) && edits.clone().any(|edit| edit.kind != SlotKind::Marker)
            {
                undo.steps.push(NextStep::RestoreUser);
            }
            return Ok(undo);
        };
        let mut pending = Vec::new();
        for edit in edits {
            match edit.kind {
                SlotKind::Plain | SlotKind::Compound => pending.push(edit.clone()),
                SlotKind::Opaque(step) => undo.steps.push(step),
                SlotKind::Marker => {}
            }
        }
        let mut earlier = present.clone();
        earlier.visit(&mut Slots::Revert(&mut pending));
        // An expiry, for example, has changed these slots without a trace, and not to their earlier values.
        if pending.iter().any(|edit| !user_field::TEMPORARY.contains(&edit.slot.field.as_str())) {
            undo.steps.push(NextStep::Compare);
        }
        if self.rules().corrects_all_times && earlier.expire_durations(present.clone(), self.time) {
            undo.steps.push(NextStep::Compare);
        }
        if earlier != present {
            present.change_into(earlier, self, by, &mut undo)?;
        }
        Ok(undo)
    }

    fn is_restorable(&self, record: &RecordKey) -> bool {
        matches!(*record, RecordKey::User(user) if self.restorable_user(user).is_some())
    }

    fn undo_creation(&self, record: &RecordKey, by: &Arc<str>, undo: &mut Undo) {
        match *record {
            // The record stays as evidence. A block is needed, too: an application may exempt disabled users.
            RecordKey::User(user) => {
                let Some(present) = self.user(user) else { return };
                if present.enabled && present.link.is_none() {
                    let change = UserChange { enabled: Some(false), ..UserChange::default() };
                    undo.push(ChangeUser { user, change });
                }
                if present.block.as_ref().is_none_or(|block| block.until.is_some()) {
                    undo.push(BlockUser {
                        user,
                        reason: REASON.into(),
                        by: by.clone(),
                        for_ms: None,
                    });
                }
            }
            // Its key is known to whoever added it, so it must not go back into stock.
            RecordKey::HardwareToken(device) => undo.push(RevokeDevice { device }),
            RecordKey::Client(client) => undo.push(RemoveClient { client }),
            RecordKey::Policy(policy) => undo.push(RemovePolicy { policy }),
            RecordKey::Campaign(campaign) => undo.push(RemoveCampaign { campaign }),
            RecordKey::Group(group) => {
                if self.group(group).is_some_and(|it| self.members_of(&it.name).next().is_some()) {
                    undo.steps.push(NextStep::Compare);
                } else {
                    undo.push(RemoveGroup::if_empty(self, group));
                }
            }
            RecordKey::Role(ref name) => undo.push(RemoveRole { name: name.clone() }),
            RecordKey::Key(access) => undo.push(EndAccess { access }),
            RecordKey::JoinToken(token) => undo.push(RevokeToken { token }),
            RecordKey::Provider(provider) => undo.push(RemoveProvider { provider }),
            RecordKey::Directory(directory) => undo.push(RemoveDirectory { directory }),
            RecordKey::OutagePlan(directory) => undo.push(RemoveOutagePlan { directory }),
            RecordKey::Source(source) => undo.push(RemoveSource { source }),
            RecordKey::Setting(_) => {}
        }
    }

    fn undo_deletion(&self, record: &RecordKey, undo: &mut Undo) {
        match *record {
            RecordKey::User(user) if self.is_restorable(record) => {
                let name = self.restorable_user(user).map(|entry| &entry.user.name);
                if name.is_some_and(|name| self.user_id(name).is_some()) {
                    undo.steps.push(NextStep::RestoreUser);
                } else {
                    undo.push(RestoreUser { user, name: None });
                }
            }
            RecordKey::User(_)
            | RecordKey::HardwareToken(_)
            | RecordKey::Client(_)
            | RecordKey::Policy(_)
            | RecordKey::Campaign(_)
            | RecordKey::Group(_)
            | RecordKey::Role(_)
            | RecordKey::Key(_)
            | RecordKey::Provider(_)
            | RecordKey::Directory(_)
            | RecordKey::OutagePlan(_)
            | RecordKey::Source(_) => undo.steps.push(NextStep::Recreate),
            RecordKey::JoinToken(_) | RecordKey::Setting(_) => {}
        }
    }
}
