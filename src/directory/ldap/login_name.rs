//! Finds the entry that a sign-in name means.
//!
//! | name | entry |
//! |---|---|
//! | `jo@brand.example` | the one with this UPN, whatever its suffix; or else as `jo`, if that is clear |
//! | `jo`, `CORP\jo` | the one that the directory's filter finds; among several, the account `jo` |
//!
//! The entry must always pass the directory's filter, which may also say who can sign in at all.

use ldap3::{SearchEntry, ldap_escape, parse_filter};
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use unicode_normalization::UnicodeNormalization;
use watchword_base::compiled_here;
use watchword_core::directory::{Bind, Directory, DirectoryKind, Ldap, Search, USER};
use watchword_core::id::DirectoryId;
use watchword_core::normalize::plain;

use super::server::Server;
use super::{EntryRef, LdapDirectory, ServerError, person};
use crate::name::without_domain;
use crate::{Directories, DirectoryClient, DirectoryError};

/// The attributes that hold an account name.
const ACCOUNT_NAMES: [&str; 2] = ["sAMAccountName", "uid"];

/// A name as a directory is searched for it.
#[derive(PartialEq, Eq)]
pub(super) struct LoginName {
    /// The name without its domain.
    pub(super) bare: SmolStr,
    /// The whole name, if it has the form of a UPN.
    principal: Option<String>,
}

/// Whose a typed name is, compared with the account that is meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NameOwner {
    /// That account's, or nobody's.
    NoOther,
    /// Another account's.
    Other,
    /// Somebody's, and the account that is meant does not exist.
    OnlyMatch,
}

/// Whether `directory` is searched for users. If not, a lookup asks no server.
pub fn is_searched(directory: &Directory) -> bool {
    search_of(directory).is_some()
}

/// Whether [`Directories::name_owner`] asks a server about these names.
pub fn compares_names(directory: &Directory, typed: &str, meant: &str) -> bool {
    search_of(directory).and_then(|search| comparison(search, typed, meant)).is_some()
}

fn search_of(directory: &Directory) -> Option<&Search> {
    match &directory.kind {
        DirectoryKind::Ldap(Ldap { bind: Bind::Search(search), .. }) => Some(search),
        DirectoryKind::Ldap(_) | DirectoryKind::Radius(_) | DirectoryKind::Winbind(_) => None,
    }
}

/// The filter for the owners of `typed`, and the account to compare them with. `None`: the name can be
/// no other account's.
fn comparison(search: &Search, typed: &str, meant: &str) -> Option<(String, LoginName)> {
    let meant = LoginName::parse(meant)?;
    let filter = LoginName::parse(typed)?.owner_filter(&search.filter, &meant)?;
    Some((filter, meant))
}

impl Directories {
    /// Whose name `typed` is, for a sign-in that would check the password of `meant`.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn name_owner(
        &self,
        id: DirectoryId,
        directory: &Directory,
        typed: &str,
        meant: &str,
    ) -> Result<NameOwner, DirectoryError> {
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) => client.name_owner(typed, meant).await,
            DirectoryClient::Radius(_) | DirectoryClient::Winbind(_) => Ok(NameOwner::NoOther),
        }
    }
}

impl LdapDirectory {
    /// Returns `entry`, or else the first two entries that `name` means.
    pub(super) async fn entries_named(
        &self,
        server: &Server,
        search: &Search,
        (name, entry): (&LoginName, Option<EntryRef>),
        attributes: &[&str],
    ) -> Result<Vec<SearchEntry>, ServerError> {
        let (base, account) = (&*search.base, self.account(search));
        if let Some(entry) = entry {
            let filter = entry.filter(&search.filter, &name.bare);
            return server.find(base, &filter, account, attributes).await;
        }
        if let Some(filter) = name.principal_filter(&search.filter) {
            let found = server.find(base, &filter, account, attributes).await?;
            if !found.is_empty() {
                return Ok(found);
            }
        }
        let filter = filled(&search.filter, &ldap_escape(&*name.bare));
        let found = server.find(base, &filter, account, attributes).await?;
        if found.len() > 1
            && let Some(filter) = name.account_filter(&search.filter)
        {
            let accounts = server.find(base, &filter, account, attributes).await?;
            if !accounts.is_empty() {
                return Ok(accounts);
            }
        }
        Ok(found)
    }

    async fn name_owner(&self, typed: &str, meant: &str) -> Result<NameOwner, DirectoryError> {
        let Bind::Search(search) = &self.bind else { return Ok(NameOwner::NoOther) };
        let Some((filter, meant)) = comparison(search, typed, meant) else {
            return Ok(NameOwner::NoOther);
        };
        let servers = self.servers().await;
        self.ask_any(&servers, |server| self.owner_at(server, search, &filter, &meant)).await
    }

    /// Compares the entries that `filter` finds with that of `meant`.
    async fn owner_at(
        &self,
        server: &Server,
        search: &Search,
        filter: &str,
        meant: &LoginName,
    ) -> Result<NameOwner, ServerError> {
        let owners = server.find(&search.base, filter, self.account(search), &["1.1"]).await?;
        if owners.is_empty() {
            return Ok(NameOwner::NoOther);
        }
        let accounts = self.entries_named(server, search, (meant, None), &["1.1"]).await?;
        Ok(match (owners.as_slice(), accounts.as_slice()) {
            ([owner], [account]) if owner.dn == account.dn => NameOwner::NoOther,
            ([_], []) => NameOwner::OnlyMatch,
            _ => NameOwner::Other,
        })
    }
}

impl LoginName {
    /// `None`: the text is not a name.
    pub(super) fn parse(typed: &str) -> Option<Self> {
        let bare = without_domain(typed)?;
        let text: String = plain(typed).nfkc().collect();
        let parts = text.split_once('@').filter(|_| !text.contains('\\'));
        let principal = parts.map(|(_, suffix)| format!("{bare}@{}", suffix.trim().to_lowercase()));
        Some(Self { bare, principal })
    }

    /// The filter for the whole name, if the directory with the filter `by_name` has such names.
    fn principal_filter(&self, by_name: &str) -> Option<String> {
        let principal = self.principal.as_deref()?;
        if compares(by_name, "sAMAccountName") || compares(by_name, "userPrincipalName") {
            let (own, admitted) =
                (person::principal_filter(principal), admitted(by_name, &self.bare));
            return Some(format!("(&{own}{admitted})"));
        }
        // Users may be able to edit their address, so it counts only where nothing else names them.
        let is_by_mail = person::name_attributes(by_name).all(|it| it.eq_ignore_ascii_case("mail"));
        is_by_mail.then(|| filled(by_name, &ldap_escape(principal)))
    }

    /// The filter for the owner of this very name, if that may be another entry than that of `meant`.
    fn owner_filter(&self, by_name: &str, meant: &Self) -> Option<String> {
        if self == meant {
            None
        } else if self.principal.is_some() {
            self.principal_filter(by_name)
        } else {
            meant.principal_filter(by_name).map(|_| filled(by_name, &ldap_escape(&*self.bare)))
        }
    }

    /// Narrows `by_name` to the account name, which wins over the first part of a UPN or an address.
    fn account_filter(&self, by_name: &str) -> Option<String> {
        let attribute = ACCOUNT_NAMES.into_iter().find(|attribute| compares(by_name, attribute))?;
        let bare = ldap_escape(&*self.bare);
        self.principal
            .is_none()
            .then(|| format!("(&{}({attribute}={bare}))", filled(by_name, &bare)))
    }
}

/// A filter for the entries that pass `by_name` with the name `typed`, or with any other.
pub(super) fn admitted(by_name: &str, typed: &str) -> String {
    // Not every kind of comparison takes a wildcard.
    let any_name = Some(filled(by_name, "*")).filter(|filter| parse_filter(filter).is_ok());
    format!("(|{}{})", filled(by_name, &ldap_escape(typed)), any_name.unwrap_or_default())
}

fn filled(by_name: &str, escaped: &str) -> String {
    match by_name.replace(USER, escaped) {
        // The first release kept filters without brackets.
        filter if filter.starts_with('(') => filter,
        filter => format!("({filter})"),
    }
}

fn compares(by_name: &str, attribute: &str) -> bool {
    person::name_attributes(by_name).any(|it| it.eq_ignore_ascii_case(attribute))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_whole_name_is_searched_only_where_it_identifies_an_account() {
        let filter = |typed, by_name| LoginName::parse(typed)?.principal_filter(by_name);
        assert_eq!(
            filter("J*@Brand.example", "(sAMAccountName={user})").as_deref(),
            Some(
                r"(&(userPrincipalName=J\2a@brand.example)(|(sAMAccountName=J\2a)(sAMAccountName=*)))"
            )
        );
        assert_eq!(filter("jo@a.example", "mail={user}").as_deref(), Some("(mail=jo@a.example)"));
        assert_eq!(filter("jo@a.example", "(|(uid={user})(mail={user}))"), None);
        assert_eq!(filter("CORP\\jo", "(sAMAccountName={user})"), None);
        assert_eq!(filter("jo", "(sAMAccountName={user})"), None);
    }
}
