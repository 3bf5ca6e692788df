//! What an administrator chooses about a source.

use std::sync::Arc;

use super::{AttributeMap, DirectoryPreset, SourceLimits};
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::id::{ClientId, DirectoryId, ObjectId, UserId};
use crate::language::Language;
use crate::state::State;
use crate::user::attribute::{GIVEN_NAME, SID, SURNAME};
use crate::user::name_index::FullName;
use crate::user::{Method, User};

/// A source of people.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyncSource {
    /// Unique name, for people.
    pub name: Arc<str>,
    /// How its people arrive.
    pub kind: SourceKind,
    /// The rules in their order. The first that matches a person applies.
    pub rules: Arc<[SyncRule]>,
    /// Seconds from the start of one run to the start of the next.
    pub interval_seconds: u32,
    /// Whether it changes nobody for now.
    pub is_paused: bool,
    /// How many people may vanish in one run without waiting for an approval.
    pub leaver_limit: u32,
    /// Days after which a leaver is deleted. `None`: never.
    pub delete_after_days: Option<u32>,
    /// The country of phone numbers without a country code. Empty: the settings say it.
    pub country: Arc<str>,
    /// Whom it links by name. The first run that finds people in a directory switches this off.
    /// A SCIM source has no such run, so it only links users who were there when this was switched on.
    pub linking: Linking,
    /// Which waiting leavers get the new entry that has their name. The end of a run switches this off.
    pub relinking: Linking,
    /// What it may claim for its people.
    pub limits: SourceLimits,
    /// The further attributes that its users get.
    pub attributes: Arc<[SyncedAttribute]>,
    /// The usernames that an administrator has chosen for some entries, sorted by entry. They replace the
    /// entries' own names, which namesakes have.
    pub usernames: Arc<[(ObjectId, FullName)]>,
}

/// One of a user's [further attributes](crate::user::attribute), and where a source has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyncedAttribute {
    /// Its name here.
    pub name: Arc<str>,
    /// The name of an LDAP attribute, or the path of a SCIM attribute.
    pub from: Arc<str>,
}

/// How the people of a source arrive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SourceKind {
    /// The leader reads a directory.
    Directory(DirectorySource),
    /// A SCIM client sends them.
    Scim {
        /// The program whose keys may do that. It is added and removed with the source.
        client: ClientId,
    },
}

/// How to read the people of a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DirectorySource {
    /// The directory, which nodes ask by LDAP.
    pub id: DirectoryId,
    /// Its product.
    pub preset: DirectoryPreset,
    /// The filter (RFC 4515) that tells people from other entries.
    pub person_filter: Arc<str>,
    /// The attributes from which a person's fields are read.
    pub attributes: AttributeMap,
}

/// Which existing users a source takes over because a person has their name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Linking {
    /// None. A newcomer with the name of an existing user is passed over.
    #[default]
    Off,
    /// Users without a role.
    Users,
    /// Administrators too, once their pair is confirmed. Only somebody who may change administrators can choose this.
    Everybody,
}

/// Whom a rule matches, and what these people get. A person must meet all of its conditions, so a
/// rule without any matches everybody.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SyncRule {
    /// The container or unit that holds the person, at any depth.
    pub container: Option<SourceObject>,
    /// The group of which the person is a member.
    pub group: Option<SourceObject>,
    /// Whether members of groups inside `group` count, at any depth.
    pub is_nested: bool,
    /// A filter (RFC 4515) that selects the person. Empty: there is none.
    pub filter: Arc<str>,
    /// Whether those whom it matches are not synchronised. It then gives nothing.
    pub excludes: bool,
    /// The groups that the user gets.
    pub groups: Arc<[Arc<str>]>,
    /// The attributes that hold phone numbers, the preferred one first.
    pub phones: Arc<[Arc<str>]>,
    /// The language, unless the source or the user names another.
    pub language: Option<Language>,
    /// How the user is asked, until the user chooses.
    pub method: Option<Method>,
    /// Whether a user without a method gets an invitation by mail.
    pub invites: bool,
}

/// A group or container of a source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceObject {
    /// The id by which a rule finds it after a rename. `None`: the name identifies it.
    pub id: Option<ObjectId>,
    /// Its distinguished name when the rule was made, or the name of a SCIM group.
    pub name: Arc<str>,
}

impl SyncSource {
    /// A source with the default settings and no rules.
    pub fn new(name: Arc<str>, kind: SourceKind) -> Self {
        Self {
            name,
            kind,
            rules: Arc::default(),
            interval_seconds: 300,
            is_paused: false,
            leaver_limit: 5,
            delete_after_days: Some(90),
            country: Arc::default(),
            linking: Linking::Users,
            relinking: Linking::Off,
            limits: SourceLimits::default(),
            attributes: Arc::default(),
            usernames: Arc::default(),
        }
    }

    /// How its directory is read. `None`: it is a SCIM source.
    pub fn directory(&self) -> Option<&DirectorySource> {
        match &self.kind {
            SourceKind::Directory(directory) => Some(directory),
            SourceKind::Scim { .. } => None,
        }
    }

    /// The username that an administrator has chosen for the entry `object`.
    pub fn chosen_username(&self, object: ObjectId) -> Option<&FullName> {
        let place = self.usernames.binary_search_by_key(&object, |(entry, _)| *entry).ok()?;
        self.usernames.get(place).map(|(_, name)| name)
    }

    /// The attributes that a new source of this kind reads.
    pub fn usual_attributes(&self) -> Vec<SyncedAttribute> {
        let usual: &[_] = match self.directory().map(|directory| directory.preset) {
            Some(DirectoryPreset::ActiveDirectory) => {
                &[(GIVEN_NAME, "givenName"), (SURNAME, "sn"), (SID, "objectSid")]
            }
            Some(DirectoryPreset::OpenLdap | DirectoryPreset::FreeIpa) => {
                &[(GIVEN_NAME, "givenName"), (SURNAME, "sn")]
            }
            None => &[(GIVEN_NAME, "name.givenName"), (SURNAME, "name.familyName")],
        };
        let synced =
            |&(name, from): &(&str, &str)| SyncedAttribute { name: name.into(), from: from.into() };
        usual.iter().map(synced).collect()
    }

    /// The groups that its rules give, and that its limits allow.
    pub fn group_names(&self) -> impl Iterator<Item = &Arc<str>> {
        let given = self.rules.iter().map(|rule| &rule.groups);
        given.chain(&self.limits.groups).flat_map(|names| names.iter())
    }

    /// Whether the same people could become other users than under `earlier`, or be deleted at
    /// another time.
    pub(crate) fn treats_people_unlike(&self, earlier: &Self) -> bool {
        self.reads_unlike(earlier) || self.delete_after_days != earlier.delete_after_days
    }

    /// Whether a run must look at everybody again after a change from `earlier`.
    pub(crate) fn needs_full_run_after(&self, earlier: &Self) -> bool {
        let opens_linking = self.linking != earlier.linking && self.linking != Linking::Off;
        opens_linking || self.reads_unlike(earlier) || self.leaver_limit != earlier.leaver_limit
    }

    fn reads_unlike(&self, other: &Self) -> bool {
        (&self.kind, &self.rules, &self.country, &self.limits, &self.attributes)
            != (&other.kind, &other.rules, &other.country, &other.limits, &other.attributes)
            || self.usernames != other.usernames
    }
}

impl State {
    /// Drops the username that was chosen for the entry of `user`, who is being deleted.
    pub(crate) fn forget_chosen_username(&mut self, user: &User) {
        let Some(link) = user.link.as_deref() else { return };
        if self.source(link.source).is_some_and(|it| it.chosen_username(link.object).is_some())
            && let Some(record) = self.sources.record_mut(link.source)
        {
            let source = Arc::make_mut(&mut record.source);
            let others = source.usernames.iter().filter(|(entry, _)| *entry != link.object);
            source.usernames = others.cloned().collect();
        }
    }
}

impl DirectorySource {
    /// Reads a directory with the filter and attributes of its preset.
    pub fn new(id: DirectoryId, preset: DirectoryPreset) -> Self {
        let person_filter = preset.person_filter().into();
        Self { id, preset, person_filter, attributes: preset.attributes() }
    }
}

impl Linking {
    /// The most that `actor` may choose.
    pub fn widest(state: &State, actor: &Actor) -> Self {
        match state.check_permission(actor, Permission::EditAdministrators, None) {
            Ok(()) => Self::Everybody,
            Err(_) => Self::Users,
        }
    }

    /// Whether `user` may be taken over.
    pub(crate) fn covers(self, state: &State, user: UserId) -> bool {
        match self {
            Self::Off => false,
            Self::Users => state.grants(user).is_empty(),
            Self::Everybody => true,
        }
    }
}
