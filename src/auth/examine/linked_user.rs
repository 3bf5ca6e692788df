//! Which directories may check the password of a user who is linked to an entry, and how.
//!
//! A name may belong to somebody else in another domain, or in the same domain after a rename. That
//! person's password must not open this user's account.

use smol_str::SmolStr;
use watchword_core::client::Source;
use watchword_core::directory::{Bind, Directory, DirectoryKind, Ldap, Search, USER, Winbind};
use watchword_core::id::DirectoryId;
use watchword_core::state::State;
use watchword_core::sync::DirectoryPreset;
use watchword_core::user::User;
use watchword_core::user::name::UserName;
use watchword_core::user::name_index::FullName;
use watchword_directory::{EntryRef, NameOwner, without_domain};

use crate::{Credential, Error, Request, Verifier};

/// How a directory is asked about a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Asking {
    /// By the name that [`name_at`] gives.
    ByName,
    /// The same, but only an entry that has the user's name with its domain is the user's.
    ByWholeName,
    /// By the id of the user's entry.
    ByEntry(EntryRef),
    /// Not at all: it could only know a namesake.
    Never,
}

impl Asking {
    /// How the client's directory `id` is asked about `user`, for `request`.
    pub(crate) fn of(
        state: &State,
        request: &Request,
        user: &User,
        id: DirectoryId,
        directory: &Directory,
    ) -> Self {
        // LDAP can check nothing but a password, or whether there is an account.
        let is_checkable =
            matches!(request.credential, Credential::Typed(_)) || request.passkey_alone().is_some();
        let sources: &[Source] =
            if is_checkable { request.policy.first_factor.sources_for(state, user) } else { &[] };
        Self::among(state, sources, user, id, directory)
    }

    /// The same for a sign-in that `sources` can check.
    pub(crate) fn among(
        state: &State,
        sources: &[Source],
        user: &User,
        id: DirectoryId,
        directory: &Directory,
    ) -> Self {
        if state.is_bound_to_domain(user) && state.sources_of_directory(id).next().is_some() {
            return Self::ByWholeName;
        }
        let Some((own, entry)) = EntryRef::of(state, user) else { return Self::ByName };
        let asks_own = sources.contains(&Source::Directory(own));
        match &directory.kind {
            // Another domain has the entry if the user has moved there since the last run.
            DirectoryKind::Ldap(Ldap { bind: Bind::Search(_), preset, .. })
                if asks_own
                    || *preset == Some(entry.preset)
                    || state.sources_of_directory(id).next().is_some() =>
            {
                Self::ByEntry(entry)
            }
            DirectoryKind::Ldap(_) | DirectoryKind::Winbind(_) if asks_own => Self::Never,
            DirectoryKind::Winbind(winbind) if !may_have_account_in(state, user, winbind) => {
                Self::Never
            }
            // The administrator has chosen another keeper of passwords, which knows only names.
            DirectoryKind::Ldap(_) | DirectoryKind::Winbind(_) | DirectoryKind::Radius(_) => {
                Self::ByName
            }
        }
    }
}

impl Verifier {
    /// The name whose password `directory` checks for `user`. `None`: `typed` is the name of another
    /// account, and the application would take the sign-in for that account's.
    pub(super) async fn name_for_password(
        &self,
        (id, directory): (DirectoryId, &Directory),
        user: &User,
        typed: &str,
    ) -> Result<Option<SmolStr>, Error> {
        let name = name_at(directory, user, typed);
        let owner = self.directories.name_owner(id, directory, typed, &name).await?;
        Ok(match owner {
            NameOwner::NoOther => Some(name),
            NameOwner::OnlyMatch if may_have_upn(user, typed) => Some(typed.into()),
            NameOwner::OnlyMatch | NameOwner::Other => None,
        })
    }
}

/// Whether one of the `names` of an entry is a name of `user` with its domain.
pub(crate) fn has_whole_name(user: &User, names: &[SmolStr]) -> bool {
    let mut names = names.iter().filter_map(|name| FullName::canonical(name).ok());
    names.any(|name| name.has_domain() && user.names.contains(&name))
}

/// Whether `typed` is one of the user's names, or the user has no domain and so matches under any.
fn may_have_upn(user: &User, typed: &str) -> bool {
    FullName::canonical(typed).is_ok_and(|typed| user.names.contains(&typed))
        || !user.names.iter().any(FullName::has_domain)
}

/// The name by which `directory` is asked about `user`, who has typed `typed`.
pub(crate) fn name_at(directory: &Directory, user: &User, typed: &str) -> SmolStr {
    let name = unless_alias(directory, user, typed);
    if matches!(directory.kind, DirectoryKind::Ldap(Ldap { bind: Bind::Search(_), .. })) {
        with_own_suffix(user, &name).unwrap_or(name)
    } else {
        name
    }
}

/// `name` as the user has it: as a UPN, or without a domain if it is an account name. A search tries
/// the UPN first, so the typed suffix must not choose the entry. `None`: the user has no such name,
/// and a directory has resolved it.
fn with_own_suffix(user: &User, name: &str) -> Option<SmolStr> {
    let (typed, bare) = (FullName::canonical(name).ok()?, without_domain(name)?);
    let alike: Vec<_> = user.names.iter().filter(|own| own.bare() == typed.bare()).collect();
    let Some(&first) = alike.first() else { return (user.name == *typed.bare()).then_some(bare) };
    if alike.iter().any(|own| !own.has_domain() || own.has_netbios_domain()) {
        return Some(bare);
    }
    let upn = if alike.contains(&&typed) { typed.to_string() } else { first.to_string() };
    upn.rsplit_once('@').map(|(_, suffix)| format!("{bare}@{suffix}").into())
}

/// `typed`, or the account name in place of an alias.
///
/// LDAP and winbind may drop the domain. For a UPN or an email address, that could leave the name of
/// another account.
fn unless_alias(directory: &Directory, user: &User, typed: &str) -> SmolStr {
    // The typed spelling is preferred, because it has the accents that ours has lost.
    let typed = &*user.spelling_of(typed);
    let Some(bare) = UserName::canonical(typed).ok().filter(|bare| user.may_be_other_account(bare))
    else {
        return typed.into();
    };
    let drops_domain = match &directory.kind {
        DirectoryKind::Ldap(ldap) => !restores_domain(ldap, user, &bare),
        DirectoryKind::Winbind(_) => true,
        DirectoryKind::Radius(_) => false,
    };
    let account = user.account_name().filter(|_| drops_domain);
    account.map_or_else(|| typed.into(), |account| account.bare().text())
}

/// Whether a pattern such as `{user}@example.org` makes one of the user's whole names of `bare`,
/// wherever it uses that. Any other clause of a filter could find another account.
fn restores_domain(ldap: &Ldap, user: &User, bare: &UserName) -> bool {
    let (Bind::Template(pattern) | Bind::Search(Search { filter: pattern, .. })) = &ldap.bind;
    let pattern = pattern.to_lowercase();
    let mut values = pattern.split(['=', ',', ')']).filter(|value| value.contains(USER));
    values.all(|value| {
        let asked = value.replace(USER, bare.as_str());
        user.aliases().any(|own| own.has_domain() && own.to_string() == asked)
    })
}

/// Whether the account name of a linked user can mean that user in the domain of `winbind`.
fn may_have_account_in(state: &State, user: &User, winbind: &Winbind) -> bool {
    let source = user.link.as_ref().and_then(|link| state.source(link.source)?.directory());
    let Some(source) = source.filter(|it| it.preset == DirectoryPreset::ActiveDirectory) else {
        return true;
    };
    let has_account_names = source.attributes.name.eq_ignore_ascii_case("sAMAccountName");
    let is_in_domain = |account: FullName| {
        let asked = FullName::canonical(&format!("{}\\{}", winbind.domain, account.bare()));
        asked.is_ok_and(|asked| asked.may_be(&account))
    };
    has_account_names
        && user.account_name().filter(FullName::has_netbios_domain).is_none_or(is_in_domain)
}
