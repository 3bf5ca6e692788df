//! What ties a user to a person of a source.

use std::sync::Arc;

use super::Departure;
use crate::id::{GroupId, ObjectId, SourceId};
use crate::language::Language;
use crate::time::Timestamp;
use crate::time_correction::Shift;
use crate::user::device::Phone;
use crate::user::{Method, User};

/// What ties a user to a person of a source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceLink {
    /// The source.
    pub source: SourceId,
    /// The source's own id for the person. Nothing else identifies the person.
    pub object: ObjectId,
    /// The distinguished name of the entry. Empty for SCIM.
    pub dn: Arc<str>,
    /// The place of the rule that matched last, from zero.
    pub rule: Option<u8>,
    /// Whether the person is still there.
    pub standing: Standing,
    /// Whether the user existed before, and was linked by name.
    pub was_local: bool,
    /// Whether the source's invitation was sent.
    pub invitation: InvitationState,
    /// What a SCIM client must get back.
    pub scim: Option<Arc<ScimRecord>>,
    /// The groups that administrators have added, sorted. The source gives the user's other groups.
    pub local_groups: Arc<[Arc<str>]>,
    /// The groups that the user has left at the source, and whose stricter policy stays until somebody
    /// approves.
    pub departures: Arc<[Departure]>,
    /// The names of these groups. Policies know groups by name.
    pub(crate) held_groups: Arc<[Arc<str>]>,
    /// When the user left other groups that have a stricter policy. It returns if they are emptied soon after.
    pub(crate) recent_departures: Arc<[(GroupId, Timestamp)]>,
    /// Whether the user was disabled before leaving, so that a return does not enable the user.
    pub(crate) stays_disabled: bool,
    /// Whether a SCIM client has deactivated the user without a permanent ID.
    pub(crate) needs_confirmation: bool,
    /// The last [`SourcePerson::password_changed`](super::SourcePerson::password_changed).
    pub(crate) password_changed: Option<Timestamp>,
    /// Whether that is instead the time at which the user changed the password in a sign-in.
    pub(crate) is_password_renewed: bool,
    /// Log index of the last change by the source.
    pub revision: u64,
    /// The time of that change.
    pub modified: Timestamp,
    /// Whether the mail address is a name of the user, and the source gave it as no other name.
    pub(crate) has_mail_alias: bool,
    /// Whether the source has given new names that the user could not get. The old ones then yield.
    pub(crate) has_stale_names: bool,
    /// The phones that the source has given. One that was revoked since is not given again.
    pub(crate) phones: Arc<[Phone]>,
    /// The language that the source gave last. Another one is the user's own choice.
    pub(crate) language: Option<Language>,
    /// The same for the method.
    pub(crate) method: Option<Method>,
}

/// Whether a linked person is still there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// The source has the person.
    Present,
    /// The person has vanished, and stays enabled without roles until somebody approves, or for a day.
    Waiting {
        /// Since when.
        since: Timestamp,
        /// The number of the batch among those that made leavers wait. An approval names one.
        hold: u64,
    },
    /// The person has left, and is disabled.
    Left {
        /// Since when.
        since: Timestamp,
        /// Whether this counts towards the source's limit. It does not after an approval.
        is_counted: bool,
    },
}

/// Whether a user has had the invitation of a source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InvitationState {
    /// No, and none is needed now.
    Unneeded,
    /// The leader will send it.
    Due,
    /// Its code is stored, but no mail server is known to have accepted it.
    Sending,
    /// Yes, or the user had a method already.
    Sent,
}

/// What a SCIM client has sent about a user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScimRecord {
    /// The client's own id for the user. May be empty.
    pub external_id: Arc<str>,
    /// The attributes as JSON. The state does not look inside.
    pub attributes: Arc<str>,
    /// The SCIM groups of which the user is a member, sorted.
    pub groups: Arc<[ObjectId]>,
    /// Whether the client has deleted the user.
    pub is_deleted: bool,
}

impl InvitationState {
    /// Whether the leader still has to send it.
    pub fn is_pending(self) -> bool {
        matches!(self, Self::Due | Self::Sending)
    }
}

impl SourceLink {
    /// The link of a person who has got nothing from the source yet.
    pub(super) fn new(source: SourceId, object: ObjectId, was_local: bool) -> Self {
        Self {
            source,
            object,
            dn: Arc::default(),
            rule: None,
            standing: Standing::Present,
            was_local,
            invitation: InvitationState::Unneeded,
            scim: None,
            local_groups: Arc::default(),
            departures: Arc::default(),
            held_groups: Arc::default(),
            recent_departures: Arc::default(),
            stays_disabled: false,
            needs_confirmation: false,
            password_changed: None,
            is_password_renewed: false,
            revision: 0,
            modified: Timestamp(0),
            has_mail_alias: false,
            has_stale_names: false,
            phones: Arc::default(),
            language: None,
            method: None,
        }
    }

    /// Since when the user is a leaver who was disabled.
    pub fn left(&self) -> Option<Timestamp> {
        match self.standing {
            Standing::Left { since, .. } => Some(since),
            Standing::Present | Standing::Waiting { .. } => None,
        }
    }

    /// The same link, with the times corrected that a clock stamped while it ran ahead.
    pub(crate) fn corrected(&self, shift: Shift) -> Self {
        let mut link = Self { modified: shift.moment(self.modified), ..self.clone() };
        if let Standing::Waiting { since, .. } | Standing::Left { since, .. } = &mut link.standing {
            *since = shift.moment(*since);
        }
        let recent = self.recent_departures.iter();
        link.recent_departures = recent.map(|&(group, time)| (group, shift.moment(time))).collect();
        link
    }
}

impl User {
    /// Whether the user was disabled because the source no longer has the person.
    pub fn is_leaver(&self) -> bool {
        self.link.as_ref().is_some_and(|link| link.left().is_some())
    }
}
