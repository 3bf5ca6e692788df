//! A source that a command adds or replaces, and its checks.

use crate::access::actor::Actor;
use crate::access::owner::is_owner;
use crate::access::permission::Permission;
use crate::command::refusal::{check_count, check_text};
use crate::command::{Countable, Refusal, Text};
use crate::directory::{Bind, DirectoryKind, Ldap};
use crate::id::SourceId;
use crate::limits::{
    DELETE_AFTER_DAYS_MAX, DN_BYTES_MAX, LEAVER_LIMIT_MAX, SOURCE_ATTRIBUTES_MAX,
    SOURCE_LIMITS_MAX, SOURCE_PHONES_MAX, SOURCE_RULES_MAX, SOURCE_USERNAMES_MAX,
    SYNC_INTERVAL_SECONDS, USER_GROUPS_MAX,
};
use crate::state::State;
use crate::sync::{
    DirectorySource, Linking, SourceKind, SourceLimits, SyncRule, SyncSource, SyncedAttribute,
};
use crate::user::attribute;

/// A source to add, or the replacement for the one with this id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutSource {
    /// Drawn at random by the proposer, or that of the source to replace.
    pub id: SourceId,
    /// The source.
    pub source: SyncSource,
}

impl PutSource {
    /// Checks the source against `state`. A preview does this for a draft.
    ///
    /// # Errors
    /// Says what is wrong.
    pub fn check(&self, state: &State) -> Result<(), Refusal> {
        let Self { id, ref source } = *self;
        check_text(&source.name, true, Text::SourceName)?;
        if state.source_by_name(&source.name).is_some_and(|(other, _)| other != id) {
            return Err(Refusal::SourceExists(source.name.clone()));
        }
        let (shortest, longest) = SYNC_INTERVAL_SECONDS.into_inner();
        require(SYNC_INTERVAL_SECONDS.contains(&source.interval_seconds), || {
            format!("the interval must be {shortest} to {longest} seconds")
        })?;
        require(source.leaver_limit <= LEAVER_LIMIT_MAX, || {
            format!("the deletion threshold must be {LEAVER_LIMIT_MAX} or less")
        })?;
        require(source.delete_after_days.is_none_or(|days| days <= DELETE_AFTER_DAYS_MAX), || {
            format!(
                "the retention period for deprovisioned users must be at most \
                 {DELETE_AFTER_DAYS_MAX} days, or unlimited"
            )
        })?;
        check_text(&source.country, false, Text::Profile)?;
        check_count(source.rules.len(), SOURCE_RULES_MAX, Countable::Rules)?;
        source.rules.iter().try_for_each(check_rule)?;
        require(source.usernames.len() <= SOURCE_USERNAMES_MAX, || {
            format!("at most {SOURCE_USERNAMES_MAX} users of a sync source can be renamed")
        })?;
        require(source.usernames.is_sorted_by(|one, next| one.0 < next.0), || {
            "an entry can have only one username".to_owned()
        })?;
        check_limits(&source.limits)?;
        check_synced_attributes(source)?;
        source.group_names().try_for_each(|name| state.check_takes_members(name))?;
        match &source.kind {
            SourceKind::Directory(directory) => check_directory(state, directory),
            SourceKind::Scim { .. } => {
                let is_plain = |rule: &SyncRule| rule.container.is_none() && rule.filter.is_empty();
                require(source.rules.iter().all(is_plain), || {
                    "a SCIM sync rule must match a group or all users; it cannot have an OU or \
                     filter"
                        .to_owned()
                })
            }
        }
    }

    /// Checks that `actor` may make the source link whom it links, and change whom it has.
    pub(super) fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        authorize_source(state, actor)?;
        if state.source(self.id).is_some_and(|old| self.source.treats_people_unlike(old)) {
            authorize_steering(state, actor, self.id)?;
        }
        if state.source(self.id).is_none_or(|old| self.source.treats_people_unlike(old)) {
            state.authorize_feeding(actor, self.id, &self.source)?;
            state.authorize_joining(actor, self.source.group_names())?;
        }
        authorize_linking(state, actor, self.source.linking)?;
        authorize_linking(state, actor, self.source.relinking)
    }
}

/// A source adds, changes and deletes users, so changing it needs that permission too.
pub(in crate::command) fn authorize_source(state: &State, actor: &Actor) -> Result<(), Refusal> {
    state.check_permission(actor, Permission::EditDirectories, None)?;
    state.check_permission(actor, Permission::EditUsers, None)
}

/// A change of what a source reports can disable its users, and give them the roles of its groups.
/// If an owner is among them, the change
/// needs the permission to change administrators.
pub(in crate::command) fn authorize_steering(
    state: &State,
    actor: &Actor,
    source: SourceId,
) -> Result<(), Refusal> {
    if let Some(record) = state.source(source) {
        state.authorize_feeding(actor, source, record)?;
    }
    let has_owner = state.administrators().any(|(id, grants)| {
        is_owner(grants) && state.link(id).is_some_and(|link| link.source == source)
    });
    if has_owner {
        state.check_permission(actor, Permission::EditAdministrators, None)
    } else {
        Ok(())
    }
}

/// A source that links an administrator can rename and disable that administrator.
pub(super) fn authorize_linking(
    state: &State,
    actor: &Actor,
    linking: Linking,
) -> Result<(), Refusal> {
    match linking {
        Linking::Off | Linking::Users => Ok(()),
        Linking::Everybody => state.check_permission(actor, Permission::EditAdministrators, None),
    }
}

/// Checks that `actor` speaks for the source: a node, its SCIM client, or somebody who may steer it.
pub(super) fn authorize_report(state: &State, actor: &Actor, id: SourceId) -> Result<(), Refusal> {
    let is_own = |client| state.source_of_client(client).is_some_and(|(own, _)| own == id);
    match *actor {
        Actor::Application { client, .. } if is_own(client) => {
            state.check_permission(actor, Permission::Provision, None)
        }
        _ => authorize_source(state, actor).and_then(|()| authorize_steering(state, actor, id)),
    }
}

fn check_directory(state: &State, source: &DirectorySource) -> Result<(), Refusal> {
    let directory = state.directory(source.id).ok_or(Refusal::DirectoryUnknown)?;
    let can_search =
        matches!(directory.kind, DirectoryKind::Ldap(Ldap { bind: Bind::Search(_), .. }));
    require(can_search, || {
        let name = &directory.name;
        format!(
            "directory {name:?} cannot be searched; a sync source requires an LDAP directory \
             with a base DN"
        )
    })?;
    require(!source.person_filter.trim().is_empty() && !source.attributes.name.is_empty(), || {
        "a sync source requires a user filter and a username attribute".to_owned()
    })?;
    check_long_text(&source.person_filter)?;
    source.attributes.fields().into_iter().try_for_each(|(_, name)| check_attribute(name))
}

fn check_rule(rule: &SyncRule) -> Result<(), Refusal> {
    rule.container.iter().chain(&rule.group).try_for_each(|it| check_long_text(&it.name))?;
    check_long_text(&rule.filter)?;
    check_count(rule.groups.len(), USER_GROUPS_MAX, Countable::Groups)?;
    rule.groups.iter().try_for_each(|group| check_text(group, true, Text::Profile))?;
    require(rule.phones.len() <= SOURCE_PHONES_MAX, || {
        format!("a sync rule can have at most {SOURCE_PHONES_MAX} phone attributes")
    })?;
    rule.phones.iter().try_for_each(|name| check_attribute(name))
}

fn check_synced_attributes(source: &SyncSource) -> Result<(), Refusal> {
    require(source.attributes.len() <= SOURCE_ATTRIBUTES_MAX, || {
        format!("a sync source can read at most {SOURCE_ATTRIBUTES_MAX} additional attributes")
    })?;
    for (place, SyncedAttribute { name, from }) in source.attributes.iter().enumerate() {
        attribute::check_name(name).map_err(|it| Refusal::SourceInvalid(it.to_string().into()))?;
        let is_first = source.attributes.iter().take(place).all(|other| other.name != *name);
        require(is_first, || format!("the attribute {name} is listed more than once"))?;
        require(!from.is_empty(), || format!("the attribute {name} has no source attribute"))?;
        match source.kind {
            SourceKind::Directory(_) => check_attribute(from)?,
            SourceKind::Scim { .. } => check_text(from, true, Text::BindName)?,
        }
    }
    Ok(())
}

fn check_limits(SourceLimits { domains, groups }: &SourceLimits) -> Result<(), Refusal> {
    [Some(domains), groups.as_ref()].into_iter().flatten().try_for_each(|names| {
        require(names.len() <= SOURCE_LIMITS_MAX, || {
            format!("a sync source can have at most {SOURCE_LIMITS_MAX} allowed domains or groups")
        })?;
        names.iter().try_for_each(|name| check_text(name, true, Text::Profile))
    })
}

pub(in crate::command) fn check_long_text(text: &str) -> Result<(), Refusal> {
    require(text.len() <= DN_BYTES_MAX && !text.chars().any(char::is_control), || {
        format!(
            "a filter or distinguished name cannot exceed {DN_BYTES_MAX} bytes or contain \
             control characters"
        )
    })
}

/// An attribute is a name or an object identifier, perhaps with options (RFC 4512 section 2.5).
fn check_attribute(name: &str) -> Result<(), Refusal> {
    check_text(name, false, Text::BindName)?;
    let is_valid = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.;_".contains(&byte));
    require(is_valid, || format!("{name:?} is not a valid attribute name"))
}

pub(super) fn require(is_so: bool, otherwise: impl FnOnce() -> String) -> Result<(), Refusal> {
    if is_so { Ok(()) } else { Err(Refusal::SourceInvalid(otherwise().into())) }
}
