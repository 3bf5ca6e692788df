//! Whether an account may be used, for a login that shows no password and so makes no bind.

use ldap3::SearchEntry;
use serde::{Deserialize, Serialize};
use watchword_base::compiled_here;
use watchword_core::directory::{Bind, Directory};
use watchword_core::id::DirectoryId;
use watchword_core::sync::DirectoryPreset;
use watchword_core::time::Timestamp;

use super::login_name::LoginName;
use super::person::{bytes, first};
use super::read::fields::{AccountState, time};
use super::{EntryRef, LdapDirectory};
use crate::{Directories, DirectoryClient, DirectoryError};

/// What all products say about an account.
const ATTRIBUTES: [&str; 12] = [
    "userAccountControl",
    "accountExpires",
    "nsAccountLock",
    "pwdAccountLockedTime",
    "pwdEndTime",
    "shadowExpire",
    "krbPrincipalExpiration",
    "objectGUID",
    "logonHours",
    "userWorkstations",
    "createTimestamp",
    "whenCreated",
];

/// Whose account is meant.
#[derive(Clone, Copy)]
pub struct AccountQuestion<'a> {
    /// The user's name.
    pub name: &'a str,
    /// The user's entry. The directory looks for it, and not for the name.
    pub entry: Option<EntryRef>,
    /// When the user was last known to have this name. Without `entry`, a newer account is not
    /// taken for the user's: names are given out again.
    pub known_at: Timestamp,
    /// The time by which accounts expire.
    pub now: Timestamp,
}

/// What a directory says about an account without its password.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccountStatus {
    /// It may be used. A lock after wrong passwords does not count: anybody can cause one.
    Usable,
    /// It is disabled, or has expired.
    Disabled,
    /// The directory does not know the user.
    Absent,
    /// Only a password would show it.
    Unclear,
}

impl Directories {
    /// Reads the account of a user. Only an LDAP directory that is searched can tell.
    ///
    /// # Errors
    /// When it does not answer.
    #[compiled_here]
    pub async fn account_status(
        &self,
        id: DirectoryId,
        directory: &Directory,
        question: &AccountQuestion<'_>,
    ) -> Result<AccountStatus, DirectoryError> {
        match self.client(id, directory)? {
            DirectoryClient::Ldap(client) => client.account_status(question).await,
            DirectoryClient::Radius(_) | DirectoryClient::Winbind(_) => Ok(AccountStatus::Unclear),
        }
    }
}

impl LdapDirectory {
    async fn account_status(
        &self,
        question: &AccountQuestion<'_>,
    ) -> Result<AccountStatus, DirectoryError> {
        let Bind::Search(search) = &self.bind else { return Ok(AccountStatus::Unclear) };
        let Some(name) = LoginName::parse(question.name) else { return Ok(AccountStatus::Absent) };
        let servers = self.servers().await;
        let found = self.ask_any(&servers, |server| {
            self.entries_named(server, search, (&name, question.entry), &ATTRIBUTES)
        });
        let found = found.await?;
        let preset = question.entry.map(|entry| entry.preset).or(self.preset);
        Ok(match found.as_slice() {
            [] => AccountStatus::Absent,
            [entry] => status(entry, preset, question),
            _ => AccountStatus::Unclear,
        })
    }
}

fn status(
    entry: &SearchEntry,
    preset: Option<DirectoryPreset>,
    question: &AccountQuestion<'_>,
) -> AccountStatus {
    if AccountState::of(entry, question.now.0 / 1000) == AccountState::Disabled {
        return AccountStatus::Disabled;
    }
    // Every user of a domain has this attribute. A hardened domain hides it.
    let is_windows =
        preset == Some(DirectoryPreset::ActiveDirectory) || bytes(entry, "objectGUID").is_some();
    let is_hidden = is_windows && first(entry, "userAccountControl").is_none();
    // The controller applies these two rules to a bind.
    let is_restricted = first(entry, "userWorkstations").is_some()
        || bytes(entry, "logonHours").is_some_and(|hours| hours.iter().any(|it| *it != u8::MAX));
    let created = time(entry, "createTimestamp").or_else(|| time(entry, "whenCreated"));
    let is_same_person = question.entry.is_some()
        || created.is_some_and(|second| second <= question.known_at.0 / 1000);
    match is_same_person && !is_hidden && !is_restricted {
        true => AccountStatus::Usable,
        false => AccountStatus::Unclear,
    }
}

#[cfg(test)]
mod tests {
    use super::AccountStatus::{Disabled, Unclear, Usable};
    use super::*;

    #[test]
    fn an_account_is_usable_only_if_its_entry_leaves_no_doubt() {
        // 2030-01-01T00:00:00Z.
        let now = Timestamp(1_893_456_000_000);
        let question = AccountQuestion { name: "jo", entry: None, known_at: now, now };
        let (old, guid) =
            (("whenCreated", "20290101000000.0Z"), ("objectGUID", "0123456789abcdef"));
        let normal = ("userAccountControl", "512");
        for (attributes, expected) in [
            (&[old][..], Usable),
            (&[old, guid, normal], Usable),
            (&[old, guid, ("userAccountControl", "514")], Disabled),
            (&[old, ("shadowExpire", "1")], Disabled),
            (&[old, guid], Unclear),
            (&[old, guid, normal, ("logonHours", "\0\0\0")], Unclear),
            (&[old, guid, normal, ("userWorkstations", "DESK7")], Unclear),
            (&[("createTimestamp", "20300101000001Z")], Unclear),
            (&[], Unclear),
        ] {
            let attrs =
                attributes.iter().map(|(name, it)| (name.to_string(), vec![it.to_string()]));
            let entry =
                SearchEntry { dn: String::new(), attrs: attrs.collect(), bin_attrs: [].into() };
            assert_eq!(status(&entry, None, &question), expected, "{attributes:?}");
        }
    }
}
