//! Roles, and the administrators who have them.
//!
//! An administrator is a user with a role. Roles may be limited to groups: then they cover only the
//! users who are in one of these groups. Somebody who can open the socket of a node needs no role.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::access::Holder;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::CONSOLE;
use crate::command::Refusal;
use crate::id::{GroupId, UserId};
use crate::login::attempt::Reason;
use crate::state::State;
use crate::user::User;

/// The role that may do everything, also change administrators. There is always somebody who has
/// it, once somebody has.
pub const OWNER: &str = "owner";

/// What an owner may do, and the role `administrator` may not.
pub(super) const OWNER_ONLY: [Permission; 3] =
    [Permission::BackUp, Permission::EditAdministrators, Permission::ReadKeys];

/// The roles that every cluster has, and what they are for.
const BUILT_IN: [(&str, &str); 4] = [
    (OWNER, "may do everything"),
    ("administrator", "may do everything but read keys, take backups and change administrators"),
    (
        "helpdesk",
        "helps users, but never reads or chooses a secret and never touches an administrator",
    ),
    ("auditor", "sees everything and changes nothing"),
];

/// A role that an administrator has made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Role {
    /// What it allows, sorted.
    pub permissions: Arc<[Permission]>,
}

impl Role {
    /// Its permissions, with those that they imply.
    fn allows(&self) -> BTreeSet<Permission> {
        let implied = self.permissions.iter().flat_map(|one| one.implied());
        self.permissions.iter().chain(implied).copied().collect()
    }
}

/// A role that somebody has.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Grant {
    /// The name of the role.
    pub role: Arc<str>,
    /// The groups whose users it covers, sorted. Empty: it covers everybody.
    pub groups: Arc<[Arc<str>]>,
    /// The group that gives the role to its members. `None`: it was given directly.
    pub via: Option<GroupId>,
}

/// The users to whom somebody may do something.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UserScope {
    /// All of them, and everything else.
    Everybody,
    /// Those who are in one of these groups.
    Groups(BTreeSet<Arc<str>>),
}

impl UserScope {
    /// Whether it covers `user`. `None` stands for anything but a user.
    pub fn covers(&self, user: Option<&User>) -> bool {
        match self {
            Self::Everybody => true,
            Self::Groups(groups) => {
                user.is_some_and(|user| groups.iter().any(|group| user.is_in(group)))
            }
        }
    }
}

/// Whether a group can have a role with these permissions. Those who manage a group, also in a
/// directory, must not be able to make an owner.
pub fn suits_groups<'a>(permissions: impl IntoIterator<Item = &'a Permission>) -> bool {
    permissions.into_iter().all(|permission| !OWNER_ONLY.contains(permission))
}

/// Whether every cluster has a role of this name.
pub fn is_built_in(role: &str) -> bool {
    BUILT_IN.iter().any(|(name, _)| *name == role)
}

fn built_in(role: &str) -> Option<BTreeSet<Permission>> {
    use Permission::{HelpUsers, SeeLogins, SeeUsers};
    let among =
        |fits: fn(&Permission) -> bool| Permission::of_administrators().filter(fits).collect();
    Some(match role {
        OWNER => among(|_| true),
        "administrator" => among(|one| !OWNER_ONLY.contains(one)),
        "helpdesk" => [HelpUsers, SeeLogins, SeeUsers].into(),
        "auditor" => among(|one| one.only_shows()),
        _ => return None,
    })
}

impl State {
    /// All roles: name, purpose and permissions. First those that every cluster has.
    pub fn roles(&self) -> impl Iterator<Item = (&str, &str, BTreeSet<Permission>)> {
        let own = self.roles.iter().map(|(name, role)| (&**name, "", role.allows()));
        let built_in = BUILT_IN
            .iter()
            .map(|&(name, purpose)| (name, purpose, built_in(name).unwrap_or_default()));
        built_in.chain(own)
    }

    /// What the role of this name allows.
    pub fn role(&self, name: &str) -> Option<BTreeSet<Permission>> {
        built_in(name).or_else(|| self.roles.get(name).map(|role| role.allows()))
    }

    /// The administrators, and their roles.
    pub fn administrators(&self) -> impl Iterator<Item = (UserId, &[Grant])> {
        self.administrators.iter().map(|(id, grants)| (*id, &**grants))
    }

    /// The roles of a user.
    pub fn grants(&self, id: UserId) -> &[Grant] {
        self.administrators.get(&id).map(|grants| &**grants).unwrap_or_default()
    }

    /// Whether `actor` may do what needs `permission`, to the user `about` if it is about one.
    ///
    /// # Errors
    /// Says what is missing.
    pub fn check_permission(
        &self,
        actor: &Actor,
        permission: Permission,
        about: Option<UserId>,
    ) -> Result<(), Refusal> {
        self.check_within(Self::reach, actor, permission, about)
    }

    /// The same, as if nothing were held for the review of a gap. That hold takes no right away for good.
    pub(super) fn check_granted(
        &self,
        actor: &Actor,
        permission: Permission,
        about: Option<UserId>,
    ) -> Result<(), Refusal> {
        self.check_within(Self::granted_reach, actor, permission, about)
    }

    fn check_within(
        &self,
        reach_of: fn(&Self, &Actor, Permission) -> Result<UserScope, Refusal>,
        actor: &Actor,
        permission: Permission,
        about: Option<UserId>,
    ) -> Result<(), Refusal> {
        let reach = reach_of(self, actor, permission)?;
        if !reach.covers(about.and_then(|user| self.user(user)).map(Arc::as_ref)) {
            return Err(Refusal::NotPermitted(permission));
        }
        // Somebody who may set an administrator's password could do what that one may do.
        // And nobody gives a second factor to themselves.
        let touches = about.is_some_and(|user| !self.grants(user).is_empty());
        let is_limited = !matches!(actor, Actor::Node(_) | Actor::Local { .. });
        let changes = !permission.only_shows() && permission != Permission::LogUsersIn;
        if is_limited && touches && changes && permission != Permission::EditAdministrators {
            return self.check_within(reach_of, actor, Permission::EditAdministrators, None);
        }
        Ok(())
    }

    /// Whether `actor` may do what needs `permission`, to some users at least.
    ///
    /// # Errors
    /// Says what is missing.
    pub fn check_some(&self, actor: &Actor, permission: Permission) -> Result<(), Refusal> {
        self.reach(actor, permission).map(drop)
    }

    /// The users to whom `actor` may do what needs `permission`.
    ///
    /// # Errors
    /// When there are none.
    pub fn reach(&self, actor: &Actor, permission: Permission) -> Result<UserScope, Refusal> {
        let reach = self.granted_reach(actor, permission)?;
        self.check_review_hold(actor, permission)?;
        Ok(reach)
    }

    fn granted_reach(&self, actor: &Actor, permission: Permission) -> Result<UserScope, Refusal> {
        let person = |id| {
            self.check_admitted(id)?;
            if self.has_suspended_roles(id) {
                return Err(Refusal::NoAdministrator);
            }
            let grants = self.grants_with(id, permission);
            Ok::<_, Refusal>(grants.map(|grant| &*grant.groups).collect::<Vec<_>>())
        };
        let covered = match actor {
            Actor::Node(_) | Actor::Local { .. } => return Ok(UserScope::Everybody),
            Actor::Administrator { user, .. } => person(*user)?,
            Actor::User(_) => Vec::new(),
            Actor::Session { user, session } => {
                let access =
                    self.open_access(*session, self.time).filter(|it| it.person() == Some(*user));
                let access = access.ok_or(Refusal::AccessUnknown)?;
                // Other clients may ask for less than administrators must show.
                if !matches!(access.holder, Holder::Person { client: CONSOLE, .. }) {
                    return Err(Refusal::NotPermitted(permission));
                }
                let covered = person(*user)?;
                if !covered.is_empty() && access.withheld.contains(&permission) {
                    return Err(Refusal::OwnFactorNeeded);
                }
                covered
            }
            Actor::Application { key, .. }
                if !permission.outlasts_hold() && self.is_key_held(*key) =>
            {
                return Err(Refusal::KeyHeld);
            }
            Actor::Application { key, .. } => match self
                .open_access(*key, self.time)
                .map(|key| &key.holder)
            {
                Some(Holder::Application { permissions, groups, .. }) => {
                    let implied = permissions.iter().flat_map(|one| one.implied());
                    let mut allowed = permissions.iter().chain(implied);
                    allowed.find(|one| **one == permission).map(|_| &**groups).into_iter().collect()
                }
                Some(Holder::Person { .. }) | None => return Err(Refusal::AccessUnknown),
            },
        };
        let is_unlimited = covered.iter().any(|groups| groups.is_empty());
        match is_unlimited {
            true => Ok(UserScope::Everybody),
            false if covered.is_empty() || !permission.is_about_users() => {
                Err(Refusal::NotPermitted(permission))
            }
            false => Ok(UserScope::Groups(covered.into_iter().flatten().cloned().collect())),
        }
    }

    /// Whether a role of `user` has `permission`, for some users at least.
    pub(super) fn holds(&self, user: UserId, permission: Permission) -> bool {
        self.grants_with(user, permission).next().is_some()
    }

    fn grants_with(&self, user: UserId, permission: Permission) -> impl Iterator<Item = &Grant> {
        self.grants(user).iter().filter(move |grant| {
            self.role(&grant.role).is_some_and(|allowed| allowed.contains(&permission))
        })
    }

    /// Whether the user is in [good standing](State::check_standing), as far as `apply` may ask. A lock does
    /// not count: anybody could cause one by wrong passwords.
    pub fn is_admitted(&self, id: UserId) -> bool {
        match self.check_standing(id, self.time) {
            Ok(()) => true,
            Err(reason) => reason == Reason::Inactive && !self.rules().keeps_evidence,
        }
    }

    pub(crate) fn check_admitted(&self, id: UserId) -> Result<(), Refusal> {
        match self.is_admitted(id) {
            true => Ok(()),
            false => Err(Refusal::NoAdministrator),
        }
    }
}
