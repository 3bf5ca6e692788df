//! All names of people.
//!
//! A person may have several names: `ann`, `ann@corp.example`, `CORP\ann`, `a.smith`. A name with a
//! domain belongs to one person. This index says who holds a name, and whether one is free.
//! [`naming`](super::naming) says whom a typed name means.
//!
//! [`User::name`](crate::user::User::name) is the name by which others see a person. It has a domain
//! only if somebody else had the bare name first. All further names are in
//! [`User::names`](crate::user::User::names).

use std::borrow::Cow;
use std::fmt;

use smol_str::SmolStr;
use unicode_normalization::UnicodeNormalization;

use crate::command::{Countable, Refusal, check_count};
use crate::id::UserId;
use crate::limits::USER_NAMES_MAX;
use crate::normalize::plain;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::user::name::{NameError, UserName};

/// A name in canonical form, with its domain if it has one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FullName {
    /// The name without the domain.
    pub(crate) user: UserName,
    /// The domain of `DOMAIN\user` or `user@domain`; empty if there is none.
    pub(crate) domain: SmolStr,
}

impl FullName {
    /// Makes `presented` canonical.
    ///
    /// # Errors
    /// As [`UserName::canonical`].
    pub fn canonical(presented: &str) -> Result<Self, NameError> {
        let user = UserName::canonical(presented)?;
        // A name that is only a domain has no other one.
        let is_domain = user.as_str().contains(['@', '\\']);
        let domain = if is_domain { SmolStr::default() } else { domain_of(presented) };
        Ok(Self { user, domain })
    }

    /// Whether it has a domain.
    pub fn has_domain(&self) -> bool {
        !self.domain.is_empty()
    }

    /// Whether it has the form `DOMAIN\name`.
    pub fn has_netbios_domain(&self) -> bool {
        self.has_domain() && !self.domain.contains('.')
    }

    /// The name without the domain.
    pub fn bare(&self) -> &UserName {
        &self.user
    }

    /// Whether both may be names of one person: they are the same, or differ in a domain that one
    /// of them lacks.
    pub fn may_be(&self, other: &Self) -> bool {
        let is_whole = self.has_domain() && other.has_domain();
        self.user == other.user && (!is_whole || self.is_beside(other))
    }

    /// Whether both names have the same domain, as far as one can tell.
    fn is_beside(&self, other: &Self) -> bool {
        let (one, other) = (&*self.domain, &*other.domain);
        match one.contains('.') == other.contains('.') {
            true => one == other,
            false => one.split('.').next() == other.split('.').next(),
        }
    }

    /// The whole name as the name of a user, who shares the bare name with somebody else.
    pub fn to_user_name(&self) -> UserName {
        UserName::whole(self.to_string().into())
    }
}

impl fmt::Display for FullName {
    /// Windows domains come first, and those of the Internet last.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { user, domain } = self;
        match (self.has_domain(), domain.contains('.')) {
            (false, _) => write!(f, "{user}"),
            (true, true) => write!(f, "{user}@{domain}"),
            (true, false) => write!(f, "{domain}\\{user}"),
        }
    }
}

impl fmt::Debug for FullName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

/// The domain in `presented`, in the same form for all spellings. Empty if there is none, or if it
/// can be none.
fn domain_of(presented: &str) -> SmolStr {
    let is_plain = presented.is_ascii();
    if is_plain && !presented.contains(['@', '\\']) {
        return SmolStr::default();
    }
    let text: Cow<'_, str> =
        if is_plain { presented.into() } else { plain(presented).nfkc().collect() };
    let text = text.trim();
    let (before, name) = match text.rsplit_once('\\') {
        Some((before, name)) if !name.is_empty() => (before, name),
        _ => ("", text),
    };
    let domain = match name.split_once('@') {
        Some((user, domain)) if !user.trim().is_empty() => domain,
        _ => before.rsplit('\\').next().unwrap_or_default(),
    };
    // Domains are folded like names, and end with a dot or not.
    let domain = UserName::canonical(domain).map(|domain| domain.text()).unwrap_or_default();
    let domain = domain.trim_end_matches(['.', ' ']);
    // A backslash would be read as the end of another domain.
    if domain.contains('\\') { SmolStr::default() } else { domain.into() }
}

/// Finds people by their [`User::names`](crate::user::User::names).
#[derive(Clone, Default)]
pub(crate) struct Names {
    holders: OrdMap<FullName, UserId>,
}

impl Names {
    /// All names, in order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&FullName, UserId)> {
        self.holders.iter().map(|(name, id)| (name, *id))
    }

    pub(crate) fn insert(&mut self, name: FullName, id: UserId) {
        self.holders.insert(name, id);
    }

    /// Who has exactly this name.
    pub(crate) fn holder_of(&self, name: &FullName) -> Option<UserId> {
        self.holders.get(name).copied()
    }

    /// All names that are `user` without their domain, and who has them.
    pub(crate) fn like(&self, user: &UserName) -> impl Iterator<Item = (&FullName, UserId)> {
        let first = FullName { user: user.clone(), domain: SmolStr::default() };
        let names = self.holders.range(first.clone()..);
        names.take_while(move |(name, _)| name.user == first.user).map(|(name, id)| (name, *id))
    }
}

impl State {
    /// The user who occupies `name`, perhaps only with a part of an email address. This says whether
    /// a name is free, and never who signs in.
    ///
    /// # Errors
    /// As [`State::find_user`].
    pub fn occupant(&self, name: &str) -> Result<Option<UserId>, NameError> {
        self.holder(&FullName::canonical(name)?)
    }

    /// The user who occupies `name`. Before the rule `matches_issued_names`, that is whom it means.
    pub(crate) fn holder(&self, name: &FullName) -> Result<Option<UserId>, NameError> {
        if name.has_domain() {
            let beside = || self.names.like(&name.user).filter(|(other, _)| other.is_beside(name));
            let holder = self.names.holders.get(name).copied();
            if let Some(id) = holder.or_else(|| only(beside().map(|(_, id)| id)).ok().flatten()) {
                return Ok(Some(id));
            }
        }
        only(self.holders(&name.user))
    }

    /// Who has `user` as a name, with any domain or none. Some may come twice.
    pub(crate) fn holders(&self, user: &UserName) -> impl Iterator<Item = UserId> {
        self.user_id(user).into_iter().chain(self.names.like(user).map(|(_, id)| id))
    }

    /// Whether `id` has this name, but is known to be from another domain. A domain may have one name
    /// for Windows and others for the Internet, so only names of the same kind tell it.
    pub fn is_from_elsewhere(&self, id: UserId, name: &FullName) -> bool {
        self.lacks_domain(id, name, |own| {
            (own == name && !own.has_netbios_domain()) || !self.is_mail_alias(id, own)
        })
    }

    /// The same, where only the names that pass `counts` can show that `id` has the domain.
    pub(crate) fn lacks_domain(
        &self,
        id: UserId,
        name: &FullName,
        counts: impl Fn(&FullName) -> bool,
    ) -> bool {
        let theirs = || self.names_of(id).filter(|one| one.user == name.user && one.has_domain());
        let is_alike = |one: &FullName| one.domain.contains('.') == name.domain.contains('.');
        name.has_domain()
            && theirs().any(is_alike)
            && !theirs().any(|one| one.is_beside(name) && counts(one))
    }

    /// Everybody who has the bare name of `name`, each by the name that means nobody else.
    pub fn called_alike(&self, name: &FullName) -> Vec<SmolStr> {
        let mut alike: Vec<_> = self.holders(&name.user).map(|id| self.own_name(id)).collect();
        alike.sort_unstable();
        alike.dedup();
        alike
    }

    /// Whether somebody else has a name of this user, with another domain. A directory that knows
    /// only the bare name may then mean the other one.
    pub fn shares_name(&self, id: UserId) -> bool {
        let shown = self.user(id).and_then(|user| FullName::canonical(user.name.as_str()).ok());
        let mut names = shown.iter().chain(self.names_of(id));
        names.any(|name| self.holders(&name.user).any(|other| other != id))
    }

    /// Checks that `name` may become a name of `id`, who may be new. Afterwards everybody must still
    /// have a name that means nobody else.
    pub(crate) fn check_name(&self, id: UserId, name: &FullName) -> Result<(), Refusal> {
        let mut others = self.holders(&name.user).filter(|other| *other != id);
        let Some(other) = others.find(|other| self.may_be_called(*other, name)) else {
            return Ok(());
        };
        let name_text = name.to_string();
        match name.has_domain() && !self.has_domain(other, &name.user) {
            true => {
                let other = self.user(other).map(|user| user.name.text()).unwrap_or_default();
                Err(Refusal::NameShared { name: name_text.into(), other })
            }
            false => Err(Refusal::UserExists(name_text.into())),
        }
    }

    /// The user who is called `name`, or may be: nobody knows the domain of some users.
    pub fn namesake(&self, name: &FullName) -> Option<UserId> {
        self.holders(&name.user).find(|id| self.may_be_called(*id, name))
    }

    /// Whether `id`, who has the bare name, may be the person whom `name` means.
    fn may_be_called(&self, id: UserId, name: &FullName) -> bool {
        let mut theirs = self.names_of(id).filter(|one| one.user == name.user);
        !name.has_domain()
            || !self.has_domain(id, &name.user)
            || theirs.any(|one| one.has_domain() && one.is_beside(name))
    }

    /// Whether `id` has the bare name with a domain, too.
    fn has_domain(&self, id: UserId, bare: &UserName) -> bool {
        self.names_of(id).any(|one| one.user == *bare && one.has_domain())
    }

    /// Gives `id` a further name.
    pub(crate) fn add_name(&mut self, id: UserId, name: &FullName) -> Result<(), Refusal> {
        self.check_name(id, name)?;
        let is_shown = self.user(id).is_some_and(|user| user.name == name.to_user_name());
        if is_shown && !name.has_domain() {
            return Ok(());
        }
        let names = self.names_of(id).filter(|other| *other != name).count();
        check_count(names + 1, USER_NAMES_MAX, Countable::Names)?;
        self.give_full_name(id, name.clone());
        Ok(())
    }

    /// Takes a further name away.
    pub(crate) fn take_name(&mut self, id: UserId, name: &FullName) -> Result<(), Refusal> {
        let user = self.user(id).ok_or(Refusal::UserUnknown)?;
        if self.names.holders.get(name) != Some(&id) || user.name == name.to_user_name() {
            return Err(Refusal::NameUnknown(name.to_string().into()));
        }
        let has_another = self.names_of(id).any(|other| other != name && other.has_domain());
        if name.has_domain() && !has_another && self.shares_name(id) {
            return Err(Refusal::NameNeeded(name.to_string().into()));
        }
        self.drop_full_name(name);
        Ok(())
    }

    /// Forgets the names of a user who is gone.
    pub(crate) fn forget_names(&mut self, id: UserId) {
        let names: Vec<_> = self.names_of(id).cloned().collect();
        names.iter().for_each(|name| self.drop_full_name(name));
    }

    fn names_of(&self, id: UserId) -> impl Iterator<Item = &FullName> {
        self.user(id).into_iter().flat_map(|user| user.names.iter())
    }

    /// Adds a name to a user and to the index, without a check.
    pub(crate) fn give_full_name(&mut self, id: UserId, name: FullName) {
        let Some(user) = self.user_mut(id) else { return };
        if let Err(place) = user.names.binary_search(&name) {
            let mut names = user.names.to_vec();
            names.insert(place, name.clone());
            user.names = names.into();
        }
        self.names.insert(name, id);
    }

    /// Removes a name from its user and from the index, without a check.
    pub(crate) fn drop_full_name(&mut self, name: &FullName) {
        let Some(id) = self.names.holders.remove(name) else { return };
        self.note_former_name(id, &name.user);
        if let Some(user) = self.user_mut(id) {
            user.names = user.names.iter().filter(|other| *other != name).cloned().collect();
        }
    }
}

/// The one user among `holders`, each of whom may come several times.
pub(crate) fn only(mut holders: impl Iterator<Item = UserId>) -> Result<Option<UserId>, NameError> {
    let holder = holders.next();
    match holders.any(|other| Some(other) != holder) {
        true => Err(NameError::Shared),
        false => Ok(holder),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn canonical(text: &str) -> String {
        FullName::canonical(text).expect("a name").to_string()
    }

    #[test]
    fn a_domain_has_one_form() {
        for (typed, name) in [
            ("Ann", "ann"),
            ("ann@Corp.Example.", "ann@corp.example"),
            ("CORP\\Ann", "corp\\ann"),
            ("ａｎｎ＠corp.example", "ann@corp.example"),
            ("CORP\\ann@corp.example", "ann@corp.example"),
            ("ann@corp", "corp\\ann"),
            ("ann@", "ann"),
            ("\\ann", "ann"),
            ("@corp.example", "@corp.example"),
            ("ann@\0", "ann"),
            ("ann@. .@", "ann"),
        ] {
            assert_eq!(canonical(typed), name, "{typed:?}");
        }
    }

    proptest! {
        #[test]
        fn a_whole_name_stays_the_same_name(text in "[ -~äßÉ\u{301}＠]{0,30}") {
            if let Ok(name) = FullName::canonical(&text) {
                prop_assert_eq!(Ok(name.user.clone()), UserName::canonical(&text));
                prop_assert_eq!(FullName::canonical(&name.to_string()), Ok(name));
            }
        }
    }
}
