//! A person as a source reports it, and what comes of the report.

use std::sync::Arc;

use super::{MembershipChange, ScimRecord};
use crate::id::{ObjectId, UserId};
use crate::time::Timestamp;
use crate::user::device::Phone;
use crate::user::name_index::FullName;
use crate::user::{Method, Profile};

/// A person as a source reports it, with what the matching rule gives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourcePerson {
    /// The source's own id for the person.
    pub object: ObjectId,
    /// Whether the person is there.
    pub presence: Presence,
    /// The distinguished name of the entry. Empty for SCIM.
    pub dn: Arc<str>,
    /// The place of the matching rule, from zero.
    pub rule: Option<u8>,
    /// The names, without the mail address. Others see the first one. A name without a domain is
    /// ignored if another is the same with one.
    pub names: Vec<FullName>,
    /// The descriptive part. The mail address is a name too, unless somebody else needs it.
    pub profile: Profile,
    /// The mirrored groups of a directory that the person is in, at any depth. They add to those in
    /// `profile`, as do the groups in `scim`.
    pub member_of: Vec<ObjectId>,
    /// The phones, the preferred one first. `None` keeps them as they are.
    pub phones: Option<Vec<Phone>>,
    /// How the user is asked, until the user chooses.
    pub method: Option<Method>,
    /// Whether a user without a method gets an invitation.
    pub invites: bool,
    /// What could not be read, as a sentence for the list of problems. Empty: nothing.
    pub remark: Arc<str>,
    /// When the directory's password was last set. Zero: never, or the user must change it. `None`: the
    /// source has no passwords.
    pub password_changed: Option<Timestamp>,
    /// What a SCIM client must get back.
    pub scim: Option<Arc<ScimRecord>>,
    /// The revision that the user's link must have, or zero if there must be no link. Give it outside
    /// a run, where nothing else keeps a late report from undoing a newer one.
    pub if_revision: Option<u64>,
}

/// Whether a source has a person.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// The person is enabled, and a rule matches.
    Active,
    /// A rule matches, but the account is disabled or has expired.
    Disabled,
    /// The entry was deleted, or no rule matches.
    Gone,
    /// The directory does not show the entry, even by its id, and nothing says that it was deleted.
    Vanished,
    /// The entry cannot be used, and the remark says why. Its user stays as it is.
    Unreadable,
}

/// What a report does to a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncEffect {
    /// Nothing that anybody would notice.
    Unchanged,
    /// It adds the user.
    Added,
    /// It links an existing user by name.
    Linked,
    /// It changes the user.
    Changed,
    /// A leaver is back.
    Returned,
    /// It disables a leaver.
    Left,
    /// The leaver waits for an approval.
    Waiting,
    /// Nothing, because of a problem.
    PassedOver,
}

/// Why a person was passed over, or synchronised only in part.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PersonProblem {
    /// The source's reader or the state cannot use something in the entry.
    #[error("{0}")]
    Invalid(Arc<str>),
    /// Another linked user has the name.
    #[error(
        "another synced user has the username {0}, or has it without a domain; rename one of \
         them in the source"
    )]
    NameTaken(Arc<str>),
    /// A user without a source has the name, and the source does not link this user.
    #[error(
        "a local user already has the username {0}; if they are the same user, confirm the link \
         (only an owner can link an administrator); otherwise rename one of them"
    )]
    LocalNamesake(Arc<str>),
    /// A leaver who waits for an approval has the name.
    #[error("a user pending deprovisioning still has the username {0}")]
    WaitingNamesake(Arc<str>),
    /// The user is synchronised, but the mail address is no name.
    #[error(
        "cannot sign in as {0} because another user has this username; the user's other \
         usernames still work"
    )]
    MailShared(Arc<str>),
    /// The user belongs to the source with this name.
    #[error("this user is already synced from {0:?}")]
    OtherSource(Arc<str>),
    /// No owner could sign in afterwards.
    #[error(
        "this user is the only owner and was not updated; assign the owner role to another user"
    )]
    LastOwner,
    /// The link does not have the revision that the report names.
    #[error("the user was modified during the sync")]
    ChangedMeanwhile,
    /// The user is synchronised, but keeps a phone that the source no longer has.
    #[error(
        "this administrator's only method is a phone that was removed from the source; add \
         another method, and the next sync will remove the phone"
    )]
    OutdatedPhone,
    /// The source may not give this name. A user who exists is a leaver.
    #[error("the username {0} is not in one of the sync source's allowed domains")]
    NameOutsideDomains(Arc<str>),
    /// The user is synchronised without this mail address.
    #[error(
        "the email address {0} is not in one of the sync source's allowed domains, and was skipped"
    )]
    MailOutsideDomains(Arc<str>),
    /// The person looks like a leaver, but no permanent ID says so.
    #[error(
        "this may be the deprovisioned user {0}, but no permanent ID proves it; confirm or reject \
         the link"
    )]
    AwaitsConfirmation(Arc<str>),
}

/// What a report has done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PersonOutcome {
    /// What it has done to the user.
    pub effect: SyncEffect,
    /// What was wrong. Unless the person was passed over, everything else was applied.
    pub problem: Option<PersonProblem>,
}

/// What a report would do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forecast {
    /// What it would do to the user. A leaver has [`SyncEffect::Left`], whatever the brake will say.
    pub effect: SyncEffect,
    /// What is wrong.
    pub problem: Option<PersonProblem>,
    /// The user, unless there is none yet.
    pub user: Option<UserId>,
    /// The fields of an existing user that would change, such as `mail`.
    pub fields: Vec<&'static str>,
    /// Whether it would disable somebody, also one who is linked first.
    pub leaves: bool,
    /// The mirrored groups that the user would join and leave, whatever the brake will say.
    pub memberships: MembershipChange,
    /// Whether it would change anything in the state. If not, nobody needs to propose it.
    pub needs_entry: bool,
}

impl SourcePerson {
    /// A report that says nothing but whether the person is there.
    pub fn new(object: ObjectId, presence: Presence) -> Self {
        Self {
            object,
            presence,
            dn: Arc::default(),
            rule: None,
            names: Vec::new(),
            profile: Profile::default(),
            member_of: Vec::new(),
            phones: None,
            method: None,
            invites: false,
            remark: Arc::default(),
            password_changed: None,
            scim: None,
            if_revision: None,
        }
    }
}
