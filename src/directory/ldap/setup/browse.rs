//! Searches the groups, units and accounts of a directory, so that administrators can pick them.

use ldap3::{Scope, SearchEntry, ldap_escape};
use watchword_core::directory::Bind;
use watchword_core::id::ObjectId;
use watchword_core::sync::DirectoryPreset;

use super::SetupConnection;
use super::description::preset;
use crate::DirectoryError;
use crate::ldap::failure::ServerError;
use crate::ldap::person::{first_value, texts};
use crate::ldap::read::GROUPS;
use crate::ldap::server::Server;
use crate::ldap::{LdapDirectory, entry_id};

const ATTRIBUTES: [&str; 4] = ["objectGUID", "entryUUID", "ipaUniqueID", "description"];
/// The most entries of one name that are listed.
const NAMESAKES_MAX: u16 = 100;

/// What to search for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryKind {
    /// Groups.
    Group,
    /// Organisational units, and other containers of people.
    Unit,
    /// People, and the accounts of services.
    Account,
}

/// Which of them.
#[derive(Clone, Copy, Debug)]
pub enum EntrySearch<'a> {
    /// Those whose names contain all these words, anywhere or directly below `parent`.
    Words {
        /// The words. Without any, all entries match.
        words: &'a str,
        /// A distinguished name.
        parent: Option<&'a str>,
        /// The most entries to return.
        limit: u16,
    },
    /// Those with exactly this name.
    Name(&'a str),
    /// The one with this distinguished name.
    Dn(&'a str),
    /// The one with this id.
    Id(ObjectId),
}

/// A group, a unit or an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrowsedEntry {
    /// Its id, which stays the same when it is renamed or moved.
    pub id: ObjectId,
    /// Its distinguished name.
    pub dn: String,
    /// The names from the top down to its own, such as `corp.example`, `Staff` and `Sales`.
    pub path: Vec<String>,
    /// Its description. Empty if there is none.
    pub description: String,
}

impl LdapDirectory {
    /// Recognises the product. `None`: the directory's settings name no search.
    pub(crate) async fn preset(&self) -> Result<Option<DirectoryPreset>, DirectoryError> {
        let Bind::Search(search) = &self.bind else { return Ok(None) };
        let servers = self.servers().await;
        let root = self.first_answer(&servers, |server| async move {
            SetupConnection::open(server, self.account(search)).await?.root().await
        });
        Ok(Some(preset(&root.await?)))
    }

    /// Returns the entries in the order of their paths, but those with exactly the searched name
    /// first, and built-in groups last. `None`: the directory's settings name no search.
    pub(crate) async fn browse(
        &self,
        kind: EntryKind,
        wanted: EntrySearch<'_>,
    ) -> Result<Option<Vec<BrowsedEntry>>, DirectoryError> {
        let Bind::Search(search) = &self.bind else { return Ok(None) };
        let servers = self.servers().await;
        let found = self.first_answer(&servers, |server| {
            browse(server, (&search.base, self.account(search)), kind, wanted)
        });
        found.await.map(Some)
    }
}

async fn browse(
    server: &Server,
    (base, account): (&str, Option<(&str, &str)>),
    kind: EntryKind,
    wanted: EntrySearch<'_>,
) -> Result<Vec<BrowsedEntry>, ServerError> {
    let mut connection = SetupConnection::open(server, account).await?;
    let preset = preset(&connection.root().await?);
    let mut class = class_filter(preset, kind).to_owned();
    // A hidden container counts for somebody who names it exactly.
    if kind == EntryKind::Unit && matches!(wanted, EntrySearch::Dn(_) | EntrySearch::Id(_)) {
        class = format!("(|{class}(objectClass=container))");
    }
    let below = (base, Scope::Subtree);
    let (place, filters, limit) = match wanted {
        EntrySearch::Name(name) => (below, vec![named(name, "")], NAMESAKES_MAX),
        EntrySearch::Dn(dn) => ((dn, Scope::Base), vec![String::new()], 1),
        EntrySearch::Id(id) => (below, vec![entry_id::filter(id, preset)], 1),
        EntrySearch::Words { words, parent, limit } => {
            // The group "IT" must be listed, however many names contain these letters.
            let exact = (!words.is_empty()).then(|| named(words, ""));
            let containing: String =
                words.split_whitespace().map(|word| named(word, "*")).collect();
            let place = parent.map_or(below, |parent| (parent, Scope::OneLevel));
            // The groups that come with Windows must not push the company's own out of the list.
            let own = (kind == EntryKind::Group && preset == DirectoryPreset::ActiveDirectory)
                .then(|| format!("{containing}(!(isCriticalSystemObject=TRUE))"));
            (place, exact.into_iter().chain(own).chain([containing]).collect(), limit)
        }
    };
    let mut entries: Vec<BrowsedEntry> = Vec::new();
    for filter in filters {
        let filter = format!("(&{class}{filter})");
        let found = connection.search(place, &filter, &ATTRIBUTES, limit).await?;
        let mut found: Vec<_> = found.iter().filter_map(|entry| read(entry, preset)).collect();
        found.retain(|new| entries.iter().all(|known| known.id != new.id));
        found.sort_by_cached_key(|entry| entry.path.join("\0").to_lowercase());
        entries.extend(found);
    }
    entries.truncate(limit.into());
    Ok(entries)
}

fn class_filter(preset: DirectoryPreset, kind: EntryKind) -> &'static str {
    match (kind, preset) {
        (EntryKind::Group, DirectoryPreset::ActiveDirectory) => "(objectCategory=group)",
        (EntryKind::Group, DirectoryPreset::FreeIpa) => "(objectClass=ipaUserGroup)",
        (EntryKind::Group, DirectoryPreset::OpenLdap) => GROUPS,
        // Windows hides about a hundred containers of its own, and so does this.
        (EntryKind::Unit, DirectoryPreset::ActiveDirectory) => {
            "(|(objectClass=domain)(objectClass=organizationalUnit)\
             (&(objectClass=container)(showInAdvancedViewOnly=FALSE)))"
        }
        (EntryKind::Unit, DirectoryPreset::FreeIpa | DirectoryPreset::OpenLdap) => {
            "(|(objectClass=domain)(objectClass=organization)(objectClass=organizationalUnit)\
             (objectClass=nsContainer))"
        }
        // Computers are users, too.
        (EntryKind::Account, DirectoryPreset::ActiveDirectory) => {
            "(&(objectCategory=person)(objectClass=user))"
        }
        (EntryKind::Account, DirectoryPreset::FreeIpa | DirectoryPreset::OpenLdap) => {
            "(|(objectClass=person)(objectClass=account)(objectClass=simpleSecurityObject))"
        }
    }
}

/// A filter for entries called `name`, with `wildcard` before and after it.
fn named(name: &str, wildcard: &str) -> String {
    let name = format!("{wildcard}{}{wildcard}", ldap_escape(name));
    format!("(|(cn={name})(ou={name})(sAMAccountName={name})(uid={name}))")
}

fn read(entry: &SearchEntry, preset: DirectoryPreset) -> Option<BrowsedEntry> {
    Some(BrowsedEntry {
        id: entry_id::of(entry, preset)?,
        dn: entry.dn.clone(),
        path: path(&entry.dn),
        description: texts(entry, "description").into_iter().next().unwrap_or_default(),
    })
}

/// The values in a distinguished name, from the top. Those of the domain become one.
fn path(dn: &str) -> Vec<String> {
    let mut is_escaped = false;
    let parts = dn.split(|c| {
        let ends = c == ',' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        ends
    });
    let is_domain = |part: &&str| part.trim_start().to_ascii_lowercase().starts_with("dc=");
    let (domain, inner): (Vec<_>, Vec<_>) = parts.partition(is_domain);
    let domain: Vec<_> = domain.into_iter().filter_map(first_value).collect();
    let domain = (!domain.is_empty()).then(|| domain.join("."));
    domain.into_iter().chain(inner.into_iter().rev().filter_map(first_value)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_begins_with_the_domain() {
        let dn = r"CN=VPN\, all,OU=Back\\,OU=Büro,DC=corp,DC=example";
        assert_eq!(path(dn), ["corp.example", "Büro", r"Back\", "VPN, all"]);
        assert_eq!(path("ou=people,o=Example"), ["Example", "people"]);
    }

    #[test]
    fn a_searched_word_stays_a_word() {
        assert!(named("*)(uid=", "*").starts_with(r"(|(cn=*\2a\29\28uid=*)"));
    }
}
