//! The entry to which a user is linked. A login finds it by its id, whatever name was typed.

use serde::{Deserialize, Serialize};
use watchword_core::directory::Bind;
use watchword_core::id::{DirectoryId, ObjectId};
use watchword_core::state::State;
use watchword_core::sync::DirectoryPreset;
use watchword_core::user::User;

use super::login_name::{LoginName, admitted};
use super::{LdapDirectory, entry_id};
use crate::DirectoryError;

/// One entry of a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryRef {
    /// Its id.
    pub object: ObjectId,
    /// The product, which says in which attribute the id is.
    #[serde(with = "crate::remote::RemotePreset")]
    pub preset: DirectoryPreset,
}

impl EntryRef {
    /// The directory and the entry from which `user` comes, if the user comes from one.
    pub fn of(state: &State, user: &User) -> Option<(DirectoryId, Self)> {
        let link = user.link.as_ref()?;
        let directory = state.source(link.source)?.directory()?;
        Some((directory.id, Self { object: link.object, preset: directory.preset }))
    }

    /// The filter that finds this entry. The entry must still pass the directory's filter `by_name`
    /// with some name, because that filter may also say who can log in at all.
    pub(super) fn filter(self, by_name: &str, typed: &str) -> String {
        format!("(&{}{})", entry_id::filter(self.object, self.preset), admitted(by_name, typed))
    }
}

impl LdapDirectory {
    /// The ids of the entries that the search finds for `typed`, as any product writes them.
    pub(crate) async fn entry_ids(&self, typed: &str) -> Result<Vec<ObjectId>, DirectoryError> {
        use DirectoryPreset::{ActiveDirectory, FreeIpa, OpenLdap};
        let (Bind::Search(search), Some(name)) = (&self.bind, LoginName::parse(typed)) else {
            return Ok(Vec::new());
        };
        let presets = [ActiveDirectory, OpenLdap, FreeIpa];
        let attributes = presets.map(entry_id::attribute);
        let servers = self.servers().await;
        let found = self.ask_any(&servers, |server| {
            self.entries_named(server, search, (&name, None), &attributes)
        });
        let found = found.await?;
        let ids = found.iter().flat_map(|entry| presets.map(|preset| entry_id::of(entry, preset)));
        Ok(ids.flatten().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_directorys_filter_still_says_who_may_log_in() {
        let entry = EntryRef { object: ObjectId([7; 16]), preset: DirectoryPreset::OpenLdap };
        let id = entry_id::filter(entry.object, entry.preset);
        assert_eq!(
            entry.filter("&(ou=vpn)(uid={user})", "j*"),
            format!(r"(&{id}(|(&(ou=vpn)(uid=j\2a))(&(ou=vpn)(uid=*))))")
        );
        let exact = entry.filter("(uid:caseExactMatch:={user})", "jo");
        assert_eq!(exact, format!("(&{id}(|(uid:caseExactMatch:=jo)))"));
    }
}
