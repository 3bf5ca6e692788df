//! Which user a typed name means.
//!
//! | typed | means |
//! |---|---|
//! | one of a user's names with its domain, or the whole email address | that user |
//! | a name without a domain | the user with that account name; else the user whose UPN begins with it |
//! | an account name with another domain | that user, if the user has no domain, or it is a known name of the user's domain |
//!
//! A name that only resembles a user's is an error, and not unknown: some clients let unknown users
//! pass, and may drop the domain themselves.

use smol_str::SmolStr;
use unicode_normalization::UnicodeNormalization;

use crate::id::UserId;
use crate::state::State;
use crate::user::name::{NameError, UserName};
use crate::user::name_index::{FullName, only};
use crate::user::{User, UserEntry};

/// What keyboards send for an apostrophe.
const APOSTROPHE_LETTERS: [char; 4] = ['\'', '\u{2018}', '\u{2019}', '\u{2bc}'];
/// Those that stored names have.
const APOSTROPHES: [&str; 2] = ["'", "\u{2019}"];

/// Why a name without its domain may mean a user. The strongest claim wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Claim {
    /// It begins a UPN of a user who has another account name.
    UpnPrefix,
    /// It is the sAMAccountName, the uid or a local name.
    Account,
}

impl State {
    /// The user whom `presented` names, in any spelling.
    ///
    /// # Errors
    /// When it can be no name, several users have it, or its user has another domain.
    pub fn find_user(&self, presented: &str) -> Result<Option<UserId>, NameError> {
        Ok(self.find_entry(presented)?.map(|(id, _)| id))
    }

    /// The user whom `presented` names, if one does.
    pub fn named(&self, presented: &str) -> Option<UserEntry<'_>> {
        self.find_entry(presented).ok()?
    }

    /// The user whom a directory means by the name of an entry. The directory may be that of a
    /// namesake, so a name without a domain counts only if nobody else has it.
    ///
    /// # Errors
    /// As [`State::find_user`].
    pub fn find_user_of_entry(&self, name: &str) -> Result<Option<UserId>, NameError> {
        let found = self.find_user(name)?;
        self.occupant(name).map(|_| found)
    }

    /// Whether the domain of `presented`, if it has one, is known to be that of the user `id`.
    ///
    /// A user without a domain matches under any, because that user's own factors are checked. A file, an
    /// administrator or a server that knows other organisations can mean a namesake by it. For them, the domain
    /// must be a realm, or that of the user's email address.
    pub fn has_domain_of(&self, id: UserId, presented: &str) -> bool {
        let (Some(user), Ok(name)) = (self.user(id), FullName::canonical(presented)) else {
            return false;
        };
        if !name.has_domain() || user.names.contains(&name) {
            return true;
        }
        if self.whole_names(user).next().is_some() {
            return self.is_domain_of(user, &name.domain);
        }
        let mail = FullName::canonical(&user.profile.mail).ok().filter(FullName::has_domain);
        let own: Vec<&str> = mail.iter().map(|mail| &*mail.domain).collect();
        let is_like_mail = |domain: &&str| {
            *domain == name.domain
                || name.has_netbios_domain() && domain.split('.').next() == Some(&*name.domain)
        };
        own.iter().any(is_like_mail) || self.is_realm_of(&name.domain, &own)
    }

    /// Whether `name` is the email address of the user `id`, and no username. Users can often choose it.
    pub fn is_only_mail_of(&self, id: UserId, name: &FullName) -> bool {
        self.user(id).and_then(|user| self.mail_name_of(user)).as_ref() == Some(name)
    }

    /// The name that means this user and nobody else. Administrators see it.
    pub fn own_name(&self, id: UserId) -> SmolStr {
        let Some(user) = self.user(id) else { return SmolStr::default() };
        if only(self.holders(&user.name)).is_ok()
            || self.find_user(user.name.as_str()) == Ok(Some(id))
        {
            return user.name.text();
        }
        let whole = user.names.iter().find(|one| one.user == user.name && one.has_domain());
        whole.map_or_else(|| user.name.text(), |name| name.to_string().into())
    }

    /// Whether `presented` names this user, by the rules of the feature level.
    pub(crate) fn is_called(&self, (id, user): UserEntry<'_>, presented: &str) -> bool {
        let Ok(name) = FullName::canonical(presented) else { return false };
        // The usual case needs no search among all users.
        let is_sole = !name.has_domain()
            && name.user == user.name
            && self.names.like(&name.user).all(|(_, holder)| holder == id);
        is_sole || self.presented(presented) == Ok(Some(id))
    }

    fn find_entry(&self, presented: &str) -> Result<Option<UserEntry<'_>>, NameError> {
        let name = FullName::canonical(presented)?;
        if !self.rules().matches_issued_names {
            let holder = self.holder(&name)?.and_then(|id| self.entry(id));
            return Ok(holder.filter(|&holder| !self.only_resembles_mail(holder, &name, presented)));
        }
        let mut found = self.match_name(&name, presented)?;
        for apostrophe in APOSTROPHES {
            if found.is_none() && presented.contains(APOSTROPHE_LETTERS) {
                let respelled = presented.replace(APOSTROPHE_LETTERS, apostrophe);
                found = self.match_name(&FullName::canonical(&respelled)?, &respelled)?;
            }
        }
        Ok(found)
    }

    /// Applies the table above to `name`, which was typed as `presented`.
    pub(super) fn match_name(
        &self,
        name: &FullName,
        presented: &str,
    ) -> Result<Option<UserEntry<'_>>, NameError> {
        if let Some(exact) = self.exact_match(name, presented) {
            return Ok(Some(exact));
        }
        let claims = || {
            let holders = self.holders(&name.user).filter_map(|id| self.entry(id));
            holders.filter_map(|(id, user)| Some((self.claim(user, &name.user)?, id, user)))
        };
        let matches = || {
            claims().filter_map(|(claim, id, user)| {
                if name.has_domain() {
                    let is_its = claim == Claim::Account && self.is_domain_of(user, &name.domain);
                    return is_its.then_some((claim, id));
                }
                // Nobody loses the name by which administrators know them to a namesake.
                Some((if user.name == name.user { Claim::Account } else { claim }, id))
            })
        };
        let Some(strongest) = matches().map(|(claim, _)| claim).max() else {
            return claims().next().map_or(Ok(None), |_| Err(NameError::OtherDomain));
        };
        let winners = matches().filter(|(claim, _)| *claim == strongest).map(|(_, id)| id);
        Ok(only(winners)?.and_then(|id| self.entry(id)))
    }

    /// The user who has this very name, and shares it with nobody.
    fn exact_match(&self, name: &FullName, presented: &str) -> Option<UserEntry<'_>> {
        if !name.has_domain() {
            let id = self.user_id(&name.user)?;
            let is_sole = self.names.like(&name.user).all(|(_, holder)| holder == id);
            return self.entry(id).filter(|_| is_sole);
        }
        let (id, user) = self.entry(self.names.holder_of(name)?)?;
        // `CORP\ann` names an account, although it has the same canonical form as `ann@corp`.
        let is_account = name.has_netbios_domain() || presented.nfkc().any(|it| it == '\\');
        let is_mail = is_account && self.mail_name_of(user).as_ref() == Some(name);
        (!is_mail).then_some((id, user))
    }

    /// `None`: the user has `bare` at most as a part of the email address.
    pub(crate) fn claim(&self, user: &User, bare: &UserName) -> Option<Claim> {
        let mail = self.mail_name_of(user);
        let alike =
            || user.names.iter().filter(|it| it.user == *bare && Some(*it) != mail.as_ref());
        if alike().any(|name| !name.has_domain() || name.has_netbios_domain()) {
            return Some(Claim::Account);
        }
        if alike().next().is_none() {
            return (user.name == *bare).then_some(Claim::Account);
        }
        let is_account = user.account_name().is_some_and(|account| account.user == *bare);
        Some(if is_account { Claim::Account } else { Claim::UpnPrefix })
    }

    /// The user's names with a domain, apart from a mere email address.
    pub(super) fn whole_names<'a>(
        &self,
        user: &'a User,
    ) -> impl Iterator<Item = &'a FullName> + use<'a> {
        let mail = self.mail_name_of(user);
        user.names.iter().filter(move |name| name.has_domain() && Some(*name) != mail.as_ref())
    }

    /// Whether `user` may sign in with the account name under the domain `typed`.
    ///
    /// The known names of a domain are those in the user's names, the one that the user's entry is
    /// in, and the [realms](super::realm). If its NetBIOS name or its DNS name is not among them, one
    /// is taken for the first label of the other.
    fn is_domain_of(&self, user: &User, typed: &str) -> bool {
        let mut own: Vec<&str> = self.whole_names(user).map(|name| &*name.domain).collect();
        if own.is_empty() || own.contains(&typed) {
            return true;
        }
        let of_entry = user.link.as_ref().and_then(|link| domain_of_dn(&link.dn));
        own.extend(of_entry.as_deref());
        let is_dns = |domain: &str| domain.contains('.');
        let is_alike = |domain: &&str| domain.split('.').next() == typed.split('.').next();
        let is_likely = if is_dns(typed) {
            let mut alike = own.iter().copied().filter(is_alike).peekable();
            of_entry.is_none() && alike.peek().is_some() && !alike.any(is_dns)
        } else {
            own.iter().copied().all(is_dns) && own.iter().any(is_alike)
        };
        is_likely || own.contains(&typed) || self.is_realm_of(typed, &own)
    }
}

impl User {
    /// `typed` with the apostrophe that the user's names have, for a directory that tells them apart.
    pub fn spelling_of(&self, typed: &str) -> SmolStr {
        let names = || self.names.iter().map(|name| &name.user).chain([&self.name]);
        let is_held = UserName::canonical(typed).is_ok_and(|bare| names().any(|it| *it == bare));
        let own = APOSTROPHES.iter().find(|one| names().any(|it| it.as_str().contains(**one)));
        match own {
            Some(own) if !is_held => typed.replace(APOSTROPHE_LETTERS, own).into(),
            _ => typed.into(),
        }
    }
}

/// The DNS name in `cn=Ann,dc=corp,dc=example`. Active Directory accepts it as everybody's UPN suffix.
fn domain_of_dn(dn: &str) -> Option<String> {
    let dn = dn.to_ascii_lowercase();
    let mut labels: Vec<_> =
        dn.rsplit(',').map_while(|part| part.trim().strip_prefix("dc=")).collect();
    labels.reverse();
    (labels.len() > 1).then(|| labels.join("."))
}
