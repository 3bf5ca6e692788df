//! Who would check a user's password at an application: the first source that knows the user.
//!
//! The state cannot tell whom a directory knows. A node can look users up, and passes the result in.

use std::collections::BTreeMap;

use super::Situation;
use super::front::Front;
use crate::client::{FirstFactor, Source};
use crate::directory::DirectoryKind;
use crate::id::{DirectoryId, UserId};

/// Whether a directory has an account for a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// It has.
    Found,
    /// It has none.
    Missing,
    /// It is down, or cannot be searched.
    Unknown,
}

/// What a node has looked up. A user who was not looked up counts as found.
pub type Accounts = BTreeMap<(UserId, DirectoryId), Presence>;

/// Why a user's right password does not work. The later it is in this list, the closer it is to working.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PasswordObstacle {
    /// The application takes only local passwords, and the user has none.
    NoLocalPassword,
    /// None of the application's directories knows the user.
    NotInDirectory,
    /// The application sends MS-CHAPv2, which no source can check for this user.
    Mschap,
    /// The password is temporary, and the user cannot change it here.
    Temporary,
}

impl Situation<'_> {
    /// The directories in which a node must look the user up to know who checks the password.
    pub fn directories_to_search(&self) -> Vec<DirectoryId> {
        let Some((_, user)) = self.user else { return Vec::new() };
        let sources = self.policy.first_factor.sources_for(self.state, user).iter().copied();
        let usable = sources.filter(|source| self.obstacle_of(*source).is_none());
        let directories = usable.map_while(|source| match source {
            Source::Local => None,
            Source::Directory(id) => Some(id),
        });
        let directories: Vec<_> = directories.collect();
        let sync_source = user.link.as_ref().and_then(|link| self.state.source(link.source));
        let own = sync_source.and_then(|source| source.directory());
        // The sync disables users who leave their directory.
        if own.is_some_and(|own| directories.contains(&own.id)) { Vec::new() } else { directories }
    }

    /// The source that would check the password. `None`: the application checks it.
    pub(super) fn password_source(
        &self,
        accounts: &Accounts,
    ) -> Result<Option<Source>, PasswordObstacle> {
        let first_factor = &self.policy.first_factor;
        if *first_factor == FirstFactor::None {
            return Ok(None);
        }
        let own = self.user.map(|(_, user)| first_factor.sources_for(self.state, user));
        let sources = own.unwrap_or_else(|| first_factor.sources());
        let mut closest = PasswordObstacle::NoLocalPassword;
        for &source in sources {
            let is_missing = self.presence_in(source, accounts) == Presence::Missing;
            match self.obstacle_of(source) {
                Some(obstacle) => closest = closest.max(obstacle),
                None if is_missing => closest = closest.max(PasswordObstacle::NotInDirectory),
                None => return Ok(Some(source)),
            }
        }
        Err(closest)
    }

    pub(super) fn presence_in(&self, source: Source, accounts: &Accounts) -> Presence {
        let (Some((user, _)), Source::Directory(directory)) = (self.user, source) else {
            return Presence::Found;
        };
        accounts.get(&(user, directory)).copied().unwrap_or(Presence::Found)
    }

    /// Why `source` cannot check the password, as far as the state knows.
    fn obstacle_of(&self, source: Source) -> Option<PasswordObstacle> {
        let takes_mschap = match source {
            Source::Local => match self.user.and_then(|(_, user)| user.password.as_ref()) {
                Some(password) => password.nt_hash.is_some(),
                None => return Some(PasswordObstacle::NoLocalPassword),
            },
            Source::Directory(id) => match self.state.directory(id) {
                Some(directory) => !matches!(directory.kind, DirectoryKind::Ldap(_)),
                None => return Some(PasswordObstacle::NotInDirectory),
            },
        };
        let sends_mschap = self.state.front(self.asker) == Front::NoText;
        (sends_mschap && !takes_mschap).then_some(PasswordObstacle::Mschap)
    }
}
