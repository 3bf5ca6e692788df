//! Finds the one account that a bind name means.
//!
//! | name | account |
//! |---|---|
//! | anything with `=` | the entry that the server finds by this distinguished name |
//! | `jo@corp.example` | the entry with this user principal name; or else `jo`, if that is the directory's domain |
//! | `CORP\jo` | `jo`, if that is the directory's domain |
//! | `jo` | the entry that the directory's search for users finds |
//!
//! Other forms, such as a display name, mean nobody. Unlike a login over RADIUS, a bind never drops
//! a foreign domain: the application would believe that somebody of that domain has logged in.

use ldap3::{SearchEntry, ldap_escape};
use smol_str::SmolStr;
use watchword_core::client::LookupAccount;
use watchword_core::directory::{Bind, Search, USER};
use watchword_core::sync::DirectoryPreset;
use watchword_core::user::name_index::FullName;

use crate::ldap::dn::Dn;
use crate::ldap::server::Server;
use crate::ldap::{EntryRef, LdapDirectory, ServerError, entry_id, filled, person};
use crate::name::without_domain;

/// Longest bind name, in bytes.
const NAME_BYTES_MAX: usize = 1_024;
/// The most login names that an entry may have. Each costs a search.
const LOGIN_NAMES_MAX: usize = 8;
const PRINCIPAL: &str = "userPrincipalName";
/// Only Active Directory has this attribute in its root DSE.
pub(super) const CONFIGURATION: &str = "configurationNamingContext";
/// The products, in the order in which their ids count if the directory's product is unknown. Only
/// the server can write `entryUUID`.
const PRESETS: [DirectoryPreset; 3] =
    [DirectoryPreset::OpenLdap, DirectoryPreset::ActiveDirectory, DirectoryPreset::FreeIpa];

/// Whom a bind name means.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BindAccount {
    /// A lookup account.
    Lookup {
        /// Which.
        account: LookupAccount,
        /// The name with which it binds now.
        dn: String,
    },
    /// Somebody whom the directory's search for users finds.
    Person(BindPerson),
    /// Nobody, several accounts, or an account that is neither of these.
    Unknown,
}

/// A person, as the directory knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BindPerson {
    /// The name with which the person binds.
    pub dn: String,
    /// The ids of the entry, for each product by whose rules it has one.
    pub ids: Vec<EntryRef>,
    /// The login names by which the search finds this entry and no other.
    pub own_names: Vec<SmolStr>,
    /// All login names of the entry, those with a domain first. Empty if they cannot be read.
    pub all_names: Vec<SmolStr>,
}

/// The domain of a directory.
pub(in crate::ldap) struct Domain {
    /// The entry below which all of its accounts are.
    root: String,
    /// Its name in DNS and its short name, in lower case.
    names: [String; 2],
    is_windows: bool,
}

/// An entry, and the login name by which the search has found nothing else, if one was tried.
struct FoundEntry {
    entry: SearchEntry,
    by: Option<SmolStr>,
}

impl LdapDirectory {
    /// Whom `name` means.
    pub(super) async fn bind_account(
        &self,
        server: &Server,
        name: &str,
        lookup_accounts: &[LookupAccount],
    ) -> Result<BindAccount, ServerError> {
        if name.len() > NAME_BYTES_MAX {
            return Ok(BindAccount::Unknown);
        }
        if let Some(lookup) = lookup_by_name(lookup_accounts, name) {
            return Ok(lookup);
        }
        let search = match &self.bind {
            Bind::Template(template) => return Ok(by_template(template, name, lookup_accounts)),
            Bind::Search(search) => search,
        };
        let Some(found) = self.entry_named(server, search, name).await? else {
            return Ok(BindAccount::Unknown);
        };
        let (dn, id) = (&found.entry.dn, self.ids(&found.entry).first().map(|id| id.object));
        let is_it = |account: &&LookupAccount| matches!(account, LookupAccount::Entry { object: Some(object), .. } if Some(*object) == id);
        if let Some(account) = lookup_accounts.iter().find(is_it) {
            return Ok(BindAccount::Lookup { account: account.clone(), dn: dn.clone() });
        }
        match lookup_by_name(lookup_accounts, dn) {
            Some(lookup) => Ok(lookup),
            None => self.person_of(server, search, found).await,
        }
    }

    /// The account `name`, as a client keeps it among its lookup accounts.
    pub(in crate::ldap) async fn lookup_account(
        &self,
        server: &Server,
        name: &str,
    ) -> Result<Option<LookupAccount>, ServerError> {
        let found = match &self.bind {
            Bind::Template(template) => user_in(template, name)
                .and_then(|user| filled(template, &user))
                .map(|dn| (dn, None)),
            Bind::Search(search) => {
                self.entry_named(server, search, name).await?.map(|FoundEntry { entry, .. }| {
                    let object = self.ids(&entry).first().map(|id| id.object);
                    (entry.dn, object)
                })
            }
        };
        let found = found.or_else(|| name.contains('=').then(|| (name.trim().to_owned(), None)));
        Ok(found.map(|(dn, object)| LookupAccount::Entry { dn: dn.into(), object }))
    }

    /// The one entry that `name` means.
    async fn entry_named(
        &self,
        server: &Server,
        search: &Search,
        name: &str,
    ) -> Result<Option<FoundEntry>, ServerError> {
        if name.contains('=') {
            return self.entry_at(server, search, name).await;
        }
        let domain = self.domain.get_or_try_init(|| self.read_domain(server, search)).await?;
        let (given, user) = match (name.split_once('\\'), name.rsplit_once('@')) {
            (Some((given, user)), _) | (None, Some((user, given))) => (Some(given), user),
            (None, None) => (None, name),
        };
        let is_ours = given.is_none_or(|given| domain.names.contains(&given.to_lowercase()));
        // In the order in which Active Directory reads a name (MS-ADTS section 5.1.1.1.1).
        if domain.is_windows && name.contains('@') {
            let found = self.find_below(server, search, &domain.root, PRINCIPAL, name).await?;
            if !found.is_empty() {
                return Ok(only(found, None));
            }
        }
        if user.is_empty() || !is_ours {
            return Ok(None);
        }
        if !domain.is_windows || given.is_none() {
            let found = self.find_users(server, search, user).await?;
            if !found.is_empty() || !domain.is_windows {
                return Ok(only(found, Some(user.into())));
            }
        }
        Ok(only(self.find_below(server, search, &domain.root, "sAMAccountName", user).await?, None))
    }

    /// The entry with the distinguished name `dn`.
    async fn entry_at(
        &self,
        server: &Server,
        search: &Search,
        dn: &str,
    ) -> Result<Option<FoundEntry>, ServerError> {
        // Where entries are named by their login names, one search tells everything.
        let kind = dn.split('=').next().unwrap_or_default().trim();
        if person::name_attributes(&search.filter).any(|name| name.eq_ignore_ascii_case(kind))
            && let Some(user) = person::first_value(dn).filter(|user| !user.is_empty())
        {
            let found = only(self.find_users(server, search, &user).await?, Some(user.into()));
            if found.as_ref().is_some_and(|it| Dn::parse(&it.entry.dn) == Dn::parse(dn)) {
                return Ok(found);
            }
        }
        let read = server.read(dn, self.account(search), &attributes(search)).await?;
        Ok(read.filter(|entry| !entry.dn.is_empty()).map(|entry| FoundEntry { entry, by: None }))
    }

    /// Checks that the search for users finds an entry, and by which of its names. That search may
    /// also say who can log in at all.
    async fn person_of(
        &self,
        server: &Server,
        search: &Search,
        FoundEntry { entry, by }: FoundEntry,
    ) -> Result<BindAccount, ServerError> {
        let compared: Vec<_> = person::name_attributes(&search.filter).collect();
        let values = person::names(&entry, &compared);
        let mut names: Vec<_> = values.iter().filter_map(|name| without_domain(name)).collect();
        names.sort_unstable();
        names.dedup();
        if names.len() > LOGIN_NAMES_MAX {
            return Ok(BindAccount::Unknown);
        }
        let (mut is_found, mut own_names) = (by.is_some(), Vec::new());
        for name in &names {
            let is_alone = by.as_ref().is_some_and(|by| by.eq_ignore_ascii_case(name)) || {
                let found = self.find_users(server, search, name).await?;
                let is_among = found.iter().any(|one| Dn::parse(&one.dn) == Dn::parse(&entry.dn));
                is_found |= is_among;
                is_among && found.len() == 1
            };
            if is_alone {
                own_names.push(name.clone());
            }
        }
        if !is_found {
            return Ok(BindAccount::Unknown);
        }
        let mut all_names = Vec::new();
        if names.is_empty() {
            // The search account may compare the names, but not read them.
            own_names.extend(by);
        } else {
            let domain = Dn::parse(&entry.dn).domain();
            all_names.extend(person::names(&entry, &[PRINCIPAL]));
            all_names.extend(names.iter().map(|name| SmolStr::from(format!("{name}@{domain}"))));
            all_names.extend(person::names(&entry, &person::NAMES).into_iter().chain(values));
        }
        let ids = self.ids(&entry);
        Ok(BindAccount::Person(BindPerson { dn: entry.dn, ids, own_names, all_names }))
    }

    /// The ids of `entry`, that of the directory's own product first.
    fn ids(&self, entry: &SearchEntry) -> Vec<EntryRef> {
        let others = PRESETS.into_iter().filter(|preset| Some(*preset) != self.preset);
        let id = |preset| Some(EntryRef { object: entry_id::of(entry, preset)?, preset });
        self.preset.into_iter().chain(others).filter_map(id).collect()
    }

    /// The first two entries that the search for users finds for `user`.
    async fn find_users(
        &self,
        server: &Server,
        search: &Search,
        user: &str,
    ) -> Result<Vec<SearchEntry>, ServerError> {
        let filter = search.filter.replace(USER, &ldap_escape(user));
        server.find(&search.base, &filter, self.account(search), &attributes(search)).await
    }

    /// The first two entries below `base` whose `attribute` has `value`.
    async fn find_below(
        &self,
        server: &Server,
        search: &Search,
        base: &str,
        attribute: &str,
        value: &str,
    ) -> Result<Vec<SearchEntry>, ServerError> {
        let filter = format!("({attribute}={})", ldap_escape(value));
        server.find(base, &filter, self.account(search), &attributes(search)).await
    }

    async fn read_domain(&self, server: &Server, search: &Search) -> Result<Domain, ServerError> {
        const SHORT_NAME: &str = "nETBIOSName";
        let (account, dns) = (self.account(search), Dn::parse(&search.base).domain());
        let root = match dns.as_str() {
            "" => search.base.to_string(),
            dns => format!("dc={}", dns.replace('.', ",dc=")),
        };
        let description = server.read("", account, &[CONFIGURATION]).await?;
        let configuration = description.as_ref().and_then(|it| person::first(it, CONFIGURATION));
        let mut short = dns.split('.').next().unwrap_or_default().to_owned();
        if let Some(configuration) = configuration {
            let base = format!("CN=Partitions,{configuration}");
            let filter = format!("(nCName={})", ldap_escape(&root));
            let found = server.find(&base, &filter, account, &[SHORT_NAME]).await?;
            if let Some(name) = found.first().and_then(|entry| person::first(entry, SHORT_NAME)) {
                short = name.to_lowercase();
            }
        }
        Ok(Domain { root, names: [dns, short], is_windows: configuration.is_some() })
    }
}

/// The attributes that hold the names and the id of an entry.
fn attributes(search: &Search) -> Vec<&str> {
    let mut attributes = person::names_asked(&search.filter);
    attributes.extend(PRESETS.map(entry_id::attribute));
    attributes
}

fn only(mut found: Vec<SearchEntry>, by: Option<SmolStr>) -> Option<FoundEntry> {
    let entry = found.pop().filter(|entry| found.is_empty() && !entry.dn.is_empty())?;
    Some(FoundEntry { entry, by })
}

/// The lookup account with this name, among those without an id. It binds with the name that the
/// administrator has given, so a name that only looks the same gains nothing.
fn lookup_by_name(accounts: &[LookupAccount], name: &str) -> Option<BindAccount> {
    accounts.iter().find_map(|account| match account {
        LookupAccount::Entry { dn, object } if object.is_none() && is_same_name(dn, name) => {
            Some(BindAccount::Lookup { account: account.clone(), dn: dn.to_string() })
        }
        LookupAccount::Entry { .. } | LookupAccount::User(_) => None,
    })
}

/// Whom `name` means in a directory that cannot be searched.
fn by_template(template: &str, name: &str, lookup_accounts: &[LookupAccount]) -> BindAccount {
    let Some((dn, user)) =
        user_in(template, name).and_then(|user| Some((filled(template, &user)?, user)))
    else {
        return BindAccount::Unknown;
    };
    lookup_by_name(lookup_accounts, &dn).unwrap_or_else(|| {
        BindAccount::Person(BindPerson { dn, own_names: vec![user], ..BindPerson::default() })
    })
}

/// The user for whom `template` gives `name`, or the user `name` of the template's domain.
fn user_in(template: &str, name: &str) -> Option<SmolStr> {
    if name.contains('=') {
        let user = person::first_value(name)?;
        let is_bare = without_domain(&user).is_some_and(|bare| bare == user);
        return (is_bare && is_same_name(&filled(template, &user)?, name)).then(|| user.into());
    }
    let user = without_domain(name)?;
    let ours = match template.contains('=') {
        true => format!("{user}@{}", Dn::parse(template).domain()),
        false => filled(template, &user)?,
    };
    let (given, ours) = (FullName::canonical(name).ok()?, FullName::canonical(&ours).ok()?);
    (!given.has_domain() || (ours.has_domain() && ours.may_be(&given))).then_some(user)
}

fn is_same_name(one: &str, other: &str) -> bool {
    match one.contains('=') && other.contains('=') {
        true => Dn::parse(one) == Dn::parse(other),
        false => one.to_lowercase() == other.to_lowercase(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_takes_only_names_of_its_own_unit_or_domain() {
        let (by_dn, by_principal) = ("uid={user},ou=people,dc=lab,dc=test", "{user}@lab.test");
        for (template, name, user) in [
            (by_dn, "UID=jo, OU=People,dc=lab,dc=test", Some("jo")),
            (by_dn, "jo", Some("jo")),
            (by_dn, "jo@lab.test", Some("jo")),
            (by_dn, "LAB\\jo", Some("jo")),
            (by_dn, "uid=jo,ou=guests,dc=lab,dc=test", None),
            (by_dn, "uid=jo@x,ou=people,dc=lab,dc=test", None),
            (by_dn, "uid=jo+cn=x,ou=people,dc=lab,dc=test", None),
            (by_dn, "jo@other.test", None),
            ("uid={user},o=lab", "OTHER\\jo", None),
            (by_principal, "Jo@LAB.test", Some("Jo")),
            (by_principal, "LAB\\jo", Some("jo")),
            (by_principal, "OTHER\\jo", None),
            (by_principal, "jo@lab.example", None),
            (by_principal, "cn=jo,dc=lab,dc=test", None),
        ] {
            assert_eq!(user_in(template, name).as_deref(), user, "{name} by {template}");
        }
    }
}
