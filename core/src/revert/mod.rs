//! Reviews what somebody has changed, and reverts it.
//!
//! A record of the state is seen as a *form* of independent *slots*: a field, or one item of a list. Each
//! audit record has a [`Trace`] with the slots that its change has edited. A revert writes the earlier values
//! into the present form, only where a slot still has the value that the change left. The difference between
//! the two forms becomes ordinary commands, with their permissions, guards and audit records.
//!
//! * `slots` reads and writes forms; `form/` has one for each kind of record
//! * `trace` compares the forms before and after a change
//! * [`review`] follows the log, and finds what depends on a change; `reliance` says which sign-ins do
//! * `synced` says what came through a sync source; [`secret`] which secrets of applications must be revoked
//! * `undo` turns edits into commands
//!
//! No trace holds a secret or a counter, so no revert can bring back an old secret or a used passcode.

mod form;
mod reliance;
pub mod review;
pub mod secret;
mod slots;
mod synced;
mod trace;
mod undo;

use std::sync::Arc;

use smol_str::SmolStr;
pub(crate) use trace::{Traced, Tracer};

use self::form::user_field;
use crate::client::ExemptionScope;
use crate::format::Format;
use crate::id::{
    AccessId, CampaignId, ClientId, DeviceId, DirectoryId, GroupId, PolicyId, ProviderId, SourceId,
    TokenId, UserId,
};

/// The field of the slot that says whether a record exists. A new or deleted record has no other edit.
const EXISTS: &str = "exists";

/// What an audit record keeps for a review.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trace {
    /// The record that the change is about.
    pub subject: Option<RecordKey>,
    /// How changes of its kind are reverted.
    pub reversal: Reversal,
    /// What it has changed.
    pub edits: Vec<Edit>,
    /// The number of the sign-in that opened the session in which it was made.
    pub sign_in: Option<u64>,
    /// Whether it took a role or a key. Self-service does not.
    pub is_privileged: bool,
    /// The number of the audit record whose change it reverts.
    pub reverts: Option<u64>,
}

/// How a kind of change is reverted. Each command that somebody can ask for states this in
/// [`crate::command`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reversal {
    /// The forms show all that it changes.
    Traced,
    /// It leaves nothing behind that lets anybody in or keeps anybody out.
    NoEffect,
    /// An administrator must take this step, besides any edits that can be reverted.
    Manual(NextStep),
}

/// What an administrator must do about a change that cannot be reverted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum NextStep {
    /// Compare the record with the audit entry, and edit it.
    Compare,
    /// Create the deleted record again.
    Recreate,
    /// Have the user enrol the removed method again.
    Reenrol,
    /// Set a new password.
    ResetPassword,
    /// Set a new PIN.
    ResetPin,
    /// Enter or generate a new secret.
    ReplaceSecret,
    /// Replace the tokens whose keys were exported.
    ReplaceTokens,
    /// Replace every secret, because a backup may be in the wrong hands.
    ReplaceAllSecrets,
    /// Check the list of nodes.
    CheckNodes,
    /// Restore the deleted user, and review again.
    RestoreUser,
    /// Review the administrators who have gained rights.
    ReviewOthers,
    /// Nothing can be done.
    Permanent,
}

/// A change of one slot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edit {
    /// The slot.
    pub slot: Slot,
    /// What its values are.
    pub kind: SlotKind,
    /// Its encoded value before. `None`: there was no such item or record.
    pub before: Option<Arc<[u8]>>,
    /// The same afterwards.
    pub after: Option<Arc<[u8]>>,
}

/// The smallest part of a record that can be reverted by itself.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Slot {
    /// The record.
    pub record: RecordKey,
    /// The name of the field. A released name never changes.
    pub field: SmolStr,
    /// The encoded item, if the field is a list.
    pub item: Option<Arc<[u8]>>,
}

/// What the values of a slot are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SlotKind {
    /// A later value replaces an earlier one completely.
    Plain,
    /// A later value may still contain a part of an earlier one.
    Compound,
    /// Only digests, because the values are secret or too long.
    Opaque(NextStep),
    /// A consequence of other slots, which only a review reads.
    Marker,
}

/// A record of the state that has a form.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RecordKey {
    /// A user, with methods, roles and exemptions.
    User(UserId),
    /// A token with a serial number.
    HardwareToken(DeviceId),
    /// An application.
    Client(ClientId),
    /// A shared policy.
    Policy(PolicyId),
    /// A group.
    Group(GroupId),
    /// A custom role.
    Role(Arc<str>),
    /// A setting.
    Setting(Arc<str>),
    /// An API key.
    Key(AccessId),
    /// A join token.
    JoinToken(TokenId),
    /// A provider.
    Provider(ProviderId),
    /// A directory.
    Directory(DirectoryId),
    /// A sync source.
    Source(SourceId),
    /// A campaign.
    Campaign(CampaignId),
    /// A directory's outage plan.
    OutagePlan(DirectoryId),
}

/// A part of a user that a bulk action changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UserPart {
    /// Whether the user exists.
    Account,
    /// The block.
    Block,
    /// The bypass.
    Bypass,
    /// The end date.
    EndDate,
    /// One exemption.
    Exemption(ExemptionScope),
    /// The hold against deletion.
    Hold,
    /// One method.
    Method(DeviceId),
    /// Whether the user is enabled.
    Status,
}

impl Slot {
    /// Sorts before all slots of `record`.
    fn first_of(record: &RecordKey) -> Self {
        Self { record: record.clone(), field: SmolStr::default(), item: None }
    }

    /// The part of a user that it is, if any.
    pub fn user_part(&self) -> Option<(UserId, UserPart)> {
        let RecordKey::User(user) = self.record else { return None };
        let part = match self.field.as_str() {
            EXISTS => UserPart::Account,
            user_field::BLOCK => UserPart::Block,
            user_field::BYPASS => UserPart::Bypass,
            user_field::EXEMPTIONS => UserPart::Exemption(Format::decode(self.item.as_deref()?)?),
            user_field::HOLD => UserPart::Hold,
            user_field::METHODS => UserPart::Method(Format::decode(self.item.as_deref()?)?),
            user_field::ENABLED => UserPart::Status,
            user_field::END_DATE => UserPart::EndDate,
            _ => return None,
        };
        Some((user, part))
    }
}

impl Edit {
    /// Whether it adds an item to a list.
    fn adds_item(&self) -> bool {
        self.slot.item.is_some() && self.before.is_none()
    }

    /// Whether it creates its record.
    fn is_creation(&self) -> bool {
        self.slot.field == EXISTS && self.after.is_some()
    }
}
